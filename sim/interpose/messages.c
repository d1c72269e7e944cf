/* SPDX-License-Identifier: GPL-2.0-or-later */
/* mach_msg, for interposers.  */
#include "sim/interpose/messages.h"

#include <mach.h>
#include <string.h>

#include "core/base/status.h"
#include "core/wire/wire.h"
#include "sim/interpose/coroutines.h"
#include "sim/interpose/machine.h"
#include "sim/interpose/posix_threads.h"
#include "sim/kernel/internal.h"

/* --- from the kernel -------------------------------------------------------------------------- */

static uint8_t *
put_type (uint8_t *at, unsigned name, unsigned bits, uint32_t number, bool is_inline)
{
  mach_msg_type_t type
      = { .msgt_name = name, .msgt_size = bits, .msgt_number = number, .msgt_inline = is_inline };

  memcpy (at, &type, sizeof type);
  return at + sizeof type;
}

/* The numbers of a call are separate items, as in MIG's messages.  */
enum { CALL_NUMBERS = sizeof (struct machine_call) / sizeof (uint32_t), NUMBER_ITEM_BYTES = 16 };

static uint8_t *
put_call (uint8_t *at, const struct mk_message *m)
{
  memset (at, 0, CALL_NUMBERS * NUMBER_ITEM_BYTES);
  for (size_t i = 0; i < CALL_NUMBERS; i++, at += NUMBER_ITEM_BYTES)
    memcpy (put_type (at, MACH_MSG_TYPE_INTEGER_32, 32, 1, true), m->data + i * sizeof (uint32_t),
            sizeof (uint32_t));
  return at;
}

static uint8_t *
put_data (uint8_t *at, const struct mk_message *m)
{
  if (m->bytes == 0)
    return at;
  if (m->bytes == sizeof (struct machine_call))
    return put_call (at, m);
  if (m->bytes == DATA_PAIR)
    {
      static const struct mk_message zero = { .bytes = sizeof (uint32_t) };

      return put_data (put_data (at, &zero), &zero);
    }
  if (m->bytes == sizeof (uint32_t))
    at = put_type (at, MACH_MSG_TYPE_INTEGER_32, 32, 1, true);
  else if (m->bytes != DATA_PLAIN)
    at = put_type (at, MACH_MSG_TYPE_BYTE, 8, (uint32_t)m->bytes, true);
  memset (at, 0, 8);
  memcpy (at, m->data, m->bytes & ~1u);
  return at + ((m->bytes & ~1u) + 7) / 8 * 8;
}

/* Puts the rights from FIRST on that are in one item.  Returns their number.  */
static size_t
put_rights (uint8_t **at, const struct mk_message *m, size_t first)
{
  uint8_t array = m->right[first].array;
  size_t count = 1;

  while (array != 0 && first + count < m->rights && m->right[first + count].array == array)
    count++;
  if (array != 0 && array < INLINE_ARRAYS)
    {
      mach_port_t *names = sim_malloc (count * sizeof *names);

      for (size_t i = 0; i < count; i++)
        names[i] = m->right[first + i].name;
      *at = put_type (*at, m->right[first].disposition, 32, (uint32_t)count, false);
      memcpy (*at, &names, sizeof names);
      *at += sizeof names;
      return count;
    }
  *at = put_type (*at, m->right[first].disposition, 64, (uint32_t)count, true);
  for (size_t i = 0; i < count; i++, *at += 8)
    memcpy (*at, &(uint64_t){ m->right[first + i].name }, 8);
  return count;
}

static void
write_message (mach_msg_header_t *header, const struct mk_message *m)
{
  uint8_t *start = (uint8_t *)header, *at = put_data (start + WIRE_HEADER_BYTES, m);

  for (size_t i = 0; i < m->rights;)
    i += put_rights (&at, m, i);
  memset (header, 0, WIRE_HEADER_BYTES);
  header->msgh_bits = MACH_MSGH_BITS (m->remote.disposition, m->local.disposition)
                      | (m->rights > 0 ? MACH_MSGH_BITS_COMPLEX : 0);
  header->msgh_size = (mach_msg_size_t)(at - start);
  header->msgh_remote_port = m->remote.name;
  header->msgh_local_port = m->local.name;
  header->msgh_seqno = m->seqno;
  header->msgh_id = m->id;
}

/* --- to the kernel ---------------------------------------------------------------------------- */

/* False: BODY does not begin with the numbers of a call.  */
static bool
read_call (const uint8_t *body, size_t bytes, struct mk_message *m)
{
  struct wire_walk walk;
  struct wire_item item;

  wire_walk (&walk, body, bytes);
  for (size_t i = 0; i < CALL_NUMBERS; i++)
    {
      if (!wire_next (&walk, &item) || item.name != MACH_MSG_TYPE_INTEGER_32
          || item.bytes != sizeof (uint32_t))
        return false;
      memcpy (m->data + i * sizeof (uint32_t), body + item.data_offset, sizeof (uint32_t));
    }
  m->bytes = sizeof (struct machine_call);
  return true;
}

static void
read_data (const uint8_t *body, size_t bytes, struct mk_message *m)
{
  mach_msg_type_t type;

  if (bytes < sizeof type || read_call (body, bytes, m))
    return;
  memcpy (&type, body, sizeof type);
  if (type.msgt_name == MACH_MSG_TYPE_INTEGER_32 && type.msgt_size == 32 && type.msgt_number == 1)
    m->bytes = sizeof (uint32_t);
  else if (type.msgt_name == MACH_MSG_TYPE_BYTE && type.msgt_size == 8 && type.msgt_inline)
    m->bytes = type.msgt_number;
  else if (m->rights == 0 && bytes == (DATA_PLAIN & ~1u))
    {
      m->bytes = DATA_PLAIN;
      memcpy (m->data, body, bytes);
      return;
    }
  memcpy (m->data, body + sizeof type, m->bytes);
}

static mach_port_t *
array_of (const uint8_t *body, const struct wire_item *item)
{
  return item->is_inline ? NULL : (mach_port_t *)wire_get_address (body, item);
}

static void
read_message (const mach_msg_header_t *header, struct mk_message *m)
{
  const uint8_t *body = (const uint8_t *)header + WIRE_HEADER_BYTES;
  size_t bytes = header->msgh_size - WIRE_HEADER_BYTES;
  struct wire_walk walk;
  struct wire_item item;
  uint8_t arrays = 0;

  m->id = header->msgh_id;
  m->remote = (struct mk_message_right){ header->msgh_remote_port,
                                         MACH_MSGH_BITS_REMOTE (header->msgh_bits) };
  m->local = (struct mk_message_right){ header->msgh_local_port,
                                        MACH_MSGH_BITS_LOCAL (header->msgh_bits) };
  m->rights = m->bytes = 0;
  if (header->msgh_bits & MACH_MSGH_BITS_COMPLEX)
    {
      wire_walk (&walk, body, bytes);
      while (wire_next (&walk, &item))
        if (item.ports)
          {
            const mach_port_t *array = array_of (body, &item);

            arrays++;
            for (uint32_t i = 0; i < item.number; i++)
              m->right[m->rights++] = (struct mk_message_right){
                array != NULL ? array[i] : wire_get_port (body, &item, i), item.name,
                array != NULL     ? arrays
                : item.number > 1 ? INLINE_ARRAYS + arrays
                                  : 0
              };
          }
      dr_assert (!walk.bad);
    }
  read_data (body, bytes, m);
}

static void
free_arrays (mach_msg_header_t *header)
{
  uint8_t *body = (uint8_t *)header + WIRE_HEADER_BYTES;
  struct wire_walk walk;
  struct wire_item item;

  if (!(header->msgh_bits & MACH_MSGH_BITS_COMPLEX))
    return;
  wire_walk (&walk, body, header->msgh_size - WIRE_HEADER_BYTES);
  while (wire_next (&walk, &item))
    if (!item.is_inline && item.deallocate)
      sim_free ((void *)wire_get_address (body, &item));
}

/* Makes the right that a message would have carried, and returns it as the kernel gives it
   back.  */
static struct mk_message_right
give_back (struct mk_task *space, struct mk_message_right right)
{
  if (right.name != MK_NULL && right.name != MK_DEAD)
    dr_assert (mk_extract_right (space, right.name, right.disposition, space, &right.name)
               == MK_SUCCESS);
  if (right.disposition == MK_MAKE_SEND_ONCE)
    right.disposition = MK_MOVE_SEND_ONCE;
  else if (right.disposition == MK_MAKE_SEND || right.disposition == MK_COPY_SEND)
    right.disposition = MK_MOVE_SEND;
  return right;
}

/* The port had no room for M.  */
static void
give_all_back (struct mk_task *space, mach_msg_header_t *header, struct mk_message *m)
{
  free_arrays (header);
  m->remote = give_back (space, m->remote);
  m->local = give_back (space, m->local);
  for (size_t i = 0; i < m->rights; i++)
    m->right[i] = give_back (space, m->right[i]);
  write_message (header, m);
}

/* --- mach_msg --------------------------------------------------------------------------------- */

struct sending
{
  struct mk_task *space;
  mk_name to;
};

static bool
has_room (void *ctx)
{
  const struct sending *sending = ctx;
  const struct mk_entry *entry = mk_lookup (sending->space, sending->to);

  return entry == NULL || entry->port == NULL || entry->port->msgcount < entry->port->qlimit;
}

struct lasting
{
  const struct machine *machine;
  unsigned aborts;
};

static bool
is_aborted (void *ctx)
{
  const struct lasting *lasting = ctx;

  return lasting->machine->aborts != lasting->aborts;
}

/* The kernel makes a call in the thread that sends the request.  */
static void
wait_in_call (struct machine_task *me, const struct mk_message *m)
{
  struct lasting lasting = { me->machine, me->machine->aborts };

  if ((m->id != MACHINE_GSYNC_WAIT && m->id != MACHINE_VM_MAP)
      || !machine_is_kernel_port (me->machine, me->space, m->remote.name))
    return;
  me->machine->lasting++;
  coroutine_wait (is_aborted, &lasting, COROUTINE_FOREVER);
  me->machine->lasting--;
}

static mach_msg_return_t
send (struct machine_task *me, mach_msg_header_t *header, mach_msg_option_t option,
      struct mk_message *m)
{
  struct sending sending = { me->space };
  mach_msg_return_t result;
  bool waited = false;

  read_message (header, m);
  wait_in_call (me, m);
  /* GNU Mach complains of a name that is not in use.  The name could also get another port.  */
  dr_assert (!MACH_PORT_VALID (m->local.name) || mk_lookup (me->space, m->local.name) != NULL);
  while ((result = mk_send (me->space, m)) == MK_SEND_TIMED_OUT)
    {
      if (!waited)
        give_all_back (me->space, header, m);
      if (option & MACH_SEND_TIMEOUT)
        return result;
      waited = true;
      sending.to = m->remote.name;
      coroutine_wait (has_room, &sending, COROUTINE_FOREVER);
      read_message (header, m);
    }
  machine_serve (me->machine);
  if (result == MACH_MSG_SUCCESS)
    free_arrays (header);
  else if (waited) /* the port died with the message in its queue */
    {
      mach_msg_destroy (header);
      return MACH_MSG_SUCCESS;
    }
  return result;
}

struct receiving
{
  struct mk_task *space;
  mk_name from;
};

static bool
has_message (void *ctx)
{
  const struct receiving *receiving = ctx;
  const struct mk_entry *entry = mk_lookup (receiving->space, receiving->from);

  if (entry->set == NULL)
    return entry->port->head != NULL;
  for (const struct mk_port *port = entry->set->members; port != NULL; port = port->set_next)
    if (port->head != NULL)
      return true;
  return false;
}

mach_msg_return_t
mach_msg (mach_msg_header_t *header, mach_msg_option_t option, mach_msg_size_t send_size,
          mach_msg_size_t receive_size, mach_port_t from, mach_msg_timeout_t timeout,
          mach_port_t notify)
{
  struct machine_task *me = coroutine_process ();
  struct receiving receiving = { me->space, from };
  struct mk_message *m = sim_malloc (sizeof *m);
  mach_msg_return_t result = MACH_MSG_SUCCESS;

  if (option & MACH_SEND_MSG)
    result = send (me, header, option, m);
  coroutine_yield ();
  if (result == MACH_MSG_SUCCESS && option & MACH_RCV_MSG)
    {
      if (!(option & MACH_RCV_TIMEOUT))
        coroutine_wait (has_message, &receiving, COROUTINE_FOREVER);
      result = mk_receive (me->space, from, m);
      if (result == MACH_MSG_SUCCESS)
        write_message (header, m);
    }
  sim_free (m);
  return result;
}
