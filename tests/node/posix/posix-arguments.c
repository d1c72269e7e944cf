/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests wrong arguments of system calls: memory that is missing, flags that do not exist,
   descriptors of the wrong kind.  Also a few small calls that have no other test.  */
#define _GNU_SOURCE
#include <dirent.h>
#include <elf.h>
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <limits.h>
#include <mach.h>
#include <netinet/in.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/select.h>
#include <sys/sendfile.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include "check.h"

enum { PAGE = 4096 };
static const char name[] = "/tmp/arguments";

static void
wants (long result, int error, const char *what)
{
  check (result == -1 && errno == error, what, "%ld, %s in place of %s", result, strerror (errno),
         strerror (error));
}

static void
test_missing_memory (void)
{
  void *nowhere = (void *)-1;
  int pair[2], fd = open (name, O_RDWR | O_CREAT | O_TRUNC, 0600);
  char *page = mmap (NULL, 2 * PAGE, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  struct iovec over_the_end = { page + PAGE - 10, 100 }, good = { page, 1 };
  struct msghdr message
      = { .msg_iov = &good, .msg_iovlen = 1, .msg_name = nowhere, .msg_namelen = 16 };

  munmap (page + PAGE, PAGE);
  socketpair (AF_UNIX, SOCK_DGRAM, 0, pair);
  wants (ioctl (pair[0], FIONREAD, nowhere), EFAULT, "FIONREAD-without-memory");
  wants (syscall (SYS_sched_getaffinity, 0, 128, nowhere), EFAULT, "affinity-without-memory");
  wants (syscall (SYS_getcpu, nowhere, NULL), EFAULT, "getcpu-without-memory");
  wants (sendmsg (pair[0], &message, 0), EFAULT, "sendmsg-without-a-name");
  wants (writev (fd, &over_the_end, 1), EFAULT, "writev-over-the-end");
  write (pair[1], page, 100);
  wants (recv (pair[0], page + PAGE - 10, 100, 0), EFAULT, "recv-over-the-end");
  wants (prctl (PR_GET_NAME, nowhere), EFAULT, "prctl-without-memory");
  close (pair[0]), close (pair[1]), close (fd);
}

/* Each buffer begins in good memory, and ends in a page that is missing.  */
static void
test_half_buffers (void)
{
  enum { PAGES = 3, PARTS = PAGES * PAGE / sizeof (struct iovec), HALF = 4, WHOLE = 100 };
  char *start
      = mmap (NULL, (PAGES + 1) * PAGE, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  char *end = start + PAGES * PAGE;
  void *half = end - HALF;
  struct sockaddr_in address = { AF_INET, 0, { htonl (INADDR_LOOPBACK) } };
  struct iovec part = { start, 1 };
  struct msghdr message
      = { .msg_iov = &part, .msg_iovlen = 1, .msg_name = half, .msg_namelen = sizeof address };
  struct epoll_event event = { EPOLLOUT };
  socklen_t size = sizeof address;
  int udp = socket (AF_INET, SOCK_DGRAM, 0), epoll = epoll_create1 (0), root = open ("/", O_RDONLY);

  mprotect (end, PAGE, PROT_NONE);
  wants (syscall (SYS_getrandom, half, WHOLE, 0), EFAULT, "getrandom-into-half-a-buffer");
  wants (syscall (SYS_sched_getaffinity, 0, WHOLE, half), EFAULT, "affinity-into-half-a-buffer");
  wants (syscall (SYS_getdents64, root, half, WHOLE), EFAULT, "getdents-into-half-a-buffer");
  int descriptors = open ("/dev/fd", O_RDONLY);
  wants (syscall (SYS_getdents64, descriptors, half, WHOLE), EFAULT, "... also of /dev/fd");
  close (descriptors);
  chdir ("/servers");
  wants (syscall (SYS_getcwd, half, WHOLE), EFAULT, "getcwd-into-half-a-buffer");
  symlink (name, "/tmp/half");
  wants (readlink ("/tmp/half", half, WHOLE), EFAULT, "readlink-into-half-a-buffer");
  wants (readlink ("/proc/self/exe", half, WHOLE), EFAULT, "own-name-into-half-a-buffer");
  check (readlink ("/tmp/half", end - strlen (name), PAGE) == (long)strlen (name),
         "readlink-into-just-enough", "%s", strerror (errno));
  unlink ("/tmp/half");

  wants (readv (root, (struct iovec *)start + 1, PARTS), EFAULT, "readv-of-half-a-list");
  wants (poll ((struct pollfd *)(end - PAGE), FD_SETSIZE, 0), EFAULT, "poll-of-half-a-list");
  wants (select (FD_SETSIZE, (fd_set *)(end - sizeof (long)), NULL, NULL, &(struct timeval){}),
         EFAULT, "select-of-half-a-set");
  epoll_ctl (epoll, EPOLL_CTL_ADD, udp, &event);
  wants (epoll_wait (epoll, half, INT_MAX, 0), EFAULT, "epoll_wait-into-half-a-buffer");

  bind (udp, (struct sockaddr *)&address, size);
  wants (getsockname (udp, half, &size), EFAULT, "getsockname-into-half-a-buffer");
  wants (getsockopt (udp, SOL_SOCKET, SO_RCVTIMEO, half, &size), EFAULT,
         "getsockopt-into-half-a-buffer");
  getsockname (udp, (struct sockaddr *)&address, &size);
  memcpy (half, &address, HALF);
  wants (sendto (udp, "", 1, 0, half, size), EFAULT, "sendto-half-a-name");
  wants (sendmsg (udp, &message, 0), EFAULT, "sendmsg-to-half-a-name");
  sendto (udp, "", 1, 0, (struct sockaddr *)&address, size);
  wants (recvfrom (udp, start, 1, 0, half, &size), EFAULT, "recvfrom-into-half-a-name");

  int listener = socket (AF_INET, SOCK_STREAM, 0), client = socket (AF_INET, SOCK_STREAM, 0);
  address.sin_port = 0;
  bind (listener, (struct sockaddr *)&address, size);
  listen (listener, 1);
  getsockname (listener, (struct sockaddr *)&address, &size);
  connect (client, (struct sockaddr *)&address, size);
  wants (accept (listener, half, &size), EFAULT, "accept-into-half-a-name");
  check (read (client, start, 1) == 0, "... closes-the-connection", "%s", strerror (errno));
  close (udp), close (epoll), close (root), close (listener), close (client);
  munmap (start, (PAGES + 1) * PAGE);
}

/* Returns a buffer whose second page is the lowest free address.  So the kernel puts the next
   answer there, and the C library its next memory.  */
static char *
buffer_before_hole (void)
{
  enum { ROOM_BYTES = 64 * PAGE, TRIES = 1000 };
  vm_address_t page = 0;

  for (int i = 0; i < TRIES; i++)
    {
      vm_address_t behind;

      page = 0;
      vm_allocate (mach_task_self (), &page, PAGE, TRUE);
      behind = page + PAGE;
      if (vm_allocate (mach_task_self (), &behind, ROOM_BYTES, FALSE) == KERN_SUCCESS)
        {
          vm_deallocate (mach_task_self (), behind, ROOM_BYTES);
          break;
        }
    }
  return (char *)page;
}

static void
test_holes (void)
{
  static char data[2 * PAGE];
  int pair[2], fd = open (name, O_RDWR | O_CREAT | O_TRUNC, 0600), folder = open ("/bin", O_RDONLY);

  socketpair (AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair);
  pwrite (fd, data, sizeof data, 0);
  char *buffer = buffer_before_hole (), *end = buffer + PAGE;
  struct iovec parts[] = { { data, 1 }, { buffer, sizeof data - 1 } };
  struct msghdr message = { .msg_iov = parts, .msg_iovlen = 2 };

  wants (read (fd, buffer, sizeof data), EFAULT, "read-into-a-hole");
  check (lseek (fd, 0, SEEK_CUR) == 0, "... keeps-the-position", "it has moved");
  wants (preadv (fd, parts, 2, 0), EFAULT, "preadv-into-a-hole");
  wants (pwritev (fd, parts, 2, 0), EFAULT, "pwritev-from-a-hole");
  wants (syscall (SYS_getdents64, folder, end - 1, PAGE), EFAULT, "getdents-into-a-hole");
  wants (sendmsg (pair[0], &message, 0), EFAULT, "sendmsg-from-a-hole");
  write (pair[0], data, sizeof data);
  wants (recv (pair[1], buffer, sizeof data, 0), EFAULT, "recv-into-a-hole");
  write (pair[0], data, sizeof data);
  wants (recvmsg (pair[1], &message, 0), EFAULT, "recvmsg-into-a-hole");
  close (pair[0]), close (pair[1]), close (fd), close (folder);
}

/* Returns whether an exec gives EFAULT.  Otherwise it runs a program that fails.  */
static bool
exec_faults (char **arguments, char **environment)
{
  int status = -1;

  if (fork () == 0)
    _exit (execve ("/bin/false", arguments, environment) != -1 || errno != EFAULT);
  wait (&status);
  return status == 0;
}

/* The C library gathers arguments and environment in two new blocks.  */
static void
test_holes_at_exec (void)
{
  enum { BLOCKS = 2, BLOCK_BYTES = 1 << 20 }; /* EXEC_STRINGS_MAX_BYTES */
  vm_address_t holes[BLOCKS] = {};

  for (int i = 0; i < BLOCKS; i++)
    vm_allocate (mach_task_self (), &holes[i], BLOCK_BYTES, TRUE);
  for (int i = 0; i < BLOCKS; i++)
    vm_deallocate (mach_task_self (), holes[i], BLOCK_BYTES);
  for (int i = 0; i < BLOCKS; i++)
    {
      void *hole = (char *)holes[i] + BLOCK_BYTES / 2;
      char *good[] = { "false", NULL }, *bad[] = { "false", hole, NULL };

      check (exec_faults (bad, good) && exec_faults (good, bad), "exec-with-a-string-in-a-hole",
             "no EFAULT in hole %d", i);
      check (exec_faults (hole, good) && exec_faults (good, hole), "exec-with-a-vector-in-a-hole",
             "no EFAULT in hole %d", i);
    }
}

enum { NAMING_FD = 70 };

/* Runs after an exec.  Returns 0 if NAMING_FD still only names its file.  */
static int
use_naming_descriptor (void)
{
  return !(fcntl (NAMING_FD, F_GETFL) & O_PATH) || syscall (SYS_fchmod, NAMING_FD, 0600) != -1
         || errno != EBADF || fcntl (STDOUT_FILENO, F_GETFL) & O_PATH;
}

static void
test_inherited_path (void)
{
  int status = -1;

  if (fork () == 0)
    _exit (dup2 (open (name, O_PATH), NAMING_FD) < 0
           || execl ("/proc/self/exe", "posix-arguments", "naming", NULL));
  wait (&status);
  check (status == 0, "O_PATH-outlasts-an-exec", "status %#x", status);
}

static void
test_flags (void)
{
  struct stat status;
  struct timespec before_now = { -1, 0 };
  struct pollfd none = { -1, 0, 0 };
  int fd = open (name, O_RDWR), pipes[2];

  pipe (pipes);
  wants (fstatat (AT_FDCWD, name, &status, 0x80000), EINVAL, "fstatat-with-unknown-flags");
  wants (linkat (AT_FDCWD, name, AT_FDCWD, "/tmp/other", 1), EINVAL, "linkat-with-unknown-flags");
  wants (fchownat (AT_FDCWD, name, 0, 0, 1), EINVAL, "fchownat-with-unknown-flags");
  wants (access (name, 64), EINVAL, "access-with-an-unknown-mode");
  wants (openat (pipes[0], "file", O_RDONLY), ENOTDIR, "openat-below-a-pipe");
  wants (flock (fd, LOCK_SH | LOCK_EX), EINVAL, "flock-of-two-kinds");
  wants (ppoll (&none, 1, &before_now, NULL), EINVAL, "ppoll-for-a-negative-time");
  wants (setitimer (ITIMER_REAL, &(struct itimerval){ .it_value.tv_usec = 1L << 61 }, NULL), EINVAL,
         "setitimer-with-too-many-microseconds");
  wants (sendfile (pipes[0], fd, &(off_t){ 1L << 30 }, 1), EBADF,
         "sendfile-of-nothing-to-a-reader");
  wants (prctl (12345), EINVAL, "prctl-with-an-unknown-option");
  wants (syscall (SYS_tkill, -1, 0), EINVAL, "tkill-of-a-negative-id");
  wants (signalfd (-2, &(sigset_t){ 0 }, 0), EBADF, "signalfd-of-a-negative-descriptor");
  close (fd), close (pipes[0]), close (pipes[1]);
}

static void
test_memory (void)
{
  char *at = mmap (NULL, 4 * PAGE, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  unsigned char resident[4] = {};
  int fd = open (name, O_RDWR);

  wants ((long)mmap (at + 1, PAGE, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0),
         EINVAL, "fixed-mapping-inside-a-page");
  wants ((long)mmap (at, PAGE, PROT_READ, MAP_PRIVATE | MAP_FIXED_NOREPLACE, fd, 0), EEXIST,
         "fixed-mapping-over-another");
  check (mincore (at, 4 * PAGE, resident) == 0 && resident[3] & 1, "mincore", "%s",
         strerror (errno));
  munmap (at + PAGE, PAGE);
  wants (mincore (at, 4 * PAGE, resident), ENOMEM, "mincore-of-a-hole");
  wants (madvise (at + PAGE, PAGE, MADV_DONTNEED), ENOMEM, "madvise-of-a-hole");
  wants ((long)mremap (at + PAGE, PAGE, 9 * PAGE, MREMAP_MAYMOVE), EFAULT, "mremap-of-a-hole");
  close (fd);
}

static void
test_lengths (void)
{
  struct stat status = {};
  char text[16] = "";
  int fd = open (name, O_RDWR | O_TRUNC), copy = open ("/tmp/copy", O_RDWR | O_CREAT, 0600);
  off_t from = 2;

  check (posix_fallocate (fd, 1000, 100000) == 0 && fstat (fd, &status) == 0
             && status.st_size == 101000,
         "posix_fallocate", "%ld bytes", (long)status.st_size);
  check (posix_fadvise (fd, 0, 0, POSIX_FADV_SEQUENTIAL) == 0
             && posix_fadvise (fd, 0, 0, 99) == EINVAL,
         "posix_fadvise", "%s", strerror (errno));
  pwrite (fd, "contents", 8, 0);
  check (sendfile (copy, fd, &from, 3) == 3 && from == 5 && pread (copy, text, 16, 0) == 3
             && !strcmp (text, "nte"),
         "sendfile", "%s, %ld", text, (long)from);
  check (syncfs (fd) == 0, "syncfs", "%s", strerror (errno));
  close (fd), close (copy);
  unlink ("/tmp/copy");
}

/* Paths that name a descriptor of the process.  */
static void
test_descriptors (void)
{
  char path[32], text[16] = "";
  struct stat status;
  int fd = open (name, O_RDWR), again;

  snprintf (path, sizeof path, "/dev/fd/%d", fd);
  again = open (path, O_RDONLY);
  check (again >= 0 && read (again, text, 8) == 8 && !strcmp (text, "contents"), "/dev/fd", "%s",
         strerror (errno));
  check (fchmodat (AT_FDCWD, name, 0640, AT_SYMLINK_NOFOLLOW) == 0 && stat (name, &status) == 0
             && (status.st_mode & 0777) == 0640,
         "fchmodat-without-following", "%s", strerror (errno));
  close (fd), close (again);
}

static void
test_identity (void)
{
  struct rlimit limit, lower;
  char thread_name[16] = "";
  gid_t groups[4] = { 1 };

  check (getgroups (4, groups) == 1 && groups[0] == 0, "getgroups", "%u", groups[0]);
  check (getgroups (-1, NULL) < 0 && errno == EINVAL, "... of a negative number", "errno %d",
         errno);
  check (getgroups (1, NULL) < 0 && errno == EFAULT, "... without memory", "errno %d", errno);
  getrlimit (RLIMIT_NOFILE, &limit);
  lower = (struct rlimit){ 64, 64 };
  check (setrlimit (RLIMIT_NOFILE, &lower) == 0 && setrlimit (RLIMIT_NOFILE, &limit) == 0,
         "root-raises-a-limit-again", "%s", strerror (errno));
  prctl (PR_SET_NAME, "worker");
  check (prctl (PR_GET_NAME, thread_name) == 0 && !strcmp (thread_name, "worker"), "thread-name",
         "%s", thread_name);
}

/* Closes the descriptors from FIRST on that FOLDER lists.  Returns their number, or -1.  */
static int
close_listed (const char *folder, int first)
{
  DIR *listing = opendir (folder);
  const struct dirent *entry;
  struct stat status;
  int count = 0;

  if (!listing)
    return -1;
  while ((entry = readdir (listing)))
    if (atoi (entry->d_name) >= first && fstatat (dirfd (listing), entry->d_name, &status, 0) == 0)
      count += close (atoi (entry->d_name)) == 0;
  closedir (listing);
  return count;
}

static void
test_listed_descriptors (void)
{
  enum { FIRST = 500, COUNT = 200 }; /* readdir needs several calls for them */

  for (char **folder = (char *[]){ "/dev/fd", "/proc/self/fd/", NULL }; *folder; folder++)
    {
      for (int i = 0; i < COUNT; i++)
        dup2 (STDERR_FILENO, FIRST + 2 * i);
      int count = close_listed (*folder, FIRST);
      check (count == COUNT && close_listed (*folder, FIRST) == 0, "descriptors-are-listed",
             "%s has %d", *folder, count);
    }
}

static void
test_below_descriptors (void)
{
  int folder = open ("/tmp", O_PATH), file = open (name, O_RDONLY);

  dup2 (folder, 40), dup2 (file, 41);
  check (mkdir ("/dev/fd/40/below", 0700) == 0 && symlink ("/dev/fd/40", "/tmp/below/link") == 0
             && rename ("/proc/self/fd/40/below", "/dev/fd/40/moved") == 0
             && access ("/tmp/moved/link/moved", F_OK) == 0
             && readlink ("/dev/fd/40/moved/link", (char[16]){ 0 }, 16) == 10,
         "a-path-goes-on-below-a-descriptor", "%s", strerror (errno));
  check (access ("/dev/fd/41/", F_OK) < 0 && errno == ENOTDIR && mkdir ("/dev/fd/41/x", 0) < 0
             && errno == ENOTDIR && access ("/dev/fd/42/tmp", F_OK) < 0 && errno == ENOENT,
         "... of-a-directory-only", "%s", strerror (errno));
  unlink ("/tmp/moved/link");
  rmdir ("/tmp/moved");
  close (folder), close (file), close (40), close (41);
}

static void
test_memory_file (void)
{
  int fd = memfd_create ("test", MFD_CLOEXEC);
  char *shared = ftruncate (fd, 2) ? NULL : mmap (0, 2, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  char byte = 0;
  struct iovec part = { &byte, 1 };
  struct stat status;

  if (shared)
    *shared = 'a';
  check (fstat (fd, &status) == 0 && status.st_nlink == 0 && fcntl (fd, F_GETFD) == FD_CLOEXEC
             && pread (fd, &byte, 1, 0) == 1 && byte == 'a',
         "memfd_create", "%s", strerror (errno));
  check (memfd_create ("test", 1 << 20) < 0 && errno == EINVAL, "... checks-its-flags", "%s",
         strerror (errno));
  check (pwritev2 (fd, &part, 1, 1, RWF_DSYNC) == 1 && shared[1] == 'a'
             && preadv2 (fd, &part, 1, -1, RWF_HIPRI) == 1 && lseek (fd, 0, SEEK_CUR) == 1,
         "pwritev2-and-preadv2", "%s", strerror (errno));
  check (preadv2 (fd, &part, 1, 0, 1 << 20) < 0 && errno == EOPNOTSUPP, "... check-their-flags",
         "%s", strerror (errno));
  munmap (shared, 2);
  close (fd);
}

static volatile bool is_flagged;

static void
set_nt_flag (int number, siginfo_t *info, void *context)
{
  ((ucontext_t *)context)->uc_mcontext.gregs[REG_EFL] |= 0x4000;
  is_flagged = true;
}

/* Each of these would make the kernel panic.  */
static void
test_fatal_values (void)
{
  enum { FATAL_BYTES = 512 << 20 };
  const uint64_t entry = 1ul << 62;
  int fd = socket (AF_INET, SOCK_DGRAM, 0);
  char *value = mmap (NULL, FATAL_BYTES, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

  munmap (value + 4096, FATAL_BYTES - 4096);
  check (setsockopt (fd, SOL_SOCKET, SO_REUSEADDR, value, FATAL_BYTES) == 0,
         "only-the-beginning-of-a-long-option-is-sent", "%m");
  check (setsockopt (fd, SOL_SOCKET, SO_REUSEADDR, value + 4095, FATAL_BYTES) < 0
             && errno == EFAULT,
         "... and that must exist", "%m");
  close (fd);

  sigaction (SIGALRM, &(struct sigaction){ .sa_sigaction = set_nt_flag, .sa_flags = SA_SIGINFO },
             NULL);
  ualarm (20000, 0);
  while (!is_flagged)
    continue;
  check (usleep (20000) == 0, "a-handler-cannot-set-the-nt-flag", "%m");

  system ("cp /tests/posix-arguments /tmp/far-entry");
  fd = open ("/tmp/far-entry", O_WRONLY);
  pwrite (fd, &entry, sizeof entry, offsetof (Elf64_Ehdr, e_entry));
  close (fd);
  check (execl ("/tmp/far-entry", "far-entry", NULL) < 0 && errno == ENOEXEC,
         "a-program-begins-inside-its-address-space", "%m");
  unlink ("/tmp/far-entry");
}

int
main (int argc, char **argv)
{
  if (argc > 1)
    return use_naming_descriptor ();
  test_missing_memory ();
  test_half_buffers ();
  test_holes ();
  test_holes_at_exec ();
  test_inherited_path ();
  test_flags ();
  test_memory ();
  test_lengths ();
  test_memory_file ();
  test_descriptors ();
  test_listed_descriptors ();
  test_below_descriptors ();
  test_fatal_values ();
  test_identity ();
  unlink (name);
  return check_result ("posix-arguments");
}
