/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs small worlds of one file, its server and up to two caches, in every order of events.  */
#ifndef SIM_CACHE_EXPLORE_H
#define SIM_CACHE_EXPLORE_H

#include <stdbool.h>

/* Explores all worlds to their ends, and prints a line for each.  False: a promise of
   ARCHITECTURE.md was broken, and the events that led there were printed.  */
bool cache_explore (void);

#endif
