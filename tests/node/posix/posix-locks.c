/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests record locks: their owners, their end, and processes that wait for them.  */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <hurd/identity.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>
#include "check.h"
#include "silent.h"

static const char name[] = "/tmp/posix-locks";

static int
lock (int fd, int command, int type, off_t start, off_t length)
{
  struct flock range = { .l_type = type, .l_whence = SEEK_SET, .l_start = start, .l_len = length };
  return fcntl (fd, command, &range);
}

static bool
refused (int result)
{
  return result < 0 && (errno == EAGAIN || errno == EACCES);
}

/* Returns what F_GETLK tells another process about the whole file: the owner's pid, or 0 if there
   is no lock.  */
static int
holder_for_others (int fd)
{
  struct flock all = { .l_type = F_WRLCK, .l_whence = SEEK_SET };
  int answer[2], pid = -2;
  if (pipe (answer) < 0)
    return pid;
  if (fork () == 0)
    {
      if (fcntl (fd, F_GETLK, &all) == 0)
        pid = all.l_type == F_UNLCK ? 0 : all.l_pid;
      write (answer[1], &pid, sizeof pid);
      _exit (0);
    }
  read (answer[0], &pid, sizeof pid);
  wait (NULL);
  close (answer[0]);
  close (answer[1]);
  return pid;
}

static void
test_owner (void)
{
  int one = open (name, O_RDWR), two = open (name, O_RDWR), holder;
  check (lock (one, F_SETLK, F_WRLCK, 0, 0) == 0 && lock (two, F_SETLK, F_WRLCK, 5, 5) == 0,
         "a-process-does-not-bar-itself", "errno %d", errno);
  holder = holder_for_others (two);
  check (holder == getpid (), "others-see-the-owner", "%d, not %d", holder, getpid ());
  close (dup (two));
  holder = holder_for_others (one);
  check (holder == 0, "any-close-ends-all-locks", "held by %d", holder);
  lock (one, F_SETLK, F_RDLCK, 0, 0);
  dup2 (one, two); /* closes the file's other descriptor */
  holder = holder_for_others (one);
  check (holder == 0, "dup2-closes-too", "held by %d", holder);
  check (lock (one, F_SETLK, F_UNLCK, 0, 0) == 0, "unlock-nothing", "errno %d", errno);
  close (one);
  close (two);
}

static void
test_open_files (void)
{
  int one = open (name, O_RDWR), two = open (name, O_RDWR);
  check (lock (one, F_OFD_SETLK, F_WRLCK, 0, 0) == 0
             && refused (lock (two, F_OFD_SETLK, F_WRLCK, 0, 0)),
         "an-open-file's-lock-bars-others", "errno %d", errno);
  check (refused (lock (one, F_SETLK, F_WRLCK, 0, 0)), "its-process-too", "errno %d", errno);
  int holder = holder_for_others (one);
  check (holder == -1, "its-owner-is-no-process", "%d", holder);
  check (flock (two, LOCK_EX | LOCK_NB) == 0, "flock-is-separate", "errno %d", errno);
  close (one);
  check (lock (two, F_SETLK, F_WRLCK, 0, 0) == 0, "it-goes-with-its-file", "errno %d", errno);
  close (two);
}

/* Only a question about a lock writes to its description.  */
static void
test_constant_description (void)
{
  static const struct flock all = { .l_type = F_WRLCK }, none = { .l_type = F_UNLCK };
  static const int commands[] = { F_SETLK, F_SETLKW, F_OFD_SETLK, F_OFD_SETLKW };
  int fd = open (name, O_RDWR);

  for (unsigned i = 0; i < sizeof commands / sizeof *commands; i++)
    {
      check (fcntl (fd, commands[i], &all) == 0 && holder_for_others (fd) != 0
                 && fcntl (fd, commands[i], &none) == 0,
             "a-lock-from-read-only-memory", "command %d, errno %d", commands[i], errno);
      check (fcntl (fd, commands[i], NULL) < 0 && errno == EFAULT, "no-lock-from-missing-memory",
             "command %d, errno %d", commands[i], errno);
    }
  check (fcntl (fd, F_GETLK, &all) < 0 && errno == EFAULT && fcntl (fd, F_OFD_GETLK, &all) < 0
             && errno == EFAULT,
         "no-answer-into-read-only-memory", "errno %d", errno);
  close (fd);
}

/* Starts a process that locks a byte, and then waits for the lock of the next one.  With PROGRAM it
   executes that program in between.  */
static pid_t
start_holder (int byte, int next, char *program)
{
  int ready[2];
  char done;
  pid_t pid = pipe (ready) < 0 ? -1 : fork ();
  if (pid == 0)
    {
      int fd = open (name, O_RDWR);
      close (ready[0]);
      lock (fd, F_SETLK, F_WRLCK, byte, 1);
      if (program)
        {
          dup2 (ready[1], 9);
          execl (program, program, "hold", NULL);
        }
      write (ready[1], "", 1);
      _exit (next < 0 ? pause () : lock (fd, F_SETLKW, F_WRLCK, next, 1) == 0 ? 0 : errno);
    }
  close (ready[1]);
  read (ready[0], &done, 1);
  close (ready[0]);
  return pid;
}

static void
end (pid_t pid)
{
  kill (pid, SIGKILL);
  waitpid (pid, NULL, 0);
}

static void
test_ends (char *program)
{
  int fd = open (name, O_RDWR), status;
  pid_t holder = start_holder (0, -1, NULL);
  check (refused (lock (fd, F_SETLK, F_RDLCK, 0, 0)), "another-process-bars", "errno %d", errno);
  end (holder);
  check (lock (fd, F_SETLK, F_WRLCK, 0, 0) == 0, "a-killed-process-has-no-locks", "errno %d",
         errno);
  lock (fd, F_SETLK, F_UNLCK, 0, 0);

  holder = start_holder (0, -1, program);
  struct flock range = { .l_type = F_WRLCK, .l_whence = SEEK_SET };
  fcntl (fd, F_GETLK, &range);
  check (range.l_type == F_WRLCK && range.l_pid == holder && range.l_len == 1, "exec-keeps-locks",
         "type %d, pid %d, not %d", range.l_type, range.l_pid, holder);
  end (holder);
  check (lock (fd, F_SETLK, F_WRLCK, 0, 0) == 0, "they-end-with-the-process", "errno %d", errno);
  lock (fd, F_SETLK, F_UNLCK, 0, 0);

  lock (fd, F_SETLK, F_WRLCK, 0, 1);
  holder = start_holder (1, 0, NULL); /* waits for our lock */
  usleep (200000);
  check (lock (fd, F_SETLKW, F_WRLCK, 1, 1) < 0 && errno == EDEADLK, "EDEADLK", "errno %d", errno);
  lock (fd, F_SETLK, F_UNLCK, 0, 1);
  waitpid (holder, &status, 0);
  check (status == 0, "a-waiter-gets-its-lock", "status %#x", status);
  close (fd);
}

/* Exec closes some files and so ends their locks, but only if it succeeds.  */
static void
test_failed_exec (char *program)
{
  int fd = open (name, O_RDWR | O_CLOEXEC), ready[2], holder;
  char done;
  pid_t pid;

  lock (fd, F_SETLK, F_WRLCK, 0, 0);
  execl ("/tmp", "tmp", NULL);
  execl (name, name, NULL);
  holder = holder_for_others (fd);
  check (holder == getpid (), "a-failed-exec-keeps-locks", "held by %d", holder);
  lock (fd, F_SETLK, F_UNLCK, 0, 0);

  pid = pipe (ready) < 0 ? -1 : fork ();
  if (pid == 0)
    {
      lock (fd, F_SETLK, F_WRLCK, 0, 0);
      dup2 (ready[1], 9);
      execl (program, program, "hold", NULL);
    }
  read (ready[0], &done, 1);
  check (lock (fd, F_SETLK, F_WRLCK, 0, 0) == 0, "exec-ends-locks-of-closed-files", "errno %d",
         errno);
  end (pid);
  close (ready[0]), close (ready[1]), close (fd);
}

/* A process dies while it waits for flock on a descriptor that its parent has, too.  The lock must
   not go to the descriptor then.  */
static void
test_dead_waiter (void)
{
  int shared = open (name, O_RDWR), holder = open (name, O_RDWR), third = open (name, O_RDWR);
  flock (holder, LOCK_EX);
  pid_t pid = fork ();
  if (pid == 0)
    {
      flock (shared, LOCK_EX);
      _exit (0);
    }
  usleep (300000);
  kill (pid, SIGKILL);
  waitpid (pid, NULL, 0);
  flock (holder, LOCK_UN);
  check (flock (third, LOCK_EX | LOCK_NB) == 0, "a-dead-process-gets-no-flock", "errno %d", errno);
  close (shared), close (holder), close (third);
}

static void *
await_first_byte (void *fd)
{
  return (void *)(long)(lock (*(int *)fd, F_SETLKW, F_WRLCK, 0, 1) == 0 ? 0 : errno);
}

/* Locks a byte through CLOSED and closes it, while a thread waits for another byte through AWAITED.
   The open file BARRIER makes the thread wait.  Returns that thread's error, or 0.  */
static int
close_beside_waiter (int barrier, int awaited, int closed)
{
  pthread_t thread;
  void *error;

  lock (barrier, F_OFD_SETLK, F_WRLCK, 0, 1);
  pthread_create (&thread, NULL, await_first_byte, &awaited);
  usleep (100000);
  lock (closed, F_SETLK, F_WRLCK, 1, 1);
  close (closed);
  usleep (100000);
  lock (barrier, F_OFD_SETLK, F_UNLCK, 0, 1);
  pthread_join (thread, &error);
  return (long)error;
}

static void
test_close_during_wait (void)
{
  int fd = open (name, O_RDWR), copy = dup (fd);
  int error = close_beside_waiter (fd, copy, copy), holder = holder_for_others (fd);

  check (error == EBADF && holder == 0, "a-closed-descriptor-gets-no-lock", "errno %d, held by %d",
         error, holder);
  lock (fd, F_SETLK, F_UNLCK, 0, 0);
  error = close_beside_waiter (fd, fd, open (name, O_RDWR));
  holder = holder_for_others (fd);
  check (error == 0 && holder == getpid (), "a-wait-outlasts-another-open-file",
         "errno %d, held by %d", error, holder);
  close (fd);
}

/* Two owners of a shared lock want it alone.  An owner that waits gives up its old lock.  */
static void
test_upgrades (void)
{
  int ours = open (name, O_RDWR), status = -1;

  flock (ours, LOCK_SH);
  if (fork () == 0)
    {
      int theirs = open (name, O_RDWR);

      flock (theirs, LOCK_SH);
      usleep (300000);
      _exit (flock (theirs, LOCK_EX));
    }
  usleep (300000);
  alarm (10);
  flock (ours, LOCK_EX);
  flock (ours, LOCK_UN);
  wait (&status);
  alarm (0);
  check (status == 0, "two-upgrades-of-a-flock", "status %#x", status);
  close (ours);
}

static void
test_many_bytes (void)
{
  int fd = open (name, O_RDWR), failed = 0;

  for (int i = 0; i < 5000; i++)
    failed += lock (fd, F_SETLK, F_WRLCK, i, 1) != 0;
  check (failed == 0, "locking-byte-by-byte", "%d failed", failed);
  close (fd);
}

static void
test_entered_directory (void)
{
  int before = open (".", O_RDONLY), one = open ("/tmp", O_RDONLY), two = open ("/tmp", O_RDONLY);

  check (flock (one, LOCK_EX) == 0 && fchdir (one) == 0 && close (one) == 0
             && flock (two, LOCK_EX | LOCK_NB) == 0,
         "the-current-directory-keeps-no-lock", "errno %d", errno);
  fchdir (before);
  close (before);
  close (two);
}

/* Opens the file and sets both kinds of lock that belong to the open file.  */
static int
open_locked (void)
{
  int fd = open (name, O_RDWR);

  flock (fd, LOCK_EX);
  lock (fd, F_OFD_SETLK, F_WRLCK, 0, 0);
  return fd;
}

/* Returns how many of open_locked's two locks bar another open file.  */
static int
count_locks (void)
{
  int fd = open (name, O_RDWR);
  int count
      = refused (flock (fd, LOCK_EX | LOCK_NB)) + refused (lock (fd, F_OFD_SETLK, F_WRLCK, 0, 0));

  close (fd);
  return count;
}

/* Closes FD, which CHILD has too, or a message in the socket HOLDER.  Then ends that holder.  */
static void
check_still_locked (int fd, pid_t child, int holder, const char *what)
{
  int count;

  close (fd);
  count = count_locks ();
  check (count == 2, what, "%d of 2 locks are left", count);
  if (child > 0 && kill (child, SIGKILL) == 0)
    waitpid (child, NULL, 0);
  close (holder);
}

static void
send_descriptor (int socket, int fd)
{
  char room[CMSG_SPACE (sizeof fd)] __attribute__ ((aligned (8))) = { 0 };
  struct iovec byte = { "", 1 };
  struct msghdr message
      = { .msg_iov = &byte, .msg_iovlen = 1, .msg_control = room, .msg_controllen = sizeof room };
  struct cmsghdr *item = CMSG_FIRSTHDR (&message);

  item->cmsg_len = CMSG_LEN (sizeof fd);
  item->cmsg_level = SOL_SOCKET;
  item->cmsg_type = SCM_RIGHTS;
  memcpy (CMSG_DATA (item), &fd, sizeof fd);
  sendmsg (socket, &message, 0);
}

static void
test_shared_open_files (void)
{
  int fd = open_locked (), ends[2];
  pid_t child;
  void *page;

  check_still_locked (fd, -1, dup (fd), "a-duplicate-keeps-the-locks");
  fd = open_locked ();
  page = mmap (NULL, 1, PROT_READ, MAP_SHARED, fd, 0);
  check_still_locked (fd, -1, -1, "a-shared-mapping-keeps-them");
  munmap (page, 1);
  fd = open_locked ();
  if ((child = fork ()) == 0)
    _exit (pause ());
  check_still_locked (fd, child, -1, "a-child-keeps-them");
  fd = open_locked ();
  posix_spawnp (&child, "sleep", NULL, NULL, (char *[]){ "sleep", "100", NULL }, environ);
  check_still_locked (fd, child, -1, "a-spawned-program-keeps-them");
  fd = open_locked ();
  socketpair (AF_UNIX, SOCK_STREAM, 0, ends);
  send_descriptor (ends[0], fd);
  close (ends[0]);
  check_still_locked (fd, -1, ends[1], "a-message-keeps-them");
  close (open_locked ()); /* waits until the socket server has dropped the message */
}

/* Between machines, the server hears late that an open file has ended.  Here it does not hear that
   at all, because each send right has a further reference.  */
static int
count_locks_after_close (void)
{
  int fd = open_locked ();
  mach_port_t *names;
  mach_port_type_t *types;
  mach_msg_type_number_t count;

  if (mach_port_names (mach_task_self (), &names, &count, &types, &count))
    return 3;
  while (count--)
    mach_port_mod_refs (mach_task_self (), names[count], MACH_PORT_RIGHT_SEND, 1);
  close (fd);
  return count_locks ();
}

static void
test_unshared_open_file (void)
{
  int status = -1;

  if (fork () == 0)
    _exit (count_locks_after_close ());
  wait (&status);
  check (status == 0, "close-itself-ends-an-open-file's-locks", "status %#x", status);
}

static void
take_signal (int signal)
{
}

/* Locks a file of SERVER, stops SERVER, and closes the file while signals come.  */
static int
close_under_signals (const char *path, pid_t server)
{
  int fd = open (path, O_RDWR | O_CREAT, 0600);
  struct timeval period = { 0, 20000 };

  if (lock (fd, F_OFD_SETLK, F_WRLCK, 0, 0) != 0 || kill (server, SIGSTOP) != 0)
    return 1;
  signal (SIGALRM, take_signal);
  setitimer (ITIMER_REAL, &(struct itimerval){ period, period }, NULL);
  return close (fd);
}

static __thread int closed_in_call = -1;
static int kept_open;

typeof (identity_of_server) __real_identity_of_server, __wrap_identity_of_server;

/* The first lock of a descriptor calls this before its request.  Here it acts as another thread
   could.  */
kern_return_t
__wrap_identity_of_server (mach_port_t file, mach_port_t *server)
{
  int fd = closed_in_call;

  closed_in_call = -1;
  if (fd >= 0)
    {
      close (fd);
      lock (kept_open, F_SETLK, F_WRLCK, 1, 1);
      ualarm (50000, 50000);
    }
  return __real_identity_of_server (file, server);
}

/* A wait begins just after its descriptor was closed, and a signal ends it.  */
static void
test_close_before_wait (void)
{
  pthread_t thread;
  void *error;

  kept_open = open (name, O_RDWR);
  lock (kept_open, F_OFD_SETLK, F_WRLCK, 0, 1);
  sigaction (SIGALRM, &(struct sigaction){ .sa_handler = take_signal }, NULL);
  sighold (SIGALRM);
  pthread_create (&thread, NULL, await_first_byte, &kept_open);
  sigrelse (SIGALRM);
  usleep (100000);
  closed_in_call = open (name, O_RDWR);
  lock (closed_in_call, F_SETLKW, F_WRLCK, 0, 1);
  ualarm (0, 0);
  usleep (50000);
  signal (SIGALRM, SIG_DFL);
  check (refused (lock (kept_open, F_OFD_SETLK, F_WRLCK, 1, 1)), "a-failed-wait-ends-no-lock",
         "errno %d", errno);
  lock (kept_open, F_OFD_SETLK, F_UNLCK, 0, 0);
  pthread_join (thread, &error);
  check (!error, "... and-no-other-wait", "errno %ld", (long)error);
  close (kept_open);
}

static void
test_stopped_server (void)
{
  FILE *shell = popen ("old=$(pidof tmpfs); settrans -ac /tmp/stopped /hurd/tmpfs"
                       " && echo $old $(pidof tmpfs) | xargs -n 1 | sort | uniq -u",
                       "r");
  pid_t server = 0, child;
  int status = -1;

  if (fscanf (shell, "%d", &server) == 1)
    {
      if ((child = fork ()) == 0)
        _exit (close_under_signals ("/tmp/stopped/file", server));
      status = status_in_time (child);
      kill (server, SIGCONT);
    }
  check (status == 0, "signals-do-not-make-close-wait-for-a-silent-server", "status %#x", status);
  pclose (shell);
  system ("settrans -fg /tmp/stopped; rm /tmp/stopped");
}

static void
test_highest_byte (void)
{
  int one = open (name, O_RDWR), two = open (name, O_RDWR);

  check (lock (one, F_OFD_SETLK, F_WRLCK, INT64_MAX, 1) == 0
             && refused (lock (two, F_OFD_SETLK, F_WRLCK, INT64_MAX, 1))
             && lock (two, F_OFD_SETLK, F_WRLCK, INT64_MAX - 1, 1) == 0,
         "the-highest-byte-has-its-own-lock", "errno %d", errno);
  lock (one, F_OFD_SETLK, F_UNLCK, 0, 0);
  lock (two, F_OFD_SETLK, F_UNLCK, 0, 0);
  close (one);
  close (two);
}

/* Returns 0 if close asks no server before the first lock, and gives a silent server up later.  */
static int
close_silent (void)
{
  mach_port_t port = silent_port ();
  int fd = open (name, O_RDWR);
  struct message request;

  alarm (10);
  lock (fd, F_GETLK, F_WRLCK, 0, 0);
  close (openport (port, 0));
  lock (fd, F_SETLK, F_WRLCK, 0, 0);
  close (fd);
  close (openport (port, 0));
  if (receive (port, &request, 0))
    return 1;
  lock (open (name, O_RDWR), F_SETLK, F_WRLCK, 0, 0);
  return close (openport (port, 0));
}

static void
test_other_descriptors (char *program)
{
  int fd = open (name, O_RDWR), status = -1, holder;

  lock (fd, F_SETLK, F_WRLCK, 0, 0);
  close (open (name, O_RDONLY));
  holder = holder_for_others (fd);
  check (holder == 0, "a-descriptor-that-never-locked-ends-locks", "held by %d", holder);
  if (fork () == 0)
    {
      lock (dup2 (fd, 9), F_SETLK, F_WRLCK, 0, 0);
      execl (program, program, "close", NULL);
    }
  wait (&status);
  check (status == 0, "also-after-exec", "status %#x", status);
  close (fd);
  if (fork () == 0)
    _exit (close_silent ());
  wait (&status);
  check (status == 0, "close-does-not-wait-for-another-file's-server", "status %#x", status);
}

/* A false file.  Its server passes each request on to its own open of the true file.  */
static mach_port_t false_file;

static void *
pass_requests_on (void *unused)
{
  mach_port_t true_file = file_name_lookup (name, O_RDONLY, 0);
  struct message request;

  while (receive (false_file, &request, SILENT_LIMIT_MS))
    forward (&request.head, true_file);
  return NULL;
}

static void
test_false_file (void)
{
  int fd = open (name, O_RDWR), other;

  false_file = silent_port ();
  start_thread (pass_requests_on, NULL);
  other = openport (false_file, 0);
  lock (fd, F_SETLK, F_WRLCK, 0, 1);
  close (dup (other));
  check (holder_for_others (fd) == getpid (), "a-close-gives-another-server-no-power-over-locks",
         "the lock is gone");
  lock (fd, F_SETLK, F_WRLCK, 0, 1);
  check (lock (other, F_SETLK, F_RDLCK, 1, 1) == 0 && lock (other, F_SETLK, F_UNLCK, 0, 0) == 0
             && holder_for_others (fd) == getpid (),
         "nor-does-a-lock-there", "errno %d", errno);
  close (other), close (fd);
}

int
main (int argc, char **argv)
{
  if (argc > 1 && strcmp (argv[1], "close") == 0)
    return holder_for_others (9) != getpid () || close (open (name, O_RDONLY))
           || holder_for_others (9) != 0;
  if (argc > 1)
    { /* started by start_holder */
      write (9, "", 1);
      pause ();
      return 1;
    }
  setvbuf (stdout, NULL, _IOLBF, 0);
  close (open (name, O_RDWR | O_CREAT | O_TRUNC, 0600));
  test_owner ();
  test_open_files ();
  test_constant_description ();
  test_ends (argv[0]);
  test_failed_exec (argv[0]);
  test_dead_waiter ();
  test_close_during_wait ();
  test_close_before_wait ();
  test_upgrades ();
  test_many_bytes ();
  test_highest_byte ();
  test_entered_directory ();
  test_shared_open_files ();
  test_unshared_open_file ();
  test_other_descriptors (argv[0]);
  test_stopped_server ();
  test_false_file ();
  unlink (name);
  return check_result ("posix-locks");
}
