/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds out where a send-once right leads, without using it.  */
#ifndef DR_MACH_SEND_ONCE_H
#define DR_MACH_SEND_ONCE_H

#include <mach.h>
#include <mach/notify.h>
#include <mach_debug/mach_debug.h>
#include <stdbool.h>

/* Returns how many dead-name notifications are requested on PORT, a receive right of TASK.  */
static inline unsigned
dead_name_requests (mach_port_t task, mach_port_t port)
{
  unsigned room, used = 0;

  mach_port_dnrequest_info (task, port, &room, &used);
  return used;
}

/* Counts PORT's dead-name requests while our RIGHT has one, too.  That request names NOTIFY.  */
static inline unsigned
dead_name_requests_with (mach_port_t right, mach_port_t notify, mach_port_t task, mach_port_t port)
{
  mach_port_t previous = MACH_PORT_NULL;
  kern_return_t result
      = mach_port_request_notification (mach_task_self (), right, MACH_NOTIFY_DEAD_NAME, 0, notify,
                                        MACH_MSG_TYPE_MAKE_SEND_ONCE, &previous);
  unsigned requests = dead_name_requests (task, port);

  if (result == KERN_SUCCESS)
    mach_port_request_notification (mach_task_self (), right, MACH_NOTIFY_DEAD_NAME, 0,
                                    MACH_PORT_NULL, MACH_MSG_TYPE_MAKE_SEND_ONCE, &previous);
  if (MACH_PORT_VALID (previous))
    mach_port_deallocate (mach_task_self (), previous);
  return requests;
}

/* Returns whether our send-once RIGHT leads to PORT, a receive right of TASK.  No call tells
   this.  But a request for the right's death is counted at the port to which the right leads.
   Other tasks can change that count at any time, and a false yes would redirect or lose a message.
   So a yes needs several looks in a row, and a disturbed look is repeated.
   RIGHT must have no such request.  Both rights stay the caller's.  False also if the kernel has no
   port for the request, or if too many looks are disturbed.  */
static inline bool
send_once_leads_into (mach_port_t right, mach_port_t task, mach_port_t port)
{
  enum { LOOKS_FOR_YES = 5, LOOKS_MAX = 32 };
  unsigned before = dead_name_requests (task, port), in_a_row = 0;
  mach_port_t notify;

  if (mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, &notify) != KERN_SUCCESS)
    return false;
  for (unsigned look = 0; look < LOOKS_MAX && in_a_row < LOOKS_FOR_YES; look++)
    {
      unsigned during = dead_name_requests_with (right, notify, task, port);
      unsigned after = dead_name_requests (task, port);

      if (during == before && after == before)
        break;
      in_a_row = during == before + 1 && after == before ? in_a_row + 1 : 0;
      before = after;
    }
  mach_port_mod_refs (mach_task_self (), notify, MACH_PORT_RIGHT_RECEIVE, -1);
  return in_a_row == LOOKS_FOR_YES;
}

/* The same for a receive right of our own.  */
static inline bool
send_once_leads_to (mach_port_t right, mach_port_t port)
{
  return send_once_leads_into (right, mach_task_self (), port);
}

#endif
