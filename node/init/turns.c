/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gives turns to threads that starve.

   The kernel always prefers a new thread to a nice one, however long that has waited.  So a stream
   of short programs would stop every nice program, and all that wait for it.  init therefore hands
   its own time slice to nice threads.  That changes no priority.

   A thread that has computed has a low priority too, which the kernel raises while the thread waits
   for the processor.  But the kernel overlooks a thread that is just being suspended or aborted, or
   that cannot be interrupted.  No signal could end its process.  So init makes the kernel raise the
   priorities of these threads, too.  The kernel calls that aging.  */
#include <pthread.h>
#include <stdlib.h>
#include <sys/param.h>
#include <mach/mach_host.h>
#include <mach/thread_switch.h>
#include "init.h"
#include "posix.h"
#include "mach/priority.h"

enum {
  PROBE_PAUSE_MS = 100,
  STARVED_NS = 300000000, /* the probe has not run for so long */
  TURN_NS = 10000000,
  PAUSE_PER_TURN = 15, /* the other programs keep so many times the length of a turn */
  PAUSE_MAX_NS = 2000000000,
  AGING_PAUSE_NS = 1000000000, /* and PAUSE_PER_TURN times as long as the aging has taken */
};

/* The probe is as nice as a program can be, so it starves whenever one does.  It takes no lock.  */
static void *
probe (void *argument)
{
  struct turns *turns = argument;
  mach_port_t self = mach_thread_self ();

  caller_gets_last_pages ();
  for (;;)
    {
      thread_priority (self, NICEST_PRIORITY, FALSE); /* setpriority may have changed it */
      thread_switch (MACH_PORT_NULL, SWITCH_OPTION_WAIT, PROBE_PAUSE_MS);
      __atomic_store_n (&turns->probe_has_run, true, __ATOMIC_RELAXED);
    }
  return NULL;
}

void
turns_prepare (struct turns *turns)
{
  pthread_t thread;

  *turns = (struct turns){};
  if (pthread_create (&thread, NULL, probe, turns))
    report ("cannot watch for starving programs");
}

/* Returns the uptime.  clock_gettime writes to a shared page, and could wait for it.  */
static long
tick_ns (void)
{
  time_value64_t now = {};

  host_get_uptime64 (boot.host_priv, &now);
  return now.seconds * NS_PER_SECOND + now.nanoseconds;
}

static bool
is_nice (mach_port_t task)
{
  struct task_basic_info info;
  mach_msg_type_number_t count = TASK_BASIC_INFO_COUNT;

  return task_info (task, TASK_BASIC_INFO, (task_info_t)&info, &count) == KERN_SUCCESS
         && info.base_priority > USUAL_PRIORITY;
}

/* Runs the threads of TASK for TURN_NS, or until all of them wait.  False: none has run.  */
static bool
give_turn (struct turns *turns, mach_port_t task)
{
  thread_array_t threads = NULL;
  mach_msg_type_number_t count = 0, waiting = 0;
  bool any = false;

  if (task_threads (task, &threads, &count) != KERN_SUCCESS)
    return false;
  long end_ns = tick_ns () + TURN_NS;
  for (unsigned i = rand_r (&turns->seed); waiting < count && tick_ns () < end_ns; i++)
    if (thread_is_runnable (threads[i % count]))
      {
        thread_switch (threads[i % count], SWITCH_OPTION_NONE, 0);
        any = true;
        waiting = 0;
      }
    else
      waiting++;
  release_ports (threads, count);
  return any;
}

static void
give_next_turn (struct turns *turns)
{
  mach_port_t *tasks;
  mach_msg_type_number_t count = all_tasks (&tasks);

  for (unsigned i = 0; i < count; i++)
    {
      turns->task_index = (turns->task_index + 1) % count;
      if (is_nice (tasks[turns->task_index]) && give_turn (turns, tasks[turns->task_index]))
        break;
    }
  release_ports (tasks, count);
}

/* The kernel catches up on a thread's aging when it queues the thread again.  */
static void
age_threads (struct load *load)
{
  mach_port_t *threads;
  mach_msg_type_number_t count = all_threads (&threads);

  for (unsigned i = 0; i < count; i++)
    {
      struct thread_basic_info info;
      mach_msg_type_number_t size = THREAD_BASIC_INFO_COUNT;

      if (thread_info (threads[i], THREAD_BASIC_INFO, (thread_info_t)&info, &size) != KERN_SUCCESS)
        continue;
      load_count_thread (load, &info);
      if (info.run_state == TH_STATE_RUNNING && info.cur_priority > info.base_priority)
        thread_priority (threads[i], info.base_priority, FALSE);
    }
  release_ports (threads, count);
  if (count > 0)
    load_end_count (load, tick_ns ());
}

void
turns_step (struct turns *turns)
{
  long began_ns = tick_ns ();

  if (began_ns >= turns->next_aging_ns)
    {
      age_threads (&turns->load);
      turns->next_aging_ns = began_ns + AGING_PAUSE_NS + (tick_ns () - began_ns) * PAUSE_PER_TURN;
      return;
    }
  if (__atomic_exchange_n (&turns->probe_has_run, false, __ATOMIC_RELAXED))
    turns->next_ns = began_ns + STARVED_NS;
  if (began_ns < turns->next_ns)
    return;
  give_next_turn (turns);
  long ended_ns = tick_ns ();
  turns->next_ns = ended_ns + MIN ((ended_ns - began_ns) * PAUSE_PER_TURN, PAUSE_MAX_NS);
}
