/* SPDX-License-Identifier: GPL-2.0-or-later */
/* dying: the ports to which a task has rights die while a tracer exchanges the rights.
     dying RIGHTS DELAY_MS STOPS
   Prints "dying: ready". DELAY_MS after the task has been stopped for the STOPSth time, its child
   ends. Each right to a port of the child must then be a dead name, and each requested notification
   must come. The last line is "dying: N right, W wrong, M words missing".  */
#include "tests/node/clock.h"
#include "tests/node/rights/message.h"

#include <hurd.h>
#include <hurd/process.h>
#include <mach/notify.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
  AT_CHILD = 0x4711,
  RIGHTS_MAX = 2000,
  WAIT_MS = 3000,
  STOP_MS = 30000,
  POLL_US = 100000,
  TRIES = 20,
  ASKED_EACH = 3,
  REFERENCES = 5
};

static struct right
{
  mach_port_t name;
  mach_port_urefs_t references;
  bool asked; /* a notification was requested, which adds a reference of its own */
} rights[RIGHTS_MAX];

static void
wait_for_stop (mach_port_t task, bool stopped)
{
  for (long end = now_ms () + STOP_MS; now_ms () < end;)
    {
      struct task_basic_info info = {};
      mach_msg_type_number_t words = TASK_BASIC_INFO_COUNT;

      usleep (1000);
      if (task_info (task, TASK_BASIC_INFO, (task_info_t)&info, &words) != KERN_SUCCESS
          || (info.suspend_count > 0) == stopped)
        return;
    }
}

[[noreturn]] static void
end_when_stopped (mach_port_t parent, unsigned delay_ms, unsigned stops)
{
  while (stops-- > 0)
    {
      wait_for_stop (parent, false);
      wait_for_stop (parent, true);
    }
  usleep (delay_ms * 1000);
  _exit (0);
}

/* Makes send rights and send-once rights in turn, to ports of TASK. Every other send right has many
   references.  */
static bool
make (mach_port_t task, unsigned number, mach_port_t word)
{
  struct right *right = &rights[number];
  mach_port_t previous = MACH_PORT_NULL;
  mach_msg_type_name_t type;

  right->asked = number % ASKED_EACH == 0;
  right->references = number % 4 == 2 ? REFERENCES : 1;
  return mach_port_allocate_name (task, MACH_PORT_RIGHT_RECEIVE, AT_CHILD + number) == KERN_SUCCESS
         && mach_port_extract_right (task, AT_CHILD + number,
                                     number % 2 == 0 ? MACH_MSG_TYPE_MAKE_SEND
                                                     : MACH_MSG_TYPE_MAKE_SEND_ONCE,
                                     &right->name, &type)
                == KERN_SUCCESS
         && (right->references == 1
             || mach_port_mod_refs (mach_task_self (), right->name, MACH_PORT_RIGHT_SEND,
                                    right->references - 1)
                    == KERN_SUCCESS)
         && (!right->asked
             || mach_port_request_notification (mach_task_self (), right->name,
                                                MACH_NOTIFY_DEAD_NAME, 1, word,
                                                MACH_MSG_TYPE_MAKE_SEND_ONCE, &previous)
                    == KERN_SUCCESS);
}

static bool
is_dead (const struct right *right)
{
  mach_port_urefs_t references = 0;

  return mach_port_get_refs (mach_task_self (), right->name, MACH_PORT_RIGHT_DEAD_NAME, &references)
             == KERN_SUCCESS
         && references == right->references + right->asked;
}

int
main (int argc, char **argv)
{
  unsigned count = argc == 4 ? strtoul (argv[1], NULL, 10) : 0, words = 0, asked = 0, good = 0,
           tries = 0;
  static struct message message;
  mach_port_t task, self, word;
  pid_t child;

  if (count == 0 || count > RIGHTS_MAX || proc_pid2task (getproc (), getpid (), &self) != 0)
    return 2;
  if ((child = fork ()) == 0)
    {
      proc_pid2task (getproc (), getppid (), &self);
      end_when_stopped (self, strtoul (argv[2], NULL, 10), strtoul (argv[3], NULL, 10));
    }
  proc_pid2task (getproc (), child, &task);
  mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, &word);
  mach_port_set_qlimit (mach_task_self (), word, MACH_PORT_QLIMIT_MAX);
  for (unsigned i = 0; i < count; i++)
    {
      if (!make (task, i, word))
        return 1;
      asked += rights[i].asked;
    }
  puts ("dying: ready");
  fflush (stdout);
  waitpid (child, NULL, 0);
  while (words < asked && message_receive (&message, word, WAIT_MS) == MACH_MSG_SUCCESS)
    words += message.header.msgh_id == MACH_NOTIFY_DEAD_NAME;
  for (; good < count && tries < TRIES; tries++)
    {
      usleep (POLL_US);
      good = 0;
      for (unsigned i = 0; i < count; i++)
        good += is_dead (&rights[i]);
    }
  for (unsigned i = 0, said = 0; good < count && i < count && said < 5; i++)
    if (!is_dead (&rights[i]))
      {
        mach_port_type_t type = 0;
        mach_port_urefs_t references = 0;

        mach_port_type (mach_task_self (), rights[i].name, &type);
        mach_port_get_refs (mach_task_self (), rights[i].name, MACH_PORT_RIGHT_DEAD_NAME,
                            &references);
        printf ("dying: right %u, %s: type 0x%x, %u references, not %u\n", i,
                i % 2 == 0 ? "send" : "send-once", type, references,
                rights[i].references + rights[i].asked);
        said++;
      }
  printf ("dying: %u right, %u wrong, %u words missing\n", good, count - good, asked - words);
  return good != count || words != asked;
}
