/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Counts the memory that users other than root can take without writing to the disk.

   Users must be able to read a full disk, and readers must not be able to fill one.  So a little of
   each kind lies outside the disk's size, in heap.allowance.  Opens never get more than that.  The
   other kinds get more only while they leave a quarter of the free space.  */
#include <stdlib.h>
#include <sys/param.h>
#include <hurd_abi.h>

#include "limits.h"
#include "objects.h"

static_assert (IDS_READER == HURD_UID_READER && IDS_READERS == HURD_GID_READERS,
               "access.h cannot include hurd_abi.h");

struct account
{
  struct account *next;
  uint32_t user; /* 0 for opens without a user, such as the parents of translators */
  uint64_t bytes[CHARGE_KINDS];
};

static uint32_t
user_of (const struct ids *ids)
{
  return ids->user_count ? ids_user (ids) : 0;
}

static struct account **
link_to (uint32_t user)
{
  struct account **link = &server.accounts.first;
  while (*link && (*link)->user != user)
    link = &(*link)->next;
  return link;
}

/* Returns how many bytes of KIND can lie outside the disk's size.  */
static uint64_t
allowance_of (enum charge_kind kind)
{
  if (kind == CHARGE_OPEN)
    return MAX (heap.max / TMPFS_USER_OPENS_PART, TMPFS_USER_OPENS_MIN * TMPFS_OPEN_BYTES);
  return server.bytes_max / (kind == CHARGE_PAGER ? TMPFS_USER_PAGERS_PART : TMPFS_USER_PORTS_PART);
}

/* The bytes of opens are only an upper bound, so opens.c adds their true size to the allowance.  */
static void
count (struct account *account, enum charge_kind kind, int64_t bytes)
{
  uint64_t *all = server.accounts.bytes;
  account->bytes[kind] += bytes;
  all[kind] += bytes;
  heap.allowance -= server.accounts.allowance;
  server.accounts.allowance = MIN (all[CHARGE_PAGER], allowance_of (CHARGE_PAGER))
                              + MIN (all[CHARGE_PORT], allowance_of (CHARGE_PORT));
  heap.allowance += server.accounts.allowance;
}

/* Returns the bytes of ACCOUNT that may take space from files.  ACCOUNT may be NULL.  */
static uint64_t
space_of (const struct account *account)
{
  return account ? account->bytes[CHARGE_PAGER] + account->bytes[CHARGE_PORT] : 0;
}

bool
accounts_are_scarce (void)
{
  return server.accounts.bytes[CHARGE_OPEN] > allowance_of (CHARGE_OPEN) / 2;
}

/* A third of the user's own bytes must stay free.  That is a quarter of what was free before.  */
bool
account_fits (const struct ids *ids, enum charge_kind kind, uint64_t bytes)
{
  if (ids_are_unlimited (ids))
    return true;
  if (heap_is_scarce ())
    return false;
  const struct account *account = *link_to (user_of (ids));
  uint64_t own = account ? account->bytes[kind] : 0;
  if (kind == CHARGE_OPEN)
    return server.accounts.bytes[kind] + bytes + own / 3 <= allowance_of (kind);
  return own + bytes <= allowance_of (kind)
         || bytes + (space_of (account) + bytes) / 3 <= heap_room ();
}

bool
account_charge (const struct ids *ids, enum charge_kind kind, uint64_t bytes,
                struct account **charged)
{
  *charged = NULL;
  if (ids_are_unlimited (ids))
    return true;
  struct account **link = link_to (user_of (ids));
  if (!account_fits (ids, kind, bytes) || (!*link && !(*link = calloc (1, sizeof (**link)))))
    return false;
  (*link)->user = user_of (ids);
  count (*link, kind, bytes);
  *charged = *link;
  return true;
}

void
account_grow (struct account *account, enum charge_kind kind, uint64_t bytes)
{
  if (account)
    count (account, kind, bytes);
}

void
account_release (struct account *account, enum charge_kind kind, uint64_t bytes)
{
  if (!account)
    return;
  count (account, kind, -(int64_t)bytes);
  if (account->bytes[CHARGE_OPEN] || space_of (account))
    return;
  *link_to (account->user) = account->next;
  free (account);
}

bool
locks_leave_room (const struct ids *ids, unsigned records)
{
  return ids_are_unlimited (ids) || records < TMPFS_USER_LOCKS_MIN
         || records * TMPFS_LOCK_BYTES <= heap_room ();
}
