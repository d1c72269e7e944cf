/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Imports: ports of peers that this node holds.  */
#ifndef DR_RIGHTS_IMPORTS_H
#define DR_RIGHTS_IMPORTS_H

#include "core/rights/port.h"
#include "core/rights/quotas.h"
#include "core/rights/session.h"

/* One of a peer's handles that we hold.  Without a port it is a tombstone or an orphan.  A
   tombstone remembers that the peer said DEAD, until it says FORGET.  An orphan ends when its
   references are given back.  */
struct import
{
  struct list in_port, in_session;
  struct dr_entry by_handle;
  struct work work;
  struct port *port;
  struct session *session;
  struct import *twin;  /* another import of the same handle, or NULL; see import_accept */
  struct port *remnant; /* waits for the peer's spares (spares.h), and pins the import; or NULL */
  uint64_t handle;
  uint64_t count;      /* references: how often the port was named to us, less our releases */
  struct quota *quota; /* in which it counts, if a hand-off made it; else NULL */
  uint32_t pins;       /* hand-offs and returned rights that need it */
  uint32_t unacked;    /* messages sent, and not yet credited */
  uint64_t unacked_bytes;
  bool once, tombstone;
  bool is_spare;   /* it counts in the session's `spares` */
  uint8_t offer;   /* enum spares_offer */
  bool entrusted;  /* see rights_proxy_is_entrusted */
  bool relayed;    /* the peer is a relay, not the home node */
  bool twins_turn; /* the twin is the first to get the next credit */
};
enum { IMPORT_GIVE_BACK = 1 };
/* The peer's answer to our SPARES_QUERY.  */
enum spares_offer { OFFER_UNKNOWN, OFFER_AWAITED, OFFER_MADE, OFFER_REFUSED };

/* Rights of one message that returned to their home node.  The imports stay pinned until the peer
   has counted them.  */
struct taken
{
  struct list node; /* in session.takens */
  struct dr_entry by_id;
  uint64_t id, session;
  uint32_t count;
  struct import *imports[];
};

/* Returns any import of the port from S that has references, or NULL.  S finds its record by each
   of them.  */
struct import *import_of (const struct port *port, const struct session *s);
/* Returns the import that S calls HANDLE, or NULL.  */
struct import *import_find (const struct rights *r, const struct session *s, uint64_t handle);
/* Finds or makes the import of HANDLE.  With PORT NULL a new one is a tombstone or an orphan.  A
   new import has no reference yet: the caller adds one, or frees the import if it fails.  DR_LIMIT:
   the peer has named too many ports.  */
enum dr_status import_ensure (struct rights *r, struct session *s, uint64_t handle,
                              struct port *port, struct import **i);
/* Finds or makes the import of HANDLE that belongs to PORT.  An import whose port is dead moves to
   PORT.  With PORT NULL any import of HANDLE will do.  DR_PEER_FAULT: HANDLE is another live
   port.  */
enum dr_status import_for (struct rights *r, struct session *s, uint64_t handle, struct port *port,
                           struct import **i);
/* As import_for, for the HANDLE by which S accepts or gives the receive right of PORT.  If S was a
   relay, we know HANDLE as another live port already.  Both ports then keep an import, as twins.
   Each twin counts its own references, and import_find returns the newer one.  */
enum dr_status import_accept (struct rights *r, struct session *s, uint64_t handle,
                              struct port *port, struct import **i);
/* Removes the import from its port.  It stays in its session.  */
void import_detach (struct rights *r, struct import *i);
void import_free (struct rights *r, struct import *i);
/* Counts a message of BYTES that was sent to the port, and the peer's credits for messages.  */
void import_sent (struct import *i, uint64_t bytes);
void import_credited (struct import *i, uint32_t messages, uint64_t bytes);
/* Takes one pin off.  The last one may have the import's references given back.  */
void import_unpin (struct rights *r, struct import *i);
/* Begin and end the wait of REMNANT for the spares of the import's port.  It has a reference
   meanwhile.  The second function does nothing if no remnant waits.  */
void import_await_spares (struct import *i, struct port *remnant);
void import_await_no_spares (struct rights *r, struct import *i);
/* Counts a reference: the peer has named the port to us.  */
void import_named (struct rights *r, struct import *i);
/* Returns whether nothing needs the import's references any more.  */
bool import_releasable (const struct import *i);

/* Puts T, whose imports are pinned, into its session, and gives it a number.  */
void taken_add (struct rights *r, struct session *s, struct taken *t);
/* Returns the record ID of the session, or NULL.  */
struct taken *taken_find (const struct rights *r, const struct session *s, uint64_t id);
/* Frees T.  The caller unpins its imports first.  */
void taken_free (struct rights *r, struct taken *t);

#endif
