/* SPDX-License-Identifier: GPL-2.0-or-later */
/* relock FILE: tests that open files end in time.  Prints how many of 20 locks of FILE were
   refused right after the close of the open file that had the lock.  Then prints how many of 20
   children still had a socket open when `wait' returned.

   relock FILE killed: prints how many of 10 children still had a record lock of FILE when `wait'
   had told of their death by a signal.  */
#define _GNU_SOURCE
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

enum { LOCK_ROUNDS = 10, CHILDREN = 20 };

static int
try_flock (int fd)
{
  return flock (fd, LOCK_EX | LOCK_NB);
}

static int
try_range (int fd)
{
  return fcntl (fd, F_OFD_SETLK, &(struct flock){ .l_type = F_WRLCK });
}

static int
is_refused_after_close (const char *name, int (*try_lock) (int fd))
{
  int first = open (name, O_RDWR | O_CREAT, 0600), second = open (name, O_RDWR);
  int failed = try_lock (first);

  close (first);
  failed |= try_lock (second);
  close (second);
  return failed != 0;
}

static int
is_open_after_wait (void)
{
  int ends[2], is_open;
  char byte;

  if (socketpair (AF_UNIX, SOCK_STREAM, 0, ends))
    return 1;
  if (fork () == 0)
    _exit (0);
  close (ends[1]);
  wait (NULL);
  is_open = recv (ends[0], &byte, 1, MSG_DONTWAIT) != 0;
  close (ends[0]);
  return is_open;
}

/* The parent keeps the open file, so the lock can end only with its process.  */
static int
is_locked_after_kill (int fd, int signal)
{
  int ready[2], is_locked;
  char byte;
  pid_t child;

  if (pipe (ready))
    return 1;
  if ((child = fork ()) == 0)
    {
      if (lockf (fd, F_LOCK, 0) == 0 && write (ready[1], "", 1) == 1)
        pause ();
      _exit (1);
    }
  close (ready[1]);
  is_locked = read (ready[0], &byte, 1) != 1;
  close (ready[0]);
  kill (child, signal);
  wait (NULL);
  return is_locked || lockf (fd, F_TEST, 0) != 0;
}

static int
count_locks_of_killed (const char *name)
{
  int fd = open (name, O_RDWR | O_CREAT, 0600), locked = 0;

  for (int i = 0; i < LOCK_ROUNDS; i++)
    locked += is_locked_after_kill (fd, i % 2 ? SIGKILL : SIGTERM);
  return locked;
}

int
main (int argc, char **argv)
{
  int refused = 0, still_open = 0;

  if (argc > 2)
    return printf ("%d\n", count_locks_of_killed (argv[1])) < 0;
  for (int i = 0; i < LOCK_ROUNDS; i++)
    {
      refused += is_refused_after_close (argv[1], try_flock);
      refused += is_refused_after_close (argv[1], try_range);
    }
  for (int i = 0; i < CHILDREN; i++)
    still_open += is_open_after_wait ();
  printf ("%d %d\n", refused, still_open);
  return 0;
}
