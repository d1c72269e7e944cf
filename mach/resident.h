/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Touches out-of-line memory of a message safely.  Any program can be its pager, so touching it can
   fail or wait for ever.  It is touched once, guarded, before other code relies on it.  */
#ifndef DR_MACH_RESIDENT_H
#define DR_MACH_RESIDENT_H

#include <mach.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Installs handlers for SIGBUS and SIGSEGV.  Outside a guarded touch these signals still end the
   program.  */
void resident_prepare (void);

/* Returns whether a received MESSAGE has out-of-line memory, even if it exceeds the limits of
   wire.h.  */
bool resident_needed (const mach_msg_header_t *message);

/* Returns the size of the pages of MESSAGE's out-of-line memory.  */
uint64_t resident_bytes (const mach_msg_header_t *message);

/* Returns whether no program is the pager of MESSAGE's out-of-line memory.  A touch of such memory
   waits only for the kernel, or for a vm_copy from it.  False also if that is not known.  */
bool resident_is_anonymous (const mach_msg_header_t *message);

/* Touches the out-of-line memory of MESSAGE, and waits for its pagers as long as necessary.  True:
   each page is private or anonymous now, so the sender's pagers are not asked again.  False: some
   page cannot be had, or would stay its pager's.  */
bool resident_touch (const mach_msg_header_t *message);

/* Make every later touch of MESSAGE's out-of-line memory fail, and undo that.  */
void resident_forbid (const mach_msg_header_t *message);
void resident_allow (const mach_msg_header_t *message);

/* Copies BYTES of memory that may belong to any pager.  False: some page cannot be had.  */
bool resident_copy (void *to, const void *from, size_t bytes);

#endif
