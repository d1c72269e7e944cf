/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "reassign.h"
#include "mach/whole.h"
#include <mach/mig_errors.h>

enum { PROC_REASSIGN = 24014, REPLY_OFFSET = 100 };

int
reassign_begin (mach_port_t proc, mach_port_t task, mach_msg_timeout_t limit_ms,
                mach_port_t *answer)
{
  struct
  {
    mach_msg_header_t head;
    mach_msg_type_t task_type;
    mach_port_name_inlined_t task;
  } request = {
    .head = { .msgh_bits = MACH_MSGH_BITS_COMPLEX
                           | MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_MAKE_SEND_ONCE),
              .msgh_size = sizeof request,
              .msgh_remote_port = proc,
              .msgh_id = PROC_REASSIGN },
    .task_type = { .msgt_name = MACH_MSG_TYPE_COPY_SEND,
                   .msgt_size = 8 * sizeof request.task,
                   .msgt_number = 1,
                   .msgt_inline = TRUE },
    .task = { .name = task },
  };
  int error = mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, answer);

  if (error)
    return error;
  request.head.msgh_local_port = *answer;
  error = mach_msg (&request.head, MACH_SEND_MSG | MACH_SEND_TIMEOUT, sizeof request, 0,
                    MACH_PORT_NULL, limit_ms, MACH_PORT_NULL);
  if (error == MACH_SEND_TIMED_OUT)
    mach_msg_destroy_request (&request.head, *answer);
  if (error)
    mach_port_mod_refs (mach_task_self (), *answer, MACH_PORT_RIGHT_RECEIVE, -1);
  return error;
}

int
reassign_end (mach_port_t answer, mach_msg_timeout_t limit_ms)
{
  struct
  {
    mig_reply_header_t head;
    char room[64];
  } reply;
  int error = whole_msg (&reply.head.Head, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof reply, answer,
                         limit_ms, MACH_PORT_NULL);

  if (!error)
    {
      error = reply.head.Head.msgh_id == PROC_REASSIGN + REPLY_OFFSET ? reply.head.RetCode
                                                                      : MIG_SERVER_DIED;
      mach_msg_destroy (&reply.head.Head);
    }
  mach_port_mod_refs (mach_task_self (), answer, MACH_PORT_RIGHT_RECEIVE, -1);
  return error;
}
