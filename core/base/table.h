/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Hash tables.  Their entries lie inside the records that they find, so adding one never fails.
   If there is no memory for more buckets, the chains grow until there is.  A table compares 63 bits
   of the hashes only; the caller compares the records.  */
#ifndef DR_TABLE_H
#define DR_TABLE_H

#include <stddef.h>
#include <stdint.h>

#include "core/base/alloc.h"

#define DR_TABLE_FIRST_BUCKETS 16u

struct dr_entry
{
  struct dr_entry *next; /* in the same bucket */
  uint64_t hash : 63;
  uint64_t linked : 1; /* the entry is in a table */
};

struct dr_table
{
  struct dr_entry **buckets; /* `first`, until the table grows */
  size_t mask;
  size_t count;
  struct dr_entry *first[DR_TABLE_FIRST_BUCKETS];
};

/* Makes TABLE empty. It must not be copied or moved afterwards.  */
void dr_table_init (struct dr_table *table);

/* Frees the buckets and makes TABLE empty. Its entries stay the caller's, and are no longer
   valid in a table.  */
void dr_table_done (struct dr_table *table, const struct dr_alloc *alloc);

/* Adds ENTRY, which is in no table. The caller keeps its memory in place until it is removed.  */
void dr_table_add (struct dr_table *table, const struct dr_alloc *alloc, struct dr_entry *entry,
                   uint64_t hash);

/* Removes ENTRY.  Does nothing if ENTRY is in no table.  */
void dr_table_remove (struct dr_table *table, struct dr_entry *entry);

/* Returns an entry with this hash, or NULL.  Several may have it, in no order.  */
struct dr_entry *dr_table_find (const struct dr_table *table, uint64_t hash);

/* Returns the next entry with the hash of ENTRY, or NULL.  */
struct dr_entry *dr_table_more (const struct dr_entry *entry);

/* Returns the entry after ENTRY, of any hash, or NULL.  ENTRY NULL: the first one.  To remove
   entries on the way, ask for the next one first.  */
struct dr_entry *dr_table_next (const struct dr_table *table, const struct dr_entry *entry);

/* Returns a hash of A and B that spreads well over the buckets.  */
uint64_t dr_table_mix (uint64_t a, uint64_t b);

#endif
