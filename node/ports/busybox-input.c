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
extern void (*die_func) (void); /* only sed -i has one */
_Noreturn void xfunc_die (void);
_Noreturn void bb_simple_perror_msg_and_die (const char *text);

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

  if (!target && (strcmp (applet_name, "cp") == 0 || strcmp (applet_name, "mv") == 0))
    xfunc_die ();
  return target;
}
