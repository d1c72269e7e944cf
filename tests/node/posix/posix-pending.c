/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Signals outlast a full message port, an exec and a fork.  A stop is reported once, and never
   in place of an end.  */
#define _GNU_SOURCE
#include <err.h>
#include <fcntl.h>
#include <hurd/process.h>
#include <hurd/process_identity.h>
#include <hurd_abi.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <signal_message.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/signalfd.h>
#include <sys/time.h>
#include "check.h"
#include "mach/timed_wait.h"
#include "node/posix/posix.h"
#include "silent.h"
#include "tasks.h"

enum { QUEUED = 100 }; /* more than an exec request carries in line */

enum { KILLS = 10 };

static sigset_t blocked;

static siginfo_t
next_signal (int limit_s)
{
  siginfo_t info = {};

  sigtimedwait (&blocked, &info, &(struct timespec){ .tv_sec = limit_s });
  return info;
}

/* While the child ends, the process server knows only a port that has no room.  */
static void
test_full_port (void)
{
  mach_port_t full = silent_port (), own;
  pid_t child;

  mach_port_set_qlimit (mach_task_self (), full, 0);
  proc_setmsgport (getproc (), full, &own);
  child = fork ();
  if (child == 0)
    _exit (7);
  waitpid (child, NULL, 0);
  proc_setmsgport (getproc (), own, &full);
  siginfo_t info = next_signal (10);
  check (info.si_signo == SIGCHLD && info.si_pid == child && info.si_status == 7,
         "SIGCHLD comes when the message port has room again", "signal %d", info.si_signo);
}

static struct
{
  mach_port_t process, messages;
  _Atomic int left; /* changes of its task */
} dodger = { .left = 100 };

/* Gives the process a new task for each signal that awaits an answer, and drops that signal.  */
static void *
dodge (void *unused)
{
  struct message message;
  mach_port_t task, old;

  while (dodger.left > 0 && receive (dodger.messages, &message, SILENT_LIMIT_MS))
    {
      if (message.head.msgh_remote_port == MACH_PORT_NULL)
        return &dodger;
      task_create (mach_task_self (), FALSE, &task);
      proc_reassign (dodger.process, task);
      proc_setmsgport (dodger.process, dodger.messages, &old);
      dodger.left--;
      mach_msg_destroy (&message.head);
    }
  return NULL;
}

static void
test_ever_new_tasks (void)
{
  pid_t child = fork ();
  pthread_t thread;
  void *from_server;

  if (child < 0)
    err (1, "fork");
  if (child == 0)
    _exit (raise (SIGSTOP));
  waitpid (child, NULL, WUNTRACED);
  dodger.messages = silent_port ();
  proc_pid2proc (getproc (), child, &dodger.process);
  proc_setmsgport (dodger.process, dodger.messages, &(mach_port_t){ 0 });
  pthread_create (&thread, NULL, dodge, NULL);
  int result = kill (child, SIGTERM);
  pthread_join (thread, &from_server);
  check (result == 0 && from_server, "kill leaves a process with ever new tasks to the server",
         "result %d, %d changes left", result, dodger.left);
  kill (child, SIGKILL);
  waitpid (child, NULL, 0);
}

/* Returns 0 if the signals of test_exec are pending, and no others.  */
static int
take_queued (void)
{
  for (int i = 0; i < QUEUED; i++)
    {
      siginfo_t info = next_signal (0);

      if (info.si_signo != (i ? SIGRTMIN : SIGUSR1) || info.si_value.sival_int != i + 1)
        return i + 1;
    }
  return next_signal (0).si_signo;
}

static void
test_exec (void)
{
  int status = -1;

  if (fork () == 0)
    {
      for (int i = 0; i < QUEUED; i++)
        sigqueue (getpid (), i ? SIGRTMIN : SIGUSR1, (union sigval){ i + 1 });
      _exit (execl ("/tests/posix-pending", "posix-pending", "take", NULL));
    }
  wait (&status);
  check (status == 0, "exec keeps queued signals and their values", "status %#x", status);
}

static void
test_timers (void)
{
  int status = -1;

  if (fork () == 0)
    {
      sigset_t pending;
      timer_t timer;

      timer_create (CLOCK_MONOTONIC, &(struct sigevent){ .sigev_signo = SIGUSR1 }, &timer);
      timer_settime (timer, 0, &(struct itimerspec){ .it_value.tv_nsec = 1 }, NULL);
      setitimer (ITIMER_REAL, &(struct itimerval){ .it_value.tv_usec = 1000 }, NULL);
      for (int i = 0; i < 1000 && !sigpending (&pending) && !sigismember (&pending, SIGALRM); i++)
        usleep (10000);
      _exit (execl ("/tests/posix-pending", "posix-pending", "next", NULL));
    }
  wait (&status);
  check (WEXITSTATUS (status) == SIGALRM, "exec drops a timer's signal, but not an alarm",
         "status %#x", status);
}

static _Atomic int rings;

static void
count_ring (int signal)
{
  rings++;
}

static void
test_timers_together (void)
{
  enum { TIMERS = 40, ROUNDS = 5 };
  const int number = SIGRTMIN + 1;
  timer_t timers[TIMERS];
  int whole = 0;

  signal (number, count_ring);
  for (int i = 0; i < TIMERS; i++)
    timer_create (CLOCK_MONOTONIC, &(struct sigevent){ .sigev_signo = number }, &timers[i]);
  for (int round = 0; round < ROUNDS; round++)
    {
      struct itimerspec when = { .it_value = time_in_ms (50) };

      rings = 0;
      for (int i = 0; i < TIMERS; i++)
        timer_settime (timers[i], TIMER_ABSTIME, &when, NULL);
      sleep (1);
      whole += rings == TIMERS;
      usleep (20000);
    }
  for (int i = 0; i < TIMERS; i++)
    timer_delete (timers[i]);
  /* On a busy machine, the time can come while the timers are still being set.  */
  check (whole > ROUNDS / 2, "timers of one time all ring before a sleep returns", "in %d rounds",
         whole);
}

static void
test_child_ends_in_exec (void)
{
  int status = SIGCHLD << 8, round;

  close (creat ("/tmp/no-program", 0700));
  for (round = 0; round < 40 && WEXITSTATUS (status) == SIGCHLD; round++)
    {
      if (fork () == 0)
        {
          if (fork () == 0)
            {
              for (int i = 0; i < round / 2; i++)
                getppid (); /* each round ends at another step of the exec */
              _exit (0);
            }
          execl (round % 2 ? "/tests/posix-pending" : "/tmp/no-program", "pending", "await", NULL);
          _exit (next_signal (5).si_signo);
        }
      wait (&status);
    }
  unlink ("/tmp/no-program");
  check (WEXITSTATUS (status) == SIGCHLD, "SIGCHLD outlasts an exec that succeeds or fails",
         "round %d", round);
}

/* Sends SIGNAL to this process once, and returns the answer.  */
static int
send_once (int signal)
{
  mach_port_t port, reply = mach_reply_port ();
  struct signal_message message;
  struct message answer;

  proc_getmsgport (getproc (), getpid (), &port);
  message = signal_message_make (port, mach_task_self (), &(siginfo_t){ .si_signo = signal });
  message.head.msgh_bits |= MACH_MSGH_BITS (0, MACH_MSG_TYPE_MAKE_SEND_ONCE);
  message.head.msgh_local_port = reply;
  mach_msg (&message.head, MACH_SEND_MSG, sizeof message, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
  return receive (reply, &answer, SILENT_LIMIT_MS) ? ((mig_reply_header_t *)&answer)->RetCode : -1;
}

kern_return_t __real_task_get_special_port (task_t task, int which, mach_port_t *port);
kern_return_t __wrap_task_get_special_port (task_t task, int which, mach_port_t *port);

static bool signals_in_exec;

/* exec calls this when it refuses signals already.  The linker leads it here
   (tests/node/part.mk).  */
kern_return_t
__wrap_task_get_special_port (task_t task, int which, mach_port_t *port)
{
  if (signals_in_exec && (send_once (SIGRTMIN) != HURD_EBUSY || send_once (SIGUSR1) != 0))
    _exit (1);
  return __real_task_get_special_port (task, which, port);
}

/* On a slow line the sender has left when the answer comes.  */
static void
test_sender_leaves (void)
{
  int status = -1;

  if (fork () == 0)
    {
      signals_in_exec = true;
      _exit (execl ("/tests/posix-pending", "posix-pending", "await", NULL));
    }
  wait (&status);
  check (WEXITSTATUS (status) == SIGUSR1, "a signal outlasts an exec without its sender's help",
         "status %#x", status);
}

/* The process server sends two signals.  The child takes the first.  The second never reaches the
   old task, as on a slow line.  */
static void
test_signal_under_way (void)
{
  int status = -1;

  if (fork () == 0)
    {
      proc_keep_signal (getproc (), 0, false, SIGUSR1, SI_USER, 0, 0, 0, 0);
      siginfo_t first = next_signal (5);
      if (first.si_signo != SIGUSR1 || first.si_errno != 0)
        _exit (1);
      proc_setmsgport (getproc (), silent_port (), &(mach_port_t){ 0 });
      proc_keep_signal (getproc (), 0, false, SIGALRM, SI_USER, 0, 0, 0, 0);
      _exit (execl ("/tests/posix-pending", "posix-pending", "await", NULL));
    }
  wait (&status);
  check (WEXITSTATUS (status) == SIGALRM,
         "an exec neither loses nor repeats a signal of the process server", "status %#x", status);
}

static void
test_stop_after_end (void)
{
  int status = -1, again = -1;
  pid_t child = fork ();

  if (child == 0)
    {
      proc_mark_exit (getproc (), 7 << 8, 0);
      proc_mark_stop (getproc (), HURD_SIGSTOP, 0); /* as if it had waited behind a kill */
      _exit (0);
    }
  waitpid (child, &status, WUNTRACED);
  check (status == 7 << 8, "a stop does not replace the status of an end", "status %#x", status);
  for (int i = 0; i < KILLS && again < 0; i++)
    {
      if ((child = fork ()) == 0)
        _exit (raise (SIGSTOP));
      waitid (P_PID, child, &(siginfo_t){ 0 }, WSTOPPED | WNOWAIT);
      kill (child, SIGKILL);
      waitpid (child, &status, WUNTRACED);
      again = WIFSIGNALED (status) ? waitpid (child, NULL, 0) : child;
    }
  check (again < 0, "the end of a stopped child is reported once", "status %#x", status);
}

static void
test_second_stop (void)
{
  int status = -1;
  pid_t child = fork (), again;

  if (child == 0)
    _exit (sleep (10));
  kill (child, SIGSTOP);
  waitpid (child, &status, WUNTRACED);
  kill (child, SIGSTOP);
  again = waitpid (child, NULL, WUNTRACED | WNOHANG);
  check (WIFSTOPPED (status) && again == 0, "a stopped child does not stop again",
         "status %#x, then pid %d", status, again);
  kill (child, SIGKILL);
  waitpid (child, NULL, 0);
}

/* Sends FIRST and then SECOND to this process.  Tells whether only SECOND is pending.  */
static bool
discards (int first, int second)
{
  sigset_t both = {}, pending;

  sigaddset (&both, first);
  sigaddset (&both, second);
  sigprocmask (SIG_BLOCK, &both, NULL);
  raise (first);
  kill (getpid (), second);
  sigpending (&pending);
  while (sigtimedwait (&both, NULL, &(struct timespec){}) > 0)
    ;
  sigprocmask (SIG_UNBLOCK, &both, NULL);
  return !sigismember (&pending, first) && sigismember (&pending, second);
}

static void
test_own_stop_and_continue (void)
{
  check (discards (SIGTSTP, SIGCONT), "a process's own SIGCONT discards its stop signals", "no");
  check (discards (SIGCONT, SIGTTIN), "a blocked stop signal discards SIGCONT", "no");
}

void __tl_lock (void), __tl_unlock (void);

/* The signal thread holds musl's lock of the thread list while it posts a signal.  A child renews
   its signalfd before its fork returns, so a suspended server keeps it there.  */
static void
test_fork_with_lock (void)
{
  task_t server = task_of ("pflocal");
  sigset_t unused = {};
  int status = 0;

  sigaddset (&unused, SIGUSR2);
  int fd = signalfd (-1, &unused, 0);
  task_suspend (server);
  __tl_lock ();
  pid_t child = fork ();
  if (child == 0)
    _exit (sleep (1));
  __tl_unlock ();
  kill (child, SIGSTOP); /* fork blocks other signals */
  waitpid (child, &status, WUNTRACED | WNOHANG);
  task_resume (server);
  kill (child, SIGKILL);
  waitpid (child, NULL, 0);
  close (fd);
  check (WIFSTOPPED (status), "a child does not inherit the lock of the thread list", "status %#x",
         status);
}

static pthread_t volatile taker;
static volatile bool is_calling, is_sent;

static void
note_taker (int number)
{
  taker = pthread_self ();
}

static void
mask_usr2 (int how)
{
  sigset_t set = {};

  sigaddset (&set, SIGUSR2);
  pthread_sigmask (how, &set, NULL);
}

static void *
send_and_call (void *unused)
{
  while (!is_calling)
    sched_yield (); /* pthread_create blocks the main thread's signals */
  kill (getpid (), SIGUSR2);
  is_sent = true;
  while (is_calling)
    getuid ();
  return NULL;
}

/* The main thread is in a system call when the signal comes.  */
static void
test_main_thread_takes (void)
{
  pthread_t worker;

  signal (SIGUSR2, note_taker);
  pthread_create (&worker, NULL, send_and_call, NULL);
  posix_self ()->in_system++;
  is_calling = true;
  do
    receive (silent_port (), &(struct message){}, 200); /* no signal ends this wait */
  while (!is_sent);
  is_calling = false;
  posix_self ()->in_system--;
  pthread_join (worker, NULL);
  getuid (); /* takes the signal, if pthread_join has made no call */
  check (taker == pthread_self (), "a busy worker leaves a signal to the main thread",
         "it has run the handler");
}

static void *
sleep_unblocked (void *unused)
{
  mask_usr2 (SIG_UNBLOCK);
  if (!taker)
    sleep (1);
  return NULL;
}

/* Gets a signal as if during a system call, and blocks it.  So does pthread_exit.  */
static void *
get_and_block (void *ends)
{
  mask_usr2 (SIG_UNBLOCK);
  usleep (100000); /* the other thread falls asleep */
  posix_self ()->in_system++;
  kill (getpid (), SIGUSR2);
  if (ends)
    return NULL;
  mask_usr2 (SIG_BLOCK);
  posix_self ()->in_system--;
  return NULL;
}

static bool
is_taken_early_by (pthread_t sleeper)
{
  for (int i = 0; i < 50 && !taker; i++)
    usleep (10000);
  bool is_taken = taker == sleeper;
  pthread_join (sleeper, NULL);
  taker = 0;
  return is_taken;
}

static void
test_signal_is_handed_on (void)
{
  pthread_t first, sleeper;

  taker = 0;
  pthread_create (&sleeper, NULL, sleep_unblocked, NULL);
  get_and_block (NULL);
  check (is_taken_early_by (sleeper), "a thread that blocks its signal hands it on", "it waits");
  pthread_create (&first, NULL, get_and_block, &sleeper);
  pthread_create (&sleeper, NULL, sleep_unblocked, NULL);
  pthread_join (first, NULL);
  check (is_taken_early_by (sleeper), "a thread that ends hands its signal on", "it waits");
}

static mach_port_t pager_control;
static sem_t has_ended;

static void
exit_well (int number)
{
  _exit (0);
}

static void *
fault (void *address)
{
  *(volatile char *)address = 0;
  return NULL;
}

/* The thread's end may rightly wait for the page, so this waits only a moment for that end.  */
static void
supply_after_end (void *unused)
{
  for (int i = 0; i < 20 && sem_trywait (&has_ended) != 0; i++)
    usleep (10000);
  supply_zeroes (pager_control);
  for (;;)
    pause ();
}

/* Lists a false thread whose first bytes lie in a silent page.  So the search for a faulting thread
   waits there, while the false thread ends and its memory is used again.  */
static void
end_thread_during_fault (void)
{
  mach_port_t pager = silent_port ();
  char *pages
      = mmap (NULL, 2 * vm_page_size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  struct posix_thread *ending = (struct posix_thread *)(pages + vm_page_size - sizeof (long));

  signal (SIGSEGV, exit_well);
  sem_init (&has_ended, 0, 0);
  map_silent (pager, &pager_control);
  munmap (pages, vm_page_size);
  vm_map (mach_task_self (), &(vm_address_t){ (vm_address_t)pages }, vm_page_size, 0, FALSE, pager,
          0, TRUE, VM_PROT_READ, VM_PROT_ALL, VM_INHERIT_COPY);
  posix_thread_begins (ending);
  start_thread (fault, NULL);
  if (!receive (pager, &(struct message){}, SILENT_LIMIT_MS))
    _exit (1);
  /* A thread of musl's could not begin while the list is searched.  */
  posix_service_thread (supply_after_end, NULL, SILENT_STACK_BYTES, &(mach_port_t){ 0 });
  posix_thread_ends (ending);
  ending->next = NULL;
  sem_post (&has_ended);
  for (;;)
    pause ();
}

static void
test_fault_beside_end (void)
{
  pid_t child = fork ();

  if (child == 0)
    end_thread_during_fault ();
  int status = status_in_time (child);
  check (status == 0, "a fault finds its thread while another thread ends", "status %#x", status);
}

int
main (int argc, char **argv)
{
  sigaddset (&blocked, SIGCHLD);
  sigaddset (&blocked, SIGALRM);
  sigaddset (&blocked, SIGUSR1);
  sigaddset (&blocked, SIGRTMIN);
  sigprocmask (SIG_BLOCK, &blocked, NULL);
  if (argc > 1 && strcmp (argv[1], "next") == 0)
    return next_signal (0).si_signo;
  if (argc > 1 && strcmp (argv[1], "await") == 0)
    return next_signal (5).si_signo;
  if (argc > 1)
    return take_queued ();
  test_full_port ();
  test_exec ();
  test_timers ();
  test_timers_together ();
  test_child_ends_in_exec ();
  test_sender_leaves ();
  test_signal_under_way ();
  test_stop_after_end ();
  test_second_stop ();
  test_own_stop_and_continue ();
  test_fork_with_lock ();
  test_fault_beside_end ();
  test_main_thread_takes ();
  test_signal_is_handed_on ();
  test_ever_new_tasks ();
  return check_result ("posix-pending");
}
