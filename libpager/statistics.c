/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "libpager/internal.h"

#include "mach/newcomer.h"

void
pager_get_statistics (struct pager *pager, struct pager_statistics *statistics)
{
  struct pages_counts counts;
  pthread_mutex_lock (&pager->lock);
  *statistics = pager->statistics;
  statistics->local_clients = client_census (pager, NEWCOMER_LOCAL).own_clients;
  statistics->lingering_writers = lingering_count (pager);
  pages_count (pager->pages, &counts);
  pthread_mutex_unlock (&pager->lock);
  statistics->lost_writers = counts.lost_writers;
  statistics->record_bytes = counts.bytes;
  statistics->faults += counts.faults;
}

uint64_t
pager_messages (const struct pager_statistics *s)
{
  return s->requests + s->unlocks + s->returns + s->locks_completed + s->supplies_completed
         + s->changes_completed + s->supplies + s->refusals + s->locks + s->changes;
}
