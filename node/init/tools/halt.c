/* SPDX-License-Identifier: GPL-2.0-or-later */
/* halt, reboot, poweroff: reboot the machine with the kernel's host_reboot.  */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <hurd.h>
#include <mach.h>
#include <mach/mach_host.h>
#include <mach_error.h>

enum { REBOOT = 0 };

int
main (int argc, char **argv)
{
  const char *name = strrchr (argv[0], '/') ? strrchr (argv[0], '/') + 1 : argv[0];
  mach_port_t host_priv = MACH_PORT_NULL, device_master = MACH_PORT_NULL;
  int option = REBOOT; /* QEMU with -no-reboot ends on a reboot, so all three names do the same */

  if (argc > 1)
    {
      fprintf (stderr, "usage: %s\nEnd this machine.\n", name);
      return strcmp (argv[1], "--help") ? 2 : 0;
    }
  int error = get_privileged_ports (&host_priv, &device_master);
  if (!error)
    {
      sync ();
      /* Peers get their pages back, and need not wait for silence.  That can take 33 s,
         so `status` first shows that netmsg runs and answers.  */
      system (
          "/bin/timeout 10 /bin/netmsg status >/dev/null 2>&1 && /bin/timeout 40 /bin/netmsg stop");
      error = host_reboot (host_priv, option);
    }
  if (hurd_to_errno (error) == EPERM)
    fprintf (stderr, "%s: cannot end a machine under on; run %s on its console\n", name, name);
  else
    fprintf (stderr, "%s: cannot end the machine: %s\n", name, mach_error_string (error));
  return 1;
}
