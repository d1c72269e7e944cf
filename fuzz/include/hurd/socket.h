/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef FUZZ_HURD_SOCKET_H
#define FUZZ_HURD_SOCKET_H

#include <hurd.h>

kern_return_t socket_fabricate_address (mach_port_t family, int kind, mach_port_t *address);
kern_return_t socket_create_address (mach_port_t family, int kind, const char *name,
                                     mach_msg_type_number_t bytes, mach_port_t *address);
kern_return_t socket_whatis_address (addr_port_t address, int *kind, data_t *name,
                                     mach_msg_type_number_t *bytes);
kern_return_t socket_setopt (socket_t socket, int level, int option, const_data_t value,
                             mach_msg_type_number_t bytes);
kern_return_t socket_send (socket_t socket, addr_port_t to, int flags, const_data_t data,
                           mach_msg_type_number_t bytes, const_portarray_t ports,
                           mach_msg_type_name_t type, mach_msg_type_number_t port_count,
                           const_data_t control, mach_msg_type_number_t control_bytes,
                           vm_size_t *amount);
kern_return_t socket_recv (socket_t socket, mach_port_t *from, int flags, data_t *data,
                           mach_msg_type_number_t *bytes, portarray_t *ports,
                           mach_msg_type_number_t *port_count, data_t *control,
                           mach_msg_type_number_t *control_bytes, int *out_flags, vm_size_t amount);

#endif
