/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "attempt.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <hurd_abi.h>

#include "fifo.h"
#include "fs_reply.h"
#include "io_reply.h"
#include "limits.h"
#include "mach/dead_port.h"
#include "node/heap/heap.h"
#include "node/heap/rights.h"
#include "socket_reply.h"
#include "travel.h"

struct current_request current_request;

static struct
{
  struct parked_queue line;
  struct parked_queue *selected; /* the first in the chain of the sockets' queues */
  uint64_t last_turn;
  unsigned count;
  unsigned restricted_count; /* of those that wait for restricted sockets */
  unsigned sweep_at;
  int64_t sweep_ns;  /* the time of the next sweep for requests with rights, or 0 */
  bool may_be_timed; /* false: no request has a deadline or waits for a timer */
  bool is_settled;   /* the last message was a select, and has changed nothing */
} waits = { .sweep_at = PFLOCAL_PARKED_SWEEP_MIN };

/* ---- the queues of waiting requests */

/* Frees everything of REQUEST but its reply right.  */
static void
release (struct parked *request)
{
  cargo_drop (&request->cargo);
  if (request->to)
    address_drop (request->to);
  socket_drop (request->socket);
}

static size_t
data_bytes (const struct parked *request)
{
  return request->data ? request->bytes : 0;
}

static size_t
room_of (const struct parked *request)
{
  const struct cargo *cargo = &request->cargo;
  return sizeof (*request) + data_bytes (request) + cargo->control_bytes
         + cargo->right_count * sizeof *cargo->rights;
}

/* Returns the bytes of the data and cargo with which REQUEST began to wait.  */
static size_t
pooled_bytes (const struct parked *request)
{
  return request->claimed_bytes - sizeof (*request);
}

/* Answers a request that ends before it is done.  If a part of its data was written, that is the
   answer: the client must not write it again.  */
static void
answer_ended (struct parked *request, error_t error)
{
  if (!request->done || (request->kind != WAIT_WRITE && request->kind != WAIT_SEND))
    answer_error (request, error);
  else if ((request->kind == WAIT_WRITE ? io_write_reply : socket_send_reply) (
               request->reply, request->reply_type, 0, request->done))
    give_up_reply (request);
}

static void
finish (struct parked *request, error_t error)
{
  waits.is_settled = false;
  if (error)
    answer_ended (request, error);
  socket_release (request->socket->restricted, request->claimed_bytes);
  socket_pool (request->socket->restricted)->bytes -= pooled_bytes (request);
  request->socket->waiting--;
  waits.restricted_count -= request->socket->restricted;
  release (request);
  free (request->data);
  free (request);
  waits.count--;
}

static void
append (struct parked_queue *queue, struct parked *request)
{
  if (!queue->first && queue != &waits.line)
    {
      queue->link = &waits.selected;
      queue->next = waits.selected;
      if (queue->next)
        queue->next->link = &queue->next;
      waits.selected = queue;
    }
  request->next = NULL;
  *(queue->first ? queue->end : &queue->first) = request;
  queue->end = &request->next;
}

/* Removes the request at LINK from QUEUE, and ends it with ERROR.  A socket's queue can be freed
   with its last request.  */
static void
finish_at (struct parked_queue *queue, struct parked **link, error_t error)
{
  struct parked *request = *link;
  *link = request->next;
  if (!*link)
    queue->end = link;
  if (!queue->first && queue != &waits.line)
    {
      *queue->link = queue->next;
      if (queue->next)
        queue->next->link = queue->link;
    }
  finish (request, error);
}

/* Ends each request of QUEUE for which ENDS returns true.  CONTEXT begins with the error.  */
static void
walk (struct parked_queue *queue, bool (*ends) (struct parked *request, void *context),
      void *context)
{
  struct parked **link = &queue->first;
  for (struct parked *request = queue->first, *next; request; request = next)
    {
      next = request->next;
      if (ends (request, context))
        finish_at (queue, link, *(error_t *)context);
      else
        link = &request->next;
    }
}

/* Visits each request of the line, and the first one of each other queue.  So VISIT sees each
   socket for which requests wait, at least once.  */
static void
for_each_leader (void (*visit) (const struct parked *request, void *context), void *context)
{
  for (const struct parked *request = waits.line.first; request; request = request->next)
    visit (request, context);
  for (const struct parked_queue *queue = waits.selected; queue; queue = queue->next)
    visit (queue->first, context);
}

/* A dead client's REQUEST must not keep files open for ever.  */
static void
plan_sweep (const struct parked *request)
{
  if (request->cargo.right_count && !waits.sweep_ns)
    waits.sweep_ns = now_ns () + PFLOCAL_RIGHTS_SWEEP_NS;
}

static bool
dies (struct parked *request, void *error)
{
  *(error_t *)error = 0;
  if (!port_is_dead (request->reply))
    {
      plan_sweep (request);
      return false;
    }
  give_up_reply (request);
  return true;
}

static void
sweep_line (void)
{
  error_t error;
  waits.sweep_ns = 0;
  walk (&waits.line, dies, &error);
}

/* Drops requests whose client no longer waits.  A client that selects on several sockets leaves
   when the first one is ready, and its other requests pile up here.  */
unsigned
parked_sweep (void)
{
  error_t error;
  sweep_line ();
  for (struct parked_queue *queue = waits.selected, *next; queue; queue = next)
    {
      next = queue->next;
      walk (queue, dies, &error);
    }
  waits.sweep_at
      = 2 * waits.count > PFLOCAL_PARKED_SWEEP_MIN ? 2 * waits.count : PFLOCAL_PARKED_SWEEP_MIN;
  return waits.count;
}

/* Ends the oldest request that waits for SOCKET.  Its client has probably left.  If not, the client
   asks again after a pause.  */
static void
end_oldest (struct socket *socket)
{
  struct parked **link = &waits.line.first, *select = socket->selects.first;
  while (*link && (*link)->socket != socket)
    link = &(*link)->next;
  if (*link && !(select && select->turn < (*link)->turn))
    finish_at (&waits.line, link, HURD_EUSERS);
  else
    finish_at (&socket->selects, &socket->selects.first, HURD_EUSERS);
}

/* Keeps in *CONTEXT the restricted socket for which most requests wait.  */
static void
note_most_crowded (const struct parked *request, void *context)
{
  struct socket **most = context;
  if (request->socket->restricted && (!*most || request->socket->waiting > (*most)->waiting))
    *most = request->socket;
}

static bool
selects (const struct parked *request)
{
  return request->kind == WAIT_SELECT || request->kind == WAIT_SELECT_UNTIL;
}

static bool
is_timed (const struct parked *request)
{
  const struct counter *counter = request->socket->counter;
  return request->deadline_ns >= 0 || (counter && counter->is_timer);
}

static error_t
park (const struct parked *request)
{
  if (waits.count >= waits.sweep_at)
    parked_sweep ();
  if (request->socket->waiting >= PFLOCAL_WAITING_MAX)
    end_oldest (request->socket);
  bool restricted = request->socket->restricted;
  if (restricted && waits.restricted_count >= PFLOCAL_RESTRICTED_WAITING_MAX)
    {
      struct socket *most = NULL;
      for_each_leader (note_most_crowded, &most);
      end_oldest (most);
    }
  if (!socket_claim (restricted, room_of (request)))
    return HURD_ENOMEM;
  struct parked *waiting = malloc (sizeof (*waiting));
  char *data = request->bytes && request->data ? malloc (request->bytes) : NULL;
  if (!waiting || (request->bytes && request->data && !data))
    {
      socket_release (restricted, room_of (request));
      free (waiting);
      free (data);
      return HURD_ENOMEM;
    }
  *waiting = *request;
  waiting->claimed_bytes = room_of (request);
  socket_pool (restricted)->bytes += pooled_bytes (waiting);
  if (data)
    memcpy (data, request->data, request->bytes);
  waiting->data = data;
  waiting->turn = ++waits.last_turn;
  append (selects (waiting) && !is_timed (waiting) ? &waiting->socket->selects : &waits.line,
          waiting);
  waits.count++;
  waits.may_be_timed |= is_timed (waiting);
  waits.restricted_count += restricted;
  waiting->socket->waiting++;
  plan_sweep (waiting);
  return 0;
}

/* Returns when a request of this KIND gives up, or -1 for never.  */
static int64_t
deadline_of (const struct socket *socket, enum wait_kind kind)
{
  bool reads = kind == WAIT_READ || kind == WAIT_RECEIVE || kind == WAIT_ACCEPT;
  bool writes = kind == WAIT_WRITE || kind == WAIT_SEND || kind == WAIT_CONNECT;
  int64_t timeout = reads ? socket->read_timeout_ns : writes ? socket->write_timeout_ns : 0;
  return timeout ? now_ns () + timeout : -1;
}

struct parked
parked_request (struct user *user, enum wait_kind kind, mach_port_t reply,
                mach_msg_type_name_t reply_type)
{
  return (struct parked){ .kind = kind,
                          .user = user,
                          .socket = socket_ref (user->socket),
                          .reply = reply,
                          .reply_type = reply_type,
                          .never_waits = *user_modes (user) & HURD_O_NONBLOCK,
                          .deadline_ns = deadline_of (user->socket, kind) };
}

/* Cuts a write to a stream that has to wait, so that it needs little memory.  The client sends the
   rest again.  */
static void
shorten (struct parked *request)
{
  size_t most = request->done + channel_capacity (socket_pool (request->socket->restricted));
  if (request->data && request->socket->type == TYPE_STREAM && request->bytes > most)
    request->bytes = most;
}

/* Only a send-once right always takes an answer.  If sending fails, the kernel gives the answer's
   data and rights back, and MIG's stubs do not free them.  The answer to a select has neither, and
   glibc asks for it with a send right.  */
static bool
has_unsafe_reply (const struct parked *request)
{
  return request->reply_type == MACH_MSG_TYPE_PORT_SEND
         && (!selects (request) || !rights_may_be_kept (&request->reply, 1));
}

/* Looks only at the channel whose room matters to REQUEST.  The socket's other channels can belong
   to another pool, and would hide a change.  */
static bool
is_cramped (const struct parked *request)
{
  if (request->to)
    return request->to->bound && channel_is_cramped (request->to->bound->in);
  return channel_is_cramped (request->socket->out);
}

static error_t
try_once (struct parked *request)
{
  error_t error = attempt (request);
  request->was_cramped = error == HURD_EAGAIN && is_cramped (request);
  return error;
}

kern_return_t
parked_start (struct parked *request)
{
  request->request_id = current_request.id;
  request->seqno = current_request.seqno;
  waits.is_settled = selects (request);
  error_t error = has_unsafe_reply (request) ? HURD_EINVAL : try_once (request);
  bool must_wait = error == HURD_EAGAIN && !request->never_waits;
  if (must_wait)
    shorten (request);
  if (must_wait && (error = park (request)) == 0)
    return MIG_NO_REPLY;
  if (error)
    answer_ended (request, error);
  release (request);
  return MIG_NO_REPLY;
}

static bool
was_touched (const struct parked *request)
{
  const struct socket *socket = request->socket;
  return socket->touched || (socket->in && socket->in->touched)
         || (socket->out && socket->out->touched) || (socket->counter && socket->counter->touched)
         || (request->to
             && (!request->to->bound || request->to->bound->touched
                 || (request->to->bound->in && request->to->bound->in->touched)));
}

/* Returns the nanoseconds until a timer may answer REQUEST, or -1.  */
static int64_t
timer_left_ns (const struct parked *request)
{
  const struct counter *counter = request->socket->counter;
  bool reads = request->kind == WAIT_READ || request->flags & HURD_SELECT_READ;
  int64_t left = counter && reads ? counter_left_ns (counter) : -1;
  return left > PFLOCAL_CLOCK_LOOK_NS && counter->clock == CLOCK_REALTIME ? PFLOCAL_CLOCK_LOOK_NS
                                                                          : left;
}

static void
untouch (struct socket *socket)
{
  socket->touched = false;
  if (socket->in)
    socket->in->touched = false;
  if (socket->out)
    socket->out->touched = false;
  if (socket->counter)
    socket->counter->touched = false;
}

static void
untouch_for (const struct parked *request, void *unused)
{
  untouch (request->socket);
  if (request->to && request->to->bound)
    untouch (request->to->bound);
}

void
parked_for_each_cargo (void (*visit) (const struct cargo *cargo))
{
  for (const struct parked *request = waits.line.first; request; request = request->next)
    visit (&request->cargo);
}

/* One pass over the waiting requests.  */
struct pass
{
  error_t error; /* for walk */
  bool has_tried, has_changed;
};

static bool
has_news (const struct parked *request)
{
  return timer_left_ns (request) == 0 || was_touched (request)
         || request->was_cramped != is_cramped (request);
}

static bool
ends_on_retry (struct parked *request, void *context)
{
  struct pass *pass = context;
  bool late = request->deadline_ns >= 0 && request->deadline_ns <= now_ns ();
  size_t done = request->done;

  waits.may_be_timed |= is_timed (request);
  if (!late && !has_news (request))
    return false;
  /* A client may have died while it waited.  It must not receive data.  */
  pass->error = port_is_dead (request->reply) ? HURD_EINTR : try_once (request);
  bool ends = late || pass->error != HURD_EAGAIN;
  pass->has_tried = true;
  pass->has_changed |= ends || request->done != done;
  return ends;
}

/* The selects of a queue have the same socket, and depend on no time.  So they have news
   together.  */
static void
retry_selects (struct pass *pass)
{
  for (struct parked_queue *queue = waits.selected, *next; queue; queue = next)
    {
      next = queue->next;
      if (has_news (queue->first))
        walk (queue, ends_on_retry, pass);
    }
}

/* An answered request, or a part of a write, may make another request possible.  So this repeats
   until nothing changes.  */
void
parked_retry (void)
{
  if (waits.sweep_ns && waits.sweep_ns <= now_ns ())
    sweep_line ();
  /* A poll sends a select for each descriptor, so these must not each cost a walk.  */
  const bool is_settled = waits.is_settled;
  struct pass pass = { .has_changed = !is_settled || waits.may_be_timed };
  waits.is_settled = false;
  while (pass.has_changed)
    {
      pass.has_changed = waits.may_be_timed = false;
      walk (&waits.line, ends_on_retry, &pass);
      if (!is_settled || pass.has_tried) /* else only time has passed */
        retry_selects (&pass);
    }
  if (pass.has_tried)
    for_each_leader (untouch_for, NULL);
}

struct ending
{
  error_t error;
  struct user *user;
  mach_port_seqno_t before;
};

static bool
is_ended (struct parked *request, void *context)
{
  const struct ending *ending = context;
  return request->user == ending->user && (!ending->before || request->seqno < ending->before);
}

void
parked_end_of (struct user *user, mach_port_seqno_t before, error_t error)
{
  struct ending ending = { error, user, before };
  walk (&waits.line, is_ended, &ending);
  walk (&user->socket->selects, is_ended, &ending);
}

/* Returns the earlier of two times.  -1 means never.  */
static int64_t
earlier (int64_t a_ns, int64_t b_ns)
{
  return a_ns < 0 || (b_ns >= 0 && b_ns < a_ns) ? b_ns : a_ns;
}

mach_msg_timeout_t
parked_next_timeout_ms (void)
{
  int64_t next = earlier (travel_deadline_ns (), waits.sweep_ns ? waits.sweep_ns : -1);
  for (const struct parked *request = waits.line.first; request && waits.may_be_timed;
       request = request->next)
    {
      int64_t left = timer_left_ns (request), rings = left < 0 ? -1 : now_ns () + left;
      next = earlier (next, earlier (request->deadline_ns, rings));
    }
  if (next < 0)
    return MACH_MSG_TIMEOUT_NONE;
  int64_t left_ms = (next - now_ns ()) / 1000000 + 1;
  return left_ms < 1 ? 1 : left_ms > 3600000 ? 3600000 : (mach_msg_timeout_t)left_ms;
}
