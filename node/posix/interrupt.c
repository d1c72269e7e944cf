/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Interrupts blocking calls.  Cancellation is built on this.

   The interrupting thread sets `interrupted' in the target and aborts the target's wait in the
   kernel.  An abort has no effect if the target has not entered the kernel yet, so it is repeated
   until the target has seen the flag.  That is soon, unless the target is in a page fault.  */
#define _GNU_SOURCE
#include "posix.h"
#include "files.h"
#include "request_limit.h"
#include "pthread_impl.h"

enum {
  ABORTS_MAX = 16, /* in a row */
  TARGET_PAUSE_MS = 10,
  CROWDED_PAUSE_MS = 500,
};

void
posix_interruptible_begin (void)
{
  __atomic_add_fetch (&posix_self ()->interruptible, 1, __ATOMIC_SEQ_CST);
}

bool
posix_interrupted (void)
{
  /* A signal that came before the thread was interruptible set no flag.  */
  return __atomic_load_n (&posix_self ()->interrupted, __ATOMIC_SEQ_CST) || posix_signal_came ();
}

bool
posix_signal_came (void)
{
  return posix_self ()->handled || posix_signals_deliverable ();
}

/* Tells whether a late answer has kept a signal waiting during the running call.  */
static bool
has_stalled (const struct posix_thread *self)
{
  return self->handled || self->has_forsaken;
}

int
posix_put_off (void)
{
  /* If the call has waited already, SA_RESTART decides.  */
  posix_self ()->is_put_off = !has_stalled (posix_self ());
  return HURD_EINTR;
}

bool
posix_insist (void)
{
  struct posix_thread *self = posix_self ();

  return self->insists = self->stage != CALL_PARTLY_DONE
                         && (self->restarts > 0 || self->stage == CALL_HOLDS_DATA
                             || (self->stage == CALL_PREPARED && !has_stalled (self)));
}

void
posix_interruptible_end (void)
{
  struct posix_thread *self = posix_self ();

  self->insists = false;
  /* The order matters: once `interruptible' is 0, no thread aborts this one any more.  */
  if (__atomic_sub_fetch (&self->interruptible, 1, __ATOMIC_SEQ_CST) == 0)
    __atomic_store_n (&self->interrupted, 0, __ATOMIC_SEQ_CST);
}

/* A suspended thread sees the flag when it is resumed.  */
static bool
is_suspended (mach_port_t thread)
{
  struct thread_basic_info info;
  mach_msg_type_number_t count = THREAD_BASIC_INFO_COUNT;

  return thread_info (thread, THREAD_BASIC_INFO, (thread_info_t)&info, &count) != KERN_SUCCESS
         || info.suspend_count > 0;
}

static bool
needs_abort (const struct posix_thread *target)
{
  return target != posix_self () && __atomic_load_n (&target->interruptible, __ATOMIC_SEQ_CST)
         && __atomic_load_n (&target->interrupted, __ATOMIC_SEQ_CST);
}

bool
posix_abort_call (const struct posix_thread *target)
{
  for (unsigned tries = 0; needs_abort (target); tries++)
    {
      if (tries == ABORTS_MAX)
        return is_suspended (target->thread);
      thread_abort (target->thread);
      sys_sched_yield ();
    }
  return true;
}

/* The caller pauses, because a yield gives no time to a target with a lower priority.  */
void
posix_interrupt (struct posix_thread *target)
{
  __atomic_store_n (&target->interrupted, 1, __ATOMIC_SEQ_CST);
  while (!posix_abort_call (target))
    thread_switch (MACH_PORT_NULL, SWITCH_WAIT, TARGET_PAUSE_MS);
}

void
posix_limit_requests (unsigned limit_ms)
{
  posix_self ()->request_limit_ms = limit_ms;
}

void
posix_limit_all_requests (unsigned limit_ms)
{
  posix_self ()->requests_until_ns = limit_ms ? posix_monotonic_ns () + limit_ms * NS_PER_MS : 0;
}

bool
posix_request_time_is_over (void)
{
  return posix_self ()->requests_until_ns && posix_request_limit_ms () == 1;
}

unsigned
posix_request_limit_ms (void)
{
  struct posix_thread *self = posix_self ();
  long until_ns = self->requests_until_ns, left_ms;

  if (!until_ns)
    return self->request_limit_ms;
  self->requests_until_ns = 0; /* the clock may need a request */
  left_ms = (until_ns - posix_monotonic_ns ()) / NS_PER_MS;
  self->requests_until_ns = until_ns;
  /* The kernel answers at once.  */
  return left_ms < 1                                                  ? 1
         : self->request_limit_ms && self->request_limit_ms < left_ms ? self->request_limit_ms
                                                                      : (unsigned)left_ms;
}

struct posix_thread *
posix_forsaking_begin (void)
{
  posix_self ()->forsakes++;
  posix_interruptible_begin ();
  return posix_self ();
}

int
posix_forsaking_end (int error)
{
  struct posix_thread *self = posix_self ();

  posix_interruptible_end ();
  self->forsakes--;
  if (error != MACH_SEND_INTERRUPTED && error != MACH_RCV_INTERRUPTED)
    return error;
  mig_dealloc_reply_port (self->reply_port); /* the answer may still come */
  self->has_forsaken = true;
  return HURD_EINTR;
}

unsigned
posix_question_begin (void)
{
  struct posix_thread *self = posix_self ();
  unsigned before = self->request_limit_ms;

  if (self->is_patient)
    return before;
  posix_forsaking_begin ();
  if (posix_signal_came () && (before == 0 || before > posix_grace_ms (self)))
    self->request_limit_ms = posix_grace_ms (self);
  return before;
}

int
posix_question_end (unsigned limit_ms, int error)
{
  struct posix_thread *self = posix_self ();
  bool hurried = self->request_limit_ms != limit_ms;

  if (self->is_patient)
    return pause_if_crowded (error);
  self->request_limit_ms = limit_ms;
  if (hurried && (error == MACH_SEND_TIMED_OUT || error == MACH_RCV_TIMED_OUT))
    error = MACH_RCV_INTERRUPTED;
  return posix_forsaking_end (pause_if_crowded (error));
}

int
posix_pause_for_server (void)
{
  if (posix_request_limit_ms ())
    return HURD_EUSERS;
  thread_switch (MACH_PORT_NULL, SWITCH_WAIT, CROWDED_PAUSE_MS);
  return HURD_EINTR;
}

/* ---- Cancellation points

   musl's cancellation handler compares a thread's position with these labels.  Here posix_interrupt
   ends the wait of a blocked thread instead, so the labels only have to exist.  */
long __cancel (void);
long __syscall_cp_asm (volatile int *cancel, long number, long a, long b, long c, long d, long e,
                       long f);

long
__syscall_cp_asm (volatile int *cancel, long number, long a, long b, long c, long d, long e, long f)
{
  if (*cancel)
    return __cancel ();
  return posix_cancellable_syscall (cancel, number, a, b, c, d, e, f);
}

__asm__ (".globl __cp_begin, __cp_end, __cp_cancel\n"
         ".hidden __cp_begin, __cp_end, __cp_cancel\n"
         "__cp_begin: __cp_end: __cp_cancel: hlt\n");
