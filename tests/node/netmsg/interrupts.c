/* SPDX-License-Identifier: GPL-2.0-or-later */
/* netmsg's treatment of interrupt_operation on a GNU/Hurd.  The bare node has no ext2fs.  So a
   thread takes that name, counts the interrupts, and passes all other requests on to a file of
   tmpfs.  */
#include "netmsg/interrupts.h"

#include "netmsg/file_answers.h"
#include "netmsg/file_messages.h"
#include "tests/node/new_port.h"
#include "tests/node/posix/check.h"

#include <fcntl.h>
#include <hurd.h>
#include <mach/mig_errors.h>
#include <pthread.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#define FILE_PATH "/tmp/interrupted"

enum { NO_ANSWER = -1 };

struct server
{
  const char *name; /* for io_server_version; NULL: the server does not know that request */
  mach_port_t port, file;
  int interrupts;
};

static mach_port_t
send_once_to (mach_port_t port)
{
  mach_msg_type_name_t type;
  mach_port_t right = MACH_PORT_NULL;

  mach_port_extract_right (mach_task_self (), port, MACH_MSG_TYPE_MAKE_SEND_ONCE, &right, &type);
  return right;
}

/* Returns the code of the answer to an interrupt that waits at PORT, or NO_ANSWER.  */
static int
answer_at (mach_port_t port)
{
  mig_reply_header_t reply;

  return mach_msg (&reply.Head, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof reply, port, 0, 0) == 0
                 && reply.Head.msgh_id == INTERRUPT_OPERATION + REPLY_OFFSET
             ? reply.RetCode
             : NO_ANSWER;
}

static void
answer_name (const struct asker *asker, const char *name)
{
  struct
  {
    mach_msg_header_t header;
    struct int_item result;
    mach_msg_type_t type;
    string_t name;
  } reply = { .result = int_item (0),
              .type = ITEM_TYPE (MACH_MSG_TYPE_STRING_C, 8, sizeof (string_t)) };

  strcpy (reply.name, name);
  answer_with (asker, &reply.header, sizeof reply, false);
}

static void *
serve (void *argument)
{
  struct server *server = argument;
  mach_msg_header_t request;

  while (mach_msg (&request, MACH_RCV_MSG, 0, sizeof request, server->port, 0, 0) == 0)
    {
      struct asker asker = asker_of (&request);

      server->interrupts += request.msgh_id == INTERRUPT_OPERATION;
      request.msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, asker.disposition);
      request.msgh_remote_port = server->file;
      request.msgh_local_port = asker.reply;
      if (request.msgh_id != IO_SERVER_VERSION)
        mach_msg (&request, MACH_SEND_MSG, sizeof request, 0, MACH_PORT_NULL, 0, 0);
      else if (server->name != NULL)
        answer_name (&asker, server->name);
      else
        answer_error (&asker, MIG_BAD_ID);
    }
  return NULL;
}

/* Returns a peer's interrupt for PORT, as the bridge has it.  */
static mach_msg_header_t
interrupt_for (mach_port_t port, mach_port_t answers)
{
  return (mach_msg_header_t){
    .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_MOVE_SEND_ONCE),
    .msgh_size = sizeof (mach_msg_header_t),
    .msgh_remote_port = port,
    .msgh_local_port = send_once_to (answers),
    .msgh_id = INTERRUPT_OPERATION,
  };
}

/* The server NAME of PATH must have got INTERRUPTS when the peer is answered.  */
static void
check_server (const char *what, const char *name, const char *path, int interrupts)
{
  struct server server = { name, new_port (), getdport (open (path, O_RDONLY)) };
  mach_port_t answers = mach_reply_port ();
  mach_msg_header_t request = interrupt_for (server.port, answers);
  pthread_t thread;

  pthread_create (&thread, NULL, serve, &server);
  int refusal = interrupts_consent (&request), answer = answer_at (answers);
  check (server.interrupts == interrupts && refusal != 0 && answer == 0
             && request.msgh_local_port == MACH_PORT_NULL,
         what, "%d interrupts, refusal %#x, answer %#x", server.interrupts, refusal, answer);
  mach_port_destroy (mach_task_self (), server.port);
  pthread_join (thread, NULL);
}

/* Nobody receives from a port with room for QUEUE_LIMIT messages.  */
static void
check_silence (const char *what, int queue_limit)
{
  mach_port_t port = new_port ();
  mach_msg_header_t request = interrupt_for (port, mach_reply_port ());
  mach_port_urefs_t references = 0;

  mach_port_set_qlimit (mach_task_self (), port, queue_limit);
  int refusal = interrupts_consent (&request);
  mach_port_get_refs (mach_task_self (), port, MACH_PORT_RIGHT_SEND, &references);
  check (refusal == 0 && request.msgh_local_port != MACH_PORT_NULL && references == 1, what,
         "refusal %#x, %u references", refusal, references);
}

static void
check_acknowledgement (void)
{
  mach_port_t answers = mach_reply_port ();
  mach_msg_header_t received = {
    .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_PORT_SEND_ONCE, MACH_MSG_TYPE_PORT_SEND),
    .msgh_remote_port = send_once_to (answers),
    .msgh_id = INTERRUPT_OPERATION,
  };

  interrupts_acknowledge (&received);
  int answer = answer_at (answers);
  check (answer == 0 && received.msgh_remote_port == MACH_PORT_NULL
             && received.msgh_bits == MACH_MSGH_BITS (0, MACH_MSG_TYPE_PORT_SEND),
         "a program is answered before its interrupt leaves", "answer %#x, bits %#x", answer,
         received.msgh_bits);

  received.msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_PORT_SEND, MACH_MSG_TYPE_PORT_SEND);
  received.msgh_remote_port = answers = new_port ();
  interrupts_acknowledge (&received);
  check (answer_at (answers) == NO_ANSWER, "a plain send right gets no answer", "it got one");
}

int
main (void)
{
  int file = open (FILE_PATH, O_RDWR | O_CREAT, 0600);

  check_acknowledgement ();
  check_server ("a disk's file is not interrupted", "ext2fs 0.9", FILE_PATH, 0);
  check_server ("a disk's directory is interrupted", "ext2fs 0.9", "/tmp", 1);
  check_server ("another file server is interrupted", "ftpfs 0.9", FILE_PATH, 1);
  check_server ("a server without a name is interrupted", NULL, FILE_PATH, 1);
  flock (file, LOCK_EX);
  check_server ("a disk's file with a lock is interrupted", "ext2fs 0.9", FILE_PATH, 1);
  unlink (FILE_PATH);
  check_silence ("the bridge delivers the interrupt to a silent server", 1);
  check_silence ("the bridge delivers the interrupt to a full port", 0);
  return check_result ("netmsg-interrupts");
}
