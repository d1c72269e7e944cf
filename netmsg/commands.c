/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "commands.h"

#include "daemon.h"
#include "find.h"
#include "hurd_numbers.h"
#include "limits.h"
#include "mach/drop_port.h"
#include "netmsg_user.h"

#include <mach.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static void
give_up (int signal_number)
{
  static const char text[] = "netmsg: this node's netmsg does not answer; "
                             "find it with ps, and send it SIGCONT or SIGKILL\n";
  ssize_t unused = write (STDERR_FILENO, text, sizeof text - 1);

  (void)unused;
  _exit (1);
}

/* Like find_machine_server, but ends this program if the server is silent, as a stopped one is.
   Only a signal can end the lookup on a GNU/Hurd.  */
static mach_port_t
find_in_time (void)
{
  void (*previous) (int) = signal (SIGALRM, give_up);

  alarm (COMMAND_ANSWER_SECONDS);
  mach_port_t control = find_machine_server ();

  alarm (0);
  signal (SIGALRM, previous);
  return control;
}

static bool
ask_to_serve (mach_port_t control, const char *path, struct complaint *complaint)
{
  netmsg_text_t why;
  int good;
  kern_return_t result = netmsg_serve (control, path, &good, why);

  mach_port_deallocate (mach_task_self (), control);
  if (result != KERN_SUCCESS)
    return complain (complaint, "the running netmsg refuses: %s; run this command as root",
                     wire_error_text (result));
  return good || complain (complaint, "%s", why);
}

bool
run_server (const struct options *options, struct complaint *complaint)
{
  drop_port (find_in_time ()); /* find_server may wait much longer, for a server that stops */
  mach_port_t control = find_server ();

  if (control == MACH_PORT_NULL && options->foreground)
    return daemon_run (options, options->argument, NULL, complaint);
  if (control == MACH_PORT_NULL && start_server (options, options->argument, complaint))
    return true;
  if (control == MACH_PORT_NULL)
    control = find_rival_server ();
  if (control == MACH_PORT_NULL)
    return false;
  mach_port_deallocate (mach_task_self (), control);
  /* This checks that the running server's settings agree.  */
  control = find_or_start_server (options, complaint);
  return control != MACH_PORT_NULL && ask_to_serve (control, options->argument, complaint);
}

bool
run_status (const struct options *options, struct complaint *complaint)
{
  mach_port_t control = find_in_time ();
  mach_msg_type_number_t bytes;
  netmsg_report_t report;
  kern_return_t result;

  if (control == MACH_PORT_NULL)
    return complain (complaint, "no netmsg runs on this node; start one with: netmsg -s");
  result = netmsg_status (control, options->debug, &report, &bytes);
  mach_port_deallocate (mach_task_self (), control);
  if (result == WIRE_EPERM)
    return complain (complaint, "only root may see the counters; leave out -d");
  if (result != KERN_SUCCESS)
    return complain (complaint, "this node's netmsg does not answer: %s; end it with: netmsg stop",
                     wire_error_text (result));
  fwrite (report, 1, bytes, stdout);
  vm_deallocate (mach_task_self (), (vm_address_t)report, bytes);
  return true;
}

bool
run_stop (const struct options *options, struct complaint *complaint)
{
  mach_port_t control = find_in_time ();
  kern_return_t result;

  if (control == MACH_PORT_NULL)
    return complain (complaint, "no netmsg runs on this node, so there is nothing to stop");
  result = netmsg_stop (control);
  /* The server answers before it exits, and the exit can take long on a busy machine.  */
  bool lingers = (result == KERN_SUCCESS || result == WIRE_EIO) && !await_server_end (control);
  mach_port_deallocate (mach_task_self (), control);
  if (result == WIRE_EIO)
    return complain (complaint, "stopped, but changes to files of other machines may be lost");
  if (lingers)
    return complain (complaint, "this node's netmsg does not end; send it SIGKILL");
  return result == KERN_SUCCESS
         || complain (complaint, "cannot stop this node's netmsg: %s; run this command as root",
                      wire_error_text (result));
}
