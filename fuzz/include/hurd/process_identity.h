/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The signal thread's requests of process_identity.defs.  fuzz_signals.c defines them.  */
#include <mach.h>

kern_return_t proc_keep_signal (mach_port_t proc, int pid, int refused, int signal, int code,
                                int sender, int user, int status, uint64_t stamp);
kern_return_t proc_exec_failed (mach_port_t proc);
kern_return_t proc_took_signals (mach_port_t proc, int serial);
kern_return_t proc_refuse_signal (mach_port_t proc, int serial);
