/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Messages whose out-of-line memory must be resident before the engine and the link may use it, and
   messages that the driver must prepare.

   Nearly always the memory is there at once, so the receive thread touches it itself.  Another
   thread would cost more than all other work for a page.  If it takes long, another receive thread
   starts.  After any slow pager, messages with a pager's memory go to the touchers.  So slow pagers
   delay other messages by BRIDGE_TOUCH_US in each BRIDGE_WARY_US at most, or until a bridge_yield
   ends.  A pager that takes less than BRIDGE_LATE_US for each message does not count as slow.  */
#include "mach/bridge_internal.h"

#include "mach/kernel_object.h"
#include "mach/memory.h"
#include "mach/memory_ids.h"
#include "mach/refuse.h"
#include "mach/resident.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

/* Destroys a message whose memory cannot be had.  Its rights are destroyed too, so a sender that
   waits for an answer gets an error.  */
static void
lose (struct bridge *bridge, const struct proxy *proxy, mach_msg_header_t *message, const char *why)
{
  mach_msg_bits_t bits = message->msgh_bits;

  bridge->driver.log (bridge->driver.ctx, "a message was lost: %s", why);
  refuse_message (message);
  bridge_report_loss (bridge, proxy->number, bits);
}

/* Passes the message on, or destroys it.  *PROXY is NULL if the proxy was destroyed, and with it
   everything that was sent to it.  */
static void
touched (struct bridge *bridge, struct proxy *const *proxy, mach_msg_header_t *message, bool good)
{
  if (*proxy == NULL)
    refuse_message (message);
  else if (good)
    bridge_see_off (bridge, (*proxy)->number, message);
  else
    lose (bridge, *proxy, message, "its memory, or the position of a file in it, cannot be had");
  if (*proxy != NULL)
    proxies_resume (&bridge->proxies, *proxy);
}

/* Returns the memory that MESSAGE keeps while it waits.  Only whole pages of its inline part and of
   its rights' records count, so that a kernel's messages stay within BRIDGE_HELD_BYTES_FEW.  */
static uint64_t
held_bytes (const mach_msg_header_t *message)
{
  return resident_bytes (message)
         + trunc_page (message->msgh_size + refuse_count_rights (message) * RIGHTS_SLOT_BYTES);
}

/* Returns the user references that MESSAGE keeps while it waits.  A send-once right for the reply
   has a name of its own, whose count cannot overflow.  */
static uint32_t
held_rights (const mach_msg_header_t *message)
{
  return refuse_count_rights (message)
         + (MACH_MSGH_BITS_REMOTE (message->msgh_bits) == MACH_MSG_TYPE_PORT_SEND);
}

/* Returns whether MESSAGE has pages that the kernel returns to the memory object PROXY, which may
   be NULL.  It may have the only copy of their changes.  */
static bool
is_kernels_return (const struct bridge *bridge, const struct proxy *proxy,
                   const mach_msg_header_t *message)
{
  struct wire_walk walk;
  struct wire_item item;

  if (proxy == NULL || message->msgh_id != ID_MEMORY_OBJECT_DATA_RETURN
      || held_rights (message) != 1)
    return false;
  wire_walk (&walk, (uint8_t *)message + WIRE_HEADER_BYTES, message->msgh_size - WIRE_HEADER_BYTES);
  if (!wire_next (&walk, &item) || !item.ports || !item.is_inline || item.number != 1)
    return false;
  mach_port_t control = wire_get_port (walk.body, &item, 0);
  /* The kernel forgets an ending object's ports before it returns the last pages.  */
  return kernel_object_controls (control, proxy->port)
         || controls_proxy_of (&bridge->controls, control) == proxy->number;
}

/* --- threads that wait ------------------------------------------------------ */

/* A thread that waits for the memory of a message: a toucher, or a former receive thread.  */
struct touching
{
  struct touching *older, *newer;
  mach_port_t thread;
  struct proxy *proxy; /* NULL: it was destroyed */
  const mach_msg_header_t *message;
  uint64_t until;      /* when others may need what it holds */
  bool is_preparer;    /* the thread is of that pool */
  unsigned late_looks; /* see is_stuck */
  bool stopped;        /* it was told to stop waiting */
};

/* A kernel's messages to a memory object have their memory.  So nobody else's message may hold up
   such an object for long, which all programs of this machine share.  */
static void
begin (struct bridge *bridge, struct touching *touching, uint64_t since)
{
  bool memory = touching->proxy != NULL && touching->proxy->memory;

  touching->until = since + (memory ? BRIDGE_MEMORY_US : BRIDGE_TOUCHER_US);
  touching->older = bridge->newest;
  touching->newer = NULL;
  *(bridge->newest != NULL ? &bridge->newest->newer : &bridge->oldest) = touching;
  bridge->newest = touching;
}

static void
leave (struct bridge *bridge, struct touching *touching)
{
  *(touching->older != NULL ? &touching->older->newer : &bridge->oldest) = touching->newer;
  *(touching->newer != NULL ? &touching->newer->older : &bridge->newest) = touching->older;
}

/* False: the message's memory was forbidden, perhaps after the thread had touched it.  */
static bool
end (struct bridge *bridge, struct touching *touching)
{
  if (touching->stopped)
    bridge->giving_up--;
  else
    leave (bridge, touching);
  return !touching->stopped;
}

/* Makes the thread stop waiting for a page.  It wakes up in the kernel, tries again, and finds
   memory that may not be touched.  */
static void
give_up (struct bridge *bridge, struct touching *touching)
{
  resident_forbid (touching->message);
  thread_abort (touching->thread);
  leave (bridge, touching);
  touching->stopped = true;
  bridge->giving_up++;
}

/* Returns whether messages wait behind this one or for its thread, or may soon lack room.  A
   message can keep far more memory than its own, in the queues of its receive rights.  */
static bool
holds_up_others (const struct bridge *bridge, const struct touching *touching)
{
  struct workers_status touchers, preparers;
  mach_port_status_t port;

  if (touching->proxy == NULL || touching->proxy->memory
      || bridge->touched_bytes > bridge->message_bytes_max + BRIDGE_HELD_BYTES_SHORT
      || bridge_memory_is_short (bridge, BRIDGE_SHORTAGE_PART))
    return true;
  workers_status (bridge->touchers, &touchers);
  workers_status (bridge->preparers, &preparers);
  return touchers.waiting + (touching->is_preparer ? preparers.waiting : 0) > bridge->giving_up
         || (mach_port_get_receive_status (mach_task_self (), touching->proxy->port, &port)
                 == KERN_SUCCESS
             && port.mps_msgcount > 0);
}

/* Returns whether the late memory may never come.  Anonymous memory is mostly late because the
   whole machine is.  But a program's vm_copy keeps its source busy while it waits for its target's
   pager.  So this function counts the looks at which the machine was well.  */
static bool
is_stuck (const struct bridge *bridge, struct touching *touching)
{
  if (!resident_is_anonymous (touching->message))
    return true;
  return !is_kernels_return (bridge, touching->proxy, touching->message)
         && !bridge_memory_is_short (bridge, BRIDGE_SHORTAGE_PART)
         && ++touching->late_looks > BRIDGE_ANONYMOUS_LOOKS_MAX;
}

static void
give_up_due (struct bridge *bridge, uint64_t now)
{
  struct touching *newer;

  for (struct touching *each = bridge->oldest; each != NULL; each = newer)
    {
      newer = each->newer;
      if (now < each->until)
        continue;
      if (holds_up_others (bridge, each) && is_stuck (bridge, each))
        give_up (bridge, each);
      else
        each->until = now + BRIDGE_TOUCHER_LOOK_US;
    }
}

static uint64_t
give_up_at (const struct bridge *bridge)
{
  uint64_t at = UINT64_MAX;

  for (const struct touching *each = bridge->oldest; each != NULL; each = each->newer)
    if (each->until < at)
      at = each->until;
  return at;
}

/* --- touchers ------------------------------------------------------------- */

/* A message that waits for its memory.  Its body stays as the kernel gave it.  The meaning of its
   names may change meanwhile, so they are looked at only afterwards.  */
struct touch_job
{
  struct job job;
  struct bridge *bridge;
  struct touching touching;
  uint32_t number; /* the proxy's */
  bool prepare;    /* by the driver */
  mach_msg_header_t message[];
};

/* Touches the message of TOUCH.  The bridge is entered, and is left meanwhile.  */
static bool
touch_until_given_up (struct touch_job *touch)
{
  struct bridge *bridge = touch->bridge;
  bool good;

  touch->touching.thread = mach_thread_self ();
  begin (bridge, &touch->touching, bridge_now ());
  bridge_leave (bridge); /* the driver learns the new deadline */
  good = resident_touch (touch->message);
  bridge_enter (bridge);
  mach_port_deallocate (mach_task_self (), touch->touching.thread);
  return end (bridge, &touch->touching) && good;
}

static void
touch_and_pass_on (struct job *job)
{
  struct touch_job *touch = (struct touch_job *)job;
  struct bridge *bridge = touch->bridge;
  uint64_t bytes = held_bytes (touch->message);
  bool good = true, taken;

  if (touch->prepare) /* the driver has its own time limits */
    good = bridge->driver.prepare (bridge->driver.ctx, touch->number, touch->message);
  bridge_enter (bridge);
  if (good && resident_needed (touch->message))
    good = touch_until_given_up (touch);
  bridge->touched_rights -= held_rights (touch->message);
  bridge->touched_bytes -= bytes;
  taken = touch->prepare && good && touch->touching.proxy != NULL
          && bridge_show (bridge, touch->touching.proxy, touch->message) == BRIDGE_TAKEN;
  if (!taken)
    touched (bridge, &touch->touching.proxy, touch->message, good);
  else if (touch->touching.proxy != NULL)
    proxies_resume (&bridge->proxies, touch->touching.proxy);
  bridge_leave (bridge);
  free (touch);
}

/* The driver may wait for PROXY's peer.  So one silent peer must not get all preparers.  */
static struct job_owner *
preparations_for (struct bridge *bridge, const struct proxy *proxy)
{
  struct rights_key home;
  struct bridge_peer *peer = rights_proxy_home (bridge->rights, proxy->number, &home)
                                 ? bridge->driver.peer (bridge->driver.ctx, &home)
                                 : NULL;

  return peer != NULL ? &peer->preparations : NULL;
}

static void
touch_elsewhere (struct bridge *bridge, struct proxy *proxy, const mach_msg_header_t *message,
                 bool prepare)
{
  struct timespec pause = { 0, NO_MEMORY_PAUSE_NS };
  bool needs_pager = resident_needed (message) && !resident_is_anonymous (message);
  struct touch_job *touch;

  while ((touch = malloc (sizeof *touch + message->msgh_size)) == NULL)
    nanosleep (&pause, NULL);
  *touch = (struct touch_job){ .job = { NULL, touch_and_pass_on },
                               .bridge = bridge,
                               .number = proxy->number,
                               .prepare = prepare,
                               .touching
                               = { .message = touch->message, .is_preparer = !needs_pager } };
  memcpy (touch->message, message, message->msgh_size);
  proxies_suspend (&bridge->proxies, proxy, &touch->touching.proxy);
  if (needs_pager)
    workers_submit (bridge->touchers, &touch->job);
  else
    workers_submit_for (bridge->preparers, prepare ? preparations_for (bridge, proxy) : NULL,
                        &touch->job);
}

/* --- the receive thread ---------------------------------------------------- */

struct touch
{
  struct touching touching;
  uint64_t since, deadline; /* DEADLINE: when another receive thread takes over */
};

static bool
touch_here (struct bridge *bridge, struct proxy *proxy, mach_msg_header_t *message)
{
  struct touch touch = { .touching = { .thread = mach_thread_self (), .message = message },
                         .since = bridge_now () };
  bool good, ours;

  touch.deadline = touch.since + BRIDGE_TOUCH_US;
  proxies_note_suspended (proxy, &touch.touching.proxy);
  bridge->touch = &touch;
  bridge_leave (bridge);
  good = resident_touch (message);
  bool is_late = bridge_now () - touch.since > BRIDGE_LATE_US && !resident_is_anonymous (message);
  bridge_enter (bridge);
  ours = bridge->touch == &touch;
  if (is_late)
    bridge->wary_until = bridge_now () + BRIDGE_WARY_US;
  if (ours)
    bridge->touch = NULL;
  else
    {
      bridge->stranded--;
      good &= end (bridge, &touch.touching);
    }
  mach_port_deallocate (mach_task_self (), touch.touching.thread);
  bridge->touched_rights -= held_rights (message);
  bridge->touched_bytes -= held_bytes (message);
  touched (bridge, &touch.touching.proxy, message, good);
  return ours;
}

void
bridge_touch_tick (struct bridge *bridge)
{
  struct touch *touch = bridge->touch;
  uint64_t now = bridge_now ();

  give_up_due (bridge, now);
  if (touch == NULL || now < touch->deadline)
    return;
  touch->deadline = now + BRIDGE_TOUCH_US;
  if (touch->touching.proxy != NULL)
    proxies_suspend (&bridge->proxies, touch->touching.proxy, &touch->touching.proxy);
  if (!bridge_start_receiving (bridge))
    return;
  bridge->touch = NULL;
  bridge->stranded++;
  bridge->wary_until = now + BRIDGE_WARY_US;
  begin (bridge, &touch->touching, touch->since);
}

uint64_t
bridge_touch_deadline (const struct bridge *bridge)
{
  uint64_t here = bridge->touch != NULL ? bridge->touch->deadline : UINT64_MAX;
  uint64_t elsewhere = give_up_at (bridge);

  return here < elsewhere ? here : elsewhere;
}

/* Returns whether a message may take BYTES.  Untouched pages cost their sender nothing, so it can
   bring more than the machine has.  And the message stays when the sender ends.  */
static bool
has_room (const struct bridge *bridge, uint64_t bytes)
{
  uint64_t held
      = bridge->touched_bytes + memory_wrapped_bytes () + rights_leaving_bytes (bridge->rights);

  return bytes <= BRIDGE_HELD_BYTES_FEW
         || (bytes <= bridge->message_bytes_max + BRIDGE_HELD_BYTES_FEW
             && held + bytes <= BRIDGE_HELD_MESSAGES_MAX * bridge->message_bytes_max
             && (held <= BRIDGE_HELD_BYTES_SHORT
                 || !bridge_memory_is_short (bridge, BRIDGE_SHORTAGE_PART)));
}

/* Returns how many rights may wait in all, if a message with RIGHTS joins them.  Room stays for the
   few rights of ordinary programs, and always for those that the receive thread touches
   AT_ONCE.  */
static uint32_t
rights_max (uint32_t rights, bool at_once)
{
  if (rights > BRIDGE_TOUCHED_RIGHTS_FEW)
    return BRIDGE_TOUCHED_RIGHTS_MAX - BRIDGE_TOUCHED_RIGHTS_SPARE;
  return BRIDGE_TOUCHED_RIGHTS_MAX
         - (at_once ? 0 : BRIDGE_STRANDED_MAX * BRIDGE_TOUCHED_RIGHTS_FEW);
}

bool
bridge_admit (struct bridge *bridge, const struct proxy *proxy, mach_msg_header_t *message)
{
  if (message->msgh_size > WIRE_HEADER_BYTES + WIRE_BODY_BYTES_MAX)
    lose (bridge, proxy, message, "its inline part is too long");
  else if (!has_room (bridge, held_bytes (message)))
    lose (bridge, proxy, message, "this machine has no room for its memory");
  else
    return true;
  return false;
}

bool
bridge_touch_first (struct bridge *bridge, struct proxy *proxy, mach_msg_header_t *message,
                    bool prepare)
{
  uint32_t rights = held_rights (message);
  bool at_once = !prepare && bridge->stranded < BRIDGE_STRANDED_MAX
                 && (bridge_now () >= bridge->wary_until || resident_is_anonymous (message));

  if (rights > 0 && rights + bridge->touched_rights > rights_max (rights, at_once)
      && !is_kernels_return (bridge, proxy, message))
    {
      lose (bridge, proxy, message, "too many rights would wait for out-of-line memory");
      return true;
    }
  bridge->touched_rights += rights;
  bridge->touched_bytes += held_bytes (message);
  if (at_once)
    return touch_here (bridge, proxy, message);
  touch_elsewhere (bridge, proxy, message, prepare);
  return true;
}
