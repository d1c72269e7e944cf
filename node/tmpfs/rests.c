/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Limits the part of the server's time that users other than root get.

   All requests wait in one port set, in the order in which they came.  So a flood of long requests
   would delay each later one by their sum.  The requests of a user who has had too much time rest
   in threads instead, and those of other users pass them.  */
#include <sys/param.h>
#include <unistd.h>

#include "limits.h"
#include "objects.h"

/* A resting request.  It is on its thread's stack.  */
struct rest
{
  struct rest *next;
  pthread_cond_t is_first;
};

static struct rest_group *
group_of (uint32_t user)
{
  return &server.rests.groups[user % TMPFS_REST_GROUPS];
}

/* Counts the groups that have used the server shortly before NOW_US.  */
static unsigned
count_busy (uint64_t now_us)
{
  unsigned busy = 0;
  for (unsigned i = 0; i < TMPFS_REST_GROUPS; i++)
    busy += server.rests.groups[i].paid_us + TMPFS_USER_RECENT_US > now_us;
  return busy;
}

void
rest_charge (uint32_t user, uint64_t began_us, uint64_t used_us)
{
  struct rest_group *group = group_of (user);
  uint64_t price_us = used_us * 100 / TMPFS_USER_TIME_PERCENT;
  uint64_t all_us = MAX (server.rests.paid_us, began_us), full_us = began_us + TMPFS_USER_LEAD_US;

  group->paid_us = MAX (group->paid_us, began_us);
  /* While all users together take too much, each of them gets an equal piece of the part.  */
  group->paid_us += all_us > full_us ? price_us * count_busy (began_us) : price_us;
  server.rests.paid_us = MIN (all_us, full_us + TMPFS_USER_RECENT_US) + price_us;
}

static uint64_t
owed_us (const struct rest_group *group)
{
  uint64_t allowed_us = server_now_us () + TMPFS_USER_LEAD_US;
  return group->paid_us > allowed_us ? group->paid_us - allowed_us : 0;
}

bool
rest_is_due (uint32_t user)
{
  return group_of (user)->first || owed_us (group_of (user));
}

void
rest_wait (uint32_t user, pthread_mutex_t *lock)
{
  struct rest_group *group = group_of (user);
  struct rest own = { NULL, PTHREAD_COND_INITIALIZER }, **end = &group->first;

  while (*end)
    end = &(*end)->next;
  *end = &own;
  while (group->first != &own)
    pthread_cond_wait (&own.is_first, lock);
  for (uint64_t us; (us = owed_us (group));)
    {
      pthread_mutex_unlock (lock);
      usleep (us);
      pthread_mutex_lock (lock);
    }
  group->first = own.next;
  if (own.next)
    pthread_cond_signal (&own.next->is_first);
}
