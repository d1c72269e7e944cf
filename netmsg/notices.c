/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "notices.h"

#include "file_messages.h"
#include "mach/bridge.h"
#include "mach/map.h"
#include "mach/receive.h"
#include "mach/refuse.h"
#include "netmsg/limits.h"

#include <hurd/fs.h>
#include <pthread.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/stat.h>

/* One file of one cache.  A watch ends with the first change.  The Hurd's servers have no request
   that ends notices, so each watch has a port of its own, which dies with it.  */
struct watch
{
  struct watch *next, **link;
  struct cache *cache;
  uint64_t node;
  mach_port_t port; /* receives the notices */
  mach_port_t file; /* a send right: a server forgets the watchers of a file that is not open */
  bool is_directory;
};

struct cache
{
  struct cache *next;
  const void *peer;
  uint64_t number;
  mach_port_t recalls; /* a send right */
  struct watch *watches;
  struct map by_node; /* by key_of */
  bool behind;        /* it must still be told to forget everything */
  uint64_t refresh_at;
};

struct notices
{
  pthread_mutex_t lock; /* protects all; nobody waits for a server with it */
  mach_port_t set;
  struct receiver receiver;
  struct cache *caches;
  struct map by_port; /* all watches */
  uint64_t last_stamp;
};

/* The start of dir_changed and of file_changed.  */
struct notice
{
  mach_msg_header_t header;
  struct int_item tick, change;
};

/* If two nodes have the same key, only the first one is watched.  */
static uint32_t
key_of (uint64_t node)
{
  return node % UINT32_MAX + 1;
}

static struct cache *
find_cache (const struct notices *notices, uint64_t number)
{
  struct cache *cache = notices->caches;

  while (cache != NULL && cache->number != number)
    cache = cache->next;
  return cache;
}

/* --- Recalls ------------------------------------------------------------------------- */

static void
end_watch (struct notices *notices, struct watch *watch)
{
  *watch->link = watch->next;
  if (watch->next != NULL)
    watch->next->link = watch->link;
  map_remove (&watch->cache->by_node, key_of (watch->node));
  map_remove (&notices->by_port, watch->port);
  mach_port_mod_refs (mach_task_self (), watch->port, MACH_PORT_RIGHT_RECEIVE, -1);
  mach_port_deallocate (mach_task_self (), watch->file);
  free (watch);
}

static void
end_watches (struct notices *notices, struct cache *cache, bool of_directories)
{
  for (struct watch **link = &cache->watches; *link != NULL;)
    if (of_directories || !(*link)->is_directory)
      end_watch (notices, *link);
    else
      link = &(*link)->next;
}

/* Never waits: a cache that has no room for a recall must forget everything later.  */
static void
recall (struct notices *notices, struct cache *cache, uint64_t node)
{
  struct
  {
    mach_msg_header_t header;
    struct number_item node, stamp;
  } message = { .header = { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, 0),
                            .msgh_size = sizeof message,
                            .msgh_remote_port = cache->recalls,
                            .msgh_id = PROMISE_RECALL },
                .node = number_item (cache->behind ? PROMISE_EVERYTHING : node),
                .stamp = number_item (++notices->last_stamp) };
  mach_msg_return_t result = mach_msg (&message.header, MACH_SEND_MSG | MACH_SEND_TIMEOUT,
                                       sizeof message, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);

  if (result == MACH_SEND_TIMED_OUT)
    mach_msg_destroy (&message.header);
  cache->behind = result != MACH_MSG_SUCCESS;
}

/* Servers send no notice of some changes, and a watched file that was removed keeps its space.  So
   a cache forgets everything from time to time.  Directories stay watched unless they are many,
   because each ended watch leaves a record in a Hurd's server until the directory changes.  */
static void
refresh (struct notices *notices, struct cache *cache)
{
  end_watches (notices, cache, false);
  if (cache->by_node.used >= NOTICES_WATCHES_MAX / 2)
    end_watches (notices, cache, true);
  recall (notices, cache, PROMISE_EVERYTHING);
  cache->refresh_at = UINT64_MAX;
}

static bool
is_dead (mach_port_t right)
{
  mach_port_type_t type;

  return mach_port_type (mach_task_self (), right, &type) != KERN_SUCCESS
         || !(type & MACH_PORT_TYPE_SEND);
}

/* Does what is due for each cache.  Returns whether one of them is behind.  */
static bool
tend_caches (struct notices *notices)
{
  struct cache **link = &notices->caches, *cache;
  bool behind = false;

  while ((cache = *link) != NULL)
    if (is_dead (cache->recalls))
      {
        *link = cache->next;
        end_watches (notices, cache, true);
        map_free (&cache->by_node);
        mach_port_deallocate (mach_task_self (), cache->recalls);
        free (cache);
      }
    else
      {
        if (bridge_now () >= cache->refresh_at)
          refresh (notices, cache);
        else if (cache->behind)
          recall (notices, cache, PROMISE_EVERYTHING);
        behind |= cache->behind;
        link = &cache->next;
      }
  return behind;
}

/* Returns whether the cache that MESSAGE concerns is behind.  */
static bool
take_notice (struct notices *notices, mach_msg_header_t *message)
{
  const struct notice *notice = (const struct notice *)message;
  struct watch *watch = map_get (&notices->by_port, message->msgh_local_port);
  bool behind = false;

  /* The first notice only confirms the request.  DIR_CHANGED_NULL has the same number.  */
  if (watch != NULL
      && (message->msgh_size < sizeof *notice || notice->change.number != FILE_CHANGED_NULL))
    {
      recall (notices, watch->cache, watch->node);
      behind = watch->cache->behind;
      end_watch (notices, watch);
    }
  message->msgh_local_port = MACH_PORT_NULL;
  refuse_message (message);
  return behind;
}

static void *
receive (void *argument)
{
  struct notices *notices = argument;
  uint64_t tended_at = 0;

  for (bool behind = false;;)
    {
      mach_msg_return_t result = receiver_next (&notices->receiver, notices->set, MACH_RCV_TIMEOUT,
                                                behind ? FILE_RETURN_PAUSE_MS : NOTICES_TEND_MS);

      pthread_mutex_lock (&notices->lock);
      if (result == MACH_MSG_SUCCESS)
        behind |= take_notice (notices, notices->receiver.buffer);
      if (result != MACH_MSG_SUCCESS || bridge_now () - tended_at > FILE_RETURN_PAUSE_MS * 1000)
        {
          behind = tend_caches (notices);
          tended_at = bridge_now ();
        }
      pthread_mutex_unlock (&notices->lock);
    }
  return NULL;
}

struct notices *
notices_create (void)
{
  struct notices *notices = calloc (1, sizeof *notices);
  pthread_t thread;

  if (notices == NULL || pthread_mutex_init (&notices->lock, NULL) != 0
      || !receiver_init (&notices->receiver, refuse_message)
      || mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_PORT_SET, &notices->set)
             != KERN_SUCCESS
      || pthread_create (&thread, NULL, receive, notices) != 0)
    return NULL; /* nothing is freed, because the program ends */
  pthread_detach (thread);
  return notices;
}

/* --- Caches and their watches ----------------------------------------------------------- */

uint64_t
notices_admit (struct notices *notices, const void *peer, mach_port_t recalls)
{
  struct cache *cache = malloc (sizeof *cache);
  uint64_t number = 0;
  unsigned count = 0;

  pthread_mutex_lock (&notices->lock);
  tend_caches (notices);
  for (const struct cache *other = notices->caches; other != NULL; other = other->next)
    count += other->peer == peer;
  if (cache != NULL && count < NOTICES_CACHES_OF_PEER_MAX
      && mach_port_mod_refs (mach_task_self (), recalls, MACH_PORT_RIGHT_SEND, 1) == KERN_SUCCESS)
    {
      while (number == 0)
        randombytes_buf (&number, sizeof number);
      *cache = (struct cache){ notices->caches, peer, number, recalls, .refresh_at = UINT64_MAX };
      notices->caches = cache;
    }
  else
    free (cache);
  pthread_mutex_unlock (&notices->lock);
  return number;
}

bool
notices_know (struct notices *notices, uint64_t number)
{
  bool known;

  pthread_mutex_lock (&notices->lock);
  known = find_cache (notices, number) != NULL;
  pthread_mutex_unlock (&notices->lock);
  return known;
}

uint64_t
notices_stamp (struct notices *notices, uint64_t number)
{
  struct cache *cache;
  uint64_t stamp = 0;

  pthread_mutex_lock (&notices->lock);
  cache = find_cache (notices, number);
  if (cache != NULL && !cache->behind)
    stamp = ++notices->last_stamp;
  if (cache != NULL && cache->refresh_at == UINT64_MAX)
    cache->refresh_at = bridge_now () + NOTICES_REFRESH_US;
  pthread_mutex_unlock (&notices->lock);
  return stamp;
}

/* CACHE may be NULL in these two.  */
static bool
is_watched (const struct cache *cache, uint64_t node)
{
  const struct watch *watch = cache != NULL ? map_get (&cache->by_node, key_of (node)) : NULL;

  return watch != NULL && watch->node == node;
}

static bool
has_room (const struct cache *cache, uint64_t node)
{
  return cache != NULL && cache->by_node.used < NOTICES_WATCHES_MAX && node != PROMISE_EVERYTHING
         && map_get (&cache->by_node, key_of (node)) == NULL;
}

/* Adds a copy of WANTED to its cache.  Consumes its receive right, also on failure.  */
static bool
add_watch (struct notices *notices, const struct watch *wanted)
{
  struct cache *cache = wanted->cache;
  struct watch *watch = has_room (cache, wanted->node) ? malloc (sizeof *watch) : NULL;
  mach_port_t self = mach_task_self ();

  if (watch == NULL
      || mach_port_mod_refs (self, wanted->file, MACH_PORT_RIGHT_SEND, 1) != KERN_SUCCESS)
    {
      mach_port_mod_refs (self, wanted->port, MACH_PORT_RIGHT_RECEIVE, -1);
      free (watch);
      return false;
    }
  *watch = *wanted;
  watch->next = cache->watches;
  watch->link = &cache->watches;
  if (watch->next != NULL)
    watch->next->link = &watch->next;
  cache->watches = watch;
  if (map_put (&cache->by_node, key_of (watch->node), watch)
      && map_put (&notices->by_port, watch->port, watch)
      && mach_port_move_member (self, watch->port, notices->set) == KERN_SUCCESS)
    return true;
  end_watch (notices, watch);
  return false;
}

bool
notices_watch (struct notices *notices, uint64_t number, mach_port_t file,
               const io_statbuf_t *status)
{
  struct watch watch
      = { .node = status->st_ino, .file = file, .is_directory = S_ISDIR (status->st_mode) };
  bool watched, room, told;

  pthread_mutex_lock (&notices->lock);
  watched = is_watched (find_cache (notices, number), watch.node);
  room = has_room (find_cache (notices, number), watch.node);
  pthread_mutex_unlock (&notices->lock);
  if (!room)
    return watched;
  if (mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, &watch.port) != KERN_SUCCESS)
    return false;
  told = file_notice_changes (file, watch.port, MACH_MSG_TYPE_MAKE_SEND) == KERN_SUCCESS
         && (!watch.is_directory
             || dir_notice_changes (file, watch.port, MACH_MSG_TYPE_MAKE_SEND) == KERN_SUCCESS);
  pthread_mutex_lock (&notices->lock);
  watch.cache = told ? find_cache (notices, number) : NULL;
  watched = add_watch (notices, &watch);
  pthread_mutex_unlock (&notices->lock);
  return watched;
}
