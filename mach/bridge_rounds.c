/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Rounds take many proxies out of the port set, a few at a time.

   The kernel searches all messages of a port set for each port that leaves it.  That takes minutes
   for 50,000 ports whose notifications or markers still wait there.  So only a few proxies end or
   close at once, and the others wait for a round.  A round begins with a message that has waited
   behind all others in the set.  By then the receive thread has taken those.  */
#include "mach/bridge_internal.h"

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
  proxies->departures = 0;
  while (proxies_end_doomed (proxies) && bridge_now () < until)
    proxies_bury (proxies); /* a notify port leaves the set only here */
  for (unsigned i = 0; i < PROXIES_DEPARTURES_MAX && (proxy = proxies_next_to_close (proxies)); i++)
    bridge_close_proxy (bridge, proxy);
}
