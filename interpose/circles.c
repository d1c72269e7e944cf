/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "interpose/circles.h"

#include "core/wire/wire.h"
#include "interpose/limits.h"
#include "interpose/notification_requests.h"
#include "interpose/ports_internal.h"
#include "mach/send_once.h"

#include <mach/notify.h>
#include <stddef.h>
#include <stdint.h>

const struct proxy *
circle_proxy_behind (const struct ports *ports, mach_port_t right)
{
  for (size_t i = 0; i < ports->proxies.slots; i++)
    if (ports->proxies.keys[i] != 0 && send_once_leads_to (right, ports->proxies.keys[i]))
      return ports->proxies.values[i];
  return NULL;
}

/* Returns whether a message by the send-once right RIGHT arrives at PORT, perhaps through several
   proxies.  Each one costs a search of all, and each hop of the message asks again.  So a circle
   through more than HOPS_MAX of them is left to chases_own_port in translate_rights.c.  */
static bool
arrives_at (struct ports *ports, mach_port_t right, mach_port_t port)
{
  for (unsigned hops = 0; hops < HOPS_MAX && MACH_PORT_VALID (right); hops++)
    {
      mach_port_t watch = request_take (mach_task_self (), right, MACH_NOTIFY_DEAD_NAME);
      bool arrives = send_once_leads_to (right, port);
      const struct proxy *proxy = arrives ? NULL : circle_proxy_behind (ports, right);

      request_put (mach_task_self (), right, MACH_NOTIFY_DEAD_NAME, 1, watch);
      if (proxy == NULL)
        return arrives;
      if (proxy->known != NULL)
        return proxy->known->port == port;
      right = proxy->send_once;
    }
  return false;
}

/* The search costs some calls for each proxy.  Most ports need none, because no send-once right
   leads to them.  */
static bool
has_send_onces (mach_port_t port)
{
  mach_port_status_t status;

  return mach_port_get_receive_status (mach_task_self (), port, &status) == KERN_SUCCESS
         && status.mps_sorights > 0;
}

bool
circle_is_closed (struct ports *ports, const mach_msg_header_t *header,
                  const struct known_port *target, mach_port_t send_once)
{
  struct wire_walk walk;
  struct wire_item item;

  if (!(header->msgh_bits & MACH_MSGH_BITS_COMPLEX))
    return false;
  wire_walk (&walk, header + 1, header->msgh_size - sizeof *header);
  while (wire_next (&walk, &item))
    for (uint32_t i = 0; item.ports && item.disposition == WIRE_RECEIVE && i < item.number; i++)
      {
        mach_port_t port = wire_get_name (walk.body, &item, i);

        if (MACH_PORT_VALID (port)
            && (target != NULL ? target->port == port
                               : has_send_onces (port) && arrives_at (ports, send_once, port)))
          return true;
      }
  return false;
}

bool
circle_drop_request (struct ports *ports, mach_port_t *request, mach_port_t port)
{
  if (!MACH_PORT_VALID (*request) || !send_once_leads_to (*request, port))
    return false;
  send_once_discard (ports, *request);
  *request = MACH_PORT_NULL;
  return true;
}

mach_port_t
circle_new_request (mach_port_t port)
{
  mach_msg_type_name_t type;
  mach_port_t request;

  while (mach_port_extract_right (mach_task_self (), port, MACH_MSG_TYPE_MAKE_SEND_ONCE, &request,
                                  &type)
         != KERN_SUCCESS)
    wait_for_resources ();
  return request;
}
