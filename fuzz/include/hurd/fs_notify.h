/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef FUZZ_HURD_FS_NOTIFY_H
#define FUZZ_HURD_FS_NOTIFY_H

#include <hurd.h>

kern_return_t dir_changed (mach_port_t watcher, natural_t tick, dir_changed_type_t change,
                           const_string_t name);
kern_return_t file_changed (mach_port_t watcher, natural_t tick, file_changed_type_t change,
                            loff_t start, loff_t end);

#endif
