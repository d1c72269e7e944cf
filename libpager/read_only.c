/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The read-only memory object of a pager.  It has a port of its own, because a right to a port
   allows everything that the port can do.  A proxy object of the local kernel would not do: other
   kernels could not map it.  */
#include <errno.h>

#include "libpager/internal.h"

/* Returns the pager's read-only port, and creates it if necessary.  The caller holds the lock.  */
static struct side_port *
read_only_port (struct pager *pager)
{
  if (!pager->read_only)
    pager->read_only = side_port_new (pager, OBJECT_READ_ONLY, 0);
  return pager->read_only;
}

mach_port_t
pager_create_ro_port (struct pager *pager)
{
  mach_port_t right = MACH_PORT_NULL;
  dr_assert (!pager->unreferenced);
  pthread_mutex_lock (&pager->lock);
  errno = EIO;
  if (!pager->shut && read_only_port (pager))
    right = ports_get_send_right (pager->read_only);
  if (right != MACH_PORT_NULL)
    readers_begin (pager);
  pthread_mutex_unlock (&pager->lock);
  return right;
}
