/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of system calls, made from calls.h. */
#define _GNU_SOURCE
#include <sys/syscall.h>
#include "files.h"
#include "guard.h"
#include "signals.h"

unsigned long posix_unknown_calls;

/* A wrapper for each call, which converts the arguments.  */
#define CALL0(name) \
  static long call_##name (const long a[6]) { return sys_##name (); }
#define CALL1(name, A) \
  static long call_##name (const long a[6]) { return sys_##name ((A)a[0]); }
#define CALL2(name, A, B) \
  static long call_##name (const long a[6]) { return sys_##name ((A)a[0], (B)a[1]); }
#define CALL3(name, A, B, C) \
  static long call_##name (const long a[6]) { return sys_##name ((A)a[0], (B)a[1], (C)a[2]); }
#define CALL4(name, A, B, C, D)                             \
  static long call_##name (const long a[6])                 \
  {                                                         \
    return sys_##name ((A)a[0], (B)a[1], (C)a[2], (D)a[3]); \
  }
#define CALL5(name, A, B, C, D, E)                                   \
  static long call_##name (const long a[6])                          \
  {                                                                  \
    return sys_##name ((A)a[0], (B)a[1], (C)a[2], (D)a[3], (E)a[4]); \
  }
#define CALL6(name, A, B, C, D, E, F)                                         \
  static long call_##name (const long a[6])                                   \
  {                                                                           \
    return sys_##name ((A)a[0], (B)a[1], (C)a[2], (D)a[3], (E)a[4], (F)a[5]); \
  }
#include "calls.h"
#undef CALL0
#undef CALL1
#undef CALL2
#undef CALL3
#undef CALL4
#undef CALL5
#undef CALL6

/* The table of the wrappers, by call number.  */
#define CALL0(name) [SYS_##name] = call_##name,
#define CALL1(name, ...) [SYS_##name] = call_##name,
#define CALL2(name, ...) [SYS_##name] = call_##name,
#define CALL3(name, ...) [SYS_##name] = call_##name,
#define CALL4(name, ...) [SYS_##name] = call_##name,
#define CALL5(name, ...) [SYS_##name] = call_##name,
#define CALL6(name, ...) [SYS_##name] = call_##name,
static long (*const calls[]) (const long a[6]) = {
#include "calls.h"
};

/* Tells whether RESULT is an error that calls also give when a question about a file has failed.
   If a signal has ended that question, the error means nothing.  */
static bool
is_guess (long result)
{
  return result == -ENOENT || result == -EPERM || result == -ENODEV || result == -EOPNOTSUPP
         || result == -ENAMETOOLONG;
}

/* Serves a system call.  Signals that arrive meanwhile are taken at its end.  An interrupted call
   starts again if all handlers that ran want that, if another thread took the signal, or if the
   call was put off before it could wait.

   CANCEL is null, or the flag of pthread_cancel.  Its handler may have run just before the call,
   and does not run twice.  So the flag is read when no handler can run any more.  */
static inline __attribute__ ((always_inline)) long
serve_call (volatile int *cancel, long number, long a, long b, long c, long d, long e, long f)
{
  const long arguments[6] = { a, b, c, d, e, f };
  struct posix_thread *self = posix_self ();
  int restarts = 0;
  long result;
  bool again;

  if ((unsigned long)number >= sizeof calls / sizeof *calls || !calls[number])
    {
      posix_unknown_calls++;
      return -ENOSYS;
    }
  if (self->signal_stack.ss_size && self->in_system == 0)
    signal_stack_probe ();
  if (!posix_pointers_are_good (number, arguments))
    return -EFAULT;
  /* Pending signals come first.  Otherwise they would interrupt the first call of a handler.  */
  if (self->in_system == 0 && posix_signals_deliverable ())
    signals_take (NULL);
  do
    {
      signal_state.latest_caller = self;
      posix_call_begin (self, restarts++);
      const unsigned handlers_before = self->handlers, urgent_before = self->urgent_signals;
      bool is_cancelled = cancel && *cancel;
      do
        result = is_cancelled ? -EINTR : calls[number](arguments);
      while (result == -EINTR && !is_cancelled && self->in_system == 1
             && signals_resume_wait (number, handlers_before));
      if (self->has_forsaken && is_guess (result) && posix_signals_deliverable ())
        result = -EINTR;
      again = result == -EINTR && !is_cancelled && self->in_system == 1
              && signals_restart_call (number, arguments[0], urgent_before);
      if (--self->in_system == 0 && posix_signals_deliverable ())
        signals_take (NULL);
      /* A relative time limit would begin again.  musl takes this for a wake-up, and computes what
         is left of it.  */
      if (again && number == SYS_futex && futex_wait_is_limited (arguments[1], arguments[3]))
        return 0;
    }
  while (again);
  return result;
}

long
posix_syscall (long number, long a, long b, long c, long d, long e, long f)
{
  return serve_call (NULL, number, a, b, c, d, e, f);
}

/* After EINTR from close, musl does not cancel the thread.  */
long
posix_cancellable_syscall (volatile int *cancel, long number, long a, long b, long c, long d,
                           long e, long f)
{
  return serve_call (number == SYS_close ? NULL : cancel, number, a, b, c, d, e, f);
}
