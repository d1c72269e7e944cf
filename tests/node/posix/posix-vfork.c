/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests vfork: the child shares the parent's memory, and nothing else.  */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <fenv.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include "check.h"
#include "names.h"

enum { RUNS = 30, FILES_LIMIT = 100, ANSWER_MS = 3000 };

static volatile int shared;
static volatile int *volatile nowhere = (int *)8;
static volatile sig_atomic_t handled;

static void
handler (int signal)
{
  handled++;
}

static int
status_of (pid_t pid)
{
  int status = -1;

  return waitpid (pid, &status, 0) == pid ? status : -1;
}

/* A handler starts with the default rounding, and this one never returns.  */
static void
test_rounding (void)
{
  pid_t pid;

  fesetround (FE_UPWARD);
  pid = vfork ();
  if (pid == 0)
    {
      signal (SIGUSR1, _exit);
      kill (getpid (), SIGUSR1);
      _exit (0);
    }
  check (WEXITSTATUS (status_of (pid)) == SIGUSR1 && fegetround () == FE_UPWARD,
         "the-parent-keeps-its-rounding", "%#x", fegetround ());
  fesetround (FE_TONEAREST);
}

static void
test_memory (void)
{
  pid_t parent = getpid (), pid;
  int status;

  shared = 1;
  pid = vfork ();
  if (pid == 0)
    {
      shared = getppid () == parent && getpid () != parent ? 2 : 3;
      _exit (42);
    }
  check (shared == 2, "memory is shared", "value %d", shared);
  status = status_of (pid);
  check (pid > 0 && WIFEXITED (status) && WEXITSTATUS (status) == 42, "exit status", "0x%x",
         status);
  check (getpid () == parent, "parent's pid", "%d, was %d", getpid (), parent);
}

/* make has a SIGCHLD pending nearly always.  */
static void
test_pending (void)
{
  sigset_t blocked;
  pid_t pid;

  signal (SIGCHLD, handler);
  sigemptyset (&blocked);
  sigaddset (&blocked, SIGCHLD);
  sigprocmask (SIG_BLOCK, &blocked, NULL);
  handled = 0;
  for (int i = 0; i < 2; i++)
    {
      shared = 0;
      pid = vfork ();
      if (pid == 0)
        {
          sigset_t none;

          sigemptyset (&none);
          sigprocmask (SIG_SETMASK, &none, NULL); /* the parent's signals do not come here */
          shared = 1 + handled;
          _exit (0);
        }
      status_of (pid);
    }
  check (shared == 1, "pending signal", "%d", shared);
  sigprocmask (SIG_UNBLOCK, &blocked, NULL);
  check (handled == 1, "pending signal comes later", "%d", handled);
  signal (SIGCHLD, SIG_DFL);
}

static void
test_files (void)
{
  struct flock lock = { .l_type = F_WRLCK };
  int file = open ("/tmp/vfork", O_CREAT | O_RDWR, 0600), lowest = dup (file), status;
  char here[64], there[64] = "";
  pid_t pid;

  close (lowest);
  umask (022);
  fcntl (file, F_SETLK, &lock);
  getcwd (here, sizeof here);
  pid = vfork ();
  if (pid == 0)
    {
      close (file);
      shared = chdir ("/dev") == 0 && open ("/tmp/vfork", O_RDONLY) == file
               && dup2 (file, lowest) == lowest;
      umask (0);
      _exit (0);
    }
  status_of (pid);
  getcwd (there, sizeof there);
  check (shared && strcmp (here, there) == 0, "directory", "%s, was %s", there, here);
  check (umask (022) == 022, "umask", "changed");
  check (write (file, "x", 1) == 1, "closed descriptor", "%s", strerror (errno));
  check (fcntl (lowest, F_GETFD) < 0, "opened descriptor", "still open");
  pid = fork ();
  if (pid == 0)
    _exit (fcntl (file, F_GETLK, &lock) == 0 && lock.l_type == F_WRLCK ? 0 : 1);
  status = status_of (pid);
  check (status == 0, "record lock", "lost when the child closed the file");
  close (file);
  unlink ("/tmp/vfork");
}

static void
test_signal_state (void)
{
  struct sigaction action = { .sa_handler = handler }, before;
  struct rlimit limit;
  sigset_t blocked, now;
  pid_t pid;

  sigaction (SIGUSR1, &action, NULL);
  sigemptyset (&blocked);
  sigaddset (&blocked, SIGUSR2);
  sigprocmask (SIG_SETMASK, &blocked, NULL);
  handled = 0;
  pid = vfork ();
  if (pid == 0)
    {
      signal (SIGUSR1, SIG_DFL);
      sigemptyset (&now);
      sigprocmask (SIG_SETMASK, &now, NULL);
      getrlimit (RLIMIT_NOFILE, &limit);
      limit.rlim_cur = FILES_LIMIT;
      setrlimit (RLIMIT_NOFILE, &limit);
      kill (getppid (), SIGUSR1);
      shared = handled;
      _exit (0);
    }
  status_of (pid);
  for (int i = 0; i < 100 && !handled; i++)
    usleep (10000);
  check (shared == 0 && handled == 1, "parent's signal waits", "%d before, %d after", shared,
         handled);
  sigaction (SIGUSR1, NULL, &before);
  check (before.sa_handler == handler, "signal action", "changed");
  sigprocmask (SIG_BLOCK, NULL, &now);
  check (sigismember (&now, SIGUSR2) == 1, "signal mask", "changed");
  getrlimit (RLIMIT_NOFILE, &limit);
  check (limit.rlim_cur != FILES_LIMIT, "limits", "changed");
  sigprocmask (SIG_UNBLOCK, &blocked, NULL);
}

static void
test_exec (void)
{
  volatile int problem = 0;
  int status;
  pid_t pid = vfork ();

  if (pid == 0)
    {
      execl ("/bin/sh", "sh", "-c", "exit 5", (char *)NULL);
      _exit (99);
    }
  status = status_of (pid);
  check (WIFEXITED (status) && WEXITSTATUS (status) == 5, "exec", "status 0x%x", status);
  pid = vfork ();
  if (pid == 0)
    {
      execl ("/no/such/program", "program", (char *)NULL);
      problem = errno;
      _exit (127);
    }
  status = status_of (pid);
  check (problem == ENOENT && WEXITSTATUS (status) == 127, "failed exec", "errno %d, status 0x%x",
         problem, status);
}

/* The child ends by a signal, and the parent goes on.  */
static void
test_deaths (void)
{
  static const struct
  {
    const char *name;
    int signal;
  } deaths[] = { { "abort", SIGABRT }, { "memory fault", SIGSEGV }, { "kill by itself", SIGTERM } };

  for (unsigned i = 0; i < sizeof deaths / sizeof *deaths; i++)
    {
      int status;
      pid_t pid = vfork ();

      if (pid == 0)
        {
          if (deaths[i].signal == SIGABRT)
            abort ();
          if (deaths[i].signal == SIGSEGV)
            *nowhere = 1;
          kill (getpid (), deaths[i].signal);
          _exit (0);
        }
      status = status_of (pid);
      check (WIFSIGNALED (status) && WTERMSIG (status) == deaths[i].signal, deaths[i].name,
             "status 0x%x", status);
    }
}

/* Starts a process that reads a pid from *WRITER, waits for DELAY_US, and sends SIGNAL.  */
static pid_t
start_killer (int signal, int delay_us, int *writer)
{
  int ends[2], victim;
  pid_t pid;

  if (pipe (ends))
    return -1;
  pid = fork ();
  if (pid == 0)
    {
      close (ends[1]);
      if (read (ends[0], &victim, sizeof victim) != sizeof victim)
        _exit (1);
      usleep (delay_us);
      _exit (kill (victim, signal) ? 2 : 0);
    }
  close (ends[0]);
  *writer = ends[1];
  return pid;
}

static __attribute__ ((noinline)) void
test_blocked_child (int number, bool computes)
{
  static int writer, status;
  static pid_t killer, pid;

  killer = start_killer (number, 100000, &writer);

  mkfifo ("/tmp/vfork-fifo", 0600);
  pid = vfork ();
  if (pid == 0)
    {
      int own = getpid ();

      write (writer, &own, sizeof own);
      while (computes)
        continue;
      open ("/tmp/vfork-fifo", O_RDONLY); /* nobody writes */
      _exit (0);
    }
  status = status_of (pid);
  check (WIFSIGNALED (status) && WTERMSIG (status) == number, "signal to a blocked child",
         "status 0x%x", status);
  check (status_of (killer) == 0, "kill", "failed");
  close (writer);
  unlink ("/tmp/vfork-fifo");
}

/* A killed parent takes the child along.  */
static void
test_killed_parent (void)
{
  int ends[2], child = 0, waited_ms = 0;
  pid_t parent;

  pipe (ends);
  parent = fork ();
  if (parent == 0)
    {
      if (vfork () == 0)
        {
          int own = getpid ();

          write (ends[1], &own, sizeof own);
          pause ();
        }
      _exit (0);
    }
  read (ends[0], &child, sizeof child);
  kill (parent, SIGKILL);
  status_of (parent);
  while (kill (child, 0) == 0 && waited_ms < ANSWER_MS)
    {
      usleep (10000);
      waited_ms += 10;
    }
  check (child > 0 && waited_ms < ANSWER_MS, "killed parent", "child %d lives", child);
  close (ends[0]);
  close (ends[1]);
}

static void
test_fork_inside (void)
{
  int status;
  pid_t pid = vfork ();

  if (pid == 0)
    {
      pid_t inner = fork ();

      if (inner == 0)
        {
          shared = 77; /* in its own memory */
          execl ("/bin/sh", "sh", "-c", "exit 6", (char *)NULL);
          _exit (99);
        }
      shared = 1;
      _exit (WEXITSTATUS (status_of (inner)) + 1);
    }
  status = status_of (pid);
  check (WEXITSTATUS (status) == 7 && shared == 1, "fork inside", "status 0x%x", status);
}

static void *
sleep_long (void *unused)
{
  sleep (30);
  return NULL;
}

/* In a program with threads, the child gets a copy of the memory.  */
static void
test_threads (void)
{
  pthread_t thread;
  int status;

  pthread_create (&thread, NULL, sleep_long, NULL);
  status = system ("exit 4");
  check (WIFEXITED (status) && WEXITSTATUS (status) == 4, "system beside a thread", "status 0x%x",
         status);
  pthread_cancel (thread);
  pthread_join (thread, NULL);
}

/* Runs a program that sleeps, and first writes its pid to WRITER.  */
static __attribute__ ((noinline)) pid_t
start_sleeper (int writer)
{
  pid_t pid = vfork ();

  if (pid == 0)
    {
      int own = getpid ();

      write (writer, &own, sizeof own);
      execl ("/bin/sleep", "sleep", "5", (char *)NULL);
      _exit (99);
    }
  return pid;
}

/* A signal for the child can come while it executes a program.  The program gets it.  */
static void
test_killed_execs (void)
{
  int wrong = 0;

  for (int i = 0; i < RUNS; i++)
    {
      int writer = -1, status;
      pid_t killer = start_killer (SIGTERM, i * 200, &writer);

      status = status_of (start_sleeper (writer));
      wrong += !WIFSIGNALED (status) || WTERMSIG (status) != SIGTERM || status_of (killer) != 0;
      close (writer);
    }
  check (wrong == 0, "signals during an exec", "%d of %d lost", wrong, RUNS);
}

static void
test_leaks (void)
{
  unsigned names = count_names (), after;
  unsigned long bytes = virtual_size ();

  for (int i = 0; i < RUNS; i++)
    {
      pid_t pid = vfork ();

      if (pid == 0)
        {
          open ("/dev/null", O_RDONLY);
          if (i % 3)
            execl ("/bin/true", "true", (char *)NULL);
          _exit (0);
        }
      status_of (pid);
    }
  after = settled_names (names);
  check (after <= names, "port names", "%u, were %u", after, names);
  check (virtual_size () <= bytes, "memory", "%lu bytes, were %lu", virtual_size (), bytes);
}

/* make waits like this for a job that has no slot yet.  */
static void
test_group_signal (void)
{
  int news[2];
  char byte;

  pipe (news);
  pid_t parent = fork ();
  if (parent == 0)
    {
      setpgid (0, 0);
      signal (SIGTERM, SIG_DFL);
      if (vfork () == 0)
        {
          write (news[1], "", 1);
          usleep (ANSWER_MS * 1000);
          _exit (write (news[1], "", 1));
        }
      _exit (pause ());
    }
  close (news[1]);
  read (news[0], &byte, 1);
  kill (-parent, SIGTERM);
  check (status_of (parent) == SIGTERM && read (news[0], &byte, 1) == 0,
         "a group's signal does not wait for a parent in vfork", "the child went on");
  close (news[0]);
}

int
main (void)
{
  test_memory ();
  test_pending ();
  test_files ();
  test_signal_state ();
  test_rounding ();
  test_exec ();
  test_deaths ();
  test_blocked_child (SIGTERM, false);
  test_blocked_child (SIGKILL, false);
  test_blocked_child (SIGKILL, true);
  test_killed_parent ();
  test_group_signal ();
  test_killed_execs ();
  test_fork_inside ();
  test_threads ();
  test_leaks ();
  return check_result ("posix-vfork");
}
