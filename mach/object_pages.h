/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The pages that the kernel has of one memory object.  OBJECT is a send right to the kernel's name
   port for that object, and stays the caller's.  */
#ifndef DR_MACH_OBJECT_PAGES_H
#define DR_MACH_OBJECT_PAGES_H

#include <mach.h>
#include <mach_debug/mach_debug.h>
#include <stdbool.h>

struct object_pages
{
  vm_page_info_t *pages;
  mach_msg_type_number_t count;
};

/* Lists the pages of OBJECT, in no order.  The caller frees the list with object_pages_free.  The
   list is empty if the object has ended, or has more than some 800 MiB in memory.  */
struct object_pages object_pages_list (mach_port_t object);
void object_pages_free (struct object_pages *list);

/* Moves those pages to the front of LIST that have data and for which WANTED returns true.  Sorts
   them by their offsets, and returns their number.  */
unsigned object_pages_choose (struct object_pages *list, bool (*wanted) (const vm_page_info_t *));

/* Takes the first COUNT chosen pages of LIST out of memory.  RETURNS: the pager gets those that are
   changed or precious; otherwise they are lost.  The call waits while one of them is wired.  The
   pager must have refused none of them since the listing, or the kernel panics.  */
void object_pages_flush (mach_port_t object, const struct object_pages *list, unsigned count,
                         bool returns);

#endif
