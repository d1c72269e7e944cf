/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Deliberate faults, one at a time, by -DCACHE_CANARY=N: the simulator must catch each.  */
#ifndef DR_CACHE_CANARY_H
#define DR_CACHE_CANARY_H

#ifndef CACHE_CANARY
#define CACHE_CANARY 0
#endif
enum cache_canary {
  CANARY_NO_WAIT = 1,  /* a change does not wait for the holders: somebody sees an old state */
  CANARY_ONE_RECALL,   /* only one holder is told */
  CANARY_FOREVER,      /* a silent holder is waited for without end */
  CANARY_ANY_USER,     /* an answer is given to another user */
  CANARY_OVERTAKEN,    /* an answer that was overtaken by a recall is kept */
  CANARY_OLD_RETURN,   /* a late return ends a promise that was made after it */
  CANARY_LEASE,        /* a holder goes on answering when the server may have lost it */
  CANARY_NO_PAUSE,     /* a machine that was lost gets promises again at once */
  CANARY_REUSED,       /* an answer without a promise is kept although its node has changed */
  CANARY_SHARED_LOAN,  /* a file is lent although another cache has a promise */
  CANARY_EMPTY_RETURN, /* a loan ends before its bytes have come */
  CANARY_LATE_LOAN,    /* a cache gathers writes when the server may have lost it */
};
#define CANARY(which) (CACHE_CANARY == CANARY_##which)

#endif
