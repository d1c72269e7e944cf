/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "mach/proxies.h"

#include "core/base/status.h"

#include <stdlib.h>

void
proxies_init (struct proxies *proxies, mach_port_t set, mach_port_t will)
{
  *proxies = (struct proxies){ .set = set, .will = will };
  list_init (&proxies->to_close);
  list_init (&proxies->doomed);
  list_init (&proxies->ended);
}

void
proxies_free (struct proxies *proxies)
{
  for (size_t i = 0; i < proxies->by_port.slots; i++)
    if (proxies->by_port.keys[i] != 0
        && ((struct proxy *)proxies->by_port.values[i])->port == proxies->by_port.keys[i])
      free (proxies->by_port.values[i]);
  map_free (&proxies->by_number);
  map_free (&proxies->by_port);
}

struct proxy *
proxies_by_number (const struct proxies *proxies, uint32_t number)
{
  return map_get (&proxies->by_number, number);
}

struct proxy *
proxies_by_port (const struct proxies *proxies, mach_port_t port)
{
  return map_get (&proxies->by_port, port);
}

static struct proxy *
enter (struct proxies *proxies, uint32_t number, mach_port_t port, bool once)
{
  struct proxy *proxy = malloc (sizeof *proxy);

  if (proxy == NULL)
    return NULL;
  *proxy = (struct proxy){ .number = number, .port = port, .once = once };
  if (!map_put (&proxies->by_number, number, proxy))
    {
      free (proxy);
      return NULL;
    }
  if (!map_put (&proxies->by_port, port, proxy))
    {
      map_remove (&proxies->by_number, number);
      free (proxy);
      return NULL;
    }
  return proxy;
}

static void
drop_notify (struct proxies *proxies, struct proxy *proxy)
{
  if (proxy->notify == MACH_PORT_NULL)
    return;
  map_remove (&proxies->by_port, proxy->notify);
  mach_port_mod_refs (mach_task_self (), proxy->notify, MACH_PORT_RIGHT_RECEIVE, -1);
  proxy->notify = MACH_PORT_NULL;
}

static void
let_go (struct proxy *proxy)
{
  if (proxy->suspended_by != NULL)
    *proxy->suspended_by = NULL;
  proxy->suspended_by = NULL;
}

static void
leave (struct proxies *proxies, struct proxy *proxy)
{
  let_go (proxy);
  list_remove (&proxy->node);
  map_remove (&proxies->by_number, proxy->number);
  map_remove (&proxies->by_port, proxy->port);
  drop_notify (proxies, proxy);
  free (proxy);
}

struct proxy *
proxies_create (struct proxies *proxies, uint32_t number, bool once)
{
  struct proxy *proxy;
  mach_port_t port;

  if (once && proxies->spares > 0)
    port = proxies->spare[--proxies->spares];
  else if (mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, &port) != KERN_SUCCESS)
    return NULL;
  else if (mach_port_move_member (mach_task_self (), port, proxies->set) != KERN_SUCCESS)
    {
      mach_port_mod_refs (mach_task_self (), port, MACH_PORT_RIGHT_RECEIVE, -1);
      return NULL;
    }
  proxy = enter (proxies, number, port, once);
  if (proxy == NULL)
    mach_port_mod_refs (mach_task_self (), port, MACH_PORT_RIGHT_RECEIVE, -1);
  else
    proxy->wanted = proxy->received_from = true;
  return proxy;
}

/* A proxy does not learn when the port's new receiver raises the queue limit.  */
static void
make_room (mach_port_t port)
{
  mach_port_status_t status;

  if (mach_port_get_receive_status (mach_task_self (), port, &status) == KERN_SUCCESS
      && status.mps_qlimit == 0)
    mach_port_set_qlimit (mach_task_self (), port, 1);
}

struct proxy *
proxies_adopt (struct proxies *proxies, uint32_t number, mach_port_t port)
{
  struct proxy *proxy = enter (proxies, number, port, false);
  mach_port_t notify;

  if (proxy == NULL)
    return NULL;
  if (mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, &notify) == KERN_SUCCESS)
    {
      if (mach_port_move_member (mach_task_self (), notify, proxies->set) == KERN_SUCCESS
          && map_put (&proxies->by_port, notify, proxy))
        {
          proxy->notify = notify;
          make_room (port);
          return proxy;
        }
      mach_port_mod_refs (mach_task_self (), notify, MACH_PORT_RIGHT_RECEIVE, -1);
    }
  leave (proxies, proxy);
  return NULL;
}

/* Puts the proxy's port into the port set, or takes it out.  A send-once proxy has only one
   message, so its port may stay in the set while that is prepared.  */
static void
update_port_set (struct proxies *proxies, struct proxy *proxy)
{
  bool receive = proxy->wanted && (proxy->suspended_by == NULL || proxy->once);

  if (proxy->received_from == receive)
    return;
  proxy->received_from = receive;
  mach_port_move_member (mach_task_self (), proxy->port, receive ? proxies->set : MACH_PORT_NULL);
}

void
proxies_receive (struct proxies *proxies, struct proxy *proxy, bool receive)
{
  proxy->wanted = receive;
  update_port_set (proxies, proxy);
}

void
proxies_note_suspended (struct proxy *proxy, struct proxy **owner)
{
  let_go (proxy); /* the receive thread may have had a message before another thread came */
  *owner = proxy;
  proxy->suspended_by = owner;
}

void
proxies_suspend (struct proxies *proxies, struct proxy *proxy, struct proxy **owner)
{
  proxies_note_suspended (proxy, owner);
  update_port_set (proxies, proxy);
}

void
proxies_resume (struct proxies *proxies, struct proxy *proxy)
{
  proxy->suspended_by = NULL;
  update_port_set (proxies, proxy);
}

static struct proxy *
take_first (struct list *list)
{
  if (list_empty (list))
    return NULL;

  struct proxy *proxy = CONTAINER (list->next, struct proxy, node);
  list_remove (&proxy->node);
  return proxy;
}

/* Returns whether PROXY may leave the port set without a round.  Otherwise it joins WAITING.  */
static bool
depart_or_wait (struct proxies *proxies, struct proxy *proxy, struct list *waiting)
{
  bool departs = list_empty (waiting) && proxies->departures < PROXIES_DEPARTURES_MAX;

  if (departs)
    proxies->departures++;
  else
    list_append (waiting, &proxy->node);
  return departs;
}

static void
end_port (struct proxies *proxies, struct proxy *proxy, bool keep)
{
  /* the send right keeps the name in use */
  mach_port_insert_right (mach_task_self (), proxy->port, proxy->port, MACH_MSG_TYPE_MAKE_SEND);
  if (keep)
    mach_port_move_member (mach_task_self (), proxy->port, MACH_PORT_NULL);
  else
    mach_port_mod_refs (mach_task_self (), proxy->port, MACH_PORT_RIGHT_RECEIVE, -1);
  list_append (&proxies->ended, &proxy->node);
}

bool
proxies_destroy (struct proxies *proxies, struct proxy *proxy, bool keep)
{
  let_go (proxy);
  if (proxy->once && proxy->used && proxies->spares < PROXIES_SPARE_MAX)
    {
      /* its only right is gone and its only message was received, so the port is as good as new */
      proxies_receive (proxies, proxy, true);
      proxies->spare[proxies->spares++] = proxy->port;
      leave (proxies, proxy);
      return true;
    }
  map_remove (&proxies->by_number, proxy->number);
  proxy->destroyed = true;
  list_remove (&proxy->node);
  if (keep || depart_or_wait (proxies, proxy, &proxies->doomed))
    {
      end_port (proxies, proxy, keep);
      return true;
    }
  if (++proxies->doomed_count > PROXIES_DOOMED_MAX)
    proxies_end_oldest (proxies);
  return false;
}

void
proxies_end_doomed (struct proxies *proxies, struct proxy *proxy)
{
  list_remove (&proxy->node);
  proxies->doomed_count--;
  end_port (proxies, proxy, false);
}

bool
proxies_end_oldest (struct proxies *proxies)
{
  struct proxy *proxy = take_first (&proxies->doomed);

  if (proxy != NULL)
    proxies_end_doomed (proxies, proxy);
  return proxy != NULL;
}

bool
proxies_admit_close (struct proxies *proxies, struct proxy *proxy)
{
  return depart_or_wait (proxies, proxy, &proxies->to_close);
}

struct proxy *
proxies_next_to_close (struct proxies *proxies)
{
  return take_first (&proxies->to_close);
}

bool
proxies_need_round (const struct proxies *proxies)
{
  return proxies->departures >= PROXIES_DEPARTURES_MAX / 2 || !list_empty (&proxies->doomed)
         || !list_empty (&proxies->to_close);
}

void
proxies_bury (struct proxies *proxies)
{
  struct proxy *proxy;

  while ((proxy = take_first (&proxies->ended)) != NULL)
    {
      map_remove (&proxies->by_port, proxy->port);
      mach_port_deallocate (mach_task_self (), proxy->port);
      drop_notify (proxies, proxy);
      free (proxy);
    }
}

mach_port_t
proxies_release (struct proxies *proxies, struct proxy *proxy, bool renew)
{
  mach_port_t port = proxy->port, new;

  if (renew
      && mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, &new) == KERN_SUCCESS)
    {
      proxies_destroy (proxies, proxy, false);
      return new;
    }
  proxies_receive (proxies, proxy, false);
  leave (proxies, proxy);
  return port;
}
