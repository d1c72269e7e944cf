/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/base/table.h"

#include <string.h>

#include "core/base/status.h"

void
dr_table_init (struct dr_table *table)
{
  memset (table, 0, sizeof *table);
  table->buckets = table->first;
  table->mask = DR_TABLE_FIRST_BUCKETS - 1;
}

void
dr_table_done (struct dr_table *table, const struct dr_alloc *alloc)
{
  if (table->buckets != table->first)
    dr_free_bytes (alloc, table->buckets, (table->mask + 1) * sizeof (struct dr_entry *));
  dr_table_init (table);
}

static void
grow (struct dr_table *table, const struct dr_alloc *alloc)
{
  size_t size = (table->mask + 1) * 4;
  struct dr_entry **buckets = dr_alloc_array (alloc, size, sizeof *buckets);
  if (!buckets)
    return;
  for (size_t i = 0; i <= table->mask; i++)
    while (table->buckets[i])
      {
        struct dr_entry *entry = table->buckets[i];
        table->buckets[i] = entry->next;
        entry->next = buckets[entry->hash & (size - 1)];
        buckets[entry->hash & (size - 1)] = entry;
      }
  if (table->buckets != table->first)
    dr_free_bytes (alloc, table->buckets, (table->mask + 1) * sizeof *buckets);
  table->buckets = buckets;
  table->mask = size - 1;
}

/* Frees the buckets of an empty table that was large once.  */
static void
shrink (struct dr_table *table, const struct dr_alloc *alloc)
{
  if (table->count == 0 && table->buckets != table->first)
    dr_table_done (table, alloc);
}

void
dr_table_add (struct dr_table *table, const struct dr_alloc *alloc, struct dr_entry *entry,
              uint64_t hash)
{
  dr_assert (!entry->linked);
  shrink (table, alloc);
  if (table->count > table->mask * 2)
    grow (table, alloc);
  entry->hash = hash;
  entry->linked = 1;
  entry->next = table->buckets[hash & table->mask];
  table->buckets[hash & table->mask] = entry;
  table->count++;
}

void
dr_table_remove (struct dr_table *table, struct dr_entry *entry)
{
  if (!entry->linked)
    return;
  struct dr_entry **at = &table->buckets[entry->hash & table->mask];
  while (*at != entry)
    {
      dr_assert (*at);
      at = &(*at)->next;
    }
  *at = entry->next;
  entry->next = NULL;
  entry->linked = 0;
  table->count--;
}

struct dr_entry *
dr_table_find (const struct dr_table *table, uint64_t hash)
{
  struct dr_entry *entry = table->buckets[hash & table->mask];
  while (entry && entry->hash != (hash & INT64_MAX))
    entry = entry->next;
  return entry;
}

struct dr_entry *
dr_table_more (const struct dr_entry *entry)
{
  uint64_t hash = entry->hash;
  struct dr_entry *next = entry->next;
  while (next && next->hash != hash)
    next = next->next;
  return next;
}

struct dr_entry *
dr_table_next (const struct dr_table *table, const struct dr_entry *entry)
{
  if (entry && entry->next)
    return entry->next;
  for (size_t i = entry ? (entry->hash & table->mask) + 1 : 0; i <= table->mask; i++)
    if (table->buckets[i])
      return table->buckets[i];
  return NULL;
}

uint64_t
dr_table_mix (uint64_t a, uint64_t b)
{
  uint64_t h = a * UINT64_C (0x9e3779b97f4a7c15) ^ (b + UINT64_C (0x632be59bd9b4e019));
  h ^= h >> 32;
  h *= UINT64_C (0xd6e8feb86659fd93);
  h ^= h >> 29;
  h *= UINT64_C (0xa0761d6478bd642f);
  return h ^ h >> 32;
}
