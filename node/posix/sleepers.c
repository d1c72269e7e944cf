/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Wakes other processes.  The kernel's gsync_wake takes any task, and the address at which its
   threads sleep.  It does not touch the memory there, so a wrong entry in the list is
   harmless.  */
#include "sleepers.h"
#include "lock.h"
#include "process.h"
#include "prototypes.h"
#include "posix.h"
#include <hurd/process.h>
#include <mach/gnumach.h>

enum { BROADCAST = 8 }; /* gsync_wake's flag */

union sleeper
{
  unsigned long whole; /* 0: the entry is free */
  struct
  {
    unsigned long counter : 32, group : 6, pid : 26;
  };
};

enum { SLEEPERS_MAX = SLEEPERS_BYTES / sizeof (union sleeper), TASKS_MAX = 8 };

/* The tasks that this process has woken.  Another thread may fork at any moment, so `pid' is
   written last.  */
static posix_lock_t tasks_lock;
static struct
{
  int pid; /* 0: the entry is free */
  mach_port_t task;
} tasks[TASKS_MAX];

void
sleepers_after_fork (void)
{
  tasks_lock = 0;
}

static volatile unsigned long *
sleepers (void)
{
  return posix_shared_page (SLEEPERS_BYTES);
}

void
sleepers_add (unsigned group, const volatile int *counter)
{
  const union sleeper self
      = { .counter = (unsigned long)counter, .group = group, .pid = sys_getpid () };
  volatile unsigned long *list = sleepers (), *unused = NULL;

  if (!list || self.pid == 0 || self.counter != (unsigned long)counter)
    return;
  for (int i = 0; i < SLEEPERS_MAX; i++)
    if (list[i] == self.whole)
      return;
    else if (list[i] == 0 && !unused)
      unused = &list[i];
  if (unused)
    *unused = self.whole;
}

/* Returns the task of PID, borrowed; or null.  */
static mach_port_t
task_of (int pid)
{
  int i = pid % TASKS_MAX;
  mach_port_t old = tasks[i].task, new;

  if (tasks[i].pid == pid)
    return old;
  tasks[i].pid = 0;
  tasks[i].task = MACH_PORT_NULL;
  if (MACH_PORT_VALID (old))
    mach_port_deallocate (mach_task_self (), old);
  if (!posix_process.proc || proc_pid2task (posix_process.proc, pid, &new))
    return MACH_PORT_NULL;
  tasks[i].task = new;
  tasks[i].pid = pid;
  return new;
}

static void
wake (union sleeper sleeper)
{
  mach_port_t task;

  posix_lock (&tasks_lock);
  task = task_of (sleeper.pid);
  if (MACH_PORT_VALID (task)
      && gsync_wake (task, sleeper.counter, 0, BROADCAST) == MACH_SEND_INVALID_DEST)
    tasks[sleeper.pid % TASKS_MAX].pid = 0; /* exec has given the process another task */
  posix_unlock (&tasks_lock);
}

void
sleepers_wake (unsigned group)
{
  volatile unsigned long *list = sleepers ();

  for (int i = 0; list && i < SLEEPERS_MAX; i++)
    {
      union sleeper sleeper = { list[i] };

      if (sleeper.whole != 0 && sleeper.group == group
          && __atomic_compare_exchange_n (&list[i], &sleeper.whole, 0, false, __ATOMIC_SEQ_CST,
                                          __ATOMIC_RELAXED)
          && (int)sleeper.pid != sys_getpid ())
        wake (sleeper);
    }
}
