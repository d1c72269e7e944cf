/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef FUZZ_HURD_SOCKET_H
#define FUZZ_HURD_SOCKET_H

#include <hurd.h>

kern_return_t socket_fabricate_address (mach_port_t family, int kind, mach_port_t *address);
kern_return_t socket_create_address (mach_port_t family, int kind, const char *name,
                                     mach_msg_type_number_t bytes, mach_port_t *address);

#endif
