/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests named pipes.  The argument is the folder to make them in; another node may serve it.  That
   node learns of a close a moment after close has returned, so SOON waits for it.  */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <hurd.h>
#include <hurd/fs.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include "check.h"
#include "names.h"

enum { RECORD_BYTES = 4096, RECORDS = 40, WRITERS = 3, LATER_US = 300000, SOON_TURNS = 200 };

static const char pipe_name[] = "fifo-of-a-test";
static bool is_remote;

/* Returns whether CONDITION is true: now, or within two seconds if another node serves the
   folder.  */
#define SOON(condition)                           \
  ({                                              \
    int turns = is_remote ? SOON_TURNS : 0;       \
    bool holds;                                   \
    while (!(holds = (condition)) && turns-- > 0) \
      usleep (10000);                             \
    holds;                                        \
  })

static short
events (int fd, short wanted)
{
  struct pollfd one = { .fd = fd, .events = wanted };
  return poll (&one, 1, 0) < 0 ? -1 : one.revents;
}

/* Replaces the pipe by a new one.  Another node may still count the closed ends of the old one.  */
static void
renew_pipe (void)
{
  unlink (pipe_name);
  if (mkfifo (pipe_name, 0666) != 0)
    check (false, "new-pipe", "errno %d", errno);
}

/* Starts a process that opens the pipe after a while, writes TEXT, and ends. */
static pid_t
write_later (const char *text)
{
  pid_t pid = fork ();
  if (pid == 0)
    {
      usleep (LATER_US);
      int fd = open (pipe_name, O_WRONLY);
      _exit (write (fd, text, strlen (text)) != (ssize_t)strlen (text));
    }
  return pid;
}

static void
test_names (void)
{
  struct stat status;
  umask (022);
  check (mkfifo (pipe_name, 0666) == 0, "mkfifo", "errno %d", errno);
  check (mkfifo (pipe_name, 0666) < 0 && errno == EEXIST, "mkfifo-twice", "errno %d", errno);
  check (lstat (pipe_name, &status) == 0 && status.st_mode == (S_IFIFO | 0644), "mode", "%o",
         status.st_mode);
  check (open (pipe_name, O_RDONLY | O_DIRECTORY) < 0 && errno == ENOTDIR, "O_DIRECTORY",
         "errno %d", errno);
}

static void
test_without_waiting (void)
{
  char byte;
  renew_pipe ();
  check (open (pipe_name, O_WRONLY | O_NONBLOCK) < 0 && errno == ENXIO, "nobody-reads", "errno %d",
         errno);
  int reader = open (pipe_name, O_RDONLY | O_NONBLOCK);
  check (reader >= 0, "reader-does-not-wait", "errno %d", errno);
  check (read (reader, &byte, 1) == 0, "no-writer-is-the-end", "errno %d", errno);
  check (events (reader, POLLIN) == 0, "not-ready-before-a-writer", "%x", events (reader, POLLIN));
  int writer = open (pipe_name, O_WRONLY | O_NONBLOCK);
  check (writer >= 0, "writer-finds-the-reader", "errno %d", errno);
  check (read (reader, &byte, 1) < 0 && errno == EAGAIN, "empty", "errno %d", errno);
  check (events (writer, POLLOUT) == POLLOUT, "ready-to-write", "%x", events (writer, POLLOUT));
  check (write (writer, "x", 1) == 1 && events (reader, POLLIN) == POLLIN, "ready-to-read",
         "errno %d", errno);
  check (write (reader, "x", 1) < 0 && errno == EBADF, "reader-cannot-write", "errno %d", errno);
  check (read (writer, &byte, 1) < 0 && errno == EBADF, "writer-cannot-read", "errno %d", errno);
  check (lseek (reader, 0, SEEK_SET) < 0 && errno == ESPIPE, "no-seek", "errno %d", errno);
  check (listen (reader, 1) < 0 && errno == ENOTSOCK, "no-socket", "errno %d", errno);
  close (writer);
  check (read (reader, &byte, 1) == 1 && SOON (read (reader, &byte, 1) == 0), "end", "errno %d",
         errno);
  check (events (reader, POLLIN) != 0, "the-end-is-ready", "%x", events (reader, POLLIN));
  close (reader);
}

static bool
is_empty (void)
{
  char byte;
  int fd = open (pipe_name, O_RDONLY | O_NONBLOCK);
  ssize_t got = read (fd, &byte, 1);
  close (fd);
  return got == 0;
}

static void
test_file (void)
{
  struct stat by_name, by_fd;
  renew_pipe ();
  int fd = open (pipe_name, O_RDWR);
  check (fd >= 0, "both-modes-do-not-wait", "errno %d", errno);
  check (fchmod (fd, 0600) == 0 && fstat (fd, &by_fd) == 0 && stat (pipe_name, &by_name) == 0
             && by_fd.st_ino == by_name.st_ino && by_fd.st_mode == (S_IFIFO | 0600),
         "descriptor-is-the-file", "mode %o", by_fd.st_mode);
  check (write (fd, "left", 4) == 4, "write", "errno %d", errno);
  close (fd);
  check (SOON (is_empty ()), "nothing-outlives-its-ends", "errno %d", errno);
}

static void
on_alarm (int number)
{
}

static bool
has_no_reader (void)
{
  int fd = open (pipe_name, O_WRONLY | O_NONBLOCK);
  if (fd >= 0)
    close (fd);
  return fd < 0 && errno == ENXIO;
}

static void
test_waiting (void)
{
  char text[16] = "";
  struct sigaction action = { .sa_handler = on_alarm };
  sigaction (SIGALRM, &action, NULL);
  renew_pipe ();
  alarm (1);
  check (open (pipe_name, O_RDONLY) < 0 && errno == EINTR, "signal-ends-open", "errno %d", errno);
  check (SOON (has_no_reader ()), "nobody-is-left", "errno %d", errno);
  renew_pipe ();
  pid_t pid = write_later ("hello");
  int fd = open (pipe_name, O_RDONLY), status;
  check (read (fd, text, sizeof text) == 5 && read (fd, text + 5, 1) == 0
             && !strcmp (text, "hello"),
         "reader-waits", "%s", text);
  close (fd);
  waitpid (pid, &status, 0);
  check (status == 0, "writer", "status %x", status);
}

static void
test_broken (void)
{
  signal (SIGPIPE, SIG_IGN);
  renew_pipe ();
  int reader = open (pipe_name, O_RDONLY | O_NONBLOCK), writer = open (pipe_name, O_WRONLY);
  close (reader);
  check (SOON (write (writer, "x", 1) < 0) && errno == EPIPE, "EPIPE", "errno %d", errno);
  signal (SIGPIPE, SIG_DFL);
  pid_t pid = fork ();
  if (pid == 0)
    {
      write (writer, "x", 1);
      _exit (0);
    }
  int status;
  waitpid (pid, &status, 0);
  check (WIFSIGNALED (status) && WTERMSIG (status) == SIGPIPE, "SIGPIPE", "status %x", status);
  close (writer);
}

/* Several processes write records at the same time, and each record arrives in one piece.  */
static void
test_records (void)
{
  static char record[RECORD_BYTES];
  int count = 0, torn = 0;
  renew_pipe ();
  for (int i = 0; i < WRITERS; i++)
    if (fork () == 0)
      {
        int fd = open (pipe_name, O_WRONLY);
        memset (record, 'a' + i, sizeof record);
        for (int k = 0; k < RECORDS; k++)
          if (write (fd, record, sizeof record) != sizeof record)
            _exit (1);
        _exit (0);
      }
  int fd = open (pipe_name, O_RDONLY);
  for (;; count++)
    {
      size_t got = 0;
      ssize_t more;
      while (got < sizeof record && (more = read (fd, record + got, sizeof record - got)) > 0)
        got += (size_t)more;
      if (got == 0)
        {
          /* There may be no writer for a moment, until the next one opens the pipe.  */
          if (count >= WRITERS * RECORDS || waitpid (-1, NULL, WNOHANG) < 0)
            break;
          count--;
          usleep (1000);
          continue;
        }
      for (size_t i = 1; i < got; i++)
        torn += record[i] != record[0];
    }
  check (count == WRITERS * RECORDS && torn == 0, "records", "%d, %d torn", count, torn);
  close (fd);
  while (wait (NULL) > 0)
    ;
}

static void
test_no_locks (void)
{
  renew_pipe ();
  int fd = open (pipe_name, O_RDWR);
  check (flock (fd, LOCK_EX) < 0 && errno == ENOLCK && lockf (fd, F_TLOCK, 0) < 0
             && errno == ENOLCK,
         "no-locks", "errno %d", errno);
  close (fd);
}

static void
test_removed (void)
{
  char byte = 0;
  renew_pipe ();
  int fd = open (pipe_name, O_RDWR);
  check (unlink (pipe_name) == 0 && write (fd, "x", 1) == 1 && read (fd, &byte, 1) == 1
             && byte == 'x',
         "open-pipe-outlives-its-name", "errno %d", errno);
  close (fd);
  check (open (pipe_name, O_RDONLY | O_NONBLOCK) < 0 && errno == ENOENT, "unlink", "errno %d",
         errno);
}

/* The pipe server passes fstat on to a file server, which is stopped for a while.  */
static void
test_slow_file_server (void)
{
  enum { ASKERS = 12 }; /* more than a port's queue takes */
  struct stat file;
  int status, failed = 0;

  system ("settrans -ac slow /hurd/tmpfs && mkfifo slow/pipe");
  int fd = open ("slow/pipe", O_RDWR);
  bool stopped = system ("server=$(pidof tmpfs | tr ' ' '\\n' | sort -n | tail -n 1);"
                         "kill -STOP $server && { (sleep 1; kill -CONT $server) & }")
                 == 0;
  for (int i = 0; i < ASKERS; i++)
    if (fork () == 0)
      _exit (fstat (fd, &file) != 0);
  for (int i = 0; i < ASKERS; i++)
    failed += wait (&status) < 0 || status != 0;
  check (stopped && failed == 0, "fstat-beside-a-slow-file-server", "stopped %d, %d of %d failed",
         stopped, failed, ASKERS);
  close (fd);
  system ("settrans -fg slow; rm slow");
}

static void
test_times (void)
{
  const struct timespec old[2] = { { 7 }, { 7 } };
  struct stat before, after = {};
  char byte;

  renew_pipe ();
  int fd = open (pipe_name, O_RDWR);
  utimensat (AT_FDCWD, pipe_name, old, 0);
  stat (pipe_name, &before); /* a mount could keep this answer */
  usleep (20000);            /* for a coarse clock */
  write (fd, "x", 1);
  check (stat (pipe_name, &after) == 0 && after.st_mtime >= before.st_ctime && after.st_atime == 7
             && memcmp (&after.st_ctim, &before.st_ctim, sizeof after.st_ctim) != 0,
         "write-sets-the-times", "modified at %ld", after.st_mtime);
  read (fd, &byte, 1);
  check (fstat (fd, &after) == 0 && after.st_atime >= before.st_ctime, "read-sets-the-time",
         "read at %ld", after.st_atime);
  write (fd, "x", 1);
  check (futimens (fd, old) == 0 && fstat (fd, &after) == 0 && after.st_mtime == 7,
         "futimens-overrides-a-write", "modified at %ld", after.st_mtime);
  write (fd, "x", 1);
  close (fd);
  check (stat (pipe_name, &after) == 0 && after.st_mtime >= before.st_ctime,
         "the-times-outlast-the-ends", "modified at %ld", after.st_mtime);
}

static void
test_path_descriptor (void)
{
  char path[32], byte = 0;
  int named = open (pipe_name, O_PATH);

  sprintf (path, "/dev/fd/%d", named);
  int fd = open (path, O_RDWR);
  check (write (fd, "x", 1) == 1 && read (fd, &byte, 1) == 1 && byte == 'x',
         "a pipe opens through its O_PATH descriptor", "errno %d", errno);
  close (fd);
  close (named);
}

/* glibc's open fails if file_set_size does.  */
static void
test_emptying (const char *path)
{
  int fd = open (path, O_RDWR);
  mach_port_t file = getdport (fd);

  check (file_set_size (file, 0) == 0 && ftruncate (fd, 0) < 0 && errno == EINVAL,
         "glibc's O_TRUNC works where ftruncate fails", "%s", path);
  mach_port_deallocate (mach_task_self (), file);
  close (fd);
}

int
main (int argc, char **argv)
{
  setlinebuf (stdout); /* after a hang, the log shows how far the test came */
  is_remote = argc > 1;
  if (chdir (argc > 1 ? argv[1] : "/tmp"))
    return 2;
  unlink (pipe_name);
  test_names ();
  test_waiting (); /* makes the ports that the library keeps for signals and children */
  unsigned names = count_names ();
  test_without_waiting ();
  test_file ();
  test_times ();
  test_path_descriptor ();
  test_waiting ();
  test_broken ();
  test_records ();
  unsigned left = settled_names (names);
  check (left <= names, "no-leak", "%u names became %u", names, left);
  test_emptying (pipe_name);
  test_emptying ("/dev/null");
  test_no_locks ();
  test_removed ();
  if (!is_remote)
    test_slow_file_server ();
  return check_result ("posix-fifos");
}
