/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Touches memory in a job of a peer, where any program can be the memory's pager.

   A silent pager would keep the job's thread for ever.  Many such jobs would take all threads of
   their peer.  So a touch fails once it is late and other jobs of that peer wait for a thread.  A
   slow pager is harmless as long as nobody needs the thread.

   A peer's vm_read can wait for a pager too.  It holds up all later calls to its task, even
   task_terminate.  So it is interrupted as soon as it is late.  */
#ifndef DR_MACH_PAGER_WAITS_H
#define DR_MACH_PAGER_WAITS_H

#include "mach/give.h"
#include "mach/workers.h"

#include <mach.h>
#include <pthread.h>
#include <stdint.h>

/* All touches that are under way.  */
struct pager_waits
{
  pthread_mutex_t lock;
  struct pager_wait *first;
  uint64_t look_at; /* in microseconds; the caller of pager_waits_tick guards it */
};

/* The job in which the calling thread touches memory.  */
struct pager_waiter
{
  struct pager_waits *waits;
  struct workers *workers;
  const struct job_owner *owner; /* of the job, as the pool has set it */
};

void pager_waits_init (struct pager_waits *waits);

/* Like resident_touch, but a late page can count as missing.  MESSAGE stays the caller's.  */
bool pager_waits_touch (const struct pager_waiter *waiter, const mach_msg_header_t *message);

/* Copies BYTES between DATA and WINDOW, which maps a memory object.  Both are page-aligned.
   Returns the copied bytes, in whole pages.  Afterwards WINDOW can only be unmapped.  */
size_t pager_waits_copy (const struct pager_waiter *waiter, vm_address_t window, uint8_t *data,
                         size_t bytes, bool to_window);

/* Like give_wait, for a request vm_read to a task of this kernel.  If the call is late, the kernel
   answers it with MACH_SEND_INTERRUPTED.  */
mach_msg_return_t pager_waits_read (const struct pager_waiter *waiter, struct given *given);

/* Ends the touches that are due at NOW, in microseconds.  The deadline is the time for the next
   call, or UINT64_MAX.  */
void pager_waits_tick (struct pager_waits *waits, uint64_t now);
uint64_t pager_waits_deadline (const struct pager_waits *waits);

#endif
