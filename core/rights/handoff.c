/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/rights/handoff.h"

#include "core/rights/canary.h"
#include "core/rights/descriptors.h"
#include "core/rights/ending.h"
#include "core/rights/route.h"

/* --- On the node that passes the right on --------------------------------------------- */

enum emitted
handoff_emit (struct rights *r, struct handoff *h, struct rights_action *a)
{
  struct session *to = session_find (r, h->to);
  struct frame f = { .id = h->id };

  if (h->import)
    f.handle = h->import->handle;
  if (h->work.bits & HANDOFF_GRANT)
    {
      h->work.bits &= ~(uint32_t)HANDOFF_GRANT;
      if (h->import && to && !to->confined && !h->granted)
        {
          f.type = FRAME_GRANT;
          f.key = to->key;
          if (!emit_frame (r, a, h->import->session->id, f.handle, &f))
            {
              h->work.bits |= HANDOFF_GRANT;
              return NO_MEMORY;
            }
          h->granted = true;
          if (CANARY (PIN))
            {
              import_unpin (r, h->import);
              h->import = NULL;
            }
          if (h->work.bits)
            work_add (r, &h->work, 0);
          return EMITTED;
        }
    }
  if (!(h->work.bits & HANDOFF_END))
    return NOTHING;
  bool tell = h->import && h->granted;
  f.type = FRAME_UNGRANT;
  if (tell && !emit_frame (r, a, h->import->session->id, f.handle, &f))
    return NO_MEMORY;
  handoff_free (r, h);
  return tell ? EMITTED : NOTHING;
}

enum emitted
handoff_moved_emit (struct rights *r, struct export *e, struct rights_action *a)
{
  struct port *port = e->port;
  struct frame f = { .type = FRAME_MOVED };

  e->work.bits &= ~(uint32_t)EXPORT_MOVED;
  if (e->moved != MOVED_NOT || e->count == 0 || e->told_dead || !port_has_route (port)
      || port->next_route || port->arriving || port->route->session == e->session)
    return NOTHING;
  if (session_passes_enough (r, e->session))
    {
      /* The peer learns it later.  Until then this node passes its messages on.  */
      port_block (r, port);
      return NOTHING;
    }
  struct handoff *h = handoff_new (r, e->session, port->route);
  if (!h)
    {
      e->work.bits |= EXPORT_MOVED;
      return NO_MEMORY;
    }
  f.handle = port->handle;
  f.at = session_location (port->route->session, e->session);
  f.id = h->id;
  if (!emit_frame (r, a, e->session->id, 0, &f))
    {
      handoff_undo (r, h);
      e->work.bits |= EXPORT_MOVED;
      return NO_MEMORY;
    }
  h->export_handle = port->handle;
  e->moved = MOVED_TOLD;
  return EMITTED;
}

static enum dr_status
take_done (struct rights *r, struct session *s, const struct frame *f)
{
  struct handoff *h = handoff_find (r, f->id, s);
  if (!h || h->work.bits & HANDOFF_END)
    return DR_PEER_FAULT;
  if (h->export_handle && !f->flag)
    {
      struct port *port = port_by_handle (r, h->export_handle);
      struct export *e = port ? export_find (port, s) : NULL;
      if (e)
        e->moved = MOVED_RELAY;
    }
  /* The grant is taken back in any case: the peer may only say that it has claimed it.  */
  work_add (r, &h->work, HANDOFF_END);
  return DR_OK;
}

static enum dr_status
take_relay (struct rights *r, struct session *s, const struct frame *f)
{
  struct handoff *h = handoff_find (r, f->id, s);
  if (!h || h->work.bits & HANDOFF_END || h->export_handle)
    return DR_PEER_FAULT;
  struct port *port = h->import ? h->import->port : NULL;
  struct frame answer = { .type = FRAME_RELAY_FAILED, .id = f->id };
  struct export *e = NULL;
  if (port && port->state != STATE_DEAD)
    {
      enum dr_status st = export_ensure (r, port, s, &e);
      port_touch (r, port);
      if (st && st != DR_LIMIT)
        return st;
    }
  /* At the peer's limit the relay fails.  The peer cannot know that limit.  */
  if (e)
    {
      answer.type = FRAME_RELAYED;
      answer.handle = port->handle;
      answer.identity = port_identity_for (r, port, &s->key);
    }
  struct note *note = note_new (r, s->id, 0, &answer);
  if (!note)
    return DR_NO_MEMORY;
  if (e)
    {
      e->count++;
      e->moved = MOVED_RELAY;
    }
  note_post (r, note);
  work_add (r, &h->work, HANDOFF_END);
  return DR_OK;
}

/* --- On the node that claims the port ------------------------------------------------- */

/* Limits how long the claim waits for its next step.  */
static void
claim_limit (struct rights *r, struct claim *c)
{
  claim_set_deadline (r, c, r->now + r->config.connect_us);
}

/* Has the message that waits for the claim decoded again, if this was its last open claim.  */
static void
claim_wake (struct rights *r, struct claim *c)
{
  struct session *s = session_find (r, c->granter_session);
  struct port *port = c->waiting && s ? port_by_handle (r, c->waiting) : NULL;
  struct export *e = port ? export_find (port, s) : NULL;
  if (!e)
    return;
  e->claims -= e->claims > 0;
  if (e->claims == 0)
    work_add (r, &e->work, EXPORT_DEFERRED);
}

/* The claim looks for a route no more.  The port dies if nothing else can give it one.  */
static void
claim_leave_port (struct rights *r, struct claim *c)
{
  struct port *port = c->port;
  claim_set_port (c, NULL);
  if (!port)
    return;
  if (port->state == STATE_PROXY && !port->route && list_empty (&port->claims) && !port->leaving
      && !port->arriving)
    port_end (r, port);
  port_touch (r, port);
}

/* Ends the claim.  TELL: the granter is told whether it SUCCEEDED.  */
static void
claim_end (struct rights *r, struct claim *c, bool succeeded, bool tell)
{
  struct session *home = c->overdue ? session_find (r, c->home_session) : NULL;
  if (home)
    home->overdue--;
  claim_set_state (r, c, CLAIM_ENDED);
  c->succeeded = succeeded;
  claim_set_deadline (r, c, RIGHTS_NEVER);
  c->work.bits = 0;
  claim_leave_port (r, c);
  port_wake_blocked (r);
  claim_wake (r, c);
  if (tell)
    work_add (r, &c->work, CLAIM_DONE);
  else if (!c->waiting)
    claim_free (r, c);
}

/* The home node cannot be reached, or refuses.  The granter is asked to be the relay, unless it is
   gone or the claim only changes a route.  */
static void
claim_unreachable (struct rights *r, struct claim *c)
{
  if (c->moved || !c->granter_session)
    {
      claim_end (r, c, false, true);
      return;
    }
  claim_set_state (r, c, CLAIM_RELAYING);
  claim_set_deadline (r, c, RIGHTS_NEVER);
  c->work.bits = 0;
  work_add (r, &c->work, CLAIM_RELAY);
}

static void
claim_go (struct rights *r, struct claim *c)
{
  struct session *home = session_of_key (r, &c->at.home);
  /* An older claim of the same hand-off is still open.  The home node would blame us for a second
     one, and we could not tell the answers apart.  And a home node with overdue claims gets no new
     ones, because each stays until it is answered.  */
  if (home && (home->overdue || claim_answered (r, home, &c->granter, c->handoff, true)))
    {
      claim_unreachable (r, c);
      return;
    }
  if (home)
    {
      c->home_session = home->id;
      claim_set_state (r, c, CLAIM_SENT);
      claim_limit (r, c);
      work_add (r, &c->work, CLAIM_CLAIM);
      return;
    }
  claim_set_state (r, c, CLAIM_CONNECTING);
  claim_limit (r, c);
  work_add (r, &c->work, CLAIM_CONNECT);
}

void
claim_start (struct rights *r, struct claim *c, struct port *port, uint64_t handle)
{
  claim_set_port (c, port);
  c->waiting = handle;
  /* The home node lets us hold only so many ports.  A relayed port counts for the granter
     instead.  A granter that names no home node wants to be the relay.  */
  if (claim_quota (r, c)->count > r->config.budget.ports_passed_max
      || key_equal (&c->at.home, &(struct rights_key){}))
    claim_unreachable (r, c);
  else
    claim_go (r, c);
}

/* Ends the granter's part in C by a new claim, for which the home node is unreachable.  C stays to
   take a late answer.  Returns false if there is no memory; C is then due again soon.  */
static bool
claim_release_granter (struct rights *r, struct claim *c)
{
  struct session *granter = session_find (r, c->granter_session);
  if (!granter)
    return true;
  struct claim *next = claim_new (r, granter, c->handoff, &c->at);
  if (!next)
    {
      c->deadline = r->now + RETRY_US; /* it stays the first in the list */
      return false;
    }
  next->waiting = c->waiting;
  next->moved = c->moved;
  claim_unreachable (r, next);
  granter->claims_count--;
  c->granter_session = 0;
  c->waiting = 0;
  return true;
}

/* The home node does not answer in time, so the claim is taken back.  If a message waits for the
   right, the granter is asked to be the relay.  */
static void
claim_withdraw (struct rights *r, struct claim *c)
{
  if (c->waiting && !claim_release_granter (r, c))
    return;
  c->withdrawn = true;
  claim_limit (r, c);
  work_add (r, &c->work, CLAIM_UNCLAIM);
}

/* The home node does not even answer UNCLAIM, which needs no other node.  From now on the claim
   counts against the home node alone, and nothing waits for it.  */
static void
claim_give_up (struct rights *r, struct claim *c)
{
  if (!claim_release_granter (r, c))
    return;
  c->overdue = true;
  session_find (r, c->home_session)->overdue++;
  claim_set_deadline (r, c, RIGHTS_NEVER);
  claim_leave_port (r, c);
}

enum emitted
claim_emit (struct rights *r, struct claim *c, struct rights_action *a)
{
  struct frame f = { .id = c->handoff };
  uint32_t bit = c->work.bits & -c->work.bits;

  switch (bit)
    {
    case CLAIM_CONNECT:
      c->work.bits = 0;
      if (c->state != CLAIM_CONNECTING)
        return NOTHING;
      a->kind = RIGHTS_CONNECT;
      a->key = c->at.home;
      a->address = c->at.address;
      return EMITTED;
    case CLAIM_CLAIM:
      f.type = FRAME_CLAIM;
      f.key = c->granter;
      f.count = c->at.number;
      if (!emit_frame (r, a, c->home_session, 0, &f))
        return NO_MEMORY;
      break;
    case CLAIM_UNCLAIM:
      f.type = FRAME_UNCLAIM;
      f.key = c->granter;
      if (!emit_frame (r, a, c->home_session, 0, &f))
        return NO_MEMORY;
      break;
    case CLAIM_RELAY:
      f.type = FRAME_RELAY;
      if (!emit_frame (r, a, c->granter_session, 0, &f))
        return NO_MEMORY;
      break;
    case CLAIM_DONE:
      f.type = FRAME_DONE;
      f.flag = c->succeeded;
      if (c->granter_session && !emit_frame (r, a, c->granter_session, 0, &f))
        return NO_MEMORY;
      bool told = c->granter_session != 0;
      c->work.bits = 0;
      if (!c->waiting)
        claim_free (r, c);
      return told ? EMITTED : NOTHING;
    default:
      return NOTHING;
    }
  c->work.bits &= ~bit;
  return EMITTED;
}

/* Takes the reference that the home node's answer brings, or the granter's RELAYED.  */
static enum dr_status
take_reference (struct rights *r, struct session *s, const struct frame *f, struct claim *c)
{
  struct port *port = c->port;
  struct resolved v = {};
  bool from_home = f->type != FRAME_RELAYED, entrusted = f->type == FRAME_ENTRUSTED;
  enum dr_status st;

  if (f->handle == 0)
    return DR_PEER_FAULT;
  /* If this is another port than the one that moved, or nobody waits any more, the reference goes
     back.  */
  bool idle = c->moved ? !port || !identity_equal (&port->identity, &f->identity) : !c->waiting;
  /* The driver has not guarded the old port, so the granter may have given it to a server.  */
  idle |= c->moved && entrusted;
  if (idle)
    st = import_for (r, s, f->handle, NULL, &v.import);
  else
    st = desc_resolve_name (r, s, f->handle, &f->identity, false, &v);
  if (st)
    return st;
  /* The home node was a relay before, and we know its handle as another port.  */
  idle |= c->moved && v.port && v.port != port;
  struct import *i = v.import;
  bool dead = i->tombstone;
  i->relayed = !from_home && (i->relayed || !i->count);
  i->entrusted |= entrusted;
  if (from_home && !i->count && !i->quota)
    {
      i->quota = claim_quota (r, c);
      c->in_quota = false;
    }
  import_named (r, i);
  if (c->moved && !idle && !dead && port->route && port->route != i
      && port->route->session->id == c->granter_session)
    route_redirect (r, port, i);
  if (!c->moved && !idle)
    {
      c->import = i;
      c->own_handle = f->type == FRAME_CLAIMED_BACK ? f->count : 0;
      i->pins++;
    }
  claim_end (r, c, !idle && (!dead || from_home), from_home);
  return DR_OK;
}

static enum dr_status
take_answer (struct rights *r, struct session *s, const struct frame *f)
{
  bool home = f->type != FRAME_RELAYED && f->type != FRAME_RELAY_FAILED;
  struct claim *c = claim_answered (r, s, home ? &f->key : &s->key, f->id, home);

  if (!c)
    return DR_PEER_FAULT;
  if (f->type == FRAME_CLAIM_REFUSED)
    claim_unreachable (r, c);
  else if (f->type == FRAME_CLAIM_FAILED || f->type == FRAME_RELAY_FAILED)
    claim_end (r, c, false, home);
  else
    return take_reference (r, s, f, c);
  return DR_OK;
}

static enum dr_status
take_moved (struct rights *r, struct session *s, const struct frame *f)
{
  struct import *i = import_find (r, s, f->handle);
  struct port *port = i ? i->port : NULL;

  if (key_equal (&f->at.home, &s->key) || f->id == 0 || (port && port->once))
    return DR_PEER_FAULT;
  if (!port || port->state != STATE_PROXY || port->arriving || port->leaving || port->route != i
      || port->next_route || key_equal (&f->at.home, &r->config.key)
      || s->claims_count >= r->config.budget.ports_named_max)
    {
      struct frame done = { .type = FRAME_DONE, .id = f->id };
      struct note *note = note_new (r, s->id, 0, &done);
      note_post (r, note);
      return note ? DR_OK : DR_NO_MEMORY;
    }
  if (claim_find (r, &s->key, f->id))
    return DR_PEER_FAULT;
  struct claim *c = claim_new (r, s, f->id, &f->at);
  if (!c)
    return DR_NO_MEMORY;
  c->moved = true;
  claim_start (r, c, port, 0);
  return DR_OK;
}

enum dr_status
handoff_frame (struct rights *r, struct session *s, const struct frame *f)
{
  switch (f->type)
    {
    case FRAME_CLAIMED:
    case FRAME_CLAIMED_BACK:
    case FRAME_ENTRUSTED:
    case FRAME_CLAIM_FAILED:
    case FRAME_CLAIM_REFUSED:
    case FRAME_RELAYED:
    case FRAME_RELAY_FAILED:
      return take_answer (r, s, f);
    case FRAME_DONE:
      return take_done (r, s, f);
    case FRAME_RELAY:
      return take_relay (r, s, f);
    case FRAME_MOVED:
      return take_moved (r, s, f);
    default:
      return DR_PEER_FAULT;
    }
}

/* --- Sessions and time ------------------------------------------------------------ */

void
handoff_session_up (struct rights *r, struct session *s)
{
  struct list *claims = claims_connecting (r, &s->key);
  LIST_EACH (c, claims, struct claim, connecting)
    if (key_equal (&c->at.home, &s->key))
      {
        c->work.bits = 0;
        claim_go (r, c);
      }
}

void
handoff_session_down (struct rights *r, struct session *s)
{
  LIST_EACH (h, &r->handoffs, struct handoff, node)
    if (h->to == s->id)
      work_add (r, &h->work, HANDOFF_END);
  LIST_EACH (c, &r->claims, struct claim, node)
    {
      if (c->granter_session == s->id)
        {
          /* The message that waited ends with the session.  */
          c->granter_session = 0;
          c->waiting = 0;
          claim_unpin (r, c);
          if (c->state == CLAIM_ENDED && !c->work.bits)
            {
              claim_free (r, c);
              continue;
            }
          if (c->state == CLAIM_RELAYING)
            {
              claim_end (r, c, false, false);
              continue;
            }
        }
      if (c->state == CLAIM_SENT && c->home_session == s->id)
        claim_unreachable (r, c);
    }
}

void
handoff_connect_failed (struct rights *r, const struct rights_key *key)
{
  struct list *claims = claims_connecting (r, key);
  LIST_EACH (c, claims, struct claim, connecting)
    if (key_equal (&c->at.home, key))
      claim_unreachable (r, c);
}

void
handoff_tick (struct rights *r)
{
  LIST_EACH (c, &r->timed, struct claim, timed)
    if (r->now < c->deadline)
      return;
    else if (c->state == CLAIM_CONNECTING)
      claim_unreachable (r, c);
    else if (!c->withdrawn)
      claim_withdraw (r, c);
    else
      claim_give_up (r, c);
}

uint64_t
handoff_deadline (const struct rights *r)
{
  return list_empty (&r->timed) ? RIGHTS_NEVER
                                : CONTAINER (r->timed.next, struct claim, timed)->deadline;
}
