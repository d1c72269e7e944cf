/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Shares the machine's memory with its other disks, whose sizes together may exceed it.

   All disks and their servers together can always have half of the memory.  init ends programs to
   make that true.  Beyond that, a disk grows only while a quarter of the memory stays free.  Room
   that a disk has promised does not count as free.  So heap.max can be less than --max-bytes, and
   `df' then shows a smaller disk.  */
#include <sys/param.h>

#include "limits.h"
#include "objects.h"

static uint64_t
rest (uint64_t whole, uint64_t taken)
{
  return whole - MIN (whole, taken);
}

uint64_t
size_held_bytes (void)
{
  const struct page_pool *pool = &server.store.pool;

  return heap.used + heap_free_holes ()
         + (pool->pages_idle - pool->pages_idle_counted) * TMPFS_PAGE_BYTES;
}

/* Returns the spare memory that neither this disk nor the OTHERS have promised.  */
static uint64_t
unpromised_bytes (struct disk_usage others)
{
  uint64_t own = server.size.promised_bytes + TMPFS_SERVER_BYTES;

  return rest (heap_spare_bytes (), own + others.promised_bytes);
}

bool
size_allows_server (void)
{
  return !server.size.memory_bytes || unpromised_bytes (server_report_usage ()) > 0;
}

/* Returns how much this disk may hold now, on a machine with MEMORY bytes.  */
static uint64_t
possible_bytes (uint64_t memory)
{
  struct disk_usage others = server_report_usage ();
  uint64_t spare = unpromised_bytes (others);
  uint64_t sure = MAX (rest (memory / 2, others.bytes), server.size.step_bytes);
  /* Parts of the disks' heaps can be untouched, too.  */
  uint64_t most = rest (memory / 4 * 3, others.bytes);

  return MAX (sure, spare ? MIN (heap_counted () + spare, most) : 0);
}

void
size_adjust (void)
{
  uint64_t memory = server.size.memory_bytes;
  if (!memory)
    return;
  uint64_t held = server.size.reported_bytes = size_held_bytes ();
  server.size.reported_promised_bytes = server.size.promised_bytes;
  server.size.step_bytes = MIN (MAX (held / TMPFS_SIZE_STEP_HELD_PART, TMPFS_SIZE_STEP_BYTES_MIN),
                                memory / TMPFS_SIZE_STEP_PART);
  /* The limit does not fall below the contents: the reserve above it must stay usable.  */
  uint64_t kept = MIN (heap_counted (), server.bytes_max - server.size.withheld_bytes);
  uint64_t possible = possible_bytes (memory);
  uint64_t withheld = rest (server.bytes_max, MAX (possible, kept));
  heap.max += server.size.withheld_bytes - withheld; /* a loan may have raised it for a moment */
  server.size.withheld_bytes = withheld;
  /* The reserve shrinks too, down to that of a small disk.  */
  uint64_t small = MIN (server.bytes_max, memory / TMPFS_SMALL_PART);
  heap.reserve = MAX (server.bytes_max - withheld, small) / TMPFS_RESERVE_PART;
}

void
size_before_request (void)
{
  if (server.size.withheld_bytes && heap_room () < server.size.step_bytes)
    size_adjust ();
}

/* A loan's write must not lose its room (loans.c).  It takes no more than the loan has released, so
   neither condition holds during that write.  */
void
size_before_growth (size_t bytes)
{
  if (heap.used + bytes > server.size.reported_bytes + server.size.step_bytes
      || (server.size.withheld_bytes && bytes > heap_room ()))
    size_adjust ();
}

static bool
differ_by_step (uint64_t one, uint64_t other)
{
  return MAX (one, other) - MIN (one, other) > server.size.step_bytes;
}

void
size_after_change (void)
{
  if (differ_by_step (size_held_bytes (), server.size.reported_bytes)
      || differ_by_step (server.size.promised_bytes, server.size.reported_promised_bytes))
    size_adjust ();
}
