/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/rights/claims.h"

static uint64_t
claim_hash (const struct rights *r, const struct rights_key *granter, uint64_t handoff)
{
  uint64_t key;
  memcpy (&key, granter->bytes, sizeof key);
  return foreign_hash (r, handoff, key);
}

struct handoff *
handoff_new (struct rights *r, struct session *to, struct import *i)
{
  struct handoff *h = NEW (r, struct handoff);
  if (!h)
    return NULL;
  h->id = ++r->last_id;
  h->to = to->id;
  h->import = i;
  h->work.kind = WORK_HANDOFF;
  i->pins++;
  session_pass (to, 1);
  list_append (&r->handoffs, &h->node);
  dr_table_add (&r->handoff_ids, &r->alloc, &h->by_id, dr_table_mix (h->id, 0));
  /* Send the GRANT soon: the claim waits for it.  */
  work_add (r, &h->work, HANDOFF_GRANT);
  return h;
}

void
handoff_free (struct rights *r, struct handoff *h)
{
  if (h->import)
    import_unpin (r, h->import);
  session_passed (r, h->to, 1);
  work_end (&h->work);
  list_remove (&h->node);
  dr_table_remove (&r->handoff_ids, &h->by_id);
  FREE (r, h);
}

void
handoff_undo (struct rights *r, struct handoff *h)
{
  session_find (r, h->to)->passing--;
  h->to = 0;
  handoff_free (r, h);
}

struct handoff *
handoff_find (const struct rights *r, uint64_t id, const struct session *to)
{
  struct dr_entry *n = dr_table_find (&r->handoff_ids, dr_table_mix (id, 0));
  for (; n; n = dr_table_more (n))
    {
      struct handoff *h = CONTAINER (n, struct handoff, by_id);
      if (h->id == id && h->to == to->id)
        return h;
    }
  return NULL;
}

struct claim *
claim_new (struct rights *r, struct session *granter, uint64_t handoff, const struct location *at)
{
  struct claim *c = NEW (r, struct claim);
  if (!c)
    return NULL;
  if (!quota_take (r, &granter->key, &at->home))
    {
      FREE (r, c);
      return NULL;
    }
  c->in_quota = true;
  c->granter = granter->key;
  c->granter_session = granter->id;
  c->handoff = handoff;
  c->at = *at;
  c->work.kind = WORK_CLAIM;
  c->deadline = RIGHTS_NEVER;
  granter->claims_count++;
  list_append (&r->claims, &c->node);
  dr_table_add (&r->claim_ids, &r->alloc, &c->by_id, claim_hash (r, &c->granter, handoff));
  return c;
}

struct quota *
claim_quota (const struct rights *r, const struct claim *c)
{
  return quota_find (r, &c->granter, &c->at.home);
}

void
claim_free (struct rights *r, struct claim *c)
{
  struct session *s = session_find (r, c->granter_session);
  if (s)
    s->claims_count--;
  if (c->in_quota)
    quota_give_back (r, claim_quota (r, c));
  work_end (&c->work);
  list_remove (&c->node);
  list_remove (&c->in_port);
  list_remove (&c->timed);
  list_remove (&c->connecting);
  dr_table_remove (&r->claim_ids, &c->by_id);
  FREE (r, c);
}

struct claim *
claim_find (const struct rights *r, const struct rights_key *granter, uint64_t handoff)
{
  struct dr_entry *n = dr_table_find (&r->claim_ids, claim_hash (r, granter, handoff));
  for (; n; n = dr_table_more (n))
    {
      struct claim *c = CONTAINER (n, struct claim, by_id);
      /* A claim from an ended session may have the same hand-off number by chance.  */
      if (c->handoff == handoff && key_equal (&c->granter, granter) && c->granter_session)
        return c;
    }
  return NULL;
}

struct claim *
claim_answered (const struct rights *r, const struct session *s, const struct rights_key *granter,
                uint64_t handoff, bool home)
{
  struct dr_entry *n = dr_table_find (&r->claim_ids, claim_hash (r, granter, handoff));
  for (; n; n = dr_table_more (n))
    {
      struct claim *c = CONTAINER (n, struct claim, by_id);
      if (c->handoff == handoff && key_equal (&c->granter, granter)
          && (home ? c->state == CLAIM_SENT && c->home_session == s->id
                   : c->state == CLAIM_RELAYING && c->granter_session == s->id))
        return c;
    }
  return NULL;
}

struct list *
claims_connecting (struct rights *r, const struct rights_key *home)
{
  return &r->connecting[key_hash (r, home) % CONNECTING_LISTS];
}

void
claim_set_state (struct rights *r, struct claim *c, enum claim_state state)
{
  list_remove (&c->connecting);
  c->state = state;
  if (state == CLAIM_CONNECTING)
    list_append (claims_connecting (r, &c->at.home), &c->connecting);
}

void
claim_unpin (struct rights *r, struct claim *c)
{
  if (c->import)
    import_unpin (r, c->import);
  c->import = NULL;
}

void
claim_take (struct rights *r, struct claim *c)
{
  c->waiting = 0;
  claim_unpin (r, c);
  if (c->state == CLAIM_ENDED && !c->work.bits)
    claim_free (r, c);
}

void
claim_set_port (struct claim *c, struct port *port)
{
  list_remove (&c->in_port);
  c->port = port;
  if (port)
    list_append (&port->claims, &c->in_port);
}

void
claims_leave_port (struct port *port)
{
  LIST_EACH (c, &port->claims, struct claim, in_port)
    claim_set_port (c, NULL);
}

void
claim_set_deadline (struct rights *r, struct claim *c, uint64_t at)
{
  list_remove (&c->timed);
  c->deadline = at;
  if (at != RIGHTS_NEVER)
    list_append (&r->timed, &c->timed);
}

void
claims_lose_session (struct rights *r, const struct session *s)
{
  LIST_EACH (h, &r->handoffs, struct handoff, node)
    if (h->import && h->import->session == s)
      {
        h->import->pins--;
        h->import = NULL;
      }
  LIST_EACH (c, &r->claims, struct claim, node)
    if (c->import && c->import->session == s)
      {
        c->import->pins--;
        c->import = NULL;
      }
}
