/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A node that breaks the protocol (R7).  In a hostile world the last node's frames are damaged,
   lost, repeated and invented.

   A port is *known* to the hostile node as soon as that node may have a right to it.  The hostile
   node may send to a known port, but among the honest nodes the port keeps R1 to R5.  It must never
   reach other ports.

   Nothing is promised in two cases.  A port is *tainted* once its receive right may have been at
   the hostile node.  A name is *doubtful* as long as only the hostile node says which port it
   denotes.  A right from an honest node ends the doubt.

   At the end the hostile node crashes.  Then no other node may keep anything of it.  */
#include "sim/world/internal.h"
#include "sim/world/forger.h"

#include <stdlib.h>
#include <string.h>

enum {
  KEPT_FRAMES = 8,
  KEPT_BYTES = 512,
  INVENTED_BYTES = 96,
  FORGED = 125, /* of 1000 frames of a node with well-formed frames, if they name nodes */
  LYING = 60,   /* of 2000 steps */
  FIRST_LIE = 2000000,
};

/* Frames that the node sent before, to be sent again.  */
struct kept
{
  size_t bytes;
  uint8_t data[KEPT_BYTES];
};

struct hostile
{
  unsigned spoilt;  /* of 1000 frames */
  bool well_formed; /* all its frames are well formed */
  bool liar;        /* its lies cannot be recognized either */
  bool silent;      /* it sends nothing more */
  uint64_t lies;
  uint64_t handle[WORLD_NODES_MAX]; /* the last handle that it sent a message to, for each peer */
  struct kept kept[KEPT_FRAMES];
};

bool
world_hostile (const struct world *w, unsigned node)
{
  return w->options.hostile && node == w->options.nodes - 1;
}

bool
world_tainted (const struct world *w, uid u)
{
  return w->options.hostile && w->port[u].tainted;
}

void
world_tell (struct world *w, uid u)
{
  if (!w->options.hostile || u == 0 || w->port[u].known)
    return;
  w->port[u].known = true;
  world_trace (w, "port %u is known to the hostile node", u);
}

/* Records that the hostile node may read message S.  */
static void
show (struct world *w, struct sent *s)
{
  s->seen = true;
  for (unsigned i = 0; i <= s->rights; i++)
    {
      const struct sent_right *r = i < s->rights ? &s->right[i] : &s->reply;
      if (r->null)
        continue;
      world_tell (w, r->uid);
      if (r->receive)
        world_taint (w, r->uid);
    }
}

void
world_taint (struct world *w, uid u)
{
  if (!w->options.hostile || u == 0 || w->port[u].tainted)
    return;
  world_tell (w, u);
  w->port[u].tainted = true;
  world_trace (w, "port %u is tainted", u);
  if (w->port[u].back_of != 0)
    world_taint (w, w->port[u].back_of);
  for (size_t i = 0; i < w->sents; i++)
    if (w->sent[i].destination == u && !w->sent[i].received)
      show (w, &w->sent[i]);
}

void
hostile_sent (struct world *w, struct sent *s)
{
  if (w->options.hostile && (s->seen || world_tainted (w, s->destination)))
    show (w, s);
}

void
hostile_open (struct world *w)
{
  w->hostile = calloc (1, sizeof *w->hostile);
  dr_assert (w->hostile != NULL);
  w->hostile->spoilt = 5 + world_roll (w, 200);
  w->hostile->well_formed = world_roll (w, 2);
  /* Keep this low: a session ends at the first fault that a peer notices.  */
  if (w->hostile->well_formed)
    w->hostile->spoilt = 1 + world_roll (w, 40);
  w->hostile->liar = w->hostile->well_formed && world_roll (w, 2);
  if (w->hostile->liar)
    w->hostile->spoilt = LYING;
}

void
hostile_silence (struct world *w, bool silent)
{
  w->hostile->silent = silent;
  world_trace (w, "the hostile node %s", silent ? "is silent" : "ends");
}

bool
hostile_silent (const struct world *w)
{
  return w->hostile != NULL && w->hostile->silent;
}

bool
hostile_bears (const struct world *w, unsigned node)
{
  return world_hostile (w, node) && w->hostile->liar;
}

static struct dr_buf *
copy_of (const void *data, size_t bytes)
{
  struct dr_buf *buf = malloc (sizeof *buf + bytes + 1);
  dr_assert (buf != NULL);
  dr_buf_wrap (buf, buf + 1, bytes, (void (*) (struct dr_buf *))free);
  memcpy (buf->data, data, bytes);
  return buf;
}

static struct dr_buf *
spoil (struct world *w, struct dr_buf *buf)
{
  size_t bytes = buf->bytes;
  if (world_roll (w, 4) == 0)
    bytes = world_roll (w, (uint32_t)bytes + 1);
  struct dr_buf *spoilt = copy_of (buf->data, bytes);
  dr_buf_drop (buf);
  for (unsigned n = world_roll (w, 4); n > 0 && bytes > 0; n--)
    {
      uint8_t *at = &spoilt->data[world_roll (w, (uint32_t)bytes)];
      /* Prefer small numbers: most fields hold them.  */
      *at = world_roll (w, 2) ? (uint8_t)world_roll (w, 8) : (uint8_t)world_roll (w, 256);
    }
  return spoilt;
}

static struct dr_buf *
invent (struct world *w)
{
  uint8_t data[INVENTED_BYTES];
  size_t bytes = world_roll (w, sizeof data);
  for (size_t i = 0; i < bytes; i++)
    data[i] = world_roll (w, 3) ? 0 : (uint8_t)world_roll (w, 256);
  if (bytes > 0)
    data[0] = (uint8_t)world_roll (w, 32);
  return copy_of (data, bytes);
}

static struct forger
forger_of (struct world *w)
{
  struct forger c
      = { w, w->options.nodes, { 0 }, node_engine (w->node[w->options.nodes - 1].node) };
  for (unsigned i = 0; i < c.nodes; i++)
    c.epoch[i] = w->node[i].epoch;
  return c;
}

static void
keep (struct world *w, const struct dr_buf *buf)
{
  struct kept *k = &w->hostile->kept[world_roll (w, KEPT_FRAMES)];
  if (buf->bytes > KEPT_BYTES)
    return;
  k->bytes = buf->bytes;
  memcpy (k->data, buf->data, buf->bytes);
}

/* Replaces or changes a frame that the hostile node sends.  Takes the reference in *BUF and sets it
   to the frame to send, or to NULL if the frame is lost.  May change *STREAM.  Returns an
   additional frame to send first, or NULL.  */
struct dr_buf *
hostile_frame (struct world *w, uint64_t session, uint64_t *stream, struct dr_buf **buf)
{
  if (w->hostile->silent
      || (w->options.mute && !w->calm && forger_answers ((*buf)->data, (*buf)->bytes)))
    {
      dr_buf_drop (*buf);
      *buf = NULL;
      return NULL;
    }
  uint64_t id, handle = forger_handle ((*buf)->data, (*buf)->bytes);
  unsigned self = w->options.nodes - 1;
  for (unsigned k = 0; k < self && handle != 0; k++)
    if (network_session_between (w, self, k, &id) && id == session)
      w->hostile->handle[k] = handle;
  if (w->calm || w->hostile->liar
      || world_roll (w, 1000) >= (w->hostile->well_formed ? FORGED : w->hostile->spoilt))
    {
      keep (w, *buf);
      return NULL;
    }
  w->result->hostile_frames++;
  const struct kept *k = &w->hostile->kept[world_roll (w, KEPT_FRAMES)];
  if (w->hostile->well_formed)
    {
      struct dr_buf *forged = copy_of ((*buf)->data, (*buf)->bytes);
      dr_buf_drop (*buf);
      *buf = forged;
      struct forger c = forger_of (w);
      forger_alter (&c, forged->data, forged->bytes);
      return NULL;
    }
  switch (world_roll (w, 8))
    {
    case 0:
      dr_buf_drop (*buf);
      *buf = NULL;
      return NULL;
    case 1:
      return dr_buf_ref (*buf);
    case 2:
      return invent (w);
    case 3:
      return copy_of (k->data, k->bytes);
    case 4:
      *stream = world_roll (w, 2) ? 0 : *stream + 1;
      return NULL;
    default:
      *buf = spoil (w, *buf);
      return NULL;
    }
}

static bool
lie (struct world *w, enum lie what, bool newest, unsigned peer)
{
  unsigned self = w->options.nodes - 1;
  struct forger c = forger_of (w);
  uint8_t frame[FORGER_BYTES_MAX];
  uint64_t session, stream;
  c.lie = FIRST_LIE + (what == LIE_DEAD ? w->hostile->lies : ++w->hostile->lies);
  size_t bytes = forger_lie (&c, what, newest, frame, w->hostile->handle[peer], &stream);
  if (bytes == 0 || !network_session_between (w, self, peer, &session))
    return false;
  network_send (w, self, session, stream, copy_of (frame, bytes), false);
  return true;
}

bool
hostile_lie (struct world *w, unsigned what, unsigned peer)
{
  return lie (w, what, true, peer);
}

void
hostile_begin (struct world *w)
{
  unsigned self = w->options.nodes - 1;
  w->options.hostile = true;
  hostile_open (w);
  w->hostile->well_formed = w->hostile->liar = true;
  for (unsigned i = 0; i < self; i++)
    world_tell (w, w->node[i].root_uid);
  world_taint (w, w->node[self].root_uid);
}

/* Sometimes sends a frame that answers nothing.  */
void
hostile_step (struct world *w)
{
  unsigned self = w->options.nodes - 1, peer = world_roll (w, w->options.nodes);
  uint64_t session;
  if (peer == self || world_roll (w, 2000) >= w->hostile->spoilt
      || !network_session_between (w, self, peer, &session))
    return;
  const struct kept *k = &w->hostile->kept[world_roll (w, KEPT_FRAMES)];
  bool old = world_roll (w, 2);
  w->result->hostile_frames++;
  if (w->hostile->well_formed)
    {
      struct forger c = forger_of (w);
      uint8_t frame[FORGER_BYTES_MAX];
      uint64_t stream;
      size_t bytes = forger_ring (&c, peer, frame, &stream);
      if (bytes != 0)
        network_send (w, self, session, stream, copy_of (frame, bytes), false);
      if (w->hostile->liar)
        {
          unsigned what = world_roll (w, 8);
          if (lie (w,
                   what == 0   ? LIE_TAKEN
                   : what == 1 ? LIE_MOVED
                               : LIE_HOME,
                   false, peer)
              && what == 0)
            lie (w, LIE_DEAD, false, peer);
          return;
        }
      if (w->hostile->handle[peer] != 0 && world_roll (w, 2))
        bytes = forger_message (&c, frame, stream = w->hostile->handle[peer]);
      else
        bytes = forger_invent (&c, frame, &stream);
      network_send (w, self, session, stream, copy_of (frame, bytes), false);
      return;
    }
  network_send (w, self, session, world_roll (w, 2) ? 0 : world_roll (w, 32),
                old ? copy_of (k->data, k->bytes) : invent (w), false);
}

/* Node NODE closes its session with PEER for breaking the protocol.  This must not happen between
   honest nodes.  */
void
world_fault_of (struct world *w, unsigned node, unsigned peer)
{
  world_trace (w, "node %u calls node %u at fault", node, peer);
  if (world_hostile (w, node) || world_hostile (w, peer))
    w->result->hostile_closed++;
  else
    world_violate (w, "R7", "node %u calls honest node %u at fault", node, peer);
}

/* Calls VISIT for each name on T's node that denotes the same port as NAME.  */
static void
each_alias (struct world *w, struct task *t, mk_name name,
            void (*visit) (struct world *, struct task *, mk_name, void *), void *arg)
{
  uintptr_t port = mk_port_identity (t->mk, name);
  struct world_node *n = &w->node[t->node];
  for (unsigned i = 0; port != 0 && i <= WORLD_TASKS_MAX; i++)
    {
      struct task *other = i == WORLD_TASKS_MAX ? &n->root : &n->task[i];
      for (mk_name k = 1; other->used && k < WORLD_NAMES_MAX; k++)
        if (other->names[k] != 0 && mk_port_identity (other->mk, k) == port)
          visit (w, other, k, arg);
    }
}

static void
find_sure (struct world *w, struct task *t, mk_name name, void *arg)
{
  if (!t->doubtful[name])
    *(uid *)arg = t->names[name];
}

/* Checks a name that came from the hostile node: it must not denote a port that the hostile node
   never got.  */
void
hostile_named (struct world *w, struct task *t, mk_name name)
{
  uid u = 0;
  if (name == MK_NULL || name == MK_DEAD || name >= WORLD_NAMES_MAX || world_hostile (w, t->node))
    return;
  each_alias (w, t, name, find_sure, &u);
  if (u != 0 && !w->port[u].known)
    world_violate (w, "R7", "task %u: the hostile node reached port %u, which it was never given",
                   t->number, u);
}

void
hostile_learn (struct world *w, struct task *t, mk_name name, uid u)
{
  uid sure = 0;
  each_alias (w, t, name, find_sure, &sure);
  t->doubtful[name] = sure == 0;
  t->names[name] = sure != 0 ? sure : u;
}

static void
assure (struct world *w, struct task *t, mk_name name, void *arg)
{
  uid u = *(uid *)arg;
  if (t->doubtful[name])
    t->names[name] = u;
  t->doubtful[name] = false;
  if (t->names[name] != u)
    world_violate (w, "R2", "task %u: name %u denotes port %u, and now also %u", t->number, name,
                   t->names[name], u);
}

void
hostile_assure (struct world *w, struct task *t, mk_name name, uid u)
{
  each_alias (w, t, name, assure, &u);
}

/* Handles a message that the hostile node made up: task T drops all rights in it.  */
void
hostile_message (struct world *w, struct task *t, const struct mk_message *m)
{
  world_trace (w, "task %u got a message of the hostile node's own", t->number);
  for (size_t i = 0; i <= m->rights; i++)
    {
      struct mk_message_right right = i < m->rights ? m->right[i] : m->remote;
      uint32_t type;
      hostile_named (w, t, right.name);
      if (right.name == MK_NULL || right.name == MK_DEAD
          || mk_type (t->mk, right.name, &type) != MK_SUCCESS)
        continue;
      if (right.disposition == MK_MOVE_RECEIVE && (type & MK_TYPE_RECEIVE))
        mk_mod_refs (t->mk, right.name, MK_RECEIVE, -1);
      else
        mk_deallocate (t->mk, right.name);
    }
}
