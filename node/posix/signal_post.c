/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Posts signals: chooses the thread, and carries out default actions.  */
#define _GNU_SOURCE
#include "signals.h"
#include "files.h"
#include "process.h"
#include "prototypes.h"
#include "signal_kick.h"
#include "signalfd.h"
#include "pthread_impl.h"
#include <signal_message.h>
#include <hurd/process.h>
#include <mach/mach4.h>

/* All threads of the process but the signal thread, the oldest first.  musl's lock of its own
   thread list guards this list, too: musl holds it whenever a thread begins or ends.  */
static struct posix_thread *threads;
/* Also held while a link of that list changes.  A fault and _Fork search the list with this lock
   alone: the faulting thread may hold musl's.  No other lock is taken under it.  */
static posix_lock_t links_lock;
static bool is_given_up; /* a taker has blocked its signal since signal_hand_on last looked */
static struct posix_thread *last_computing; /* see find_computing; it may have ended */

static void replace_takers (const struct posix_thread *ended);

void
posix_thread_begins (struct posix_thread *thread)
{
  struct posix_thread **link = &threads;

  while (*link)
    link = &(*link)->next;
  thread->next = NULL;
  posix_lock (&links_lock);
  *link = thread;
  posix_unlock (&links_lock);
}

void
posix_thread_ends (struct posix_thread *thread)
{
  struct posix_thread **link = &threads;

  while (*link && *link != thread)
    link = &(*link)->next;
  posix_lock (&links_lock);
  if (*link)
    *link = thread->next;
  posix_unlock (&links_lock);
  posix_lock (&signal_state.lock);
  signal_pending_forget_thread (thread);
  posix_unlock (&signal_state.lock);
  replace_takers (thread);
}

void
signal_only_thread (struct posix_thread *thread)
{
  threads = NULL;
  links_lock = thread->registers_lock = 0; /* a fork copies them as they were */
  signal_kicks_reset (thread);
  posix_thread_begins (thread);
}

struct posix_thread *
signal_first_thread (void)
{
  return threads;
}

bool
signal_is_only_thread (void)
{
  return threads && !threads->next;
}

void
signal_die (int signal)
{
  int status = hurd_signal (signal);

  if (posix_process.vforked != MACH_PORT_NULL && posix_self ()->thread != signal_state.thread)
    vfork_exit (0, signal);

  if (posix_process.proc)
    process_tell_end (status ? status : HURD_SIGKILL, false);
  signal_hold_kicks ();
  process_end_task ();
}

enum verdict { VERDICT_IGNORE, VERDICT_HANDLE, VERDICT_DIE, VERDICT_STOP };

static enum verdict
judge (int signal)
{
  const struct kernel_sigaction *action = &signal_state.actions[signal];

  if (posix_process.pid == HURD_PID_INIT)
    return VERDICT_IGNORE; /* the node needs init, which has no handlers */
  if (signal == SIGKILL)
    return VERDICT_DIE;
  if (signal == SIGSTOP)
    return VERDICT_STOP;
  if (action->handler == SIG_IGN)
    return VERDICT_IGNORE;
  if (action->handler != SIG_DFL)
    return VERDICT_HANDLE;
  if (SIGNAL_BIT (signal) & SIGNALS_IGNORED)
    return VERDICT_IGNORE;
  return SIGNAL_BIT (signal) & SIGNALS_STOPPING ? VERDICT_STOP : VERDICT_DIE;
}

int
signal_first_fatal (unsigned long set)
{
  for (int signal = 1; signal <= SIGNAL_MAX; signal++)
    if (set & SIGNAL_BIT (signal) && judge (signal) == VERDICT_DIE)
      return signal;
  return 0;
}

int
signal_ending_vforked (void)
{
  return posix_process.vforked != MACH_PORT_NULL
             ? signal_first_fatal (signals_deliverable_to (threads))
             : 0;
}

/* Finds the thread for SIGNAL: one that waits for it in sigwait, else PREFERRED, else the oldest
   thread that does not block it.  Programs rely on the main thread's part in this, as Linux has it.
   PREFERRED may be NULL.  */
static struct posix_thread *
find_taker (int signal, struct posix_thread *preferred)
{
  for (struct posix_thread *at = threads; at; at = at->next)
    if (at->awaited_signals & SIGNAL_BIT (signal))
      return at;
  if (preferred && !(preferred->blocked_signals & SIGNAL_BIT (signal)))
    return preferred;
  for (struct posix_thread *at = threads; at; at = at->next)
    if (!(at->blocked_signals & SIGNAL_BIT (signal)))
      return at;
  return NULL;
}

static bool
refuses (const struct posix_thread *thread, int signal)
{
  return thread->blocked_signals & ~thread->awaited_signals & SIGNAL_BIT (signal);
}

/* A process with one thread records no taker, so that this thread never gives a signal up.  */
static void
note_taker (int signal, struct posix_thread *taker)
{
  __atomic_store_n (&signal_state.takers[signal], signal_is_only_thread () ? NULL : taker,
                    __ATOMIC_SEQ_CST);
}

/* Chooses and notes the taker of SIGNAL, which is pending for the process.  Returns it, or NULL.
   Threads change their masks without a lock, and then read signal_state.takers.  So this function
   reads the masks after each change of that entry.  The caller holds both locks.  */
static struct posix_thread *
choose_taker (int signal)
{
  struct posix_thread *taker;

  do
    {
      note_taker (signal, NULL);
      taker = find_taker (signal, NULL);
      note_taker (signal, taker);
    }
  while (taker && refuses (taker, signal));
  return taker;
}

/* Replaces each taker that blocks its signal, or is the thread ENDED.  ENDED may be NULL.  The
   caller holds the lock of the thread list.  */
static void
replace_takers (const struct posix_thread *ended)
{
  for (unsigned long left = signal_state.pending; left; left &= left - 1)
    {
      const int signal = __builtin_ctzl (left) + 1;
      struct posix_thread *taker;

      posix_lock (&signal_state.lock);
      taker = signal_state.pending & SIGNAL_BIT (signal) ? signal_state.takers[signal] : NULL;
      taker = taker && (taker == ended || refuses (taker, signal)) ? choose_taker (signal) : NULL;
      posix_unlock (&signal_state.lock);
      if (taker)
        signal_kick (taker);
    }
}

/* The signal thread chooses the new taker.  The caller may hold a lock of musl's, so it must not
   lock the thread list.  */
void
signal_give_up (const struct posix_thread *thread, unsigned long set)
{
  for (set &= __atomic_load_n (&signal_state.pending, __ATOMIC_SEQ_CST); set; set &= set - 1)
    if (__atomic_load_n (&signal_state.takers[__builtin_ctzl (set) + 1], __ATOMIC_SEQ_CST)
        == thread)
      {
        __atomic_store_n (&is_given_up, true, __ATOMIC_SEQ_CST);
        signal_thread_wake ();
        return;
      }
}

void
signal_hand_on (void)
{
  if (!__atomic_load_n (&is_given_up, __ATOMIC_SEQ_CST))
    return;
  __atomic_store_n (&is_given_up, false, __ATOMIC_SEQ_CST);
  __tl_lock ();
  replace_takers (NULL);
  __tl_unlock ();
}

/* Children that are forked from now on ignore the signal with STAMP.  The caller holds
   signal_state.lock, as fork does.  */
static void
note_stamp (uint64_t stamp, int signal)
{
  if (!stamp)
    return;
  signal_state.stamp = stamp;
  signal_state.stamped = SIGNAL_BIT (signal);
}

enum { CALLER_TAKES_STOP = 1 }; /* a result of post_locked, beside 0 and -errno */

/* Posts a signal for the thread TARGET, or for the process if TARGET is NULL.  PREFERRED is for
   find_taker.  The caller holds the lock of the thread list.  It passes the result to
   finish_post.  */
static long
post_locked (const siginfo_t *info, struct posix_thread *target, struct posix_thread *preferred)
{
  const unsigned long bit = SIGNAL_BIT (info->si_signo);
  const bool from_outside = posix_self ()->thread == signal_state.thread;
  const bool vforked = posix_process.vforked != MACH_PORT_NULL;
  const uint64_t stamp = from_outside ? signal_stamp (info) : 0;
  enum verdict verdict = VERDICT_HANDLE;
  struct posix_thread *taker = target ? target : find_taker (info->si_signo, preferred);
  enum signal_posted posted;

  if (stamp && stamp == signal_state.stamp)
    return 0; /* the parent had this signal before the fork */
  posix_lock (&signal_state.lock);
  if (bit & SIGNALS_STOPPING && signal_is_overtaken (info, signal_state.continue_stamp))
    {
      posix_unlock (&signal_state.lock);
      return 0;
    }
  if (info->si_signo == SIGCONT)
    signal_pending_forget (SIGNALS_STOPPING);
  else if (bit & SIGNALS_STOPPING)
    signal_pending_forget (SIGNAL_BIT (SIGCONT));
  if (taker && refuses (taker, info->si_signo))
    taker = NULL;
  if (bit & SIGNALS_UNBLOCKABLE || (taker && !(taker->awaited_signals & bit)))
    {
      verdict = judge (info->si_signo);
      /* A child of vfork ends when its thread takes the signal, because the parent goes on
         there.  A stopped process ends when it continues.  */
      if (verdict == VERDICT_DIE && !vforked
          && (!signal_state.stopped || info->si_signo == SIGKILL))
        signal_die (info->si_signo);
      if (verdict == VERDICT_IGNORE)
        {
          note_stamp (stamp, info->si_signo);
          posix_unlock (&signal_state.lock);
          return 0;
        }
      if (verdict == VERDICT_STOP && from_outside && !signal_state.execs && !vforked)
        {
          posix_unlock (&signal_state.lock);
          signal_stop_process (info->si_signo, stamp);
          return 0;
        }
      /* The sender takes the stop itself.  Another thread would get EINTR without a handler.  */
      if (verdict == VERDICT_STOP && !from_outside && !vforked && taker != posix_self ())
        {
          signal_state.stop_is_taken = true;
          posix_unlock (&signal_state.lock);
          return CALLER_TAKES_STOP;
        }
    }
  /* A stop would stop the parent, too.  The signal comes again when the child's program runs.  */
  if (from_outside && verdict != VERDICT_DIE
      && (signal_state.execs || (vforked && verdict == VERDICT_STOP)))
    {
      if (bit & SIGNALS_STOPPING)
        __atomic_store_n (&signal_state.stop_waits, true, __ATOMIC_SEQ_CST);
      posix_unlock (&signal_state.lock);
      if (!signal_state.execs && threads->forsakes)
        signal_kick (threads); /* it may wait for a slot */
      return -EBUSY;
    }
  note_stamp (stamp, info->si_signo);
  if (!target && !(signal_state.pending & bit))
    note_taker (info->si_signo, taker);
  posted = signal_pending_add (target, info);
  /* A thread may just have changed its mask, and seen that no signal was pending.  */
  if (target)
    taker = refuses (target, info->si_signo) ? NULL : target;
  else if (posted != SIGNAL_NO_ROOM)
    {
      taker = signal_state.takers[info->si_signo];
      if (!taker || refuses (taker, info->si_signo))
        taker = choose_taker (info->si_signo);
    }
  posix_unlock (&signal_state.lock);
  if (posted == SIGNAL_NO_ROOM)
    return -EAGAIN;
  if (taker)
    signal_kick (taker);
  return 0;
}

/* Returns 0 or -errno for the RESULT of post_locked.  The caller holds no lock.  */
static long
finish_post (const siginfo_t *info, long result)
{
  if (result != CALLER_TAKES_STOP)
    return result;
  process_signal_self (info->si_signo);
  return 0;
}

/* Returns a thread that uses the processor and does not block SIGNAL, or NULL.  The threads outside
   system calls take turns, so a profiler sees each of them.  Without such a thread, the latest
   caller of the system has probably used the time.  */
static struct posix_thread *
find_computing (int signal)
{
  struct posix_thread *first = NULL, *caller = NULL;
  bool is_behind_last = false;

  for (struct posix_thread *at = threads; at; at = at->next)
    {
      if (!(at->blocked_signals & SIGNAL_BIT (signal)))
        {
          if (!at->in_system && is_behind_last)
            return last_computing = at;
          if (!at->in_system && !first)
            first = at;
          if (at == signal_state.latest_caller)
            caller = at;
        }
      is_behind_last |= at == last_computing;
    }
  return last_computing = first ? first : caller;
}

static long
post_for_process (const siginfo_t *info, bool is_for_time, mach_port_t thread)
{
  long result;

  __tl_lock ();
  struct posix_thread *preferred = !is_for_time               ? NULL
                                   : thread != MACH_PORT_NULL ? signal_thread_of_port (thread)
                                                              : find_computing (info->si_signo);
  result = post_locked (info, NULL, preferred);
  __tl_unlock ();
  signalfd_tell (SIGNAL_BIT (info->si_signo), 0);
  return finish_post (info, result);
}

long
signal_post (const siginfo_t *info)
{
  return post_for_process (info, false, MACH_PORT_NULL);
}

long
signal_post_computing (const siginfo_t *info, mach_port_t thread)
{
  return post_for_process (info, true, thread);
}

struct posix_thread *
signal_thread_of_port (mach_port_t thread)
{
  struct posix_thread *at;

  posix_lock (&links_lock);
  at = threads;
  while (at && at->thread != thread)
    at = at->next;
  posix_unlock (&links_lock);
  return at;
}

struct posix_thread *
signal_thread_of_tid (int tid)
{
  struct posix_thread *at = threads;

  while (at && at->tid != tid)
    at = at->next;
  return at;
}

mach_port_t
posix_port_of_tid (int tid)
{
  struct posix_thread *thread;
  mach_port_t port;

  __tl_lock ();
  thread = signal_thread_of_tid (tid);
  port = thread ? thread->thread : MACH_PORT_NULL;
  if (thread)
    refer_port (port);
  __tl_unlock ();
  return port;
}

long
signal_post_thread (int tid, const siginfo_t *info)
{
  struct posix_thread *target;
  unsigned long pending;
  long result;

  __tl_lock ();
  target = signal_thread_of_tid (tid);
  result = !target ? -ESRCH : info ? post_locked (info, target, NULL) : 0;
  pending = target ? target->pending_signals : 0;
  __tl_unlock ();
  if (info)
    signalfd_tell (SIGNAL_BIT (info->si_signo), pending);
  return finish_post (info, result);
}

siginfo_t
signal_info_from_self (int signal)
{
  siginfo_t info = { .si_signo = signal, .si_code = SI_USER };

  info.si_pid = sys_getpid ();
  info.si_uid = sys_getuid ();
  return info;
}

void
signal_raise_self (int signal)
{
  siginfo_t info = signal_info_from_self (signal);

  posix_lock (&signal_state.lock);
  signal_pending_add (posix_self (), &info);
  posix_unlock (&signal_state.lock);
  signalfd_tell (SIGNAL_BIT (signal), 0);
}
