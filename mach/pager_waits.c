/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "mach/pager_waits.h"

#include "mach/aborter.h"
#include "mach/limits.h"
#include "mach/resident.h"

/* One touch.  It lies on its thread's stack.  */
struct pager_wait
{
  struct pager_wait *next;
  const struct pager_waiter *waiter;
  const mach_msg_header_t *message; /* that has the memory; NULL: it is WINDOW */
  vm_address_t window;
  size_t window_bytes;
  struct aborter *aborter; /* only a vm_read has one, and it has no memory */
  mach_port_t thread;
  unsigned looks_left; /* until it is late; a clock would also count a stall of this machine */
  bool is_ended;
};

void
pager_waits_init (struct pager_waits *waits)
{
  *waits = (struct pager_waits){};
  pthread_mutex_init (&waits->lock, NULL);
}

static void
begin (struct pager_wait *wait)
{
  struct pager_waits *waits = wait->waiter->waits;

  wait->thread = mach_thread_self ();
  pthread_mutex_lock (&waits->lock);
  wait->next = waits->first;
  __atomic_store_n (&waits->first, wait, __ATOMIC_RELAXED);
  pthread_mutex_unlock (&waits->lock);
}

static void
finish (struct pager_wait *wait)
{
  struct pager_waits *waits = wait->waiter->waits;
  struct pager_wait **link = &waits->first;

  pthread_mutex_lock (&waits->lock);
  while (*link != wait)
    link = &(*link)->next;
  __atomic_store_n (link, wait->next, __ATOMIC_RELAXED);
  pthread_mutex_unlock (&waits->lock);
  if (wait->aborter != NULL)
    aborter_stop (wait->aborter);
  mach_port_deallocate (mach_task_self (), wait->thread);
}

bool
pager_waits_touch (const struct pager_waiter *waiter, const mach_msg_header_t *message)
{
  struct pager_wait wait = { .waiter = waiter, .message = message, .looks_left = PAGER_WAIT_LOOKS };

  begin (&wait);
  bool good = resident_touch (message);
  finish (&wait);
  if (wait.is_ended)
    resident_allow (message); /* the kernel would not send it on */
  return good;
}

size_t
pager_waits_copy (const struct pager_waiter *waiter, vm_address_t window, uint8_t *data,
                  size_t bytes, bool to_window)
{
  struct pager_wait wait = { .waiter = waiter,
                             .window = window,
                             .window_bytes = bytes,
                             .looks_left = to_window ? PAGER_WAIT_WRITE_LOOKS : PAGER_WAIT_LOOKS };
  uint8_t *to = to_window ? (uint8_t *)window : data, *from = to_window ? data : (uint8_t *)window;
  size_t done = 0;

  begin (&wait);
  while (done < bytes && resident_copy (to + done, from + done, vm_page_size))
    done += vm_page_size;
  finish (&wait);
  return done;
}

mach_msg_return_t
pager_waits_read (const struct pager_waiter *waiter, struct given *given)
{
  struct aborter aborter = {};
  struct pager_wait wait
      = { .waiter = waiter, .aborter = &aborter, .looks_left = PAGER_WAIT_READ_LOOKS };

  begin (&wait);
  mach_msg_return_t result = give_wait (given);
  finish (&wait);
  return result;
}

static bool
holds_up_others (const struct pager_waiter *waiter)
{
  unsigned running;
  size_t waiting;

  workers_owner_status (waiter->workers, waiter->owner, &running, &waiting);
  return waiting > 0;
}

/* The thread wakes up in the kernel, tries again, and finds memory that may not be touched.  */
static void
end (struct pager_wait *wait)
{
  if (wait->message != NULL)
    resident_forbid (wait->message);
  else
    vm_protect (mach_task_self (), wait->window, wait->window_bytes, FALSE, VM_PROT_NONE);
  thread_abort (wait->thread);
  wait->is_ended = true;
}

void
pager_waits_tick (struct pager_waits *waits, uint64_t now)
{
  if (now < pager_waits_deadline (waits))
    return;
  waits->look_at = now + PAGER_WAIT_LOOK_US;
  pthread_mutex_lock (&waits->lock);
  for (struct pager_wait *wait = waits->first; wait != NULL; wait = wait->next)
    if (wait->looks_left > 0)
      wait->looks_left--;
    else if (wait->aborter != NULL)
      aborter_start (wait->aborter, wait->thread);
    else if (!wait->is_ended && holds_up_others (wait->waiter))
      end (wait);
  pthread_mutex_unlock (&waits->lock);
}

uint64_t
pager_waits_deadline (const struct pager_waits *waits)
{
  return __atomic_load_n (&waits->first, __ATOMIC_RELAXED) != NULL ? waits->look_at : UINT64_MAX;
}
