/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Ends a command of busybox at once if its input is lost, as with a mount's session.

   Many commands take a read error for the end of the input.  mv, gzip and sed -i would then remove
   data that they have not read.  So the linker puts these functions before those that read.  */
#include "lost-input.h"
#include <dirent.h>
#include <stdio.h>
#include <string.h>

/* From busybox.  Its way to die removes temporary files.  */
extern const char *applet_name;
extern unsigned char xfunc_error_retval;
_Noreturn void bb_simple_perror_msg_and_die (const char *text);

size_t __real___stdio_read (FILE *file, unsigned char *bytes, size_t count);
size_t __wrap___stdio_read (FILE *file, unsigned char *bytes, size_t count);
ssize_t __real_read (int fd, void *bytes, size_t count);
ssize_t __wrap_read (int fd, void *bytes, size_t count);
struct dirent *__real_readdir (DIR *directory);
struct dirent *__wrap_readdir (DIR *directory);

static _Noreturn void
die (const char *text)
{
  xfunc_error_retval = 2; /* for grep, cmp and diff, 1 is an answer */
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
  return strcmp (applet_name, "gzip") == 0 || strcmp (applet_name, "patch") == 0;
}

ssize_t
__wrap_read (int fd, void *bytes, size_t count)
{
  ssize_t done = __real_read (fd, bytes, count);

  if (done < 0 && command_ignores_read_errors () && input_is_lost (fd))
    die ("read error");
  return done;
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
