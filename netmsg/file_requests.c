/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The requests that programs send to files with a cache, and their answers.  */
#include "file_cache.h"

#include "file_cache_internal.h"
#include "mach/sendable.h"
#include "service.h"

#include <hurd/hurd_types.h>
#include <mach/notify.h>
#include <stdlib.h>
#include <string.h>

static void
send_lookup (struct file_caches *caches, struct file_cache *cache, const struct pending *pending,
             const char *name, bool wants_contents, mach_port_t reply)
{
  struct promise_lookup_request request
      = { .holder = number_item (cache->holder),
          .flags = int_item (pending->flags),
          .wants_contents = int_item (wants_contents),
          .name_type = ITEM_TYPE (MACH_MSG_TYPE_STRING_C, 8, strlen (name) + 1) };

  strcpy (request.name, name);
  file_cache_ask (caches, pending->proxy, pending->file, reply, &request.header, PROMISE_LOOKUP,
                  offsetof (typeof (request), name) + ITEM_PADDED (strlen (name) + 1), false);
}

/* --- Requests to files ------------------------------------------------------------- */

static void
append (struct file_question *question, const void *bytes, size_t length)
{
  memcpy (question->bytes + question->length, bytes, length);
  question->length += length;
}

static struct answers_question
as_question (uint64_t view, uint64_t node, const struct file_question *question)
{
  return (struct answers_question){ view, node, question->bytes, question->length };
}

/* Fills in what PENDING must know of the request, and takes the reply right out of MESSAGE.  */
static void
note_request (struct pending *pending, uint32_t proxy, const struct proxy_note *note,
              const struct file_question *question, mach_msg_header_t *message)
{
  pending->proxy = proxy;
  pending->file = message->msgh_local_port;
  pending->view = note->view;
  pending->node = note->node;
  pending->question = *question;
  pending->asker = asker_of (message);
}

uint64_t
file_cache_node_named (struct file_caches *caches, struct file_cache *cache,
                       const struct proxy_note *note, const char *name)
{
  const int start[] = { DIR_LOOKUP, WIRE_O_NOLINK };
  struct file_question question = {};
  struct answers_question asked;
  struct answers_answer answer;
  struct proxy_note *found;
  uint32_t proxy;

  append (&question, start, sizeof start);
  append (&question, name, strlen (name));
  asked = as_question (note->view, note->node, &question);
  if (!file_cache_knows (cache, &asked, &answer) || answer.port == 0)
    return 0;
  found = bridge_note (caches->service->bridge, answer.port, &proxy);
  return found != NULL ? found->node : 0;
}

/* --- Requests that ask for something ------------------------------------------------ */

/* Answers a lookup of START by what the cache has found, ANSWER.  False: a file that was opened for
   reading is in use, and the server must open it again.  *KNOWN: its contents are in memory.  */
static bool
answer_found (struct file_caches *caches, struct file_cache *cache, const struct proxy_note *start,
              const struct answers_answer *answer, int flags, mach_msg_header_t *message,
              bool *known)
{
  struct found_file found = {};
  mach_port_t port = answer->port;
  struct asker asker;

  memcpy (&found, answer->bytes, answer->length);
  if (found.node != 0)
    {
      port = file_open_reuse (caches, cache, start->view, found.node, flags);
      if (port == MACH_PORT_NULL)
        {
          *known = file_contents_known (cache, start->view, found.node);
          return false;
        }
    }
  asker = asker_of (message);
  if (found.error != 0)
    answer_error (&asker, found.error);
  else
    answer_lookup (&asker, FS_RETRY_NORMAL, "", port, MACH_MSG_TYPE_COPY_SEND);
  return true;
}

static bool
take_lookup (struct file_caches *caches, struct file_cache *cache, uint32_t proxy,
             const struct proxy_note *note, mach_msg_header_t *message)
{
  const struct dir_lookup_start *lookup = (const struct dir_lookup_start *)message;
  struct file_question question = {};
  struct answers_question asked;
  struct answers_answer answer;
  struct pending *pending;
  mach_port_t reply;
  size_t length;
  bool known = false; /* the contents */

  if (message->msgh_size < sizeof *lookup || (message->msgh_bits & MACH_MSGH_BITS_COMPLEX))
    return false;
  if ((length = strnlen (lookup->name, NAME_BYTES)) == NAME_BYTES)
    return false;
  if (lookup->flags & ~FLAGS_ASKED)
    return false;
  append (&question, &message->msgh_id, sizeof message->msgh_id);
  append (&question, &lookup->flags, sizeof lookup->flags);
  append (&question, lookup->name, length);
  asked = as_question (note->view, note->node, &question);
  if (note->view != 0 && file_cache_knows (cache, &asked, &answer)
      && answer_found (caches, cache, note, &answer, lookup->flags, message, &known))
    return true;
  pending = file_cache_pending (caches, cache, PENDING_LOOKUP, &reply);
  if (pending == NULL)
    return false;
  note_request (pending, proxy, note, &question, message);
  pending->flags = lookup->flags;
  send_lookup (caches, cache, pending, lookup->name, (lookup->flags & WIRE_O_READ) && !known,
               reply);
  return true;
}

/* Handles a request that changes nothing, and whose answer depends on nothing but the file and the
   user.  */
static bool
take_ordinary (struct file_caches *caches, struct file_cache *cache, uint32_t proxy,
               const struct proxy_note *note, mach_msg_header_t *message)
{
  size_t length = message->msgh_size - sizeof *message;
  int reads = message->msgh_id == DIR_READDIR ? note->flags & WIRE_O_READ : 0;
  struct file_question question = {};
  struct answers_question asked;
  struct answers_answer answer;
  struct pending *pending;
  struct asker asker;
  mach_port_t reply;

  if (note->view == 0 || (message->msgh_bits & MACH_MSGH_BITS_COMPLEX)
      || length > FILE_QUESTION_BYTES - 2 * sizeof (int))
    return false;
  append (&question, &message->msgh_id, sizeof message->msgh_id);
  append (&question, &reads, sizeof reads);
  append (&question, message + 1, length);
  asked = as_question (note->view, note->node, &question);
  if (file_cache_knows (cache, &asked, &answer))
    {
      asker = (struct asker){ message->msgh_remote_port, MACH_MSGH_BITS_REMOTE (message->msgh_bits),
                              message->msgh_id };
      return answer_kept (&asker, &answer);
    }
  if (!answers_know (cache->answers, note->node)
      || (pending = file_cache_pending (caches, cache, PENDING_ORDINARY, &reply)) == NULL)
    return false;
  note_request (pending, proxy, note, &question, message);
  file_cache_ask (caches, proxy, pending->file, reply, message, message->msgh_id,
                  message->msgh_size, false);
  return true;
}

/* The question to which each lookup brings the answer, too.  */
static const int stat_question[] = { IO_STAT, 0 };

void
file_cache_accessed (struct file_cache *cache, uint64_t view, uint64_t node)
{
  answers_forget (cache->answers,
                  &(struct answers_question){ view, node, stat_question, sizeof stat_question });
}

void
file_cache_renew (struct file_caches *caches, struct file_cache *cache, const struct pending *read)
{
  uint64_t now = bridge_now_at_most ();
  struct pending *pending;
  mach_port_t reply;

  if (now < cache->renew_at
      || (answers_know (cache->answers, read->node)
          && !answers_expire (cache->answers, now + FILE_LEASE_RENEW_US))
      || (pending = file_cache_pending (caches, cache, PENDING_LOOKUP, &reply)) == NULL)
    return;
  cache->renew_at = now + FILE_LEASE_RENEW_US / 4;
  pending->asker = (struct asker){ MACH_PORT_NULL, MACH_MSG_TYPE_PORT_SEND_ONCE, DIR_LOOKUP };
  pending->proxy = read->proxy;
  pending->file = read->file;
  pending->view = read->view;
  pending->node = read->node;
  pending->flags = 0;
  pending->question = (struct file_question){};
  send_lookup (caches, cache, pending, "", false, reply);
}

/* Handles MESSAGE to a file of CACHE, which may be NULL.  False: it must be passed on.  */
static bool
take_request (struct service *service, struct file_cache *cache, uint32_t number,
              struct proxy_note *note, mach_msg_header_t *message)
{
  if (cache == NULL || cache->holder == 0 || !MACH_PORT_VALID (message->msgh_remote_port))
    return false;
  file_changes_announce (service->file_caches, cache, number, note, message);
  switch (message->msgh_id)
    {
    case DIR_LOOKUP:
      return asker_may_wait (message)
             && take_lookup (service->file_caches, cache, number, note, message);
    case IO_STAT:
    case DIR_READDIR:
    case FILE_CHECK_ACCESS:
    case IDENTITY_STATUS:
      return asker_may_wait (message)
             && take_ordinary (service->file_caches, cache, number, note, message);
    case IO_MAP:
    case IO_READ:
      file_cache_accessed (cache, note->view, note->node);
      return false;
    default:
      return false;
    }
}

/* Tells whether MESSAGE is a lookup whose cache is about to begin.  If it went ahead, the file that
   it finds would stay without a cache, and so would all files below it.  */
static bool
awaits_cache (struct service *service, const mach_msg_header_t *message)
{
  uint32_t proxy;
  const struct proxy_note *note
      = message->msgh_id == DIR_LOOKUP
            ? bridge_note (service->bridge, message->msgh_local_port, &proxy)
            : NULL;
  const struct file_cache *cache
      = note != NULL ? file_cache_find (service->file_caches, note->cache) : NULL;

  return cache != NULL && bridge_now () < cache->awaited_until;
}

enum bridge_passing
file_cache_take (struct service *service, uint32_t number, struct proxy_note *note,
                 mach_msg_header_t *message)
{
  struct file_cache *cache
      = note->cache != 0 ? file_cache_find (service->file_caches, note->cache) : NULL;
  enum bridge_passing passing = BRIDGE_PASS_ON;

  if (cache != NULL && cache->holder == 0 && bridge_now () >= cache->begin_at)
    file_cache_begin (service->file_caches, cache);
  if (!file_opens_may_leave (service, message))
    return BRIDGE_PREPARE;
  if (note->since != 0)
    passing = file_open_take (service->file_caches, cache, number, note, message);
  if (passing != BRIDGE_PASS_ON)
    return passing;
  /* A relay must not gather a peer's writes.  The writer's close would not wait for them.  */
  if (note->lender != 0 && rights_proxy_has_holders (bridge_rights (service->bridge), number))
    note->lender = 0;
  if (take_request (service, cache, number, note, message))
    return BRIDGE_TAKEN;
  return awaits_cache (service, message)
                 || !file_writes_ready (service->file_caches, number, note, message)
             ? BRIDGE_PREPARE
             : BRIDGE_PASS_ON;
}

bool
file_cache_prepare (struct service *service, uint32_t number, const mach_msg_header_t *message)
{
  uint64_t deadline = bridge_now () + FILE_PREPARE_US;
  bool good;

  bridge_enter (service->bridge);
  while (awaits_cache (service, message) && bridge_now () < deadline)
    bridge_sleep (service->bridge, &service->file_caches->answered, deadline);
  file_writes_prepare (service->file_caches, number, message, deadline);
  good = file_opens_prepare (service, number, message);
  bridge_leave (service->bridge);
  return good;
}

/* --- Answers ----------------------------------------------------------------------- */

static void
drop_asker (const struct asker *asker)
{
  mach_port_deallocate (mach_task_self (), asker->reply);
}

static void
finish_ordinary (struct file_cache *cache, const struct pending *pending,
                 mach_msg_header_t *message, bool resident)
{
  struct answers_question question = as_question (pending->view, pending->node, &pending->question);
  struct answers_answer kept;
  void *made;

  if (cache != NULL && resident && keep_reply (message, &kept, &made))
    {
      mach_port_t port = kept.port; /* the reply needs its reference itself */
      bool dead = port != MACH_PORT_NULL
                  && mach_port_mod_refs (mach_task_self (), port, MACH_PORT_RIGHT_SEND, 1) != 0;
      if (!dead
          && !answers_keep (cache->answers, &pending->begun, NULL, &pending->node, 1, &question,
                            &kept)
          && port != MACH_PORT_NULL)
        mach_port_deallocate (mach_task_self (), port);
      free (made);
    }
  if (cache != NULL && pending->asker.request == DIR_READDIR)
    file_cache_accessed (cache, pending->view, pending->node);
  answer_received (&pending->asker, message);
}

/* Notes which nodes the two files of a lookup are.  */
static void
note_files (struct file_caches *caches, const struct file_cache *cache,
            const struct pending *pending, const struct lookup_reply *reply)
{
  struct bridge *bridge = caches->service->bridge;
  struct proxy_note *note;
  uint32_t proxy;

  if (cache == NULL || reply->view == 0 || reply->node_count < 2)
    return;
  note = bridge_note (bridge, pending->file, &proxy);
  if (note != NULL && proxy == pending->proxy)
    {
      note->view = reply->view;
      note->node = reply->nodes[0];
    }
  note = reply->error == 0 ? bridge_note (bridge, reply->port, &proxy) : NULL;
  if (note != NULL && !note->borrowed && (note->cache == 0 || note->cache == pending->cache)
      && file_cache_is_home (caches, cache, reply->port))
    *note
        = (struct proxy_note){ pending->cache, pending->flags, reply->view,
                               reply->nodes[reply->node_count - 1], .is_parent = note->is_parent };
}

/* Keeps what a lookup has told.  Returns whether the cache owns the port now.  */
static bool
keep_lookup (struct file_caches *caches, struct file_cache *cache, const struct pending *pending,
             const struct lookup_reply *reply)
{
  struct answers_question question = as_question (reply->view, reply->nodes[0], &pending->question);
  struct answers_answer answer = { &reply->error, sizeof reply->error, reply->port };
  uint64_t found = reply->nodes[reply->node_count - 1];
  bool kept = false;

  if (reply->error != 0 || (pending->flags & ~FLAGS_WITHOUT_STATE) == 0)
    kept = answers_keep (cache->answers, &pending->begun, &reply->promise, reply->nodes + 1,
                         reply->node_count - 1, &question, &answer);
  if (reply->error == 0)
    {
      question
          = (struct answers_question){ reply->view, found, stat_question, sizeof stat_question };
      answer = (struct answers_answer){ reply->status, reply->status_length, 0 };
      answers_keep (cache->answers, &pending->begun, &reply->promise, &found, 1, &question,
                    &answer);
      if ((pending->flags & WIRE_O_READ) || reply->file_bytes > FILE_FETCH_WHOLE_BYTES)
        file_contents_keep (caches, cache, &pending->begun, reply);
    }
  return kept && reply->port != MACH_PORT_NULL;
}

static void
finish_lookup (struct file_caches *caches, struct file_cache *cache, const struct pending *pending,
               mach_msg_header_t *message)
{
  static struct lookup_reply reply; /* used by one thread */
  bool kept = false;

  if (!read_lookup_reply (message, &reply))
    {
      drop_asker (&pending->asker);
      mach_msg_destroy (message);
      return;
    }
  if (reply.result != KERN_SUCCESS)
    {
      answer_error (&pending->asker, reply.result);
      mach_msg_destroy (message);
      return;
    }
  if (cache != NULL && cache->by_notices)
    {
      reply.view = pending->view != 0 ? pending->view : ++caches->last_view;
      reply.file_bytes = 0;
    }
  if (reply.error != 0 && MACH_PORT_VALID (reply.port))
    {
      mach_port_deallocate (mach_task_self (), reply.port);
      reply.port = MACH_PORT_NULL;
    }
  note_files (caches, cache, pending, &reply);
  if (cache != NULL && reply.promise.stamp == UINT64_MAX)
    {
      answers_clear (cache->answers);
      if (pending->holder == cache->holder) /* an earlier answer may have brought a new one */
        file_cache_begin (caches, cache);
    }
  else if (cache != NULL)
    {
      answers_promised (cache->answers, &pending->begun, &reply.promise, reply.nodes + 1,
                        reply.promise.granted && reply.node_count > 1 ? reply.node_count - 1 : 0);
      if (reply.view != 0 && reply.node_count > 1 && reply.promise.granted)
        kept = keep_lookup (caches, cache, pending, &reply);
      if (reply.view != 0 && reply.node_count > 1 && reply.error == 0
          && (pending->flags & ~FLAGS_WITHOUT_STATE) != 0)
        file_open_begin (caches, cache, pending, &reply);
    }
  if (reply.error != 0)
    answer_error (&pending->asker, reply.error);
  else
    answer_lookup (&pending->asker, reply.retry, reply.retry_name, reply.port,
                   kept ? MACH_MSG_TYPE_COPY_SEND : MACH_MSG_TYPE_MOVE_SEND);
}

static void
finish_begin (struct file_caches *caches, struct file_cache *cache, mach_msg_header_t *message)
{
  enum { HOLDER, BY_NOTICES, NUMBERS };
  uint64_t numbers[NUMBERS];

  if (cache != NULL && read_numbers (message, true, numbers, NUMBERS))
    {
      cache->holder = numbers[HOLDER];
      cache->by_notices = numbers[BY_NOTICES] != 0;
    }
  if (cache != NULL)
    cache->awaited_until = 0;
  pthread_cond_broadcast (&caches->answered);
  mach_msg_destroy (message);
}

void
file_cache_finish (struct file_caches *caches, struct pending *pending, mach_msg_header_t *message,
                   bool resident)
{
  struct file_cache *cache = file_cache_find (caches, pending->cache);

  if (MACH_PORT_VALID (message->msgh_remote_port)) /* an honest answer has no reply right */
    mach_port_deallocate (mach_task_self (), message->msgh_remote_port);
  message->msgh_local_port = message->msgh_remote_port = MACH_PORT_NULL;
  if (pending->kind != PENDING_CONTENTS) /* other answers go on to their askers */
    sendable_make (message);
  if (pending->kind == PENDING_BEGIN)
    finish_begin (caches, cache, message);
  else if (pending->kind == PENDING_LOAN)
    file_writes_finish (caches, pending, message);
  else if (pending->kind == PENDING_CONTENTS)
    file_contents_finish (caches, cache, pending, message, resident);
  else if (message->msgh_id == MACH_NOTIFY_SEND_ONCE)
    {
      drop_asker (
          &pending->asker); /* the server has gone, and the asker hears it in the same way */
      mach_msg_destroy (message);
    }
  else if (pending->kind != PENDING_LOOKUP
           && message->msgh_id != pending->asker.request + REPLY_OFFSET)
    {
      /* The asker would get the right id, but the checks for that id have not seen the answer.  */
      answer_error (&pending->asker, WIRE_EIO);
      mach_msg_destroy (message);
    }
  else if (pending->kind == PENDING_CHANGE)
    file_changes_finish (caches, pending, message);
  else if (pending->kind == PENDING_LOOKUP && message->msgh_id == DIR_LOOKUP + REPLY_OFFSET)
    answer_received (&pending->asker, message); /* the peer has sent a plain dir_lookup */
  else if (pending->kind == PENDING_LOOKUP)
    finish_lookup (caches, cache, pending, message);
  else
    finish_ordinary (cache, pending, message, resident);
  cache = file_cache_find (caches, pending->cache); /* it may have ended meanwhile */
  if (cache != NULL)
    file_cache_release (cache);
  free (pending);
}
