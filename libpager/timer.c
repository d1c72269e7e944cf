/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Deadlines.  One thread for each bucket sleeps until the first deadline of its pagers.  */
#include <time.h>

#include "libpager/internal.h"

static void
disarm (struct pager *pager)
{
  *pager->armed_at = pager->next_armed;
  if (pager->next_armed)
    pager->next_armed->armed_at = pager->armed_at;
  pager->armed_at = NULL;
}

static void
arm (struct pager *pager)
{
  struct pager_requests *requests = pager->requests;
  pager->next_armed = requests->armed;
  pager->armed_at = &requests->armed;
  if (pager->next_armed)
    pager->next_armed->armed_at = &pager->next_armed;
  requests->armed = pager;
}

/* Returns the first deadline of all pagers.  The caller holds the lock.  */
static uint64_t
first_deadline (const struct pager_requests *requests)
{
  uint64_t first = PAGES_NEVER;
  for (const struct pager *pager = requests->armed; pager; pager = pager->next_armed)
    if (pager->deadline < first)
      first = pager->deadline;
  return first;
}

/* Returns a pager whose deadline has come, with the timer's reference, or NULL.  */
static struct pager *
due (struct pager_requests *requests, uint64_t now)
{
  for (struct pager *pager = requests->armed; pager; pager = pager->next_armed)
    if (pager->deadline <= now)
      {
        disarm (pager);
        return pager;
      }
  return NULL;
}

static void
use_clock (struct pager_requests *requests, bool uses)
{
  if (uses && !requests->uses_clock)
    clock_use_begin ();
  else if (!uses && requests->uses_clock)
    clock_use_end ();
  requests->uses_clock = uses;
}

static void
sleep_until (struct pager_requests *requests, uint64_t at)
{
  bool timed = at != PAGES_NEVER && !requests->inhibited;
  use_clock (requests, timed);
  clock_wind ();
  if (timed)
    {
      struct timespec t = clock_wake_time (at);
      pthread_cond_timedwait (&requests->sooner, &requests->lock, &t);
    }
  else
    pthread_cond_wait (&requests->sooner, &requests->lock);
}

static void *keep_time (void *argument);

void
timer_wake (struct pager_requests *requests)
{
  use_clock (requests, true); /* the timer itself may have to wait for memory */
  if (!requests->timer_runs)
    requests->timer_runs = !requests_thread (keep_time, requests);
  pthread_cond_signal (&requests->sooner);
}

static void *
keep_time (void *argument)
{
  struct pager_requests *requests = argument;
  pthread_mutex_lock (&requests->lock);
  for (;;)
    {
      uint64_t now = now_us ();
      if (!requests->inhibited && lines_tick (requests, now))
        continue;
      copies_tick (requests, now);
      struct pager *pager = requests->inhibited ? NULL : due (requests, now);
      if (!pager)
        {
          uint64_t at = first_deadline (requests), lines_at = lines_deadline (requests, now),
                   copies_at = copies_deadline (requests);
          at = lines_at < at ? lines_at : at;
          sleep_until (requests, copies_at < at ? copies_at : at);
          continue;
        }
      pthread_mutex_unlock (&requests->lock);
      engine_enter (pager);
      now = now_us ();
      backlog_excuse (pager, now);
      pages_tick (pager->pages, now);
      engine_leave (pager);
      ports_port_deref (pager);
      pthread_mutex_lock (&requests->lock);
    }
  return NULL;
}

bool
timer_arm (struct pager *pager, uint64_t deadline)
{
  struct pager_requests *requests = pager->requests;
  bool deref = false;
  pthread_mutex_lock (&requests->lock);
  if (pager->armed_at && deadline == PAGES_NEVER)
    {
      disarm (pager);
      deref = true;
    }
  else if (deadline != PAGES_NEVER)
    {
      bool sooner = deadline < first_deadline (requests);
      pager->deadline = deadline;
      if (!pager->armed_at)
        {
          arm (pager);
          ports_port_ref (pager);
        }
      if (sooner || !requests->timer_runs)
        timer_wake (requests);
    }
  pthread_mutex_unlock (&requests->lock);
  return deref;
}
