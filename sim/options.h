/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The command lines of the simulators.  */
#ifndef SIM_OPTIONS_H
#define SIM_OPTIONS_H

#include <getopt.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/number.h"

enum { SIM_OPTIONS_MAX = 16 };

/* An option has one of the three pointers; that says what it takes.  */
struct sim_option
{
  const char *name;  /* without "--"; NULL ends the list */
  uint64_t *number;  /* a number from min to max */
  uint64_t min, max; /* max 0: any */
  const char **text; /* a text */
  bool *flag;        /* nothing */
};

static inline void
sim_wrong_usage (const char *program, const char *word)
{
  fprintf (stderr, "%s: '%s' makes no sense here; see --help\n", program, word);
  exit (2);
}

/* Reads the options into the places that OPTIONS names.  --help prints USAGE and ends the program.
   Anything that is not in OPTIONS ends it with status 2.  */
static inline void
sim_options (int argc, char **argv, const char *usage, const struct sim_option *options)
{
  enum { HELP = SIM_OPTIONS_MAX };
  struct option longs[SIM_OPTIONS_MAX + 2] = {};
  char *slash = strrchr (argv[0], '/');
  int count = 0;
  if (slash)
    argv[0] = slash + 1; /* for complaints */
  for (; options[count].name && count < SIM_OPTIONS_MAX; count++)
    longs[count]
        = (struct option){ options[count].name,
                           options[count].flag ? no_argument : required_argument, NULL, count };
  longs[count] = (struct option){ "help", no_argument, NULL, HELP };
  for (int c; (c = getopt_long (argc, argv, "", longs, NULL)) != -1;)
    {
      if (c == '?')
        exit (2); /* getopt_long has said why */
      if (c == HELP)
        {
          fputs (usage, stdout);
          exit (0);
        }
      const struct sim_option *o = &options[c];
      if (o->flag)
        *o->flag = true;
      else if (o->text)
        *o->text = optarg;
      else if (!dr_number (optarg, o->min, o->max ? o->max : UINT64_MAX, o->number))
        sim_wrong_usage (argv[0], optarg);
    }
  if (optind < argc)
    sim_wrong_usage (argv[0], argv[optind]);
}

#endif
