/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Peers that send well-formed lies, and share all that they know.

   Most frames must pass the engine's checks, or no session would last.  So the peers look up their
   handles in the engine.  They can then use a handle before it is sent, as if they had guessed.  */
#include "fuzz/liars/liars.h"

#include <inttypes.h>

#include "core/rights/exports.h"
#include "core/rights/imports.h"
#include "core/rights/names.h"

enum { FIRST_PORTS = 4, PORTS_MAX = 8, QUESTIONS_MAX = 8, FEW = 4 };
enum {
  RIGHTS_MAX = 3,
  SLOTS_MAX = 1 + 3 * RIGHTS_MAX + MK_MESSAGE_RIGHTS_MAX,
  FIRST_NEW_NUMBER = 100
};

/* A port whose secret the peers know.  A peer's usual handle for it is its index plus 1.  */
struct known_port
{
  struct identity identity; /* as SELF knows it */
  struct rights_secret secret;
};

static struct
{
  struct known_port ports[PORTS_MAX];
  unsigned ports_count;
  /* Frames that a peer has yet to answer.  For a MESSAGE, the answers stand here themselves.  */
  struct frame questions[PEERS][QUESTIONS_MAX];
  unsigned questions_count[PEERS];
  uint64_t last_number; /* of send-once rights and hand-offs */
} liars;

/* --- What the peers know ------------------------------------------------------------------ */

/* Returns the port's index.  */
static unsigned
learn_port (struct identity identity, struct rights_secret secret)
{
  struct rights_key self = key_of (SELF);
  identity.seal = name_seal (scene.engine, &secret, &self);
  for (unsigned i = 0; i < liars.ports_count; i++)
    if (identity_equal (&liars.ports[i].identity, &identity))
      return i;
  liars.ports_count += liars.ports_count < PORTS_MAX;
  liars.ports[liars.ports_count - 1] = (struct known_port){ identity, secret };
  return liars.ports_count - 1;
}

void
peers_begin (void)
{
  liars.ports_count = 0;
  liars.last_number = FIRST_NEW_NUMBER;
  for (unsigned i = 0; i < FIRST_PORTS; i++)
    learn_port ((struct identity){ key_of (i % PEERS), 0, i + 1 }, (struct rights_secret){ { i } });
}

static struct frame
take_question (unsigned peer, unsigned index)
{
  struct frame *at = &liars.questions[peer][index], question = *at;
  memmove (at, at + 1, (--liars.questions_count[peer] - index) * sizeof *at);
  return question;
}

static void
add_question (unsigned peer, struct frame f)
{
  if (liars.questions_count[peer] == QUESTIONS_MAX)
    take_question (peer, 0);
  liars.questions[peer][liars.questions_count[peer]++] = f;
}

static void
trace_frame (unsigned peer, const char *verb, const struct frame *f)
{
  scene_trace ("peer %u %s frame %u: handle %" PRIu64 " count %" PRIu64 " id %" PRIu64
               " serial %" PRIu64,
               peer, verb, f->type, f->handle, f->count, f->id, f->identity.serial);
}

static void
trace_desc (const struct desc *d)
{
  if (d->kind != DESC_NULL)
    scene_trace ("  kind %u as %u: handle %" PRIu64 " serial %" PRIu64 " hand-off %" PRIu64
                 " senders %d",
                 d->kind, d->disposition, d->handle, d->identity.serial, d->handoff, d->senders);
}

static void
hear_message (unsigned peer, struct dr_in in)
{
  struct message_head head;
  struct desc d;

  dr_assert (message_head_read (&in, &head));
  scene_trace ("peer %u gets a message to %" PRIu64, peer, head.handle);
  add_question (peer, (struct frame){ .type = FRAME_CREDIT, .handle = head.handle });
  if (head.ticket)
    add_question (peer, (struct frame){ .type = FRAME_TAKEN, .id = head.ticket });
  for (uint32_t i = 0; i < 1 + head.rights + 2 * head.receives; i++)
    {
      dr_assert (desc_read (&in, &d));
      trace_desc (&d);
      if (d.kind == DESC_OTHER)
        add_question (peer, (struct frame){ .type = FRAME_DONE, .id = d.handoff });
      if (d.kind == DESC_RECEIVE)
        add_question (
            peer, (struct frame){ .type = FRAME_ACCEPT, .id = learn_port (d.identity, d.secret) });
    }
}

void
peer_hear (unsigned peer, const struct dr_buf *frame)
{
  static const uint8_t questions[]
      = { FRAME_FLUSH, FRAME_SPARES_QUERY, FRAME_SPARES_WANTED, FRAME_DEAD,
          FRAME_CLAIM, FRAME_RELAY,        FRAME_MOVED,         FRAME_GET_ROOT };
  struct frame f;

  if (frame->data[0] == FRAME_MESSAGE)
    {
      hear_message (peer, dr_in (frame->data, frame->bytes));
      return;
    }
  dr_assert (frame_read (frame->data, frame->bytes, &f));
  trace_frame (peer, "gets", &f);
  if (memchr (questions, f.type, sizeof questions))
    add_question (peer, f);
}

/* --- Values for the fields ------------------------------------------------------------------ */

static struct session *
session_of (unsigned peer)
{
  return session_find (scene.engine, scene.session[peer]);
}

/* LIST has COUNT elements, and at least one.  */
static struct list *
choose_element (struct list *list, unsigned count)
{
  for (unsigned steps = 1 + choose (count); steps > 0; steps--)
    list = list->next;
  return list;
}

/* Returns NULL if the peer holds no port.  */
static const struct export *
choose_export (unsigned peer)
{
  struct session *s = session_of (peer);
  if (s->exports_count == 0)
    return NULL;
  return CONTAINER (choose_element (&s->exports, s->exports_count), struct export, in_session);
}

/* Returns one of the peer's own handles, which the engine usually knows.  */
static uint64_t
choose_handle (unsigned peer)
{
  struct session *s = session_of (peer);
  if (s->imports_count == 0 || one_in (4))
    return 1 + choose (PORTS_MAX);
  struct list *chosen = choose_element (&s->imports, s->imports_count);
  return CONTAINER (chosen, struct import, in_session)->handle;
}

static uint64_t
choose_handle_for (unsigned peer, unsigned port)
{
  return one_in (8) ? choose_handle (peer) : port + 1;
}

static uint64_t
choose_once_handle (unsigned peer)
{
  return one_in (16) ? choose_handle (peer) : ++liars.last_number;
}

static uint64_t
choose_handoff (void)
{
  return one_in (8) ? liars.last_number - choose (FEW) : ++liars.last_number;
}

/* Returns a key, usually of another peer.  */
static struct rights_key
choose_third (unsigned peer)
{
  return key_of (one_in (4) ? choose (NODES) : (peer + 1 + choose (PEERS - 1)) % PEERS);
}

static struct location
choose_location (unsigned peer)
{
  return (struct location){ .home = choose_third (peer), .number = SESSION_NUMBER };
}

static uint64_t
choose_seal (const struct port *port)
{
  struct rights_key reader = key_of (choose (NODES));
  return one_in (3) ? port_identity_for (scene.engine, port, &reader).seal : port->identity.seal;
}

/* Chooses a name for a port.  Sometimes it is a relay's name.  */
static void
choose_naming (unsigned peer, uint64_t *handle, struct identity *identity)
{
  unsigned port = choose (liars.ports_count);
  *handle = choose_handle_for (peer, port);
  *identity = liars.ports[port].identity;
  if (one_in (8))
    *identity = (struct identity){ key_of (peer), 0, *handle };
}

static struct desc
choose_receive_right (unsigned peer)
{
  static const uint32_t send_onces[] = { 0, 0, 0, 1, 2, ONCES_TOO_MANY };
  unsigned port = choose (liars.ports_count);
  struct desc d = { DESC_RECEIVE, WIRE_RECEIVE, choose_handle_for (peer, port) };

  d.identity = liars.ports[port].identity;
  d.secret = liars.ports[port].secret;
  d.senders = one_in (2);
  d.send_onces = CHOOSE (send_onces);
  d.queue_limit = MK_QLIMIT_DEFAULT - choose (MK_QLIMIT_DEFAULT + 1);
  return d;
}

/* Returns a right of KIND.  DESC_MINE stands for a send-once right.  */
static struct desc
choose_right (unsigned peer, uint8_t kind)
{
  struct desc d = { kind, WIRE_SEND };
  struct rights_key key = key_of (peer);
  const struct export *e;

  switch (kind)
    {
    case DESC_MINE:
      return (struct desc){ kind, WIRE_SEND_ONCE, choose_once_handle (peer) };
    case DESC_MINE_FOREIGN:
      choose_naming (peer, &d.handle, &d.identity);
      if (key_equal (&d.identity.origin, &key) && d.identity.serial == d.handle)
        d.kind = DESC_MINE;
      return d;
    case DESC_YOURS:
      e = choose_export (peer);
      d.handle = e ? e->port->handle : 0;
      return d;
    case DESC_OTHER:
      d.at = choose_location (peer);
      d.handoff = choose_handoff ();
      return d;
    case DESC_RECEIVE:
      return choose_receive_right (peer);
    case DESC_ITSELF:
      return (struct desc){ kind, WIRE_SEND_ONCE };
    default:
      return (struct desc){ kind, WIRE_SEND_ONCE - (one_in (16) ? choose (3) : 0) };
    }
}

/* --- Messages ------------------------------------------------------------------------------- */

static void
give_message (unsigned peer, const struct message_head *head, const struct desc *slots)
{
  uint8_t data[MESSAGE_HEAD_BYTES_MAX + SLOTS_MAX * DESC_BYTES_MAX];
  struct dr_out out = dr_out (data, sizeof data);

  scene_trace ("peer %u sends a message to %" PRIu64, peer, head->handle);
  message_head_write (&out, head);
  for (uint32_t i = 0; i < 1 + head->rights + 2 * head->receives; i++)
    {
      trace_desc (&slots[i]);
      desc_write (&out, &slots[i]);
    }
  while ((out.at - data) % 8)
    dr_out_u8 (&out, 0);
  for (uint32_t i = 1; i <= head->rights; i++)
    {
      dr_out_u32 (&out, slots[i].disposition | 64u << 8 | 1u << 29); /* one right, inline */
      dr_out_u32 (&out, 1);
      dr_out_u64 (&out, 0);
    }
  dr_assert (!out.bad);
  scene_give (peer, head->handle, data, (size_t)(out.at - data));
}

void
peer_send_message (unsigned peer)
{
  static const uint8_t requests[] = { DESC_NULL, DESC_NULL, DESC_MINE, DESC_ITSELF, DESC_DEAD };
  static const uint8_t rights[] = { DESC_MINE_FOREIGN, DESC_RECEIVE };
  const struct export *e = choose_export (peer);
  struct desc slots[SLOTS_MAX] = {};

  if (!e)
    return;
  struct message_head head = { .handle = e->port->handle, .id = choose_message_id () };
  head.homed = one_in (2);
  head.once = one_in (4);
  head.seal = head.once ? choose_seal (e->port) : 0;
  head.ticket = one_in (8);
  head.rights = one_in (2) ? choose (RIGHTS_MAX + 1) : 1;
  head.complex = head.rights > 0;
  if (one_in (4))
    slots[0] = choose_right (peer, choose (DESC_RECEIVE));
  for (uint32_t i = 1; i <= head.rights; i++)
    {
      slots[i] = choose_right (peer, one_in (2) ? choose (DESC_ITSELF) : CHOOSE (rights));
      head.receives += slots[i].kind == DESC_RECEIVE;
    }
  /* The model's kernel refuses a message with so many rights.  */
  if (head.complex && one_in (24))
    while (head.rights <= MK_MESSAGE_RIGHTS_MAX)
      slots[++head.rights].disposition = WIRE_SEND;
  head.body_bytes = head.rights * (WIRE_ITEM_BYTES + WIRE_INLINE_PORT_BYTES);
  for (uint32_t i = 0; i < 2 * head.receives; i++)
    slots[1 + head.rights + i] = choose_right (peer, CHOOSE (requests));
  give_message (peer, &head, slots);
}

/* --- Control frames ------------------------------------------------------------------------- */

static void
give_frame (unsigned peer, struct frame f)
{
  uint8_t data[FRAME_CONTROL_BYTES_MAX];

  if (f.type == FRAME_CREDIT)
    {
      f.credits[f.credits_count++] = (struct credit){ f.handle, 1 + choose (FEW), 1 };
      f.credits[0].passed_on = one_in (4);
    }
  trace_frame (peer, "sends", &f);
  scene_give (peer, f.type < FRAME_CREDIT ? f.handle : 0, data, frame_write (&f, data));
}

void
peer_greet (unsigned peer)
{
  liars.questions_count[peer] = 0;
  give_frame (peer, (struct frame){ .type = FRAME_GET_ROOT });
}

/* Returns a frame of TYPE with plausible fields.  */
static struct frame
choose_frame (unsigned peer, uint8_t type)
{
  struct frame f = { .type = type, .count = SESSION_NUMBER, .key = choose_third (peer) };
  const struct export *e = type < FRAME_CREDIT ? choose_export (peer) : NULL;

  f.id = type == FRAME_MOVED ? choose_handoff () : 1 + choose (FEW);
  f.at = (struct location){ .home = f.key, .number = SESSION_NUMBER };
  f.handle = e ? e->port->handle : choose_handle (peer);
  if (e)
    {
      f.count = one_in (2) ? e->count : 1;
      f.seal = choose_seal (e->port);
      f.type = e->port->once ? FRAME_ONCE_GONE : type;
    }
  return f;
}

void
peer_send_control (unsigned peer)
{
  static const uint8_t types[]
      = { FRAME_RELEASE, FRAME_FLUSH,    FRAME_GRANT,        FRAME_UNGRANT,      FRAME_CLAIM,
          FRAME_UNCLAIM, FRAME_DEAD,     FRAME_MOVED,        FRAME_MOVED,        FRAME_CREDIT,
          FRAME_FLUSH,   FRAME_GET_ROOT, FRAME_SPARES_QUERY, FRAME_SPARES_WANTED };
  struct frame f = choose_frame (peer, CHOOSE (types));
  const struct import *i = import_find (scene.engine, session_of (peer), f.handle);

  if (f.type == FRAME_DEAD && i && i->tombstone)
    f.type = FRAME_FORGET;
  give_frame (peer, f);
}

void
peer_send_anything (unsigned peer)
{
  uint8_t type = one_in (4) ? FRAME_RELEASE + choose (FRAME_SPARES_WANTED - FRAME_RELEASE + 1)
                            : FRAME_CREDIT + choose (FRAME_LAST - FRAME_CREDIT + 1);
  const uint64_t near[] = { FEW - 1,
                            PORTS_MAX,
                            UINT64_MAX,
                            liars.last_number,
                            scene.engine->last_id,
                            scene.engine->last_handle };
  struct frame f = choose_frame (peer, type);
  uint64_t *fields[] = { &f.id, &f.id, &f.handle, &f.count }, *field = CHOOSE (fields);

  f.type = type;
  f.identity = liars.ports[choose (liars.ports_count)].identity;
  f.flag = one_in (2);
  *field = CHOOSE (near);
  *field -= choose (FEW);
  give_frame (peer, f);
}

/* Any peer sends the engine's MARKER back to it, as if the port had moved there.  */
static void
return_marker (unsigned peer, struct frame marker)
{
  const struct import *i = import_find (scene.engine, session_of (peer), marker.handle);
  unsigned first = choose (PEERS);

  for (unsigned n = 0; n < PEERS && i && i->port; n++)
    if (export_find (i->port, session_of (peer = (first + n) % PEERS)))
      {
        marker.handle = i->port->handle;
        give_frame (peer, marker);
        return;
      }
}

/* Returns an answer to the question F.  Its other fields stay.  */
static struct frame
choose_answer (unsigned peer, struct frame f)
{
  static const uint8_t to_claim[] = { FRAME_CLAIMED,      FRAME_CLAIMED,      FRAME_ENTRUSTED,
                                      FRAME_CLAIMED_BACK, FRAME_CLAIM_FAILED, FRAME_CLAIM_REFUSED };

  f.flag = !one_in (4);
  switch (f.type)
    {
    case FRAME_FLUSH:
      return (struct frame){ .type = FRAME_FLUSHED, .id = f.count };
    case FRAME_DEAD:
      return (struct frame){ .type = FRAME_RELEASE, .handle = f.handle, .count = 1 };
    case FRAME_SPARES_QUERY:
      f.type = FRAME_SPARES_OFFER;
      return f;
    case FRAME_SPARES_WANTED:
      if (--f.count)
        add_question (peer, f);
      f.type = FRAME_SPARE;
      f.id = f.flag ? choose_once_handle (peer) : 0;
      return f;
    case FRAME_CLAIM:
      f.type = CHOOSE (to_claim);
      f.count = choose_right (peer, DESC_YOURS).handle;
      choose_naming (peer, &f.handle, &f.identity);
      return f;
    case FRAME_RELAY:
      f.type = f.flag ? FRAME_RELAYED : FRAME_RELAY_FAILED;
      choose_naming (peer, &f.handle, &f.identity);
      return f;
    case FRAME_MOVED:
    case FRAME_DONE:
      f.type = f.type == FRAME_DONE && one_in (2) ? FRAME_RELAY : FRAME_DONE;
      return f;
    case FRAME_ACCEPT:
      f.handle = choose_handle_for (peer, f.id);
      f.identity = liars.ports[f.id].identity;
      return f;
    case FRAME_GET_ROOT:
      f.type = FRAME_ROOT;
      f.desc = choose_right (peer, f.flag ? DESC_MINE_FOREIGN : choose (DESC_ITSELF + 1));
      f.error = f.desc.kind == DESC_NULL;
      return f;
    default:
      return f;
    }
}

void
peer_answer (unsigned peer)
{
  /* Another peer answers if this one has no question.  */
  for (unsigned n = 1; !scene.session[peer] || liars.questions_count[peer] == 0; n++)
    {
      if (n == PEERS)
        return;
      peer = (peer + 1) % PEERS;
    }
  struct frame question = take_question (peer, choose (liars.questions_count[peer]));
  if (one_in (16))
    add_question (peer, question);
  if (question.type == FRAME_FLUSH && one_in (2))
    return_marker (peer, question);
  else
    give_frame (peer, choose_answer (peer, question));
}
