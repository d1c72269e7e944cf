/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which messages the receive thread touches itself.  The test stands in for the clock, the
   kernel and the bridge's other threads.  */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <mach.h>

/* The host's mach.h lacks these.  */
mach_port_t mach_thread_self (void);
kern_return_t thread_abort (mach_port_t thread);

#include "mach/bridge_touch.c"

static uint64_t now, touch_us;
static bool is_anonymous, is_handed_over;

/* --- The surroundings --- */

uint64_t
bridge_now (void)
{
  return now;
}
bool
resident_touch (const mach_msg_header_t *message)
{
  now += touch_us;
  return true;
}
bool
resident_is_anonymous (const mach_msg_header_t *message)
{
  return is_anonymous;
}
bool
resident_needed (const mach_msg_header_t *message)
{
  return true;
}
uint64_t
resident_bytes (const mach_msg_header_t *message)
{
  return 0;
}
uint64_t
refuse_count_rights (const mach_msg_header_t *message)
{
  return 0;
}
void
workers_submit (struct workers *workers, struct job *job)
{
  is_handed_over = true;
  free (job);
}
void
proxies_note_suspended (struct proxy *proxy, struct proxy **owner)
{
  *owner = proxy;
}
void
proxies_suspend (struct proxies *proxies, struct proxy *proxy, struct proxy **owner)
{
}
void
proxies_resume (struct proxies *proxies, struct proxy *proxy)
{
}
void
bridge_enter (struct bridge *bridge)
{
}
void
bridge_leave (struct bridge *bridge)
{
}
void
bridge_see_off (struct bridge *bridge, uint32_t number, mach_msg_header_t *message)
{
}
mach_port_t
mach_task_self (void)
{
  return MACH_PORT_NULL;
}
mach_port_t
mach_thread_self (void)
{
  return MACH_PORT_NULL;
}
kern_return_t
mach_port_deallocate (mach_port_t task, mach_port_t name)
{
  return KERN_SUCCESS;
}

vm_size_t vm_page_size = 4096;

/* --- Tests --- */

/* Returns whether a toucher gets a message whose memory comes after US microseconds.  */
static bool
goes_to_toucher (struct bridge *bridge, bool anonymous, uint64_t us)
{
  struct proxy proxy = {};
  mach_msg_header_t header = { .msgh_size = sizeof header };

  is_anonymous = anonymous;
  touch_us = us;
  is_handed_over = false;
  bridge_touch_first (bridge, &proxy, &header, false);
  return is_handed_over;
}

static void
a_pager_just_within_the_limit_delays_only_once (void **state)
{
  struct bridge bridge = {};

  assert_false (goes_to_toucher (&bridge, false, BRIDGE_TOUCH_US - 1));
  assert_true (goes_to_toucher (&bridge, false, 0));
  assert_false (goes_to_toucher (&bridge, true, 0));
  now += BRIDGE_WARY_US;
  assert_false (goes_to_toucher (&bridge, false, 0));
}

static void
quick_pagers_and_anonymous_memory_need_no_toucher (void **state)
{
  struct bridge bridge = {};

  assert_false (goes_to_toucher (&bridge, false, BRIDGE_LATE_US));
  assert_false (goes_to_toucher (&bridge, true, BRIDGE_TOUCH_US - 1));
  assert_false (goes_to_toucher (&bridge, false, 0));
}

int
main (void)
{
  const struct CMUnitTest tests[]
      = { cmocka_unit_test (a_pager_just_within_the_limit_delays_only_once),
          cmocka_unit_test (quick_pagers_and_anonymous_memory_need_no_toucher) };

  return cmocka_run_group_tests (tests, NULL, NULL);
}
