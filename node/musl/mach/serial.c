/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Numbers the ports of all servers in one task.  */
#include <mach.h>

uint32_t
mach_port_new_serial (void)
{
  static uint32_t last;
  uint32_t serial;

  do
    serial = __atomic_add_fetch (&last, 1, __ATOMIC_RELAXED);
  while (serial == 0);
  return serial;
}
