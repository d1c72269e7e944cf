/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads directories.  */
#define _GNU_SOURCE
#include "listing.h"
#include "guard.h"
#include "fd_paths.h"
#include "files.h"
#include "prototypes.h"
#include <dirent.h>
#include <limits.h>
#include <string.h>
#include <hurd/fs.h>

/* The requests that find the end of a listing.  A mount keeps no longer answers in its cache.  */
#define END_REQUESTS_MAX 8
#define END_REQUEST_BYTES 65536

static size_t
record_size (size_t name_length)
{
  return (offsetof (struct dirent, d_name) + name_length + 1 + 7) & ~(size_t)7;
}

/* Programs join names to paths of their own.  So a hostile server could choose the target of a
   copy, by a name such as "../../etc/passwd".  */
static bool
is_file_name (const char *name, size_t length)
{
  return length > 0 && !memchr (name, '/', length) && !memchr (name, '\0', length);
}

bool
listing_next (const char *data, size_t size, size_t *at, const struct hurd_dirent **entry)
{
  const struct hurd_dirent *candidate;

  if (size - *at < sizeof *candidate)
    return false;
  candidate = (const void *)(data + *at);
  if (candidate->d_reclen < sizeof *candidate || candidate->d_reclen > size - *at
      || candidate->d_namlen >= candidate->d_reclen - offsetof (struct hurd_dirent, d_name)
      || (candidate->d_ino != 0 && !is_file_name (candidate->d_name, candidate->d_namlen)))
    return false;
  *entry = candidate;
  *at += candidate->d_reclen;
  return true;
}

static uint64_t
hash_of (const struct hurd_dirent *entry)
{
  const uint64_t scatter = 0x9e3779b97f4a7c15;
  uint64_t hash = entry->d_ino;

  for (unsigned i = 0; i < entry->d_namlen; i++)
    hash = hash * scatter + entry->d_name[i];
  return hash;
}

/* Converts as many entries as fit into BUFFER, up to the end of FOLDER's listing.  Returns how many
   were read from DATA, or -errno if the first one fails.  */
static int
convert_entries (const char *data, size_t data_size, int count, struct open_port *folder,
                 char *buffer, size_t size, long *used)
{
  const struct hurd_dirent *from;
  size_t at = 0;
  struct listing_end *end = &folder->listing_end;
  int first = folder->directory_entry, done = 0;

  *used = 0;
  while (done < count && !end->is_reached && listing_next (data, data_size, &at, &from))
    {
      struct dirent *to = (struct dirent *)(buffer + *used);
      size_t length = record_size (from->d_namlen);

      if (length > size - *used)
        return done > 0 ? done : -EINVAL;
      if (posix_has_hole (to, length, data, data_size) || !posix_guarded_write_all (to, length))
        return *used > 0 ? done : -EFAULT;
      done++;
      if (from->d_ino == 0) /* a removed name left this entry empty */
        continue;
      to->d_ino = from->d_ino;
      to->d_off = first + done;
      to->d_reclen = length;
      to->d_type = from->d_type;
      memcpy (to->d_name, from->d_name, from->d_namlen);
      to->d_name[from->d_namlen] = '\0';
      *used += length;
      end->is_reached
          = end->hash != 0 && (long)first + done > end->index && hash_of (from) == end->hash;
    }
  return done == 0 && count > 0 ? -EIO : done;
}

bool
listing_own (data_t data, size_t size)
{
  if (posix_guarded_write_all (data, size))
    return true;
  vm_deallocate (mach_task_self (), (vm_address_t)data, size);
  return false;
}

/* Moves END to the last name among the COUNT entries in DATA.  The first has the number INDEX.
   Returns the number of the entry behind them.  */
static int
move_end (struct listing_end *end, int index, const char *data, size_t size, int count)
{
  const struct hurd_dirent *entry;

  for (size_t at = 0; count-- > 0 && index < INT_MAX && listing_next (data, size, &at, &entry);
       index++)
    if (entry->d_ino != 0)
      *end = (struct listing_end){ hash_of (entry), index };
  return index;
}

/* Returns the end of DIRECTORY, whose first COUNT entries are in the caller's DATA.  */
static struct listing_end
find_end (mach_port_t directory, data_t data, mach_msg_type_number_t size, int count)
{
  struct listing_end end = {};
  int next = move_end (&end, 0, data, size, count);

  for (int i = 0; i < END_REQUESTS_MAX; i++)
    {
      size = 0;
      if (FORSAKABLE (
              dir_readdir (directory, &data, &size, next, ALL_ENTRIES, END_REQUEST_BYTES, &count))
          || !listing_own (data, size))
        break;
      next = move_end (&end, next, data, size, count);
      if (size > 0)
        vm_deallocate (mach_task_self (), (vm_address_t)data, size);
      if (count == 0)
        return end;
    }
  return (struct listing_end){};
}

/* Returns the bytes in BUFFER, or an error.  ALL_EMPTY: the answer had only empty entries.  */
#define ALL_EMPTY LONG_MIN
static long
read_entries (struct open_port *open_port, char *buffer, size_t size)
{
  data_t data = NULL;
  mach_msg_type_number_t data_size = 0;
  int count = 0, done;
  long used;

  if (open_port->listing_end.is_reached)
    return 0;
  int error
      = FORSAKABLE (dir_readdir (open_port->port, &data, &data_size, open_port->directory_entry,
                                 ALL_ENTRIES, size < READDIR_BYTES ? READDIR_BYTES : size, &count));

  if (error == MIG_BAD_ID || error == HURD_EOPNOTSUPP)
    return -ENOTDIR; /* a terminal, pipe or socket */
  if (error)
    return posix_error (error);
  if (!listing_own (data, data_size))
    return -EIO;
  if (open_port->directory_entry == 0)
    open_port->listing_end = find_end (open_port->port, data, data_size, count);
  done = convert_entries (data, data_size, count, open_port, buffer, size, &used);
  if (data_size > 0)
    vm_deallocate (mach_task_self (), (vm_address_t)data, data_size);
  if (done < 0)
    return done;
  if (done > INT_MAX - open_port->directory_entry)
    return -EOVERFLOW;
  open_port->directory_entry += done;
  open_port->is_directory = true;
  return used == 0 && done > 0 ? ALL_EMPTY : used;
}

long
sys_getdents64 (int fd, void *buffer, size_t size)
{
  struct open_port *open_port = fd_get (fd);
  long result;

  if (!open_port)
    return -EBADF;
  do
    result
        = (open_port->lists_descriptors ? fd_folder_read : read_entries) (open_port, buffer, size);
  while (result == ALL_EMPTY);
  open_port_put (open_port);
  return result;
}
