/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests inet with the frames of strangers and of slow peers.  The sockets and lwIP are real.  The
   test stands in for the card.  */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>
#include <lwip/etharp.h>
#include <lwip/inet_chksum.h>
#include <lwip/init.h>
#include <lwip/priv/tcp_priv.h>
#include <lwip/prot/ip4.h>
#include <lwip/stats.h>
#include "ethernet.h"
#include "port.h"
#include "socket.h"

#define IP(a, b, c, d) PP_HTONL (LWIP_MAKEU32 (a, b, c, d))
#define OWN_IP IP (10, 0, 0, 1)
#define PEER_IP IP (10, 0, 0, 2)

/* ---- the card ---- */

static struct ethernet *ethernet;
static const uint8_t card_address[ETH_HWADDR_LEN] = { 2, 0, 0, 0, 0, 1 };
static struct nic_frame arriving;

const uint8_t *
nic_address (const struct nic *nic)
{
  return card_address;
}
unsigned
nic_buffer_count (const struct nic *nic)
{
  return 1;
}
unsigned
nic_spare_buffers (const struct nic *nic)
{
  return 0;
}
void
nic_give_back (struct nic *nic, uint32_t buffer)
{
}
void *
nic_send_buffer (struct nic *nic)
{
  static char room[nic_frame_bytes_max];
  return room;
}
void
nic_send (struct nic *nic, size_t length)
{
}
unsigned
nic_poll (struct nic *nic, unsigned limit, nic_sink *sink, void *context)
{
  sink (context, &arriving);
  return 1;
}

/* ---- frames ---- */

/* Each frame is padded to the largest size.  */
struct frame
{
  struct eth_hdr ethernet;
  union
  {
    struct etharp_hdr arp;
    struct
    {
      struct ip_hdr ip;
      union
      {
        struct udp_hdr udp;
        struct tcp_hdr tcp;
      };
    };
    char bytes[nic_frame_bytes_max - SIZEOF_ETH_HDR];
  };
};

static void
arrive (struct frame *frame, uint16_t type)
{
  frame->ethernet.type = lwip_htons (type);
  arriving = (struct nic_frame){ .data = frame, .length = sizeof *frame };
  ethernet_poll (ethernet);
}

/* The IP packet in FRAME has BYTES behind its header.  */
static void
arrive_by_ip (struct frame *frame, uint32_t from, uint32_t to, uint8_t protocol, uint16_t bytes)
{
  frame->ip = (struct ip_hdr){ ._len = lwip_htons (IP_HLEN + bytes),
                               ._offset = frame->ip._offset,
                               ._proto = protocol,
                               .src = { from },
                               .dest = { to } };
  IPH_VHL_SET (&frame->ip, 4, IP_HLEN / 4);
  IPH_CHKSUM_SET (&frame->ip, inet_chksum (&frame->ip, IP_HLEN));
  arrive (frame, ETHTYPE_IP);
}

static void
send_datagram (uint32_t from, uint32_t to, uint16_t port)
{
  struct frame frame = { .udp = { .dest = port, .len = PP_HTONS (UDP_HLEN) } };
  arrive_by_ip (&frame, from, to, IP_PROTO_UDP, UDP_HLEN);
}

/* The segment has BYTES of zeros as its data.  */
static void
send_segment (struct tcp_hdr header, uint8_t flags, uint16_t bytes)
{
  struct frame frame = { .tcp = header };
  struct pbuf segment
      = { .payload = &frame.tcp, .len = TCP_HLEN + bytes, .tot_len = TCP_HLEN + bytes };
  TCPH_HDRLEN_FLAGS_SET (&frame.tcp, TCP_HLEN / 4, flags);
  frame.tcp.chksum = ip_chksum_pseudo (&segment, IP_PROTO_TCP, segment.len,
                                       &(ip4_addr_t){ PEER_IP }, &(ip4_addr_t){ OWN_IP });
  arrive_by_ip (&frame, PEER_IP, OWN_IP, IP_PROTO_TCP, segment.len);
}

static struct socket *
open_bound (int type)
{
  struct socket *socket;
  assert_int_equal (socket_make (type, 0, false, &socket), 0);
  assert_int_equal (socket_bind_place (socket, (struct place){}), 0);
  return socket;
}

/* ---- the tests ---- */

static bool
reaches_a_socket (uint32_t from, uint32_t to)
{
  struct socket *socket = open_bound (socket_datagram);
  send_datagram (from, to, socket_local (socket).port);
  bool arrived = socket->input.count > 0;
  socket_destroy (socket);
  return arrived;
}

static void
the_card_cannot_pose_as_this_machine (void **state)
{
  assert_true (reaches_a_socket (PEER_IP, OWN_IP));
  assert_false (reaches_a_socket (PEER_IP, IP (127, 0, 0, 1)));
  assert_false (reaches_a_socket (OWN_IP, OWN_IP));
  assert_false (reaches_a_socket (IP (127, 1, 2, 3), OWN_IP));
}

static void
a_broadcast_reaches_only_sockets_without_an_address (void **state)
{
  const uint32_t addresses[] = { 0, IP (127, 0, 0, 1), OWN_IP, 0 };
  enum { count = sizeof addresses / sizeof *addresses, port = PP_HTONS (4000) };
  struct socket *sockets[count];
  for (int i = 0; i < count; i++)
    {
      assert_int_equal (socket_make (socket_datagram, 0, false, &sockets[i]), 0);
      ip_set_option (sockets[i]->udp, SOF_REUSEADDR);
      assert_int_equal (
          socket_bind_place (sockets[i], (struct place){ .ip = addresses[i], .port = port }), 0);
    }
  send_datagram (PEER_IP, IP (255, 255, 255, 255), port);
  send_datagram (PEER_IP, IP (10, 0, 0, 255), port);
  for (int i = 0; i < count; i++)
    {
      assert_int_equal (sockets[i]->input.count, addresses[i] ? 0 : 2);
      socket_destroy (sockets[i]);
    }
}

static void
padding_takes_no_memory (void **state)
{
  struct socket *socket = open_bound (socket_datagram);
  size_t before = port_memory_used ();
  send_datagram (PEER_IP, OWN_IP, socket_local (socket).port);
  assert_in_range (port_memory_used () - before, 1, socket_datagram_overhead_bytes);
  socket_destroy (socket);
}

/* The two fragments would make an echo request.  */
static void
an_empty_fragment_is_dropped (void **state)
{
  struct frame frame = { .ip._offset = PP_HTONS (IP_MF) };
  memcpy (frame.bytes + IP_HLEN, "\x08\x00\xf7\xff", 4);
  arrive_by_ip (&frame, IP (10, 0, 0, 99), OWN_IP, IP_PROTO_ICMP, 8);
  size_t before = port_memory_used ();
  frame.ip._offset = PP_HTONS (1);
  arrive_by_ip (&frame, IP (10, 0, 0, 99), OWN_IP, IP_PROTO_ICMP, 0);
  assert_int_equal (port_memory_used (), before);
}

/* inet answers each datagram for a closed port, so it asks for the sender's address.  */
static void
absent_hosts_push_no_peer_out_of_the_arp_table (void **state)
{
  struct frame frame = { .arp = { PP_HTONS (1), PP_HTONS (ETHTYPE_IP), ETH_HWADDR_LEN, 4,
                                  PP_HTONS (ARP_REPLY), .shwaddr = { { 2, 0, 0, 0, 0, 2 } } } };
  struct eth_addr *card;
  const ip4_addr_t peer = { PEER_IP }, own = { OWN_IP }, *found;
  IPADDR_WORDALIGNED_COPY_FROM_IP4_ADDR_T (&frame.arp.sipaddr, &peer);
  IPADDR_WORDALIGNED_COPY_FROM_IP4_ADDR_T (&frame.arp.dipaddr, &own);
  arrive (&frame, ETHTYPE_ARP);
  for (int host = 3; host < 255; host++)
    send_datagram (IP (10, 0, 0, host), OWN_IP, PP_HTONS (9));
  for (int host = 256; host < 4096; host++)
    send_datagram (IP (169, 254, host >> 8, host), OWN_IP, PP_HTONS (9));
  assert_true (etharp_find_addr (netif_default, &peer, &card, &found) >= 0);
}

/* Connects from PORT to LISTENER.  Returns the header for the peer's next segment.  */
static struct tcp_hdr
shake_hands (struct socket *listener, uint16_t port)
{
  struct tcp_hdr header = { lwip_htons (port), socket_local (listener).port, .wnd = 0xffff };
  send_segment (header, TCP_SYN, 0);
  header.ackno = lwip_htonl (tcp_active_pcbs->snd_nxt);
  header.seqno = PP_HTONL (1);
  send_segment (header, TCP_ACK, 0);
  return header;
}

/* Opens connections, and sends segments of BYTES behind a gap on each.  */
static void
check_gaps (uint16_t bytes)
{
  struct socket *listener = open_bound (socket_stream);
  assert_int_equal (stream_listen (listener, socket_backlog_max), 0);
  for (int i = 1; i <= socket_backlog_max; i++)
    {
      struct tcp_hdr header = shake_hands (listener, i);
      for (uint32_t at = 2, n = 0; at < 60000 && n < 100; at += bytes + 1, n++)
        {
          header.seqno = lwip_htonl (at);
          send_segment (header, TCP_ACK, bytes);
        }
      assert_true (i > 1 || tcp_active_pcbs->ooseq);
    }
  assert_int_equal (listener->ready_count, socket_backlog_max);
  assert_in_range (port_memory_used (), 0, port_memory_limit_bytes / 3);
  assert_in_range (lwip_stats.memp[MEMP_TCP_SEG]->used, 0, 8192 / 3);
  socket_destroy (listener);
}

static void
data_behind_gaps_leaves_room_for_others (void **state)
{
  check_gaps (1);
  check_gaps (TCP_MSS);
}

/* Only the last byte of each segment is new.  */
static void
repeated_data_leaves_room_for_others (void **state)
{
  struct socket *listener = open_bound (socket_stream);
  void *ballast = port_malloc (port_memory_limit_bytes / 2);
  assert_int_equal (stream_listen (listener, 1), 0);
  struct tcp_hdr header = shake_hands (listener, 1);
  size_t before = port_memory_used ();
  for (uint32_t end = 2; !stream_is_full (listener->ready); end++)
    {
      header.seqno = lwip_htonl (end - TCP_MSS);
      send_segment (header, TCP_ACK, TCP_MSS);
    }
  assert_in_range (port_memory_used () - before, 1, socket_scarce_bytes_max);
  port_free (ballast);
  socket_destroy (listener);
}

/* ---- connections without a socket ---- */

enum { ticks_per_s = 1000 / TCP_TMR_INTERVAL, answer_bytes = 30000 };

static void
abort_all (void)
{
  /* A listener owns its waiting connections, and is older.  */
  for (struct socket *oldest; (oldest = sockets_first ()); socket_destroy (oldest))
    while (oldest->next)
      oldest = oldest->next;
  while (tcp_active_pcbs)
    tcp_abort (tcp_active_pcbs);
}

/* Answers a connection from PORT to LISTENER, and closes it.  The peer's window is closed.  Returns
   the header for the peer's next segment.  */
static struct tcp_hdr
answer_and_close (struct socket *listener, uint16_t port, size_t length, bool peer_ends)
{
  static const char answer[answer_bytes];
  struct tcp_hdr header = { lwip_htons (port), socket_local (listener).port };
  send_segment (header, TCP_SYN, 0);
  header.ackno = lwip_htonl (tcp_active_pcbs->snd_nxt);
  header.seqno = PP_HTONL (1);
  send_segment (header, TCP_ACK | (peer_ends ? TCP_FIN : 0), 0);
  header.seqno = lwip_htonl (1 + peer_ends);
  struct socket *socket = listener->ready;
  assert_non_null (socket);
  tcp_backlog_accepted (socket->tcp);
  listener->ready = NULL;
  listener->ready_end = &listener->ready;
  listener->ready_count = 0;
  assert_int_equal (
      stream_try_send (socket, &(struct operation){ .data = answer, .length = length }), 0);
  socket_destroy (socket);
  return header;
}

/* Returns after how many seconds a closed connection is gone, or an hour.  Its peer answers all
   probes, and reads a segment every READ_EVERY_S seconds; 0: never.  USED_BYTES of inet's memory
   are in use.  *UNREAD gets the number of bytes that the peer lacks.  */
static int
orphan_seconds (bool peer_ends, int read_every_s, size_t used_bytes, int *unread)
{
  struct socket *listener = open_bound (socket_stream);
  assert_int_equal (stream_listen (listener, 1), 0);
  struct tcp_hdr header = answer_and_close (listener, 1, answer_bytes, peer_ends);
  uint32_t end = lwip_ntohl (header.ackno) + answer_bytes;
  void *ballast = port_malloc (used_bytes);
  int seconds = 0;
  while (tcp_active_pcbs && ++seconds < 3600)
    {
      if (read_every_s && seconds % read_every_s == 0)
        {
          header.wnd = lwip_htons (2 * tcp_active_pcbs->mss);
          send_segment (header, TCP_ACK, 0);
          header.ackno = lwip_htonl (tcp_active_pcbs->snd_nxt);
          header.wnd = 0;
        }
      send_segment (header, TCP_ACK, 0);
      for (int i = 0; i < ticks_per_s; i++)
        tcp_tmr ();
    }
  port_free (ballast);
  abort_all ();
  *unread = LWIP_MAX ((int32_t)(end - lwip_ntohl (header.ackno)), 0);
  return seconds;
}

static void
a_closed_connection_does_not_wait_for_ever (void **state)
{
  const size_t all = port_memory_limit_bytes;
  int unread;
  for (int peer_ends = 0; peer_ends < 2; peer_ends++)
    {
      assert_in_range (orphan_seconds (peer_ends, 0, 0, &unread), 600, 605);
      assert_in_range (orphan_seconds (peer_ends, 0, all / 2, &unread), 30, 35);
      assert_in_range (orphan_seconds (peer_ends, 1, all / 32 * 31, &unread), 1, 5);
    }
}

static void
a_slow_reader_gets_all_of_a_closed_connection (void **state)
{
  int unread;
  for (int peer_ends = 0; peer_ends < 2; peer_ends++)
    {
      assert_true (orphan_seconds (peer_ends, 100, 0, &unread) > 2000);
      assert_int_equal (unread, 0);
      orphan_seconds (peer_ends, 20, port_memory_limit_bytes / 2, &unread);
      assert_int_equal (unread, 0);
    }
}

static void
a_small_window_brings_no_early_fin (void **state)
{
  struct socket *listener = open_bound (socket_stream);
  assert_int_equal (stream_listen (listener, 1), 0);
  struct tcp_hdr header = answer_and_close (listener, 1, 200, false);
  header.wnd = PP_HTONS (100);
  send_segment (header, TCP_ACK, 0);
  for (int i = 0; i < 10 * ticks_per_s && !tcp_active_pcbs->unacked; i++)
    tcp_tmr ();
  assert_non_null (tcp_active_pcbs->unacked);
  assert_int_equal (TCP_TCPLEN (tcp_active_pcbs->unacked), 100);
  assert_int_equal (TCP_TCPLEN (tcp_active_pcbs->unsent), 101);
  abort_all ();
}

static void
check_connections_for_root (struct socket *listener)
{
  assert_int_equal (lwip_stats.memp[MEMP_TCP_PCB]->used, MEMP_NUM_TCP_PCB);
  open_bound (socket_stream);
  answer_and_close (listener, 0xffff, 1, false);
  abort_all ();
}

static void
closed_connections_make_room_for_new_ones (void **state)
{
  struct socket *listener = open_bound (socket_stream);
  assert_int_equal (stream_listen (listener, 1), 0);
  for (int port = 1; port <= MEMP_NUM_TCP_PCB; port++)
    answer_and_close (listener, port, 1, false);
  check_connections_for_root (listener);
}

static void
half_open_connections_of_users_make_room_for_root (void **state)
{
  struct socket *listener = open_bound (socket_stream), *other;
  assert_int_equal (stream_listen (listener, 1), 0);
  for (int i = 0; i < MEMP_NUM_TCP_PCB / socket_backlog_max; i++)
    {
      assert_int_equal (socket_make (socket_stream, 0, true, &other), 0);
      assert_int_equal (stream_listen (other, socket_backlog_max), 0);
      for (int port = 1; port <= socket_backlog_max; port++)
        send_segment ((struct tcp_hdr){ lwip_htons (port), socket_local (other).port }, TCP_SYN, 0);
    }
  check_connections_for_root (listener);
}

/* ---- slow peers and full sockets ---- */

static void
pass_seconds (int seconds)
{
  for (int i = 0; i < seconds * ticks_per_s; i++)
    tcp_tmr ();
}

static struct socket *
open_listener (void)
{
  abort_all ();
  struct socket *listener = open_bound (socket_stream);
  assert_int_equal (stream_listen (listener, 1), 0);
  return listener;
}

static void
the_last_answer_outlasts_a_minute_of_silence (void **state)
{
  answer_and_close (open_listener (), 1, answer_bytes, true);
  pass_seconds (60);
  assert_non_null (tcp_active_pcbs);
}

static void
a_sender_waits_for_a_peer_that_answers (void **state)
{
  struct socket *listener = open_listener ();
  struct tcp_hdr header = shake_hands (listener, 1);
  stream_try_send (listener->ready, &(struct operation){ .data = "x", .length = 1 });
  for (int i = 0; i < 360; i++, pass_seconds (10))
    send_segment (header, TCP_ACK, 0);
  assert_non_null (tcp_active_pcbs);
}

/* Sends segments in order while the only connection takes them.  */
static void
fill_connection (struct tcp_hdr *header)
{
  for (struct tcp_pcb *tcp = tcp_active_pcbs; tcp->rcv_wnd > 0 && !tcp->refused_data;)
    {
      send_segment (*header, TCP_ACK, TCP_MSS);
      header->seqno = lwip_htonl (tcp->rcv_nxt);
    }
}

static void
a_full_socket_answers (void **state)
{
  struct tcp_hdr header = shake_hands (open_listener (), 1);
  void *ballast = port_malloc (port_memory_limit_bytes / 2);
  fill_connection (&header);
  unsigned before = lwip_stats.tcp.xmit;
  send_segment (header, TCP_ACK, 1);
  port_free (ballast);
  assert_int_equal (lwip_stats.tcp.xmit, before + 1);
}

static void
a_read_opens_a_window_without_scaling (void **state)
{
  struct socket *listener = open_listener ();
  struct tcp_hdr header = shake_hands (listener, 1);
  fill_connection (&header);
  pass_seconds (1);
  unsigned before = lwip_stats.tcp.xmit;
  stream_taken (listener->ready, listener->ready->input.bytes);
  assert_int_equal (lwip_stats.tcp.xmit, before + 1);
}

static void
data_behind_a_gap_gets_no_reserved_memory (void **state)
{
  struct tcp_hdr header = shake_hands (open_listener (), 1);
  void *ballast = port_malloc (port_memory_limit_bytes / 4 * 3);
  header.seqno = PP_HTONL (2);
  send_segment (header, TCP_ACK, TCP_MSS);
  port_free (ballast);
  assert_null (tcp_active_pcbs->ooseq);
}

static void
a_connection_by_the_last_syn_lasts (void **state)
{
  struct socket *socket = open_bound (socket_stream);
  stream_connect (socket, (struct place){ PEER_IP, PP_HTONS (1) });
  while (socket->tcp->nrtx < TCP_SYNMAXRTX)
    tcp_tmr ();
  send_segment ((struct tcp_hdr){ PP_HTONS (1), socket_local (socket).port,
                                  .ackno = lwip_htonl (socket->tcp->snd_nxt) },
                TCP_SYN | TCP_ACK, 0);
  pass_seconds (1);
  assert_int_equal (socket->state, socket_connected);
}

int
main (void)
{
  ip4_addr_t address = { OWN_IP }, netmask = { IP (255, 255, 255, 0) }, gateway = {};
  const struct CMUnitTest tests[] = {
    cmocka_unit_test (the_card_cannot_pose_as_this_machine),
    cmocka_unit_test (a_broadcast_reaches_only_sockets_without_an_address),
    cmocka_unit_test (padding_takes_no_memory),
    cmocka_unit_test (an_empty_fragment_is_dropped),
    cmocka_unit_test (absent_hosts_push_no_peer_out_of_the_arp_table),
    cmocka_unit_test (data_behind_gaps_leaves_room_for_others),
    cmocka_unit_test (repeated_data_leaves_room_for_others),
    cmocka_unit_test (a_closed_connection_does_not_wait_for_ever),
    cmocka_unit_test (a_slow_reader_gets_all_of_a_closed_connection),
    cmocka_unit_test (a_small_window_brings_no_early_fin),
    cmocka_unit_test (closed_connections_make_room_for_new_ones),
    cmocka_unit_test (half_open_connections_of_users_make_room_for_root),
    cmocka_unit_test (the_last_answer_outlasts_a_minute_of_silence),
    cmocka_unit_test (a_sender_waits_for_a_peer_that_answers),
    cmocka_unit_test (a_full_socket_answers),
    cmocka_unit_test (a_read_opens_a_window_without_scaling),
    cmocka_unit_test (data_behind_a_gap_gets_no_reserved_memory),
    cmocka_unit_test (a_connection_by_the_last_syn_lasts),
  };
  lwip_init ();
  ethernet = ethernet_open (NULL, &address, &netmask, &gateway);
  return cmocka_run_group_tests (tests, NULL, NULL);
}
