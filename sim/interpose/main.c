/* SPDX-License-Identifier: GPL-2.0-or-later */
/* sim-interpose: runs seeded worlds.  When a task sees that it is interposed, it prints the
   shortest run it can find that still shows this.  */
#include <stdlib.h>
#include <string.h>

#include "core/base/status.h"
#include "sim/excerpt.h"
#include "sim/interpose/apart.h"
#include "sim/interpose/cases.h"
#include "sim/options.h"

enum { STEPS_DEFAULT = 100 };

static const char usage[]
    = "Usage: sim-interpose [--seed S] [--worlds N] [--steps N] [--strict] [--trace]\n"
      "Runs N worlds (default 1000) with the seeds S, S+1, ... (default 1).  In each, tasks run "
      "the\n"
      "same program on two machines.  On the second one interposers attach to them and detach.\n"
      "The tasks must see the same on both, and no interposer may be needed in the end.\n\n"
      "  --steps N      steps of the program, up to 4096 (default 100)\n"
      "  --strict       also report a call that overtakes an untraced task's message\n"
      "  --trace        print every step (best with --worlds 1)\n"
      "  --keep LIST    run only these steps; what sim-interpose prints as the shortest run\n"
      "  --case NAME    run this world of sim/interpose/cases.c instead\n"
      "Exit status: 0 nobody saw a difference, 1 somebody did, 2 wrong usage.\n";

struct settings
{
  struct world_options options;
  uint64_t worlds;
  bool skip[STEPS_MAX];
};

/* Reads the steps that are kept.  Returns false if LIST is none.  */
static bool
parse_steps (const char *list, bool *skip)
{
  memset (skip, true, STEPS_MAX);
  while (*list >= '0' && *list <= '9')
    {
      char *end;
      unsigned long step = strtoul (list, &end, 10);
      if (step >= STEPS_MAX)
        return false;
      skip[step] = false;
      list = end + (*end == ',');
    }
  return *list == '\0';
}

static void
print_steps (const struct world_options *options)
{
  const char *comma = " --keep ";
  for (unsigned i = 0; i < options->steps; i++)
    if (!options->skip[i])
      {
        printf ("%s%u", comma, i);
        comma = ",";
      }
}

static void
tell (struct settings *s, struct world_result *result)
{
  struct world_options *o = &s->options;
  bool traced = o->trace != NULL;
  printf ("seed %llu violates %s: %s\n", (unsigned long long)o->seed, result->violated,
          result->what);
  if (!traced)
    {
      unsigned kept = 0;
      shrink (o, s->skip, result);
      for (unsigned i = 0; i < o->steps; i++)
        kept += !s->skip[i];
      printf ("shortest found: %s: %s: %u of %u steps; its trace:\n", result->violated,
              result->what, kept, o->steps);
      o->trace = tmpfile ();
      dr_assert (o->trace != NULL);
      setvbuf (o->trace, NULL, _IOLBF, 0);
      run_apart (*o, 1, result);
      excerpt (o->trace, stdout);
    }
  printf ("replay: ./drove sim-interpose --seed %llu --worlds 1 --steps %u",
          (unsigned long long)o->seed, o->steps);
  if (o->skip != NULL)
    print_steps (o);
  printf ("%s --trace\n", o->strict ? " --strict" : "");
}

int
main (int argc, char **argv)
{
  static struct settings s = { .options.seed = 1, .worlds = 1000 };
  struct world_result result;
  uint64_t held;
  uint64_t steps = STEPS_DEFAULT;
  const char *keep = NULL, *name = NULL;
  bool trace = false;
  const struct sim_option options[] = {
    { "seed", .number = &s.options.seed },
    { "worlds", .number = &s.worlds, .min = 1 },
    { "steps", .number = &steps, .min = 1, .max = STEPS_MAX },
    { "strict", .flag = &s.options.strict },
    { "trace", .flag = &trace },
    { "keep", .text = &keep },
    { "case", .text = &name },
    { NULL },
  };
  sim_options (argc, argv, usage, options);
  if (name != NULL)
    {
      cases_run (name);
      sim_wrong_usage (argv[0], name);
    }
  s.options.steps = (unsigned)steps;
  s.options.trace = trace ? stdout : NULL;
  s.options.skip = keep ? s.skip : NULL;
  if (keep && !parse_steps (keep, s.skip))
    sim_wrong_usage (argv[0], keep);
  setvbuf (stdout, NULL, _IOLBF, 0);
  held = run_apart (s.options, s.worlds, &result);
  if (held < s.worlds)
    {
      s.options.seed += held;
      tell (&s, &result);
      return 1;
    }
  printf ("sim-interpose: %llu worlds, %u steps, %u tasks interposed; nobody saw a difference",
          (unsigned long long)held, result.steps, result.attached);
  if (result.repeated > 0)
    printf (", except for calls that overtook an untraced task's message: %u", result.repeated);
  printf ("\n");
  return 0;
}
