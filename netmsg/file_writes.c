/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gathers small writes to files of other machines.

   When a program has made some small writes in a row, netmsg borrows the open file from its server
   (core/cache/loan.h).  It answers the next writes itself, and sends their bytes as one write.
   The position and O_APPEND stay the server's business.

   The server makes every other request to the file wait until the file is back.  So no request
   can overtake the gathered bytes, whatever way it takes.  */
#include "file_cache.h"

#include "core/cache/loan.h"
#include "file_cache_internal.h"
#include "items.h"
#include "service.h"

#include <stdlib.h>
#include <string.h>

/* A file that is borrowed, or is about to be.  */
struct borrowed
{
  struct borrowed *next;
  struct loan loan;
  struct file_cache *cache; /* it does not end before its files are back */
  uint64_t holder;
  uint32_t proxy;
  mach_port_t file;
  bool closed;           /* no program has FILE any more, and this record owns a send right */
  bool wanted;           /* the request under way asks for a loan */
  uint32_t unsaved;      /* ... and carries so many bytes */
  uint64_t repeat_at;    /* when to send them again, because the server was crowded; 0: never */
  uint64_t repeat_until; /* they count as lost from then on */
  uint64_t written_at;   /* the time of the last gathered write */
  struct
  {
    mach_msg_header_t header;
    struct number_item holder, stamp, offset, again, age, after;
    mach_msg_type_t data_type;
    char data[PROMISE_CONTENTS_BYTES];
  } request;
};

struct small_write
{
  const void *data;
  uint32_t bytes;
  int64_t offset;
};

/* False: MESSAGE is no io_write that could be gathered.  */
static bool
read_small_write (const mach_msg_header_t *message, struct small_write *write)
{
  const uint8_t *body = (const uint8_t *)(message + 1);
  struct wire_item data, offset;

  if (message->msgh_id != IO_WRITE || !MACH_PORT_VALID (message->msgh_remote_port)
      || !message_item (message, 0, &data) || data.ports || data.bytes == 0
      || data.bytes > FILE_SMALL_WRITE_BYTES || !message_item (message, 1, &offset) || offset.ports
      || !offset.is_inline || offset.bytes != sizeof write->offset
      || sizeof *message + offset.data_offset + offset.bytes != message->msgh_size)
    return false;
  write->data = data.is_inline ? body + data.data_offset
                               : (const void *)(uintptr_t)wire_get_address (body, &data);
  write->bytes = data.bytes;
  memcpy (&write->offset, body + offset.data_offset, sizeof write->offset);
  return true;
}

/* The bare node's close asks whether a file has gathered writes, and then waits for them.  */
enum close_step { CLOSE_NONE, CLOSE_ASKS, CLOSE_WAITS };

static enum close_step
read_close_step (const mach_msg_header_t *message)
{
  const struct
  {
    mach_msg_header_t header;
    struct int_item waits, scope;
  } *sync = (const void *)message;

  if (message->msgh_id != FILE_SYNC || message->msgh_size != sizeof *sync
      || !MACH_PORT_VALID (message->msgh_remote_port) || !type_is_one_int (&sync->waits.type)
      || !type_is_one_int (&sync->scope.type) || sync->scope.number != WIRE_SYNC_GATHERED)
    return CLOSE_NONE;
  return sync->waits.number ? CLOSE_WAITS : CLOSE_ASKS;
}

static struct borrowed *
find_borrowed (const struct file_caches *caches, uint32_t proxy)
{
  struct borrowed *borrowed = caches->borrowed;

  while (borrowed != NULL && borrowed->proxy != proxy)
    borrowed = borrowed->next;
  return borrowed;
}

/* NULL: the file has died.  */
static struct proxy_note *
note_of (struct file_caches *caches, const struct borrowed *borrowed)
{
  uint32_t proxy;
  struct proxy_note *note = bridge_note (caches->service->bridge, borrowed->file, &proxy);

  return note != NULL && proxy == borrowed->proxy ? note : NULL;
}

static bool
has_unsaved_bytes (const struct borrowed *borrowed)
{
  return borrowed->unsaved || borrowed->loan.bytes;
}

static void
forget_borrowed (struct file_caches *caches, struct borrowed *borrowed)
{
  struct proxy_note *note = note_of (caches, borrowed);
  struct borrowed **link = &caches->borrowed;

  while (*link != borrowed)
    link = &(*link)->next;
  *link = borrowed->next;
  if (has_unsaved_bytes (borrowed))
    caches->writes_lost_at = bridge_now ();
  if (note != NULL)
    note->borrowed = false;
  if (borrowed->closed)
    mach_port_deallocate (mach_task_self (), borrowed->file);
  borrowed->cache->borrowed--;
  free (borrowed);
  pthread_cond_broadcast (&caches->answered);
}

/* --- Requests to the server ------------------------------------------------------------ */

/* Asks for a loan of FILE, which is proxy number PROXY.  Nothing happens if that is impossible.  */
static void
borrow (struct file_caches *caches, uint32_t proxy, mach_port_t file, struct proxy_note *note)
{
  struct file_cache *cache = file_cache_find (caches, note->lender);
  struct bridge *bridge = caches->service->bridge;
  struct
  {
    mach_msg_header_t header;
    struct number_item holder;
    struct port_item file;
  } request;
  struct borrowed *borrowed;
  struct pending *pending;
  mach_port_t reply;
  uint32_t root;

  if (cache == NULL || cache->holder == 0 || cache->by_notices || cache->ending
      || cache->borrowed >= FILE_BORROWED_MAX || !file_cache_is_home (caches, cache, file)
      || bridge_note (bridge, cache->root, &root) == NULL
      || (borrowed = calloc (1, sizeof *borrowed)) == NULL)
    return;
  borrowed->next = caches->borrowed;
  borrowed->cache = cache;
  borrowed->holder = cache->holder;
  borrowed->proxy = proxy;
  borrowed->file = file;
  borrowed->wanted = note->borrowed = true;
  caches->borrowed = borrowed;
  cache->borrowed++;
  pending = file_cache_pending (caches, NULL, PENDING_LOAN, &reply);
  if (pending == NULL)
    {
      forget_borrowed (caches, borrowed);
      return;
    }
  pending->proxy = proxy;
  request.holder = number_item (cache->holder);
  request.file = port_item (bridge_make_send (bridge, file), MACH_MSG_TYPE_PORT_SEND);
  loan_ask (&borrowed->loan, bridge_now ());
  file_cache_ask (caches, root, cache->root, reply, &request.header, PROMISE_BORROW, sizeof request,
                  true);
}

/* Sends the request with the gathered bytes, and consumes REPLY.  */
static void
send_gathered (struct file_caches *caches, struct borrowed *borrowed, mach_port_t reply)
{
  typeof (borrowed->request) *request = &borrowed->request;

  request->age = number_item (bridge_now () - borrowed->written_at);
  file_cache_ask (caches, borrowed->proxy, borrowed->file, reply, &request->header, PROMISE_WRITE,
                  offsetof (typeof (*request), data) + ITEM_PADDED (borrowed->unsaved), false);
}

/* Sends the gathered bytes, which ends the loan.  AGAIN: asks for the next loan.  BORROWED may be
   freed.  False: there is no memory, and the file is still held.  */
static bool
give_back (struct file_caches *caches, struct borrowed *borrowed, bool again)
{
  typeof (borrowed->request) *request = &borrowed->request;
  uint32_t bytes = borrowed->loan.bytes;
  struct pending *pending;
  mach_port_t reply;

  if (note_of (caches, borrowed) == NULL)
    {
      forget_borrowed (caches, borrowed);
      return true;
    }
  pending = file_cache_pending (caches, NULL, PENDING_LOAN, &reply);
  if (pending == NULL)
    return false;
  pending->proxy = borrowed->proxy;
  borrowed->wanted = again;
  borrowed->unsaved = bytes;
  borrowed->repeat_until = bridge_now () + FILE_REPEAT_US;
  request->holder = number_item (borrowed->holder);
  request->stamp = number_item (borrowed->loan.terms.stamp);
  request->offset = number_item (borrowed->loan.offset);
  request->again = number_item (again);
  request->after = number_item (bytes ? borrowed->written_at - borrowed->loan.asked_at : 0);
  request->data_type = ITEM_TYPE (MACH_MSG_TYPE_CHAR, 8, bytes);
  request->data_type.msgt_longform = TRUE;
  loan_ask (&borrowed->loan, bridge_now ());
  send_gathered (caches, borrowed, reply);
  return true;
}

/* Returns the error that tells a program of bytes that the server refused with ERROR.  After some
   errors a program only asks again, and would never learn of the loss.  */
static int
loss_error (int error)
{
  return error == WIRE_EUSERS || error == WIRE_EINTR || error == WIRE_EAGAIN ? WIRE_EIO : error;
}

/* Ends the request under way, with the server's TERMS or its ERROR.  BORROWED may be freed.  */
static void
end_request (struct file_caches *caches, struct borrowed *borrowed, const struct loan_terms *terms,
             int error)
{
  struct proxy_note *note = note_of (caches, borrowed);

  if (error != 0 && borrowed->unsaved)
    caches->writes_lost_at = bridge_now ();
  if (note != NULL && error != 0)
    {
      note->lender = 0;
      if (borrowed->unsaved)
        note->write_error = loss_error (error);
    }
  if (note != NULL && borrowed->wanted && terms->stamp == 0)
    note->small_writes = -FILE_WRITES_AFTER_REFUSAL;
  borrowed->unsaved = 0;
  loan_answered (&borrowed->loan, bridge_now (), terms, FILE_GATHER_US);
  if (borrowed->loan.state == LOAN_NONE)
    forget_borrowed (caches, borrowed);
  pthread_cond_broadcast (&caches->answered);
}

/* Sends the bytes again that a crowded server has refused, or gives them up.  BORROWED may be
   freed.  */
static void
repeat_request (struct file_caches *caches, struct borrowed *borrowed)
{
  struct pending *pending = NULL;
  mach_port_t reply;

  borrowed->repeat_at = 0;
  if (bridge_now () < borrowed->repeat_until && note_of (caches, borrowed) != NULL)
    pending = file_cache_pending (caches, NULL, PENDING_LOAN, &reply);
  if (pending == NULL)
    {
      end_request (caches, borrowed, &(struct loan_terms){}, WIRE_EIO);
      return;
    }
  pending->proxy = borrowed->proxy;
  send_gathered (caches, borrowed, reply);
}

/* Sends the request that is due for BORROWED, which may be freed.  False: nothing has changed.  */
static bool
send_due (struct file_caches *caches, struct borrowed *borrowed)
{
  if (borrowed->repeat_at == 0 || bridge_now () < borrowed->repeat_at)
    return loan_deadline (&borrowed->loan) <= bridge_now () && give_back (caches, borrowed, false);
  repeat_request (caches, borrowed);
  return true;
}

void
file_writes_tick (struct file_caches *caches)
{
  for (struct borrowed *each = caches->borrowed; each != NULL;)
    if (send_due (caches, each))
      each = caches->borrowed; /* the list may have changed */
    else
      each = each->next;
}

void
file_writes_recall (struct file_caches *caches, const struct file_cache *cache, uint64_t node)
{
  /* The node of a first loan is not known before its answer, which a recall can overtake.  */
  for (struct borrowed *each = caches->borrowed; each != NULL; each = each->next)
    if (each->cache == cache
        && (node == PROMISE_EVERYTHING || each->loan.terms.node == node
            || each->loan.terms.stamp == 0))
      loan_end (&each->loan);
}

void
file_writes_finish (struct file_caches *caches, const struct pending *pending,
                    mach_msg_header_t *message)
{
  enum { NODE, STAMP, LEASE, ROOM, END, NUMBERS };
  struct borrowed *borrowed = find_borrowed (caches, pending->proxy);
  struct loan_terms terms = {};
  uint64_t numbers[NUMBERS];
  int error = read_numbers (message, true, numbers, NUMBERS) ? 0 : reply_error (message);

  if (error == 0 && borrowed->wanted && numbers[ROOM] <= PROMISE_CONTENTS_BYTES)
    terms = (struct loan_terms){ numbers[NODE], numbers[STAMP], numbers[LEASE], numbers[ROOM],
                                 numbers[END] };
  if (error == WIRE_EUSERS && borrowed->unsaved)
    borrowed->repeat_at = bridge_now () + FILE_RETURN_PAUSE_MS * 1000;
  else
    end_request (caches, borrowed, &terms, error);
  mach_msg_destroy (message);
}

static bool
all_are_saved (const struct file_caches *caches)
{
  for (const struct borrowed *each = caches->borrowed; each != NULL; each = each->next)
    if (has_unsaved_bytes (each))
      return false;
  return true;
}

bool
file_writes_await (struct service *service, uint64_t since_us, uint64_t deadline_us)
{
  struct file_caches *caches = service->file_caches;

  while (!all_are_saved (caches) && bridge_now () < deadline_us)
    bridge_sleep (service->bridge, &caches->answered, deadline_us);
  return all_are_saved (caches) && caches->writes_lost_at < since_us;
}

/* --- Requests of programs --------------------------------------------------------------- */

static bool
fits (const struct borrowed *borrowed, const struct small_write *write)
{
  return borrowed != NULL
         && loan_fits (&borrowed->loan, bridge_now (), write->offset, write->bytes);
}

static bool
ends_all_loans (const mach_msg_header_t *message)
{
  return message->msgh_id == PROC_MARK_EXIT || message->msgh_id == FILE_SYNCFS;
}

/* Tells whether the program has paused since its last small write to FILE.  Its wait for the
   server's answer is no pause.  */
static bool
has_paused (struct file_caches *caches, const struct proxy_note *note, mach_port_t file)
{
  uint64_t gap_us = bridge_now () - note->written_at;

  return gap_us > FILE_GATHER_US
         && gap_us - FILE_GATHER_US > sessions_round_trip_us (caches->service, file);
}

bool
file_writes_ready (struct file_caches *caches, uint32_t proxy, const struct proxy_note *note,
                   const mach_msg_header_t *message)
{
  struct small_write write;

  if (ends_all_loans (message))
    return caches->borrowed == NULL;
  if (note->lender == 0 || !read_small_write (message, &write))
    return !note->borrowed || message->msgh_id != FILE_SYNC
           || read_close_step (message) == CLOSE_ASKS;
  if (note->borrowed)
    return fits (find_borrowed (caches, proxy), &write);
  return note->small_writes < FILE_WRITES_BEFORE_LOAN
         || has_paused (caches, note, message->msgh_local_port);
}

/* Tells whether bytes that must go back have not arrived.  PROXY 0: those of any file.  A server
   that never answers is waited for only once.  */
static bool
is_on_way_back (const struct file_caches *caches, uint32_t proxy)
{
  for (const struct borrowed *each = caches->borrowed; each != NULL; each = each->next)
    if (each->loan.ending && each->unsaved && (proxy == 0 || each->proxy == proxy)
        && bridge_now () - each->loan.asked_at < FILE_PREPARE_US)
      return true;
  return false;
}

/* Gives the file of PROXY back without waiting.  PROXY 0: all files.  */
static void
end_loans (struct file_caches *caches, uint32_t proxy)
{
  for (struct borrowed *each = caches->borrowed; each != NULL; each = each->next)
    if (proxy == 0 || each->proxy == proxy)
      loan_end (&each->loan);
  file_writes_tick (caches);
}

/* Waits until the server has answered about the file of PROXY.  Returns its record, or NULL.  */
static struct borrowed *
await_answer (struct file_caches *caches, uint32_t proxy, uint64_t deadline)
{
  struct borrowed *borrowed;

  bridge_settle (caches->service->bridge);
  while ((borrowed = find_borrowed (caches, proxy)) != NULL && borrowed->loan.state == LOAN_ASKED
         && bridge_now () < deadline)
    bridge_sleep (caches->service->bridge, &caches->answered, deadline);
  return borrowed;
}

/* Gets a loan with room for WRITE, if the server gives one.  */
static void
make_room (struct file_caches *caches, uint32_t proxy, mach_port_t file,
           const struct small_write *write, uint64_t deadline)
{
  struct borrowed *borrowed = await_answer (caches, proxy, deadline);
  uint32_t number;
  struct proxy_note *note = bridge_note (caches->service->bridge, file, &number);

  if (note == NULL || number != proxy)
    return;
  if (borrowed == NULL)
    {
      note->small_writes = 0;
      borrow (caches, proxy, file, note);
    }
  else if (borrowed->loan.state == LOAN_HELD && !fits (borrowed, write))
    give_back (caches, borrowed, !borrowed->loan.ending);
  await_answer (caches, proxy, deadline);
}

void
file_writes_prepare (struct file_caches *caches, uint32_t proxy, const mach_msg_header_t *message,
                     uint64_t deadline)
{
  struct small_write write;

  if (read_small_write (message, &write))
    make_room (caches, proxy, message->msgh_local_port, &write, deadline);
  /* fsync reports an error of gathered bytes.  And the parent of a program relies on its output,
     even if this machine fails right after the program's end.  */
  else if (message->msgh_id == FILE_SYNC || ends_all_loans (message))
    {
      uint32_t which = message->msgh_id == FILE_SYNC ? proxy : 0;

      end_loans (caches, which);
      bridge_settle (caches->service->bridge);
      while (is_on_way_back (caches, which) && bridge_now () < deadline)
        bridge_sleep (caches->service->bridge, &caches->answered, deadline);
    }
}

/* Gives the file of PROXY back, because a request goes to its server.  The gathered bytes are not
   sent again after that request: they could land in the wrong place, or on newer bytes.  */
static void
let_pass (struct file_caches *caches, uint32_t proxy)
{
  struct borrowed *borrowed;

  end_loans (caches, proxy);
  borrowed = find_borrowed (caches, proxy);
  if (borrowed != NULL)
    borrowed->repeat_until = 0;
}

/* Counts the small writes that follow each other closely.  */
static void
count_write (struct file_caches *caches, struct proxy_note *note, mach_port_t file, bool is_small)
{
  if (note->small_writes > 0 && (!is_small || has_paused (caches, note, file)))
    note->small_writes = 0;
  if (!is_small)
    return;
  note->written_at = bridge_now ();
  if (note->small_writes < FILE_WRITES_BEFORE_LOAN)
    note->small_writes++;
}

bool
file_writes_take (struct file_caches *caches, uint32_t proxy, struct proxy_note *note,
                  mach_msg_header_t *message)
{
  struct borrowed *borrowed = note->borrowed ? find_borrowed (caches, proxy) : NULL;
  struct small_write write;
  bool is_small = note->lender != 0 && read_small_write (message, &write);
  bool is_unsaved = borrowed != NULL && has_unsaved_bytes (borrowed);
  enum close_step step = read_close_step (message);
  bool has_result
      = (note->write_error != 0 && (message->msgh_id == IO_WRITE || message->msgh_id == FILE_SYNC))
        || (step == CLOSE_WAITS && !is_unsaved);
  struct asker asker;

  count_write (caches, note, message->msgh_local_port, is_small);
  if (step != CLOSE_ASKS && !has_result && !(is_small && fits (borrowed, &write)))
    {
      if (borrowed != NULL)
        let_pass (caches, proxy);
      return false;
    }
  asker = asker_of (message);
  if (step == CLOSE_ASKS)
    answer_error (&asker, is_unsaved || note->write_error != 0 ? WIRE_EINPROGRESS : 0);
  else if (has_result)
    {
      answer_error (&asker, note->write_error);
      note->write_error = 0;
    }
  else
    {
      memcpy (borrowed->request.data + loan_gather (&borrowed->loan, write.offset, write.bytes),
              write.data, write.bytes);
      borrowed->written_at = bridge_now ();
      borrowed->cache->gathered++;
      answer_number (&asker, write.bytes);
    }
  message->msgh_local_port = MACH_PORT_NULL;
  mach_msg_destroy (message);
  return true;
}

bool
file_writes_close (struct file_caches *caches, mach_port_t file)
{
  struct borrowed *borrowed = NULL;
  uint32_t proxy;

  if (bridge_note (caches->service->bridge, file, &proxy) != NULL)
    borrowed = find_borrowed (caches, proxy);
  if (borrowed == NULL || borrowed->closed)
    return false;
  borrowed->closed = true;
  loan_end (&borrowed->loan);
  if (borrowed->loan.state == LOAN_HELD)
    give_back (caches, borrowed, false);
  return true;
}

void
file_writes_allow (struct service *service, uint32_t cache, mach_port_t file)
{
  uint32_t proxy;
  struct proxy_note *note
      = MACH_PORT_VALID (file) ? bridge_note (service->bridge, file, &proxy) : NULL;

  if (note != NULL && note->lender == 0)
    note->lender = cache;
}
