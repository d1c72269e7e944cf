/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes each command of busybox fail if its output is lost, as on a full disk or a dead mount.

   Many of them, such as grep, awk and find, never check a write.  Even fewer check close, which
   reports the loss of gathered writes.  So the linker puts these functions before those that write,
   close and exit.  Some commands also print an error and then end with 0.  */
#include "busybox-wrap.h"
#include <err.h>
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

ssize_t __real_write (int fd, const void *bytes, size_t count);
ssize_t __wrap_write (int fd, const void *bytes, size_t count);
int __real_close (int fd);
int __wrap_close (int fd);
int __real_fclose (FILE *file);
int __wrap_fclose (FILE *file);
void __real_xmove_fd (int from, int to);
void __wrap_xmove_fd (int from, int to);
size_t __real___stdio_write (FILE *file, const unsigned char *bytes, size_t count);
size_t __wrap___stdio_write (FILE *file, const unsigned char *bytes, size_t count);
int __real_rename (const char *from, const char *to);
int __wrap_rename (const char *from, const char *to);
pid_t __real_xfork (void);
pid_t __wrap_xfork (void);
off_t __real_bb_copyfd_eof (int from, int to);
off_t __wrap_bb_copyfd_eof (int from, int to);
int __real_spawn_and_wait (char **arguments);
int __wrap_spawn_and_wait (char **arguments);
void __real_bb_verror_msg (const char *format, va_list arguments, const char *reason);
void __wrap_bb_verror_msg (const char *format, va_list arguments, const char *reason);
[[noreturn]] void __real_exit (int status);
[[noreturn]] void __wrap_exit (int status);

static int write_error; /* the errno of the first write that has failed */
static int outputs_end; /* the highest descriptor that was written, plus 1 */
static bool has_reported_error, next_error_is_warning;
static pid_t unpacker; /* zcat's child for the current file, or 0 */

/* These commands must end after an incomplete copy.  They would give it the source's time, and use
   it for the source's other hard links.  */
static bool
command_copies_files (void)
{
  return command_is ("cp") || command_is ("mv") || command_is ("install");
}

static bool
command_ignores_write_errors (void)
{
  return command_is ("patch") || command_is ("script");
}

/* Other commands also print errors that are only warnings.  */
static bool
command_forgets_reported_errors (void)
{
  return command_is ("diff") || command_is ("find") || command_is ("tail") || command_is ("tar");
}

static void
note_output (int fd)
{
  if (fd >= outputs_end)
    outputs_end = fd + 1;
}

static int
note_close (int result)
{
  if (result != 0 && errno != EBADF && write_error == 0)
    write_error = errno;
  return result;
}

ssize_t
__wrap_write (int fd, const void *bytes, size_t count)
{
  ssize_t written = __real_write (fd, bytes, count);
  int error = errno;

  note_output (fd);
  /* script writes to a terminal whose program may have ended.  */
  if (written < 0 && error != EINTR && write_error == 0 && command_ignores_write_errors ()
      && !isatty (fd))
    write_error = error;
  errno = error;
  return written;
}

size_t
__wrap___stdio_write (FILE *file, const unsigned char *bytes, size_t count)
{
  size_t written = __real___stdio_write (file, bytes, count);

  note_output (fileno (file));
  if (file != stderr && write_error == 0 && ferror (file))
    write_error = errno;
  return written;
}

int
__wrap_close (int fd)
{
  int result = note_close (__real_close (fd));

  if (result != 0 && errno != EBADF && command_copies_files ())
    bb_simple_perror_msg_and_die ("write error");
  return result;
}

int
__wrap_fclose (FILE *file)
{
  int result = note_close (__real_fclose (file));

  if (result != 0 && die_func) /* sed would put the incomplete copy in the original's place */
    bb_simple_perror_msg_and_die ("write error");
  return result;
}

/* split replaces its output by dup2, which reports no loss.  */
void
__wrap_xmove_fd (int from, int to)
{
  if (from != to && to < outputs_end)
    __wrap_close (to);
  __real_xmove_fd (from, to);
}

/* patch would put an incomplete copy in the original's place.  */
int
__wrap_rename (const char *from, const char *to)
{
  if (!command_is ("patch"))
    return __real_rename (from, to);
  if (write_error == 0 && __real_rename (from, to) == 0)
    return 0;
  int error = write_error ? write_error : errno;
  unlink (from);
  errx (STATUS_TROUBLE, "can't replace '%s': %s", to, strerror (error));
}

pid_t
__wrap_xfork (void)
{
  pid_t child = __real_xfork ();

  if (command_is ("zcat"))
    unpacker = child;
  return child;
}

off_t
__wrap_bb_copyfd_eof (int from, int to)
{
  off_t copied = __real_bb_copyfd_eof (from, to);
  int status;

  if (copied < 0 && command_copies_files ())
    xfunc_die ();
  /* zcat copies its child's output, and never asks for the status.  */
  if (copied >= 0 && unpacker && waitpid (unpacker, &status, 0) > 0 && status != 0)
    has_reported_error = true;
  unpacker = 0;
  return copied;
}

/* A command that cannot start only makes find's -exec false.  */
int
__wrap_spawn_and_wait (char **arguments)
{
  int status = __real_spawn_and_wait (arguments);

  next_error_is_warning = status < 0;
  return status;
}

/* REASON is the text of an errno, or NULL.  ECHILD only means that SIGCHLD is ignored.  */
void
__wrap_bb_verror_msg (const char *format, va_list arguments, const char *reason)
{
  if (reason && errno != ECHILD && !next_error_is_warning && command_forgets_reported_errors ())
    has_reported_error = true;
  next_error_is_warning = false;
  __real_bb_verror_msg (format, arguments, reason);
}

void
__wrap_exit (int status)
{
  bool is_answer = status == 0 || (status == 1 && (command_is ("diff") || command_is ("cmp")));

  fflush (NULL);
  /* Standard input stays open, so that exit can give back what was read ahead.  */
  for (int fd = STDOUT_FILENO; is_answer && fd < outputs_end; fd++)
    if (fd != STDERR_FILENO)
      __wrap_close (fd);
  if (is_answer && write_error != 0)
    {
      errno = write_error;
      warn ("write error");
      status = STATUS_TROUBLE;
    }
  __real_exit (is_answer && has_reported_error ? STATUS_TROUBLE : status);
}
