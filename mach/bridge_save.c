/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Brings this kernel's changes of other machines' memory objects to their pagers.

   The kernel puts the pages into the queue of the object's proxy.  A question follows them there.
   Messages to one port keep their order, so any answer shows that the pager has the pages.  */
#include "mach/bridge_internal.h"

#include "core/pages/many.h"
#include "mach/farewell.h"
#include "mach/kernel_object.h"

#include <mach/notify.h>
#include <stdlib.h>
#include <unistd.h>

/* Puts MESSAGE at the end of PROXY's queue.  A send-once right never blocks.  The send right makes
   a no-senders notification void that waits in the queue.  */
static bool
enqueue (struct bridge *bridge, const struct proxy *proxy, mach_msg_header_t *message)
{
  mach_port_t port = bridge_make_send (bridge, proxy->port);
  mach_msg_return_t result;

  if (port == MACH_PORT_NULL)
    return false;
  message->msgh_bits |= MACH_MSGH_BITS (MACH_MSG_TYPE_MAKE_SEND_ONCE, 0);
  message->msgh_remote_port = port;
  result
      = mach_msg (message, MACH_SEND_MSG, message->msgh_size, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
  mach_port_deallocate (mach_task_self (), port);
  return result == MACH_MSG_SUCCESS;
}

static bool
say_farewell (struct bridge *bridge, const struct proxy *proxy, mach_port_t control)
{
  struct farewell farewell = {
    .header
    = { .msgh_bits = MACH_MSGH_BITS_COMPLEX, .msgh_size = sizeof farewell, .msgh_id = FAREWELL_ID },
    .type = { .msgt_name = MACH_MSG_TYPE_COPY_SEND,
              .msgt_size = 8 * sizeof farewell.control,
              .msgt_number = 1,
              .msgt_inline = TRUE },
    .control.name = control,
  };

  /* The kernel may be ending the object.  The farewell must not overtake its last pages.  */
  return kernel_object_kind (control) != KERNEL_OBJECT_CONTROL
         || enqueue (bridge, proxy, &farewell.header);
}

/* Has the kernel return the pages of the object with the port CONTROL.  False: changes may be
   left.  */
static bool
return_object (struct bridge *bridge, mach_port_t control)
{
  uint32_t number = controls_proxy_of (&bridge->controls, control);
  const struct proxy *proxy = number != 0 ? proxies_by_number (&bridge->proxies, number) : NULL;

  if (proxy == NULL)
    return true;
  bool done = controls_return_pages (&bridge->controls, control)
              && (!bridge->controls.closed || say_farewell (bridge, proxy, control));
  return done || !proxy->was_dirty;
}

/* Tries each of the COUNT objects in CONTROLS once.  Keeps those that are not done, and returns
   their number.  Other threads can enter the bridge after each object.  */
static size_t
return_objects (struct bridge *bridge, mach_port_t *controls, size_t count)
{
  size_t left = 0;

  for (size_t i = 0; i < count; i++)
    {
      bridge_enter (bridge);
      if (!return_object (bridge, controls[i]))
        controls[left++] = controls[i];
      bridge_leave (bridge);
    }
  return left;
}

static bool
return_all_objects (struct bridge *bridge)
{
  mach_port_t *controls;
  size_t count;

  bridge_enter (bridge);
  controls = controls_list (&bridge->controls, &count);
  bridge_leave (bridge);
  if (controls == NULL)
    return false;
  for (unsigned tries = 1;
       (count = return_objects (bridge, controls, count)) > 0 && tries < SAVE_TRIES; tries++)
    usleep (FLUSH_WAIT_MS * 1000);
  free (controls);
  return count == 0;
}

/* Asks each pager that may have got changes to answer to REPLY.  Returns their number.  */
static size_t
ask_pagers (struct bridge *bridge, mach_port_t reply)
{
  const struct map *proxies = &bridge->proxies.by_number;
  size_t asked = 0;

  bridge_enter (bridge);
  for (size_t i = 0; i < proxies->slots; i++)
    {
      const struct proxy *proxy = proxies->keys[i] != 0 ? proxies->values[i] : NULL;
      mach_msg_header_t question = { .msgh_bits = MACH_MSGH_BITS (0, MACH_MSG_TYPE_MAKE_SEND_ONCE),
                                     .msgh_size = sizeof question,
                                     .msgh_local_port = reply,
                                     .msgh_id = PAGES_ARE_FOR_MANY };

      if (proxy != NULL && proxy->was_dirty)
        asked += enqueue (bridge, proxy, &question);
    }
  bridge_leave (bridge);
  return asked;
}

/* Receives one message from REPLY.  False: the deadline has come, or a pager is lost.  */
static bool
await_pager (mach_port_t reply, uint64_t deadline_us)
{
  uint64_t now_us = bridge_now ();
  mig_reply_header_t answer;

  if (mach_msg (&answer.Head, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof answer, reply,
                now_us < deadline_us ? (deadline_us - now_us) / 1000 : 0, MACH_PORT_NULL)
      != MACH_MSG_SUCCESS)
    return false;
  mach_msg_destroy (&answer.Head);
  return answer.Head.msgh_id != MACH_NOTIFY_SEND_ONCE;
}

bool
bridge_save_pages (struct bridge *bridge, uint64_t limit_us)
{
  uint64_t deadline_us = bridge_now () + limit_us;
  bool saved = return_all_objects (bridge);
  mach_port_t reply = limit_us > 0 ? mach_reply_port () : MACH_PORT_NULL;

  if (reply == MACH_PORT_NULL)
    return false;
  for (size_t owed = ask_pagers (bridge, reply); owed > 0; owed--)
    saved &= await_pager (reply, deadline_us);
  mach_port_mod_refs (mach_task_self (), reply, MACH_PORT_RIGHT_RECEIVE, -1);
  return saved;
}

bool
bridge_leave_pagers (struct bridge *bridge, uint64_t limit_us)
{
  bridge_enter (bridge);
  bridge->controls.closed = true;
  bridge_leave (bridge);
  return bridge_save_pages (bridge, limit_us);
}
