/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Limits the part of the server's time that one user other than root gets.

   All requests wait in one port set, in the order in which they came.  So a flood of long requests
   would delay each later one by their sum.  The requests of a user who has had too much time rest
   in threads instead, and the later ones pass them.  */
#include <sys/param.h>

#include "limits.h"
#include "objects.h"

static uint64_t *
paid_us_of (uint32_t user)
{
  return &server.paid_us[user % TMPFS_REST_GROUPS];
}

void
rest_charge (uint32_t user, uint64_t began_us, uint64_t used_us)
{
  uint64_t *paid_us = paid_us_of (user);
  *paid_us = MAX (*paid_us, began_us) + used_us * 100 / TMPFS_USER_TIME_PERCENT;
}

unsigned
rest_ms (uint32_t user)
{
  uint64_t allowed_us = server_now_us () + TMPFS_USER_LEAD_US, paid_us = *paid_us_of (user);
  return paid_us > allowed_us ? howmany (paid_us - allowed_us, 1000) : 0;
}
