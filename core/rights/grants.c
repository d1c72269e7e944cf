/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/rights/grants.h"

#include "core/rights/canary.h"
#include "core/rights/exports.h"
#include "core/rights/imports.h"

/* Counts one peer's pending claims that name one granter.  It exists while there are any.  */
struct tally
{
  struct list node; /* in the claimant's session.tallies */
  uint64_t granter; /* session */
  uint32_t count;
};
_Static_assert (sizeof (struct pending) + sizeof (struct tally) <= RIGHTS_PENDING_BYTES,
                "a claim that waits");

static struct grant *
grant_find (struct rights *r, uint64_t granter, uint64_t handoff)
{
  struct dr_entry *n = dr_table_find (&r->grant_ids, foreign_hash (r, handoff, granter));
  for (; n; n = dr_table_more (n))
    {
      struct grant *g = CONTAINER (n, struct grant, by_id);
      if (g->handoff == handoff && g->granter == granter)
        return g;
    }
  return NULL;
}

static void
grant_free (struct rights *r, struct grant *g)
{
  struct session *s = session_find (r, g->granter);
  if (s)
    s->grants_count--;
  list_remove (&g->node);
  dr_table_remove (&r->grant_ids, &g->by_id);
  if (!CANARY (LEAK))
    FREE (r, g);
}

/* Several nodes may claim the same hand-off.  All but one of them lie, or were lied to.  */
static struct pending *
pending_find (struct rights *r, uint64_t granter, uint64_t handoff, uint64_t claimant)
{
  struct dr_entry *n = dr_table_find (&r->pending_ids, foreign_hash (r, handoff, granter));
  for (; n; n = dr_table_more (n))
    {
      struct pending *p = CONTAINER (n, struct pending, by_id);
      if (p->handoff == handoff && p->granter == granter && p->claimant == claimant)
        return p;
    }
  return NULL;
}

static struct tally *
tally_find (const struct session *claimant, const struct session *granter)
{
  LIST_EACH (t, &claimant->tallies, struct tally, node)
    if (t->granter == granter->id)
      return t;
  return NULL;
}

/* Returns whether another claim may wait for GRANTER.  One granter can use up the claimant's limit,
   so each of the others keeps an equal share beyond it.  */
static bool
pending_has_room (const struct rights *r, const struct session *claimant,
                  const struct session *granter)
{
  uint32_t most = r->config.budget.ports_named_max;
  const struct tally *t = tally_find (claimant, granter);
  return claimant->pendings_count < most || !t || t->count < most / r->session_ids.count;
}

static enum dr_status
pending_add (struct rights *r, struct session *claimant, struct session *granter, uint64_t handoff)
{
  struct pending *p = NEW (r, struct pending);
  if (!p)
    return DR_NO_MEMORY;
  p->tally = tally_find (claimant, granter);
  if (!p->tally)
    {
      p->tally = NEW (r, struct tally);
      if (!p->tally)
        {
          FREE (r, p);
          return DR_NO_MEMORY;
        }
      p->tally->granter = granter->id;
      list_append (&claimant->tallies, &p->tally->node);
    }
  p->tally->count++;
  p->granter_key = granter->key;
  p->granter = granter->id;
  p->claimant = claimant->id;
  p->handoff = handoff;
  p->work.kind = WORK_PENDING;
  claimant->pendings_count++;
  list_append (&r->pendings, &p->node);
  dr_table_add (&r->pending_ids, &r->alloc, &p->by_id, foreign_hash (r, handoff, granter->id));
  return DR_OK;
}

static void
pending_free (struct rights *r, struct pending *p)
{
  struct session *s = session_find (r, p->claimant);
  if (s)
    s->pendings_count--;
  if (--p->tally->count == 0)
    {
      list_remove (&p->tally->node);
      FREE (r, p->tally);
    }
  work_end (&p->work);
  list_remove (&p->node);
  dr_table_remove (&r->pending_ids, &p->by_id);
  FREE (r, p);
}

enum emitted
pending_emit (struct rights *r, struct pending *p, struct rights_action *a)
{
  struct frame f = { .type = FRAME_CLAIM_FAILED, .key = p->granter_key, .id = p->handoff };
  if (!emit_frame (r, a, p->claimant, 0, &f))
    return NO_MEMORY;
  pending_free (r, p);
  return EMITTED;
}

static enum dr_status
deny_claim (struct rights *r, struct session *claimant, const struct rights_key *granter,
            uint64_t handoff, enum frame_type type)
{
  struct frame f = { .type = type, .key = *granter, .id = handoff };
  struct note *note = note_new (r, claimant->id, 0, &f);
  note_post (r, note);
  return note ? DR_OK : DR_NO_MEMORY;
}

/* Returns the type of the answer to a granted claim.  A port that the granter has brought here was
   its own, so it may choose the holders.  */
static enum frame_type
judge_grant (const struct rights *r, const struct session *granter, const struct session *claimant,
             const struct port *port)
{
  const struct export *e = export_find (port, granter);
  if (session_may_hand_off (granter, claimant) || (e && e->gave_port))
    return FRAME_CLAIMED;
  return port->state == STATE_HOME && r->config.is_guarded
                 && r->config.is_guarded (r->config.is_guarded_ctx, port->name)
             ? FRAME_ENTRUSTED
             : FRAME_CLAIM_REFUSED;
}

/* Answers a claim that has met its grant.  PORT is NULL if it is gone.  */
static enum dr_status
answer_granted (struct rights *r, struct session *claimant, const struct session *granter,
                uint64_t handoff, struct port *port)
{
  struct frame f = { .key = granter->key, .id = handoff };
  struct export *e = NULL;

  if (!port || port->state == STATE_DEAD || port->once)
    return deny_claim (r, claimant, &granter->key, handoff, FRAME_CLAIM_FAILED);
  f.type = judge_grant (r, granter, claimant, port);
  if (f.type == FRAME_CLAIM_REFUSED)
    return deny_claim (r, claimant, &granter->key, handoff, FRAME_CLAIM_REFUSED);
  enum dr_status st = export_ensure (r, port, claimant, &e);
  port_touch (r, port);
  if (st && st != DR_LIMIT)
    return st;
  /* At the claimant's limit the claim fails.  The frame that caused this answer may be another
     peer's, which is not to blame.  */
  if (!e)
    return deny_claim (r, claimant, &granter->key, handoff, FRAME_CLAIM_FAILED);
  if (!port->homed && port_has_route (port) && port->route->session == claimant)
    {
      f.type = FRAME_CLAIMED_BACK;
      f.count = port->route->handle;
    }
  f.handle = port->handle;
  f.identity = port_identity_for (r, port, &claimant->key);
  struct note *note = note_new (r, claimant->id, 0, &f);
  if (!note)
    return DR_NO_MEMORY;
  e->count++;
  if (port_has_route (port))
    work_add (r, &e->work, EXPORT_MOVED);
  note_post (r, note);
  return DR_OK;
}

static enum dr_status
take_claim (struct rights *r, struct session *s, const struct frame *f)
{
  struct session *granter = session_of_key (r, &f->key);
  struct grant *g;

  if (key_equal (&f->key, &s->key) || f->id == 0)
    return DR_PEER_FAULT;
  if (!granter || granter->number != f->count)
    return deny_claim (r, s, &f->key, f->id, FRAME_CLAIM_FAILED);
  g = grant_find (r, granter->id, f->id);
  /* The grant is for another node.  */
  if (g && !key_equal (&g->to, &s->key))
    return deny_claim (r, s, &f->key, f->id, FRAME_CLAIM_FAILED);
  if (g)
    {
      enum dr_status st = answer_granted (r, s, granter, f->id, port_by_handle (r, g->handle));
      if (st == DR_OK)
        grant_free (r, g);
      return st;
    }
  if (pending_find (r, granter->id, f->id, s->id))
    return DR_PEER_FAULT;
  /* The claimant only does what granters tell it, so it is not to blame for too many claims.  */
  if (!pending_has_room (r, s, granter))
    return deny_claim (r, s, &f->key, f->id, FRAME_CLAIM_FAILED);
  return pending_add (r, s, granter, f->id);
}

/* The grant is known, so all other claims of this hand-off fail.  */
static void
fail_others (struct rights *r, uint64_t granter, uint64_t handoff)
{
  struct dr_entry *n = dr_table_find (&r->pending_ids, foreign_hash (r, handoff, granter));
  for (; n; n = dr_table_more (n))
    {
      struct pending *p = CONTAINER (n, struct pending, by_id);
      if (p->granter == granter && p->handoff == handoff)
        work_add (r, &p->work, PENDING_FAIL);
    }
}

static enum dr_status
take_grant (struct rights *r, struct session *s, const struct frame *f)
{
  struct port *port = port_by_handle (r, f->handle);
  struct export *e = port ? export_find (port, s) : NULL;
  struct session *claimant = session_of_key (r, &f->key);
  struct pending *p = claimant ? pending_find (r, s->id, f->id, claimant->id) : NULL;

  if (!e || e->count == 0 || port->once || f->id == 0 || grant_find (r, s->id, f->id))
    return DR_PEER_FAULT;
  if (p && !(p->work.bits & PENDING_FAIL))
    {
      enum dr_status st = answer_granted (r, claimant, s, f->id, port);
      if (st == DR_OK)
        {
          pending_free (r, p);
          fail_others (r, s->id, f->id);
        }
      return st;
    }
  /* Other nodes decide how long grants stay, so the granter is not to blame for too many.  The
     claim of a grant that we forget gets no answer, and the granter becomes the relay.  */
  if (s->grants_count >= r->config.budget.ports_named_max)
    return DR_OK;
  struct grant *g = NEW (r, struct grant);
  if (!g)
    return DR_NO_MEMORY;
  g->granter = s->id;
  g->handoff = f->id;
  g->handle = f->handle;
  g->to = f->key;
  s->grants_count++;
  list_append (&r->grants, &g->node);
  dr_table_add (&r->grant_ids, &r->alloc, &g->by_id, foreign_hash (r, g->handoff, s->id));
  fail_others (r, s->id, f->id);
  return DR_OK;
}

static enum dr_status
take_ungrant (struct rights *r, struct session *s, const struct frame *f)
{
  struct grant *g = grant_find (r, s->id, f->id);
  if (g && g->handle == f->handle)
    grant_free (r, g);
  return DR_OK;
}

/* If the claim still waits, CLAIM_FAILED answers it.  Otherwise its answer is under way.  */
static enum dr_status
take_unclaim (struct rights *r, struct session *s, const struct frame *f)
{
  struct session *granter = session_of_key (r, &f->key);
  struct pending *p = granter ? pending_find (r, granter->id, f->id, s->id) : NULL;
  if (p)
    work_add (r, &p->work, PENDING_FAIL);
  return DR_OK;
}

enum dr_status
grants_frame (struct rights *r, struct session *s, const struct frame *f)
{
  switch (f->type)
    {
    case FRAME_GRANT:
      return take_grant (r, s, f);
    case FRAME_UNGRANT:
      return take_ungrant (r, s, f);
    case FRAME_UNCLAIM:
      return take_unclaim (r, s, f);
    default:
      return take_claim (r, s, f);
    }
}

void
grants_session_down (struct rights *r, struct session *s)
{
  LIST_EACH (g, &r->grants, struct grant, node)
    if (g->granter == s->id)
      grant_free (r, g);
  LIST_EACH (p, &r->pendings, struct pending, node)
    if (p->claimant == s->id)
      pending_free (r, p);
    else if (p->granter == s->id)
      work_add (r, &p->work, PENDING_FAIL);
}
