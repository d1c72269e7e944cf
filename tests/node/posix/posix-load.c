/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the load averages, and the idle time in /proc/uptime.  */
#define _GNU_SOURCE
#include <math.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>
#include "check.h"
#include "kill_and_wait.h"

enum { LOOK_US = 50000, PERIOD_S = 60, TRIES = 8, LOOPS = 3 };

struct step
{
  double load, seconds;
};

/* Waits until the average of the last minute is new.  A load of 0 can stay as it is.  */
static struct step
next_step (void)
{
  double before = 0, load = 0;
  struct timespec now;

  getloadavg (&before, 1);
  for (int us = 0; us < 2000000 && getloadavg (&load, 1) == 1 && load == before; us += LOOK_US)
    usleep (LOOK_US);
  clock_gettime (CLOCK_MONOTONIC, &now);
  return (struct step){ load, now.tv_sec + now.tv_nsec / 1e9 };
}

/* The average needs minutes to arrive, but each step shows where it goes.  A busy host can spoil a
   step.  */
static void
test_goal (const char *name, double wanted)
{
  struct step step = next_step ();
  double goal = -1;

  for (int i = 0; i < TRIES && fabs (goal - wanted) > 0.1 + wanted / 5; i++)
    {
      struct step before = step;

      step = next_step ();
      goal = step.load + (step.load - before.load) * PERIOD_S / (step.seconds - before.seconds);
    }
  check (fabs (goal - wanted) <= 0.1 + wanted / 5, name, "the load goes to %.2f", goal);
}

/* Returns the number that FORMAT reads from the file at PATH, or -1.  */
static double
number_in (const char *path, const char *format)
{
  FILE *file = fopen (path, "r");
  double number = -1;

  if (file && fscanf (file, format, &number) != 1)
    number = -1;
  if (file)
    fclose (file);
  return number;
}

int
main (void)
{
  pid_t loops[LOOPS];
  double all[3] = {};

  alarm (120);
  for (int i = 0; i < LOOPS; i++)
    for (loops[i] = fork (); loops[i] == 0;)
      continue;
  test_goal ("load-of-three-loops", LOOPS);
  double idle_s = number_in ("/proc/uptime", "%*f %lf");
  for (int i = 0; i < LOOPS; i++)
    kill_and_wait (loops[i]);
  test_goal ("load-of-an-idle-node", 0);
  check (idle_s >= 0 && number_in ("/proc/uptime", "%*f %lf") > idle_s + 0.5, "idle-time",
         "%.2f s, then %.2f s", idle_s, number_in ("/proc/uptime", "%*f %lf"));
  getloadavg (all, 3);
  check (all[1] > 0 && all[2] > 0, "longer-averages", "%.2f, %.2f", all[1], all[2]);
  double first = number_in ("/proc/loadavg", "%lf"),
         second = number_in ("/proc/loadavg", "%*f %lf");
  check (first > 0 && fabs (first - all[0]) < 0.05 && fabs (second - all[1]) < 0.05,
         "... also in /proc/loadavg", "%.2f, %.2f", first, second);
  return check_result ("posix-load");
}
