/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests that wait for a translator or another server.  Each keeps a thread of this server.  So
   it ends when its client no longer waits, and one translator cannot keep all threads.  */
#include <forsake.h>
#include <hurd_abi.h>

#include "limits.h"
#include "lookup.h"

static struct lookup_wait *waits;

static void
end (struct lookup_wait *wait)
{
  wait->ended = true;
  if (wait->changed)
    pthread_cond_broadcast (wait->changed);
  else
    posix_interrupt (wait->thread);
}

void
lookup_waits_end_idle (void)
{
  for (struct lookup_wait *wait = waits; wait; wait = wait->next)
    if (!wait->ended && client_has_left (wait->client))
      end (wait);
}

void
lookup_waits_end_oldest (void)
{
  struct lookup_wait *oldest = NULL;
  for (struct lookup_wait *wait = waits; wait; wait = wait->next)
    oldest = wait->ended ? oldest : wait;
  if (oldest)
    end (oldest);
}

error_t
lookup_wait_begin (struct lookup_wait *wait, const void *translator)
{
  unsigned same = 0;
  for (const struct lookup_wait *each = waits; each; each = each->next)
    same += each->translator == translator;
  /* However many lookups wait for one translator, two thirds of the threads stay free.  */
  if (same > server_waits_left () / 2)
    return HURD_EUSERS;
  wait->translator = translator;
  wait->ended = false;
  wait->next = waits;
  waits = wait;
  return 0;
}

void
lookup_wait_end (struct lookup_wait *wait)
{
  struct lookup_wait **link = &waits;
  while (*link != wait)
    link = &(*link)->next;
  *link = wait->next;
}

error_t
lookup_call_begin (struct lookup_wait *wait, const void *whose)
{
  wait->thread = posix_forsaking_begin ();
  error_t error = lookup_wait_begin (wait, whose);
  if (!error)
    {
      error = server_wait_begin ();
      if (!error)
        return 0;
      lookup_wait_end (wait);
    }
  posix_forsaking_end (0);
  return error;
}

error_t
lookup_call_end (struct lookup_wait *wait, error_t result)
{
  result = posix_forsaking_end (result);
  server_wait_end ();
  lookup_wait_end (wait);
  /* These numbers have a meaning here, which the translator must not choose.  */
  return result == MIG_NO_REPLY || result == LOOKUP_LEFT || result == LOOKUP_AGAIN ? HURD_EIO
                                                                                   : result;
}
