/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests requests whose type descriptors are false, and many requests that wait.  */
#include "check.h"

#include <hurd/identity.h>
#include <mach.h>
#include <mach/mach4.h>

#include "core/pages/many.h"
#include "mach/farewell.h"

enum { IO_WRITE_ID = 21000, IO_GET_CONCH_ID = 21020, WAIT_MS = 5000, CROWD = 90, CROWDS = 16 };
enum { LOOK_MS = 100 };

struct write_request
{
  mach_msg_header_t header;
  mach_msg_type_t data_type;
  unsigned long data;
  mach_msg_type_t offset_type;
  long offset;
};

union answer
{
  mig_reply_header_t reply;
  char bytes[256];
};

/* Sends an io_write that describes 4 KiB at ADDRESS in the server, and is not marked as
   complex.  */
static kern_return_t
write_from (file_t file, unsigned long address)
{
  union
  {
    struct write_request request;
    union answer answer;
  } message = { .request = { .header = { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND,
                                                                      MACH_MSG_TYPE_MAKE_SEND_ONCE),
                                         .msgh_size = sizeof (struct write_request),
                                         .msgh_remote_port = file,
                                         .msgh_local_port = mig_get_reply_port (),
                                         .msgh_id = IO_WRITE_ID },
                             .data_type = { .msgt_name = MACH_MSG_TYPE_CHAR,
                                            .msgt_size = 8,
                                            .msgt_longform = TRUE,
                                            .msgt_number = 4096 },
                             .data = address,
                             .offset_type = { .msgt_name = MACH_MSG_TYPE_INTEGER_64,
                                              .msgt_size = 64,
                                              .msgt_inline = TRUE,
                                              .msgt_number = 1 } } };
  mach_msg_return_t error
      = mach_msg (&message.request.header, MACH_SEND_MSG | MACH_RCV_MSG | MACH_RCV_TIMEOUT,
                  sizeof (message.request), sizeof (message),
                  message.request.header.msgh_local_port, WAIT_MS, MACH_PORT_NULL);
  return error ? error : message.answer.reply.RetCode;
}

void
test_false_descriptors (void)
{
  file_t file
      = file_open (as_root, "false-descriptors", HURD_O_READ | HURD_O_WRITE | HURD_O_CREAT, 0600);

  check_equal ("memory that was not sent, at no address", write_from (file, 0), MIG_BAD_ARGUMENTS);
  check_equal ("and at one that the server has", write_from (file, 0x400000), MIG_BAD_ARGUMENTS);
  check_equal ("the server serves on", open_error (as_root, "false-descriptors", HURD_O_READ), 0);
  mach_port_deallocate (mach_task_self (), file);
  dir_unlink (as_root, "false-descriptors");
}

/* Takes over the right to OBJECT, and returns a kernel's proxy of it.  */
static mach_port_t
kernel_proxy (mach_port_t object)
{
  mach_port_t proxy = MACH_PORT_NULL;
  vm_offset_t start = 0;
  vm_size_t bytes = vm_page_size;
  CHECK_OK ("... its proxy", memory_object_create_proxy (mach_task_self (), VM_PROT_READ, &object,
                                                         MACH_MSG_TYPE_MOVE_SEND, 1, &start, 1,
                                                         &start, 1, &bytes, 1, &proxy));
  return proxy;
}

/* A right to a memory object keeps its file, so the server must not keep such a right.  */
static void
offer_own_object (const char *what, int flags, bool as_proxy)
{
  static const char socket[] = "/hurd/ifsock";
  const mach_msg_type_name_t copy = MACH_MSG_TYPE_COPY_SEND;
  flock_t record = { .l_type = HURD_F_RDLCK };
  mach_port_t object = MACH_PORT_NULL, writable = MACH_PORT_NULL;
  make_file (as_root, "own", "contents");
  file_t file = file_open (as_root, "own", flags, 0),
         empty = file_open (as_root, "own-socket", HURD_O_CREAT, 0600);

  CHECK_OK (what, io_map (file, &object, &writable));
  if (as_proxy)
    object = kernel_proxy (object);
  check_equal ("... is no watcher", file_notice_changes (file, object, copy), HURD_EINVAL);
  check_equal ("... of a directory", dir_notice_changes (as_root, object, copy), HURD_EINVAL);
  check_equal ("... no lock owner", file_record_lock (file, HURD_F_SETLK64, &record, object, copy),
               HURD_EINVAL);
  check_equal ("... no translator",
               file_set_translator (file, 0, HURD_FS_TRANS_SET, 0, NULL, 0, object, copy),
               HURD_EINVAL);
  check_equal ("... no socket address",
               file_set_translator (empty, HURD_FS_TRANS_SET, HURD_FS_TRANS_SET, 0, socket,
                                    sizeof socket, object, copy),
               HURD_EINVAL);
  file_close (object);
  file_close (writable);
  file_close (file);
  file_close (empty);
  dir_unlink (as_root, "own");
  dir_unlink (as_root, "own-socket");
  check_equal ("... and its pager ends", server_count_settled ("maps", 0), 0);
}

void
test_own_ports (void)
{
  offer_own_object ("a reader's memory object", HURD_O_READ, false);
  offer_own_object ("a writer's memory object", HURD_O_READ | HURD_O_WRITE, false);
  offer_own_object ("another memory object", HURD_O_READ, true);
}

/* Returns the server's name for PORT.  */
static mach_port_t
name_in_server (mach_port_t port)
{
  mach_port_t *names = NULL, right, found = MACH_PORT_NULL;
  mach_port_type_t *types = NULL;
  mach_msg_type_name_t type;
  unsigned count = 0, type_count = 0;

  mach_port_names (server_task, &names, &count, &types, &type_count);
  for (unsigned i = 0; i < count && !found; i++)
    if (!mach_port_extract_right (server_task, names[i], MACH_MSG_TYPE_MAKE_SEND, &right, &type))
      {
        found = right == port ? names[i] : MACH_PORT_NULL;
        file_close (right);
      }
  return found;
}

static error_t
swap_names_in_server (mach_port_t one, mach_port_t other)
{
  const mach_port_t spare = 0x1000000;
  return mach_port_rename (server_task, one, spare)
             ?: mach_port_rename (server_task, other, one)
                    ?: mach_port_rename (server_task, spare, other);
}

/* A port can die while its request waits for the server's lock, and an open can get its name.  That
   moment is too short to hit, so this test arranges the same state in the server's task.  */
void
test_reused_names (void)
{
  file_t file = file_open (as_root, "reused", HURD_O_READ | HURD_O_CREAT, 0600);
  mach_port_t identity, system, told = MACH_PORT_NULL;
  io_statbuf_t status;
  ino64_t number;

  io_identity (file, &identity, &system, &number);
  mach_port_t open_name = name_in_server (file), identity_name = name_in_server (identity);
  check_equal ("a request to an identity does not reach an open with its name",
               swap_names_in_server (open_name, identity_name) ?: io_stat (identity, &status),
               HURD_EOPNOTSUPP);
  swap_names_in_server (open_name, identity_name);
  check_equal ("... nor does one with the payload of a dead port",
               mach_port_set_protected_payload (server_task, identity_name, open_name)
                   ?: identity_status (identity, &told, &status),
               HURD_EOPNOTSUPP);
  file_close (told);
  file_close (identity);
  file_close (system);
  file_close (file);
  dir_unlink (as_root, "reused");
}

/* Sends OBJECT the message ID with a send right in it.  Returns whether the server has dropped that
   right when it answers.  */
static bool
drops_right (mach_port_t object, mach_msg_id_t id)
{
  mach_port_t port = mach_reply_port (), reply = mig_get_reply_port ();
  mach_port_status_t status = { .mps_srights = TRUE };
  union
  {
    struct
    {
      mach_msg_header_t header;
      mach_msg_type_t type;
      mach_port_name_inlined_t port;
    } request;
    union answer answer;
  } message = {};

  message.request.header = (mach_msg_header_t){
    .msgh_bits = MACH_MSGH_BITS_COMPLEX
                 | MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_MAKE_SEND_ONCE),
    .msgh_remote_port = object,
    .msgh_local_port = reply,
    .msgh_id = id,
  };
  message.request.type = (mach_msg_type_t){
    .msgt_name = MACH_MSG_TYPE_MAKE_SEND, .msgt_size = 64, .msgt_number = 1, .msgt_inline = TRUE
  };
  message.request.port.name = port;
  if (!mach_msg (&message.request.header, MACH_SEND_MSG | MACH_RCV_MSG | MACH_RCV_TIMEOUT,
                 sizeof message.request, sizeof message, reply, WAIT_MS, MACH_PORT_NULL))
    mach_port_get_receive_status (mach_task_self (), port, &status);
  mach_port_mod_refs (mach_task_self (), port, MACH_PORT_RIGHT_RECEIVE, -1);
  return !status.mps_srights;
}

static void
notify_falsely (const char *what, int flags)
{
  file_t file = file_open (as_root, "notified", flags | HURD_O_CREAT, 0600);
  mach_port_t object = MACH_PORT_NULL, writable = MACH_PORT_NULL;
  int kept = 0;

  io_map (file, &object, &writable);
  for (mach_msg_id_t id = MACH_NOTIFY_FIRST; id <= MACH_NOTIFY_LAST; id++)
    kept += !drops_right (object, id);
  check_equal (what, kept, 0);
  CHECK ("... nor one in netmsg's question", drops_right (object, PAGES_ARE_FOR_MANY));
  CHECK ("... nor one in a stranger's farewell", drops_right (object, FAREWELL_ID));
  file_close (object);
  file_close (writable);
  file_close (file);
  dir_unlink (as_root, "notified");
}

void
test_false_notifications (void)
{
  notify_falsely ("a reader's memory object keeps no right in a false notification", HURD_O_READ);
  notify_falsely ("a writer's memory object keeps no right in a false notification",
                  HURD_O_READ | HURD_O_WRITE);
}

/* Asks for the conch of FILE, and does not wait for the answer.  */
static void
ask_for_conch (file_t file, mach_port_t reply)
{
  mach_msg_header_t request
      = { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_MAKE_SEND_ONCE),
          .msgh_size = sizeof (request),
          .msgh_remote_port = file,
          .msgh_local_port = reply,
          .msgh_id = IO_GET_CONCH_ID };
  mach_msg (&request, MACH_SEND_MSG, sizeof (request), 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
}

/* A read of a file that programs can write in their memory waits for those programs' kernels.  */
static error_t
read_mapped (file_t file)
{
  char buffer[8], *data = buffer;
  mach_msg_type_number_t count = sizeof (buffer);
  mach_port_t readable, writable;
  error_t error = io_map (file, &readable, &writable);
  if (error)
    return error;
  error = io_read (file, &data, &count, 0, 1);
  file_close (readable);
  file_close (writable);
  return error;
}

void
test_crowd (void)
{
  mach_port_t replies = mach_reply_port ();
  file_t holder[CROWDS], waiter[CROWDS], file;
  int flags = HURD_O_READ | HURD_O_WRITE | HURD_O_CREAT, held = 0;
  char name[] = "crowd-a";
  for (int i = 0; i < CROWDS; i++, name[6]++)
    {
      holder[i] = file_open (as_root, name, flags, 0600);
      waiter[i] = file_open (as_root, name, flags, 0600);
      held += !io_get_conch (holder[i]);
      for (int j = 0; j < CROWD; j++)
        ask_for_conch (waiter[i], replies);
      dir_unlink (as_root, name);
    }
  check_equal ("many requests wait for other clients", held, CROWDS);
  make_file (as_root, name, "x");
  file = file_open (as_root, name, flags, 0);
  CHECK_OK ("... and there is room for one that does not wait for ever", read_mapped (file));
  for (int i = 0; i < CROWDS; i++)
    {
      file_close (holder[i]);
      file_close (waiter[i]);
    }
  mach_port_mod_refs (mach_task_self (), replies, MACH_PORT_RIGHT_RECEIVE, -1);
  file_close (file);
  dir_unlink (as_root, name);
}

void
test_idle_conch (void)
{
  int flags = HURD_O_READ | HURD_O_WRITE | HURD_O_CREAT | HURD_O_APPEND;
  file_t idle = file_open (as_root, "conch", flags, 0600),
         other = file_open (as_root, "conch", flags, 0);
  file_t busy = file_open (as_root, "busy", flags, 0600);
  mach_port_t replies = mach_reply_port ();
  mach_msg_return_t result = MACH_RCV_TIMED_OUT;
  union answer answer;
  vm_size_t amount;

  io_get_conch (idle);
  ask_for_conch (other, replies);
  for (int ms = 0; ms < WAIT_MS && result == MACH_RCV_TIMED_OUT; ms += LOOK_MS)
    {
      io_get_conch (busy);
      io_write (busy, "x", 1, -1, &amount);
      io_release_conch (busy);
      result = mach_msg (&answer.reply.Head, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof answer,
                         replies, LOOK_MS, MACH_PORT_NULL);
    }
  CHECK_OK ("an idle holder loses the conch while another file is busy",
            result != MACH_MSG_SUCCESS ? result : answer.reply.RetCode);
  io_release_conch (other);
  check_equal ("... and cannot add a second piece", io_write (idle, "x", 1, -1, &amount),
               HURD_ENOLCK);
  check_equal ("... and learns why", io_release_conch (idle), HURD_ENOLCK);
  io_get_conch (idle);
  CHECK_OK ("... and can begin again", io_write (idle, "x", 1, -1, &amount));
  file_set_size (other, 0);
  check_equal ("a truncation does not fall between its pieces",
               io_write (idle, "x", 1, -1, &amount), HURD_ENOLCK);
  mach_port_mod_refs (mach_task_self (), replies, MACH_PORT_RIGHT_RECEIVE, -1);
  file_close (idle);
  file_close (other);
  file_close (busy);
  dir_unlink (as_root, "conch");
  dir_unlink (as_root, "busy");
}

static error_t
lock_byte (file_t file, int at)
{
  flock_t record = { .l_type = HURD_F_RDLCK, .l_start = at, .l_len = 1 };
  return file_record_lock (file, HURD_F_SETLK64, &record, MACH_PORT_NULL, MACH_MSG_TYPE_COPY_SEND);
}

void
test_greedy_user (void)
{
  file_t file = file_open (as_root, "shared", HURD_O_READ | HURD_O_CREAT, 0644), next;
  file_t greedy = file_open (as_user, "shared", HURD_O_READ, 0);
  mach_port_t notices = mach_reply_port ();
  unsigned id = 2000;
  int locks = 0, watchers = 0;

  io_restrict_auth (file, &next, &id, 1, &id, 1);
  while (lock_byte (greedy, 2 * locks) == 0)
    locks++;
  while (file_notice_changes (greedy, notices, MACH_MSG_TYPE_MAKE_SEND) == 0)
    watchers++;
  CHECK ("a user takes all the locks and watchers that it can get", locks > 100 && watchers > 10);
  CHECK_OK ("... and the next user gets a lock", lock_byte (next, 0));
  CHECK_OK ("... and a watcher", file_notice_changes (next, notices, MACH_MSG_TYPE_MAKE_SEND));
  mach_port_mod_refs (mach_task_self (), notices, MACH_PORT_RIGHT_RECEIVE, -1);
  file_close (file);
  file_close (next);
  file_close (greedy);
  dir_unlink (as_root, "shared");
}
