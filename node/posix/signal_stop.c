/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Stops and continues the process.  The signal thread does that, and no other thread holds a lock
   that it needs.  */
#define _GNU_SOURCE
#include "signals.h"
#include "files.h"
#include "process.h"
#include "prototypes.h"
#include "request_limit.h"
#include "shared.h"
#include "signal_kick.h"
#include "pthread_impl.h"
#include <signal_message.h>
#include <hurd/interrupt.h>
#include <hurd/process.h>

/* A process gets this long to give up its common locks, before it is stopped.  */
enum { STOP_LOOKS_MAX = 200, STOP_LOOK_MS = 10 };
/* A stop waits this long for a server to end a request.  After one silence it hardly waits.  */
enum { WITHDRAW_LIMIT_MS = 500, WITHDRAW_HURRIED_MS = 1 };

static void
each_other_thread (kern_return_t (*action) (mach_port_t))
{
  thread_array_t threads = NULL;
  mach_msg_type_number_t count = 0;

  if (task_threads (mach_task_self (), &threads, &count) != KERN_SUCCESS)
    return;
  for (mach_msg_type_number_t i = 0; i < count; i++)
    {
      if (threads[i] != signal_state.thread)
        action (threads[i]);
      mach_port_deallocate (mach_task_self (), threads[i]);
    }
  vm_deallocate (mach_task_self (), (vm_address_t)threads, count * sizeof *threads);
}

/* Ends the requests by which the suspended threads would take what other processes wait for.  Each
   thread finds its server's answer when it continues.  */
static void
withdraw_requests (void)
{
  unsigned limit_ms = WITHDRAW_LIMIT_MS;

  for (struct posix_thread *at = signal_first_thread (); at; at = at->next)
    if (at->takes_from != MACH_PORT_NULL)
      {
        int error;

        at->is_withdrawn = true;
        posix_limit_requests (limit_ms);
        error = interrupt_operation (at->takes_from, limit_ms);
        posix_limit_requests (0);
        if (error == MACH_SEND_TIMED_OUT || error == MACH_RCV_TIMED_OUT)
          limit_ms = WITHDRAW_HURRIED_MS;
      }
}

/* The kernel runs THREAD at once, whatever its priority.  */
static kern_return_t
give_turn (mach_port_t thread)
{
  return thread_switch (thread, 0, 0);
}

/* Tells whether STAMP names a group to which this process no longer belongs.  */
static bool
has_left_group (uint64_t stamp)
{
  long group = signal_stamp_group (stamp) ? sys_getpgid (0) : 0;

  return group > 0 && group % SIGNAL_STAMP_STEP != signal_stamp_group (stamp);
}

/* A stopped thread must not hold a lock that other processes wait for.  Nor may it hold the table
   of shared memory, which the signal thread needs to take SIGCONT.  So the threads go on until
   then.

   The caller holds the lock of the thread list.  Do not take it twice: a child of fork would
   inherit musl's count of that.  */
void
signal_stop_process (int signal, uint64_t stamp)
{
  if (signal_state.stopped)
    return; /* the parent hears of a stop once */
  if (signal != SIGSTOP && terminal_group_is_orphaned ())
    return; /* nobody could continue the process */
  posix_lock (&signal_state.lock);
  for (int looks = 0; !signal_state.stopped; looks++)
    {
      each_other_thread (signal_suspend_thread);
      signal_state.stopped
          = (signal_state.common_locks == 0 && !shared_is_in_use ()) || looks == STOP_LOOKS_MAX;
      if (signal_state.stopped)
        break;
      each_other_thread (thread_resume);
      posix_unlock (&signal_state.lock);
      __tl_unlock ();
      if (signal_state.is_nice)
        each_other_thread (give_turn);
      thread_switch (MACH_PORT_NULL, SWITCH_WAIT, STOP_LOOK_MS);
      __tl_lock ();
      posix_lock (&signal_state.lock);
    }
  if (has_left_group (stamp)) /* no thread can begin a setsid now */
    {
      signal_state.stopped = false;
      each_other_thread (thread_resume);
    }
  signal_pending_forget (SIGNAL_BIT (SIGCONT));
  signal_state.stop_waits = false;
  posix_unlock (&signal_state.lock);
  if (!signal_state.stopped)
    return;
  withdraw_requests ();
  if (posix_process.proc)
    proc_mark_stop (posix_process.proc, hurd_signal (signal), 0);
}

/* Ends the stopped process if a pending signal demands that.  The signal's thread may be unable to
   take it, because it waits for a silent server.  The caller holds signal_state.lock.  */
static void
die_of_pending_signal (void)
{
  unsigned long due = 0;

  for (struct posix_thread *at = signal_first_thread (); at; at = at->next)
    due |= signals_deliverable_to (at) & ~at->awaited_signals;
  if (signal_first_fatal (due))
    signal_die (signal_first_fatal (due));
}

void
signal_continue_process (uint64_t stamp)
{
  bool was_stopped;

  posix_lock (&signal_state.lock);
  signal_pending_forget (SIGNALS_STOPPING);
  signal_state.stop_is_taken = false;
  if (stamp > signal_state.continue_stamp)
    signal_state.continue_stamp = stamp;
  if (signal_state.stopped)
    {
      if (posix_process.proc)
        proc_mark_cont (posix_process.proc);
      if (posix_process.vforked == MACH_PORT_NULL)
        die_of_pending_signal ();
      each_other_thread (thread_resume);
    }
  was_stopped = signal_state.stopped;
  signal_state.stopped = false;
  posix_unlock (&signal_state.lock);
  if (was_stopped)
    signal_kick_takers ();
}
