/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sets record locks, and asks about them.  */
#ifndef NODE_TESTS_LOCKS_H
#define NODE_TESTS_LOCKS_H

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <sys/wait.h>
#include <unistd.h>

static inline int
lock (int fd, int command, int type, off_t start, off_t length)
{
  struct flock range = { .l_type = type, .l_whence = SEEK_SET, .l_start = start, .l_len = length };
  return fcntl (fd, command, &range);
}

static inline bool
refused (int result)
{
  return result < 0 && (errno == EAGAIN || errno == EACCES);
}

/* Returns what F_GETLK tells another process about the whole file: the owner's pid, or 0 if there
   is no lock.  */
static inline int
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

static inline void
take_signal (int signal)
{
}

#endif
