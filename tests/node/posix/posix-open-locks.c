/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the locks that belong to an open file: those of flock and F_OFD_SETLK.  */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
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
#include "locks.h"
#include "silent.h"

static const char name[] = "/tmp/posix-open-locks";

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
  char room[CMSG_SPACE (sizeof fd)] __attribute__ ((aligned (8))) = {};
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

int
main (void)
{
  setvbuf (stdout, NULL, _IOLBF, 0);
  close (open (name, O_RDWR | O_CREAT | O_TRUNC, 0600));
  test_open_files ();
  test_dead_waiter ();
  test_upgrades ();
  test_highest_byte ();
  test_entered_directory ();
  test_shared_open_files ();
  test_unshared_open_file ();
  test_stopped_server ();
  unlink (name);
  return check_result ("posix-open-locks");
}
