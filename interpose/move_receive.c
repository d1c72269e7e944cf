/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "interpose/move_receive.h"

#include "interpose/circles.h"
#include "interpose/notification_requests.h"
#include "interpose/ports_internal.h"
#include "interpose/recall_once.h"
#include "interpose/refill_port.h"
#include "interpose/stop_task.h"
#include "mach/send_once.h"
#include "mach/sendable.h"

#include <mach/notify.h>
#include <stdint.h>

/* Makes up for the send-once right to PORT that PROBE has used up, if a leaving task misses it.  */
static void
replace_missing (const struct ports *ports, const struct probe *probe, mach_port_t port)
{
  mach_port_t *place = map_get (&ports->missing_probes, (uint32_t)probe->number);
  mach_msg_type_name_t type;

  if (place != NULL)
    mach_port_extract_right (mach_task_self (), port, MACH_MSG_TYPE_MAKE_SEND_ONCE, place, &type);
}

static uint32_t
count_messages (mach_port_t port)
{
  mach_port_status_t status = {};

  mach_port_get_receive_status (mach_task_self (), port, &status);
  return status.mps_msgcount;
}

bool
drain_port (const struct ports *ports, struct message_queue *queue, struct holder *sender,
            mach_port_t port, bool adopted, int32_t without)
{
  struct receiver receiver;
  uint32_t taken = 0, most = UINT32_MAX;
  bool probed = false;

  if (!receiver_init (&receiver, mach_msg_destroy))
    return false;
  while (taken < most && receiver_next (&receiver, port, MACH_RCV_TIMEOUT, 0) == MACH_MSG_SUCCESS)
    {
      const mach_msg_header_t *header = receiver.buffer;
      bool probe = probe_is (ports, header);

      /* Senders can be faster than we are, so the port may never be empty.  */
      if (++taken == DRAIN_UNCOUNTED)
        most = taken + count_messages (port);
      probed |= probe;
      if (probe)
        replace_missing (ports, (const struct probe *)header, port);
      if (probe || (without != 0 && header->msgh_id == without)
          || (!adopted && MACH_MSGH_BITS_LOCAL (header->msgh_bits) == MACH_MSG_TYPE_PORT_SEND_ONCE))
        mach_msg_destroy (receiver.buffer);
      else
        {
          sendable_make (receiver.buffer);
          queue_put (queue, header, sender, MACH_PORT_NULL);
        }
    }
  receiver_free (&receiver);
  return probed;
}

void
drain_home_port (struct interposer *interposer, struct known_port *known, struct holder *owner,
                 mach_port_t port, struct message_queue *queue)
{
  struct ports *ports = &interposer->ports;
  bool draining;

  drain_port (ports, queue, owner, port, true, 0);
  if (known == NULL || !known->busy)
    return;
  draining = known->draining;
  known->pins++;
  known->draining = true;
  /* With the limit 0, even an empty port has no room.  */
  mach_port_set_qlimit (mach_task_self (), port, PORT_ROOM);
  while (known->busy)
    {
      relay_give_way (interposer);
      drain_port (ports, queue, owner, port, true, 0);
    }
  known->draining = draining;
  known->pins--;
}

/* Drops the send-once rights to PORT by which QUEUE's messages would go on.  PORT becomes a proxy,
   so these messages would come to us again, behind later ones.  PORT gets a probe for each.  */
static void
drop_send_onces_to (struct ports *ports, struct message_queue *queue, mach_port_t port)
{
  for (struct queued_message *queued = queue->first; queued != NULL; queued = queued->next)
    if (queued->send_once != MACH_PORT_NULL && send_once_leads_to (queued->send_once, port))
      {
        send_once_discard (ports, queued->send_once);
        queued->send_once = MACH_PORT_NULL;
      }
}

void
drain_change_home (void *ctx, struct known_port *known, mach_port_t name, mach_port_t port,
                   bool adopted)
{
  struct change_of_home *change = ctx;

  drop_send_onces_to (change->ports, &known->waiting, name);
  drain_port (change->ports, &change->waiting, change->from, name, true, 0);
  if (port != MACH_PORT_NULL)
    drain_port (change->ports, &known->waiting, change->to, port, adopted, 0);
}

/* Keeps new messages out of PROXY's port, from which TO will receive.

   TO is about to get KNOWN's receive right, and has sent to PROXY until now.  Those messages must
   be taken out of the port, and put in again after older ones.  Meanwhile:
   - if TO is a task, it is stopped;
   - the outside finds the port full.  Only messages by send-once rights and the kernel's come in,
     and refill_port puts these last;
   - no thread is handling a message that came to PROXY.  Such messages wait in KNOWN's queue.

   Returns false if TO has a thread that cannot be stopped.  Messages that TO sends now may then
   come too early.  */
static bool
keep_out (struct interposer *interposer, struct known_port *known, struct proxy *proxy,
          struct holder *to)
{
  mach_port_set_qlimit (mach_task_self (), proxy->port, 0);
  known->held = true;
  known->pins++;
  proxy_pause (&interposer->ports, proxy, true);
  recall_fence (interposer);
  if (to->outside || to->dead || !stop_task (to->task->port))
    return false;
  to->task->pins++; /* its name must not change its meaning if the task dies */
  return true;
}

static void
let_in (struct interposer *interposer, struct known_port *known, struct known_port *stopped)
{
  known->pins--;
  if (stopped == NULL)
    return;
  task_resume (stopped->port);
  stopped->pins--;
  ports_look_later (&interposer->ports, stopped);
}

/* Replaces *REQUEST, a send-once right that moves from ORIGIN to HOLDER, by one to a proxy.  */
static void
pass_request (struct interposer *interposer, struct holder *holder, struct holder *origin,
              mach_port_t *request)
{
  struct ports *ports = &interposer->ports;
  mach_msg_type_name_t type;
  struct proxy *proxy;

  if (!MACH_PORT_VALID (*request))
    return;
  proxy = ports_send_once_proxy (ports, *request, holder, origin);
  proxy->request_moved = true;
  proxy->hidden = true; /* the notification is shown where it arrives */
  while (mach_port_extract_right (mach_task_self (), proxy->port, MACH_MSG_TYPE_MAKE_SEND_ONCE,
                                  request, &type)
         != KERN_SUCCESS)
    relay_give_way (interposer);
}

void
replace_request (struct interposer *interposer, struct holder *holder, mach_port_t *request)
{
  pass_request (interposer, holder, interposer->ports.outside, request);
}

void
replace_no_senders (struct interposer *interposer, struct holder *holder, mach_port_t port,
                    mach_port_t *request)
{
  if (MACH_PORT_VALID (*request) && !send_once_leads_to (*request, port))
    replace_request (interposer, holder, request);
}

/* Does the work of move_receive, except for the port's queue limit and its requests.  */
static mach_port_t
replace_port (struct interposer *interposer, mach_port_t name, struct holder *from,
              struct holder *to, unsigned chases, struct known_port **known)
{
  struct ports *ports = &interposer->ports;
  mach_port_t port = MACH_PORT_NULL;
  struct change_of_home change = { ports, from, to };
  struct known_port *before = ports_known_at (ports, name);
  struct proxy *proxy = before != NULL ? ports_proxy_of (before, to) : NULL;
  struct known_port *stopped = NULL;
  bool shared = proxy != NULL && to->outside;

  queue_init (&change.waiting);
  holder_use (to);
  if (proxy != NULL && keep_out (interposer, before, proxy, to))
    stopped = to->task;
  drain_home_port (interposer, before, from, name, &change.waiting);
  *known = ports_change_home (ports, name, from, to, &port, drain_change_home, &change);
  queue_put_before (&(*known)->waiting, &change.waiting);
  ports_proxy_at (ports, name)->chases = chases + 1;
  (*known)->chases = chases;
  refill_port (interposer, *known, shared);
  (*known)->chases = 0;
  if (proxy != NULL)
    let_in (interposer, before, stopped);
  holder_unuse (ports, to);
  return port;
}

bool
move_keeps_port (const struct ports *ports, mach_port_t name, const struct holder *from,
                 const struct holder *to)
{
  const struct known_port *known = ports_known_at (ports, name);

  return from->recalled && !from->outside && to->outside && (known == NULL || known->home->outside);
}

/* Gives the messages in PORT, which FROM has not received, the outside's names.  */
static void
keep_port (struct interposer *interposer, mach_port_t port, struct holder *from)
{
  struct message_queue queue;

  queue_init (&queue);
  drain_port (&interposer->ports, &queue, from, port, true, 0);
  refill_private_port (interposer, &queue, port);
}

void
move_drop_probes (struct interposer *interposer, mach_port_t port)
{
  mach_port_status_t status;

  if (mach_port_get_receive_status (mach_task_self (), port, &status) != KERN_SUCCESS)
    return;
  keep_port (interposer, port, interposer->ports.outside);
  mach_port_set_qlimit (mach_task_self (), port, status.mps_qlimit);
}

mach_port_t
move_receive (struct interposer *interposer, mach_port_t name, struct holder *from,
              struct holder *to, unsigned chases, struct known_port **known)
{
  mach_port_t self = mach_task_self (), port = name;
  mach_port_t no_senders = request_take (self, name, MACH_NOTIFY_NO_SENDERS);
  mach_port_t destroyed = request_take (self, name, MACH_NOTIFY_PORT_DESTROYED);
  mach_port_status_t status = { .mps_qlimit = MACH_PORT_QLIMIT_DEFAULT };
  bool is_circle;

  mach_port_get_receive_status (self, name, &status);
  is_circle = circle_drop_request (&interposer->ports, &destroyed, name);
  /* A port-destroyed notification brings the port back with TO's names in its messages.  A task
     that is leaving must not leave more proxies behind.  */
  if (!from->leaving || from->outside)
    pass_request (interposer, to, from, &destroyed);
  if (from->outside && !to->outside)
    replace_no_senders (interposer, to, name, &no_senders);
  *known = NULL;
  if (move_keeps_port (&interposer->ports, name, from, to))
    keep_port (interposer, name, from);
  else if (no_senders == MACH_PORT_NULL || status.mps_srights || status.mps_sorights > 0)
    port = replace_port (interposer, name, from, to, chases, known);
  if (no_senders != MACH_PORT_NULL && !status.mps_srights && *known != NULL)
    ports_drop_send_right (&interposer->ports, *known);
  mach_port_set_qlimit (self, port, status.mps_qlimit);
  request_put (self, port, MACH_NOTIFY_NO_SENDERS, request_sync (&status), no_senders);
  request_put (self, port, MACH_NOTIFY_PORT_DESTROYED, 0,
               is_circle ? circle_new_request (port) : destroyed);
  return port;
}
