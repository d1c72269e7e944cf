/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "mach/refuse.h"

#include "core/wire/wire.h"
#include "mach/bridge.h"
#include "mach/carried_port.h"

#include <stdlib.h>
#include <sys/param.h>

/* An upper limit for our own references to one name: the engine's, those of one message that is
   converted or received in the bridge, those of messages that wait for their memory or the driver,
   and those of messages that threads send or the driver forwards.  */
#define OUR_REFERENCES_MAX                                                      \
  (WIRE_RIGHTS_MAX + BRIDGE_TOUCHED_RIGHTS_MAX + BRIDGE_KEPT_RIGHTS_MAX         \
   + (BRIDGE_CALLERS_MAX + BRIDGE_SENDERS_MAX) * (BRIDGE_THREAD_RIGHTS_MAX + 2) \
   + BRIDGE_ASKING_RIGHTS_MAX + 2 * FORWARDED_RIGHTS_MAX + 1000)
#define COUNTED_REFERENCES_MAX 65534
/* The kernel may have stopped counting a name's references.  A refusal then leaves the name so many
   more than ours.  So a count below this number is exact.  */
#define SURPLUS_REFERENCES 4096

static_assert (OUR_REFERENCES_MAX + WIRE_RIGHTS_MAX < COUNTED_REFERENCES_MAX,
               "what we take is counted");

uint64_t
refuse_count_rights (const mach_msg_header_t *message)
{
  struct wire_walk walk;
  struct wire_item item;
  uint64_t rights = 0;

  if (!(message->msgh_bits & MACH_MSGH_BITS_COMPLEX))
    return 0;
  wire_walk (&walk, message + 1, message->msgh_size - sizeof *message);
  while (wire_next (&walk, &item))
    rights += item.ports ? item.number : 0;
  return rights;
}

/* Returns how many of a name's REFERENCES a refused message may take with it.  */
static mach_port_urefs_t
dispensable (mach_port_urefs_t references)
{
  if (references < SURPLUS_REFERENCES)
    return references;
  return references - MIN (references, OUR_REFERENCES_MAX + SURPLUS_REFERENCES);
}

/* Gives back COUNT references that a message brought, or fewer, so that we keep our own.  */
static void
give_back (mach_port_t name, mach_port_urefs_t count)
{
  static const mach_port_right_t kinds[] = { MACH_PORT_RIGHT_SEND, MACH_PORT_RIGHT_DEAD_NAME };
  mach_port_urefs_t references;

  for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++)
    if (mach_port_get_refs (mach_task_self (), name, kinds[i], &references) == KERN_SUCCESS
        && dispensable (references) > 0
        && mach_port_mod_refs (mach_task_self (), name, kinds[i],
                               -(mach_port_delta_t)MIN (count, dispensable (references)))
               == KERN_SUCCESS)
      return;
}

static int
compare (const void *a, const void *b)
{
  mach_port_t first = *(const mach_port_t *)a, second = *(const mach_port_t *)b;

  return (first > second) - (first < second);
}

static void
give_back_all (mach_port_t *names, size_t count)
{
  qsort (names, count, sizeof *names, compare);
  for (size_t i = 0, next; i < count; i = next)
    {
      for (next = i + 1; next < count && names[next] == names[i]; next++)
        continue;
      if (MACH_PORT_VALID (names[i]))
        give_back (names[i], next - i);
    }
}

/* Destroys a send-once or receive right, which has a name or a count of its own.  */
static void
destroy_single (mach_port_t name, uint8_t disposition)
{
  if (MACH_PORT_VALID (name) && disposition == WIRE_SEND_ONCE)
    mach_port_deallocate (mach_task_self (), name);
  else if (MACH_PORT_VALID (name))
    destroy_carried_port (name);
}

/* Destroys the rights and memory in the body.  NAMES has room for the names of all send rights.  If
   it is NULL, there was no memory and the send rights stay.  */
static void
destroy_body (mach_msg_header_t *message, mach_port_t *names)
{
  struct wire_walk walk;
  struct wire_item item;
  size_t count = 0;

  wire_walk (&walk, message + 1, message->msgh_size - sizeof *message);
  while (wire_next (&walk, &item))
    {
      vm_address_t far = item.is_inline ? 0 : wire_get_address (walk.body, &item);

      for (uint32_t i = 0; item.ports && i < item.number; i++)
        {
          mach_port_t name = wire_get_name (walk.body, &item, i);

          if (item.disposition != WIRE_SEND)
            destroy_single (name, item.disposition);
          else if (names != NULL)
            names[count++] = name;
        }
      if (!item.is_inline && item.bytes > 0)
        vm_deallocate (mach_task_self (), far, item.bytes);
    }
  if (names != NULL)
    give_back_all (names, count);
}

static void
forget_body (mach_msg_header_t *message)
{
  message->msgh_bits &= ~MACH_MSGH_BITS_COMPLEX;
  message->msgh_size = sizeof *message;
}

void
refuse_crowd (mach_msg_header_t *message, unsigned rights)
{
  uint64_t count = refuse_count_rights (message);
  mach_port_t *names;

  if (count <= rights)
    return;
  names = malloc (count * sizeof *names);
  destroy_body (message, names);
  free (names);
  forget_body (message);
}

/* Leaves null rights in their places, because mach_msg_destroy must get none (carried_port.h).  */
static void
destroy_receive_rights (mach_msg_header_t *message)
{
  struct wire_walk walk;
  struct wire_item item;

  wire_walk (&walk, message + 1, message->msgh_size - sizeof *message);
  while (wire_next (&walk, &item))
    for (uint32_t i = 0; item.ports && item.disposition == WIRE_RECEIVE && i < item.number; i++)
      {
        destroy_single (wire_get_name (walk.body, &item, i), WIRE_RECEIVE);
        if (item.is_inline)
          wire_set_port (message + 1, &item, i, MACH_PORT_NULL);
        else
          ((mach_port_t *)wire_get_address (walk.body, &item))[i] = MACH_PORT_NULL;
      }
}

void
refuse_message (mach_msg_header_t *message)
{
  refuse_crowd (message, WIRE_RIGHTS_MAX);
  if (message->msgh_bits & MACH_MSGH_BITS_COMPLEX)
    destroy_receive_rights (message);
  mach_msg_destroy (message);
}

void
refuse_body (mach_msg_header_t *message)
{
  mach_msg_header_t header = *message;

  message->msgh_bits &= MACH_MSGH_BITS_COMPLEX;
  message->msgh_remote_port = message->msgh_local_port = MACH_PORT_NULL;
  refuse_message (message);
  *message = header;
  forget_body (message);
}
