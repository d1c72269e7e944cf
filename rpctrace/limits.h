/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Every limit and time of rpctrace; those of interposing are in interpose/limits.h.  */
#ifndef RPCTRACE_LIMITS_H
#define RPCTRACE_LIMITS_H

#define LISTS_MAX 64       /* -i */
#define EXPRESSIONS_MAX 64 /* -e */
#define LIST_BYTES_MAX (16u << 20)
#define STRING_BYTES_DEFAULT 80
#define STRING_BYTES_MAX 4096
#define ARRAY_ELEMENTS_SHOWN 16

#define OUTPUT_BYTES_MAX (4u << 20)       /* lines that are not written yet; then tracing waits, */
#define OUTPUT_STALL_MS 1000              /* unless the file has taken nothing for so long */
#define OUTPUT_LINE_BYTES_MAX (48u << 10) /* more than a line and its later continuation */
#define OUTPUT_DELAY_MS 100
/* Tracing waits for a terminal above this.  No less than a batch, or each wait lasts the delay.  */
#define OUTPUT_TERMINAL_BYTES (16u << 10)

#define EARLY_END_MS 2000 /* for the news that a program has ended before its exec */
#define TASK_END_MS 20    /* for a task that may be ending, before we ask for it again */
#define REST_LOOK_MS 10   /* between two looks whether a let-go task still needs us */

#endif
