/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Messages in the engine: their wire form, and the port that each slot names.  */
#ifndef DR_RIGHTS_MESSAGE_H
#define DR_RIGHTS_MESSAGE_H

#include "core/rights/state.h"

/* A message takes so much memory besides its contents and its RIGHTS_SLOT_BYTES.  */
#define MESSAGE_OVERHEAD_BYTES 496u

struct export;
struct session;

enum message_kind { MESSAGE_PLAIN, MESSAGE_MARKER };

struct message
{
  struct list node;
  uint8_t kind;
  bool extra;               /* a marker that counts in `extra_markers` instead of the backlog */
  bool lost;                /* only while queue_session_down runs */
  struct wire_message wire; /* its arrays lie behind the struct */
  struct port **ports;      /* of the slots: reply, rights, notification requests */
  uint32_t slots;
  uint32_t next_slot;     /* where deliver_unknown goes on */
  uint32_t leaving_bytes; /* its part of rights_leaving_bytes */
  size_t alloc_bytes;
  uint64_t bytes;         /* see message_cost */
  uint64_t source;        /* session from which it came; 0: this node */
  struct rights_key from; /* the peer of that session, which may have ended */
  uint64_t backlog_of;    /* session in whose backlog it counts; 0: none */
  uint64_t backlog_bytes; /* ... with so many bytes */
  bool from_former_home;  /* see struct rights_action */
  bool credit;            /* the source waits for a credit */
  bool credited;          /* it counts in `credited` of that backlog's session */
  uint64_t answer_bytes;  /* to reserve before it is delivered */
  uint64_t charged_bytes; /* to the session ASKED_BY */
  uint64_t asked_by;      /* session whose peer waits for this answer; 0: it is no answer */
  /* While the receive right arrives: deliver it after the messages of `out`.  */
  bool later;
  bool always;          /* it is being delivered with `always` */
  bool relay_once;      /* the right from `relay_proxy` is a send-once right */
  uint32_t relay_proxy; /* the proxy from which a right was made for the delivery; 0: none */
  struct dr_entry by_ticket;
  uint64_t ticket;
  struct port *dest; /* the destination of a marker, or during delivery; NULL for a root */
  /* For a marker: the seal and the token of the node that sent it first, and the number by which
     its last sender knows it.  That sender gets the answer.  When we have passed it on, `hop` is
     our own number for it.  */
  uint64_t marker_seal, marker_token, marker_hop;
  struct dr_entry by_hop;
  uint64_t hop;
  struct import *route; /* the import that the marker was sent to; pinned */
};

/* Return NULL if there is no memory.  */
struct message *message_new (struct rights *r, uint32_t rights, uint32_t regions,
                             uint32_t receives);
struct message *marker_new (struct rights *r, uint64_t seal, uint64_t token, uint64_t hop);
/* Returns the size of M itself.  Its contents have BYTES.  */
uint64_t message_cost (const struct message *m, uint64_t bytes);
/* Returns the bytes that M counts in windows.  That is the most that it can count in a backlog.  */
uint64_t message_weight (const struct message *m);
/* Returns the right in SLOT: the reply port, the rights of the body, and for each receive right its
   no-senders and port-destroyed requests.  */
struct wire_right *message_slot (struct message *m, uint32_t slot);
/* Names PORT in the empty SLOT.  PORT may be NULL.  */
void message_set (struct message *m, uint32_t slot, struct port *port);
/* Counts M in the backlog of S, until message_backlog_leave or message_free.  M can be all that
   keeps the records of the ports in its slots, so they count too.  The number of messages limits
   reply ports.  The descriptors of the other slots take DESCRIPTOR_BYTES in M's frame, and count as
   well.  The sum is at most message_weight, by which the sender keeps its window.  */
void message_backlog_enter (const struct rights *r, struct session *s, struct message *m,
                            uint64_t descriptor_bytes);
/* The same for a marker that came to the port of E.  */
void marker_backlog_enter (const struct rights *r, struct export *e, struct message *m);
void message_backlog_leave (struct rights *r, struct message *m);
/* Frees the buffers of M, which still counts in its backlog.  */
void message_drop_contents (struct message *m);
/* Frees the message and its buffers.  Its slots must have been released.  */
void message_free (struct rights *r, struct message *m);
/* Has the message and its rights destroyed at the end of the event.  */
void message_doom (struct rights *r, struct message *m);

#endif
