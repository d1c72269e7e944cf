/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The requests of a write.  A write is one piece, even if it needs several requests.  */
#define _GNU_SOURCE
#include "transfer.h"
#include "guard.h"
#include "process.h"
#include "resources.h"
#include "signals.h"
#include "sockets.h"
#include <sys/param.h>
#include <unistd.h>
#include <hurd/fs.h>

#define ZEROES_BYTES 65536
#define GATHER_MAX_BYTES 4096 /* longer vectors are gathered in memory from vm_allocate */

/* Asks PORT whether a write at OFFSET begins at FILE's position.  A stream has none, and is asked
   only once.  */
static bool
uses_position (struct open_port *file, mach_port_t port, loff_t offset)
{
  loff_t position;

  if (offset != AT_FILE_POSITION)
    return false;
  if (!file->is_stream)
    file->is_stream = PERSISTENT (io_seek (port, 0, SEEK_CUR, &position)) == HURD_ESPIPE;
  return !file->is_stream;
}

/* Asks PORT whether a write at OFFSET appends to a regular FILE.  */
static bool
appends (struct open_port *file, mach_port_t port, loff_t offset)
{
  int modes;

  return uses_position (file, port, offset)
         && (PERSISTENT (io_get_openmodes (port, &modes)) != 0 || modes & HURD_O_APPEND)
         && has_type (port, S_IFREG);
}

/* Writes SIZE bytes through PORT, one of FILE's ports; or fewer if FILE takes no more.  */
static long
write_port (struct open_port *file, mach_port_t port, const void *buffer, size_t size,
            loff_t offset)
{
  struct send_time time = socket_send_begins ();
  size_t done = 0;
  long allowed = limits_write (port, size, offset);

  if (allowed < 0)
    return allowed;
  size = allowed;
  do
    {
      size_t part = size - done < TRANSFER_MAX_BYTES ? size - done : TRANSFER_MAX_BYTES;
      vm_size_t amount = 0;
      int error = TRANSFER (port, io_write (port, (char *)buffer + done, part, offset, &amount));

      if (error == HURD_EBACKGROUND && offset == AT_FILE_POSITION)
        {
          offset = 0; /* tells the terminal that this process may write */
          error = terminal_may_write (port);
          if (error == 0)
            continue;
        }
      if (error == HURD_EADDRNOTAVAIL)
        error = socket_write_elsewhere (port, (char *)buffer + done, part, &amount);
      if (error == HURD_EPIPE && (done == 0 || has_type (port, S_IFIFO)))
        socket_raise_broken_pipe (port);
      if (error)
        return done > 0 ? (long)done : posix_error (error);
      if (amount == 0 || amount > part)
        break;
      done += amount;
      if (amount < part && appends (file, port, offset))
        break; /* the disk is full, and the rest could follow another writer's data */
      if (done < size && file->is_stream && socket_send_is_late (port, &time))
        break;
      posix_self ()->stage = CALL_PARTLY_DONE;
      if (offset != AT_FILE_POSITION)
        offset += amount;
    }
  while (done < size);
  return done;
}

/* Locks the file of PORT against other writers, so that one long write in several messages is not
   mixed with theirs.  The file server gives this lock (the "conch") to a port.  Other threads and
   processes may share PORT, so a new port of the same file takes it.  Returns that port, or null if
   the server has no such lock.  MACH_PORT_DEAD: the server has no room for the port.  */
static mach_port_t
take_conch (mach_port_t port)
{
  mach_port_t own = MACH_PORT_NULL;
  int error = PERSISTENT (io_duplicate (port, &own));

  if (error)
    return error == HURD_ENFILE || error == HURD_ENOMEM ? MACH_PORT_DEAD : MACH_PORT_NULL;
  if (TRANSFER (own, io_get_conch (own)) == 0)
    return own;
  drop_port (own);
  return MACH_PORT_NULL;
}

/* A child that a handler has forked during the write leaves the conch to its parent.  */
static void
give_conch_back (mach_port_t own)
{
  if (!MACH_PORT_VALID (own))
    return;
  if (!posix_self ()->call_is_parents)
    PERSISTENT (io_release_conch (own));
  drop_port (own);
}

/* The server takes the conch from a program that stands still while others wait.  Returns whether
   that has happened to OWN, which may be null.  OWN has no conch afterwards.  */
static bool
has_lost_conch (mach_port_t own)
{
  return own != MACH_PORT_NULL && !posix_self ()->call_is_parents
         && PERSISTENT (io_release_conch (own)) == HURD_ENOLCK;
}

/* Writes zeroes from the end of the file up to END: all of them or none.  */
static long
add_zeroes (struct open_port *file, mach_port_t port, long end)
{
  static const char zeroes[ZEROES_BYTES];
  io_statbuf_t status = {};
  long result = posix_error (PERSISTENT (io_stat (port, &status)));

  for (long at = status.st_size; result >= 0 && at < end; at += result)
    {
      result
          = write_port (file, port, zeroes, end - at < ZEROES_BYTES ? end - at : ZEROES_BYTES, at);
      if (result == 0)
        result = -ENOSPC;
      if (result < 0 && !posix_self ()->call_is_parents)
        PERSISTENT (file_set_size (port, status.st_size));
    }
  return result < 0 ? result : 0;
}

long
posix_file_extend (int fd, long end)
{
  struct open_port *open_port = fd_get (fd);
  mach_port_t own;
  long result;

  if (!open_port)
    return -EBADF;
  if ((result = limits_file_size (open_port->port, end)) != 0)
    {
      open_port_put (open_port);
      return result;
    }
  own = take_conch (record_locks_writer (open_port));
  do
    result = own == MACH_PORT_DEAD
                 ? -ENFILE
                 : add_zeroes (open_port,
                               own != MACH_PORT_NULL ? own : record_locks_writer (open_port), end);
  while (result == -ENOLCK && has_lost_conch (own) && TRANSFER (own, io_get_conch (own)) == 0);
  give_conch_back (own);
  open_port_put (open_port);
  return result;
}

/* Copies the first SIZE bytes of PARTS to BUFFER.  False if some of the program's memory is
   missing.  */
static bool
gather (char *buffer, const struct iovec *parts, size_t size)
{
  for (size_t done = 0; done < size; done += parts->iov_len, parts++)
    if (posix_guarded_copy (buffer + done, parts->iov_base, MIN (parts->iov_len, size - done)) != 0)
      return false;
  return true;
}

/* Writes the first SIZE bytes of PARTS through PORT.  SIZE may exceed one message only if the first
   part has all the bytes.  */
static long
write_together (struct open_port *file, mach_port_t port, const struct iovec *parts, size_t size,
                loff_t offset)
{
  char small[GATHER_MAX_BYTES];
  vm_address_t large = 0;
  long result;

  if (size > 0 && parts->iov_len >= size)
    return write_port (file, port, parts->iov_base, size, offset);
  if (size > sizeof small && vm_allocate (mach_task_self (), &large, size, TRUE) != KERN_SUCCESS)
    return -ENOMEM;
  result = !(large && posix_parts_have_hole (parts, size, (char *)large, size))
                   && gather (large ? (char *)large : small, parts, size)
               ? write_port (file, port, large ? (char *)large : small, size, offset)
               : -EFAULT;
  if (large)
    vm_deallocate (mach_task_self (), large, size);
  return result;
}

/* The same through FILE.  Under RLIMIT_FSIZE it takes the conch, so that no other writer moves the
   position between the check and the write.  */
static long
write_short (struct open_port *file, const struct iovec *parts, size_t size, loff_t offset)
{
  const mach_port_t port = record_locks_writer (file);
  mach_port_t own = size > 0 && limits_bound_files () && uses_position (file, port, offset)
                        ? take_conch (port)
                        : MACH_PORT_NULL;
  long result = write_together (file, MACH_PORT_VALID (own) ? own : port, parts, size, offset);

  if (result == -ENOLCK && MACH_PORT_VALID (own) && has_lost_conch (own))
    result = write_together (file, port, parts, size, offset);
  give_conch_back (own);
  return result;
}

/* Announces a write of SIZE bytes at the position of OWN, which has taken the conch.  Returns that
   position, or AT_FILE_POSITION if the server keeps no room for the write.  */
static loff_t
reserve (mach_port_t own, size_t size)
{
  loff_t start = 0;
  int error;

  do
    error = PERSISTENT (io_seek (own, size, HURD_SEEK_RESERVE, &start));
  while (
      error == HURD_EINTR
      || (error == HURD_ENOLCK && has_lost_conch (own) && TRANSFER (own, io_get_conch (own)) == 0));
  return error || start < 0 ? AT_FILE_POSITION : start;
}

/* Returns the bytes of the first part, with those of the further whole parts that fit into the same
   message.  */
static size_t
run_bytes (const struct iovec *part, const struct iovec *end)
{
  size_t size = part->iov_len;

  while (++part < end && size + part->iov_len <= TRANSFER_MAX_BYTES)
    size += part->iov_len;
  return size;
}

/* Writes the parts through OWN, which has the conch; or through FILE, if OWN is null or loses it.
   An append then ends with a short count, because its rest would be a second piece.  Another write
   goes on as if it had begun at START.  */
static long
write_each (struct open_port *file, mach_port_t own, const struct iovec *parts, int count,
            loff_t offset, loff_t start)
{
  const mach_port_t port = record_locks_writer (file);
  const struct iovec *part = parts, *end = parts + count;
  size_t at = 0; /* in PART */
  long total = 0;

  for (;;)
    {
      while (part < end && at >= part->iov_len)
        at -= part++->iov_len;
      if (part == end)
        return total;
      mach_port_t through = own != MACH_PORT_NULL ? own : port;
      loff_t where = offset == AT_FILE_POSITION ? offset : offset + total;
      size_t size = at > 0 ? part->iov_len - at : run_bytes (part, end);
      long done = at > 0 ? write_port (file, through, (char *)part->iov_base + at, size, where)
                         : write_together (file, through, part, size, where);

      at += MAX (done, 0);
      total += MAX (done, 0);
      if (done == (long)size)
        continue;
      if (!has_lost_conch (own))
        return total > 0 ? total : done;
      if (appends (file, port, offset))
        return total > 0 ? total : write_together (file, port, parts, TRANSFER_MAX_BYTES, offset);
      own = MACH_PORT_NULL;
      offset = start;
    }
}

long
posix_write_parts (struct open_port *file, const struct iovec *parts, int count, size_t size,
                   loff_t offset)
{
  mach_port_t own;
  long result;

  if (size <= TRANSFER_MAX_BYTES)
    return write_short (file, parts, size, offset);
  own = take_conch (record_locks_writer (file));
  if (!MACH_PORT_VALID (own))
    {
      if (count > 1 && socket_keeps_messages (file->port))
        return -EMSGSIZE;
      return appends (file, file->port, offset)
                 ? write_short (file, parts, TRANSFER_MAX_BYTES, offset)
                 : write_each (file, MACH_PORT_NULL, parts, count, offset, offset);
    }
  result = write_each (file, own, parts, count, offset,
                       offset == AT_FILE_POSITION ? reserve (own, size) : offset);
  give_conch_back (own);
  return result;
}
