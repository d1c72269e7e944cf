/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Takes the pages of writable mappings back from the kernels before memory runs out.

   The kernel's copy of a page takes memory beside the store's, and belongs to no program.  The
   kernel itself returns a changed page only when all tasks wait for memory.  This server is one of
   them, so it could not take the page then.  */
#include <hurd/pager_extra.h>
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

/* The same, but 0 if only other machines map the file.  Their pages take none of our memory.  */
static uint64_t
local_bytes (const struct user_pager_info *map)
{
  struct pager_statistics statistics = {};
  if (cached_bytes (map) > 0)
    pager_get_statistics (map->pager, &statistics);
  return statistics.local_clients > 0 ? cached_bytes (map) : 0;
}

static uint64_t
sum_of (uint64_t (*bytes_of) (const struct user_pager_info *map))
{
  uint64_t bytes = 0;
  for (const struct user_pager_info *map = filemap_first (); map; map = map->next)
    bytes += bytes_of (map);
  return bytes;
}

/* Tells whether CACHED bytes are more than this disk's share of those that may always stay.  The
   share spares small mappings while a large file that is only read keeps the free memory low.  */
static bool
exceeds_share (uint64_t cached)
{
  uint64_t all = server.size.memory_bytes / TMPFS_CACHED_PART, own = size_held_bytes ();
  return cached > all || cached > all / (1 + server_report_usage ().bytes / own);
}

static bool
memory_is_short (uint64_t cached)
{
  struct vm_statistics now;
  uint64_t needed = server.size.memory_bytes / 100 * TMPFS_CACHED_SHORT_PERCENT
                    + cached / TMPFS_CACHED_MESSAGES_PART;
  return vm_statistics (mach_task_self (), &now) == KERN_SUCCESS
         && (uint64_t)now.free_count * now.pagesize < needed;
}

/* The reference keeps a pager in the list while the lock is free.  Nothing waits for a kernel,
   because one of another machine can be silent.  */
static void
return_all (void)
{
  for (struct user_pager_info *map = filemap_first (), *next; map; map = next)
    {
      struct pager *pager = local_bytes (map) > 0 ? filemap_ref_pager (map) : NULL;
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

/* Ends when kernels have too few pages to matter.  Those on other machines count for that, because
   libpager can pass them to the local kernel without a call.  */
static void *
watch (void *unused)
{
  server_lock ();
  while (sum_of (cached_bytes) > 0)
    {
      uint64_t bytes = sum_of (local_bytes);
      if (bytes > 0 && memory_is_short (bytes) && exceeds_share (bytes))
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
