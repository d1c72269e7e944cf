/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "interpose/threads.h"

#include "interpose/send_message.h"
#include "mach/sendable.h"

#include <stdlib.h>
#include <time.h>

#define LEADER_STACK_BYTES (128 * 1024)

struct leader
{
  struct interposer *interposer;
  struct leader *next; /* the next idle one */
  struct receiver receiver;
  mach_port_t thread;
  pthread_cond_t call;
};

static __thread struct leader *own; /* NULL: the calling thread never leads */

mach_port_t
threads_get_self (void)
{
  return own != NULL ? own->thread : mach_thread_self ();
}

void
threads_put_self (mach_port_t thread)
{
  if (own == NULL)
    mach_port_deallocate (mach_task_self (), thread);
}

bool
threads_is_leader (const struct interposer *interposer)
{
  return own != NULL && interposer->leader == own;
}

/* Receives until another thread is the leader.  */
static void
lead (struct interposer *interposer, struct leader *leader)
{
  while (interposer->leader == leader)
    {
      mach_msg_option_t option;
      mach_msg_return_t result;

      /* A right of ours would delay no-senders beyond a task's next message.  */
      ports_drop_extras (&interposer->ports);
      ports_clean (&interposer->ports);
      /* With too many spare ports, the leader does not wait: an empty set lets it destroy one.  */
      option = interposer->ports.spares > SPARE_PROXIES_MAX ? MACH_RCV_TIMEOUT : 0;
      pthread_mutex_unlock (&interposer->lock);
      result = receiver_next (&leader->receiver, interposer->ports.set, option, 0);
      if (result == MACH_MSG_SUCCESS)
        sendable_make (leader->receiver.buffer);
      pthread_mutex_lock (&interposer->lock);
      if (result == MACH_MSG_SUCCESS)
        relay_message (interposer, leader->receiver.buffer);
      else
        ports_destroy_spare (&interposer->ports);
    }
}

static void *
leader_main (void *argument)
{
  struct leader *leader = argument;
  struct interposer *interposer = leader->interposer;

  own = leader;
  leader->thread = mach_thread_self ();
  pthread_mutex_lock (&interposer->lock);
  for (;;)
    {
      lead (interposer, leader);
      if (interposer->idle_count >= IDLE_LEADERS_MAX)
        break;
      leader->next = interposer->idle;
      interposer->idle = leader;
      interposer->idle_count++;
      while (interposer->leader != leader)
        pthread_cond_wait (&leader->call, &interposer->lock);
    }
  pthread_mutex_unlock (&interposer->lock);
  mach_port_deallocate (mach_task_self (), leader->thread);
  receiver_free (&leader->receiver);
  pthread_cond_destroy (&leader->call);
  free (leader);
  return NULL;
}

static struct leader *
new_leader (struct interposer *interposer)
{
  struct leader *leader = memory_or_wait (sizeof *leader);
  pthread_attr_t attributes;
  pthread_t thread;

  leader->interposer = interposer;
  pthread_cond_init (&leader->call, NULL);
  pthread_attr_init (&attributes);
  pthread_attr_setdetachstate (&attributes, PTHREAD_CREATE_DETACHED);
  pthread_attr_setstacksize (&attributes, LEADER_STACK_BYTES);
  if (receiver_init (&leader->receiver, mach_msg_destroy)
      && pthread_create (&thread, &attributes, leader_main, leader) == 0)
    return leader;
  receiver_free (&leader->receiver);
  free (leader);
  return NULL;
}

void
threads_next_leader (struct interposer *interposer)
{
  struct leader *leader = interposer->idle;

  if (leader != NULL)
    {
      interposer->idle = leader->next;
      interposer->idle_count--;
      interposer->leader = leader;
      pthread_cond_signal (&leader->call);
    }
  else if ((leader = new_leader (interposer)) != NULL)
    interposer->leader = leader; /* the new leader waits for the lock */
  if (leader != NULL)
    interposer->in_kernel = false;
}

/* Calls ports_clean in time.  Only the leader may destroy ports, and it may be waiting for a
   message when another thread has listed a port for ports_clean.  */
static void
wake_leader (struct interposer *interposer)
{
  mach_msg_header_t nothing = {
    .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_MAKE_SEND_ONCE, 0),
    .msgh_size = sizeof nothing,
    .msgh_remote_port = interposer->ports.notices,
  };

  mach_msg (&nothing, MACH_SEND_MSG | MACH_SEND_TIMEOUT, sizeof nothing, 0, MACH_PORT_NULL, 0,
            MACH_PORT_NULL);
}

static void *
watch (void *argument)
{
  struct timespec tick = { 0, TICK_MS * 1000000 };
  struct interposer *interposer = argument;
  struct ports *ports = &interposer->ports;

  for (;;)
    {
      nanosleep (&tick, NULL);
      pthread_mutex_lock (&interposer->lock);
      ports->tick++;
      ports_drop_extras (ports);
      send_once_watch_young (ports);
      send_unsent (interposer);
      if (ports->tick % ADOPTED_ASK_TICKS == 0)
        adopted_ask_lingering (ports);
      if (interposer->in_kernel && ports->tick - interposer->since >= STUCK_TICKS)
        threads_next_leader (interposer);
      if (ports->listed != NULL)
        wake_leader (interposer);
      pthread_mutex_unlock (&interposer->lock);
    }
  return NULL;
}

bool
threads_start_watch (struct interposer *interposer)
{
  pthread_t thread;

  return pthread_create (&thread, NULL, watch, interposer) == 0;
}
