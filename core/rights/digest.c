/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A digest of the state that decides what the engine will do, for explorers that must recognise a
   state.  It leaves out pointers, and counters that only make new numbers.  Ports go in by the
   order of their identities, so different histories with equal tables give equal digests.  */
#include "core/rights/carriers.h"
#include "core/rights/claims.h"
#include "core/rights/exports.h"
#include "core/rights/grants.h"
#include "core/rights/imports.h"
#include "core/rights/message.h"
#include "core/rights/note.h"
#include "core/rights/root.h"

#define SORTED_MAX 256u /* more ports than this go in by the engine's own order */

struct digest
{
  void (*absorb) (void *ctx, const void *data, size_t bytes);
  void *ctx;
  const struct rights *rights;
};

#define PUT(d, value) (d)->absorb ((d)->ctx, &(value), sizeof (value))

static void
put_number (struct digest *d, uint64_t n)
{
  PUT (d, n);
}

static void
put_identity (struct digest *d, const struct port *port)
{
  static const struct identity none;
  const struct identity *i = port ? &port->identity : &none;
  PUT (d, i->origin);
  put_number (d, i->seal);
  put_number (d, i->serial);
}

static void
put_due (struct digest *d, uint64_t at)
{
  put_number (d, at > d->rights->now ? at - d->rights->now : 0);
}

static void
put_right (struct digest *d, const struct wire_right *w, const struct port *port)
{
  put_number (d, w->reference | w->disposition << 8);
  put_number (d, port ? 0 : w->name);
  put_identity (d, port);
}

static void
put_message (struct digest *d, const struct message *m)
{
  const struct wire_message *w = &m->wire;
  put_number (d, m->kind | m->credit << 8 | m->always << 9 | w->complex << 10 | w->used << 16);
  put_number (d, m->source);
  put_number (d, m->backlog_of);
  put_number (d, m->ticket);
  put_number (d, m->marker_token);
  put_number (d, m->marker_hop);
  put_number (d, m->hop);
  put_number (d, m->route ? m->route->session->id : 0);
  put_number (d, (uint32_t)w->id);
  put_number (d, w->body.bytes);
  if (w->body.bytes)
    d->absorb (d->ctx, dr_slice_data (&w->body), w->body.bytes);
  put_number (d, m->slots);
  for (uint32_t i = 0; i < m->slots; i++)
    put_right (d, message_slot ((struct message *)m, i), m->ports[i]);
}

static void
put_messages (struct digest *d, const struct list *list)
{
  uint32_t n = 0;
  LIST_EACH (m, list, struct message, node)
    {
      put_message (d, m);
      n++;
    }
  put_number (d, n);
}

static void
put_export (struct digest *d, const struct export *e)
{
  put_number (d, e->session->id);
  put_number (d, e->count);
  put_number (d, e->giving | e->homed << 1 | e->takes_spares << 2);
  put_number (d, e->waiting | (uint64_t)e->spares_wanted << 32);
  put_number (d, e->owed_messages | (uint64_t)e->hops << 32);
  put_number (d, e->told_dead | e->moved << 1 | e->old_holder << 4 | (uint64_t)e->work.bits << 8);
  LIST_EACH (h, &e->deferred, struct deferred, node)
    d->absorb (d->ctx, h->frame->data, h->frame->bytes);
}

static void
put_import (struct digest *d, const struct import *i)
{
  put_number (d, i->session->id);
  put_number (d, i->handle);
  put_number (d, i->count);
  put_number (d, i->pins);
  put_identity (d, i->remnant);
  put_number (d, i->unacked);
  put_number (d, i->once | i->tombstone << 1 | i->twins_turn << 2 | i->offer << 3
                     | (uint64_t)i->work.bits << 8);
}

static void
put_port (struct digest *d, const struct port *port)
{
  put_identity (d, port);
  put_number (d, port->once | port->state << 8 | (uint64_t)port->name << 32);
  put_number (d, port->urefs | (uint64_t)port->drop << 32);
  put_number (d, port->created | port->adopted << 1 | port->idle << 2 | port->paused << 3
                     | port->used << 4 | port->given << 5 | port->resolving << 6
                     | port->leaving << 7 | port->closing << 8 | port->armed << 9
                     | port->end_awaited << 10 | port->unflushed << 11 | port->is_spare << 12
                     | port->is_remnant << 13 | port->arriving << 16
                     | (uint64_t)port->work.bits << 32);
  put_number (d, port->onces | (uint64_t)port->making << 32);
  put_number (d, port->unmade | (uint64_t)port->onces_elsewhere << 32);
  put_number (d, port->onces_arriving | (uint64_t)port->spares_due << 32);
  put_number (d, port->nested);
  put_due (d, list_linked (&port->delayed) ? port->delayed_until : 0);
  put_identity (d, port->spare);
  put_number (d, port->token);
  put_number (d, port->refill);
  put_number (d, port->leaving_to);
  put_number (d, port->back_early || carrier_is_known (port) ? port->carrier : 0);
  put_number (d, port->hops);
  put_due (d, port->hops ? d->rights->hopping_at : 0);
  put_number (d, port->arriving == ARRIVING_FLUSH && !port->brought_by);
  put_number (d, port->route ? port->route->session->id : 0);
  put_number (d, port->next_route ? port->next_route->session->id : 0);
  LIST_EACH (e, &port->exports, struct export, in_port)
    put_export (d, e);
  put_number (d, 1);
  LIST_EACH (i, &port->imports, struct import, in_port)
    put_import (d, i);
  put_number (d, 2);
  put_messages (d, &port->in);
  put_messages (d, &port->out);
  put_messages (d, &port->passed);
  put_messages (d, &port->answers);
  put_messages (d, &port->refilled);
  if (port->delivering)
    put_message (d, port->delivering);
}

static int
compare (const struct port *a, const struct port *b)
{
  int keys = memcmp (&a->identity.origin, &b->identity.origin, sizeof a->identity.origin);
  if (keys != 0)
    return keys;
  if (a->identity.seal != b->identity.seal)
    return a->identity.seal < b->identity.seal ? -1 : 1;
  return a->identity.serial < b->identity.serial ? -1 : a->identity.serial > b->identity.serial;
}

static void
put_ports (struct digest *d)
{
  const struct port *sorted[SORTED_MAX];
  size_t n = 0;
  LIST_EACH (port, &d->rights->ports, struct port, node)
    {
      if (n == SORTED_MAX)
        {
          put_port (d, port);
          continue;
        }
      size_t at = n++;
      for (; at > 0 && compare (sorted[at - 1], port) > 0; at--)
        sorted[at] = sorted[at - 1];
      sorted[at] = port;
    }
  for (size_t i = 0; i < n; i++)
    put_port (d, sorted[i]);
}

static void
put_session (struct digest *d, const struct session *s)
{
  put_number (d, s->id);
  PUT (d, s->key);
  put_number (d, s->blocked | s->crowded << 1 | (uint64_t)s->backlog << 32);
  put_number (d, s->roots);
  for (int i = 0; i < RESERVES; i++)
    put_number (d, s->reserves[i].bytes << 1 | s->reserves[i].full);
  if (!list_empty (&s->owing))
    put_due (d, s->credit_at);
  LIST_EACH (t, &s->takens, struct taken, node)
    {
      put_number (d, t->id);
      for (uint32_t i = 0; i < t->count; i++)
        put_identity (d, t->imports[i] ? t->imports[i]->port : NULL);
    }
  /* Imports without a port are in no port's list.  */
  LIST_EACH (i, &s->imports, struct import, in_session)
    if (!i->port)
      put_import (d, i);
}

static void
put_handoffs (struct digest *d)
{
  LIST_EACH (h, &d->rights->handoffs, struct handoff, node)
    {
      put_number (d, h->id);
      put_number (d, h->to);
      put_number (d, h->export_handle);
      put_number (d, h->granted | (uint64_t)h->work.bits << 8);
      put_identity (d, h->import ? h->import->port : NULL);
    }
  put_number (d, 3);
  LIST_EACH (c, &d->rights->claims, struct claim, node)
    {
      PUT (d, c->granter);
      put_number (d, c->granter_session);
      put_number (d, c->handoff);
      PUT (d, c->at.home);
      put_number (d, c->home_session);
      put_number (d, c->state | c->moved << 8 | c->succeeded << 9 | c->withdrawn << 10
                         | c->overdue << 11 | (uint64_t)c->work.bits << 16);
      put_due (d, c->deadline);
      put_identity (d, c->port);
      put_number (d, c->waiting);
      put_number (d, c->own_handle);
      put_identity (d, c->import ? c->import->port : NULL);
    }
  put_number (d, 4);
  LIST_EACH (g, &d->rights->grants, struct grant, node)
    {
      put_number (d, g->granter);
      put_number (d, g->handoff);
      put_number (d, g->handle);
      PUT (d, g->to);
    }
  put_number (d, 5);
  LIST_EACH (p, &d->rights->pendings, struct pending, node)
    {
      PUT (d, p->granter_key);
      put_number (d, p->granter);
      put_number (d, p->claimant);
      put_number (d, p->handoff);
    }
}

void
rights_digest (const struct rights *rights,
               void (*absorb) (void *ctx, const void *data, size_t bytes), void *ctx)
{
  struct digest d = { absorb, ctx, rights };
  LIST_EACH (s, &rights->sessions, struct session, node)
    put_session (&d, s);
  put_ports (&d);
  put_handoffs (&d);
  LIST_EACH (n, &rights->notes, struct note, node)
    {
      put_number (&d, n->session);
      put_number (&d, n->stream);
      absorb (ctx, n->buf->data, n->bytes);
    }
  LIST_EACH (root, &rights->roots, struct root_request, node)
    {
      put_number (&d, root->session);
      put_number (&d, root->request);
      put_number (&d, root->answered | (uint64_t)root->error << 32);
      if (root->answer)
        put_message (&d, root->answer);
    }
}
