/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Files that programs have opened for reading.

   netmsg answers reads of a short file from memory.  So it keeps the file's position, and at the
   server the position stays 0.  When no program has the file any more, the next one that opens it
   gets the same open file, without a message to the server.  The cache keeps its own right
   meanwhile, so a close costs no notification.  The next lookup asks the kernel whether the file is
   still in use.

   Other requests may need the position, and programs on other machines may get the file.  Before
   that, netmsg tells the server the position, which belongs to the server from then on.  */
#include "file_cache.h"

#include "file_cache_internal.h"
#include "items.h"
#include "mach/whole.h"
#include "service.h"

#include <mach/mig_errors.h>
#include <mach_debug/mach_debug.h>
#include <stdckdint.h>
#include <string.h>
#include <unistd.h>

/* The question under which the cache keeps an open file.  Several programs often read the
   same file at the same time, so there are some places for each file.  */
struct open_question
{
  int id, flags, place;
};

static struct answers_question
question_about (const struct proxy_note *note, const void *bytes, uint32_t length)
{
  return (struct answers_question){ note->view, note->node, bytes, length };
}

/* --- Opening and closing ------------------------------------------------------------- */

void
file_open_begin (struct file_caches *caches, struct file_cache *cache,
                 const struct pending *pending, const struct lookup_reply *reply)
{
  uint64_t node = reply->nodes[reply->node_count - 1];
  struct found_file found = { .node = node };
  struct answers_question question
      = { reply->view, reply->nodes[0], pending->question.bytes, pending->question.length };
  struct answers_answer answer = { &found, sizeof found, 0 };
  struct answers_begun begun = pending->begun;
  uint64_t length;
  uint32_t proxy;
  struct proxy_note *note = bridge_note (caches->service->bridge, reply->port, &proxy);

  if (note == NULL || note->cache != cache->number)
    return;
  if (answers_stand (cache->answers, &pending->begun, &reply->promise))
    {
      answers_keep (cache->answers, &pending->begun, &reply->promise, reply->nodes + 1,
                    reply->node_count - 1, &question, &answer);
      begun = answers_begin (cache->answers, bridge_now ());
    }
  note->is_long = reply->file_bytes > FILE_FETCH_WHOLE_BYTES;
  /* The file can be promised although this answer is not, because its directory has changed.  */
  if ((pending->flags & WIRE_O_DIRECTORY) || note->is_long
      || file_contents_length (cache, note, &length))
    {
      note->since = begun.order;
      note->position = 0;
    }
}

/* Tells whether the cache has the only send right to PORT.  The kernel counts all references of
   one task as one right, and a message that waits in netmsg has references, too.  */
static bool
has_no_user (mach_port_t port)
{
  mach_port_urefs_t references = 0;
  mach_port_rights_t rights = 0;

  mach_port_get_refs (mach_task_self (), port, MACH_PORT_RIGHT_SEND, &references);
  mach_port_get_srights (mach_task_self (), port, &rights);
  return references == 1 && rights == 1;
}

mach_port_t
file_open_reuse (struct file_caches *caches, struct file_cache *cache, uint64_t view, uint64_t node,
                 int flags)
{
  struct open_question opened = { DIR_LOOKUP, flags, 1 };
  struct answers_question question = { view, node, &opened, sizeof opened };
  uint64_t now = bridge_now_at_most ();

  for (; opened.place <= FILE_OPENS_SPARE_MAX; opened.place++)
    {
      mach_port_t port = answers_port (cache->answers, now, &question);
      struct proxy_note *note;
      uint32_t proxy;

      if (port == MACH_PORT_NULL)
        continue;
      note = bridge_note (caches->service->bridge, port, &proxy);
      if (note != NULL && note->place == opened.place && note->fetches == 0 && has_no_user (port))
        {
          note->since = answers_begin (cache->answers, now).order;
          note->position = 0;
          return port;
        }
      /* The file may stay open for long.  file_open_unused finds a new place for it.  */
      answers_forget (cache->answers, &question);
      file_cache_release (cache);
    }
  return MACH_PORT_NULL;
}

/* Drops the cache's own right to the file of NOTE, so that the last close reaches the server.  */
static void
stop_keeping (struct file_caches *caches, struct proxy_note *note)
{
  struct file_cache *cache = note->place != 0 ? file_cache_find (caches, note->cache) : NULL;
  struct open_question opened = { DIR_LOOKUP, note->flags, note->place };
  struct answers_question question = question_about (note, &opened, sizeof opened);

  note->place = 0;
  if (cache == NULL)
    return;
  answers_forget (cache->answers, &question);
  file_cache_release (cache);
}

bool
file_open_unused (struct service *service, struct proxy_note *note, mach_port_t port)
{
  struct file_cache *cache = file_cache_find (service->file_caches, note->cache);
  struct open_question opened = { DIR_LOOKUP, note->flags, 0 };
  struct answers_question question = question_about (note, &opened, sizeof opened);
  struct answers_begun begun = { .order = note->since };
  bool kept = false;

  if (note->borrowed)
    return file_writes_close (service->file_caches, port);
  note->since = 0;
  note->position = 0;
  if (cache == NULL || cache->holder == 0 || note->fetches > 0)
    return false;
  while (!kept && ++opened.place <= FILE_OPENS_SPARE_MAX)
    kept = answers_keep (cache->answers, &begun, NULL, &note->node, 1, &question,
                         &(struct answers_answer){ "", 0, port });
  note->place = kept ? opened.place : 0;
  file_cache_release (cache);
  return kept;
}

/* --- Requests ------------------------------------------------------------------------ */

struct seek_request
{
  mach_msg_header_t header;
  struct number_item offset;
  struct int_item whence;
};

/* Lets the server keep the position from now on.  */
static enum bridge_passing
leave_position (struct file_caches *caches, struct proxy_note *note)
{
  stop_keeping (caches, note);
  if (note->position != 0)
    return BRIDGE_PREPARE;
  note->since = 0;
  return BRIDGE_PASS_ON;
}

static enum bridge_passing
read_here (struct file_caches *caches, struct file_cache *cache, uint32_t proxy,
           struct proxy_note *note, mach_msg_header_t *message)
{
  const struct read_request *request = (const struct read_request *)message;
  int64_t offset;

  if (message->msgh_size != sizeof *request || (message->msgh_bits & MACH_MSGH_BITS_COMPLEX))
    return leave_position (caches, note);
  offset = (int64_t)request->offset.number;
  if (offset < -1)
    return BRIDGE_PASS_ON; /* an error */
  if ((note->flags & WIRE_O_READ) && file_contents_read (caches, cache, proxy, note, message))
    return BRIDGE_TAKEN;
  return offset == -1 ? leave_position (caches, note) : BRIDGE_PASS_ON;
}

static enum bridge_passing
seek_here (struct file_caches *caches, struct file_cache *cache, struct proxy_note *note,
           mach_msg_header_t *message)
{
  const struct seek_request *request = (const struct seek_request *)message;
  struct asker asker;
  uint64_t length = 0;
  int64_t position;
  int whence;
  bool claims;

  if (message->msgh_size != sizeof *request || (message->msgh_bits & MACH_MSGH_BITS_COMPLEX))
    return leave_position (caches, note);
  whence = request->whence.number;
  claims = whence == WIRE_SEEK_CLAIM && (note->flags & WIRE_O_READ);
  if (whence != SEEK_SET && whence != SEEK_CUR
      && !((whence == SEEK_END || claims) && file_contents_length (cache, note, &length)))
    return leave_position (caches, note);
  position = whence == SEEK_SET ? 0 : whence == SEEK_END ? (int64_t)length : note->position;
  asker = asker_of (message);
  if (ckd_add (&position, position, (int64_t)request->offset.number) || position < 0)
    answer_error (&asker, WIRE_EINVAL);
  else if (claims && (uint64_t)position > length)
    answer_error (&asker, WIRE_ENXIO);
  else
    {
      note->position = position;
      answer_number (&asker, position);
    }
  return BRIDGE_TAKEN;
}

enum bridge_passing
file_open_take (struct file_caches *caches, struct file_cache *cache, uint32_t proxy,
                struct proxy_note *note, mach_msg_header_t *message)
{
  switch (message->msgh_id)
    {
    case IO_READ:
      return asker_may_wait (message) ? read_here (caches, cache, proxy, note, message)
                                      : leave_position (caches, note);
    case IO_SEEK:
      return MACH_PORT_VALID (message->msgh_remote_port) ? seek_here (caches, cache, note, message)
                                                         : leave_position (caches, note);
    /* The position does not matter to these, and they leave it as it is.  */
    case FILE_CHOWN:
    case FILE_CHMOD:
    case FILE_UTIMES:
    case FILE_UTIMENS:
    case FILE_CHECK_ACCESS:
    case FILE_STATFS:
    case DIR_LOOKUP:
    case DIR_READDIR ... DIR_RENAME:
    case IO_GET_OPENMODES:
    case IO_STAT:
    case IO_MAP:
    case TERM_GETCTTY: /* glibc asks each file that it opens */
    case INTERRUPT_OPERATION:
      return BRIDGE_PASS_ON;
    default:
      return leave_position (caches, note);
    }
}

/* --- Telling the server the position ----------------------------------------------------- */

/* RIGHT leaves this machine.  False: the server must learn the position first.  */
static bool
may_leave (void *argument, mach_port_t right)
{
  struct service *service = argument;
  uint32_t proxy;
  struct proxy_note *note
      = MACH_PORT_VALID (right) ? bridge_note (service->bridge, right, &proxy) : NULL;

  if (note != NULL && note->is_seeking)
    return false;
  return note == NULL || note->since == 0
         || leave_position (service->file_caches, note) == BRIDGE_PASS_ON;
}

bool
file_opens_may_leave (struct service *service, const mach_msg_header_t *message)
{
  return message_each_right (service, message, may_leave);
}

/* Sends POSITION to the server of FILE, and waits until it has answered.  The bridge must be
   entered, and is left meanwhile.  Returns the server's error, or WIRE_EIO without an answer
   in time.  */
static int
send_position (struct service *service, uint32_t proxy, mach_port_t file, int64_t position)
{
  struct seek_request request
      = { .offset = number_item ((uint64_t)position), .whence = int_item (SEEK_SET) };
  union
  {
    mach_msg_header_t header;
    mig_reply_header_t reply;
    char bytes[256];
  } answer = {};
  mach_port_t self = mach_task_self (), port, reply;
  mach_msg_type_name_t type;
  struct proxy *suspended;
  mach_msg_return_t result = MACH_RCV_TIMED_OUT;
  bool ours;

  if (mach_port_allocate (self, MACH_PORT_RIGHT_RECEIVE, &port) != KERN_SUCCESS)
    return WIRE_EIO;
  if (mach_port_extract_right (self, port, MACH_MSG_TYPE_MAKE_SEND_ONCE, &reply, &type)
      == KERN_SUCCESS)
    {
      ours = bridge_suspend (service->bridge, file, &suspended);
      file_cache_ask (service->file_caches, proxy, file, reply, &request.header, IO_SEEK,
                      sizeof request, false);
      bridge_leave (service->bridge);
      result = whole_msg (&answer.header, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof answer, port,
                          FILE_POSITION_MS, MACH_PORT_NULL);
      if (result == MACH_MSG_SUCCESS)
        mach_msg_destroy (&answer.header);
      if (answer.reply.RetCode == WIRE_EUSERS)
        usleep (FILE_RETURN_PAUSE_MS * 1000);
      bridge_enter (service->bridge);
      if (ours)
        bridge_resume (service->bridge, &suspended);
    }
  mach_port_mod_refs (self, port, MACH_PORT_RIGHT_RECEIVE, -1);
  return result == MACH_MSG_SUCCESS ? answer.reply.RetCode : WIRE_EIO;
}

/* Like bridge_note, but waits while another thread sends the position of FILE.  That thread's wait
   has a limit.  */
static struct proxy_note *
note_after_seek (struct service *service, mach_port_t file, uint32_t *proxy)
{
  struct proxy_note *note;

  while ((note = bridge_note (service->bridge, file, proxy)) != NULL && note->is_seeking)
    bridge_sleep (service->bridge, &service->file_caches->answered, UINT64_MAX);
  return note;
}

static bool
give_position (void *argument, mach_port_t file)
{
  struct service *service = argument;
  uint32_t proxy;
  struct proxy_note *note = MACH_PORT_VALID (file) ? note_after_seek (service, file, &proxy) : NULL;
  int64_t position;
  uint64_t since, deadline = bridge_now () + FILE_PREPARE_US;
  uint32_t same;
  int error;

  if (note == NULL || note->since == 0)
    return true;
  stop_keeping (service->file_caches, note);
  position = note->position;
  since = note->since;
  note->since = 0;
  note->position = 0;
  note->is_seeking = true;
  error = position != 0 ? send_position (service, proxy, file, position) : 0;
  while (error == WIRE_EUSERS && bridge_now () < deadline) /* the server is crowded */
    error = send_position (service, proxy, file, position);
  note = bridge_note (service->bridge, file, &same);
  pthread_cond_broadcast (&service->file_caches->answered);
  if (note == NULL || same != proxy)
    return error == 0;
  note->is_seeking = false;
  if (error == WIRE_EUSERS)
    {
      note->since = since;
      note->position = position;
    }
  return error == 0;
}

bool
file_opens_prepare (struct service *service, uint32_t number, const mach_msg_header_t *message)
{
  uint32_t proxy;
  bool good;

  good = bridge_note (service->bridge, message->msgh_local_port, &proxy) == NULL || proxy != number
         || give_position (service, message->msgh_local_port);
  return good && message_each_right (service, message, give_position);
}
