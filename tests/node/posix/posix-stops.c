/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A stopped process takes no data, connections or locks.  Its call goes on when it continues.  */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <hurd/process.h>
#include <netinet/in.h>
#include <poll.h>
#include <pty.h>
#include <signal.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/un.h>
#include "check.h"
#include "silent.h"
#include "tasks.h"

enum { LOOK_US = 10000, LOOKS_MAX = 3000, QUIET_LOOKS = 3, WAIT_MS = 5000 };
enum { JOB_ROUNDS = 8, JOB_MEMBERS = 3 };

static const char lock_path[] = "/tmp/stops-lock";
static const struct sockaddr_un address = { AF_UNIX, "/tmp/stops-socket" };

/* Returns when the first thread of process PID has been waiting for a few looks.  */
static void
await_blocked (pid_t pid)
{
  thread_t *threads = NULL;
  unsigned count = 0;
  task_t task;

  proc_pid2task (getproc (), pid, &task);
  task_threads (task, &threads, &count);
  for (int looks = 0, quiet = 0; count > 0 && looks < LOOKS_MAX && quiet < QUIET_LOOKS; looks++)
    {
      struct thread_basic_info info = {};

      usleep (LOOK_US);
      thread_info (threads[0], THREAD_BASIC_INFO, (thread_info_t)&info,
                   &(unsigned){ THREAD_BASIC_INFO_COUNT });
      quiet = info.run_state == TH_STATE_WAITING ? quiet + 1 : 0;
    }
}

/* Starts a child in a process group of its own.  Returns when the child waits in TAKE.  */
static pid_t
start_taker (bool (*take) (int fd), int fd)
{
  int begun[2];
  pid_t child;

  pipe (begun);
  if ((child = fork ()) == 0)
    {
      setpgid (0, 0);
      write (begun[1], "", 1);
      _exit (!take (fd));
    }
  read (begun[0], &(char){ 0 }, 1);
  close (begun[0]), close (begun[1]);
  await_blocked (child);
  return child;
}

static bool
stop (pid_t child)
{
  int status = 0;

  return kill (child, SIGSTOP) == 0 && waitpid (child, &status, WUNTRACED) == child
         && WIFSTOPPED (status);
}

static bool
reads (int fd)
{
  char bytes[2];

  return read (fd, bytes, sizeof bytes) == sizeof bytes;
}

static bool
receives (int fd)
{
  char bytes[2];

  return recv (fd, bytes, sizeof bytes, 0) == sizeof bytes;
}

static bool
accepts (int fd)
{
  return accept (fd, NULL, NULL) >= 0;
}

static bool
writes (int fd)
{
  return write (fd, "x\n", 2) == 2;
}

static bool
connects (int unused)
{
  return connect (socket (AF_UNIX, SOCK_STREAM, 0), (struct sockaddr *)&address, sizeof address)
         == 0;
}

/* GIVE puts something into TO, and TAKE gets it from FROM.  */
static void
test_taking (const char *name, bool (*take) (int), int from, bool (*give) (int), int to)
{
  pid_t child = start_taker (take, from);
  bool is_left = stop (child) && give (to)
                 && poll (&(struct pollfd){ from, POLLIN }, 1, WAIT_MS) == 1 && take (from);

  kill (child, SIGCONT);
  give (to);
  int status = status_in_time (child);
  check (is_left && status == 0, name, "left %d, status %#x", is_left, status);
}

static void
test_kinds (void)
{
  struct sockaddr_in udp = { .sin_family = AF_INET, .sin_addr.s_addr = htonl (INADDR_LOOPBACK) };
  int ends[2];

  pipe (ends);
  test_taking ("a stopped reader leaves a pipe's data", reads, ends[0], writes, ends[1]);
  socketpair (AF_UNIX, SOCK_STREAM, 0, ends);
  test_taking ("... a local socket's data", receives, ends[0], writes, ends[1]);
  openpty (&ends[1], &ends[0], NULL, NULL, NULL);
  test_taking ("... a terminal's line", reads, ends[0], writes, ends[1]);
  ends[0] = socket (AF_INET, SOCK_DGRAM, 0);
  bind (ends[0], (struct sockaddr *)&udp, sizeof udp);
  getsockname (ends[0], (struct sockaddr *)&udp, &(socklen_t){ sizeof udp });
  ends[1] = socket (AF_INET, SOCK_DGRAM, 0);
  connect (ends[1], (struct sockaddr *)&udp, sizeof udp);
  test_taking ("... a datagram", receives, ends[0], writes, ends[1]);
  ends[0] = socket (AF_UNIX, SOCK_STREAM, 0);
  bind (ends[0], (struct sockaddr *)&address, sizeof address);
  listen (ends[0], 2);
  test_taking ("... a connection", accepts, ends[0], connects, -1);
  unlink (address.sun_path);
}

static bool
locks_file (int unused)
{
  return flock (open (lock_path, O_RDWR), LOCK_EX) == 0;
}

static bool
locks_record (int fd)
{
  return lockf (fd, F_LOCK, 0) == 0;
}

static void
test_locks (void)
{
  int fd = open (lock_path, O_RDWR | O_CREAT, 0600);

  for (int is_record = 0; is_record < 2; is_record++)
    {
      is_record ? lockf (fd, F_LOCK, 0) : flock (fd, LOCK_EX);
      pid_t child = start_taker (is_record ? locks_record : locks_file, fd);
      bool is_left = stop (child);

      is_record ? lockf (fd, F_ULOCK, 0) : flock (fd, LOCK_UN);
      is_left &= (is_record ? lockf (fd, F_TLOCK, 0) : flock (fd, LOCK_EX | LOCK_NB)) == 0;
      is_record ? lockf (fd, F_ULOCK, 0) : flock (fd, LOCK_UN);
      kill (child, SIGCONT);
      int status = status_in_time (child);
      check (is_left && status == 0, is_record ? "... a record lock" : "... a file's lock",
             "left %d, status %#x", is_left, status);
    }
  unlink (lock_path);
}

static bool
reads_in_foreground (int fd)
{
  return tcsetpgrp (fd, getpid ()) == 0 && reads (fd);
}

/* Does what a shell does for ^Z and `bg'.  Returns 0 if the job stops again.  */
static int
continue_in_background (void)
{
  int status = 0;

  signal (SIGTTOU, SIG_IGN);
  pid_t job = start_taker (reads_in_foreground, 0);
  while (tcgetpgrp (0) != job)
    usleep (10000);
  await_blocked (job);
  stop (job);
  tcsetpgrp (0, getpid ());
  kill (job, SIGCONT);
  alarm (WAIT_MS / 1000);
  waitpid (job, &status, WUNTRACED);
  kill (job, SIGKILL);
  return !WIFSTOPPED (status) || WSTOPSIG (status) != SIGTTIN;
}

/* Starts a job of MEMBERS processes that call ACT, and their parent.  Returns its group, when the
   parent has stopped.  */
static pid_t
start_stopped_job (int members, bool (*act) (int fd))
{
  pid_t job = fork ();

  if (job == 0)
    {
      setpgid (0, 0);
      for (int i = 0; i < members; i++)
        if (fork () == 0)
          _exit (!act (0));
      while (wait (NULL) > 0)
        continue;
      _exit (0);
    }
  waitpid (job, &(int){ 0 }, WUNTRACED);
  return job;
}

/* Continues JOB.  Returns whether it ends without a further stop.  */
static bool
ends_when_continued (pid_t job)
{
  kill (-job, SIGCONT);
  bool ends = status_in_time (job) == 0;
  kill (-job, SIGKILL);
  return ends;
}

static bool
stops_own_group (int unused)
{
  return kill (0, SIGSTOP) == 0;
}

static void
test_own_group (void)
{
  int round = 0;

  while (round < JOB_ROUNDS && ends_when_continued (start_stopped_job (1, stops_own_group)))
    round++;
  check (round == JOB_ROUNDS, "SIGCONT also reaches the process that has stopped its group",
         "not in round %d", round);
}

static bool
drains (int fd)
{
  return tcdrain (fd) == 0;
}

/* Does what a shell does for `fg'.  Returns 0 if no job stops again.  */
static int
continue_in_foreground (void)
{
  for (int round = 0; round < JOB_ROUNDS; round++)
    {
      signal (SIGTTOU, SIG_DFL);
      pid_t job = start_stopped_job (JOB_MEMBERS, drains);
      signal (SIGTTOU, SIG_IGN);
      usleep (20 * LOOK_US);
      tcsetpgrp (0, job);
      if (!ends_when_continued (job))
        return 1;
      tcsetpgrp (0, getpid ());
    }
  return 0;
}

static void
ignore (int signal)
{
}

static void *
sleep_on (void *unused)
{
  while (pause ())
    continue;
  return NULL;
}

/* Returns 0 if SIGTTIN's handler interrupts a read of the main thread.  */
static int
read_beside_thread (void)
{
  pid_t job = fork ();

  if (job == 0)
    {
      setpgid (0, 0);
      alarm (WAIT_MS / 1000);
      sigaction (SIGTTIN, &(struct sigaction){ .sa_handler = ignore }, NULL);
      start_thread (sleep_on, NULL);
      _exit (reads (0) || errno != EINTR);
    }
  return status_in_time (job) != 0;
}

/* Runs SHELL as the leader of a new terminal's session.  SHELL must return 0.  */
static void
test_in_terminal (int (*shell) (void), const char *name)
{
  int master;
  pid_t pid = forkpty (&master, NULL, NULL, NULL);

  if (pid == 0)
    _exit (shell ());
  int status = status_in_time (pid);
  check (status == 0, name, "status %#x", status);
  close (master);
}

static void
test_silent_server (void)
{
  task_t server = task_of ("pflocal");
  int ends[2];

  pipe (ends);
  pid_t child = start_taker (reads, ends[0]);
  task_suspend (server);
  bool is_stopped = stop (child);
  kill (child, SIGCONT);
  task_resume (server);
  writes (ends[1]);
  int status = status_in_time (child);
  check (is_stopped && status == 0, "a silent server does not prevent a stop",
         "stopped %d, status %#x", is_stopped, status);
}

static bool
seeks_at_silent_server (int unused)
{
  return lseek (openport (silent_port (), 0), 0, SEEK_END) == 0;
}

/* Does what a shell does for ^Z and `kill %1'.  */
static void
test_end_of_stopped_job (void)
{
  pid_t child = start_taker (seeks_at_silent_server, -1);
  bool is_stopped = stop (child);

  kill (child, SIGTERM);
  kill (child, SIGCONT);
  int status = status_in_time (child);
  check (is_stopped && status == SIGTERM, "... nor the end of a stopped process",
         "stopped %d, status %#x", is_stopped, status);
}

/* The timer repeats, because its first signal may come before the stop.  */
static void
test_continuing_timer (void)
{
  pid_t child = fork ();

  if (child == 0)
    {
      struct sigevent event = { .sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGCONT };
      struct timespec period = { .tv_nsec = 20 * 1000 * LOOK_US };
      timer_t timer;

      _exit (timer_create (CLOCK_MONOTONIC, &event, &timer)
             || timer_settime (timer, 0, &(struct itimerspec){ period, period }, NULL)
             || raise (SIGSTOP));
    }
  int status = status_in_time (child);
  check (status == 0, "a timer's SIGCONT continues its process", "status %#x", status);
}

/* No handler runs, so the wait does not end with EINTR.  */
static void
test_pending_stop (void)
{
  int stopped = 0;
  pid_t child = fork ();

  if (child == 0)
    {
      sigset_t all, before;

      setpgid (0, 0);
      signal (SIGTSTP, SIG_DFL);
      sigfillset (&all);
      sigprocmask (SIG_BLOCK, &all, &before);
      raise (SIGTSTP);
      _exit (ppoll (NULL, 0, &(struct timespec){ .tv_nsec = 1000 * LOOK_US }, &before) != 0);
    }
  waitpid (child, &stopped, WUNTRACED);
  kill (child, SIGCONT);
  int status = status_in_time (child);
  check (WIFSTOPPED (stopped) && status == 0, "ppoll goes on after a stop that it has unblocked",
         "status %#x, then %#x", stopped, status);
}

/* Sends the request straight to SERVER, because a lookup would wait before the exec begins.  */
static bool
executes (int server)
{
  setmachine (server);
  return execl (program_invocation_name, "posix-stops", "again", NULL) == 0;
}

static bool
executes_with_pending_stop (int server)
{
  signal (SIGTSTP, SIG_DFL);
  sighold (SIGTSTP);
  raise (SIGTSTP);
  return executes (server);
}

/* The suspended child finds both signals in its port.  If STOP_SIGNAL is 0, it raises the stop
   itself.  */
static void
test_continue_during_exec (int stop_signal, const char *name)
{
  task_t server = task_of ("exec"), task;
  mach_port_t exec = file_name_lookup ("/servers/exec", 0, 0);

  task_suspend (server);
  pid_t child = start_taker (stop_signal ? executes : executes_with_pending_stop, exec);
  proc_pid2task (getproc (), child, &task);
  task_suspend (task);
  kill (child, stop_signal);
  kill (child, SIGCONT);
  task_resume (task);
  await_blocked (child);
  task_resume (server);
  int status = status_in_time (child);
  check (status == 0, name, "status %#x", status);
}

static pthread_t sleeper;

static void
stop_by_kill (void)
{
  kill (getpid (), SIGSTOP);
}

static void
stop_by_blocking_thread (void)
{
  sighold (SIGTSTP);
  kill (0, SIGTSTP);
}

static void
stop_by_pthread_kill (void)
{
  pthread_kill (sleeper, SIGSTOP);
}

static void *
stop_sleeper (void *how)
{
  await_blocked (getpid ());
  ((void (*) (void))how) ();
  usleep (10 * LOOK_US);
  _exit (0);
}

static void
test_stop_by_other_thread (void (*how) (void), const char *name)
{
  pid_t child = fork ();
  int stopped = -1;

  if (child == 0)
    {
      setpgid (0, 0);
      sleeper = pthread_self ();
      start_thread (stop_sleeper, how);
      sleep (SILENT_LIMIT_MS / 1000);
      _exit (1);
    }
  waitpid (child, &stopped, WUNTRACED);
  kill (child, SIGCONT);
  int status = status_in_time (child);
  check (WIFSTOPPED (stopped) && status == 0, name, "status %#x, then %#x", stopped, status);
}

int
main (int argc, char **argv)
{
  if (argc > 1)
    return usleep (10 * LOOK_US) || sigrelse (SIGTSTP);
  setlinebuf (stdout);
  test_kinds ();
  test_locks ();
  test_in_terminal (continue_in_background,
                    "a reader that continues in the background gets SIGTTIN");
  test_in_terminal (read_beside_thread, "... and a second thread does not take it away");
  test_in_terminal (continue_in_foreground, "no old SIGTTOU stops a job in the foreground");
  test_own_group ();
  test_continuing_timer ();
  test_pending_stop ();
  test_stop_by_other_thread (stop_by_kill, "a sleep goes on after another thread's SIGSTOP");
  test_stop_by_other_thread (stop_by_blocking_thread, "... or a SIGTSTP that its sender blocks");
  test_stop_by_other_thread (stop_by_pthread_kill, "... or a stop for the sleeping thread");
  test_silent_server ();
  test_end_of_stopped_job ();
  test_continue_during_exec (SIGSTOP, "SIGCONT cancels a stop that came during an exec");
  test_continue_during_exec (0, "... or that the exec carries");
  return check_result ("posix-stops");
}
