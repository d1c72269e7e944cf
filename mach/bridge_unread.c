/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps a peer from filling the machine's memory with messages that nobody receives (unread.h).  */
#include "mach/bridge_internal.h"

#include "mach/bridge_judge.h"
#include "mach/kernel_object.h"
#include "mach/memory.h"
#include "mach/memory_ids.h"

#include <mach/gnumach.h>
#include <sys/param.h>

/* The pages of files count as free, because the kernel takes them back by itself.  */
static bool
less_is_free (uint64_t bytes)
{
  struct vm_statistics now;
  struct vm_cache_statistics files;

  return vm_statistics (mach_task_self (), &now) == KERN_SUCCESS
         && vm_cache_statistics (mach_task_self (), &files) == KERN_SUCCESS
         && ((uint64_t)now.free_count + files.cache_count) * vm_page_size < bytes;
}

bool
bridge_memory_is_short (const struct bridge *bridge, unsigned part)
{
  return less_is_free (bridge->memory_bytes / part);
}

bool
bridge_can_copy (const struct bridge *bridge, uint64_t bytes)
{
  return bytes <= bridge->memory_bytes / BRIDGE_LONG_PART
         || !less_is_free (bytes + bridge->memory_bytes / BRIDGE_SHORTAGE_PART);
}

/* The message and each of its out-of-line items take whole pages.  */
uint64_t
bridge_message_bytes (const struct wire_message *message)
{
  uint64_t bytes = round_page (WIRE_HEADER_BYTES + message->body.bytes)
                   + (uint64_t)message->rights_count * sizeof (void *)
                   + (uint64_t)message->receives_count * UNREAD_PORT_BYTES;
  struct wire_walk walk;
  struct wire_item item;

  wire_walk (&walk, dr_slice_data (&message->body), message->body.bytes);
  while (message->complex && wire_next (&walk, &item))
    if (!item.is_inline)
      bytes += round_page (item.bytes);
  return bytes;
}

/* No proxy counts for a port once its receive right is on this machine.  Returns the bytes of the
   messages that wait in such ports, and of those that servers and the kernel will send there.  */
static uint64_t
moved_bytes (const struct bridge *bridge, const struct rights_action *action)
{
  const struct wire_message *message = action->message;
  uint64_t bytes = 0;

  if (message->id == ID_MEMORY_OBJECT_DATA_SUPPLY && action->to.reference == WIRE_LOCAL
      && controls_has_moved_here (&bridge->controls, action->to.name))
    bytes += bridge_message_bytes (message);
  for (uint32_t i = 0; message->receives_count > 0 && i < message->rights_count; i++)
    {
      const struct wire_right *right = &message->rights[i];
      const struct proxy *proxy
          = right->disposition == WIRE_RECEIVE && right->reference == WIRE_PROXY
                ? proxies_by_number (&bridge->proxies, right->proxy)
                : NULL;

      if (proxy != NULL)
        bytes += proxy->refill_bytes;
      if (proxy != NULL && proxy->has_orders)
        bytes += MACH_PORT_QLIMIT_MAX * vm_page_size;
      if (proxy != NULL && proxy->memory)
        bytes += controls_dirty_bytes_of (&bridge->controls, proxy->port);
    }
  return bytes;
}

uint64_t
bridge_caused_bytes (const struct bridge *bridge, const struct rights_action *action)
{
  const struct wire_right *reply = &action->message->reply;
  bool replies_here = reply->disposition == WIRE_SEND && reply->reference == WIRE_LOCAL;

  return (replies_here ? vm_page_size : 0) + moved_bytes (bridge, action);
}

/* bridge_admits counts a peer's own messages.  */
void
bridge_note_refill (struct bridge *bridge, const struct rights_action *action,
                    uint64_t caused_bytes)
{
  struct proxy *proxy = action->always && action->source == 0
                            ? proxies_by_number (&bridge->proxies, action->to.proxy)
                            : NULL;

  if (proxy != NULL)
    proxy->refill_bytes += bridge_message_bytes (action->message) + caused_bytes;
}

/* Notes a message of BYTES.  Returns whether the memory was short at the last look.  */
static bool
in_shortage (struct bridge *bridge, uint64_t bytes)
{
  bridge->unlooked_bytes += bytes;
  if (bridge->unlooked_bytes >= UNREAD_LOOK_BYTES)
    {
      bool is_short = bridge_memory_is_short (bridge, UNREAD_SHORTAGE_PART);

      bridge->unlooked_bytes = 0;
      bridge->shortages += is_short && !bridge->is_short;
      bridge->is_short = is_short;
    }
  return bridge->is_short;
}

/* Returns whether the kernel, a stand-in or a pager takes the message of ACTION.  netmsg itself
   takes the answers that it relays.  */
static bool
has_known_receiver (struct bridge *bridge, const struct rights_action *action,
                    struct unread *unread)
{
  mach_port_t name = action->to.name;

  if (action->to.reference == WIRE_DEAD) /* a port-destroyed request can save a receive right */
    return action->message->receives_count == 0;
  if (action->to.reference != WIRE_LOCAL)
    return rights_proxy_gets_answers (bridge->rights, action->to.proxy);
  if (objects_pager_answers (&bridge->objects, name))
    {
      unread_forget (unread, action->handle);
      return true;
    }
  return (objects_is_about_memory (action->message->id)
          && objects_has_stand_in (&bridge->objects, name))
         || !kernel_object_may_be_a_tasks (kernel_object_kind (name));
}

static void
count (struct bridge *bridge, const struct rights_action *action, struct bridge_peer *peer,
       uint64_t bytes, bool queues)
{
  const struct wire_right *reply = &action->message->reply;
  struct proxy *proxy
      = reply->reference == WIRE_PROXY ? proxies_by_number (&bridge->proxies, reply->proxy) : NULL;

  if (proxy != NULL && proxy->once)
    proxy->request = unread_add_request (&peer->unread, action->handle, bytes, queues);
  else
    unread_add (&peer->unread, action->handle, bytes, queues);
  if (queues)
    peer->counted_ticket = action->ticket;
}

void
bridge_note_flood (struct bridge_peer *peer, uint64_t session)
{
  if (session > peer->flooding_session)
    peer->flooding_session = session;
}

/* A short message lies in the heap, where it keeps the places of its freed neighbours from being
   used for other lengths.  Returns an upper bound of those places, in bytes.  */
static uint64_t
pinned_bytes (const struct rights_use *use, const struct bridge_transit *transit)
{
  uint64_t waiting = MIN (use->waiting_bytes, (uint64_t)use->waiting_messages * PAGES_FROM_BYTES);

  return UNREAD_HEAP_NEIGHBOURS * (waiting + transit->arriving_bytes);
}

/* Returns the bytes that a session's ports count in a severe shortage.  The limits on their number
   are the same on all machines, and too high for a small one.  */
static uint64_t
port_bytes (const struct rights_use *use)
{
  uint64_t ports = (uint64_t)use->ports_named + use->ports_held;

  return (ports - MIN (ports, UNREAD_PORTS_FEW)) * UNREAD_PORT_RECORD_BYTES;
}

/* Returns whether BYTES of PEER are too many beside the records of its parked messages.  These lie
   in the heap too, and keep the places of their neighbours.  */
static bool
exceeds_heap_limit (const struct bridge *bridge, const struct bridge_peer *peer, uint64_t bytes)
{
  return bytes + (1 + UNREAD_HEAP_NEIGHBOURS) * peer->record_bytes
             > bridge->memory_bytes / UNREAD_MEMORY_PART
         && bridge_memory_is_short (bridge, UNREAD_SEVERE_PART);
}

/* Returns the unread and waiting bytes of all peers but EXCEPT.  */
static uint64_t
bytes_of_others (const struct bridge *bridge, const struct bridge_peer *except)
{
  const struct bridge_peer *peer;
  uint64_t bytes = 0;

  for (size_t i = 0; (peer = bridge->driver.peer_at (bridge->driver.ctx, i)) != NULL; i++)
    if (peer != except)
      {
        bool is_current = peer->unread.shortage == bridge->shortages;

        bytes
            += peer->waiting_bytes + (is_current ? bridge_unread_bytes (peer) : peer->parked_bytes);
      }
  return bytes;
}

/* Returns whether BYTES of PEER are too many beside those of the other peers.  A few peers within
   their own limits could otherwise take all memory.  */
static bool
exceeds_joint_limit (const struct bridge *bridge, const struct bridge_peer *peer, uint64_t bytes)
{
  return bytes > bridge->memory_bytes / UNREAD_ASSURED_PART
         && bytes + bytes_of_others (bridge, peer) > bridge->memory_bytes / UNREAD_MEMORY_PART
         && bridge_memory_is_short (bridge, UNREAD_SEVERE_PART);
}

void
bridge_check_waiting (struct bridge *bridge, struct bridge_peer *peer, uint64_t session,
                      const struct bridge_transit *transit)
{
  struct rights_use use;

  rights_session_use (bridge->rights, session, &use);
  uint64_t waiting_bytes = use.waiting_bytes + transit->unsent_bytes;
  uint64_t severe_bytes = port_bytes (&use) + transit->arriving_bytes;
  peer->waiting_bytes = waiting_bytes + severe_bytes;
  if (peer->waiting_bytes == 0 || !in_shortage (bridge, UNREAD_LOOK_BYTES))
    return;
  unread_begin (&peer->unread, bridge->shortages);
  uint64_t bytes = bridge_unread_bytes (peer) + waiting_bytes;
  uint64_t most = bridge->memory_bytes / UNREAD_MEMORY_PART;
  if ((bytes > most && bridge_memory_is_short (bridge, UNREAD_WAITING_PART))
      || exceeds_heap_limit (bridge, peer, bytes + severe_bytes + pinned_bytes (&use, transit))
      || exceeds_joint_limit (bridge, peer, bytes + severe_bytes))
    bridge_note_flood (peer, session);
}

void
bridge_session_down (struct bridge *bridge, uint64_t session)
{
  if (bridge_memory_is_short (bridge, UNREAD_SHORTAGE_PART))
    rights_session_down_within (bridge->rights, bridge_now (), session, UNREAD_LEFTOVER_BYTES);
  else
    rights_session_down (bridge->rights, bridge_now (), session);
}

bool
bridge_admits_copy (const struct bridge *bridge, const struct rights_action *action,
                    struct bridge_peer *peer)
{
  if (action->message->regions_count == 0
      || bridge_can_copy (bridge, bridge_message_bytes (action->message)))
    return true;
  bridge_note_flood (peer, action->source);
  return false;
}

bool
bridge_admits (struct bridge *bridge, const struct rights_action *action, struct bridge_peer *peer,
               uint64_t caused_bytes, bool queues)
{
  /* Replies count only while they are parked, because this machine has asked for them.  */
  uint64_t bytes = action->to.disposition == WIRE_SEND || action->always
                       ? bridge_message_bytes (action->message)
                       : 0;

  if (peer->flooding_session == action->source)
    return false;
  if (bytes + caused_bytes == 0 || !in_shortage (bridge, bytes + caused_bytes))
    return true;
  unread_begin (&peer->unread, bridge->shortages);
  if (bytes > 0 && has_known_receiver (bridge, action, &peer->unread))
    bytes = 0;
  uint64_t total = bridge_unread_bytes (peer) + bytes + caused_bytes;
  /* A refusal needs a new look, because the shortage may be over.  */
  if (bytes + caused_bytes + peer->parked_bytes > 0
      && (total > bridge->memory_bytes / UNREAD_MEMORY_PART
          || exceeds_heap_limit (bridge, peer, total) || exceeds_joint_limit (bridge, peer, total))
      && in_shortage (bridge, UNREAD_LOOK_BYTES))
    {
      bridge_note_flood (peer, action->source);
      return false;
    }
  unread_add_elsewhere (&peer->unread, caused_bytes);
  if (bytes > 0)
    count (bridge, action, peer, bytes, queues && !action->always);
  return true;
}

bool
bridge_admits_spare (struct bridge *bridge, const struct rights_action *action)
{
  struct bridge_peer *peer = bridge_sender_of (bridge, action);

  return peer == NULL || bridge_admits (bridge, action, peer, vm_page_size, false);
}
