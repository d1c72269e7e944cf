/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads the items of a message that anybody may have made up.  */
#ifndef NETMSG_ITEMS_H
#define NETMSG_ITEMS_H

#include "core/wire/wire.h"

#include <mach.h>
#include <mach/mig_errors.h>
#include <stdbool.h>
#include <stdint.h>

#define REPLY_BYTES 8192

union reply
{
  mig_reply_header_t head;
  uint8_t bytes[REPLY_BYTES];
};

/* Return whether TYPE describes one inline send right, or one inline integer of 32 bits.  Only then
   do this item and the next lie where a struct expects them.  */
static inline bool
type_is_one_right (const mach_msg_type_t *type)
{
  return type->msgt_name == MACH_MSG_TYPE_PORT_SEND && type->msgt_number == 1 && type->msgt_inline
         && !type->msgt_longform;
}

static inline bool
type_is_one_int (const mach_msg_type_t *type)
{
  return type->msgt_name == MACH_MSG_TYPE_INTEGER_32 && type->msgt_size == 32
         && type->msgt_number == 1 && type->msgt_inline && !type->msgt_longform;
}

/* Finds item number INDEX of MESSAGE's body, from 0.  False also for memory or rights in a message
   that is not complex: their addresses and names would be any numbers of the sender's.  */
bool message_item (const mach_msg_header_t *message, unsigned index, struct wire_item *item);

/* Returns the send right in item number INDEX, which stays MESSAGE's, or MACH_PORT_NULL.  */
mach_port_t message_send_right (const mach_msg_header_t *message, unsigned index);

/* Calls ACT for each send right in MESSAGE's body, until it returns false.  Returns whether it
   never did.  The rights stay MESSAGE's.  */
bool message_each_right (void *ctx, const mach_msg_header_t *message,
                         bool (*act) (void *ctx, mach_port_t right));

/* Returns whether REPLY answers the request number REQUEST and reports success.  */
bool reply_is_good (const union reply *reply, int32_t request);

/* Returns the inline data of item number INDEX, or NULL if it has less than BYTES.  The return code
   is item 0.  */
const void *reply_data (const union reply *reply, unsigned index, size_t bytes);

#endif
