/* SPDX-License-Identifier: GPL-2.0-or-later */
/* lost-node WHEN PROGRAM...: runs PROGRAM as `spread -r' does, and poses as the node of its first
   job.  That node reads two bytes of standard input if there are any, and is lost.  Exits as
   PROGRAM does.  WHEN is one of:

     late     after the node has answered the request to execute
     early    before that answer
     once     the same without -r
     never    the job's task dies at once instead; the job must be PROGRAM's own process
     locked   like late, but prints whether the old task has left its lock to the new program.
              PROGRAM must be `lost-node locker'  */
#include "spread_reply_user.h"
#include "mach/reply.h"

#include <fcntl.h>
#include <hurd.h>
#include <hurd/process.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

enum { REQUEST_BYTES = 32768, WAIT_MS = 20000 };
enum { LOCKED_FD = 3, PIPE_READ_FD, PIPE_WRITE_FD }; /* of `locked' and its locker */

static union
{
  mach_msg_header_t head;
  char room[REQUEST_BYTES];
} request;

static bool
receive (mach_port_t port)
{
  return mach_msg (&request.head, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof request, port, WAIT_MS,
                   MACH_PORT_NULL)
         == MACH_MSG_SUCCESS;
}

static bool
grant_slot (mach_port_t exec)
{
  string_t node = "lost";

  return spread_slot_reply (request.head.msgh_remote_port, MACH_MSG_TYPE_MOVE_SEND_ONCE, 0, node,
                            getmachine (), MACH_MSG_TYPE_MOVE_SEND, exec, MACH_MSG_TYPE_MAKE_SEND,
                            MACH_PORT_NULL, MACH_MSG_TYPE_COPY_SEND)
         == 0;
}

static void
say_it_runs (void)
{
  mig_reply_header_t reply = reply_with_code (request.head.msgh_id, request.head.msgh_remote_port,
                                              MACH_MSG_TYPE_MOVE_SEND_ONCE, 0);

  mach_msg (&reply.Head, MACH_SEND_MSG, sizeof reply, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
  request.head.msgh_remote_port = MACH_PORT_NULL;
}

static void
give_dead_task (pid_t job)
{
  mach_port_t process = MACH_PORT_NULL;

  proc_pid2proc (getproc (), job, &process);
  proc_reassign (process, MACH_PORT_DEAD);
  say_it_runs ();
}

static bool
open_for_locker (void)
{
  int ends[2];

  return fileno (tmpfile ()) == LOCKED_FD && pipe (ends) == 0 && ends[1] == PIPE_WRITE_FD;
}

static int
lock_and_execute (void)
{
  for (int fd = LOCKED_FD; fd <= PIPE_WRITE_FD; fd++)
    fcntl (fd, F_SETFD, FD_CLOEXEC);
  return lockf (LOCKED_FD, F_LOCK, 0) || execl ("/bin/echo", "echo", "again", NULL);
}

/* The old task closes the pipe after the locked file.  */
static void
report_lock (void)
{
  char byte;

  close (PIPE_WRITE_FD);
  puts (read (PIPE_READ_FD, &byte, 1) == 0 && lockf (LOCKED_FD, F_TEST, 0) != 0 ? "held" : "free");
  fflush (stdout);
}

int
main (int argc, char **argv)
{
  mach_port_t port = mach_reply_port ();
  char bytes[2];
  int status;

  if (argc == 2 && strcmp (argv[1], "locker") == 0)
    return lock_and_execute ();
  if (argc < 3 || mach_port_insert_right (mach_task_self (), port, port, MACH_MSG_TYPE_MAKE_SEND))
    return 2;
  bool locks = strcmp (argv[1], "locked") == 0;
  if (locks && !open_for_locker ())
    return 2;
  pid_t child = fork ();
  if (child == 0)
    {
      setspread (port, strcmp (argv[1], "once") != 0);
      execvp (argv[2], argv + 2);
      _exit (127);
    }
  if (!receive (port) || !grant_slot (port) || !receive (port)
      || read (STDIN_FILENO, bytes, sizeof bytes) < 0)
    {
      puts ("lost-node: no job came, or there is no input");
      return 1;
    }
  if (locks || strcmp (argv[1], "late") == 0)
    say_it_runs ();
  if (strcmp (argv[1], "never") == 0)
    give_dead_task (child);
  mach_msg_destroy (&request.head);
  if (locks)
    report_lock ();
  mach_port_destroy (mach_task_self (), port);
  if (wait (&status) < 0)
    return 1;
  return WIFEXITED (status) ? WEXITSTATUS (status) : 128 + WTERMSIG (status);
}
