/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The requests by which poll waits: io_select, in rounds.

   Each descriptor takes a request.  If this process waits, each request has a reply port of its
   own, in one port set, and poll waits for the first reply.  At the end the reply ports are
   destroyed.  A server whose late reply finds a dead port forgets the request.  */
#define _GNU_SOURCE
#include "poll_rounds.h"
#include "prototypes.h"
#include "queues.h"
#include "select_messages.h"
#include "signalfd.h"
#include "signals.h"
#include <limits.h>
#include <poll.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <time.h>
#include <mach/thread_switch.h>
#include <hurd_abi.h>
#include <hurd/io.h>

enum {
  LATE_ANSWER_LIMIT_NS = 20 * NS_PER_MS, /* replaces ANSWER_LIMIT_NS for a late server */
  /* The next direct question waits so many times as long as this one took.  */
  PAUSE_PER_QUESTION = 4,
  GIVE_WAY_MS = 20,   /* the longest time that other threads get for an optional answer */
  QUEUE_LOOK_MS = 10, /* between two looks at a message queue */
  /* If servers have no room for questions, these are sent again after a pause.  It is as long as
     the refusals have lasted, within these bounds.  */
  RESEND_MIN_NS = 10 * NS_PER_MS,
  RESEND_MAX_PER_PORT_NS = 20 * NS_PER_MS,
};
#define LATE_NS (5 * NS_PER_SECOND)     /* then a late server gets the whole time again */
#define MEASURED_NS (5 * NS_PER_SECOND) /* then a line may have become slower */

/* One question to the server of each descriptor.  */
struct round
{
  struct waited *waited;
  struct pollfd *fds;
  unsigned count;
  mach_port_t set;      /* of the reply ports */
  bool is_direct;       /* servers answer at once, even if the descriptor is not ready */
  long begin_ns;        /* of a direct round */
  long end_ns;          /* of another round, or FOREVER */
  long refused_ns;      /* when a server first had no room for a question, or 0 */
  long paused_ns;       /* when the present pause for such questions began, or 0 */
  bool has_paused_long; /* so it may have missed an event */
};

int
poll_types (short events)
{
  return (events & (POLLIN | POLLRDNORM) ? SELECT_READ : 0)
         | (events & (POLLOUT | POLLWRNORM) ? SELECT_WRITE : 0)
         | (events & POLLPRI ? SELECT_URG : 0) | (events & POLLRDHUP ? HURD_SELECT_INPUT_END : 0);
}

static short
found_events (int types, short wanted)
{
  short events = (types & SELECT_READ ? POLLIN | POLLRDNORM : 0)
                 | (types & SELECT_WRITE ? POLLOUT | POLLWRNORM : 0)
                 | (types & SELECT_URG ? POLLPRI : 0)
                 | (types & HURD_SELECT_INPUT_ENDED ? POLLRDHUP : 0);

  return (events & wanted) | (types & HURD_SELECT_HANGUP ? POLLHUP : 0)
         | (types & HURD_SELECT_ERROR ? POLLERR : 0);
}

/* Converts the answer of io_select.  An object that does not know the request, such as a directory,
   is always ready.  Other errors are POLLERR.  */
static short
events_of (int error, int types, short wanted)
{
  if (error == 0)
    return found_events (types, wanted);
  if (error == HURD_EOPNOTSUPP || error == MIG_BAD_ID)
    return found_events (SELECT_READ | SELECT_WRITE, wanted);
  return POLLERR;
}

/* ---- questions and answers */

static void
drop_reply_port (struct waited *waited)
{
  if (waited->reply != MACH_PORT_NULL)
    mach_port_mod_refs (mach_task_self (), waited->reply, MACH_PORT_RIGHT_RECEIVE, -1);
  waited->reply = MACH_PORT_NULL;
}

static bool
make_reply_port (struct waited *waited, mach_port_t set)
{
  if (mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, &waited->reply) == 0)
    return mach_port_move_member (mach_task_self (), waited->reply, set) == 0;
  waited->reply = MACH_PORT_NULL;
  return false;
}

/* No server knows the state of a message queue.  Its question stays unsent while the queue is not
   ready, so the round looks again after QUEUE_LOOK_MS.  */
static void
look_at_queue (const struct round *round, unsigned i)
{
  struct pollfd *fd = &round->fds[i];

  fd->revents |= queue_events (round->waited[i].open_port->queue) & (fd->events | POLLERR);
  round->waited[i].question = fd->revents || round->is_direct ? QUESTION_NONE : QUESTION_UNSENT;
}

/* Sends the question about descriptor I.  MIG's stubs would wait for room in the queue of a stopped
   server.  If the server dies, the kernel reports the end of the reply right.  */
static void
ask (const struct round *round, unsigned i)
{
  struct waited *waited = &round->waited[i];
  struct select_request request;
  mach_msg_return_t result = KERN_NO_SPACE;

  if (waited->reply != MACH_PORT_NULL || make_reply_port (waited, round->set))
    {
      select_request_make (&request, waited->open_port->port, waited->reply, waited->types,
                           round->is_direct);
      result = mach_msg (&request.head, MACH_SEND_MSG | MACH_SEND_TIMEOUT, request.head.msgh_size,
                         0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
    }
  waited->question = result == MACH_MSG_SUCCESS      ? QUESTION_SENT
                     : result == MACH_SEND_TIMED_OUT ? QUESTION_UNSENT
                                                     : QUESTION_NONE;
  if (waited->question == QUESTION_NONE)
    round->fds[i].revents = POLLERR;
  if (waited->question != QUESTION_UNSENT)
    return;
  /* The kernel has returned both rights.  The end of the reply right must send no message.  */
  drop_reply_port (waited);
  drop_port (request.head.msgh_local_port);
  drop_port (request.head.msgh_remote_port);
}

/* Drops the answer about descriptor I, and waits for its server's next edge.  */
static void
await_next_edge (const struct round *round, unsigned i)
{
  struct waited *waited = &round->waited[i];

  round->fds[i].revents = 0;
  if (round->is_direct || waited->types == 0)
    return;
  waited->types = (waited->types & ~HURD_SELECT_STAMP) | HURD_SELECT_EDGE | waited->stamp;
  ask (round, i);
}

/* Notes where the server of PORT runs, which has answered the direct ROUND with TYPES.  */
static void
note_distance (const struct round *round, struct open_port *port, int types)
{
  port->server.distance = types & HURD_SELECT_NEAR ? SERVER_NEAR : SERVER_FAR;
  if (port->server.distance == SERVER_NEAR)
    return;
  port->answer_ns = posix_monotonic_ns () - round->begin_ns;
  port->answer_until_ns = round->begin_ns + MEASURED_NS;
}

static void
take_answer (const struct round *round, unsigned i, const struct select_reply *reply)
{
  struct waited *waited = &round->waited[i];
  struct pollfd *fd = &round->fds[i];

  waited->question = QUESTION_NONE;
  waited->open_port->late_until_ns = 0;
  if (!select_reply_is_valid (reply))
    fd->revents = POLLERR;
  else if (reply->head.RetCode == HURD_EINTR)
    ask (round, i); /* a signal to another process that shares the descriptor ends all requests */
  else if (reply->head.RetCode == HURD_EUSERS)
    waited->question = QUESTION_UNSENT;
  else if (fd->revents == 0) /* a descriptor's first answer counts */
    {
      fd->revents = events_of (reply->head.RetCode, reply->types, fd->events);
      waited->stamp = reply->head.RetCode ? 0 : reply->types & HURD_SELECT_STAMP;
      if (round->is_direct && reply->head.RetCode == 0)
        note_distance (round, waited->open_port, reply->types);
      if (reply->head.RetCode == 0 && signalfd_is_empty (waited->open_port))
        await_next_edge (round, i);
    }
}

/* Receives one reply and stores its events.  Returns an IPC error code if none came within
   TIMEOUT_MS, which may be FOREVER.  */
static mach_msg_return_t
receive (const struct round *round, long timeout_ms)
{
  struct select_reply reply;
  mach_msg_return_t result
      = mach_msg (&reply.head.Head, MACH_RCV_MSG | (timeout_ms == FOREVER ? 0 : MACH_RCV_TIMEOUT),
                  0, sizeof reply, round->set, timeout_ms, MACH_PORT_NULL);

  /* A bad reply of one server does not end the wait for the others.  */
  if (result == MACH_RCV_TOO_LARGE || mach_msg_arrived_broken (result, &reply.head.Head))
    return MACH_MSG_SUCCESS;
  if (result != MACH_MSG_SUCCESS)
    return result;
  for (unsigned i = 0; i < round->count; i++)
    if (round->waited[i].reply == reply.head.Head.msgh_local_port)
      {
        take_answer (round, i, &reply);
        break;
      }
  mach_msg_destroy (&reply.head.Head); /* the reply may contain rights that nobody asked for */
  return MACH_MSG_SUCCESS;
}

/* ---- rounds */

unsigned
poll_count_ready (const struct pollfd *fds, unsigned count)
{
  unsigned ready = 0;

  for (unsigned i = 0; i < count; i++)
    ready += fds[i].revents != 0;
  return ready;
}

/* Returns until when ROUND waits for more answers: a monotonic time or FOREVER.  0: it is over.  */
static long
end_of_round (const struct round *round)
{
  long end_ns = 0;

  if (!round->is_direct)
    return poll_count_ready (round->fds, round->count) ? 0 : round->end_ns;
  for (unsigned i = 0; i < round->count; i++)
    if (round->waited[i].question != QUESTION_NONE && !round->waited[i].is_optional)
      {
        if (round->waited[i].open_port->late_until_ns <= round->begin_ns)
          return round->begin_ns + ANSWER_LIMIT_NS;
        end_ns = round->begin_ns + LATE_ANSWER_LIMIT_NS;
      }
  return end_ns;
}

/* Returns when to send the refused questions again: a monotonic time or FOREVER.  Duplicates of a
   descriptor can fill its port themselves, so adjacent ones count once.  */
static long
end_of_pause (struct round *round)
{
  const struct open_port *last = NULL;
  long ports = 0;

  for (const struct waited *at = round->waited; at < round->waited + round->count; at++)
    if (at->question == QUESTION_UNSENT && !at->open_port->queue && at->open_port != last)
      {
        last = at->open_port;
        ports++;
      }
  if (ports == 0)
    return FOREVER;
  if (round->paused_ns == 0)
    round->paused_ns = posix_monotonic_ns ();
  if (round->refused_ns == 0)
    round->refused_ns = round->paused_ns;
  long lasted_ns = MAX (round->paused_ns - round->refused_ns, RESEND_MIN_NS);
  long pause_ns = MIN (lasted_ns, ports * RESEND_MAX_PER_PORT_NS);
  round->has_paused_long |= pause_ns > SHORT_WAIT_NS;
  return round->paused_ns + pause_ns;
}

static long
ms_until (long end_ns)
{
  if (end_ns == FOREVER)
    return LONG_MAX;
  long left_ns = end_ns - posix_monotonic_ns ();
  return left_ns < 0 ? 0 : (left_ns + NS_PER_MS - 1) / NS_PER_MS;
}

/* Returns how many milliseconds to wait for the next answer, or FOREVER.  */
static long
wait_ms (struct round *round, long end_ns)
{
  const long end_ms = ms_until (end_ns), pause_ms = ms_until (end_of_pause (round));
  long left_ms = MIN (end_ms, pause_ms);

  for (unsigned i = 0; i < round->count && left_ms > QUEUE_LOOK_MS; i++)
    if (round->waited[i].question == QUESTION_UNSENT && round->waited[i].open_port->queue)
      left_ms = QUEUE_LOOK_MS;
  return left_ms == LONG_MAX ? FOREVER : left_ms;
}

static void
send_unsent (struct round *round)
{
  bool pauses = round->paused_ns != 0 && posix_monotonic_ns () < end_of_pause (round);

  if (!pauses)
    round->paused_ns = 0;
  for (unsigned i = 0; i < round->count; i++)
    if (round->waited[i].question == QUESTION_UNSENT && round->waited[i].open_port->queue)
      look_at_queue (round, i);
    else if (round->waited[i].question == QUESTION_UNSENT && !pauses)
      ask (round, i);
}

static mach_msg_return_t
receive_interruptibly (const struct round *round, long timeout_ms)
{
  mach_msg_return_t result;

  posix_interruptible_begin ();
  result = posix_signals_deliverable () ? MACH_RCV_INTERRUPTED : receive (round, timeout_ms);
  posix_interruptible_end ();
  return result;
}

static void
receive_arrived (const struct round *round)
{
  while (receive (round, 0) == MACH_MSG_SUCCESS)
    ;
}

static bool
lacks_optional_answer (const struct round *round)
{
  for (unsigned i = 0; i < round->count; i++)
    if (round->waited[i].is_optional && round->waited[i].question != QUESTION_NONE)
      return true;
  return false;
}

/* Gives the processor to other threads, so that unknown servers of this machine can answer.  A
   server that still has not answered counts as far.  An idle machine runs this thread again at
   once; a busy one takes GIVE_WAY_MS.  That happens once for each open port.  */
static void
receive_optional (const struct round *round)
{
  if (lacks_optional_answer (round))
    receive_arrived (round);
  if (!lacks_optional_answer (round))
    return;
  thread_switch (MACH_PORT_NULL, SWITCH_OPTION_DEPRESS, GIVE_WAY_MS);
  receive_arrived (round);
  for (unsigned i = 0; i < round->count; i++)
    if (round->waited[i].is_optional)
      {
        struct port_server *server = &round->waited[i].open_port->server;

        if (server->distance == SERVER_NEAR) /* another descriptor of the port has the answer */
          round->waited[i].is_optional = false;
        else
          server->distance = SERVER_FAR;
      }
}

bool
poll_is_late (const struct open_port *port)
{
  return port->late_until_ns != 0 && posix_monotonic_ns () < port->late_until_ns;
}

/* Returns whether the near socket server of DOMAIN has an unanswered question of WAITED.  */
static bool
is_in_line (const struct waited *waited, int domain)
{
  return waited->question == QUESTION_SENT && waited->open_port->server.distance == SERVER_NEAR
         && waited->open_port->server.domain == domain;
}

/* Waits until the socket server of DOMAIN has seen all questions of ROUND.  That server takes its
   requests in order, so one direct question is enough for any number of descriptors.  */
static void
catch_up (const struct round *round, int domain)
{
  struct waited last = { .types = HURD_SELECT_NEAR };

  for (unsigned i = 0; i < round->count; i++)
    if (is_in_line (&round->waited[i], domain))
      {
        last.open_port = round->waited[i].open_port;
        if (poll_is_late (last.open_port))
          return;
      }
  if (!last.open_port)
    return;
  poll_directly (&last, &(struct pollfd){}, 1);
  receive_arrived (round);
  for (unsigned i = 0; i < round->count; i++)
    {
      struct waited *waited = &round->waited[i];

      if (!is_in_line (waited, domain))
        continue;
      if (last.question == QUESTION_NONE)
        waited->question = QUESTION_KEPT;
      else /* the server is late for all its descriptors, and this poll asks it no more */
        {
          waited->types = 0;
          waited->open_port->ask_at_ns = last.open_port->ask_at_ns;
          waited->open_port->late_until_ns = last.open_port->late_until_ns;
        }
    }
}

/* Sends the questions, and receives answers until the round is over.  False if a signal ended it.
   No signal ends a direct round, or frequent signals would hide all answers of a slow server.  */
static bool
collect (struct round *round)
{
  long end_ns;

  send_unsent (round);
  receive_optional (round);
  while ((end_ns = end_of_round (round)) != 0)
    {
      long timeout_ms = wait_ms (round, end_ns);
      mach_msg_return_t result = round->is_direct ? receive (round, timeout_ms)
                                                  : receive_interruptibly (round, timeout_ms);

      if (result == MACH_RCV_INTERRUPTED && posix_signals_deliverable ())
        return false;
      if (result == MACH_MSG_SUCCESS || result == MACH_RCV_INTERRUPTED)
        continue;
      /* The kernel counts a tick that has begun as a whole one.  */
      if (result != MACH_RCV_TIMED_OUT || (end_ns != FOREVER && posix_monotonic_ns () >= end_ns))
        break;
      send_unsent (round);
    }
  if (round->is_direct)
    return true;
  receive_arrived (round);
  if (poll_count_ready (round->fds, round->count))
    {
      catch_up (round, AF_UNIX);
      catch_up (round, AF_INET);
    }
  return true;
}

/* Runs ROUND.  Returns the number of ready descriptors; if there are none, 0 or -errno.  */
static int
run_round (struct round *round)
{
  int result = -ENOMEM, ready;

  if (mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_PORT_SET, &round->set) == 0)
    {
      for (unsigned i = 0; i < round->count; i++)
        round->waited[i].question = round->waited[i].types ? QUESTION_UNSENT : QUESTION_NONE;
      result = collect (round) ? 0 : -EINTR;
      for (unsigned i = 0; i < round->count; i++)
        drop_reply_port (&round->waited[i]);
      mach_port_mod_refs (mach_task_self (), round->set, MACH_PORT_RIGHT_PORT_SET, -1);
    }
  ready = poll_count_ready (round->fds, round->count);
  return ready ? ready : result;
}

int
poll_round (struct waited *waited, struct pollfd *fds, unsigned count, long end_ns,
            bool *has_paused_long)
{
  struct round round = { waited, fds, count, .end_ns = end_ns };
  int result = run_round (&round);

  *has_paused_long = round.has_paused_long;
  return result;
}

int
poll_directly (struct waited *waited, struct pollfd *fds, unsigned count)
{
  struct round round = { waited, fds, count, .is_direct = true, .begin_ns = posix_monotonic_ns () };
  int result = run_round (&round);
  long now_ns = posix_monotonic_ns (), pause_ns = (now_ns - round.begin_ns) * PAUSE_PER_QUESTION;

  if (pause_ns < SHORT_WAIT_NS)
    pause_ns = SHORT_WAIT_NS;
  for (unsigned i = 0; i < count; i++)
    if (waited[i].types)
      {
        waited[i].open_port->ask_at_ns = fds[i].revents ? now_ns : now_ns + pause_ns;
        if (waited[i].question != QUESTION_NONE && now_ns - round.begin_ns >= ANSWER_LIMIT_NS)
          waited[i].open_port->late_until_ns = now_ns + LATE_NS;
      }
  return result;
}
