/* SPDX-License-Identifier: GPL-2.0-or-later */
/* mach_msg_server receives requests, has them served, and replies.  */
#include <stdlib.h>
#include <mach.h>
#include "mach/unsent.h"

/* Finishes a request after DEMUX has served it. Returns whether REPLY is to be sent.  */
static boolean_t
settle (mach_msg_header_t *request, mach_msg_header_t *reply)
{
  mig_reply_header_t *answer = (mig_reply_header_t *)reply;

  if (!(reply->msgh_bits & MACH_MSGH_BITS_COMPLEX))
    {
      if (answer->RetCode == MIG_NO_REPLY)
        {
          /* The server keeps the reply right, to answer later.  */
          return FALSE;
        }
      if (answer->RetCode != KERN_SUCCESS)
        {
          /* A failed routine has taken nothing of its request. The reply right is already in
             REPLY.  */
          request->msgh_remote_port = MACH_PORT_NULL;
          mach_msg_destroy (request);
        }
    }
  if (!MACH_PORT_VALID (reply->msgh_remote_port))
    {
      mach_msg_destroy (reply); /* nobody waits for the reply */
      return FALSE;
    }
  return TRUE;
}

/* Sends a reply. A caller that is dead or does not receive must not block the server.  */
static void
send_reply (mach_msg_header_t *reply)
{
  mach_msg_option_t option = MACH_SEND_MSG;
  if (MACH_MSGH_BITS_REMOTE (reply->msgh_bits) != MACH_MSG_TYPE_MOVE_SEND_ONCE)
    option |= MACH_SEND_TIMEOUT;
  mach_msg_return_t result
      = mach_msg (reply, option, reply->msgh_size, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
  if (result != MACH_MSG_SUCCESS)
    unsent_destroy (reply, result);
}

/* A longer request than LONGEST_REQUEST_BYTES is nobody's: MIG puts long data out of line.  Buffers
   for more than KEPT_BYTES are given back.  */
enum { LONGEST_REQUEST_BYTES = 1 << 20, KEPT_BYTES = 1 << 16 };

struct buffers
{
  mach_msg_header_t *request, *reply;
  mach_msg_size_t bytes; /* of each */
};

/* Gives both buffers BYTES bytes.  False: there is no memory, and the buffers are as before.  */
static boolean_t
resize (struct buffers *buffers, mach_msg_size_t bytes)
{
  struct buffers new = { malloc (bytes), malloc (bytes), bytes };

  if (!new.request || !new.reply)
    {
      free (new.request);
      free (new.reply);
      return FALSE;
    }
  free (buffers->request);
  free (buffers->reply);
  *buffers = new;
  return TRUE;
}

mach_msg_return_t
mach_msg_server_holding (boolean_t (*demux) (mach_msg_header_t *, mach_msg_header_t *),
                         mach_port_holder_t hold, mach_msg_size_t max_size, mach_port_t rcv_name,
                         mach_msg_option_t option, mach_msg_timeout_t timeout_ms)
{
  struct buffers is = {};
  mach_msg_return_t result = KERN_RESOURCE_SHORTAGE;
  mach_msg_option_t large = MACH_RCV_LARGE;

  if (max_size == 0)
    max_size = 2 * vm_page_size;
  if (!resize (&is, max_size))
    return result;
  for (;;)
    {
      result = mach_msg (is.request, MACH_RCV_MSG | large | option | (large ? 0 : MACH_RCV_TIMEOUT),
                         0, is.bytes, rcv_name, large ? timeout_ms : 0, MACH_PORT_NULL);
      if (!large && result == MACH_RCV_TIMED_OUT)
        {
          large = MACH_RCV_LARGE; /* another thread has destroyed the long request */
          continue;
        }
      if (result == MACH_RCV_TOO_LARGE)
        {
          /* With `large' the kernel has kept the message and reported its size; without, it has
             destroyed the message.  */
          mach_msg_size_t needed = is.request->msgh_size;

          if (large && (needed > LONGEST_REQUEST_BYTES || !resize (&is, needed)))
            large = 0;
          else
            large = MACH_RCV_LARGE;
          continue;
        }
      large = MACH_RCV_LARGE;
      if (mach_msg_arrived_broken (result, is.request))
        continue;
      if (result != MACH_MSG_SUCCESS)
        break;
      if (!mach_msg_request_is_here (is.request, hold))
        continue;
      mig_reply_setup (is.request, is.reply);
      if (mach_msg_request_is_sound (is.request))
        demux (is.request, is.reply);
      else
        ((mig_reply_header_t *)is.reply)->RetCode = MIG_BAD_ARGUMENTS;
      if (settle (is.request, is.reply))
        send_reply (is.reply);
      if (is.bytes > max_size && is.bytes > KEPT_BYTES)
        resize (&is, max_size);
    }
  free (is.request);
  free (is.reply);
  return result;
}

mach_msg_return_t
mach_msg_server_timeout (boolean_t (*demux) (mach_msg_header_t *, mach_msg_header_t *),
                         mach_msg_size_t max_size, mach_port_t rcv_name, mach_msg_option_t option,
                         mach_msg_timeout_t timeout_ms)
{
  return mach_msg_server_holding (demux, NULL, max_size, rcv_name, option, timeout_ms);
}

mach_msg_return_t
mach_msg_server (boolean_t (*demux) (mach_msg_header_t *, mach_msg_header_t *),
                 mach_msg_size_t max_size, mach_port_t rcv_name)
{
  return mach_msg_server_timeout (demux, max_size, rcv_name, MACH_MSG_OPTION_NONE,
                                  MACH_MSG_TIMEOUT_NONE);
}
