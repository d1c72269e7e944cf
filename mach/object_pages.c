/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "mach/object_pages.h"

#include <mach/gnumach.h>
#include <stdlib.h>

/* The page has no data, or none yet.  */
#define NO_DATA (VPI_STATE_FICTITIOUS | VPI_STATE_ABSENT | VPI_STATE_ERROR)

struct object_pages
object_pages_list (mach_port_t object)
{
  struct object_pages list = { NULL, 0 };

  if (mach_vm_object_pages (object, &list.pages, &list.count) != KERN_SUCCESS)
    list.count = 0;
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

void
object_pages_flush (mach_port_t object, const struct object_pages *list, unsigned count,
                    bool returns)
{
  for (unsigned i = 0; i < count;)
    {
      vm_offset_t from = list->pages[i].vpi_offset, to = from;

      for (; i < count && list->pages[i].vpi_offset == to; i++)
        to += vm_page_size;
      vm_object_sync (object, from, to - from, TRUE, returns, FALSE);
    }
}
