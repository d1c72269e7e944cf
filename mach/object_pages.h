/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The pages that the kernel has of one memory object.  OBJECT is a send right to the kernel's name
   port for that object, and stays the caller's.  */
#ifndef DR_MACH_OBJECT_PAGES_H
#define DR_MACH_OBJECT_PAGES_H

#include "mach/ranges.h"

#include <mach.h>
#include <mach_debug/mach_debug.h>
#include <stdbool.h>

/* netmsg's knowledge of an object's pages, from the pager's answers and from earlier lists.
   Offsets are in bytes.  All zero at first.  */
struct page_history
{
  struct ranges answered; /* has every page with data */
  struct ranges refused;  /* has every page that is refused */
  uint64_t flushed_to;    /* the end of the piece that was taken out last */
  uint64_t waste_paid_us; /* when the object may waste all of SHRINK_WASTE_US again */
};

struct object_pages
{
  vm_page_info_t *pages;
  mach_msg_type_number_t count;
  bool too_many; /* the list is empty although the object has pages */
};

/* Lists the pages of OBJECT, in no order.  The caller frees the list with object_pages_free.  The
   list is empty if the object has ended.

   The kernel cannot list more than some 1 GiB of pages.  So the function first takes pages out of
   memory, as far as necessary, and avoids those that HISTORY calls refused.  RETURNS: the pager
   gets the pages that are changed or precious; otherwise they are lost.  Too many can stay if they
   are wired, or lie beyond the next SHRINK_BYTES_MAX that HISTORY calls answered.  With RETURNS the
   caller holds up other peers, so the function also gives up after SHRINK_WASTE_US in vain.  */
struct object_pages object_pages_list (mach_port_t object, struct page_history *history,
                                       bool returns);
void object_pages_free (struct object_pages *list);

/* Moves those pages to the front of LIST that have data and for which WANTED returns true.  Sorts
   them by their offsets, and returns their number.  */
unsigned object_pages_choose (struct object_pages *list, bool (*wanted) (const vm_page_info_t *));

/* Take the first COUNT chosen pages of LIST out of memory.  The pager must have refused none of
   them since the listing, or the kernel panics.

   object_pages_return gives the pager those that are changed or precious.  It leaves a pending call
   behind for a page that has become wired (flush.h).  It stops when no call can begin, and returns
   how many pages it has passed.  object_pages_discard waits while a page is wired, and all changes
   are lost.  */
unsigned object_pages_return (mach_port_t object, const struct object_pages *list, unsigned count);
void object_pages_discard (mach_port_t object, const struct object_pages *list, unsigned count);

#endif
