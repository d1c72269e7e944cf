/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Calls that wait for their reply, found by the reply right.  */
#ifndef TRACE_MATCH_H
#define TRACE_MATCH_H

#include "core/trace/limits.h"
#include "core/base/alloc.h"
#include "core/base/status.h"
#include "core/trace/defs.h"
#include "core/trace/view.h"

struct trace_call
{
  uint64_t serial;  /* 1, 2, 3... */
  trace_key reply;  /* the reply right */
  trace_key target; /* the right that was called */
  uint32_t task;    /* the caller; 0: not known */
  uint32_t to;      /* the task that is called; 0: not known */
  int32_t id;
  const struct trace_routine *routine; /* NULL: not known */
  uint64_t time_us;                    /* of the request */
  bool shown;                          /* a line has begun for it */
  bool unfinished;                     /* and ended as unfinished */
  /* Text that trace_match_hold keeps until the call ends, or NULL.  */
  struct
  {
    char *text;
    size_t bytes;
  } held[2]; /* indexed by enum trace_held */
};

enum trace_held {
  TRACE_HELD_LINE, /* the part of the line that is written before the reply */
  TRACE_HELD_PATH, /* the name of the right that the reply brings */
};

struct trace_match;

/* Creates a table for at most LIMIT waiting calls, at most TRACE_CALLS_MAX.  NULL: no memory.  */
struct trace_match *trace_match_new (const struct dr_alloc *alloc, uint32_t limit);
void trace_match_free (struct trace_match *match);

/* Begins a call.  Copies `reply', `target', `task', `to', `id', `routine' and `time_us' from CALL.
   *OUT is the call, which is valid until it ends.  Several calls may wait for one reply right.  On
   failure nothing has changed: DR_LIMIT (too many calls wait, in all or for this right),
   DR_NO_MEMORY, or DR_INVALID (no reply right).  */
enum dr_status trace_match_begin (struct trace_match *match, const struct trace_call *call,
                                  struct trace_call **out);

/* Returns the call that message ID to REPLY answers, or NULL.  This is the oldest call that waits
   for REPLY and has this reply id: that of its routine or, without a routine, its own id + 100.  If
   only one call waits, any id matches, unless a request has the id (KNOWN_REQUEST).  */
struct trace_call *trace_match_find (struct trace_match *match, trace_key reply, int32_t id,
                                     bool known_request);
/* Returns the oldest call that waits for REPLY, or NULL.  Use it to end all of them when the right
   has died.  */
struct trace_call *trace_match_oldest_for (struct trace_match *match, trace_key reply);
/* Return the oldest waiting call, and the one after a call; NULL after the last.  Get the next one
   before you end one.  */
struct trace_call *trace_match_oldest (struct trace_match *match);
struct trace_call *trace_match_newer (struct trace_call *call);

/* Keeps a copy of TEXT with CALL, in place of an earlier one of kind WHICH.  */
enum dr_status trace_match_hold (struct trace_match *match, struct trace_call *call,
                                 enum trace_held which, const char *text, size_t bytes);

/* Ends CALL, and frees it with its text.  */
void trace_match_end (struct trace_match *match, struct trace_call *call);

uint32_t trace_match_count (const struct trace_match *match);

#endif
