/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Active translators: which node has which one, and what happens when one dies.  */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <hurd/fsys.h>
#include <hurd_abi.h>
#include <request_limit.h>

#include "limits.h"
#include "lookup.h"

/* The nodes that have an active translator, at most TMPFS_TRANSLATORS_MAX.  */
struct translated
{
  struct node *node;
  /* The directory that the translator was told last, while somebody has a right to it; or NULL.  */
  open_t parent;
};
static struct
{
  struct translated *all;
  size_t count, room;
} translated;

static struct translated *
find (const struct node *node)
{
  for (size_t i = 0; i < translated.count; i++)
    if (translated.all[i].node == node)
      return &translated.all[i];
  return NULL;
}

mach_port_t
translator_at (const char *const *path)
{
  struct node *node = server.is_first ? server.store.root : NULL;
  for (; *path && node; path++)
    node = S_ISDIR (node->mode) ? store_find (node, *path, strlen (*path)) : NULL;
  return node ? node->translator : MACH_PORT_NULL;
}

static void
forget_parent (struct translated *entry)
{
  if (entry->parent)
    entry->parent->told_translator = false;
  entry->parent = NULL;
}

static void
forget (struct translated *entry)
{
  forget_parent (entry);
  *entry = translated.all[--translated.count];
}

bool
translators_are_scarce (void)
{
  return translated.count >= TMPFS_TRANSLATORS_MAX / 2;
}

bool
translators_are_mounted (void)
{
  for (size_t i = 0; i < translated.count; i++)
    if (S_ISDIR (translated.all[i].node->mode) || S_ISREG (translated.all[i].node->mode))
      return true;
  return false;
}

static error_t
remember (struct node *node)
{
  if (translated.count == TMPFS_TRANSLATORS_MAX)
    return HURD_ENOSPC;
  if (translated.count == translated.room)
    {
      size_t room = translated.room ? 2 * translated.room : 16;
      struct translated *all = realloc (translated.all, room * sizeof (*all));
      if (!all)
        return HURD_ENOMEM;
      translated.all = all;
      translated.room = room;
    }
  translated.all[translated.count++] = (struct translated){ node, NULL };
  return 0;
}

error_t
translator_set (struct node *node, mach_port_t control)
{
  error_t error = 0;
  mach_port_t old = node->translator, previous = MACH_PORT_NULL;
  if (MACH_PORT_VALID (control))
    {
      /* The request stays when the node loses the translator: other users of the port may need
         it.  */
      error = mach_port_request_notification (mach_task_self (), control, MACH_NOTIFY_DEAD_NAME, 1,
                                              server.notify_port, MACH_MSG_TYPE_MAKE_SEND_ONCE,
                                              &previous);
      if (!error && MACH_PORT_VALID (previous))
        mach_port_deallocate (mach_task_self (), previous);
      if (!error && !old)
        error = remember (node);
      if (error)
        return error;
      node->translator = control;
    }
  else
    {
      node->translator = MACH_PORT_NULL;
      if (old)
        forget (find (node));
    }
  if (old)
    mach_port_deallocate (mach_task_self (), old);
  return 0;
}

void
translator_died (mach_port_t control)
{
  for (size_t i = translated.count; i-- > 0;)
    {
      struct node *node = translated.all[i].node;
      if (node->translator != control)
        continue;
      node->translator = MACH_PORT_NULL;
      forget (&translated.all[i]); /* the last one comes here, and was examined */
      mach_port_deallocate (mach_task_self (), control);
    }
}

error_t
translator_goaway (mach_port_t control, int flags, unsigned limit_ms, mach_port_t client)
{
  struct lookup_wait wait = { .client = client };
  error_t error = lookup_call_begin (&wait, (const void *)(uintptr_t)control);
  if (error)
    return error;
  posix_limit_requests (limit_ms);
  error = fsys_goaway (control, flags);
  posix_limit_requests (0);
  error = lookup_call_end (&wait, error);
  /* The translator ended because of the request, or had died before.  */
  if (error == MIG_SERVER_DIED || error == MACH_SEND_INVALID_DEST)
    return 0;
  return error;
}

/* netmsg is busy while several other syncs wait, and these may not cover the caller's changes.  */
static error_t
request_sync (mach_port_t control, bool waits, unsigned limit_ms)
{
  uint64_t now_us = server_now_us (), end_us = now_us + limit_ms * 1000ull;
  for (;;)
    {
      posix_limit_requests ((end_us - now_us) / 1000 + 1);
      error_t error = fsys_syncfs (control, waits, 0);
      posix_limit_requests (0);
      now_us = server_now_us () + TMPFS_SYNCFS_PAUSE_US;
      if (error != HURD_EBUSY || !waits || now_us >= end_us)
        return error;
      usleep (TMPFS_SYNCFS_PAUSE_US);
    }
}

static void
sync_one (mach_port_t control, bool waits, unsigned limit_ms, mach_port_t client)
{
  struct lookup_wait wait = { .client = client };
  if (mach_port_mod_refs (mach_task_self (), control, MACH_PORT_RIGHT_SEND, 1))
    return;
  if (!lookup_call_begin (&wait, (const void *)(uintptr_t)control))
    {
      error_t error = request_sync (control, waits, limit_ms);
      lookup_call_end (&wait, error);
    }
  mach_port_deallocate (mach_task_self (), control);
}

/* Entries only move down while the lock is released, so none is missed.  Each translator gets half
   of the remaining time, so that a silent one leaves time for the others.  Any user can make
   many silent ones, so those on root's files come first.  */
void
translators_sync (bool wait, mach_port_t client)
{
  uint64_t end_us = server_now_us () + TMPFS_SYNCFS_US, now_us;
  for (int of_users = 0; of_users < 2; of_users++)
    for (size_t i = translated.count; i-- > 0 && (now_us = server_now_us ()) < end_us;)
      if (i < translated.count && (translated.all[i].node->uid != 0) == of_users)
        sync_one (translated.all[i].node->translator, wait, (end_us - now_us) / 2000 + 1, client);
}

/* Makes the port by which the translator learns the directory that it is in.  The port has only
   the permissions of others.  It is made for a lookup of a user with IDS.  If IDS may only read,
   the port may only read too.  */
static error_t
parent_make (struct node *directory, struct surroundings *around, struct ids *ids, open_t *parent)
{
  struct ids *nobody = ids_make (NULL, 0, &(uint32_t){ IDS_READERS }, ids_only_read (ids));
  if (!nobody)
    return HURD_ENOMEM;
  nobody->payer = IDS_PARENTS;
  error_t error = open_make (directory, 0, around, ids, parent);
  ids_drop (error ? nobody : ids);
  if (!error)
    (*parent)->ids = nobody;
  return error;
}

error_t
translator_parent (struct node *node, struct node *directory, struct surroundings *around,
                   struct ids *ids, mach_port_t *right)
{
  struct translated *entry = find (node);
  open_t parent = entry ? entry->parent : NULL;
  bool fits = parent && open_node (parent) == directory && parent->description->around == around
              && ids_only_read (parent->ids) == ids_only_read (ids);
  error_t error = fits ? 0 : parent_make (directory, around, ids, &parent);
  if (error)
    return error;
  *right = parent->object.port;
  if (mach_port_insert_right (mach_task_self (), *right, *right, MACH_MSG_TYPE_MAKE_SEND))
    {
      if (!fits)
        open_close (parent);
      return HURD_ENOMEM;
    }
  if (entry && !fits)
    {
      forget_parent (entry);
      entry->parent = parent;
      parent->told_translator = true;
    }
  return 0;
}

void
translator_parent_closed (open_t parent)
{
  for (size_t i = 0; i < translated.count; i++)
    if (translated.all[i].parent == parent)
      forget_parent (&translated.all[i]);
}
