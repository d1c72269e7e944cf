/* SPDX-License-Identifier: GPL-2.0-or-later */
/* leaving: lets rpctrace attach to a child and detach, while the child fills a port of this
   untraced task.  The child has that port under two names by then, so the tracing process stays.
   That process has inherited a pipe with a high number, which it must close.  */
#include "tests/node/rights/message.h"

#include <hurd.h>
#include <hurd/process.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

enum { FIRST_NAME = 0x4711, SECOND_NAME, HIGH_FD = 1000, ID_FIRST = 470200 };
enum { MESSAGES = 100, MESSAGES_TRACED = 10, PAUSE_US = 20000, WAIT_MS = 10000 };

static struct message message;

/* Sends the numbered messages, and one more by each name.  */
[[noreturn]] static void
be_child (int go)
{
  read (go, &(char){}, 1);
  for (int i = 0; i < MESSAGES + 2; i++)
    {
      message_begin (&message, ID_FIRST + i);
      message_send (&message, i <= MESSAGES ? FIRST_NAME : SECOND_NAME, MACH_PORT_NULL, WAIT_MS);
    }
  pause ();
  _exit (0);
}

/* Returns rpctrace's pid when it has attached.  Only rpctrace keeps PIPE_END.  */
static pid_t
attach (pid_t child, int pipe_end)
{
  char number[16];

  snprintf (number, sizeof number, "%d", child);
  fclose (fopen ("/tmp/leaving", "w"));
  pid_t tracer = fork ();
  if (tracer == 0)
    {
      dup2 (pipe_end, HIGH_FD);
      _exit (execlp ("rpctrace", "rpctrace", "-o", "/tmp/leaving", "-p", number, NULL));
    }
  close (pipe_end);
  system ("await-text attached /tmp/leaving");
  return tracer;
}

int
main (void)
{
  mach_port_t port = mach_reply_port (), task;
  int go[2], ends[2], disorder = 0, names = 0;

  pipe (go);
  pid_t child = fork ();
  if (child == 0)
    be_child (go[0]);
  proc_pid2task (getproc (), child, &task);
  mach_port_insert_right (task, FIRST_NAME, port, MACH_MSG_TYPE_MAKE_SEND);
  pipe (ends);
  pid_t tracer = attach (child, ends[1]);
  mach_port_insert_right (task, SECOND_NAME, port, MACH_MSG_TYPE_MAKE_SEND);
  write (go[1], "", 1);
  for (int i = 0; i < MESSAGES; i++)
    {
      if (i == MESSAGES_TRACED)
        kill (tracer, SIGTERM);
      disorder += message_receive (&message, port, WAIT_MS) != MACH_MSG_SUCCESS
                  || message.header.msgh_id != ID_FIRST + i;
      usleep (PAUSE_US);
    }
  waitpid (tracer, NULL, 0);
  while (names < 2 && message_receive (&message, port, WAIT_MS) == MACH_MSG_SUCCESS)
    names++;
  bool has_ended = poll (&(struct pollfd){ ends[0], POLLIN }, 1, WAIT_MS) == 1;
  kill (child, SIGKILL);
  printf ("leaving: %d out of order, %d names work, the pipe %s\n", disorder, names,
          has_ended ? "has ended" : "is still open");
  return 0;
}
