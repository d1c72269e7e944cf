/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Limits the processes of a machine, so that it outlasts a program that forks without end.

   The parent counts the tasks of its own kernel.  The process server cannot do that: it may be on
   another machine, and it hears of a task only when the task exists.  */
#define _GNU_SOURCE
#include "resources.h"
#include "files.h"
#include "mach/machine_bytes.h"
#include "process.h"
#include <sys/param.h>
#include <sys/syscall.h>
#include <hurd/process.h>
#include <mach/mach_host.h>

enum {
  TASK_BYTES = 448 << 10, /* a machine is crowded if it has less memory for each task */
  RESERVED_TASKS = 64,    /* beyond that, for small process groups */
  SMALL_GROUP = 16,       /* processes */
  REFUSAL_PAUSE_MS = 1000,
  MANY_TASKS = 128,
  HIGH_LOAD = 16, /* threads that want the processor */
  PAUSE_PER_LOAD_MS = 100,
  SLOW_ANSWER_MS = 100,
  PAUSE_PER_ANSWER = 40, /* times the duration of a slow answer */
  PAUSE_MAX_MS = 20000,
  CULL_PAUSE_MS = 10000, /* after init has ended one of many small programs */
  CULL_TASKS = 32,       /* with fewer, a parent does not look for that: the look opens a file */
};

static struct
{
  bool has_forked, was_refused;
  bool has_large_group; /* kept while the machine is crowded, to spare the process server */
  bool is_late;         /* the machine has had MANY_TASKS at each fork of this process */
  long tasks;           /* of the machine, at the last fork */
} parent;

struct census
{
  long tasks, load;
  long room; /* for more tasks until the machine is crowded; negative if it has too many */
};

static struct census
take_census (void)
{
  static vm_size_t memory_bytes;
  struct processor_set_basic_info set = {};
  mach_msg_type_number_t count = PROCESSOR_SET_BASIC_INFO_COUNT;
  mach_port_t host = mach_host_self (), name = MACH_PORT_NULL, same_host = MACH_PORT_NULL;

  if (memory_bytes == 0)
    memory_bytes = machine_bytes ();
  if (processor_set_default (host, &name) == KERN_SUCCESS)
    processor_set_info (name, PROCESSOR_SET_BASIC_INFO, &same_host, (processor_set_info_t)&set,
                        &count);
  drop_port (same_host);
  drop_port (name);
  drop_port (host);
  return (struct census){ .tasks = set.task_count,
                          .load = set.load_average / LOAD_SCALE,
                          .room = (long)(memory_bytes / TASK_BYTES) - set.task_count };
}

static bool
group_is_small (void)
{
  int *pids = NULL;
  unsigned count = 0;

  if (proc_getpgrppids (posix_process.proc, 0, &pids, &count) == 0)
    vm_deallocate (mach_task_self (), (vm_address_t)pids, count * sizeof *pids);
  return count < SMALL_GROUP;
}

/* Returns how long a late parent waits.  Many processes may want the processor, or they may wait
   for the process server.  A slow answer from another machine may only mean a slow link.  */
static long
pause_ms (long load)
{
  long asked_ns = posix_monotonic_ns ();

  if (group_is_small ())
    return 0;
  long answer_ms = (posix_monotonic_ns () - asked_ns) / NS_PER_MS;
  bool is_slow = answer_ms >= SLOW_ANSWER_MS && !MACH_PORT_VALID (machine_root ());
  long for_server = is_slow ? answer_ms * PAUSE_PER_ANSWER : 0;
  long for_load = load >= HIGH_LOAD ? load * PAUSE_PER_LOAD_MS : 0;
  return MIN (MAX (for_server, for_load), PAUSE_MAX_MS);
}

static void
rest_ms (long ms)
{
  struct timespec rest = { ms / 1000, ms % 1000 * NS_PER_MS };

  while (ms > 0 && posix_syscall (SYS_nanosleep, (long)&rest, (long)&rest, 0, 0, 0, 0) == -EINTR)
    ;
}

static bool
init_is_culling (void)
{
  long culled_ns = posix_culled_ns (), now_ns = posix_tick_ns ();

  return culled_ns > 0 && culled_ns <= now_ns && now_ns - culled_ns < CULL_PAUSE_MS * NS_PER_MS;
}

/* A large group would replace its members as fast as init ends them for memory.  Nothing else could
   run then.  */
static void
await_end_of_cull (void)
{
  if (parent.tasks < CULL_TASKS || !init_is_culling ()
      || (!parent.has_large_group && group_is_small ()))
    return;
  for (long ms = 0; ms < PAUSE_MAX_MS && init_is_culling (); ms += CULL_PAUSE_MS)
    rest_ms (CULL_PAUSE_MS);
}

/* The kernel prefers new threads, and the more so the higher the load is.  A stream of new
   processes would keep all others from running.  So late parents wait.  The parent that began the
   work is not late: it starts many busy children without a pause.  */
void
posix_pace_fork (void)
{
  await_end_of_cull ();
  if (parent.was_refused || (parent.has_forked && !parent.is_late))
    return;
  struct census now = take_census ();
  parent.has_forked = true;
  parent.is_late = now.tasks >= MANY_TASKS;
  rest_ms (parent.is_late ? pause_ms (now.load) : 0);
}

bool
crowd_allows_process (void)
{
  struct census now = take_census ();
  long room = now.room;

  parent.tasks = now.tasks;
  parent.has_large_group
      = room <= 0 && (parent.has_large_group || (room > -RESERVED_TASKS && !group_is_small ()));
  bool refuses = parent.has_large_group || room <= -RESERVED_TASKS;
  if (refuses && parent.was_refused)
    thread_switch (MACH_PORT_NULL, SWITCH_WAIT, REFUSAL_PAUSE_MS);
  parent.was_refused = refuses;
  return !refuses;
}

void
crowd_after_fork (void)
{
  parent.has_forked = false;
}
