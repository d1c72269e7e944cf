/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The scheduler's call that the signal thread uses.  The fuzz target answers it.  */
#ifndef FUZZ_MACH_MACH_HOST_H
#define FUZZ_MACH_MACH_HOST_H

#include <mach.h>

kern_return_t thread_priority (mach_port_t thread, int priority, boolean_t sets_max);

#endif
