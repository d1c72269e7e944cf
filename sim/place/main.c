/* SPDX-License-Identifier: GPL-2.0-or-later */
/* sim-place: runs clusters of placement engines, checks them, and compares them with an ideal
   scheduler.  */
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "sim/options.h"
#include "sim/place/world.h"

static const char usage[]
    = "Usage: sim-place [OPTION...]\n"
      "Places random jobs on a cluster, checks that no slot has two users, that every job ends\n"
      "once, and that no slot is free beside a waiting job.  Without faults it compares the time\n"
      "that jobs take with an ideal scheduler's.\n\n"
      "  --seed S     the first world's seed (default 1)\n"
      "  --worlds N   worlds, with the seeds S, S+1, ... (default 100)\n"
      "  --nodes N    nodes of each cluster, 2 to 1000 (default: by the seed, up to 16)\n"
      "  --jobs N     jobs of each world (default 50 a node)\n"
      "  --load P     per cent of the processors that the jobs need, 1 to 99 (default: by the "
      "seed)\n"
      "  --calm       no node dies, hangs or slows down\n"
      "Exit status: 0 all held, 1 an invariant was violated, 2 wrong usage.\n";

struct settings
{
  uint64_t seed, worlds, nodes, jobs, load;
  bool calm;
};

static struct place_world
world_of (const struct settings *s, uint64_t seed)
{
  struct place_world w = { .seed = seed,
                           .nodes = (uint32_t)(s->nodes ? s->nodes : 2 + seed % 15),
                           .slots = (uint32_t)(1 + seed % 3),
                           .load = (double)(s->load ? s->load : 50 + seed % 45) / 100,
                           .length_us = 200000,
                           .faults = !s->calm && seed % 2,
                           .slow = !s->calm && seed % 4 >= 2 };
  w.jobs = s->jobs ? (uint32_t)s->jobs : 50 * w.nodes;
  return w;
}

int
main (int argc, char **argv)
{
  struct settings s = { .seed = 1, .worlds = 100 };
  uint64_t messages = 0, jobs = 0, lost = 0;
  double ratios[2] = {}, compared[2] = {}; /* without and with slow nodes */
  time_t reported = time (NULL);
  const struct sim_option options[] = {
    { "seed", .number = &s.seed },
    { "worlds", .number = &s.worlds, .min = 1 },
    { "nodes", .number = &s.nodes, .min = 2, .max = 1000 },
    { "jobs", .number = &s.jobs, .min = 1, .max = 10000000 },
    { "load", .number = &s.load, .min = 1, .max = 99 },
    { "calm", .flag = &s.calm },
    { NULL },
  };
  sim_options (argc, argv, usage, options);
  for (uint64_t i = 0; i < s.worlds; i++)
    {
      struct place_world w = world_of (&s, s.seed + i);
      struct place_result r;
      if (!place_world_run (&w, &r))
        {
          printf ("seed %llu violates %s: %s\n"
                  "replay: ./drove sim-place --seed %llu --worlds 1 --nodes %u --jobs %u --load "
                  "%.0f%s\n",
                  (unsigned long long)w.seed, r.violated, r.what, (unsigned long long)w.seed,
                  w.nodes, w.jobs, w.load * 100, s.calm ? " --calm" : "");
          return 1;
        }
      messages += r.messages;
      jobs += w.jobs;
      lost += r.lost;
      if (r.ideal_us > 0)
        {
          ratios[w.slow] += r.average_us / r.ideal_us;
          compared[w.slow]++;
        }
      if (time (NULL) - reported > 2)
        {
          reported = time (NULL);
          fprintf (stderr, "sim-place: %llu of %llu worlds, all invariants hold\n",
                   (unsigned long long)i + 1, (unsigned long long)s.worlds);
        }
    }
  printf (
      "sim-place: %llu worlds, %llu jobs, %llu lost with their nodes, %llu messages; S0-S5 held\n",
      (unsigned long long)s.worlds, (unsigned long long)jobs, (unsigned long long)lost,
      (unsigned long long)messages);
  for (int slow = 0; slow < 2; slow++)
    if (compared[slow] > 0)
      printf ("time from arrival to end, over an ideal scheduler's%s: %.3f\n",
              slow ? ", with nodes that slow down" : "", ratios[slow] / compared[slow]);
  return 0;
}
