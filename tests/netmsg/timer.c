/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that the timer thread keeps time while it sends, and what a refused batch loses.  The test
   stands in for the link, the bridge, the socket and the clock.  */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "netmsg/net.c"

enum { DATAGRAMS = 10000, DATAGRAM_US = 100, GAP_US_MAX = 10000 };

static uint8_t output[DATAGRAM_BYTES_MAX];
static struct service service = { .output = output };
static uint64_t now = 1, ticked_at = 1, longest_gap_us;
static unsigned sent;
static const void *accepted;
static size_t accepted_bytes;

/* --- The surroundings --- */

uint64_t
bridge_now (void)
{
  return now;
}
void
bridge_enter (struct bridge *bridge)
{
}
void
bridge_lock (struct bridge *bridge)
{
}
void
bridge_unlock (struct bridge *bridge)
{
}
void
bridge_tick (struct bridge *bridge)
{
}
void
bridge_settle (struct bridge *bridge)
{
  net_flush (&service);
}
uint64_t
bridge_deadline (const struct bridge *bridge)
{
  return UINT64_MAX;
}

void
bridge_yield (struct bridge *bridge, unsigned limit_ms)
{
}

/* The test ends when the timer first sleeps.  */
bool
bridge_sleep (struct bridge *bridge, pthread_cond_t *condition, uint64_t deadline_us)
{
  pthread_exit (NULL);
}

void
sessions_retry_held (struct service *all)
{
}
void
sessions_check_budgets (struct service *all)
{
}
void
parents_check_soon (struct parents *parents)
{
}
void
parents_tick (struct parents *parents, struct bridge *bridge)
{
}
void
sessions_check_relays (struct service *all)
{
}
void
sessions_handle_events (struct service *all)
{
}
uint64_t
link_deadline (const struct link *link)
{
  return LINK_NEVER;
}
void
link_tick (struct link *link, uint64_t time)
{
  ticked_at = time;
}

/* A stream of datagrams without an address, so that none reaches a socket.  */
size_t
link_output (struct link *link, uint64_t time, void *buffer, size_t capacity,
             struct link_address *to)
{
  if (sent == DATAGRAMS)
    return 0;
  sent++;
  now += DATAGRAM_US;
  if (now - ticked_at > longest_gap_us)
    longest_gap_us = now - ticked_at;
  to->bytes = 0;
  return NET_DATAGRAM_BYTES;
}

kern_return_t
socket_create_address (mach_port_t server, int family, const_data_t address,
                       mach_msg_type_number_t bytes, mach_port_t *port)
{
  *port = 1;
  return KERN_SUCCESS;
}

/* A socket that refuses long datagrams.  */
kern_return_t
socket_send (socket_t socket, addr_port_t to, int flags, const_data_t data,
             mach_msg_type_number_t bytes, const_portarray_t ports, mach_msg_type_name_t type,
             mach_msg_type_number_t port_count, const_data_t control,
             mach_msg_type_number_t control_bytes, vm_size_t *amount)
{
  if (bytes > NET_DATAGRAM_BYTES)
    return EMSGSIZE;
  accepted = data;
  accepted_bytes = bytes;
  return KERN_SUCCESS;
}

/* --- The tests --- */

static void
refused_probe_is_lost_alone (void **state)
{
  static struct service batching = { .output = output, .socket = -1, .batches = true };
  struct batch batch
      = { .bytes = NET_DATAGRAM_BYTES_MOST + 100, .segment = NET_DATAGRAM_BYTES_MOST };

  address_pack (&(struct sockaddr_in){}, &batch.to);
  send_batch (&batching, &batch);
  assert_ptr_equal (accepted, output + batch.segment);
  assert_int_equal (accepted_bytes, 100);
}

static void
ticks_during_a_stream (void **state)
{
  pthread_t timer;

  assert_int_equal (pthread_create (&timer, NULL, timer_thread, &service), 0);
  assert_int_equal (pthread_join (timer, NULL), 0);
  assert_int_equal (sent, DATAGRAMS);
  assert_in_range (longest_gap_us, 1, GAP_US_MAX + DATAGRAM_US);
}

/* The timer thread never ends in netmsg, so it does not free its inbox.  */
const char *
__lsan_default_suppressions (void)
{
  return "leak:timer_thread";
}

int
main (void)
{
  const struct CMUnitTest tests[] = { cmocka_unit_test (ticks_during_a_stream),
                                      cmocka_unit_test (refused_probe_is_lost_alone) };

  return cmocka_run_group_tests (tests, NULL, NULL);
}
