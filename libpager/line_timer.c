/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The timer watches the busy lines.  It has their messages tried again, and cuts long lines.

   The local kernel handles a message inside mach_msg.  It can block for any time there, for
   example until a page is no longer wired.  The timer finds such a call, has the engine drop the
   client, and takes the object's other pages away (expel.c).  The worker is replaced: at once if
   others wait for a worker.  */
#include "libpager/line.h"

enum { SLOW_US = 200000 }; /* a call that takes longer needs no processor */

uint64_t
lines_deadline (struct pager_requests *requests, uint64_t now)
{
  uint64_t at = requests->called ? now + limit_us () : PAGES_NEVER;
  bool late = requests_are_late (requests);
  for (const struct client *c = requests->lines; c; c = c->line.next)
    {
      const struct line *line = &c->line;
      uint64_t due = line->retry_at                    ? line->retry_at
                     : !line->called_at || line->stuck ? PAGES_NEVER
                     : late && !line->slow             ? line->called_at + SLOW_US
                                                       : line->called_at + limit_us ();
      if (due < at)
        at = due;
    }
  requests->called = false;
  requests->watched = at <= now + limit_us ();
  return at;
}

/* Has the engine drop the client.  The caller holds the lock of REQUESTS, which this releases for a
   while.  */
static void
drop_client (struct pager_requests *requests, struct client *client, bool silent)
{
  struct pager *pager = client->pager;
  uint32_t number = client->number;
  ports_port_ref (pager);
  pthread_mutex_unlock (&requests->lock);
  engine_enter (pager);
  client = client_by_number (pager, number); /* it may have ended meanwhile */
  if (client && silent)
    pages_client_silent (pager->pages, now_us (), number);
  else if (client)
    {
      client->line.skips = true;
      pages_client_dead (pager->pages, now_us (), number);
    }
  engine_leave (pager);
  ports_port_deref (pager);
  pthread_mutex_lock (&requests->lock);
}

/* Returns the client with the longest line, if no true kernel has one so long.  Otherwise NULL.  */
static struct client *
overlong_client (const struct pager_requests *requests)
{
  struct client *longest = NULL;
  for (struct client *c = requests->lines; c; c = c->line.next)
    if (!c->line.cut && c->line.bytes > (longest ? longest->line.bytes : LINE_BYTES_MAX))
      longest = c;
  return longest;
}

/* Returns the client with the longest line of the machine that has most data in its lines, or NULL.
   Many short lines of false kernels must not cost a true kernel its longer one.  A line that is cut
   still counts for its machine, until a worker has emptied it.  */
static struct client *
client_of_fullest_machine (const struct pager_requests *requests)
{
  uint64_t bytes[MACHINES] = {};
  unsigned fullest = 0;
  struct client *longest = NULL;
  for (const struct client *c = requests->lines; c; c = c->line.next)
    {
      unsigned machine = c->machine % MACHINES;
      bytes[machine] += c->own_kernel ? 0 : c->line.bytes;
      if (bytes[machine] > bytes[fullest])
        fullest = machine;
    }
  for (struct client *c = requests->lines; c; c = c->line.next)
    if (!c->line.cut && !c->own_kernel && c->machine % MACHINES == fullest
        && (!longest || c->line.bytes > longest->line.bytes))
      longest = c;
  return longest;
}

/* Drops one client, if the lines together have too much data.  */
static bool
shorten (struct pager_requests *requests)
{
  struct client *longest = requests->bytes > BYTES_MAX ? overlong_client (requests) : NULL;
  if (!longest && requests->bytes > BYTES_MOST)
    longest = client_of_fullest_machine (requests);
  if (!longest)
    return false;
  longest->line.cut = longest->line.shortened;
  longest->line.shortened = true;
  if (longest->line.retry_at)
    longest->line.retry_at = 1;
  drop_client (requests, longest, !longest->line.cut);
  return true;
}

bool
lines_tick (struct pager_requests *requests, uint64_t now)
{
  if (shorten (requests))
    return true;
  bool late = requests_are_late (requests);
  for (struct client *c = requests->lines; c; c = c->line.next)
    {
      struct line *line = &c->line;
      if (line->retry_at && line->retry_at <= now)
        {
          line->retry_at = 0;
          pthread_mutex_unlock (&requests->lock);
          requests_submit (requests, &line->job);
          pthread_mutex_lock (&requests->lock);
          return true;
        }
      if (line->called_at && !line->stuck && now - line->called_at >= limit_us ())
        {
          not_slow (requests, line);
          line->stuck = line->replaced = true;
          requests->stuck++;
          requests->waiting -= line->waits;
          line->waits = false;
          expel_others (c->control, c->name);
          drop_client (requests, c, true);
          return true;
        }
      if (late && line->called_at && !line->stuck && !line->slow
          && now - line->called_at >= SLOW_US)
        {
          line->slow = true;
          requests->slow++;
          if (requests_staff (requests))
            pthread_cond_signal (&requests->work);
          late = requests_are_late (requests);
        }
    }
  return false;
}
