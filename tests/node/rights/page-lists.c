/* SPDX-License-Identifier: GPL-2.0-or-later */
/* page-lists [MIB]: tests on this node how netmsg takes pages out of memory.  Prints "passed".
   MIB is the size of an object whose pages the kernel cannot list.  Without MIB the object is
   small, and the program pretends that.  */
#include "paged.h"
#include "steps.h"

#include "mach/controls.h"
#include "mach/flush.h"
#include "mach/lost_memory.h"
#include "mach/name_port.h"
#include "tests/node/clock.h"

#include <mach/gnumach.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#define PAGE_BYTES 4096
#define SUPPLY_BYTES (256 << 10)
#define PRETENDED_PAGES_MAX 16
#define DELAY_MS_MAX 2000 /* of all checks of one hostile object */

enum { PROXY = 1, INIT = 2200 };

static unsigned listed_pages_max = -1u;
static struct controls controls;
static mach_port_t object, control;
static vm_address_t mapped;

typeof (name_port_pages) __real_name_port_pages, __wrap_name_port_pages;

kern_return_t
__wrap_name_port_pages (mach_port_t name, vm_page_info_array_t *pages,
                        mach_msg_type_number_t *count)
{
  kern_return_t result = __real_name_port_pages (name, pages, count);

  if (*count <= listed_pages_max)
    return result;
  *count = 0;
  return KERN_NO_SPACE;
}

static bool
is_any_page (const vm_page_info_t *page)
{
  return true;
}

/* Does what netmsg does to dirty pages, and wires the first page after the listing.  */
static bool
return_wired_page (void)
{
  struct page_history history = {};
  vm_address_t address;
  vm_size_t bytes = 3 * PAGE_BYTES;
  struct paged *paged = paged_new (PAGED_SILENT, bytes, &address);
  struct object_pages list;
  mach_port_t name;

  CHECK (paged != NULL);
  paged_answer (paged);
  CHECK (((volatile char *)address)[0] == 0 && ((volatile char *)address)[2 * PAGE_BYTES] == 0);
  CHECK (vm_region (mach_task_self (), &address, &bytes, &(vm_prot_t){ 0 }, &(vm_prot_t){ 0 },
                    &(vm_inherit_t){ 0 }, &(boolean_t){ 0 }, &name, &(vm_offset_t){ 0 })
         == KERN_SUCCESS);
  list = object_pages_list (name, &history, true);
  CHECK (object_pages_choose (&list, is_any_page) == 2);
  CHECK (vm_wire (mach_host_self (), mach_task_self (), address, PAGE_BYTES, VM_PROT_READ)
         == KERN_SUCCESS);
  object_pages_return (name, &list, 2);
  CHECK (flush_is_pending (name, 0, PAGE_BYTES));
  while (object_pages_list (name, &history, true).count != 1)
    usleep (1000);
  CHECK (vm_wire (mach_host_self (), mach_task_self (), address, PAGE_BYTES, VM_PROT_NONE)
         == KERN_SUCCESS);
  while (flush_is_pending (name, 0, PAGE_BYTES))
    usleep (1000);
  return object_pages_list (name, &history, true).count == 0;
}

/* Maps an object whose pager is this thread, and returns the kernel's name port in *NAME.  */
static bool
begin (uint64_t bytes, mach_port_t *name)
{
  struct wire_right rights[2] = { { .reference = WIRE_LOCAL }, { .reference = WIRE_LOCAL } };
  mach_msg_type_name_t disposition;

  object = new_pair ();
  CHECK (vm_map (mach_task_self (), &mapped, bytes, 0, TRUE, object, 0, FALSE, VM_PROT_READ,
                 VM_PROT_READ, VM_INHERIT_SHARE)
         == KERN_SUCCESS);
  CHECK (message_receive (&message, object, WAIT_MS) == MACH_MSG_SUCCESS);
  CHECK (message_next_right (&message, &control, &disposition));
  CHECK (message_next_right (&message, name, &disposition));
  CHECK (memory_object_ready (control, FALSE, MEMORY_OBJECT_COPY_DELAY) == KERN_SUCCESS);
  rights[0].name = control;
  rights[1].name = *name;
  controls_see_off (&controls, PROXY,
                    &(struct wire_message){ .id = INIT, .rights = rights, .rights_count = 2 });
  return true;
}

static void
supply (uint64_t from, uint64_t to)
{
  static alignas (PAGE_BYTES) char pages[SUPPLY_BYTES];

  controls_answered (&controls, control, from, to);
  for (; from < to; from += SUPPLY_BYTES)
    memory_object_data_supply (control, from, (vm_offset_t)pages,
                               to - from < SUPPLY_BYTES ? to - from : SUPPLY_BYTES, FALSE,
                               VM_PROT_NONE, FALSE, MACH_PORT_NULL);
}

static pid_t
start_reader (uint64_t offset)
{
  pid_t child = fork ();

  if (child == 0)
    _exit (((volatile char *)mapped)[offset]);
  return child;
}

/* The refusal of page 1 stays in the kernel, because the thread that asked is gone.  */
static bool
leave_refusal (void)
{
  pid_t child = start_reader (PAGE_BYTES);

  CHECK (child > 0 && message_receive (&message, object, WAIT_MS) == MACH_MSG_SUCCESS);
  CHECK (kill (child, SIGKILL) == 0 && waitpid (child, NULL, 0) == child);
  CHECK (controls_admit_refusal (&controls, control, PAGE_BYTES, 2 * PAGE_BYTES));
  CHECK (memory_object_data_error (control, PAGE_BYTES, PAGE_BYTES, KERN_FAILURE) == KERN_SUCCESS);
  controls_answered (&controls, control, PAGE_BYTES, 2 * PAGE_BYTES); /* as after a vain supply */
  return true;
}

/* Gives the kernel all pages but the refused one, which are more than it can list.  */
static bool
fill (uint64_t bytes, mach_port_t name)
{
  struct page_history nothing = {};

  supply (0, PAGE_BYTES);
  supply (2 * PAGE_BYTES, bytes);
  CHECK (object_pages_list (name, &nothing, true).too_many);
  return true;
}

static bool
is_bus_error (uint64_t offset)
{
  pid_t child = start_reader (offset);
  int status;

  return child > 0 && waitpid (child, &status, 0) == child && WIFSIGNALED (status)
         && WTERMSIG (status) == SIGBUS;
}

static bool
check_and_lose_unlisted_object (uint64_t bytes)
{
  struct page_history history;
  mach_port_t name;

  if (!begin (bytes, &name) || !leave_refusal () || !fill (bytes, name))
    return false;
  CHECK (!controls_may_lock (&controls, control, 0, 2 * PAGE_BYTES));
  CHECK (controls_may_lock (&controls, control, 2 * PAGE_BYTES, bytes));
  if (!fill (bytes, name))
    return false;
  CHECK (vm_wire (mach_host_self (), mach_task_self (), mapped, PAGE_BYTES, VM_PROT_READ)
         == KERN_SUCCESS);
  controls_history (&controls, PROXY, &history);
  memory_is_lost (workers_create (1), object, &history);
  while (refs (object, MACH_PORT_RIGHT_RECEIVE) > 0)
    usleep (1000);
  CHECK (is_bus_error (2 * PAGE_BYTES) && is_bus_error (bytes - PAGE_BYTES));
  /* A task cannot end while one of its threads waits for the wired page.  */
  CHECK (vm_deallocate (mach_task_self (), mapped, bytes) == KERN_SUCCESS);
  return true;
}

/* Fills the limit with the current object, whose pages the kernel cannot return.  */
static bool
kept_pages_stay_counted (void)
{
  mach_port_t stuck = control, name;

  controls.dirty_bytes_max = SUPPLY_BYTES;
  CHECK (controls_admit_dirty (&controls, stuck, SUPPLY_BYTES));
  CHECK (!controls_admit_dirty (&controls, stuck, PAGE_BYTES));
  CHECK (controls.dirty_bytes == SUPPLY_BYTES);
  if (!begin (PAGE_BYTES, &name))
    return false;
  /* One instruction can need two pages.  */
  CHECK (controls_admit_dirty (&controls, control, PAGE_BYTES));
  CHECK (controls_admit_dirty (&controls, control, PAGE_BYTES));
  CHECK (controls.dirty_bytes == SUPPLY_BYTES + 2 * PAGE_BYTES);
  return true;
}

/* Each wired page is a piece of its own, and there is one for each thread that flushes.  */
static bool
wired_pieces_leave_threads (void)
{
  enum { STEP_BYTES = 2 * PAGE_BYTES, BYTES = FLUSHERS_MAX * STEP_BYTES };
  mach_port_t name;

  if (!begin (BYTES, &name))
    return false;
  for (uint64_t at = 0; at < BYTES; at += STEP_BYTES)
    {
      supply (at, at + PAGE_BYTES);
      CHECK (vm_wire (mach_host_self (), mach_task_self (), mapped + at, PAGE_BYTES, VM_PROT_READ)
             == KERN_SUCCESS);
    }
  long began_ms = now_ms ();
  CHECK (!controls_lacks_pages (&controls, control, 0, PAGE_BYTES));
  CHECK (now_ms () - began_ms < DELAY_MS_MAX);
  vm_address_t wired = mapped;
  listed_pages_max = -1u;
  supply (BYTES, BYTES + SUPPLY_BYTES);
  if (!kept_pages_stay_counted ())
    return false;
  listed_pages_max = PRETENDED_PAGES_MAX;
  if (!return_wired_page ())
    return false;
  CHECK (vm_deallocate (mach_task_self (), wired, BYTES) == KERN_SUCCESS);
  controls_proxy_ends (&controls, PROXY);
  return true;
}

/* The history has a long range without pages, and too many pages lie behind it.  */
static bool
empty_range_costs_little (void)
{
  const uint64_t far = 1ull << 44;
  mach_port_t name;

  if (!begin (PAGE_BYTES, &name))
    return false;
  controls_answered (&controls, control, 0, far);
  supply (far, far + SUPPLY_BYTES);
  long began_ms = now_ms ();
  for (int i = 0; i < 1000; i++)
    {
      CHECK (!controls_lacks_pages (&controls, control, 0, PAGE_BYTES));
      CHECK (now_ms () - began_ms < DELAY_MS_MAX);
    }
  return true;
}

/* The name port of the object with all dirty pages is on its way to the pager.  */
static bool
ended_object_makes_room (void)
{
  mach_port_t ended, name;

  controls.dirty_bytes_max = SUPPLY_BYTES;
  if (!begin (PAGE_BYTES, &ended))
    return false;
  CHECK (controls_admit_dirty (&controls, control, SUPPLY_BYTES));
  vm_address_t first = mapped;
  if (!begin (PAGE_BYTES, &name))
    return false;
  CHECK (vm_deallocate (mach_task_self (), first, PAGE_BYTES) == KERN_SUCCESS);
  CHECK (controls_admit_dirty (&controls, control, PAGE_BYTES));
  CHECK (controls.dirty_bytes == PAGE_BYTES);
  for (unsigned i = 0; i <= MACH_PORT_QLIMIT_MAX; i++)
    CHECK (name_port_flush (ended, 0, PAGE_BYTES, true) == KERN_INVALID_ARGUMENT);
  controls_proxy_ends (&controls, PROXY);
  return true;
}

/* Returned pages would only wait in the object's port.  */
static bool
moved_object_stays_counted (void)
{
  mach_port_t name;
  vm_object_info_t info;

  controls.dirty_bytes_max = SUPPLY_BYTES;
  if (!begin (SUPPLY_BYTES, &name))
    return false;
  CHECK (controls_admit_dirty (&controls, control, SUPPLY_BYTES));
  supply (0, SUPPLY_BYTES);
  controls_proxy_closes (&controls, PROXY);
  CHECK (!controls_admit_dirty (&controls, control, PAGE_BYTES));
  CHECK (controls.dirty_bytes == SUPPLY_BYTES
         && name_port_info (name, &info, NULL) == KERN_SUCCESS);
  CHECK (info.voi_resident_page_count == SUPPLY_BYTES / PAGE_BYTES);
  CHECK (controls_begin (&controls, PROXY, name) && controls.dirty_bytes == SUPPLY_BYTES);
  CHECK (controls_admit_dirty (&controls, control, PAGE_BYTES));
  CHECK (controls.dirty_bytes == PAGE_BYTES);
  controls_proxy_ends (&controls, PROXY);
  return true;
}

/* A changed private copy shadows the object.  Its mapping does not keep the name port.  */
static bool
destroyed_object_answers_at_once (void)
{
  mach_port_t name, top, shadow;
  vm_address_t copy = 0;
  vm_object_info_t info;

  if (!begin (SUPPLY_BYTES, &name))
    return false;
  supply (0, SUPPLY_BYTES);
  CHECK (vm_map (mach_task_self (), &copy, PAGE_BYTES, 0, TRUE, object, 0, TRUE, VM_PROT_DEFAULT,
                 VM_PROT_DEFAULT, VM_INHERIT_NONE)
         == KERN_SUCCESS);
  *(volatile char *)copy = 1;
  CHECK (mach_vm_region_info (mach_task_self (), copy, &(vm_region_info_t){ 0 }, &top)
         == KERN_SUCCESS);
  CHECK (top != name);
  for (; top != name; top = shadow)
    CHECK (name_port_info (top, &info, &shadow) == KERN_SUCCESS);
  CHECK (memory_object_destroy (control, KERN_FAILURE) == KERN_SUCCESS);
  CHECK (name_port_info (name, &info, &shadow) == KERN_INVALID_ARGUMENT);
  controls_proxy_ends (&controls, PROXY);
  return true;
}

static bool
withstand_hostile_objects (void)
{
  listed_pages_max = PRETENDED_PAGES_MAX;
  controls_proxy_ends (&controls, PROXY);
  return wired_pieces_leave_threads () && empty_range_costs_little () && kept_pages_stay_counted ();
}

int
main (int argc, char **argv)
{
  uint64_t bytes = (argc > 1 ? atol (argv[1]) : 1) << 20;

  bool passed = moved_object_stays_counted ();
  if (argc == 1)
    listed_pages_max = PRETENDED_PAGES_MAX;
  passed = passed && ended_object_makes_room () && destroyed_object_answers_at_once ()
           && return_wired_page () && check_and_lose_unlisted_object (bytes)
           && withstand_hostile_objects ();
  puts (passed ? "passed" : why);
  return 0;
}
