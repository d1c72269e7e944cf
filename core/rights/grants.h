/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The home node's part in a hand-off.  It keeps a grant, or a pending claim if the claim came
   first.  Both end with the granter's session.  */
#ifndef DR_RIGHTS_GRANTS_H
#define DR_RIGHTS_GRANTS_H

#include "core/rights/emit.h"
#include "core/rights/session.h"

/* A peer's permission for another node to claim one of our handles.  */
struct grant
{
  struct list node;
  struct dr_entry by_id;
  uint64_t granter; /* session */
  uint64_t handoff, handle;
  struct rights_key to;
};
/* A claim that came before its grant.  */
struct pending
{
  struct list node;
  struct dr_entry by_id;
  struct work work;
  struct rights_key granter_key;
  uint64_t granter, claimant; /* sessions */
  uint64_t handoff;
  struct tally *tally;
};
enum { PENDING_FAIL = 1 };

/* Acts on GRANT, UNGRANT, CLAIM and UNCLAIM.  */
enum dr_status grants_frame (struct rights *r, struct session *s, const struct frame *f);
/* Tells the claimant that its claim has failed, and frees P.  */
enum emitted pending_emit (struct rights *r, struct pending *p, struct rights_action *a);
void grants_session_down (struct rights *r, struct session *s);

#endif
