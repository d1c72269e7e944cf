/* SPDX-License-Identifier: GPL-2.0-or-later */
/* bad-file CALL N COMMAND...: runs COMMAND, and makes its Nth CALL on a file named "bad" fail with
   EIO.  CALL is lookup, stat, read or sync; close also sends sync.  The file's path must be
   relative, because bad-file poses as the working directory.

   The status is COMMAND's, or STATUS_NO_FAULT if COMMAND has not made that call.  */
#include "tests/node/posix/silent.h"

#include <libgen.h>
#include <mach/mig_errors.h>
#include <stdlib.h>
#include <string.h>

enum { FILE_SYNC = 20013, DIR_LOOKUP = 20018, IO_READ = 21001, IO_STAT = 21013 };
enum { STATUS_NO_FAULT = 99, MESSAGE_BYTES = 8192 };

union buffer
{
  mach_msg_header_t head;
  mig_reply_header_t reply;
  char bytes[MESSAGE_BYTES];
};

struct proxy
{
  mach_port_t port, server;
  bool is_bad;
};

static int failing_id;
static _Atomic int calls_left;

static mach_port_t start_proxy (mach_port_t server, bool is_bad);

/* Asks DIRECTORY, and replaces the file at the end of its reply by a proxy port.  */
static void
look_up (union buffer *message, mach_port_t directory)
{
  mach_msg_header_t *head = &message->head;
  mach_port_t client = head->msgh_remote_port;

  head->msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_MAKE_SEND_ONCE);
  head->msgh_remote_port = directory;
  head->msgh_local_port = mach_reply_port ();
  mach_msg (head, MACH_SEND_MSG | MACH_RCV_MSG, head->msgh_size, sizeof *message,
            head->msgh_local_port, 0, MACH_PORT_NULL);
  if (message->reply.RetCode == 0)
    {
      mach_port_name_inlined_t *end = (void *)(message->bytes + head->msgh_size);

      end[-1].name = start_proxy (end[-1].name, true);
    }
  head->msgh_bits &= MACH_MSGH_BITS_COMPLEX;
  head->msgh_bits |= MACH_MSGH_BITS (MACH_MSG_TYPE_MOVE_SEND_ONCE, 0);
  head->msgh_remote_port = client;
  head->msgh_local_port = MACH_PORT_NULL;
  mach_msg (head, MACH_SEND_MSG, head->msgh_size, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
}

static void *
serve (void *argument)
{
  const struct proxy *proxy = argument;
  union buffer message;

  while (mach_msg (&message.head, MACH_RCV_MSG, 0, sizeof message, proxy->port, 0, MACH_PORT_NULL)
         == MACH_MSG_SUCCESS)
    {
      char *path = message.bytes + sizeof message.head + sizeof (mach_msg_type_t);
      bool names_bad = message.head.msgh_id == DIR_LOOKUP && !strcmp (basename (path), "bad");

      if ((names_bad || proxy->is_bad) && message.head.msgh_id == failing_id && --calls_left == 0)
        mach_msg_destroy (&message.head); /* as if the server had died */
      else if (names_bad)
        look_up (&message, proxy->server);
      else
        forward (&message.head, proxy->server);
    }
  abort ();
}

static mach_port_t
start_proxy (mach_port_t server, bool is_bad)
{
  struct proxy *proxy = malloc (sizeof *proxy);

  *proxy = (struct proxy){ silent_port (), server, is_bad };
  start_thread (serve, proxy);
  return proxy->port;
}

int
main (int argc, char **argv)
{
  int status;

  if (argc < 4)
    return STATUS_NO_FAULT;
  failing_id = !strcmp (argv[1], "lookup") ? DIR_LOOKUP
               : !strcmp (argv[1], "stat") ? IO_STAT
               : !strcmp (argv[1], "read") ? IO_READ
                                           : FILE_SYNC;
  calls_left = atoi (argv[2]);
  setcwdir (start_proxy (getcwdir (), false));
  if (fork () == 0)
    {
      execvp (argv[3], argv + 3);
      _exit (STATUS_NO_FAULT);
    }
  if (wait (&status) < 0 || !WIFEXITED (status) || calls_left > 0)
    return STATUS_NO_FAULT;
  return WEXITSTATUS (status);
}
