/* SPDX-License-Identifier: GPL-2.0-or-later */
/* kernel_lines: takes the kernel's own lines out of a console's output.

   The kernel prints past the terminal server, for itself and for init and other servers. Such a
   line can come at any moment, even in the middle of a command's line or of a mark. It has a known
   beginning, and ends with CR LF CR. The terminal server ends a line with CR LF. The kernel's
   report of an unhandled interrupt tells a user nothing, and is dropped.  */
#ifndef DROVE_TESTBED_KERNEL_LINES_H
#define DROVE_TESTBED_KERNEL_LINES_H

#include <stddef.h>

enum { KERNEL_LINE_BYTES = 512 }; /* a longer line counts as the terminal's */

/* BYTES are valid only during the call.  */
typedef void kernel_lines_fn (void *context, const char *bytes, size_t count);

/* The caller sets the first three fields, and zeroes the rest.  */
struct kernel_lines
{
  kernel_lines_fn *kernel;   /* gets each line of the kernel, without its end */
  kernel_lines_fn *terminal; /* gets all other bytes, in order */
  void *context;
  char held[KERNEL_LINE_BYTES]; /* may still become a line of the kernel */
  size_t held_count;
};

/* Takes the next COUNT bytes of the console. Some wait until later bytes tell whose they are.  */
void kernel_lines_feed (struct kernel_lines *k, const char *bytes, size_t count);

/* Passes the held bytes on as the terminal's, because no more will come.  */
void kernel_lines_end (struct kernel_lines *k);

#endif
