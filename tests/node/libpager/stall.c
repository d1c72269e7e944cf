/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The machine's memory runs out for longer than libpager's time limits.  The kernel is not dropped
   for that, and no copy fails.

   A thread that waits for a page can have its task's map locked.  So there are three processes: one
   has the pagers, one causes the stall, and one holds the memory that ends it.  */
#include "world.h"

#include <errno.h>
#include <hurd.h>
#include <hurd/process.h>
#include <mach/mach_host.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
  LIMIT_MS = 500,
  STALL_MS = 6 * LIMIT_MS, /* a copy may take two limits, and two more after some progress */
  LOOK_MS = 1000,
  POLL_MS = 50,
  END_MS = 60000,
  INIT_PID = 1,
  PAGES = STORE_PAGES, /* more than a processor keeps free */
  RESERVE_BYTES = 64 << 20,
};

static volatile struct
{
  bool stalled, over;
  bool read_ended, sync_ended, copy_ended;
  bool all_waited; /* no thread got all its pages in the stall */
  error_t copy_error;
  unsigned bad_pages;
} *shared;

static void
start_thread (void *(*run) (void *))
{
  pthread_t thread;

  pthread_create (&thread, NULL, run, NULL);
}

/* --- The stall -------------------------------------------------------------------------- */

static volatile bool may_fill;
static volatile vm_size_t filled_pages;

static void *
fill (void *unused)
{
  struct vm_statistics memory;
  vm_address_t at = 0;

  comes_true (&may_fill, END_MS);
  vm_statistics (mach_task_self (), &memory);
  vm_size_t pages = memory.free_count + memory.active_count + memory.inactive_count;
  vm_allocate (mach_task_self (), &at, pages * vm_page_size, TRUE);
  for (; !shared->over && filled_pages < pages; filled_pages++)
    *(volatile char *)(at + filled_pages * vm_page_size) = 1;
  return NULL;
}

/* Returns when the filling thread has to wait for a page.  */
static void
use_up_memory (void)
{
  struct vm_statistics memory;
  vm_size_t before;

  may_fill = true;
  do
    {
      before = filled_pages;
      sleep_ms (LOOK_MS);
      vm_statistics (mach_task_self (), &memory);
    }
  while (before != filled_pages || (vm_size_t)memory.free_count > before);
}

/* Lets this thread go on without free memory.  Threads that it starts later would do so, too.  */
static error_t
wire_self (void)
{
  extern char __executable_start[], end[];
  mach_port_t host;
  error_t error = get_privileged_ports (&host, NULL);

  if (!error)
    error = vm_wire (host, mach_task_self (), (vm_address_t)__executable_start,
                     end - __executable_start, VM_PROT_READ);
  return error ? error : thread_wire (host, mach_thread_self (), TRUE);
}

/* init is suspended meanwhile, because it would end a program.  */
static bool
stall (void)
{
  mach_port_t init, holder;
  vm_address_t reserve = 0;

  vm_allocate (mach_task_self (), &reserve, RESERVE_BYTES, TRUE);
  pid_t pid = fork ();
  if (pid == 0)
    {
      memset ((void *)reserve, 1, RESERVE_BYTES);
      _exit (raise (SIGSTOP));
    }
  waitpid (pid, NULL, WUNTRACED);
  start_thread (fill);
  bool ready = !proc_pid2task (getproc (), INIT_PID, &init)
               && !proc_pid2task (getproc (), pid, &holder) && !wire_self ()
               && !task_suspend (init);
  if (ready)
    {
      use_up_memory ();
      shared->stalled = true;
      sleep_ms (STALL_MS);
      shared->all_waited = (!shared->copy_ended || shared->copy_error)
                           && (!shared->read_ended || shared->bad_pages);
      shared->over = true;
      vm_deallocate (holder, reserve, RESERVE_BYTES);
      task_resume (init);
    }
  kill (pid, SIGKILL);
  return ready;
}

/* --- The pagers ------------------------------------------------------------------------- */

static struct world zeroes, copied;

/* A supply of these pages waits for memory inside the kernel.  */
static void *
read_zeroes (void *unused)
{
  comes_true (&shared->stalled, END_MS);
  for (unsigned i = 0; i < PAGES; i++)
    shared->bad_pages += byte_at (zeroes.at + i * vm_page_size) != 0;
  shared->read_ended = true;
  return NULL;
}

/* The kernel's answer is late, because the request waits behind such a supply.  */
static void *
sync_zeroes (void *unused)
{
  comes_true (&shared->stalled, END_MS);
  for (; !shared->over; sleep_ms (POLL_MS))
    pager_sync (zeroes.pager, TRUE);
  shared->sync_ended = true;
  return NULL;
}

/* The source needs new pages, which the kernel cannot take back for the next ones.  */
static void *
copy_pages (void *unused)
{
  size_t bytes = PAGES * vm_page_size;
  vm_address_t source = 0;

  vm_allocate (mach_task_self (), &source, bytes, TRUE);
  comes_true (&shared->stalled, END_MS);
  shared->copy_error
      = pager_memcpy (copied.pager, copied.object, 0, (void *)source, &bytes, READ_WRITE);
  shared->copy_ended = true;
  return NULL;
}

int
main (void)
{
  vm_address_t page = 0;

  setvbuf (stdout, NULL, _IOLBF, 0);
  vm_allocate (mach_task_self (), &page, vm_page_size, TRUE);
  vm_inherit (mach_task_self (), page, vm_page_size, VM_INHERIT_SHARE);
  shared = (void *)page;
  shared->stalled = false;
  pager_set_defaults (PAGER_HOLD_US, LIMIT_MS, PAGER_AHEAD_PAGES);
  bucket = ports_create_bucket ();
  pager_start_workers (bucket, &requests);
  world_begin (&zeroes, PAGES, false);
  world_begin (&copied, PAGES, false);
  zeroes.store.untouched = true;
  byte_at (zeroes.at); /* starts the library's threads */
  start_thread (read_zeroes);
  start_thread (sync_zeroes);
  start_thread (copy_pages);
  pid_t pid = fork ();
  if (pid == 0)
    _exit (!stall ());
  waitpid (pid, NULL, 0);

  check (shared->all_waited, "the machine has stalled", "it has not");
  comes_true (&shared->copy_ended, END_MS);
  check (shared->copy_ended && !shared->copy_error, "a copy outlasts the stall", "error %d",
         shared->copy_error);
  comes_true (&shared->read_ended, END_MS);
  check (shared->read_ended && shared->bad_pages == 0, "faults outlast it", "%u have failed",
         shared->bad_pages);
  check (comes_true (&shared->sync_ended, END_MS) && statistics_of (zeroes.pager).lost_clients == 0
             && statistics_of (copied.pager).lost_clients == 0,
         "the kernel is not dropped", "it is, or a sync does not end");
  return check_result ("pager-stall");
}
