/* SPDX-License-Identifier: GPL-2.0-or-later */
/* sendfile and copy_file_range: they read and write in turn.  */
#define _GNU_SOURCE
#include "files.h"
#include "prototypes.h"
#include <fcntl.h>
#include <sys/stat.h>

enum { PART_BYTES = 262144 };

enum { AT_FILE_POSITION = -1 };

/* Writes BYTES of PART to OUT, at OFFSET or AT_FILE_POSITION.  The FIRST part goes out even if a
   handler has run during its read.  Otherwise a periodic signal could end each try.  */
static long
write_part (int out, long offset, const void *part, size_t bytes, bool first)
{
  struct posix_thread *self = posix_self ();

  if (first)
    self->stage = CALL_HOLDS_DATA;
  long result = offset == AT_FILE_POSITION ? sys_write (out, part, bytes)
                                           : sys_pwrite64 (out, part, bytes, offset);
  if (self->stage == CALL_HOLDS_DATA)
    self->stage = CALL_PREPARED;
  return result;
}

/* Copies up to COUNT bytes from OFFSET of IN to OUT, at OUT_OFFSET or AT_FILE_POSITION.  Returns
   how many, or an error if there are none.  */
static long
copy (int out, long out_offset, int in, long offset, size_t count)
{
  vm_address_t buffer = 0;
  long result = 0;
  size_t done = 0;

  if (vm_allocate (mach_task_self (), &buffer, PART_BYTES, TRUE) != KERN_SUCCESS)
    return -ENOMEM;
  while (done < count)
    {
      void *part = (void *)buffer;
      long got = sys_pread64 (in, part, count - done < PART_BYTES ? count - done : PART_BYTES,
                              offset + (long)done);
      long at = out_offset == AT_FILE_POSITION ? AT_FILE_POSITION : out_offset + (long)done;

      result = got <= 0 ? got : write_part (out, at, part, got, done == 0);
      if (result > 0)
        done += result;
      if (result <= 0 || result < got)
        break;
    }
  vm_deallocate (mach_task_self (), buffer, PART_BYTES);
  return done > 0 ? (long)done : result;
}

/* Returns 0 if FD is open for writing.  */
static long
check_writable (int fd)
{
  long flags = sys_fcntl (fd, F_GETFL, 0);

  return flags < 0 ? flags : flags & (O_WRONLY | O_RDWR) ? 0 : -EBADF;
}

/* Without OFFSET, the position of IN moves.  */
long
sys_sendfile (int out, int in, long *offset, size_t count)
{
  long from = offset ? *offset : sys_lseek (in, 0, SEEK_CUR), result;

  if (from < 0)
    return offset || from == -ESPIPE ? -EINVAL : from;
  result = copy (out, AT_FILE_POSITION, in, from, count) ?: check_writable (out);
  if (result > 0 && offset)
    *offset = from + result;
  else if (result > 0)
    sys_lseek (in, from + result, SEEK_SET);
  return result;
}

/* Returns 0 if FD is a regular file that ACCESS, O_RDONLY or O_WRONLY, allows to copy.  */
static long
check_range_file (int fd, int access, struct stat *status)
{
  long flags = sys_fcntl (fd, F_GETFL, 0),
       error = flags < 0 ? flags : PATIENTLY (sys_fstat (fd, status));

  if (error)
    return error;
  if (S_ISDIR (status->st_mode))
    return -EISDIR;
  if (!S_ISREG (status->st_mode))
    return -EINVAL;
  if (((flags & O_ACCMODE) != access && (flags & O_ACCMODE) != O_RDWR)
      || (access == O_WRONLY && flags & O_APPEND))
    return -EBADF;
  return 0;
}

/* Without an offset, the position of that file moves.  */
long
sys_copy_file_range (int in, long *in_offset, int out, long *out_offset, size_t count,
                     unsigned flags)
{
  struct stat from_status, to_status;
  long error = check_range_file (in, O_RDONLY, &from_status), from, to, result;

  if (error == 0)
    error = check_range_file (out, O_WRONLY, &to_status);
  if (error)
    return error;
  from = in_offset ? *in_offset : sys_lseek (in, 0, SEEK_CUR);
  to = out_offset ? *out_offset : sys_lseek (out, 0, SEEK_CUR);
  if (!in_offset && from < 0)
    return from;
  if (!out_offset && to < 0)
    return to;
  if (flags || from < 0 || to < 0)
    return -EINVAL;
  if (from >= from_status.st_size)
    return 0;
  if (count > (size_t)(from_status.st_size - from))
    count = from_status.st_size - from;
  if (from_status.st_ino == to_status.st_ino && from_status.st_dev == to_status.st_dev
      && from < to + (long)count && to < from + (long)count)
    return -EINVAL; /* the two ranges overlap */
  result = copy (out, to, in, from, count);
  if (result <= 0)
    return result;
  if (in_offset)
    *in_offset = from + result;
  else
    sys_lseek (in, from + result, SEEK_SET);
  if (out_offset)
    *out_offset = to + result;
  else
    sys_lseek (out, to + result, SEEK_SET);
  return result;
}
