/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Calls that wait for their reply.  A list holds them in the order in which they began; a hash
   table finds those of one reply right.  */
#include "core/trace/match.h"

#include <string.h>

#include "core/base/table.h"

struct waiting
{
  struct trace_call call;        /* first: its address is the call's */
  struct waiting *older, *newer; /* of all */
  struct dr_entry by_reply;
};

struct trace_match
{
  struct dr_alloc alloc;
  uint32_t limit;
  uint64_t last_serial;
  struct waiting *oldest, *newest;
  struct dr_table table;
};

struct trace_match *
trace_match_new (const struct dr_alloc *alloc, uint32_t limit)
{
  struct trace_match *match = dr_alloc_zeroed (alloc, sizeof *match);
  if (!match)
    return NULL;
  match->alloc = *alloc;
  match->limit = limit < TRACE_CALLS_MAX ? limit : TRACE_CALLS_MAX;
  dr_table_init (&match->table);
  return match;
}

static void
waiting_free (const struct dr_alloc *alloc, struct waiting *w)
{
  for (int i = 0; i < 2; i++)
    dr_free_bytes (alloc, w->call.held[i].text, w->call.held[i].bytes);
  dr_free_bytes (alloc, w, sizeof *w);
}

void
trace_match_free (struct trace_match *match)
{
  if (!match)
    return;
  struct dr_alloc alloc = match->alloc;
  for (struct waiting *next, *w = match->oldest; w; w = next)
    {
      next = w->newer;
      waiting_free (&alloc, w);
    }
  dr_table_done (&match->table, &alloc);
  dr_free_bytes (&alloc, match, sizeof *match);
}

static struct waiting *
waiting_of (struct dr_entry *entry)
{
  return entry ? (struct waiting *)((char *)entry - offsetof (struct waiting, by_reply)) : NULL;
}

/* Returns the first call in the table's order that waits for REPLY; after W: the next one.  */
static struct waiting *
for_reply (const struct trace_match *match, trace_key reply, const struct waiting *w)
{
  struct dr_entry *entry
      = w ? dr_table_more (&w->by_reply) : dr_table_find (&match->table, dr_table_mix (reply, 0));
  while (entry && waiting_of (entry)->call.reply != reply)
    entry = dr_table_more (entry);
  return waiting_of (entry);
}

static uint32_t
count_for_reply (const struct trace_match *match, trace_key reply)
{
  uint32_t count = 0;
  for (struct waiting *w = for_reply (match, reply, NULL); w; w = for_reply (match, reply, w))
    count++;
  return count;
}

enum dr_status
trace_match_begin (struct trace_match *match, const struct trace_call *call,
                   struct trace_call **out)
{
  if (call->reply == TRACE_KEY_NULL || call->reply == TRACE_KEY_DEAD)
    return DR_INVALID;
  if (match->table.count >= match->limit
      || count_for_reply (match, call->reply) >= TRACE_CALLS_PER_REPLY_MAX)
    return DR_LIMIT;
  struct waiting *w = dr_alloc_zeroed (&match->alloc, sizeof *w);
  if (!w)
    return DR_NO_MEMORY;
  w->call = (struct trace_call){
    .serial = ++match->last_serial,
    .reply = call->reply,
    .target = call->target,
    .task = call->task,
    .to = call->to,
    .id = call->id,
    .routine = call->routine,
    .time_us = call->time_us,
  };
  w->older = match->newest;
  *(match->newest ? &match->newest->newer : &match->oldest) = w;
  match->newest = w;
  dr_table_add (&match->table, &match->alloc, &w->by_reply, dr_table_mix (call->reply, 0));
  *out = &w->call;
  return DR_OK;
}

static bool
answers (const struct trace_call *call, int32_t id)
{
  if (call->routine && call->routine->reply_id)
    return call->routine->reply_id == id;
  return (int64_t)call->id + 100 == id;
}

struct trace_call *
trace_match_find (struct trace_match *match, trace_key reply, int32_t id, bool known_request)
{
  struct waiting *oldest = NULL, *only = NULL;
  uint32_t waiting = 0;
  for (struct waiting *w = for_reply (match, reply, NULL); w; w = for_reply (match, reply, w))
    {
      if (answers (&w->call, id) && (!oldest || w->call.serial < oldest->call.serial))
        oldest = w;
      only = w;
      waiting++;
    }
  if (oldest)
    return &oldest->call;
  return waiting == 1 && !known_request ? &only->call : NULL;
}

struct trace_call *
trace_match_oldest_for (struct trace_match *match, trace_key reply)
{
  struct waiting *oldest = NULL;
  for (struct waiting *w = for_reply (match, reply, NULL); w; w = for_reply (match, reply, w))
    if (!oldest || w->call.serial < oldest->call.serial)
      oldest = w;
  return oldest ? &oldest->call : NULL;
}

struct trace_call *
trace_match_oldest (struct trace_match *match)
{
  return match->oldest ? &match->oldest->call : NULL;
}

struct trace_call *
trace_match_newer (struct trace_call *call)
{
  struct waiting *w = (struct waiting *)call;
  return w->newer ? &w->newer->call : NULL;
}

enum dr_status
trace_match_hold (struct trace_match *match, struct trace_call *call, enum trace_held which,
                  const char *text, size_t bytes)
{
  char *copy = NULL;
  if (bytes)
    {
      copy = dr_alloc_bytes (&match->alloc, bytes);
      if (!copy)
        return DR_NO_MEMORY;
      memcpy (copy, text, bytes);
    }
  dr_free_bytes (&match->alloc, call->held[which].text, call->held[which].bytes);
  call->held[which].text = copy;
  call->held[which].bytes = bytes;
  return DR_OK;
}

void
trace_match_end (struct trace_match *match, struct trace_call *call)
{
  struct waiting *w = (struct waiting *)call;
  dr_table_remove (&match->table, &w->by_reply);
  *(w->older ? &w->older->newer : &match->oldest) = w->newer;
  *(w->newer ? &w->newer->older : &match->newest) = w->older;
  waiting_free (&match->alloc, w);
}

uint32_t
trace_match_count (const struct trace_match *match)
{
  return (uint32_t)match->table.count;
}
