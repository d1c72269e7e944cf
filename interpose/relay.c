/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "interpose/relay.h"

#include "core/base/status.h"
#include "interpose/call_order.h"
#include "interpose/message_ids.h"
#include "interpose/recall_once.h"
#include "interpose/send_message.h"
#include "interpose/tasks.h"
#include "mach/reply.h"

#include <mach/mig_errors.h>
#include <mach/notify.h>
#include <stdlib.h>
#include <time.h>

/* A port whose waiting messages another thread will pass on.  */
struct passing
{
  struct job job;
  struct interposer *interposer;
  struct known_port *known;
};

void
relay_give_way (struct interposer *interposer)
{
  pthread_mutex_unlock (&interposer->lock);
  nanosleep (&(struct timespec){ 0, GIVE_WAY_NS }, NULL);
  pthread_mutex_lock (&interposer->lock);
}

/* --- what the watcher is told ----------------------------------------------------------------- */

static void
tell_watcher (struct interposer *interposer, const struct translation *translation, uint64_t target)
{
  const struct interpose_watcher *watcher = &interposer->watcher;
  struct interpose_message message = {
    .header = translation->header,
    .target = target,
    .reply = translation->reply_key,
    .rights = translation->keys,
    .rights_count = translation->keys_count,
    .from = translation->from->number,
    .to = translation->to->dead ? 0 : translation->to->number,
  };

  watcher->message (watcher->ctx, &message);
  for (uint32_t i = 0; i < translation->keys_count; i++)
    if (translation->keys[i] & KEY_PASSING && translation->keys[i] != INTERPOSE_KEY_DEAD)
      watcher->right_died (watcher->ctx, translation->keys[i]);
}

/* --- interrupted waits ------------------------------------------------------------------------ */

/* Answers that the call was interrupted, in place of the kernel.  The other answer may still come,
   so PROXY's port is not used again.  */
static void
answer_interrupted (struct proxy *proxy)
{
  mig_reply_header_t reply = reply_with_code (proxy->request, proxy->port,
                                              MACH_MSG_TYPE_MAKE_SEND_ONCE, KERN_INTERRUPTED);

  proxy->interrupted
      = mach_msg (&reply.Head, MACH_SEND_MSG, sizeof reply, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL)
        == MACH_MSG_SUCCESS;
}

bool
relay_end_waits (struct interposer *interposer, const struct holder *holder)
{
  struct map *send_onces = &interposer->ports.send_onces;
  bool any = false;

  for (size_t i = 0; i < send_onces->slots; i++)
    {
      struct proxy *proxy = send_onces->keys[i] != 0 ? send_onces->values[i] : NULL;

      if (proxy == NULL || proxy->request != ID_GSYNC_WAIT || proxy->about != holder)
        continue;
      any = true;
      if (proxy->call != NULL)
        kernel_call_abort (&interposer->ports, proxy->call);
      else if (!proxy->interrupted) /* another interposer has the call, or it is answered already */
        answer_interrupted (proxy);
    }
  return any;
}

/* --- requests --------------------------------------------------------------------------------- */

/* Destroys HEADER, a received message whose port has died.  */
static void
discard (struct interposer *interposer, mach_msg_header_t *header)
{
  struct translation translation;

  translation_begin (&translation, interposer, header);
  translation.is_doomed = true;
  translate (&translation, MACH_PORT_NULL, 0);
  send_nowhere (header);
  translation_end (&translation);
}

/* Passes HEADER on to KNOWN.  If SEND_ONCE is not null, the message is sent by it and does not wait
   for room.  */
static void
pass (struct interposer *interposer, struct known_port *known, struct holder *from,
      mach_port_t send_once, bool recalled, mach_msg_header_t *header)
{
  struct ports *ports = &interposer->ports;
  const struct proxy *proxy = send_once != MACH_PORT_NULL ? ports_proxy_of (known, from) : NULL;
  struct translation translation;

  translation_begin (&translation, interposer, header);
  translation.chases = proxy != NULL && !known->refilling ? proxy->chases : known->chases;
  translation.from = from;
  translation.owner = from == ports->exec_view ? ports->outside : from;
  translation.to = translation.body_to = known->home;
  translation.target = known;
  translation.recalled = recalled;
  tasks_prepare_request (interposer, &translation, known);
  known->pins++;
  known->translating = true;
  if (send_once != MACH_PORT_NULL)
    translate (&translation, send_once, MACH_MSG_TYPE_MOVE_SEND_ONCE);
  else
    {
      translate (&translation, known->port, MACH_MSG_TYPE_COPY_SEND);
      header->msgh_remote_port = known->port; /* the port may have moved meanwhile */
    }
  known->translating = false;
  tasks_note_request (interposer, &translation, known);
  if (!recalled && !known->hidden) /* a recalled message was shown when it first came */
    tell_watcher (interposer, &translation, known->key);
  else if (!recalled && translation.reply != NULL)
    translation.reply->hidden = true;
  if (header->msgh_id == ID_INTERRUPT_OPERATION && known->task_of != NULL)
    relay_end_waits (interposer, known->task_of);
  if (translation.is_doomed)
    send_nowhere (header);
  else
    send_request (interposer, known, &translation);
  translation_end (&translation);
  known->pins--;
  ports_look_later (ports, known);
}

static void
resume_senders (struct interposer *interposer, struct known_port *known)
{
  for (struct proxy *proxy = known->proxies; proxy != NULL; proxy = proxy->next)
    proxy_pause (&interposer->ports, proxy, false);
}

static bool
is_passable (const struct known_port *known)
{
  return !known->busy && !known->held && !known->translating;
}

void
relay_pass_waiting (struct interposer *interposer, struct known_port *known)
{
  struct queued_message *queued;

  if (known->draining || known->held || known->translating)
    return;
  known->pins++;
  while (is_passable (known) && (queued = queue_take (&known->waiting)) != NULL)
    {
      known->draining = true;
      if (known->dead)
        {
          discard (interposer, &queued->header);
          if (queued->send_once != MACH_PORT_NULL)
            mach_port_deallocate (mach_task_self (), queued->send_once);
        }
      else
        pass (interposer, known, queued->from, queued->send_once, queued->recalled,
              &queued->header);
      queued_free (&interposer->ports, queued);
    }
  if (known->waiting.count <= WAITING_RESUME && !known->held)
    resume_senders (interposer, known);
  known->draining = false;
  known->pins--;
}

static void
pass_in_turn (struct job *job)
{
  struct passing *passing = (struct passing *)job;
  struct interposer *interposer = passing->interposer;

  pthread_mutex_lock (&interposer->lock);
  passing->known->pins--;
  ports_look_later (&interposer->ports, passing->known);
  relay_pass_waiting (interposer, passing->known);
  pthread_mutex_unlock (&interposer->lock);
  free (passing);
}

void
relay_pass_soon (struct interposer *interposer, struct known_port *known)
{
  struct passing *passing = memory_or_wait (sizeof *passing);

  *passing = (struct passing){ { .run = pass_in_turn }, interposer, known };
  known->pins++;
  workers_submit (interposer->passers, &passing->job);
}

void
relay_hand_over (struct interposer *interposer, struct known_port *known)
{
  known->draining = false;
  if (known->waiting.first != NULL)
    relay_pass_soon (interposer, known);
  else if (!known->held)
    resume_senders (interposer, known);
}

void
relay_put_back (struct interposer *interposer, struct queued_message *queued, mach_port_t port,
                mach_msg_type_name_t disposition)
{
  struct translation translation;

  translation_begin (&translation, interposer, &queued->header);
  translation.from = translation.owner = queued->from;
  translation.to = translation.body_to = interposer->ports.outside;
  translation.recalled = queued->recalled;
  translate (&translation, port, disposition);
  send_to_own_port (&queued->header);
  translation_end (&translation);
}

/* --- what arrives ----------------------------------------------------------------------------- */

static void
answer_came (struct interposer *interposer, struct proxy *proxy, mach_msg_header_t *header)
{
  struct translation translation;

  call_order_note_send_once (interposer, proxy->holder);
  translation_begin (&translation, interposer, header);
  translation.chases = proxy->chases;
  /* The rights to an adopted proxy are the outside's own, and so is a port that they bring.  */
  translation.brings_port_back = header->msgh_id == MACH_NOTIFY_PORT_DESTROYED
                                 && proxy->holder->outside && !proxy->request_moved
                                 && proxy->earlier == NULL;
  translation.from = proxy->holder;
  translation.to = translation.body_to = proxy->origin;
  /* A task that is leaving gets the answer when it has its own rights back.  */
  if (proxy->origin->leaving)
    translation.body_to = interposer->ports.outside;
  tasks_prepare_answer (interposer, &translation, proxy);
  translate (&translation, send_once_of (proxy), MACH_MSG_TYPE_MOVE_SEND_ONCE);
  if (!proxy->hidden)
    tell_watcher (interposer, &translation, proxy->key);
  if (translation.is_doomed)
    send_nowhere (header);
  else
    send_at_once (header);
  translation_end (&translation);
  send_once_used (&interposer->ports, proxy);
}

static void
request_came (struct interposer *interposer, struct proxy *proxy, mach_msg_header_t *header)
{
  struct known_port *known = proxy->known;
  mach_port_t send_once = MACH_PORT_NULL;

  if (known->dead)
    {
      discard (interposer, header);
      return;
    }
  if (MACH_MSGH_BITS_LOCAL (header->msgh_bits) == MACH_MSG_TYPE_PORT_SEND_ONCE)
    {
      send_once = proxy_earlier_send_once (proxy);
      call_order_note_send_once (interposer, proxy->holder);
    }
  if (!call_order_hold (interposer, known, proxy->holder, header))
    {
      if (is_passable (known) && known->waiting.first == NULL)
        {
          pass (interposer, known, proxy->holder, send_once, false, header);
          if (known->waiting.first != NULL) /* others came during the translation */
            relay_pass_waiting (interposer, known);
          return;
        }
      queue_put (&known->waiting, header, proxy->holder, send_once);
    }
  if (known->waiting.count >= WAITING_PAUSE && !interposer->recalling)
    proxy_pause (&interposer->ports, proxy, true);
  if (!known->busy)
    relay_pass_waiting (interposer, known);
}

static void
name_died (struct interposer *interposer, mach_port_t name)
{
  struct ports *ports = &interposer->ports;
  struct proxy *send_once = map_get (&ports->send_onces, name);
  struct known_port *known = ports_known_at (ports, name);

  mach_port_deallocate (mach_task_self (), name); /* the notification has a reference of its own */
  if (send_once != NULL)
    {
      mach_port_deallocate (mach_task_self (), name);
      send_once_dead (ports, send_once);
    }
  else if (known != NULL && !known->dead)
    {
      known->dead = true;
      if (known->task_of != NULL)
        tasks_died (interposer, known->task_of);
      ports_look_later (ports, known);
    }
}

/* Handles a message to a proxy that is gone: its port has died, or was given back to a task.
   move_receive and interpose_detach_all make sure that no message for a living port is under way
   then.  */
static void
late_message_came (struct interposer *interposer, mach_msg_header_t *header)
{
  struct known_port *known = ports_known_at (&interposer->ports, header->msgh_local_port);

  dr_assert (known == NULL || known->dead || probe_is (&interposer->ports, header));
  discard (interposer, header);
}

static bool
is_no_senders (const struct proxy *proxy, const mach_msg_header_t *header)
{
  return header->msgh_id == MACH_NOTIFY_NO_SENDERS
         && MACH_MSGH_BITS_LOCAL (header->msgh_bits) == MACH_MSG_TYPE_PORT_SEND_ONCE
         && header->msgh_local_port
                == (proxy->notify != MACH_PORT_NULL ? proxy->notify : proxy->port);
}

static void
notice_came (struct interposer *interposer, const mach_msg_header_t *header)
{
  if (header->msgh_id == MACH_NOTIFY_DEAD_NAME)
    name_died (interposer, ((const mach_dead_name_notification_t *)header)->not_port);
  else
    {
      recall_notice (interposer, header);
      call_order_after_fence (interposer);
    }
}

void
relay_message (struct interposer *interposer, mach_msg_header_t *header)
{
  struct proxy *proxy = ports_proxy_at (&interposer->ports, header->msgh_local_port);

  if (header->msgh_local_port == interposer->ports.notices)
    notice_came (interposer, header);
  else if (proxy == NULL)
    late_message_came (interposer, header);
  else if (recall_probe (interposer, proxy, header))
    ;
  else if (proxy->known == NULL)
    answer_came (interposer, proxy, header);
  else if (is_no_senders (proxy, header))
    proxy_no_senders (&interposer->ports, proxy,
                      ((const mach_no_senders_notification_t *)header)->not_count);
  else if (header->msgh_local_port == proxy->notify)
    mach_msg_destroy (header);
  else
    request_came (interposer, proxy, header);
}
