/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Turns the messages that the interposer passes on into lines of text.  */
#ifndef RPCTRACE_LINES_H
#define RPCTRACE_LINES_H

#include "interpose/interpose.h"
#include "rpctrace/options.h"

struct lines;

/* Takes over the output_fd of OPTIONS, and fills in WATCHER, which must live as long as the lines.
   Returns NULL after it has said why.  */
struct lines *lines_open (const struct options *options, struct interpose_watcher *watcher);

/* Has LOST called once, by another thread, when nobody can read the lines any more.  ERROR is
   the errno of the write.  */
void lines_tell_loss (struct lines *lines, void (*lost) (void *ctx, int error), void *ctx);

/* KEY is the file PATH.  No watcher's function may run meanwhile.  */
void lines_name_file (struct lines *lines, uint64_t key, const char *path);

/* KEY is the process port of the program, or of -p.  No watcher's function may run meanwhile.  */
void lines_watch_exit (struct lines *lines, uint64_t key);

/* Writes the calls that have got no answer, and the summary if one was asked for.  Without a
   summary, the last line tells the program's wait STATUS.  If that is -1, it tells the status that
   the process has reported, if any.  No watcher's function may run meanwhile.  */
void lines_end (struct lines *lines, int status);

/* Waits until everything is written, or cannot be.  The interposer must go on meanwhile: the server
   of the output file may be interposed.  */
void lines_flush (struct lines *lines);

#endif
