/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Knows which machines may answer for which files, on the side of the file server.

   A holder is a cache on another machine (core/cache/answers.h).  The server promises a holder to
   tell it before a node changes.  A node is a file or a directory with its names.  Until then the
   holder answers for that node itself.

     holder                        server
       question             ---->
                            <----  answer, with promises on the nodes that it depends on
                                   somebody wants to change one of them: promises_change
                            <----  PROMISES_RECALL
       forgets its answers
       "returned"           ---->  promises_change allows the change, and it is made

   A holder that does not return a promise is lost: promises_change then allows the change without
   it.  To make that safe, a holder answers only for `lease_us` after its last question that the
   server answered with a stamp.  A holder that is silent for `answer_us` gets no stamp any more.
   So a change waits for answer_us + lease_us and an eighth of that at most, however many holders
   are silent.

   A machine can have several holders.  When one of them is lost, the others get no more stamps, and
   are lost, too, when their time is over.  The machine gets no new holder for pause_us.  That time
   doubles whenever the machine is lost again soon after it.  A holder that returns a promise only
   after it became silent is lost, too.  So a machine that never returns its promises, or always
   late, cannot delay one change after another.

   A holder does not tell when it drops an answer.  So near promises_max, each new promise recalls
   the oldest one, unless a few recalls to its holder are open.  At promises_max, none is granted.

   A loan is a promise that no other holder shares (core/cache/loan.h).  Its holder may have bytes
   that the file lacks.  So the server also recalls it before somebody only looks at the node.

   A slow line can delay these bytes beyond the lease.  So a holder is lost only when its loans are
   back, or have been recalled for as long as a change may wait for a silent holder.  If it has
   answered a recall meanwhile, that time is loan_us.  Its other promises end with the lease.

   The engine has no clock and does no I/O.  Call promises_next until it returns false after
   every other call.  Nothing here is thread-safe.  Times are microseconds of one monotonic
   clock.  Nodes are numbers that the server never uses again.  */
#ifndef DR_PROMISES_H
#define DR_PROMISES_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/alloc.h"

#define PROMISES_NEVER UINT64_MAX
#define PROMISES_UNKNOWN UINT64_MAX /* a stamp: there is no such holder, or it was lost */

struct promises_config
{
  uint32_t holders_max;
  uint32_t machine_holders_max; /* of one machine */
  uint32_t promises_max;        /* of all holders together; one needs some 80 bytes */
  uint64_t lease_us;
  uint64_t answer_us;
  uint64_t calm_us;  /* a node is not promised for so long after a change that needed a recall */
  uint64_t again_us; /* a change that waits is tried again within this time */
  uint64_t pause_us; /* a machine that was lost gets no holder for so long, at first */
  uint64_t loan_us;  /* a holder that answers recalls has so long to give its loans back */
};

enum promises_action_kind {
  PROMISES_RECALL = 1, /* tell `holder` to forget what it knows of `node`; pass `stamp` on */
  PROMISES_LOST        /* `holder` of `machine` is lost; its number is never used again */
};

struct promises_action
{
  enum promises_action_kind kind;
  uint64_t holder, node, stamp, machine;
};

struct promises;

/* A new engine; NULL: no memory.  CONFIG is copied.  */
struct promises *promises_new (const struct promises_config *config, const struct dr_alloc *alloc);
/* PROMISES may be NULL.  */
void promises_free (struct promises *promises);
/* Changes promises_max.  Promises beyond it stand until new grants make room.  */
void promises_set_max (struct promises *promises, uint32_t promises_max);

/* Returns the number of a new holder on MACHINE.  0: there are too many, or the machine was lost a
   short time ago.  */
uint64_t promises_admit (struct promises *promises, uint64_t now, uint64_t machine);
/* HOLDER has said that it answers no more.  If that comes late, its machine counts as lost.
   Unknown numbers are ignored.  */
void promises_leave (struct promises *promises, uint64_t now, uint64_t holder);
/* Recalls cannot reach HOLDER any more.  It may not know that, so its promises stand until its
   lease ends.  Then it is lost.  Its machine gets a pause only if a change has waited answer_us.
   Unknown numbers are ignored.  */
void promises_unreachable (struct promises *promises, uint64_t holder);

/* Promises HOLDER the COUNT nodes on which an answer depends.  Call it when the answer has been
   computed, and before anything can change.  Returns a stamp that the holder must get with the
   answer.  *GRANTED tells whether the nodes are promised.  They are not if one of them is being
   changed or was recalled lately, or if there is no room.  0: the holder gets no promises now.
   PROMISES_UNKNOWN: see there.  */
uint64_t promises_grant (struct promises *promises, uint64_t now, uint64_t holder,
                         const uint64_t *nodes, uint32_t count, bool *granted);

/* Somebody wants to change NODE.  True: nobody has a promise, and the change may be made before the
   next call of promises_grant.  False: call this again after promises_returned, promises_leave or
   promises_tick.  */
bool promises_change (struct promises *promises, uint64_t now, uint64_t node);
/* Gives no new promise on NODE for calm_us.  A change of several nodes calls this for those that
   it has freed, while it waits long for another.  */
void promises_withhold (struct promises *promises, uint64_t now, uint64_t node);
/* Tells whether somebody has a promise on NODE.  */
bool promises_held (const struct promises *promises, uint64_t node);

/* HOLDER has forgotten what it knew of NODE up to STAMP, which comes from the recall.  A holder
   that is about to change the node can do so without a recall, and name the last stamp with
   which the node was promised.  */
void promises_returned (struct promises *promises, uint64_t holder, uint64_t node, uint64_t stamp);

/* Lends NODE to HOLDER.  Returns the stamp of the loan.  0: somebody has a promise on NODE, or
   promises_grant would not promise it.  */
uint64_t promises_lend (struct promises *promises, uint64_t now, uint64_t holder, uint64_t node);
/* Tells whether NODE is lent.  Then call promises_change before anybody looks at it.  */
bool promises_lent (const struct promises *promises, uint64_t node);
/* Ends the loan STAMP, because its bytes have come; promises_returned does not.  False: HOLDER has
   no such loan, or was lost.  */
bool promises_loan_back (struct promises *promises, uint64_t holder, uint64_t node, uint64_t stamp);

/* The PROMISES_RECALL in ACTION could not be sent.  The next promises_change or promises_tick
   repeats it, and so does the holder's next promises_returned.  */
void promises_unsent (struct promises *promises, const struct promises_action *action);

void promises_tick (struct promises *promises, uint64_t now);
/* When to call promises_tick at the latest; PROMISES_NEVER, or a time that may have passed.  */
uint64_t promises_deadline (const struct promises *promises);
/* Takes the next action.  False: there is none.  */
bool promises_next (struct promises *promises, struct promises_action *action);

struct promises_counts
{
  uint32_t holders, promises;
  uint64_t recalls, lost; /* since the start */
};
void promises_count (const struct promises *promises, struct promises_counts *counts);

#endif
