/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Ends a command of busybox at once if its input is lost, as with a mount's session.

   Many commands take a read error for the end of the input.  mv, gzip and sed -i would then remove
   data that they have not read.  So the linker puts these functions before those that read.  */
#include "busybox-wrap.h"
#include "lost-input.h"
#include <dirent.h>
#include <err.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/stat.h>

size_t __real___stdio_read (FILE *file, unsigned char *bytes, size_t count);
size_t __wrap___stdio_read (FILE *file, unsigned char *bytes, size_t count);
ssize_t __real_read (int fd, void *bytes, size_t count);
ssize_t __wrap_read (int fd, void *bytes, size_t count);
struct dirent *__real_readdir (DIR *directory);
struct dirent *__wrap_readdir (DIR *directory);
FILE *__real_fopen_or_warn (const char *path, const char *mode);
FILE *__wrap_fopen_or_warn (const char *path, const char *mode);
char *__real_xmalloc_readlink_or_warn (const char *path);
char *__wrap_xmalloc_readlink_or_warn (const char *path);
long long __real_unpack_gz_stream (void *state);
long long __wrap_unpack_gz_stream (void *state);
int __wrap_open (const char *path, int flags, ...);
int __real_stat (const char *path, struct stat *status);
int __wrap_stat (const char *path, struct stat *status);

static int read_error; /* the errno of the last read that has lost input */

[[noreturn]] static void
die (const char *text)
{
  xfunc_error_retval = STATUS_TROUBLE;
  bb_simple_perror_msg_and_die (text);
}

size_t
__wrap___stdio_read (FILE *file, unsigned char *bytes, size_t count)
{
  size_t done = __real___stdio_read (file, bytes, count);

  if (done == 0 && !feof (file) && input_is_lost (fileno (file)))
    die ("read error");
  return done;
}

/* The other callers of read report its errors.  Some must go on then, such as vi and dd.  */
static bool
command_ignores_read_errors (void)
{
  return command_is ("gzip") || command_is ("patch");
}

ssize_t
__wrap_read (int fd, void *bytes, size_t count)
{
  ssize_t done = __real_read (fd, bytes, count);

  if (done >= 0 || !input_is_lost (fd))
    return done;
  if (command_ignores_read_errors ())
    die ("read error");
  read_error = errno;
  return done;
}

/* A read error between two members looks like the end.  After -1, gunzip removes its output.  */
long long
__wrap_unpack_gz_stream (void *state)
{
  read_error = 0;
  long long result = __real_unpack_gz_stream (state);
  if (result < 0 || read_error == 0)
    return result;
  warnx ("read error: %s", strerror (read_error));
  return -1;
}

/* diff would take the file for a missing one, or for an equal one.  Without -N it reports a
   lasting error by itself, and compares the other files.  */
static int
check_lookup (int result, const char *path)
{
  enum { DIFF_OPTION_N = 1 << 5 };
  bool is_reported = (errno == EACCES || errno == ELOOP) && !(option_mask32 & DIFF_OPTION_N);

  if (result < 0 && errno != ENOENT && errno != ENOTDIR && !is_reported && command_is ("diff"))
    die (path);
  return result;
}

int
__wrap_open (const char *path, int flags, ...)
{
  va_list arguments;

  va_start (arguments, flags);
  int mode = flags & O_CREAT ? va_arg (arguments, int) : 0;
  va_end (arguments);
  if (path && command_is ("vi"))
    return vi_open (path, flags, mode);
  return check_lookup (__real_open (path, flags, mode), path);
}

int
__wrap_stat (const char *path, struct stat *status)
{
  return check_lookup (__real_stat (path, status), path);
}

struct dirent *
__wrap_readdir (DIR *directory)
{
  int before = errno;

  errno = 0;
  struct dirent *entry = __real_readdir (directory);
  if (!entry && errno != 0)
    die ("can't read a directory");
  errno = before;
  return entry;
}

/* sed -i would replace the file by an empty one.  */
FILE *
__wrap_fopen_or_warn (const char *path, const char *mode)
{
  FILE *file = __real_fopen_or_warn (path, mode);

  if (!file && die_func)
    xfunc_die ();
  return file;
}

/* cp and mv would count the link as copied.  */
char *
__wrap_xmalloc_readlink_or_warn (const char *path)
{
  char *target = __real_xmalloc_readlink_or_warn (path);

  if (!target && (command_is ("cp") || command_is ("mv")))
    xfunc_die ();
  return target;
}
