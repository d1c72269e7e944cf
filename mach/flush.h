/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Takes pages of a memory object out of memory, and does not wait for wired ones.

   The kernel's call blocks at a wired page until the page is unwired, and nothing interrupts it.
   So another thread makes the call.  A call that takes too long is left behind, and is then called
   pending.  It goes on whenever it can.

   OBJECT is a send right to the kernel's name port for the object, and stays the caller's.  Offsets
   are in bytes.  A range is from FROM up to TO, without TO.  Any thread may call the functions.  */
#ifndef DR_MACH_FLUSH_H
#define DR_MACH_FLUSH_H

#include <mach.h>
#include <stdbool.h>
#include <stdint.h>

/* Flushes the range, and waits for FLUSH_WAIT_MS at most.  RETURNS: the pager gets the pages that
   are changed or precious; otherwise they are lost.  The range must have no refused page until the
   call has ended, or the kernel panics.  False: nothing has happened, because there is no thread or
   no memory, or because the object has FLUSHES_PENDING_MAX pending calls.  */
bool flush_range (mach_port_t object, uint64_t from, uint64_t to, bool returns);

/* Returns whether a call that has not ended covers a part of the range.  */
bool flush_is_pending (mach_port_t object, uint64_t from, uint64_t to);

#endif
