/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table in which promises.c keeps its promises.  It finds them by their node, and lists them by
   their age.  It knows nothing of time or of the states of holders.  */
#ifndef DR_CACHE_PROMISE_TABLE_H
#define DR_CACHE_PROMISE_TABLE_H

#include "core/base/alloc.h"

#include <stdbool.h>
#include <stdint.h>

/* The steps of a recall.  */
enum recall_state { RECALL_DUE, RECALL_SENT, RECALL_FAILED };

struct promise
{
  struct promise *next;          /* in the same chain */
  struct promise *older, *newer; /* in `standing` or `recalled` */
  uint64_t holder, node;
  uint64_t granted;     /* the stamp with which it was last granted */
  uint64_t stamp;       /* of the recall; 0: the promise stands */
  uint64_t recalled_us; /* when that was */
  enum recall_state state;
  bool is_loan;
};

struct promise_list
{
  struct promise *oldest, *newest;
};

struct promise_table
{
  struct dr_alloc alloc;
  struct promise **chains; /* by node */
  uint32_t chain_count;    /* a power of two */
  struct promise_list standing, recalled;
};

/* Makes TABLE an empty table for about PROMISES_MAX promises.  Returns false if there is no memory.
   The caller calls promise_table_finish in both cases.  */
bool promise_table_init (struct promise_table *table, uint32_t promises_max,
                         const struct dr_alloc *alloc);

/* Frees the memory of TABLE and all its promises.  */
void promise_table_finish (struct promise_table *table);

/* Fits TABLE to about PROMISES_MAX promises.  Nothing changes if there is no memory.  */
void promise_table_resize (struct promise_table *table, uint32_t promises_max);

/* Returns a hash of NODE.  Its low bits serve as an index.  */
uint64_t promise_table_hash (uint64_t node);

/* Returns the start of the chain that has all promises of NODE, among those of other nodes.  */
struct promise *promise_table_chain (const struct promise_table *table, uint64_t node);

/* Returns the promise of NODE to HOLDER, or NULL.  */
struct promise *promise_table_find (const struct promise_table *table, uint64_t holder,
                                    uint64_t node);

/* Adds a promise of NODE to HOLDER as the newest standing one.  The table owns it.  Returns NULL if
   there is no memory.  */
struct promise *promise_table_add (struct promise_table *table, uint64_t holder, uint64_t node);

/* Makes the standing PROMISE the newest recalled one.  STAMP is not 0.  */
void promise_table_recall (struct promise_table *table, struct promise *promise, uint64_t stamp);

/* Removes PROMISE and frees it.  */
void promise_table_remove (struct promise_table *table, struct promise *promise);

#endif
