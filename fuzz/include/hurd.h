/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef FUZZ_HURD_H
#define FUZZ_HURD_H

#include <hurd/hurd_types.h>
#include <mach.h>

mach_port_t file_name_lookup (const char *name, int flags, unsigned mode);
mach_port_t getdport (int fd);
kern_return_t get_privileged_ports (mach_port_t *host_priv, mach_port_t *device_master);

#endif
