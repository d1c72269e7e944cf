/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "mach/object_pages.h"

#include "mach/flush.h"
#include "mach/name_port.h"
#include "mach/timed_wait.h"

#include <stdlib.h>

/* The page has no data, or none yet.  */
#define NO_DATA (VPI_STATE_FICTITIOUS | VPI_STATE_ABSENT | VPI_STATE_ERROR)

static struct object_pages
try_to_list (mach_port_t object)
{
  struct object_pages list = { NULL, 0, false };
  kern_return_t result = name_port_pages (object, &list.pages, &list.count);

  list.too_many = result == KERN_NO_SPACE || result == KERN_RESOURCE_SHORTAGE;
  return list;
}

static int64_t
count_pages (mach_port_t object)
{
  vm_object_info_t info;

  return name_port_info (object, &info, NULL) == KERN_SUCCESS ? info.voi_resident_page_count : 0;
}

/* Returns the piece after the one that was flushed last, or else the first one.  */
static struct range
next_piece (const struct page_history *history)
{
  struct range piece = ranges_next (&history->answered, &history->refused, history->flushed_to);

  if (piece.from == piece.to)
    piece = ranges_next (&history->answered, &history->refused, 0);
  if (piece.to - piece.from > SHRINK_PIECE_BYTES)
    piece.to = piece.from + SHRINK_PIECE_BYTES;
  return piece;
}

static bool
may_waste_time (const struct page_history *history)
{
  return history->waste_paid_us < monotonic_us () + SHRINK_WASTE_US * SHRINK_WASTE_PART;
}

static void
note_waste (struct page_history *history, uint64_t since_us)
{
  if (history->waste_paid_us < since_us)
    history->waste_paid_us = since_us;
  history->waste_paid_us += (monotonic_us () - since_us) * SHRINK_WASTE_PART;
}

/* Only the time for nearly empty pieces is limited.  A pager has to send the pages of the
   others.  */
struct object_pages
object_pages_list (mach_port_t object, struct page_history *history, bool returns)
{
  struct object_pages list = try_to_list (object);
  uint64_t bytes = 0;

  while (list.too_many && bytes < SHRINK_BYTES_MAX && bytes < ranges_size (&history->answered)
         && (!returns || may_waste_time (history)))
    {
      struct range piece = next_piece (history);
      uint64_t began_us = monotonic_us ();
      int64_t pages = count_pages (object);

      if (piece.from == piece.to)
        break;
      bool begun = flush_is_pending (object, piece.from, piece.to)
                   || flush_range (object, piece.from, piece.to, returns);
      if (begun)
        {
          history->flushed_to = piece.to;
          bytes += piece.to - piece.from;
        }
      list = try_to_list (object);
      if (pages - count_pages (object) >= SHRINK_PAGES_MIN)
        continue; /* also if the piece has to wait for earlier ones, which are slow */
      note_waste (history, began_us);
      if (!begun)
        break;
    }
  return list;
}

void
object_pages_free (struct object_pages *list)
{
  if (list->count > 0)
    vm_deallocate (mach_task_self (), (vm_address_t)list->pages, list->count * sizeof *list->pages);
  list->count = 0;
}

static int
by_offset (const void *a, const void *b)
{
  const vm_page_info_t *one = a, *other = b;

  return one->vpi_offset < other->vpi_offset ? -1 : one->vpi_offset > other->vpi_offset;
}

unsigned
object_pages_choose (struct object_pages *list, bool (*wanted) (const vm_page_info_t *))
{
  unsigned chosen = 0;

  for (unsigned i = 0; i < list->count; i++)
    if (!(list->pages[i].vpi_state & NO_DATA) && wanted (&list->pages[i]))
      {
        vm_page_info_t page = list->pages[i];

        list->pages[i] = list->pages[chosen];
        list->pages[chosen++] = page;
      }
  if (chosen > 0)
    qsort (list->pages, chosen, sizeof *list->pages, by_offset);
  return chosen;
}

/* Returns the range of the neighbouring pages from index *NEXT on, and moves *NEXT behind them.  */
static struct range
next_run (const struct object_pages *list, unsigned count, unsigned *next, uint64_t bytes_max)
{
  struct range run = { list->pages[*next].vpi_offset, list->pages[*next].vpi_offset };

  for (; *next < count && list->pages[*next].vpi_offset == run.to && run.to - run.from < bytes_max;
       ++*next)
    run.to += vm_page_size;
  return run;
}

unsigned
object_pages_return (mach_port_t object, const struct object_pages *list, unsigned count)
{
  for (unsigned next = 0; next < count;)
    {
      unsigned returned = next;
      struct range run = next_run (list, count, &next, RETURN_RUN_BYTES_MAX);

      if (!flush_range (object, run.from, run.to, true))
        return returned;
    }
  return count;
}

void
object_pages_discard (mach_port_t object, const struct object_pages *list, unsigned count)
{
  for (unsigned next = 0; next < count;)
    {
      struct range run = next_run (list, count, &next, UINT64_MAX);

      name_port_flush (object, run.from, run.to, false);
    }
}
