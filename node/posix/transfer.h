/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The parts that reads (io.c) and writes (io_write.c) share.  */
#ifndef POSIX_TRANSFER_H
#define POSIX_TRANSFER_H

#include "files.h"
#include <sys/stat.h>
#include <sys/uio.h>
#include <hurd/io.h>

#define AT_FILE_POSITION ((loff_t) - 1)

static inline bool
has_type (mach_port_t port, mode_t type)
{
  io_statbuf_t status;

  return PERSISTENT (io_stat (port, &status)) == 0 && (status.st_mode & S_IFMT) == type;
}

/* A signal does not end the transfer of a regular file: programs rely on that.  */
#define TRANSFER(port, rpc) INTERRUPTIBLE_UNLESS (has_type (port, S_IFREG), rpc)

/* Writes COUNT PARTS, SIZE bytes together, as one write at OFFSET or AT_FILE_POSITION.  Returns the
   number of written bytes, or a negative errno.  */
long posix_write_parts (struct open_port *file, const struct iovec *parts, int count, size_t size,
                        loff_t offset);

#endif
