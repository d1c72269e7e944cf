/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Rights in messages between nodes.  A peer's descriptor becomes a port of this node, and a port
   becomes a descriptor for a peer.  */
#ifndef DR_RIGHTS_DESCRIPTORS_H
#define DR_RIGHTS_DESCRIPTORS_H

#include "core/rights/claims.h"
#include "core/rights/exports.h"
#include "core/rights/imports.h"
#include "core/rights/message.h"
#include "core/rights/note.h"

/* The meaning of one descriptor on this node.  desc_resolve makes records without counts,
   resolved_commit counts.  */
struct resolved
{
  struct port *port;     /* NULL: the right is NULL or DEAD */
  struct import *import; /* MINE, RECEIVE: the import that counts the reference */
  struct claim *claim;   /* OTHER: the claim, which was answered */
  struct note *note;     /* RECEIVE: the ACCEPT frame */
  struct export *export; /* RECEIVE: the sender's references */
  bool dead;
};
/* Finds or makes the port that S calls HANDLE.  DR_PEER_FAULT: HANDLE and IDENTITY contradict what
   is known.  */
enum dr_status desc_resolve_name (struct rights *r, struct session *s, uint64_t handle,
                                  const struct identity *identity, bool once, struct resolved *out);
enum dr_status desc_resolve (struct rights *r, struct session *s, const struct desc *d,
                             struct resolved *out);
/* Returns the identity by which this node knows the port of the receive right D.  */
struct identity desc_receive_identity (const struct rights *r, const struct desc *d);
/* Forgets what was resolved.  */
void resolved_undo (struct rights *r, struct resolved *v);
void resolved_commit (struct rights *r, struct session *s, const struct desc *d,
                      struct resolved *v);
/* The opposite direction: the name of a slot's port for S. offer_ensure makes records, offer_commit
   writes the descriptor and counts.  */
struct offer
{
  struct export *export;
  struct handoff *handoff;
  struct import *pin;
};
/* DR_AGAIN: the port has no route yet, so it has no name for others.  DR_LIMIT: the peer holds too
   many ports.  RELAYS: we become the relay for a third node's port, instead of handing it off.  */
enum dr_status offer_ensure (struct rights *r, struct session *s, struct message *m, uint32_t slot,
                             bool relays, struct offer *out);
void offer_undo (struct rights *r, struct offer *o);
void offer_commit (struct rights *r, struct session *s, struct message *m, uint32_t slot,
                   struct offer *o, struct desc *d);

#endif
