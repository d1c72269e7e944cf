/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Builds a message for the kernel from the engine's rights and regions.  */
#include "mach/give_internal.h"

#include "mach/lost_memory.h"
#include "mach/memory.h"
#include "mach/will.h"

#include <mach/notify.h>
#include <stdlib.h>
#include <string.h>

/* The kernel takes a longer supply in pieces.  Each piece adds a region to our address space, which
   would stay with the reused pages.  */
enum { LENT_BYTES_MAX = 256 << 10 };

struct builder
{
  struct given *given;
  const struct wire_message *from;
  struct proxies *proxies;
  uint8_t *body;
  uint32_t right, region; /* indices of the next ones */
};

/* The kinds of references in an array of rights.  The kernel wants one disposition for the whole
   array.  */
struct mixture
{
  bool locals, proxies;
};

static mach_port_t
proxy_port (const struct builder *builder, const struct wire_right *right)
{
  struct proxy *proxy = proxies_by_number (builder->proxies, right->proxy);

  return proxy != NULL ? proxy->port : MACH_PORT_DEAD;
}

static struct mixture
look_through (const struct wire_right *rights, uint32_t count)
{
  struct mixture mixture = { false, false };

  for (uint32_t i = 0; i < count; i++)
    {
      mixture.locals |= rights[i].reference == WIRE_LOCAL;
      mixture.proxies |= rights[i].reference == WIRE_PROXY;
    }
  return mixture;
}

static mach_msg_type_name_t
common_disposition (uint8_t disposition, struct mixture mixture)
{
  bool only_proxies = mixture.proxies && !mixture.locals;

  switch (disposition)
    {
    case WIRE_RECEIVE:
      return MACH_MSG_TYPE_MOVE_RECEIVE;
    case WIRE_SEND_ONCE:
      return only_proxies ? MACH_MSG_TYPE_MAKE_SEND_ONCE : MACH_MSG_TYPE_MOVE_SEND_ONCE;
    default:
      return only_proxies ? MACH_MSG_TYPE_MAKE_SEND : MACH_MSG_TYPE_COPY_SEND;
    }
}

/* Makes a right to a proxy, for an array that also has other rights.  */
static mach_port_t
made_right (struct builder *builder, const struct wire_right *right)
{
  mach_port_t port = proxy_port (builder, right);
  mach_msg_type_name_t type;
  mach_port_t name;

  if (port == MACH_PORT_DEAD)
    return port;
  if (right->disposition == WIRE_SEND_ONCE)
    return mach_port_extract_right (mach_task_self (), port, MACH_MSG_TYPE_MAKE_SEND_ONCE, &name,
                                    &type)
                   == KERN_SUCCESS
               ? name
               : MACH_PORT_DEAD;
  if (mach_port_insert_right (mach_task_self (), port, port, MACH_MSG_TYPE_MAKE_SEND)
      != KERN_SUCCESS)
    return MACH_PORT_DEAD;
  builder->given->extras[builder->given->extras_count++] = port;
  return port;
}

static void
request_notification (mach_port_t port, mach_msg_id_t kind, mach_port_mscount_t sync,
                      const struct builder *builder, const struct wire_right *right)
{
  mach_port_t previous = MACH_PORT_NULL, to;
  mach_msg_type_name_t type;

  if (right->reference == WIRE_NULL || right->reference == WIRE_DEAD)
    return;
  to = right->reference == WIRE_LOCAL    ? right->name
       : right->reference == WIRE_ITSELF ? port
                                         : proxy_port (builder, right);
  type = right->reference == WIRE_LOCAL ? MACH_MSG_TYPE_MOVE_SEND_ONCE
                                        : MACH_MSG_TYPE_MAKE_SEND_ONCE;
  if (MACH_PORT_VALID (to)
      && mach_port_request_notification (mach_task_self (), port, kind, sync, to, type, &previous)
             == KERN_SUCCESS
      && MACH_PORT_VALID (previous))
    mach_port_deallocate (mach_task_self (), previous);
}

/* Makes the proxy an ordinary receive right again, with the state that travelled with it.  */
static mach_port_t
give_receive (struct builder *builder, const struct wire_right *right)
{
  struct proxy *proxy = proxies_by_number (builder->proxies, right->proxy);
  const struct wire_receive *state = &builder->from->receives[right->receive];
  mach_port_t port;

  if (proxy == NULL)
    return MACH_PORT_DEAD;
  /* The will stays with a mapped port, so its pages are discarded wherever it dies.  */
  bool mapped = proxy->memory && memory_is_mapped (proxy->port);
  if (proxy->memory && !mapped)
    port_set_will (proxy->port, MACH_PORT_NULL);
  /* A kernel that maps the port is a sender, whatever the peer says.  */
  port = proxies_release (builder->proxies, proxy, !state->senders && !mapped);
  mach_port_set_qlimit (mach_task_self (), port,
                        state->queue_limit < MACH_PORT_QLIMIT_MAX ? state->queue_limit
                                                                  : MACH_PORT_QLIMIT_MAX);
  request_notification (port, MACH_NOTIFY_NO_SENDERS, 1, builder, &state->no_senders);
  request_notification (port, MACH_NOTIFY_PORT_DESTROYED, 0, builder, &state->port_destroyed);
  return port;
}

static mach_port_t
give_right (struct builder *builder, const struct wire_right *right, struct mixture mixture)
{
  switch (right->reference)
    {
    case WIRE_NULL:
      return MACH_PORT_NULL;
    case WIRE_LOCAL:
      return right->name;
    case WIRE_PROXY:
      if (right->disposition == WIRE_RECEIVE)
        return give_receive (builder, right);
      return mixture.locals ? made_right (builder, right) : proxy_port (builder, right);
    default:
      return MACH_PORT_DEAD;
    }
}

static void
give_ports (struct builder *builder, const struct wire_item *item, uint32_t *array)
{
  const struct wire_right *rights = builder->from->rights + builder->right;
  struct mixture mixture = look_through (rights, item->number);

  wire_set_item (builder->body, item, common_disposition (item->disposition, mixture),
                 !item->is_inline);
  for (uint32_t i = 0; i < item->number; i++)
    {
      mach_port_t name = give_right (builder, &rights[i], mixture);

      if (item->is_inline)
        wire_set_port (builder->body, item, i, name);
      else
        array[i] = name;
    }
  if (!item->is_inline)
    wire_set_address (builder->body, item, (uintptr_t)array);
  builder->right += item->number;
}

/* Returns pages that were used before.  Only the part that the message fills is visible in
   them.  */
static vm_address_t
lend_memory (struct given *given, size_t bytes)
{
  given->lent = memory_new (bytes);
  if (given->lent == NULL)
    return 0;
  memset (given->lent->data + bytes, 0, round_page (bytes) - bytes);
  return (vm_address_t)given->lent->data;
}

/* Allocates the message's out-of-line memory, page-aligned because receivers such as the kernel's
   memory objects need whole pages.  The message owns the memory, unless it is lent.  */
static bool
give_memory (const struct wire_message *from, struct given *given, uint8_t *body,
             enum give_data data)
{
  struct wire_walk walk;
  struct wire_item item;
  uint32_t region = 0;

  wire_walk (&walk, body, from->body.bytes);
  while (wire_next (&walk, &item))
    {
      vm_address_t memory = 0;

      if (item.is_inline)
        continue;
      if (data == GIVE_LENT && !item.ports && item.bytes > 0 && item.bytes <= LENT_BYTES_MAX
          && given->lent == NULL)
        memory = lend_memory (given, item.bytes);
      if (item.bytes > 0 && memory == 0 && memory_allocate (&memory, item.bytes) != KERN_SUCCESS)
        return false;
      wire_set_address (body, &item, memory);
      if (item.ports)
        continue;
      if (item.bytes > 0 && data != GIVE_ZEROS)
        memcpy ((void *)memory, dr_slice_data (&from->regions[region]), item.bytes);
      wire_set_item (body, &item, item.name, item.bytes > 0 && !is_lent (given, memory));
      region++;
    }
  return true;
}

static void
build_rights (struct builder *builder)
{
  struct wire_walk walk;
  struct wire_item item;

  wire_walk (&walk, builder->body, builder->from->body.bytes);
  while (wire_next (&walk, &item))
    if (item.ports)
      give_ports (builder, &item,
                  item.is_inline ? NULL : (uint32_t *)wire_get_address (builder->body, &item));
}

static void
build_header (struct builder *builder, mach_port_t to, mach_msg_type_name_t disposition)
{
  const struct wire_message *from = builder->from;
  struct mixture mixture = look_through (&from->reply, 1);
  mach_port_t reply = give_right (builder, &from->reply, mixture);
  struct wire_header header = {
    .complex = from->complex,
    .remote_disposition = disposition,
    .local_disposition
    = reply == MACH_PORT_NULL ? 0 : common_disposition (from->reply.disposition, mixture),
    .size = WIRE_HEADER_BYTES + from->body.bytes,
    .remote_name = to,
    .local_name = reply,
    .id = from->id,
  };

  wire_header_write (builder->given->message, &header);
}

bool
give_build (struct given *given, const struct wire_message *message, mach_port_t to,
            mach_msg_type_name_t disposition, struct proxies *proxies, enum give_data data)
{
  struct builder builder = { given, message, proxies, NULL, 0, 0 };

  *given = (struct given){};
  given->message = malloc (WIRE_HEADER_BYTES + message->body.bytes);
  if (message->rights_count > 1)
    given->extras = malloc (message->rights_count * sizeof *given->extras);
  if (given->message == NULL || (message->rights_count > 1 && given->extras == NULL))
    goto no_memory;
  builder.body = body_of (given->message);
  memcpy (builder.body, dr_slice_data (&message->body), message->body.bytes);
  /* A peer may have left addresses in the body, which free_memory would believe.  */
  wire_neutral (builder.body, message->body.bytes, message->complex);
  if (message->complex && !give_memory (message, given, builder.body, data))
    {
      free_memory (given, builder.body, message->body.bytes);
      goto no_memory;
    }
  build_header (&builder, to, disposition);
  if (message->complex)
    build_rights (&builder);
  return true;

no_memory:
  drop_lent (given);
  free (given->message);
  free (given->extras);
  return false;
}

void
give_discard (const struct wire_message *message, struct proxies *proxies)
{
  struct builder builder = { .from = message, .proxies = proxies };

  for (uint32_t i = 0; i <= message->rights_count; i++)
    {
      const struct wire_right *right
          = i < message->rights_count ? &message->rights[i] : &message->reply;

      if (right->reference == WIRE_LOCAL && right->disposition == WIRE_SEND_ONCE)
        destroy_port (right->name, MACH_MSG_TYPE_MOVE_SEND_ONCE);
      else if (right->reference == WIRE_PROXY && right->disposition == WIRE_RECEIVE)
        destroy_port (give_receive (&builder, right), MACH_MSG_TYPE_MOVE_RECEIVE);
    }
}
