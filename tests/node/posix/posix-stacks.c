/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests system calls on the smallest stacks that the C library allows.  */
#define _GNU_SOURCE
#include <aio.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>
#include "check.h"

enum { BELOW_BYTES = 65536, REQUEST_BYTES = 200000, MARK = 0x5a };

static char *below, *stack;

/* Makes a stack of SIZE bytes with marked memory below it.  */
static void
make_stack (size_t size)
{
  below
      = mmap (NULL, BELOW_BYTES + size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  stack = below + BELOW_BYTES;
  memset (below, MARK, BELOW_BYTES);
}

static int
bytes_changed_below (void)
{
  int count = 0;

  for (int i = 0; i < BELOW_BYTES; i++)
    count += below[i] != MARK;
  return count;
}

static void
use_calls (void)
{
  static char text[5000];
  struct stat status;
  int ends[2], fd = open ("/tmp/posix-stacks", O_RDWR | O_CREAT | O_TRUNC, 0600);

  write (fd, text, sizeof text);
  pread (fd, text, sizeof text, 0);
  close (fd);
  stat ("/tmp/../tmp/posix-stacks", &status);
  unlink ("/tmp/posix-stacks");
  if (pipe (ends) == 0)
    {
      write (ends[1], text, 10);
      read (ends[0], text, 10);
      close (ends[0]);
      close (ends[1]);
    }
}

static void *
run_thread (void *unused)
{
  pid_t pid;

  use_calls ();
  pid = fork ();
  if (pid == 0)
    _exit (3);
  waitpid (pid, NULL, 0);
  return NULL;
}

static void
test_thread (void)
{
  pthread_attr_t attributes;
  pthread_t thread;
  int error;

  make_stack (PTHREAD_STACK_MIN);
  pthread_attr_init (&attributes);
  pthread_attr_setstack (&attributes, stack, PTHREAD_STACK_MIN);
  error = pthread_create (&thread, &attributes, run_thread, NULL);
  if (error == 0)
    pthread_join (thread, NULL);
  check (error == 0 && bytes_changed_below () == 0, "calls-on-PTHREAD_STACK_MIN",
         "error %d, %d bytes below the stack changed", error, bytes_changed_below ());
}

static void *
run_command (void *status)
{
  *(int *)status = system (":");
  return NULL;
}

static void
test_command_in_thread (void)
{
  pthread_attr_t attributes;
  pthread_t thread;
  int status = -1;

  pthread_attr_init (&attributes);
  pthread_attr_setstacksize (&attributes, PTHREAD_STACK_MIN);
  if (pthread_create (&thread, &attributes, run_command, &status) == 0)
    pthread_join (thread, NULL);
  check (status == 0, "the-smallest-thread-runs-a-command", "status %#x", status);
}

static volatile sig_atomic_t caught;

static void
handle (int signal)
{
  use_calls ();
  caught++;
}

static void
test_handler (void)
{
  struct sigaction action = { .sa_handler = handle, .sa_flags = SA_ONSTACK };

  make_stack (SIGSTKSZ);
  sigaltstack (&(stack_t){ .ss_sp = stack, .ss_size = SIGSTKSZ }, NULL);
  sigaction (SIGUSR1, &action, NULL);
  raise (SIGUSR1);
  if (fork () == 0)
    {
      usleep (50000);
      kill (getppid (), SIGUSR1);
      _exit (0);
    }
  while (caught < 2)
    ;
  wait (NULL);
  check (bytes_changed_below () == 0, "calls-on-SIGSTKSZ", "%d bytes below the stack changed",
         bytes_changed_below ());
  sigaltstack (&(stack_t){ .ss_flags = SS_DISABLE }, NULL);
}

/* The C library starts a thread with a small stack for each asynchronous write.  The socket is
   full, so the write waits.  */
static void
test_asynchronous_write (void)
{
  static char bytes[REQUEST_BYTES];
  struct aiocb request = {};
  int ends[2], result;

  socketpair (AF_UNIX, SOCK_STREAM, 0, ends);
  fcntl (ends[0], F_SETFL, O_NONBLOCK);
  while (write (ends[0], bytes, sizeof bytes) > 0)
    ;
  fcntl (ends[0], F_SETFL, 0);
  request.aio_fildes = ends[0];
  request.aio_buf = bytes;
  request.aio_nbytes = sizeof bytes;
  request.aio_sigevent.sigev_notify = SIGEV_NONE;
  result = aio_write (&request);
  usleep (50000);
  check (result == 0 && aio_error (&request) == EINPROGRESS
             && aio_cancel (ends[0], &request) == AIO_CANCELED && aio_error (&request) == ECANCELED,
         "cancel-an-asynchronous-write", "aio_write %d, then %s", result,
         strerror (aio_error (&request)));
  close (ends[0]);
  close (ends[1]);
}

static void
leave_quietly (int signal)
{
  _exit (0);
}

static int
recurse (void (*call) (void), volatile char *above)
{
  volatile char frame[256] = { *above };

  call ();
  return frame[0] ? 0 : recurse (call, frame) + frame[1];
}

static void *
overflow (void *call)
{
  make_stack (SIGSTKSZ);
  sigaltstack (&(stack_t){ .ss_sp = stack, .ss_size = SIGSTKSZ }, NULL);
  recurse (call, &(char){ 0 });
  return NULL;
}

static void
use_process_calls (void)
{
  execl ("/tmp/no-such-program", "none", NULL);
  rename ("/tmp/no-such-file", "/tmp/no-such-file-2");
  poll (&(struct pollfd){ STDOUT_FILENO, POLLOUT }, 1, 0);
  raise (SIGWINCH);
}

/* A system call needs more stack than the function that makes it, so it reaches the end first.  */
static void
test_overflow_in_call (const char *name, void (*call) (void))
{
  int status = -1;

  if (fork () == 0)
    {
      pthread_attr_t attributes;
      pthread_t thread;

      sigaction (SIGSEGV,
                 &(struct sigaction){ .sa_handler = leave_quietly, .sa_flags = SA_ONSTACK }, NULL);
      pthread_attr_init (&attributes);
      pthread_attr_setstacksize (&attributes, PTHREAD_STACK_MIN);
      pthread_create (&thread, &attributes, overflow, call);
      pthread_join (thread, NULL);
      _exit (1);
    }
  wait (&status);
  check (status == 0, name, "status %#x", status);
}

static void
test_overflows (void)
{
  test_overflow_in_call ("overflow-in-file-calls-is-handled", use_calls);
  test_overflow_in_call ("overflow-in-other-calls-is-handled", use_process_calls);
}

/* Returns the lowest address of the calling thread's stack.  */
static char *
stack_end (void)
{
  pthread_attr_t attributes;
  size_t size;
  void *end;

  pthread_getattr_np (pthread_self (), &attributes);
  pthread_attr_getstack (&attributes, &end, &size);
  return end;
}

static void
test_main_stack (void)
{
  enum { MORE_BYTES = 1 << 20 };
  struct rlimit old;
  char *end = stack_end (), *here = __builtin_frame_address (0);

  getrlimit (RLIMIT_STACK, &old);
  check (here > end + old.rlim_cur / 2 && here < end + old.rlim_cur, "main-thread-finds-its-stack",
         "%p for a frame at %p", end, here);
  char *hinted = mmap (end - getpagesize (), getpagesize (), PROT_READ | PROT_WRITE,
                       MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  setrlimit (RLIMIT_STACK, &(struct rlimit){ old.rlim_cur + MORE_BYTES, old.rlim_max });
  check (stack_end () == end - MORE_BYTES, "... which grows with its limit, even after a hint",
         "%p after %p", stack_end (), end);
  setrlimit (RLIMIT_STACK, &old);
  munmap (hinted, getpagesize ());
}

/* Sets a timer with *LEFT_BYTES of stack.  The first alarm wakes the signal thread, which then
   needs the lock of the timers.  */
static void *
alarm_at_stack_end (void *left_bytes)
{
  char *end = stack_end ();

  alarm (60);
  volatile char filler[(char *)__builtin_frame_address (0) - end - *(size_t *)left_bytes];
  filler[0] = 0;
  alarm (30);
  _exit (filler[0]);
}

static int
status_at_stack_end (size_t left_bytes)
{
  enum { LOOKS_MAX = 500, LOOK_US = 10000 };
  int status = -1;
  pthread_t thread;
  pid_t pid = fork ();

  if (pid == 0)
    {
      pthread_create (&thread, NULL, alarm_at_stack_end, &left_bytes);
      pause ();
    }
  for (int looks = 0; waitpid (pid, &status, WNOHANG) == 0; usleep (LOOK_US))
    if (++looks == LOOKS_MAX)
      kill (pid, SIGKILL);
  return status;
}

/* The stack ends ever deeper inside the call, until it is long enough.  */
static void
test_overflow_with_lock (void)
{
  enum { STEP_BYTES = 64 };
  size_t left_bytes = STEP_BYTES;
  int status;

  while ((status = status_at_stack_end (left_bytes)) == SIGSEGV)
    left_bytes += STEP_BYTES;
  check (status == 0 && left_bytes > STEP_BYTES, "overflow-with-a-lock-ends-the-process",
         "status %#x with %zu bytes left", status, left_bytes);
}

static volatile int first_flags = -1, second_flags = -1;

static int
stack_flags (void)
{
  stack_t now;

  sigaltstack (NULL, &now);
  return now.ss_flags;
}

static void
raise_second (int number)
{
  first_flags = stack_flags ();
  raise (SIGUSR2);
}

static void
note_second (int number)
{
  second_flags = stack_flags ();
}

/* The second handler may need far more than the alternate stack has.  */
static void
test_handler_after_handler (void)
{
  struct sigaction first = { .sa_handler = raise_second, .sa_flags = SA_ONSTACK };
  double kept = 0.5;

  make_stack (SIGSTKSZ);
  sigaltstack (&(stack_t){ .ss_sp = stack, .ss_size = SIGSTKSZ }, NULL);
  sigfillset (&first.sa_mask);
  sigaction (SIGTRAP, &first, NULL);
  signal (SIGUSR2, note_second);
  __asm__ volatile ("int3" : "+x"(kept) : : "memory");
  check (first_flags == SS_ONSTACK && second_flags == 0 && kept == 0.5,
         "the-next-handler-leaves-the-alternate-stack", "flags %d, then %d", first_flags,
         second_flags);
  sigaltstack (&(stack_t){ .ss_flags = SS_DISABLE }, NULL);
}

static volatile bool has_waited;

static void
leave_after_wait (int signal)
{
  _exit (has_waited ? 0 : 2);
}

/* Computes at the end of its stack until SIGUSR2's handler has run.  Then overflows the stack.  */
static void *
wait_at_stack_end (void *unused)
{
  enum { LEFT_BYTES = 1024, TICK_US = 20000 };
  char *end = stack_end ();
  sigset_t none;

  make_stack (SIGSTKSZ);
  sigaltstack (&(stack_t){ .ss_sp = stack, .ss_size = SIGSTKSZ }, NULL);
  sigemptyset (&none);
  pthread_sigmask (SIG_SETMASK, &none, NULL);
  setitimer (ITIMER_REAL, &(struct itimerval){ { 0, TICK_US }, { 0, TICK_US } }, NULL);

  volatile char filler[(char *)__builtin_frame_address (0) - end - LEFT_BYTES];
  filler[0] = 0;
  for (second_flags = -1; second_flags == -1;)
    ;
  has_waited = true;
  ((volatile char *)end)[-1] = filler[0];
  return NULL;
}

static void
test_signal_at_stack_end (const char *name, void (*handler) (int), int flags)
{
  int status = -1;

  if (fork () == 0)
    {
      struct sigaction tick = { .sa_handler = handler, .sa_flags = flags };
      pthread_t thread;

      sigfillset (&tick.sa_mask);
      sigprocmask (SIG_SETMASK, &tick.sa_mask, NULL);
      sigaction (SIGALRM, &tick, NULL);
      signal (SIGUSR2, note_second);
      sigaction (SIGSEGV,
                 &(struct sigaction){ .sa_handler = leave_after_wait, .sa_flags = SA_ONSTACK },
                 NULL);
      pthread_create (&thread, NULL, wait_at_stack_end, NULL);
      pthread_join (thread, NULL);
      _exit (1);
    }
  wait (&status);
  check (status == 0, name, "status %#x", status);
}

int
main (void)
{
  setvbuf (stdout, NULL, _IOLBF, 0);
  test_main_stack ();
  test_thread ();
  test_command_in_thread ();
  test_handler ();
  test_asynchronous_write ();
  test_overflows ();
  test_overflow_with_lock ();
  test_handler_after_handler ();
  test_signal_at_stack_end ("overflow-beside-a-signal-is-handled", note_second, 0);
  test_signal_at_stack_end ("overflow-beside-a-second-signal-is-handled", raise_second, SA_ONSTACK);
  return check_result ("posix-stacks");
}
