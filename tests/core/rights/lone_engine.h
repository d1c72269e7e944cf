/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One engine without a kernel.  A test writes the frames of all its peers.  */
#ifndef LONE_ENGINE_H
#define LONE_ENGINE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>

#include "core/rights/frames.h"
#include "core/rights/names.h"

enum peer { HOSTILE, HONEST, THIRD, PEERS, STRANGER = PEERS, SELF };
enum { ROOT_NAME = 100, FIRST_SPARE_NAME = 1000000, SESSION_NUMBER = 9, START_US = 1000 };

static struct
{
  struct rights *rights;
  struct rights_config config;
  uint64_t session[PEERS], root, now_us;
  unsigned sent[PEERS][FRAME_LAST + 1];     /* frames to each peer, by type */
  struct frame last[PEERS][FRAME_LAST + 1]; /* the last of them */
  unsigned delivered, dropped;              /* messages, and user references of local names */
  uint32_t spares, charged_spares;          /* that were made; those that count for a peer */
  uint32_t reply_proxy;                     /* of the last delivered message */
  uint32_t adopted_proxy;                   /* of the last receive right that left */
  uint32_t armed_sync;                      /* of the last renewed no-senders request */
  uint32_t closed_name;                     /* of the last proxy that was closed */
  struct rights_action *stopped; /* if not NULL, a DELIVER is stored here and does not end */
  bool never_homed;              /* peers send as holders that never had the port */
  bool in_datagram;              /* more frames follow, so no action runs after a frame */
  size_t allocations, used_bytes;
} node;

static inline void *
counted_alloc (void *ctx, size_t bytes)
{
  node.allocations++;
  node.used_bytes += bytes;
  return malloc (bytes);
}

static inline void
counted_free (void *ctx, void *p, size_t bytes)
{
  node.used_bytes -= bytes;
  free (p);
}

static const struct dr_alloc alloc = { counted_alloc, counted_free, NULL };

static inline struct rights_key
key_of (enum peer peer)
{
  struct rights_key key;
  memset (key.bytes, 'A' + peer, sizeof key.bytes);
  return key;
}

static inline struct location
location_of (enum peer peer)
{
  return (struct location){ .home = key_of (peer), .number = SESSION_NUMBER };
}

static inline void
note_frame (const struct rights_action *a)
{
  const uint8_t *data = dr_slice_data (&a->slices[0]);
  for (enum peer peer = 0; peer < PEERS; peer++)
    if (node.session[peer] == a->session)
      {
        node.sent[peer][data[0]]++;
        frame_read (data, a->slices[0].bytes, &node.last[peer][data[0]]);
      }
  for (uint32_t i = 0; i < a->slices_count; i++)
    dr_buf_drop (a->slices[i].buf);
}

/* Does all that the engine asks for.  */
static inline void
act (void)
{
  struct wire_right root = { WIRE_LOCAL, WIRE_SEND, .name = ROOT_NAME };
  struct rights_action a;
  while (rights_next (node.rights, &a))
    if (a.kind == RIGHTS_SEND)
      note_frame (&a);
    else if (a.kind == RIGHTS_ROOT_WANTED)
      assert_int_equal (rights_give_root (node.rights, node.now_us, a.session, a.request, &root, 0),
                        0);
    else if (a.kind == RIGHTS_CONNECT)
      rights_connect_failed (node.rights, node.now_us, &a.key);
    else if (a.kind == RIGHTS_LOCAL_DROP)
      node.dropped += a.count;
    else if (a.kind == RIGHTS_PROXY_ADOPT)
      node.adopted_proxy = a.proxy;
    else if (a.kind == RIGHTS_PROXY_ARM)
      node.armed_sync = a.sync;
    else if (a.kind == RIGHTS_PROXY_CLOSE)
      rights_proxy_closed (node.rights, node.now_us, a.proxy,
                           node.closed_name = ROOT_NAME + a.proxy);
    else if (a.kind == RIGHTS_PROXY_SPARE)
      {
        node.charged_spares += a.source != 0;
        rights_spare_made (node.rights, a.proxy, a.cookie, FIRST_SPARE_NAME + node.spares++);
      }
    else if (a.kind == RIGHTS_PROXY_MARK)
      rights_marked (node.rights, node.now_us, a.proxy, a.cookie);
    else if (a.kind == RIGHTS_DELIVER && node.stopped)
      *node.stopped = a;
    else if (a.kind == RIGHTS_DELIVER)
      {
        node.delivered++;
        node.reply_proxy = a.message->reply.proxy;
        rights_delivered (node.rights, node.now_us, a.ticket, RIGHTS_DELIVERED);
      }
}

/* Gives the engine a frame of PEER, and drops BUF.  */
static inline enum dr_status
give (enum peer peer, uint64_t stream, struct dr_buf *buf)
{
  enum dr_status st = rights_frame (node.rights, node.now_us, node.session[peer], stream, buf);
  dr_buf_drop (buf);
  if (!node.in_datagram)
    act ();
  return st;
}

static inline struct dr_buf *
buf_of (const uint8_t *data, size_t bytes)
{
  struct dr_buf *buf = dr_buf_new (&alloc, bytes);
  memcpy (buf->data, data, bytes);
  return buf;
}

static inline enum dr_status
give_frame (enum peer peer, struct frame f)
{
  uint8_t data[FRAME_CONTROL_BYTES_MAX];
  size_t bytes = frame_write (&f, data);
  return give (peer, f.type < FRAME_CREDIT ? f.handle : 0, buf_of (data, bytes));
}

/* Gives the engine a message to its root.  SLOTS has the reply right, RIGHTS rights of the body,
   and the two requests of each of the RECEIVES receive rights.  */
static inline enum dr_status
give_message (enum peer peer, const struct desc *slots, uint32_t rights, uint32_t receives)
{
  static uint8_t data[RIGHTS_HEAD_BYTES_MAX];
  struct dr_out out = dr_out (data, sizeof data);
  struct message_head head = { .handle = node.root,
                               .complex = rights > 0,
                               .homed = !node.never_homed,
                               .rights = rights,
                               .receives = receives,
                               .body_bytes = rights * (WIRE_ITEM_BYTES + WIRE_INLINE_PORT_BYTES) };
  message_head_write (&out, &head);
  for (uint32_t i = 0; i < 1 + rights + 2 * receives; i++)
    desc_write (&out, &slots[i]);
  while ((out.at - data) % 8)
    dr_out_u8 (&out, 0);
  for (uint32_t i = 1; i <= rights; i++)
    {
      dr_out_u32 (&out, slots[i].disposition | 64u << 8 | 1u << 29); /* one right, inline */
      dr_out_u32 (&out, 1);
      dr_out_u64 (&out, 0);
    }
  return give (peer, node.root, buf_of (data, (size_t)(out.at - data)));
}

/* Begins a session with PEER, which then holds the root.  An older session ends.  */
static inline void
meet (enum peer peer)
{
  struct rights_key key = key_of (peer);
  assert_int_equal (
      rights_session_up (node.rights, node.now_us, &key, SESSION_NUMBER, NULL, &node.session[peer]),
      0);
  assert_int_equal (give_frame (peer, (struct frame){ .type = FRAME_GET_ROOT, .id = 1 }), DR_OK);
  node.root = node.last[peer][FRAME_ROOT].desc.handle;
}

/* Makes the engine.  Each limit that is 0 in BUDGET has its default.  */
static inline void
begin (struct rights_budget budget)
{
  memset (&node, 0, sizeof node);
  node.now_us = START_US;
  rights_config_default (&node.config);
  node.config.key = key_of (SELF);
  if (budget.ports_named_max)
    node.config.budget.ports_named_max = budget.ports_named_max;
  if (budget.ports_held_max)
    node.config.budget.ports_held_max = budget.ports_held_max;
  if (budget.waiting_bytes_max)
    node.config.budget.waiting_bytes_max = budget.waiting_bytes_max;
  if (budget.waiting_messages_max)
    node.config.budget.waiting_messages_max = budget.waiting_messages_max;
  assert_int_equal (rights_create (&node.config, &alloc, &node.rights), DR_OK);
  for (enum peer peer = 0; peer < PEERS; peer++)
    meet (peer);
}

static inline void
end (void)
{
  rights_destroy (node.rights);
  assert_int_equal (node.used_bytes, 0);
}

/* Returns a right that the sender passes on from HOME.  */
static inline struct desc
passed_on (enum peer home, uint64_t handoff)
{
  return (struct desc){
    .kind = DESC_OTHER, .disposition = WIRE_SEND, .at = location_of (home), .handoff = handoff
  };
}

/* Returns the seal by which PEER knows a port whose secret is zero.  */
static inline uint64_t
seal_of (enum peer peer)
{
  struct rights_key key = key_of (peer);
  return name_seal (node.rights, &(struct rights_secret){}, &key);
}

/* Returns a right to the port HANDLE of PEER.  The port's secret is zero.  */
static inline struct desc
port_of (enum peer peer, uint64_t handle, uint8_t disposition)
{
  struct desc d = { .kind = disposition == WIRE_RECEIVE ? DESC_RECEIVE : DESC_MINE,
                    .disposition = disposition,
                    .handle = handle,
                    .queue_limit = 5 };
  d.identity = (struct identity){ key_of (peer), seal_of (SELF), handle };
  return d;
}

/* A task sends the receive right NAME to the proxy DEST.  RECEIVE is the moving port's state.  */
static inline void
send_receive_right_to (uint32_t dest, uint32_t name, struct wire_receive receive)
{
  uint32_t body[4] = { WIRE_RECEIVE | 64u << 8 | 1u << 29, 1 }; /* one right, inline */
  struct wire_right right = { WIRE_LOCAL, WIRE_RECEIVE, .name = name };
  receive.queue_limit = 5;
  struct wire_message m = { .complex = true,
                            .used = WIRE_SEND,
                            .body = { buf_of ((uint8_t *)body, sizeof body), 0, sizeof body },
                            .rights = &right,
                            .rights_count = 1,
                            .receives = &receive,
                            .receives_count = 1 };
  assert_int_equal (rights_message (node.rights, node.now_us, dest, &m), DR_OK);
  act ();
}

/* Sends a right to a port of HOME to the peer TO.  Returns the number of the hand-off.  */
static inline uint64_t
hand_off (enum peer home, enum peer to)
{
  struct desc right = port_of (home, 5, WIRE_SEND), dest = port_of (to, 5, WIRE_SEND);
  struct wire_message m = { .used = WIRE_SEND, .reply = { WIRE_PROXY, WIRE_SEND } };
  assert_int_equal (give_message (home, &right, 0, 0), DR_OK);
  m.reply.proxy = node.reply_proxy;
  assert_int_equal (give_message (to, &dest, 0, 0), DR_OK);
  assert_int_equal (rights_message (node.rights, node.now_us, node.reply_proxy, &m), DR_OK);
  act ();
  assert_int_equal (node.sent[home][FRAME_GRANT], 1);
  return node.last[home][FRAME_GRANT].id;
}

/* Gives the engine a message that waits for ever: it has the receive right of its own reply port,
   and the peer never answers FLUSH.  The receive right is the last of RIGHTS, and has a
   port-destroyed request.  */
static inline enum dr_status
give_stuck_message (uint64_t handle, uint32_t rights)
{
  struct desc *slots = calloc (1 + rights + 2, sizeof *slots);
  for (uint32_t i = 0; i < rights; i++)
    slots[i] = port_of (HOSTILE, handle, WIRE_SEND);
  slots[rights] = port_of (HOSTILE, handle, WIRE_RECEIVE);
  slots[rights + 2] = port_of (HOSTILE, handle + 1, WIRE_SEND_ONCE);
  enum dr_status st = give_message (HOSTILE, slots, rights, 1);
  free (slots);
  return st;
}

#endif
