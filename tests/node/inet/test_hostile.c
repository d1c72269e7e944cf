/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A hostile peer sends random TCP segments to a socket that a program uses.  No assertion may fail.
   Usage: test-inet-hostile [SEEDS [FIRST]].  With arguments, it prints each seed.  */
#include <assert.h>
#include <stdio.h>
#include <unistd.h>
#include <lwip/inet_chksum.h>
#include <lwip/init.h>
#include "port.h"
#include "port_hooks.h"
#include "socket.h"

enum { default_seeds = 1000, steps = 300, seed_limit_s = 60, own_port = 8080, peer_port = 81 };

static const ip4_addr_t own_ip = { PP_HTONL (0x0a000001) }, peer_ip = { PP_HTONL (0x0a000002) };
static const char bytes[TCP_SND_BUF];
static struct netif card;
static uint16_t dice[3], peer_window;
static bool scarce, failing;
static unsigned long reads; /* that found data; without them the segments have reached no socket */

#define CONNECTION (tcp_active_pcbs ? tcp_active_pcbs : tcp_tw_pcbs)
#define BELOW(limit) ((uint32_t)nrand48 (dice) % (limit))
#define ONE_OF(...) ((uint32_t[]){ __VA_ARGS__ }[BELOW (sizeof ((uint32_t[]){ __VA_ARGS__ }) / 4)])
#define NEAR(...) (ONE_OF (__VA_ARGS__) + ONE_OF (0, 0, 0, 0, 1, -1, 2, BELOW (200) - 100))

/* The sanitizer sees each of lwIP's blocks, because these replace the functions of port.c.  */
void *
__wrap_port_malloc (size_t size)
{
  return failing && !BELOW (8) ? NULL : malloc (size);
}
void
__wrap_port_free (void *block)
{
  free (block);
}
size_t
__wrap_port_memory_used (void)
{
  return scarce ? port_memory_limit_bytes / 8 * 7 : 0;
}

static err_t
card_send (struct netif *netif, struct pbuf *packet, const ip4_addr_t *to)
{
  return failing && !BELOW (8) ? ERR_MEM : ERR_OK;
}

static err_t
card_start (struct netif *netif)
{
  netif->output = card_send;
  netif->mtu = 1500;
  netif->flags = NETIF_FLAG_UP | NETIF_FLAG_LINK_UP;
  return ERR_OK;
}

static void
inject (uint8_t flags, uint32_t seqno, uint32_t ackno, uint32_t length)
{
  uint32_t options[10], words = flags & TCP_SYN || !BELOW (8) ? BELOW (11) : 0;
  for (unsigned i = 0; i < words; i++) /* segment size, window scale, SACK, padding, anything */
    options[i]
        = htonl (ONE_OF (0x02040000 | ONE_OF (0, 1, 100, 1460, 0xffff), 0x01030300 | BELOW (16),
                         0x01010402, 0x0101050a, 0x01010100 | BELOW (9), nrand48 (dice)));
  struct tcp_hdr tcp = { htons (peer_port), htons (own_port), htonl (seqno), htonl (ackno),
                         .wnd = htons (peer_window) };
  TCPH_HDRLEN_FLAGS_SET (&tcp, TCP_HLEN / 4 + words, flags);
  length = LWIP_MIN (length, 0xffff - IP_HLEN - TCP_HLEN - sizeof options);
  struct pbuf *packet = pbuf_alloc (PBUF_IP, TCP_HLEN + 4 * words + length, PBUF_RAM);
  if (!packet)
    return;
  memcpy (packet->payload, &tcp, TCP_HLEN);
  memcpy ((char *)packet->payload + TCP_HLEN, options, 4 * words);
  ((struct tcp_hdr *)packet->payload)->chksum
      = ip_chksum_pseudo (packet, IP_PROTO_TCP, packet->len, &peer_ip, &own_ip);
  struct ip_hdr ip = { ._proto = IP_PROTO_TCP, .src = { peer_ip.addr }, .dest = { own_ip.addr } };
  IPH_LEN_SET (&ip, htons (IP_HLEN + packet->len));
  IPH_VHL_SET (&ip, 4, IP_HLEN / 4);
  IPH_CHKSUM_SET (&ip, inet_chksum (&ip, IP_HLEN));
  pbuf_add_header (packet, IP_HLEN);
  memcpy (packet->payload, &ip, IP_HLEN);
  /* Fragments arrive as a chain of buffers.  */
  uint32_t cut = IP_HLEN + 8 * ONE_OF (3, 4, 5, 20);
  struct pbuf *rest;
  if (cut < packet->len && !BELOW (4)
      && (rest = pbuf_alloc (PBUF_RAW, packet->len - cut, PBUF_RAM)))
    {
      pbuf_copy_partial (packet, rest->payload, rest->len, cut);
      packet->len = packet->tot_len = cut;
      pbuf_cat (packet, rest);
    }
  ip4_input (packet, &card);
  port_packet_has_arrived ();
}

static void
send_segment (const struct tcp_pcb *tcp)
{
  uint32_t next = tcp->rcv_nxt, edge = next + tcp->rcv_wnd;
  uint32_t queued = tcp->ooseq ? tcp->ooseq->tcphdr->seqno : next;
  uint32_t seqno = NEAR (next, next, edge, queued, next + BELOW (tcp->rcv_wnd + 1),
                         next - BELOW (2000), edge - BELOW (200));
  uint32_t ackno = NEAR (tcp->lastack, tcp->lastack, tcp->snd_nxt, tcp->lastack + tcp->mss);
  uint32_t length = BELOW (3) ? NEAR (1, 100, 1460, edge - seqno, queued - seqno) : 0;
  uint8_t flags = BELOW (16) ? TCP_ACK | (BELOW (16) ? 0 : TCP_FIN) : BELOW (64);
  if (tcp->state < ESTABLISHED && BELOW (4))
    inject (TCP_ACK | (tcp->state == SYN_SENT ? TCP_SYN : 0), next, tcp->snd_nxt, 0);
  else if (BELOW (3))
    inject (flags, seqno, ackno, length);
  else /* duplicates start a fast retransmission */
    for (int n = BELOW (6); n--;)
      inject (TCP_ACK, next, ackno, 0);
}

static void
use (struct socket *socket)
{
  uint32_t window = socket->tcp ? socket->tcp->snd_wnd : 0, what = BELOW (64);
  uint32_t length = NEAR (1, 1, 100, 1460, window, BELOW (70000)) % sizeof bytes;
  struct operation send = { .data = bytes, .length = length };
  socket_select (socket, ~0);
  if (what < 40)
    stream_try_send (socket, &send);
  else if (what < 60)
    {
      length = LWIP_MIN (length, socket->input.bytes);
      reads += length > 0;
      packet_queue_take (&socket->input, length);
      stream_taken (socket, length);
    }
  else if (what == 60 && socket->tcp)
    socket->tcp->flags ^= TF_NODELAY;
  else if (what == 61 && !socket->output_shut)
    socket->output_shut = !stream_shutdown (socket);
  else if (what == 62 && !BELOW (4))
    socket->input_shut = true;
  else if (what == 63)
    socket_destroy (socket);
}

static void
run (unsigned seed)
{
  struct socket *socket;
  memcpy (dice, (unsigned short[]){ seed >> 16, seed, seed * 40503 }, sizeof dice);
  scarce = failing = false;
  peer_window = ONE_OF (0, 100, 0xffff);
  assert (!socket_make (socket_stream, 0, BELOW (2), &socket));
  assert (!socket_bind_place (socket, (struct place){ own_ip.addr, htons (own_port) }));
  if (BELOW (2))
    assert (!stream_connect (socket, (struct place){ peer_ip.addr, htons (peer_port) }));
  else if (!stream_listen (socket, 1))
    inject (TCP_SYN, NEAR (0, 1u << 31, -70000), 0, 0);
  failing = !BELOW (4);
  for (int i = 0; i < steps && CONNECTION; i++)
    {
      socket = sockets_first ();
      bool usable = socket && socket->state != socket_listening;
      assert (!usable || !socket->tcp || socket->tcp == CONNECTION);
      if (!BELOW (4))
        peer_window = ONE_OF (0, 0, 1, 2, 100, 4096, 0xffff, BELOW (0xffff));
      scarce ^= !BELOW (scarce ? 20 : 100);
      if (BELOW (2))
        send_segment (CONNECTION);
      else if (BELOW (3) && usable)
        use (socket);
      else
        for (int ticks = ONE_OF (1, 2, 10, 40); ticks--;)
          tcp_tmr ();
      if (sockets_count () == 2) /* the program accepts, and closes the listener */
        {
          socket->ready = NULL;
          socket_destroy (socket);
        }
    }
  while (sockets_first ())
    socket_destroy (sockets_first ());
  while (CONNECTION)
    tcp_abort (CONNECTION);
}

int
main (int argc, char **argv)
{
  unsigned seeds = argc > 1 ? atoi (argv[1]) : default_seeds, first = argc > 2 ? atoi (argv[2]) : 0;
  lwip_init ();
  netif_add (&card, &own_ip, &(ip4_addr_t){ PP_HTONL (0xffffff00) }, NULL, NULL, card_start, NULL);
  run (29437); /* rare: lwIP splits off a piece that the peer has acknowledged */
  run (7961);  /* rare: refused data moves the window's edge */
  for (unsigned seed = first; seed < first + seeds; seed++)
    {
      if (argc > 1)
        fprintf (stderr, "seed %u\n", seed);
      alarm (seed_limit_s);
      run (seed);
    }
  printf ("1..1\n%sok 1 - no segment stops inet (%lu reads)\n", reads >= seeds ? "" : "not ",
          reads);
  return reads < seeds;
}
