/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that users who are not root cannot take or forge root's traffic.  The sockets and lwIP are
   real.  */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <lwip/icmp.h>
#include <lwip/inet_chksum.h>
#include <lwip/init.h>
#include "loopback.h"
#include "socket.h"

#define LOOPBACK_IP PP_HTONL (IPADDR_LOOPBACK)

static const struct place anywhere = { 0, PP_HTONS (8080) };
static const struct place loopback = { LOOPBACK_IP, PP_HTONS (8080) };

static int
close_all (void **state)
{
  while (sockets_first ())
    socket_destroy (sockets_first ());
  return 0;
}

static void
only_root_binds_low_ports (void **state)
{
  for (int i = 0; i < 4; i++)
    {
      struct socket *socket;
      bool restricted = i % 2;
      assert_int_equal (
          socket_make (i < 2 ? socket_stream : socket_datagram, 0, restricted, &socket), 0);
      assert_int_equal (socket_bind_place (socket, (struct place){ .port = PP_HTONS (1023) }),
                        restricted ? HURD_EACCES : 0);
      socket_destroy (socket);
    }
}

/* Makes a socket with SO_REUSEADDR.  */
static struct socket *
open_sharing (int type, bool restricted)
{
  struct socket *socket;
  assert_int_equal (socket_make (type, 0, restricted, &socket), 0);
  if (type == socket_stream)
    ip_set_option (socket->tcp, SOF_REUSEADDR);
  else
    ip_set_option (socket->udp, SOF_REUSEADDR);
  return socket;
}

static void
root_shares_no_port_with_users (void **state)
{
  for (int i = 0; i < 8; i++)
    {
      int type = i & 4 ? socket_stream : socket_datagram;
      bool first = i & 1, second = i & 2;
      assert_int_equal (socket_bind_place (open_sharing (type, first), anywhere), 0);
      assert_int_equal (socket_bind_place (open_sharing (type, second), loopback),
                        first == second ? 0 : HURD_EADDRINUSE);
      close_all (state);
    }
}

static void
a_port_has_one_listener (void **state)
{
  struct socket *early = open_sharing (socket_stream, true);
  struct socket *server = open_sharing (socket_stream, true);
  assert_int_equal (socket_bind_place (early, loopback), 0);
  assert_int_equal (socket_bind_place (server, anywhere), 0);
  assert_int_equal (stream_listen (server, 1), 0);
  assert_int_equal (stream_listen (early, 1), HURD_EADDRINUSE);
}

static kern_return_t
send_icmp (struct socket *from, uint8_t type)
{
  struct icmp_echo_hdr message = { .type = type };
  message.chksum = inet_chksum (&message, sizeof message);
  struct operation send = {
    .to = { LOOPBACK_IP }, .has_to = true, .data = (char *)&message, .length = sizeof message
  };
  kern_return_t error = datagram_send (from, &send);
  loopback_poll ();
  return error;
}

static void
users_only_ping (void **state)
{
  struct socket *root, *user;
  assert_int_equal (socket_make (socket_raw, IP_PROTO_ICMP, false, &root), 0);
  assert_int_equal (socket_make (socket_raw, IP_PROTO_ICMP, true, &user), 0);
  assert_int_equal (send_icmp (user, ICMP_DUR), HURD_EPERM);
  assert_int_equal (send_icmp (root, ICMP_DUR), 0);
  assert_int_equal (root->input.count, 1);
  assert_int_equal (user->input.count, 0);
  assert_int_equal (send_icmp (user, ICMP_ECHO), 0);
  assert_int_equal (user->input.count, 1);
}

int
main (void)
{
  lwip_init ();
  const struct CMUnitTest tests[] = {
    cmocka_unit_test (only_root_binds_low_ports),
    cmocka_unit_test_teardown (root_shares_no_port_with_users, close_all),
    cmocka_unit_test_teardown (a_port_has_one_listener, close_all),
    cmocka_unit_test_teardown (users_only_ping, close_all),
  };
  return cmocka_run_group_tests (tests, NULL, NULL);
}
