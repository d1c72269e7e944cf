/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "filemap.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <hurd/pager_extra.h>
#include <hurd_abi.h>

#include "caches.h"
#include "locks.h"
#include "pager.h"

struct filemap_counts filemap_counts;

static struct
{
  struct port_bucket *bucket;
  struct user_pager_info *all;
  uint64_t reserve_bytes; /* that all pagers have taken from the reserve */
  pthread_cond_t changed; /* signalled when CHANGING becomes false */
} maps = { .changed = PTHREAD_COND_INITIALIZER };

error_t
filemap_start (void)
{
  struct pager_requests *requests;
  uint64_t memory = heap_machine_bytes ();
  pager_set_budget ((memory ? memory : TMPFS_BYTES_MAX_UNKNOWN) / TMPFS_PAGERS_PART);
  maps.bucket = ports_create_bucket ();
  if (!maps.bucket)
    return HURD_ENOMEM;
  return hurd_from_errno (pager_start_workers (maps.bucket, &requests));
}

/* ---- making a memory object */

/* Returns the memory that a pager may need for a file of SIZE bytes.  */
static uint64_t
pager_bytes (uint64_t size)
{
  return PAGER_OWN_BYTES + size / TMPFS_PAGE_BYTES * TMPFS_PAGER_PAGE_BYTES;
}

/* Programs run in a full file system.  But a long file gets no reserve, because it would keep them
   out.  All pagers together take less than half of it, so that all users can still open files.  */
static bool
claim_reserve (struct user_pager_info *map, uint64_t bytes)
{
  uint64_t eighth = heap.reserve / 8;
  if (bytes > TMPFS_PAGER_EIGHTHS * eighth
      || maps.reserve_bytes + bytes > TMPFS_ALL_PAGERS_EIGHTHS * eighth
      || !heap_claim_reserve (bytes))
    return false;
  map->reserve_bytes = bytes;
  maps.reserve_bytes += bytes;
  return true;
}

static void
release_claim (const struct user_pager_info *map)
{
  heap_release (map->claimed);
  server.size.promised_bytes -= map->claimed;
  maps.reserve_bytes -= map->reserve_bytes;
}

bool
filemap_claim (struct user_pager_info *map, uint64_t size)
{
  uint64_t bytes = pager_bytes (size);
  if (bytes <= map->claimed)
    return true;
  if (!heap_claim (bytes - map->claimed) && (map->claimed || !claim_reserve (map, bytes)))
    return false;
  server.size.promised_bytes += bytes - map->claimed;
  map->claimed = bytes;
  return true;
}

/* The pager may be about to end.  It cannot end while the caller has the lock.  */
static struct pager_statistics
statistics_of (const struct node *node)
{
  struct pager_statistics statistics = {};
  if (node->filemap)
    pager_get_statistics (node->filemap->pager, &statistics);
  return statistics;
}

/* Makes MAP the pager of NODE, or none.  The losses of the pager before stay counted.  */
static void
set_filemap (struct node *node, struct user_pager_info *map)
{
  node->losses += statistics_of (node).lost_writers;
  node->filemap = map;
}

static struct user_pager_info *
filemap_make (struct node *node, const struct ids *ids)
{
  struct user_pager_info *map = calloc (1, sizeof (*map));
  if (!map)
    return NULL;
  map->node = node;
  map->charged = pager_bytes (node->size);
  if (account_charge (ids, CHARGE_PAGER, map->charged, &map->account)
      && filemap_claim (map, node->size))
    map->pager = pager_create (map, maps.bucket, FALSE, MEMORY_OBJECT_COPY_DELAY, FALSE);
  if (!map->pager)
    {
      account_release (map->account, CHARGE_PAGER, map->charged);
      release_claim (map);
      free (map);
      return NULL;
    }
  node_ref (node);
  set_filemap (node, map);
  map->next = maps.all;
  map->link = &maps.all;
  if (map->next)
    map->next->link = &map->next;
  maps.all = map;
  filemap_counts.maps++;
  return map;
}

struct user_pager_info *
filemap_first (void)
{
  return maps.all;
}

struct pager *
filemap_ref_pager (const struct user_pager_info *map)
{
  const struct port_info *port = map ? (const struct port_info *)map->pager : NULL;
  return port ? ports_lookup_payload (maps.bucket, port->payload, NULL) : NULL;
}

/* True while this thread calls libpager with the server's lock held.  pager_clear_user_data must
   not take the lock again then.  */
static __thread bool locked_here;

void
filemap_drop_pager (struct pager *pager)
{
  locked_here = true;
  ports_port_deref (pager);
  locked_here = false;
}

mach_port_t
filemap_send_right (struct user_pager_info *map, bool writable)
{
  struct pager *pager = filemap_ref_pager (map);
  if (!pager)
    return MACH_PORT_NULL;
  map->writable |= writable;
  filemap_follow_locks (map->node);
  cached_pages_watch (map);
  mach_port_t right = writable ? ports_get_send_right (pager) : pager_create_ro_port (pager);
  filemap_drop_pager (pager);
  return right;
}

static bool
are_held (const struct record_locks *locks)
{
  return locks && locks->held;
}

void
filemap_follow_locks (struct node *node)
{
  struct user_pager_info *map = node->filemap;
  bool keeps = map && map->writable && (are_held (node->locks) || are_held (node->flocks));
  if (!map || keeps == map->keeps_losses || (keeps && !filemap_ref_pager (map)))
    return;
  map->keeps_losses = keeps;
  pager_keep_losses (map->pager, keeps);
  if (!keeps)
    filemap_drop_pager (map->pager);
}

/* ---- the memory objects of running programs */

error_t
filemap_leave_text (struct node *node, bool emptied)
{
  char page[TMPFS_PAGE_BYTES];
  struct user_pager_info *text = node->text;
  if (!text)
    return 0;
  struct file_pages *kept = &text->node->pages;
  if (emptied)
    {
      *kept = node->pages;
      node->pages = (struct file_pages){};
    }
  else if (node->pages.pages > TMPFS_TEXT_COPY_PAGES_MAX)
    return HURD_ETXTBSY;
  for (uint64_t at = 0; !emptied && file_pages_next (&node->pages, &at); at += sizeof (page))
    {
      file_pages_read (&node->pages, at, page, sizeof (page));
      if (file_pages_write (&server.store.pool, kept, at, page, sizeof (page)) == sizeof (page))
        continue;
      file_pages_cut (&server.store.pool, kept, 0);
      return HURD_ETXTBSY;
    }
  text->charged += kept->pages * TMPFS_PAGE_BYTES;
  account_grow (text->account, CHARGE_PAGER, kept->pages * TMPFS_PAGE_BYTES);
  text->source = NULL;
  node->text = NULL;
  node_drop (&server.store, node);
  return 0;
}

static error_t
make_text (struct node *node, const struct ids *ids)
{
  struct node *copy;
  int error = node_make (&server.store, S_IFREG, 0, 0, &copy);
  if (error)
    return hurd_from_errno (error);
  copy->size = filemap_size (node);
  struct user_pager_info *map = filemap_make (copy, ids);
  node_drop (&server.store, copy);
  if (!map)
    return HURD_ENOMEM;
  node_ref (node);
  map->source = node;
  node->text = map;
  return 0;
}

error_t
filemap_text (struct node *node, const struct ids *ids, mach_port_t *right)
{
  error_t error = filemap_sync (node, 0, node->size);
  if (error)
    return error;
  struct pager *own = NULL;
  *right = filemap_send_right (node->text, false);
  if (*right != MACH_PORT_NULL)
    return 0;
  node->text = NULL; /* its pager is about to end */
  /* Kernels with a writable mapping change the file without a request, so the old contents are
     copied now.  */
  bool copies = node->filemap && node->filemap->writable;
  if (copies && !account_fits (ids, CHARGE_PAGER, node->pages.pages * TMPFS_PAGE_BYTES))
    return HURD_ENOMEM;
  error = make_text (node, ids);
  if (error)
    return error;
  own = node->text->pager;
  *right = filemap_send_right (node->text, false);
  if (copies)
    error = filemap_leave_text (node, false);
  if (error)
    node->text = NULL;      /* its pager ends a moment later, and no other request may get it */
  filemap_drop_pager (own); /* the send rights keep the pager from here on */
  if (!error && *right == MACH_PORT_NULL)
    error = HURD_ENOMEM;
  if (error && *right != MACH_PORT_NULL)
    mach_port_deallocate (mach_task_self (), *right);
  return error;
}

error_t
filemap_confirm (struct node *node)
{
  if (node->filemap && node->filemap->writable)
    return HURD_EBUSY;
  node->confirmed = true;
  return 0;
}

error_t
filemap_right (struct node *node, const struct ids *ids, bool writable, mach_port_t *right)
{
  /* While there is a pager, no cache gets new promises.  */
  error_t error = writable ? cache_break (node) : 0;
  if (!error && writable && S_ISREG (node->mode))
    error = filemap_leave_text (node, false);
  if (!error && !S_ISREG (node->mode)) /* the lock was released meanwhile */
    error = HURD_EOPNOTSUPP;
  if (error)
    return error;
  if (writable && node->confirmed)
    node_changed (&server.store, node);
  *right = filemap_send_right (node->filemap, writable);
  if (*right != MACH_PORT_NULL)
    return 0;
  /* There is no pager, or its last thread is about to end it and waits for the lock.  */
  struct user_pager_info *map = filemap_make (node, ids);
  if (!map)
    return HURD_ENOMEM;
  *right = filemap_send_right (map, writable);
  filemap_drop_pager (map->pager); /* the send rights keep the pager from here on */
  return *right != MACH_PORT_NULL ? 0 : HURD_ENOMEM;
}

/* ---- writing back what kernels have changed */

/* However many requests wait for one file, half of the other threads stay free.  The request that
   changes the file does not ask, because the others wait for it.  */
static bool
is_crowded (const struct user_pager_info *map)
{
  return map->waiting > server_waits_left ();
}

/* Counts the time in which libpager will look at its records for BYTES of NODE.  Other requests for
   the file wait meanwhile, some of them with the server's lock.  */
static void
charge_sync (const struct node *node, uint64_t bytes)
{
  uint64_t pages = bytes / TMPFS_PAGE_BYTES;
  if (pages <= TMPFS_SYNC_FREE_PAGES)
    return;
  uint64_t records = statistics_of (node).record_bytes / TMPFS_PAGER_PAGE_BYTES;
  server_will_work (MIN (pages, records) * TMPFS_SYNC_PAGE_NS / 1000);
}

/* Begin and end a wait for MAP's kernels, as server_wait_begin and server_wait_end do.  BYTES of
   the file are synced meanwhile.  */
static error_t
wait_begin (struct user_pager_info *map, uint64_t bytes)
{
  if (is_crowded (map))
    return HURD_EUSERS;
  charge_sync (map->node, bytes);
  map->waiting++; /* before another thread can have the lock */
  error_t error = server_wait_begin ();
  if (error)
    map->waiting--;
  return error;
}

static void
wait_end (struct user_pager_info *map)
{
  server_lock ();
  map->waiting--;
  server_rest (); /* the long part of the request may come only now */
  server_waits_release ();
}

/* Returns whether the machine has memory for copies of BYTES of NODE.  For pager_sync, the kernel
   copies all changed pages before tmpfs can store the first.  pager_return needs no copies.  */
static bool
copies_fit (const struct node *node, uint64_t bytes)
{
  struct vm_statistics memory;
  uint64_t pages = MIN (node->pages.pages, bytes / TMPFS_PAGE_BYTES);
  return pages <= TMPFS_SYNC_FEW_PAGES || vm_statistics (mach_task_self (), &memory)
         || pages < (uint64_t)memory.free_count / TMPFS_SYNC_FREE_PART;
}

error_t
filemap_sync (struct node *node, uint64_t offset, uint64_t bytes)
{
  struct user_pager_info *map = node->filemap;
  struct pager *pager = map && map->writable && bytes ? filemap_ref_pager (map) : NULL;
  if (!pager)
    return 0;
  bool fits = copies_fit (node, bytes);
  error_t error = wait_begin (map, bytes);
  if (!error)
    {
      (fits ? pager_sync_some : pager_return_some) (pager, offset, bytes, TRUE);
      if (pager_has_lost (pager, offset, bytes))
        error = HURD_EIO;
      wait_end (map);
      error = server_may_go_on (error);
    }
  filemap_drop_pager (pager);
  return error;
}

/* Tells whether a sync of MAP may begin for which nobody waits, and notes its time.  No thread
   limits such syncs, so they would pile up in libpager and in the kernels.  */
static bool
may_sync_unawaited (struct user_pager_info *map)
{
  uint64_t now = server_now_us ();
  if (now < map->unawaited_us)
    return false;
  map->unawaited_us = now + TMPFS_SYNC_AGAIN_US;
  return true;
}

static error_t
sync_file (struct node *node, bool wait)
{
  struct user_pager_info *map = node->filemap;
  struct pager *pager
      = map && map->writable && (wait || may_sync_unawaited (map)) ? filemap_ref_pager (map) : NULL;
  if (!pager)
    return 0;
  uint64_t size = node->size;
  bool fits = copies_fit (node, size);
  error_t error = wait_begin (map, size);
  if (!error)
    {
      (fits ? pager_sync : pager_return) (pager, wait);
      if (wait && pager_has_lost (pager, 0, size))
        error = HURD_EIO;
      wait_end (map);
    }
  filemap_drop_pager (pager);
  return error;
}

error_t
filemap_sync_all (struct node *node)
{
  return sync_file (node, true);
}

bool
filemap_may_sync (const struct node *node, const struct ids *ids)
{
  return !access_check_owner (node, ids) || !access_check (node, ids, MAY_WRITE);
}

uint32_t
filemap_losses (const struct node *node, bool *go_on)
{
  struct pager_statistics statistics = statistics_of (node);
  if (go_on)
    *go_on = statistics.lingering_writers > 0;
  return node->losses + statistics.lost_writers - statistics.lingering_writers;
}

error_t
filemap_sync_everything (const struct ids *ids)
{
  uint64_t end_us = server_now_us () + TMPFS_SYNCFS_US;
  size_t count = 0;
  error_t error = 0;
  struct node **nodes = malloc ((filemap_counts.maps + 1) * sizeof (*nodes));
  if (!nodes)
    return HURD_ENOMEM;
  for (struct user_pager_info *map = maps.all; map; map = map->next)
    if (map->writable && map->node->links > 0 && (!ids || filemap_may_sync (map->node, ids)))
      {
        nodes[count++] = map->node;
        node_ref (map->node);
      }
  for (size_t i = 0; i < count; i++)
    {
      bool late = server_now_us () > end_us;
      if (!late)
        server_will_work (TMPFS_SYNCFS_FILE_US);
      error_t result = sync_file (nodes[i], !late);
      if (!error)
        error = late ? HURD_ETIMEDOUT : result;
      node_drop (&server.store, nodes[i]);
    }
  free (nodes);
  return error;
}

/* ---- changes by requests */

static error_t
begin_change (struct node *node, struct user_pager_info **changed)
{
  *changed = NULL;
  while (filemap_ref_pager (node->filemap))
    {
      struct user_pager_info *map = node->filemap;
      if (!map->changing)
        {
          map->changing = true;
          *changed = map;
          return 0;
        }
      error_t error = is_crowded (map) ? HURD_EUSERS : 0;
      map->waiting++;
      if (!error)
        error = server_may_go_on (server_wait_on (&maps.changed));
      map->waiting--;
      filemap_drop_pager (map->pager);
      if (error)
        return error;
    }
  return 0;
}

error_t
filemap_begin_change (struct node *node, struct user_pager_info **changed)
{
  for (;;)
    {
      error_t error = begin_change (node, changed);
      if (!error && !S_ISREG (node->mode))
        {
          /* The file has become a symbolic link or the like while this request waited.  */
          filemap_end_change (*changed);
          return HURD_EOPNOTSUPP;
        }
      if (error || !node->promised)
        return error;
      filemap_end_change (*changed);
      error = cache_break (node);
      if (error)
        return error;
    }
}

void
filemap_end_change (struct user_pager_info *map)
{
  if (!map)
    return;
  map->changing = false;
  pthread_cond_broadcast (&maps.changed);
  filemap_drop_pager (map->pager);
}

/* ---- the end of a pager */

void
pager_clear_user_data (struct user_pager_info *map)
{
  bool lock = !locked_here;
  if (lock)
    server_lock ();
  if (map->node->filemap == map)
    set_filemap (map->node, NULL);
  *map->link = map->next;
  if (map->next)
    map->next->link = map->link;
  filemap_counts.maps--;
  if (map->source)
    {
      if (map->source->text == map)
        map->source->text = NULL;
      node_drop (&server.store, map->source);
    }
  node_drop (&server.store, map->node);
  account_release (map->account, CHARGE_PAGER, map->charged);
  release_claim (map);
  free (map);
  server_end_if_forgotten ();
  if (lock)
    {
      size_after_change (); /* no request may follow */
      server_unlock ();
    }
}

void
pager_dropweak (struct user_pager_info *map)
{
}
