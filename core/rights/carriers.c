/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/rights/carriers.h"

#include "core/rights/canary.h"
#include "core/rights/limits.h"
#include "core/rights/quotas.h"

bool
carrier_is_known (const struct port *port)
{
  return list_linked (&port->in_carrier);
}

static const struct port *
carrier_of (const struct rights *r, const struct port *port)
{
  return carrier_is_known (port) ? port_by_handle (r, port->carrier) : NULL;
}

bool
port_is_out_of_reach (const struct port *port)
{
  return port->state == STATE_PROXY || carrier_is_known (port);
}

bool
carrier_is_out_of_reach (const struct rights *r, const struct port *port)
{
  const struct port *dest = carrier_of (r, port);
  return dest && port_is_out_of_reach (dest);
}

bool
carrier_closes_ring (const struct rights *r, const struct port *dest)
{
  while (dest && !dest->resolving)
    dest = carrier_of (r, dest);
  return dest != NULL;
}

void
carrier_pass_hops (struct rights *r, struct port *port, uint8_t count)
{
  if ((!carrier_is_out_of_reach (r, port) && list_empty (&port->contents)) || CANARY (RING))
    return;
  if (list_empty (&r->hopping) && r->hopping_at < r->now + RING_STEP_US)
    r->hopping_at = r->now + RING_STEP_US;
  if (!list_linked (&port->hopping))
    list_append (&r->hopping, &port->hopping);
  if (port->hops < count)
    port->hops = count;
}

static void
unlink_port (struct port *port)
{
  list_remove (&port->in_carrier);
  list_remove (&port->hopping);
  port->hops = 0;
}

void
carrier_clear (struct rights *r, struct port *port)
{
  unlink_port (port);
  if (port->carried)
    quota_give_back (r, port->carried);
  port->carried = NULL;
  port_touch (r, port);
}

void
carrier_charge (struct port *port, struct quota *quota)
{
  if (!quota || !carrier_is_known (port))
    return;
  port->carried = quota;
  quota->count++;
}

void
carrier_set (struct rights *r, struct port *port, struct port *dest)
{
  port->carrier = dest->handle;
  if (port->state == STATE_DEAD || dest->state == STATE_DEAD)
    {
      carrier_clear (r, port);
      return;
    }
  unlink_port (port);
  list_append (&dest->contents, &port->in_carrier);
  carrier_pass_hops (r, port, 1);
}

bool
carrier_would_ring (const struct rights *r, const struct port *port, const struct port *dest)
{
  /* Without these two shortcuts, a peer could make us walk a long chain for each right.  */
  if (carrier_of (r, port) == dest || (list_empty (&port->contents) && port != dest))
    return false;
  while (dest && dest != port)
    dest = carrier_of (r, dest);
  return dest != NULL;
}

void
carrier_set_unchecked (struct rights *r, struct port *port, struct port *dest)
{
  bool is_ring = carrier_would_ring (r, port, dest);

  carrier_set (r, port, dest);
  if (is_ring)
    carrier_clear (r, port);
}

/* Forgets the carrier of PORT, and of all ports in the kernel's queues inside it.  */
static void
forget_kernel_queues (struct rights *r, struct port *port)
{
  struct list left;

  list_init (&left);
  for (;;)
    {
      carrier_clear (r, port);
      LIST_EACH (inner, &port->contents, struct port, in_carrier)
        if (inner->state == STATE_HOME)
          {
            list_remove (&inner->in_carrier);
            list_append (&left, &inner->in_carrier);
          }
      if (list_empty (&left))
        return;
      port = CONTAINER (left.next, struct port, in_carrier);
    }
}

void
carrier_hand_over (struct rights *r, struct port *port)
{
  if (!carrier_is_out_of_reach (r, port))
    forget_kernel_queues (r, port);
}

void
carrier_end (struct rights *r, struct port *port)
{
  forget_kernel_queues (r, port);
  LIST_EACH (inner, &port->contents, struct port, in_carrier)
    carrier_clear (r, inner);
}
