/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that inet keeps room for root, and what full connections do.  The sockets and lwIP are
   real.  */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>
#include <lwip/init.h>
#include <lwip/priv/tcp_priv.h>
#include <lwip/prot/ip4.h>
#include <lwip/stats.h>
#include "loopback.h"
#include "port.h"
#include "socket.h"

#define IP(a, b, c, d) PP_HTONL (LWIP_MAKEU32 (a, b, c, d))
#define LOOPBACK_IP IP (127, 0, 0, 1)

static struct socket *
open_bound (int type, bool restricted)
{
  struct socket *socket;
  assert_int_equal (socket_make (type, 0, restricted, &socket), 0);
  assert_int_equal (socket_bind_place (socket, (struct place){}), 0);
  return socket;
}

/* ---- memory ---- */

enum { datagram_bytes = 60000, root_bytes_min = 4 << 20 };

static const char bytes[TCP_SND_BUF];

static struct place
place_of (const struct socket *socket)
{
  return (struct place){ LOOPBACK_IP, socket_local (socket).port };
}

static void
send_to (struct socket *from, const struct socket *to)
{
  struct operation send
      = { .to = place_of (to), .has_to = true, .data = bytes, .length = datagram_bytes };
  datagram_send (from, &send);
  loopback_poll ();
}

static void
close_all (void)
{
  while (sockets_first ())
    {
      sockets_first ()->reset_on_close = true;
      socket_destroy (sockets_first ());
    }
  loopback_poll ();
}

/* Checks that root can still work, and closes all sockets.  */
static void
check_room_for_root (void)
{
  struct socket *own = open_bound (socket_datagram, false);
  assert_in_range (port_memory_used (), port_memory_limit_bytes / 2,
                   port_memory_limit_bytes - root_bytes_min);
  send_to (own, own);
  assert_int_equal (own->input.count, 1);
  close_all ();
}

static void
unread_datagrams_leave_memory_for_root (void **state)
{
  for (int i = 0; i < sockets_restricted_max; i++)
    {
      struct socket *socket = open_bound (socket_datagram, true);
      for (int n = 0; n < 8; n++)
        send_to (socket, socket);
    }
  check_room_for_root ();
}

static void
write_much (struct socket *socket)
{
  struct operation send = { .data = bytes, .length = sizeof bytes };
  stream_try_send (socket, &send);
  loopback_poll ();
}

/* Connects NEAR, and returns the accepted end.  */
static struct socket *
connect_to (struct socket *near, struct socket *listener)
{
  assert_int_equal (stream_connect (near, place_of (listener)), 0);
  loopback_poll ();
  struct socket *far = listener->ready;
  assert_non_null (far);
  tcp_backlog_accepted (far->tcp);
  listener->ready = NULL;
  listener->ready_end = &listener->ready;
  listener->ready_count = 0;
  return far;
}

static void
unread_streams_leave_memory_for_root (void **state)
{
  struct socket *listener = open_bound (socket_stream, true);
  assert_int_equal (stream_listen (listener, 1), 0);
  for (int i = 1; i < sockets_restricted_max / 2; i++)
    {
      struct socket *near = open_bound (socket_stream, true), *far = connect_to (near, listener);
      for (int n = 0; n < 3; n++)
        {
          write_much (near);
          write_much (far);
        }
    }
  check_room_for_root ();
}

/* ---- full connections ---- */

enum { ticks_per_s = 1000 / TCP_TMR_INTERVAL, limit_s = 60 };

struct pair
{
  struct socket *near, *far;
};

static struct pair
open_pair (void)
{
  struct socket *listener = open_bound (socket_stream, false);
  struct socket *near = open_bound (socket_stream, false);
  assert_int_equal (stream_listen (listener, 1), 0);
  return (struct pair){ near, connect_to (near, listener) };
}

static void
pass_time (int seconds)
{
  for (int i = 0; i < seconds * ticks_per_s; i++)
    {
      tcp_tmr ();
      loopback_poll ();
    }
}

/* Gives lwIP up to LENGTH bytes, and returns how many it took.  */
static size_t
write_some (struct socket *socket, size_t length)
{
  struct operation send = { .data = bytes, .length = length };
  stream_try_send (socket, &send);
  return send.done;
}

static size_t
read_all (struct socket *socket)
{
  size_t length = socket->input.bytes;
  packet_queue_take (&socket->input, length);
  stream_taken (socket, length);
  loopback_poll ();
  return length;
}

/* Writes until neither end takes more.  SENT counts the bytes of each end.  */
static void
fill_both_ways (struct pair pair, size_t sent[2])
{
  for (int i = 0; i < 4; i++)
    {
      sent[0] += write_some (pair.near, sizeof bytes);
      sent[1] += write_some (pair.far, sizeof bytes);
      pass_time (2);
    }
}

static void
check_quiet (int seconds)
{
  unsigned before = lwip_stats.tcp.xmit;
  pass_time (seconds);
  assert_in_range (lwip_stats.tcp.xmit - before, 0, seconds * ticks_per_s);
}

/* Window updates must count at once, so the timers get only 1 s.  */
static void
check_arrival (struct socket *reader, size_t sent)
{
  size_t got = 0;
  for (int i = 0; i < 8; i++)
    got += read_all (reader);
  pass_time (1);
  assert_int_equal (got + read_all (reader), sent);
}

static void
connect_outlasts_a_full_backlog (void **state)
{
  struct socket *listener = open_bound (socket_stream, false);
  struct socket *first = open_bound (socket_stream, false);
  struct socket *second = open_bound (socket_stream, false);
  assert_int_equal (stream_listen (listener, 1), 0);
  assert_int_equal (stream_connect (first, place_of (listener)), 0);
  assert_int_equal (stream_connect (second, place_of (listener)), 0);
  pass_time (10);
  assert_int_equal (second->state, socket_connecting);
  assert_int_equal (stream_listen (listener, 2), 0);
  pass_time (2);
  assert_int_equal (second->state, socket_connected);
  socket_destroy (listener);
  close_all ();
}

static void
a_connection_that_is_full_both_ways_rests (void **state)
{
  struct pair pair = open_pair ();
  size_t sent[2] = {};
  fill_both_ways (pair, sent);
  assert_int_equal (pair.near->tcp->rcv_wnd + pair.far->tcp->rcv_wnd, 0);
  check_quiet (600); /* longer than lwIP waits for the answer to a window probe */
  check_arrival (pair.far, sent[0]);
  check_arrival (pair.near, sent[1]);
  close_all ();
}

static void
a_full_connection_rests_after_its_close (void **state)
{
  struct pair pair = open_pair ();
  size_t sent[2] = {};
  fill_both_ways (pair, sent);
  assert_int_equal (stream_shutdown (pair.near) | stream_shutdown (pair.far), 0);
  socket_destroy (pair.near);
  socket_destroy (pair.far);
  check_quiet (600);
  close_all ();
}

/* Each end has sent a whole window, which was lost.  So its acknowledgements lie at the edge of a
   window that is still open.  */
static void
lost_windows_start_no_exchange (void **state)
{
  struct pair pair = open_pair ();
  struct tcp_pcb *near = pair.near->tcp, *far = pair.far->tcp;
  near->snd_nxt += far->rcv_wnd;
  far->snd_nxt += near->rcv_wnd;
  tcp_send_empty_ack (near);
  check_quiet (1);
  close_all ();
}

static void
a_full_reader_answers_keepalives (void **state)
{
  struct pair pair = open_pair ();
  struct tcp_pcb *tcp = pair.near->tcp;
  ip_set_option (tcp, SOF_KEEPALIVE);
  tcp->keep_idle = tcp->keep_intvl = 1000;
  tcp->keep_cnt = 2;
  write_much (pair.near);
  pass_time (2);
  write_much (pair.near);
  pass_time (120);
  assert_int_equal (pair.near->state, socket_connected);
  close_all ();
}

/* ---- lwIP's pools ---- */

static void
check_new_connection (void)
{
  struct pair pair = open_pair ();
  assert_int_equal (write_some (pair.near, 1), 1);
  check_arrival (pair.far, 1);
}

/* The peers ask for segments of SEGMENT_BYTES, and close their windows.  */
static void
check_stalled_peers (uint16_t segment_bytes, bool restricted)
{
  struct socket *listener = open_bound (socket_stream, false);
  assert_int_equal (stream_listen (listener, 1), 0);
  for (int i = 0; i < sockets_max / 2 - 4; i++)
    {
      struct socket *near = open_bound (socket_stream, restricted);
      connect_to (near, listener);
      near->tcp->mss = segment_bytes;
      near->tcp->snd_wnd = 0;
      while (stream_writable (near))
        assert_true (write_some (near, sizeof bytes) > 0);
    }
  check_new_connection ();
  close_all ();
}

static void
stalled_peers_leave_segments_for_root (void **state)
{
  static const uint16_t sizes[] = { 1460, 1, 100, TCP_MSS };
  for (size_t i = 0; i < LWIP_ARRAYSIZE (sizes); i++)
    {
      check_stalled_peers (sizes[i], true);
      check_stalled_peers (sizes[i], false);
    }
}

static void
no_stream_is_writable_without_memory (void **state)
{
  struct pair pair = open_pair ();
  void *ballast = port_malloc (port_memory_limit_bytes - port_memory_used () - 64);
  bool writable = stream_writable (pair.near);
  port_free (ballast);
  assert_false (writable);
  close_all ();
}

static void
users_leave_listeners_and_raw_sockets_for_root (void **state)
{
  struct socket *raw;
  for (int i = 0; i < sockets_restricted_max / 2; i++)
    {
      stream_listen (open_bound (socket_stream, true), 1);
      socket_make (socket_raw, IP_PROTO_ICMP, true, &raw);
    }
  assert_int_equal (socket_make (socket_raw, IP_PROTO_ICMP, false, &raw), 0);
  check_new_connection ();
  close_all ();
}

/* ---- the end of a stream ---- */

enum { unread_bytes = 2 * socket_scarce_bytes_max, tail_bytes = 100 };

static void
shut_output (struct socket *socket)
{
  assert_int_equal (stream_shutdown (socket), 0);
  socket->output_shut = true;
  loopback_poll ();
}

/* Sends the last data and the FIN in one segment.  */
static void
send_tail (struct socket *socket)
{
  assert_int_equal (tcp_write (socket->tcp, bytes, tail_bytes, 0), ERR_OK);
  shut_output (socket);
}

static void
check_whole (struct socket *reader, size_t length)
{
  pass_time (1);
  size_t got = read_all (reader);
  pass_time (2 * TCP_MSL / 1000 + 1);
  assert_int_equal (got + read_all (reader), length);
  assert_true (reader->end_of_input);
  assert_int_equal (reader->error, 0);
  assert_null (reader->tcp);
  close_all ();
}

static void
check_tail_in_scarce_memory (bool shuts_first)
{
  struct pair pair = open_pair ();
  assert_int_equal (write_some (pair.near, unread_bytes), unread_bytes);
  pass_time (1);
  void *ballast = port_malloc (port_memory_limit_bytes / 2);
  assert_true (port_memory_is_scarce ());
  if (shuts_first)
    shut_output (pair.far);
  send_tail (pair.near);
  if (!shuts_first)
    shut_output (pair.far);
  port_free (ballast);
  check_whole (pair.far, unread_bytes + tail_bytes);
}

static void
the_tail_arrives_after_a_shutdown (void **state)
{
  check_tail_in_scarce_memory (true);
}

static void
the_tail_survives_a_shutdown (void **state)
{
  check_tail_in_scarce_memory (false);
}

static void
a_slow_local_reader_gets_the_tail_of_a_closed_connection (void **state)
{
  struct pair pair = open_pair ();
  assert_int_equal (write_some (pair.near, unread_bytes), unread_bytes);
  pass_time (1);
  void *ballast = port_malloc (port_memory_limit_bytes / 2);
  size_t rest = write_some (pair.near, socket_scarce_bytes_max);
  socket_destroy (pair.near);
  pass_time (2 * socket_orphan_scarce_ms / 1000);
  port_free (ballast);
  size_t got = 0;
  for (int seconds = 0; seconds < socket_orphan_ms / 1000 && got < unread_bytes + rest; seconds++)
    {
      got += read_all (pair.far);
      pass_time (1);
    }
  assert_int_equal (pair.far->error, 0);
  assert_int_equal (got, unread_bytes + rest);
  close_all ();
}

static void
the_tail_fits_behind_many_small_segments (void **state)
{
  struct pair pair = open_pair ();
  size_t sent = 0;
  tcp_nagle_disable (pair.near->tcp);
  shut_output (pair.far);
  while (pair.far->input.count < socket_segments_unread_max)
    {
      sent += write_some (pair.near, 1);
      loopback_poll ();
    }
  send_tail (pair.near);
  check_whole (pair.far, sent + tail_bytes);
}

/* ---- the edge of the window ---- */

static void
lose_next_packet (void)
{
  IPH_VHL_SET ((struct ip_hdr *)netif_find ("lo0")->loop_first->payload, 0, 0);
}

/* Sends data that nobody reads, until ROOM bytes of the window are left.  Returns their number.  */
static size_t
fill_window (struct pair pair, size_t room)
{
  size_t sent = 0;
  tcp_nagle_disable (pair.near->tcp);
  while (pair.far->tcp->rcv_wnd > room)
    {
      sent += write_some (pair.near, pair.far->tcp->rcv_wnd - room);
      pass_time (2);
    }
  return sent;
}

static void
an_early_fin_beyond_the_window_comes_again (void **state)
{
  enum { room_bytes = 16 << TCP_RCV_SCALE };
  struct pair pair = open_pair ();
  size_t sent = fill_window (pair, room_bytes);
  sent += write_some (pair.near, room_bytes - tail_bytes);
  lose_next_packet ();
  send_tail (pair.near);
  pass_time (5);
  shut_output (pair.far);
  check_whole (pair.far, sent + tail_bytes);
}

static void
a_window_probe_can_carry_the_last_byte (void **state)
{
  struct pair pair = open_pair ();
  size_t sent = fill_window (pair, 0);
  sent += write_some (pair.near, 1);
  packet_queue_take (&pair.far->input, tail_bytes);
  stream_taken (pair.far, tail_bytes);
  pass_time (10);
  check_arrival (pair.far, sent - tail_bytes);
  close_all ();
}

/* ---- retransmission ---- */

static void
a_failed_retransmission_keeps_its_place (void **state)
{
  enum { segments = 2, duplicates = 5 };
  struct pair pair = open_pair ();
  struct netif *loopback = netif_find ("lo0");
  tcp_nagle_disable (pair.near->tcp);
  for (int i = 0; i < segments; i++)
    {
      write_some (pair.near, tail_bytes);
      lose_next_packet ();
      loopback_poll ();
    }
  for (int i = 0; i < duplicates; i++)
    tcp_send_empty_ack (pair.far->tcp);
  loopback->loop_cnt_current += LWIP_LOOPBACK_MAX_PBUFS; /* no further packet fits */
  loopback_poll ();
  loopback->loop_cnt_current -= LWIP_LOOPBACK_MAX_PBUFS;
  assert_true (pair.near->tcp->flags & TF_INFR);
  send_tail (pair.near);
  pass_time (5);
  shut_output (pair.far);
  check_whole (pair.far, (segments + 1) * tail_bytes);
}

/* ---- loopback ---- */

static void
echo (void *count, struct udp_pcb *udp, struct pbuf *data, const ip_addr_t *from, u16_t port)
{
  ++*(unsigned *)count;
  udp_sendto (udp, data, from, port);
  pbuf_free (data);
}

static void
an_endless_exchange_leaves_time_for_requests (void **state)
{
  struct socket *socket = open_bound (socket_datagram, false);
  struct operation send = { .to = place_of (socket), .has_to = true, .data = bytes, .length = 1 };
  unsigned count = 0;
  udp_recv (socket->udp, echo, &count);
  datagram_send (socket, &send);
  loopback_poll ();
  loopback_poll ();
  assert_int_equal (count, 2 * loopback_packets_per_poll);
  assert_true (loopback_has_packets ());
  close_all ();
  assert_false (loopback_has_packets ());
}

int
main (void)
{
  alarm (limit_s);
  lwip_init ();
  const struct CMUnitTest tests[] = {
    cmocka_unit_test (unread_datagrams_leave_memory_for_root),
    cmocka_unit_test (unread_streams_leave_memory_for_root),
    cmocka_unit_test (connect_outlasts_a_full_backlog),
    cmocka_unit_test (a_connection_that_is_full_both_ways_rests),
    cmocka_unit_test (a_full_connection_rests_after_its_close),
    cmocka_unit_test (lost_windows_start_no_exchange),
    cmocka_unit_test (a_full_reader_answers_keepalives),
    cmocka_unit_test (stalled_peers_leave_segments_for_root),
    cmocka_unit_test (no_stream_is_writable_without_memory),
    cmocka_unit_test (users_leave_listeners_and_raw_sockets_for_root),
    cmocka_unit_test (the_tail_arrives_after_a_shutdown),
    cmocka_unit_test (the_tail_survives_a_shutdown),
    cmocka_unit_test (a_slow_local_reader_gets_the_tail_of_a_closed_connection),
    cmocka_unit_test (the_tail_fits_behind_many_small_segments),
    cmocka_unit_test (an_early_fin_beyond_the_window_comes_again),
    cmocka_unit_test (a_window_probe_can_carry_the_last_byte),
    cmocka_unit_test (a_failed_retransmission_keeps_its_place),
    cmocka_unit_test (an_endless_exchange_leaves_time_for_requests),
  };
  return cmocka_run_group_tests (tests, NULL, NULL);
}
