/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests signals with siginfo: queues, values, reasons, alternate stacks, and timers.  */
#define _GNU_SOURCE
#include <errno.h>
#include <fenv.h>
#include <hurd.h>
#include <hurd/process.h>
#include <mach.h>
#include <pthread.h>
#include <semaphore.h>
#include <setjmp.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include "check.h"

enum { QUEUED = 40 };

static volatile siginfo_t last;
static volatile int caught, values[QUEUED];
static sigjmp_buf place;

static void
note (int number, siginfo_t *info, void *context)
{
  last = *info;
  if (caught < QUEUED)
    values[caught] = info->si_value.sival_int;
  caught++;
}

static void
note_and_leave (int number, siginfo_t *info, void *context)
{
  note (number, info, context);
  siglongjmp (place, 1);
}

static void
handle (int number, int flags, void (*handler) (int, siginfo_t *, void *))
{
  struct sigaction action = { .sa_sigaction = handler, .sa_flags = SA_SIGINFO | flags };

  sigaction (number, &action, NULL);
  caught = 0;
}

static sigset_t
only (int number)
{
  sigset_t set;

  sigemptyset (&set);
  sigaddset (&set, number);
  return set;
}

static double
seconds (void)
{
  struct timespec now;

  clock_gettime (CLOCK_MONOTONIC, &now);
  return now.tv_sec + now.tv_nsec / 1e9;
}

/* ---- queues */

static void
test_queue (void)
{
  sigset_t late = only (SIGRTMIN + 1), old;
  int wrong = 0;
  pid_t self = getpid (), child;

  sigaddset (&late, SIGRTMIN);
  sigprocmask (SIG_BLOCK, &late, &old);
  handle (SIGRTMIN, 0, note);
  handle (SIGRTMIN + 1, 0, note);
  child = fork ();
  if (child == 0)
    {
      /* The lower signal number comes first, in whatever order the signals are sent.  */
      for (int i = 0; i < QUEUED / 2; i++)
        if (sigqueue (self, SIGRTMIN + 1, (union sigval){ .sival_int = QUEUED / 2 + i })
            || sigqueue (self, SIGRTMIN, (union sigval){ .sival_int = i }))
          _exit (1);
      _exit (0);
    }
  waitpid (child, &wrong, 0);
  sigprocmask (SIG_SETMASK, &old, NULL);
  for (int i = 0; i < QUEUED; i++)
    wrong += values[i] != i;
  check (caught == QUEUED && wrong == 0, "queue-of-another-process", "%d came, %d wrong", caught,
         wrong);
  check (last.si_code == SI_QUEUE && last.si_pid == child, "SI_QUEUE", "code %d from %d",
         last.si_code, last.si_pid);
}

static void
test_accepted_raise (void)
{
  sigset_t set = only (SIGUSR2), old;
  siginfo_t info = { .si_code = SI_KERNEL };

  sigprocmask (SIG_BLOCK, &set, &old);
  raise (SIGUSR2);
  sigtimedwait (&set, &info, &(struct timespec){});
  check (info.si_code == SI_USER, "accepted-raise-is-SI_USER", "code %d", info.si_code);
  sigprocmask (SIG_SETMASK, &old, NULL);
}

static void *
sleep_for_ever (void *unused)
{
  for (;;)
    pause ();
  return NULL;
}

/* No sender can repeat these signals, so a full queue must not refuse them.  */
static void
test_beside_full_queue (void)
{
  sigset_t set = only (SIGRTMIN + 1), old;
  struct sigevent event = { .sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGRTMIN + 1 };
  siginfo_t info = {};
  pthread_t thread;
  timer_t timer;

  sigprocmask (SIG_BLOCK, &set, &old);
  timer_create (CLOCK_MONOTONIC, &event, &timer);
  timer_settime (timer, 0, &(struct itimerspec){ .it_value.tv_nsec = 1 }, NULL);
  sigtimedwait (&set, &info, &(struct timespec){ 10 });
  check (info.si_code == SI_TIMER, "timer-beside-a-full-queue", "code %d", info.si_code);
  timer_delete (timer);
  sigprocmask (SIG_SETMASK, &old, NULL);
  handle (SIGUSR1, 0, note);
  kill (getpid (), SIGUSR1);
  check (last.si_pid == getpid (), "siginfo-beside-a-full-queue", "from %d", last.si_pid);
  pthread_create (&thread, NULL, sleep_for_ever, NULL);
  check (pthread_cancel (thread) == 0 && pthread_join (thread, NULL) == 0,
         "cancel-beside-a-full-queue", "refused");
}

/* Each standard signal can be pending once for each thread, so these can fill any reserve.  */
static void
test_timer_beside_threads (void)
{
  enum { THREADS = 12 };
  sigset_t set = only (SIGRTMIN + 1), all, old;
  struct sigevent event = { .sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGRTMIN + 1 };
  siginfo_t info = {};
  pthread_t threads[THREADS];
  timer_t timer;

  sigfillset (&all);
  sigprocmask (SIG_BLOCK, &all, &old);
  for (int i = 0; i < THREADS; i++)
    {
      pthread_create (&threads[i], NULL, sleep_for_ever, NULL);
      for (int number = 1; number <= SIGSYS; number++)
        if (number != SIGKILL && number != SIGSTOP)
          pthread_kill (threads[i], number);
    }
  timer_create (CLOCK_MONOTONIC, &event, &timer);
  timer_settime (timer, 0, &(struct itimerspec){ .it_value.tv_nsec = 1 }, NULL);
  sigtimedwait (&set, &info, &(struct timespec){ 10 });
  check (info.si_code == SI_TIMER, "timer-beside-the-signals-of-threads", "code %d", info.si_code);
  timer_delete (timer);
  for (int i = 0; i < THREADS; i++)
    {
      pthread_cancel (threads[i]);
      pthread_join (threads[i], NULL);
    }
  sigprocmask (SIG_SETMASK, &old, NULL);
}

static void
test_full_queue (void)
{
  sigset_t set = only (SIGRTMIN), old;
  int sent = 0, taken = 0;
  siginfo_t info;

  sigprocmask (SIG_BLOCK, &set, &old);
  while (sent < 100000 && sigqueue (getpid (), SIGRTMIN, (union sigval){ .sival_int = sent }) == 0)
    sent++;
  check (sent >= 32 && sent < 100000 && errno == EAGAIN, "full-queue", "%d, errno %d", sent, errno);
  check (raise (SIGRTMIN) == -1 && errno == EAGAIN, "raise-to-a-full-queue", "errno %d", errno);
  test_beside_full_queue ();
  test_timer_beside_threads ();
  while (sigtimedwait (&set, &info, &(struct timespec){}) == SIGRTMIN
         && info.si_value.sival_int == taken)
    taken++;
  check (taken == sent, "empty-queue", "%d of %d", taken, sent);
  sigprocmask (SIG_SETMASK, &old, NULL);
}

/* ---- waiting */

static void
test_wait (void)
{
  const int deadly[] = { SIGTERM, SIGRTMIN + 3, SIGTSTP };

  for (int i = 0; i < 3; i++)
    {
      sigset_t set = only (deadly[i]), old;
      pid_t self = getpid (), child;
      siginfo_t info = {};
      int got;

      signal (deadly[i], SIG_DFL);
      sigprocmask (SIG_BLOCK, &set, &old);
      child = fork ();
      if (child == 0)
        {
          usleep (100000);
          _exit (kill (self, deadly[i]));
        }
      got = sigwaitinfo (&set, &info);
      check (got == deadly[i] && info.si_code == SI_USER && info.si_pid == child,
             "wait-for-a-deadly-signal", "%d, code %d from %d", got, info.si_code, info.si_pid);
      waitpid (child, NULL, 0);
      sigprocmask (SIG_SETMASK, &old, NULL);
    }
}

/* ---- faults */

static void
test_fault (const char *name, volatile char *address, int number, int code)
{
  handle (number, 0, note_and_leave);
  if (sigsetjmp (place, 1) == 0)
    *address = 1;
  check (caught == 1 && last.si_signo == number && last.si_code == code && last.si_addr == address,
         name, "signal %d, code %d, address %p", last.si_signo, last.si_code, last.si_addr);
  signal (number, SIG_DFL);
}

static void
test_faults (void)
{
  char *page = mmap (NULL, 4096, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  volatile int zero = 0;

  test_fault ("SEGV_MAPERR", (char *)0x3210, SIGSEGV, SEGV_MAPERR);
  test_fault ("SEGV_ACCERR", page + 5, SIGSEGV, SEGV_ACCERR);
  munmap (page, 4096);
  handle (SIGFPE, 0, note_and_leave);
  if (sigsetjmp (place, 1) == 0)
    zero = 100 / zero;
  check (caught == 1 && last.si_code == FPE_INTDIV, "FPE_INTDIV", "%d, code %d", caught,
         last.si_code);
  signal (SIGFPE, SIG_DFL);
}

/* ---- stacks */

static volatile bool has_end;

static int
call_without_end (volatile char *before)
{
  volatile char bytes[1024];

  bytes[0] = before ? before[0] : 1;
  return has_end ? 0 : call_without_end (bytes) + bytes[0];
}

static volatile bool was_on_stack;
static char other_stack[32768];

static void
look_at_stack (int number, siginfo_t *info, void *context)
{
  char here;

  was_on_stack = &here >= other_stack && &here < other_stack + sizeof other_stack;
  note (number, info, context);
}

static void
leave_from_stack (int number, siginfo_t *info, void *context)
{
  look_at_stack (number, info, context);
  siglongjmp (place, 1);
}

static void
test_stacks (void)
{
  stack_t stack = { .ss_sp = other_stack, .ss_size = sizeof other_stack }, now;
  int status = 0;
  pid_t child = fork ();

  if (child == 0)
    {
      handle (SIGSEGV, 0, note_and_leave);
      _exit (call_without_end (NULL));
    }
  waitpid (child, &status, 0);
  check (WIFSIGNALED (status) && WTERMSIG (status) == SIGSEGV, "no-stack-for-the-handler",
         "status 0x%x", status);
  sigaltstack (&stack, NULL);
  handle (SIGUSR1, SA_ONSTACK, look_at_stack);
  raise (SIGUSR1);
  check (caught == 1 && was_on_stack, "SA_ONSTACK", "%d", caught);
  check (last.si_code == SI_TKILL && last.si_pid == getpid (), "SI_TKILL", "code %d from %d",
         last.si_code, last.si_pid);
  handle (SIGSEGV, SA_ONSTACK, leave_from_stack);
  for (int i = 0; i < 2; i++)
    if (sigsetjmp (place, 1) == 0)
      call_without_end (NULL);
  check (caught == 2 && was_on_stack, "stack-overflow-is-survived", "%d", caught);
  signal (SIGSEGV, SIG_DFL);
  stack.ss_flags = SS_DISABLE;
  sigaltstack (&stack, &now);
  check (now.ss_sp == other_stack && now.ss_flags == 0, "sigaltstack", "%p", now.ss_sp);
}

/* ---- children */

/* pause would sleep for ever if the signal came just after the look at CAUGHT.  */
static void
await_sigchld (void)
{
  sigset_t set = only (SIGCHLD), old;

  sigprocmask (SIG_BLOCK, &set, &old);
  while (!caught)
    sigsuspend (&old);
  sigprocmask (SIG_SETMASK, &old, NULL);
}

static void
test_children (void)
{
  int status;
  pid_t child;

  handle (SIGCHLD, 0, note);
  child = fork ();
  if (child == 0)
    _exit (7);
  await_sigchld ();
  check (last.si_code == CLD_EXITED && last.si_pid == child && last.si_status == 7, "CLD_EXITED",
         "code %d, pid %d, status %d", last.si_code, last.si_pid, last.si_status);
  waitpid (child, NULL, 0);
  caught = 0;
  child = fork ();
  if (child == 0)
    for (;;)
      pause ();
  /* Suspends the child, as a debugger does.  kill must return all the same.  */
  mach_port_t proc = getproc (), task = MACH_PORT_NULL;
  usleep (100000);
  proc_pid2task (proc, child, &task);
  task_suspend (task);
  double start = seconds ();
  for (int i = 0; i < 4; i++)
    kill (child, SIGTERM);
  check (seconds () - start < 5, "kill-of-a-suspended-task", "%.2f s", seconds () - start);
  task_resume (task);
  while (waitpid (child, &status, 0) < 0 && errno == EINTR)
    ;
  check (WIFSIGNALED (status) && WTERMSIG (status) == SIGTERM, "signal-of-a-suspended-task",
         "status 0x%x", status);
  await_sigchld ();
  check (last.si_code == CLD_KILLED && last.si_status == SIGTERM, "CLD_KILLED",
         "code %d, status %d", last.si_code, last.si_status);
  signal (SIGCHLD, SIG_DFL);
  mach_port_deallocate (mach_task_self (), task);
  mach_port_deallocate (mach_task_self (), proc);
}

/* ---- timers */

static sem_t rung;

static void
ring (union sigval value)
{
  if (value.sival_int == 9)
    sem_post (&rung);
}

static void
test_timers (void)
{
  struct sigevent event = { .sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGUSR2 };
  struct itimerspec soon = { { 0, 20000000 }, { 0, 20000000 } }, left;
  sigset_t set = only (SIGUSR2), old;
  double start = seconds ();
  timer_t timer;
  int overrun;

  event.sigev_value.sival_int = 5;
  handle (SIGUSR2, 0, note);
  check (timer_create (CLOCK_MONOTONIC, &event, &timer) == 0, "timer_create", "errno %d", errno);
  sigprocmask (SIG_BLOCK, &set, &old);
  timer_settime (timer, 0, &soon, NULL);
  usleep (500000);
  timer_gettime (timer, &left);
  check (left.it_interval.tv_nsec == 20000000 && left.it_value.tv_nsec <= 20000000, "timer_gettime",
         "%ld ns", left.it_value.tv_nsec);
  soon = (struct itimerspec){};
  timer_settime (timer, 0, &soon, NULL);
  sigprocmask (SIG_SETMASK, &old, NULL);
  overrun = last.si_overrun;
  check (caught == 1 && last.si_code == SI_TIMER && last.si_value.sival_int == 5 && overrun > 10
             && overrun < (seconds () - start) / 0.02,
         "overrun", "%d came, code %d, overrun %d", caught, last.si_code, overrun);
  check (timer_delete (timer) == 0 && timer_delete (timer) < 0, "timer_delete", "errno %d", errno);

  sem_init (&rung, 0, 0);
  event = (struct sigevent){ .sigev_notify = SIGEV_THREAD, .sigev_notify_function = ring };
  event.sigev_value.sival_int = 9;
  soon.it_value.tv_nsec = soon.it_interval.tv_nsec = 50000000;
  overrun = timer_create (CLOCK_REALTIME, &event, &timer);
  timer_settime (timer, 0, &soon, NULL);
  clock_gettime (CLOCK_REALTIME, &soon.it_value);
  soon.it_value.tv_sec += 10;
  for (int i = 0; i < 3 && overrun == 0; i++)
    overrun = sem_timedwait (&rung, &soon.it_value);
  check (overrun == 0, "SIGEV_THREAD", "errno %d", errno);
  timer_delete (timer);
}

static void
test_timers_share_signal (void)
{
  sigset_t set = {};
  timer_t timers[2];
  siginfo_t info;
  int seen = 0;

  sigaddset (&set, SIGUSR2);
  sigprocmask (SIG_BLOCK, &set, NULL);
  for (int i = 0; i < 2; i++)
    {
      timer_create (CLOCK_MONOTONIC,
                    &(struct sigevent){ .sigev_signo = SIGUSR2, .sigev_value.sival_int = 1 << i },
                    &timers[i]);
      timer_settime (timers[i], 0, &(struct itimerspec){ .it_value.tv_nsec = 1 }, NULL);
    }
  usleep (100000);
  while (seen != 3 && sigtimedwait (&set, &info, &(struct timespec){ .tv_sec = 1 }) > 0)
    seen |= info.si_value.sival_int;
  check (seen == 3, "two-timers-with-one-signal", "the set of timers that rang is %d", seen);
  timer_delete (timers[0]), timer_delete (timers[1]);
  sigprocmask (SIG_UNBLOCK, &set, NULL);
}

static volatile int handler_rounding;
static volatile long double handler_sum;

static void
use_floating_point (int number)
{
  handler_rounding = fegetround ();
  handler_sum += 1;
  fesetround (FE_DOWNWARD);
  if (__builtin_cpu_supports ("avx"))
    __asm__ volatile ("vzeroall");
  caught = 1;
}

static volatile int has_filled_registers;

/* Signals the thread WAITER while the processor's registers are this thread's.  */
static void *
take_registers_and_signal (void *waiter)
{
  while (!has_filled_registers)
    usleep (1000);
  fesetround (FE_TOWARDZERO);
  pthread_kill (waiter, SIGALRM);
  return NULL;
}

/* Waits for the handler with a full x87 stack, and with ones in the upper half of an AVX register.
   Returns whether both are unchanged afterwards.  */
static bool
keeps_registers (void)
{
  const bool has_avx = __builtin_cpu_supports ("avx");
  long upper = -1;
  pthread_t sender;
  int sum;

  caught = 0;
  pthread_create (&sender, NULL, take_registers_and_signal, pthread_self ());
  if (has_avx)
    __asm__ volatile ("vcmptrueps %%ymm7, %%ymm7, %%ymm7" : : : "xmm7");
  __asm__ volatile (".rept 8; fld1; .endr; movl $1, %1\n"
                    "1: cmpl $0, %2; je 1b\n"
                    ".rept 7; faddp; .endr; fistpl %0"
                    : "=m"(sum), "=m"(has_filled_registers)
                    : "m"(caught));
  if (has_avx)
    __asm__ volatile ("vextractf128 $1, %%ymm7, %%xmm7; vmovq %%xmm7, %0" : "=r"(upper) : : "xmm7");
  else
    printf ("# no AVX\n");
  pthread_join (sender, NULL);
  return upper == -1 && sum == 8;
}

static void
test_floating_point (void)
{
  signal (SIGALRM, use_floating_point);
  fesetround (FE_UPWARD);
  check (keeps_registers (), "a-handler-leaves-AVX-and-x87-registers-alone", "they have changed");
  check (handler_rounding == FE_TONEAREST && handler_sum == 1, "a-handler-starts-with-a-clean-FPU",
         "rounding %#x, sum %Lf", handler_rounding, handler_sum);
  raise (SIGALRM);
  check (handler_rounding == FE_TONEAREST && fegetround () == FE_UPWARD,
         "a-handler-after-a-call-has-its-own-rounding", "%#x in it, %#x after it", handler_rounding,
         fegetround ());
  fesetround (FE_TONEAREST);
}

static void *
has_divided_by_zero (void *unused)
{
  return (void *)(long)fetestexcept (FE_DIVBYZERO);
}

/* A long double sets the flags of the x87 unit, not those of SSE.  */
static void
test_inherited_flags (void)
{
  volatile long double number = 0;
  pthread_t thread;
  void *in_thread;
  int status = -1;
  pid_t child;

  feclearexcept (FE_ALL_EXCEPT);
  number = 1 / number;
  pthread_create (&thread, NULL, has_divided_by_zero, NULL);
  pthread_join (thread, &in_thread);
  child = fork ();
  if (child == 0)
    _exit (!has_divided_by_zero (NULL));
  waitpid (child, &status, 0);
  check (in_thread && status == 0, "exception-flags-are-inherited", "thread %p, child 0x%x",
         in_thread, status);
}

int
main (void)
{
  setvbuf (stdout, NULL, _IOLBF, 0);
  test_queue ();
  test_accepted_raise ();
  test_full_queue ();
  test_wait ();
  test_faults ();
  test_stacks ();
  test_children ();
  test_timers ();
  test_timers_share_signal ();
  test_floating_point ();
  test_inherited_flags ();
  return check_result ("posix-siginfo");
}
