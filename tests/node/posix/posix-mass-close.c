/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Thousands of open files end together.  Their server goes on, and destroys all their ports.  */
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>
#include "../clock.h"
#include "check.h"
#include "tasks.h"

enum {
  OPENS_PER_CHILD = 1000,
  CHILDREN_MANY = 25,
  CHILDREN_FEW = 3,
  PORTS_KEPT_MAX = 20,
  LIMIT_MS = 20000,
  LOOK_MS = 50,
};

/* Starts COUNT children in one process group, which open PATH again and again.  Returns the group
   when all have done that.  Adds the number of their opens to *OPENS.  */
static pid_t
start_openers (const char *path, int count, int *opens)
{
  pid_t group = 0;
  int ready[2], made;

  pipe (ready);
  for (int i = 0; i < count; i++)
    {
      pid_t child = fork ();
      if (child == 0)
        {
          for (made = 0; made < OPENS_PER_CHILD && open (path, O_RDONLY) >= 0; made++)
            continue;
          write (ready[1], &made, sizeof made);
          pause ();
        }
      group = group ? group : child;
      setpgid (child, group);
      *opens += read (ready[0], &made, sizeof made) == sizeof made ? made : 0;
    }
  close (ready[0]);
  close (ready[1]);
  return group;
}

/* Kills GROUP, and returns when the server of PATH has taken all notifications.  */
static void
end_openers (pid_t group, const char *path)
{
  kill (-group, SIGKILL);
  while (wait (NULL) > 0)
    continue;
  close (open (path, O_RDONLY));
}

/* Returns 0 if TASK has died.  */
static unsigned
count_names (task_t task)
{
  mach_port_t *names = NULL;
  mach_port_type_t *types = NULL;
  unsigned count = 0, type_count = 0;

  mach_port_names (task, &names, &count, &types, &type_count);
  vm_deallocate (mach_task_self (), (vm_address_t)names, count * sizeof *names);
  vm_deallocate (mach_task_self (), (vm_address_t)types, type_count * sizeof *types);
  return count;
}

/* The newest task of the program SERVER must serve PATH.  */
static void
test_ports_end (const char *server, const char *path)
{
  close (open (path, O_RDONLY)); /* the server may have to start */
  const task_t task = task_of (server);
  const unsigned before = count_names (task);
  int opens = 0;
  pid_t group = start_openers (path, CHILDREN_FEW, &opens);
  unsigned most = count_names (task), left;
  char name[64];

  end_openers (group, path);
  for (int ms = 0; (left = count_names (task)) > before + PORTS_KEPT_MAX && ms < LIMIT_MS;
       ms += LOOK_MS)
    usleep (LOOK_MS * 1000);
  snprintf (name, sizeof name, "%s destroys the ports of files that end together", server);
  check (most > before + OPENS_PER_CHILD / 2 && left > 0 && left <= before + PORTS_KEPT_MAX, name,
         "%u names, then %u, then %u", before, most, left);
}

static void
test_no_standstill (const char *path)
{
  int opens = 0;
  const long begun_ms = now_ms ();
  pid_t group = start_openers (path, CHILDREN_MANY, &opens);
  const long opened_ms = now_ms ();

  end_openers (group, path);
  const long opening_ms = opened_ms - begun_ms, ending_ms = now_ms () - opened_ms;
  check (opens == CHILDREN_MANY * OPENS_PER_CHILD && 2 * ending_ms < opening_ms,
         "the end of many opens does not stop their server",
         "%d opens took %ld ms, their end %ld ms", opens, opening_ms, ending_ms);
}

int
main (void)
{
  char path[32];
  int ends[2];

  pipe (ends);
  snprintf (path, sizeof path, "/dev/fd/%d", ends[0]);
  test_ports_end ("pflocal", path);
  test_ports_end ("terminal", "/dev/pts");
  test_ports_end ("inet", "/servers/socket/2");
  system ("settrans -ac /tmp/mass-close /hurd/tmpfs");
  test_ports_end ("tmpfs", "/tmp/mass-close");
  test_no_standstill ("/tmp/mass-close");
  system ("settrans -fg /tmp/mass-close; rm /tmp/mass-close");
  return check_result ("posix-mass-close");
}
