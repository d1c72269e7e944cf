/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The functions that libpager calls, from threads of its own, to read and write pages.  */
#include "pager.h"

#include <errno.h>
#include <hurd/pager_extra.h>

#include "filemap.h"

/* Returns the length of the run that begins at OFFSET, at most WANTED: pages that all exist, or
   that are all holes.  */
static size_t
run_of (const struct node *node, uint64_t offset, size_t wanted, bool *hole)
{
  uint64_t end = page_end (node->size);
  size_t run = 0;
  if (wanted > end - offset)
    wanted = (size_t)(end - offset);
  *hole = !file_pages_exist (&node->pages, offset);
  while (run < wanted && !file_pages_exist (&node->pages, offset + run) == *hole)
    run += TMPFS_PAGE_BYTES;
  return run;
}

error_t
pager_read_pages (struct user_pager_info *map, vm_offset_t offset, vm_size_t length,
                  vm_address_t *buffer, vm_size_t *read, int *write_lock)
{
  bool hole;
  vm_address_t memory = 0;
  if (vm_allocate (mach_task_self (), &memory, length, TRUE))
    return EIO;
  server_lock ();
  const struct node *node = map->source ? map->source : map->node;
  size_t bytes = offset < page_end (node->size) ? run_of (node, offset, length, &hole) : 0;
  if (bytes && !hole)
    file_pages_read (&node->pages, offset, (void *)memory, bytes);
  filemap_counts.pages_out += bytes / TMPFS_PAGE_BYTES;
  map->supplied_bytes += bytes;
  cached_pages_watch (map);
  server_unlock ();
  if (bytes < length)
    vm_deallocate (mach_task_self (), memory + bytes, length - bytes);
  if (!bytes)
    return EIO; /* OFFSET is behind the end */
  *buffer = memory;
  *read = bytes;
  *write_lock = hole; /* a page for a hole is allocated when it is written */
  return 0;
}

error_t
pager_read_page (struct user_pager_info *map, vm_offset_t page, vm_address_t *buffer,
                 int *write_lock)
{
  vm_size_t read;
  return pager_read_pages (map, page, TMPFS_PAGE_BYTES, buffer, &read, write_lock);
}

/* Bytes behind the end do not belong to the file and are dropped.  */
error_t
pager_write_pages (struct user_pager_info *map, vm_offset_t offset, vm_address_t data,
                   vm_size_t length, vm_size_t *written)
{
  size_t done, bytes = length;
  int error = 0;
  *written = 0;
  server_lock ();
  struct node *node = map->node;
  if (offset >= node->size)
    bytes = 0;
  else if (bytes > node->size - offset)
    bytes = (size_t)(node->size - offset);
  if (bytes)
    error = node_write (&server.store, node, offset, (const void *)data, bytes, &done);
  if (!error && bytes && done < bytes)
    error = ENOSPC;
  filemap_counts.pages_in += length / TMPFS_PAGE_BYTES;
  server_unlock ();
  *written = error ? 0 : length;
  return error;
}

error_t
pager_write_page (struct user_pager_info *map, vm_offset_t page, vm_address_t buffer)
{
  vm_size_t written;
  return pager_write_pages (map, page, buffer, TMPFS_PAGE_BYTES, &written);
}

error_t
pager_unlock_page (struct user_pager_info *map, vm_offset_t page)
{
  server_lock ();
  size_before_request ();
  bool room = page < page_end (map->node->size)
              && file_pages_reserve (&server.store.pool, &map->node->pages, page, TMPFS_PAGE_BYTES)
                     == TMPFS_PAGE_BYTES;
  size_after_change ();
  server_unlock ();
  return room ? 0 : ENOSPC;
}

void
pager_notify_evict (struct user_pager_info *map, vm_offset_t page)
{
}

/* Takes no lock, because libpager may call this with its own locks held.  */
error_t
pager_report_extent (struct user_pager_info *map, vm_address_t *offset, vm_size_t *size)
{
  *offset = 0;
  *size = page_end (__atomic_load_n (&map->node->size, __ATOMIC_RELAXED));
  return 0;
}
