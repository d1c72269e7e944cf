/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Opens, their shared descriptions, and their surroundings.  */
#include <assert.h>
#include <stdlib.h>
#include <hurd_abi.h>

#include "caches.h"
#include "filemap.h"
#include "limits.h"
#include "objects.h"

static void
give_up (mach_port_t right)
{
  if (MACH_PORT_VALID (right))
    mach_port_deallocate (mach_task_self (), right);
}

/* Keeps both rights for new surroundings.  False: there is no memory, and both are dropped.  */
static bool
keep_parents (mach_port_t shadow_parent, mach_port_t root_parent)
{
  bool has_shadow = right_keep (shadow_parent), has_root = right_keep (root_parent);
  if (has_shadow && has_root && (!shadow_parent || heap_claim_reserve (TMPFS_PORT_BYTES)))
    return true;
  (has_shadow ? right_release : give_up) (shadow_parent);
  (has_root ? right_release : give_up) (root_parent);
  return false;
}

static void
release_parents (mach_port_t shadow_parent, mach_port_t root_parent)
{
  if (shadow_parent)
    heap_release (TMPFS_PORT_BYTES);
  right_release (shadow_parent);
  right_release (root_parent);
}

struct surroundings *
surroundings_make (struct node *shadow_root, mach_port_t shadow_parent, mach_port_t root_parent)
{
  if (!keep_parents (shadow_parent, root_parent))
    return NULL;
  struct surroundings *around = heap_malloc (sizeof (*around));
  if (!around)
    {
      release_parents (shadow_parent, root_parent);
      return NULL;
    }
  *around = (struct surroundings){ .references = 1,
                                   .shadow_root = shadow_root,
                                   .shadow_parent = shadow_parent,
                                   .root_parent = root_parent };
  if (shadow_root)
    node_ref (shadow_root);
  return around;
}

bool
surroundings_within (struct surroundings *around, struct surroundings *outer)
{
  if (outer->shadow_root == around->shadow_root) /* the same root again replaces it */
    outer = outer->outer;
  if (!outer || !outer->shadow_root)
    return true;
  if (outer->depth == TMPFS_REPARENTED_DEPTH_MAX)
    return false;
  around->outer = outer;
  around->depth = outer->depth + 1;
  outer->references++;
  return true;
}

/* Returns the part of heap.allowance that AROUND's right to its parent has.  */
static uint64_t
parent_allowance (const struct surroundings *around)
{
  return around->account && around->shadow_parent ? TMPFS_PORT_BYTES : 0;
}

error_t
surroundings_charge (struct surroundings *around, const struct ids *ids)
{
  if (!account_charge (ids, CHARGE_OPEN, TMPFS_OPEN_BYTES, &around->account))
    return HURD_ENFILE;
  heap.allowance += parent_allowance (around);
  return 0;
}

void
surroundings_drop (struct surroundings *around)
{
  while (around)
    {
      struct surroundings *outer = around->outer;
      assert (around->references);
      if (--around->references)
        return;
      release_parents (around->shadow_parent, around->root_parent);
      if (around->shadow_root)
        node_drop (&server.store, around->shadow_root);
      heap.allowance -= parent_allowance (around);
      account_release (around->account, CHARGE_OPEN, TMPFS_OPEN_BYTES);
      heap_free (around);
      around = outer;
    }
}

static struct description *
description_make (struct node *node, int flags, struct surroundings *around)
{
  struct description *description = heap_calloc (1, sizeof (*description));
  if (!description)
    return NULL;
  description->references = 1;
  description->node = node;
  description->around = around;
  description->flags = flags;
  description->losses = filemap_losses (node, NULL);
  around->references++;
  node_opened (node);
  return description;
}

static void
description_drop (struct description *description)
{
  assert (description->references);
  if (--description->references)
    return;
  record_locks_close (description);
  surroundings_drop (description->around);
  node_closed (&server.store, description->node);
  heap_free (description);
}

static uint32_t
open_bytes (const struct ids *ids)
{
  return ids->user_count + ids->group_count > TMPFS_IDS_FEW ? TMPFS_LARGE_OPEN_BYTES
                                                            : TMPFS_OPEN_BYTES;
}

/* A user's quota limits OPEN, so its memory takes no space from files.  */
static void
exempt (open_t open)
{
  heap.allowance += TMPFS_PORT_BYTES;
  heap_exempt (open);
  heap_exempt (open->ids);
  heap_exempt (open->description);
  heap_exempt (open->description->around);
}

error_t
open_share (struct description *description, struct ids *ids, open_t *made)
{
  open_t open = heap_malloc (sizeof (*open));
  if (!open)
    return HURD_ENFILE;
  error_t error = HURD_ENFILE;
  open->charged_bytes = open_bytes (ids);
  if (account_charge (ids, CHARGE_OPEN, open->charged_bytes, &open->account))
    error = object_make (&open->object, OBJECT_OPEN, true);
  if (error)
    {
      account_release (open->account, CHARGE_OPEN, open->charged_bytes);
      heap_free (open);
      return error;
    }
  open->references = 1;
  open->told_translator = open->lost_conch = open->conch_moves = false;
  open->reserved_end = 0;
  open->writer = (struct writer){};
  open->view = 0;
  open->loan_bytes = 0;
  open->description = description;
  open->ids = ids_ref (ids);
  description->references++;
  if (open->account)
    exempt (open);
  server.opens++;
  *made = open;
  return 0;
}

error_t
open_make (struct node *node, int flags, struct surroundings *around, struct ids *ids, open_t *made)
{
  struct description *description = description_make (node, flags, around);
  if (!description)
    return HURD_ENFILE;
  error_t error = open_share (description, ids, made);
  description_drop (description);
  return error;
}

void
open_note_access (open_t open)
{
  if (!(open->description->flags & HURD_O_NOATIME) && !ids_only_read (open->ids))
    open_node (open)->accessed = server.store.now ();
}

void
open_release (open_t open)
{
  if (!open)
    return;
  assert (open->references);
  if (--open->references)
    return;
  description_drop (open->description);
  loan_release_room (open);
  account_release (open->account, CHARGE_OPEN, open->charged_bytes);
  ids_drop (open->ids);
  heap_free (open);
  if (--server.opens == 0)
    server_end_if_forgotten ();
}

void
open_close (open_t open)
{
  if (open->told_translator)
    translator_parent_closed (open);
  conch_give_back (open);
  object_destroy (&open->object);
  if (open->account)
    heap.allowance -= TMPFS_PORT_BYTES;
  open_release (open);
}

struct node *
open_node (open_t open)
{
  return open->description->node;
}

error_t
open_may_change (open_t open)
{
  return open->writer.lost_lock ? HURD_EIO : open->lost_conch ? HURD_ENOLCK : 0;
}
