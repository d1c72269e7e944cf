/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "interpose/translate_rights.h"

#include "interpose/canary.h"
#include "interpose/circles.h"
#include "interpose/message_ids.h"
#include "interpose/move_receive.h"

#include <stdlib.h>
#include <string.h>

#define INIT_PORT_PROC 3 /* the process port's index in the array of ports that an exec carries */

/* The way in which the receiver gets a right.  */
enum how {
  AS_IT_IS,     /* NAME itself */
  BY_PORT,      /* a send right to KNOWN */
  BY_PROXY,     /* a send right to PROXY */
  BY_SEND_ONCE, /* a send-once right to PROXY */
  BY_RECEIVE    /* NAME, a receive right that takes the place of the one received */
};
struct replacement
{
  enum how how;
  mach_port_t name;
  struct known_port *known;
  struct proxy *proxy;
};

void
translation_begin (struct translation *translation, struct interposer *interposer,
                   mach_msg_header_t *header)
{
  *translation = (struct translation){ .interposer = interposer, .header = header };
}

void
translation_end (struct translation *translation)
{
  for (uint32_t i = 0; i < translation->pinned_count; i++)
    {
      translation->pinned[i]->pins--;
      ports_look_later (&translation->interposer->ports, translation->pinned[i]);
    }
  free (translation->keys);
  free (translation->pinned);
}

static void *
grow (void *array, uint32_t *room, uint32_t wanted, size_t element)
{
  void *larger;

  if (wanted <= *room)
    return array;
  larger = memory_or_wait (2 * wanted * element);
  if (array != NULL)
    memcpy (larger, array, *room * element);
  free (array);
  *room = 2 * wanted;
  return larger;
}

static void
add_key (struct translation *translation, uint64_t key)
{
  translation->keys = grow (translation->keys, &translation->keys_room, translation->keys_count + 1,
                            sizeof *translation->keys);
  translation->keys[translation->keys_count++] = key;
}

static void
pin (struct translation *translation, struct known_port *known)
{
  translation->pinned = grow (translation->pinned, &translation->pinned_room,
                              translation->pinned_count + 1, sizeof *translation->pinned);
  translation->pinned[translation->pinned_count++] = known;
  known->pins++;
}

/* Returns a key for a right of which we keep no record.  */
static uint64_t
passing_key (struct translation *translation)
{
  return ++translation->interposer->ports.last_key | KEY_PASSING;
}

/* --- one right ---------------------------------------------------------------------- */

/* Returns the proxy that the exec server gets for KNOWN, the process port of a task that will
   execute a program.  So we see the exec server's message that the program is in place.  */
static struct proxy *
process_proxy (struct translation *translation, struct known_port *known, struct holder *to)
{
  struct ports *ports = &translation->interposer->ports;

  if (known->process_of == NULL)
    {
      known->process_of = translation->exec_task;
      holder_use (translation->exec_task);
    }
  /* An exec server that is interposed itself has a proxy of its own.  */
  return ports_proxy (ports, known, to->outside ? ports->exec_view : to);
}

static struct replacement
replace_send (struct translation *translation, mach_port_t name, struct holder *to, bool is_process,
              uint64_t *key)
{
  struct ports *ports = &translation->interposer->ports;
  struct replacement replacement = { AS_IT_IS, name };
  struct known_port *known;

  if (ports_proxy_at (ports, name) == NULL && ports_known_at (ports, name) == NULL
      && translation->owner == to && !is_process)
    {
      *key = passing_key (translation); /* it returns to its owner at once */
      return replacement;
    }
  known = ports_identify (ports, name, translation->owner);
  *key = known->key;
  if (translation->about == NULL)
    translation->about = known;
  pin (translation, known);
  replacement.known = known;
  if (is_process && known->home->outside)
    {
      replacement.how = BY_PROXY;
      replacement.proxy = process_proxy (translation, known, to);
    }
  else if (known->bare || (known->home == to && !CANARY (HOME))
           || (known->home->outside && to->outside))
    replacement.how = BY_PORT;
  else
    {
      replacement.how = BY_PROXY;
      replacement.proxy = ports_proxy (ports, known, to);
    }
  return replacement;
}

static struct replacement
replace_send_once (struct translation *translation, mach_port_t name, struct holder *to,
                   uint64_t *key)
{
  struct replacement replacement = { BY_SEND_ONCE, name };

  /* recall_rights may still find the message.  It would use up a right that leads to no proxy.  */
  if (translation->to->leaving && !translation->to->recalled)
    to = translation->to;
  if (translation->recalled || name == translation->own_request
      || (translation->from->outside && to->outside)
      || (translation->from != to
          && translation->owner == to)) /* a task has asked for its own right */
    {
      replacement.how = AS_IT_IS;
      *key = passing_key (translation);
      return replacement;
    }
  replacement.proxy
      = ports_send_once_proxy (&translation->interposer->ports, name, to, translation->from);
  replacement.proxy->was_request = translation->returns_request;
  *key = replacement.proxy->key;
  return replacement;
}

/* Returns whether the receive right NAME is TO's already: TO has sent it to itself, has asked
   the kernel for it, or was about to destroy it.  A port that we do not know was never anybody
   else's.  */
static bool
is_own_receive (const struct translation *translation, mach_port_t name, const struct holder *to)
{
  const struct ports *ports = &translation->interposer->ports;
  const struct known_port *known = ports_known_at (ports, name);

  if (known != NULL)
    return known->home == to;
  return (translation->owner == to || translation->brings_port_back)
         && ports_proxy_at (ports, name) == NULL;
}

/* Returns whether the kernel gives up the bare port NAME with this message.  The pager must get it
   under the name that it knows.  A bare port may have no record any more.  */
static bool
ends_bare_port (const struct translation *translation, mach_port_t name)
{
  const struct known_port *known = ports_known_at (&translation->interposer->ports, name);

  return translation->header->msgh_id == ID_MEMORY_OBJECT_TERMINATE && translation->from->outside
         && (known == NULL || known->bare);
}

/* Returns whether the message seems to carry the receive right of its own destination, perhaps
   inside another port.

   Each move of that port puts one more proxy before it, so the message would chase the port for
   ever.  circle_is_closed does not look into ports, and the proxies may be another interposer's.
   So the port stops moving after some chases.  The kernel then finds the circle, and destroys the
   message.  */
static bool
chases_own_port (const struct translation *translation)
{
  return translation->chases >= CHASES_MAX;
}

static struct replacement
replace_receive (struct translation *translation, mach_port_t name, struct holder *to,
                 uint64_t *key)
{
  struct interposer *interposer = translation->interposer;
  struct replacement replacement = { AS_IT_IS, name };
  struct holder *from = translation->owner;

  if ((translation->from->outside && to->outside) || ends_bare_port (translation, name)
      || chases_own_port (translation))
    {
      *key = passing_key (translation);
      return replacement;
    }
  if (!move_keeps_port (&interposer->ports, name, from, to)
      && is_own_receive (translation, name, to))
    {
      replacement.known = ports_known_at (&interposer->ports, name);
      *key = replacement.known != NULL ? replacement.known->key : passing_key (translation);
      return replacement;
    }
  replacement.how = BY_RECEIVE;
  replacement.name
      = move_receive (interposer, name, from, to, translation->chases, &replacement.known);
  if (replacement.known != NULL)
    pin (translation, replacement.known);
  *key = replacement.known != NULL ? replacement.known->key : passing_key (translation);
  return replacement;
}

static struct replacement
replace (struct translation *translation, mach_port_t name, uint8_t disposition, struct holder *to,
         bool is_process, uint64_t *key)
{
  *key = name == MACH_PORT_NULL ? 0 : INTERPOSE_KEY_DEAD;
  if (!MACH_PORT_VALID (name))
    return (struct replacement){ AS_IT_IS, name };
  if (translation->is_doomed)
    {
      *key = passing_key (translation);
      return (struct replacement){ AS_IT_IS, name };
    }
  switch (disposition)
    {
    case WIRE_RECEIVE:
      return replace_receive (translation, name, to, key);
    case WIRE_SEND_ONCE:
      return replace_send_once (translation, name, to, key);
    default:
      return replace_send (translation, name, to, is_process, key);
    }
}

/* Returns the name to send for a single right, and its disposition: the kernel makes, copies or
   moves the right, whichever needs no further call.  RECEIVED_AS is the right's type in the
   received message.  */
static mach_port_t
hand_over (const struct replacement *replacement, uint8_t received_as,
           mach_msg_type_name_t *disposition)
{
  struct known_port *known = replacement->known;
  struct proxy *proxy = replacement->proxy;

  switch (replacement->how)
    {
    case BY_PORT:
      *disposition = known->urefs > 1 ? MACH_MSG_TYPE_MOVE_SEND : MACH_MSG_TYPE_COPY_SEND;
      known->urefs -= known->urefs > 1;
      return known->port;
    case BY_PROXY:
      *disposition = proxy->extra > 0 ? MACH_MSG_TYPE_MOVE_SEND : MACH_MSG_TYPE_MAKE_SEND;
      if (proxy->extra > 0)
        proxy->extra--;
      else
        proxy->makes++;
      return proxy->port;
    case BY_SEND_ONCE:
      *disposition = MACH_MSG_TYPE_MAKE_SEND_ONCE;
      return proxy->port;
    case BY_RECEIVE:
      *disposition = MACH_MSG_TYPE_MOVE_RECEIVE;
      return replacement->name;
    default:
      *disposition = received_as; /* the types of received rights are those that move them */
      return replacement->name;
    }
}

/* --- arrays --------------------------------------------------------------------------- */

/* Returns whether all rights of an array are replaced in the way HOW.  All of them have one
   disposition.  */
static bool
all_alike (const struct replacement *replacements, uint32_t count, enum how how)
{
  for (uint32_t i = 0; i < count; i++)
    if (replacements[i].how != how && MACH_PORT_VALID (replacements[i].name))
      return false;
  return true;
}

/* Returns the name of a send right of ours that the message can take away.  */
static mach_port_t
own_right (struct ports *ports, const struct replacement *replacement)
{
  struct known_port *known = replacement->known;

  switch (replacement->how)
    {
    case BY_PORT:
      if (known->urefs > 1)
        known->urefs--;
      else if (mach_port_mod_refs (mach_task_self (), known->port, MACH_PORT_RIGHT_SEND, 1)
               != KERN_SUCCESS)
        return MACH_PORT_DEAD;
      return known->port;
    case BY_PROXY:
      proxy_make_send (ports, replacement->proxy);
      replacement->proxy->extra--;
      return replacement->proxy->port;
    default:
      return replacement->name;
    }
}

static mach_port_t
array_name (struct ports *ports, const struct replacement *replacement,
            mach_msg_type_name_t disposition)
{
  if (!MACH_PORT_VALID (replacement->name))
    return replacement->name;
  switch (disposition)
    {
    case MACH_MSG_TYPE_MAKE_SEND:
      replacement->proxy->makes++;
      return replacement->proxy->port;
    case MACH_MSG_TYPE_MAKE_SEND_ONCE:
      return replacement->proxy->port;
    case MACH_MSG_TYPE_COPY_SEND:
      return replacement->known->port;
    default:
      return own_right (ports, replacement);
    }
}

static mach_msg_type_name_t
array_disposition (const struct replacement *replacements, const struct wire_item *item)
{
  switch (item->disposition)
    {
    case WIRE_RECEIVE:
      return MACH_MSG_TYPE_MOVE_RECEIVE;
    case WIRE_SEND_ONCE:
      return all_alike (replacements, item->number, BY_SEND_ONCE) ? MACH_MSG_TYPE_MAKE_SEND_ONCE
                                                                  : MACH_MSG_TYPE_MOVE_SEND_ONCE;
    default:
      return all_alike (replacements, item->number, BY_PROXY)  ? MACH_MSG_TYPE_MAKE_SEND
             : all_alike (replacements, item->number, BY_PORT) ? MACH_MSG_TYPE_COPY_SEND
                                                               : MACH_MSG_TYPE_MOVE_SEND;
    }
}

static void
translate_array (struct translation *translation, uint8_t *body, const struct wire_item *item,
                 bool last)
{
  struct replacement *replacements = memory_or_wait (item->number * sizeof *replacements);
  uint32_t *array = item->is_inline ? NULL : (uint32_t *)wire_get_address (body, item);
  mach_msg_type_name_t disposition;

  for (uint32_t i = 0; i < item->number; i++)
    {
      uint64_t key;

      replacements[i]
          = replace (translation, array != NULL ? array[i] : wire_get_port (body, item, i),
                     item->disposition, translation->body_to,
                     last && translation->exec_task != NULL && i == INIT_PORT_PROC, &key);
      add_key (translation, key);
    }
  disposition = array_disposition (replacements, item);
  for (uint32_t i = 0; i < item->number; i++)
    {
      mach_port_t name
          = array_name (&translation->interposer->ports, &replacements[i], disposition);

      if (array != NULL)
        array[i] = name;
      else
        wire_set_port (body, item, i, name);
    }
  wire_set_item (body, item, disposition, !item->is_inline);
  free (replacements);
}

static void
translate_single (struct translation *translation, uint8_t *body, const struct wire_item *item)
{
  mach_msg_type_name_t disposition;
  uint64_t key;
  struct replacement replacement = replace (translation, wire_get_port (body, item, 0),
                                            item->disposition, translation->body_to, false, &key);

  add_key (translation, key);
  wire_set_port (body, item, 0, hand_over (&replacement, item->disposition, &disposition));
  wire_set_item (body, item, disposition, false);
}

static void
translate_item (struct translation *translation, uint8_t *body, const struct wire_item *item,
                bool last)
{
  if (item->number == 1 && item->is_inline)
    translate_single (translation, body, item);
  else if (item->number > 0)
    translate_array (translation, body, item, last);
}

/* --- the message ------------------------------------------------------------------------ */

/* Returns the offset of the last item that has rights, or 0.  */
static size_t
last_port_item (const uint8_t *body, size_t bytes)
{
  struct wire_walk walk;
  struct wire_item item;
  size_t last = 0;

  wire_walk (&walk, body, bytes);
  while (wire_next (&walk, &item))
    if (item.ports)
      last = item.offset;
  return last;
}

/* Translates the receive rights first.  Moving one releases the lock, and then any port may move
   and get another name.  KEYS gets their keys, which the caller frees.  */
static void
translate_receives (struct translation *translation, uint64_t **keys)
{
  uint8_t *body = (uint8_t *)translation->header + WIRE_HEADER_BYTES;
  struct wire_walk walk;
  struct wire_item item;

  wire_walk (&walk, body, translation->header->msgh_size - WIRE_HEADER_BYTES);
  while (wire_next (&walk, &item))
    if (item.ports && item.disposition == WIRE_RECEIVE)
      translate_item (translation, body, &item, false);
  *keys = translation->keys;
  translation->keys = NULL;
  translation->keys_count = translation->keys_room = 0;
}

/* Translates all other rights.  MOVED has the keys of the receive rights.  */
static void
translate_others (struct translation *translation, const uint64_t *moved)
{
  uint8_t *body = (uint8_t *)translation->header + WIRE_HEADER_BYTES;
  size_t bytes = translation->header->msgh_size - WIRE_HEADER_BYTES;
  size_t last = translation->exec_task != NULL ? last_port_item (body, bytes) : 0;
  struct wire_walk walk;
  struct wire_item item;

  wire_walk (&walk, body, bytes);
  while (wire_next (&walk, &item))
    if (!item.ports && !item.is_inline)
      wire_set_item (body, &item, item.name,
                     item.bytes > 0); /* the message gives its memory away */
    else if (item.ports && item.disposition != WIRE_RECEIVE)
      translate_item (translation, body, &item, item.offset == last);
    else if (item.ports)
      for (uint32_t i = 0; i < item.number; i++)
        add_key (translation, *moved++);
}

void
translate (struct translation *translation, mach_port_t destination,
           mach_msg_type_name_t destination_disposition)
{
  mach_msg_header_t *header = translation->header;
  uint8_t received_as = MACH_MSGH_BITS_REMOTE (header->msgh_bits);
  mach_msg_type_name_t disposition = 0;
  bool complex = header->msgh_bits & MACH_MSGH_BITS_COMPLEX;
  struct replacement reply;
  mach_port_t reply_name;
  uint64_t *moved = NULL;

  if (circle_is_closed (&translation->interposer->ports, header, translation->target,
                        destination_disposition == MACH_MSG_TYPE_MOVE_SEND_ONCE ? destination
                                                                                : MACH_PORT_NULL))
    translation->is_doomed = true;
  if (complex)
    translate_receives (translation, &moved);
  reply = replace (translation, header->msgh_remote_port, received_as, translation->to, false,
                   &translation->reply_key);
  reply_name = hand_over (&reply, received_as, &disposition);
  if (reply.how == BY_SEND_ONCE)
    translation->reply = reply.proxy;
  if (complex)
    translate_others (translation, moved);
  free (moved);
  header->msgh_bits = (header->msgh_bits & MACH_MSGH_BITS_COMPLEX)
                      | MACH_MSGH_BITS (destination_disposition, disposition);
  header->msgh_remote_port = destination;
  header->msgh_local_port = reply_name;
}
