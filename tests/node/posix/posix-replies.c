/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A client believes no lie in a reply, and a server survives any reply port.  */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <hurd/fsys.h>
#include <hurd/io.h>
#include <hurd/socket.h>
#include <mach/task_special_ports.h>
#include <netinet/in.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/sysinfo.h>
#include "check.h"
#include "false_server.h"
#include "mach/name_port.h"
#include "mach/unsent.h"
#include "node/posix/include/hurd_abi.h"
#include "silent.h"

enum { IO_READ = 21001 };
enum { ROUNDS = 20 };

struct lie
{
  mach_port_t port;
  mach_msg_bits_t complex;
  mach_msg_type_t type;
  uintptr_t value;
  kern_return_t error;
};

/* Answers one request with the error, or else with success and one more item.  */
static void *
tell_lie (void *argument)
{
  const struct lie *lie = argument;
  struct message request;
  struct
  {
    mig_reply_header_t head;
    mach_msg_type_t type;
    uintptr_t value;
  } reply = { .type = lie->type, .value = lie->value };

  receive (lie->port, &request, SILENT_LIMIT_MS);
  mig_reply_setup (&request.head, &reply.head.Head);
  reply.head.Head.msgh_bits |= lie->complex;
  reply.head.RetCode = lie->error;
  mach_msg (&reply.head.Head, MACH_SEND_MSG, lie->error ? sizeof reply.head : sizeof reply, 0,
            MACH_PORT_NULL, 0, MACH_PORT_NULL);
  return NULL;
}

static int
read_from_liar (struct lie lie)
{
  char buffer[8], *data = buffer;
  mach_msg_type_number_t bytes = sizeof buffer;
  pthread_t thread;

  lie.port = silent_port ();
  pthread_create (&thread, NULL, tell_lie, &lie);
  int error = io_read (lie.port, &data, &bytes, 0, sizeof buffer);
  pthread_join (thread, NULL);
  return error;
}

static void
test_lies (void)
{
  const mach_msg_type_t memory = {
    .msgt_name = MACH_MSG_TYPE_CHAR, .msgt_size = 8, .msgt_number = 8, .msgt_longform = TRUE
  };
  mach_port_t gift = silent_port ();
  mach_port_urefs_t references = 0;
  int error = read_from_liar ((struct lie){ .type = memory, .value = (uintptr_t)&memory });

  check (error != 0, "an address in a simple reply is refused", "it is taken");
  error = read_from_liar ((struct lie){ .complex = MACH_MSGH_BITS_COMPLEX,
                                        .type = ITEM (MACH_MSG_TYPE_COPY_SEND, 64, 1),
                                        .value = gift });
  mach_port_get_refs (mach_task_self (), gift, MACH_PORT_RIGHT_SEND, &references);
  check (error != 0 && references == 1, "a refused reply leaves no right",
         "error %#x, %u references", error, references);
  /* A server that returned this error would neither answer nor destroy its own request.  */
  error = read_from_liar ((struct lie){ .error = MIG_NO_REPLY });
  check (error != 0 && error != MIG_NO_REPLY, "a reply cannot say that there is none", "%d", error);
}

/* The kernel counts only 65,534 references.  A caller that dropped these would lose its own.  */
static void
test_flood (void)
{
  enum { COUNT = 70000 };
  static mach_port_t rights[COUNT];
  struct lie lie = { silent_port (),
                     MACH_MSGH_BITS_COMPLEX,
                     { .msgt_name = MACH_MSG_TYPE_COPY_SEND,
                       .msgt_size = 32,
                       .msgt_number = COUNT,
                       .msgt_longform = TRUE },
                     (uintptr_t)rights };
  mach_port_urefs_t references = 0;
  mach_msg_type_number_t count;
  thread_array_t threads;

  for (int i = 0; i < COUNT; i++)
    rights[i] = lie.port;
  start_thread (tell_lie, &lie);
  int error = task_threads (lie.port, &threads, &count);
  mach_port_get_refs (mach_task_self (), lie.port, MACH_PORT_RIGHT_SEND, &references);
  check (error != 0 && references > 0,
         "a reply that floods a right is refused, and the right stays", "error %#x, %u references",
         error, references);
}

static struct
{
  mach_port_t port;
  char target[32];
  int rights; /* requests that brought one */
} links;

/* A directory in which each name is a link to the same target.  */
static void *
serve_links (void *unused)
{
  struct
  {
    mach_msg_header_t head;
    char rest[4096];
  } request;

  while (!mach_msg (&request.head, MACH_RCV_MSG, 0, sizeof request, links.port, 0, MACH_PORT_NULL))
    {
      links.rights += (request.head.msgh_bits & MACH_MSGH_BITS_COMPLEX) != 0;
      if (request.head.msgh_id == DIR_LOOKUP)
        reply_lookup (&request.head, FS_RETRY_MAGICAL, links.target, MACH_PORT_NULL);
      else
        reply_error (&request.head, MIG_BAD_ID);
    }
  return NULL;
}

static void
test_links_to_descriptors (void)
{
  int secret = open ("/tmp", O_TMPFILE | O_RDWR, 0600);
  int folder = openport (links.port = silent_port (), 0);

  start_thread (serve_links, NULL);
  for (char **prefix = (char *[]){ "fd/", "/dev/fd/", NULL }; *prefix; prefix++)
    {
      snprintf (links.target, sizeof links.target, "%s%d", *prefix, secret);
      links.rights = 0;
      linkat (folder, "old", folder, "new", 0);
      linkat (folder, "old", folder, "new", AT_SYMLINK_FOLLOW);
      renameat (folder, "old", folder, "below/new");
      check (faccessat (folder, "old", F_OK, 0) == 0 && links.rights == 0,
             "a link to a descriptor gives its server no right", "%s: %d rights, errno %d",
             links.target, links.rights, errno);
    }
}

/* The server would also keep such a connection for ever.  */
static void
test_second_connect (void)
{
  struct sockaddr_in place = { AF_INET, 0, { htonl (INADDR_LOOPBACK) } };
  int listener = socket (AF_INET, SOCK_STREAM, 0), fd = socket (AF_INET, SOCK_STREAM, 0);

  bind (listener, (struct sockaddr *)&place, sizeof place);
  getsockname (listener, (struct sockaddr *)&place, &(socklen_t){ sizeof place });
  connect (fd, (struct sockaddr *)&place, sizeof place);
  shutdown (fd, SHUT_WR);
  listen (listener, 1);
  check (connect (fd, (struct sockaddr *)&place, sizeof place) == 0
             && send (fd, "x", 1, MSG_NOSIGNAL) == 1,
         "a shutdown after a refusal does not outlast the next connect", "errno %d", errno);
}

/* A control port refuses a long region, and leaves its memory in the sender for ever.  */
static void
test_control_port (void)
{
  enum { READS = 4, BYTES = (4 << 20) - 1 };
  static char contents[BYTES];
  int fd = fileno (tmpfile ());
  mach_port_t control, address, end;
  struct sysinfo before, after;
  retry_type retry;
  string_t name;

  bool asked = write (fd, memset (contents, 1, BYTES), BYTES) == BYTES;
  map_silent (silent_port (), &control);
  struct
  {
    mach_msg_header_t head;
    struct
    {
      mach_msg_type_t type;
      uint64_t value;
    } offset, amount;
  } request = { { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_COPY_SEND),
                  .msgh_remote_port = getdport (fd),
                  .msgh_local_port = control,
                  .msgh_id = IO_READ },
                { ITEM (MACH_MSG_TYPE_INTEGER_64, 64, 1), 0 },
                { ITEM (MACH_MSG_TYPE_INTEGER_64, 64, 1), BYTES } };
  sysinfo (&before);
  for (int i = 0; i < READS; i++, usleep (SILENT_LOOK_MS * 1000))
    asked &= mach_msg (&request.head, MACH_SEND_MSG, sizeof request, 0, MACH_PORT_NULL, 0,
                       MACH_PORT_NULL)
             == MACH_MSG_SUCCESS;
  asked &= fsync (fd) == 0;
  sysinfo (&after);
  check (asked && after.freeram + READS / 2 * BYTES > before.freeram,
         "a server sends no reply to a control port", "asked %d; %lu free bytes became %lu", asked,
         before.freeram, after.freeram);
  check (socket_fabricate_address (file_name_lookup ("/servers/socket/1", 0, 0), AF_UNIX, &address)
                 == 0
             && fsys_getroot (address, control, MACH_MSG_TYPE_COPY_SEND, NULL, 0, NULL, 0, 0,
                              &retry, name, &end)
                    == HURD_EINVAL,
         "... and takes none as the file of a named pipe", "it does");
}

/* The kernel takes the first array of this reply, and fails at the second.  */
static boolean_t
answer_by_half (mach_msg_header_t *request, mach_msg_header_t *reply)
{
  struct
  {
    mach_msg_type_t type;
    vm_address_t rights;
  } arrays[2] = { [0 ... 1].type
                  = { MACH_MSG_TYPE_MOVE_SEND, 32, .msgt_number = 1, .msgt_deallocate = TRUE } };

  vm_allocate (mach_task_self (), &arrays[0].rights, vm_page_size, TRUE);
  arrays[1].rights = arrays[0].rights;
  *reply = (mach_msg_header_t){ .msgh_bits = MACH_MSGH_BITS_COMPLEX
                                             | MACH_MSGH_BITS (MACH_MSG_TYPE_MOVE_SEND_ONCE, 0),
                                .msgh_size = sizeof *reply + sizeof arrays,
                                .msgh_remote_port = request->msgh_remote_port };
  memcpy (reply + 1, arrays, sizeof arrays);
  return TRUE;
}

static void *
serve_by_half (void *port)
{
  mach_msg_server (answer_by_half, 0, (uintptr_t)port);
  return NULL;
}

static void
test_half_sent_reply (void)
{
  mach_port_t server = silent_port ();
  int modes;

  start_thread (serve_by_half, (void *)(uintptr_t)server);
  io_get_openmodes (server, &modes);
  check (io_get_openmodes (server, &modes) == MIG_SERVER_DIED,
         "a server outlasts a reply that the kernel takes only in part", "another result");
}

static mach_port_urefs_t
send_references (mach_port_t name)
{
  mach_port_urefs_t references = 0;

  mach_port_get_refs (mach_task_self (), name, MACH_PORT_RIGHT_SEND, &references);
  return references;
}

struct request
{
  mach_msg_header_t head;
  struct
  {
    mach_msg_type_t type;
    uintptr_t value;
  } items[3];
};

/* Sends COUNT items of REQUEST to SERVER, with a plain send right for the reply.  Returns the
   reply's code, or 0 if none comes.  */
static int
ask_by_send_right (mach_port_t server, struct request *request, int count)
{
  mach_msg_header_t *head = &request->head;

  head->msgh_bits |= MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_MAKE_SEND);
  head->msgh_remote_port = server;
  head->msgh_local_port = mach_reply_port ();
  if (mach_msg (head, MACH_SEND_MSG | MACH_RCV_MSG | MACH_RCV_TIMEOUT,
                sizeof *head + count * sizeof *request->items, sizeof *request,
                head->msgh_local_port, SILENT_LIMIT_MS, MACH_PORT_NULL))
    return 0;
  return ((mig_reply_header_t *)request)->RetCode;
}

/* An unreadable array fails as one for which the kernel has no room.  */
static void
test_long_array (void)
{
  enum { RIGHTS = 1024, IO_STAT = 21013 };
  const mach_msg_type_t right = ITEM (MACH_MSG_TYPE_MOVE_SEND, 64, 1),
                        array = { MACH_MSG_TYPE_MOVE_SEND, 32, .msgt_number = RIGHTS };
  const char *fifo = "/tmp/posix-replies-fifo";
  void *names = mmap (NULL, vm_page_size, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  mach_port_t port = silent_port ();
  struct request request
      = { { MACH_MSGH_BITS_COMPLEX, .msgh_id = IO_STAT }, { { array, (uintptr_t)names } } };

  mkfifo (fifo, 0600);
  int error = ask_by_send_right (getdport (open (fifo, O_RDWR)), &request, 1);
  check (error == HURD_E2BIG, "a named pipe passes on no long array of rights", "%#x", error);
  unlink (fifo);

  request = (struct request){ { MACH_MSGH_BITS_COMPLEX | MACH_MSG_TYPE_MOVE_SEND, sizeof request,
                                .msgh_remote_port = port },
                              { { right, port }, { array, (uintptr_t)names }, { right, port } } };
  mach_port_mod_refs (mach_task_self (), port, MACH_PORT_RIGHT_SEND, 3);
  mprotect (names, vm_page_size, PROT_NONE);
  error = mach_msg (&request.head, MACH_SEND_MSG, sizeof request, 0, MACH_PORT_NULL, 0,
                    MACH_PORT_NULL);
  mprotect (names, vm_page_size, PROT_READ | PROT_WRITE);
  unsent_destroy (&request.head, error);
  check (error == MACH_SEND_INVALID_MEMORY && send_references (port) == 1,
         "each right of a half-sent message ends once", "error %#x, %u references", error,
         send_references (port));
}

static void
test_full_ports (void)
{
  enum { PROC_WAIT = 24020 };
  const mach_msg_type_t number = ITEM (MACH_MSG_TYPE_INTEGER_32, 32, 1);
  mach_port_t full = silent_port ();
  vm_object_info_t info;
  pid_t child = fork ();

  if (child == 0)
    _exit (pause ());
  struct request request = { { .msgh_id = PROC_WAIT }, { { number, child }, { number, 0 } } };
  int error = ask_by_send_right (getproc (), &request, 2);
  check (error == HURD_EINVAL, "proc keeps no reply right that can meet a full port", "%#x", error);
  kill (child, SIGKILL);
  waitpid (child, NULL, 0);

  mach_port_set_qlimit (mach_task_self (), full, 0);
  error = name_port_info (full, &info, NULL);
  check (error != 0 && send_references (full) == 1, "a full name port gains no reference",
         "error %#x, %u references", error, send_references (full));
}

struct reader
{
  pthread_t thread;
  mach_port_t kernel_thread, server;
};

static void
ignore (int signal_number)
{
}

/* Interrupts a read, and answers it before the reader finds the server's port full.  */
static void *
answer_after_signal (void *argument)
{
  const struct reader *reader = argument;
  struct message request;
  mig_reply_header_t reply;

  receive (reader->server, &request, SILENT_LIMIT_MS);
  mach_port_set_qlimit (mach_task_self (), reader->server, 0);
  thread_suspend (reader->kernel_thread);
  pthread_kill (reader->thread, SIGUSR1);
  mig_reply_setup (&request.head, &reply.Head);
  reply.RetCode = HURD_EISDIR;
  mach_msg (&reply.Head, MACH_SEND_MSG, sizeof reply, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
  thread_resume (reader->kernel_thread);
  return NULL;
}

static void
test_interrupt_at_full_port (void)
{
  struct reader reader = { pthread_self (), mach_thread_self (), silent_port () };
  int fd = openport (reader.server, O_RDONLY);
  pthread_t server;

  sigaction (SIGUSR1, &(struct sigaction){ .sa_handler = ignore }, NULL);
  pthread_create (&server, NULL, answer_after_signal, &reader);
  int error = read (fd, &(char){ 0 }, 1) < 0 ? errno : 0;
  check (error == EISDIR, "an interrupted read gets its answer from a server with a full port",
         "%s", strerror (error));
  pthread_join (server, NULL);
}

/* Leaves the task as a killed tracer does.  */
static void *
exit_without_task_port (void *unused)
{
  task_set_special_port (mach_task_self (), TASK_EXCEPTION_PORT, MACH_PORT_NULL);
  mach_task_self_ = MACH_PORT_DEAD;
  _exit (0);
}

static void
test_dead_task_port (void)
{
  enum { STACK_BYTES = 65536 };
  static const char zeroes[STACK_BYTES / 2];
  char *stack = mmap (NULL, STACK_BYTES, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  pid_t child = fork ();

  if (child == 0)
    {
      pthread_attr_t attributes;

      pthread_attr_init (&attributes);
      pthread_attr_setstack (&attributes, stack, STACK_BYTES);
      pthread_create (&(pthread_t){ 0 }, &attributes, exit_without_task_port, NULL);
      pause ();
    }
  int status = status_in_time (child);
  check (status != -1 && memcmp (stack, zeroes, sizeof zeroes) == 0,
         "a program whose task port is dead ends without filling its stack", "status %#x", status);
}

int
main (void)
{
  alarm (60);
  test_lies ();
  test_flood ();
  test_links_to_descriptors ();
  test_control_port ();
  test_half_sent_reply ();
  test_long_array ();
  test_full_ports ();
  test_second_connect ();
  test_dead_task_port ();
  test_interrupt_at_full_port ();
  return check_result ("posix-replies");
}
