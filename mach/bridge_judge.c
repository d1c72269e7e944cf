/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "mach/bridge_judge.h"

#include "mach/kernel_object.h"
#include "mach/kernel_receives.h"
#include "mach/limits.h"
#include "mach/memory_ids.h"
#include "mach/newcomer.h"
#include "mach/pager_answers.h"

#include <mach/mig_errors.h>
#include <mach/notify.h>
#include <string.h>

struct bridge_peer *
bridge_sender_of (struct bridge *bridge, const struct rights_action *action)
{
  return action->source != 0 ? bridge->driver.peer (bridge->driver.ctx, &action->key) : NULL;
}

bool
bridge_answers_fault (int32_t id)
{
  return id == ID_MEMORY_OBJECT_DATA_SUPPLY || id == ID_MEMORY_OBJECT_DATA_ERROR
         || id == ID_MEMORY_OBJECT_DATA_UNAVAILABLE;
}

static enum destination
destination_of (struct bridge *bridge, mach_port_t name)
{
  uintptr_t known = (uintptr_t)map_get (&bridge->destinations, name);
  vm_offset_t address;
  unsigned kind;

  if (known != DESTINATION_UNKNOWN)
    return known;
  if (mach_port_kernel_object (mach_task_self (), name, &kind, &address) != KERN_SUCCESS)
    return DESTINATION_KERNEL;
  if (kind == KERNEL_OBJECT_CONTROL || kind == KERNEL_OBJECT_NAME)
    known = DESTINATION_OBJECT;
  else
    known = kind == KERNEL_OBJECT_NONE ? DESTINATION_TASK : DESTINATION_KERNEL;
  map_put (&bridge->destinations, name, (void *)known);
  return known;
}

/* Returns whether sending to a local send right may block for another reason than a full queue.  */
static bool
may_run_in_kernel (struct bridge *bridge, mach_port_t name)
{
  return destination_of (bridge, name) != DESTINATION_TASK;
}

/* Every peer can get the ports of a memory object, so these take only a pager's messages.  No port
   of the kernel takes i386_io_perm_modify, because a wrong argument makes the kernel panic.  */
static bool
is_wrong_call (struct bridge *bridge, mach_port_t name, int32_t id)
{
  enum { ID_I386_IO_PERM_MODIFY = 3806 };

  if (id == ID_I386_IO_PERM_MODIFY)
    return kernel_receives (name);
  return !pager_is_answer (id) && destination_of (bridge, name) == DESTINATION_OBJECT;
}

static uint32_t
count_rights (const struct wire_message *message)
{
  uint32_t count = 0;

  for (uint32_t i = 0; i < message->rights_count; i++)
    count += message->rights[i].reference != WIRE_NULL;
  return count;
}

/* The driver must consent to a request with COUNT rights. A request to run a program has a right
   for each descriptor.  */
static void
ask_driver (struct bridge *bridge, const struct rights_action *action, uint32_t count,
            struct treatment *treatment)
{
  const struct bridge_peer *peer = bridge_sender_of (bridge, action);
  uint32_t many = count > BRIDGE_THREAD_RIGHTS_MAX ? count : 0;
  bool unordered = treatment->refusal == BRIDGE_ASK_UNORDERED;
  unsigned running;
  size_t waiting = 0;

  if (unordered && peer != NULL)
    workers_owner_status (bridge->callers, &peer->calls, &running, &waiting);
  if (action->always || peer == NULL)
    treatment->refusal = MIG_BAD_ARGUMENTS;
  else if (many > BRIDGE_PEER_ASKING_RIGHTS_MAX
           || ((unordered || many > 0) && waiting + peer->postponed >= BRIDGE_UNORDERED_MAX))
    treatment->refusal = KERN_RESOURCE_SHORTAGE;
  else
    *treatment = (struct treatment){ .asks = true, .unordered = unordered, .asking_rights = many };
}

/* A pager can make the kernel send pages and replies.  A full queue does not stop the kernel, so
   these messages count in the pager's budget.  NAME gets a message, and may be a control port.  */
static void
count_kernels_messages (struct bridge *bridge, mach_port_t name)
{
  uint32_t proxy = controls_proxy_of (&bridge->controls, name);

  if (proxy != 0)
    rights_answers_go_to (bridge->rights, RIGHTS_ITS_PEER, proxy);
}

/* The proxy outlasts the record of the control port NAME, while its last pages travel.  */
static void
note_dirty_object (struct bridge *bridge, const struct rights_action *action, mach_port_t name)
{
  if (!controls_is_dirty (&bridge->controls, name))
    return;
  struct proxy *proxy
      = proxies_by_number (&bridge->proxies, controls_proxy_of (&bridge->controls, name));
  if (proxy != NULL)
    proxy->was_dirty = true;
  struct bridge_peer *peer = bridge_sender_of (bridge, action);
  if (peer != NULL && action->source > peer->dirty_session)
    peer->dirty_session = action->source;
}

bool
bridge_leads_to_sender (struct bridge *bridge, const struct rights_action *action,
                        const struct wire_right *right)
{
  struct rights_key home;

  return right->reference == WIRE_PROXY && rights_proxy_home (bridge->rights, right->proxy, &home)
         && memcmp (&home, &action->key, sizeof home) == 0;
}

/* Returns whether ACTION asks a pager to send pages to a third node, where the sender would not pay
   for them.  Only a former home node of the memory object passes on other kernels' requests.  A
   relay names their control ports as its own.  */
static bool
orders_pages_for_other (struct bridge *bridge, const struct rights_action *action)
{
  const struct wire_message *message = action->message;

  return message->id == ID_MEMORY_OBJECT_DATA_REQUEST && !action->from_former_home
         && message->rights_count > 0 && message->rights[0].reference == WIRE_PROXY
         && !bridge_leads_to_sender (bridge, action, &message->rights[0]);
}

/* The kernel is about to reply to RIGHT.  False: the replies could pile up in a port that nobody
   empties.  */
static bool
count_replies_to (struct bridge *bridge, const struct rights_action *action,
                  const struct wire_right *right)
{
  const struct proxy *proxy;

  if (right->disposition != WIRE_SEND || right->reference == WIRE_NULL
      || right->reference == WIRE_DEAD)
    return true;
  if (bridge_leads_to_sender (bridge, action, right))
    {
      rights_answers_go_to (bridge->rights, action->source, right->proxy);
      return true;
    }
  /* The sender may be a relay.  Then the replies go to a third node, as long as that takes
     them.  */
  proxy
      = right->reference == WIRE_PROXY ? proxies_by_number (&bridge->proxies, right->proxy) : NULL;
  return proxy != NULL && proxy->wanted;
}

/* Counts the kernel's replies to a peer's message in that peer's budget.  A pager names a port for
   them in the message's body.  False: they cannot be counted.  */
static bool
count_kernels_replies (struct bridge *bridge, const struct rights_action *action)
{
  const struct wire_message *message = action->message;
  bool names_ports = pager_is_answer (message->id) && message->id != ID_MEMORY_OBJECT_DESTROY;
  uint32_t in_body = names_ports ? message->rights_count : 0;
  bool counted;

  if ((message->reply.disposition != WIRE_SEND && in_body == 0)
      || !may_run_in_kernel (bridge, action->to.name))
    return true;
  counted = count_replies_to (bridge, action, &message->reply);
  for (uint32_t i = 0; counted && i < in_body; i++)
    counted = count_replies_to (bridge, action, &message->rights[i]);
  return counted;
}

/* Notifications that were requested before a port moved come to its former home node.  They can
   arrive here by a send right.  */
static bool
is_forwarded_notification (const struct rights_action *action)
{
  return action->from_former_home && action->message->id >= MACH_NOTIFY_FIRST
         && action->message->id <= MACH_NOTIFY_LAST
         && action->message->reply.reference == WIRE_NULL;
}

/* A server replies to any message, also to an answer.  If a peer's answer names a port of this
   machine for that, the reply is a request that nobody has judged.  */
static bool
answer_makes_request (const struct rights_action *action)
{
  const struct wire_right *reply = &action->message->reply;

  return reply->disposition == WIRE_SEND && reply->reference == WIRE_LOCAL;
}

/* Returns 0 if a peer's message may go to its send-once right.  Such a right can lead to a server's
   port, so a message with a reply port counts as a request.  */
static int
answer_refusal (struct bridge *bridge, const struct rights_action *action,
                const struct given *given)
{
  const struct bridge_driver *driver = &bridge->driver;

  if (action->message->reply.reference == WIRE_NULL && action->message->rights_count == 0)
    return 0;
  bool refused = action->message->reply.reference == WIRE_NULL
                     ? !driver->takes_answer (driver->ctx, &action->key, given->message)
                     : answer_makes_request (action)
                           || driver->refusal (driver->ctx, &action->key, given->message) != 0;
  return refused ? MIG_BAD_ARGUMENTS : 0;
}

/* A peer's message goes by a spare right (core/rights/spares.h).  No task has given that right to
   the peer, so its line must allow the message.  */
static int
spare_refusal (struct bridge *bridge, const struct rights_action *action, const struct given *given)
{
  bool refused = !is_forwarded_notification (action)
                 && bridge->driver.refusal (bridge->driver.ctx, &action->key, given->message) != 0;

  return refused ? MIG_BAD_ARGUMENTS : answer_refusal (bridge, action, given);
}

/* Returns the port of ACTION if its receive right is just arriving, or MACH_PORT_NULL.  */
static mach_port_t
arriving_port (const struct bridge *bridge, const struct rights_action *action)
{
  const struct proxy *proxy
      = action->always ? proxies_by_number (&bridge->proxies, action->to.proxy) : NULL;

  return proxy != NULL && proxy->closed ? proxy->port : MACH_PORT_NULL;
}

struct treatment
bridge_judge (struct bridge *bridge, const struct rights_action *action, const struct given *given)
{
  bool local = action->to.reference == WIRE_LOCAL;
  uint32_t count = count_rights (action->message);
  bool few = count <= BRIDGE_THREAD_RIGHTS_MAX; /* a thread may own the message for a moment */
  struct treatment treatment = {};
  mach_port_t name = action->to.name;

  if (action->source != 0
      && (newcomer_is_announced (given->message) || orders_pages_for_other (bridge, action)
          || pager_request_is_forged (action->message, arriving_port (bridge, action))))
    return (struct treatment){ .refusal = MIG_BAD_ARGUMENTS };
  if (action->source != 0 && action->to.disposition == WIRE_SEND_ONCE)
    treatment.refusal = action->always ? spare_refusal (bridge, action, given)
                                       : answer_refusal (bridge, action, given);
  if (action->to.disposition != WIRE_SEND || action->to.reference == WIRE_DEAD)
    return treatment;
  if (action->source != 0 && !is_forwarded_notification (action))
    treatment.refusal = bridge->driver.refusal (bridge->driver.ctx, &action->key, given->message);
  if (treatment.refusal == BRIDGE_ASK_ME || treatment.refusal == BRIDGE_ASK_UNORDERED)
    ask_driver (bridge, action, count, &treatment);
  if (local && pager_is_answer (action->message->id))
    controls_recognize (&bridge->controls, name);
  if (local)
    count_kernels_messages (bridge, name);
  if (local && treatment.refusal == 0
      && (is_wrong_call (bridge, name, action->message->id)
          || (action->source != 0 && !count_kernels_replies (bridge, action))
          || !pager_answer_passes (&bridge->controls, given->message)))
    treatment.refusal = MIG_BAD_ARGUMENTS;
  if (local && pager_is_answer (action->message->id))
    note_dirty_object (bridge, action, name);
  /* the kernel has no call with more rights, and refuses such a message at once */
  if (local && few && treatment.refusal == 0 && !bridge_answers_fault (action->message->id))
    treatment.in_kernel = may_run_in_kernel (bridge, name)
                          || objects_look_at (&bridge->objects, name, action->message->id);
  return treatment;
}
