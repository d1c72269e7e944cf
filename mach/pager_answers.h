/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Answers of pagers on other machines to this machine's kernel.

   The kernel believes a pager, and goes through a range of any size without a pause.  So a lying
   machine could stop this one.  The bridge asks here before it lets such a message pass.  */
#ifndef DR_MACH_PAGER_ANSWERS_H
#define DR_MACH_PAGER_ANSWERS_H

#include <mach.h>
#include <stdbool.h>
#include <stdint.h>

/* Returns whether the kernel can take MESSAGE, which may be anything and is about to be
   delivered.  */
bool pager_answer_passes (const mach_msg_header_t *message);

/* Returns whether an answer to the kernel may name BYTES from OFFSET on.  */
bool pager_range_passes (uint64_t offset, uint64_t bytes);

#endif
