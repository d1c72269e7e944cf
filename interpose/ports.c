/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "interpose/ports_internal.h"

#include "core/base/status.h"
#include "interpose/canary.h"
#include "interpose/limits.h"
#include "mach/kernel_object.h"

#include <mach/notify.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

void
wait_for_resources (void)
{
  struct timespec pause = { 0, RESOURCES_NS };

  nanosleep (&pause, NULL);
}

void *
memory_or_wait (size_t bytes)
{
  void *memory;

  while ((memory = calloc (1, bytes)) == NULL)
    wait_for_resources ();
  return memory;
}

void
ports_map_put (struct map *map, uint32_t key, void *value)
{
  while (!map_put (map, key, value))
    wait_for_resources ();
}

bool
ports_init (struct ports *ports)
{
  mach_port_t self = mach_task_self ();

  memset (ports, 0, sizeof *ports);
  if (mach_port_allocate (self, MACH_PORT_RIGHT_PORT_SET, &ports->set) != KERN_SUCCESS
      || mach_port_allocate (self, MACH_PORT_RIGHT_RECEIVE, &ports->notices) != KERN_SUCCESS
      || mach_port_move_member (self, ports->notices, ports->set) != KERN_SUCCESS)
    return false;
  mach_port_set_qlimit (self, ports->notices, MACH_PORT_QLIMIT_MAX);
  getentropy (&ports->secret, sizeof ports->secret);
  ports->outside = ports_holder (ports, MACH_PORT_NULL);
  ports->exec_view = ports_holder (ports, MACH_PORT_NULL);
  ports->outside->uses = ports->exec_view->uses = 1;
  ports->aborters = workers_create (ABORTERS_MAX);
  return ports->aborters != NULL;
}

/* --- holders --- */

struct holder *
ports_holder (struct ports *ports, mach_port_t task)
{
  struct holder *holder = memory_or_wait (sizeof *holder);

  holder->outside = task == MACH_PORT_NULL;
  holder->next = ports->holders;
  ports->holders = holder;
  ports->holders_count++;
  if (holder->outside)
    return holder;
  holder->task = ports_identify (ports, task, ports->outside);
  dr_assert (holder->task->task_of == NULL);
  holder->task->task_of = holder;
  holder->dead = holder->task->dead; /* a death is reported only once */
  holder_use (holder);
  return holder;
}

void
holder_use (struct holder *holder)
{
  holder->uses++;
}

void
holder_unuse (struct ports *ports, struct holder *holder)
{
  struct holder **link = &ports->holders;

  dr_assert (holder->uses > 0);
  if (--holder->uses > 0)
    return;
  while (*link != holder)
    link = &(*link)->next;
  *link = holder->next;
  ports->holders_count--;
  free (holder);
}

/* --- known ports --- */

struct proxy *
ports_proxy_at (const struct ports *ports, mach_port_t port)
{
  return map_get (&ports->proxies, port);
}

struct proxy *
ports_proxy_of (const struct known_port *known, const struct holder *holder)
{
  struct proxy *proxy = known->proxies;

  while (proxy != NULL && proxy->holder != holder)
    proxy = proxy->next;
  return proxy;
}

struct known_port *
ports_known_at (const struct ports *ports, mach_port_t name)
{
  return map_get (&ports->known, name);
}

void
ports_watch (struct ports *ports, mach_port_t name)
{
  mach_port_t previous = MACH_PORT_NULL;

  /* With sync 1 the kernel reports a name that is dead already.  */
  if (mach_port_request_notification (mach_task_self (), name, MACH_NOTIFY_DEAD_NAME, 1,
                                      ports->notices, MACH_MSG_TYPE_MAKE_SEND_ONCE, &previous)
          == KERN_SUCCESS
      && MACH_PORT_VALID (previous))
    mach_port_deallocate (mach_task_self (), previous);
}

static enum port_kind
kind_of (mach_port_t name)
{
  return kernel_object_kind (name) != KERNEL_OBJECT_NONE ? PORT_OF_KERNEL : PORT_OF_TASK;
}

bool
ports_we_are_interposed (void)
{
  return kind_of (mach_task_self ()) == PORT_OF_TASK;
}

enum port_kind
ports_kind (struct known_port *known)
{
  enum port_kind kind;

  if (known->kind != PORT_UNKNOWN)
    return known->kind;
  kind = kind_of (known->port);
  /* While we are interposed ourselves, the kernel's ports belong to another interposer.  A call
     that we send there may take long.  When that interposer gives us our rights back, the call is
     in the kernel.  */
  if (kind == PORT_OF_TASK && ports_we_are_interposed ())
    return PORT_OF_KERNEL;
  /* The other interposer may have given our rights back between the two questions.  */
  return known->kind = kind == PORT_OF_TASK ? kind_of (known->port) : kind;
}

struct known_port *
ports_new_known (struct ports *ports, struct holder *home)
{
  struct known_port *known = memory_or_wait (sizeof *known);

  known->key = ++ports->last_key;
  queue_init (&known->waiting);
  known->home = home;
  holder_use (home);
  ports->known_count++;
  return known;
}

struct known_port *
ports_identify (struct ports *ports, mach_port_t name, struct holder *home)
{
  struct proxy *proxy = ports_proxy_at (ports, name);
  struct known_port *known = proxy != NULL ? proxy->known : ports_known_at (ports, name);
  unsigned object;

  if (proxy != NULL && known != NULL)
    {
      proxy_right_came (ports, proxy);
      return known;
    }
  if (known != NULL)
    {
      if (++known->urefs >= UREFS_KEPT_MAX
          && mach_port_mod_refs (mach_task_self (), name, MACH_PORT_RIGHT_SEND,
                                 1 - (int)known->urefs)
                 == KERN_SUCCESS)
        known->urefs = 1;
      return known;
    }
  /* A task gets some rights from the kernel without us: by a trap, or from a bare port.  */
  object = kernel_object_kind (name);
  if (home->leaving || (!home->outside && object != KERNEL_OBJECT_NONE))
    home = ports->outside;
  known = ports_new_known (ports, home);
  known->bare = object == KERNEL_OBJECT_HOST || object == KERNEL_OBJECT_NAME;
  known->port = name;
  known->urefs = 1;
  ports_map_put (&ports->known, name, known);
  ports_watch (ports, name);
  ports_look_later (ports, known);
  return known;
}

/* --- proxies --- */

struct proxy *
proxy_new (struct ports *ports)
{
  struct proxy *proxy = ports->spare;

  if (proxy != NULL)
    {
      ports->spare = proxy->next;
      ports->spares--;
    }
  else
    {
      proxy = memory_or_wait (sizeof *proxy);
      while (mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, &proxy->port)
                 != KERN_SUCCESS
             || mach_port_move_member (mach_task_self (), proxy->port, ports->set) != KERN_SUCCESS)
        wait_for_resources ();
    }
  ports_map_put (&ports->proxies, proxy->port, proxy);
  return proxy;
}

void
proxy_no_notify (struct ports *ports, struct proxy *proxy)
{
  if (proxy->notify == MACH_PORT_NULL)
    return;
  map_remove (&ports->proxies, proxy->notify);
  mach_port_mod_refs (mach_task_self (), proxy->notify, MACH_PORT_RIGHT_RECEIVE, -1);
  proxy->notify = MACH_PORT_NULL;
}

void
proxy_destroy_ports (struct ports *ports, struct proxy *proxy)
{
  map_remove (&ports->proxies, proxy->port);
  mach_port_mod_refs (mach_task_self (), proxy->port, MACH_PORT_RIGHT_RECEIVE, -1);
  if (proxy->lingers)
    ports->lingering--;
  proxy_no_notify (ports, proxy);
  adopted_drop_earlier (ports, proxy);
}

void
proxy_free (struct ports *ports, struct proxy *proxy)
{
  mach_port_t port = proxy->port;
  uint32_t makes = proxy->makes;

  map_remove (&ports->proxies, port);
  if (proxy->paused || proxy->interrupted || proxy->notify != MACH_PORT_NULL)
    {
      proxy_destroy_ports (ports, proxy);
      free (proxy);
      return;
    }
  memset (proxy, 0, sizeof *proxy);
  proxy->port = port;
  proxy->makes = makes;
  proxy->next = ports->spare;
  ports->spare = proxy;
  ports->spares++;
}

void
ports_destroy_spare (struct ports *ports)
{
  struct proxy *proxy = ports->spare;

  if (ports->spares <= SPARE_PROXIES_MAX)
    return;
  ports->spare = proxy->next;
  ports->spares--;
  mach_port_mod_refs (mach_task_self (), proxy->port, MACH_PORT_RIGHT_RECEIVE, -1);
  free (proxy);
}

void
proxy_request_no_senders (struct proxy *proxy, uint32_t sync)
{
  mach_port_t previous = MACH_PORT_NULL;

  mach_port_request_notification (mach_task_self (), proxy->port, MACH_NOTIFY_NO_SENDERS, sync,
                                  proxy->notify != MACH_PORT_NULL ? proxy->notify : proxy->port,
                                  MACH_MSG_TYPE_MAKE_SEND_ONCE, &previous);
  if (MACH_PORT_VALID (previous))
    mach_port_deallocate (mach_task_self (), previous);
}

void
proxy_link (struct ports *ports, struct proxy *proxy, struct known_port *known,
            struct holder *holder)
{
  proxy->known = known;
  proxy->holder = holder;
  holder_use (holder);
  proxy->next = known->proxies;
  known->proxies = proxy;
  ports->proxies_count++;
}

struct proxy *
ports_proxy (struct ports *ports, struct known_port *known, struct holder *holder)
{
  struct proxy *proxy = ports_proxy_of (known, holder);

  if (proxy != NULL)
    return proxy;
  proxy = proxy_new (ports);
  proxy_link (ports, proxy, known, holder);
  /* The request waits for the first right that is made.  */
  proxy_request_no_senders (proxy, proxy->makes + 1);
  return proxy;
}

void
proxy_right_came (struct ports *ports, struct proxy *proxy)
{
  if (proxy->extra >= UREFS_KEPT_MAX)
    proxy_drop_extra (proxy);
  proxy->extra++;
  if (proxy->dropping)
    return;
  proxy->dropping = true;
  proxy->next_dropping = ports->dropping;
  ports->dropping = proxy;
}

mach_port_t
proxy_make_send (struct ports *ports, struct proxy *proxy)
{
  if (proxy->extra == 0)
    {
      mach_port_insert_right (mach_task_self (), proxy->port, proxy->port, MACH_MSG_TYPE_MAKE_SEND);
      proxy->makes++;
      proxy_right_came (ports, proxy);
    }
  return proxy->port;
}

void
proxy_drop_extra (struct proxy *proxy)
{
  mach_port_urefs_t count;

  /* The kernel counts no more than 65,534 references.  */
  if (proxy->extra > 0
      && mach_port_mod_refs (mach_task_self (), proxy->port, MACH_PORT_RIGHT_SEND,
                             -(int)proxy->extra)
             != KERN_SUCCESS
      && mach_port_get_refs (mach_task_self (), proxy->port, MACH_PORT_RIGHT_SEND, &count)
             == KERN_SUCCESS)
    mach_port_mod_refs (mach_task_self (), proxy->port, MACH_PORT_RIGHT_SEND, -(int)count);
  proxy->extra = 0;
}

void
ports_drop_extras (struct ports *ports)
{
  struct proxy *proxy;

  while (!CANARY (EXTRA) && (proxy = ports->dropping) != NULL)
    {
      ports->dropping = proxy->next_dropping;
      proxy->dropping = false;
      proxy_drop_extra (proxy);
    }
}

void
proxy_stop_dropping (struct ports *ports, struct proxy *proxy)
{
  struct proxy **link = &ports->dropping;

  if (!proxy->dropping)
    return;
  while (*link != proxy)
    link = &(*link)->next_dropping;
  *link = proxy->next_dropping;
  proxy->dropping = false;
}

void
proxy_unlink (struct ports *ports, struct proxy *proxy)
{
  struct proxy **link = &proxy->known->proxies;

  while (*link != proxy)
    link = &(*link)->next;
  *link = proxy->next;
  ports->proxies_count--;
  ports_look_later (ports, proxy->known);
}

void
proxy_no_senders (struct ports *ports, struct proxy *proxy, uint32_t count)
{
  struct holder *holder = proxy->holder;

  if (count != proxy->makes)
    {
      proxy_request_no_senders (proxy, proxy->makes);
      return;
    }
  if (proxy->notify != MACH_PORT_NULL && adopted_more_to_come (ports, proxy))
    return;
  proxy_stop_dropping (ports, proxy);
  proxy_unlink (ports, proxy);
  proxy_free (ports, proxy);
  holder_unuse (ports, holder);
}

static void
destroy_proxy (struct ports *ports, struct proxy *proxy)
{
  struct holder *holder = proxy->holder;

  proxy_drop_extra (proxy);
  proxy_stop_dropping (ports, proxy);
  proxy_unlink (ports, proxy);
  proxy_destroy_ports (ports, proxy);
  free (proxy);
  holder_unuse (ports, holder);
}

void
proxy_pause (struct ports *ports, struct proxy *proxy, bool pause)
{
  if (proxy->paused == pause)
    return;
  proxy->paused = pause;
  mach_port_move_member (mach_task_self (), proxy->port, pause ? MACH_PORT_NULL : ports->set);
}

/* --- the end of a known port --- */

void
ports_look_later (struct ports *ports, struct known_port *known)
{
  if (known->listed)
    return;
  known->listed = true;
  known->next_listed = ports->listed;
  ports->listed = known;
}

static void
forget_known (struct ports *ports, struct known_port *known)
{
  map_remove (&ports->known, known->port);
  ports->known_count--;
  if (known->urefs > 0
      && (known->dead
          || mach_port_mod_refs (mach_task_self (), known->port, MACH_PORT_RIGHT_SEND,
                                 -(int)known->urefs)
                 != KERN_SUCCESS))
    mach_port_mod_refs (mach_task_self (), known->port, MACH_PORT_RIGHT_DEAD_NAME,
                        -(int)known->urefs);
  ports->died (ports->ctx, known->key);
  holder_unuse (ports, known->home);
  if (known->task_of != NULL)
    holder_unuse (ports, known->task_of);
  if (known->thread_of != NULL)
    holder_unuse (ports, known->thread_of);
  if (known->process_of != NULL)
    holder_unuse (ports, known->process_of);
  free (known);
}

/* Returns whether holders of rights to KNOWN were just told that it is dead.  */
static bool
clean (struct ports *ports, struct known_port *known)
{
  bool tell = known->dead && known->proxies != NULL;

  if (known->pins > 0 || known->busy || known->waiting.first != NULL)
    return false;
  while (known->dead && known->proxies != NULL)
    destroy_proxy (ports, known->proxies);
  if (known->proxies == NULL && known->keeps == 0 && !known->listed
      && (known->task_of == NULL || known->dead))
    forget_known (ports, known);
  return tell;
}

void
ports_clean (struct ports *ports)
{
  struct known_port *known;
  bool told = false;

  while ((known = ports->listed) != NULL)
    {
      ports->listed = known->next_listed;
      known->listed = false;
      told |= clean (ports, known);
    }
  if (told)
    send_once_look_at_young (ports);
}
