/* SPDX-License-Identifier: GPL-2.0-or-later */
/* fallocate and posix_fadvise.  */
#define _GNU_SOURCE
#include "files.h"
#include "prototypes.h"
#include "queues.h"
#include <stdckdint.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statfs.h>

enum { BLOCK_BYTES = 512 }; /* of st_blocks */

/* Tells whether the file system has room for BYTES more.  One that does not tell has.  */
static bool
has_room (int fd, long bytes)
{
  struct statfs room;

  return PATIENTLY (sys_fstatfs (fd, &room)) || room.f_blocks == 0 || room.f_bsize == 0
         || (bytes < 0 || (size_t)bytes / room.f_bsize <= room.f_bavail);
}

/* Makes the file as long as OFFSET + LENGTH, with memory for all new bytes.  So a full file system
   is an error here, and not a SIGBUS later.  Holes that the file already has stay, but must
   fit.  */
long
sys_fallocate (int fd, int mode, long offset, long length)
{
  struct stat status;
  long end, flags = sys_fcntl (fd, F_GETFL, 0), result = sys_fstat (fd, &status);

  if (result)
    return result;
  if (offset < 0 || length <= 0)
    return -EINVAL;
  if (mode != 0)
    return -EOPNOTSUPP;
  if (flags >= 0 && (flags & O_ACCMODE) == O_RDONLY)
    return -EBADF;
  if (S_ISFIFO (status.st_mode))
    return -ESPIPE;
  if (!S_ISREG (status.st_mode) || fd_is_queue (fd))
    return -ENODEV;
  if (ckd_add (&end, offset, length))
    return -EFBIG;
  if (!has_room (fd, end - status.st_size)
      || !has_room (fd, length - status.st_blocks * BLOCK_BYTES))
    return -ENOSPC;
  return posix_file_extend (fd, end);
}

/* Advice is checked, and has no effect.  */
long
sys_fadvise64 (int fd, long offset, long length, int advice)
{
  long at = sys_lseek (fd, 0, SEEK_CUR);

  if (at < 0)
    return at;
  return length < 0 || advice < POSIX_FADV_NORMAL || advice > POSIX_FADV_NOREUSE ? -EINVAL : 0;
}
