/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Signal actions, signal masks, and waiting for signals.  */
#define _GNU_SOURCE
#include "signals.h"
#include "process.h"
#include "prototypes.h"
#include <string.h>
#include <hurd/process.h>

enum { WAIT_MS_MAX = 3600000 };

struct signal_state signal_state;

unsigned long
signals_deliverable_to (const struct posix_thread *thread)
{
  const unsigned long wanted = ~thread->blocked_signals | thread->awaited_signals;
  unsigned long shared = __atomic_load_n (&signal_state.pending, __ATOMIC_SEQ_CST) & wanted;

  for (unsigned long left = shared; left; left &= left - 1)
    {
      int signal = __builtin_ctzl (left) + 1;
      struct posix_thread *taker = __atomic_load_n (&signal_state.takers[signal], __ATOMIC_SEQ_CST);

      if (taker && taker != thread)
        shared &= ~SIGNAL_BIT (signal);
    }
  return shared | (__atomic_load_n (&thread->pending_signals, __ATOMIC_SEQ_CST) & wanted);
}

bool
posix_signals_deliverable (void)
{
  return signals_deliverable_to (posix_self ()) != 0;
}

void
signals_set_mask (unsigned long mask)
{
  struct posix_thread *self = posix_self ();

  /* A thread that posts a signal now sees the new mask, or this thread sees the signal.  */
  __atomic_store_n (&self->blocked_signals, mask & ~SIGNALS_UNBLOCKABLE, __ATOMIC_SEQ_CST);
  signal_give_up (self, self->blocked_signals);
}

long
sys_rt_sigaction (int signal, const struct kernel_sigaction *new, struct kernel_sigaction *old,
                  size_t size)
{
  if (signal < 1 || signal > SIGNAL_MAX || size != sizeof (long))
    return -EINVAL;
  if (new && SIGNAL_BIT (signal) & SIGNALS_UNBLOCKABLE)
    return -EINVAL;
  posix_lock (&signal_state.lock);
  if (old)
    *old = signal_state.actions[signal];
  if (new)
    {
      signal_state.actions[signal] = *new;
      if (new->handler == SIG_IGN
          || (new->handler == SIG_DFL &&SIGNAL_BIT (signal) & SIGNALS_IGNORED))
        signal_pending_forget (SIGNAL_BIT (signal));
    }
  posix_unlock (&signal_state.lock);
  /* The process server need not hear what it knows: it may be on another machine.  */
  if (new && signal == SIGCHLD
      && posix_process.proc &&signal_state.refuses_stopped != !!(new->flags &SA_NOCLDSTOP))
    {
      signal_state.refuses_stopped = new->flags & SA_NOCLDSTOP;
      proc_mod_stopchild (posix_process.proc, !signal_state.refuses_stopped);
    }
  return 0;
}

long
sys_rt_sigprocmask (int how, const unsigned long *new, unsigned long *old, size_t size)
{
  unsigned long before = posix_self ()->blocked_signals;

  if (size != sizeof (long))
    return -EINVAL;
  if (new)
    {
      switch (how)
        {
        case SIG_BLOCK:
          signals_set_mask (before | *new);
          break;
        case SIG_UNBLOCK:
          signals_set_mask (before & ~*new);
          break;
        case SIG_SETMASK:
          signals_set_mask (*new);
          break;
        default:
          return -EINVAL;
        }
    }
  if (old)
    *old = before;
  return 0;
}

long
sys_rt_sigpending (unsigned long *set, size_t size)
{
  if (size != sizeof (long))
    return -EINVAL;
  *set = (posix_self ()->pending_signals | signal_state.pending) & posix_self ()->blocked_signals;
  return 0;
}

/* Blocks until the thread has a signal to take, or for TIMEOUT_MS; negative: without a limit.  */
static void
wait_for_signal (long timeout_ms)
{
  mach_msg_header_t nothing;
  mach_port_t nobody = mig_get_reply_port (); /* nothing was requested, so no reply comes */

  posix_interruptible_begin ();
  if (!posix_signals_deliverable ())
    mach_msg (&nothing, MACH_RCV_MSG | (timeout_ms < 0 ? 0 : MACH_RCV_TIMEOUT), 0, sizeof nothing,
              nobody, timeout_ms < 0 ? 0 : timeout_ms, MACH_PORT_NULL);
  posix_interruptible_end ();
}

long
sys_pause (void)
{
  while (!posix_signals_deliverable ())
    wait_for_signal (-1);
  return -EINTR;
}

void
signals_take_unhandled (void)
{
  unsigned long ignored = signals_ignored (), by_default = 0, mask = posix_self ()->blocked_signals;
  siginfo_t discarded;

  for (int i = 1; i <= SIGNAL_MAX; i++)
    if (signal_state.actions[i].handler == SIG_DFL)
      by_default |= SIGNAL_BIT (i);
  if (posix_signals_deliverable ())
    {
      /* signals_set_mask would pass the other signals to other threads.  */
      posix_self ()->blocked_signals = mask | ~(by_default & SIGNALS_STOPPING);
      signals_take_and_restore (mask);
    }
  posix_lock (&signal_state.lock);
  while (signal_pending_take ((ignored | (by_default & SIGNALS_IGNORED)) & ~mask, &discarded))
    continue;
  posix_unlock (&signal_state.lock);
}

/* Handlers run before this returns, while MASK is in force.  */
long
sys_rt_sigsuspend (const unsigned long *mask, size_t size)
{
  unsigned long before = posix_self ()->blocked_signals;

  if (size != sizeof (long))
    return -EINVAL;
  signals_set_mask (*mask);
  signals_take_unhandled ();
  sys_pause ();
  signals_take_and_restore (before);
  return -EINTR;
}

static int
accept_pending (unsigned long set, siginfo_t *info)
{
  int signal;

  posix_lock (&signal_state.lock);
  signal = signal_pending_take (set, info);
  posix_unlock (&signal_state.lock);
  return signal;
}

/* Takes a signal of SET, even a blocked one, without calling its handler.  */
long
sys_rt_sigtimedwait (const unsigned long *set, siginfo_t *info, const struct timespec *timeout,
                     size_t size)
{
  struct posix_thread *self = posix_self ();
  const unsigned long wanted = *set & ~SIGNALS_UNBLOCKABLE;
  siginfo_t accepted;
  long end = 0, result;

  if (size != sizeof (long) || (timeout && !posix_is_time (timeout)))
    return -EINVAL;
  if (timeout)
    end = posix_monotonic_ns () + timeout->tv_nsec
          + (timeout->tv_sec < NS_PER_SECOND ? timeout->tv_sec : NS_PER_SECOND) * NS_PER_SECOND;
  __atomic_store_n (&self->awaited_signals, wanted, __ATOMIC_SEQ_CST);
  while (!(result = accept_pending (wanted, &accepted)))
    {
      long left_ms = timeout ? (end - posix_monotonic_ns () + NS_PER_MS - 1) / NS_PER_MS : -1;

      if (timeout && left_ms <= 0)
        result = -EAGAIN;
      else if (signals_deliverable_to (self) & ~wanted)
        result = -EINTR;
      if (result)
        break;
      wait_for_signal (left_ms < WAIT_MS_MAX ? left_ms : WAIT_MS_MAX);
    }
  __atomic_store_n (&self->awaited_signals, 0, __ATOMIC_SEQ_CST);
  signal_give_up (self, self->blocked_signals);
  /* Programs expect SI_USER here after raise, because glibc reports that.  */
  if (result > 0 && accepted.si_code == SI_TKILL)
    accepted.si_code = SI_USER;
  if (result > 0 && info)
    *info = accepted;
  return result;
}

/* Returns the set of ignored signals, which exec hands on.  */
unsigned long
signals_ignored (void)
{
  unsigned long ignored = 0;

  for (int i = 1; i <= SIGNAL_MAX; i++)
    if (signal_state.actions[i].handler == SIG_IGN)
      ignored |= SIGNAL_BIT (i);
  return ignored;
}

void
signals_ignore (unsigned long set)
{
  for (int i = 1; i <= SIGNAL_MAX; i++)
    if (set & SIGNAL_BIT (i))
      signal_state.actions[i].handler = SIG_IGN;
}
