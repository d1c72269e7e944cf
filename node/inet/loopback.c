/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "loopback.h"
#include "port_hooks.h"
#include <assert.h>
#include <lwip/ip.h>
#include <lwip/netif.h>
#include <lwip/stats.h>

/* lwIP has copied each packet into one pbuf, and links the packets through these.  */
static void
deliver_first (struct netif *netif)
{
  struct pbuf *packet = netif->loop_first;
  assert (packet->len == packet->tot_len);
  netif->loop_first = packet->next;
  if (!netif->loop_first)
    netif->loop_last = NULL;
  netif->loop_cnt_current--;
  packet->next = NULL;
  packet->if_idx = netif_get_index (netif);
  LINK_STATS_INC (link.recv);
  /* All of 127/8 is this machine, but lwIP takes only packets for an interface's one address.  So
     the loopback interface has the packet's address for a moment.  */
  ip4_addr_t *address = ip_2_ip4 (&netif->ip_addr), own = *address;
  if (ip4_addr_isloopback (&own))
    ip4_addr_copy (*address, ((struct ip_hdr *)packet->payload)->dest);
  if (ip_input (packet, netif) != ERR_OK)
    pbuf_free (packet);
  *address = own;
  port_packet_has_arrived ();
}

void
loopback_poll (void)
{
  struct netif *netif;
  NETIF_FOREACH (netif)
    for (unsigned i = 0; i < loopback_packets_per_poll && netif->loop_first; i++)
      deliver_first (netif);
}

bool
loopback_has_packets (void)
{
  struct netif *netif;
  NETIF_FOREACH (netif)
    if (netif->loop_first)
      return true;
  return false;
}
