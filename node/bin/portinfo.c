/* SPDX-License-Identifier: GPL-2.0-or-later */
/* portinfo: lists the port rights of a task.  */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <hurd.h>
#include <hurd/process.h>
#include <mach_debug/mach_debug.h>
#include <request_limit.h>

#include "output.h"

enum { ANSWER_MS = 5000 }; /* any port can pose as a task */

static const char help[]
    = "usage: portinfo [-s] [PID]\n"
      "List the port rights of process PID, or of portinfo itself. Each line shows a name and\n"
      "its rights, with their user references. For a kernel object it shows the kind; for a\n"
      "receive right, the senders and the queued messages.\n"
      "  -s   show only the totals\n";

static const struct
{
  mach_port_type_t type;
  mach_port_right_t right;
  const char *name;
} kinds[] = {
  { MACH_PORT_TYPE_SEND, MACH_PORT_RIGHT_SEND, "send" },
  { MACH_PORT_TYPE_RECEIVE, MACH_PORT_RIGHT_RECEIVE, "receive" },
  { MACH_PORT_TYPE_SEND_ONCE, MACH_PORT_RIGHT_SEND_ONCE, "send-once" },
  { MACH_PORT_TYPE_PORT_SET, MACH_PORT_RIGHT_PORT_SET, "port-set" },
  { MACH_PORT_TYPE_DEAD_NAME, MACH_PORT_RIGHT_DEAD_NAME, "dead-name" },
};
enum { KINDS = sizeof (kinds) / sizeof (kinds[0]) };

/* Names for the kernel's own kinds of object. The kernel reports a memory object that is mapped in
   the same way.  */
static const char *const objects[] = {
  [1] = "thread",
  "task",
  "host",
  "host-priv",
  "processor",
  "processor-set",
  "processor-set-name",
  "memory-object",
  "memory-control",
  "device",
  [16] = "memory-name",
  [19] = "device-master",
};
enum { OBJECTS = sizeof (objects) / sizeof (objects[0]) };

static kern_return_t
end_limit (kern_return_t result)
{
  posix_limit_requests (0);
  if (result != MACH_SEND_TIMED_OUT && result != MACH_RCV_TIMED_OUT)
    return result;
  fputs ("portinfo: the task does not answer\n", stderr);
  exit (1);
}

/* Makes a REQUEST to the task, and ends the program if no answer comes.  The output has no time
   limit, because its reader may be slow.  */
#define IN_TIME(request) (posix_limit_requests (ANSWER_MS), end_limit (request))

static void
show_object (task_t task, mach_port_t name)
{
  unsigned type = 0;
  vm_offset_t address;
  if (IN_TIME (mach_port_kernel_object (task, name, &type, &address)) || !type)
    return;
  if (type < OBJECTS && objects[type])
    printf (" (%s)", objects[type]);
  else
    printf (" (kernel %u)", type);
}

static void
show_receive (task_t task, mach_port_t name)
{
  mach_port_status_t status;
  if (IN_TIME (mach_port_get_receive_status (task, name, &status)))
    return;
  printf (" (senders %s, send-once %u, made %u, queued %u of %u%s)",
          status.mps_srights ? "yes" : "no", status.mps_sorights, status.mps_mscount,
          status.mps_msgcount, status.mps_qlimit, status.mps_nsrequest ? ", no-senders asked" : "");
  if (status.mps_pset)
    printf (" in set %u", status.mps_pset);
}

static void
show_port (task_t task, mach_port_t name, mach_port_type_t type)
{
  printf ("%6u:", name);
  for (int i = 0; i < KINDS; i++)
    {
      mach_port_urefs_t references = 0;
      if (!(type & kinds[i].type))
        continue;
      IN_TIME (mach_port_get_refs (task, name, kinds[i].right, &references));
      printf (" %s %u", kinds[i].name, references);
      if (kinds[i].type == MACH_PORT_TYPE_RECEIVE)
        show_receive (task, name);
      else if (kinds[i].type == MACH_PORT_TYPE_SEND && !(type & MACH_PORT_TYPE_RECEIVE))
        show_object (task, name);
    }
  putchar ('\n');
}

static int
list (task_t task, int sums_only)
{
  mach_port_array_t names;
  mach_port_type_array_t types;
  mach_msg_type_number_t count = 0, type_count = 0;
  unsigned sums[KINDS] = {};

  kern_return_t error = IN_TIME (mach_port_names (task, &names, &count, &types, &type_count));
  if (error)
    {
      fprintf (stderr, "portinfo: cannot list the ports: %s\n", strerror (hurd_to_errno (error)));
      return 1;
    }
  for (unsigned n = 0; n < count; n++)
    {
      for (int i = 0; i < KINDS; i++)
        sums[i] += (types[n] & kinds[i].type) != 0;
      if (!sums_only)
        show_port (task, names[n], types[n]);
    }
  printf ("%u names:", count);
  for (int i = 0; i < KINDS; i++)
    printf (" %u %s", sums[i], kinds[i].name);
  putchar ('\n');
  return 0;
}

int
main (int argc, char **argv)
{
  int sums_only = 0, next = 1;
  task_t task = mach_task_self ();
  if (next < argc && !strcmp (argv[next], "--help"))
    {
      fputs (help, stdout);
      return 0;
    }
  if (next < argc && !strcmp (argv[next], "-s"))
    sums_only = next++;
  if (next < argc)
    {
      char *end;
      long pid = strtol (argv[next], &end, 10);
      if (*end || end == argv[next] || next + 1 < argc)
        {
          fprintf (stderr, "portinfo: %s is not a process number; ps lists them\n", argv[next]);
          return 2;
        }
      error_t error = proc_pid2task (getproc (), (pid_t)pid, &task);
      if (error || !MACH_PORT_VALID (task))
        {
          fprintf (stderr, "portinfo: process %ld: %s\n", pid, strerror (hurd_to_errno (error)));
          return 1;
        }
    }
  return output_finish (list (task, sums_only));
}
