/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes each command of busybox fail if its output is lost, as on a full disk or a dead mount.

   Many of them, such as grep, awk and find, never check a write.  Even fewer check close, which
   reports the loss of gathered writes.  So the linker puts these functions before those that write,
   close and exit.  */
#include <err.h>
#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { STATUS_TROUBLE = 2 }; /* for grep, cmp and diff, 1 is an answer */

/* From busybox.  Only sed -i has a die_func, which removes its temporary file.  */
extern const char *applet_name;
extern void (*die_func) (void);
_Noreturn void bb_simple_perror_msg_and_die (const char *text);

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
_Noreturn void __real_exit (int status);
_Noreturn void __wrap_exit (int status);

static int write_error; /* the errno of the first write that has failed */
static int outputs_end; /* the highest descriptor that was written, plus 1 */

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
  note_output (fd);
  return __real_write (fd, bytes, count);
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
  return note_close (__real_close (fd));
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

void
__wrap_exit (int status)
{
  bool is_answer
      = status == 0
        || (status == 1 && (!strcmp (applet_name, "diff") || !strcmp (applet_name, "cmp")));

  fflush (NULL);
  for (int fd = 0; is_answer && fd < outputs_end; fd++)
    if (fd != STDERR_FILENO)
      __wrap_close (fd);
  if (is_answer && write_error != 0)
    {
      errno = write_error;
      warn ("write error");
      status = STATUS_TROUBLE;
    }
  __real_exit (status);
}
