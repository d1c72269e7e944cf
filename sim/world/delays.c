/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the messages that a silent hostile node may delay, by the rule in doc/limits.md.

   A receive right waits for the answers of its port's former home nodes.  If an honest node has
   forwarded it, that node's later messages to the same port wait too, with all rights in them.
   All other messages must come during the silence.  The delayed ones must come when the hostile
   node has ended.  */
#include "sim/world/internal.h"

static bool
is_under_way (const struct world *w, const struct sent *s)
{
  return !s->received && !s->lost && !w->port[s->destination].destroyed;
}

/* Returns whether S brings a receive right that may need the hostile node's answer.  A port also
   waits for the messages in its own queue.  */
static bool
needs_answer (const struct world *w, const struct sent *s)
{
  for (unsigned i = 0; i < s->rights; i++)
    if (s->right[i].receive
        && (world_tainted (w, s->right[i].uid) || w->port[s->right[i].uid].stalled))
      return true;
  return false;
}

/* Returns whether S is FIRST, or can be behind it in one node's line.  A relay or a former home
   node passes on the messages of all nodes, in any order.  */
static bool
can_be_behind (const struct world *w, const struct sent *s, const struct sent *first)
{
  return s->destination == first->destination
         && (w->unreachable || w->port[s->destination].moves > 0
             || (s->node == first->node && s >= first));
}

/* Marks S and the ports whose rights it has.  Returns whether the mark is new.  */
static bool
delay (struct world *w, struct sent *s)
{
  if (s->delayed || !is_under_way (w, s))
    return false;
  s->delayed = true;
  for (unsigned i = 0; i <= s->rights; i++)
    {
      const struct sent_right *r = i < s->rights ? &s->right[i] : &s->reply;
      w->port[r->uid].receive_delayed |= r->receive;
      w->port[r->uid].send_delayed |= !r->receive && !r->once;
    }
  return true;
}

/* Marks FIRST and the messages behind it.  Returns whether any mark is new.  */
static bool
stall (struct world *w, const struct sent *first)
{
  bool more = !w->port[first->destination].stalled;
  w->port[first->destination].stalled = true;
  for (struct sent *s = w->sent; s < w->sent + w->sents; s++)
    if (can_be_behind (w, s, first))
      more |= delay (w, s);
  return more;
}

void
delays_mark (struct world *w)
{
  for (size_t u = 0; u < w->ports; u++)
    w->port[u].stalled = w->port[u].receive_delayed = w->port[u].send_delayed = false;
  for (size_t i = 0; i < w->sents; i++)
    w->sent[i].delayed = false;
  for (bool more = hostile_silent (w); more;)
    {
      more = false;
      for (struct sent *s = w->sent; s < w->sent + w->sents; s++)
        {
          if (s->forwarded && is_under_way (w, s) && needs_answer (w, s))
            more |= stall (w, s);
          if (w->port[s->destination].receive_delayed)
            more |= delay (w, s);
        }
    }
}
