/* SPDX-License-Identifier: GPL-2.0-or-later */
/* This node's jobs, and the slots that peers offer for them.  */
#ifndef DR_PLACE_JOBS_H
#define DR_PLACE_JOBS_H

#include "core/place/state.h"

/* Returns the job ID, or NULL.  */
struct job *job_find (struct place *p, uint64_t id);

/* Counts one more waiting job.  */
void job_waits (struct place *p, uint64_t now);

/* Starts waiting jobs in this node's free slots.  */
void jobs_use_own_slots (struct place *p);

/* Tells nodes that jobs of ours wait: two nodes for each job, and all nodes after ask_all_us.  */
void jobs_ask (struct place *p, uint64_t now);

/* Gives the spares to waiting jobs, and declines those whose time is over.  */
void jobs_use_spares (struct place *p, uint64_t now);

/* Handles OFFER and SPARE.  */
enum dr_status jobs_offered (struct place *p, uint64_t now, uint32_t number,
                             const struct place_message *m);

/* Handles GONE: the peer took the slot back before our answer arrived.  A job that has taken it
   waits again, before all others.  */
enum dr_status jobs_grant_gone (struct place *p, uint64_t now, uint32_t number, uint64_t grant);

/* Forgets the spares of peer NUMBER, and reports the jobs there as lost.  */
void jobs_peer_down (struct place *p, uint32_t number);
/* Records whether jobs can start on a peer, and forgets its spares.  The peer takes these back by
   itself.  */
void jobs_peer_usable (struct place *p, uint32_t number, bool usable);

#endif
