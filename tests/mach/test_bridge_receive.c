/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests a received message while the engine lacks memory.  The test stands in for the engine, the
   kernel and the bridge's other threads.  */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "core/base/heap.h"
#include "mach/bridge_receive.c"

enum { DESTINATION = 1, REPLY_PROXY, REPLY_NAME = 100, TRIES = 2 };

static struct bridge bridge;
static struct wire_right offered[TRIES]; /* the reply port, as the engine sees it in each try */
static unsigned tries;

/* --- The surroundings --- */

enum dr_status
rights_message (struct rights *rights, uint64_t now, uint32_t proxy,
                const struct wire_message *message)
{
  offered[tries++] = message->reply;
  if (tries < TRIES)
    return DR_NO_MEMORY;
  dr_buf_drop (message->body.buf);
  return DR_OK;
}

/* Another thread hands the receive right of the reply port to a task.  */
void
bridge_leave (struct bridge *left)
{
  map_remove (&left->proxies.by_port, REPLY_NAME);
}

struct proxy *
proxies_by_port (const struct proxies *proxies, mach_port_t port)
{
  return map_get (&proxies->by_port, port);
}
void
bridge_enter (struct bridge *entered)
{
}
uint64_t
bridge_now (void)
{
  return 1;
}
void
rights_tick (struct rights *rights, uint64_t now)
{
}
void
controls_see_off (struct controls *controls, uint32_t proxy, const struct wire_message *message)
{
}
mach_port_t
mach_task_self (void)
{
  return MACH_PORT_NULL;
}
kern_return_t
mach_port_deallocate (mach_port_t task, mach_port_t name)
{
  return KERN_SUCCESS;
}

/* --- Tests --- */

static void
a_right_outlives_the_arrival_of_its_port (void **state)
{
  struct proxy proxy = { .number = REPLY_PROXY, .port = REPLY_NAME };
  mach_msg_header_t header
      = { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_PORT_SEND, MACH_MSG_TYPE_PORT_SEND),
          .msgh_size = sizeof header,
          .msgh_remote_port = REPLY_NAME };

  bridge.alloc = dr_heap;
  assert_true (map_put (&bridge.proxies.by_port, REPLY_NAME, &proxy));
  assert_true (give_to_engine (&bridge, DESTINATION, &header));
  assert_int_equal (offered[0].reference, WIRE_PROXY);
  assert_int_equal (offered[1].reference, WIRE_LOCAL);
  assert_int_equal (offered[1].name, REPLY_NAME);
  map_free (&bridge.proxies.by_port);
}

int
main (void)
{
  const struct CMUnitTest tests[] = { cmocka_unit_test (a_right_outlives_the_arrival_of_its_port) };

  return cmocka_run_group_tests (tests, NULL, NULL);
}
