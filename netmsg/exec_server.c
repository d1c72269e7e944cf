/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "exec_server.h"

#include "core/wire/wire.h"
#include "hurd_numbers.h"
#include "mach/drop_port.h"
#include "mach/reply.h"
#include "mach/unsent.h"
#include "mach/whole.h"
#include "netmsg/limits.h"
#include "program_tasks.h"

#include <hurd.h>

#define EXEC_SERVER "/servers/exec"

void
exec_server_init (struct exec_server *exec)
{
  pthread_mutex_init (&exec->lock, NULL);
  exec->port = file_name_lookup (EXEC_SERVER, 0, 0);
}

/* Returns a send right to the exec server, which the caller owns, or MACH_PORT_NULL.  */
static mach_port_t
server_right (struct exec_server *exec)
{
  mach_port_t self = mach_task_self (), server;

  pthread_mutex_lock (&exec->lock);
  if (exec->port == MACH_PORT_NULL
      || mach_port_mod_refs (self, exec->port, MACH_PORT_RIGHT_SEND, 1) != KERN_SUCCESS)
    {
      mach_port_deallocate (self, exec->port);
      exec->port = file_name_lookup (EXEC_SERVER, 0, 0);
      if (mach_port_mod_refs (self, exec->port, MACH_PORT_RIGHT_SEND, 1) != KERN_SUCCESS)
        {
          mach_port_deallocate (self, exec->port);
          exec->port = MACH_PORT_NULL;
        }
    }
  server = exec->port;
  pthread_mutex_unlock (&exec->lock);
  return server;
}

void
exec_answer (mach_msg_header_t *request, int code)
{
  mig_reply_header_t reply = reply_with_code (request->msgh_id, request->msgh_local_port,
                                              MACH_MSGH_BITS_LOCAL (request->msgh_bits), code);

  if (MACH_PORT_VALID (request->msgh_local_port))
    send_or_destroy (&reply.Head, 0);
  request->msgh_local_port = MACH_PORT_NULL;
}

/* The state of one exec_server_place.  */
struct placed_start
{
  const struct placed_job *job;
  mach_msg_header_t asked; /* the request's header; the local port is null after the answer */
  /* The request while netmsg still has its rights, or NULL; and how it came.  */
  mach_msg_header_t *unsent;
  struct delivery *delivery;
};

/* Drops the rights and the memory in the body of REQUEST, by a send to a port that then ends.
   mach_msg_destroy would also free memory that REQUEST has only borrowed.  False: REQUEST is as
   before.  */
static bool
drop_body (mach_msg_header_t *request)
{
  mach_msg_header_t header = *request;
  mach_port_t port;
  bool sent;

  if (mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, &port) != KERN_SUCCESS)
    return false;
  request->msgh_bits = MACH_MSGH_BITS_COMPLEX | MACH_MSGH_BITS (MACH_MSG_TYPE_MAKE_SEND, 0);
  request->msgh_remote_port = port;
  request->msgh_local_port = MACH_PORT_NULL;
  mach_msg_return_t result
      = mach_msg (request, MACH_SEND_MSG, header.msgh_size, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
  sent = result == MACH_MSG_SUCCESS || unsent_is_half_gone (result);
  mach_port_mod_refs (mach_task_self (), port, MACH_PORT_RIGHT_RECEIVE, -1);
  *request = header;
  if (sent)
    request->msgh_bits &= ~MACH_MSGH_BITS_COMPLEX;
  return sent;
}

static void
refuse_unsent (struct placed_start *placed)
{
  exec_answer (&placed->asked, WIRE_EAGAIN);
  if (drop_body (placed->unsent))
    bridge_rights_gone (placed->delivery);
  placed->unsent = NULL;
}

/* Refuses the program, unless the exec server has made its task.  A later task inherits no port,
   and the exec server abandons it.  So the program never runs twice.  The home node cannot decide
   this, because a new task runs before the home node hears of it.  The exec server keeps a right
   to the port, and then leaves it in a message.  So a program that has ended still counts.

   The parent must stay alive.  The exec server may be waiting for memory inside task_create, and
   the kernel panics if the parent has ended by then.  */
static void
refuse_late (struct placed_start *placed)
{
  if (placed->unsent != NULL)
    refuse_unsent (placed);
  else if (program_tasks_remove (placed->job->parent) && !program_tasks_exist (placed->job->port))
    exec_answer (&placed->asked, WIRE_EAGAIN);
}

/* Sends MESSAGE, or receives it from PORT.  After PLACED_START_MS it calls refuse_late, and waits
   on.  PLACED is NULL for other requests.  */
static mach_msg_return_t
transfer (mach_msg_header_t *message, mach_msg_option_t option, mach_msg_size_t size,
          mach_port_t port, struct placed_start *placed)
{
  mach_msg_option_t limit = placed != NULL ? MACH_SEND_TIMEOUT | MACH_RCV_TIMEOUT : 0;

  for (;;)
    {
      mach_msg_return_t result
          = whole_msg (message, option | limit, size, size, port, PLACED_START_MS, MACH_PORT_NULL);

      if (result == MACH_SEND_TIMED_OUT || result == MACH_RCV_TIMED_OUT)
        {
          refuse_late (placed);
          limit = 0;
        }
      else if (result != MACH_SEND_INTERRUPTED)
        return result;
    }
}

/* Returns the answer for the home node of a placed job.  The home node runs the job itself unless
   the answer is lost or late.  So an error of the exec server must not look like that.  */
static int
placed_code (const mig_reply_header_t *reply, mach_msg_id_t id)
{
  if (reply->Head.msgh_id != id + MIG_REPLY_OFFSET)
    return MIG_SERVER_DIED;
  return reply->RetCode == MACH_RCV_TIMED_OUT || reply->RetCode == MIG_SERVER_DIED ? WIRE_EAGAIN
                                                                                   : reply->RetCode;
}

/* Receives the reply to request number ID from PORT.  Returns its code, or WIRE_EIO.  For a PLACED
   job see placed_code.  */
static int
await_code (mach_port_t port, mach_msg_id_t id, struct placed_start *placed)
{
  struct
  {
    mig_reply_header_t head;
    char room[64];
  } reply = { .head.RetCode = WIRE_EIO };

  if (transfer (&reply.head.Head, MACH_RCV_MSG, sizeof reply, port, placed) != MACH_MSG_SUCCESS)
    return WIRE_EIO;
  int code = reply.head.Head.msgh_id == id + MIG_REPLY_OFFSET ? reply.head.RetCode : WIRE_EIO;
  if (placed != NULL)
    code = placed_code (&reply.head, id);
  reply.head.Head.msgh_local_port = MACH_PORT_NULL;
  mach_msg_destroy (&reply.head.Head);
  return code;
}

/* As exec_server_call.  A request that is refused as late still goes to the exec server.  */
static bool
call (struct exec_server *exec, mach_msg_header_t *request, struct delivery *delivery,
      struct placed_start *placed, int *code)
{
  mach_port_t sent_to = request->msgh_remote_port, answer_to = request->msgh_local_port,
              port = MACH_PORT_NULL, server = server_right (exec);
  mach_msg_bits_t bits = request->msgh_bits;
  mach_msg_return_t result;

  *code = server == MACH_PORT_NULL ? WIRE_EOPNOTSUPP : WIRE_EIO;
  if (server == MACH_PORT_NULL)
    return false;
  if (mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, &port) != KERN_SUCCESS)
    {
      mach_port_deallocate (mach_task_self (), server);
      return false;
    }
  request->msgh_bits = MACH_MSGH_BITS_OTHER (bits)
                       | MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_MAKE_SEND_ONCE);
  request->msgh_remote_port = server;
  request->msgh_local_port = port;
  result = transfer (request, MACH_SEND_MSG, request->msgh_size, MACH_PORT_NULL, placed);
  if (result == MACH_MSG_SUCCESS)
    {
      if (delivery != NULL)
        bridge_rights_gone (delivery);
      *code = await_code (port, request->msgh_id, placed);
    }
  if (result == MACH_MSG_SUCCESS || unsent_is_half_gone (result))
    bits = MACH_MSGH_BITS (MACH_MSGH_BITS_REMOTE (bits), MACH_MSGH_BITS_LOCAL (bits));
  else if (MACH_MSGH_BITS_REMOTE (request->msgh_bits) == MACH_MSG_TYPE_MOVE_SEND)
    {
      /* The kernel has given the request back, with two new rights in its header.  */
      unsent_trim (request, result);
      drop_port (request->msgh_remote_port);
      drop_port (request->msgh_local_port);
    }
  request->msgh_bits = bits;
  request->msgh_remote_port = sent_to;
  request->msgh_local_port = answer_to;
  mach_port_mod_refs (mach_task_self (), port, MACH_PORT_RIGHT_RECEIVE, -1);
  mach_port_deallocate (mach_task_self (), server);
  return result == MACH_MSG_SUCCESS;
}

bool
exec_server_call (struct exec_server *exec, mach_msg_header_t *request, struct delivery *delivery,
                  int *code)
{
  return call (exec, request, delivery, NULL, code);
}

/* Waits until the exec server answers a question.  A request in the queue of a silent server would
   keep the job's pipes open, and netmsg could not take it back.  Only the slot stays taken during
   the wait, so a silent server soon gets no more programs.  False: REQUEST was refused
   meanwhile.  */
static bool
await_server (struct exec_server *exec, mach_msg_header_t *request, struct placed_start *placed)
{
  mach_msg_header_t question = { .msgh_size = sizeof question, .msgh_id = IO_GET_OPENMODES };
  mach_port_t slot = placed->job->slot;
  bool has_slot
      = mach_port_mod_refs (mach_task_self (), slot, MACH_PORT_RIGHT_SEND, 1) == KERN_SUCCESS;
  bool in_time;
  int code;

  placed->unsent = request;
  call (exec, &question, NULL, placed, &code);
  in_time = placed->unsent != NULL;
  placed->unsent = NULL;
  if (has_slot)
    mach_port_deallocate (mach_task_self (), slot);
  return in_time;
}

bool
exec_server_place (struct exec_server *exec, const struct placed_job *job,
                   mach_msg_header_t *request, struct delivery *delivery, int *code)
{
  struct placed_start placed = { .job = job, .asked = *request, .delivery = delivery };
  bool sent;

  *code = WIRE_EAGAIN;
  sent = await_server (exec, request, &placed) && call (exec, request, delivery, &placed, code);
  request->msgh_local_port = placed.asked.msgh_local_port;
  return sent;
}
