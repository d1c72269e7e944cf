/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes the kernel give back the memory of destroyed messages, ports and tasks.

   The kernel keeps that memory in caches until its last free pages go.  init ends programs before
   that, and servers refuse long requests.  So the machine would lose the memory for good.  */
#include <pthread.h>
#include <unistd.h>
#include <mach/vm_statistics.h>
#include <mach_debug/mach_debug.h>
#include "init.h"

enum {
  LOOK_US = 250000,
  PAUSE_SECONDS = 5, /* the kernel empties its caches at most once in this time */
  /* Each emptying prints lines on the console.  So it waits until less than FREE_PART of the
     memory is free, and more than IDLE_PART lies idle in the caches.  */
  FREE_PART = 2,
  IDLE_PART = 16,
  CACHES_MAX = 128,
  ENDLESS_BYTES = 0x7ffff000, /* more than the kernel's address space has room for */
};

static vm_size_t
idle_bytes (void)
{
  static cache_info_t room[CACHES_MAX];
  cache_info_t *caches = room;
  mach_msg_type_number_t count = CACHES_MAX;
  vm_size_t bytes = 0;

  if (host_slab_info (boot.host_priv, &caches, &count))
    return 0;
  for (unsigned i = 0; i < count; i++)
    bytes += caches[i].nr_free_slabs * caches[i].slab_size;
  if (caches != room)
    vm_deallocate (mach_task_self (), (vm_address_t)caches, count * sizeof *caches);
  return bytes;
}

static bool
is_worth_emptying (vm_size_t memory_bytes)
{
  struct vm_statistics now;

  if (vm_statistics (mach_task_self (), &now))
    return false;
  vm_size_t free_bytes = now.free_count * vm_page_size;
  vm_size_t kernel_bytes
      = memory_bytes - free_bytes - (now.active_count + now.inactive_count) * vm_page_size;
  return free_bytes < memory_bytes / FREE_PART && kernel_bytes > memory_bytes / IDLE_PART
         && idle_bytes () > memory_bytes / IDLE_PART;
}

/* GNU Mach has no call for this.  But it empties its caches before it refuses a message for lack
   of room (kmem_valloc).  It does not read such a message.  */
static void
empty_caches (void)
{
  mach_msg (&(mach_msg_header_t){ 0 }, MACH_SEND_MSG, ENDLESS_BYTES, 0, MACH_PORT_NULL, 0,
            MACH_PORT_NULL);
  report ("asked the kernel to free its caches; its `no more room' is no error");
}

/* These calls can wait for memory, so the thread that ends programs must not make them.  */
static void *
watch (void *memory_bytes)
{
  caller_gets_last_pages ();
  for (;; usleep (LOOK_US))
    if (is_worth_emptying ((vm_size_t)memory_bytes))
      {
        empty_caches ();
        sleep (PAUSE_SECONDS);
      }
  return NULL;
}

void
kernel_caches_prepare (vm_size_t memory_bytes)
{
  pthread_t thread;

  if (pthread_create (&thread, NULL, watch, (void *)memory_bytes))
    report ("cannot watch the kernel's caches");
}
