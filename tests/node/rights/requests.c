/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests how netmsg and rpctrace find out where the notification requests of a moving port lead.  */
#include "steps.h"

#include "mach/send_once.h"

#define COUNTS_DISTURBED 7

/* For each of the next counts, one bit tells whether the port then has a dead-name request of
   somebody else.  The last bit holds for all later counts.  */
static unsigned disturbances, counts;
static mach_port_t watcher;

typeof (mach_port_dnrequest_info) __real_mach_port_dnrequest_info, __wrap_mach_port_dnrequest_info;

kern_return_t
__wrap_mach_port_dnrequest_info (mach_port_t task, mach_port_t port, unsigned *room, unsigned *used)
{
  mach_port_t previous = MACH_PORT_NULL;

  if (counts < COUNTS_DISTURBED)
    mach_port_request_notification (task, port, MACH_NOTIFY_DEAD_NAME, 0,
                                    disturbances >> counts++ & 1 ? watcher : MACH_PORT_NULL,
                                    MACH_MSG_TYPE_MAKE_SEND_ONCE, &previous);
  drop (previous);
  return __real_mach_port_dnrequest_info (task, port, room, used);
}

static bool
leads_to_despite (mach_port_t right, mach_port_t port, unsigned pattern)
{
  disturbances = pattern;
  counts = 0;
  return send_once_leads_to (right, port);
}

static bool
other_watchers_of_a_port_do_not_redirect_its_requests (void)
{
  mach_port_t port = new_port (), own = send_once_right (port), foreign;

  watcher = new_port ();
  foreign = send_once_right (watcher);
  for (unsigned pattern = 0; pattern < 1 << COUNTS_DISTURBED; pattern++)
    CHECK (!leads_to_despite (foreign, port, pattern));
  for (unsigned change = 0; change < COUNTS_DISTURBED; change++)
    CHECK (leads_to_despite (own, port, ~0u << change)
           && leads_to_despite (own, port, ~(~0u << change)));
  drop (own);
  drop (foreign);
  mach_port_destroy (mach_task_self (), port);
  destroy_receive (watcher);
  return true;
}

const struct test request_tests[] = {
  TEST_OF_NODES (other_watchers_of_a_port_do_not_redirect_its_requests),
  { NULL, NULL, false },
};
