/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Exports: ports of ours that peers hold.  Each time that this node names a port to a peer, the
   peer gets one reference.  So a name that is still under way keeps the count above zero.  */
#ifndef DR_RIGHTS_EXPORTS_H
#define DR_RIGHTS_EXPORTS_H

#include "core/rights/port.h"
#include "core/rights/session.h"

/* One of our handles that a peer holds.  */
struct export
{
  struct list in_port, in_session, in_owing;
  struct work work;
  struct port *port;
  struct session *session;
  uint64_t count;   /* references: how often the port was named to the peer, less its releases */
  uint32_t waiting; /* the peer's messages in the port's queue `in` */
  uint32_t markers; /* the peer's markers at the port that are not answered */
  uint32_t owed_messages;
  uint64_t owed_bytes;
  struct list deferred;   /* struct deferred: frames that wait for a third node's answer */
  uint32_t claims;        /* open claims for which the first of these frames waits */
  uint32_t spares_wanted; /* about so many spares (spares.h) the peer awaits an answer */
  bool takes_spares;      /* the answer is the spares themselves, not an offer */
  bool told_dead;
  bool gave_port; /* the receive right has come from this peer */
  bool homed;     /* the peer has said in a message that it is a former home node */
  bool giving;    /* the right that arrives now is from this peer */
  /* The peer held the port before the receive right began to arrive.  Its messages may wait in
     `out`: it has used us as its relay, or the port was here before.  See also comes_later.  */
  bool old_holder;
  uint8_t moved; /* enum moved */
  uint8_t hops;  /* for a HOPS that the peer has yet to get; 0: there is none */
};
enum {
  EXPORT_DEAD = 1,
  EXPORT_FORGET = 2,
  EXPORT_MOVED = 4,
  EXPORT_DEFERRED = 8,
  EXPORT_HOPS = 16
};
enum moved {
  MOVED_NOT,  /* the peer was not told the new home node */
  MOVED_TOLD, /* the peer was told, and has not answered */
  MOVED_RELAY /* the peer cannot reach the new home node; we are its relay */
};

struct deferred
{
  struct list node; /* in export.deferred */
  struct dr_buf *frame;
  bool counted; /* in the peer's backlog */
};

/* Returns the peer's export of the port, or NULL.  */
struct export *export_find (const struct port *port, const struct session *s);
/* Returns whether the peer may hold one more port.  Spares have room beyond that limit, because a
   remnant that waits for them cannot go back (spares.h).  */
bool exports_have_room (const struct rights *r, const struct session *s, bool for_spare);
/* Finds or makes the peer's export of the port.  A new one counts nothing yet, and is freed at the
   end of the event if that stays so.  DR_LIMIT: the peer holds too many ports.  */
enum dr_status export_ensure (struct rights *r, struct port *port, struct session *s,
                              struct export **e);
void export_free (struct rights *r, struct export *e);
/* Frees an export without references.  That may make room for another port that waits to be named
   to the peer.  */
void export_end (struct rights *r, struct export *e);
/* Takes back COUNT references.  It may free the export.  */
void export_returned (struct rights *r, struct export *e, uint64_t count);
/* Returns whether earlier messages of the peer may wait in `out`, while the receive right arrives.
   Its new messages and markers must then go behind these.  */
bool export_comes_later (const struct export *e);
/* The arrival of PORT's receive right is over.  */
void exports_end_arrival (struct port *port);
/* Owes the peer room for one more message, of BYTES bytes.  */
void export_owe_credit (struct rights *r, struct export *e, uint64_t bytes);
/* Returns whether the peer has used half of its window for the port, and may soon wait.  */
bool export_credit_is_urgent (const struct rights *r, const struct export *e);

/* Keeps a frame of the peer until a third node has answered, with a reference of its own.  Returns
   DR_NO_MEMORY if it cannot.  */
enum dr_status export_defer_frame (struct rights *r, struct export *e, struct dr_buf *frame);
/* Wakes all frames that wait at PORT, so that they are decoded again.  */
void exports_wake_deferred (struct rights *r, const struct port *port);
/* Puts H into the backlog of S, or takes it out.  */
void deferred_count (struct rights *r, struct session *s, struct deferred *h, bool counted);
/* Frees a frame that waits no more.  */
void deferred_free (struct rights *r, struct session *s, struct deferred *h);

#endif
