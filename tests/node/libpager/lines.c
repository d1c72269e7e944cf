/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the lines in which messages wait for clients that do not receive.  */
#include "mach/kernel_message.h"
#include "mach/memory_ids.h"
#include "mach/newcomer.h"
#include "memory_object_user.h"
#include "world.h"

/* Makes a client of MACHINE whose control port has room for one message.  Returns that port.  */
static mach_port_t
join_deaf (struct world *w, uint32_t machine, mach_port_t name)
{
  mach_port_t control = mach_reply_port ();
  mach_port_set_qlimit (mach_task_self (), control, 1);
  world_announce (w->object, machine);
  memory_object_init (w->object, control, name, vm_page_size);
  return control;
}

static void
end_port (mach_port_t port)
{
  mach_port_mod_refs (mach_task_self (), port, MACH_PORT_RIGHT_RECEIVE, -1);
}

/* Returns the id of the next message at PORT.  0: none has come within MS milliseconds.  */
static mach_msg_id_t
next_id (mach_port_t port, mach_msg_timeout_t ms)
{
  struct kernel_message m;
  if (mach_msg (&m.head, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof m, port, ms, MACH_PORT_NULL))
    return 0;
  mach_msg_destroy (&m.head);
  return m.head.msgh_id;
}

/* A kernel panics at a LOCK of a page that it was refused.  The client asks for a page after its
   drop, while the LOCK that takes this page still waits.  */
static void
late_refusal_follows_locks (void)
{
  enum { LIMIT_MS = 500 };
  struct world w;
  mach_port_t name = mach_reply_port ();
  mach_msg_id_t id, before[2] = {};
  pager_set_defaults (PAGER_HOLD_US, LIMIT_MS, 1);
  world_begin (&w, 1, false);
  mach_port_t control = join_deaf (&w, NEWCOMER_LOCAL, name);
  memory_object_data_request (w.object, control, 0, vm_page_size, VM_PROT_READ);
  next_id (control, LIMIT_MS); /* memory_object_ready */
  next_id (control, LIMIT_MS); /* the page */
  pager_flush (w.pager, 1);
  memory_object_data_request (w.object, control, 0, vm_page_size, VM_PROT_READ);
  AWAIT (statistics_of (w.pager).requests == 2);
  while ((id = next_id (control, PAGER_KERNEL_ANSWER_MS / 2)) && id != ID_MEMORY_OBJECT_DESTROY)
    {
      before[0] = before[1];
      before[1] = id;
    }
  check (id && before[0] == ID_MEMORY_OBJECT_LOCK_REQUEST
             && before[1] == ID_MEMORY_OBJECT_DATA_ERROR,
         "a dropped kernel gets a late refusal between the last LOCK and its end", "%d %d %d",
         before[0], before[1], id);
  end_port (control);
  end_port (name);
  check (world_end (&w), "the pager ends after that refusal", "the pager is still there");
  pager_set_defaults (PAGER_HOLD_US, PAGER_KERNEL_ANSWER_MS, PAGER_AHEAD_PAGES);
}

/* Without the news of its end, the kernel would wait for ever, and keep its old pages.  */
static void
lost_supply_is_told (void)
{
  struct world w;
  mach_port_t name = mach_reply_port ();
  mach_msg_id_t id, before = 0;
  world_begin (&w, 1, false);
  w.store.unreadable = true;
  mach_port_t control = join_deaf (&w, NEWCOMER_LOCAL, name);
  memory_object_data_request (w.object, control, 0, vm_page_size, VM_PROT_READ);
  while ((id = next_id (control, PAGER_KERNEL_ANSWER_MS / 2)) && id != ID_MEMORY_OBJECT_DESTROY)
    before = id;
  check (id && before == ID_MEMORY_OBJECT_DATA_ERROR,
         "a kernel whose page cannot be sent gets an error, and learns of its end", "%d %d", before,
         id);
  end_port (control);
  end_port (name);
  check (world_end (&w), "the pager ends after that page", "the pager is still there");
}

/* Lets COUNT clients ask for all pages at the same time, so that their lines share the data.  */
static void
ask_together (struct world *w, const mach_port_t *control, unsigned count)
{
  uint64_t wanted = statistics_of (w->pager).pages_supplied + count * w->pages;
  for (unsigned i = 0; i < count; i++)
    memory_object_data_request (w->object, control[i], 0, w->pages * vm_page_size, VM_PROT_READ);
  AWAIT (statistics_of (w->pager).pages_supplied >= wanted
         || statistics_of (w->pager).lost_clients);
}

/* One machine's lines have 2 MiB each, and more than 256 MiB together.  A slow machine has 3 MiB in
   its only line.  */
static void
full_lines_cost_their_machine (void)
{
  enum { SLOW = 7, HOSTILE = 8, OBJECTS = 3, CLIENTS = 44, LIMIT_MS = 60000 };
  struct world slow, w[OBJECTS];
  mach_port_t control[OBJECTS][CLIENTS], name = mach_reply_port ();
  unsigned lost = 0, ended = 0;
  pager_set_defaults (PAGER_HOLD_US, LIMIT_MS, 1);
  world_begin (&slow, STORE_PAGES, false);
  mach_port_t slow_control = join_deaf (&slow, SLOW, name);
  for (unsigned mib = 0; mib < 3; mib++)
    ask_together (&slow, &slow_control, 1);
  for (unsigned i = 0; i < OBJECTS; i++)
    {
      world_begin (&w[i], STORE_PAGES, false);
      w[i].store.untouched = true;
      for (unsigned k = 0; k < CLIENTS; k++)
        control[i][k] = join_deaf (&w[i], HOSTILE, name);
      for (unsigned mib = 0; mib < 2; mib++)
        ask_together (&w[i], control[i], CLIENTS);
    }
  for (unsigned ms = 0; !lost && ms < PAGER_KERNEL_ANSWER_MS; ms += 10, sleep_ms (10))
    for (unsigned i = 0; i < OBJECTS; i++)
      lost += statistics_of (w[i].pager).lost_clients;
  unsigned slow_lost = statistics_of (slow.pager).lost_clients;
  check (lost > 0 && slow_lost == 0, "full lines cost the machine that has most in them",
         "%u of its clients were dropped, and %u of the slow one", lost, slow_lost);
  end_port (slow_control);
  end_port (name);
  for (unsigned i = 0; i < OBJECTS; i++)
    {
      for (unsigned k = 0; k < CLIENTS; k++)
        end_port (control[i][k]);
      ended += world_end (&w[i]);
    }
  check (ended == OBJECTS && world_end (&slow), "the pagers end after their lines", "%u", ended);
  pager_set_defaults (PAGER_HOLD_US, PAGER_KERNEL_ANSWER_MS, PAGER_AHEAD_PAGES);
}

void
test_lines (void)
{
  late_refusal_follows_locks ();
  lost_supply_is_told ();
  full_lines_cost_their_machine ();
}
