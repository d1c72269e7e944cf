/* SPDX-License-Identifier: GPL-2.0-or-later */
/* sim-cache: runs worlds of a file server and the machines that cache its answers.  */
#include <stdio.h>
#include <stdlib.h>

#include "sim/cache/explore.h"
#include "sim/cache/world.h"
#include "sim/options.h"

static const char usage[]
    = "Usage: sim-cache [OPTION...]\n"
      "Lets random users on several machines ask one file server, and others change its files.\n"
      "Machines fall silent, die and lie.  Each answer from a cache must be what the server would\n"
      "say to the same user at that moment.  No change may wait too long.\n\n"
      "  --seed S      the first world's seed (default 1)\n"
      "  --worlds N    worlds, with the seeds S, S+1, ... (default 300)\n"
      "  --machines N  machines with a cache, 1 to 8 (default: by the seed)\n"
      "  --steps N     questions and changes of each world (default 2000)\n"
      "  --calm        nothing fails\n"
      "  --explore     run small worlds in every order of events instead\n"
      "Exit status: 0 all held, 1 a promise was broken, 2 wrong usage.\n";

struct settings
{
  uint64_t seed, worlds, machines, steps;
  bool calm, explore;
};

int
main (int argc, char **argv)
{
  struct settings s = { .seed = 1, .worlds = 300, .steps = 2000 };
  uint64_t questions = 0, found = 0, changes = 0, recalls = 0, lost = 0, longest = 0;
  const struct sim_option options[] = {
    { "seed", .number = &s.seed },
    { "worlds", .number = &s.worlds, .min = 1 },
    { "machines", .number = &s.machines, .min = 1, .max = 8 },
    { "steps", .number = &s.steps, .min = 1, .max = 10000000 },
    { "calm", .flag = &s.calm },
    { "explore", .flag = &s.explore },
    { NULL },
  };
  sim_options (argc, argv, usage, options);
  if (s.explore)
    return !cache_explore ();
  for (uint64_t i = 0; i < s.worlds; i++)
    {
      struct cache_world w
          = { .seed = s.seed + i,
              .machines = (uint32_t)(s.machines ? s.machines : 1 + (s.seed + i) % 5),
              .steps = (uint32_t)s.steps,
              .faults = !s.calm && (s.seed + i) % 4 };
      struct cache_result r;
      if (!cache_world_run (&w, &r))
        {
          printf ("seed %llu breaks %s: %s\nreplay: ./drove sim-cache --seed %llu --worlds 1 "
                  "--machines %u --steps %u%s\n",
                  (unsigned long long)w.seed, r.violated, r.what, (unsigned long long)w.seed,
                  w.machines, w.steps, s.calm ? " --calm" : "");
          return 1;
        }
      questions += r.questions;
      found += r.found;
      changes += r.changes;
      recalls += r.recalls;
      lost += r.lost;
      if (r.longest_us > longest)
        longest = r.longest_us;
    }
  printf ("sim-cache: %llu worlds, %llu questions, %llu answered by caches, %llu changes, %llu "
          "promises recalled, %llu machines lost; C1-C4 held\n",
          (unsigned long long)s.worlds, (unsigned long long)questions, (unsigned long long)found,
          (unsigned long long)changes, (unsigned long long)recalls, (unsigned long long)lost);
  return 0;
}
