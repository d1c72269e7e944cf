/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Carries out the rights engine's actions in the kernel.  */
#include "mach/bridge_internal.h"

#include "mach/drop_port.h"
#include "mach/lost_memory.h"
#include "mach/will.h"

#include <mach/notify.h>

static void
root_came (struct bridge *bridge, const struct rights_action *action)
{
  mach_port_t root = MACH_PORT_NULL;
  struct proxy *proxy;

  if (action->to.reference == WIRE_PROXY
      && (proxy = proxies_by_number (&bridge->proxies, action->to.proxy)) != NULL
      && mach_port_insert_right (mach_task_self (), proxy->port, proxy->port,
                                 MACH_MSG_TYPE_MAKE_SEND)
             == KERN_SUCCESS)
    root = proxy->port;
  else if (action->to.reference == WIRE_LOCAL
           && mach_port_mod_refs (mach_task_self (), action->to.name, MACH_PORT_RIGHT_SEND, 1)
                  == KERN_SUCCESS)
    root = action->to.name;
  rights_delivered (bridge->rights, bridge_now (), action->ticket,
                    root != MACH_PORT_NULL || action->error != 0 ? RIGHTS_DELIVERED
                                                                 : RIGHTS_UNDELIVERABLE);
  bridge->driver.root_came (bridge->driver.ctx, action->request, root,
                            root == MACH_PORT_NULL && action->error == 0 ? RIGHTS_ROOT_GONE
                                                                         : action->error);
}

/* --- proxies --------------------------------------------------------------- */

/* Drops the send-once right of an earlier request.  The kernel notifies its receiver, which is
   ourselves.  */
static void
drop_request (struct proxy *proxy, mach_port_t previous)
{
  if (proxy->notify == MACH_PORT_NULL)
    proxy->ignore_send_once++;
  mach_port_deallocate (mach_task_self (), previous);
}

/* Requests a no-senders notification.  Its send-once right is made from the proxy, so the
   notification tells its proxy and comes after all queued messages.  An adopted proxy has a port of
   its own for this, and a marker is sent through the proxy when the notification comes.  */
void
bridge_request_no_senders (struct bridge *bridge, struct proxy *proxy, mach_port_mscount_t sync)
{
  mach_port_t previous = MACH_PORT_NULL;
  mach_port_t to = proxy->notify != MACH_PORT_NULL ? proxy->notify : proxy->port;
  kern_return_t result
      = mach_port_request_notification (mach_task_self (), proxy->port, MACH_NOTIFY_NO_SENDERS,
                                        sync, to, MACH_MSG_TYPE_MAKE_SEND_ONCE, &previous);

  if (result != KERN_SUCCESS)
    bridge->driver.log (bridge->driver.ctx, "no-senders request for proxy %u: %#x", proxy->number,
                        result);
  else if (MACH_PORT_VALID (previous))
    drop_request (proxy, previous);
}

static void
cancel_no_senders (struct proxy *proxy)
{
  mach_port_t previous = MACH_PORT_NULL;

  if (mach_port_request_notification (mach_task_self (), proxy->port, MACH_NOTIFY_NO_SENDERS, 0,
                                      MACH_PORT_NULL, MACH_MSG_TYPE_MAKE_SEND_ONCE, &previous)
          == KERN_SUCCESS
      && MACH_PORT_VALID (previous))
    drop_request (proxy, previous);
}

void
bridge_mark (struct bridge *bridge, struct proxy *proxy, enum marker_kind kind, uint64_t cookie)
{
  struct marker marker
      = { .header = { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_MAKE_SEND_ONCE, 0),
                      .msgh_size = sizeof marker,
                      .msgh_remote_port = proxy->port,
                      .msgh_id = MARKER_ID },
          .secret = bridge->marker_secret,
          .kind = kind,
          .cookie = cookie };
  mach_msg_return_t result = mach_msg (&marker.header, MACH_SEND_MSG, sizeof marker, 0,
                                       MACH_PORT_NULL, 0, MACH_PORT_NULL);

  dr_assert (result
             /* We have the receive right, and a send-once right never blocks.  */
             == MACH_MSG_SUCCESS);
}

void
bridge_close_proxy (struct bridge *bridge, struct proxy *proxy, uint64_t tries)
{
  cancel_no_senders (proxy);
  proxies_receive (&bridge->proxies, proxy, true);
  bridge_mark (bridge, proxy, MARKER_CLOSE, tries + 1);
  proxy->closed = true;
}

/* A spare right can leave a notification in its port.  So it counts like an unread message.  */
static void
make_spare (struct bridge *bridge, const struct rights_action *action)
{
  const struct proxy *proxy = proxies_by_number (&bridge->proxies, action->proxy);
  mach_port_t name = MACH_PORT_NULL;
  mach_msg_type_name_t type;

  if (proxy != NULL && bridge_admits_spare (bridge, action))
    mach_port_extract_right (mach_task_self (), proxy->port, MACH_MSG_TYPE_MAKE_SEND_ONCE, &name,
                             &type);
  rights_spare_made (bridge->rights, action->proxy, action->cookie, name);
}

void
bridge_proxy_is_memory (struct bridge *bridge, struct proxy *proxy)
{
  proxy->memory = true;
  port_set_will (proxy->port, bridge->proxies.will);
}

/* The receive right of an object that this kernel maps has left the machine, and PROXY has its
   place.  */
static void
adopt_memory (struct bridge *bridge, struct proxy *proxy)
{
  mach_port_t object = bridge_make_send (bridge, proxy->port);
  mach_port_t name = object != MACH_PORT_NULL ? memory_name_port (object) : MACH_PORT_NULL;

  bridge_proxy_is_memory (bridge, proxy);
  proxy->was_dirty = controls_begin (&bridge->controls, proxy->number, name);
  drop_port (name);
  drop_port (object);
}

static void
make_proxy (struct bridge *bridge, const struct rights_action *action)
{
  struct proxy *proxy = action->kind == RIGHTS_PROXY_CREATE
                            ? proxies_create (&bridge->proxies, action->proxy, action->once)
                            : proxies_adopt (&bridge->proxies, action->proxy, action->name);

  if (proxy == NULL)
    /* from now on the proxy counts as destroyed */
    bridge->driver.log (bridge->driver.ctx, "no port for proxy %u", action->proxy);
  else if (!proxy->once)
    bridge_request_no_senders (bridge, proxy, action->sync);
  if (proxy != NULL && action->kind == RIGHTS_PROXY_ADOPT && memory_is_mapped (proxy->port))
    adopt_memory (bridge, proxy);
}

static void
destroy_proxy (struct bridge *bridge, struct proxy *proxy)
{
  mach_port_t port = proxy->port;
  bool mapped = proxy->memory && memory_may_be_mapped (port);
  struct page_history history;

  if (mapped)
    controls_history (&bridge->controls, proxy->number, &history);
  if (proxy->memory)
    controls_proxy_ends (&bridge->controls, proxy->number);
  if (mapped) /* the record of a closed proxy has no number */
    controls_object_is_lost (&bridge->controls, port);
  if (proxy->memory && !mapped)
    port_set_will (port, MACH_PORT_NULL);
  if (!proxies_destroy (&bridge->proxies, proxy, mapped))
    bridge_hurry_doomed (bridge, proxy);
  if (mapped)
    memory_is_lost (bridge->lost_memory, port, &history);
}

bool
bridge_discards_memory (struct bridge *bridge)
{
  return workers_are_busy (bridge->lost_memory);
}

static void
act_on_proxy (struct bridge *bridge, const struct rights_action *action)
{
  struct proxy *proxy = proxies_by_number (&bridge->proxies, action->proxy);

  if (proxy == NULL)
    return;
  switch (action->kind)
    {
    case RIGHTS_PROXY_ARM:
      bridge_request_no_senders (bridge, proxy, action->sync);
      break;
    case RIGHTS_PROXY_PAUSE:
    case RIGHTS_PROXY_RESUME:
      proxies_receive (&bridge->proxies, proxy, action->kind == RIGHTS_PROXY_RESUME);
      break;
    case RIGHTS_PROXY_MARK:
      bridge_mark (bridge, proxy, MARKER_MARK, action->cookie);
      break;
    case RIGHTS_PROXY_CLOSE:
      mach_port_set_qlimit (mach_task_self (), proxy->port, 0);
      if (proxies_admit_close (&bridge->proxies, proxy))
        bridge_close_proxy (bridge, proxy, 0);
      break;
    default:
      destroy_proxy (bridge, proxy);
    }
}

/* --- local names ------------------------------------------------------------ */

void
bridge_name_died (struct bridge *bridge, mach_port_t name)
{
  map_remove (&bridge->destinations, name);
  rights_local_dead (bridge->rights, bridge_now (), name);
}

/* False: NAME is dead.  */
static bool
watch (struct bridge *bridge, mach_port_t name)
{
  mach_port_t previous = MACH_PORT_NULL;
  /* with sync 0 the request fails for a name that is already dead */
  kern_return_t result
      = mach_port_request_notification (mach_task_self (), name, MACH_NOTIFY_DEAD_NAME, 0,
                                        bridge->notices, MACH_MSG_TYPE_MAKE_SEND_ONCE, &previous);

  if (result == KERN_SUCCESS && MACH_PORT_VALID (previous))
    mach_port_deallocate (mach_task_self (), previous);
  return result == KERN_SUCCESS;
}

/* After one death all names are due.  The youngest are reported first, because a task's reply ports
   are younger than its own port.  */
void
bridge_watch_due (struct bridge *bridge, uint64_t now_us)
{
  mach_port_t name, dead[WATCHES_MAX];
  unsigned count = 0;

  while ((name = watches_due (&bridge->watches, count ? UINT64_MAX : now_us)) != MACH_PORT_NULL)
    if (rights_watches (bridge->rights, name) && !watch (bridge, name))
      dead[count++] = name;
  while (count > 0)
    bridge_name_died (bridge, dead[--count]);
}

static void
drop (struct bridge *bridge, mach_port_t name, uint32_t count)
{
  map_remove (&bridge->destinations, name);
  if (count <= 1
      || mach_port_mod_refs (mach_task_self (), name, MACH_PORT_RIGHT_SEND, -(int)count)
             != KERN_SUCCESS)
    while (count-- > 0)
      mach_port_deallocate (mach_task_self (), name);
  /* Ask the engine, not the kernel.  Waiting messages also have references, and give them up
     without this function.  */
  if (!rights_watches (bridge->rights, name))
    objects_forget (&bridge->objects, name);
}

void
bridge_execute (struct bridge *bridge, const struct rights_action *action)
{
  const struct bridge_driver *driver = &bridge->driver;

  switch (action->kind)
    {
    case RIGHTS_SEND:
      driver->send (driver->ctx, action->session, action->stream, action->slices,
                    action->slices_count, action->lazy);
      break;
    case RIGHTS_CONNECT:
      driver->connect (driver->ctx, &action->key, &action->address);
      break;
    case RIGHTS_DELIVER:
      bridge_deliver (bridge, action);
      break;
    case RIGHTS_PROXY_CREATE:
    case RIGHTS_PROXY_ADOPT:
      make_proxy (bridge, action);
      break;
    case RIGHTS_PROXY_SPARE:
      make_spare (bridge, action);
      break;
    case RIGHTS_LOCAL_WATCH:
      if (!(action->lazy && watches_add (&bridge->watches, action->name, bridge_now ()))
          && !watch (bridge, action->name))
        bridge_name_died (bridge, action->name);
      break;
    case RIGHTS_LOCAL_DROP:
      drop (bridge, action->name, action->count);
      break;
    case RIGHTS_ROOT_WANTED:
      driver->root_wanted (driver->ctx, action->session, action->request);
      break;
    case RIGHTS_ROOT:
      root_came (bridge, action);
      break;
    default:
      act_on_proxy (bridge, action);
    }
}
