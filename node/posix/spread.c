/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Programs that `spread` places on other nodes.

   A program that `spread` has started holds a right to the spread server of its node. Its children
   inherit the right, and ask the server for a slot when they execute a program. A program in a slot
   does not get the right, so its own children run where it runs.  A make takes no slot and keeps
   the right, because it only hands out work.  */
#include "spread.h"
#include "process.h"
#include "files.h"
#include "prototypes.h"
#include "signals.h"
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <hurd.h>
#include <hurd/process_identity.h>
#include <hurd/spread.h>

enum { SLOT_LIMIT_MS = 70000 }; /* the server answers after a minute at the latest */

static struct
{
  mach_port_t server; /* null: programs run where this one does */
  bool is_first;      /* this program itself was asked for by `spread`, and stays here */
  unsigned input, output, errors; /* serials of the standard descriptors at the program's start */
} spread;

bool spread_repeats;

/* Returns 0 if FD is not open.  */
static unsigned
serial_of (int fd)
{
  struct open_port *open_port = fd_get_named (fd);
  unsigned serial = open_port ? open_port->serial : 0;

  if (open_port)
    open_port_put (open_port);
  return serial;
}

void
spread_start (mach_port_t server)
{
  spread.server = server;
  if (!MACH_PORT_VALID (server))
    return;
  spread.input = serial_of (STDIN_FILENO);
  spread.output = serial_of (STDOUT_FILENO);
  spread.errors = serial_of (STDERR_FILENO);
}

bool
spread_is_common_input (int fd)
{
  return serial_of (fd) == spread.input;
}

bool
spread_is_common_output (int fd)
{
  unsigned serial = serial_of (fd);

  return serial == spread.output || serial == spread.errors;
}

int
setspread (mach_port_t server, int repeats)
{
  spread_repeats = repeats;
  drop_port (spread.server);
  spread.server = server;
  spread.is_first = true;
  return 0;
}

/* GNU make keeps the pipe of its job server open only for commands that start another make.  */
static bool
inherits_job_server (const char *environment, size_t bytes)
{
  static const char variable[] = "MAKEFLAGS=", option[] = "--jobserver-auth=";

  for (const char *at = environment; at < environment + bytes; at += strlen (at) + 1)
    if (strncmp (at, variable, sizeof variable - 1) == 0)
      {
        const char *found = strstr (at, option);
        int fd = found ? atoi (found + sizeof option - 1) : 0;

        return fd > 0 && sys_fcntl (fd, F_GETFD, 0) == 0;
      }
  return false;
}

bool
spread_hands_out_work (const char *path, const char *environment, size_t bytes)
{
  const char *slash = strrchr (path, '/');

  return strcmp (slash ? slash + 1 : path, "make") == 0 || inherits_job_server (environment, bytes);
}

mach_port_t
spread_to_hand_on (const struct seat *seat)
{
  return spread.is_first || seat->hands_out_work ? spread.server : MACH_PORT_NULL;
}

bool
spread_is_wanted (void)
{
  return MACH_PORT_VALID (spread.server) && !spread.is_first && !machine_is_elsewhere ();
}

/* A job that must stop gives up the wait, because its parent in vfork cannot stop before it.  */
bool
spread_take_seat (struct seat *seat)
{
  string_t node = "";
  mach_port_t machine = MACH_PORT_NULL;
  int error;

  posix_self ()->request_limit_ms = SLOT_LIMIT_MS;
  error = FORSAKABLE (posix_process.vforked != MACH_PORT_NULL
                              && __atomic_load_n (&signal_state.stop_waits, __ATOMIC_SEQ_CST)
                          ? HURD_EAGAIN
                          : spread_slot (spread.server, node, &machine, &seat->exec, &seat->slot));
  posix_self ()->request_limit_ms = 0;
  if (error)
    {
      *seat = (struct seat){ MACH_PORT_NULL, MACH_PORT_NULL };
      return false;
    }
  if (!MACH_PORT_VALID (machine))
    return true;
  if (proc_set_machine (posix_process.proc, node, machine, MACH_MSG_TYPE_COPY_SEND) == 0)
    {
      setmachine (machine);
      return true;
    }
  drop_port (machine);
  spread_leave_seat (seat);
  return false;
}

void
spread_leave_seat (struct seat *seat)
{
  drop_port (seat->exec);
  drop_port (seat->slot);
  *seat = (struct seat){ MACH_PORT_NULL, MACH_PORT_NULL };
}
