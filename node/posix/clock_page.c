/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The time now.

   The kernel keeps the time in a page that /dev/time offers to map.  Before the page can be
   opened, and where there is none, an RPC asks the kernel.  The page steps by whole ticks.  So
   does the RPC, unless the kernel has an HPET.  Between two ticks of the page, the processor's
   counter tells how much of the tick has passed, as soon as a few ticks have shown how fast the
   counter runs.

   Each process learns that speed by itself, so two processes disagree a little about the time
   within a tick.  /dev/time therefore has a second page, which all processes write: the latest
   time that any of them has told.  No process tells an earlier one.

   The kernel's page is mapped with VM_INHERIT_NONE: the kernel loses its own mapping of it when
   a task that inherited one ends.  A fork's child maps it anew, from the memory object, whose
   right it has inherited.

   A program that comes from another node can find clocks that are behind those it has seen.  Its
   own clocks then get a lead, which its descendants inherit.  */
#define _GNU_SOURCE
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/param.h>
#include <x86intrin.h>
#include <mach/time_value.h>
#include "guard.h"
#include "files.h"
#include "machine_page.h"
#include <hurd/io.h>

enum {
  PAGE_BYTES = 4096,
  SHARED_START = 64, /* offset in the page that all processes write */
  CALIBRATION_TICKS = 8,
  INTERPOLATED_MAX_NS
  = POSIX_TICK_NS - 100000, /* shorter than a tick, even if the clock is being slowed */
  TICK_DRIFT_PART = 8,
  OFFSET_TRIES_MAX = 3,
  OPENER_WAIT_NS = 500000000,
  OPENER_LOOK_MS = 1
};
static_assert (sizeof (struct machine_page) <= SHARED_START);
enum page_state { UNTRIED, TRYING, MAPPED, MISSING };

static struct
{
  volatile int state;
  const struct posix_thread *opener; /* the thread that is TRYING */
  long patient_until_ns; /* other threads wait for it until this uptime; 0: none has waited */
  const volatile mapped_time_value_t *page;
  mach_port_t object; /* the page's memory object */
  struct machine_page *shared;
  struct machine_page own; /* stands in where there is no shared page */
  mach_port_t host;
  struct clock_lead lead;

  /* Guarded by `lock', which nobody waits for. */
  volatile int lock;
  long first_ns, tick_ns; /* uptime at the first tick and at the last one */
  uint64_t first_counter,
      tick_counter; /* the processor's counter when each of them was first seen */
} now = { .shared = &now.own };

void
posix_clock_after_fork (void)
{
  now.page = NULL;
  now.lock = 0;
  now.patient_until_ns = 0;
  now.state = UNTRIED;
}

void
posix_clock_without_pages (void)
{
  now.state = MISSING;
}

static mach_port_t
host (void)
{
  if (now.host == MACH_PORT_NULL)
    now.host = mach_host_self ();
  return now.host;
}

static long
ns_of (const time_value64_t *value)
{
  return value->seconds * NS_PER_SECOND + value->nanoseconds;
}

/* ---- the page */

static void *
map (mach_port_t object, vm_prot_t protection, vm_inherit_t inheritance)
{
  vm_offset_t address = 0;

  if (!MACH_PORT_VALID (object)
      || syscall_vm_map (mach_task_self (), &address, PAGE_BYTES, 0, TRUE, object, 0, FALSE,
                         protection, protection, inheritance))
    return NULL;
  return (void *)address;
}

/* Tells whether PAGE is the clock of this kernel.  A program whose root directory is on another
   machine finds that machine's clock, and must ask its own kernel instead.  */
static bool
is_of_this_kernel (const void *page)
{
  time_value64_t before, after;
  mapped_time_value_t seen;

  if (host_get_uptime64 (host (), &before) || posix_guarded_copy (&seen, page, sizeof seen)
      || host_get_uptime64 (host (), &after))
    return false;
  return ns_of (&before) - POSIX_TICK_NS < ns_of (&seen.uptime_value)
         && ns_of (&seen.uptime_value) <= ns_of (&after);
}

/* Finds the two pages, and maps the one that all processes write.  A fork's child inherits that
   mapping.  */
static void
open_pages (void)
{
  mach_port_t time = MACH_PORT_NULL, shared = MACH_PORT_NULL;
  mach_port_t file;
  void *page;

  if (machine_lookup_to ("/dev/time", HURD_O_READ, &file))
    return;
  PERSISTENT (io_map (file, &time, &shared));
  drop_port (file);
  page = map (time, VM_PROT_READ, VM_INHERIT_NONE);
  if (page && is_of_this_kernel (page))
    {
      void *writable = map (shared, VM_PROT_READ | VM_PROT_WRITE, VM_INHERIT_SHARE);

      if (writable)
        now.shared = writable;
      now.object = time;
      time = MACH_PORT_NULL;
    }
  if (page)
    syscall_vm_deallocate (mach_task_self (), (vm_offset_t)page, PAGE_BYTES);
  drop_port (time);
  drop_port (shared);
}

static bool
map_page (void)
{
  if (!MACH_PORT_VALID (now.object))
    open_pages ();
  now.page = map (now.object, VM_PROT_READ, VM_INHERIT_NONE);
  return now.page != NULL;
}

/* Reads a time that the kernel may be changing.  The kernel writes the seconds, the nanoseconds and
   a copy of the seconds, so the value is whole when both seconds are equal.  */
static long
read_value (const volatile time_value64_t *value, const volatile int64_t *check)
{
  time_value64_t copy;
  do
    {
      copy.seconds = value->seconds;
      __sync_synchronize ();
      copy.nanoseconds = value->nanoseconds;
      __sync_synchronize ();
    }
  while (copy.seconds != *check);
  return ns_of (&copy);
}

/* Returns the uptime at the last tick.  Asks the kernel if MAPPED is null; the answer may then
   include a part of the next tick.  */
static long
last_tick (const volatile mapped_time_value_t *mapped)
{
  time_value64_t value;

  if (mapped)
    return read_value (&mapped->uptime_value, &mapped->check_upseconds64);
  return host_get_uptime64 (host (), &value) ? 0 : ns_of (&value);
}

static const volatile mapped_time_value_t *
page_without_files (void)
{
  return __atomic_load_n (&now.state, __ATOMIC_ACQUIRE) == MAPPED ? now.page : NULL;
}

/* Waits while another thread opens the page.  Without the shared page, this thread could tell an
   earlier time than another process has told.  The wait is limited, because the file server may be
   silent, or may need this thread.  */
static void
await_opener (void)
{
  while (now.state == TRYING && now.opener != posix_self ())
    {
      long ns = last_tick (NULL);

      if (now.patient_until_ns == 0)
        now.patient_until_ns = ns + OPENER_WAIT_NS;
      if (ns == 0 || ns >= now.patient_until_ns)
        return;
      thread_switch (MACH_PORT_NULL, SWITCH_WAIT, OPENER_LOOK_MS);
    }
}

/* Returns the kernel's page, or null: then the caller asks the kernel.  Opening the page makes
   system calls, which may ask for the time: they get null.  */
static const volatile mapped_time_value_t *
page (void)
{
  int expected = UNTRIED;
  /* Without ports from exec this is one of the node's first servers: there are no files yet.  */
  if (now.state == UNTRIED && posix_startup.port_count != 0
      && __atomic_compare_exchange_n (&now.state, &expected, TRYING, false, __ATOMIC_ACQ_REL,
                                      __ATOMIC_RELAXED))
    {
      now.opener = posix_self ();
      __atomic_store_n (&now.state, map_page () ? MAPPED : MISSING, __ATOMIC_RELEASE);
    }
  await_opener ();
  return page_without_files ();
}

/* ---- between two ticks */

static uint64_t
scaled (uint64_t value, uint64_t by, uint64_t of)
{
  unsigned __int128 result = (unsigned __int128)value * by / of;
  return result < LONG_MAX ? result : LONG_MAX;
}

/* Estimates the counter's value when the tick at TICK_NS began; COUNTER is its value now, when the
   tick is seen first.  Earlier ticks tell when this one should have begun.  If it is seen earlier
   than that, the estimate was late and is corrected at once.  If it is seen later, the process was
   probably paused, so the estimate moves only a little.  */
static void
begin_tick (long tick_ns, uint64_t counter)
{
  long known_ns = now.tick_ns - now.first_ns;
  uint64_t known = now.tick_counter - now.first_counter;
  uint64_t began = counter;
  if (known_ns >= CALIBRATION_TICKS * POSIX_TICK_NS && known > 0)
    {
      uint64_t tick = scaled (known, POSIX_TICK_NS, known_ns);
      began = now.tick_counter + scaled (known, tick_ns - now.tick_ns, known_ns);
      if (counter < began || counter - began >= tick)
        began = counter; /* the estimate was late, or ticks were lost */
      else
        began += (counter - began) / TICK_DRIFT_PART;
    }
  now.tick_ns = tick_ns;
  now.tick_counter = began;
}

/* Returns the nanoseconds since the tick that began at TICK_NS of uptime; 0 if that is not
   known.  */
static long
into_tick (long tick_ns)
{
  uint64_t counter = __rdtsc ();
  long into = 0;

  if (__atomic_exchange_n (&now.lock, 1, __ATOMIC_ACQUIRE))
    return 0;
  if (now.first_ns == 0)
    {
      now.first_ns = now.tick_ns = tick_ns;
      now.first_counter = now.tick_counter = counter;
    }
  if (tick_ns > now.tick_ns)
    begin_tick (tick_ns, counter);
  long known_ns = now.tick_ns - now.first_ns;
  uint64_t known = now.tick_counter - now.first_counter, passed = counter - now.tick_counter;
  if (tick_ns == now.tick_ns && known_ns >= CALIBRATION_TICKS * POSIX_TICK_NS && known > 0
      && counter > now.tick_counter)
    into = scaled (passed, known_ns, known);
  __atomic_store_n (&now.lock, 0, __ATOMIC_RELEASE);
  return into < INTERPOLATED_MAX_NS ? into : INTERPOLATED_MAX_NS;
}

/* Returns how far the time of day is ahead of the uptime.  *TICK_NS is the result of last_tick, and
   is read again.  The kernel steps both clocks at once, so both are read again if a tick came in
   between.

   The answers of an RPC may differ each time.  But the caller adds the offset to *TICK_NS, which
   gives the kernel's own time of day.  So the offset must be exact only if the caller may add it to
   LATEST_NS instead.  */
static long
read_offset (const volatile mapped_time_value_t *mapped, long latest_ns, long *tick_ns)
{
  time_value64_t time;
  long before, time_ns;

  do
    {
      before = *tick_ns;
      if (mapped)
        time_ns = read_value (&mapped->time_value, &mapped->check_seconds64);
      else
        time_ns = host_get_time64 (host (), &time) ? before : ns_of (&time);
      *tick_ns = last_tick (mapped);
    }
  while (*tick_ns != before
         && (mapped || (before < latest_ns && latest_ns - before <= INTERPOLATED_MAX_NS)));
  return time_ns - *tick_ns;
}

/* Returns the uptime.  If OFFSET is not null, *OFFSET becomes the time of day minus the
   uptime.  Neither clock goes back, unless the time of day is set.

   Any process can write the shared page, so its latest time is believed only if it is less than a
   tick ahead of the last tick.  It is read before the tick: a true one always passes.  */
static long
read_clocks (long *offset)
{
  const volatile mapped_time_value_t *mapped = page ();

  for (;;)
    {
      long latest = __atomic_load_n (&now.shared->latest_ns, __ATOMIC_ACQUIRE);
      long tick_ns = last_tick (mapped);
      if (offset)
        *offset = read_offset (mapped, latest, &tick_ns);
      long ns = mapped ? tick_ns + into_tick (tick_ns) : tick_ns;
      if (latest >= ns && latest - tick_ns <= INTERPOLATED_MAX_NS)
        return latest;
      if (__atomic_compare_exchange_n (&now.shared->latest_ns, &latest, ns, false, __ATOMIC_ACQ_REL,
                                       __ATOMIC_RELAXED))
        return ns;
    }
}

long
posix_uptime_ns (void)
{
  return read_clocks (NULL);
}

long
posix_monotonic_ns (void)
{
  return read_clocks (NULL) + now.lead.monotonic_ns;
}

void *
posix_shared_page (size_t bytes)
{
  bool shared = page () && now.shared != &now.own;

  return shared && bytes <= PAGE_BYTES - SHARED_START ? (char *)now.shared + SHARED_START : NULL;
}

unsigned
posix_machine_mark (void)
{
  unsigned *mark = page () ? &now.shared->mark : &now.own.mark, none = 0, chosen;

  if (*mark == 0)
    {
      posix_random (&chosen, sizeof chosen);
      __atomic_compare_exchange_n (mark, &none, chosen, false, __ATOMIC_SEQ_CST, __ATOMIC_RELAXED);
    }
  return *mark % (1u << POSIX_MACHINE_MARK_WIDTH);
}

long
posix_culled_ns (void)
{
  return page () ? __atomic_load_n (&now.shared->culled_ns, __ATOMIC_RELAXED) : 0;
}

void
posix_machine_load (struct machine_load *load)
{
  *load = page () ? now.shared->load : (struct machine_load){};
}

long
posix_tick_ns (void)
{
  return last_tick (page ());
}

long
posix_tick_without_files_ns (void)
{
  return last_tick (page_without_files ());
}

bool
posix_clock_is_mapped (void)
{
  return page_without_files () != NULL;
}

/* Returns the lead of the time of day.  OFFSET is the result of read_offset.  The lead ends when
   somebody sets this node's clock.  */
static long
date_lead (long offset)
{
  return labs (offset - now.lead.boot_date_ns) < HURD_LEAD_END_NS ? now.lead.date_ns : 0;
}

long
posix_realtime_ns (void)
{
  long offset, ns = read_clocks (&offset);

  return ns + offset + date_lead (offset);
}

long
posix_coarse_monotonic_ns (void)
{
  return posix_tick_ns () + now.lead.monotonic_ns;
}

long
posix_coarse_realtime_ns (void)
{
  const volatile mapped_time_value_t *mapped = page ();
  long tick_ns = last_tick (mapped), offset = read_offset (mapped, 0, &tick_ns);

  return tick_ns + offset + date_lead (offset);
}

/* ---- the lead */

struct clock_lead
posix_clock_lead (void)
{
  return now.lead;
}

/* Returns the uptime at the last tick, and stores the result of read_offset in *OFFSET.  Opens no
   file, because the machine's root directory is the next node's before a move.  */
static long
read_tick (long *offset)
{
  const volatile mapped_time_value_t *mapped = page_without_files ();
  long tick_ns = last_tick (mapped);

  /* A pause between two requests makes the offset wrong by that time.  */
  for (int tries = 0; tries < OFFSET_TRIES_MAX; tries++)
    {
      long before = tick_ns;

      *offset = read_offset (mapped, 0, &tick_ns);
      if (tick_ns - before < HURD_LEAD_END_NS / 4)
        break;
    }
  return tick_ns;
}

struct carried_clocks
posix_clock_to_carry (bool moves)
{
  struct carried_clocks carried = { .lead = now.lead };
  long offset = 0;

  if (moves)
    {
      long latest_ns = read_tick (&offset) + INTERPOLATED_MAX_NS;

      carried.monotonic_ns = latest_ns + now.lead.monotonic_ns;
      carried.date_ns = latest_ns + offset + date_lead (offset);
    }
  return carried;
}

void
posix_clock_take (const struct carried_clocks *carried)
{
  long offset = 0, tick_ns;

  now.lead = carried->lead;
  if (carried->monotonic_ns == 0)
    return;
  tick_ns = read_tick (&offset);
  now.lead = (struct clock_lead){ .monotonic_ns = MAX (carried->monotonic_ns - tick_ns, 0),
                                  .date_ns = MAX (carried->date_ns - tick_ns - offset, 0),
                                  .boot_date_ns = offset };
}

void
posix_clock_was_set (void)
{
  now.lead.date_ns = 0;
}
