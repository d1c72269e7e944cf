/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "server.h"

#include <mach/notify.h>
#include <stddef.h>

/* A record lives as long as the engine knows the grant.  A slot's port can lose its last sender
   before the peer's answer to the offer arrives.  Then the engine decides later: it learns the
   answer, or takes back the offer.  */
struct slot
{
  uint64_t grant; /* 0: the record is free */
  uint32_t peer;
  mach_port_t port; /* receive right; MACH_PORT_NULL: it has no senders any more */
};

static struct slot slots[SLOTS_MAX];

static bool
request_no_senders (mach_port_t port)
{
  mach_port_t previous = MACH_PORT_NULL;
  kern_return_t result
      = mach_port_request_notification (mach_task_self (), port, MACH_NOTIFY_NO_SENDERS, 1, port,
                                        MACH_MSG_TYPE_MAKE_SEND_ONCE, &previous);

  drop_port (previous);
  return result == KERN_SUCCESS;
}

/* Frees the records whose grants the engine has forgotten: the peer has declined the slot, or has
   not answered.  A peer that keeps a right to the slot's port must not block the record.  */
static void
drop_forgotten (void)
{
  for (struct slot *slot = slots; slot < slots + SLOTS_MAX; slot++)
    if (slot->grant != 0 && !place_has (server.place, slot->grant))
      {
        destroy_port (slot->port);
        slot->grant = 0;
      }
}

mach_port_t
slots_make (uint64_t grant, uint32_t peer)
{
  struct slot *slot = slots;
  mach_port_t port;

  drop_forgotten ();
  while (slot < slots + SLOTS_MAX && slot->grant != 0)
    slot++;
  if (slot == slots + SLOTS_MAX)
    return MACH_PORT_NULL;
  port = make_port ();
  *slot = (struct slot){ grant, peer, port };
  if (port == MACH_PORT_NULL)
    return MACH_PORT_NULL;
  mach_port_insert_right (mach_task_self (), port, port, MACH_MSG_TYPE_MAKE_SEND);
  request_no_senders (port);
  return port;
}

bool
slots_no_senders (mach_port_t port)
{
  for (size_t i = 0; i < SLOTS_MAX; i++)
    if (slots[i].grant != 0 && slots[i].port == port)
      {
        slots[i].port = MACH_PORT_NULL;
        destroy_port (port);
        return true;
      }
  return false;
}

bool
slots_free_one (void)
{
  drop_forgotten ();
  for (struct slot *slot = slots; slot < slots + SLOTS_MAX; slot++)
    if (slot->grant != 0 && slot->port == MACH_PORT_NULL
        && place_may_start (server.place, slot->peer, slot->grant))
      {
        uint64_t grant = slot->grant;

        slot->grant = 0;
        place_slot_free (server.place, now_us (), grant);
        return true;
      }
  return false;
}
