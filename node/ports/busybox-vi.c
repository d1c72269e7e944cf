/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps vi from cutting a file short.

   vi takes a file that it cannot read for an empty one, and cuts a file where a write has failed.
   vi must go on after such errors, because it holds the user's text.  It has one open file at a
   time, and reads or writes that file with one call.  */
#include "busybox-wrap.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#define CLEAR_LAST_LINE "\033[999;1H\033[K"

/* From busybox.  */
void *xzalloc (size_t bytes);

ssize_t __real_full_read (int fd, void *bytes, size_t count);
ssize_t __wrap_full_read (int fd, void *bytes, size_t count);
ssize_t __real_full_write (int fd, const void *bytes, size_t count);
ssize_t __wrap_full_write (int fd, const void *bytes, size_t count);

struct vi_file
{
  struct vi_file *next;
  int read_error; /* the errno of the last attempt, or 0 */
  char path[];
};

static struct vi_file *files, *current;
static int current_fd = -1;

static struct vi_file *
find_or_add_file (const char *path)
{
  struct vi_file *file;

  for (file = files; file; file = file->next)
    if (strcmp (file->path, path) == 0)
      return file;
  file = xzalloc (sizeof *file + strlen (path) + 1);
  strcpy (file->path, path);
  file->next = files;
  return files = file;
}

static bool
is_special (int fd)
{
  struct stat status;

  return fstat (fd, &status) == 0 && !S_ISREG (status.st_mode);
}

int
vi_open (const char *path, int flags, int mode)
{
  bool reads = (flags & O_ACCMODE) == O_RDONLY;

  current = find_or_add_file (path);
  if (!reads && current->read_error != 0)
    {
      current_fd = __real_open (path, flags | O_EXCL, mode);
      if (current_fd >= 0)
        current->read_error = 0;
      errno = current->read_error;
      return current_fd;
    }
  current_fd = __real_open (path, flags, mode);
  if (reads && current_fd < 0)
    current->read_error = errno == ENOENT ? 0 : errno;
  else if (reads) /* EIO stays if vi gives up before its read */
    current->read_error = is_special (current_fd) ? 0 : EIO;
  return current_fd;
}

ssize_t
__wrap_full_read (int fd, void *bytes, size_t count)
{
  if (!current || fd != current_fd)
    return __real_full_read (fd, bytes, count);
  errno = 0;
  ssize_t done = __real_full_read (fd, bytes, count);
  current->read_error = errno;
  return done;
}

/* Takes the room first, so a full disk leaves the old text whole.  */
static bool
save (int fd, const void *bytes, ssize_t count)
{
  errno = posix_fallocate (fd, 0, count);
  if (errno == ENOSPC || errno == EFBIG || __real_full_write (fd, bytes, count) != count)
    return false;
  return is_special (fd) || (ftruncate (fd, count) == 0 && (fsync (fd) == 0 || errno == EINVAL));
}

/* vi has no message for a failed write.  It passes the result to ftruncate, which refuses -1.  */
ssize_t
__wrap_full_write (int fd, const void *bytes, size_t count)
{
  char key;

  if (!current || fd != current_fd)
    return __real_full_write (fd, bytes, count);
  if (save (fd, bytes, count))
    return count;
  printf (CLEAR_LAST_LINE "'%s' is not saved: %s. Press Return.", current->path, strerror (errno));
  fflush (stdout);
  while (read (STDIN_FILENO, &key, 1) == 1 && key != '\r' && key != '\n')
    ;
  fputs (CLEAR_LAST_LINE, stdout);
  return -1;
}
