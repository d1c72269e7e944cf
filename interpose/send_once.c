/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Send-once rights.  Each has a proxy of its own, which is used once.  */
#include "interpose/ports_internal.h"

#include "interpose/abort_thread.h"
#include "interpose/limits.h"

#include <stdlib.h>

#define PROBE_ID 470901

/* --- probes --- */

bool
probe_send (const struct ports *ports, mach_port_t name, uint64_t number)
{
  struct probe probe = { .header = { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_MOVE_SEND_ONCE, 0),
                                     .msgh_size = sizeof probe,
                                     .msgh_remote_port = name,
                                     .msgh_id = PROBE_ID },
                         .secret = ports->secret,
                         .number = number };

  return mach_msg (&probe.header, MACH_SEND_MSG, sizeof probe, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL)
         == MACH_MSG_SUCCESS;
}

bool
probe_is (const struct ports *ports, const mach_msg_header_t *header)
{
  return header->msgh_id == PROBE_ID && header->msgh_size == sizeof (struct probe)
         && ((const struct probe *)header)->secret == ports->secret;
}

/* Only a message can end a send-once right.  */
void
send_once_discard (struct ports *ports, mach_port_t name)
{
  if (!probe_send (ports, name, 0))
    mach_port_deallocate (mach_task_self (), name);
}

/* --- calls whose answers are not awaited --- */

static void
abort_call (struct job *job)
{
  struct kernel_call *call = (struct kernel_call *)job;

  abort_thread (call->thread);
  call->aborting = false;
}

void
kernel_call_abort (struct ports *ports, struct kernel_call *call)
{
  if (call->thread == MACH_PORT_NULL || call->aborting)
    return;
  call->aborting = true;
  call->abort.run = abort_call;
  workers_submit (ports->aborters, &call->abort);
}

/* --- proxies --- */

struct proxy *
ports_send_once_proxy (struct ports *ports, mach_port_t name, struct holder *holder,
                       struct holder *origin)
{
  struct proxy *proxy = proxy_new (ports);

  proxy->key = ++ports->last_key;
  proxy->send_once = name;
  proxy->holder = holder;
  proxy->origin = origin;
  proxy->owner = holder;
  holder_use (holder);
  holder_use (origin);
  proxy->since = ports->tick;
  proxy->older = ports->youngest;
  if (ports->youngest != NULL)
    ports->youngest->younger = proxy;
  else
    ports->oldest = proxy;
  ports->youngest = proxy;
  ports->send_onces_count++;
  ports_map_put (&ports->send_onces, name, proxy);
  return proxy;
}

static void
no_longer_young (struct ports *ports, struct proxy *proxy)
{
  if (proxy->watched)
    return;
  *(proxy->older != NULL ? &proxy->older->younger : &ports->oldest) = proxy->younger;
  *(proxy->younger != NULL ? &proxy->younger->older : &ports->youngest) = proxy->older;
  proxy->older = proxy->younger = NULL;
}

static void
forget_send_once (struct ports *ports, struct proxy *proxy)
{
  no_longer_young (ports, proxy);
  map_remove (&ports->send_onces, proxy->send_once);
  ports->send_onces_count--;
  ports->died (ports->ctx, proxy->key);
  holder_unuse (ports, proxy->holder);
  holder_unuse (ports, proxy->origin);
  if (proxy->about != NULL)
    holder_unuse (ports, proxy->about);
}

mach_port_t
send_once_of (struct proxy *proxy)
{
  if (proxy->earlier == NULL)
    return proxy->send_once;
  return proxy->earlier_count > 0 ? proxy_earlier_send_once (proxy) : MACH_PORT_DEAD;
}

void
send_once_used (struct ports *ports, struct proxy *proxy)
{
  if (proxy->earlier != NULL)
    {
      adopted_earlier_used (ports, proxy);
      return;
    }
  forget_send_once (ports, proxy);
  proxy_free (ports, proxy);
}

void
send_once_dead (struct ports *ports, struct proxy *proxy)
{
  struct kernel_call *call = proxy->call;

  if (proxy->earlier != NULL)
    {
      adopted_earlier_dead (ports, proxy);
      return;
    }
  if (call != NULL) /* the send right becomes the dead name */
    call->reply_dead = mach_port_insert_right (mach_task_self (), proxy->port, proxy->port,
                                               MACH_MSG_TYPE_MAKE_SEND)
                       == KERN_SUCCESS;
  forget_send_once (ports, proxy);
  proxy_destroy_ports (ports, proxy);
  free (proxy);
  /* Nobody needs the answer any more.  A call that begins after this abort fails at once.  */
  if (call != NULL)
    kernel_call_abort (ports, call);
}

/* Requests notifications only for older send-once rights.  Most are used at once, and a
   notification for each would double the cost of a call.  */
void
send_once_watch_young (struct ports *ports)
{
  struct proxy *proxy;

  while ((proxy = ports->oldest) != NULL && ports->tick - proxy->since >= YOUNG_TICKS)
    {
      no_longer_young (ports, proxy);
      proxy->watched = true;
      ports_watch (ports, proxy->send_once);
    }
}

void
send_once_look_at_young (struct ports *ports)
{
  for (struct proxy *proxy = ports->oldest, *younger; proxy != NULL; proxy = younger)
    {
      mach_port_type_t type;

      younger = proxy->younger;
      if (mach_port_type (mach_task_self (), proxy->send_once, &type) != KERN_SUCCESS
          || !(type & MACH_PORT_TYPE_DEAD_NAME))
        continue;
      mach_port_deallocate (mach_task_self (), proxy->send_once);
      send_once_dead (ports, proxy);
    }
}
