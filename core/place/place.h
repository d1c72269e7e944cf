/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Decides on which node of a cluster each program runs.

   A node grants slots.  A program that runs under this engine has one slot, on some node.  No
   load figures travel: stale ones would send every program to the same idle node.  Instead a
   node whose jobs wait says so, a node with a free slot offers it to one of those that want
   one, and the slot belongs to the node that takes it.

     home                          another node
       WANT (2 jobs wait)  ------>
                           <------  OFFER (grant 7)
       TAKE (grant 7)      ------>  the program runs in that slot
                                    place_slot_free (grant 7), when the program has ended

   A home node first uses its own free slots.  Then it asks two nodes for each waiting job, and
   all nodes if no slot was offered after `ask_all_us`.  The first offer wins; later ones are
   declined.

   A build starts its next job just after one has ended.  So if nobody wants a slot that a peer's
   program has left, the node offers it to that peer unasked, as a SPARE.  The peer keeps this offer
   for `spare_us`, and its next job needs no round trip.  The node takes a spare back as soon as
   another job needs the slot.

   A node is slow while other work has its processor.  The caller lets a thread that goes just
   before the slots call place_pulse again and again.  The engine notices when the pulses are late.
   A slow node grants no slots, not even to its own jobs.

   One `struct place` is one node.  It does no I/O and has no clock: events and the time go in by
   the functions below, and actions come out of place_next.  Call place_next until it returns
   false after every other call.  All memory is allocated by place_new; no later call can fail
   for want of memory.  Nothing here is thread-safe.

   Messages to one peer must arrive in order within a session.  Peers are numbers below
   `peers_max` that the caller chooses.  All times are microseconds of one monotonic clock.  */
#ifndef DR_PLACE_H
#define DR_PLACE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/base/alloc.h"
#include "core/base/status.h"

#define PLACE_HERE UINT32_MAX /* this node, in place of a peer */
#define PLACE_NEVER UINT64_MAX
#define PLACE_SPARES_MAX 16u /* that a node keeps; it declines further ones */
/* After so many spares a peer must again be the first to answer a WANT.  So a peer that refuses or
   delays its jobs cannot attract all of them.  */
#define PLACE_SPARES_IN_A_ROW 8u

struct place_config
{
  uint32_t slots; /* programs that may run here at once */
  uint32_t peers_max;
  uint32_t jobs_max;   /* jobs of this home node that wait or run at the same time */
  uint64_t ask_all_us; /* after so long all nodes learn that a job waits: one round trip */
  uint64_t offer_us;   /* an offer without an answer is taken back after this time */
  uint64_t spare_us;   /* a spare that no job has taken is declined after this time */
  uint64_t late_us;    /* a longer time between two pulses makes this node slow */
  uint64_t seed;       /* for the choice of nodes; it must differ between nodes */
};

enum place_kind {
  PLACE_WANT = 1, /* WANT of my jobs wait for a slot; 0: none any more */
  PLACE_OFFER,    /* slot GRANT is reserved for you */
  PLACE_TAKE,     /* a program of mine uses GRANT; WANT more jobs wait */
  PLACE_DECLINE,  /* I do not need GRANT; WANT jobs wait */
  PLACE_GONE,     /* GRANT was taken back before your answer arrived */
  PLACE_SPARE,    /* slot GRANT is yours, unless another job needs it before your TAKE arrives */
};

struct place_message
{
  uint8_t kind; /* enum place_kind */
  uint32_t want;
  uint64_t grant;
};

static inline bool
place_is_offer (const struct place_message *message)
{
  return message->kind == PLACE_OFFER || message->kind == PLACE_SPARE;
}

#define PLACE_MESSAGE_BYTES 16u
void place_encode (const struct place_message *message, uint8_t bytes[PLACE_MESSAGE_BYTES]);
/* Encode and decode a message.  False: the bytes are no message.  */
bool place_decode (const uint8_t bytes[PLACE_MESSAGE_BYTES], struct place_message *message);

enum place_action_kind {
  PLACE_SEND = 1, /* send `message` to `peer` */
  /* Start `job` in slot `grant` of `peer`, or of this node (PLACE_HERE).  If the peer refuses the
     program because the grant is gone, the job still waits here and is started again.  */
  PLACE_START,
  PLACE_LOST, /* the node that ran `job` is gone; the engine has forgotten the job */
  PLACE_END,  /* the home node of the program in slot `grant` is gone: end the program */
};

struct place_action
{
  enum place_action_kind kind;
  uint32_t peer;
  uint64_t job, grant;
  struct place_message message;
};

struct place;

/* Creates an engine, which needs a pulse before it grants slots.  CONFIG is copied.  The caller
   frees the engine with place_free.  NULL: no memory.  */
struct place *place_new (const struct place_config *config, const struct dr_alloc *alloc);
/* Frees the engine.  PLACE may be NULL.  */
void place_free (struct place *place);

/* --- This node's jobs --- */

/* Asks for a slot for JOB, a number that no other job of the caller has.  DR_LIMIT: jobs_max jobs
   wait or run, and nothing has changed.  */
enum dr_status place_job (struct place *place, uint64_t now, uint64_t job);
/* Tells that JOB has ended, or needs no slot any more.  Unknown jobs are ignored.  */
void place_job_ended (struct place *place, uint64_t now, uint64_t job);
/* Returns whether the engine keeps slot GRANT of PEER as a spare, so that a job may start
   there.  */
bool place_keeps (const struct place *place, uint32_t peer, uint64_t grant);

/* --- This node's slots --- */

/* Returns whether a program of PEER may start in slot GRANT.  PEER PLACE_HERE: of this node.  If
   not, the caller must refuse the program.  */
bool place_may_start (const struct place *place, uint32_t peer, uint64_t grant);
/* Returns whether GRANT is the number of a slot that is offered or taken.  */
bool place_has (const struct place *place, uint64_t grant);
/* Tells that the program in slot GRANT has ended.  */
void place_slot_free (struct place *place, uint64_t now, uint64_t grant);
/* Tells that a program in a slot could have used the processor just now.  After a late pulse the
   node stays slow until two pulses have come in time.  */
void place_pulse (struct place *place, uint64_t now);

/* --- Peers --- */

/* Tells that a session with PEER has begun.  The peer may use at most SLOTS_MAX slots here; 0:
   none.  */
void place_peer_up (struct place *place, uint64_t now, uint32_t peer, uint32_t slots_max);
/* Tells whether our jobs can start on PEER, as they can after place_peer_up.  If not, the engine
   declines its offers; PEER may still use our slots.  Returns whether anything has changed.  */
bool place_peer_usable (struct place *place, uint64_t now, uint32_t peer, bool usable);
/* Tells that the session with PEER has ended.  Our jobs there are lost, and PEER's programs here
   end.  */
void place_peer_down (struct place *place, uint64_t now, uint32_t peer);
/* Handles a message from PEER.  DR_PEER_FAULT: it makes no sense, and nothing has changed; end the
   session.  */
enum dr_status place_message (struct place *place, uint64_t now, uint32_t peer,
                              const struct place_message *message);

/* --- Time and actions --- */

void place_tick (struct place *place, uint64_t now);
/* Returns when to call place_tick at the latest.  The time may have passed.  PLACE_NEVER: no call
   is needed.  */
uint64_t place_deadline (const struct place *place);
/* Takes the next action.  False: there is none.  */
bool place_next (struct place *place, struct place_action *action);

struct place_counts
{
  uint32_t jobs_waiting, jobs_running;
  uint32_t slots, slots_offered, slots_busy;
  uint32_t slots_spare; /* of the offered slots, those that any job can still have */
  bool slow;
};
void place_count (const struct place *place, uint64_t now, struct place_counts *counts);

#endif
