/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The requests that programs send to files with a cache, and their answers.  */
#include "file_cache.h"

#include "file_cache_internal.h"
#include "hurd_numbers.h"
#include "readonly_requests.h"
#include "service.h"

#include <hurd/hurd_types.h>
#include <mach/notify.h>
#include <stdlib.h>
#include <string.h>

enum {
  FILE_CHOWN = 20001,
  FILE_CHMOD = 20003,
  FILE_UTIMES = 20005,
  FILE_UTIMENS = 20035,
  DIR_READDIR = 20019,
  DIR_MKDIR = 20020,
  DIR_RMDIR = 20021,
  DIR_UNLINK = 20022,
  DIR_LINK = 20023,
  DIR_RENAME = 20024,
  IO_STAT = 21013,
  IO_MAP = 21018,
};

/* A file that was opened with these flags alone has no state, so everybody may have the same
   port.  */
#define FLAGS_WITHOUT_STATE (WIRE_O_NOLINK | WIRE_O_NOTRANS)
/* Other flags may change something.  */
#define FLAGS_ASKED \
  (FLAGS_WITHOUT_STATE | WIRE_O_READ | WIRE_O_EXEC | WIRE_O_NOFOLLOW | WIRE_O_DIRECTORY)

static void
send_lookup (struct file_caches *caches, struct file_cache *cache, const struct pending *pending,
             const char *name, bool wants_contents, mach_port_t reply)
{
  const mach_msg_type_t integer = {
    .msgt_name = MACH_MSG_TYPE_INTEGER_32, .msgt_size = 32, .msgt_number = 1, .msgt_inline = TRUE
  };
  struct
  {
    mach_msg_header_t header;
    struct number_item holder;
    mach_msg_type_t flags_type;
    int32_t flags, flags_pad;
    mach_msg_type_t contents_type;
    int32_t wants_contents, contents_pad;
    mach_msg_type_t name_type;
    char name[PROMISE_NAME_BYTES];
  } request = { .holder = number_item (cache->holder),
                .flags_type = integer,
                .flags = pending->flags,
                .contents_type = integer,
                .wants_contents = wants_contents,
                .name_type = { .msgt_name = MACH_MSG_TYPE_STRING_C,
                               .msgt_size = 8,
                               .msgt_number = strlen (name) + 1,
                               .msgt_inline = TRUE } };

  strcpy (request.name, name);
  file_cache_ask (caches, pending->proxy, pending->file, reply, &request.header, PROMISE_LOOKUP,
                  offsetof (__typeof__ (request), name) + ((strlen (name) + 1 + 7) & ~(size_t)7),
                  false);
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

/* --- Requests that change a file.  The server need not recall what is returned before.
   ------------  */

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

/* Returns the node that the directory in NOTE has under NAME, if lstat has just asked for it;
   or 0.  */
static uint64_t
node_named (struct file_caches *caches, struct file_cache *cache, const struct proxy_note *note,
            const char *name)
{
  const int start[] = { DIR_LOOKUP, WIRE_O_NOLINK };
  struct file_question question = { 0 };
  struct answers_question asked;
  struct answers_answer answer;
  struct proxy_note *found;
  uint32_t proxy;

  append (&question, start, sizeof start);
  append (&question, name, strlen (name));
  asked = as_question (note->view, note->node, &question);
  if (!answers_find (cache->answers, bridge_now (), &asked, &answer) || answer.port == 0)
    return 0;
  found = bridge_note (caches->service->bridge, answer.port, &proxy);
  return found != NULL ? found->node : 0;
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

static void
before_change (struct file_caches *caches, struct file_cache *cache, uint32_t proxy,
               const struct proxy_note *note, const mach_msg_header_t *message)
{
  const struct name_start *start = (const struct name_start *)message;
  mach_port_t file = message->msgh_local_port;
  bool removes = message->msgh_id == DIR_RMDIR || message->msgh_id == DIR_UNLINK
                 || message->msgh_id == DIR_RENAME;

  if ((removes || message->msgh_id == DIR_MKDIR) && message->msgh_size >= sizeof *start
      && memchr (start->name, 0, NAME_BYTES) != NULL)
    {
      if (removes)
        give_back (caches, cache, proxy, file, node_named (caches, cache, note, start->name));
      give_name_back (caches, cache, proxy, note, file, start->name);
    }
  else
    give_back (caches, cache, proxy, file, note->node);
}

/* --- Requests that ask for something ------------------------------------------------ */

/* Answers a lookup of START by what the cache has found, ANSWER.  False: a file that was opened for
   reading is in use, and the server must open it again.  *KNOWN: its contents are in memory.  */
static bool
answer_found (struct file_caches *caches, struct file_cache *cache, const struct proxy_note *start,
              const struct answers_answer *answer, int flags, mach_msg_header_t *message,
              bool *known)
{
  struct found_file found = { 0 };
  mach_port_t port = answer->port;
  mach_msg_type_name_t disposition = MACH_MSG_TYPE_COPY_SEND;
  struct asker asker;

  memcpy (&found, answer->bytes, answer->length);
  if (found.node != 0)
    {
      port = file_open_reuse (caches, cache, start->view, found.node, flags);
      disposition = MACH_MSG_TYPE_MOVE_SEND;
      *known = file_contents_known (cache, start->view, found.node);
      if (port == MACH_PORT_NULL)
        return false;
    }
  asker = asker_of (message);
  if (found.error != 0)
    answer_error (&asker, found.error);
  else
    answer_lookup (&asker, FS_RETRY_NORMAL, "", port, disposition);
  return true;
}

static bool
take_lookup (struct file_caches *caches, struct file_cache *cache, uint32_t proxy,
             const struct proxy_note *note, mach_msg_header_t *message)
{
  const struct dir_lookup_start *lookup = (const struct dir_lookup_start *)message;
  struct file_question question = { 0 };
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
  if ((lookup->flags & WIRE_O_CREAT) && memchr (lookup->name, '/', length) == NULL)
    give_name_back (caches, cache, proxy, note, message->msgh_local_port, lookup->name);
  if (lookup->flags & ~FLAGS_ASKED)
    return false;
  append (&question, &message->msgh_id, sizeof message->msgh_id);
  append (&question, &lookup->flags, sizeof lookup->flags);
  append (&question, lookup->name, length);
  asked = as_question (note->view, note->node, &question);
  if (note->view != 0 && answers_find (cache->answers, bridge_now (), &asked, &answer)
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
  struct file_question question = { 0 };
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
  if (answers_find (cache->answers, bridge_now (), &asked, &answer))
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
  uint64_t now = bridge_now ();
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
  pending->question = (struct file_question){ 0 };
  send_lookup (caches, cache, pending, "", false, reply);
}

/* Handles MESSAGE to a file of CACHE, which may be NULL.  False: it must be passed on.  */
static bool
take_request (struct service *service, struct file_cache *cache, uint32_t number,
              struct proxy_note *note, mach_msg_header_t *message)
{
  if (cache == NULL || cache->holder == 0 || !MACH_PORT_VALID (message->msgh_remote_port))
    return false;
  switch (message->msgh_id)
    {
    case DIR_LOOKUP:
      return take_lookup (service->file_caches, cache, number, note, message);
    case IO_STAT:
    case DIR_READDIR:
    case FILE_CHECK_ACCESS:
    case IDENTITY_STATUS:
      return take_ordinary (service->file_caches, cache, number, note, message);
    case FILE_CHOWN:
    case FILE_CHMOD:
    case FILE_UTIMES:
    case FILE_UTIMENS:
    case FILE_SET_SIZE:
    case IO_WRITE:
    case DIR_MKDIR:
    case DIR_RMDIR:
    case DIR_UNLINK:
    case DIR_LINK:
    case DIR_RENAME:
      before_change (service->file_caches, cache, number, note, message);
      return false;
    case IO_MAP:
    case IO_READ:
      file_cache_accessed (cache, note->view, note->node);
      return false;
    default:
      return false;
    }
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
  return take_request (service, cache, number, note, message) ? BRIDGE_TAKEN : BRIDGE_PASS_ON;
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

/* Tells whether messages to FILE go to the machine of CACHE's server.  A server may answer a lookup
   with another machine's file, and must not speak for it.  */
static bool
is_of_server (struct file_caches *caches, const struct file_cache *cache, mach_port_t file)
{
  struct rights_key server, home;

  return bridge_home (caches->service->bridge, cache->root, &server)
         && bridge_home (caches->service->bridge, file, &home)
         && memcmp (&server, &home, sizeof server) == 0;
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
  if (note != NULL && (note->cache == 0 || note->cache == pending->cache)
      && is_of_server (caches, cache, reply->port))
    *note = (struct proxy_note){ pending->cache, pending->flags, reply->view,
                                 reply->nodes[reply->node_count - 1] };
}

/* Keeps what a lookup has told.  Returns whether the cache owns the port now.  */
static bool
keep_lookup (struct file_cache *cache, const struct pending *pending,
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
        file_contents_keep (cache, &pending->begun, reply);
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
  note_files (caches, cache, pending, &reply);
  if (cache != NULL && reply.promise.stamp == UINT64_MAX)
    {
      answers_clear (cache->answers);
      file_cache_begin (caches, cache);
    }
  else if (cache != NULL)
    {
      answers_promised (cache->answers, &pending->begun, &reply.promise, reply.nodes + 1,
                        reply.promise.granted && reply.node_count > 1 ? reply.node_count - 1 : 0);
      if (reply.view != 0 && reply.node_count > 1 && reply.promise.granted)
        kept = keep_lookup (cache, pending, &reply);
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

void
file_cache_finish (struct file_caches *caches, struct pending *pending, mach_msg_header_t *message,
                   bool resident)
{
  struct file_cache *cache = file_cache_find (caches, pending->cache);
  uint64_t holder;

  message->msgh_local_port = MACH_PORT_NULL;
  if (pending->kind == PENDING_BEGIN)
    {
      if (cache != NULL && message->msgh_id == PROMISE_BEGIN + 100
          && read_numbers (message, true, &holder, 1))
        cache->holder = holder;
      mach_msg_destroy (message);
    }
  else if (pending->kind == PENDING_CONTENTS)
    file_contents_finish (caches, cache, pending, message, resident);
  else if (message->msgh_id == MACH_NOTIFY_SEND_ONCE)
    {
      drop_asker (
          &pending->asker); /* the server has gone, and the asker hears it in the same way */
      mach_msg_destroy (message);
    }
  else if (pending->kind == PENDING_LOOKUP)
    finish_lookup (caches, cache, pending, message);
  else
    finish_ordinary (cache, pending, message, resident);
  cache = file_cache_find (caches, pending->cache); /* it may have ended meanwhile */
  if (cache != NULL)
    file_cache_release (cache);
  free (pending);
}
