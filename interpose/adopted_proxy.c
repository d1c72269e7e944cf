/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Adopted proxies.

   When a receive right moves to another holder, the port that the old home had becomes a proxy.
   Earlier send-once rights to that port may exist.  For each of them we keep a send-once right to
   the new port, and the message goes on by that.  */
#include "interpose/canary.h"
#include "interpose/notification_requests.h"
#include "interpose/ports_internal.h"

#include <mach/notify.h>
#include <stdlib.h>

/* --- earlier send-once rights --- */

/* Drops one of PROXY's earlier rights.  If it leads to another adopted proxy, the right that was
   kept for it there is dropped too, and so on.  This must be done at once: when the port has moved
   again, dropping a right to it sends a notification to the new home.  */
static void
drop_one (struct ports *ports, struct proxy *proxy)
{
  mach_port_t earlier = proxy_earlier_send_once (proxy);
  struct proxy *next = ports_proxy_at (ports, proxy->earlier_port);

  if (earlier == MACH_PORT_NULL)
    return;
  send_once_discard (ports, earlier);
  if (next == NULL || next->earlier_count == 0)
    return;
  drop_one (ports, next);
  if (next->known == NULL)
    adopted_earlier_used (ports, next);
}

void
adopted_drop_earlier (struct ports *ports, struct proxy *proxy)
{
  while (proxy->earlier_count > 0)
    drop_one (ports, proxy);
  free (proxy->earlier);
  proxy->earlier = NULL;
}

/* Makes a send-once right to PORT for each one that leads to PROXY's port.  We still have PORT's
   receive right.  */
static void
make_earlier_send_onces (struct proxy *proxy, mach_port_t port)
{
  mach_msg_type_name_t type;
  mach_port_status_t status;

  if (mach_port_get_receive_status (mach_task_self (), proxy->port, &status) != KERN_SUCCESS
      || status.mps_sorights == 0 || CANARY (EARLIER))
    return;
  proxy->earlier = memory_or_wait (status.mps_sorights * sizeof *proxy->earlier);
  proxy->earlier_port = port;
  while (proxy->earlier_count < status.mps_sorights)
    if (mach_port_extract_right (mach_task_self (), port, MACH_MSG_TYPE_MAKE_SEND_ONCE,
                                 &proxy->earlier[proxy->earlier_count], &type)
        == KERN_SUCCESS)
      proxy->earlier_count++;
    else
      wait_for_resources ();
}

mach_port_t
proxy_earlier_send_once (struct proxy *proxy)
{
  return proxy->earlier_count > 0 ? proxy->earlier[--proxy->earlier_count] : MACH_PORT_NULL;
}

void
adopted_earlier_used (struct ports *ports, struct proxy *proxy)
{
  if (proxy->earlier_count > 0)
    return;
  ports->only_earlier--;
  ports->died (ports->ctx, proxy->key);
  holder_unuse (ports, proxy->holder);
  holder_unuse (ports, proxy->origin);
  map_remove (&ports->send_onces, proxy->send_once);
  proxy_destroy_ports (ports, proxy);
  free (proxy);
}

/* Returns whether the home of KNOWN may wait for a no-senders notification.  We can ask the kernel
   only if we know the home's name for the port.  */
static bool
home_waits_for_no_senders (const struct known_port *known)
{
  mach_port_status_t status;

  return known->home->outside || known->home->dead
         || mach_port_get_receive_status (known->home->task->port, known->home_name, &status)
                != KERN_SUCCESS
         || status.mps_nsrequest;
}

/* Takes PROXY off its port, which then has no senders.  The home's own no-senders request may be
   all that keeps PROXY: its send-once right leads to PROXY's port.  Otherwise neither of them would
   ever end.  The price is that PROXY's port cannot return to the task when it leaves.  */
static void
keep_earlier_send_onces (struct ports *ports, struct proxy *proxy)
{
  ports->only_earlier++;
  ports->lingering -= proxy->lingers;
  proxy->lingers = false;
  proxy->key = ++ports->last_key;
  proxy->origin = proxy->known->home;
  proxy->owner = proxy->holder;
  holder_use (proxy->origin);
  proxy_pause (ports, proxy, false); /* the port cannot resume it later */
  proxy_stop_dropping (ports, proxy);
  proxy_unlink (ports, proxy);
  proxy->known = NULL;
  proxy_no_notify (ports, proxy);
  /* All of these rights die with one port.  The first is used last.  */
  proxy->send_once = proxy->earlier[0];
  ports_map_put (&ports->send_onces, proxy->send_once, proxy);
  ports_watch (ports, proxy->send_once);
}

void
adopted_earlier_dead (struct ports *ports, struct proxy *proxy)
{
  while (--proxy->earlier_count > 0)
    mach_port_deallocate (mach_task_self (), proxy->earlier[proxy->earlier_count]);
  adopted_earlier_used (ports, proxy);
}

/* Returns whether PROXY's port is about to return to a task that is leaving.  */
static bool
returns_soon (const struct proxy *proxy)
{
  const struct holder *home = proxy->known->home;

  return home->leaving && !home->outside;
}

bool
adopted_more_to_come (struct ports *ports, struct proxy *proxy)
{
  mach_port_status_t status;

  if (mach_port_get_receive_status (mach_task_self (), proxy->port, &status) != KERN_SUCCESS
      || (status.mps_msgcount == 0 && status.mps_sorights == 0))
    return false;
  if (status.mps_msgcount == 0 && proxy->earlier_count > 0 && !returns_soon (proxy)
      && home_waits_for_no_senders (proxy->known))
    keep_earlier_send_onces (ports, proxy);
  else
    {
      ports->lingering += !proxy->lingers;
      proxy->lingers = true;
    }
  return true;
}

/* --- the port of the home --- */

/* Makes NAME, a receive right, the proxy by which FROM sends to KNOWN.  We have EXTRA send rights
   to it.  */
static void
adopt (struct ports *ports, struct known_port *known, mach_port_t name, struct holder *from,
       uint32_t extra)
{
  struct proxy *proxy = memory_or_wait (sizeof *proxy);
  mach_port_status_t status;

  /* We do not see when the home raises the port's limit, so the proxy must always have room.  */
  if (mach_port_get_receive_status (mach_task_self (), name, &status) == KERN_SUCCESS
      && status.mps_qlimit == 0)
    mach_port_set_qlimit (mach_task_self (), name, 1);
  proxy->port = name;
  proxy_link (ports, proxy, known, from);
  make_earlier_send_onces (proxy, known->port);
  while (mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, &proxy->notify)
             != KERN_SUCCESS
         || mach_port_move_member (mach_task_self (), proxy->notify, ports->set) != KERN_SUCCESS
         || mach_port_move_member (mach_task_self (), name, ports->set) != KERN_SUCCESS)
    wait_for_resources ();
  ports_map_put (&ports->proxies, name, proxy);
  ports_map_put (&ports->proxies, proxy->notify, proxy);
  proxy_request_no_senders (proxy, 0);
  if (extra > 0)
    {
      proxy_right_came (ports, proxy);
      proxy->extra = extra;
    }
}

/* Frees PROXY but not its port, which is then an ordinary receive right of ours.  */
static mach_port_t
release_proxy (struct ports *ports, struct proxy *proxy, bool *adopted)
{
  struct holder *holder = proxy->holder;
  mach_port_t port = proxy->port;

  proxy_drop_extra (proxy);
  proxy_stop_dropping (ports, proxy);
  adopted_drop_earlier (ports, proxy);
  /* Cancelling the request sends a message to the port that its send-once right led to.  The caller
     receives it.  */
  request_drop (port, MACH_NOTIFY_NO_SENDERS);
  mach_port_move_member (mach_task_self (), port, MACH_PORT_NULL);
  proxy_unlink (ports, proxy);
  map_remove (&ports->proxies, port);
  if (proxy->lingers)
    ports->lingering--;
  *adopted = proxy->notify != MACH_PORT_NULL;
  proxy_no_notify (ports, proxy);
  free (proxy);
  holder_unuse (ports, holder);
  return port;
}

struct known_port *
ports_change_home (struct ports *ports, mach_port_t name, struct holder *from, struct holder *to,
                   mach_port_t *port, ports_drain *drain, void *ctx)
{
  struct known_port *known = ports_known_at (ports, name);
  struct proxy *proxy = NULL;
  uint32_t urefs = 0;
  bool adopted;

  holder_use (from); /* the known port may be the only one that uses it */
  if (known == NULL)
    known = ports_new_known (ports, to);
  else
    {
      request_drop (name, MACH_NOTIFY_DEAD_NAME);
      map_remove (&ports->known, name);
      urefs = known->urefs;
      proxy = ports_proxy_of (known, to);
      holder_use (to);
      holder_unuse (ports, known->home);
      known->home = to;
      known->home_name = MACH_PORT_NULL;
      known->kind = PORT_OF_TASK;
    }
  if (proxy != NULL)
    {
      *port = release_proxy (ports, proxy, &adopted);
      drain (ctx, known, name, *port, adopted);
    }
  else
    {
      drain (ctx, known, name, MACH_PORT_NULL, false);
      while (*port == MACH_PORT_NULL
             && mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, port)
                    != KERN_SUCCESS)
        wait_for_resources ();
    }
  mach_port_insert_right (mach_task_self (), *port, *port, MACH_MSG_TYPE_MAKE_SEND);
  mach_port_set_mscount (mach_task_self (), *port, 0);
  known->port = *port;
  known->urefs = 1;
  ports_map_put (&ports->known, *port, known);
  ports_watch (ports, *port);
  adopt (ports, known, name, from, urefs);
  holder_unuse (ports, from);
  return known;
}

void
ports_drop_send_right (struct ports *ports, struct known_port *known)
{
  request_drop (known->port, MACH_NOTIFY_DEAD_NAME);
  mach_port_mod_refs (mach_task_self (), known->port, MACH_PORT_RIGHT_SEND, -(int)known->urefs);
  map_remove (&ports->known, known->port);
  known->port = known->home_name = MACH_PORT_NULL;
  known->urefs = 0;
  known->kind = PORT_OF_TASK;
}

/* --- proxies that linger --- */

/* Returns a proxy that lingers for HOME's port NAME, or NULL.  */
static struct proxy *
find_lingering (const struct ports *ports, const struct holder *home, mach_port_t name)
{
  for (size_t i = 0; ports->lingering > 0 && i < ports->proxies.slots; i++)
    {
      struct proxy *proxy = ports->proxies.keys[i] != 0 ? ports->proxies.values[i] : NULL;

      if (proxy != NULL && proxy->lingers && proxy->known->home == home
          && proxy->known->home_name == name)
        return proxy;
    }
  return NULL;
}

void
adopted_before_request (struct ports *ports, const struct holder *home, mach_port_t name)
{
  struct proxy *proxy = find_lingering (ports, home, name);
  mach_port_status_t status;

  if (proxy == NULL
      || mach_port_get_receive_status (mach_task_self (), proxy->port, &status) != KERN_SUCCESS
      || status.mps_srights)
    return;
  proxy->known->home_name = MACH_PORT_NULL; /* the kernel does not know of the request yet */
  proxy_no_senders (ports, proxy, status.mps_mscount);
  ports_clean (ports);
}

void
adopted_ask_lingering (struct ports *ports)
{
  for (size_t i = 0; ports->lingering > 0 && i < ports->proxies.slots; i++)
    {
      struct proxy *proxy = ports->proxies.keys[i] != 0 ? ports->proxies.values[i] : NULL;

      if (proxy != NULL && proxy->lingers && proxy->port == ports->proxies.keys[i])
        proxy_request_no_senders (proxy, proxy->makes);
    }
}
