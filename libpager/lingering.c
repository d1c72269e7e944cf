/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lost writers that have not heard of their loss.

   The news takes time to cross the network.  Programs of that machine go on writing meanwhile, and
   no sync reaches their pages.  The kernel's control port dies when the news has arrived.  */
#include "libpager/internal.h"

#include "mach/dead_port.h"

static void
forget (struct pager *pager, unsigned index)
{
  mach_port_deallocate (mach_task_self (), pager->lingering[index]);
  pager->lingering[index] = pager->lingering[--pager->lingering_count];
}

unsigned
lingering_count (struct pager *pager)
{
  for (unsigned i = pager->lingering_count; i-- > 0;)
    if (port_is_dead (pager->lingering[i]))
      forget (pager, i);
  return pager->lingering_count;
}

void
lingering_add (struct pager *pager, mach_port_t control)
{
  if (lingering_count (pager) < LINGERING_MAX
      && mach_port_mod_refs (mach_task_self (), control, MACH_PORT_RIGHT_SEND, 1) == KERN_SUCCESS)
    pager->lingering[pager->lingering_count++] = control;
}

void
lingering_end (struct pager *pager)
{
  while (pager->lingering_count > 0)
    forget (pager, 0);
}
