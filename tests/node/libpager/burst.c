/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the end of a mapping with many changed pages.  */
#include "memory_object_user.h"
#include "world.h"

#include <errno.h>

enum { LIMIT_MS = 500 }; /* for a silent kernel */

/* The receiving thread calls pager_report_extent only in a server that has this function.  */
error_t
pager_read_pages (struct user_pager_info *store, vm_offset_t offset, vm_size_t length,
                  vm_address_t *buffer, vm_size_t *read, int *write_lock)
{
  return EOPNOTSUPP;
}

/* Asks OBJECT for a page far behind its end.  A send-once right passes the limit of its queue.  */
static void
ask_behind_end (mach_port_t object)
{
  mach_port_t port = mach_reply_port ();
  union
  {
    mach_msg_header_t head;
    char bytes[256];
  } request;
  mach_port_insert_right (mach_task_self (), port, port, MACH_MSG_TYPE_MAKE_SEND);
  memory_object_data_request (port, MACH_PORT_NULL, 1 << 30, vm_page_size, VM_PROT_READ);
  mach_msg (&request.head, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof request, port, 0,
            MACH_PORT_NULL);
  mach_port_destroy (mach_task_self (), port);
  request.head.msgh_bits
      = MACH_MSGH_BITS_COMPLEX | MACH_MSGH_BITS (MACH_MSG_TYPE_MAKE_SEND_ONCE, 0);
  request.head.msgh_remote_port = object;
  request.head.msgh_local_port = MACH_PORT_NULL;
  mach_msg (&request.head, MACH_SEND_MSG, request.head.msgh_size, 0, MACH_PORT_NULL, 0,
            MACH_PORT_NULL);
}

/* The kernel returns all pages of an object.  A last message keeps the thread that receives them,
   as many more pages would.  */
static void
burst_of_pages (void)
{
  struct world w, other;
  unsigned saved = 0;
  world_begin (&w, STORE_PAGES, false);
  for (unsigned i = 0; i < STORE_PAGES; i++)
    poke (w.at + i * vm_page_size, 'X');
  mach_port_move_member (mach_task_self (), w.object, MACH_PORT_NULL);
  world_unmap (w.at, STORE_PAGES);
  w.store.extent_waits = true;
  ask_behind_end (w.object);
  mach_port_move_member (mach_task_self (), w.object, bucket->portset);
  AWAIT (w.store.extent_waited);
  world_begin (&other, 1, false);
  check (byte_at (other.at) == 'a' && w.store.extent_waited && w.store.extent_waits,
         "an object does not wait for the pages of another one", "%d", w.store.extent_waited);
  w.store.extent_waits = false;
  w.at = world_map (w.object, STORE_PAGES, READ_WRITE);
  for (unsigned i = 0; i < STORE_PAGES; i++)
    saved += byte_at (w.at + i * vm_page_size) == 'X';
  unsigned writes = statistics_of (w.pager).writes;
  check (saved == STORE_PAGES && writes < STORE_PAGES / 2, "these pages are written in runs",
         "%u pages, %u writes", saved, writes);
  check (world_end (&w) & world_end (&other), "both pagers end", "a pager is still there");
}

/* The control port waits in the last message of a burst, so nobody receives from it.  */
static void
full_control_port (void)
{
  enum { PAGES = 8 };
  struct world w;
  unsigned saved = 0;
  pager_set_defaults (PAGER_HOLD_US, LIMIT_MS, PAGER_AHEAD_PAGES);
  world_begin (&w, PAGES, false);
  for (unsigned i = 0; i < PAGES; i++)
    poke (w.at + i * vm_page_size, 'X');
  mach_port_move_member (mach_task_self (), w.object, MACH_PORT_NULL);
  world_unmap (w.at, PAGES);
  for (unsigned i = 0; i < 2 * MACH_PORT_QLIMIT_DEFAULT; i++)
    pager_sync (w.pager, 0);
  sleep_ms (2 * LIMIT_MS);
  mach_port_move_member (mach_task_self (), w.object, bucket->portset);
  w.at = world_map (w.object, PAGES, READ_WRITE);
  for (unsigned i = 0; i < PAGES; i++)
    saved += byte_at (w.at + i * vm_page_size) == 'X';
  check (saved == PAGES, "many syncs during a slow burst lose no page", "%u pages", saved);
  check (world_end (&w), "the pager ends after them", "the pager is still there");
}

/* The same for a supply, to which the kernel owes no answer.  */
static void
late_supply (void)
{
  struct world w;
  mach_port_t control = mach_reply_port (), name = mach_reply_port ();
  pager_set_defaults (PAGER_HOLD_US, LIMIT_MS, 1);
  world_begin (&w, 3, false);
  mach_port_set_qlimit (mach_task_self (), control, 2); /* for READY and the first page */
  memory_object_init (w.object, control, name, vm_page_size);
  for (unsigned i = 0; i < 2; i++)
    {
      memory_object_data_request (w.object, control, i * vm_page_size, vm_page_size, READ_WRITE);
      AWAIT (statistics_of (w.pager).supplies > i);
    }
  mach_port_move_member (mach_task_self (), w.object, MACH_PORT_NULL);
  memory_object_data_return (w.object, control, 0, (vm_offset_t)w.store.data + 2 * vm_page_size,
                             vm_page_size, TRUE, FALSE);
  sleep_ms (2 * LIMIT_MS);
  mach_port_move_member (mach_task_self (), w.object, bucket->portset);
  AWAIT (w.store.data[0] == 'c');
  check (w.store.data[0] == 'c', "a supply that finds no room loses no page", "%c",
         w.store.data[0]);
  mach_port_mod_refs (mach_task_self (), control, MACH_PORT_RIGHT_RECEIVE, -1);
  mach_port_mod_refs (mach_task_self (), name, MACH_PORT_RIGHT_RECEIVE, -1);
  check (world_end (&w), "the pager ends after it", "the pager is still there");
}

int
main (void)
{
  bucket = ports_create_bucket ();
  if (pager_start_workers (bucket, &requests))
    return 1;
  burst_of_pages ();
  full_control_port ();
  late_supply ();
  return check_result ("libpager-burst");
}
