/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Brings this kernel's changes of other machines' memory objects to their pagers.

   The kernel puts the pages into the queue of the object's proxy.  A question follows them there.
   Messages to one port keep their order, so its answer shows that the pages have arrived.  */
#include "mach/bridge_internal.h"

#include "core/pages/many.h"
#include "mach/farewell.h"
#include "mach/kernel_object.h"
#include "mach/reply.h"
#include "mach/whole.h"

#include <mach/notify.h>
#include <stdlib.h>
#include <unistd.h>

struct saving
{
  struct bridge *bridge;
  mach_port_t reply; /* gets the answers of pagers; MACH_PORT_NULL: none are wanted */
  size_t owed;       /* answers */
  bool leaves;       /* each pager gets a farewell.  It would call a second one too late */
};

/* Puts MESSAGE at the end of PROXY's queue, and asks for an answer if the object was dirty.  A
   send-once right never blocks.  The new send right keeps the proxy alive, even if a no-senders
   notification waits in the queue.  */
static bool
enqueue (struct saving *saving, const struct proxy *proxy, mach_msg_header_t *message)
{
  mach_port_t port = bridge_make_send (saving->bridge, proxy->port);
  bool asks = proxy->was_dirty && saving->reply != MACH_PORT_NULL, sent;

  if (port == MACH_PORT_NULL)
    return false;
  message->msgh_bits
      |= MACH_MSGH_BITS (MACH_MSG_TYPE_MAKE_SEND_ONCE, asks ? MACH_MSG_TYPE_MAKE_SEND_ONCE : 0);
  message->msgh_remote_port = port;
  message->msgh_local_port = asks ? saving->reply : MACH_PORT_NULL;
  sent = mach_msg (message, MACH_SEND_MSG, message->msgh_size, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL)
         == MACH_MSG_SUCCESS;
  mach_port_deallocate (mach_task_self (), port);
  saving->owed += asks && sent;
  return sent;
}

/* Returns whether the pager will hear that the kernel is done with the object.  */
static bool
say_farewell (struct saving *saving, const struct proxy *proxy, mach_port_t control)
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

  /* The kernel says so itself if the object ends.  A farewell could overtake its last pages.  */
  return kernel_object_kind (control) != KERNEL_OBJECT_CONTROL
         || enqueue (saving, proxy, &farewell.header);
}

/* Has the kernel return the pages of the object with the port CONTROL.  False: changes may be
   left.  */
static bool
return_object (struct saving *saving, mach_port_t control)
{
  struct bridge *bridge = saving->bridge;
  uint32_t number = controls_proxy_of (&bridge->controls, control);
  const struct proxy *proxy = number != 0 ? proxies_by_number (&bridge->proxies, number) : NULL;

  if (proxy == NULL || !(proxy->was_dirty || saving->leaves))
    return true;
  bool done = controls_return_pages (&bridge->controls, control)
              && (!saving->leaves || say_farewell (saving, proxy, control));
  return done || !proxy->was_dirty;
}

/* Tries each of the COUNT objects in CONTROLS once.  Keeps those that are not done, and returns
   their number.  Other threads can enter the bridge after each object.  */
static size_t
return_objects (struct saving *saving, mach_port_t *controls, size_t count)
{
  size_t left = 0;

  for (size_t i = 0; i < count; i++)
    {
      bridge_enter (saving->bridge);
      if (!return_object (saving, controls[i]))
        controls[left++] = controls[i];
      bridge_leave (saving->bridge);
    }
  return left;
}

static bool
return_all_objects (struct saving *saving)
{
  struct bridge *bridge = saving->bridge;
  mach_port_t *controls;
  size_t count;

  bridge_enter (bridge);
  controls = controls_list (&bridge->controls, &count);
  bridge_leave (bridge);
  if (controls == NULL)
    return false;
  for (unsigned tries = 1;
       (count = return_objects (saving, controls, count)) > 0 && tries < SAVE_TRIES; tries++)
    usleep (FLUSH_WAIT_MS * 1000);
  free (controls);
  return count == 0;
}

/* Sends a question to each pager that may have got changes.  Its object may have ended here.
   False: a question could not be sent.  */
static bool
ask_pagers (struct saving *saving)
{
  const struct map *proxies = &saving->bridge->proxies.by_number;
  bool sent = true;

  bridge_enter (saving->bridge);
  for (size_t i = 0; i < proxies->slots; i++)
    {
      const struct proxy *proxy = proxies->keys[i] != 0 ? proxies->values[i] : NULL;
      mach_msg_header_t question = { .msgh_size = sizeof question, .msgh_id = PAGES_ARE_FOR_MANY };

      if (proxy != NULL && proxy->was_dirty)
        sent &= enqueue (saving, proxy, &question);
    }
  bridge_leave (saving->bridge);
  return sent;
}

/* Receives one message from REPLY.  False: the deadline has come, a pager is lost, it had
   dropped this kernel, or its machine refuses our messages.  */
static bool
await_pager (mach_port_t reply, uint64_t deadline_us)
{
  uint64_t now_us = bridge_now ();
  mig_reply_header_t answer = {};

  if (whole_msg (&answer.Head, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof answer, reply,
                 now_us < deadline_us ? (deadline_us - now_us) / 1000 : 0, MACH_PORT_NULL)
      != MACH_MSG_SUCCESS)
    return false;
  mach_msg_destroy (&answer.Head);
  if (answer.RetCode == KERN_RESOURCE_SHORTAGE)
    return false;
  if (answer.Head.msgh_id == FAREWELL_ID + MIG_REPLY_OFFSET)
    return answer.RetCode != FAREWELL_TOO_LATE;
  return answer.Head.msgh_id != MACH_NOTIFY_SEND_ONCE;
}

static bool
save (struct bridge *bridge, uint64_t limit_us, bool leaves)
{
  uint64_t deadline_us = bridge_now () + limit_us;
  struct saving saving = { bridge, limit_us > 0 ? mach_reply_port () : MACH_PORT_NULL, 0, leaves };
  bool saved = return_all_objects (&saving);

  if (saving.reply == MACH_PORT_NULL)
    return saved && limit_us == 0;
  saved &= ask_pagers (&saving);
  for (; saving.owed > 0; saving.owed--)
    saved &= await_pager (saving.reply, deadline_us);
  mach_port_mod_refs (mach_task_self (), saving.reply, MACH_PORT_RIGHT_RECEIVE, -1);
  return saved;
}

bool
bridge_save_pages (struct bridge *bridge, uint64_t limit_us)
{
  return save (bridge, limit_us, false);
}

bool
bridge_leave_pagers (struct bridge *bridge, uint64_t limit_us)
{
  bridge_enter (bridge);
  bridge->controls.closed = true;
  bridge_leave (bridge);
  return save (bridge, limit_us, true);
}
