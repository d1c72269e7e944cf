/* SPDX-License-Identifier: GPL-2.0-or-later */
/* This node's slots, and their offers to peers.  */
#ifndef DR_PLACE_SLOTS_H
#define DR_PLACE_SLOTS_H

#include "core/place/state.h"

/* Returns the slot of GRANT, or NULL.  */
struct slot *slot_find (const struct place *p, uint64_t grant);

/* Reserves a slot for PEER.  The caller has checked that one is free.  */
struct slot *slot_grant (struct place *p, uint32_t peer, enum slot_state state);

/* Frees SLOT.  The caller counts the end of its offer, if it has one.  */
void slot_release (struct place *p, struct slot *slot);

/* Records how many jobs of PEER wait, and how many offers to it are under way.  Each offer covers
   one job.  */
void slots_wanted (struct place *p, struct peer *peer, uint32_t wants, uint32_t offers);

/* Offers a free slot to peer NUMBER.  KIND is PLACE_OFFER or PLACE_SPARE.  */
void slot_offer (struct place *p, uint64_t now, uint32_t number, enum place_kind kind);

/* Returns whether SLOT is a spare for which no job of its peer waits.  */
bool slot_is_unwanted_spare (const struct place *p, const struct slot *slot);

/* Returns whether a slot is free.  Takes a spare back if there is no other.  */
bool slots_make_room (struct place *p);

/* Offers free slots to the peers that want some, in turn.  */
void slots_offer (struct place *p, uint64_t now);

/* Handles TAKE and DECLINE, a peer's answers to our offer.  */
enum dr_status slots_answered (struct place *p, uint32_t number, const struct place_message *m);

/* Takes back the offers to peer NUMBER, and has its programs ended.  */
void slots_peer_down (struct place *p, uint32_t number);

#endif
