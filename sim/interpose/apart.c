/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sim/interpose/apart.h"

#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "core/base/status.h"

enum { SHRINK_RUNS_MAX = 4000, SHRINK_SECONDS_MAX = 60, WORLD_SECONDS_MAX = 20 };

struct shared
{
  uint64_t held;
  bool over;
  struct world_result result;
};

static void
run (struct shared *shared, struct world_options options, uint64_t count)
{
  struct world_result sum = {}, *last = &shared->result;
  for (; shared->held < count; shared->held++, options.seed++)
    {
      alarm (WORLD_SECONDS_MAX);
      if (!world_run (&options, last))
        break;
      sum.steps += last->steps;
      sum.attached += last->attached;
      sum.repeated += last->repeated;
    }
  last->steps = sum.steps;
  last->attached = sum.attached;
  last->repeated = sum.repeated;
  shared->over = true;
}

uint64_t
run_apart (struct world_options options, uint64_t count, struct world_result *result)
{
  struct shared *shared
      = mmap (NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  uint64_t held;
  int status;
  pid_t child;
  dr_assert (shared != MAP_FAILED);
  fflush (NULL);
  child = fork ();
  if (child == 0)
    {
      run (shared, options, count);
      fflush (NULL);
      _exit (0);
    }
  dr_assert (child > 0 && waitpid (child, &status, 0) == child);
  *result = shared->result;
  held = shared->held;
  if (!shared->over)
    {
      strcpy (result->violated, "crash");
      snprintf (result->what, sizeof result->what,
                WIFSIGNALED (status) ? "ended by signal %d" : "ended with status %d",
                WIFSIGNALED (status) ? WTERMSIG (status) : WEXITSTATUS (status));
    }
  munmap (shared, sizeof *shared);
  return held;
}

void
shrink (struct world_options *options, bool *skip, struct world_result *found)
{
  time_t until = time (NULL) + SHRINK_SECONDS_MAX;
  unsigned runs = 0, spared = 1;
  FILE *trace = options->trace;
  options->trace = NULL;
  options->skip = skip;
  for (unsigned count = options->steps / 2; count > 0;
       count = count > 1 || spared == 0 ? count / 2 : 1)
    {
      spared = 0;
      /* From the end: later steps depend on earlier ones.  */
      for (unsigned to = options->steps; to > 0; to = to > count ? to - count : 0)
        {
          unsigned from = to > count ? to - count : 0, left = 0;
          struct world_result result;
          bool before[STEPS_MAX];
          for (unsigned i = from; i < to; i++)
            left += !skip[i];
          if (left == 0 || ++runs > SHRINK_RUNS_MAX || time (NULL) >= until)
            continue;
          memcpy (before, skip, sizeof before);
          memset (skip + from, true, to - from);
          if (run_apart (*options, 1, &result) == 0
              && strcmp (result.violated, found->violated) == 0)
            {
              *found = result;
              spared += left;
            }
          else
            memcpy (skip, before, sizeof before);
        }
    }
  options->trace = trace;
}
