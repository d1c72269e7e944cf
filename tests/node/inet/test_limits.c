/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests what inet refuses to strangers and to users who are not root.  The sockets and lwIP are
   real.  The test stands in for the card, and for the requests that wait.  */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>
#include <lwip/inet_chksum.h>
#include <lwip/init.h>
#include <lwip/prot/ethernet.h>
#include <lwip/prot/ip4.h>
#include "ethernet.h"
#include "port.h"
#include "socket.h"

#define IP(a, b, c, d) PP_HTONL (LWIP_MAKEU32 (a, b, c, d))
#define OWN_IP IP (10, 0, 0, 1)
#define LOOPBACK_IP IP (127, 0, 0, 1)

/* ---- the surroundings ---- */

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
  return NULL;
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
void
socket_wake_later (struct socket *socket)
{
}
void
socket_wake_forget (struct socket *socket)
{
}
void
operations_cancel (struct socket *socket, struct user *user, kern_return_t code)
{
}

static struct socket *
open_bound (int type, bool restricted)
{
  struct socket *socket;
  assert_int_equal (socket_make (type, 0, restricted, &socket), 0);
  assert_int_equal (socket_bind_place (socket, (struct place){ 0 }), 0);
  return socket;
}

/* ---- frames ---- */

/* Returns whether a datagram from the card reaches a socket.  */
static bool
frame_arrives (struct ethernet *ethernet, uint32_t from, uint32_t to)
{
  struct socket *socket = open_bound (socket_datagram, false);
  struct
  {
    struct eth_hdr ethernet;
    struct ip_hdr ip;
    struct udp_hdr udp;
  } frame = {
    .ethernet.type = PP_HTONS (ETHTYPE_IP),
    .ip = { ._len = PP_HTONS (IP_HLEN + UDP_HLEN),
            ._proto = IP_PROTO_UDP,
            .src = { from },
            .dest = { to } },
    .udp = { .dest = socket_local (socket).port, .len = PP_HTONS (UDP_HLEN) },
  };
  IPH_VHL_SET (&frame.ip, 4, IP_HLEN / 4);
  IPH_CHKSUM_SET (&frame.ip, inet_chksum (&frame.ip, IP_HLEN));
  arriving = (struct nic_frame){ .data = &frame, .length = sizeof frame };
  ethernet_poll (ethernet);
  bool arrived = socket->input.count > 0;
  socket_destroy (socket);
  return arrived;
}

static void
the_card_cannot_pose_as_this_machine (void **state)
{
  ip4_addr_t address = { OWN_IP }, netmask = { IP (255, 255, 255, 0) }, gateway = { 0 };
  struct ethernet *ethernet = ethernet_open (NULL, &address, &netmask, &gateway);
  assert_true (frame_arrives (ethernet, IP (10, 0, 0, 2), OWN_IP));
  assert_false (frame_arrives (ethernet, IP (10, 0, 0, 2), LOOPBACK_IP));
  assert_false (frame_arrives (ethernet, OWN_IP, OWN_IP));
  assert_false (frame_arrives (ethernet, IP (127, 1, 2, 3), OWN_IP));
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
  netif_poll_all ();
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
  while (sockets_first ())
    {
      sockets_first ()->reset_on_close = true;
      socket_destroy (sockets_first ());
    }
  netif_poll_all ();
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
  netif_poll_all ();
}

static void
unread_streams_leave_memory_for_root (void **state)
{
  struct socket *listener = open_bound (socket_stream, true);
  assert_int_equal (stream_listen (listener, 1), 0);
  for (int i = 1; i < sockets_restricted_max / 2; i++)
    {
      struct socket *near = open_bound (socket_stream, true);
      assert_int_equal (stream_connect (near, place_of (listener)), 0);
      netif_poll_all ();
      struct socket *far = listener->ready;
      assert_non_null (far);
      /* Accept the connection.  */
      tcp_backlog_accepted (far->tcp);
      listener->ready = NULL;
      listener->ready_end = &listener->ready;
      listener->ready_count = 0;
      for (int n = 0; n < 3; n++)
        {
          write_much (near);
          write_much (far);
        }
    }
  check_room_for_root ();
}

int
main (void)
{
  lwip_init ();
  const struct CMUnitTest tests[] = {
    cmocka_unit_test (the_card_cannot_pose_as_this_machine),
    cmocka_unit_test (unread_datagrams_leave_memory_for_root),
    cmocka_unit_test (unread_streams_leave_memory_for_root),
  };
  return cmocka_run_group_tests (tests, NULL, NULL);
}
