/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests to the process server, and their answers.  */
#include <string.h>

#include "core/base/status.h"
#include "sim/process/world.h"

bool
node_answers (const struct world *w, unsigned node)
{
  const struct node *n = &w->node[node];
  return !n->crashed && !n->cut && !n->gone;
}

static bool
is_receive_right (struct world *w, mk_name name)
{
  uint32_t type;
  return mk_type (w->outside, name, &type) == MK_SUCCESS && (type & MK_TYPE_RECEIVE);
}

/* Sends a request within the home node.  */
static void
deliver (struct world *w, mk_name proc, const struct request *request, struct caller *caller)
{
  struct mk_message m = { .id = request->id,
                          .remote = { proc, MK_COPY_SEND },
                          .bytes = sizeof request->value,
                          .rights = request->right != NULL };
  memcpy (m.data, &request->value, sizeof request->value);
  if (request->right)
    m.right[0] = is_receive_right (w, *request->right)
                     ? (struct mk_message_right){ *request->right, MK_MAKE_SEND }
                     : (struct mk_message_right){ MK_DEAD, MK_COPY_SEND };
  if (caller && caller->reply != MK_NULL)
    m.local = (struct mk_message_right){ caller->reply, MK_MAKE_SEND_ONCE };
  enum mk_result result = mk_send (w->outside, &m);
  dr_assert (result == MK_SUCCESS || result == MK_SEND_INVALID_DEST);
  if (caller && result != MK_SUCCESS)
    caller->refused = true;
}

void
ask (struct world *w, unsigned node, mk_name proc, struct request request, struct caller *caller)
{
  if (caller)
    {
      dr_assert (!caller->asks);
      caller->asks = true;
      if (caller->reply == MK_NULL)
        mk_allocate (w->outside, MK_RECEIVE, &caller->reply);
    }
  if (node == HOME)
    {
      deliver (w, proc, &request, caller);
      return;
    }
  dr_assert (w->flights < FLIGHTS_MAX);
  w->flight[w->flights++] = (struct flight){ node, proc, request, caller };
}

bool
answered (struct world *w, unsigned node, struct caller *caller, struct answer *answer)
{
  struct mk_message m;
  if (node != HOME && !node_answers (w, node))
    return false;
  *answer = (struct answer){ .error = -1 };
  if (!caller->refused)
    {
      if (mk_receive (w->outside, caller->reply, &m) != MK_SUCCESS)
        return false;
      if (m.id == REQUEST_ANSWER)
        {
          memcpy (&answer->error, m.data, sizeof answer->error);
          memcpy (answer->value, m.data + sizeof answer->error, sizeof answer->value);
        }
      if (m.rights > 0)
        answer->right = m.right[0].name;
    }
  caller->asks = caller->refused = false;
  return true;
}

static void
remove_flight (struct world *w, unsigned number)
{
  w->flights--;
  memmove (&w->flight[number], &w->flight[number + 1], (w->flights - number) * sizeof w->flight[0]);
  w->flight[w->flights] = (struct flight){};
}

bool
flight_land (struct world *w, unsigned number)
{
  if (number >= w->flights)
    return false;
  struct flight f = w->flight[number];
  if (w->node[f.node].cut)
    return false;
  for (unsigned i = 0; i < number; i++)
    if (w->flight[i].node == f.node && w->flight[i].proc == f.proc)
      return false; /* messages to one port keep their order */
  remove_flight (w, number);
  tell ("request %u of node %u arrives", f.request.id - REQUEST_FIRST, f.node);
  deliver (w, f.proc, &f.request, f.caller);
  return true;
}

void
flights_lose (struct world *w, unsigned node)
{
  for (unsigned i = w->flights; i-- > 0;)
    if (w->flight[i].node == node)
      remove_flight (w, i);
}
