/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/rights/references.h"

#include "core/rights/canary.h"
#include "core/rights/ending.h"
#include "core/rights/transit.h"

enum emitted
references_release_emit (struct rights *r, struct import *i, struct rights_action *a)
{
  struct frame f = { .handle = i->handle, .count = i->count };

  if (!i->work.bits)
    return NOTHING;
  i->work.bits = 0;
  if (!i->tombstone && !i->once && !import_releasable (i))
    return NOTHING;
  /* A tombstone keeps its references while it is pinned.  A message that names the port may still
     be on its way home on another stream, and the home node must count that right first.  */
  if (i->tombstone && i->pins)
    return NOTHING;
  if (i->count)
    {
      f.type = i->once ? FRAME_ONCE_GONE : FRAME_RELEASE;
      if (!emit_frame (r, a, i->session->id, i->handle, &f))
        {
          i->work.bits = IMPORT_GIVE_BACK;
          return NO_MEMORY;
        }
      i->count = 0;
    }
  if (!i->tombstone)
    import_free (r, i);
  return f.type ? EMITTED : NOTHING;
}

enum emitted
references_death_emit (struct rights *r, struct export *e, struct rights_action *a)
{
  struct frame f = { .handle = e->port->handle };

  if (e->work.bits & EXPORT_DEAD)
    {
      f.type = FRAME_DEAD;
      if (!emit_frame (r, a, e->session->id, 0, &f))
        return NO_MEMORY;
      a->lazy &= !e->port->end_awaited;
      e->told_dead = true;
      e->work.bits &= ~(uint32_t)(EXPORT_DEAD | EXPORT_MOVED | EXPORT_HOPS);
      if (e->count == 0)
        work_add (r, &e->work, EXPORT_FORGET);
      return EMITTED;
    }
  /* A forger gets DEAD for a live port, so it can have got a new reference since its release.  */
  if (e->count)
    e->work.bits &= ~(uint32_t)EXPORT_FORGET;
  if (e->work.bits & EXPORT_FORGET)
    {
      f.type = FRAME_FORGET;
      if (!emit_frame (r, a, e->session->id, 0, &f))
        return NO_MEMORY;
      export_end (r, e);
      return EMITTED;
    }
  return NOTHING;
}

enum emitted
references_credit_emit (struct rights *r, struct session *s, struct rights_action *a)
{
  struct frame f = { .type = FRAME_CREDIT };

  LIST_EACH (e, &s->owing, struct export, in_owing)
    {
      if (f.credits_count == FRAME_CREDITS_MAX)
        break;
      bool passed_on = e->port->homed && e->port->state == STATE_PROXY;
      f.credits[f.credits_count++]
          = (struct credit){ e->port->handle, e->owed_messages, e->owed_bytes, passed_on };
    }
  if (f.credits_count == 0)
    {
      s->work.bits = 0;
      return NOTHING;
    }
  if (!emit_frame (r, a, s->id, 0, &f))
    return NO_MEMORY;
  a->lazy = r->now < s->credit_at;
  for (uint32_t n = 0; n < f.credits_count; n++)
    {
      struct export *e = CONTAINER (s->owing.next, struct export, in_owing);
      if (export_credit_is_urgent (r, e))
        a->lazy = false;
      list_remove (&e->in_owing);
      e->owed_messages = 0;
      e->owed_bytes = 0;
    }
  s->work.bits = 0;
  if (!list_empty (&s->owing))
    work_add (r, &s->work, SESSION_CREDIT);
  return EMITTED;
}

static void
credit_import (struct rights *r, struct import *i, uint32_t messages, uint64_t bytes)
{
  /* A credit for a dead port means nothing.  Too many credits harm only the peer that gave
     them.  */
  if (!i->port)
    return;
  import_credited (i, messages, bytes);
  if (i->port->out_count)
    work_add (r, &i->port->work, PORT_TRANSMIT);
  port_touch (r, i->port);
}

/* A credit does not tell which twin has sent the messages.  The twins take turns, so that a busy
   one cannot keep the other waiting.  */
static void
credit_twins (struct rights *r, struct import *i, const struct credit *c)
{
  struct import *first = i->twins_turn ? i->twin : i;
  uint32_t messages = c->messages < first->unacked ? c->messages : first->unacked;
  uint64_t bytes = c->bytes < first->unacked_bytes ? c->bytes : first->unacked_bytes;
  i->twins_turn = !i->twins_turn;
  credit_import (r, first, messages, bytes);
  credit_import (r, first->twin, c->messages - messages, c->bytes - bytes);
}

static enum dr_status
take_credits (struct rights *r, struct session *s, const struct frame *f)
{
  for (uint32_t n = 0; n < f->credits_count; n++)
    {
      const struct credit *c = &f->credits[n];
      struct import *i = import_find (r, s, c->handle);
      if (i && i->port && i->port->route == i)
        i->port->unflushed |= c->passed_on;
      if (i && i->twin)
        credit_twins (r, i, c);
      else if (i)
        credit_import (r, i, c->messages, c->bytes);
    }
  return DR_OK;
}

static enum dr_status
take_taken (struct rights *r, struct session *s, uint64_t id)
{
  struct taken *t = taken_find (r, s, id);
  if (!t)
    return DR_PEER_FAULT;
  for (uint32_t i = 0; i < t->count; i++)
    import_unpin (r, t->imports[i]);
  taken_free (r, t);
  return DR_OK;
}

/* The peer gives back references, or the only one to a send-once right.  */
static enum dr_status
take_back (struct rights *r, struct session *s, const struct frame *f)
{
  struct port *port = port_by_handle (r, f->handle);
  struct export *e = port ? export_find (port, s) : NULL;
  bool once = f->type == FRAME_ONCE_GONE;
  uint64_t count = once ? 1 : CANARY (RELEASE) && e ? e->count : f->count;
  dr_assert (!CANARY (CRASH) || count < 3);

  if (!e || count == 0 || count > e->count || port->once != once)
    return DR_PEER_FAULT;
  if (once && port->state == STATE_HOME)
    port_once_unused (r, port);
  export_returned (r, e, count);
  port_touch (r, port);
  return DR_OK;
}

static void
make_tombstone (struct rights *r, struct import *i)
{
  struct port *port = i->port;
  /* Only the node on our route knows that the port is dead.  Other peers were relays, and are no
     more.  */
  bool known = port && (port->route == i || port->next_route == i);
  import_detach (r, i);
  i->tombstone = true;
  import_await_no_spares (r, i);
  if (i->count)
    work_add (r, &i->work, IMPORT_GIVE_BACK);
  if (port)
    {
      if (known && port->state == STATE_PROXY && !port->arriving)
        port_end (r, port);
      else if (known && port->arriving)
        transit_route_lost (r, port);
      port_touch (r, port);
    }
}

static enum dr_status
take_dead (struct rights *r, struct session *s, const struct frame *f)
{
  struct import *i = import_find (r, s, f->handle);

  if (f->handle == 0)
    return DR_PEER_FAULT;
  if (!i)
    {
      /* The port's name is still on its way to us.  Remember that the port is dead.  */
      enum dr_status st = import_ensure (r, s, f->handle, NULL, &i);
      if (st == DR_OK)
        i->tombstone = true;
      return st;
    }
  if (i->tombstone)
    return DR_PEER_FAULT;
  make_tombstone (r, i);
  if (i->twin)
    make_tombstone (r, i->twin);
  return DR_OK;
}

static void
end_tombstone (struct rights *r, struct import *i)
{
  i->tombstone = false;
  if (i->count)
    work_add (r, &i->work, IMPORT_GIVE_BACK);
  else if (i->pins == 0)
    import_free (r, i);
}

/* The import may have references.  A forger's relay gets DEAD for a live port, and a new naming of
   that port can overtake FORGET.  */
static enum dr_status
take_forget (struct rights *r, struct session *s, const struct frame *f)
{
  struct import *i = import_find (r, s, f->handle);
  if (!i || !i->tombstone || (i->once && i->count))
    return DR_PEER_FAULT;
  if (i->twin)
    end_tombstone (r, i->twin);
  end_tombstone (r, i);
  return DR_OK;
}

enum dr_status
references_frame (struct rights *r, struct session *s, const struct frame *f)
{
  switch (f->type)
    {
    case FRAME_CREDIT:
      return take_credits (r, s, f);
    case FRAME_DEAD:
      return take_dead (r, s, f);
    case FRAME_FORGET:
      return take_forget (r, s, f);
    case FRAME_TAKEN:
      return take_taken (r, s, f->id);
    default:
      return take_back (r, s, f);
    }
}
