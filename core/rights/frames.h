/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The bytes of the frames between two engines, as doc/protocol.md describes them.  Decoding checks
   the bytes only.  The engine checks whether a frame makes sense now.  */
#ifndef DR_RIGHTS_FRAMES_H
#define DR_RIGHTS_FRAMES_H

#include "core/base/codec.h"
#include "core/rights/rights.h"

enum frame_type {
  /* From a holder to the home node, on the stream of the handle.  */
  FRAME_MESSAGE = 1, /* a Mach message */
  FRAME_RELEASE,     /* handle, count: references given back */
  FRAME_ONCE_GONE,   /* handle: the send-once right was destroyed unused */
  FRAME_FLUSH,       /* handle, hop, first sender's seal, token: a marker behind earlier messages */
  FRAME_GRANT,       /* handle, key, handoff: the node of that key will claim */
  FRAME_UNGRANT,     /* handle, handoff: no node will claim */
  FRAME_SPARES_QUERY,  /* handle, count, the receiver's seal: are there so many spares? */
  FRAME_SPARES_WANTED, /* the same fields: the sender takes them; see spares.h */
  /* The other frames go on stream 0.  */
  FRAME_CREDIT = 16,   /* n, n times (handle, messages, bytes, passed on) */
  FRAME_DEAD,          /* handle: the port is dead */
  FRAME_FORGET,        /* handle: after DEAD, the peer has given back all references */
  FRAME_TAKEN,         /* ticket: the rights of that message are counted */
  FRAME_CLAIM,         /* session number, granter's key, handoff */
  FRAME_CLAIMED,       /* handle, granter's key, handoff, identity: one reference */
  FRAME_CLAIM_FAILED,  /* granter's key, handoff */
  FRAME_DONE,          /* handoff, claimed: the hand-off has ended */
  FRAME_RELAY,         /* handoff: the home node cannot be reached; be our relay */
  FRAME_RELAYED,       /* handle, handoff, identity: one reference to the relay's own handle */
  FRAME_RELAY_FAILED,  /* handoff */
  FRAME_MOVED,         /* handle, handoff, location: claim the port at its new home node */
  FRAME_ACCEPT,        /* handle or 0, identity: the receive right arrived; one reference */
  FRAME_FLUSHED,       /* hop: the marker of that FLUSH has arrived */
  FRAME_GET_ROOT,      /* request */
  FRAME_ROOT,          /* request, error, right */
  FRAME_UNCLAIM,       /* granter's key, handoff: the claimant has stopped waiting */
  FRAME_CLAIM_REFUSED, /* granter's key, handoff: the granter must be the relay */
  FRAME_ENTRUSTED,     /* as CLAIMED, for a guarded port that the granter must not use */
  FRAME_SPARES_OFFER,  /* handle, no old right lacks a spare */
  FRAME_SPARE,         /* handle, the spare's handle or 0: one reference to the spare */
  FRAME_CLAIMED_BACK,  /* as CLAIMED, and the claimant's own handle to which the sender relays */
  FRAME_HOPS,          /* handle, count: the port's messages are passed on so often; see loops.h */
  FRAME_ACCEPT_QUERY,  /* handle, number: asks for ACCEPTS_SENT; see transit_back_early */
  FRAME_ACCEPTS_SENT,  /* the same fields: no ACCEPT for an earlier receive right follows */
  FRAME_LAST = FRAME_ACCEPTS_SENT
};

#define FRAME_CONTROL_BYTES_MAX 256u
#define FRAME_CREDITS_MAX 8u /* in one CREDIT */

/* A node's name for a port, for as long as the port lives.  Another node knows the port by another
   seal; see names.c.  */
struct identity
{
  struct rights_key origin; /* the node that made the port */
  uint64_t seal;            /* different for each node */
  uint64_t serial;          /* the port's handle on the node that made it */
};

/* Set in the serial number if the origin is only a relay, which has made up the identity.  */
#define SERIAL_OF_RELAY (UINT64_C (1) << 63)

struct location /* the node where a port can be claimed */
{
  struct rights_key home;
  struct rights_address address;
  uint64_t number; /* of the session between the granter and the home node */
};

/* Right descriptors.  */
enum desc_kind {
  DESC_NULL = 0,
  DESC_DEAD,
  DESC_MINE,         /* a port that the sender names and that it made: handle, seal */
  DESC_MINE_FOREIGN, /* a port that the sender names and another node made: handle, identity */
  DESC_YOURS,        /* a port that the receiver named: the receiver's handle */
  DESC_OTHER,        /* a port of a third node: location, handoff */
  DESC_RECEIVE,      /* a receive right: identity without seal, secret, state, handle */
  DESC_ITSELF,       /* as a notification request of a receive right: the port itself */
};
#define DESC_BYTES_MAX 192u

struct desc
{
  uint8_t kind;
  uint8_t disposition;
  uint64_t handle;
  struct identity identity;
  struct location at;
  uint64_t handoff;
  struct rights_secret secret; /* for RECEIVE */
  bool senders;                /* for RECEIVE */
  uint32_t send_onces;         /* for RECEIVE with `senders`: on all nodes, but those of ITSELF */
  uint32_t queue_limit;
};

/* A control frame.  Its type decides which fields it has.  */
struct credit
{
  uint64_t handle;
  uint32_t messages;
  uint64_t bytes;
  bool passed_on; /* by a former home node: they may not be in the port yet */
};
struct frame
{
  uint8_t type;
  uint64_t handle;
  uint64_t count;
  uint64_t id; /* handoff, ticket, token or request */
  struct rights_key key;
  uint64_t seal;
  uint32_t error;
  bool flag;
  struct identity identity;
  struct location at;
  struct desc desc;
  uint32_t credits_count;
  struct credit credits[FRAME_CREDITS_MAX];
};

/* Writes the frame to TO, which has room for FRAME_CONTROL_BYTES_MAX bytes.  Returns its size in
   bytes.  */
size_t frame_write (const struct frame *frame, uint8_t *to);
/* Decodes any frame but a MESSAGE.  Returns false if the bytes are malformed.  */
bool frame_read (const uint8_t *data, size_t bytes, struct frame *frame);

void desc_write (struct dr_out *out, const struct desc *desc);
bool desc_read (struct dr_in *in, struct desc *desc);

/* The head of a MESSAGE.  These follow it, in this order:
     - 1 + rights + 2 * receives descriptors: the reply port, the slots of the body, and for each
       receive right its no-senders and port-destroyed requests
     - the size of each region, as a u64
     - zeros up to a multiple of 8
     - the body, and the contents of the regions.  */
#define MESSAGE_HEAD_BYTES_MAX 48u
struct message_head
{
  bool complex;
  bool homed; /* the sender's proxy for the destination once was the port itself */
  bool once;  /* the message came to that proxy by a send-once right */
  int32_t id;
  uint64_t handle;
  uint64_t seal;   /* if `once`: the receiver's, which only a former home node knows */
  uint64_t ticket; /* the receiver answers with TAKEN; 0: no answer */
  uint32_t body_bytes, rights, regions, receives;
};
void message_head_write (struct dr_out *out, const struct message_head *head);
bool message_head_read (struct dr_in *in, struct message_head *head);

#endif
