/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "interpose/interpose.h"

#include "interpose/relay.h"
#include "interpose/tasks.h"
#include "interpose/threads.h"

struct interposer *
interpose_new (const struct interpose_watcher *watcher, bool follow)
{
  struct interposer *interposer = memory_or_wait (sizeof *interposer);
  bool good;

  interposer->watcher = *watcher;
  interposer->follow = follow;
  pthread_mutex_init (&interposer->lock, NULL);
  pthread_cond_init (&interposer->changed, NULL);
  if (!ports_init (&interposer->ports))
    return NULL;
  interposer->ports.died = watcher->right_died;
  interposer->ports.ctx = watcher->ctx;
  interposer->senders = workers_create (SENDERS_MAX);
  interposer->passers = workers_create (PASSERS_MAX);
  pthread_mutex_lock (&interposer->lock);
  threads_next_leader (interposer);
  good = interposer->leader != NULL && interposer->senders != NULL && interposer->passers != NULL
         && threads_start_watch (interposer);
  pthread_mutex_unlock (&interposer->lock);
  return good ? interposer : NULL;
}

bool
interpose_is_needed (struct interposer *interposer)
{
  const struct ports *ports = &interposer->ports;
  bool needed;

  pthread_mutex_lock (&interposer->lock);
  needed = ports->send_onces_count > 0 || ports->only_earlier > 0 || ports->proxies_count > 0
           || ports->known_count > 0;
  pthread_mutex_unlock (&interposer->lock);
  return needed;
}

void
interpose_wait (struct interposer *interposer, int32_t pid,
                bool (*enough) (void *ctx, unsigned tasks), void *ctx)
{
  pthread_mutex_lock (&interposer->lock);
  while (!enough (ctx, tasks_count (interposer, pid)))
    pthread_cond_wait (&interposer->changed, &interposer->lock);
  pthread_mutex_unlock (&interposer->lock);
}

void
interpose_wake (struct interposer *interposer)
{
  pthread_mutex_lock (&interposer->lock);
  pthread_cond_broadcast (&interposer->changed);
  pthread_mutex_unlock (&interposer->lock);
}

void
interpose_exclude (struct interposer *interposer, void (*call) (void *ctx), void *ctx)
{
  pthread_mutex_lock (&interposer->lock);
  call (ctx);
  pthread_mutex_unlock (&interposer->lock);
}

struct known_port *
interpose_keep_port (struct interposer *interposer, mach_port_t right, uint64_t *key)
{
  struct known_port *known;

  pthread_mutex_lock (&interposer->lock);
  known = ports_identify (&interposer->ports, right, interposer->ports.outside);
  known->keeps++;
  *key = known->key;
  pthread_mutex_unlock (&interposer->lock);
  return known;
}

void
interpose_forget_port (struct interposer *interposer, struct known_port *port)
{
  pthread_mutex_lock (&interposer->lock);
  port->keeps--;
  ports_look_later (&interposer->ports, port);
  pthread_mutex_unlock (&interposer->lock);
}
