/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "file_cache.h"

#include "file_cache_internal.h"
#include "mach/pager_waits.h"
#include "mach/refuse.h"
#include "mach/resident.h"
#include "mach/timed_wait.h"
#include "service.h"

#include <hurd.h>
#include <inttypes.h>
#include <mach/notify.h>
#include <stdlib.h>
#include <string.h>

struct file_cache *
file_cache_find (const struct file_caches *caches, uint32_t number)
{
  struct file_cache *cache = caches->first;

  while (cache != NULL && cache->number != number)
    cache = cache->next;
  return cache;
}

bool
file_cache_knows (struct file_cache *cache, const struct answers_question *question,
                  struct answers_answer *answer)
{
  return cache != NULL && cache->holder != 0
         && answers_find (cache->answers, bridge_now_at_most (), question, answer);
}

bool
file_cache_is_home (struct file_caches *caches, const struct file_cache *cache, mach_port_t file)
{
  struct rights_key server, home;

  return bridge_home (caches->service->bridge, cache->root, &server)
         && bridge_home (caches->service->bridge, file, &home)
         && memcmp (&server, &home, sizeof server) == 0;
}

void
file_cache_release (struct file_cache *cache)
{
  uint32_t port;

  while (answers_next (cache->answers, &port))
    mach_port_deallocate (mach_task_self (), port);
}

/* --- Questions to the server -------------------------------------------------------- */

static bool
take_port (struct file_caches *caches, mach_port_t *port)
{
  mach_port_t self = mach_task_self ();

  if (caches->spares > 0)
    {
      *port = caches->spare[--caches->spares];
      return true;
    }
  if (mach_port_allocate (self, MACH_PORT_RIGHT_RECEIVE, port) != KERN_SUCCESS)
    return false;
  if (mach_port_move_member (self, *port, caches->set) == KERN_SUCCESS)
    return true;
  mach_port_mod_refs (self, *port, MACH_PORT_RIGHT_RECEIVE, -1);
  return false;
}

static void
give_port_back (struct file_caches *caches, mach_port_t port)
{
  if (caches->spares < FILE_REPLIES_SPARE_MAX)
    caches->spare[caches->spares++] = port;
  else
    mach_port_mod_refs (mach_task_self (), port, MACH_PORT_RIGHT_RECEIVE, -1);
}

static bool
list_pending (struct file_caches *caches, struct file_cache *cache, struct pending *pending)
{
  if (!map_put (&caches->pending, pending->port, pending))
    return false;
  if (cache != NULL)
    cache->pending++;
  return true;
}

static void
unlist_pending (struct file_caches *caches, const struct pending *pending)
{
  struct file_cache *cache = file_cache_find (caches, pending->cache);

  map_remove (&caches->pending, pending->port);
  if (cache != NULL)
    cache->pending--;
}

struct pending *
file_cache_pending (struct file_caches *caches, struct file_cache *cache, enum pending_kind kind,
                    mach_port_t *reply)
{
  bool has_room = cache == NULL || cache->pending < FILE_CACHE_PENDING_MAX;
  struct pending *pending = has_room ? malloc (sizeof *pending) : NULL;
  mach_msg_type_name_t type;

  if (pending == NULL)
    return NULL;
  pending->kind = kind;
  pending->cache = cache != NULL ? cache->number : 0;
  pending->holder = cache != NULL ? cache->holder : 0;
  pending->begun
      = cache != NULL ? answers_begin (cache->answers, bridge_now ()) : (struct answers_begun){};
  if (take_port (caches, &pending->port))
    {
      if (mach_port_extract_right (mach_task_self (), pending->port, MACH_MSG_TYPE_MAKE_SEND_ONCE,
                                   reply, &type)
          == KERN_SUCCESS)
        {
          if (list_pending (caches, cache, pending))
            return pending;
          mach_port_deallocate (mach_task_self (), *reply);
        }
      mach_port_mod_refs (mach_task_self (), pending->port, MACH_PORT_RIGHT_RECEIVE, -1);
    }
  free (pending);
  return NULL;
}

void
file_cache_ask (struct file_caches *caches, uint32_t proxy, mach_port_t file, mach_port_t reply,
                mach_msg_header_t *request, int id, size_t bytes, bool complex)
{
  *request = (mach_msg_header_t){
    .msgh_bits = (complex ? MACH_MSGH_BITS_COMPLEX : 0)
                 | MACH_MSGH_BITS (reply != MACH_PORT_NULL ? MACH_MSG_TYPE_PORT_SEND_ONCE : 0,
                                   MACH_MSG_TYPE_PORT_SEND),
    .msgh_size = bytes,
    .msgh_remote_port = reply,
    .msgh_local_port = file,
    .msgh_id = id,
  };
  bridge_pass_on (caches->service->bridge, proxy, request);
}

/* The server drops its right to CACHE when it has lost the cache.  No recall comes after that, so
   the cache must close its files by itself.  Otherwise removed files would keep their space.  */
static void
watch_for_loss (struct file_cache *cache)
{
  mach_port_t previous = MACH_PORT_NULL;

  mach_port_request_notification (mach_task_self (), cache->recalls, MACH_NOTIFY_NO_SENDERS, 0,
                                  cache->recalls, MACH_MSG_TYPE_MAKE_SEND_ONCE, &previous);
  if (MACH_PORT_VALID (previous))
    mach_port_deallocate (mach_task_self (), previous);
}

void
file_cache_begin (struct file_caches *caches, struct file_cache *cache)
{
  /* The server's netmsg fills in the machine.  */
  struct promise_begin_request request
      = { .cache = port_item (cache->recalls, MACH_MSG_TYPE_PORT_SEND),
          .machine = number_item (0) };
  mach_port_t reply;
  uint32_t proxy;

  cache->holder = 0;
  if (bridge_now () < cache->begin_at
      || bridge_note (caches->service->bridge, cache->root, &proxy) == NULL
      || mach_port_insert_right (mach_task_self (), cache->recalls, cache->recalls,
                                 MACH_MSG_TYPE_MAKE_SEND)
             != KERN_SUCCESS)
    return;
  cache->begin_at = bridge_now () + FILE_CACHE_PAUSE_US;
  if (file_cache_pending (caches, cache, PENDING_BEGIN, &reply) == NULL)
    {
      mach_port_deallocate (mach_task_self (), cache->recalls);
      return;
    }
  watch_for_loss (cache);
  cache->awaited_until = bridge_now () + FILE_PREPARE_US;
  file_cache_ask (caches, proxy, cache->root, reply, &request.header, PROMISE_BEGIN, sizeof request,
                  true);
}

/* --- Recalls ----------------------------------------------------------------------- */

static void
send_returned (struct file_caches *caches, mach_port_t root, uint64_t holder, uint64_t node,
               uint64_t stamp)
{
  struct
  {
    mach_msg_header_t header;
    struct number_item holder, node, stamp;
  } returned = { .holder = number_item (holder),
                 .node = number_item (node),
                 .stamp = number_item (stamp) };
  uint32_t proxy;

  if (bridge_note (caches->service->bridge, root, &proxy) != NULL)
    file_cache_ask (caches, proxy, root, MACH_PORT_NULL, &returned.header, PROMISE_RETURNED,
                    sizeof returned, false);
}

/* Returns the promise that CACHE owes, if the server takes messages.  A hostile server can recall
   promises without end, and take nothing.  */
static void
pay (struct file_caches *caches, struct file_cache *cache)
{
  if (!bridge_has_room (caches->service->bridge, cache->root))
    return;
  cache->owes = false;
  caches->owing--;
  send_returned (caches, cache->root, cache->holder, cache->owed_node, cache->owed_stamp);
}

static void
pay_all (struct file_caches *caches)
{
  for (struct file_cache *cache = caches->first; cache != NULL; cache = cache->next)
    if (cache->owes)
      {
        pay (caches, cache);
        if (!cache->owes)
          mach_port_move_member (mach_task_self (), cache->recalls, caches->set);
      }
}

static void
recall (struct file_caches *caches, struct file_cache *cache, uint64_t node, uint64_t stamp)
{
  answers_recall (cache->answers, node, stamp);
  if (node == PROMISE_EVERYTHING)
    answers_clear (cache->answers);
  file_cache_release (cache);
  file_writes_recall (caches, cache, node);
  if (cache->by_notices)
    return; /* nobody waits for the promise */
  cache->owes = true;
  caches->owing++;
  cache->owed_node = node;
  cache->owed_stamp = stamp;
  pay (caches, cache);
  if (cache->owes)
    mach_port_move_member (mach_task_self (), cache->recalls, MACH_PORT_NULL);
}

void
file_cache_end (struct file_caches *caches, struct file_cache *cache)
{
  struct file_cache **link = &caches->first;
  uint64_t holder = cache->holder;

  while (*link != cache)
    link = &(*link)->next;
  *link = cache->next;
  caches->owing -= cache->owes;
  cache->owes = false;
  cache->holder = 0;
  answers_clear (cache->answers);
  file_cache_release (cache);
  if (holder != 0 && !cache->by_notices) /* or the server would wait for the end of the lease */
    send_returned (caches, cache->root, holder, PROMISE_EVERYTHING, 0);
  /* The receiving thread may have a message for this port, so its name must stay in use.  */
  mach_port_insert_right (mach_task_self (), cache->recalls, cache->recalls,
                          MACH_MSG_TYPE_MAKE_SEND);
  mach_port_mod_refs (mach_task_self (), cache->recalls, MACH_PORT_RIGHT_RECEIVE, -1);
  mach_port_deallocate (mach_task_self (), cache->root);
  mach_port_deallocate (mach_task_self (), cache->mount);
  for (unsigned i = 0; i < FILE_CACHE_DIRECTORIES_MAX; i++)
    mach_port_deallocate (mach_task_self (), cache->directories[i]);
  cache->root = cache->mount = MACH_PORT_NULL;
  cache->ended_at = bridge_now ();
  cache->next = caches->ended;
  caches->ended = cache;
}

/* The server ends all loans of a cache that has ended.  So their bytes must arrive first.  */
static void
end_due (struct file_caches *caches)
{
  for (struct file_cache *cache = caches->first; cache != NULL;)
    if (cache->ending && cache->borrowed == 0)
      {
        file_cache_end (caches, cache);
        cache = caches->first; /* another thread may have ended the next one meanwhile */
      }
    else
      cache = cache->next;
}

void
file_cache_end_soon (struct file_caches *caches, struct file_cache *cache)
{
  cache->ending = true;
  file_writes_recall (caches, cache, PROMISE_EVERYTHING);
}

bool
file_cache_stop (struct service *service)
{
  struct file_caches *caches = service->file_caches;
  bool none = caches->first == NULL;

  for (struct file_cache *cache = caches->first; cache != NULL; cache = cache->next)
    file_cache_end_soon (caches, cache);
  end_due (caches);
  return none;
}

/* Frees the caches that ended long enough ago.  */
static void
free_ended (struct file_caches *caches)
{
  struct file_cache **link = &caches->ended, *cache;

  while ((cache = *link) != NULL)
    if (bridge_now () - cache->ended_at < FILE_CACHE_PAUSE_US)
      link = &cache->next;
    else
      {
        *link = cache->next;
        answers_clear (cache->answers);
        file_cache_release (cache);
        answers_free (cache->answers);
        mach_port_deallocate (mach_task_self (), cache->recalls);
        free (cache);
      }
}

bool
file_caches_have_room (struct file_caches *caches, const struct rights_key *home)
{
  unsigned ended = 0;

  free_ended (caches);
  for (const struct file_cache *cache = caches->ended; cache != NULL; cache = cache->next)
    ended += file_cache_is_of (cache, home);
  return ended < FILE_CACHES_ENDED_MAX;
}

/* Handles a message of the server's to CACHE, or a notification of the kernel's.  */
static void
take_recall (struct file_caches *caches, struct file_cache *cache, mach_msg_header_t *message)
{
  uint64_t numbers[2];
  /* Only the kernel has a send-once right to this port, so the server cannot forge a
     notification.  */
  bool notice = MACH_MSGH_BITS_LOCAL (message->msgh_bits) == MACH_MSG_TYPE_PORT_SEND_ONCE;

  message->msgh_local_port = MACH_PORT_NULL;
  if (!notice && message->msgh_id == PROMISE_RECALL && read_numbers (message, false, numbers, 2))
    recall (caches, cache, numbers[0], numbers[1]);
  else if (notice && message->msgh_id == MACH_NOTIFY_NO_SENDERS)
    {
      answers_clear (cache->answers);
      file_cache_release (cache);
    }
  mach_msg_destroy (message);
}

bool
file_cache_watch_death (struct file_caches *caches, mach_port_t right)
{
  mach_port_t self = mach_task_self (), previous;

  if (mach_port_request_notification (self, right, MACH_NOTIFY_DEAD_NAME, 1, caches->deaths,
                                      MACH_MSG_TYPE_MAKE_SEND_ONCE, &previous)
      != KERN_SUCCESS)
    return false;
  if (MACH_PORT_VALID (previous)) /* of an earlier cache */
    mach_port_deallocate (self, previous);
  return true;
}

/* Ends the caches whose root or mount is NAME, and drops the notification's user reference.  */
static void
take_death (struct file_caches *caches, mach_port_t name)
{
  for (struct file_cache *cache = caches->first; cache != NULL; cache = cache->next)
    if (cache->root == name || cache->mount == name)
      file_cache_end_soon (caches, cache);
  mach_port_deallocate (mach_task_self (), name);
}

/* An answer with memory.  Any program can be the pager of that memory, so another thread touches
   it.  */
struct touching
{
  struct job job;
  struct file_caches *caches;
  struct pending *pending;
  mach_msg_header_t message[];
};

static void
touch_and_finish (struct job *job)
{
  struct touching *touching = (struct touching *)job;
  struct service *service = touching->caches->service;
  struct bridge *bridge = service->bridge;
  const struct pager_waiter waiter
      = { bridge_pager_waits (bridge), service->root_workers, job->owner };
  bool resident = pager_waits_touch (&waiter, touching->message);

  bridge_enter (bridge);
  file_cache_finish (touching->caches, touching->pending, touching->message, resident);
  bridge_leave (bridge);
  free (touching);
}

/* Returns whether MESSAGE has more memory than the cache can use of an answer to PENDING.  A local
   program that got the reply right can send any amount, and a touch would allocate all of it.  */
static bool
is_too_long (const struct pending *pending, const mach_msg_header_t *message)
{
  uint64_t wanted = pending->kind == PENDING_CONTENTS ? pending->bytes : FILE_MEMORY_KEPT_MAX;
  uint64_t bytes = resident_bytes (message);

  return bytes > wanted && bytes - wanted > 2 * vm_page_size; /* both ends can lie inside a page */
}

/* Handles the answer to PENDING.  */
static void
take_answer (struct file_caches *caches, struct pending *pending, mach_msg_header_t *message)
{
  bool needed = (pending->kind == PENDING_ORDINARY || pending->kind == PENDING_CONTENTS)
                && resident_needed (message);
  struct touching *touching = NULL;
  struct member *member = needed ? sessions_by_port (caches->service, pending->file) : NULL;

  /* The rights of waiting answers would count in no limit.  */
  if (needed && refuse_count_rights (message) > 0)
    refuse_body (message);
  if (member != NULL && !is_too_long (pending, message))
    touching = malloc (sizeof *touching + message->msgh_size);
  if (touching == NULL)
    {
      file_cache_finish (caches, pending, message, !needed);
      return;
    }
  *touching = (struct touching){ { NULL, touch_and_finish }, caches, pending };
  memcpy (touching->message, message, message->msgh_size);
  workers_submit_for (caches->service->root_workers, &member->lookups, &touching->job);
}

/* Ends the questions whose programs have died, or have given up.  The server then finds the reply
   right dead, as it would without a cache, and stops waiting for a lock or a translator.  */
static void
end_forsaken (struct file_caches *caches)
{
  mach_port_t self = mach_task_self ();
  mach_port_type_t type;

  for (size_t i = 0; i < caches->pending.slots; i++)
    {
      struct pending *pending = caches->pending.keys[i] != 0 ? caches->pending.values[i] : NULL;

      if (pending == NULL || (pending->kind != PENDING_CHANGE && pending->kind != PENDING_LOOKUP)
          || mach_port_type (self, pending->asker.reply, &type) != KERN_SUCCESS
          || !(type & MACH_PORT_TYPE_DEAD_NAME))
        continue;
      unlist_pending (caches, pending);
      mach_port_mod_refs (self, pending->port, MACH_PORT_RIGHT_RECEIVE, -1);
      mach_port_deallocate (self, pending->asker.reply);
      free (pending);
    }
}

static void
take_message (struct file_caches *caches, mach_msg_header_t *message)
{
  mach_port_t port = message->msgh_local_port;
  struct pending *pending = map_get (&caches->pending, port);
  struct file_cache *cache = caches->first;

  if (refuse_count_rights (message) > FILE_ANSWER_RIGHTS_MAX)
    refuse_body (message);
  while (cache != NULL && cache->recalls != port)
    cache = cache->next;
  if (pending != NULL)
    {
      unlist_pending (caches, pending);
      give_port_back (caches, port);
      pending->port = MACH_PORT_NULL;
      take_answer (caches, pending, message);
    }
  else if (cache != NULL)
    take_recall (caches, cache, message);
  else if (port == caches->deaths && message->msgh_id == MACH_NOTIFY_DEAD_NAME)
    {
      take_death (caches, ((mach_dead_name_notification_t *)message)->not_port);
      end_forsaken (caches);
    }
  else
    mach_msg_destroy (message);
}

static void *
receive (void *argument)
{
  struct file_caches *caches = argument;
  struct receiver *receiver = &caches->receiver;
  mach_msg_return_t result = MACH_MSG_SUCCESS;
  bool waits = false; /* a promise or a borrowed file must be returned later */

  while (result == MACH_MSG_SUCCESS || result == MACH_RCV_TIMED_OUT)
    {
      result = receiver_await (caches->set, waits ? FILE_RETURN_PAUSE_MS : FILE_LOOK_MS);
      bridge_enter (caches->service->bridge);
      if (result == MACH_MSG_SUCCESS) /* only now, for refuse_body */
        result = receiver_next (receiver, caches->set, MACH_RCV_TIMEOUT, 0);
      if (result == MACH_MSG_SUCCESS)
        take_message (caches, receiver->buffer);
      file_writes_tick (caches);
      if (result == MACH_RCV_TIMED_OUT || bridge_now () - caches->looked_at >= FILE_LOOK_MS * 1000)
        {
          caches->looked_at = bridge_now ();
          end_forsaken (caches);
          file_contents_yield (caches);
        }
      end_due (caches);
      free_ended (caches);
      if (caches->owing > 0)
        pay_all (caches);
      waits = caches->owing > 0 || caches->borrowed != NULL;
      bridge_leave (caches->service->bridge);
    }
  return NULL;
}

/* --- All caches -------------------------------------------------------------------- */

bool
file_cache_is_of (const struct file_cache *cache, const struct rights_key *home)
{
  return memcmp (home, &cache->home, sizeof *home) == 0;
}

void
file_cache_print (struct service *service, FILE *out)
{
  for (struct file_cache *cache = service->file_caches->first; cache != NULL; cache = cache->next)
    {
      const struct member *member = sessions_by_port (service, cache->root);
      struct answers_counts counts;

      answers_count (cache->answers, &counts);
      fprintf (out,
               "cache of %s: %s%" PRIu64 " of %" PRIu64 " questions answered, %u files promised,"
               " %u ports, %zu KiB, %" PRIu64 " writes gathered%s\n",
               member != NULL ? member->peer->name : "-",
               cache->holder != 0 ? "" : "the server makes no promises; ", counts.found,
               counts.found + counts.missed, counts.nodes, counts.ports, counts.bytes / 1024,
               cache->gathered, cache->by_notices ? "; by notices of changes" : "");
    }
}

bool
file_cache_init (struct service *service)
{
  struct file_caches *caches = calloc (1, sizeof *caches);
  pthread_t thread;

  if (caches == NULL)
    return false;
  caches->service = service;
  service->file_caches = caches;
  if (get_privileged_ports (&caches->host_priv, NULL) != 0)
    caches->host_priv = MACH_PORT_NULL;
  timed_condition_init (&caches->answered);
  if (!receiver_init (&caches->receiver, refuse_message)
      || mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_PORT_SET, &caches->set)
             != KERN_SUCCESS
      || !take_port (caches, &caches->deaths)
      || pthread_create (&thread, NULL, receive, caches) != 0)
    return false; /* nothing is freed, because the program ends */
  pthread_detach (thread);
  return true;
}
