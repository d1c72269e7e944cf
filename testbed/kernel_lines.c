/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells the kernel's lines on a console from the terminal's.  */
#define _GNU_SOURCE
#include "kernel_lines.h"

#include <stdbool.h>
#include <string.h>

/* The kernel reports an interrupt that nobody handles, once after each boot.  */
#define INTERRUPT "intnull("
#define INTERRUPT_END ")\r\n\r"

/* The servers among these call mach_print.  */
static const char *const beginnings[]
    = { INTERRUPT, "init: ", "tmpfs: ", "inet: ", "no more room " };

enum { END_BYTES = 3 }; /* CR LF CR */

static bool
may_begin_line (const struct kernel_lines *k)
{
  for (size_t i = 0; i < sizeof beginnings / sizeof *beginnings; i++)
    {
      size_t length = strlen (beginnings[i]);
      if (!memcmp (k->held, beginnings[i], length < k->held_count ? length : k->held_count))
        return true;
    }
  return false;
}

static void
drop (struct kernel_lines *k, size_t count)
{
  k->held_count -= count;
  memmove (k->held, k->held + count, k->held_count);
}

/* Removes the report of an interrupt as soon as it is complete. It can lie inside any line.  */
static void
drop_interrupt (struct kernel_lines *k)
{
  const char *report = memmem (k->held, k->held_count, INTERRUPT, strlen (INTERRUPT));
  size_t end = strlen (INTERRUPT_END);
  if (report && !memcmp (k->held + k->held_count - end, INTERRUPT_END, end))
    k->held_count = report - k->held;
}

/* Passes on the first held byte, or the kernel's line that it begins. Returns false if only later
   bytes can tell which.  */
static bool
pass_first (struct kernel_lines *k)
{
  if (may_begin_line (k))
    {
      const char *newline = memchr (k->held, '\n', k->held_count);
      size_t behind = newline ? k->held + k->held_count - newline - 1 : 0;
      bool may_end = behind == 0 || newline[1] == '\r';
      if (may_end && behind < 2 && k->held_count < sizeof k->held)
        return false;
      /* CR LF CR LF is a line of the terminal, followed by an empty one.  */
      if (may_end && behind >= 2 && newline[-1] == '\r' && newline[2] != '\n')
        {
          size_t length = newline - 1 - k->held;
          k->kernel (k->context, k->held, length);
          drop (k, length + END_BYTES);
          return true;
        }
    }
  k->terminal (k->context, k->held, 1);
  drop (k, 1);
  return true;
}

void
kernel_lines_feed (struct kernel_lines *k, const char *bytes, size_t count)
{
  for (size_t i = 0; i < count; i++)
    {
      k->held[k->held_count++] = bytes[i];
      drop_interrupt (k);
      while (k->held_count > 0 && pass_first (k))
        ;
    }
}

void
kernel_lines_end (struct kernel_lines *k)
{
  k->terminal (k->context, k->held, k->held_count);
  k->held_count = 0;
}
