/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "mach/lost_memory.h"

#include "mach/drop_port.h"
#include "mach/kernel_object.h"
#include "mach/name_port.h"
#include "mach/refer_port.h"
#include "mach/will.h"

#include <limits.h>
#include <mach/notify.h>
#include <pthread.h>
#include <stdlib.h>
#include <time.h>

#define HELD_PAUSE_NS 1000000
#define HELD_PAUSES_MAX 1000
#define BUSY_PAUSE_NS 20000000
#define BUSY_PAUSES_MAX 25

bool
memory_is_mapped (mach_port_t port)
{
  return kernel_object_kind (port) == KERNEL_OBJECT_MEMORY;
}

/* The tracer can attach or detach between two questions, so PORT is asked before and after.  */
bool
memory_may_be_mapped (mach_port_t port)
{
  return memory_is_mapped (port) || kernel_object_kind (mach_task_self ()) != KERNEL_OBJECT_TASK
         || memory_is_mapped (port);
}

static void
pause_for (long ns)
{
  struct timespec pause = { 0, ns };

  nanosleep (&pause, NULL);
}

/* Most pages are busy only for a moment.  But the source of a vm_copy stays so while its target is
   missing, which may be a page of the same object.  */
static bool
is_busy (const vm_page_info_t *page)
{
  return page->vpi_state & VPI_STATE_BUSY;
}

/* The kernel waits before it discards such a page.  */
static bool
is_held (const vm_page_info_t *page)
{
  return page->vpi_wire_count > 0 || is_busy (page);
}

static bool
is_not_held (const vm_page_info_t *page)
{
  return !is_held (page);
}

struct lost
{
  struct job job;
  mach_port_t port;   /* the receive right */
  mach_port_t object; /* the kernel's name port for its pages */
  struct page_history history;
  struct object_pages list;
  unsigned held; /* pages at the front of the list */
};

mach_port_t
memory_name_port (mach_port_t port)
{
  vm_address_t window = 0, address;
  vm_size_t bytes;
  vm_prot_t protection, most;
  vm_inherit_t inheritance;
  boolean_t shared;
  vm_offset_t offset;
  mach_port_t name;
  kern_return_t result;

  if (vm_map (mach_task_self (), &window, vm_page_size, 0, TRUE, port, 0, FALSE, VM_PROT_READ,
              VM_PROT_READ, VM_INHERIT_NONE)
      != KERN_SUCCESS)
    return MACH_PORT_NULL;
  address = window;
  result = vm_region (mach_task_self (), &address, &bytes, &protection, &most, &inheritance,
                      &shared, &name, &offset);
  vm_deallocate (mach_task_self (), window, vm_page_size);
  return result == KERN_SUCCESS ? name : MACH_PORT_NULL;
}

static bool
find_object (struct lost *lost)
{
  if (mach_port_insert_right (mach_task_self (), lost->port, lost->port, MACH_MSG_TYPE_MAKE_SEND)
      != KERN_SUCCESS)
    return false;
  lost->object = memory_name_port (lost->port);
  mach_port_deallocate (mach_task_self (), lost->port);
  return MACH_PORT_VALID (lost->object);
}

static void
done (struct lost *lost)
{
  object_pages_free (&lost->list);
  if (MACH_PORT_VALID (lost->object))
    mach_port_deallocate (mach_task_self (), lost->object);
  free (lost);
}

/* Discards the held pages.  The kernel blocks this thread until they are held no more.  */
static void *
throw_held_away (void *argument)
{
  struct lost *lost = argument;

  object_pages_discard (lost->object, &lost->list, lost->held);
  done (lost);
  return NULL;
}

/* Returns how many calls and faults the kernel has begun on OBJECT.  UINT_MAX: it does not know the
   object any more.  */
static unsigned
calls_at (mach_port_t object)
{
  vm_object_info_t info;

  return name_port_info (object, &info, NULL) == KERN_SUCCESS ? info.voi_paging_in_progress
                                                              : UINT_MAX;
}

/* Leaves the held pages to a thread, and waits until its call in the kernel has begun.  After the
   port is destroyed, the kernel does not know the name port any more.  */
static void
leave_to_thread (struct lost *lost)
{
  mach_port_t object = lost->object;
  unsigned calls = calls_at (object);
  pthread_t thread;

  refer_port (object);
  if (pthread_create (&thread, NULL, throw_held_away, lost) != 0)
    done (lost);
  else
    {
      pthread_detach (thread);
      for (int pauses = 0; pauses < HELD_PAUSES_MAX && calls_at (object) <= calls; pauses++)
        pause_for (HELD_PAUSE_NS);
    }
  mach_port_deallocate (mach_task_self (), object);
}

/* Discards all pages that are not held, and leaves the others in LOST's list.  */
static void
throw_free_away (struct lost *lost)
{
  for (int pauses = 0;; pauses++)
    {
      lost->list = object_pages_list (lost->object, &lost->history, false);
      object_pages_discard (lost->object, &lost->list,
                            object_pages_choose (&lost->list, is_not_held));
      if (pauses == BUSY_PAUSES_MAX || object_pages_choose (&lost->list, is_busy) == 0)
        return;
      object_pages_free (&lost->list);
      pause_for (BUSY_PAUSE_NS);
    }
}

static void
lose (struct job *job)
{
  struct lost *lost = (struct lost *)job;
  mach_port_t port = lost->port;

  if (find_object (lost))
    throw_free_away (lost);
  lost->held = object_pages_choose (&lost->list, is_held);
  if (lost->held > 0)
    leave_to_thread (lost);
  else
    done (lost);
  port_set_will (port, MACH_PORT_NULL);
  mach_port_mod_refs (mach_task_self (), port, MACH_PORT_RIGHT_RECEIVE, -1);
}

void
memory_is_lost (struct workers *workers, mach_port_t port, const struct page_history *history)
{
  struct lost *lost;

  while ((lost = calloc (1, sizeof *lost)) == NULL)
    pause_for (NO_MEMORY_PAUSE_NS);
  lost->job.run = lose;
  lost->port = port;
  lost->history = *history;
  workers_submit (workers, &lost->job);
}

/* A program that has got the receive right can take the will's send-once right, and send
   anything.  */
mach_port_t
memory_bequest (const mach_msg_header_t *message)
{
  const mach_port_destroyed_notification_t *notice = (const void *)message;

  if (message->msgh_id == MACH_NOTIFY_PORT_DESTROYED && message->msgh_size == sizeof *notice
      && message->msgh_bits & MACH_MSGH_BITS_COMPLEX && message->msgh_remote_port == MACH_PORT_NULL
      && notice->not_type.msgt_name == MACH_MSG_TYPE_PORT_RECEIVE && notice->not_type.msgt_inline
      && notice->not_type.msgt_number == 1 && memory_is_mapped (notice->not_port))
    return notice->not_port;
  return MACH_PORT_NULL;
}
