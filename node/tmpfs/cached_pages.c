/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Takes the pages of writable mappings back from the kernels before memory runs out.

   The kernel's copy of a page takes memory beside the store's, and belongs to no program.  The
   kernel itself returns a changed page only when all tasks wait for memory.  This server is one of
   them, so it could not take the page then.  */
#include <mach/vm_statistics.h>
#include <sys/param.h>
#include <unistd.h>

#include "filemap.h"
#include "pager.h"

/* Returns how many bytes of MAP kernels may have changed, or 0 if they are few.  The disk has
   counted a few with each mapped file.  That also spares the clock's wired page, which the kernel
   would never return.  */
static uint64_t
cached_bytes (const struct user_pager_info *map)
{
  uint64_t bytes = MIN (map->supplied_bytes, map->node->size);
  return map->writable && bytes > TMPFS_CACHED_FEW_BYTES ? bytes : 0;
}

static uint64_t
all_cached_bytes (void)
{
  uint64_t bytes = 0;
  for (const struct user_pager_info *map = filemap_first (); map; map = map->next)
    bytes += cached_bytes (map);
  return bytes;
}

static bool
memory_is_short (void)
{
  struct vm_statistics now;
  return vm_statistics (mach_task_self (), &now) == KERN_SUCCESS
         && (uint64_t)now.free_count * now.pagesize
                < server.size.memory_bytes / 100 * TMPFS_CACHED_SHORT_PERCENT;
}

/* The reference keeps a pager in the list while the lock is free.  Nothing waits for a kernel,
   because one of another machine can be silent.  */
static void
return_all (void)
{
  for (struct user_pager_info *map = filemap_first (), *next; map; map = next)
    {
      struct pager *pager = cached_bytes (map) > 0 ? filemap_ref_pager (map) : NULL;
      if (pager)
        {
          map->supplied_bytes = 0;
          server_unlock ();
          pager_return (pager, FALSE);
          server_lock ();
        }
      next = map->next;
      if (pager)
        filemap_drop_pager (pager);
    }
}

/* Ends when kernels have too few pages to matter.  */
static void *
watch (void *unused)
{
  uint64_t bytes;
  server_lock ();
  while ((bytes = all_cached_bytes ()) > 0)
    {
      if (bytes > server.size.memory_bytes / TMPFS_CACHED_PART && memory_is_short ())
        return_all ();
      server_unlock ();
      usleep (TMPFS_CACHED_LOOK_US);
      server_lock ();
    }
  server.watches_cached_pages = false;
  server_unlock ();
  return NULL;
}

void
cached_pages_watch (const struct user_pager_info *map)
{
  if (!server.watches_cached_pages && cached_bytes (map) > 0)
    server.watches_cached_pages = server_start_thread (watch);
}
