/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The records of a hand-off.  Node B holds a port of node A and passes the right to node C.  B
   keeps a handoff, and C a claim. handoff.c acts on both, and grants.c has A's part.  */
#ifndef DR_RIGHTS_CLAIMS_H
#define DR_RIGHTS_CLAIMS_H

#include "core/rights/imports.h"

/* A right to another node's port that we passed on to a peer.  Our import stays pinned until the
   peer has an import of its own.  */
struct handoff
{
  struct list node;
  struct dr_entry by_id;
  struct work work;
  uint64_t id;
  uint64_t to;            /* session of that peer */
  struct import *import;  /* NULL: the port died meanwhile */
  uint64_t export_handle; /* the port's handle, if a MOVED made the hand-off; else 0 */
  bool granted;           /* GRANT was sent */
};
enum { HANDOFF_GRANT = 1, HANDOFF_END = 2 };

enum claim_state { CLAIM_CONNECTING, CLAIM_SENT, CLAIM_RELAYING, CLAIM_ENDED };
/* Our request to a third node for a reference to its port.  A peer passed on a right to that port,
   or said that a port has moved there.  We believe only the third node's answer.  */
struct claim
{
  struct list node, in_port, timed, connecting;
  struct dr_entry by_id;
  struct work work;
  struct rights_key granter;
  uint64_t granter_session; /* 0: the session has ended */
  uint64_t handoff;
  struct location at;
  uint64_t home_session;
  struct port *port;     /* the port that has moved; NULL: nobody waits for it */
  uint64_t waiting;      /* our handle to which the message with the right was sent; 0: none */
  struct import *import; /* the answer, pinned; NULL: the port is dead */
  uint64_t own_handle;   /* the answer is a relay's name for this handle of ours; 0: it is not */
  uint8_t state;
  bool fresh; /* made by the frame that is being decoded */
  bool named; /* by that frame, which may name it only once */
  bool moved; /* it changes the route of a port, and brings no new right */
  bool succeeded;
  bool in_quota;  /* false: the import that it made counts instead */
  bool withdrawn; /* the home node has not answered in time, and gets UNCLAIM */
  bool overdue;   /* it has not answered UNCLAIM in time either */
  uint64_t deadline;
};
enum { CLAIM_CONNECT = 1, CLAIM_CLAIM = 2, CLAIM_RELAY = 4, CLAIM_DONE = 8, CLAIM_UNCLAIM = 16 };

/* Makes a hand-off of I to the peer TO, and pins I.  Its GRANT is sent soon, because the claim
   waits for it.  Returns NULL if there is no memory.  */
struct handoff *handoff_new (struct rights *r, struct session *to, struct import *i);
void handoff_free (struct rights *r, struct handoff *h);
/* Frees a hand-off that was just made.  It wakes no blocked port, because the peer has no more room
   than before.  Two such ports would wake each other for ever.  */
void handoff_undo (struct rights *r, struct handoff *h);
/* Returns the hand-off ID to the peer TO, or NULL.  */
struct handoff *handoff_find (const struct rights *r, uint64_t id, const struct session *to);

/* Makes a claim that is not under way yet.  Returns NULL if there is no memory.  */
struct claim *claim_new (struct rights *r, struct session *granter, uint64_t handoff,
                         const struct location *at);
/* Returns the quota in which C counts.  C must be `in_quota`.  */
struct quota *claim_quota (const struct rights *r, const struct claim *c);
void claim_free (struct rights *r, struct claim *c);
/* Returns the claim of a hand-off by GRANTER, whose session has not ended, or NULL.  */
struct claim *claim_find (const struct rights *r, const struct rights_key *granter,
                          uint64_t handoff);
/* Returns the claim that S may answer, or NULL.  HOME: S answers as the home node, not as the
   granter.  */
struct claim *claim_answered (const struct rights *r, const struct session *s,
                              const struct rights_key *granter, uint64_t handoff, bool home);
/* Returns the list for claims that wait for a session with HOME.  It has those of a few other nodes
   too.  A peer can name any number of nodes, so one list for all would take quadratic time.  */
struct list *claims_connecting (struct rights *r, const struct rights_key *home);
/* Sets the state, and keeps the lists of claims_connecting true.  */
void claim_set_state (struct rights *r, struct claim *c, enum claim_state state);
/* Gives back the answer, if there is one.  */
void claim_unpin (struct rights *r, struct claim *c);
/* Releases the claim from the message that waited for it.  */
void claim_take (struct rights *r, struct claim *c);

/* Has the claim look for a new route to PORT.  NULL: it ends, or the port is dead.  */
void claim_set_port (struct claim *c, struct port *port);
/* No claim looks for a route to PORT any more.  Late answers are given back.  */
void claims_leave_port (struct port *port);
/* Sets the time at which the claim has waited long enough:  RIGHTS_NEVER, or later than all
   deadlines set before.  */
void claim_set_deadline (struct rights *r, struct claim *c, uint64_t at);

/* Takes the imports from S, which has ended, out of the hand-offs and claims that pinned them.  */
void claims_lose_session (struct rights *r, const struct session *s);

#endif
