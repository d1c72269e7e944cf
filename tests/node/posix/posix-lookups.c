/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lookups that wait for a translator that never answers.  Signals end them, and they keep nobody
   else from looking something up.  */
#define _GNU_SOURCE
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <hurd.h>
#include <hurd/fs.h>
#include <hurd_abi.h>
#include <mach/mig_errors.h>
#include <pthread.h>
#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include "check.h"
#include "silent.h"

enum { CROWD = 250 }; /* more than the file server has threads to wait with */
/* A signal gives a request up after 0.5 s.  The handler runs once for each such request.  */
enum { PERIOD_US = 50000, ANSWER_US = 700000, TICKS_MAX = 8 };

static double
seconds (void)
{
  struct timespec now;
  clock_gettime (CLOCK_MONOTONIC, &now);
  return now.tv_sec + now.tv_nsec / 1e9;
}

static void
ignore (int signal)
{
}

/* Makes the directory PATH, whose translator has the control port CONTROL, or the arguments
   ARGUMENTS if it is started by the first lookup.  */
static bool
make_slow (const char *path, mach_port_t control, const char *arguments, size_t bytes)
{
  mkdir (path, 0755);
  file_t node = file_name_lookup (path, O_NOTRANS, 0);
  bool made
      = node != MACH_PORT_NULL
        && file_set_translator (node, bytes ? HURD_FS_TRANS_SET : 0, bytes ? 0 : HURD_FS_TRANS_SET,
                                0, (char *)arguments, bytes, control, MACH_MSG_TYPE_COPY_SEND)
               == 0;
  mach_port_deallocate (mach_task_self (), node);
  return made;
}

/* Opens PATH until an alarm rings after a second.  */
static void
test_handler (const char *path, const char *name)
{
  struct sigaction action = { .sa_handler = ignore };
  sigaction (SIGALRM, &action, NULL);
  double start = seconds ();
  alarm (1);
  int fd = open (path, O_RDONLY), error = errno;
  alarm (0);
  check (fd < 0 && error == EINTR && seconds () - start < 5, name, "%d, errno %d after %.1f s", fd,
         error, seconds () - start);
}

static void
test_default_action (const char *path)
{
  int status = 0;
  pid_t pid = fork ();
  if (pid == 0)
    {
      open (path, O_RDONLY);
      _exit (0);
    }
  usleep (300000);
  kill (pid, SIGINT);
  double start = seconds ();
  waitpid (pid, &status, 0);
  check (WIFSIGNALED (status) && seconds () - start < 2, "^C ends a program that looks up a name",
         "status %x after %.1f s", status, seconds () - start);
}

/* Returns whether a lookup through another translator works.  */
static bool
others_work (void)
{
  file_t port = file_name_lookup ("/servers/exec", 0, 0);
  bool works = port != MACH_PORT_NULL;
  if (works)
    mach_port_deallocate (mach_task_self (), port);
  return works;
}

static void
test_crowd (const char *path)
{
  pid_t crowd[CROWD];
  for (int i = 0; i < CROWD; i++)
    {
      crowd[i] = fork ();
      if (crowd[i] == 0)
        {
          open (path, O_RDONLY);
          pause ();
        }
    }
  usleep (500000);
  check (others_work (), "many lookups that wait do not stop others", "errno %d", errno);
  for (int i = 0; i < CROWD; i++)
    if (crowd[i] > 0)
      kill (crowd[i], SIGKILL);
  while (wait (NULL) > 0)
    ;
  check (others_work (), "... nor when their programs are gone", "errno %d", errno);
}

/* Refuses each request to the port *ARGUMENT, after more time than a signal leaves at first.  */
static void *
refuse_slowly (void *argument)
{
  union
  {
    mach_msg_header_t head;
    char room[2048];
  } request;
  while (mach_msg (&request.head, MACH_RCV_MSG, 0, sizeof request, *(mach_port_t *)argument, 0,
                   MACH_PORT_NULL)
         == MACH_MSG_SUCCESS)
    if (MACH_PORT_VALID (request.head.msgh_remote_port))
      {
        mig_reply_header_t reply;
        usleep (ANSWER_US);
        mig_reply_setup (&request.head, &reply.Head);
        reply.RetCode = HURD_EACCES;
        mach_msg (&reply.Head, MACH_SEND_MSG, sizeof reply, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
      }
  return NULL;
}

static volatile int ticks;

static void
tick (int signal)
{
  if (++ticks == TICKS_MAX)
    ualarm (0, 0);
}

static void
test_periodic_signal (void)
{
  static mach_port_t port;
  struct stat status;
  pthread_t thread;
  port = mach_reply_port ();
  mach_port_insert_right (mach_task_self (), port, port, MACH_MSG_TYPE_MAKE_SEND);
  int fd = openport (port, O_RDONLY);
  pthread_create (&thread, NULL, refuse_slowly, &port);
  sigaction (SIGALRM, &(struct sigaction){ .sa_handler = tick }, NULL);
  ualarm (PERIOD_US, PERIOD_US);
  int result = fstatat (fd, "name", &status, 0), error = errno;
  ualarm (0, 0);
  check (result < 0 && error == EACCES && ticks < TICKS_MAX,
         "a periodic signal lets a slow lookup end", "errno %d after %d signals", error, ticks);
  close (fd);
}

static pthread_t reader;

static void
refuse (mach_msg_header_t *request, int error)
{
  mig_reply_header_t reply;
  mig_reply_setup (request, &reply.Head);
  reply.RetCode = error;
  mach_msg (&reply.Head, MACH_SEND_MSG, sizeof reply, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
}

/* Serves the port *ARGUMENT.  The reader gets one signal in its read, and one when it asks for
   its time limit.  A second read fails with EIO.  */
static void *
signal_twice (void *argument)
{
  enum { IO_READ = 21001, SOCKET_GETOPT = 26012, INTERRUPT = 33000 };
  union
  {
    mach_msg_header_t head;
    char room[2048];
  } request;
  mach_msg_header_t first = {};
  while (mach_msg (&request.head, MACH_RCV_MSG, 0, sizeof request, *(mach_port_t *)argument, 0,
                   MACH_PORT_NULL)
         == MACH_MSG_SUCCESS)
    if (first.msgh_id == 0 && request.head.msgh_id == IO_READ)
      {
        first = request.head;
        pthread_kill (reader, SIGUSR1);
      }
    else if (request.head.msgh_id == INTERRUPT)
      {
        refuse (&first, HURD_EINTR);
        first.msgh_remote_port = MACH_PORT_NULL;
      }
    else
      {
        if (request.head.msgh_id == SOCKET_GETOPT)
          pthread_kill (reader, SIGUSR2);
        refuse (&request.head, HURD_EIO);
      }
  return NULL;
}

static void
test_signal_before_restart (void)
{
  static mach_port_t port;
  pthread_t thread;
  char byte;
  port = mach_reply_port ();
  mach_port_insert_right (mach_task_self (), port, port, MACH_MSG_TYPE_MAKE_SEND);
  int fd = openport (port, O_RDONLY);
  reader = pthread_self ();
  sigaction (SIGUSR1, &(struct sigaction){ .sa_handler = tick, .sa_flags = SA_RESTART }, NULL);
  sigaction (SIGUSR2, &(struct sigaction){ .sa_handler = tick }, NULL);
  pthread_create (&thread, NULL, signal_twice, &port);
  check (read (fd, &byte, 1) < 0 && errno == EINTR, "a second signal prevents the restart", "%m");
  close (fd);
}

/* Passes the requests to the port *ARGUMENT on to /tmp.  The first one waits until its sender has
   handled a signal.  */
static void *
answer_after_handler (void *argument)
{
  const mach_port_t port = *(mach_port_t *)argument;
  union
  {
    mach_msg_header_t head;
    char room[2048];
  } request;
  while (mach_msg (&request.head, MACH_RCV_MSG, 0, sizeof request, port, 0, MACH_PORT_NULL)
         == MACH_MSG_SUCCESS)
    {
      if (ticks == 0)
        pthread_kill (reader, SIGCHLD);
      while (ticks == 0)
        usleep (PERIOD_US);
      if (MACH_PORT_VALID (request.head.msgh_remote_port))
        forward (&request.head, file_name_lookup ("/tmp", 0, 0));
    }
  return NULL;
}

/* The link makes the lookup need a second request.  */
static void
test_slow_open (int flags, const char *name)
{
  static mach_port_t port;
  port = silent_port ();
  int directory = openport (port, O_RDONLY);
  ticks = 0;
  reader = pthread_self ();
  symlink ("/etc/passwd", "/tmp/late");
  sigaction (SIGCHLD, &(struct sigaction){ .sa_handler = tick }, NULL);
  start_thread (answer_after_handler, &port);
  int fd = openat (directory, "late", flags, 0600);
  check (fd >= 0 && ticks == 1, name, "errno %d after %d signals", errno, ticks);
  signal (SIGCHLD, SIG_DFL);
  unlink ("/tmp/late");
  close (fd);
  close (directory);
}

/* /tmp/slow has a translator.  */
static void
test_mount_point (void)
{
  DIR *directory = opendir ("/tmp");
  struct dirent *entry;
  while ((entry = readdir (directory)) && strcmp (entry->d_name, "slow") != 0)
    ;
  check (entry && entry->d_type == DT_UNKNOWN, "readdir does not guess a translator's type", "%d",
         entry ? entry->d_type : -1);
  closedir (directory);
  mkdir ("/tmp/other", 0755);
  check (rename ("/tmp/other", "/tmp/slow") < 0 && errno == EBUSY,
         "rename does not replace a mount", "errno %d", errno);
  rmdir ("/tmp/other");
  int covered = openport (file_name_lookup ("/tmp/slow", O_NOTRANS, 0), O_RDONLY);
  alarm (2);
  check (fchdir (covered) == 0, "fchdir stays below a mount", "errno %d", errno);
  check (mkdir ("below", 0755) == 0 && access ("./below", F_OK) == 0, "... and so does \".\"",
         "errno %d", errno);
  alarm (2);
  char path[64];
  check (chdir ("below") == 0 && getcwd (path, sizeof path) && !strcmp (path, "/tmp/slow/below"),
         "... and getcwd", "errno %d", errno);
  alarm (2);
  check (access ("../below", F_OK) == 0, "... and \"..\"", "errno %d", errno);
  alarm (2);
  check (chdir ("../..") == 0 && getcwd (path, sizeof path) && !strcmp (path, "/tmp"),
         "... which leads on to the mount's parent", "errno %d, in %s", errno, path);
  unlinkat (covered, "below", AT_REMOVEDIR);
  alarm (0);
  chdir ("/");
  close (covered);
}

static void
test_empty_path (void)
{
  int fd = open ("/tmp/first", O_RDWR | O_CREAT, 0600);
  struct stat status = {};

  check (linkat (fd, "", AT_FDCWD, "/tmp/second", AT_EMPTY_PATH) == 0
             && faccessat (fd, "", R_OK, AT_EMPTY_PATH) == 0
             && fchownat (fd, "", 5, 5, AT_EMPTY_PATH) == 0
             && utimensat (fd, "", (struct timespec[]){ { 7 }, { 7 } }, AT_EMPTY_PATH) == 0
             && stat ("/tmp/second", &status) == 0 && status.st_uid == 5 && status.st_mtime == 7,
         "AT_EMPTY_PATH needs no lookup", "errno %d", errno);
  check (open ("/dev/fd/1", O_WRONLY | O_CREAT | O_EXCL, 0600) < 0 && errno == EEXIST,
         "the name of a descriptor exists already", "errno %d", errno);
  unlink ("/tmp/first");
  unlink ("/tmp/second");
  close (fd);
}

int
main (void)
{
  static const char sleeper[] = "/bin/sleep\0"
                                "1000";
  mach_port_t control;
  mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, &control);
  mach_port_insert_right (mach_task_self (), control, control, MACH_MSG_TYPE_MAKE_SEND);
  check (make_slow ("/tmp/slow", control, NULL, 0)
             && make_slow ("/tmp/asleep", MACH_PORT_NULL, sleeper, sizeof sleeper),
         "two translators that never answer", "errno %d", errno);
  test_handler ("/tmp/slow/file", "a handled signal ends a lookup");
  test_handler ("/tmp/asleep/file", "... also while the translator starts");
  test_mount_point ();
  test_empty_path ();
  test_default_action ("/tmp/slow/file");
  test_crowd ("/tmp/slow/file");
  test_periodic_signal ();
  test_signal_before_restart ();
  test_slow_open (O_RDONLY, "SIGCHLD does not end the open of a slow server's file");
  test_slow_open (O_RDONLY | O_CREAT, "... nor one that may create the file");
  return check_result ("posix-lookups");
}
