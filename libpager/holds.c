/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Holds an object while the local kernel may have a refused page of it (mach/refusals.h).  On other
   machines netmsg does that.  */
#include "libpager/internal.h"

#include "mach/kernel_object.h"
#include "mach/refusals.h"

/* Has the kernels return all pages of OBJECT.  */
static void
shrink (struct refusals *refusals, mach_port_t object, mach_port_t name)
{
  struct pager *pager = ports_lookup_port (NULL, object, libpager_class);
  struct side_port *side = pager ? NULL : ports_lookup_port (NULL, object, libpager_side_class);
  if (side)
    {
      pager = side_port_pager (side);
      ports_port_deref (side);
    }
  if (!pager)
    return;
  pager_return (pager, false);
  ports_port_deref (pager);
}

static struct refusals local_refusals = { memory_touch, shrink, PTHREAD_MUTEX_INITIALIZER };

struct hold *
hold_begin (struct client *client)
{
  if (kernel_object_kind (client->name) != KERNEL_OBJECT_NAME)
    return NULL;
  mach_port_t object = ports_get_send_right (client->object);
  if (object == MACH_PORT_NULL)
    return NULL;
  struct hold *hold = refusals_begin (&local_refusals, object, client->name);
  mach_port_deallocate (mach_task_self (), object);
  return hold;
}

void
hold_end (struct hold *hold)
{
  if (hold)
    refusals_end (&local_refusals, hold);
}
