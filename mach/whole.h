/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Receives a message wholly or not at all.  The kernel hands over as much of a message as fits into
   the task, and reports an error.  That part can fill the task's address space.  */
#ifndef DR_MACH_WHOLE_H
#define DR_MACH_WHOLE_H

#include <mach.h>
#include <stdbool.h>
#include <stddef.h>

/* Tells whether the RESULT of a receive means that a message did not fit into this task.  Any
   sender can cause that.  */
static inline bool
whole_had_no_room (mach_msg_return_t result)
{
  result &= ~MACH_MSG_MASK; /* these bits tell which resource was short */
  return result == MACH_RCV_BODY_ERROR || result == MACH_RCV_HEADER_ERROR;
}

/* Returns the distance from TYPE to the next item of its message.  */
static inline size_t
whole_item_bytes (const mach_msg_type_t *type)
{
  size_t words = ((size_t)type->msgt_number * type->msgt_size + 63) / 64;

  return sizeof *type + (type->msgt_inline ? 8 * words : sizeof (vm_address_t));
}

/* The kernel clears the address and the size of an array that finds no room, but not its number.
   mach_msg_destroy would read the rights of such an array, so it becomes one of bytes.  */
static inline void
whole_empty_lost_arrays (mach_msg_header_t *message)
{
  for (size_t at = sizeof *message; at + sizeof (mach_msg_type_t) <= message->msgh_size;)
    {
      mach_msg_type_t *type = (mach_msg_type_t *)((char *)message + at);

      if (type->msgt_size == 0)
        type->msgt_name = MACH_MSG_TYPE_BYTE;
      at += whole_item_bytes (type);
    }
}

/* Calls DESTROY if the RESULT of a receive means that only a part of MESSAGE came.  */
static inline void
whole_destroy_part (mach_msg_header_t *message, mach_msg_return_t result,
                    void (*destroy) (mach_msg_header_t *))
{
  if ((result & ~MACH_MSG_MASK) != MACH_RCV_BODY_ERROR)
    return;
  whole_empty_lost_arrays (message);
  destroy (message);
}

/* As mach_msg, but the caller owns nothing after a receive that fails.  */
static inline mach_msg_return_t
whole_msg (mach_msg_header_t *message, mach_msg_option_t option, mach_msg_size_t send_size,
           mach_msg_size_t rcv_size, mach_port_t rcv_name, mach_msg_timeout_t timeout_ms,
           mach_port_t notify)
{
  mach_msg_return_t result
      = mach_msg (message, option, send_size, rcv_size, rcv_name, timeout_ms, notify);

  whole_destroy_part (message, result, mach_msg_destroy);
  return result;
}

#endif
