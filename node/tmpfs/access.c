/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "access.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "limits.h"

/* There are only two sizes, because a client can leave holes of each size in the heap.  */
static struct ids *
ids_allocate (uint32_t users, uint32_t groups)
{
  if (users > TMPFS_IDS_MAX || groups > TMPFS_IDS_MAX)
    return NULL;
  size_t room = users + groups > TMPFS_IDS_FEW ? 2 * TMPFS_IDS_MAX : TMPFS_IDS_FEW;
  struct ids *ids = heap_malloc (sizeof (*ids) + room * sizeof (uint32_t));
  if (!ids)
    return NULL;
  ids->references = 1;
  ids->user_count = ids->group_count = 0;
  ids->users = (uint32_t *)(ids + 1);
  ids->groups = ids->users + users;
  return ids;
}

struct ids *
ids_make (const uint32_t *users, uint32_t user_count, const uint32_t *groups, uint32_t group_count)
{
  struct ids *ids = ids_allocate (user_count, group_count);
  if (!ids)
    return NULL;
  for (; ids->user_count < user_count; ids->user_count++)
    ids->users[ids->user_count] = users[ids->user_count];
  for (; ids->group_count < group_count; ids->group_count++)
    ids->groups[ids->group_count] = groups[ids->group_count];
  ids->payer = ids_user (ids);
  return ids;
}

static bool
contains (const uint32_t *list, uint32_t count, uint32_t id)
{
  for (uint32_t i = 0; i < count; i++)
    if (list[i] == id)
      return true;
  return false;
}

bool
ids_only_read (const struct ids *ids)
{
  return ids_have_group (ids, IDS_READERS);
}

struct ids *
ids_restrict (struct ids *held, const uint32_t *users, uint32_t user_count, const uint32_t *groups,
              uint32_t group_count)
{
  bool is_root = ids_are_root (held);
  bool only_reads = ids_only_read (held) || contains (groups, group_count, IDS_READERS);
  if (ids_are_unlimited (held))
    return ids_make (users, user_count, groups, group_count);
  if (!is_root && contains (users, user_count, IDS_READER) && contains (users, user_count, 0))
    {
      users = held->users;
      user_count = held->user_count;
      groups = held->groups;
      group_count = held->group_count;
    }
  /* Repeated ids are left out, so that a user cannot make opens larger.  */
  struct ids *ids = is_root ? ids_allocate (user_count + 1, group_count + only_reads)
                            : ids_allocate (held->user_count, held->group_count + only_reads);
  if (!ids)
    return NULL;
  if (ids_user (held) == IDS_READER)
    ids->users[ids->user_count++] = IDS_READER;
  for (uint32_t i = 0; i < user_count; i++)
    if ((is_root || ids_have_user (held, users[i])) && !ids_have_user (ids, users[i]))
      ids->users[ids->user_count++] = users[i];
  for (uint32_t i = 0; i < group_count; i++)
    if ((is_root || ids_have_group (held, groups[i])) && !ids_have_group (ids, groups[i]))
      ids->groups[ids->group_count++] = groups[i];
  if (only_reads && !ids_only_read (ids))
    ids->groups[ids->group_count++] = IDS_READERS;
  struct ids *fitted = ids_make (ids->users, ids->user_count, ids->groups, ids->group_count);
  ids_drop (ids);
  if (fitted)
    fitted->payer = held->payer;
  return fitted;
}

struct ids *
ids_ref (struct ids *ids)
{
  ids->references++;
  return ids;
}

void
ids_drop (struct ids *ids)
{
  assert (ids->references);
  if (--ids->references == 0)
    heap_free (ids);
}

bool
ids_have_user (const struct ids *ids, uint32_t user)
{
  return contains (ids->users, ids->user_count, user);
}

bool
ids_have_group (const struct ids *ids, uint32_t group)
{
  return contains (ids->groups, ids->group_count, group);
}

bool
ids_are_root (const struct ids *ids)
{
  return ids_have_user (ids, 0);
}

bool
ids_are_unlimited (const struct ids *ids)
{
  return ids_are_root (ids) && ids_user (ids) != IDS_READER && !ids_only_read (ids);
}

static unsigned
allowed_by_mode (const struct node *node, const struct ids *ids)
{
  if (ids_are_root (ids))
    {
      bool executable = S_ISDIR (node->mode) || (node->mode & 0111);
      return MAY_READ | MAY_WRITE | (executable ? MAY_EXECUTE : 0);
    }
  /* The first class that fits the user decides, even if a later one allows more.  */
  if (ids_have_user (ids, node->uid))
    return node->mode >> 6 & 7;
  if (ids_have_group (ids, node->gid))
    return node->mode >> 3 & 7;
  return node->mode & 7;
}

unsigned
access_allowed (const struct node *node, const struct ids *ids)
{
  unsigned may = allowed_by_mode (node, ids);
  return ids_only_read (ids) && !S_ISCHR (node->mode) ? may & ~(unsigned)MAY_WRITE : may;
}

int
access_check (const struct node *node, const struct ids *ids, unsigned wanted)
{
  return wanted & ~access_allowed (node, ids) ? EACCES : 0;
}

int
access_check_owner (const struct node *node, const struct ids *ids)
{
  return (ids_are_root (ids) || ids_have_user (ids, node->uid)) && !ids_only_read (ids) ? 0 : EPERM;
}

int
access_check_link (const struct node *node, const struct ids *ids)
{
  return S_ISREG (node->mode) && !access_check (node, ids, MAY_READ | MAY_WRITE)
             ? 0
             : access_check_owner (node, ids);
}

int
access_check_remove (const struct node *directory, const struct node *node, const struct ids *ids)
{
  if (access_check (directory, ids, MAY_WRITE | MAY_EXECUTE))
    return EACCES;
  if (!(directory->mode & S_ISVTX) || !access_check_owner (directory, ids)
      || !access_check_owner (node, ids))
    return 0;
  return EPERM;
}

uint32_t
ids_user (const struct ids *ids)
{
  return ids && ids->user_count ? ids->users[0] : IDS_NOBODY;
}

bool
ids_may_add (const struct ids *ids, struct share share, unsigned most)
{
  return ids_are_unlimited (ids) ? share.all < most : share.all + share.own / 3 < most / 2;
}
