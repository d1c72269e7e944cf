/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "interpose/call_order.h"

#include "interpose/limits.h"
#include "interpose/message_ids.h"
#include "interpose/recall_once.h"

#include <stdint.h>
#include <stdlib.h>

/* The calls of one task that wait for a fence.  */
struct fenced_calls
{
  struct fenced_calls *next;
  struct known_port *known; /* the task's kernel port */
  struct message_queue queue;
  uint64_t fence;
  unsigned fences;     /* that the first call has waited for, this one included */
  unsigned send_onces; /* the interposer's count when the fence was sent */
};

void
call_order_note_send_once (struct interposer *interposer, struct holder *from)
{
  interposer->send_onces_came++;
  from->used_send_once = true;
}

static void
wait_for_fence (struct interposer *interposer, struct fenced_calls *calls)
{
  calls->fences++;
  calls->send_onces = interposer->send_onces_came;
  calls->fence = recall_send_fence (interposer);
}

/* A call without a reply right could be overtaken by the next one of the same thread.  */
static bool
is_call_about_ports (const mach_msg_header_t *header)
{
  return header->msgh_id >= ID_PORT_FIRST && header->msgh_id <= ID_PORT_LAST
         && MACH_MSGH_BITS_REMOTE (header->msgh_bits) == MACH_MSG_TYPE_PORT_SEND_ONCE;
}

bool
call_order_hold (struct interposer *interposer, struct known_port *known, struct holder *from,
                 const mach_msg_header_t *header)
{
  struct fenced_calls *calls = interposer->fenced_calls;

  if (known->task_of != from || !from->used_send_once || !is_call_about_ports (header))
    return false;
  while (calls != NULL && calls->known != known)
    calls = calls->next;
  if (calls == NULL)
    {
      known->fenced++;
      known->pins++;
      calls = memory_or_wait (sizeof *calls);
      *calls = (struct fenced_calls){ .next = interposer->fenced_calls, .known = known };
      queue_init (&calls->queue);
      interposer->fenced_calls = calls;
    }
  queue_put (&calls->queue, header, from, MACH_PORT_NULL);
  if (calls->fences == 0)
    wait_for_fence (interposer, calls);
  return true;
}

/* Passes CALLS on, and frees it.  All of them join the port's queue first: this thread may meet a
   call there that lasts, and then another thread must find them.  */
static void
pass_calls (struct interposer *interposer, struct fenced_calls *calls)
{
  struct known_port *known = calls->known;

  while (calls->queue.first != NULL)
    queue_move (&calls->queue, &calls->queue.first, &known->waiting);
  free (calls);
  known->fenced--;
  relay_pass_waiting (interposer, known);
  known->pins--;
  ports_look_later (&interposer->ports, known);
}

void
call_order_after_fence (struct interposer *interposer)
{
  struct fenced_calls **link = &interposer->fenced_calls, *calls;

  while ((calls = *link) != NULL && calls->fence != interposer->recall.fenced)
    link = &calls->next;
  if (calls == NULL)
    return;
  if (calls->send_onces == interposer->send_onces_came)
    calls->queue.first->from->used_send_once = false;
  else if (calls->fences < HOPS_MAX)
    {
      wait_for_fence (interposer, calls);
      return;
    }
  *link = calls->next;
  pass_calls (interposer, calls);
}
