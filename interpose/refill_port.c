/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A new message of the outside can come between the waiting messages while we send them.  The port
   then has too many messages, because of this *intruder*.  We receive all of them, and send them
   again in the right order.

   No field of a message can mark it as ours.  So we know our messages by a digest of their id and
   data.  An intruder can only change places with a message that has the same id and data.  */
#include "interpose/refill_port.h"

#include "core/wire/wire.h"
#include "interpose/move_receive.h"

#include <stdint.h>
#include <stdlib.h>

#define FNV_PRIME UINT64_C (0x100000001b3)

static uint64_t
digest_bytes (uint64_t digest, const uint8_t *bytes, size_t count)
{
  for (size_t i = 0; i < count; i++)
    digest = (digest ^ bytes[i]) * FNV_PRIME;
  return digest;
}

/* Leaves out names and addresses, which change on the way.  */
static uint64_t
digest_message (const mach_msg_header_t *header)
{
  const uint8_t *body = (const uint8_t *)header + WIRE_HEADER_BYTES;
  size_t bytes = header->msgh_size - WIRE_HEADER_BYTES;
  uint64_t digest = (uint64_t)header->msgh_size << 32 | (uint32_t)header->msgh_id;
  struct wire_walk walk;
  struct wire_item item;

  if (!(header->msgh_bits & MACH_MSGH_BITS_COMPLEX))
    return digest_bytes (digest, body, bytes);
  wire_walk (&walk, body, bytes);
  while (wire_next (&walk, &item))
    if (item.is_inline && !item.ports)
      digest = digest_bytes (digest, body + item.data_offset, item.bytes);
  return digest;
}

/* Moves the intruders in QUEUE to its end.  DIGESTS stand for the COUNT other messages.  */
static void
sort_intruders_last (struct message_queue *queue, const uint64_t *digests, uint32_t count)
{
  struct message_queue ours;
  uint32_t found = 0;

  queue_init (&ours);
  for (struct queued_message **link = &queue->first; *link != NULL && found < count;)
    if (digest_message (&(*link)->header) == digests[found])
      {
        queue_move (queue, link, &ours);
        found++;
      }
    else
      link = &(*link)->next;
  queue_put_before (queue, &ours);
}

/* Returns the digests of QUEUE's messages.  The caller frees them.  */
static uint64_t *
digest_queue (const struct message_queue *queue)
{
  uint64_t *digests = memory_or_wait ((queue->count + 1) * sizeof *digests), *next = digests;

  for (const struct queued_message *queued = queue->first; queued != NULL; queued = queued->next)
    *next++ = digest_message (&queued->header);
  return digests;
}

static bool
has_more_than (mach_port_t port, uint32_t count)
{
  mach_port_status_t status;

  return mach_port_get_receive_status (mach_task_self (), port, &status) == KERN_SUCCESS
         && status.mps_msgcount > count;
}

/* Puts PORT's intruders behind the COUNT messages of DIGESTS, and frees DIGESTS.  The queue limit
   0 keeps most senders out meanwhile.  It does not stop send-once rights or the kernel, so this
   repeats.  Each round takes longer than the last, so a steady sender would win for ever.  After
   INTRUDERS_MAX intruders the order stays as it is.  */
static void
restore_order (struct interposer *interposer, mach_port_t port, uint64_t *digests, uint32_t count)
{
  struct ports *ports = &interposer->ports;
  uint32_t most = count + INTRUDERS_MAX;

  while (count < most && has_more_than (port, count))
    {
      struct message_queue queue;
      struct queued_message *queued;

      mach_port_set_qlimit (mach_task_self (), port, 0);
      queue_init (&queue);
      drain_port (ports, &queue, ports->outside, port, true, 0);
      sort_intruders_last (&queue, digests, count);
      free (digests);
      count = queue.count;
      digests = digest_queue (&queue);
      while ((queued = queue_take (&queue)) != NULL)
        {
          relay_put_back (interposer, queued, port, MACH_MSG_TYPE_MAKE_SEND_ONCE);
          queued_free (ports, queued);
        }
    }
  free (digests);
}

void
refill_port (struct interposer *interposer, struct known_port *known, bool shared)
{
  uint32_t count = known->waiting.count;
  uint64_t *digests = shared && count > 0 ? digest_queue (&known->waiting) : NULL;

  queue_make_send_onces (&known->waiting, known->port);
  mach_port_set_qlimit (mach_task_self (), known->port, PORT_ROOM);
  known->held = false;
  known->refilling = true;
  relay_pass_waiting (interposer, known);
  known->refilling = false;
  if (digests != NULL)
    restore_order (interposer, known->port, digests, count);
}

void
refill_private_port (struct interposer *interposer, struct message_queue *queue, mach_port_t port)
{
  uint32_t count = queue->count;
  struct queued_message *queued;
  uint64_t *digests;

  if (count == 0)
    return;
  digests = digest_queue (queue);
  mach_port_set_qlimit (mach_task_self (), port, PORT_ROOM);
  while ((queued = queue_take (queue)) != NULL)
    {
      relay_put_back (interposer, queued, port,
                      queued->by_send_once ? MACH_MSG_TYPE_MAKE_SEND_ONCE
                                           : MACH_MSG_TYPE_MAKE_SEND);
      queued_free (&interposer->ports, queued);
    }
  restore_order (interposer, port, digests, count);
}
