/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests fork, exec, wait and process groups.  */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <hurd.h>
#include <hurd/process.h>
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include "check.h"
#include "names.h"

enum { FORKS = 60, EXECS = 20, THREADED_FORKS = 20, KILLED_EXECS = 30, KILLED_FORKS = 150 };

static const char *self;
static char big[1 << 20];
static volatile int *volatile nowhere = (int *)8;

static double
seconds (void)
{
  struct timespec now;
  clock_gettime (CLOCK_MONOTONIC, &now);
  return now.tv_sec + now.tv_nsec / 1e9;
}

static int
status_of (pid_t pid)
{
  int status = -1;
  return waitpid (pid, &status, 0) == pid ? status : -1;
}

/* Runs this program again with two arguments, and returns its exit status.  */
static int
run_again (const char *word, const char *more)
{
  pid_t pid = fork ();
  if (pid == 0)
    {
      execl (self, self, word, more, (char *)NULL);
      _exit (99);
    }
  int status = status_of (pid);
  return WIFEXITED (status) ? WEXITSTATUS (status) : -1;
}

static void
test_fork (void)
{
  memset (big, 1, sizeof big);
  pid_t parent = getpid (), pid = fork ();
  if (pid == 0)
    {
      bool good = getppid () == parent && getpid () != parent && big[5000] == 1;
      memset (big, 2, sizeof big);
      _exit (good ? 42 : 1);
    }
  int status = status_of (pid);
  check (WIFEXITED (status) && WEXITSTATUS (status) == 42, "fork", "status 0x%x", status);
  check (big[5000] == 1, "copy-on-write", "the child's write is seen");
  check (waitpid (-1, &status, 0) < 0 && errno == ECHILD, "ECHILD", "errno %d", errno);
  pid = fork ();
  if (pid == 0)
    {
      pid_t inner = fork ();
      if (inner == 0)
        _exit (7);
      int s = status_of (inner);
      _exit (WEXITSTATUS (s) + 1);
    }
  status = status_of (pid);
  check (WIFEXITED (status) && WEXITSTATUS (status) == 8, "grandchild", "status 0x%x", status);
  usleep (50000); /* the signal thread has its ports now */
  unsigned names = count_names ();
  double start = seconds ();
  int bad = 0;
  for (int i = 0; i < FORKS; i++)
    {
      if ((pid = fork ()) == 0)
        _exit (i);
      bad += status_of (pid) != i << 8;
    }
  printf ("# fork, exit and wait: %.2f ms\n", (seconds () - start) / FORKS * 1e3);
  check (bad == 0, "many-forks", "%d wrong", bad);
  unsigned left = settled_names (names);
  check (left <= names, "forks-leave-no-name", "%u before, %u after", names, left);
}

static void
test_wait (void)
{
  int status;
  pid_t slow = fork ();
  if (slow == 0)
    {
      usleep (300000);
      _exit (1);
    }
  pid_t quick = fork ();
  if (quick == 0)
    _exit (2);
  check (waitpid (slow, &status, WNOHANG) == 0, "WNOHANG", "errno %d", errno);
  check (waitpid (-1, &status, 0) == quick && WEXITSTATUS (status) == 2, "first-to-end",
         "status 0x%x", status);
  siginfo_t info;
  check (waitid (P_PID, slow, &info, WEXITED | WNOWAIT) == 0 && info.si_pid == slow
             && info.si_status == 1 && info.si_code == CLD_EXITED,
         "waitid", "errno %d", errno);
  check (waitid (P_PID, slow, &info, WSTOPPED | WCONTINUED | WNOHANG) < 0 && errno == ECHILD,
         "waitid-for-the-stop-of-an-ended-child", "errno %d", errno);
  check (waitpid (slow, &status, 0) == slow && WEXITSTATUS (status) == 1, "wait-after-WNOWAIT",
         "errno %d", errno);
  pid_t ended[2];
  for (int i = 0; i < 2; i++)
    {
      if ((ended[i] = fork ()) == 0)
        _exit (0);
      waitid (P_PID, ended[i], &info, WEXITED | WNOWAIT);
    }
  pid_t first = wait (&status), second = wait (&status);
  check (first == ended[0] && second == ended[1], "oldest-child-first", "pid %d", first);
  pid_t pid = fork ();
  if (pid == 0)
    {
      for (;;)
        pause ();
    }
  kill (pid, SIGKILL);
  status = status_of (pid);
  check (WIFSIGNALED (status) && WTERMSIG (status) == SIGKILL, "killed", "status 0x%x", status);
  check (kill (pid, 0) < 0 && errno == ESRCH, "ESRCH", "errno %d", errno);
  pid = fork ();
  if (pid == 0)
    *nowhere = 1;
  status = status_of (pid);
  check (WIFSIGNALED (status) && WTERMSIG (status) == SIGSEGV, "crashed", "status 0x%x", status);
}

static void
test_groups (void)
{
  pid_t pid = fork ();
  if (pid == 0)
    {
      bool good = setpgid (0, 0) == 0 && getpgrp () == getpid ();
      good = good && setsid () < 0 && errno == EPERM;
      _exit (good ? 0 : 1);
    }
  check (status_of (pid) == 0, "setpgid", "no");
  pid = fork ();
  if (pid == 0)
    _exit (setsid () == getpid () && getsid (0) == getpid () ? 0 : 1);
  check (status_of (pid) == 0, "setsid", "no");
  pid = fork ();
  if (pid == 0)
    {
      execl (self, self, "sleep", (char *)NULL);
      _exit (99);
    }
  /* Until the child has executed the program, its parent may choose its group.  */
  int tries = 0;
  while (setpgid (pid, pid) == 0 && tries++ < 500)
    usleep (10000);
  check (errno == EACCES, "setpgid-after-exec", "errno %d", errno);
  kill (pid, SIGKILL);
  status_of (pid);
}

/* A process keeps its group and its session until its parent has waited for it.  */
static void
test_group_of_zombie (void)
{
  siginfo_t info;
  pid_t pid = fork ();

  if (pid == 0)
    _exit (0);
  waitid (P_PID, pid, &info, WEXITED | WNOWAIT);
  check (getpgid (pid) == getpgrp () && getsid (pid) == getsid (0), "ids-of-a-zombie", "errno %d",
         errno);
  check (setpgid (pid, pid) == 0 && getpgid (pid) == pid, "setpgid-of-a-zombie", "errno %d", errno);
  check (kill (-pid, SIGTERM) == 0 && kill (-pid, SIGKILL) == 0 && status_of (pid) == 0
             && kill (-pid, 0) < 0 && getpgid (pid) < 0,
         "group-of-a-zombie-lasts-until-wait", "errno %d", errno);
}

static void
test_exec (void)
{
  check (run_again ("exit", "5") == 5, "exec-status", "wrong");
  setenv ("POSIX_TEST", "value with spaces", 1);
  check (run_again ("environment", NULL) == 0, "exec-environment", "wrong");
  check (run_again ("arguments", "two words") == 0, "exec-arguments", "wrong");
  int kept = open ("/etc/hostname", O_RDONLY | O_CREAT, 0644),
      closed = fcntl (kept, F_DUPFD_CLOEXEC, 50);
  char number[16];
  snprintf (number, sizeof number, "%d", kept);
  check (closed == 50 && run_again ("descriptors", number) == 0, "exec-CLOEXEC", "wrong");
  close (kept), close (closed);
  pid_t pid = fork ();
  if (pid == 0)
    {
      snprintf (number, sizeof number, "%d", getpid ());
      execl (self, self, "pid", number, (char *)NULL);
      _exit (99);
    }
  check (status_of (pid) == 0, "exec-keeps-the-pid", "no");
  check (execl ("/no/such/program", "x", (char *)NULL) < 0 && errno == ENOENT, "exec-ENOENT",
         "errno %d", errno);
  int fd = open ("/tmp/not-a-program", O_WRONLY | O_CREAT | O_TRUNC, 0755);
  write (fd, "just text\n", 10);
  close (fd);
  check (execl ("/tmp/not-a-program", "x", (char *)NULL) < 0 && errno == ENOEXEC, "exec-ENOEXEC",
         "errno %d", errno);
  fd = open ("/tmp/script", O_WRONLY | O_CREAT | O_TRUNC, 0755);
  dprintf (fd, "#! %s script\n", self);
  close (fd);
  pid = fork ();
  if (pid == 0)
    {
      execl ("/tmp/script", "script", "argument", (char *)NULL);
      _exit (99);
    }
  int status = status_of (pid);
  check (status == 0, "exec-of-a-script", "status 0x%x", status);
  unlink ("/tmp/script");
  char *large = malloc (900000);
  memset (large, 'x', 899999);
  large[899999] = '\0';
  check (run_again ("length", large) == 0, "exec-900-KB-of-arguments", "wrong");
  char *huge = realloc (large, 2000000);
  memset (huge, 'x', 1999999);
  huge[1999999] = '\0';
  check (execl (self, self, huge, (char *)NULL) < 0 && errno == E2BIG, "exec-E2BIG", "errno %d",
         errno);
  free (huge);
  unsigned names = count_names ();
  double start = seconds ();
  int bad = 0;
  for (int i = 0; i < EXECS; i++)
    bad += run_again ("exit", "3") != 3;
  printf ("# fork, exec, exit and wait: %.1f ms\n", (seconds () - start) / EXECS * 1e3);
  check (bad == 0, "many-execs", "%d wrong", bad);
  unsigned left = settled_names (names);
  check (left <= names, "execs-leave-no-name", "%u before, %u after", names, left);
}

/* An alarm that was set before an exec comes to the new program.  */
static void
test_alarm_and_exec (void)
{
  pid_t pid = fork ();
  int status;

  if (pid == 0)
    {
      alarm (1);
      execl (self, self, "pause", (char *)NULL);
      _exit (99);
    }
  status = status_of (pid);
  check (WIFSIGNALED (status) && WTERMSIG (status) == SIGALRM, "an-alarm-survives-exec",
         "status 0x%x", status);
}

/* A signal that is sent during an exec comes to the old program or to the new one.  */
static void
test_kill_while_execing (void)
{
  int refused = 0, missed = 0;
  for (int i = 0; i < KILLED_EXECS; i++)
    {
      int signal = i % 3 == 2 ? SIGKILL : SIGTERM;
      pid_t pid = fork ();
      if (pid == 0)
        {
          alarm (20); /* ends the chain if the signal is lost */
          execl (self, self, "chain", "20000", (char *)NULL);
          _exit (99);
        }
      nanosleep (&(struct timespec){ 0, 3000000 + i * 700000 }, NULL);
      if (kill (pid, signal) != 0)
        {
          refused++;
          kill (pid, SIGKILL);
        }
      int status = status_of (pid);
      missed
          += !WIFSIGNALED (status) || (WTERMSIG (status) != signal && WTERMSIG (status) != SIGKILL);
    }
  check (refused == 0, "kill-while-it-execs", "%d of %d refused", refused, KILLED_EXECS);
  check (missed == 0, "a-signal-survives-exec", "%d of %d lost", missed, KILLED_EXECS);
}

/* Forks children that end at once, for ever, in a group of their own.  */
static void
fork_for_ever (void)
{
  setpgid (0, 0);
  for (;;)
    {
      pid_t pid = fork ();
      if (pid == 0)
        _exit (0);
      waitpid (pid, NULL, 0);
    }
}

/* A process that is killed during a fork leaves no child that never runs.  Nor does anything keep
   its descriptors open.  */
static void
test_kill_while_forking (void)
{
  int left = 0, held = 0;
  for (int i = 0; i < KILLED_FORKS; i++)
    {
      int ends[2] = { -1, -1 };
      pipe (ends);
      pid_t pid = fork ();
      if (pid == 0)
        fork_for_ever ();
      close (ends[1]);
      nanosleep (&(struct timespec){ 0, 6000000 + i * 60000 }, NULL);
      kill (pid, SIGKILL);
      status_of (pid);
      for (int waits = 0; kill (-pid, 0) == 0 && waits < 50; waits++)
        nanosleep (&(struct timespec){ 0, 10000000 }, NULL);
      if (kill (-pid, SIGKILL) == 0)
        left++;
      held += poll (&(struct pollfd){ .fd = ends[0], .events = POLLIN }, 1, 500) != 1;
      close (ends[0]);
    }
  check (left == 0, "no-child-is-left-unborn", "%d of %d", left, KILLED_FORKS);
  check (held == 0, "no-pipe-is-left-open", "%d of %d", held, KILLED_FORKS);
}

/* Tasks without threads, as a fork makes them at first.  */
struct empty_tasks
{
  task_t abandoned;   /* its parent was killed */
  task_t with_right;  /* the same, but it holds a right */
  task_t with_parent; /* its parent lives */
};

static void
make_empty_tasks (struct empty_tasks *tasks)
{
  task_t parent = MACH_PORT_NULL;
  mach_port_t right;
  pid_t pid = fork ();

  if (pid == 0)
    _exit (raise (SIGSTOP));
  waitpid (pid, NULL, WUNTRACED);
  proc_pid2task (getproc (), pid, &parent);
  task_create (mach_task_self (), FALSE, &tasks->with_parent);
  task_create (parent, TRUE, &tasks->with_right);
  mach_port_allocate (tasks->with_right, MACH_PORT_RIGHT_RECEIVE, &right);
  task_create (parent, TRUE, &tasks->abandoned);
  kill (pid, SIGKILL);
  status_of (pid);
}

static bool
has_ended (task_t task)
{
  mach_port_type_t type;

  return mach_port_type (mach_task_self (), task, &type) == 0 && type & MACH_PORT_TYPE_DEAD_NAME;
}

/* init looks at the tasks in the order of their age, so it has seen the two others by then.  */
static void
test_empty_tasks (const struct empty_tasks *tasks)
{
  for (int waits = 0; !has_ended (tasks->abandoned) && waits < 200; waits++)
    nanosleep (&(struct timespec){ 0, 100000000 }, NULL);
  check (has_ended (tasks->abandoned), "task-of-interrupted-fork-ends", "it stays");
  check (task_terminate (tasks->with_right) == 0 && task_terminate (tasks->with_parent) == 0,
         "other-empty-tasks-stay", "one has ended");
}

/* A job in the background that reads from the terminal stops, until it is in the foreground.  */
static void
test_background_read (void)
{
  int terminal = open ("/dev/console", O_RDWR), status = 0, again = 0;
  pid_t foreground = tcgetpgrp (terminal), pid;

  signal (SIGTTOU, SIG_IGN);
  tcsetpgrp (terminal, getpgrp ());
  pid = fork ();
  if (pid == 0)
    {
      setpgid (0, 0);
      dup2 (terminal, 0);
      execl (self, self, "read", (char *)NULL);
      _exit (99);
    }
  waitpid (pid, &status, WUNTRACED);
  check (WIFSTOPPED (status) && WSTOPSIG (status) == SIGTTIN, "background-read-stops",
         "status 0x%x", status);
  kill (pid, SIGCONT);
  waitpid (pid, &again, WUNTRACED);
  check (WIFSTOPPED (again), "and-stops-again", "status 0x%x", again);
  kill (pid, SIGKILL);
  status_of (pid);
  tcsetpgrp (terminal, foreground);
  close (terminal);
}

static void
test_spawn (void)
{
  extern char **environ;
  pid_t pid;
  int error = posix_spawn (&pid, self, NULL, NULL, (char *[]){ (char *)self, "exit", "6", NULL },
                           environ);
  int status = error ? -1 : status_of (pid);
  check (status == 6 << 8, "posix_spawn", "error %d, status 0x%x", error, status);
  error = posix_spawn (&pid, "/no/such/program", NULL, NULL, (char *[]){ "x", NULL }, environ);
  check (error == ENOENT, "posix_spawn-error", "error %d", error);
  status = system ("exit 4");
  check (WIFEXITED (status) && WEXITSTATUS (status) == 4, "system", "status 0x%x", status);
  FILE *stream = popen ("echo from the shell", "r");
  char line[64] = "";
  check (stream && fgets (line, sizeof line, stream) && !strcmp (line, "from the shell\n")
             && pclose (stream) == 0,
         "popen", "%s", line);
}

static volatile bool stop;

static void *
allocate (void *unused)
{
  while (!stop)
    {
      free (malloc (1000));
      usleep (1000);
    }
  return NULL;
}

static void *
nothing (void *argument)
{
  return argument;
}

static void
test_threaded_fork (void)
{
  pthread_t threads[3];
  int bad = 0;
  for (int i = 0; i < 3; i++)
    pthread_create (&threads[i], NULL, allocate, NULL);
  for (int i = 0; i < THREADED_FORKS; i++)
    {
      pid_t pid = fork ();
      if (pid == 0)
        {
          pthread_t thread;
          void *result = NULL;
          char *block = malloc (3000);
          memset (block, 1, 3000);
          if (pthread_create (&thread, NULL, nothing, block) || pthread_join (thread, &result)
              || result != block)
            _exit (1);
          _exit (3);
        }
      bad += status_of (pid) != 3 << 8;
    }
  stop = true;
  for (int i = 0; i < 3; i++)
    pthread_join (threads[i], NULL);
  check (bad == 0, "fork-with-threads", "%d of %d wrong", bad, THREADED_FORKS);
}

/* Does what the first argument says.  The tests run this program again with such arguments.  */
static int
again (int argc, char **argv)
{
  const char *word = argv[1], *more = argc > 2 ? argv[2] : "";
  if (!strcmp (word, "exit"))
    exit (atoi (more));
  if (!strcmp (word, "chain"))
    {
      char left[16];
      snprintf (left, sizeof left, "%d", atoi (more) - 1);
      if (atoi (more) > 0)
        execl ("/tests/posix-processes", "posix-processes", "chain", left, (char *)NULL);
      return 7;
    }
  if (!strcmp (word, "sleep"))
    return sleep (20) != 0;
  if (!strcmp (word, "pause"))
    return sleep (5) == 0 ? 98 : 97;
  if (!strcmp (word, "environment"))
    return !getenv ("POSIX_TEST") || strcmp (getenv ("POSIX_TEST"), "value with spaces");
  if (!strcmp (word, "arguments"))
    return argc != 3 || strcmp (more, "two words");
  if (!strcmp (word, "descriptors"))
    return fcntl (atoi (more), F_GETFD) < 0 || fcntl (50, F_GETFD) >= 0;
  if (!strcmp (word, "read"))
    return read (0, (char[1]){ 0 }, 1) < 0;
  if (!strcmp (word, "pid"))
    return getpid () != atoi (more);
  if (!strcmp (word, "length"))
    return strlen (more) != 899999;
  if (!strcmp (word, "script"))
    return argc != 4 || strcmp (more, "/tmp/script") || strcmp (argv[3], "argument");
  return 1;
}

static int cloned;

static int
change_and_leave (void *unused)
{
  cloned = 1;
  return 5;
}

/* clone without CLONE_VM is a fork with a function.  */
static void
test_clone (void)
{
  static char stack[65536] __attribute__ ((aligned (16)));
  int status = 0;
  pid_t child = clone (change_and_leave, stack + sizeof stack, SIGCHLD, NULL);

  waitpid (child, &status, 0);
  check (child > 0 && cloned == 0 && WEXITSTATUS (status) == 5, "clone", "%d, %d, %#x", child,
         cloned, status);
  errno = 0;
  check (setpgid (-1, getpgrp ()) == -1 && errno == ESRCH && setuid (getuid ()) == 0
             && sched_getscheduler (0) == SCHED_OTHER,
         "small-calls", "%s", strerror (errno));
  cpu_set_t set;
  check (sched_getaffinity (getppid (), sizeof set, &set) == 0
             && sched_setaffinity (getppid (), sizeof set, &set) == 0
             && sched_setaffinity (child, sizeof set, &set) == -1 && errno == ESRCH
             && sched_getaffinity (child, sizeof set, &set) == -1 && errno == ESRCH,
         "affinity-needs-a-process", "%s", strerror (errno));
}

int
main (int argc, char **argv)
{
  struct empty_tasks empty_tasks = { MACH_PORT_NULL };

  if (argc > 1)
    return again (argc, argv);
  self = "/tests/posix-processes";
  setvbuf (stdout, NULL, _IOLBF, 0);
  make_empty_tasks (&empty_tasks); /* init needs some seconds to find them */
  test_fork ();
  test_wait ();
  test_groups ();
  test_group_of_zombie ();
  test_exec ();
  test_alarm_and_exec ();
  test_kill_while_execing ();
  test_kill_while_forking ();
  test_background_read ();
  test_spawn ();
  test_threaded_fork ();
  test_clone ();
  test_empty_tasks (&empty_tasks);
  return check_result ("posix-processes");
}
