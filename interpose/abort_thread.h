/* SPDX-License-Identifier: GPL-2.0-or-later */
/* thread_abort with a time limit.

   thread_abort does not return while the kernel needs a page of a silent pager for the thread.  It
   may use the whole processor meanwhile.  The pager may also be waiting for us, so no caller may
   hold the interposer's lock.  */
#ifndef INTERPOSE_ABORT_THREAD_H
#define INTERPOSE_ABORT_THREAD_H

#include <mach.h>
#include <stdbool.h>

/* Makes THREAD return from the kernel.  The right stays the caller's.  Returns false if THREAD is
   still there after STOP_S seconds.  There is no limit if no thread can be started.  */
bool abort_thread (mach_port_t thread);

#endif
