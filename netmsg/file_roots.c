/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gives the root of a mount, or of a program from another machine, its cache.  */
#include "file_cache.h"

#include "file_cache_internal.h"
#include "service.h"

#include <mach/notify.h>
#include <sodium.h>
#include <stdlib.h>

/* Takes a reference to RIGHT, and asks for a notice of its death.  False: it is dead.  */
static bool
depend_on (struct file_caches *caches, mach_port_t right)
{
  if (mach_port_mod_refs (mach_task_self (), right, MACH_PORT_RIGHT_SEND, 1) != KERN_SUCCESS)
    return false;
  if (file_cache_watch_death (caches, right))
    return true;
  mach_port_deallocate (mach_task_self (), right);
  return false;
}

static struct file_cache *
make_cache (struct file_caches *caches, mach_port_t root, mach_port_t mount)
{
  struct answers_config config
      = { FILE_CACHE_BYTES, FILE_CACHE_PORTS, .port_bytes = FILE_CACHE_PORT_BYTES };
  struct file_cache *cache = calloc (1, sizeof *cache);
  mach_port_t self = mach_task_self ();

  if (cache == NULL)
    return NULL;
  randombytes_buf (&config.salt, sizeof config.salt);
  cache->answers = answers_new (&config, &caches->service->alloc);
  if (cache->answers != NULL
      && mach_port_allocate (self, MACH_PORT_RIGHT_RECEIVE, &cache->recalls) == KERN_SUCCESS)
    {
      if (mach_port_move_member (self, cache->recalls, caches->set) == KERN_SUCCESS
          && depend_on (caches, root))
        {
          if (!depend_on (caches, mount))
            mount = MACH_PORT_NULL;
          cache->root = root;
          bridge_home (caches->service->bridge, root, &cache->home);
          cache->mount = mount;
          cache->number = ++caches->last_number;
          cache->next = caches->first;
          caches->first = cache;
          file_cache_begin (caches, cache);
          return cache;
        }
      mach_port_mod_refs (self, cache->recalls, MACH_PORT_RIGHT_RECEIVE, -1);
    }
  answers_free (cache->answers);
  free (cache);
  return NULL;
}

static struct file_cache *
find_root (const struct file_caches *caches, mach_port_t root)
{
  struct file_cache *cache = caches->first;

  while (cache != NULL && cache->root != root)
    cache = cache->next;
  return cache;
}

/* Ends the cache that MOUNT has for an earlier root, which the host may keep alive for ever.
   False: MOUNT may not have a cache for ROOT now.  */
static bool
vacate_mount (struct file_caches *caches, mach_port_t root, mach_port_t mount)
{
  struct file_cache *old = caches->first;
  struct rights_key home;

  while (old != NULL && old->mount != mount)
    old = old->next;
  if (old != NULL)
    {
      file_cache_end_soon (caches, old);
      if (old->borrowed > 0)
        return false;
      file_cache_end (caches, old);
    }
  return bridge_home (caches->service->bridge, root, &home)
         && file_caches_have_room (caches, &home);
}

void
file_cache_serve (struct service *service, mach_port_t root, mach_port_t file, mach_port_t mount)
{
  struct file_caches *caches = service->file_caches;
  const struct file_cache *cache;
  struct proxy_note *note;
  uint32_t proxy;

  if (bridge_note (service->bridge, file, &proxy) == NULL
      || bridge_note (service->bridge, root, &proxy) == NULL)
    return; /* a file of this machine */
  if (find_root (caches, root) == NULL
      && (mount == MACH_PORT_NULL || vacate_mount (caches, root, mount)))
    make_cache (caches, root, mount); /* this can leave the bridge for a moment */
  cache = find_root (caches, root);
  note = bridge_note (service->bridge, file, &proxy);
  if (cache != NULL && note != NULL && !note->borrowed
      && file_cache_find (caches, note->cache) == NULL && file_cache_is_home (caches, cache, file))
    *note = (struct proxy_note){ .cache = cache->number, .is_parent = note->is_parent };
}
