/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Chooses the rounds (poll_rounds.h) of one poll.

   A server answers such a request only when the descriptor is ready, so silence proves nothing.  A
   direct question is answered at once.  poll asks directly if it may not wait, if a signal has
   ended the wait, and if a descriptor has had no chance to answer for some time.

   Programs expect to hear of all descriptors that were ready before the call.  So after the first
   reply, poll also waits for the near servers, which are those of this machine.  The server of a
   socket that this process has made counts as near.  Any other server is unknown until it gets a
   direct question.  A near one then answers with HURD_SELECT_NEAR.  */
#define _GNU_SOURCE
#include "poll_wait.h"
#include "poll_rounds.h"
#include "prototypes.h"
#include <hurd_abi.h>

/* A signal can end a wait before the server of a ready descriptor has answered.  */
static int
ask_after_signal (struct waited *waited, struct pollfd *fds, unsigned count)
{
  int found = poll_directly (waited, fds, count);

  return found > 0 ? found : -EINTR;
}

/* Returns whether the server of PORT had the time to answer between BEGIN_NS and END_NS.  */
static bool
had_chance (const struct open_port *port, long begin_ns, long end_ns)
{
  long lasted_ns = end_ns - begin_ns;

  if (port->server.distance == SERVER_NEAR)
    return lasted_ns > SHORT_WAIT_NS;
  return lasted_ns >= ANSWER_LIMIT_NS /* a direct question would get no more */
         || (begin_ns < port->answer_until_ns && lasted_ns > port->answer_ns + SHORT_WAIT_NS);
}

/* A wait from BEGIN_NS to END_NS has found nothing.  Clears the types of the descriptors whose
   servers had the time to answer.  Returns whether others remain.  */
static bool
keep_hurried (struct waited *waited, unsigned count, long begin_ns, long end_ns)
{
  bool found = false;

  for (unsigned i = 0; i < count; i++)
    {
      if (waited[i].types && had_chance (waited[i].open_port, begin_ns, end_ns))
        waited[i].types = 0;
      found |= waited[i].types != 0;
    }
  return found;
}

/* A ready descriptor has ended the wait that began at BEGIN_NS.  Clears the types of all
   descriptors but those that need a direct question now.  Returns whether there are any.

   A near server is asked unless it is late.  An unknown one is asked too, but its answer is
   optional.  Any server is asked when its ask_at_ns has come.  Otherwise the answers of a slow
   server could always come too late.  */
static bool
keep_unheard (struct waited *waited, unsigned count, long begin_ns)
{
  long now_ns = posix_monotonic_ns ();
  bool found = false;

  for (unsigned i = 0; i < count; i++)
    {
      struct open_port *port = waited[i].open_port;

      if (!waited[i].types)
        continue;
      if (waited[i].question == QUESTION_NONE || had_chance (port, begin_ns, now_ns))
        port->ask_at_ns = 0;
      else if (port->ask_at_ns == 0)
        port->ask_at_ns = now_ns + SHORT_WAIT_NS;
      bool is_overdue = port->ask_at_ns != 0 && now_ns >= port->ask_at_ns;
      bool is_heard = waited[i].question == QUESTION_NONE || waited[i].question == QUESTION_KEPT;
      if (!is_overdue && (is_heard || port->server.distance == SERVER_FAR || poll_is_late (port)))
        waited[i].types = 0;
      else if (!is_overdue && port->server.distance == SERVER_UNKNOWN)
        waited[i].is_optional = true;
      found |= waited[i].types != 0;
    }
  return found;
}

static long
sleep_interruptibly (long timeout_ns)
{
  return timeout_ns == FOREVER ? sys_pause ()
                               : posix_sleep_until (posix_monotonic_ns () + timeout_ns);
}

/* If there is no server to ask, only the time counts; closed descriptors are
   reported at once.  A short wait may end before a server can answer.  Then that server is asked
   directly.  Otherwise a program that waits in short steps would never see the events of a busy
   or distant machine.  */
int
poll_wait (struct waited *waited, struct pollfd *fds, unsigned count, long timeout_ns)
{
  unsigned asked = 0, ready = poll_count_ready (fds, count);
  long begin_ns, end_ns;
  bool has_paused_long;
  int found;

  for (unsigned i = 0; i < count; i++)
    asked += waited[i].types != 0;
  if (asked == 0)
    return ready ? (int)ready : timeout_ns == 0 ? 0 : (int)sleep_interruptibly (timeout_ns);
  if (ready || timeout_ns == 0)
    return poll_directly (waited, fds, count);
  if (asked == 1 && timeout_ns == FOREVER)
    {
      found = poll_round (waited, fds, count, FOREVER, &has_paused_long); /* it needs no clock */
      return found == -EINTR ? ask_after_signal (waited, fds, count) : found;
    }
  begin_ns = posix_monotonic_ns ();
  end_ns = timeout_ns == FOREVER ? FOREVER : begin_ns + timeout_ns;
  found = poll_round (waited, fds, count, end_ns, &has_paused_long);
  if (found == -EINTR)
    return ask_after_signal (waited, fds, count);
  if (found > 0 ? keep_unheard (waited, count, begin_ns)
                : found == 0 && timeout_ns != FOREVER
                      && (has_paused_long || keep_hurried (waited, count, begin_ns, end_ns)))
    return poll_directly (waited, fds, count);
  return found;
}

bool
poll_has_edges (struct open_port *open_port)
{
  struct waited waited = { .open_port = open_port, .types = HURD_SELECT_EDGE };
  struct pollfd found = {};

  if (!open_port->has_edges)
    poll_directly (&waited, &found, 1);
  if (waited.stamp)
    open_port->has_edges = true;
  return open_port->has_edges || waited.question != QUESTION_NONE || found.revents & POLLERR;
}
