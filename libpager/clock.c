/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The clock for all deadlines.  It stops while the kernel cannot allocate pages.

   GNU Mach then blocks every thread that needs a page, also inside a message to the kernel.  No
   kernel can be served or heard, so none may be dropped as silent.

   The kernel does not tell when it pauses, and little free memory is usual on a GNU/Hurd.  So a
   thread tries to get pages, step by step, while a timer has deadlines.  After each success the
   time may run for two more steps.  */
#include <time.h>

#include "libpager/internal.h"

enum {
  STEPS_PER_LIMIT = 10, /* the limit is the time for which a kernel may be silent */
  /* The time goes on after so many limits, because a silent client may hold the missing memory.  */
  STANDSTILL_MAX_LIMITS = 12,
  LITTLE_FREE_PART = 4, /* with more of the memory free, the kernel does not pause */
  /* A processor keeps a few free pages, which it gives out even in a pause: one of 1,024, and at
     most 128 for each of 4 segments.  A trial takes more than that.  */
  TRIAL_PART = 512,
  TRIAL_MIN_PAGES = 8,
  TRIAL_MAX_PAGES = 520,
};

static struct
{
  pthread_mutex_t lock;
  pthread_cond_t needed; /* `stops_at` has been set */
  unsigned users;        /* timers that have deadlines */
  bool thread_runs;
  uint64_t stops_at; /* by the machine's clock; PAGES_NEVER: nobody watches the memory */
  uint64_t left_out_us, latest_us;
} state = { PTHREAD_MUTEX_INITIALIZER, PTHREAD_COND_INITIALIZER, .stops_at = PAGES_NEVER };

static uint64_t
machine_us (void)
{
  struct timespec t;
  clock_gettime (CLOCK_MONOTONIC, &t);
  return (uint64_t)t.tv_sec * 1000000 + (uint64_t)t.tv_nsec / 1000;
}

static struct timespec
timespec_of (uint64_t us)
{
  return (struct timespec){ .tv_sec = (time_t)(us / 1000000),
                            .tv_nsec = (long)(us % 1000000 * 1000) };
}

static uint64_t
step_us (void)
{
  return (uint64_t)libpager_answer_ms * 1000 / STEPS_PER_LIMIT;
}

/* Returns how long the time has stood still when the machine's clock shows MACHINE.  The caller of
   this and of let_run holds the lock.  */
static uint64_t
standstill_us (uint64_t machine)
{
  uint64_t us = machine > state.stops_at ? machine - state.stops_at : 0,
           most = (uint64_t)libpager_answer_ms * 1000 * STANDSTILL_MAX_LIMITS;
  return us < most ? us : most;
}

/* Ends a standstill.  If WATCHED, the next one begins after two steps.  */
static void
let_run (bool watched)
{
  uint64_t machine = machine_us ();
  state.left_out_us += standstill_us (machine);
  state.stops_at = watched ? machine + 2 * step_us () : PAGES_NEVER;
}

uint64_t
now_us (void)
{
  uint64_t machine = machine_us ();
  pthread_mutex_lock (&state.lock);
  /* MACHINE is old if this thread was preempted.  */
  uint64_t left_out = state.left_out_us + standstill_us (machine);
  if (machine > state.latest_us + left_out)
    state.latest_us = machine - left_out;
  uint64_t now = state.latest_us;
  pthread_mutex_unlock (&state.lock);
  return now;
}

struct timespec
clock_wake_time (uint64_t deadline)
{
  uint64_t machine = machine_us ();
  pthread_mutex_lock (&state.lock);
  uint64_t stood = standstill_us (machine);
  /* While the clock is stopped, the timer sleeps one more step, so that it does not spin.  */
  uint64_t at = deadline + state.left_out_us + (stood ? stood + step_us () : 0);
  pthread_mutex_unlock (&state.lock);
  return timespec_of (at);
}

/* Blocks until the kernel can allocate pages.  */
static void
await_memory (void)
{
  struct vm_statistics memory;
  vm_address_t trial = 0;
  if (vm_statistics (mach_task_self (), &memory))
    return;
  vm_size_t all = (vm_size_t)memory.free_count + memory.active_count + memory.inactive_count
                  + memory.wire_count,
            pages = TRIAL_MIN_PAGES + all / TRIAL_PART,
            bytes = (pages < TRIAL_MAX_PAGES ? pages : TRIAL_MAX_PAGES) * vm_page_size;
  if ((vm_size_t)memory.free_count > all / LITTLE_FREE_PART)
    return;
  /* GNU Mach joins equal neighbours into one object, which would keep the pages.  The unusual
     protection and inheritance prevent that.  */
  if (vm_map (mach_task_self (), &trial, bytes, 0, TRUE, MACH_PORT_NULL, 0, FALSE, VM_PROT_DEFAULT,
              VM_PROT_DEFAULT, VM_INHERIT_NONE))
    return;
  for (vm_size_t at = 0; at < bytes; at += vm_page_size)
    *(volatile char *)(trial + at) = 1;
  vm_deallocate (mach_task_self (), trial, bytes);
}

static void *
watch_memory (void *unused)
{
  for (;;)
    {
      pthread_mutex_lock (&state.lock);
      let_run (state.users > 0);
      while (state.stops_at == PAGES_NEVER)
        pthread_cond_wait (&state.needed, &state.lock);
      pthread_mutex_unlock (&state.lock);
      struct timespec step = timespec_of (step_us ());
      nanosleep (&step, NULL);
      if (__atomic_load_n (&state.users, __ATOMIC_RELAXED) > 0)
        await_memory ();
    }
  return NULL;
}

void
clock_use_begin (void)
{
  pthread_mutex_lock (&state.lock);
  state.users++;
  if (state.stops_at == PAGES_NEVER)
    state.stops_at = state.latest_us + state.left_out_us + 2 * step_us ();
  pthread_mutex_unlock (&state.lock);
}

void
clock_use_end (void)
{
  pthread_mutex_lock (&state.lock);
  state.users--;
  pthread_mutex_unlock (&state.lock);
}

void
clock_wind (void)
{
  pthread_mutex_lock (&state.lock);
  bool starts = !state.thread_runs;
  state.thread_runs = true;
  if (state.stops_at != PAGES_NEVER)
    pthread_cond_signal (&state.needed);
  pthread_mutex_unlock (&state.lock);
  if (!starts || !requests_thread (watch_memory, NULL))
    return;
  pthread_mutex_lock (&state.lock);
  state.thread_runs = false;
  let_run (false);
  pthread_mutex_unlock (&state.lock);
}
