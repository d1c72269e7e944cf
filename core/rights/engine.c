/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The engine itself: its beginning and end, its list of work, and its time.  */
#include "core/rights/arrival.h"
#include "core/rights/deliver.h"
#include "core/rights/dispatch.h"
#include "core/rights/ending.h"
#include "core/rights/flush.h"
#include "core/rights/grants.h"
#include "core/rights/handoff.h"
#include "core/rights/loops.h"
#include "core/rights/limits.h"
#include "core/rights/proxy.h"
#include "core/rights/references.h"
#include "core/rights/remnant.h"
#include "core/rights/reservations.h"
#include "core/rights/root.h"
#include "core/rights/route.h"
#include "core/rights/spares.h"
#include "core/rights/transmit.h"
#include "core/rights/update.h"

#define ACTION_SLICES_MAX 2u

/* The first value of each counter.  A test build begins just before they wrap, or where 32 bits do
   not hold them.  */
#ifdef RIGHTS_LATE
#define FIRST_PROXY (UINT32_MAX - 6)
#define FIRST_NUMBER (SERIAL_OF_RELAY / 2 - 100) /* handles stay below SERIAL_OF_RELAY */
#else
#define FIRST_PROXY 0u
#define FIRST_NUMBER 0u
#endif

void
rights_config_default (struct rights_config *config)
{
  memset (config, 0, sizeof *config);
  config->window_messages = DEFAULT_WINDOW_MESSAGES;
  config->window_bytes = DEFAULT_WINDOW_BYTES;
  config->credit_us = DEFAULT_CREDIT_US;
  config->connect_us = DEFAULT_CONNECT_US;
  config->message_bytes_max = DEFAULT_MESSAGE_BYTES;
  config->budget.ports_named_max = DEFAULT_PORTS_NAMED;
  config->budget.ports_held_max = DEFAULT_PORTS_HELD;
  config->budget.ports_passed_max = DEFAULT_PORTS_PASSED;
  config->budget.spares_max = DEFAULT_SPARES;
  config->budget.waiting_messages_max = DEFAULT_WAITING_MESSAGES;
  config->budget.waiting_bytes_max = DEFAULT_WAITING_BYTES;
  config->budget.reserved_bytes_max = DEFAULT_RESERVED_BYTES;
}

enum dr_status
rights_create (const struct rights_config *config, const struct dr_alloc *alloc,
               struct rights **out)
{
  if (config->window_messages == 0 || config->window_messages > WINDOW_MESSAGES_MAX
      || config->window_bytes == 0 || config->message_bytes_max == 0
      || config->budget.reserved_bytes_max == 0)
    return DR_INVALID;
  struct rights *r = dr_alloc_zeroed (alloc, sizeof *r);
  if (!r)
    return DR_NO_MEMORY;
  r->config = *config;
  r->alloc = *alloc;
  r->last_proxy = FIRST_PROXY;
  r->last_session = r->last_handle = r->last_ticket = r->last_id = FIRST_NUMBER;
  r->retry_at = RIGHTS_NEVER;
  struct list *lists[]
      = { &r->sessions, &r->ports,   &r->handoffs, &r->claims,  &r->grants, &r->pendings,
          &r->notes,    &r->roots,   &r->work,     &r->touched, &r->timed,  &r->doomed,
          &r->blocked,  &r->waiting, &r->delayed,  &r->hopping };
  for (size_t i = 0; i < sizeof lists / sizeof *lists; i++)
    list_init (lists[i]);
  for (size_t i = 0; i < CONNECTING_LISTS; i++)
    list_init (&r->connecting[i]);
  struct dr_table *tables[]
      = { &r->session_ids, &r->identities, &r->names,          &r->proxies,   &r->handles,
          &r->tokens,      &r->hops,       &r->import_handles, &r->tickets,   &r->handoff_ids,
          &r->claim_ids,   &r->grant_ids,  &r->pending_ids,    &r->taken_ids, &r->quotas };
  for (size_t i = 0; i < sizeof tables / sizeof *tables; i++)
    dr_table_init (tables[i]);
  *out = r;
  return DR_OK;
}

/* --- Work ----------------------------------------------------------------- */

/* Lets the port state an action for the first reason that still holds.  */
static enum emitted
port_emit (struct rights *r, struct port *port, struct rights_action *a)
{
  while (port->work.bits)
    {
      uint32_t bit = port->work.bits & -port->work.bits;
      enum emitted e;
      switch (bit)
        {
        case PORT_CLOSE:
          e = arrival_close_emit (r, port, a);
          break;
        case PORT_FLUSH:
          e = flush_emit (r, port, a);
          break;
        case PORT_DELIVER:
          e = deliver_emit (r, port, a);
          break;
        case PORT_TRANSMIT:
          e = transmit_emit (r, port, a);
          break;
        case PORT_ANSWER:
          e = flush_answer_emit (r, port, a);
          break;
        case PORT_SPARES:
          e = spares_emit (r, port, a);
          break;
        case PORT_TELL:
          port->work.bits &= ~(uint32_t)PORT_TELL;
          if (port_has_route (port))
            route_tell_holders (r, port);
          e = NOTHING;
          break;
        default:
          e = proxy_emit (r, port, a, bit);
          break;
        }
      if (e == EMITTED && port->work.bits)
        work_add (r, &port->work, 0);
      if (e != NOTHING)
        return e;
      /* On NOTHING that bit is cleared, or one message fewer waits.  */
    }
  return NOTHING;
}

static enum emitted
export_emit (struct rights *r, struct export *e, struct rights_action *a)
{
  if (e->work.bits & EXPORT_DEFERRED)
    return dispatch_held (r, e);
  if (e->work.bits & (EXPORT_DEAD | EXPORT_FORGET))
    return references_death_emit (r, e, a);
  if (e->work.bits & EXPORT_HOPS)
    return loops_emit (r, e, a);
  if (e->work.bits & EXPORT_MOVED)
    return handoff_moved_emit (r, e, a);
  return NOTHING;
}

static enum emitted
emit (struct rights *r, struct work *w, struct rights_action *a)
{
  switch ((enum work_kind)w->kind)
    {
    case WORK_PORT:
      return port_emit (r, CONTAINER (w, struct port, work), a);
    case WORK_EXPORT:
      return export_emit (r, CONTAINER (w, struct export, work), a);
    case WORK_IMPORT:
      return references_release_emit (r, CONTAINER (w, struct import, work), a);
    case WORK_CLAIM:
      return claim_emit (r, CONTAINER (w, struct claim, work), a);
    case WORK_HANDOFF:
      return handoff_emit (r, CONTAINER (w, struct handoff, work), a);
    case WORK_PENDING:
      return pending_emit (r, CONTAINER (w, struct pending, work), a);
    case WORK_SESSION:
      return references_credit_emit (r, CONTAINER (w, struct session, work), a);
    case WORK_NOTE:
      return emit_note (r, CONTAINER (w, struct note, work), a);
    case WORK_ROOT:
      return root_emit (r, CONTAINER (w, struct root_request, work), a);
    }
  dr_assert (!"known work");
  return NOTHING;
}

static bool
have_slices (struct rights *r)
{
  if (r->slices)
    return true;
  r->slices = dr_alloc_array (&r->alloc, ACTION_SLICES_MAX, sizeof *r->slices);
  r->slices_capacity = r->slices ? ACTION_SLICES_MAX : 0;
  return r->slices != NULL;
}

bool
rights_idle (const struct rights *r)
{
  return list_empty (&r->work);
}

bool
rights_next (struct rights *r, struct rights_action *a)
{
  /* Most calls find nothing, and clearing the action is slow.  */
  if (rights_idle (r))
    return false;
  memset (a, 0, sizeof *a);
  while (!list_empty (&r->work))
    {
      struct work *w = CONTAINER (r->work.next, struct work, node);
      if (!have_slices (r))
        {
          r->retry_at = r->now + RETRY_US;
          return false;
        }
      /* Remove the record first: emit may free it, or put it at the end of the list so that other
         records get their turn.  */
      list_remove (&w->node);
      switch (emit (r, w, a))
        {
        case EMITTED:
          engine_clean_up (r);
          return true;
        case NOTHING:
          engine_clean_up (r);
          break;
        case NO_MEMORY:
          if (!w->node.next)
            {
              /* Back to the head, to keep the order.  */
              w->node.next = r->work.next;
              w->node.prev = &r->work;
              r->work.next->prev = &w->node;
              r->work.next = &w->node;
            }
          engine_clean_up (r);
          r->retry_at = r->now + RETRY_US;
          return false;
        }
    }
  return false;
}

/* --- Time ------------------------------------------------------------------- */

void
rights_tick (struct rights *r, uint64_t now)
{
  r->now = now;
  if (now >= r->retry_at)
    r->retry_at = RIGHTS_NEVER;
  handoff_tick (r);
  remnants_tick (r);
  loops_tick (r);
  LIST_EACH (s, &r->sessions, struct session, node)
    {
      if (!list_empty (&s->owing) && now >= s->credit_at)
        work_add (r, &s->work, SESSION_CREDIT);
      reservations_tick (r, s);
    }
  engine_clean_up (r);
}

uint64_t
rights_deadline (const struct rights *r)
{
  const uint64_t times[] = { handoff_deadline (r), remnants_deadline (r), loops_deadline (r) };
  uint64_t at = r->retry_at;
  for (size_t i = 0; i < sizeof times / sizeof *times; i++)
    if (times[i] < at)
      at = times[i];
  LIST_EACH (s, &r->sessions, struct session, node)
    {
      uint64_t lapse = reservations_deadline (s);
      if (!list_empty (&s->owing) && !(s->work.bits & SESSION_CREDIT) && s->credit_at < at)
        at = s->credit_at;
      if (lapse < at)
        at = lapse;
    }
  return at;
}

/* --- The end -------------------------------------------------------------------- */

void
rights_destroy (struct rights *r)
{
  if (!r)
    return;
  while (!list_empty (&r->sessions))
    rights_session_down (r, r->now, CONTAINER (r->sessions.next, struct session, node)->id);
  LIST_EACH (port, &r->ports, struct port, node)
    {
      if (port->delivering)
        {
          struct message *m = port->delivering;
          port->delivering = NULL;
          dr_table_remove (&r->tickets, &m->by_ticket);
          message_doom (r, m);
        }
      port_end (r, port);
    }
  LIST_EACH (p, &r->roots, struct root_request, node)
    root_free (r, p);
  engine_clean_up (r);
  rights_end_rest (r);
  /* Drop the actions that are left.  */
  for (;;)
    {
      struct rights_action a;
      if (!rights_next (r, &a))
        break;
      for (uint32_t i = 0; i < a.slices_count; i++)
        dr_buf_drop (a.slices[i].buf);
      if (a.ticket)
        rights_delivered (r, r->now, a.ticket, RIGHTS_UNDELIVERABLE);
    }
  /* Some records may be left if memory was short.  */
  LIST_EACH (n, &r->notes, struct note, node)
    note_drop (r, n);
  LIST_EACH (c, &r->claims, struct claim, node)
    claim_free (r, c);
  LIST_EACH (h, &r->handoffs, struct handoff, node)
    handoff_free (r, h);
  LIST_EACH (port, &r->ports, struct port, node)
    {
      work_end (&port->work);
      port->drop = 0;
      port->created = port->closing = false;
      port_touch (r, port);
    }
  engine_clean_up (r);
  dr_assert (list_empty (&r->ports));
  dr_assert (list_empty (&r->notes) && list_empty (&r->claims));
  struct dr_table *tables[]
      = { &r->session_ids, &r->identities, &r->names,          &r->proxies,   &r->handles,
          &r->tokens,      &r->hops,       &r->import_handles, &r->tickets,   &r->handoff_ids,
          &r->claim_ids,   &r->grant_ids,  &r->pending_ids,    &r->taken_ids, &r->quotas };
  for (size_t i = 0; i < sizeof tables / sizeof *tables; i++)
    dr_table_done (tables[i], &r->alloc);
  dr_free_bytes (&r->alloc, r->slices, r->slices_capacity * sizeof *r->slices);
  struct dr_alloc alloc = r->alloc;
  dr_free_bytes (&alloc, r, sizeof *r);
}
