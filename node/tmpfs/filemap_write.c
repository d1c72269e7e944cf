/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Changes the data or the size of a file that kernels may have mapped; see filemap.h.  */
#include "filemap.h"

#include <hurd/pager_extra.h>
#include <hurd_abi.h>
#include <sys/param.h>

#include "pager.h"

static const char zeros[TMPFS_PAGE_BYTES];

/* A change reserves its waits before its first step, because it cannot stop halfway.  The
   functions below that WAIT rely on that.  MAP may be null.  */
static error_t
reserve_waits (struct user_pager_info *map)
{
  error_t error = map ? server_waits_reserve () : 0;
  if (map && !error)
    map->waiting++;
  return error;
}

static void
release_waits (struct user_pager_info *map)
{
  if (!map)
    return;
  map->waiting--;
  server_waits_release ();
}

/* Copies DATA to OBJECT, and returns how many bytes it took.  The kernel may keep a refusal that
   was meant for another thread (mach/refusals.h).  A failed copy removes it, so each page gets a
   second try, except after a timeout.  */
static size_t
copy_to_object (struct pager *pager, mach_port_t object, uint64_t offset, const char *data,
                size_t bytes)
{
  size_t done = 0;
  for (bool again = false;; again = true)
    {
      uint64_t late_us = server_now_us () + PAGER_KERNEL_ANSWER_MS * 1000;
      size_t copied = bytes - done;
      error_t error = pager_memcpy (pager, object, offset + done, (void *)(data + done), &copied,
                                    VM_PROT_READ | VM_PROT_WRITE);
      done += copied;
      if (!error || (again && !copied) || server_now_us () > late_us)
        return done;
    }
}

/* Writes DATA to the memory object, so that all kernels see it.  Returns how many bytes the object
   took.  WAITS.  */
static size_t
copy_in (struct user_pager_info *map, uint64_t offset, const void *data, size_t bytes)
{
  if (!bytes)
    return 0;
  map->writable = true;
  mach_port_t object = filemap_send_right (map, true);
  if (object == MACH_PORT_NULL)
    return 0;
  server_unlock ();
  size_t done = copy_to_object (map->pager, object, offset, data, bytes);
  /* A changed page sets the file's times when it comes back, so it must come back now.  */
  if (done)
    pager_sync_some (map->pager, offset, done, TRUE);
  server_lock ();
  mach_port_deallocate (mach_task_self (), object);
  return done;
}

/* Zeroes the last page behind FROM, at most up to TO.  FROM is the end of the file, or will be.
   WAITS.  */
static error_t
clear_behind (struct user_pager_info *map, uint64_t from, uint64_t to)
{
  /* Kernels cannot write to a hole, so it is zero already.  A write would need a new page.  */
  if (to <= from || !file_pages_exist (&map->node->pages, from))
    return 0;
  size_t bytes = (size_t)(MIN (to, page_end (from)) - from);
  return copy_in (map, from, zeros, bytes) == bytes ? 0 : HURD_EIO;
}

/* Takes the pages behind SIZE from the kernels, after the file had OLD_SIZE.  WAITS.  */
static void
flush_behind (struct user_pager_info *map, uint64_t size, uint64_t old_size)
{
  uint64_t from = page_end (size), to = page_end (old_size);
  if (from >= to)
    return;
  server_unlock ();
  pager_flush_some (map->pager, from, to - from, TRUE);
  server_lock ();
}

uint64_t
filemap_size (const struct node *node)
{
  return node->filemap && node->filemap->hides_end ? node->filemap->readable_size : node->size;
}

error_t
filemap_write (struct user_pager_info *map, struct node *node, uint64_t offset, const void *data,
               size_t bytes, size_t *written)
{
  *written = 0;
  error_t error = filemap_leave_text (node, false);
  if (error)
    return error;
  if (!map)
    return hurd_from_errno (node_write (&server.store, node, offset, data, bytes, written));
  if (offset < TMPFS_FILE_BYTES_MAX && !filemap_claim (map, offset + bytes))
    return HURD_ENOSPC;
  error = reserve_waits (map);
  if (error)
    return error;
  uint64_t old_size = map->readable_size = node->size;
  map->hides_end = true;
  /* Kernels may have written behind the end of the file.  Those bytes now become part of it, and
     must be zero.  */
  error = map->writable ? clear_behind (map, old_size, offset) : 0;
  /* The file gets its size and its pages before kernels see the new data.  */
  if (!error)
    error = hurd_from_errno (node_reserve (&server.store, node, offset, bytes, &bytes));
  size_t done = error ? 0 : copy_in (map, offset, data, bytes);
  /* The write reports overwritten bytes, which it cannot restore.  A broken append is undone.  */
  if (!error && done < bytes && (done == 0 || offset >= old_size))
    error = HURD_EIO;
  *written = error ? 0 : done;
  uint64_t reserved = node->size, size = *written ? MAX (old_size, offset + done) : old_size;
  if (reserved > size)
    {
      node_set_size (&server.store, node, size);
      flush_behind (map, size, reserved);
    }
  map->hides_end = false;
  /* A watcher that has looked after the earlier notices has seen the old size.  */
  if (node->size > old_size)
    node_written (&server.store, node, offset, done, true);
  release_waits (map);
  return error;
}

static error_t
set_size (struct user_pager_info *map, struct node *node, uint64_t size)
{
  uint64_t old_size = node->size;
  error_t error = filemap_leave_text (node, size == 0);
  if (!error && map && size <= TMPFS_FILE_BYTES_MAX && !filemap_claim (map, size))
    error = HURD_ENOSPC;
  if (error)
    return error;
  if (map && size > old_size && map->writable)
    error = clear_behind (map, old_size, size);
  else if (map && size < old_size) /* kernels keep the last page; the end of it must be zero */
    {
      map->readable_size = size;
      map->hides_end = true;
      error = clear_behind (map, size, old_size);
      map->hides_end = false;
    }
  if (!error)
    error = hurd_from_errno (node_set_size (&server.store, node, size));
  if (!error && map)
    flush_behind (map, size, old_size);
  return error;
}

error_t
filemap_set_size (struct user_pager_info *map, struct node *node, uint64_t size)
{
  error_t error = reserve_waits (map);
  if (error)
    return error;
  error = set_size (map, node, size);
  release_waits (map);
  return error;
}
