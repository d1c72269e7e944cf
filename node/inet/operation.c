/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests that may have to wait.  A request is tried when it comes.  If it has to wait, it goes
   into its socket's list, and is tried again in order whenever the socket changes.  Data stays in
   the socket until the reply with it was sent.  So if a caller has died, another one can still read
   the data.  */
#include "socket.h"
#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <hurd_abi.h>
#include "mach/dead_port.h"
#include "node/heap/rights.h"
#include "port.h"
#include "address.h"

static struct
{
  unsigned waiting[2];       /* for sockets of root, and for restricted ones */
  size_t kept_bytes[2];      /* data of waiting writes to sockets of root, and to restricted ones */
  struct socket *due;        /* sockets that socket_wake_later has listed */
  uint64_t next_deadline_ms; /* not later than the first deadline */
  uint64_t reader_expected_ms; /* see operations_expect_reader */
} all;

static void
commit_and_note_reader (struct socket *socket, struct operation *operation)
{
  if (operation->take_packets >= socket_bulk_datagrams)
    all.reader_expected_ms = port_milliseconds () + socket_bulk_reader_ms;
  operation_commit (socket, operation);
}

bool
operations_expect_reader (void)
{
  return all.reader_expected_ms != 0 && port_milliseconds () < all.reader_expected_ms;
}

unsigned
operations_waiting (void)
{
  return all.waiting[false] + all.waiting[true];
}

/* ---- waiting ----------------------------------------------------------------- */

static void
free_operation (struct operation *operation)
{
  all.kept_bytes[operation->restricted] -= operation->kept_bytes;
  all.waiting[operation->restricted]--;
  free (operation);
}

static void
set_deadline (struct socket *socket, struct operation *operation)
{
  uint64_t after = operation->kind == operation_send || operation->kind == operation_connect
                       ? socket->send_timeout_ms
                       : socket->receive_timeout_ms;
  enum { lag_ms = 2 }; /* port_milliseconds rounds down, and may have read the clock earlier */
  if (operation->kind != operation_select)
    operation->deadline_ms = after ? port_milliseconds () + lag_ms + after : 0;
  if (operation->deadline_ms
      && (!all.next_deadline_ms || operation->deadline_ms < all.next_deadline_ms))
    all.next_deadline_ms = operation->deadline_ms;
}

static void end_oldest (struct socket *socket);

static kern_return_t
wait_in_line (struct socket *socket, struct operation *operation)
{
  if (operation->reply_type == MACH_MSG_TYPE_PORT_SEND
      && !rights_may_be_kept (&operation->reply_port, 1))
    return HURD_EINVAL;
  /* Only writes to streams wait with data.  A long one is cut, and the writer sends the rest again.
     The data is copied, because a part of out-of-line memory would keep all its pages in use.  */
  size_t bytes = LWIP_MIN (operation->length - operation->done, socket_kept_bytes_max);
  if (all.kept_bytes[socket->restricted] + bytes > sockets_kept_bytes_max)
    return HURD_ENOBUFS;
  struct operation *kept = malloc (sizeof *kept + bytes);
  if (!kept)
    return HURD_ENOMEM;
  bool is_crowded = all.waiting[socket->restricted] >= sockets_waiting_many;
  if (socket->waiting_count >= (is_crowded ? socket_waiting_few : socket_waiting_max))
    end_oldest (socket);
  set_deadline (socket, operation);
  *kept = *operation;
  kept->data = bytes ? memcpy (kept + 1, operation->data, bytes) : NULL;
  kept->length = kept->done + bytes;
  kept->kept_bytes = bytes;
  kept->next = NULL;
  *socket->waiting_end = kept;
  socket->waiting_end = &kept->next;
  socket->waiting_count++;
  kept->restricted = socket->restricted;
  all.kept_bytes[kept->restricted] += bytes;
  all.waiting[kept->restricted]++;
  return MIG_NO_REPLY;
}

static bool
somebody_waits (const struct socket *socket, enum operation_kind kind)
{
  for (const struct operation *other = socket->waiting; other; other = other->next)
    if (other->kind == kind)
      return true;
  return false;
}

kern_return_t
operation_start (struct operation *operation, struct reply *reply, bool may_wait)
{
  struct socket *socket = operation->user->socket;
  /* Writes to one stream are done one after the other.  */
  bool behind = operation->kind == operation_send && socket->type == socket_stream
                && somebody_waits (socket, operation_send);
  kern_return_t code = behind ? operation_waits : operation_try (socket, operation, reply);
  if (code == operation_waits && operation->kind == operation_send)
    edges_renew (&socket->edges, HURD_SELECT_WRITE);
  if (code == operation_waits)
    {
      all.reader_expected_ms = 0;
      code = may_wait ? wait_in_line (socket, operation) : HURD_EWOULDBLOCK;
      if (code == MIG_NO_REPLY)
        return code;
      /* A part was sent, and the caller must not send it again.  */
      if (operation->kind == operation_send && operation->done)
        {
          reply_u64 (reply, operation->done);
          code = KERN_SUCCESS;
        }
    }
  if (code == KERN_SUCCESS)
    commit_and_note_reader (socket, operation);
  return code;
}

/* Removes the operation that *LINK points to from the list.  */
static struct operation *
unlink_operation (struct socket *socket, struct operation **link)
{
  struct operation *operation = *link;
  *link = operation->next;
  if (!operation->next)
    socket->waiting_end = link;
  socket->waiting_count--;
  return operation;
}

/* ---- callers that died ------------------------------------------------------------ */

static void
sweep_socket (struct socket *socket)
{
  for (struct operation **link = &socket->waiting; *link;)
    {
      if (!port_is_dead ((*link)->reply_port))
        {
          link = &(*link)->next;
          continue;
        }
      struct operation *operation = unlink_operation (socket, link);
      if (MACH_PORT_VALID (operation->reply_port))
        mach_port_deallocate (mach_task_self (), operation->reply_port);
      free_operation (operation);
    }
}

/* Sends the reply.  Takes its contents from the socket only if it was sent.  */
static void
answer (struct socket *socket, struct operation *operation, struct reply *reply, kern_return_t code)
{
  reply_finish (reply, code);
  if (reply_send (reply) == KERN_SUCCESS)
    commit_and_note_reader (socket, operation);
  else if (operation->new_user)
    user_release (operation->new_user); /* nobody has got its port */
  free_operation (operation);
}

void
socket_wake (struct socket *socket)
{
  /* A dead process must take no connection or error, and send nothing.  */
  if (socket->state == socket_listening || socket->error || somebody_waits (socket, operation_send))
    sweep_socket (socket);
  for (struct operation **link = &socket->waiting; *link;)
    {
      struct operation *operation = *link;
      struct reply reply;
      reply_begin (&reply, operation->reply_port, operation->reply_type, operation->reply_id);
      kern_return_t code = operation_try (socket, operation, &reply);
      if (code == operation_waits)
        {
          link = &operation->next;
          continue;
        }
      unlink_operation (socket, link);
      answer (socket, operation, &reply, code);
    }
}

/* ---- waking when a batch is done ---- */

void
socket_wake_later (struct socket *socket)
{
  if (socket->wake_due || !socket->waiting)
    return;
  socket->wake_due = true;
  socket->next_due = all.due;
  all.due = socket;
}

void
sockets_wake_due (void)
{
  for (struct socket *socket; (socket = all.due);)
    {
      all.due = socket->next_due;
      socket->wake_due = false;
      socket_wake (socket);
    }
}

void
socket_wake_forget (struct socket *socket)
{
  struct socket **link = &all.due;
  if (!socket->wake_due)
    return;
  while (*link != socket)
    link = &(*link)->next_due;
  *link = socket->next_due;
}

static void
answer_code (struct socket *socket, struct operation *operation, kern_return_t code)
{
  struct reply reply;
  reply_begin (&reply, operation->reply_port, operation->reply_type, operation->reply_id);
  /* If a part was written before the interruption, the call reports that part.  */
  if (operation->kind == operation_send && operation->done)
    {
      reply_u64 (&reply, operation->done);
      code = KERN_SUCCESS;
    }
  answer (socket, operation, &reply, code);
}

/* Its caller has probably left.  If not, the caller asks again after a pause.  */
static void
end_oldest (struct socket *socket)
{
  answer_code (socket, unlink_operation (socket, &socket->waiting), HURD_EUSERS);
}

void
operations_cancel (struct socket *socket, struct user *user, kern_return_t code)
{
  for (struct operation **link = &socket->waiting; *link;)
    {
      if (user && (*link)->user != user)
        {
          link = &(*link)->next;
          continue;
        }
      answer_code (socket, unlink_operation (socket, link), code);
    }
}

/* ---- time ----------------------------------------------------------------------- */

static void
time_is_up (struct socket *socket, struct operation *operation)
{
  if (operation->kind != operation_select && operation->kind != operation_receive)
    {
      answer_code (socket, operation,
                   operation->kind == operation_connect ? HURD_ETIMEDOUT : HURD_EWOULDBLOCK);
      return;
    }
  struct reply reply;
  kern_return_t code = KERN_SUCCESS;
  reply_begin (&reply, operation->reply_port, operation->reply_type, operation->reply_id);
  if (operation->kind == operation_select)
    {
      reply_int (&reply, 0);
    }
  else
    {
      operation->flags &= ~HURD_MSG_WAITALL; /* the data that has come is the answer */
      code = operation_try (socket, operation, &reply);
    }
  answer (socket, operation, &reply, code == operation_waits ? HURD_EWOULDBLOCK : code);
}

static void
expire_socket (struct socket *socket, uint64_t now_ms)
{
  for (struct operation **link = &socket->waiting; *link;)
    {
      uint64_t deadline = (*link)->deadline_ms;
      if (deadline && deadline <= now_ms)
        {
          time_is_up (socket, unlink_operation (socket, link));
          continue;
        }
      if (deadline && (!all.next_deadline_ms || deadline < all.next_deadline_ms))
        all.next_deadline_ms = deadline;
      link = &(*link)->next;
    }
}

uint64_t
operations_expire (uint64_t now_ms)
{
  if (!all.next_deadline_ms || now_ms < all.next_deadline_ms)
    return all.next_deadline_ms;
  all.next_deadline_ms = 0;
  for (struct socket *socket = sockets_first (); socket; socket = socket->next)
    expire_socket (socket, now_ms);
  return all.next_deadline_ms;
}

void
operations_sweep (void)
{
  for (struct socket *socket = sockets_first (); socket; socket = socket->next)
    if (socket->waiting)
      sweep_socket (socket);
}
