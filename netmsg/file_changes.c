/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The requests by which programs of this machine change files of another one.  They travel as they
   came, but the caches here must know of them.  */
#include "file_cache.h"

#include "file_cache_internal.h"
#include "items.h"
#include "service.h"

#include <string.h>

#define LOOKUP_RESULT_ITEM 3 /* in the reply to dir_lookup */

/* Returns the flags of MESSAGE, if it is a dir_lookup; or 0.  */
static int
lookup_flags (const mach_msg_header_t *message)
{
  const struct dir_lookup_start *lookup = (const struct dir_lookup_start *)message;

  return message->msgh_id == DIR_LOOKUP && message->msgh_size >= sizeof *lookup ? lookup->flags : 0;
}

static bool
is_change (const mach_msg_header_t *message)
{
  switch (message->msgh_id)
    {
    case FILE_CHOWN ... FILE_SET_SIZE:
    case FILE_UTIMENS:
    case FILE_SET_TRANSLATOR:
    case DIR_MKDIR ... DIR_RENAME:
    case IO_WRITE:
      return true;
    default:
      return lookup_flags (message) & (WIRE_O_CREAT | WIRE_O_TRUNC);
    }
}

/* --- Before a change.  The server need not recall what is returned before.  --- */

static void
give_back (struct file_caches *caches, struct file_cache *cache, uint32_t proxy, mach_port_t file,
           uint64_t node)
{
  struct
  {
    mach_msg_header_t header;
    struct number_item holder, node, stamp;
  } returned = { .holder = number_item (cache->holder), .node = number_item (node) };

  if (!answers_know (cache->answers, node))
    return;
  returned.stamp = number_item (answers_return (cache->answers, node));
  file_cache_release (cache);
  file_cache_ask (caches, proxy, file, MACH_PORT_NULL, &returned.header, PROMISE_RETURNED,
                  sizeof returned, false);
}

/* The start of the requests that name a file in a directory.  */
struct name_start
{
  mach_msg_header_t header;
  mach_msg_type_t name_type;
  char name[NAME_BYTES];
};

/* NAME is about to appear in the directory of NOTE, or to disappear.  */
static void
give_name_back (struct file_caches *caches, struct file_cache *cache, uint32_t proxy,
                const struct proxy_note *note, mach_port_t file, const char *name)
{
  uint64_t directory = note->node;

  give_back (caches, cache, proxy, file, promise_name_number (directory, name, strlen (name)));
  give_back (caches, cache, proxy, file, directory);
}

void
file_changes_announce (struct file_caches *caches, struct file_cache *cache, uint32_t proxy,
                       const struct proxy_note *note, const mach_msg_header_t *message)
{
  const struct name_start *start = (const struct name_start *)message;
  mach_port_t file = message->msgh_local_port;
  int id = message->msgh_id;
  bool removes = id == DIR_RMDIR || id == DIR_UNLINK || id == DIR_RENAME;

  if (cache->by_notices || !is_change (message))
    return;
  if (!removes && id != DIR_MKDIR && id != DIR_LOOKUP)
    give_back (caches, cache, proxy, file, note->node);
  else if (message->msgh_size >= sizeof *start && memchr (start->name, 0, NAME_BYTES) != NULL
           && strchr (start->name, '/') == NULL)
    {
      if (removes)
        give_back (caches, cache, proxy, file,
                   file_cache_node_named (caches, cache, note, start->name));
      give_name_back (caches, cache, proxy, note, file, start->name);
    }
}

/* --- After a change --- */

/* Returns a cache of HOME's files that lives by notices, or NULL.  */
static struct file_cache *
cache_by_notices (const struct file_caches *caches, const struct rights_key *home)
{
  for (struct file_cache *cache = caches->first; cache != NULL; cache = cache->next)
    if (cache->by_notices && file_cache_is_of (cache, home))
      return cache;
  return NULL;
}

void
file_caches_doubt (struct file_caches *caches, const struct rights_key *home)
{
  for (struct file_cache *cache = caches->first; cache != NULL; cache = cache->next)
    if (cache->by_notices && file_cache_is_of (cache, home))
      {
        answers_clear (cache->answers);
        file_cache_release (cache);
      }
}

static bool
is_lock (const mach_msg_header_t *message)
{
  return message->msgh_id == FILE_LOCK || message->msgh_id == FILE_RECORD_LOCK;
}

/* Tells whether the program relies on the newest state of all files when MESSAGE is answered.
   After a lock it expects the changes of the last owner, and after a sync those of its
   mappings.  */
static bool
needs_newest (const mach_msg_header_t *message)
{
  return is_change (message) || is_lock (message) || message->msgh_id == FILE_SYNC;
}

/* Leads the answer to MESSAGE through file_changes_finish, if a cache needs to see it.  */
static void
watch_answer (struct file_caches *caches, struct file_cache *cache, mach_msg_header_t *message)
{
  bool may_gather = cache != NULL && !cache->by_notices && (lookup_flags (message) & WIRE_O_WRITE);
  struct rights_key home;
  struct pending *pending;
  mach_port_t reply;

  if (!(may_gather || needs_newest (message))
      || !bridge_home (caches->service->bridge, message->msgh_local_port, &home)
      || (!may_gather && (cache = cache_by_notices (caches, &home)) == NULL))
    return;
  pending = file_cache_pending (caches, cache, PENDING_CHANGE, &reply);
  if (pending == NULL)
    {
      file_caches_doubt (caches, &home);
      return;
    }
  pending->home = home;
  pending->asker = asker_of (message);
  message->msgh_remote_port = reply;
  /* The server must not grant a dead program's lock, so end_forsaken must run at once.  */
  if (is_lock (message))
    file_cache_watch_death (caches, pending->asker.reply);
}

bool
file_cache_leaving (struct service *service, uint32_t number, struct proxy_note *note,
                    mach_msg_header_t *message)
{
  uint32_t cache = note->cache;

  if (file_writes_take (service->file_caches, number, note, message))
    return true;
  if (asker_may_wait (message))
    watch_answer (service->file_caches, file_cache_find (service->file_caches, cache), message);
  return false;
}

void
file_changes_finish (struct file_caches *caches, const struct pending *pending,
                     mach_msg_header_t *message)
{
  const struct file_cache *cache = file_cache_find (caches, pending->cache);

  file_caches_doubt (caches, &pending->home);
  if (cache != NULL && !cache->by_notices)
    file_writes_allow (caches->service, pending->cache,
                       message_send_right (message, LOOKUP_RESULT_ITEM));
  answer_received (&pending->asker, message);
}
