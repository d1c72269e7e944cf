/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A child of vfork executes a program on a node that is silent, is slow, or lies.  */
#define _GNU_SOURCE
#include <signal.h>
#include "check.h"
#include "mach/reply.h"
#include "silent.h"

enum { REQUEST_BYTES = 32768, PAST_GRACE_MS = 800 /* an interrupted request ends after 500 ms */ };

static mach_port_t silent_node;

typeof (mach_msg_trap) __real_mach_msg_trap, __wrap_mach_msg_trap;

/* The C library's limit for a start on another node is too long for a test.  */
mach_msg_return_t
__wrap_mach_msg_trap (mach_msg_header_t *message, mach_msg_option_t option, mach_msg_size_t size,
                      mach_msg_size_t room, mach_port_t port, mach_msg_timeout_t limit_ms,
                      mach_port_t notify)
{
  if (option & MACH_SEND_MSG && silent_node && message->msgh_remote_port == silent_node)
    limit_ms = SILENT_LOOK_MS;
  return __real_mach_msg_trap (message, option, size, room, port, limit_ms, notify);
}

static void
test_silent_node (void)
{
  pid_t parent = fork ();
  int status;

  if (parent == 0)
    {
      silent_node = silent_port ();
      pid_t pid = vfork ();
      if (pid == 0)
        {
          setmachine (silent_node);
          execl ("/bin/true", "true", NULL);
          _exit (1);
        }
      _exit (status_in_time (pid) != SIGPWR);
    }
  status = status_in_time (parent);
  check (status == 0, "a child ends if its node never starts the program", "0x%x", status);
  if (status == -1 && kill (parent, SIGKILL) == 0)
    waitpid (parent, NULL, 0);
}

/* Starts a parent whose child of vfork refuses a stop, and then executes a program on NODE.  The
   parent exits with the signal that has ended *CHILD.  */
static pid_t
start_with_stop (mach_port_t node, pid_t *child)
{
  int up[2], down[2];

  pipe (up);
  pipe (down);
  pid_t parent = fork ();
  if (parent == 0)
    {
      pid_t pid = vfork ();
      if (pid == 0)
        {
          signal (SIGTSTP, SIG_DFL);
          write (up[1], &(pid_t){ getpid () }, sizeof (pid_t));
          read (down[0], &(char){ 0 }, 1);
          setmachine (node);
          execl ("/bin/true", "true", NULL);
          _exit (1);
        }
      _exit (WTERMSIG (status_in_time (pid)));
    }
  read (up[0], child, sizeof *child);
  kill (*child, SIGSTOP);
  write (down[1], "", 1);
  for (int i = 0; i < 2; i++)
    {
      close (up[i]);
      close (down[i]);
    }
  return parent;
}

/* Returns the header of the next message to NODE that wants a reply, or zeroes.  */
static mach_msg_header_t
next_request (mach_port_t node, unsigned limit_ms)
{
  static mach_msg_header_t room[REQUEST_BYTES / sizeof (mach_msg_header_t)];

  while (mach_msg (room, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof room, node, limit_ms, 0) == 0)
    if (room->msgh_remote_port != MACH_PORT_NULL)
      return *room;
  return (mach_msg_header_t){ 0 };
}

static void
check_child_ends (pid_t parent, int signal, const char *name)
{
  int status = status_in_time (parent);

  check (status == signal << 8, name, "0x%x", status);
  if (status == -1 && kill (parent, SIGKILL) == 0)
    waitpid (parent, NULL, 0);
}

static void
test_slow_node (void)
{
  mach_port_t node = silent_port ();
  pid_t child, parent = start_with_stop (node, &child);
  bool asked = next_request (node, SILENT_LIMIT_MS).msgh_id != 0;

  kill (child, SIGTSTP);
  check (asked && next_request (node, PAST_GRACE_MS).msgh_id == 0,
         "a signal does not repeat a slow exec", "not one request");
  kill (child, SIGTERM);
  check_child_ends (parent, SIGTERM, "... but SIGTERM ends it");
}

static void
test_start_without_task (void)
{
  mach_port_t node = silent_port ();
  pid_t child, parent = start_with_stop (node, &child);
  mach_msg_header_t request = next_request (node, SILENT_LIMIT_MS);
  mig_reply_header_t reply = reply_with_code (request.msgh_id, request.msgh_remote_port,
                                              MACH_MSG_TYPE_MOVE_SEND_ONCE, 0);

  mach_msg (&reply.Head, MACH_SEND_MSG, sizeof reply, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
  check_child_ends (parent, SIGKILL, "a child ends if its node reports a start, but no task");
}

int
main (void)
{
  test_silent_node ();
  test_slow_node ();
  test_start_without_task ();
  return check_result ("posix-far-starts");
}
