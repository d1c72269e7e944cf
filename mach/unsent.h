/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Messages that could not be sent.  */
#ifndef DR_MACH_UNSENT_H
#define DR_MACH_UNSENT_H

#include <mach.h>
#include <stdbool.h>

/* Returns whether the RESULT of a send is an error in the body.  The kernel has then destroyed all
   that came before it.  It does not tell where that was, so the rest must stay.  */
static inline bool
unsent_is_half_gone (mach_msg_return_t result)
{
  return result == MACH_SEND_INVALID_MEMORY || result == MACH_SEND_INVALID_RIGHT
         || result == MACH_SEND_INVALID_TYPE || result == MACH_SEND_MSG_TOO_SMALL;
}

/* Destroys MESSAGE, whose send failed with RESULT.  mach_msg_destroy alone is for received messages
   and leaves the reply right, so a caller would wait for ever.  */
static inline void
unsent_destroy (mach_msg_header_t *message, mach_msg_return_t result)
{
  mach_msg_type_name_t reply = MACH_MSGH_BITS_LOCAL (message->msgh_bits);

  if (unsent_is_half_gone (result))
    return;
  if ((result == MACH_SEND_INVALID_DEST || result == MACH_SEND_NO_BUFFER
       || result == MACH_SEND_TIMED_OUT || result == MACH_SEND_INTERRUPTED)
      && (reply == MACH_MSG_TYPE_MOVE_SEND || reply == MACH_MSG_TYPE_MOVE_SEND_ONCE)
      && MACH_PORT_VALID (message->msgh_local_port))
    mach_port_deallocate (mach_task_self (), message->msgh_local_port);
  mach_msg_destroy (message);
}

#endif
