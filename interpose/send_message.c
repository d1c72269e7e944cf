/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "interpose/send_message.h"

#include "interpose/message_ids.h"
#include "interpose/ports_internal.h"
#include "interpose/repeated_rights.h"
#include "interpose/threads.h"
#include "mach/reply.h"
#include "mach/unsent.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>

static void
forget_reply_port (mach_msg_header_t *header)
{
  header->msgh_bits &= ~MACH_MSGH_BITS_LOCAL_MASK;
  header->msgh_local_port = MACH_PORT_NULL;
}

/* Destroys HEADER, for which the kernel has no room.  The header alone still goes to its port, so
   that the kernel ends the reply right.  */
static void
destroy_long (mach_msg_header_t *header)
{
  mach_msg_header_t alone = *header;

  alone.msgh_bits &= ~MACH_MSGH_BITS_COMPLEX;
  mach_msg (&alone, MACH_SEND_MSG, sizeof alone, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
  forget_reply_port (header);
  header->msgh_remote_port = MACH_PORT_NULL;
  mach_msg_destroy (header);
}

/* The kernel destroys HEADER, in a port of ours that ends.  mach_msg_destroy would turn our send
   right to a carried port into a dead name, even if a port-destroyed notification saves that
   port.  */
void
send_nowhere (mach_msg_header_t *header)
{
  mach_msg_type_name_t by = MACH_MSGH_BITS_REMOTE (header->msgh_bits);
  mach_port_t self = mach_task_self (), grave;
  mach_msg_return_t result;

  if ((by == MACH_MSG_TYPE_MOVE_SEND_ONCE || by == MACH_MSG_TYPE_MOVE_SEND)
      && MACH_PORT_VALID (header->msgh_remote_port))
    mach_port_deallocate (self, header->msgh_remote_port);
  while (mach_port_allocate (self, MACH_PORT_RIGHT_RECEIVE, &grave) != KERN_SUCCESS)
    wait_for_resources ();
  header->msgh_bits
      = (header->msgh_bits & ~MACH_MSGH_BITS_REMOTE_MASK) | MACH_MSG_TYPE_MAKE_SEND_ONCE;
  header->msgh_remote_port = grave;
  result
      = mach_msg (header, MACH_SEND_MSG, header->msgh_size, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
  if (result == MACH_SEND_NO_BUFFER)
    destroy_long (header);
  else if (unsent_is_half_gone (result))
    unsent_destroy (header, result);
  mach_port_mod_refs (self, grave, MACH_PORT_RIGHT_RECEIVE, -1);
}

/* Destroys what is left of HEADER after a send with RESULT.  */
static void
end_send (mach_msg_header_t *header, mach_msg_return_t result)
{
  if (result == MACH_MSG_SUCCESS)
    return;
  unsent_trim (header, result);
  send_nowhere (header);
}

void
send_at_once (mach_msg_header_t *header)
{
  end_send (header, mach_msg (header, MACH_SEND_MSG, header->msgh_size, 0, MACH_PORT_NULL, 0,
                              MACH_PORT_NULL));
}

/* --- to a task ---------------------------------------------------------------------------- */

/* A message that KNOWN had no room for.  */
struct unsent
{
  struct unsent *next;
  struct known_port *known;
  mach_msg_header_t header; /* the rest of the message follows */
};

/* Returns MACH_SEND_TIMED_OUT if the port is full.  The kernel has then given HEADER back, and its
   repeated rights are dropped.  */
static mach_msg_return_t
send_if_room (mach_msg_header_t *header)
{
  mach_msg_return_t result = mach_msg (header, MACH_SEND_MSG | MACH_SEND_TIMEOUT, header->msgh_size,
                                       0, MACH_PORT_NULL, 0, MACH_PORT_NULL);

  if (result == MACH_SEND_TIMED_OUT)
    repeated_rights_drop (header);
  return result;
}

/* Frees UNSENT, whose send has ended with RESULT.  Returns its port.  */
static struct known_port *
end_unsent (struct unsent *unsent, mach_msg_return_t result)
{
  struct known_port *known = unsent->known;

  end_send (&unsent->header, result);
  free (unsent);
  known->busy = false;
  known->busy_for = NULL;
  return known;
}

static void wait_with_unsent (struct job *job);

static void
call_sender (struct interposer *interposer)
{
  if (interposer->unsent == NULL || interposer->sender_called)
    return;
  interposer->sender_called = true;
  interposer->sender_job.run = wait_with_unsent;
  workers_submit (interposer->senders, &interposer->sender_job);
}

/* Takes one of the unsent messages, and waits until its port has room.  */
static void
wait_with_unsent (struct job *job)
{
  struct interposer *interposer
      = (struct interposer *)((char *)job - offsetof (struct interposer, sender_job));
  struct unsent *unsent;

  pthread_mutex_lock (&interposer->lock);
  interposer->sender_called = false;
  if ((unsent = interposer->unsent) != NULL)
    {
      struct known_port *known;
      mach_msg_return_t result;

      interposer->unsent = unsent->next;
      call_sender (interposer);
      repeated_rights_restore (&unsent->header);
      pthread_mutex_unlock (&interposer->lock);
      do
        result = mach_msg (&unsent->header, MACH_SEND_MSG, unsent->header.msgh_size, 0,
                           MACH_PORT_NULL, 0, MACH_PORT_NULL);
      while (result == MACH_SEND_INTERRUPTED);
      pthread_mutex_lock (&interposer->lock);
      known = end_unsent (unsent, result);
      relay_pass_waiting (interposer, known);
      ports_look_later (&interposer->ports, known);
    }
  pthread_mutex_unlock (&interposer->lock);
}

void
send_unsent (struct interposer *interposer)
{
  struct unsent **link = &interposer->unsent, *unsent;

  while ((unsent = *link) != NULL)
    {
      mach_msg_return_t result;

      repeated_rights_restore (&unsent->header);
      result = send_if_room (&unsent->header);
      if (result == MACH_SEND_TIMED_OUT)
        link = &unsent->next;
      else
        {
          *link = unsent->next;
          relay_pass_soon (interposer, end_unsent (unsent, result));
        }
    }
}

void
send_to_own_port (mach_msg_header_t *header)
{
  mach_msg_return_t result = send_if_room (header);

  if (result == MACH_SEND_TIMED_OUT)
    {
      repeated_rights_restore (header);
      /* The kernel has given back the send right by which the message was to go.  */
      mach_port_deallocate (mach_task_self (), header->msgh_remote_port);
      header->msgh_bits
          = (header->msgh_bits & ~MACH_MSGH_BITS_REMOTE_MASK) | MACH_MSG_TYPE_MAKE_SEND_ONCE;
      send_at_once (header);
    }
  else
    end_send (header, result);
}

static void
send_to_task (struct interposer *interposer, struct known_port *known, const struct holder *from,
              mach_msg_header_t *header)
{
  mach_msg_return_t result = send_if_room (header);

  if (result == MACH_SEND_TIMED_OUT)
    {
      struct unsent *unsent = memory_or_wait (sizeof *unsent + header->msgh_size);

      known->busy = true;
      known->busy_for = from;
      unsent->known = known;
      memcpy (&unsent->header, header, header->msgh_size);
      unsent->next = interposer->unsent;
      interposer->unsent = unsent;
      call_sender (interposer);
    }
  else
    end_send (header, result);
}

/* --- to the kernel -------------------------------------------------------------------------- */

/* Returns whether the kernel only looks into its tables for a request ID.  */
static bool
is_quick (int32_t id)
{
  return (id >= ID_PORT_FIRST && id <= ID_PORT_LAST) || id == ID_PORT_KERNEL_OBJECT;
}

static bool
uses_names (int32_t id)
{
  return is_quick (id) || id == ID_THREAD_TERMINATE_RELEASE;
}

enum memory { MEMORY_STAYS, MEMORY_GOES, MEMORY_IS_FREED };

/* Sets whether sending HEADER gives its out-of-line memory away, or frees that memory if it
   stayed.  */
static void
set_memory (mach_msg_header_t *header, enum memory memory)
{
  uint8_t *body = (uint8_t *)header + WIRE_HEADER_BYTES;
  struct wire_walk walk;
  struct wire_item item;

  if (!(header->msgh_bits & MACH_MSGH_BITS_COMPLEX))
    return;
  wire_walk (&walk, body, header->msgh_size - WIRE_HEADER_BYTES);
  while (wire_next (&walk, &item))
    {
      if (item.is_inline || item.ports || item.bytes == 0)
        continue;
      if (memory == MEMORY_IS_FREED)
        vm_deallocate (mach_task_self (), wire_get_address (body, &item), item.bytes);
      else
        wire_set_item (body, &item, item.name, memory == MEMORY_GOES);
    }
}

/* Sends HEADER and frees its out-of-line memory.  If memory is given away, the kernel takes the
   pages themselves, and its RAM disk stops when it has to write such pages.  So the memory stays
   ours during the send.  False: the caller still has HEADER.  The kernel's own ports can refuse any
   memory, so nobody knows which rights are left of a half-sent message.  */
static bool
send_and_free_memory (mach_msg_header_t *header)
{
  mach_msg_return_t result;

  set_memory (header, MEMORY_STAYS);
  do
    result = mach_msg (header, MACH_SEND_MSG | MACH_SEND_INTERRUPT, header->msgh_size, 0,
                       MACH_PORT_NULL, 0, MACH_PORT_NULL);
  while (result == MACH_SEND_INTERRUPTED);
  bool gone = result == MACH_MSG_SUCCESS || unsent_is_half_gone (result);
  set_memory (header, gone ? MEMORY_IS_FREED : MEMORY_GOES);
  return gone;
}

/* Notes that CALL begins.  A caller that waits for the answer keeps its requests in order itself.
   So only a message that wants no answer makes KNOWN busy.  */
static void
begin_call (struct interposer *interposer, struct kernel_call *call, struct known_port *known,
            const struct translation *translation)
{
  known->busy = translation->reply == NULL;
  if (translation->reply == NULL)
    return;
  relay_hand_over (interposer, known);
  if (!is_quick (translation->header->msgh_id))
    call->thread = threads_get_self ();
  translation->reply->call = call;
}

/* Notes that CALL has ended.  REPLY was the proxy for the answer, which may be gone or have another
   use.  */
static void
end_call (struct interposer *interposer, const struct kernel_call *call, mach_port_t reply)
{
  struct proxy *proxy = ports_proxy_at (&interposer->ports, reply);

  if (proxy != NULL && proxy->call == call)
    proxy->call = NULL;
  if (call->reply_dead)
    mach_port_deallocate (mach_task_self (), reply);
  if (call->thread != MACH_PORT_NULL)
    threads_put_self (call->thread);
}

static void
send_to_kernel (struct interposer *interposer, struct known_port *known,
                struct translation *translation)
{
  mach_msg_header_t *header = translation->header;
  mach_port_t reply = translation->reply != NULL ? translation->reply->port : MACH_PORT_NULL;
  int32_t id = header->msgh_id;
  struct kernel_call call = { .thread = MACH_PORT_NULL };
  bool gone;

  begin_call (interposer, &call, known, translation);
  /* Other threads send too.  They must not hide from the watch that the leader is stuck.  */
  if (threads_is_leader (interposer))
    {
      interposer->in_kernel = true;
      interposer->since = interposer->ports.tick;
    }
  interposer->naming += uses_names (id);
  pthread_mutex_unlock (&interposer->lock);
  gone = send_and_free_memory (header);
  pthread_mutex_lock (&interposer->lock);
  interposer->naming -= uses_names (id);
  while (call.aborting)
    relay_give_way (interposer);
  if (threads_is_leader (interposer))
    interposer->in_kernel = false;
  if (reply != MACH_PORT_NULL)
    end_call (interposer, &call, reply);
  if (call.reply_dead)
    forget_reply_port (header);
  if (!gone)
    send_nowhere (header);
  if (reply == MACH_PORT_NULL)
    {
      known->busy = false;
      relay_pass_waiting (interposer, known);
    }
}

static bool
has_send_once_reply (const mach_msg_header_t *header)
{
  mach_msg_type_name_t reply = MACH_MSGH_BITS_LOCAL (header->msgh_bits);

  return MACH_PORT_VALID (header->msgh_local_port)
         && (reply == MACH_MSG_TYPE_MAKE_SEND_ONCE || reply == MACH_MSG_TYPE_MOVE_SEND_ONCE);
}

/* Answers the request HEADER in place of the kernel, and destroys it.  */
static void
refuse_call (mach_msg_header_t *header)
{
  mig_reply_header_t reply
      = reply_with_code (header->msgh_id, header->msgh_local_port,
                         MACH_MSGH_BITS_LOCAL (header->msgh_bits), KERN_RESOURCE_SHORTAGE);

  send_at_once (&reply.Head);
  forget_reply_port (header);
  send_nowhere (header);
}

/* Returns whether the calling thread may stay in the kernel for a call of FROM.  A leader that is
   to wait hands over to the next one first.  */
static bool
spare_thread (struct interposer *interposer, const struct holder *from, enum call_kind kind)
{
  if (from->calls[kind] + interposer->calls[kind] >= KERNEL_CALLS_MAX)
    return false;
  if (kind == CALL_OTHER)
    return true;
  if (threads_is_leader (interposer))
    threads_next_leader (interposer);
  return !threads_is_leader (interposer);
}

/* Makes a kernel call within the sender's quota.  A sender need not await replies, so it could
   otherwise take all threads.  */
static void
send_counted (struct interposer *interposer, struct known_port *known,
              struct translation *translation)
{
  enum call_kind kind = translation->header->msgh_id == ID_GSYNC_WAIT ? CALL_WAIT : CALL_OTHER;
  struct holder *from = translation->from;

  if (!spare_thread (interposer, from, kind))
    {
      refuse_call (translation->header);
      return;
    }
  holder_use (from);
  from->calls[kind]++;
  interposer->calls[kind]++;
  send_to_kernel (interposer, known, translation);
  interposer->calls[kind]--;
  from->calls[kind]--;
  holder_unuse (&interposer->ports, from);
}

void
send_request (struct interposer *interposer, struct known_port *known,
              struct translation *translation)
{
  mach_msg_header_t *header = translation->header;

  if (known->refilling)
    send_to_own_port (header);
  else if (ports_kind (known) != PORT_OF_KERNEL)
    send_to_task (interposer, known, translation->from, header);
  else if (has_send_once_reply (header))
    send_counted (interposer, known, translation);
  else if (header->msgh_id != ID_GSYNC_WAIT)
    send_to_kernel (interposer, known, translation);
  else /* such a wait would hold up all later calls to the port, and nothing could end it */
    send_nowhere (header);
}
