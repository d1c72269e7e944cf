/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes ar fail if its output is lost, as on a full disk or a dead mount.  ar checks neither close
   nor fclose, so the linker puts these functions before them.  */
#include <err.h>
#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <unistd.h>

[[noreturn]] void xexit (int status); /* from binutils; removes the unfinished member */

int __real_close (int fd);
int __wrap_close (int fd);
int __real_fclose (FILE *file);
int __wrap_fclose (FILE *file);

static bool has_failed;

static int
check_close (int result)
{
  if (result == 0 || errno == EBADF || has_failed)
    return result;
  has_failed = true;
  warn ("write error");
  xexit (1);
}

int
__wrap_close (int fd)
{
  return check_close (__real_close (fd));
}

int
__wrap_fclose (FILE *file)
{
  /* xexit closes the unfinished member a second time.  */
  return has_failed ? EOF : check_close (__real_fclose (file));
}

static void __attribute__ ((destructor))
check_standard_output (void)
{
  if (fflush (stdout) == 0 && !ferror (stdout)
      && (__real_close (STDOUT_FILENO) == 0 || errno == EBADF))
    return;
  warnx ("cannot write the standard output");
  _exit (1);
}
