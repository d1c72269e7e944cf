/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A pager whose store is in memory. It can fail and be slow.  */
#ifndef STORE_H
#define STORE_H

#include <pthread.h>
#include <stdbool.h>
#include <hurd/pager.h>
#include <hurd/pager_extra.h>

enum { STORE_PAGES = 256 };

struct user_pager_info
{
  pthread_mutex_t lock;
  unsigned pages; /* size of the object */
  char *data;
  error_t read_error[STORE_PAGES], write_error[STORE_PAGES], unlock_error[STORE_PAGES];
  bool locked[STORE_PAGES]; /* pages that are supplied write-locked */
  bool untouched;           /* all pages are supplied as zeroes that have no memory yet */
  bool unreadable;          /* all pages are supplied in memory that no message can carry */
  unsigned reads[STORE_PAGES], writes[STORE_PAGES], unlocks[STORE_PAGES];
  unsigned evicted[STORE_PAGES];
  unsigned reads_behind_end, dropweaks, read_delay_ms, write_delay_ms;
  struct pager *flushed; /* a pager to flush, with waiting, before this one is cleared; or NULL */
  volatile bool cleared;
  volatile bool
      extent_waits; /* pager_report_extent waits while this is set; it clears it after 5 s */
  volatile bool extent_waited; /* it has begun to wait */
};

/* Makes a store of PAGES pages. Each byte of page N is 'a' + N % 26.  */
void store_init (struct user_pager_info *store, unsigned pages);
void store_done (struct user_pager_info *store);

#endif
