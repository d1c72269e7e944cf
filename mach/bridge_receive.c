/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The receive thread.  It passes the proxies' messages to the engine, in order.

   A bridge has only one such thread at a time.  The engine relies on the order of a proxy's
   messages, of the notifications among them, and of our own markers.  */
#include "mach/bridge_internal.h"

#include "mach/lost_memory.h"
#include "mach/refuse.h"
#include "mach/resident.h"
#include "mach/take.h"

#include <mach/notify.h>
#include <stdlib.h>
#include <time.h>

#define RETRY_NS 10000000 /* pause while the engine lacks memory */

/* The fate of a received message.  */
enum outcome {
  OUTCOME_ORDINARY,
  OUTCOME_DRIVER,  /* only the driver has dealt with it, as when a cache answers */
  OUTCOME_REPLACED /* another thread receives now, and this one must end */
};

static void
step_out_for_a_moment (struct bridge *bridge)
{
  struct timespec pause = { 0, RETRY_NS };

  bridge_leave (bridge);
  nanosleep (&pause, NULL);
  bridge_enter (bridge);
  rights_tick (bridge->rights, bridge_now ());
}

/* False: the message was destroyed.  */
static bool
give_to_engine (struct bridge *bridge, uint32_t number, mach_msg_header_t *header)
{
  struct taken taken;
  enum dr_status status;

  while ((status = take_message (&taken, header, &bridge->proxies, &bridge->alloc)) == DR_NO_MEMORY)
    step_out_for_a_moment (bridge);
  if (status != DR_OK)
    {
      bridge->driver.log (bridge->driver.ctx,
                          "a message was lost: it is malformed, or has too many rights or regions");
      refuse_message (header);
      return false;
    }
  taken.message.patient = bridge->driver.patient != NULL && bridge->driver.patient (header);
  while ((status = rights_message (bridge->rights, bridge_now (), number, &taken.message))
             == DR_LIMIT
         || status == DR_NO_MEMORY)
    {
      step_out_for_a_moment (bridge);
      take_look_up_proxies (&taken, &bridge->proxies);
    }
  if (status == DR_OK)
    {
      controls_see_off (&bridge->controls, number, &taken.message);
      take_done (&taken);
    }
  else
    take_destroy (&taken);
  return status == DR_OK;
}

/* A moved port can have send-once rights from before its move.  The engine counts them until each
   has brought a message, so a lost message becomes the kernel's notification.  */
void
bridge_report_loss (struct bridge *bridge, uint32_t number, mach_msg_bits_t bits)
{
  const struct proxy *proxy = proxies_by_number (&bridge->proxies, number);
  mach_msg_header_t notification = { .msgh_bits = MACH_MSGH_BITS (0, MACH_MSG_TYPE_PORT_SEND_ONCE),
                                     .msgh_size = sizeof notification,
                                     .msgh_id = MACH_NOTIFY_SEND_ONCE };

  if (proxy == NULL || proxy->notify == MACH_PORT_NULL)
    rights_send_once_gone (bridge->rights, bridge_now (), number);
  else if (MACH_MSGH_BITS_LOCAL (bits) == MACH_MSG_TYPE_PORT_SEND_ONCE)
    give_to_engine (bridge, number, &notification);
}

void
bridge_pass_on (struct bridge *bridge, uint32_t number, mach_msg_header_t *header)
{
  mach_msg_bits_t bits = header->msgh_bits;

  if (!give_to_engine (bridge, number, header))
    bridge_report_loss (bridge, number, bits);
}

/* Ends the closing of a proxy.  All queued messages were passed on, and no more can come with a
   queue limit of 0.  */
static void
finish_closing (struct bridge *bridge, struct proxy *proxy)
{
  proxies_receive (&bridge->proxies, proxy, false);
  if (proxy->memory)
    controls_proxy_closes (&bridge->controls, proxy->number);
  mach_port_insert_right (mach_task_self (), proxy->port, proxy->port, MACH_MSG_TYPE_MAKE_SEND);
  rights_proxy_closed (bridge->rights, bridge_now (), proxy->number, proxy->port);
}

/* Tells whether a notification that we have requested can still come to the closing PROXY.  A task
   would get it with the port.  Under rpctrace our marker can overtake it.  Only we make send-once
   rights to a proxy that is not adopted.  */
static bool
awaits_own_notice (const struct proxy *proxy)
{
  mach_port_status_t status;

  return proxy->notify == MACH_PORT_NULL
         && mach_port_get_receive_status (mach_task_self (), proxy->port, &status) == KERN_SUCCESS
         && status.mps_sorights > 0;
}

static void
take_marker (struct bridge *bridge, struct proxy *proxy, const struct marker *marker)
{
  uint64_t now = bridge_now ();

  switch (marker->kind)
    {
    case MARKER_CLOSE:
      if (marker->cookie < BRIDGE_CLOSE_TRIES_MAX && awaits_own_notice (proxy))
        bridge_close_proxy (bridge, proxy, marker->cookie);
      else
        finish_closing (bridge, proxy);
      break;
    case MARKER_NO_SENDERS:
      rights_no_senders (bridge->rights, now, proxy->number, marker->cookie);
      break;
    default:
      rights_marked (bridge->rights, now, proxy->number, marker->cookie);
    }
}

/* No task has a right to PROXY, from which MAKES send rights were made.  Returns whether the driver
   keeps it.  An open file is not used again if a message has brought the port more than once,
   because another program may have it then.  */
static bool
is_kept (struct bridge *bridge, struct proxy *proxy, mach_port_mscount_t makes)
{
  bool wanted = proxy->note.borrowed || (proxy->note.since != 0 && makes == 1 + proxy->kept);
  mach_port_t port = wanted ? bridge_make_send (bridge, proxy->port) : MACH_PORT_NULL;

  if (port == MACH_PORT_NULL)
    return false;
  /* If the driver does not keep it, the next notification comes at once.  */
  bridge_request_no_senders (bridge, proxy, makes + 1);
  if (!bridge->driver.unused (bridge->driver.ctx, &proxy->note, port))
    mach_port_deallocate (mach_task_self (), port);
  return true;
}

/* Handles a marker or a notification of ours.  Only we make send-once rights to a proxy that is
   neither `once` nor adopted.  False: HEADER is an ordinary message.  */
static bool
take_notice (struct bridge *bridge, struct proxy *proxy, const mach_msg_header_t *header,
             enum outcome *outcome)
{
  const struct marker *marker = (const struct marker *)header;

  if (header->msgh_id == MARKER_ID && header->msgh_size == sizeof *marker
      && marker->secret == bridge->marker_secret)
    {
      take_marker (bridge, proxy, marker);
      return true;
    }
  if (proxy->notify != MACH_PORT_NULL)
    return false;
  if (header->msgh_id == MACH_NOTIFY_NO_SENDERS
      && header->msgh_size == sizeof (mach_no_senders_notification_t))
    {
      mach_port_mscount_t makes = ((const mach_no_senders_notification_t *)header)->not_count;

      if (is_kept (bridge, proxy, makes))
        *outcome = OUTCOME_DRIVER;
      else
        rights_no_senders (bridge->rights, bridge_now (), proxy->number, makes);
      return true;
    }
  if (header->msgh_id == MACH_NOTIFY_SEND_ONCE && proxy->ignore_send_once > 0)
    {
      proxy->ignore_send_once--;
      return true;
    }
  return false;
}

/* Handles a notification at the notify port of an adopted proxy.  A closed proxy gets no marker,
   because a task would receive it.  */
static void
take_own_notice (struct bridge *bridge, struct proxy *proxy, mach_msg_header_t *header)
{
  if (header->msgh_id == MACH_NOTIFY_NO_SENDERS && !proxy->closed
      && header->msgh_size == sizeof (mach_no_senders_notification_t))
    bridge_mark (bridge, proxy, MARKER_NO_SENDERS,
                 ((mach_no_senders_notification_t *)header)->not_count);
  else
    mach_msg_destroy (header); /* we withdrew a request */
}

enum bridge_passing
bridge_show (struct bridge *bridge, struct proxy *proxy, mach_msg_header_t *message)
{
  uint32_t number = proxy->number;
  mach_msg_bits_t bits = message->msgh_bits;
  bool adopted = proxy->notify != MACH_PORT_NULL;
  enum bridge_passing passing
      = bridge->driver.passing == NULL
            ? BRIDGE_PASS_ON
            : bridge->driver.passing (bridge->driver.ctx, number, &proxy->note, message);

  if (passing == BRIDGE_TAKEN && adopted)
    bridge_report_loss (bridge, number, bits);
  return passing;
}

void
bridge_see_off (struct bridge *bridge, uint32_t number, mach_msg_header_t *message)
{
  struct proxy *proxy = proxies_by_number (&bridge->proxies, number);

  if (proxy == NULL || bridge->driver.leaving == NULL
      || !bridge->driver.leaving (bridge->driver.ctx, number, &proxy->note, message))
    bridge_pass_on (bridge, number, message);
}

static enum outcome
show_and_pass_on (struct bridge *bridge, struct proxy *proxy, mach_msg_header_t *header)
{
  uint32_t number = proxy->number;
  enum bridge_passing passing;

  /* The kernel may not have counted all references of such a message.  So the driver must not use
     them, and bridge_pass_on refuses it.  */
  if (refuse_count_rights (header) > WIRE_RIGHTS_MAX)
    {
      bridge_pass_on (bridge, number, header);
      return OUTCOME_ORDINARY;
    }
  passing = bridge_show (bridge, proxy, header);
  if (passing == BRIDGE_TAKEN)
    return OUTCOME_DRIVER;
  if (!bridge_admit (bridge, proxy, header))
    return OUTCOME_ORDINARY;
  if (passing != BRIDGE_PREPARE && !resident_needed (header))
    bridge_see_off (bridge, number, header);
  else if (!bridge_touch_first (bridge, proxy, header, passing == BRIDGE_PREPARE))
    return OUTCOME_REPLACED;
  return OUTCOME_ORDINARY;
}

static enum outcome
take_from_proxy (struct bridge *bridge, struct proxy *proxy, mach_msg_header_t *header)
{
  bool by_send_once = MACH_MSGH_BITS_LOCAL (header->msgh_bits) == MACH_MSG_TYPE_PORT_SEND_ONCE;
  enum outcome outcome = OUTCOME_ORDINARY;

  if (proxy->once)
    {
      proxy->used = true;
      unread_answered (&proxy->request);
    }
  else if (!proxy->memory && objects_is_about_memory (header->msgh_id))
    bridge_proxy_is_memory (bridge, proxy);
  if (proxy->once && header->msgh_id == MACH_NOTIFY_SEND_ONCE && header->msgh_size == sizeof *header
      && header->msgh_remote_port == MACH_PORT_NULL)
    rights_send_once_gone (bridge->rights, bridge_now (), proxy->number);
  else if (proxy->once || !by_send_once || !take_notice (bridge, proxy, header, &outcome))
    return show_and_pass_on (bridge, proxy, header);
  return outcome;
}

/* Handles a notification about a name in our own task.  */
static void
take_name_notice (struct bridge *bridge, mach_msg_header_t *header)
{
  const mach_dead_name_notification_t *notice = (const mach_dead_name_notification_t *)header;

  if (header->msgh_id != MACH_NOTIFY_DEAD_NAME || header->msgh_size < sizeof *notice)
    {
      mach_msg_destroy (header); /* we withdrew a request */
      return;
    }
  /* Peers must learn of earlier deaths first, such as those of an ended task's reply ports.  */
  bridge_watch_due (bridge, UINT64_MAX);
  bridge_name_died (bridge, notice->not_port);
  mach_port_deallocate (mach_task_self (), notice->not_port);
}

/* Handles a message to the will.  It brings the port of a memory object that has moved here from
   another machine, and was about to die.  */
static void
take_bequest (struct bridge *bridge, mach_msg_header_t *header)
{
  mach_port_t object = memory_bequest (header);

  if (object == MACH_PORT_NULL)
    {
      refuse_message (header);
      return;
    }
  controls_object_is_lost (&bridge->controls, object);
  memory_is_lost (bridge->lost_memory, object, &(struct page_history){});
}

struct receiving
{
  struct bridge *bridge;
  struct receiver receiver;
};

static void *
receive (void *argument)
{
  struct receiving *receiving = argument;
  struct bridge *bridge = receiving->bridge;
  enum outcome outcome = OUTCOME_ORDINARY;

  while (outcome != OUTCOME_REPLACED)
    {
      mach_msg_return_t result
          = receiver_next (&receiving->receiver, bridge->set, 0, MACH_MSG_TIMEOUT_NONE);
      mach_msg_header_t *header = receiving->receiver.buffer;
      struct proxy *proxy;

      dr_assert (result == MACH_MSG_SUCCESS); /* the port set lives as long as the program */
      bridge_enter (bridge);
      outcome = OUTCOME_ORDINARY;
      proxy = proxies_by_port (&bridge->proxies, header->msgh_local_port);
      if (header->msgh_local_port == bridge->notices && header->msgh_id == ROUND_ID)
        bridge_run_round (bridge);
      else if (header->msgh_local_port == bridge->notices)
        take_name_notice (bridge, header);
      else if (header->msgh_local_port == bridge->proxies.will)
        take_bequest (bridge, header);
      else if (proxy == NULL || proxy->destroyed)
        refuse_message (header);
      else if (header->msgh_local_port == proxy->notify)
        take_own_notice (bridge, proxy, header);
      else
        outcome = take_from_proxy (bridge, proxy, header);
      if (outcome != OUTCOME_REPLACED)
        proxies_bury (&bridge->proxies);
      /* An answer from a cache leaves nothing to send, and moves no deadline.  */
      if (outcome == OUTCOME_DRIVER && rights_idle (bridge->rights))
        bridge_unlock (bridge);
      else
        bridge_leave (bridge);
    }
  receiver_free (&receiving->receiver);
  free (receiving);
  return NULL;
}

bool
bridge_start_receiving (struct bridge *bridge)
{
  struct receiving *receiving = malloc (sizeof *receiving);
  pthread_t thread;

  if (receiving == NULL)
    return false;
  receiving->bridge = bridge;
  if (receiver_init (&receiving->receiver, refuse_message))
    {
      if (pthread_create (&thread, NULL, receive, receiving) == 0)
        {
          pthread_detach (thread);
          return true;
        }
      receiver_free (&receiving->receiver);
    }
  free (receiving);
  return false;
}
