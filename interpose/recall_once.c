/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "interpose/recall_once.h"

#include "interpose/circles.h"
#include "interpose/notification_requests.h"
#include "interpose/ports_internal.h"
#include "interpose/threads.h"

#include <mach/notify.h>
#include <time.h>

/* Returns the holder that made the right behind PROXY, a proxy for a send-once right.  The kernel
   gives a notification request back in an answer, so the right seems to be the outside's.  It
   counts as the task's own if it leads to another such proxy.  */
static const struct holder *
origin_of (const struct ports *ports, const struct proxy *proxy)
{
  const struct proxy *next;

  if (!proxy->was_request)
    return proxy->origin;
  request_drop (proxy->send_once, MACH_NOTIFY_DEAD_NAME);
  next = circle_proxy_behind (ports, proxy->send_once);
  return next != NULL && next->known == NULL ? proxy->holder : proxy->origin;
}

/* Tells whether PROXY, a proxy for a send-once right, leads to a task that is still interposed.
   That task must get no right that has passed us by.  */
static bool
leads_to_interposed (const struct proxy *proxy)
{
  return proxy->origin->tracked && !proxy->origin->leaving && !proxy->origin->dead;
}

/* Finds another right to the port that PROXY leads to.  The wanted probe came to PROXY.  */
static void
find_right (struct interposer *interposer, struct proxy *proxy)
{
  struct recall *recall = &interposer->recall;
  mach_msg_type_name_t type;

  if (proxy->known == NULL && !leads_to_interposed (proxy))
    {
      recall->found = send_once_of (proxy);
      recall->origin = origin_of (&interposer->ports, proxy);
      send_once_used (&interposer->ports, proxy);
      return;
    }
  /* The port has moved to another holder: take one of the rights that were kept for it.  */
  if (proxy->known != NULL && proxy->known->home->outside
      && (recall->found = proxy_earlier_send_once (proxy)) != MACH_PORT_NULL)
    return;
  /* The proxy stays, or its port was the task's own: any send-once right to it will do.  */
  if (mach_port_extract_right (mach_task_self (), proxy->port, MACH_MSG_TYPE_MAKE_SEND_ONCE,
                               &recall->found, &type)
      != KERN_SUCCESS)
    recall->found = MACH_PORT_NULL;
}

bool
recall_probe (struct interposer *interposer, struct proxy *proxy, const mach_msg_header_t *header)
{
  const struct probe *probe = (const struct probe *)header;
  struct recall *recall = &interposer->recall;

  if (!probe_is (&interposer->ports, header))
    return false;
  if (probe->number == 0 || probe->number != recall->wanted)
    return true;
  recall->came = true;
  find_right (interposer, proxy);
  pthread_cond_broadcast (&interposer->changed);
  return true;
}

void
recall_notice (struct interposer *interposer, const mach_msg_header_t *header)
{
  if (!probe_is (&interposer->ports, header))
    return;
  interposer->recall.fenced = ((const struct probe *)header)->number; /* they arrive in order */
  pthread_cond_broadcast (&interposer->changed);
}

uint64_t
recall_send_fence (struct interposer *interposer)
{
  uint64_t number;
  mach_msg_type_name_t type;
  mach_port_t fence;

  while (mach_port_extract_right (mach_task_self (), interposer->ports.notices,
                                  MACH_MSG_TYPE_MAKE_SEND_ONCE, &fence, &type)
         != KERN_SUCCESS)
    relay_give_way (interposer);
  number = ++interposer->recall.last;
  probe_send (&interposer->ports, fence, number);
  return number;
}

void
recall_fence (struct interposer *interposer)
{
  uint64_t number;

  if (threads_is_leader (interposer)) /* the leader handles one message at a time */
    return;
  number = recall_send_fence (interposer);
  while (interposer->recall.fenced < number)
    pthread_cond_wait (&interposer->changed, &interposer->lock);
}

/* Sets whether drain_port replaces the wanted probe's right.  Another thread can find that probe in
   a port that moves.  */
static void
expect_drained (struct interposer *interposer, bool expect)
{
  struct map *missing = &interposer->ports.missing_probes;

  if (expect)
    ports_map_put (missing, (uint32_t)interposer->recall.wanted, &interposer->recall.found);
  else
    map_remove (missing, (uint32_t)interposer->recall.wanted);
}

/* Our ports get messages in the order in which they were sent.  So if the fence comes before the
   probe, the probe went elsewhere, unless another interposer passes it on.  */
mach_port_t
recall_once (struct interposer *interposer, mach_port_t name, const struct holder **origin)
{
  struct recall *recall = &interposer->recall;
  uint64_t number;

  recall->came = false;
  recall->found = MACH_PORT_NULL;
  recall->origin = *origin = NULL;
  recall->wanted = ++recall->last;
  if (!probe_send (&interposer->ports, name, recall->wanted))
    return name;
  expect_drained (interposer, true);
  number = recall_send_fence (interposer);
  while (!recall->came && recall->fenced < number)
    pthread_cond_wait (&interposer->changed, &interposer->lock);
  expect_drained (interposer, false);
  *origin = recall->origin;
  return recall->found;
}

mach_port_t
recall_later (struct interposer *interposer, const struct holder **origin)
{
  expect_drained (interposer, true);
  pthread_mutex_unlock (&interposer->lock);
  nanosleep (&(struct timespec){ 0, RECALL_LOOK_MS * 1000000 }, NULL);
  pthread_mutex_lock (&interposer->lock);
  expect_drained (interposer, false);
  *origin = interposer->recall.origin;
  return interposer->recall.found;
}

void
recall_end (struct interposer *interposer)
{
  interposer->recall.wanted = 0;
}
