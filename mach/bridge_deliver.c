/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Delivers messages of the rights engine to ports of this machine.  The kernel accepts most of them
   at once.  The others are parked, until there is room in a full queue, or until a thread runs the
   kernel's call.  */
#include "mach/bridge_internal.h"

#include "mach/bridge_judge.h"
#include "mach/empty_task.h"
#include "mach/give.h"
#include "mach/kernel_object.h"
#include "mach/limits.h"
#include "mach/memory_ids.h"
#include "mach/newcomer.h"
#include "mach/pager_answers.h"

#include <mach/mig_errors.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

struct delivery
{
  struct job job;
  struct bridge *bridge;
  uint64_t ticket;          /* 0: the engine does not wait for it */
  struct bridge_peer *peer; /* that sent the message; may be NULL */
  struct given given;       /* a parked message */
  uint64_t bytes;           /* that count in `parked_bytes` of the peer */
  uint64_t shortage;        /* in which they count in its `unread` too, or 0 */
  uint64_t record_bytes;    /* that count in `record_bytes` of the peer */
  bool asks;                /* the driver must consent first */
  bool for_objects;         /* its port is no proxy, so it may get a stand-in */
  uint32_t machine;         /* see objects_take */
  bool own_control;         /* see objects_take */
  uint32_t asking_rights;   /* 0 if it has few; see start_asking */
  uint64_t walked_pages;    /* of a lock request; see walks.h */
  struct delivery *next;    /* next message without a thread */
};

static void
delivered (struct bridge *bridge, uint64_t ticket)
{
  /* the rights of an owned message were made or moved, even if nobody received them */
  rights_delivered (bridge->rights, bridge_now (), ticket, RIGHTS_DELIVERED);
}

/* Returns about how long the engine's record of MESSAGE is.  */
static uint64_t
record_bytes (const struct wire_message *message)
{
  return RIGHTS_MESSAGE_BYTES + message->rights_count * (sizeof *message->rights + sizeof (void *))
         + message->regions_count * sizeof *message->regions
         + message->receives_count * sizeof *message->receives;
}

static void
count_parked (struct delivery *delivery, const struct wire_message *message)
{
  struct bridge_peer *peer = delivery->peer;
  uint64_t bytes = bridge_message_bytes (message);

  delivery->record_bytes = record_bytes (message);
  peer->record_bytes += delivery->record_bytes;
  delivery->bytes = bytes;
  peer->parked_bytes += bytes;
  if (peer->counted_ticket == delivery->ticket)
    delivery->shortage = peer->unread.shortage;
  if (delivery->shortage != 0)
    peer->unread.parked_bytes += bytes;
}

static void
uncount_parked (const struct delivery *delivery)
{
  struct bridge_peer *peer = delivery->peer;

  peer->record_bytes -= delivery->record_bytes;
  peer->parked_bytes -= delivery->bytes;
  if (delivery->shortage != 0 && delivery->shortage == peer->unread.shortage)
    peer->unread.parked_bytes -= delivery->bytes;
}

/* The bridge must be entered.  */
static void
end_delivery (struct bridge *bridge, struct delivery *delivery)
{
  if (delivery->peer != NULL)
    uncount_parked (delivery);
  if (delivery->ticket != 0)
    delivered (bridge, delivery->ticket);
  free (delivery);
}

enum { ID_TASK_TERMINATE = 2008, ID_VM_READ = 2026 };

/* Tells whether GIVEN is the request ID to a task of this kernel.  */
static bool
calls_task (const struct given *given, int32_t id)
{
  return given->message->msgh_id == id && kernel_object_kind (given->to) == KERNEL_OBJECT_TASK;
}

/* Like give_wait.  */
static mach_msg_return_t
give_in_time (const struct pager_waiter *waiter, struct given *given)
{
  return calls_task (given, ID_VM_READ) ? pager_waits_read (waiter, given) : give_wait (given);
}

/* Sends the message, in a thread that may wait.  */
static void
send_on (struct delivery *delivery)
{
  struct bridge *bridge = delivery->bridge;
  struct given *given = &delivery->given;
  const struct pager_waiter waiter = { &bridge->pager_waits, bridge->callers, delivery->job.owner };
  int refusal = delivery->asks ? bridge->driver.consent (bridge->driver.ctx, delivery->peer,
                                                         given->message, delivery)
                               : 0;

  if (refusal == 0 && calls_task (given, ID_TASK_TERMINATE))
    empty_task (given->to); /* the sender would need two round trips for this */
  if (refusal != 0)
    give_refuse (given, refusal);
  else if (!(delivery->for_objects
             && objects_take (&bridge->objects, given, delivery->machine, delivery->own_control,
                              &waiter))
           && give_in_time (&waiter, given) != MACH_MSG_SUCCESS)
    give_destroy (given);
}

/* Gives DELIVERY to a thread, and counts its rights until they are gone.  False: the threads
   own too many rights already, and nothing has happened.  */
static bool
start_asking (struct bridge *bridge, struct delivery *delivery)
{
  struct bridge_peer *peer = delivery->peer;

  if (bridge->asking_rights + delivery->asking_rights > BRIDGE_ASKING_RIGHTS_MAX
      || peer->asking_rights + delivery->asking_rights > BRIDGE_PEER_ASKING_RIGHTS_MAX)
    return false;
  bridge->asking_rights += delivery->asking_rights;
  peer->asking_rights += delivery->asking_rights;
  workers_submit_for (bridge->callers, &peer->calls, &delivery->job);
  return true;
}

/* Starts the postponed requests whose rights fit now, the oldest first.  */
static void
start_postponed (struct bridge *bridge)
{
  struct delivery **link = &bridge->postponed, *delivery;

  /* A thread frees its delivery only after it has entered the bridge.  */
  while ((delivery = *link) != NULL)
    if (start_asking (bridge, delivery))
      {
        delivery->peer->postponed--;
        *link = delivery->next;
      }
    else
      link = &delivery->next;
}

static void
postpone (struct bridge *bridge, struct delivery *delivery)
{
  struct delivery **link = &bridge->postponed;

  while (*link != NULL)
    link = &(*link)->next;
  *link = delivery;
  delivery->peer->postponed++;
}

void
bridge_rights_gone (struct delivery *delivery)
{
  struct bridge *bridge = delivery->bridge;

  if (delivery->asking_rights == 0)
    return;
  bridge_enter (bridge);
  bridge->asking_rights -= delivery->asking_rights;
  delivery->peer->asking_rights -= delivery->asking_rights;
  delivery->asking_rights = 0;
  start_postponed (bridge);
  bridge_leave (bridge);
}

/* Waits until the sender of DELIVERY may make the kernel walk.  Returns that time.  */
static uint64_t
await_walk (const struct delivery *delivery)
{
  for (;;)
    {
      bridge_enter (delivery->bridge);
      uint64_t now = bridge_now ();
      uint64_t pause_us = walks_begin (&delivery->peer->walks, now, delivery->walked_pages);
      bridge_leave (delivery->bridge);
      if (pause_us == 0)
        return now;
      usleep (pause_us);
    }
}

static void
deliver_waiting (struct job *job)
{
  struct delivery *delivery = (struct delivery *)job;
  struct bridge *bridge = delivery->bridge;
  bool walks = delivery->peer != NULL && delivery->walked_pages > WALKS_FEW_PAGES;
  uint64_t began = walks ? await_walk (delivery) : 0;

  give_unpark (&delivery->given);
  send_on (delivery);
  bridge_rights_gone (delivery);
  bridge_enter (bridge);
  if (walks)
    walks_end (&delivery->peer->walks, began, bridge_now (), delivery->walked_pages);
  end_delivery (bridge, delivery);
  bridge_leave (bridge);
}

/* Parks the message, and frees the engine's copy of its bytes.  If there is no memory or no port,
   everything waits until there is.  */
static struct delivery *
new_delivery (struct bridge *bridge, const struct rights_action *action, struct given *given)
{
  struct timespec pause = { 0, NO_MEMORY_PAUSE_NS };
  struct delivery *delivery;

  while (!give_park (given))
    nanosleep (&pause, NULL);
  while ((delivery = malloc (sizeof *delivery)) == NULL)
    nanosleep (&pause, NULL);
  *delivery = (struct delivery){
    .job.run = deliver_waiting,
    .bridge = bridge,
    .ticket = action->ticket,
    .peer = bridge_sender_of (bridge, action),
    .given = *given,
  };
  if (delivery->peer != NULL)
    count_parked (delivery, action->message);
  rights_contents_copied (bridge->rights, action->ticket);
  return delivery;
}

/* --- full queues ------------------------------------------------------------- */

static void
try_later (struct bridge *bridge, struct delivery *delivery)
{
  delivery->next = NULL;
  *bridge->roomless_last = delivery;
  bridge->roomless_last = &delivery->next;
}

/* Waits for room in a full queue.  A thread notices at once that there is room, but queues that
   nobody empties must not use up all threads.  A thread owns its message for a moment, so the
   message may not have many rights.  */
static void
wait_for_room (struct bridge *bridge, const struct rights_action *action, struct given *given)
{
  struct delivery *delivery = new_delivery (bridge, action, given);
  struct bridge_peer *peer = delivery->peer;

  if (action->message->rights_count > BRIDGE_THREAD_RIGHTS_MAX
      || !workers_offer (bridge->senders, peer != NULL ? &peer->sends : NULL, &delivery->job))
    try_later (bridge, delivery);
}

/* Returns the time until which the sender of DELIVERY has used up its share of tries.  */
static uint64_t *
tries_used_until (struct bridge *bridge, const struct delivery *delivery)
{
  return delivery->peer != NULL ? &delivery->peer->tries_until : &bridge->tries_until;
}

/* Counts a try in vain that began at BEGAN.  The kernel has copied the whole message in and out,
   and netmsg has served nobody meanwhile.  */
static void
charge_try (uint64_t *used_until, uint64_t began)
{
  uint64_t cost = (bridge_now () - began) * BRIDGE_ROOM_PART;

  if (*used_until < began)
    *used_until = began;
  *used_until += cost < BRIDGE_ROOM_PAUSE_US_MAX ? cost : BRIDGE_ROOM_PAUSE_US_MAX;
}

/* Tries to send DELIVERY, which is in no list.  False: its port is still full.  */
static bool
try_again (struct bridge *bridge, struct delivery *delivery)
{
  struct timespec pause = { 0, NO_MEMORY_PAUSE_NS };
  uint64_t began = bridge_now ();
  mach_msg_return_t result;

  give_unpark (&delivery->given);
  result = give_try (&delivery->given);
  if (result == MACH_SEND_TIMED_OUT)
    {
      while (!give_park (&delivery->given))
        nanosleep (&pause, NULL);
      charge_try (tries_used_until (bridge, delivery), began);
      return false;
    }
  if (result != MACH_MSG_SUCCESS)
    give_destroy (&delivery->given);
  end_delivery (bridge, delivery);
  return true;
}

void
bridge_room_tick (struct bridge *bridge)
{
  struct delivery **link = &bridge->roomless, *delivery;
  struct delivery *tried = NULL; /* the first message that was tried again in vain */
  uint64_t now = bridge_now ();
  int tries = 0;

  if (now < bridge->room_at)
    return;
  while (tries < BRIDGE_ROOM_TRIES_MAX && (delivery = *link) != tried)
    {
      if (*tries_used_until (bridge, delivery) >= now + BRIDGE_ROOM_US)
        {
          link = &delivery->next;
          continue;
        }
      tries++;
      *link = delivery->next;
      if (*link == NULL)
        bridge->roomless_last = link;
      if (!try_again (bridge, delivery))
        {
          try_later (bridge, delivery);
          tried = tried != NULL ? tried : delivery;
        }
    }
  bridge->room_at = bridge_now () + BRIDGE_ROOM_US;
}

uint64_t
bridge_room_deadline (const struct bridge *bridge)
{
  return bridge->roomless != NULL ? bridge->room_at : UINT64_MAX;
}

/* --- one message ------------------------------------------------------------- */

static mach_port_t
destination (const struct bridge *bridge, const struct rights_action *action,
             mach_msg_type_name_t *disposition)
{
  const struct wire_right *to = &action->to;
  struct proxy *proxy;

  if (to->reference == WIRE_PROXY)
    {
      proxy = proxies_by_number (&bridge->proxies, to->proxy);
      *disposition = action->always ? MACH_MSG_TYPE_MAKE_SEND_ONCE : MACH_MSG_TYPE_MAKE_SEND;
      return proxy != NULL ? proxy->port : MACH_PORT_DEAD;
    }
  *disposition
      = to->disposition == WIRE_SEND_ONCE ? MACH_MSG_TYPE_MOVE_SEND_ONCE : MACH_MSG_TYPE_COPY_SEND;
  return to->reference == WIRE_LOCAL ? to->name : MACH_PORT_DEAD;
}

/* Returns the number by which pagers know PEER, which may be NULL.  */
static uint32_t
machine_of (struct bridge *bridge, struct bridge_peer *peer)
{
  if (peer == NULL)
    return NEWCOMER_LOCAL;
  if (peer->machine == NEWCOMER_LOCAL)
    peer->machine = ++bridge->last_machine;
  return peer->machine;
}

static void
deliver_by_thread (struct bridge *bridge, const struct rights_action *action, struct given *given,
                   const struct treatment *treatment)
{
  uint64_t walked_pages = pager_locked_pages (given->message);
  struct delivery *delivery = new_delivery (bridge, action, given);
  struct bridge_peer *peer = delivery->peer;

  delivery->walked_pages = walked_pages;
  delivery->asks = treatment->asks;
  delivery->for_objects = action->to.reference == WIRE_LOCAL;
  delivery->asking_rights = treatment->asking_rights;
  delivery->own_control = action->message->rights_count > 0
                          && bridge_leads_to_sender (bridge, action, action->message->rights);
  delivery->machine = machine_of (bridge, peer);
  if (treatment->unordered)
    {
      /* The engine may now drop its right to the port, whose name could mean another one.  */
      if (delivery->given.to_disposition == MACH_MSG_TYPE_COPY_SEND)
        {
          if (mach_port_mod_refs (mach_task_self (), delivery->given.to, MACH_PORT_RIGHT_SEND, 1)
              != KERN_SUCCESS)
            delivery->given.to = MACH_PORT_DEAD;
          delivery->given.to_disposition = MACH_MSG_TYPE_MOVE_SEND;
        }
      delivered (bridge, delivery->ticket);
      delivery->ticket = 0;
    }
  if (delivery->asking_rights == 0)
    workers_submit_for (bridge->callers, peer != NULL ? &peer->calls : NULL, &delivery->job);
  else if (!start_asking (bridge, delivery))
    postpone (bridge, delivery);
}

static void
deliver_now (struct bridge *bridge, const struct rights_action *action, struct given *given)
{
  mach_msg_return_t result = give_try (given);

  if (result == MACH_SEND_TIMED_OUT)
    {
      wait_for_room (bridge, action, given);
      return;
    }
  if (result != MACH_MSG_SUCCESS)
    {
      give_own (given, bridge->stage);
      give_destroy (given);
    }
  delivered (bridge, action->ticket);
}

/* Answers the message with CODE in its receiver's place, and destroys it.  */
static void
answer_now (struct bridge *bridge, const struct rights_action *action, struct given *given,
            int code)
{
  give_own (given, bridge->stage);
  give_refuse (given, code);
  delivered (bridge, action->ticket);
}

/* Returns the proxy of the memory object with the port CONTROL.  NULL: there is none, or ACTION's
   message has another ID.  */
static const struct proxy *
controlled_object (struct bridge *bridge, const struct rights_action *action, int32_t id,
                   mach_port_t control)
{
  uint32_t number = action->message->id == id && action->to.reference == WIRE_LOCAL
                        ? controls_proxy_of (&bridge->controls, control)
                        : 0;

  return number != 0 ? proxies_by_number (&bridge->proxies, number) : NULL;
}

/* Delivers memory_object_data_error about the object of PROXY, and holds that object
   (refusals.h).  */
static void
deliver_data_error (struct bridge *bridge, const struct rights_action *action, struct given *given,
                    const struct proxy *proxy)
{
  mach_port_t object = bridge_make_send (bridge, proxy->port);
  struct hold *hold = refusals_begin (&bridge->refusals, object,
                                      controls_name_of (&bridge->controls, action->to.name));

  mach_port_deallocate (mach_task_self (), object);
  if (hold == NULL)
    {
      answer_now (bridge, action, given, KERN_RESOURCE_SHORTAGE);
      return;
    }
  deliver_now (bridge, action, given);
  refusals_end (&bridge->refusals, hold);
}

/* The sender of a lost message loses its session.  Otherwise a fault would wait for ever, or a
   later message could confirm the lost one, as a kernel's reply does.  */
static void
report_loss (struct bridge *bridge, const struct rights_action *action)
{
  struct bridge_peer *peer = bridge_sender_of (bridge, action);

  bridge->driver.log (bridge->driver.ctx, "out of memory: a message of %zu bytes was lost",
                      action->message->body.bytes);
  if (peer != NULL)
    bridge_note_flood (peer, action->source);
}

static void
deliver_split_supply (struct bridge *bridge, const struct rights_action *action,
                      struct given *given)
{
  if (!pager_supply_singly (given->message))
    report_loss (bridge, action);
  answer_now (bridge, action, given, KERN_SUCCESS);
}

/* Serves memory_object_destroy in the kernel's place (pager_answers.h).  The object of PROXY is
   lost, as at the end of its session.  */
static void
end_object (struct bridge *bridge, const struct rights_action *action, struct given *given,
            const struct proxy *proxy)
{
  bool controls = kernel_object_controls (pager_destroyed_control (given->message), proxy->port);
  uint32_t number = proxy->number;

  answer_now (bridge, action, given, controls ? KERN_SUCCESS : MIG_BAD_ARGUMENTS);
  if (controls)
    rights_abandon (bridge->rights, bridge_now (), number);
}

static bool
driver_takes (struct bridge *bridge, const struct rights_action *action)
{
  const struct wire_message *message = action->message;

  return message->regions_count == 1 && message->rights_count == 0
         && message->reply.reference == WIRE_NULL && action->source != 0
         && action->to.reference == WIRE_LOCAL && action->to.disposition == WIRE_SEND_ONCE
         && bridge->driver.take_memory != NULL
         && bridge->driver.take_memory (bridge->driver.ctx, &action->key, action->to.name, message);
}

static enum give_data
data_for (const struct bridge *bridge, const struct rights_action *action, struct bridge_peer *peer)
{
  if (peer != NULL && !bridge_admits_copy (bridge, action, peer))
    return GIVE_ZEROS;
  if (action->to.reference == WIRE_LOCAL && bridge_answers_fault (action->message->id))
    return GIVE_LENT;
  return GIVE_COPY;
}

void
bridge_deliver (struct bridge *bridge, const struct rights_action *action)
{
  mach_msg_type_name_t disposition;
  mach_port_t to = destination (bridge, action, &disposition);
  struct bridge_peer *peer = bridge_sender_of (bridge, action);
  uint64_t caused_bytes = bridge_caused_bytes (bridge, action);
  const struct proxy *object;
  struct treatment treatment;
  enum give_data data;
  struct given given;

  if (driver_takes (bridge, action))
    {
      mach_port_deallocate (mach_task_self (), to);
      delivered (bridge, action->ticket);
      return;
    }
  data = data_for (bridge, action, peer);
  if (!give_build (&given, action->message, to, disposition, &bridge->proxies, data))
    {
      report_loss (bridge, action);
      if (disposition == MACH_MSG_TYPE_MOVE_SEND_ONCE && MACH_PORT_VALID (to))
        mach_port_deallocate (mach_task_self (), to);
      give_discard (action->message, &bridge->proxies);
      rights_delivered (bridge->rights, bridge_now (), action->ticket, RIGHTS_UNDELIVERABLE);
      return;
    }
  if (data == GIVE_ZEROS)
    {
      answer_now (bridge, action, &given, KERN_RESOURCE_SHORTAGE);
      return;
    }
  if (action->source != 0)
    bridge->driver.arriving (bridge->driver.ctx, &action->key, given.message);
  bridge_note_refill (bridge, action, caused_bytes);
  treatment = bridge_judge (bridge, action, &given);
  if (treatment.refusal == 0 && peer != NULL
      && !bridge_admits (bridge, action, peer, caused_bytes,
                         !treatment.asks && !treatment.in_kernel))
    treatment.refusal = KERN_RESOURCE_SHORTAGE;
  mach_port_t ended = pager_destroyed_control (given.message);
  if (treatment.refusal != 0)
    answer_now (bridge, action, &given, treatment.refusal);
  else if ((object = controlled_object (bridge, action, ID_MEMORY_OBJECT_DESTROY, ended)) != NULL)
    end_object (bridge, action, &given, object);
  else if (treatment.in_kernel || treatment.asks)
    deliver_by_thread (bridge, action, &given, &treatment);
  else if ((object = controlled_object (bridge, action, ID_MEMORY_OBJECT_DATA_ERROR, to)) != NULL)
    deliver_data_error (bridge, action, &given, object);
  else if (pager_supply_needs_split (given.message))
    deliver_split_supply (bridge, action, &given);
  else
    deliver_now (bridge, action, &given);
}
