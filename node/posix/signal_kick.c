/* SPDX-License-Identifier: GPL-2.0-or-later */
#define _GNU_SOURCE
#include "signal_kick.h"
#include "files.h"
#include "process.h"
#include "signals.h"
#include "pthread_impl.h"

static unsigned kicks;      /* that are under way; atomic */
static bool are_kicks_held; /* atomic */
static bool are_kicks_owed; /* a thread may have is_kick_owed; atomic */
static bool is_in_batch;    /* only the signal thread uses this */

enum { KICK_LOOKS_MAX = 100, KICK_LOOK_MS = 10 };

void
signal_kicks_reset (struct posix_thread *thread)
{
  kicks = 0;
  are_kicks_held = are_kicks_owed = is_in_batch = thread->is_kick_owed = false;
}

/* THREAD may be in a page fault.  The caller must not wait for that page: the signal thread has
   to serve other signals meanwhile, and the exception if the page is lost.  */
static void
end_call (struct posix_thread *thread)
{
  if (posix_abort_call (thread))
    return;
  thread->is_kick_owed = true;
  __atomic_store_n (&are_kicks_owed, true, __ATOMIC_SEQ_CST);
  if (posix_self ()->thread != signal_state.thread)
    signal_thread_wake ();
}

static void
kick_now (struct posix_thread *thread)
{
  if (__atomic_load_n (&thread->interruptible, __ATOMIC_SEQ_CST))
    {
      if (!__atomic_exchange_n (&thread->interrupted, 1, __ATOMIC_SEQ_CST) || !thread->is_kick_owed)
        end_call (thread);
    }
  else if (!__atomic_load_n (&thread->in_system, __ATOMIC_SEQ_CST))
    signal_interrupt_thread (thread);
}

/* Calls KICK for THREAD, unless the process is stopped or ends.  */
static void
kick_if_running (void (*kick) (struct posix_thread *), struct posix_thread *thread)
{
  __atomic_add_fetch (&kicks, 1, __ATOMIC_SEQ_CST);
  if (thread != posix_self () && !signal_state.stopped
      && !__atomic_load_n (&are_kicks_held, __ATOMIC_SEQ_CST))
    kick (thread);
  __atomic_sub_fetch (&kicks, 1, __ATOMIC_SEQ_CST);
}

void
signal_kick (struct posix_thread *thread)
{
  if (posix_self ()->thread == signal_state.thread && is_in_batch)
    return;
  if (posix_process.vforked != MACH_PORT_NULL && signal_state.execs && !signal_ending_vforked ())
    return; /* the child would give up its request, although the program may run */
  kick_if_running (kick_now, thread);
}

void
signal_kick_takers (void)
{
  __tl_lock ();
  for (struct posix_thread *at = signal_first_thread (); at; at = at->next)
    if (signals_deliverable_to (at))
      signal_kick (at);
  __tl_unlock ();
}

long
signal_kicks_wait_ms (long most_ms)
{
  bool is_sooner = most_ms < 0 || most_ms > KICK_LOOK_MS;

  return is_sooner && __atomic_load_n (&are_kicks_owed, __ATOMIC_SEQ_CST) ? KICK_LOOK_MS : most_ms;
}

void
signal_kicks_repeat (void)
{
  if (!__atomic_load_n (&are_kicks_owed, __ATOMIC_SEQ_CST))
    return;
  __tl_lock ();
  __atomic_store_n (&are_kicks_owed, false, __ATOMIC_SEQ_CST);
  for (struct posix_thread *at = signal_first_thread (); at; at = at->next)
    if (at->is_kick_owed)
      {
        at->is_kick_owed = false;
        kick_if_running (end_call, at);
      }
  __tl_unlock ();
}

void
signal_batch_begin (void)
{
  is_in_batch = true;
}

void
signal_batch_end (void)
{
  if (!is_in_batch)
    return;
  is_in_batch = false;
  signal_kick_takers ();
}

/* The wait has a limit, because a kick can wait for a silent pager.  */
void
signal_hold_kicks (void)
{
  if (signal_is_only_thread ())
    return;
  __atomic_store_n (&are_kicks_held, true, __ATOMIC_SEQ_CST);
  for (int looks = 0; looks < KICK_LOOKS_MAX && __atomic_load_n (&kicks, __ATOMIC_SEQ_CST) > 0;
       looks++)
    thread_switch (MACH_PORT_NULL, SWITCH_WAIT, KICK_LOOK_MS);
}
