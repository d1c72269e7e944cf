/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/cache/promise_table.h"

static uint32_t
chains_for (uint32_t promises)
{
  uint32_t count = 64;
  while (count < promises / 2 && count < UINT32_C (1) << 30)
    count *= 2;
  return count;
}

bool
promise_table_init (struct promise_table *table, uint32_t promises_max,
                    const struct dr_alloc *alloc)
{
  *table = (struct promise_table){ .alloc = *alloc, .chain_count = chains_for (promises_max) };
  table->chains = dr_alloc_array (alloc, table->chain_count, sizeof *table->chains);
  return table->chains != NULL;
}

void
promise_table_finish (struct promise_table *table)
{
  while (table->standing.oldest)
    promise_table_remove (table, table->standing.oldest);
  while (table->recalled.oldest)
    promise_table_remove (table, table->recalled.oldest);
  dr_free_bytes (&table->alloc, table->chains, table->chain_count * sizeof *table->chains);
}

static void
append (struct promise_list *list, struct promise *promise)
{
  promise->older = list->newest;
  promise->newer = NULL;
  *(list->newest ? &list->newest->newer : &list->oldest) = promise;
  list->newest = promise;
}

static void
unlink_from (struct promise_list *list, struct promise *promise)
{
  *(promise->older ? &promise->older->newer : &list->oldest) = promise->newer;
  *(promise->newer ? &promise->newer->older : &list->newest) = promise->older;
}

uint64_t
promise_table_hash (uint64_t node)
{
  node *= UINT64_C (0x9e3779b97f4a7c15);
  return node ^ node >> 32;
}

static struct promise **
head_of (const struct promise_table *table, uint64_t node)
{
  return &table->chains[promise_table_hash (node) & (table->chain_count - 1)];
}

static void
chain (struct promise_table *table, struct promise *promise)
{
  promise->next = *head_of (table, promise->node);
  *head_of (table, promise->node) = promise;
}

void
promise_table_resize (struct promise_table *table, uint32_t promises_max)
{
  uint32_t count = chains_for (promises_max);
  struct promise **chains = dr_alloc_array (&table->alloc, count, sizeof *chains);
  if (!chains)
    return;
  dr_free_bytes (&table->alloc, table->chains, table->chain_count * sizeof *chains);
  table->chains = chains;
  table->chain_count = count;
  for (struct promise *promise = table->standing.oldest; promise; promise = promise->newer)
    chain (table, promise);
  for (struct promise *promise = table->recalled.oldest; promise; promise = promise->newer)
    chain (table, promise);
}

struct promise *
promise_table_chain (const struct promise_table *table, uint64_t node)
{
  return *head_of (table, node);
}

struct promise *
promise_table_find (const struct promise_table *table, uint64_t holder, uint64_t node)
{
  struct promise *promise = *head_of (table, node);
  while (promise && (promise->node != node || promise->holder != holder))
    promise = promise->next;
  return promise;
}

struct promise *
promise_table_add (struct promise_table *table, uint64_t holder, uint64_t node)
{
  struct promise *promise = dr_alloc_zeroed (&table->alloc, sizeof *promise);
  if (!promise)
    return NULL;
  promise->holder = holder;
  promise->node = node;
  chain (table, promise);
  append (&table->standing, promise);
  return promise;
}

void
promise_table_recall (struct promise_table *table, struct promise *promise, uint64_t stamp)
{
  unlink_from (&table->standing, promise);
  append (&table->recalled, promise);
  promise->stamp = stamp;
}

void
promise_table_remove (struct promise_table *table, struct promise *promise)
{
  struct promise **link = head_of (table, promise->node);
  while (*link != promise)
    link = &(*link)->next;
  *link = promise->next;
  unlink_from (promise->stamp ? &table->recalled : &table->standing, promise);
  dr_free_bytes (&table->alloc, promise, sizeof *promise);
}
