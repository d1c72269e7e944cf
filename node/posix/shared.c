/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "shared.h"
#include "files.h"
#include <sys/param.h>

/* The table has a spin lock, because futexes read it in any situation.  */
static struct
{
  volatile int lock;
  volatile unsigned count;
  bool locks_new; /* mlockall's MCL_FUTURE */
  struct range
  {
    unsigned long start, end;
    struct range_source source;
    unsigned key_base; /* a word's key is this plus its address */
    bool locked;       /* by mlock */
  } ranges[SHARED_RANGES_MAX];
} shared;

static void
lock (void)
{
  while (__atomic_exchange_n (&shared.lock, 1, __ATOMIC_ACQUIRE))
    swtch_pri (0);
}

static void
unlock (void)
{
  __atomic_store_n (&shared.lock, 0, __ATOMIC_RELEASE);
}

bool
shared_is_in_use (void)
{
  return __atomic_load_n (&shared.lock, __ATOMIC_RELAXED);
}

void
shared_fork_prepare (void)
{
  lock ();
}
void
shared_fork_done (void)
{
  unlock ();
}

enum posix_sharing
shared_kind (const volatile void *address)
{
  unsigned long at = (unsigned long)address;
  enum posix_sharing kind = POSIX_PRIVATE;

  if (!shared.count)
    return kind;
  lock ();
  for (unsigned i = 0; i < shared.count && kind == POSIX_PRIVATE; i++)
    if (at >= shared.ranges[i].start && at < shared.ranges[i].end
        && shared.ranges[i].source.kind != RANGE_COPY)
      kind = shared.ranges[i].source.port != MACH_PORT_NULL ? POSIX_SHARED_FILE : POSIX_SHARED_HERE;
  unlock ();
  return kind;
}

unsigned
shared_key (const volatile void *address)
{
  unsigned long at = (unsigned long)address;
  unsigned base = 0;

  lock ();
  for (unsigned i = 0; i < shared.count; i++)
    if (at >= shared.ranges[i].start && at < shared.ranges[i].end)
      {
        base = shared.ranges[i].key_base;
        break;
      }
  unlock ();
  return base + (unsigned)at;
}

bool
shared_add (unsigned long start, unsigned long end, struct range_source source, unsigned key)
{
  lock ();
  bool room = shared.count < SHARED_RANGES_MAX;
  if (room)
    shared.ranges[shared.count++]
        = (struct range){ start, end, source, key - (unsigned)start, shared.locks_new };
  unlock ();
  return room;
}

static void
refer_source (const struct range *range)
{
  if (MACH_PORT_VALID (range->source.port))
    refer_port (range->source.port);
}

bool
shared_source (unsigned long start, unsigned long *end, struct range_source *source)
{
  bool found = false;

  if (!shared.count)
    return false;
  lock ();
  for (const struct range *range = shared.ranges; range < shared.ranges + shared.count && !found;
       range++)
    if (range->start > start)
      *end = MIN (*end, range->start);
    else if (range->end > start)
      {
        *end = MIN (*end, range->end);
        *source = range->source;
        refer_source (range);
        found = true;
      }
  unlock ();
  return found;
}

/* Makes RANGE end at AT, and adds the rest as a range of its own.  Returns false and changes
   nothing if the table is full.  */
static bool
cut (struct range *range, unsigned long at)
{
  if (shared.count == SHARED_RANGES_MAX)
    return false;
  refer_source (range);
  shared.ranges[shared.count] = *range;
  shared.ranges[shared.count++].start = at;
  range->end = at;
  return true;
}

/* Each range that begins before START is cut there, and its rest follows later in the loop.  If the
   table is full, the rest is forgotten.  */
void
shared_remove (unsigned long start, unsigned long end)
{
  if (!shared.count)
    return;
  lock ();
  for (unsigned i = 0; i < shared.count; i++)
    {
      struct range *range = &shared.ranges[i];

      if (range->end <= start || range->start >= end)
        continue;
      if (range->start < start)
        {
          if (!cut (range, start))
            range->end = start;
        }
      else if (range->end > end)
        {
          range->start = end;
        }
      else
        {
          drop_port (range->source.port);
          *range = shared.ranges[--shared.count];
          i--;
        }
    }
  unlock ();
}

bool
shared_move (unsigned long start, unsigned long end, unsigned long to, size_t size)
{
  bool moved = false;

  lock ();
  for (struct range *range = shared.ranges; range < shared.ranges + shared.count && !moved; range++)
    if (range->start < start && range->end >= end)
      cut (range, start); /* the rest follows later in the loop */
    else if (range->start == start && (range->end == end || (range->end > end && cut (range, end))))
      {
        range->start = to;
        range->end = to + size;
        range->source.offset_base += start - to;
        range->key_base += start - to;
        moved = true;
      }
  unlock ();
  return moved;
}

/* If the table is full, whole ranges change.  */
void
shared_set_locked (unsigned long start, unsigned long end, bool locked)
{
  if (!shared.count)
    return;
  lock ();
  for (unsigned i = 0; i < shared.count; i++)
    {
      struct range *range = &shared.ranges[i];

      if (range->end <= start || range->start >= end || range->locked == locked
          || (range->start < start && cut (range, start)))
        continue;
      if (range->end > end)
        cut (range, end);
      range->locked = locked;
    }
  unlock ();
}

void
shared_lock_new (bool locks)
{
  if (shared.locks_new != locks) /* most children of fork need not write here */
    shared.locks_new = locks;
}

bool
shared_is_locked (unsigned long start, unsigned long end)
{
  bool locked = false;

  lock ();
  for (unsigned i = 0; i < shared.count && !locked; i++)
    locked
        = shared.ranges[i].locked && shared.ranges[i].end > start && shared.ranges[i].start < end;
  unlock ();
  return locked;
}

/* Returns the lowest range with a file between START and END, with a new reference to that file.
   The file is null if there is no such range.  */
static struct range
lowest_with_file (unsigned long start, unsigned long end, bool only_output)
{
  struct range found = { .start = end, .end = end };

  if (!shared.count)
    return found;
  lock ();
  for (const struct range *range = shared.ranges; range < shared.ranges + shared.count; range++)
    if (range->source.port != MACH_PORT_NULL && range->end > start && range->start < found.start
        && (only_output ? range->source.kind == RANGE_OUTPUT : range->source.kind != RANGE_COPY))
      found = *range;
  refer_source (&found);
  unlock ();
  return found;
}

mach_port_t
shared_next_file (unsigned long *start, unsigned long end)
{
  struct range found = lowest_with_file (*start, end, false);

  *start = found.end;
  return found.source.port;
}

mach_port_t
shared_next_output (unsigned long *start, unsigned long *end)
{
  struct range found = lowest_with_file (*start, *end, true);

  *start = found.start > *start ? found.start : *start;
  *end = found.end < *end ? found.end : *end;
  return found.source.port;
}
