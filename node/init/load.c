/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Computes the load averages.

   The kernel's own averages are too high.  It counts the threads at a tick, just when their
   timeouts have woken them.  init looks at a tick too, so it counts only new threads, and those
   whose priority has fallen from recent work.  It multiplies their number by the part of the
   time in which the processor was busy.  */
#include <sys/param.h>
#include <mach/mach_host.h>
#include "init.h"
#include "posix.h"
#include "mach/priority.h"

enum { MINUTE_MS = 60000 };

void
load_count_thread (struct load *load, const struct thread_basic_info *thread)
{
  bool is_server = thread->base_priority < USUAL_PRIORITY; /* init's own thread, too */
  bool works = thread->cur_priority > thread->base_priority
               || thread->creation_time.seconds >= load->counted_date_s;

  if (thread->flags & TH_FLAGS_IDLE)
    load->idle_ns = thread->system_time.seconds * NS_PER_SECOND
                    + thread->system_time.microseconds * (NS_PER_MS / 1000);
  else if (thread->run_state == TH_STATE_RUNNING && works && !is_server)
    load->runnable++;
}

void
load_end_count (struct load *load, long now_ns)
{
  static constexpr long periods_ms[] = { MINUTE_MS, 5 * MINUTE_MS, 15 * MINUTE_MS };
  long passed_ms = MAX ((now_ns - load->counted_ns) / NS_PER_MS, 1);
  long idle_ms = MIN ((load->idle_ns - load->told.idle_ns) / NS_PER_MS, passed_ms);
  long sample = MAX (load->runnable, 1) * MACHINE_LOAD_SCALE * (passed_ms - idle_ms) / passed_ms;
  time_value64_t date = {};

  for (int i = 0; i < 3; i++)
    load->told.averages[i]
        += (sample - load->told.averages[i]) * passed_ms / (periods_ms[i] + passed_ms);
  load->told.idle_ns = load->idle_ns;
  load->counted_ns = now_ns;
  host_get_time64 (boot.host_priv, &date);
  load->counted_date_s = date.seconds;
  load->runnable = 0;
  clock_tell_load (&load->told);
}
