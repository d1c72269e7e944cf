/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The caches for programs that other machines start here.

   A program's root directory gets a cache.  Its current directory joins that cache if both have
   the same server.  Otherwise it gets its own, because a server may not answer for another one.  */
#include "file_cache.h"

#include "file_cache_internal.h"
#include "file_server.h"
#include "items.h"
#include "programs.h"
#include "service.h"

#define EXEC_DESCRIPTORS_ITEM 7 /* in exec_exec_paths */

/* Returns the cache that answers for FILE, or NULL.  */
static struct file_cache *
cache_of (struct service *service, mach_port_t file)
{
  uint32_t proxy;
  const struct proxy_note *note
      = MACH_PORT_VALID (file) ? bridge_note (service->bridge, file, &proxy) : NULL;

  return note != NULL ? file_cache_find (service->file_caches, note->cache) : NULL;
}

/* Makes room for a cache of HOME's files.  Ends the one without a mount that no program has come
   with for the longest time.  False: too many of HOME's ended caches still have their memory, or
   all others have borrowed files.  */
static bool
limit_caches (struct file_caches *caches, const struct rights_key *home)
{
  struct file_cache *oldest = NULL;
  unsigned count = 0;

  if (!file_caches_have_room (caches, home))
    return false;
  for (struct file_cache *cache = caches->first; cache != NULL; cache = cache->next)
    if (cache->mount == MACH_PORT_NULL && file_cache_is_of (cache, home))
      {
        if (cache->borrowed == 0 && (oldest == NULL || cache->used_at < oldest->used_at))
          oldest = cache;
        count++;
      }
  if (count >= FILE_CACHES_OF_PEER_MAX && oldest != NULL)
    file_cache_end (caches, oldest);
  return count < FILE_CACHES_OF_PEER_MAX || oldest != NULL;
}

/* Gives DIRECTORY a cache, unless it has one.  If there is no room, the program runs without.  */
static void
serve_directory (struct service *service, mach_port_t directory)
{
  struct file_cache *cache;
  struct rights_key home;

  if (!bridge_home (service->bridge, directory, &home))
    return;
  file_caches_doubt (service->file_caches, &home); /* the program sees what its parent has done */
  if (cache_of (service, directory) == NULL && limit_caches (service->file_caches, &home))
    file_cache_serve (service, directory, directory, MACH_PORT_NULL);
  cache = cache_of (service, directory);
  if (cache != NULL)
    cache->used_at = bridge_now ();
}

/* Lets the cache of ROOT answer for DIRECTORY, too, if its server owns both.  */
static void
join_root (struct service *service, mach_port_t root, mach_port_t directory)
{
  struct file_cache *cache = cache_of (service, root);
  mach_port_t *place;
  bool owns;

  if (cache == NULL || cache->by_notices || cache_of (service, directory) != NULL
      || !file_cache_is_home (service->file_caches, cache, directory))
    return;
  bridge_leave (service->bridge);
  owns = file_server_owns (root, directory);
  bridge_enter (service->bridge);
  cache = cache_of (service, root);
  if (!owns || cache == NULL || cache_of (service, directory) != NULL
      || mach_port_mod_refs (mach_task_self (), directory, MACH_PORT_RIGHT_SEND, 1) != KERN_SUCCESS)
    return;
  place = &cache->directories[cache->directory_turn++ % FILE_CACHE_DIRECTORIES_MAX];
  mach_port_deallocate (mach_task_self (), *place);
  *place = directory;
  file_cache_serve (service, cache->root, directory, MACH_PORT_NULL);
}

void
file_cache_serve_program (struct service *service, const mach_msg_header_t *request)
{
  mach_port_t root = programs_port (request, PROGRAM_ROOT);
  mach_port_t directory = programs_port (request, PROGRAM_DIRECTORY);
  const struct file_cache *cache;
  struct wire_item files;

  serve_directory (service, root);
  join_root (service, root, directory);
  serve_directory (service, directory);
  cache = cache_of (service, root);
  if (cache != NULL && message_item (request, EXEC_DESCRIPTORS_ITEM, &files) && files.ports
      && files.is_inline)
    for (uint32_t i = 0; i < files.number; i++)
      file_writes_allow (service, cache->number, wire_get_port (request + 1, &files, i));
}
