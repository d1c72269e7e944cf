/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The calls that read and write, and the requests of a read.  */
#define _GNU_SOURCE
#include "files.h"
#include "guard.h"
#include "process.h"
#include "prototypes.h"
#include "signalfd.h"
#include "signals.h"
#include "transfer.h"
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <unistd.h>
#include <hurd/fs.h>
#include <hurd/io.h>

#define SHORT_ANSWER_BYTES 2048 /* MIG's stubs receive longer data out of line */
/* The terminal has another foreground group now, which may not be ours.  */
#define ASK_AGAIN (-1000)
#define KNOWN_RWF (RWF_HIPRI | RWF_DSYNC | RWF_SYNC)

/* Copies DATA to the parts from byte SKIP on, one after the other.  False if memory is missing: the
   program's parts may be shorter than it says, and so may the server's data.  */
static bool
scatter (const struct iovec *parts, int count, size_t skip, const char *data, size_t size)
{
  for (int i = 0; i < count && size > 0; i++)
    {
      size_t begin = parts[i].iov_len < skip ? parts[i].iov_len : skip;
      size_t part = parts[i].iov_len - begin < size ? parts[i].iov_len - begin : size;

      if (posix_guarded_copy ((char *)parts[i].iov_base + begin, data, part) != 0)
        return false;
      skip -= begin;
      data += part;
      size -= part;
    }
  return true;
}

/* A stop can move the process to the background.  So a read that a stop has ended begins again with
   the check of job control.  */
static int
again_if_stopped (int error)
{
  return error == HURD_EINTR && posix_self ()->is_withdrawn && !posix_signal_came ()
             ? HURD_EBACKGROUND
             : error;
}

/* Reads up to SIZE bytes with one request, into the parts from byte DONE on.  The stub puts long
   data in new memory.  */
static long
read_once (mach_port_t port, const struct iovec *parts, int count, size_t done, size_t size,
           loff_t offset)
{
  char own[SHORT_ANSWER_BYTES];
  data_t data = own;
  mach_msg_type_number_t given = sizeof own;
  size_t got;
  bool copied;
  int error;

  if (size > TRANSFER_MAX_BYTES)
    size = TRANSFER_MAX_BYTES;
  error = TRANSFER (port,
                    again_if_stopped (TAKING (port, io_read (port, &data, &given, offset, size))));
  if (error == HURD_EBACKGROUND)
    return ASK_AGAIN;
  if (error)
    return posix_error (error);
  got = given < size ? given : size;
  copied = (data == own || !posix_parts_have_hole (parts, done + got, data, given))
           && scatter (parts, count, done, data, got);
  if (data != own)
    vm_deallocate (mach_task_self (), (vm_address_t)data, given);
  /* The next read gets the data, unless PORT is a stream.  */
  if (!copied && offset == AT_FILE_POSITION)
    PERSISTENT (io_seek (port, -(loff_t)got, SEEK_CUR, &offset));
  return copied ? (long)got : -EFAULT;
}

long
read_from_start (mach_port_t port, void *buffer, size_t size)
{
  return read_once (port, &(struct iovec){ buffer, size }, 1, 0, size, 0);
}

/* Reads SIZE bytes into all parts.  A second request could block although the first one has brought
   data.  So there is one only after the longest possible answer, which comes from files alone.  */
static long
read_parts (mach_port_t port, const struct iovec *parts, int count, size_t size, loff_t offset)
{
  size_t done = 0;

  for (;;)
    {
      long got = read_once (port, parts, count, done, size - done,
                            offset == AT_FILE_POSITION ? offset : offset + (loff_t)done);

      if (got == ASK_AGAIN && done > 0)
        continue;
      if (got < 0)
        return done > 0 ? (long)done : got;
      done += got;
      if ((size_t)got < TRANSFER_MAX_BYTES || done == size)
        return done;
    }
}

/* Returns how many bytes lie behind the position of PORT, or 0 if that is not known.  */
static size_t
bytes_left (mach_port_t port)
{
  io_statbuf_t status;
  loff_t position;

  return PERSISTENT (io_stat (port, &status)) == 0
                 && PERSISTENT (io_seek (port, 0, SEEK_CUR, &position)) == 0
                 && status.st_size > position
             ? (size_t)(status.st_size - position)
             : 0;
}

/* A claim can fail, although the bytes are there a moment later: the file has grown, or the
   position has moved back.  If that happens so often, the server contradicts itself.  */
enum { CLAIM_SURPRISES_MAX = 16 };

/* Reads SIZE bytes, which need several requests, at the position.  Others may share the position.
   So this claims the bytes first: it moves the position behind them, in one step.  */
static long
read_claimed (struct open_port *open_port, const struct iovec *parts, int count, size_t size)
{
  mach_port_t port = open_port->port;
  loff_t end = 0;
  unsigned surprises = 0;
  long got;
  int error;

  while ((error = TRANSFER (port, io_seek (port, size, HURD_SEEK_CLAIM, &end))) == HURD_ENXIO)
    {
      size_t left = bytes_left (port);

      if (left <= TRANSFER_MAX_BYTES)
        return read_once (port, parts, count, 0, size, AT_FILE_POSITION);
      if (left < size)
        size = left;
      else if (++surprises == CLAIM_SURPRISES_MAX)
        return read_parts (port, parts, count, size, AT_FILE_POSITION);
    }
  if (error == HURD_EINTR || error == MACH_SEND_INTERRUPTED)
    return posix_error (error);
  open_port->refuses_claims = error || end < (loff_t)size; /* some devices take any seek */
  if (open_port->refuses_claims)
    return read_parts (port, parts, count, size, AT_FILE_POSITION);
  got = read_parts (port, parts, count, size, end - size);
  if (got != (long)size) /* an error, or the file has shrunk */
    PERSISTENT (io_seek (port, (got > 0 ? got : 0) - (loff_t)size, SEEK_CUR, &end));
  return got;
}

/* Reads from a descriptor of signalfd.  Its number says that a signal has come; another thread may
   have taken that.  */
static long
read_signals (struct open_port *open_port, const struct iovec *part)
{
  uint64_t number;
  struct iovec counter = { &number, sizeof number };
  long result = -EINVAL;

  while (part->iov_len >= sizeof (struct signalfd_siginfo))
    {
      result = read_parts (open_port->port, &counter, 1, sizeof number, AT_FILE_POSITION);
      if (result > 0)
        result = signalfd_take (open_port->signals, part->iov_base, part->iov_len);
      if (result != 0 && result != ASK_AGAIN)
        break;
    }
  return result;
}

/* ---- the calls */

enum direction { READING, WRITING };

/* Runs a read or write on FD.  OFFSET is AT_FILE_POSITION or, if POSITIONED, the program's own,
   which may be negative: -EINVAL.  */
static long
transfer_parts (int fd, const struct iovec *parts, int count, loff_t offset, bool positioned,
                enum direction direction)
{
  const bool reads = direction == READING;
  struct open_port *open_port;
  size_t size = 0;
  long result;

  if (count < 0 || count > IOV_MAX || (positioned && offset < 0))
    return -EINVAL;
  for (int i = 0; i < count; i++)
    {
      if (parts[i].iov_len > LONG_MAX - size)
        return -EINVAL;
      size += parts[i].iov_len;
    }
  if (!posix_parts_are_there (parts, count, reads))
    return -EFAULT;
  open_port = fd_get (fd);
  if (!open_port)
    return -EBADF;
  do
    {
      result = reads && (open_port->may_be_terminal || open_port->is_controlling)
                   ? posix_error (terminal_may_read (open_port))
                   : 0;
      if (open_port->epoll || open_port->queue)
        result = -EINVAL;
      if (open_port->signals && size > 0)
        {
          result = reads ? read_signals (open_port, parts) : -EINVAL;
          break;
        }
      if (result == 0 && reads && !positioned && size > TRANSFER_MAX_BYTES
          && !open_port->refuses_claims)
        result = read_claimed (open_port, parts, count, size);
      else if (result == 0 && !reads)
        result = posix_write_parts (open_port, parts, count, size, offset);
      /* Some programs end with a read of 0 bytes.  After a successful read it needs no request.  */
      else if (result == 0 && (size > 0 || !open_port->was_read))
        result = read_parts (open_port->port, parts, count, size, offset);
    }
  while (result == ASK_AGAIN);
  if (reads && result > 0)
    open_port->was_read = true;
  else if (result > 0)
    sync_note_write (open_port);
  open_port_put (open_port);
  return result;
}

long
sys_read (int fd, void *buffer, size_t size)
{
  struct iovec part = { buffer, size };

  return transfer_parts (fd, &part, 1, AT_FILE_POSITION, false, READING);
}

long
sys_write (int fd, const void *buffer, size_t size)
{
  struct iovec part = { (void *)buffer, size };

  return transfer_parts (fd, &part, 1, AT_FILE_POSITION, false, WRITING);
}

long
sys_pread64 (int fd, void *buffer, size_t size, long offset)
{
  struct iovec part = { buffer, size };

  return transfer_parts (fd, &part, 1, offset, true, READING);
}

long
sys_pwrite64 (int fd, const void *buffer, size_t size, long offset)
{
  struct iovec part = { (void *)buffer, size };

  return transfer_parts (fd, &part, 1, offset, true, WRITING);
}

long
sys_readv (int fd, const struct iovec *parts, int count)
{
  return transfer_parts (fd, parts, count, AT_FILE_POSITION, false, READING);
}

long
sys_writev (int fd, const struct iovec *parts, int count)
{
  return transfer_parts (fd, parts, count, AT_FILE_POSITION, false, WRITING);
}

long
sys_preadv (int fd, const struct iovec *parts, int count, long offset)
{
  return transfer_parts (fd, parts, count, offset, true, READING);
}

long
sys_pwritev (int fd, const struct iovec *parts, int count, long offset)
{
  return transfer_parts (fd, parts, count, offset, true, WRITING);
}

/* HIGH is the upper half of OFFSET on 32-bit machines.  */
long
sys_preadv2 (int fd, const struct iovec *parts, int count, long offset, long high, int flags)
{
  if (flags & ~KNOWN_RWF)
    return -EOPNOTSUPP;
  return transfer_parts (fd, parts, count, offset, offset != AT_FILE_POSITION, READING);
}

/* Like fsync, but a signal does not end it: the program would write its data again.  */
static long
sync_written (int fd)
{
  struct open_port *open_port = fd_get (fd);
  int error = 0;

  if (!open_port)
    return -EBADF;
  if (has_type (open_port->port, S_IFREG))
    error = INTERRUPTIBLE_UNLESS (true, file_sync (open_port->port, 1, 0));
  open_port_put (open_port);
  return posix_error (error);
}

long
sys_pwritev2 (int fd, const struct iovec *parts, int count, long offset, long high, int flags)
{
  long written, synced = 0;

  if (flags & ~KNOWN_RWF)
    return -EOPNOTSUPP;
  written = transfer_parts (fd, parts, count, offset, offset != AT_FILE_POSITION, WRITING);
  if (written > 0 && flags & (RWF_DSYNC | RWF_SYNC))
    synced = sync_written (fd);
  return synced ? synced : written;
}

long
posix_file_read_at (int fd, void *buffer, size_t size, long offset)
{
  size_t done = 0;

  while (done < size)
    {
      long got = sys_pread64 (fd, (char *)buffer + done, size - done, offset + done);

      if (got < 0)
        return done > 0 ? (long)done : got;
      if (got == 0)
        break;
      done += got;
    }
  return done;
}

long
posix_file_map (int fd, mach_port_t *rd, mach_port_t *wr, mach_port_t *file)
{
  struct open_port *open_port = fd_get (fd);
  int error;

  if (!open_port)
    return -EBADF;
  error = PERSISTENT (io_map (open_port->port, rd, wr));
  if (error == 0 && file
      && mach_port_mod_refs (mach_task_self (), open_port->port, MACH_PORT_RIGHT_SEND, 1) == 0)
    {
      *file = open_port->port;
      open_port->is_unshared = false; /* the mapping keeps the file's locks after a close */
    }
  open_port_put (open_port);
  return posix_error (error);
}
