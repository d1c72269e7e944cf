/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Parks, sends or destroys a message that give_build has built.  */
#include "mach/give_internal.h"

#include "mach/bridge.h"
#include "mach/dead_port.h"
#include "mach/limits.h"
#include "mach/stow.h"
#include "mach/unsent.h"

#include <mach/mig_errors.h>
#include <stdlib.h>
#include <time.h>

static void
drop_extras (struct given *given)
{
  for (uint32_t i = 0; i < given->extras_count; i++)
    mach_port_deallocate (mach_task_self (), given->extras[i]);
  free (given->extras);
  given->extras = NULL;
  given->extras_count = 0;
}

static void
forget (struct given *given)
{
  drop_extras (given);
  drop_lent (given);
  free (given->message);
  given->message = NULL;
}

/* Makes a right to a proxy's port now.  So a send right counts as made even if the message never
   arrives, and the proxy may end while the message waits.  */
static void
make_destination (struct given *given)
{
  mach_port_t self = mach_task_self (), proxy = given->to;
  mach_msg_type_name_t made = MACH_MSG_TYPE_MOVE_SEND;
  kern_return_t result;

  if (given->to_disposition == MACH_MSG_TYPE_MAKE_SEND)
    result = mach_port_insert_right (self, proxy, proxy, MACH_MSG_TYPE_MAKE_SEND);
  else if (given->to_disposition == MACH_MSG_TYPE_MAKE_SEND_ONCE)
    result = mach_port_extract_right (self, proxy, MACH_MSG_TYPE_MAKE_SEND_ONCE, &given->to, &made);
  else
    return;
  if (result != KERN_SUCCESS)
    given->to = MACH_PORT_DEAD;
  given->to_disposition = made;
}

/* Puts the message's rights into the queue of PORT.  */
static void
put_in (struct given *given, mach_port_t port)
{
  given->to = given->message->msgh_remote_port;
  given->to_disposition = MACH_MSGH_BITS_REMOTE (given->message->msgh_bits);
  if (!given->owned)
    make_destination (given);
  stow_rights (given->message, port);
  drop_extras (given);
}

static void
take_out (struct given *given, mach_port_t port)
{
  mach_msg_header_t *message = given->message;

  stow_fetch_rights (message, port);
  message->msgh_bits = (message->msgh_bits & ~MACH_MSGH_BITS_REMOTE_MASK) | given->to_disposition;
  message->msgh_remote_port = given->to;
  given->owned = true;
}

void
give_own (struct given *given, mach_port_t stage)
{
  if (given->owned)
    return;
  put_in (given, stage);
  take_out (given, stage);
}

bool
give_park (struct given *given)
{
  if (mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, &given->parked)
      != KERN_SUCCESS)
    return false;
  put_in (given, given->parked);
  return true;
}

void
give_unpark (struct given *given)
{
  take_out (given, given->parked);
  mach_port_mod_refs (mach_task_self (), given->parked, MACH_PORT_RIGHT_RECEIVE, -1);
  given->parked = MACH_PORT_NULL;
}

/* Returns whether ITEM is an array of rights for which the kernel needs more than a page.  */
static bool
is_long_array (const struct wire_item *item)
{
  return item->ports && !item->is_inline && item->number > UNSENT_SHORT_ARRAY_RIGHTS;
}

/* Returns the bytes of the message's long arrays.  */
static size_t
long_arrays (mach_msg_header_t *message)
{
  struct wire_walk walk;
  struct wire_item item;
  size_t bytes = 0;

  if (!(message->msgh_bits & MACH_MSGH_BITS_COMPLEX))
    return 0;
  wire_walk (&walk, body_of (message), message->msgh_size - WIRE_HEADER_BYTES);
  while (wire_next (&walk, &item))
    if (is_long_array (&item))
      bytes += item.bytes;
  return bytes;
}

/* The kernel allocates the room for a message before it finds that the header is invalid.  */
static bool
kernel_has_room (size_t bytes)
{
  size_t size = round_page (bytes) + ROOM_SPARE_BYTES;
  mach_msg_header_t *zeros = calloc (1, size);
  bool has_room = zeros != NULL
                  && mach_msg (zeros, MACH_SEND_MSG, size, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL)
                         != MACH_SEND_NO_BUFFER;

  free (zeros);
  return has_room;
}

/* Returns whether a message for which the kernel has no room may arrive later.  */
static bool
is_worth_waiting (const mach_msg_header_t *message)
{
  return MACH_PORT_VALID (message->msgh_remote_port) && !port_is_dead (message->msgh_remote_port);
}

/* A lack of room for a long array destroys half of the message.  So ask for the room first, and
   send such a message only as an owned one.  */
static mach_msg_return_t
send (struct given *given, mach_msg_option_t option)
{
  mach_msg_header_t *message = given->message;
  size_t array_bytes = long_arrays (message);
  mach_msg_return_t result = MACH_SEND_NO_BUFFER;

  if ((array_bytes > 0 && !given->owned)
      || (given->retry_at != 0 && bridge_now () < given->retry_at))
    return MACH_SEND_TIMED_OUT;
  if (array_bytes == 0 || kernel_has_room (message->msgh_size + array_bytes))
    do
      {
        result = mach_msg (message, MACH_SEND_MSG | option, message->msgh_size, 0, MACH_PORT_NULL,
                           0, MACH_PORT_NULL);
        given->owned |= unsent_came_back (result);
      }
    while (result == MACH_SEND_INTERRUPTED);
  if (result == MACH_MSG_SUCCESS)
    forget (given);
  else if (given->owned && (unsent_came_back (result) || unsent_is_half_gone (result)))
    unsent_trim (message, result);
  else if (result == MACH_SEND_NO_BUFFER && is_worth_waiting (message))
    {
      given->retry_at = bridge_now () + NO_BUFFER_PAUSE_US;
      result = MACH_SEND_TIMED_OUT;
    }
  return result;
}

mach_msg_return_t
give_try (struct given *given)
{
  return send (given, MACH_SEND_TIMEOUT);
}

mach_msg_return_t
give_wait (struct given *given)
{
  const struct timespec pause = { 0, BRIDGE_ROOM_US * 1000 };
  mach_msg_return_t result;

  dr_assert (given->owned);
  while ((result = send (given, 0)) == MACH_SEND_TIMED_OUT)
    nanosleep (&pause, NULL);
  return result;
}

static void
destroy_body (const struct given *given, uint8_t *body, size_t bytes)
{
  struct wire_walk walk;
  struct wire_item item;

  wire_walk (&walk, body, bytes);
  while (wire_next (&walk, &item))
    for (uint32_t i = 0; item.ports && i < item.number; i++)
      destroy_port (wire_get_name (body, &item, i), item.name);
  free_memory (given, body, bytes);
}

void
give_destroy (struct given *given)
{
  mach_msg_header_t *message = given->message;

  dr_assert (given->owned);
  destroy_port (message->msgh_remote_port, MACH_MSGH_BITS_REMOTE (message->msgh_bits));
  destroy_port (message->msgh_local_port, MACH_MSGH_BITS_LOCAL (message->msgh_bits));
  if (message->msgh_bits & MACH_MSGH_BITS_COMPLEX)
    destroy_body (given, body_of (message), message->msgh_size - WIRE_HEADER_BYTES);
  forget (given);
}

void
give_refuse (struct given *given, int code)
{
  mach_msg_header_t *message = given->message;
  mig_reply_header_t reply
      = { .Head = { .msgh_bits = MACH_MSGH_BITS (MACH_MSGH_BITS_LOCAL (message->msgh_bits), 0),
                    .msgh_size = sizeof reply,
                    .msgh_remote_port = message->msgh_local_port,
                    .msgh_id = message->msgh_id + MIG_REPLY_OFFSET },
          .RetCodeType = { .msgt_name = MACH_MSG_TYPE_INTEGER_32,
                           .msgt_size = 32,
                           .msgt_number = 1,
                           .msgt_inline = TRUE },
          .RetCode = code };

  dr_assert (given->owned);
  /* The answer to a plain send right would be a request to its port, in this machine's name.  */
  if (MACH_MSGH_BITS_LOCAL (message->msgh_bits) == MACH_MSG_TYPE_MOVE_SEND_ONCE
      && MACH_PORT_VALID (message->msgh_local_port)
      && mach_msg (&reply.Head, MACH_SEND_MSG | MACH_SEND_TIMEOUT, sizeof reply, 0, MACH_PORT_NULL,
                   0, MACH_PORT_NULL)
             == MACH_MSG_SUCCESS)
    message->msgh_local_port = MACH_PORT_NULL; /* the answer has used it up */
  give_destroy (given);
}
