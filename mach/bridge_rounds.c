/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Rounds take many proxies out of the port set, a few at a time.

   The kernel searches all messages of a port set for each port that leaves it.  That takes minutes
   for 50,000 ports whose notifications or markers still wait there.  So only a few proxies end or
   close without delay, and the others wait for a round.  A round begins with a message that has
   waited behind all others in the set.  By then the receive thread has taken those.

   So a proxy goes in three steps.  The engine destroys it, its port ends, and proxies_bury frees
   its name.  Between the first two steps it is doomed.  */
#include "mach/bridge_internal.h"

/* Returns whether a task may have a right to PROXY.  A right that has brought a waiting message
   is used up.  An ordinary proxy has no send-once rights but our own.  */
static bool
has_holders (const struct proxy *proxy)
{
  bool is_ordinary = !proxy->once && proxy->notify == MACH_PORT_NULL && !proxy->closed;
  mach_port_status_t status;

  return mach_port_get_receive_status (mach_task_self (), proxy->port, &status) != KERN_SUCCESS
         || status.mps_srights || (!is_ordinary && status.mps_sorights > status.mps_msgcount);
}

/* Servers rely on a prompt death.  A file server gives no lock to a waiter whose reply port is
   dead, for example.  */
void
bridge_hurry_doomed (struct bridge *bridge, struct proxy *proxy)
{
  if (bridge->hurried_us >= BRIDGE_HURRY_US || !has_holders (proxy))
    return;

  uint64_t began = bridge_now ();
  proxies_end_doomed (&bridge->proxies, proxy);
  bridge->hurried_us += bridge_now () - began;
}

void
bridge_request_round (struct bridge *bridge)
{
  if (bridge->awaits_round || !proxies_need_round (&bridge->proxies))
    return;

  /* A message to a send-once right never waits.  */
  mach_msg_header_t message = { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_MAKE_SEND_ONCE, 0),
                                .msgh_remote_port = bridge->notices,
                                .msgh_id = ROUND_ID };
  bridge->awaits_round
      = mach_msg (&message, MACH_SEND_MSG, sizeof message, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL)
        == MACH_MSG_SUCCESS;
}

void
bridge_run_round (struct bridge *bridge)
{
  struct proxies *proxies = &bridge->proxies;
  uint64_t until = bridge_now () + BRIDGE_ROUND_US;
  struct proxy *proxy;

  bridge->awaits_round = false;
  bridge->hurried_us = 0;
  proxies->departures = 0;
  while (proxies_end_oldest (proxies) && bridge_now () < until)
    proxies_bury (proxies); /* a notify port leaves the set only here */
  for (unsigned i = 0; i < PROXIES_DEPARTURES_MAX && (proxy = proxies_next_to_close (proxies)); i++)
    bridge_close_proxy (bridge, proxy, 0);
}
