/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests resource limits.  With an argument this program checks that exec has handed them on.  */
#include <address_space.h>
#include <errno.h>
#include <fcntl.h>
#include <mqueue.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/select.h>
#include <sys/sem.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <sys/un.h>
#include <sys/utsname.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include "check.h"

enum { DESCRIPTORS = 20, FILE_BYTES = 1000, MEMORY_BYTES = 64 << 20 };

static volatile int signals;

static void
count_signal (int signal)
{
  signals++;
}

/* Runs FAULT in a process of its own.  FAULT returns 0 if all is well.  */
static void
in_child (const char *name, int (*fault) (void))
{
  int status = 0;

  if (fork () == 0)
    _exit (fault ());
  wait (&status);
  check (status == 0, name, "status %#x", status);
}

static int
set (int which, rlim_t soft, rlim_t hard)
{
  return setrlimit (which, &(struct rlimit){ soft, hard });
}

static int
descriptors (void)
{
  int high = dup2 (1, DESCRIPTORS + 1);

  if (set (RLIMIT_NOFILE, DESCRIPTORS, DESCRIPTORS) || dup2 (high, high) != DESCRIPTORS + 1)
    return 1;
  if (dup2 (1, DESCRIPTORS) != -1 || errno != EBADF || dup2 (1, DESCRIPTORS - 1) < 0)
    return 2;
  while (dup (1) >= 0)
    ;
  return errno == EMFILE ? 0 : 3;
}

/* The limit binds the length of poll's array.  select takes all open descriptors.  */
static int
polled_descriptors (void)
{
  struct pollfd fds[DESCRIPTORS + 1] = {};
  const struct timespec no_wait = {};
  fd_set writable;
  int faults = 0;

  FD_ZERO (&writable);
  for (int i = 0; i <= DESCRIPTORS; i++)
    {
      fds[i].fd = open ("/dev/null", O_WRONLY);
      FD_SET (fds[i].fd, &writable);
    }
  set (RLIMIT_NOFILE, DESCRIPTORS, DESCRIPTORS);
  faults |= poll (fds, DESCRIPTORS, 0) != 0 || ppoll (fds, DESCRIPTORS, &no_wait, NULL) != 0;
  faults |= (poll (fds, DESCRIPTORS + 1, 0) != -1 || errno != EINVAL) << 1;
  faults |= (ppoll (fds, DESCRIPTORS + 1, &no_wait, NULL) != -1 || errno != EINVAL) << 2;
  return faults | (select (FD_SETSIZE, NULL, &writable, NULL, NULL) <= 0) << 3;
}

/* A call that fails with EMFILE leaves the file and the connection as they were.  */
static int
no_descriptor (void)
{
  struct sockaddr_un name = { AF_UNIX, "/tmp/limited-socket" };
  int file = creat ("/tmp/limited", 0600), listener = socket (AF_UNIX, SOCK_STREAM, 0);
  int client = socket (AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0), faults = 0;
  struct utsname before, after;

  uname (&before);
  write (file, "x", 1);
  bind (listener, (struct sockaddr *)&name, sizeof name);
  listen (listener, 1);
  fcntl (listener, F_SETFL, O_NONBLOCK);
  connect (client, (struct sockaddr *)&name, sizeof name);
  unlink (name.sun_path);
  descriptors ();
  faults |= creat ("/tmp/limited", 0600) != -1 || errno != EMFILE || lseek (file, 0, SEEK_END) != 1;
  unlink ("/tmp/limited");
  faults |= (creat ("/tmp/limited", 0600) != -1 || unlink ("/tmp/limited") == 0) << 1;
  faults |= (accept (listener, NULL, NULL) != -1 || errno != EMFILE) << 2;
  faults |= (uname (&after) != 0 || strcmp (before.nodename, after.nodename) != 0) << 4;
  close (file);
  return faults | (accept (listener, NULL, NULL) != file) << 3;
}

static const struct sockaddr_un meeting = { AF_UNIX, "/tmp/limited-meeting" };

/* Waits in accept, or without a LISTENER in open.  */
static void *
await_partner (void *listener)
{
  return (void *)(long)(listener ? accept (*(int *)listener, NULL, NULL)
                                 : open (meeting.sun_path, O_RDONLY));
}

/* Another thread waits for its partner, while this one takes all descriptors that it can get.  */
static int
reserved (int *listener, int client)
{
  enum { ASLEEP_US = 300000, LAST = DESCRIPTORS - 2 };
  pthread_t thread;
  void *result;
  int status = -1;

  pthread_create (&thread, NULL, await_partner, listener);
  usleep (ASLEEP_US);
  int faults = descriptors () != 0;
  faults |= (dup2 (1, LAST) != -1 || errno != EMFILE) << 1;
  if (fork () == 0) /* the child has no thread that waits */
    _exit (listener ? dup (1) < 0 || connect (client, (struct sockaddr *)&meeting, sizeof meeting)
                    : close (0) || dup (1) < 0 || open (meeting.sun_path, O_WRONLY) < 0);
  wait (&status);
  if (status == 0)
    pthread_join (thread, &result);
  unlink (meeting.sun_path);
  return faults | (status != 0 || (long)result != LAST) << 2;
}

static int
open_reserves (void)
{
  return mkfifo (meeting.sun_path, 0600) ? 8 : reserved (NULL, -1);
}

static int
accept_reserves (void)
{
  int listener = socket (AF_UNIX, SOCK_STREAM, 0);

  if (bind (listener, (struct sockaddr *)&meeting, sizeof meeting) || listen (listener, 1))
    return 8;
  return reserved (&listener, socket (AF_UNIX, SOCK_STREAM, 0));
}

static int
file_size (void)
{
  static char bytes[FILE_BYTES + 100];
  int fd = open ("/tmp/limited", O_RDWR | O_CREAT | O_TRUNC, 0600);

  unlink ("/tmp/limited");
  signal (SIGXFSZ, count_signal);
  if (set (RLIMIT_FSIZE, FILE_BYTES, FILE_BYTES))
    return 1;
  if (write (fd, bytes, sizeof bytes) != FILE_BYTES || signals != 0)
    return 2;
  if (write (fd, "x", 1) != -1 || errno != EFBIG || signals != 1)
    return 3;
  if (ftruncate (fd, FILE_BYTES + 1) != -1 || errno != EFBIG || signals != 2)
    return 4;
  if (pwrite (open ("/dev/null", O_WRONLY), "x", 1, FILE_BYTES) != 1)
    return 6;
  return write (1, "", 0) == 0 && pwrite (fd, "x", 1, 0) == 1 ? 0 : 5;
}

/* The first part of a long write ends just at the limit.  */
static int
long_file_size (void)
{
  static char bytes[2 << 20];
  const struct iovec parts[] = { { bytes, sizeof bytes }, { bytes, 100 } };
  int fd = fileno (tmpfile ());

  signal (SIGXFSZ, count_signal);
  if (set (RLIMIT_FSIZE, sizeof bytes, sizeof bytes))
    return 1;
  if (writev (fd, parts, 2) != sizeof bytes || signals != 0)
    return 2;
  if (ftruncate (fd, 0) != 0 || posix_fallocate (fd, 0, sizeof bytes + 1) != EFBIG || signals != 1)
    return 3;
  return lseek (fd, 0, SEEK_END) == 0 ? 0 : 4;
}

static bool
can_allocate (size_t bytes)
{
  void *volatile block = malloc (bytes); /* the compiler would leave out an unused malloc */

  return block != NULL;
}

static int
memory (void)
{
  if (set (RLIMIT_AS, MEMORY_BYTES, MEMORY_BYTES))
    return 1;
  if (mmap (NULL, 2 * MEMORY_BYTES, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0) != MAP_FAILED)
    return 2;
  return errno == ENOMEM && !can_allocate (2 * MEMORY_BYTES) && can_allocate (100000) ? 0 : 3;
}

/* Returns how many mappings of BYTES fit, but stops at twice the limit.  */
static size_t
count_mappings (size_t bytes, int flags, int fd)
{
  size_t count = 0;

  while (count < 2 * ADDRESS_SPACE_BYTES_MAX / bytes
         && mmap (NULL, bytes, PROT_READ, flags, fd, 0) != MAP_FAILED)
    count++;
  return count;
}

static int
address_space (void)
{
  const size_t large = ADDRESS_SPACE_BYTES_MAX / 4, small = 64 << 20;

  if (count_mappings (large, MAP_SHARED, fileno (tmpfile ())) != 3 || errno != ENOMEM)
    return 1;
  size_t bytes = count_mappings (small, MAP_PRIVATE | MAP_ANONYMOUS, -1) * small;
  return bytes > large / 2 && bytes < large && errno == ENOMEM ? 0 : 2;
}

static int
shrinking (void)
{
  int fd = fileno (tmpfile ());

  return ftruncate (fd, 3 * FILE_BYTES) || set (RLIMIT_FSIZE, FILE_BYTES, FILE_BYTES)
         || ftruncate (fd, 2 * FILE_BYTES);
}

/* The C library keeps these objects in files.  */
static int
hidden_files (void)
{
  int id;

  if (set (RLIMIT_FSIZE, 0, 0) || mq_open ("/limited", O_RDWR | O_CREAT, 0600, NULL) < 0
      || mq_unlink ("/limited"))
    return 1;
  if (set (RLIMIT_NOFILE, 0, 0) || (id = semget (IPC_PRIVATE, 1, 0600)) < 0)
    return 2;
  return semop (id, &(struct sembuf){ .sem_op = 1 }, 1) || semctl (id, 0, IPC_RMID) ? 3 : 0;
}

static int
reserved_memory (void)
{
  const int flags = MAP_PRIVATE | MAP_ANONYMOUS, writable = PROT_READ | PROT_WRITE;
  char *at;

  if (set (RLIMIT_AS, 3 * MEMORY_BYTES, RLIM_INFINITY)
      || set (RLIMIT_DATA, MEMORY_BYTES, RLIM_INFINITY)
      || (at = mmap (NULL, 2 * MEMORY_BYTES, PROT_NONE, flags, -1, 0)) == MAP_FAILED)
    return 1;
  if (mmap (at, 2 * MEMORY_BYTES, PROT_READ, flags | MAP_FIXED, -1, 0) != at
      || mprotect (at, MEMORY_BYTES / 2, writable))
    return 2;
  return mprotect (at, 2 * MEMORY_BYTES, writable) == -1 && errno == ENOMEM ? 0 : 3;
}

static int
processes (void)
{
  if (set (RLIMIT_NPROC, 1, 1))
    return 1;
  return fork () == -1 && errno == EAGAIN ? 0 : 2;
}

static int
processor_time (void)
{
  int status = 0;
  pid_t pid = fork ();

  if (pid == 0)
    {
      signal (SIGXCPU, count_signal);
      if (set (RLIMIT_CPU, 1, 2))
        _exit (1);
      while (signals == 0)
        ;
      signal (SIGXCPU, SIG_IGN);
      for (;;)
        ;
    }
  waitpid (pid, &status, 0);
  return WIFSIGNALED (status) && WTERMSIG (status) == SIGKILL ? 0 : 1;
}

static int
processor_time_after_vfork (void)
{
  int status = 0;

  signal (SIGXCPU, SIG_IGN);
  alarm (0); /* with a timer, vfork is a fork */
  if (vfork () == 0)
    {
      set (RLIMIT_CPU, 1, 1);
      alarm (20);
      for (;;)
        ;
    }
  wait (&status);
  if (!WIFSIGNALED (status) || WTERMSIG (status) != SIGKILL)
    return 1;
  /* That second now counts for us, but not for the next child.  */
  if (vfork () == 0)
    _exit (set (RLIMIT_CPU, 1, 1) || usleep (300000));
  wait (&status);
  return status == 0 ? 0 : 2;
}

/* A new limit counts at once, although an earlier one has put the next SIGXCPU further off.  */
static int
lowered_processor_time (void)
{
  signal (SIGXCPU, count_signal);
  for (int round = 1; round <= 2; round++)
    {
      if (set (RLIMIT_CPU, 0, RLIM_INFINITY))
        return 1;
      for (int looks = 0; signals < round && looks < 1000; looks++)
        usleep (10000);
    }
  return signals == 2 ? 0 : 2;
}

/* Each limit can be lowered and raised again, also those that nothing enforces.  */
static int
kept (void)
{
  struct rlimit before, now;

  for (int which = 0; which < RLIM_NLIMITS; which++)
    if (getrlimit (which, &before) || set (which, before.rlim_max > 0, before.rlim_max)
        || getrlimit (which, &now) || now.rlim_cur != (before.rlim_max > 0)
        || now.rlim_max != before.rlim_max || setrlimit (which, &before))
      return 1 + which;
  return 0;
}

static int
handed_on (void)
{
  if (set (RLIMIT_NOFILE, DESCRIPTORS, DESCRIPTORS + 1) || set (RLIMIT_STACK, 1 << 20, 2 << 20))
    return 1;
  if (fork () == 0)
    execl ("/tests/posix-limits", "posix-limits", "child", NULL);
  int status = 0;
  wait (&status);
  return status != 0;
}

/* Touches the stack MEGABYTES below the caller.  */
static int
use_stack (int megabytes)
{
  volatile char bytes[megabytes << 20];

  bytes[0] = 0;
  return bytes[0];
}

/* Returns the status of a process that uses MEGABYTES of a stack with LIMIT bytes.  */
static int
status_with_stack (rlim_t limit, const char *megabytes, bool executes)
{
  int status = -1;

  if (fork () == 0)
    {
      if (set (RLIMIT_STACK, limit, limit))
        _exit (1);
      if (executes)
        _exit (execl ("/tests/posix-limits", "posix-limits", "stack", megabytes, NULL));
      _exit (use_stack (atoi (megabytes)));
    }
  wait (&status);
  return status;
}

static int
stack_size (void)
{
  for (int executes = 0; executes < 2; executes++)
    if (status_with_stack (32 << 20, "20", executes) != 0
        || WTERMSIG (status_with_stack (1 << 20, "4", executes)) != SIGSEGV)
      return 1 + executes;
  return set (RLIMIT_STACK, RLIM_INFINITY, RLIM_INFINITY) == -1 && errno == EPERM ? 0 : 3;
}

static int
pending_signals (void)
{
  sigset_t all;
  int count = 0;

  sigfillset (&all);
  sigprocmask (SIG_BLOCK, &all, NULL);
  set (RLIMIT_SIGPENDING, 3, 3);
  while (count < 10 && sigqueue (getpid (), SIGRTMIN, (union sigval){}) == 0)
    count++;
  return count != 3 || errno != EAGAIN;
}

/* Each timer has room for a pending signal.  */
static int
timers (void)
{
  timer_t timer;
  int count = 0;

  set (RLIMIT_SIGPENDING, 3, 3);
  while (count < 10 && timer_create (CLOCK_MONOTONIC, NULL, &timer) == 0)
    count++;
  return count != 3 || errno != EAGAIN;
}

static int
queue_size (void)
{
  set (RLIMIT_MSGQUEUE, 100, 100);
  return mq_open ("/too-long", O_RDWR | O_CREAT, 0600, NULL) != -1 || errno != EMFILE;
}

int
main (int argc, char **argv)
{
  struct rlimit files = {}, stack = {};

  alarm (60);
  if (argc > 2)
    return use_stack (atoi (argv[2]));
  if (argc > 1)
    return getrlimit (RLIMIT_NOFILE, &files) || files.rlim_cur != DESCRIPTORS
           || files.rlim_max != DESCRIPTORS + 1 || getrlimit (RLIMIT_STACK, &stack)
           || stack.rlim_cur != 1 << 20 || stack.rlim_max != 2 << 20;
  in_child ("descriptors", descriptors);
  in_child ("polled-descriptors", polled_descriptors);
  in_child ("no-descriptor-is-free", no_descriptor);
  in_child ("open-reserves-a-descriptor", open_reserves);
  in_child ("accept-reserves-a-descriptor", accept_reserves);
  in_child ("file-size", file_size);
  in_child ("long-file-size", long_file_size);
  in_child ("memory", memory);
  in_child ("address-space", address_space);
  in_child ("a-long-file-may-shrink", shrinking);
  in_child ("the-library's-files-are-free", hidden_files);
  in_child ("reserved-memory-is-no-data", reserved_memory);
  in_child ("processes", processes);
  in_child ("processor-time", processor_time);
  in_child ("processor-time-after-vfork", processor_time_after_vfork);
  in_child ("lowered-processor-time", lowered_processor_time);
  in_child ("stack-size", stack_size);
  in_child ("pending-signals", pending_signals);
  in_child ("timers", timers);
  in_child ("queue-size", queue_size);
  in_child ("kept", kept);
  in_child ("handed-on-by-exec", handed_on);
  check (set (RLIMIT_NOFILE, 2, 1) == -1 && errno == EINVAL, "soft-above-hard", "errno %d", errno);
  return check_result ("posix-limits");
}
