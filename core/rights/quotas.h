/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A quota counts the ports of one home node that one granter has passed on to us: our claims, and
   the imports that they made.  It exists while it counts any, so it outlives the granter's
   sessions.  Each home node has its own, because a home node can keep its claims open.

   With this node as the home node, a quota counts the spares of the granter's ports (spares.h).
   With the granter as the home node, it counts the granter's receive rights that wait inside
   proxies (carriers.h).  */
#ifndef DR_RIGHTS_QUOTAS_H
#define DR_RIGHTS_QUOTAS_H

#include "core/rights/state.h"

struct quota
{
  struct dr_entry by_nodes; /* a peer cannot predict the hash, so it stands for the two keys */
  uint32_t count;
};

/* Returns NULL if nothing counts for the two nodes.  */
struct quota *quota_find (const struct rights *r, const struct rights_key *granter,
                          const struct rights_key *home);
/* Counts one more port for the two nodes.  Returns false if there is no memory.  */
bool quota_take (struct rights *r, const struct rights_key *granter, const struct rights_key *home);
/* Counts one port less.  The last one frees Q.  */
void quota_give_back (struct rights *r, struct quota *q);

#endif
