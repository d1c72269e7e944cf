/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Counts the opens and the mapped files of users other than root, so that readers cannot fill the
   file system.  */
#include <stdlib.h>
#include <sys/param.h>
#include <hurd_abi.h>

#include "limits.h"
#include "objects.h"

_Static_assert (IDS_READER == HURD_UID_READER, "access.h cannot include hurd_abi.h");

struct account
{
  struct account *next;
  uint32_t user; /* 0 for opens without a user, such as the parents of translators */
  unsigned records;
  uint64_t pager_bytes;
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

static unsigned
records_max (void)
{
  uint64_t most = heap.max / TMPFS_USER_OPENS_PART / TMPFS_OPEN_BYTES;
  return MIN (MAX (most, TMPFS_USER_OPENS_MIN), INT32_MAX);
}

bool
accounts_are_scarce (void)
{
  return server.accounts.records > records_max () / 2;
}

error_t
account_charge (const struct ids *ids, struct account **charged)
{
  *charged = NULL;
  if (ids_are_unlimited (ids))
    return 0;
  uint32_t user = user_of (ids);
  struct account **link = link_to (user);
  struct share share = { *link ? (*link)->records : 0, server.accounts.records };
  if (heap_is_scarce () || !ids_may_add (ids, share, 2 * records_max ())) /* users get half */
    return HURD_ENFILE;
  if (!*link && !(*link = calloc (1, sizeof (**link))))
    return HURD_ENFILE;
  (*link)->user = user;
  (*link)->records++;
  server.accounts.records++;
  *charged = *link;
  return 0;
}

void
account_release (struct account *account)
{
  if (!account)
    return;
  server.accounts.records--;
  if (--account->records)
    return;
  *link_to (account->user) = account->next;
  free (account);
}

/* A user leaves a quarter of the free space, as in ids_may_add.  The first few pagers need none, so
   that programs run in a full file system.  */
bool
account_pager_fits (const struct ids *ids, uint64_t bytes)
{
  if (ids_are_unlimited (ids))
    return true;
  const struct account *account = *link_to (user_of (ids));
  uint64_t own = (account ? account->pager_bytes : 0) + bytes;
  return own <= heap.reserve / 4 || heap.used + bytes + own / 3 <= heap.max;
}

bool
account_charge_pager (const struct ids *ids, uint64_t bytes, struct pager_charge *charge)
{
  if (!account_pager_fits (ids, bytes) || account_charge (ids, &charge->account))
    return false;
  account_grow_pager (charge, bytes);
  return true;
}

void
account_grow_pager (struct pager_charge *charge, uint64_t bytes)
{
  charge->bytes += bytes;
  if (charge->account)
    charge->account->pager_bytes += bytes;
}

void
account_release_pager (struct pager_charge charge)
{
  if (charge.account)
    charge.account->pager_bytes -= charge.bytes;
  account_release (charge.account);
}
