/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "mach/bridge_internal.h"

#include "mach/resident.h"
#include "mach/take.h"

#include <errno.h>
#include <mach/thread_switch.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static uint64_t
read_clock (void)
{
  struct timespec now;

  clock_gettime (CLOCK_MONOTONIC, &now);
  return (uint64_t)now.tv_sec * 1000000 + now.tv_nsec / 1000 + 1;
}

/* Returns a time that was read at most CYCLES_MAX cycles of the processor ago.  One message asks
   for the time often, and a GNU/Hurd's clock_gettime calls the kernel.  */
static uint64_t
recent_time (uint64_t cycles_max)
{
  static uint64_t latest, read_at;
  uint64_t cycles = __builtin_ia32_rdtsc (), now, known;

  if (cycles - __atomic_load_n (&read_at, __ATOMIC_ACQUIRE) < cycles_max)
    return __atomic_load_n (&latest, __ATOMIC_RELAXED);
  now = read_clock ();
  known = __atomic_load_n (&latest, __ATOMIC_RELAXED);
  /* Another thread may have read a later time meanwhile.  Time never goes backwards.  */
  while (known < now
         && !__atomic_compare_exchange_n (&latest, &known, now, false, __ATOMIC_RELAXED,
                                          __ATOMIC_RELAXED))
    continue;
  __atomic_store_n (&read_at, cycles, __ATOMIC_RELEASE);
  return known < now ? now : known;
}

uint64_t
bridge_now (void)
{
  return recent_time (CLOCK_EXACT_US * CLOCK_CYCLES_PER_US);
}

uint64_t
bridge_now_at_most (void)
{
  return recent_time (CLOCK_ROUGH_US * CLOCK_CYCLES_PER_US) + CLOCK_ROUGH_US;
}

/* Returns about how many kernel calls a peer's message causes by ACTION.  */
static uint64_t
items_of (const struct rights_action *action)
{
  if (action->kind == RIGHTS_DELIVER)
    return 1 + action->message->regions_count + action->message->rights_count;
  return action->kind == RIGHTS_PROXY_CREATE;
}

void
bridge_run (struct bridge *bridge)
{
  struct rights_action action;
  uint64_t items = 0;

  while (rights_next (bridge->rights, &action))
    {
      items += items_of (&action);
      bridge_execute (bridge, &action);
      if (items <= REST_AFTER_ITEMS && bridge->controls.listed_pages <= REST_AFTER_PAGES)
        continue;
      items = bridge->controls.listed_pages = 0;
      rights_rest (bridge->rights, action.source);
      if (bridge->rest_until == 0)
        bridge->rest_until = bridge_now () + REST_US;
    }
  bridge_request_round (bridge);
}

void
bridge_enter (struct bridge *bridge)
{
  pthread_mutex_lock (&bridge->lock);
}

void
bridge_settle (struct bridge *bridge)
{
  bridge_run (bridge);
  bridge->driver.flush (bridge->driver.ctx);
}

void
bridge_leave (struct bridge *bridge)
{
  bridge_settle (bridge);
  pthread_mutex_unlock (&bridge->lock);
}

void
bridge_tick (struct bridge *bridge)
{
  rights_tick (bridge->rights, bridge_now ());
  bridge_watch_due (bridge, bridge_now ());
  bridge_touch_tick (bridge);
  pager_waits_tick (&bridge->pager_waits, bridge_now ());
  bridge_room_tick (bridge);
  if (bridge->rest_until != 0 && bridge_now () >= bridge->rest_until)
    {
      bridge->rest_until = 0;
      rights_end_rest (bridge->rights);
    }
}

uint64_t
bridge_deadline (const struct bridge *bridge)
{
  const uint64_t deadlines[]
      = { rights_deadline (bridge->rights), watches_deadline (&bridge->watches),
          bridge_touch_deadline (bridge), pager_waits_deadline (&bridge->pager_waits),
          bridge_room_deadline (bridge) };
  uint64_t first = bridge->rest_until != 0 ? bridge->rest_until : UINT64_MAX;

  for (size_t i = 0; i < sizeof deadlines / sizeof deadlines[0]; i++)
    if (deadlines[i] < first)
      first = deadlines[i];
  return first;
}

void
bridge_unlock (struct bridge *bridge)
{
  pthread_mutex_unlock (&bridge->lock);
}

void
bridge_lock (struct bridge *bridge)
{
  pthread_mutex_lock (&bridge->lock);
}

bool
bridge_sleep (struct bridge *bridge, pthread_cond_t *condition, uint64_t deadline_us)
{
  struct timespec deadline = { deadline_us / 1000000, deadline_us % 1000000 * 1000 };

  if (deadline_us == UINT64_MAX)
    return pthread_cond_wait (condition, &bridge->lock) == 0;
  return pthread_cond_timedwait (condition, &bridge->lock, &deadline) != ETIMEDOUT;
}

void
bridge_yield (struct bridge *bridge, unsigned limit_ms)
{
  if (bridge->roomless != NULL || bridge->touch != NULL || bridge->rest_until != 0)
    return;
  bridge_unlock (bridge);
  thread_switch (MACH_PORT_NULL, SWITCH_OPTION_DEPRESS, limit_ms);
  bridge_lock (bridge);
}

struct rights *
bridge_rights (struct bridge *bridge)
{
  return bridge->rights;
}

enum dr_status
bridge_give_root (struct bridge *bridge, uint64_t session, uint64_t request, mach_port_t root)
{
  struct wire_right right = take_right (&bridge->proxies, root, WIRE_SEND);
  enum dr_status status
      = rights_give_root (bridge->rights, bridge_now (), session, request, &right, 0);

  if (status != DR_OK || right.reference != WIRE_LOCAL)
    mach_port_deallocate (mach_task_self (), root);
  return status;
}

bool
bridge_home (struct bridge *bridge, mach_port_t port, struct rights_key *home)
{
  const struct proxy *proxy = proxies_by_port (&bridge->proxies, port);

  return proxy != NULL && rights_proxy_home (bridge->rights, proxy->number, home);
}

bool
bridge_has_room (struct bridge *bridge, mach_port_t port)
{
  const struct proxy *proxy = proxies_by_port (&bridge->proxies, port);

  return proxy == NULL || proxy->destroyed || proxy->wanted;
}

struct proxy_note *
bridge_note (struct bridge *bridge, mach_port_t port, uint32_t *number)
{
  struct proxy *proxy = proxies_by_port (&bridge->proxies, port);

  if (proxy == NULL || proxy->destroyed || proxy->port != port)
    return NULL;
  *number = proxy->number;
  return &proxy->note;
}

void
bridge_note_order (struct bridge *bridge, mach_port_t port)
{
  struct proxy *proxy = proxies_by_port (&bridge->proxies, port);

  if (proxy != NULL)
    proxy->has_orders = true;
}

unsigned
bridge_spare_ports (const struct bridge *bridge)
{
  return bridge->proxies.spares;
}

mach_port_t
bridge_make_send (struct bridge *bridge, mach_port_t port)
{
  struct proxy *proxy = proxies_by_port (&bridge->proxies, port);

  if (proxy == NULL || proxy->destroyed
      || mach_port_insert_right (mach_task_self (), port, port, MACH_MSG_TYPE_MAKE_SEND)
             != KERN_SUCCESS)
    return MACH_PORT_NULL;
  proxy->kept++;
  rights_made (bridge->rights, proxy->number);
  return port;
}

bool
bridge_suspend (struct bridge *bridge, mach_port_t port, struct proxy **suspended)
{
  struct proxy *proxy = proxies_by_port (&bridge->proxies, port);

  if (proxy == NULL || proxy->destroyed || proxy->suspended_by != NULL)
    return false;
  proxies_suspend (&bridge->proxies, proxy, suspended);
  return true;
}

void
bridge_resume (struct bridge *bridge, struct proxy **suspended)
{
  if (*suspended != NULL)
    proxies_resume (&bridge->proxies, *suspended);
}

unsigned
bridge_threads_of (struct bridge *bridge, const struct bridge_peer *peer)
{
  unsigned calls, sends;
  size_t waiting;

  workers_owner_status (bridge->callers, &peer->calls, &calls, &waiting);
  workers_owner_status (bridge->senders, &peer->sends, &sends, &waiting);
  return calls + sends;
}

void
bridge_worker_status (struct bridge *bridge, struct workers_status *status)
{
  workers_status (bridge->callers, status);
}

static bool
make_ports (struct bridge *bridge)
{
  mach_port_t self = mach_task_self ();

  return mach_port_allocate (self, MACH_PORT_RIGHT_PORT_SET, &bridge->set) == KERN_SUCCESS
         && mach_port_allocate (self, MACH_PORT_RIGHT_RECEIVE, &bridge->notices) == KERN_SUCCESS
         && mach_port_allocate (self, MACH_PORT_RIGHT_RECEIVE, &bridge->stage) == KERN_SUCCESS
         && mach_port_move_member (self, bridge->notices, bridge->set) == KERN_SUCCESS;
}

static uint64_t
marker_secret (const struct rights_config *config)
{
  static const char purpose[]
      = "queue markers"; /* the engine hashes only 8 or 16 bytes with this key */
  struct rights_secret hashed = config->secret;
  uint64_t secret;

  if (config->hash != NULL)
    config->hash (&config->secret, purpose, sizeof purpose, &hashed);
  memcpy (&secret, hashed.bytes, sizeof secret);
  return secret;
}

struct pager_waits *
bridge_pager_waits (struct bridge *bridge)
{
  return &bridge->pager_waits;
}

static void
touch_byte (const void *address)
{
  char byte;

  resident_copy (&byte, address, sizeof byte);
}

static void
shrink_object (struct refusals *refusals, mach_port_t object, mach_port_t name)
{
  struct bridge *bridge = (struct bridge *)((char *)refusals - offsetof (struct bridge, refusals));

  bridge_lock (bridge);
  controls_shrink (&bridge->controls, name);
  bridge_unlock (bridge);
}

/* If this fails, nothing is freed, because the program ends.  */
struct bridge *
bridge_create (const struct rights_config *config, uint64_t dirty_bytes_max, mach_port_t will,
               const struct dr_alloc *alloc, const struct bridge_driver *driver)
{
  struct bridge *bridge = calloc (1, sizeof *bridge);

  if (bridge == NULL)
    return NULL;
  pthread_mutex_init (&bridge->lock, NULL);
  objects_init (&bridge->objects);
  pager_waits_init (&bridge->pager_waits);
  bridge->refusals = (struct refusals){ touch_byte, shrink_object, PTHREAD_MUTEX_INITIALIZER,
                                        REFUSALS_PEER_LOOKS };
  bridge->alloc = *alloc;
  bridge->driver = *driver;
  bridge->message_bytes_max = config->message_bytes_max;
  bridge->memory_bytes = (uint64_t)sysconf (_SC_PHYS_PAGES) * vm_page_size;
  bridge->controls.dirty_bytes_max = dirty_bytes_max;
  bridge->roomless_last = &bridge->roomless;
  bridge->marker_secret = marker_secret (config);
  bridge->callers = workers_create (BRIDGE_CALLERS_MAX);
  bridge->senders = workers_create (BRIDGE_SENDERS_MAX);
  bridge->touchers = workers_create (BRIDGE_TOUCHERS_MAX);
  bridge->preparers = workers_create (BRIDGE_PREPARERS_MAX);
  bridge->lost_memory = workers_create (BRIDGE_LOST_OBJECTS_MAX);
  resident_prepare ();
  if (bridge->lost_memory == NULL || bridge->callers == NULL || bridge->senders == NULL
      || bridge->touchers == NULL || bridge->preparers == NULL || !make_ports (bridge)
      || mach_port_move_member (mach_task_self (), will, bridge->set) != KERN_SUCCESS
      || rights_create (config, alloc, &bridge->rights) != DR_OK)
    return NULL;
  proxies_init (&bridge->proxies, bridge->set, will);
  return bridge_start_receiving (bridge) ? bridge : NULL;
}

bool
bridge_keep_rights (struct bridge *bridge, uint64_t count)
{
  if (bridge->kept_rights + count > BRIDGE_KEPT_RIGHTS_MAX)
    return false;
  bridge->kept_rights += count;
  return true;
}

void
bridge_release_rights (struct bridge *bridge, uint64_t count)
{
  bridge->kept_rights -= count;
}
