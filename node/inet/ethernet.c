/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "ethernet.h"
#include "port_hooks.h"
#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <lwip/etharp.h>
#include <lwip/netif.h>
#include <lwip/pbuf.h>
#include <lwip/prot/ip4.h>
#include <netif/ethernet.h>

/* A card's buffer that is lent to lwIP.  */
struct loan
{
  struct pbuf_custom pbuf; /* must be first: loan_ended gets a pointer to it */
  struct ethernet *owner;
  uint32_t buffer;
};

struct ethernet
{
  struct netif netif;
  struct nic *nic;
  struct loan *loans; /* one per card buffer */
};

static err_t
transmit (struct netif *netif, struct pbuf *packet)
{
  struct ethernet *ethernet = netif->state;
  if (packet->tot_len > nic_frame_bytes_max)
    return ERR_BUF;
  void *frame = nic_send_buffer (ethernet->nic);
  if (!frame)
    return ERR_BUF;
  nic_send (ethernet->nic, pbuf_copy_partial (packet, frame, packet->tot_len, 0));
  return ERR_OK;
}

/* lwIP would ask the cable for each address in 169.254/16.  So many would fill its ARP table.  */
static err_t
output (struct netif *netif, struct pbuf *packet, const ip4_addr_t *to)
{
  if (ip4_addr_islinklocal (to)
      && !ip4_addr_net_eq (to, netif_ip4_addr (netif), netif_ip4_netmask (netif)))
    return ERR_RTE;
  return etharp_output (netif, packet, to);
}

static_assert ((nic_frame_bytes_max - SIZEOF_ETH_HDR - IP_HLEN) % 8 == 0,
               "lwIP would mark two fragments of some datagrams as the last");

static err_t
set_up_netif (struct netif *netif)
{
  struct ethernet *ethernet = netif->state;
  netif->name[0] = 'e';
  netif->name[1] = 'n';
  netif->mtu = nic_frame_bytes_max - SIZEOF_ETH_HDR;
  netif->hwaddr_len = ETH_HWADDR_LEN;
  memcpy (netif->hwaddr, nic_address (ethernet->nic), ETH_HWADDR_LEN);
  netif->flags
      = NETIF_FLAG_BROADCAST | NETIF_FLAG_ETHARP | NETIF_FLAG_ETHERNET | NETIF_FLAG_LINK_UP;
  netif->output = output;
  netif->linkoutput = transmit;
  return ERR_OK;
}

static void
loan_ended (struct pbuf *pbuf)
{
  struct loan *loan = (struct loan *)pbuf;
  nic_give_back (loan->owner->nic, loan->buffer);
}

struct ethernet *
ethernet_open (struct nic *nic, const ip4_addr_t *address, const ip4_addr_t *netmask,
               const ip4_addr_t *gateway)
{
  struct ethernet *ethernet = calloc (1, sizeof *ethernet);
  unsigned count = nic_buffer_count (nic);
  if (!ethernet || !(ethernet->loans = calloc (count, sizeof *ethernet->loans)))
    {
      free (ethernet);
      return NULL;
    }
  ethernet->nic = nic;
  for (unsigned i = 0; i < count; i++)
    ethernet->loans[i] = (struct loan){
      .pbuf.custom_free_function = loan_ended,
      .owner = ethernet,
      .buffer = i,
    };
  if (!netif_add (&ethernet->netif, address, netmask, gateway, ethernet, set_up_netif, netif_input))
    {
      free (ethernet->loans);
      free (ethernet);
      return NULL;
    }
  netif_set_default (&ethernet->netif);
  netif_set_up (&ethernet->netif);
  return ethernet;
}

static struct pbuf *
lend (struct ethernet *ethernet, const struct nic_frame *frame)
{
  return pbuf_alloced_custom (PBUF_RAW, (u16_t)frame->length, PBUF_REF,
                              &ethernet->loans[frame->buffer].pbuf, frame->data,
                              (u16_t)frame->length);
}

/* NULL: FRAME is no IP packet.  */
static const struct ip_hdr *
ip_header (const struct nic_frame *frame)
{
  const struct eth_hdr *header = frame->data;
  bool is_ip = frame->length >= SIZEOF_ETH_HDR + IP_HLEN && header->type == PP_HTONS (ETHTYPE_IP);
  return is_ip ? (const struct ip_hdr *)(header + 1) : NULL;
}

/* The copy lacks the padding behind an IP packet, because no limit of a socket would count it.  */
static struct pbuf *
copy (struct ethernet *ethernet, const struct nic_frame *frame)
{
  const struct ip_hdr *ip = ip_header (frame);
  size_t length = frame->length;
  if (ip)
    length = LWIP_MIN (length, SIZEOF_ETH_HDR + (size_t)lwip_ntohs (IPH_LEN (ip)));
  struct pbuf *packet = pbuf_alloc (PBUF_RAW, (u16_t)length, PBUF_RAM);
  if (packet)
    memcpy (packet->payload, frame->data, length);
  nic_give_back (ethernet->nic, frame->buffer);
  return packet;
}

/* Returns whether FRAME claims to come from this machine.  A forged segment could make both ends of
   a local connection answer each other for ever.  */
static bool
poses_as_us (const struct ethernet *ethernet, const struct nic_frame *frame)
{
  const struct ip_hdr *ip = ip_header (frame);
  return ip
         && (ip->src.addr == netif_ip4_addr (&ethernet->netif)->addr
             || ip4_addr_isloopback (&ip->src));
}

/* Returns whether FRAME is an IP packet without data, or a fragment behind the longest packet.
   lwIP would join it with other fragments, and can then fail an assertion.  */
static bool
has_wrong_length (const struct nic_frame *frame)
{
  const struct ip_hdr *ip = ip_header (frame);
  unsigned bytes = ip ? lwip_ntohs (IPH_LEN (ip)) : 0;
  return ip && (bytes <= IPH_HL_BYTES (ip) || IPH_OFFSET_BYTES (ip) + bytes > UINT16_MAX);
}

static void
receive (void *context, const struct nic_frame *frame)
{
  struct ethernet *ethernet = context;
  if (poses_as_us (ethernet, frame) || has_wrong_length (frame))
    {
      nic_give_back (ethernet->nic, frame->buffer);
      return;
    }
  bool plenty = nic_spare_buffers (ethernet->nic) >= ethernet_copy_below_buffers;
  struct pbuf *packet = plenty ? lend (ethernet, frame) : copy (ethernet, frame);
  if (packet && ethernet->netif.input (packet, &ethernet->netif) != ERR_OK)
    pbuf_free (packet);
  port_packet_has_arrived ();
}

bool
ethernet_poll (struct ethernet *ethernet)
{
  return nic_poll (ethernet->nic, ethernet_frames_per_poll, receive, ethernet) > 0;
}
