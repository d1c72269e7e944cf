/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Frees the old copies of pages that forks leave behind.

   After each fork, the kernel puts a mapping's changed pages into a new memory object: a shadow of
   the former one.  It merges such a chain only from the top, and stops at an object that a child
   uses.  So a process that always has a child would keep every version of its pages.

   The kernel skips an object whose pages are all in the top one.  So the process writes to the
   pages of all shadows.  The old chain then ends with the children that use it.  */
#include "process.h"
#include "guard.h"
#include "mach/drop_port.h"
#include "mach/name_port.h"
#include <limits.h>
#include <sys/param.h>

/* fork looks at the chains after the kernel has copied COPIES_MIN to COPIES_MAX pages.  That number
   grows with the work of the last look, so that looks cost less than the copies do.  */
enum { COPIES_MIN = 1024, COPIES_MAX = 8192, COPIES_PER_OBJECT = 4, LISTED_PAGES_PER_COPY = 4 };
enum { VERSIONS_MAX = 2 };   /* of each changed page, on average, in objects without other users */
enum { OWN_REFERENCES = 2 }; /* to an object: its shadow or mapping has one, our call the other */

static unsigned long next_look; /* a count of the task's copied pages; 0 before its first fork */

/* The shadows of one mapping.  */
struct chain
{
  vm_address_t start;
  size_t pages;
  unsigned char *marks; /* a bit for each page that a shadow has */
  size_t marked;
  size_t end;      /* no page from this one on is marked */
  size_t versions; /* pages in shadows without other users; a shadow itself counts as one */
};

static bool
is_marked (const struct chain *chain, size_t page)
{
  return chain->marks[page / CHAR_BIT] & 1 << page % CHAR_BIT;
}

/* Marks the pages of OBJECT, in which the mapping begins at OFFSET.  Returns their number.  */
static size_t
mark_pages (struct chain *chain, mach_port_t object, vm_offset_t offset)
{
  vm_page_info_t *list;
  mach_msg_type_number_t count;
  size_t found = 0;

  if (name_port_pages (object, &list, &count) || count == 0)
    return 0;
  for (unsigned i = 0; i < count; i++)
    {
      size_t page = (list[i].vpi_offset - offset) / POSIX_PAGE_SIZE;

      if (page >= chain->pages || list[i].vpi_state & VPI_STATE_BUSY) /* it may await a pager */
        continue;
      found++;
      chain->end = MAX (chain->end, page + 1);
      chain->marked += !is_marked (chain, page);
      chain->marks[page / CHAR_BIT] |= 1 << page % CHAR_BIT;
    }
  vm_deallocate (mach_task_self (), (vm_address_t)list, count * sizeof *list);
  next_look += count / LISTED_PAGES_PER_COPY;
  return found;
}

/* Adds OBJECT and the shadows below it to CHAIN.  The right is used up.  */
static void
mark_shadows (struct chain *chain, mach_port_t object, vm_offset_t offset)
{
  vm_object_info_t info;
  mach_port_t below;

  while (MACH_PORT_VALID (object) && name_port_info (object, &info, &below) == 0
         && MACH_PORT_VALID (below))
    {
      size_t found = mark_pages (chain, object, offset);

      if (info.voi_ref_count <= OWN_REFERENCES)
        chain->versions += found + 1;
      next_look += COPIES_PER_OBJECT;
      offset += info.voi_shadow_offset;
      drop_port (object);
      object = below;
    }
  drop_port (object);
}

/* Each write makes the kernel search a shadow for its first page that the top object lacks.  Writes
   in the shadow's own order would take quadratic time, so the order is new each time.  */
static void
write_marked_pages (struct chain *chain)
{
  size_t period = 1, step;

  while (period < chain->end)
    period *= 2;
  posix_random (&step, sizeof step);
  /* With an odd step, this sequence has each number below a power of 2 once.  */
  for (size_t page = 0; chain->marked > 0; page = (5 * page + (step | 1)) & (period - 1))
    if (page < chain->end && is_marked (chain, page))
      {
        posix_guarded_write ((char *)chain->start + page * POSIX_PAGE_SIZE);
        chain->marked--;
      }
}

/* The right to REGION's OBJECT is used up.  */
static void
shorten_chain (const vm_region_info_t *region, mach_port_t object)
{
  size_t pages = (region->vri_end - region->vri_start) / POSIX_PAGE_SIZE;
  size_t bytes = pages / CHAR_BIT + 1;
  vm_address_t marks = 0;

  if (!(region->vri_protection & VM_PROT_WRITE) || region->vri_inheritance != VM_INHERIT_COPY
      || object == MACH_PORT_NULL || vm_allocate (mach_task_self (), &marks, bytes, TRUE))
    {
      drop_port (object);
      return;
    }
  struct chain chain = { region->vri_start, pages, (unsigned char *)marks };
  mark_shadows (&chain, object, region->vri_offset);
  if (chain.versions > VERSIONS_MAX * chain.marked)
    write_marked_pages (&chain);
  vm_deallocate (mach_task_self (), marks, bytes);
}

static unsigned long
copied_pages (void)
{
  struct task_events_info events = {};
  mach_msg_type_number_t count = TASK_EVENTS_INFO_COUNT;

  task_info (mach_task_self (), TASK_EVENTS_INFO, (task_info_t)&events, &count);
  return events.cow_faults;
}

void
shadows_before_fork (void)
{
  vm_region_info_t region = { .vri_end = 0 };
  mach_port_t object;

  if (next_look == 0)
    next_look = COPIES_MIN;
  else if (copied_pages () >= next_look)
    {
      next_look = COPIES_MIN;
      while (mach_vm_region_info (mach_task_self (), region.vri_end, &region, &object) == 0)
        {
          shorten_chain (&region, object);
          next_look += COPIES_PER_OBJECT;
        }
      next_look = MIN (next_look, COPIES_MAX) + copied_pages ();
    }
}

void
shadows_after_fork (void)
{
  next_look = 0;
}
