/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Interposes a task that runs.  Each of its rights is replaced by another one with the same name
   and as many user references.

   Names outside the task do not change either.  For a port of the task's, we keep the receive right
   to which others send, and the task gets another one.  interpose_detach_all gives the first one
   back.  */
#include "interpose/circles.h"
#include "interpose/claim_task.h"
#include "interpose/exchange_name.h"
#include "interpose/move_receive.h"
#include "interpose/notification_requests.h"
#include "interpose/refill_port.h"
#include "interpose/stop_task.h"
#include "interpose/tasks.h"
#include "mach/kernel_object.h"

#include <mach/notify.h>
#include <mach/task_special_ports.h>
#include <time.h>

struct attaching
{
  struct interposer *interposer;
  struct holder *holder;
  mach_port_t task;
};

/* --- rights ------------------------------------------------------------------------- */

/* Returns whether NAME is a port to which no send or send-once right leads.  Such a port stays as
   it is.  When the task sends a right to it, we see it as a new port.  */
static bool
is_not_handed_out (mach_port_t task, mach_port_t name)
{
  mach_port_status_t status;

  return mach_port_get_receive_status (task, name, &status) == KERN_SUCCESS && !status.mps_srights
         && status.mps_sorights == 0;
}

static void
stand_between (struct attaching *attaching, mach_port_t *request)
{
  replace_request (attaching->interposer, attaching->holder, request);
}

/* Replaces the notification requests of such a port.  */
static void
replace_requests (struct attaching *attaching, mach_port_t name)
{
  static const mach_msg_id_t kinds[]
      = { MACH_NOTIFY_DEAD_NAME, MACH_NOTIFY_PORT_DESTROYED, MACH_NOTIFY_NO_SENDERS };
  mach_port_status_t status;
  mach_port_t notify;

  if (mach_port_get_receive_status (attaching->task, name, &status) != KERN_SUCCESS)
    return;
  for (unsigned i = 0; i < sizeof kinds / sizeof *kinds; i++)
    {
      notify = request_take (attaching->task, name, kinds[i]);
      stand_between (attaching, &notify);
      request_put (attaching->task, name, kinds[i],
                   kinds[i] == MACH_NOTIFY_NO_SENDERS ? request_sync (&status) : 0, notify);
    }
}

static void
attach_receive (void *ctx, mach_port_t name, mach_port_type_t type)
{
  struct attaching *attaching = ctx;
  struct interposer *interposer = attaching->interposer;
  struct ports *ports = &interposer->ports;
  struct change_of_home change = { ports, ports->outside, attaching->holder };
  mach_port_t old, port = MACH_PORT_NULL;
  struct known_port *known;
  struct name_state state;
  bool is_circle;

  if (!(type & MACH_PORT_TYPE_RECEIVE))
    return;
  if (is_not_handed_out (attaching->task, name))
    {
      replace_requests (attaching, name);
      return;
    }
  if ((old = exchange_take_receive (attaching->task, name, type, &state)) == MACH_PORT_NULL)
    return;
  is_circle = circle_drop_request (ports, &state.port_destroyed, old);
  stand_between (attaching, &state.port_destroyed);
  stand_between (attaching, &state.dead_name);
  replace_no_senders (interposer, attaching->holder, old, &state.no_senders);
  queue_init (&change.waiting);
  known = ports_change_home (ports, old, ports->outside, attaching->holder, &port,
                             drain_change_home, &change);
  known->home_name = name;
  known->hidden = interposer->watcher.writes_to (interposer->watcher.ctx, old);
  /* Messages that the task has sent to itself must stay before later ones.  */
  queue_put_before (&known->waiting, &change.waiting);
  refill_port (interposer, known, false);
  if (state.no_senders != MACH_PORT_NULL && !state.status.mps_srights)
    ports_drop_send_right (ports, known);
  if (is_circle)
    state.port_destroyed = circle_new_request (port);
  exchange_give_receive (attaching->task, name, port, &state);
  exchange_give_requests (attaching->task, name, &state);
}

static void
attach_send (struct attaching *attaching, mach_port_t name)
{
  struct ports *ports = &attaching->interposer->ports;
  struct name_state state;
  mach_port_t port = exchange_take_send (attaching->task, name, &state);
  struct known_port *known;
  struct proxy *proxy;

  if (port == MACH_PORT_NULL)
    return;
  stand_between (attaching, &state.dead_name);
  known = ports_identify (ports, port, ports->outside);
  /* If the task is the home, the receive right is in a message to it.  */
  if (known->bare || known->home == attaching->holder)
    {
      exchange_give_send (attaching->task, name, known->port, MACH_MSG_TYPE_COPY_SEND, &state);
      return;
    }
  proxy = ports_proxy (ports, known, attaching->holder);
  if (exchange_give_send (attaching->task, name, proxy->port, MACH_MSG_TYPE_MAKE_SEND, &state)
      == KERN_SUCCESS)
    proxy->makes++;
  else
    proxy_make_send (ports, proxy); /* the proxy ends with this right */
}

static void
attach_send_once (struct attaching *attaching, mach_port_t name)
{
  struct ports *ports = &attaching->interposer->ports;
  struct name_state state;
  mach_port_t port = exchange_take_send_once (attaching->task, name, &state);
  struct proxy *proxy;

  if (!MACH_PORT_VALID (port))
    return;
  stand_between (attaching, &state.dead_name);
  proxy = ports_send_once_proxy (ports, port, attaching->holder, ports->outside);
  if (exchange_give_send_once (attaching->task, name, proxy->port, MACH_MSG_TYPE_MAKE_SEND_ONCE,
                               &state))
    return;
  send_once_used (ports, proxy);
  mach_port_deallocate (mach_task_self (), port);
}

static void
attach_other (void *ctx, mach_port_t name, mach_port_type_t type)
{
  if (type & MACH_PORT_TYPE_RECEIVE)
    return;
  if (type & MACH_PORT_TYPE_SEND)
    attach_send (ctx, name);
  else if (type & MACH_PORT_TYPE_SEND_ONCE)
    attach_send_once (ctx, name);
}

/* --- the task ----------------------------------------------------------------------- */

static bool
is_interposed (mach_port_t task)
{
  mach_port_t self = MACH_PORT_NULL;

  if (task_get_special_port (task, TASK_KERNEL_PORT, &self) != KERN_SUCCESS)
    return false;
  mach_port_deallocate (mach_task_self (), self);
  return self != task;
}

/* Returns whether TASK lives, and is no port of this kernel.  */
static bool
is_elsewhere (mach_port_t task)
{
  mach_port_type_t type;

  return kernel_object_kind (task) == KERNEL_OBJECT_NONE
         && mach_port_type (mach_task_self (), task, &type) == KERN_SUCCESS
         && type & MACH_PORT_TYPE_SEND;
}

/* Only the kernel's own task has the idle thread.  A GNU/Hurd lists that task as a process.  It
   must not be stopped, or the machine would stop.  */
static bool
is_idle_thread (const thread_basic_info_data_t *info)
{
  return info->flags & TH_FLAGS_IDLE;
}

static enum interpose_result
stop_and_claim (mach_port_t task, vm_address_t *claim)
{
  for (unsigned waited_ms = 0; waited_ms < CLAIM_PATIENCE_MS; waited_ms += CLAIM_LOOK_MS)
    {
      if (!stop_task (task))
        return INTERPOSE_CANNOT_STOP;
      if ((*claim = claim_task (task)) != 0)
        return INTERPOSE_OK;
      task_resume (task);
      nanosleep (&(struct timespec){ 0, CLAIM_LOOK_MS * 1000000 }, NULL);
    }
  return INTERPOSE_CLAIMED;
}

static void
go_on (mach_port_t task, vm_address_t claim)
{
  unclaim_task (task, claim);
  task_resume (task);
}

static void
exchange_rights (struct interposer *interposer, mach_port_t task, int32_t pid)
{
  struct attaching attaching = { interposer, NULL, task };

  attaching.holder = tasks_track (interposer, task, pid);
  interposer->watcher.task_attached (interposer->watcher.ctx, attaching.holder->number);
  exchange_each (task, attach_receive, &attaching);
  exchange_each (task, attach_other, &attaching);
}

enum interpose_result
interpose_attach (struct interposer *interposer, mach_port_t task, int32_t pid)
{
  enum interpose_result result;
  vm_address_t claim;

  /* The requests that a server has made would belong to the other interposer, and end with it.  */
  if (ports_we_are_interposed ())
    return INTERPOSE_WE_ARE_INTERPOSED;
  if (is_elsewhere (task))
    return INTERPOSE_ELSEWHERE;
  if (task_has_thread (task, is_idle_thread))
    return INTERPOSE_IS_KERNEL;
  if ((result = stop_and_claim (task, &claim)) != INTERPOSE_OK)
    return result;
  if (is_interposed (task))
    result = INTERPOSE_ALREADY;
  else if (!stop_waits (task))
    result = INTERPOSE_CANNOT_STOP;
  if (result != INTERPOSE_OK)
    {
      go_on (task, claim);
      return result;
    }
  pthread_mutex_lock (&interposer->lock);
  exchange_rights (interposer, task, pid);
  go_on (task, claim); /* without the lock, TASK's name may soon mean another right */
  pthread_mutex_unlock (&interposer->lock);
  return INTERPOSE_OK;
}
