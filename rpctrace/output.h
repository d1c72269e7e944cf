/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Writes lines to a file by a thread of their own.  The file's server may be traced, or may wait
   for a traced task.  */
#ifndef RPCTRACE_OUTPUT_H
#define RPCTRACE_OUTPUT_H

#include <stdbool.h>
#include <stddef.h>

struct output;

/* Starts writing to FD, which belongs to the output now.  NAME is the file's name; NULL: standard
   error.  Lines for a file are collected for OUTPUT_DELAY_MS, because each write may cause new
   lines.  When the file takes no more, standard error is told once.  Returns NULL if there is no
   memory or thread left.  */
struct output *output_new (int fd, const char *name);

/* Has LOST called once, by the output's thread, when the file takes no more.  ERROR is the errno of
   the write.  */
void output_tell_loss (struct output *output, void (*lost) (void *ctx, int error), void *ctx);

/* Writes TEXT, a line or a part of one.  Parts of one line follow each other.  If there is no room
   for a new line, waits as long as the file takes anything, and OUTPUT_STALL_MS longer.  Then this
   and all further lines are dropped and counted, until half of the waiting bytes are written.  */
void output_put (struct output *output, const char *text, size_t bytes);

/* Makes output_put never wait.  Needed when the file's server is traced, which writes nothing while
   we wait.  */
void output_never_wait (struct output *output);

/* Returns the number of lines dropped since the last call, once there is room again; until then
   0.  */
unsigned long output_missing (struct output *output);

/* Waits until everything is written, or cannot be.  */
void output_flush (struct output *output);

#endif
