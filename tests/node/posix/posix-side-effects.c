/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Calls leave alone the locks, timers, stacks and input that they are not about.  */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <hurd/process_identity.h>
#include <poll.h>
#include <pty.h>
#include <semaphore.h>
#include <setjmp.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/timerfd.h>
#include <time.h>
#include "check.h"
#include "names.h"
#include "silent.h"

static void
test_empty_append (void)
{
  int fd = open ("/tmp", O_TMPFILE | O_RDWR | O_APPEND, 0600);

  write (fd, "abc", 3);
  lseek (fd, 1, SEEK_SET);
  check (write (fd, "", 0) == 0 && lseek (fd, 0, SEEK_CUR) == 1,
         "an empty append leaves the position", "errno %d", errno);
  close (fd);
}

static void
test_close_of_path (void)
{
  struct flock lock = { .l_type = F_WRLCK };
  int fd = open ("/tmp/locked", O_RDWR | O_CREAT, 0600);

  fcntl (fd, F_SETLK, &lock);
  close (open ("/tmp/locked", O_PATH));
  check (fcntl (fd, F_OFD_GETLK, &lock) == 0 && lock.l_type == F_WRLCK,
         "the close of an O_PATH descriptor keeps locks", "type %d", lock.l_type);
  close (fd);
  unlink ("/tmp/locked");
}

static void
test_refused_calls (void)
{
  const char *path = "/tmp/refused";

  mkfifo (path, 0600);
  struct pollfd reader = { open (path, O_RDONLY | O_NONBLOCK), POLLIN };
  check (truncate (path, 0) < 0 && errno == EINVAL && poll (&reader, 1, 20) == 0,
         "truncate does not end the input of a named pipe", "errno %d", errno);
  close (reader.fd);
  unlink (path);
  check (open (path, O_CREAT | O_DIRECTORY, 0600) < 0 && unlink (path) < 0,
         "a refused open of a directory makes no file", "errno %d", errno);
}

static void
test_last_position (void)
{
  int fd = open ("/dev/zero", O_RDWR);
  char byte = 0;

  check (lseek (fd, INT64_MAX, SEEK_SET) == INT64_MAX && write (fd, &byte, 1) == 1
             && read (fd, &byte, 1) == 1 && read (fd, &byte, 1) == 1,
         "a device's position does not overflow", "errno %d", errno);
  close (fd);
}

static void
test_dead_owners (void)
{
  struct
  {
    pthread_mutex_t mutex;
    int thread;
  } *shared
      = mmap (NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  pthread_mutexattr_t attributes;

  pthread_mutexattr_init (&attributes);
  pthread_mutexattr_setpshared (&attributes, PTHREAD_PROCESS_SHARED);
  pthread_mutexattr_setrobust (&attributes, PTHREAD_MUTEX_ROBUST);
  for (int executes = 0; executes < 2; executes++)
    for (int owns = 0; owns < 2; owns++)
      {
        int listed = -1;

        pthread_mutex_init (&shared->mutex, &attributes);
        if (fork () == 0)
          {
            shared->thread = gettid ();
            pthread_mutex_lock (&shared->mutex);
            if (!owns)
              pthread_mutex_unlock (&shared->mutex);
            _exit (executes ? execl ("/bin/true", "true", NULL) : 0);
          }
        wait (NULL);
        proc_owner_died (getproc (), shared->thread, &listed);
        check (listed == owns, "only a program that ends with a mutex stays listed",
               "executes %d, owns %d", executes, owns);
      }
}

static bool
move_date (int seconds)
{
  struct timespec now;

  clock_gettime (CLOCK_REALTIME, &now);
  now.tv_sec += seconds;
  return clock_settime (CLOCK_REALTIME, &now) == 0;
}

static void
test_relative_timer (void)
{
  struct itimerspec timer = { .it_value.tv_sec = 50 };
  int fd = timerfd_create (CLOCK_REALTIME, 0);

  timerfd_settime (fd, 0, &timer, NULL);
  bool moved = move_date (100);
  timerfd_gettime (fd, &timer);
  check (moved && move_date (-100) && timer.it_value.tv_sec > 0,
         "a relative timerfd ignores the date", "moved %d", moved);
}

static void *
lower_stack_limit (void *unused)
{
  setrlimit (RLIMIT_STACK, &(struct rlimit){ 256 << 10, 256 << 10 });
  return NULL;
}

static void
test_stack_in_frame (void)
{
  enum { THREAD_BYTES = 64 << 10 };
  char frame[1 << 20];
  volatile char *lowest = frame;
  pthread_attr_t attributes;
  pthread_t thread;

  *lowest = 1;
  pthread_attr_init (&attributes);
  pthread_attr_setstack (&attributes, frame + sizeof frame - THREAD_BYTES, THREAD_BYTES);
  pthread_create (&thread, &attributes, lower_stack_limit, NULL);
  pthread_join (thread, NULL);
  check (*lowest == 1, "a thread's lower stack limit keeps the main thread's frames", "changed");
}

static bool refuses_threads;
static __thread bool is_slow_forker;
static volatile bool fork_has_begun;

/* Gives another thread time for a step that it must not take, until *HAS_HAPPENED.  */
static void
give_chance (const volatile bool *has_happened)
{
  enum { LOOKS = 30, LOOK_MS = 10 };
  mach_port_t port = silent_port ();
  struct message none;

  for (int i = 0; i < LOOKS && !*has_happened; i++)
    receive (port, &none, LOOK_MS); /* usleep may need a lock that fork has */
}

typeof (thread_resume) __real_thread_resume, __wrap_thread_resume;
kern_return_t posix_service_thread (void (*function) (void *), void *argument, size_t stack_size,
                                    mach_port_t *thread);

kern_return_t
__wrap_thread_resume (mach_port_t thread)
{
  if (is_slow_forker)
    { /* the child has its rights, and does not run yet */
      fork_has_begun = true;
      give_chance (&(bool){ false });
    }
  return refuses_threads ? KERN_FAILURE : __real_thread_resume (thread);
}

static void
test_unstarted_thread (void)
{
  unsigned names = count_names (), threads = count_threads ();
  unsigned long bytes = virtual_size ();
  mach_port_t thread = MACH_PORT_NULL;

  refuses_threads = true;
  kern_return_t error = posix_service_thread (NULL, NULL, 1 << 20, &thread);
  refuses_threads = false;
  check (error && thread == MACH_PORT_NULL && count_names () == names && count_threads () == threads
             && virtual_size () == bytes,
         "a service thread that cannot start leaves nothing",
         "%d names, %d threads, %ld bytes more", count_names () - names, count_threads () - threads,
         virtual_size () - bytes);
}

static void *
fork_slowly (void *unused)
{
  is_slow_forker = true;
  if (fork () == 0)
    _exit (0);
  return NULL;
}

static void *
execute_true (void *unused)
{
  execl ("/bin/true", "true", NULL);
  return NULL;
}

/* Poses as a machine whose exec server is slow, while a thread forks.  Unless the exec SUCCEEDS, a
   signal comes, too.  Returns 0 if the fork begins only after the failure.  */
static int
fork_in_exec (bool succeeds)
{
  static mach_msg_header_t request[1024];
  mach_port_t home = getmachine (), machine = silent_port ();
  pthread_t forker;

  setmachine (machine);
  start_thread (execute_true, NULL);
  if (mach_msg (request, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof request, machine,
                SILENT_LIMIT_MS, MACH_PORT_NULL))
    return 1;
  setmachine (home);
  mach_port_t server = file_name_lookup ("/servers/exec", 0, 0);
  pthread_create (&forker, NULL, fork_slowly, NULL);
  give_chance (&fork_has_begun);
  if (succeeds)
    {
      forward (request, server);
      pause ();
    }
  proc_keep_signal (getproc (), getpid (), false, SIGWINCH, SI_USER, 0, 0, 0, 0);
  give_chance (&fork_has_begun);
  if (fork_has_begun)
    return 2;
  mach_msg_destroy (request);
  pthread_join (forker, NULL);
  return wait (NULL) > 0 ? 0 : 3;
}

/* A child that never runs would keep the pipe open.  */
static void
test_fork_in_exec (bool succeeds, const char *name)
{
  int ends[2];

  pipe2 (ends, O_CLOEXEC);
  pid_t pid = fork ();
  if (pid == 0)
    {
      setpgid (0, 0);
      _exit (fork_in_exec (succeeds));
    }
  close (ends[1]);
  int status = status_in_time (pid);
  int closed = poll (&(struct pollfd){ ends[0], POLLIN }, 1, SILENT_LIMIT_MS);
  check (status == 0 && closed == 1, name, "status %#x, poll %d", status, closed);
  kill (-pid, SIGKILL);
  close (ends[0]);
}

/* Returns 0 if exec refuses a pipe and a terminal, and leaves their input.  */
static int
execute_streams (void)
{
  int ends[2], master, slave;
  char path[32], byte;

  alarm (10);
  if (pipe (ends) || openpty (&master, &slave, path, NULL, NULL))
    return 1;
  write (ends[1], "x", 1);
  execl (path, "terminal", NULL);
  fexecve (ends[0], (char *[]){ "pipe", NULL }, environ);
  return read (ends[0], &byte, 1) != 1;
}

static void
test_exec_of_pipe (void)
{
  int status = -1;

  if (fork () == 0)
    {
      setspread (mach_host_self (), 0); /* this port refuses every request for a slot */
      _exit (execl ("/tests/posix-side-effects", "posix-side-effects", "pipe", NULL));
    }
  wait (&status);
  check (status == 0, "under spread, exec does not read a pipe or a terminal", "status %#x",
         status);
}

static sigjmp_buf before_write;
static struct message late_write;
static volatile bool ended_early;

static bool
is_write_ended (void)
{
  mach_port_type_t type = 0;

  mach_port_type (mach_task_self (), late_write.head.msgh_remote_port, &type);
  return type == MACH_PORT_TYPE_DEAD_NAME;
}

/* The first jump stays inside the handler, so it must not end the call.  */
static void
jump_twice (int number)
{
  jmp_buf inside;

  if (setjmp (inside) == 0)
    longjmp (inside, 1);
  ended_early = is_write_ended ();
  siglongjmp (before_write, 1);
}

static void
end_thread (int number)
{
  pthread_exit (NULL);
}

/* Tells whether close ends the file FD, whose write a handler has left.  */
static bool
closes (int fd)
{
  mach_port_t port = getdport (fd);
  mach_port_urefs_t references = 0;

  close (fd);
  mach_port_get_refs (mach_task_self (), port, MACH_PORT_RIGHT_SEND, &references);
  return references == 1 && is_write_ended () && !ended_early;
}

static void *
write_late (void *fd)
{
  char stack[SIGSTKSZ]; /* it lies above the call */

  sigaltstack (&(stack_t){ .ss_sp = stack, .ss_size = sizeof stack }, NULL);
  if (sigsetjmp (before_write, 1) == 0)
    write (*(int *)fd, "x", 1);
  return (void *)closes (*(int *)fd);
}

/* The server never answers, so HANDLER runs in the middle of the write.  */
static void
test_leaving_late_call (void (*handler) (int), int flags, const char *name)
{
  mach_port_t port = silent_port ();
  int fd = openport (port, 0);
  pthread_t writer;
  void *closed;

  sigaction (SIGUSR1, &(struct sigaction){ .sa_handler = handler, .sa_flags = flags }, NULL);
  pthread_create (&writer, NULL, write_late, &fd);
  receive (port, &late_write, SILENT_LIMIT_MS);
  pthread_kill (writer, SIGUSR1);
  pthread_join (writer, &closed);
  check (handler == end_thread ? closes (fd) : closed != NULL, name, "ended %d, early %d",
         is_write_ended (), ended_early);
  signal (SIGUSR1, SIG_DFL);
}

static volatile pid_t handlers_child = -1;

static void
fork_in_handler (int number)
{
  handlers_child = fork ();
}

static void *
write_and_end_child (void *fd)
{
  bool has_failed = write (*(int *)fd, "x", 1) < 0 && errno == EIO;

  if (handlers_child == 0)
    _exit (!has_failed ? 1 : getdport (*(int *)fd) == late_write.head.msgh_local_port ? 0 : 2);
  return NULL;
}

static void
test_fork_in_late_call (void)
{
  mach_port_t port = silent_port ();
  int fd = openport (port, 0);
  pthread_t writer;

  sigaction (SIGUSR1, &(struct sigaction){ .sa_handler = fork_in_handler, .sa_flags = SA_RESTART },
             NULL);
  pthread_create (&writer, NULL, write_and_end_child, &fd);
  receive (port, &late_write, SILENT_LIMIT_MS);
  pthread_kill (writer, SIGUSR1);
  for (int ms = 0; handlers_child < 0 && ms < SILENT_LIMIT_MS; ms += SILENT_LOOK_MS)
    usleep (SILENT_LOOK_MS * 1000);
  int status = handlers_child > 0 ? status_in_time (handlers_child) : -1;
  check (status == 0, "a write fails in its handler's child, which keeps the file", "status %#x",
         status);
  mach_msg_destroy (&late_write.head); /* the parent's write ends too */
  pthread_join (writer, NULL);
  signal (SIGUSR1, SIG_DFL);
}

static volatile int alarms;
static volatile greg_t alarm_instruction, alarm_stack;

static void
note_alarm (int number, siginfo_t *info, void *context)
{
  alarm_instruction = ((ucontext_t *)context)->uc_mcontext.gregs[REG_RIP];
  alarm_stack = ((ucontext_t *)context)->uc_mcontext.gregs[REG_RSP];
  alarms++;
}

void __tl_lock (void), __tl_unlock (void);

/* A timer's signal waits for this lock of musl, which pthread_create holds for a moment.  */
static void *
hold_thread_list (void *unused)
{
  sigset_t all;

  sigfillset (&all);
  pthread_sigmask (SIG_BLOCK, &all, NULL);
  __tl_lock ();
  usleep (400000);
  __tl_unlock ();
  return NULL;
}

static void
test_cancelled_alarm (void)
{
  pthread_t thread;

  sigaction (SIGALRM, &(struct sigaction){ .sa_sigaction = note_alarm, .sa_flags = SA_SIGINFO },
             NULL);
  ualarm (100000, 0);
  pthread_create (&thread, NULL, hold_thread_list, NULL);
  usleep (200000);
  alarm (0);
  int before = alarms;
  pthread_join (thread, NULL);
  usleep (50000);
  check (alarms == before, "no alarm comes after alarm (0)", "%d, then %d", before, alarms);
  raise (SIGALRM);
  check (alarm_instruction != 0 && labs ((greg_t)&thread - alarm_stack) < 1 << 16,
         "a handler that interrupts a call sees its stack", "%#llx", alarm_stack);
  signal (SIGALRM, SIG_DFL);
}

static sigjmp_buf before_wait;

static void
leave_wait (int number)
{
  siglongjmp (before_wait, 1);
}

static void
exit_well (void *unused)
{
  _exit (0);
}

[[gnu::noinline]] static void
overwrite_stack (void)
{
  char bytes[8192];

  explicit_bzero (bytes, sizeof bytes);
}

/* The wait has its own cleanup records, which must end with the jump.  The outer one must stay.  */
[[noreturn]] static void
jump_out_of_wait (void)
{
  sem_t semaphore;

  sem_init (&semaphore, true, 0);
  signal (SIGALRM, leave_wait);
  pthread_cleanup_push (exit_well, NULL);
  if (sigsetjmp (before_wait, 1) == 0)
    {
      ualarm (100'000, 0);
      sem_wait (&semaphore);
    }
  overwrite_stack ();
  atexit (abort);
  pthread_exit (NULL);
  pthread_cleanup_pop (false);
}

static void
test_jump_out_of_wait (void)
{
  pid_t child = fork ();

  if (child == 0)
    jump_out_of_wait ();
  int status = status_in_time (child);
  check (status == 0, "a thread ends well after a jump out of sem_wait", "status %d", status);
}

int
main (int argc, char **argv)
{
  if (argc > 1)
    return execute_streams ();
  test_unstarted_thread ();
  test_close_of_path ();
  test_refused_calls ();
  test_last_position ();
  test_empty_append ();
  test_dead_owners ();
  test_relative_timer ();
  test_cancelled_alarm ();
  test_stack_in_frame ();
  test_exec_of_pipe ();
  test_leaving_late_call (jump_twice, 0,
                          "close ends a file after a handler has jumped out of its write");
  test_leaving_late_call (jump_twice, SA_ONSTACK,
                          "the same holds for a handler on the alternate stack");
  test_leaving_late_call (end_thread, 0, "the same holds for a handler that ends its thread");
  test_jump_out_of_wait ();
  test_fork_in_late_call ();
  test_fork_in_exec (true, "an exec leaves no half-made child of another thread");
  test_fork_in_exec (false, "a fork waits until another thread's exec has failed");
  return check_result ("posix-side-effects");
}
