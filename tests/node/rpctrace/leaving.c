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

enum { FIRST_NAME = 0x4711, SECOND_NAME, HIGH_FD = 1000, ID_PROBE = 470200, ID_FIRST };
enum { MESSAGES = 30, PAUSE_US = 20000, QUIET_MS = 200, WAIT_MS = 10000 };

static struct message message;

/* Sends numbered messages for ever.  */
[[noreturn]] static void
be_child (int go)
{
  read (go, &(char){}, 1);
  for (int id = ID_FIRST;; id++)
    {
      message_begin (&message, id);
      message_send (&message, FIRST_NAME, MACH_PORT_NULL, WAIT_MS);
    }
}

/* Receives COUNT messages slowly.  Returns how many do not have the id *NEXT, which counts up.  */
static int
count_disorder (mach_port_t port, int count, int *next)
{
  int wrong = 0;

  for (int i = 0; i < count; i++, usleep (PAUSE_US))
    {
      const int id = (*next)++;

      wrong += message_receive (&message, port, WAIT_MS) != MACH_MSG_SUCCESS
               || message.header.msgh_id != id;
    }
  return wrong;
}

/* Tells whether a message by TASK's NAME arrives at PORT.  TASK must send no more.  */
static bool
leads_to (mach_port_t task, mach_port_t name, mach_port_t port)
{
  mach_msg_type_name_t type;
  mach_port_t right;

  while (message_receive (&message, port, QUIET_MS) == MACH_MSG_SUCCESS)
    continue;
  message_begin (&message, ID_PROBE);
  return mach_port_extract_right (task, name, MACH_MSG_TYPE_COPY_SEND, &right, &type) == 0
         && message_send (&message, right, MACH_PORT_NULL, WAIT_MS) == MACH_MSG_SUCCESS
         && message_receive (&message, port, WAIT_MS) == MACH_MSG_SUCCESS
         && message.header.msgh_id == ID_PROBE;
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
  int go[2], ends[2], next = ID_FIRST;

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
  int disorder = count_disorder (port, MESSAGES, &next);
  kill (tracer, SIGTERM);
  while (waitpid (tracer, NULL, WNOHANG) == 0)
    disorder += count_disorder (port, 1, &next);
  disorder += count_disorder (port, MESSAGES, &next);
  task_suspend (task);
  int names = leads_to (task, FIRST_NAME, port) + leads_to (task, SECOND_NAME, port);
  bool has_ended = poll (&(struct pollfd){ ends[0], POLLIN }, 1, WAIT_MS) == 1;
  task_terminate (task);
  printf ("leaving: %d out of order, %d names work, the pipe %s\n", disorder, names,
          has_ended ? "has ended" : "is still open");
  return 0;
}
