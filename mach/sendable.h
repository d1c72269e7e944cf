/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Prepares a received message for being sent on.

   A pager that has chosen MEMORY_OBJECT_COPY_CALL is also the pager of each copy of its memory.
   The kernel makes a copy of such a copy only after that pager has answered.  So mach_msg could
   wait for ever, whatever its time limit.  */
#ifndef DR_MACH_SENDABLE_H
#define DR_MACH_SENDABLE_H

#include <mach.h>

/* Frees each out-of-line region of MESSAGE that has such a pager, and leaves an empty region in its
   place.  Touches no page.  MESSAGE and its rights stay the caller's.  */
void sendable_make (mach_msg_header_t *message);

#endif
