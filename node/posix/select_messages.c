/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "select_messages.h"
#include "inline_type.h"
#include <hurd_abi.h>

enum {
  SELECT_ID = 21012,
  SELECT_TIMEOUT_ID = 21031,
  SELECT_REPLY_ID = 21112,
  SELECT_TIMEOUT_REPLY_ID = 21131,
};

/* A server that waits gets no time limit: it would compare one with the time of day of its own
   machine.  This process counts the time.  */
void
select_request_make (struct select_request *request, mach_port_t port, mach_port_t reply, int types,
                     bool is_direct)
{
  struct select_types wanted = { inline_type (MACH_MSG_TYPE_INTEGER_32, 32, 1), types };

  *request = (struct select_request){
    .head = { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_MAKE_SEND_ONCE),
              .msgh_size = is_direct ? sizeof *request : sizeof request->head + sizeof wanted,
              .msgh_remote_port = port,
              .msgh_local_port = reply,
              .msgh_id = is_direct ? SELECT_TIMEOUT_ID : SELECT_ID },
    .direct = { inline_type (MACH_MSG_TYPE_INTEGER_64, 64, 2), { 0 }, wanted },
  };
  if (is_direct)
    request->direct.wanted.types |= HURD_SELECT_NEAR;
  else
    request->waiting = wanted;
}

static bool
is_one_int (mach_msg_type_t type)
{
  return type.msgt_name == MACH_MSG_TYPE_INTEGER_32 && type.msgt_size == 32 && type.msgt_number == 1
         && type.msgt_inline && !type.msgt_longform;
}

bool
select_reply_is_valid (const struct select_reply *reply)
{
  mach_msg_size_t size = reply->head.Head.msgh_size;

  if (reply->head.Head.msgh_id != SELECT_REPLY_ID
      && reply->head.Head.msgh_id != SELECT_TIMEOUT_REPLY_ID)
    return false;
  return size >= sizeof reply->head
         && (reply->head.RetCode != 0
             || (size >= offsetof (struct select_reply, room)
                 && is_one_int (reply->head.RetCodeType) && is_one_int (reply->type)));
}
