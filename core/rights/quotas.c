/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/rights/quotas.h"

/* Each quota has a claim, an import or a port.  That record and the quota are each in one table,
   which has at most two buckets for each entry.  */
_Static_assert (sizeof (struct quota) + 2 * 2 * sizeof (struct dr_entry *) <= RIGHTS_TABLE_BYTES,
                "a quota fits into the bound on memory for its claim, import or port");

static uint64_t
hash (const struct rights *r, const struct rights_key *granter, const struct rights_key *home)
{
  return foreign_hash (r, key_hash (r, granter), key_hash (r, home));
}

struct quota *
quota_find (const struct rights *r, const struct rights_key *granter, const struct rights_key *home)
{
  struct dr_entry *n = dr_table_find (&r->quotas, hash (r, granter, home));
  return n ? CONTAINER (n, struct quota, by_nodes) : NULL;
}

bool
quota_take (struct rights *r, const struct rights_key *granter, const struct rights_key *home)
{
  struct quota *q = quota_find (r, granter, home);
  if (!q)
    {
      q = NEW (r, struct quota);
      if (!q)
        return false;
      dr_table_add (&r->quotas, &r->alloc, &q->by_nodes, hash (r, granter, home));
    }
  q->count++;
  return true;
}

void
quota_give_back (struct rights *r, struct quota *q)
{
  if (--q->count)
    return;
  dr_table_remove (&r->quotas, &q->by_nodes);
  FREE (r, q);
}
