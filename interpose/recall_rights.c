/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "interpose/detaching.h"
#include "interpose/recall_once.h"
#include "interpose/notification_requests.h"
#include "interpose/ports_internal.h"
#include "mach/send_once.h"

#include <stdlib.h>

/* Tells whether a probe came to the taken right with this INDEX, which may lie outside.  */
static bool
has_probe (struct detaching *detaching, size_t index)
{
  return index < detaching->count && detaching->taken[index].change != NULL
         && detaching_fetch (detaching, &detaching->taken[index]);
}

/* Returns the task's own port that a probe came to, or NULL.  The search spreads from LIKELY, or
   from the last find if that is NULL.  Ports that were made together mostly have near names, so
   the search is usually short.  */
static const struct taken *
find_own (struct detaching *detaching, const struct taken *likely)
{
  size_t start = likely != NULL ? (size_t)(likely - detaching->taken) : detaching->last_found;

  for (size_t distance = 0; distance < detaching->count; distance++)
    {
      if (has_probe (detaching, start + distance))
        return &detaching->taken[detaching->last_found = start + distance];
      if (distance > 0 && has_probe (detaching, start - distance))
        return &detaching->taken[detaching->last_found = start - distance];
    }
  return NULL;
}

/* Returns whether the send-once right NAME leads to a port of DETACHING->carried.  */
static bool
leads_to_carried (const struct detaching *detaching, mach_port_t name)
{
  const struct map *carried = &detaching->carried;

  if (carried->used > 0)
    request_drop (name, MACH_NOTIFY_DEAD_NAME);
  for (size_t i = 0; i < carried->slots; i++)
    if (carried->keys[i] != 0 && send_once_leads_to (name, carried->keys[i]))
      return true;
  return false;
}

/* Returns a right that leads directly to the port that NAME led to.  If that is one of the
   task's own ports, returns null and keeps a copy of OWN, which has the right's place.

   A right that the task itself had sent leads to another proxy, or to the task.  So this
   repeats.  */
static mach_port_t
recall (struct detaching *detaching, mach_port_t name, struct own_send_once *own)
{
  struct interposer *interposer = detaching->interposer;
  const struct holder *origin = detaching->holder;
  struct own_send_once *kept;
  uint32_t number;

  while (origin == detaching->holder && MACH_PORT_VALID (name)
         && !leads_to_carried (detaching, name))
    {
      name = recall_once (interposer, name, &origin);
      while (name == MACH_PORT_NULL && (own->leads_to = find_own (detaching, own->likely)) == NULL
             && detaching->patience_ms > 0)
        {
          name = recall_later (interposer, &origin);
          detaching->patience_ms -= RECALL_LOOK_MS;
        }
    }
  number = (uint32_t)interposer->recall.wanted;
  recall_end (interposer);
  if (name != MACH_PORT_NULL)
    return name;
  /* The probe has died with its port, or it waits in a port inside a carried one.  */
  if (own->leads_to == NULL)
    {
      if (own->is_taken)
        ports_map_put (&interposer->ports.missing_probes, number, own->right);
      return MACH_PORT_DEAD;
    }
  kept = memory_or_wait (sizeof *kept);
  *kept = *own;
  kept->next = detaching->own;
  detaching->own = kept;
  return MACH_PORT_NULL;
}

/* Recalls *NAME, a part of a struct taken.  */
static void
recall_at (struct detaching *detaching, mach_port_t *name, const struct taken *likely)
{
  struct own_send_once own = { .right = name, .likely = likely, .is_taken = true };

  if (MACH_PORT_VALID (*name))
    *name = recall (detaching, *name, &own);
}

/* Recalls *NAME, a part of a message.  */
static void
recall_sent (struct detaching *detaching, mach_port_t *name)
{
  if (MACH_PORT_VALID (*name))
    *name = recall (detaching, *name, &(struct own_send_once){ .right = name });
}

/* Recalls the send-once rights of OWN.item, a part of a message's body.  */
static void
recall_item (struct detaching *detaching, struct own_send_once own)
{
  mach_port_t *array
      = own.item.is_inline ? NULL : (mach_port_t *)wire_get_address (own.body, &own.item);

  for (own.index = 0; own.index < own.item.number; own.index++)
    {
      mach_port_t name
          = array != NULL ? MACH_PORT_NULL : wire_get_port (own.body, &own.item, own.index);

      if (array != NULL)
        recall_sent (detaching, &array[own.index]);
      else if (MACH_PORT_VALID (name))
        wire_set_port (own.body, &own.item, own.index, recall (detaching, name, &own));
    }
}

static void
recall_in_message (struct detaching *detaching, struct queued_message *queued)
{
  mach_msg_header_t *header = &queued->header;
  struct own_send_once own = { .body = (uint8_t *)header + WIRE_HEADER_BYTES };
  struct wire_walk walk;

  if (queued->from != detaching->holder)
    return;
  queued->recalled = true;
  if (MACH_MSGH_BITS_REMOTE (header->msgh_bits) == MACH_MSG_TYPE_PORT_SEND_ONCE)
    recall_sent (detaching, &header->msgh_remote_port);
  if (!(header->msgh_bits & MACH_MSGH_BITS_COMPLEX))
    return;
  wire_walk (&walk, own.body, header->msgh_size - WIRE_HEADER_BYTES);
  while (wire_next (&walk, &own.item))
    if (own.item.disposition == WIRE_SEND_ONCE)
      recall_item (detaching, own);
}

static void
recall_taken (struct detaching *detaching, struct taken *taken)
{
  /* Most servers have a port's notifications sent to the port itself.  */
  recall_at (detaching, &taken->state.dead_name, NULL);
  recall_at (detaching, &taken->state.no_senders, taken);
  recall_at (detaching, &taken->state.port_destroyed, taken);
  if (!(taken->type & (MACH_PORT_TYPE_RECEIVE | MACH_PORT_TYPE_SEND)))
    recall_at (detaching, &taken->port, NULL);
}

/* Calls VISIT for each receive right in QUEUED.  */
static void
each_carried (struct detaching *detaching, struct queued_message *queued,
              void (*visit) (struct detaching *, mach_port_t))
{
  const mach_msg_header_t *header = &queued->header;
  struct wire_walk walk;
  struct wire_item item;

  if (!(header->msgh_bits & MACH_MSGH_BITS_COMPLEX))
    return;
  wire_walk (&walk, header + 1, header->msgh_size - sizeof *header);
  while (wire_next (&walk, &item))
    for (uint32_t i = 0; item.disposition == WIRE_RECEIVE && i < item.number; i++)
      if (MACH_PORT_VALID (wire_get_name (walk.body, &item, i)))
        visit (detaching, wire_get_name (walk.body, &item, i));
}

static void
note_port (struct detaching *detaching, mach_port_t port)
{
  ports_map_put (&detaching->carried, port, detaching);
}

static void
note_carried (struct detaching *detaching, struct queued_message *queued)
{
  each_carried (detaching, queued, note_port);
}

/* Calls VISIT for each message that was taken from the task's ports.  */
static void
each_message (struct detaching *detaching,
              void (*visit) (struct detaching *, struct queued_message *))
{
  for (size_t i = 0; i < detaching->count; i++)
    if (detaching->taken[i].change != NULL)
      for (struct queued_message *queued = detaching->taken[i].change->waiting.first;
           queued != NULL; queued = queued->next)
        visit (detaching, queued);
}

void
recall_rights (struct detaching *detaching)
{
  each_message (detaching, note_carried);
  for (size_t i = 0; i < detaching->count; i++)
    recall_taken (detaching, &detaching->taken[i]);
  each_message (detaching, recall_in_message);
  map_free (&detaching->carried);
}

static void
search_port (struct detaching *detaching, mach_port_t port)
{
  move_drop_probes (detaching->interposer, port);
}

void
recall_from_late_ports (struct detaching *detaching, const struct message_queue *queue)
{
  if (detaching->interposer->ports.missing_probes.used == 0)
    return;
  for (struct queued_message *queued = queue->first; queued != NULL; queued = queued->next)
    if (queued->from->outside)
      each_carried (detaching, queued, search_port);
}

void
recall_make_own (struct detaching *detaching)
{
  struct own_send_once *own;
  mach_port_t send_once;
  mach_msg_type_name_t type;

  while ((own = detaching->own) != NULL)
    {
      detaching->own = own->next;
      while (mach_port_extract_right (mach_task_self (), own->leads_to->port,
                                      MACH_MSG_TYPE_MAKE_SEND_ONCE, &send_once, &type)
             != KERN_SUCCESS)
        relay_give_way (detaching->interposer);
      if (own->right != NULL)
        *own->right = send_once;
      else
        wire_set_port (own->body, &own->item, own->index, send_once);
      free (own);
    }
}
