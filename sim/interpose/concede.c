/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sim/interpose/concede.h"

#include <stdlib.h>
#include <string.h>

#include "sim/kernel/internal.h"

enum { MESSAGES_MAX = 256 };

/* Makes the messages in PLAIN such by send-once rights that are it in OTHER.  */
static void
use_send_onces (struct mk_port *plain, struct mk_port *other)
{
  const struct mk_kmsg *o = other->head;
  for (struct mk_kmsg *p = plain->head; p != NULL && o != NULL; p = p->next, o = o->next)
    if (p->destination.disposition == MK_MOVE_SEND
        && o->destination.disposition == MK_MOVE_SEND_ONCE)
      {
        p->destination.disposition = MK_MOVE_SEND_ONCE;
        plain->sorights++;
        mk_port_reference (plain);
        mk_release_send (plain);
      }
}

/* Messages keep their order; notifications come behind them.  */
static int
compare (const void *one, const void *other)
{
  const struct mk_kmsg *a = *(struct mk_kmsg *const *)one, *b = *(struct mk_kmsg *const *)other;
  bool a_last = a->id <= MK_NOTIFY_DEAD_NAME, b_last = b->id <= MK_NOTIFY_DEAD_NAME;
  if (a_last != b_last)
    return a_last - b_last;
  if (!a_last)
    return (a->arrival > b->arrival) - (a->arrival < b->arrival);
  return a->id != b->id ? a->id - b->id : memcmp (a->data, b->data, sizeof (uint32_t));
}

static void
sort_messages (struct mk_port *port)
{
  struct mk_kmsg *messages[MESSAGES_MAX], *next = port->head;
  uint64_t arrivals[MESSAGES_MAX];
  if (port->msgcount > MESSAGES_MAX)
    return;
  for (unsigned i = 0; i < port->msgcount; i++, next = next->next)
    {
      messages[i] = next;
      arrivals[i] = next->arrival;
    }
  qsort (messages, port->msgcount, sizeof *messages, compare);
  port->tail = &port->head;
  for (unsigned i = 0; i < port->msgcount; i++)
    {
      messages[i]->arrival = arrivals[i];
      *port->tail = messages[i];
      port->tail = &messages[i]->next;
    }
  *port->tail = NULL;
}

static void
sort_both (struct mk_port *plain, struct mk_port *other)
{
  sort_messages (plain);
  sort_messages (other);
}

/* Makes a port set give out the messages of OTHER when it gives out those of PLAIN.  The interposed
   kernel has carried more messages, so its next one still comes behind these.  */
static void
take_same_turns (struct mk_port *plain, struct mk_port *other)
{
  struct mk_kmsg *o = other->head;
  for (const struct mk_kmsg *p = plain->head; p != NULL && o != NULL; p = p->next, o = o->next)
    o->arrival = p->arrival;
}

/* Calls VISIT for each port that one task receives from on both sides.  */
static void
each_port (struct side side[SIDES], void (*visit) (struct mk_port *plain, struct mk_port *other))
{
  for (unsigned t = 0; t < TASKS_MAX; t++)
    {
      struct mk_task *plain = side[PLAIN].task[t]->space, *other = side[INTERPOSED].task[t]->space;
      for (mk_name name = 1; plain != NULL && name < plain->entries && name < other->entries;
           name++)
        if (plain->entry[name].type & other->entry[name].type & MK_TYPE_RECEIVE)
          visit (plain->entry[name].port, other->entry[name].port);
    }
}

void
concede (struct side side[SIDES])
{
  each_port (side, sort_both);
  each_port (side, use_send_onces); /* which may cause notifications */
  each_port (side, sort_both);
  each_port (side, take_same_turns);
}
