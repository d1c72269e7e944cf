/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests path names that are long, end with slashes, name descriptors, or lie in a new root.  */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <semaphore.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include "check.h"
#include "error_of.h"
#include "names.h"

enum { LOOPS = 50 };

static const char directory[] = "/tmp/posix-paths";

struct trial
{
  const char *name;
  int got, wanted;
};

static void
check_all (const struct trial *trials, size_t count)
{
  for (size_t i = 0; i < count; i++)
    check (trials[i].got == trials[i].wanted, trials[i].name, "error %d, wanted %d", trials[i].got,
           trials[i].wanted);
}
/* "file" is a file, "folder" is a directory, "link" is a link to it, and "nothing" does not
   exist.  */
static void
test_slashes (void)
{
  struct stat status;
  mkdir ("folder", 0755);
  symlink ("folder", "link");
  error_of_open ("file", O_CREAT | O_WRONLY);
  struct trial trials[] = {
    { "rename-to-missing/", error_of (rename ("file", "nothing/")), ENOTDIR },
    { "rename-file/", error_of (rename ("file/", "nothing")), ENOTDIR },
    { "rename-link/", error_of (rename ("link/", "nothing")), ENOTDIR },
    { "rename-dot", error_of (rename ("folder/.", "nothing")), EBUSY },
    { "rename-to-dot-dot", error_of (rename ("folder", "folder/..")), EBUSY },
    { "link-to-missing/", error_of (link ("file", "nothing/")), ENOENT },
    { "link-to-folder/", error_of (link ("file", "folder/")), EEXIST },
    { "link-file/", error_of (link ("file/", "nothing")), ENOTDIR },
    { "symlink-missing/", error_of (symlink ("file", "nothing/")), ENOENT },
    { "symlink-file/", error_of (symlink ("file", "file/")), EEXIST },
    { "symlink-root", error_of (symlink ("file", "/")), EEXIST },
    { "mkfifo-missing/", error_of (mkfifo ("nothing/", 0600)), ENOENT },
    { "mkdir-file/", error_of (mkdir ("file/", 0700)), EEXIST },
    { "mkdir-root", error_of (mkdir ("/", 0700)), EEXIST },
    { "mkdir-dot-dot", error_of (mkdir ("folder/..", 0700)), EEXIST },
    { "unlink-file/", error_of (unlink ("file/")), ENOTDIR },
    { "unlink-link/", error_of (unlink ("link/")), ENOTDIR },
    { "unlink-folder/", error_of (unlink ("folder/")), EISDIR },
    { "unlink-missing/", error_of (unlink ("nothing/")), ENOENT },
    { "rmdir-file/", error_of (rmdir ("file/")), ENOTDIR },
    { "rmdir-link/", error_of (rmdir ("link/")), ENOTDIR },
    { "rmdir-dot", error_of (rmdir ("folder/.")), EINVAL },
    { "rmdir-dot-dot", error_of (rmdir ("folder/..")), ENOTEMPTY },
    { "rmdir-root", error_of (rmdir ("/")), EBUSY },
    { "stat-file/", error_of (stat ("file/", &status)), ENOTDIR },
    { "truncate-file/", error_of (truncate ("file/", 0)), ENOTDIR },
    { "chdir-file/", error_of (chdir ("file/")), ENOTDIR },
    { "open-file/", error_of_open ("file/", O_RDONLY), ENOTDIR },
    { "open-folder/", error_of_open ("folder/", O_RDONLY), 0 },
    { "create-missing/", error_of_open ("nothing/", O_CREAT | O_WRONLY), EISDIR },
    { "create-folder", error_of_open ("folder", O_CREAT | O_RDONLY), EISDIR },
    { "mkdir-missing/", error_of (mkdir ("new/", 0700)), 0 },
    { "rename-folder/", error_of (rename ("new//", "newer///")), 0 },
    { "rmdir-folder/", error_of (rmdir ("newer//")), 0 },
  };
  check_all (trials, sizeof trials / sizeof *trials);
  check (lstat ("link/", &status) == 0 && S_ISDIR (status.st_mode), "lstat-link/", "0%o",
         status.st_mode);
  check (access ("file", F_OK) == 0 && access ("folder", F_OK) == 0, "all-is-still-there",
         "errno %d", errno);
}

/* Makes a tree of directories with the longest names, until paths have nearly the greatest
   length.  */
static void
test_long_paths (void)
{
  char name[NAME_MAX + 2] = "", path[PATH_MAX + 2] = "", here[PATH_MAX], link[PATH_MAX];
  size_t used = 0;
  int levels = 0, error = 0;
  memset (name, 'n', NAME_MAX);
  strcpy (path, directory);
  used = strlen (path);
  for (; !error && used + 1 + NAME_MAX < PATH_MAX - 8; levels++)
    {
      path[used++] = '/';
      strcpy (path + used, name);
      used += NAME_MAX;
      error = error_of (mkdir (path, 0700));
    }
  check (!error && levels == 15, "mkdir-of-long-paths", "error %d at level %d", error, levels);
  check (chdir (path) == 0 && getcwd (here, sizeof here) && !strcmp (here, path),
         "getcwd-of-a-long-path", "errno %d", errno);
  check (mkdir (name, 0700) == 0 && chdir (name) == 0 && !getcwd (here, sizeof here)
             && errno == ENAMETOOLONG && chdir ("..") == 0 && rmdir (name) == 0,
         "getcwd-of-a-too-long-path", "errno %d", errno);
  chdir (directory);
  memset (path + used, '/', PATH_MAX - used); /* "x" is its last byte, and fits */
  strcpy (path + PATH_MAX - 2, "x");
  check (error_of_open (path, O_CREAT | O_WRONLY) == 0, "longest-path", "errno %d", errno);
  check (symlink (path, "long") == 0 && readlink ("long", link, sizeof link) == PATH_MAX - 1
             && !memcmp (link, path, PATH_MAX - 1),
         "longest-target", "errno %d", errno);
  check (realpath (path, here) && strlen (here) == used + 2, "realpath", "errno %d", errno);
  check (unlink (path) == 0, "unlink-of-the-longest-path", "errno %d", errno);
  path[PATH_MAX - 2] = '/';
  strcpy (path + PATH_MAX - 1, "x");
  check (error_of_open (path, O_CREAT | O_WRONLY) == ENAMETOOLONG && errno == ENAMETOOLONG
             && error_of (symlink (path, "longer")) == ENAMETOOLONG,
         "too-long-path", "errno %d", errno);
  memset (path, 'n', PATH_MAX - 1);
  path[PATH_MAX - 1] = '\0';
  check (error_of_open (path, O_RDONLY) == ENAMETOOLONG, "too-long-name", "errno %d", errno);
  check (system ("rm -r n*") == 0, "rm-of-a-deep-tree", "it fails");
}

static void
on_alarm (int number)
{
}

/* Another process wakes BUSY all the time, which must not hide a signal from a wait.  */
static void
check_interrupted_wait (sem_t *busy)
{
  enum { FUTEX_WAKE = 1, ALARM_US = 100000 };
  sem_t *empty = sem_open ("/posix-paths-empty", O_CREAT, 0600, 0);
  struct timespec until;
  pid_t waker = fork ();

  while (waker == 0)
    syscall (SYS_futex, busy, FUTEX_WAKE, 1);
  sigaction (SIGALRM, &(struct sigaction){ .sa_handler = on_alarm }, NULL);
  clock_gettime (CLOCK_REALTIME, &until);
  until.tv_sec += 5;
  ualarm (ALARM_US, ALARM_US);
  int result = sem_timedwait (empty, &until);
  check (result < 0 && errno == EINTR, "sem_wait-interrupted", "errno %d", errno);
  ualarm (0, 0);
  kill (waker, SIGKILL);
  waitpid (waker, NULL, 0);
  sem_close (empty);
  sem_unlink ("/posix-paths-empty");
}

static void
test_shared_memory_names (void)
{
  int fd = shm_open ("/posix-paths", O_CREAT | O_EXCL | O_RDWR, 0600), value = 0;
  check (fd >= 0 && ftruncate (fd, 4096) == 0 && shm_unlink ("/posix-paths") == 0, "shm_open",
         "errno %d", errno);
  close (fd);
  sem_t *one = sem_open ("/posix-paths", O_CREAT | O_EXCL, 0600, 3),
        *other = sem_open ("/posix-paths", 0);
  check (one != SEM_FAILED && one == other && sem_wait (one) == 0
             && sem_getvalue (other, &value) == 0 && value == 2,
         "sem_open", "errno %d, value %d", errno, value);
  check_interrupted_wait (one);
  check (sem_close (one) == 0 && sem_close (other) == 0 && sem_unlink ("/posix-paths") == 0,
         "sem_unlink", "errno %d", errno);
}

static void
once (void)
{
  struct stat status;
  rename ("file", "nothing/");
  rename ("folder/", "folders/");
  rename ("folders/", "folder/");
  unlink ("file/");
  unlink ("nothing/x");
  link ("file", "folder/");
  link ("file", "/");
  mkdir ("/", 0700);
  stat ("file/x", &status);
}

static long
exchange (const char *one, const char *other)
{
  return syscall (SYS_renameat2, AT_FDCWD, one, AT_FDCWD, other, 2 /* RENAME_EXCHANGE */);
}

static void
test_exchange (void)
{
  struct stat status;
  mkdir ("one", 0755);
  error_of_open ("other", O_CREAT | O_WRONLY);
  check (exchange ("one", "other") == 0 && stat ("one", &status) == 0 && S_ISREG (status.st_mode),
         "RENAME_EXCHANGE", "errno %d", errno);
  check (exchange ("other", "one/") == -1 && errno == ENOTDIR && exchange ("one", "other/") == 0
             && rmdir ("one") == 0,
         "... takes a slash only behind a directory", "errno %d", errno);
}

static void
test_path_only (void)
{
  char byte;
  struct stat status;
  error_of_open ("plain", O_CREAT | O_WRONLY);
  int fd = open ("folder", O_PATH), file = openat (fd, "../plain", O_PATH);
  struct trial trials[] = {
    { "O_PATH-read", error_of (read (file, &byte, 1)), EBADF },
    { "O_PATH-write", error_of (write (file, "x", 1)), EBADF },
    { "O_PATH-fchmod", error_of (syscall (SYS_fchmod, file, 0600)), EBADF },
    { "O_PATH-fchown", error_of (syscall (SYS_fchown, file, 0, 0)), EBADF },
    { "O_PATH-ftruncate", error_of (ftruncate (file, 0)), EBADF },
    { "O_PATH-fstat", error_of (fstat (file, &status)), 0 },
    { "O_PATH-fchdir", error_of (fchdir (fd) || chdir ("..") ? -1 : 0), 0 },
    { "O_PATH-F_GETFL", fcntl (file, F_GETFL) & O_PATH, O_PATH },
  };
  check_all (trials, sizeof trials / sizeof *trials);
  close (fd);
  close (file);
}

/* Closes FD.  */
static int
error_of_access (int fd, int mode)
{
  char path[32];
  snprintf (path, sizeof path, "/dev/fd/%d", fd);
  int error = error_of (access (path, mode));
  close (fd);
  return error;
}

static void
test_access_to_channels (void)
{
  int ends[2];
  pipe (ends);
  const struct trial trials[] = {
    { "access-to-a-pipe", error_of_access (ends[0], R_OK | W_OK), 0 },
    { "... not-to-execute", error_of_access (ends[1], X_OK), EACCES },
    { "access-to-a-local-socket", error_of_access (socket (AF_UNIX, SOCK_STREAM, 0), W_OK), 0 },
    { "access-to-a-network-socket", error_of_access (socket (AF_INET, SOCK_STREAM, 0), R_OK), 0 },
  };
  check_all (trials, sizeof trials / sizeof *trials);
}

/* Closes FD.  */
static void
check_no_directory (const char *name, int fd)
{
  char entries[512];
  const int errors[] = {
    error_of (mkdirat (fd, "new", 0700)),
    error_of (mkdirat (fd, ".", 0700)),
    error_of (unlinkat (fd, "new", 0)),
    error_of (unlinkat (fd, "new", AT_REMOVEDIR)),
    error_of (renameat (fd, "new", AT_FDCWD, "newer")),
    error_of (renameat (AT_FDCWD, "file", fd, "new")),
    error_of (linkat (AT_FDCWD, "file", fd, "new", 0)),
    error_of (symlinkat ("file", fd, "new")),
    error_of (mkfifoat (fd, "new", 0600)),
    error_of (openat (fd, "new", O_RDONLY)),
    error_of (syscall (SYS_getdents64, fd, entries, sizeof entries)),
  };
  size_t i = 0;

  while (i + 1 < sizeof errors / sizeof *errors && errors[i] == ENOTDIR)
    i++;
  check (errors[i] == ENOTDIR, name, "call %zu: error %d", i, errors[i]);
  close (fd);
}

static void
test_no_directory (void)
{
  int ends[2];
  pipe (ends);
  close (ends[1]);
  mkfifo ("fifo", 0600);
  check_no_directory ("a-pipe-is-no-directory", ends[0]);
  check_no_directory ("... nor-a-named-pipe", open ("fifo", O_RDWR));
  check_no_directory ("... nor-a-socket", socket (AF_INET, SOCK_DGRAM, 0));
  check_no_directory ("... nor-a-terminal", open ("/dev/ptmx", O_RDWR | O_NOCTTY));
  check_no_directory ("... nor-a-file", open ("file", O_RDONLY));
}

static void
test_links_to_descriptors (void)
{
  int ends[2], output = dup (STDOUT_FILENO);
  char path[32], got[4] = "";
  struct stat status;
  pipe2 (ends, O_NONBLOCK);
  symlink ("/dev/stdout", "log");
  symlink ("/dev/fd", "descriptors");
  dup2 (ends[1], STDOUT_FILENO);
  int fd = open ("log", O_WRONLY | O_CREAT | O_TRUNC, 0600);
  dup2 (output, STDOUT_FILENO);
  check (write (fd, "log", 3) == 3 && read (ends[0], got, 3) == 3, "link-to-dev-stdout", "errno %d",
         errno);
  snprintf (path, sizeof path, "descriptors/%d", ends[0]);
  check (stat (path, &status) == 0 && S_ISFIFO (status.st_mode), "link-to-dev-fd", "errno %d",
         errno);
  close (fd), close (output), close (ends[0]), close (ends[1]);
  check (error_of_open (path, O_WRONLY | O_CREAT) == ENOENT, "link-to-a-closed-descriptor",
         "errno %d", errno);
}

static bool
is_root (const char *path)
{
  struct stat root, status;
  return stat ("/", &root) == 0 && stat (path, &status) == 0 && root.st_dev == status.st_dev
         && root.st_ino == status.st_ino;
}

/* OUTSIDE is a directory of the old root.  */
static void
stay_out_of_descriptors (int outside)
{
  check (dup2 (outside, 40) == 40 && faccessat (40, "jail", F_OK, 0) == 0
             && symlink ("/dev/fd/40/jail", "/link") == 0
             && error_of (access ("/link", F_OK)) == ENOENT
             && error_of (access ("/dev/fd/40/jail", F_OK)) == ENOENT,
         "... has-no-path-below-a-descriptor", "%m");
  check (error_of (access ("/dev/fd", F_OK)) == ENOENT, "... nor-a-list-of-them", "%m");
  mkdir ("/var", 0755), mkdir ("/var/empty", 0755);
  check (chdir ("/dev/fd") == 0 && is_root ("../../.."), "... unless-it-has-the-folder", "%m");
  chdir ("/mount");
}

/* The current directory is "jail/inner".  */
static void
live_in_new_root (void)
{
  char path[PATH_MAX] = "";
  int ends[2], status = -1, outside = open ("../..", O_PATH);

  check (chroot ("..") == 0 && is_root ("/..") && is_root ("/inner/../.."), "chroot", "%m");
  check (is_root ("../..") && getcwd (path, sizeof path) && strcmp (path, "/inner") == 0,
         "... confines-the-current-directory", "%s: %m", path);
  check (is_root ("/mount/../..") && chdir ("/mount") == 0 && getcwd (path, sizeof path)
             && strcmp (path, "/mount") == 0,
         "... and-mounts", "%s: %m", path);
  check (pipe (ends) == 0, "... has-pipes", "%m");
  if (fork () == 0)
    _exit (execl ("/program", "program", "confined", NULL));
  wait (&status);
  check (status == 0, "... and-programs", "status %#x", status);
  stay_out_of_descriptors (outside);
  check (chroot ("/inner") == 0 && !is_root (".") && is_root ("../inner"),
         "... leaves-a-directory-outside", "%m");
}

/* The current directory is "jail/inner".  Its path becomes too long for getcwd meanwhile.  */
static void
refuse_new_root (void)
{
  char name[NAME_MAX + 1] = "";
  int depth = 0;

  memset (name, 'd', NAME_MAX);
  while (depth <= PATH_MAX / NAME_MAX && mkdir (name, 0755) == 0 && chdir (name) == 0)
    depth++;
  check (chroot ("/tmp/posix-paths/jail") < 0 && errno == ENAMETOOLONG
             && access (directory, F_OK) == 0,
         "chroot-fails-if-it-cannot-confine", "%m");
  while (depth-- > 0 && chdir ("..") == 0)
    rmdir (name);
}

static void
test_chroot (void)
{
  int status = system ("mkdir -p jail/inner && cp /tests/posix-paths jail/program"
                       " && settrans -ac jail/mount /hurd/tmpfs");
  if (status == 0 && fork () == 0)
    {
      check_failures = 0;
      chdir ("jail/inner");
      refuse_new_root ();
      live_in_new_root ();
      _exit (check_failures);
    }
  wait (&status);
  check (status == 0, "life-in-a-new-root", "status %#x", status);
  system ("settrans -fg jail/mount; rm -r jail");
}

static void
test_leaks (void)
{
  once ();
  unsigned before = count_names ();
  for (int i = 0; i < LOOPS; i++)
    once ();
  unsigned left = settled_names (before);
  check (left <= before, "no-port-leaks", "%u names before, %u after", before, left);
}

/* Comes first, because a new program's clock moves only in whole ticks.  */
static void
test_temporary_names (void)
{
  char last[L_tmpnam] = "", name[L_tmpnam];
  int repeated = 0;

  for (int i = 0; i < LOOPS; i++, strcpy (last, name))
    repeated += strcmp (tmpnam (name), last) == 0;
  check (repeated == 0, "temporary names differ", "%d came twice", repeated);
}

int
main (int argc, char **argv)
{
  if (argc > 1 && strcmp (argv[1], "confined") == 0)
    return !is_root ("/..") || access ("/program", X_OK) || pipe ((int[2]){ 0 });
  setvbuf (stdout, NULL, _IOLBF, 0);
  test_temporary_names ();
  system ("rm -rf /tmp/posix-paths");
  check (mkdir (directory, 0755) == 0 && chdir (directory) == 0, "directory", "errno %d", errno);
  test_slashes ();
  test_long_paths ();
  test_shared_memory_names ();
  test_exchange ();
  test_path_only ();
  test_access_to_channels ();
  test_no_directory ();
  test_links_to_descriptors ();
  test_chroot ();
  test_leaks ();
  return check_result ("posix-paths");
}
