/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The record of a session.  All counts of rights belong to a session and end with it.  */
#ifndef DR_RIGHTS_SESSION_H
#define DR_RIGHTS_SESSION_H

#include "core/rights/state.h"

/* Messages to all ports of a node that are sent and not yet delivered.  A port counts
   SESSION_PORT_BYTES_MAX at most, so that one long message does not close the window for all
   others.  Together they are less than any node's budget for waiting messages.  So usual programs
   cannot end a session by messages that nobody receives.  */
#define SESSION_WINDOW_MESSAGES 32768
#define SESSION_WINDOW_BYTES (UINT64_C (32) << 20)
#define SESSION_PORT_BYTES_MAX (UINT64_C (16) << 20)
/* Markers that we passed on to a node, and that it has not answered.  They count among our waiting
   messages there.  Beyond this, each port has one at a time.  */
#define SESSION_WINDOW_MARKERS 16384
/* Markers that an honest peer has at one port beyond that window: its own, and one that it passed
   on.  A third node can keep them all waiting, so they are not in the peer's backlog.  */
#define SESSION_PORT_MARKERS 2
/* A waiting message that is neither request nor answer counts as this long.  Five more may wait in
   the kernel, which takes a page for each.  */
#define NOTICE_BYTES (6 * 4096u)

/* The bytes that are reserved for answers of similar length; see reservations.h.  */
struct reserve
{
  struct list unanswered, answered; /* reservations, the oldest first */
  uint64_t bytes;
  bool full; /* requests wait */
};
enum { RESERVE_SHORT, RESERVE_MEDIUM, RESERVE_LONG, RESERVES };

struct session
{
  struct list node; /* in rights.sessions */
  struct dr_entry by_id;
  struct work work;
  uint64_t id, number;
  struct rights_key key;
  struct rights_address address;
  enum rights_trust trust;
  bool blocked : 1, crowded : 1;
  bool owes_hops : 1;         /* a HOPS waits until the session is not blocked */
  bool rests : 1;             /* see rights_rest */
  bool confined : 1;          /* see rights_session_confine */
  bool at_fault : 1;          /* one of the frames in `deferred` was wrong; see struct rights_use */
  uint32_t long_messages;     /* in the backlog */
  uint64_t message_bytes_max; /* that the peer takes */
  struct list exports, imports, takens, owing;
  uint64_t credit_at; /* when to send credits to `owing` */
  uint32_t exports_count, imports_count, claims_count;
  uint32_t grants_count, pendings_count; /* the peer's grants, and its claims that wait for one */
  struct list tallies;                   /* of these claims, by granter; see grants.c */
  uint32_t overdue; /* our claims that the peer should have answered long ago */
  uint32_t passing; /* rights on their way to the peer, which it has not confirmed */
  uint32_t unacked; /* messages to all of the peer's ports that it has not credited */
  uint32_t markers; /* passed on to the peer, and not answered */
  uint32_t spares;  /* the peer's spares (spares.h) that our remnants have or await */
  uint64_t unacked_bytes;
  uint64_t answer_bytes; /* of answers to the peer that are not sent yet */
  struct reserve reserves[RESERVES];
  uint32_t backlog;       /* messages of the peer that wait here */
  uint32_t extra_markers; /* the peer's markers that wait here beside the backlog */
  uint64_t backlog_bytes;
  uint64_t credited, credited_bytes; /* the backlog's part that no window limits: moving queues */
  uint64_t long_bytes;               /* of its long messages; see WAITING_LONG_PART */
  uint64_t unready_in; /* the last search of a queue that met an unready message of the peer */
  uint32_t deferred;   /* frames of the peer that wait for a third node's answer */
  uint32_t roots;      /* the peer's unanswered requests for a root */
};
enum { SESSION_CREDIT = 1 };

/* Return NULL if there is no such session.  */
struct session *session_find (const struct rights *r, uint64_t id);
struct session *session_of_key (const struct rights *r, const struct rights_key *key);

/* Returns whether GRANTER may hand our ports off to CLAIMANT; see rights_session_trust.  */
bool session_may_hand_off (const struct session *granter, const struct session *claimant);
/* Returns the location that the peer of TO is told for a port of HOME's peer.  For a confined peer
   it is all zero, which no node can reach.  */
struct location session_location (const struct session *home, const struct session *to);

/* Returns whether the peer's budget allows another frame of BYTES to wait here.  */
bool session_has_room (const struct rights *r, const struct session *s, uint64_t bytes);
/* Returns whether a waiting message of BYTES may get its credit before it is delivered.  It may
   not if the backlog takes half of the budget, and its credited part would take a quarter.  */
bool session_may_credit (const struct rights *r, const struct session *s, uint64_t bytes);
/* Returns whether the peer has so many unconfirmed rights that more of them must wait.  */
bool session_passes_enough (const struct rights *r, const struct session *s);
/* COUNT more rights are on their way to the peer.  */
void session_pass (struct session *s, uint32_t count);
/* COUNT rights reached the peer of the session ID, or will not.  The session may have ended.  */
void session_passed (struct rights *r, uint64_t id, uint32_t count);

/* A message of the peer waits from now on, or no more.  */
void session_backlog_grow (const struct rights *r, struct session *s, uint64_t bytes);
void session_backlog_shrink (const struct rights *r, struct session *s, uint64_t bytes);

#endif
