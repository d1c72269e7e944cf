/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes the kernel give back the memory of destroyed messages, ports and tasks.

   The kernel keeps that memory in caches until its last free pages go.  init ends programs before
   that, and servers refuse long requests.  So the machine would lose the memory for good.

   The caches also tell how much memory the page tables take.  */
#include <pthread.h>
#include <string.h>
#include <unistd.h>
#include <mach/vm_statistics.h>
#include <mach_debug/mach_debug.h>
#include "init.h"
#include "mach/kernel_caches.h"

#define TABLE_CACHES "pmap_L" /* their names end with the tables' level */

enum {
  LOOK_US = 250000,
  PAUSE_LOOKS = 20, /* the kernel empties its caches at most once in 5 s */
  /* Each emptying prints lines on the console.  So it waits until less than FREE_PART of the
     memory is free, and more than IDLE_PART lies idle in the caches.  */
  FREE_PART = 2,
  IDLE_PART = 16,
  CACHES_MAX = 128,
};

struct cache_use
{
  vm_size_t idle_bytes, table_bytes;
};

static _Atomic vm_size_t table_bytes;

static struct cache_use
read_caches (void)
{
  static cache_info_t room[CACHES_MAX];
  cache_info_t *caches = room;
  mach_msg_type_number_t count = CACHES_MAX;
  struct cache_use use = {};

  if (host_slab_info (boot.host_priv, &caches, &count))
    return use;
  for (unsigned i = 0; i < count; i++)
    {
      use.idle_bytes += caches[i].nr_free_slabs * caches[i].slab_size;
      if (strncmp (caches[i].name, TABLE_CACHES, strlen (TABLE_CACHES)) == 0)
        use.table_bytes += caches[i].nr_objs * caches[i].obj_size;
    }
  if (caches != room)
    vm_deallocate (mach_task_self (), (vm_address_t)caches, count * sizeof *caches);
  return use;
}

static bool
is_worth_reading (vm_size_t memory_bytes)
{
  struct vm_statistics now;

  if (vm_statistics (mach_task_self (), &now))
    return false;
  vm_size_t free_bytes = now.free_count * vm_page_size;
  vm_size_t kernel_bytes
      = memory_bytes - free_bytes - (now.active_count + now.inactive_count) * vm_page_size;
  return free_bytes < memory_bytes / FREE_PART && kernel_bytes > memory_bytes / IDLE_PART;
}

/* These calls can wait for memory, so the thread that ends programs must not make them.  */
static void *
watch (void *argument)
{
  const vm_size_t memory_bytes = (vm_size_t)argument;

  caller_gets_last_pages ();
  for (unsigned looks = PAUSE_LOOKS;; usleep (LOOK_US))
    {
      struct cache_use use
          = is_worth_reading (memory_bytes) ? read_caches () : (struct cache_use){};

      table_bytes = use.table_bytes;
      if (looks < PAUSE_LOOKS)
        looks++;
      else if (use.idle_bytes > memory_bytes / IDLE_PART)
        {
          kernel_caches_empty ();
          report ("asked the kernel to free its caches; its `no more room' is no error");
          looks = 0;
        }
    }
  return NULL;
}

vm_size_t
page_table_bytes (void)
{
  return table_bytes;
}

void
kernel_caches_prepare (vm_size_t memory_bytes)
{
  pthread_t thread;

  if (pthread_create (&thread, NULL, watch, (void *)memory_bytes))
    report ("cannot watch the kernel's caches");
}
