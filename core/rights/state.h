/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The state of an engine: its lists and tables, its list of work, and the memory of its records.

   core/rights has three levels.  A file includes headers of its own level and of lower ones, never
   in a circle:
     - records keep what this node knows: ports, imports, exports, messages and the like.  They
       neither read a frame nor state an action;
     - protocols read frames, and write the frames and actions that the records need;
     - the engine offers the functions of rights.h, and decides which protocol is next.

   The engine never stores an action.  Each record says by bits which actions it needs, and stands
   in the list of work.  rights_next lets the first record of that list state one action, and the
   protocol checks at that moment that the reason still holds.  So an event needs no memory to
   announce its actions, and a lack of memory delays actions but never loses or reorders them.  */
#ifndef DR_RIGHTS_STATE_H
#define DR_RIGHTS_STATE_H

#include "core/rights/frames.h"
#include "core/rights/rights.h"
#include "core/base/list.h"
#include "core/base/table.h"

#define RETRY_US UINT64_C (10000) /* delay of the next try after a lack of memory */
/* The most messages that an importer may have under way to one of our ports.  Every peer would
   treat a larger configured window as a fault.  */
#define WINDOW_MESSAGES_MAX 1024u
#define CONNECTING_LISTS 64u

enum work_kind {
  WORK_PORT,
  WORK_EXPORT,
  WORK_IMPORT,
  WORK_CLAIM,
  WORK_HANDOFF,
  WORK_PENDING,
  WORK_SESSION,
  WORK_NOTE,
  WORK_ROOT
};
struct work
{
  struct list node;
  uint8_t kind;
  uint32_t bits; /* actions that the record needs; the lowest bit comes first */
};

struct rights
{
  struct rights_config config;
  struct dr_alloc alloc;
  uint64_t now, retry_at;
  uint64_t last_session, last_handle, last_ticket, last_id;
  uint64_t last_search; /* for a message that may be delivered */
  uint32_t last_proxy;

  struct list sessions, ports, handoffs, claims, grants, pendings, notes, roots;
  struct list timed;   /* claims with a deadline, the next one first */
  struct list delayed; /* ports that may not become remnants yet, the next one first */
  struct list hopping; /* ports that wait to pass HOPS on to their contents, */
  uint64_t hopping_at; /* and the time of the next step */
  struct list connecting[CONNECTING_LISTS]; /* claims that wait for a session, by their home node */
  struct list work, touched, doomed, blocked, waiting;
  bool sessionless_rest; /* rights_rest holds for the messages of ended sessions, and our own */
  struct dr_table session_ids, identities, names, proxies, handles, tokens, hops;
  struct dr_table import_handles, tickets, handoff_ids, claim_ids, grant_ids;
  struct dr_table pending_ids, taken_ids, quotas;

  struct dr_slice *slices; /* of the last SEND */
  size_t slices_capacity;
  uint64_t imports_count, exports_count, messages_count, message_bytes;
  uint64_t takens_count, leaving_bytes;
};

/* Adds BITS to the actions that WORK's record needs, and puts it in the list of work.  */
void work_add (struct rights *r, struct work *work, uint32_t bits);
/* Takes WORK out of the list, with all its bits.  */
void work_end (struct work *work);

/* Returns BYTES of zeroed memory, or NULL.  record_free gives them back.  */
void *record_new (struct rights *r, size_t bytes);
void record_free (struct rights *r, void *p, size_t bytes);
#define NEW(r, type) ((type *)record_new ((r), sizeof (type)))
#define FREE(r, p) record_free ((r), (p), sizeof *(p))

/* Returns the hash of numbers that a peer chose.  The peer cannot predict it, so it cannot make a
   table slow by numbers with equal hashes.  */
uint64_t foreign_hash (const struct rights *r, uint64_t a, uint64_t b);
/* The same for a node's key.  The result is never 0.  */
uint64_t key_hash (const struct rights *r, const struct rights_key *key);

bool key_equal (const struct rights_key *a, const struct rights_key *b);
bool identity_equal (const struct identity *a, const struct identity *b);
/* Returns whether IDENTITY claims to be the port that NODE has made, or relays, as HANDLE.  */
bool identity_is_of (const struct identity *identity, const struct rights_key *node,
                     uint64_t handle);

#endif
