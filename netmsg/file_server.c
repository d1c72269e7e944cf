/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "file_server.h"

#include "file_answers.h"
#include "file_messages.h"
#include "items.h"
#include "mach/unsent.h"
#include "mach/whole.h"

#include <mach/mig_support.h>
#include <string.h>

/* LIMIT_MS is 0 for no limit.  It must be 0 for a request with a body, because a timeout would leak
   the body's right.  */
static int
call (mach_port_t server, int id, const void *body, size_t bytes, unsigned limit_ms,
      union reply *reply)
{
  mach_msg_option_t limits = limit_ms != 0 ? MACH_SEND_TIMEOUT | MACH_RCV_TIMEOUT : 0;
  mach_msg_header_t *header = &reply->head.Head;
  mach_port_t port = mig_get_reply_port ();
  mach_msg_return_t result;

  *header = (mach_msg_header_t){
    .msgh_bits = (bytes > 0 ? MACH_MSGH_BITS_COMPLEX : 0)
                 | MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_MAKE_SEND_ONCE),
    .msgh_remote_port = server,
    .msgh_local_port = port,
    .msgh_id = id,
  };
  memcpy (reply->bytes + sizeof *header, body, bytes);
  result = whole_msg (header, MACH_SEND_MSG | MACH_RCV_MSG | limits, sizeof *header + bytes,
                      sizeof *reply, port, limit_ms, MACH_PORT_NULL);
  if (result != MACH_MSG_SUCCESS)
    {
      mig_dealloc_reply_port (port);
      if (unsent_came_back (result))
        unsent_destroy (header, result);
      return result;
    }
  header->msgh_local_port = MACH_PORT_NULL;
  result = reply_is_good (reply, id) && !(header->msgh_bits & MACH_MSGH_BITS_COMPLEX)
               ? 0
               : reply_error (header);
  mach_msg_destroy (header);
  return result;
}

int
file_server_call (mach_port_t server, int id, const void *body, size_t bytes, union reply *reply)
{
  return call (server, id, body, bytes, 0, reply);
}

int
file_server_ask (mach_port_t server, int id, unsigned limit_ms, union reply *reply)
{
  return call (server, id, "", 0, limit_ms, reply);
}

bool
file_server_owns (mach_port_t root, mach_port_t file)
{
  struct port_item item = port_item (file, MACH_MSG_TYPE_COPY_SEND);
  union reply reply;

  return file_server_call (root, PROMISE_OWNS, &item, sizeof item, &reply) == 0;
}
