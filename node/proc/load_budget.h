/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One limit for the memory in which this task holds the contents of programs.

   A program's file and its task may be any ports, so each load can stall while it holds memory.  A
   load that gets no share goes on in short pieces.  Several threads may use this at the same
   time.  */
#ifndef DROVE_LOAD_BUDGET_H
#define DROVE_LOAD_BUDGET_H

#include <stdbool.h>
#include <stddef.h>

#define LOAD_BUDGET_BYTES (32 << 20)
#define LOAD_SHORT_BYTES (16 << 10) /* are not counted, and never refused */

/* Counts BYTES.  Returns false, and counts nothing, if they exceed the budget.  */
bool load_budget_claim (size_t bytes);
/* Ends a claim of BYTES.  */
void load_budget_release (size_t bytes);

#endif
