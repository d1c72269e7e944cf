/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef FUZZ_HURD_FSYS_H
#define FUZZ_HURD_FSYS_H

#include <hurd.h>

kern_return_t fsys_syncfs (mach_port_t control, int wait, int children);
kern_return_t fsys_goaway (mach_port_t control, int flags);
kern_return_t fsys_getroot (mach_port_t control, mach_port_t dotdot,
                            mach_msg_type_name_t dotdot_kind, const_idarray_t users,
                            mach_msg_type_number_t user_count, const_idarray_t groups,
                            mach_msg_type_number_t group_count, int flags, retry_type *retry,
                            string_t name, mach_port_t *root);
kern_return_t fsys_forward (mach_port_t server, mach_port_t bootstrap,
                            mach_msg_type_name_t bootstrap_kind, const_data_t arguments,
                            mach_msg_type_number_t bytes);
kern_return_t fsys_startup (mach_port_t bootstrap, int flags, mach_port_t control,
                            mach_msg_type_name_t control_kind, mach_port_t *node);

#endif
