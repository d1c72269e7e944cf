/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "forward.h"

#include "core/wire/wire.h"
#include "mach/drop_port.h"
#include "mach/kernel_object.h"
#include "mach/map.h"
#include "mach/receive.h"
#include "mach/refuse.h"
#include "mach/sendable.h"
#include "mach/unsent.h"
#include "mach/wait_for_room.h"
#include "netmsg/limits.h"

#include <mach/notify.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

struct forward
{
  mach_port_t port, to;
  bool sending;    /* a message waits for room, and nothing else is received */
  bool over;       /* the forward has ended, except for that message */
  uint64_t rights; /* in the latest message */
};

struct forwards
{
  pthread_mutex_t lock;
  struct map by_port, by_to;
  mach_port_t set;     /* port set: all forwarded ports, and `notices` */
  mach_port_t notices; /* receives dead-name notifications for the rights that messages go to */
  struct workers *senders;
  uint64_t waiting_rights; /* in the messages that wait for room */
  struct receiver receiver;
};

/* A hostile server can make several forwards lead to one right.  Only the first is in `by_to`.  */
static void
remove_forward (struct forwards *forwards, const struct forward *forward)
{
  map_remove (&forwards->by_port, forward->port);
  if (map_get (&forwards->by_to, forward->to) == forward)
    map_remove (&forwards->by_to, forward->to);
}

/* Ends the forward.  The caller holds the lock.  */
static void
end (struct forwards *forwards, struct forward *forward)
{
  if (!forward->over)
    {
      remove_forward (forwards, forward);
      mach_port_mod_refs (mach_task_self (), forward->port, MACH_PORT_RIGHT_RECEIVE, -1);
    }
  forward->over = true;
  if (forward->sending)
    return;
  mach_port_deallocate (mach_task_self (), forward->to);
  free (forward);
}

static void
message_went (void *ctx, void *port)
{
  struct forwards *forwards = ctx;
  struct forward *forward = port;

  pthread_mutex_lock (&forwards->lock);
  forward->sending = false;
  forwards->waiting_rights -= forward->rights;
  if (forward->over)
    end (forwards, forward);
  else
    mach_port_move_member (mach_task_self (), forward->port, forwards->set);
  pthread_mutex_unlock (&forwards->lock);
}

/* FORWARD's port is not received from until HEADER has gone.  If the message cannot wait, it is
   destroyed, which tells its sender.  */
static void
send_later (struct forwards *forwards, struct forward *forward, mach_msg_header_t *header)
{
  if (forwards->waiting_rights + forward->rights > FORWARDED_RIGHTS_MAX
      || !wait_for_room (forwards->senders, header, message_went, forwards, forward))
    {
      unsent_destroy (header, MACH_SEND_TIMED_OUT);
      return;
    }
  forward->sending = true;
  forwards->waiting_rights += forward->rights;
  mach_port_move_member (mach_task_self (), forward->port, MACH_PORT_NULL);
}

void
forward_memory (mach_msg_header_t *header)
{
  struct wire_walk walk;
  struct wire_item item;
  uint8_t *body = (uint8_t *)header + WIRE_HEADER_BYTES;

  if (!(header->msgh_bits & MACH_MSGH_BITS_COMPLEX))
    return;
  wire_walk (&walk, body, header->msgh_size - WIRE_HEADER_BYTES);
  while (wire_next (&walk, &item))
    if (!item.is_inline)
      wire_set_item (body, &item, item.name, item.bytes > 0);
}

/* Sends the message on.  The reply right and the rights in the body move under their names.  */
static void
pass_on (struct forwards *forwards, struct forward *forward, mach_msg_header_t *header)
{
  mach_msg_return_t result;

  forward->rights = refuse_count_rights (header)
                    + (MACH_MSGH_BITS_REMOTE (header->msgh_bits) == MACH_MSG_TYPE_PORT_SEND);
  if (forward->rights > FORWARDED_RIGHTS_MAX)
    {
      refuse_message (header);
      return;
    }
  forward_memory (header);
  header->msgh_bits
      = (header->msgh_bits & MACH_MSGH_BITS_COMPLEX)
        | MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSGH_BITS_REMOTE (header->msgh_bits));
  header->msgh_local_port = header->msgh_remote_port;
  header->msgh_remote_port = forward->to;
  result = mach_msg (header, MACH_SEND_MSG | MACH_SEND_TIMEOUT, header->msgh_size, 0,
                     MACH_PORT_NULL, 0, MACH_PORT_NULL);
  if (result == MACH_SEND_TIMED_OUT)
    send_later (forwards, forward, header);
  else if (result != MACH_MSG_SUCCESS)
    unsent_destroy (header, result);
  if (result == MACH_SEND_INVALID_DEST)
    end (forwards, forward); /* see watch */
}

/* Handles a received message.  The caller holds the lock.  */
static void
came (struct forwards *forwards, mach_msg_header_t *header)
{
  struct forward *forward = map_get (&forwards->by_port, header->msgh_local_port);
  mach_port_t dead;

  if (header->msgh_local_port == forwards->notices && header->msgh_id == MACH_NOTIFY_DEAD_NAME
      && header->msgh_size >= sizeof (mach_dead_name_notification_t))
    {
      dead = ((mach_dead_name_notification_t *)header)->not_port;
      forward = map_get (&forwards->by_to, dead);
      if (forward != NULL)
        end (forwards, forward);
      /* The notification brought a reference of its own.  */
      mach_port_deallocate (mach_task_self (), dead);
    }
  else if (forward == NULL)
    refuse_message (header);
  else if (MACH_MSGH_BITS_LOCAL (header->msgh_bits) == MACH_MSG_TYPE_PORT_SEND_ONCE)
    end (forwards, forward); /* only the kernel has such a right, for the no-senders notification */
  else
    pass_on (forwards, forward, header);
}

static void *
receive (void *argument)
{
  struct forwards *forwards = argument;

  while (receiver_next (&forwards->receiver, forwards->set, 0, MACH_MSG_TIMEOUT_NONE)
         == MACH_MSG_SUCCESS)
    {
      sendable_make (forwards->receiver.buffer);
      pthread_mutex_lock (&forwards->lock);
      came (forwards, forwards->receiver.buffer);
      pthread_mutex_unlock (&forwards->lock);
    }
  return NULL;
}

struct forwards *
forwards_create (void)
{
  struct forwards *forwards = calloc (1, sizeof *forwards);
  mach_port_t self = mach_task_self ();
  pthread_t thread;

  if (forwards == NULL)
    return NULL;
  pthread_mutex_init (&forwards->lock, NULL);
  if ((forwards->senders = workers_create (FORWARD_SENDERS_MAX)) == NULL
      || !receiver_init (&forwards->receiver, refuse_message)
      || mach_port_allocate (self, MACH_PORT_RIGHT_PORT_SET, &forwards->set) != KERN_SUCCESS
      || mach_port_allocate (self, MACH_PORT_RIGHT_RECEIVE, &forwards->notices) != KERN_SUCCESS
      || mach_port_move_member (self, forwards->notices, forwards->set) != KERN_SUCCESS
      || pthread_create (&thread, NULL, receive, forwards) != 0)
    return NULL; /* nothing is freed, because the program ends */
  pthread_detach (thread);
  return forwards;
}

/* Requests a notification of the death of TO.  A name has only one such request, and a hostile
   server can choose a name that the bridge or a cache watches.  Their request stays then.  */
static bool
watch (struct forwards *forwards, mach_port_t to)
{
  mach_port_t self = mach_task_self (), other;

  if (mach_port_request_notification (self, to, MACH_NOTIFY_DEAD_NAME, 1, forwards->notices,
                                      MACH_MSG_TYPE_MAKE_SEND_ONCE, &other)
      != KERN_SUCCESS)
    return false;
  if (MACH_PORT_VALID (other)
      && mach_port_request_notification (self, to, MACH_NOTIFY_DEAD_NAME, 1, other,
                                         MACH_MSG_TYPE_MOVE_SEND_ONCE, &other)
             == KERN_SUCCESS)
    drop_port (other);
  return true;
}

/* Adds the forward to the tables, and requests its notifications.  The caller holds the lock.  */
static bool
enter (struct forwards *forwards, struct forward *forward)
{
  mach_port_t self = mach_task_self (), previous;

  /* in this order, since each request may bring a notification at once */
  if (map_put (&forwards->by_port, forward->port, forward)
      && (map_get (&forwards->by_to, forward->to) != NULL
          || map_put (&forwards->by_to, forward->to, forward))
      && watch (forwards, forward->to)
      && mach_port_move_member (self, forward->port, forwards->set) == KERN_SUCCESS
      && mach_port_request_notification (self, forward->port, MACH_NOTIFY_NO_SENDERS, 1,
                                         forward->port, MACH_MSG_TYPE_MAKE_SEND_ONCE, &previous)
             == KERN_SUCCESS)
    return true;
  remove_forward (forwards, forward);
  return false;
}

bool
forwards_add (struct forwards *forwards, mach_port_t port, mach_port_t to)
{
  struct forward *forward = malloc (sizeof *forward);
  bool good = false;

  /* The bridge checks the messages to the kernel's ports, and would not see these.  */
  if (forward != NULL && kernel_object_may_be_a_tasks (kernel_object_kind (to)))
    {
      *forward = (struct forward){ .port = port, .to = to };
      pthread_mutex_lock (&forwards->lock);
      good = enter (forwards, forward);
      pthread_mutex_unlock (&forwards->lock);
    }
  if (good)
    return true;
  free (forward);
  mach_port_mod_refs (mach_task_self (), port, MACH_PORT_RIGHT_RECEIVE, -1);
  mach_port_deallocate (mach_task_self (), to);
  return false;
}
