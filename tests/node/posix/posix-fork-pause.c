/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Members of large process groups pause before a fork after init has ended one of many small
   programs: a cull.  The test writes the time of the cull itself, as any program can.  */
#define _GNU_SOURCE
#include <hurd.h>
#include <hurd/io.h>
#include <machine_page.h>
#include <poll.h>
#include <signal.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include "check.h"

enum {
  IDLE_MEMBERS = 32,
  PAUSE_MS = 10000,         /* the shortest pause, and the age at which a cull is forgotten */
  PROMPT_MS = PAUSE_MS / 2, /* a fork without a pause is faster */
  WATCH_MS = 1000,
  RECENT_MS = 100, /* more than a tick of the clock */
};

/* A process that forks once for each byte in one pipe, and then writes a byte to another.  */
struct forker
{
  pid_t pid;
  int orders, answers;
};

static pid_t
fork_into (pid_t group)
{
  pid_t pid = fork ();

  if (pid > 0)
    setpgid (pid, group);
  return pid;
}

/* GROUP is 0 for a group of its own.  */
static struct forker
start_forker (pid_t group)
{
  int orders[2], answers[2];
  char byte;

  pipe (orders), pipe (answers);
  pid_t pid = fork_into (group);
  while (pid == 0 && read (orders[0], &byte, 1) == 1)
    {
      pid_t child = fork ();

      if (child == 0)
        _exit (0);
      if (child > 0 && waitpid (child, NULL, 0) == child)
        write (answers[1], &byte, 1);
    }
  if (pid == 0)
    _exit (1);
  return (struct forker){ pid, orders[1], answers[0] };
}

static bool
forks_within (struct forker forker, int ms)
{
  struct pollfd answer = { forker.answers, POLLIN };
  char byte = 0;

  return write (forker.orders, &byte, 1) == 1 && poll (&answer, 1, ms) == 1
         && read (forker.answers, &byte, 1) == 1;
}

static struct machine_page *
map_machine_page (void)
{
  const vm_prot_t both = VM_PROT_READ | VM_PROT_WRITE;
  mach_port_t time = MACH_PORT_NULL, shared = MACH_PORT_NULL;
  vm_address_t page = 0;

  if (io_map (file_name_lookup ("/dev/time", 0, 0), &time, &shared) == 0)
    vm_map (mach_task_self (), &page, getpagesize (), 0, TRUE, shared, 0, FALSE, both, both,
            VM_INHERIT_NONE);
  return (struct machine_page *)page;
}

static void
pretend_cull (struct machine_page *page, long age_ms)
{
  struct timespec now;

  clock_gettime (CLOCK_MONOTONIC, &now);
  page->culled_ns = (now.tv_sec * 1000 - age_ms) * 1000000 + now.tv_nsec;
}

int
main (void)
{
  struct machine_page *page = map_machine_page ();
  pid_t group = 0;

  for (int i = 0; i < IDLE_MEMBERS; i++)
    {
      pid_t pid = fork_into (group);

      while (pid == 0)
        pause ();
      group = group ? group : pid;
    }
  struct forker member = start_forker (group), loner = start_forker (0);

  page->culled_ns = 0;
  check (forks_within (member, PROMPT_MS), "a member of a large group forks at once", "it waits");
  pretend_cull (page, PAUSE_MS + RECENT_MS);
  check (forks_within (member, PROMPT_MS), "... also long after a cull", "it waits");
  pretend_cull (page, -10 * PAUSE_MS);
  check (forks_within (member, PROMPT_MS), "... and if a cull lies in the future", "it waits");

  pretend_cull (page, RECENT_MS);
  check (!forks_within (member, WATCH_MS), "it pauses just after a cull", "it has forked");
  check (forks_within (loner, PROMPT_MS), "a small group does not", "it waits");

  page->culled_ns = 0;
  kill (-group, SIGKILL), kill (loner.pid, SIGKILL);
  while (wait (NULL) > 0)
    ;
  return check_result ("posix-fork-pause");
}
