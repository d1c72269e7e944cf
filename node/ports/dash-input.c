/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes lost input an error of the shell.

   dash takes a read error for the end of a script, and so would run half a line.  It would also
   expand a pattern to a part of its names.  The linker puts these functions before those that
   read.  */
#include "lost-input.h"
#include <dirent.h>
#include <string.h>

/* From dash.  Its sh_error ends the built-in command or the script.  */
#include "error.h"
#include "options.h"

ssize_t __real_read (int fd, void *bytes, size_t count);
ssize_t __wrap_read (int fd, void *bytes, size_t count);
struct dirent *__real_readdir (DIR *directory);
struct dirent *__wrap_readdir (DIR *directory);

ssize_t
__wrap_read (int fd, void *bytes, size_t count)
{
  ssize_t done = __real_read (fd, bytes, count);
  bool would_prompt_for_ever = iflag && fd == STDIN_FILENO && count > 1; /* `read' takes 1 byte */

  if (done < 0 && !would_prompt_for_ever && input_is_lost (fd))
    sh_error ("read error: %s", strerror (errno));
  return done;
}

struct dirent *
__wrap_readdir (DIR *directory)
{
  struct dirent *entry;
  int error;

  do
    {
      errno = 0;
      entry = __real_readdir (directory);
      error = entry ? 0 : errno;
    }
  while (error == EINTR && !int_pending ());
  if (error == 0 || int_pending ()) /* dash drops the command after ^C */
    return entry;
  closedir (directory);
  sh_error ("cannot read a directory: %s", strerror (error));
}
