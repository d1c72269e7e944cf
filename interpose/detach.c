/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gives tasks their own rights back: the reverse of attach.c.  */
#include "interpose/claim_task.h"
#include "interpose/detaching.h"
#include "interpose/recall_once.h"
#include "interpose/refill_port.h"
#include "interpose/stop_task.h"
#include "interpose/tasks.h"

#include <mach/task_special_ports.h>
#include <mach/thread_special_ports.h>
#include <stdlib.h>
#include <time.h>

/* While a task's names are exchanged, no call that uses them may run in the kernel.  */
typedef bool each_kernel_port (struct interposer *interposer, struct known_port *known);

/* Calls VISIT for the kernel ports of HOLDER's task and of its threads, until VISIT returns true.
   Returns whether it did.  */
static bool
any_kernel_port (struct interposer *interposer, const struct holder *holder,
                 each_kernel_port *visit)
{
  const struct map *known = &interposer->ports.known;

  for (size_t i = 0; i < known->slots; i++)
    {
      struct known_port *port = known->keys[i] != 0 ? known->values[i] : NULL;

      if (port != NULL && (port->task_of == holder || port->thread_of == holder)
          && visit (interposer, port))
        return true;
    }
  return false;
}

static void
pause_senders (struct interposer *interposer, struct known_port *known, bool pause)
{
  for (struct proxy *proxy = known->proxies; proxy != NULL; proxy = proxy->next)
    proxy_pause (&interposer->ports, proxy, pause);
}

static bool
has_messages (const struct proxy *proxy)
{
  mach_port_status_t status;

  return mach_port_get_receive_status (mach_task_self (), proxy->port, &status) == KERN_SUCCESS
         && status.mps_msgcount > 0;
}

/* --- taking ------------------------------------------------------------------------------ */

static struct taken *
new_taken (struct detaching *detaching)
{
  if (detaching->count == detaching->room)
    {
      size_t room = detaching->room * 2 + 64;
      struct taken *larger;

      while ((larger = realloc (detaching->taken, room * sizeof *larger)) == NULL)
        nanosleep (&(struct timespec){ 0, RESOURCES_NS }, NULL);
      detaching->taken = larger;
      detaching->room = room;
    }
  return &detaching->taken[detaching->count++];
}

static void
take (void *ctx, mach_port_t name, mach_port_type_t type)
{
  struct detaching *detaching = ctx;
  struct taken taken = { name, type };

  if (type & MACH_PORT_TYPE_RECEIVE)
    taken.port = exchange_take_receive (detaching->task, name, type, &taken.state);
  else if (type & MACH_PORT_TYPE_SEND)
    taken.port = exchange_take_send (detaching->task, name, &taken.state);
  else if (type & MACH_PORT_TYPE_SEND_ONCE)
    taken.port = exchange_take_send_once (detaching->task, name, &taken.state);
  if (MACH_PORT_VALID (taken.port))
    *new_taken (detaching) = taken;
}

/* Receives the messages in a port that only the task knows.  The lock is held since the task began
   to leave, so these messages have the task's names.  Later ones will have the outside's names.  */
static void
take_private (struct detaching *detaching, struct taken *taken)
{
  struct ports *ports = &detaching->interposer->ports;
  struct known_port *known = ports_known_at (ports, taken->port);

  if (!(taken->type & MACH_PORT_TYPE_RECEIVE))
    return;
  taken->change = memory_or_wait (sizeof *taken->change);
  *taken->change = (struct change_of_home){ ports, detaching->holder, ports->outside };
  queue_init (&taken->change->waiting);
  if (known != NULL && !known->home->outside)
    {
      taken->known = known;
      known->pins++; /* take_shared may release the lock before this port has its turn */
    }
  else
    drain_port (ports, &taken->change->waiting, detaching->holder, taken->port, true, 0);
}

/* Receives the messages in a port that others know too.  Later ones wait in our queue.  */
static void
take_shared (struct detaching *detaching, struct taken *taken)
{
  if (taken->known == NULL)
    return;
  taken->known->held = true;
  drain_home_port (detaching->interposer, taken->known, detaching->holder, taken->port,
                   &taken->change->waiting);
}

/* New messages for a port that others know came through us.  Those for a private port came from the
   outside, or have its names: the port has just become known to others.  */
bool
detaching_fetch (struct detaching *detaching, const struct taken *taken)
{
  struct ports *ports = &detaching->interposer->ports;

  return drain_port (ports, &taken->change->waiting,
                     taken->known != NULL ? detaching->holder : ports->outside, taken->port, true,
                     0);
}

static void
take_all (struct detaching *detaching)
{
  exchange_each (detaching->task, take, detaching);
  for (size_t i = 0; i < detaching->count; i++)
    take_private (detaching, &detaching->taken[i]);
  for (size_t i = 0; i < detaching->count; i++)
    take_shared (detaching, &detaching->taken[i]);
}

/* --- messages come home --------------------------------------------------------------------- */

/* Stops all messages to the task's ports.  Afterwards no thread is handling one.  */
static void
stop_senders (struct detaching *detaching)
{
  for (size_t i = 0; i < detaching->count; i++)
    if (detaching->taken[i].known != NULL)
      pause_senders (detaching->interposer, detaching->taken[i].known, true);
  recall_fence (detaching->interposer);
}

/* Gives the task the receive right that the outside knows.  */
static void
come_home (struct detaching *detaching, struct taken *taken)
{
  struct ports *ports = &detaching->interposer->ports;
  struct change_of_home *change = taken->change;
  mach_port_t port = MACH_PORT_NULL;
  struct proxy *proxy;

  if (taken->known == NULL)
    return;
  proxy = ports_proxy_of (taken->known, ports->outside);
  /* Later messages of the outside must come after its earlier ones.  */
  if (proxy != NULL)
    mach_port_set_qlimit (mach_task_self (), proxy->port, 0);
  taken->shared = proxy != NULL;
  ports_change_home (ports, taken->port, change->from, change->to, &port, drain_change_home,
                     change);
  /* The oldest messages are those in the task's own port.  Those in our queue come next, then those
     in the port that the outside knows.  */
  queue_put_before (&taken->known->waiting, &change->waiting);
  taken->port = port;
}

static void
put_back_messages (struct detaching *detaching, struct taken *taken)
{
  struct known_port *known = taken->known;

  if (taken->change == NULL)
    return;
  if (known == NULL)
    {
      detaching_fetch (detaching, taken);
      recall_from_late_ports (detaching, &taken->change->waiting);
      refill_private_port (detaching->interposer, &taken->change->waiting, taken->port);
    }
  else
    {
      recall_from_late_ports (detaching, &known->waiting);
      refill_port (detaching->interposer, known, taken->shared);
      known->pins--;
      ports_look_later (&detaching->interposer->ports, known);
    }
  free (taken->change);
}

/* --- giving back ------------------------------------------------------------------------------ */

/* Gives the task the proxy by which HOLDER sends to KNOWN.  Returns as exchange_give_send does.  */
static kern_return_t
give_proxy (struct detaching *detaching, const struct taken *taken, struct known_port *known,
            struct holder *holder)
{
  struct ports *ports = &detaching->interposer->ports;
  struct proxy *proxy = ports_proxy (ports, known, holder);
  kern_return_t error = exchange_give_send (detaching->task, taken->name, proxy->port,
                                            MACH_MSG_TYPE_MAKE_SEND, &taken->state);

  if (error)
    proxy_make_send (ports, proxy); /* the proxy may end with this right */
  else
    proxy->makes++;
  return error;
}

/* An untraced task can have inserted a right beside the proxy for the same port.  The kernel allows
   one name for a port, so the second name gets a proxy again.  */
static void
give_send (struct detaching *detaching, const struct taken *taken)
{
  struct ports *ports = &detaching->interposer->ports;
  struct known_port *known = ports_identify (ports, taken->port, ports->outside);
  kern_return_t error = known->home->outside
                            ? exchange_give_send (detaching->task, taken->name, known->port,
                                                  MACH_MSG_TYPE_COPY_SEND, &taken->state)
                            : give_proxy (detaching, taken, known, ports->outside);

  if (error == KERN_RIGHT_EXISTS)
    give_proxy (detaching, taken, known, detaching->holder);
}

static void
give_other (struct detaching *detaching, const struct taken *taken)
{
  if (taken->type & MACH_PORT_TYPE_SEND)
    give_send (detaching, taken);
  else
    exchange_give_send_once (detaching->task, taken->name, taken->port,
                             MACH_MSG_TYPE_MOVE_SEND_ONCE, &taken->state);
}

/* Gives the receive rights first, then the notification requests, because the kernel may answer a
   request at once, to any of these ports.  */
static void
give_all (struct detaching *detaching)
{
  struct taken *taken = detaching->taken, *end = taken + detaching->count;

  for (struct taken *t = taken; t < end; t++)
    if (t->type & MACH_PORT_TYPE_RECEIVE)
      exchange_give_receive (detaching->task, t->name, t->port, &t->state);
  for (struct taken *t = taken; t < end; t++)
    if (t->type & MACH_PORT_TYPE_RECEIVE)
      exchange_give_requests (detaching->task, t->name, &t->state);
  for (struct taken *t = taken; t < end; t++)
    if (!(t->type & MACH_PORT_TYPE_RECEIVE))
      give_other (detaching, t);
  free (taken);
}

static void
give_kernel_ports (mach_port_t task)
{
  mach_msg_type_number_t count = 0;
  thread_array_t threads;

  if (task_threads (task, &threads, &count) == KERN_SUCCESS)
    {
      for (mach_msg_type_number_t i = 0; i < count; i++)
        {
          thread_set_special_port (threads[i], THREAD_KERNEL_PORT, threads[i]);
          mach_port_deallocate (mach_task_self (), threads[i]);
        }
      vm_deallocate (mach_task_self (), (vm_address_t)threads, count * sizeof *threads);
    }
  task_set_special_port (task, TASK_KERNEL_PORT, task);
}

/* --- calls of the kernel ---------------------------------------------------------------------- */

static bool
hold (struct interposer *interposer, struct known_port *known)
{
  known->held = true;
  pause_senders (interposer, known, true);
  return false;
}

static bool
release (struct interposer *interposer, struct known_port *known)
{
  known->held = false;
  pause_senders (interposer, known, false);
  if (known->waiting.first != NULL) /* a dead port, too, is only freed without messages */
    relay_pass_soon (interposer, known);
  return false;
}

/* Returns whether the answer to a call about HOLDER's task has not passed us yet.  */
static bool
awaits_answer (const struct ports *ports, const struct holder *holder)
{
  const struct map *send_onces = &ports->send_onces;

  for (size_t i = 0; i < send_onces->slots; i++)
    if (send_onces->keys[i] != 0 && ((const struct proxy *)send_onces->values[i])->about == holder)
      return true;
  return false;
}

/* Keeps calls that use the task's names from the kernel while names are exchanged.  Calls that have
   begun end first, and their answers reach the task: these can carry its rights.  All other calls
   wait, even those that were received already.  */
static void
hold_calls (struct interposer *interposer, const struct holder *holder)
{
  any_kernel_port (interposer, holder, hold);
  while (interposer->naming > 0)
    relay_give_way (interposer);
  if (awaits_answer (&interposer->ports, holder))
    recall_fence (interposer);
}

static bool
has_calls (struct interposer *interposer, struct known_port *known)
{
  bool waits = known->waiting.first != NULL || known->fenced > 0;

  if (known->dead)
    return false;
  for (struct proxy *proxy = known->proxies; proxy != NULL && !waits; proxy = proxy->next)
    waits = has_messages (proxy);
  return waits;
}

/* Lets the held calls reach the kernel before the task is resumed.  Otherwise the next interposer
   would exchange the names that such a call uses.  Threads that wait in a call (gsync_wait) return
   from it, as those that waited before did.  */
static void
finish_calls (struct interposer *interposer, const struct holder *holder)
{
  bool busy;

  any_kernel_port (interposer, holder, release);
  do
    {
      recall_fence (interposer);
      busy = relay_end_waits (interposer, holder) || interposer->naming > 0
             || any_kernel_port (interposer, holder, has_calls);
      if (busy)
        relay_give_way (interposer);
    }
  while (busy && !holder->dead);
}

/* --- the task --------------------------------------------------------------------------------- */

/* Receives from all proxies of the task's ports again, because probes come back through them.  */
static void
receive_from_all (struct interposer *interposer, const struct holder *holder)
{
  const struct map *known = &interposer->ports.known;

  interposer->recalling = true;
  for (size_t i = 0; i < known->slots; i++)
    if (known->keys[i] != 0 && ((struct known_port *)known->values[i])->home == holder)
      pause_senders (interposer, known->values[i], false);
}

/* Stops TASK with all its threads outside the kernel.  False: TASK runs as before.  */
static bool
try_to_stop (mach_port_t task)
{
  if (!stop_task (task))
    return false;
  if (stop_waits (task))
    return true;
  task_resume (task);
  return false;
}

/* Pauses for MS without the lock.  Returns true as soon as HOLDER's task has ended.  */
static bool
dies_within (struct interposer *interposer, const struct holder *holder, unsigned ms)
{
  for (unsigned looks = ms / STOP_LOOK_MS; looks > 0 && !holder->dead; looks--)
    {
      pthread_mutex_unlock (&interposer->lock);
      nanosleep (&(struct timespec){ 0, STOP_LOOK_MS * 1000000 }, NULL);
      pthread_mutex_lock (&interposer->lock);
    }
  return holder->dead;
}

/* Stops HOLDER's task.  Meanwhile messages are passed on, because the task may wait for them.
   The pauses grow, because each try makes the task's timeouts begin anew.  Returns false if the
   task has ended.  */
static bool
stop (struct interposer *interposer, struct holder *holder)
{
  mach_port_t task = holder->task->port;
  bool stopped = false;

  for (unsigned failures = 0; !holder->dead && !stopped; failures++)
    {
      if (dies_within (interposer, holder, STOP_S * 1000 * failures))
        break;
      pthread_mutex_unlock (&interposer->lock);
      stopped = try_to_stop (task);
      pthread_mutex_lock (&interposer->lock);
    }
  return !holder->dead;
}

/* Returns whether a message of HOLDER's task to KNOWN has not reached that port yet.  */
static bool
is_under_way (const struct known_port *known, const struct holder *holder)
{
  const struct proxy *proxy = ports_proxy_of (known, holder);

  if (proxy == NULL || known->dead || known->kind == PORT_OF_KERNEL || known->home == holder)
    return false;
  for (const struct queued_message *each = known->waiting.first; each != NULL; each = each->next)
    if (each->from == holder)
      return true;
  return known->busy_for == holder || has_messages (proxy);
}

static bool
has_backlog (const struct ports *ports, const struct holder *holder)
{
  for (size_t i = 0; i < ports->known.slots; i++)
    if (ports->known.keys[i] != 0 && is_under_way (ports->known.values[i], holder))
      return true;
  return false;
}

/* Waits until full ports have taken the messages of HOLDER's stopped task.  Its next ones do not
   pass us, and would overtake them.  The wait ends after *PATIENCE_MS, because a receiver may need
   the task first.  The next tasks then get little patience, or their waits would add up.  Releases
   the lock meanwhile.  */
static void
await_backlog (struct interposer *interposer, const struct holder *holder, unsigned *patience_ms)
{
  for (unsigned ms = 0; ms < *patience_ms; ms += STOP_LOOK_MS)
    {
      recall_fence (interposer);
      if (!has_backlog (&interposer->ports, holder)
          || dies_within (interposer, holder, STOP_LOOK_MS))
        return;
    }
  *patience_ms = STOP_LOOK_MS;
}

static void
exchange_rights (struct interposer *interposer, struct holder *holder)
{
  struct detaching detaching
      = { interposer, holder, holder->task->port, .patience_ms = RECALL_PATIENCE_MS };

  receive_from_all (interposer, holder);
  holder->leaving = true;
  take_all (&detaching);
  recall_rights (&detaching);
  holder->recalled = true;
  stop_senders (&detaching);
  for (size_t i = 0; i < detaching.count; i++)
    come_home (&detaching, &detaching.taken[i]);
  recall_make_own (&detaching);
  for (size_t i = 0; i < detaching.count; i++)
    put_back_messages (&detaching, &detaching.taken[i]);
  map_free (&interposer->ports.missing_probes);
  give_all (&detaching);
  /* Our rights to the task's old ports make us a sender of its new ones.  They must end before the
     task's held calls go on, because these may ask for no-senders.  */
  ports_drop_extras (&interposer->ports);
  interposer->recalling = false;
}

static void
detach (struct interposer *interposer, struct holder *holder, unsigned *backlog_patience_ms)
{
  struct known_port *task = holder->task;
  vm_address_t claim;

  task->pins++; /* otherwise its name could mean another right if the task ends */
  if (stop (interposer, holder))
    {
      /* The next interposer waits for the end of this claim.  Without a claim it could come at any
         time, and would find the task interposed until the last step.  */
      claim = claim_task (task->port);
      await_backlog (interposer, holder, backlog_patience_ms);
      hold_calls (interposer, holder);
      exchange_rights (interposer, holder);
      finish_calls (interposer, holder);
      give_kernel_ports (task->port);
      unclaim_task (task->port, claim);
      task_resume (task->port);
      tasks_let_go (interposer, holder);
    }
  task->pins--;
  ports_look_later (&interposer->ports, task);
}

static struct holder *
next_to_detach (struct interposer *interposer)
{
  struct holder *holder = interposer->ports.holders;

  while (holder != NULL && (!holder->tracked || holder->dead))
    holder = holder->next;
  return holder;
}

void
interpose_detach_all (struct interposer *interposer)
{
  unsigned backlog_patience_ms = BACKLOG_PATIENCE_MS;
  struct holder *holder;

  pthread_mutex_lock (&interposer->lock);
  /* A parent that has left could fill a new child while we exchange the child's rights.  */
  interposer->follow = false;
  while ((holder = next_to_detach (interposer)) != NULL)
    {
      holder_use (holder);
      detach (interposer, holder, &backlog_patience_ms);
      holder_unuse (&interposer->ports, holder);
    }
  pthread_mutex_unlock (&interposer->lock);
}
