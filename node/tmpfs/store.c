/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "store.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "limits.h"

enum { ROOT_NUMBER = 2, BLOCK_BYTES = 512, MANY_HOLES = 64 };

int
store_init (struct store *store, const struct page_source *source, uint64_t bytes_max,
            struct timespec (*now) (void), void (*dying) (struct store *store, struct node *node))
{
  *store = (struct store){ .next_number = ROOT_NUMBER, .now = now, .dying = dying };
  page_pool_init (&store->pool, source, bytes_max);
  int error = node_make (store, S_IFDIR | 0755, 0, 0, &store->root);
  if (error)
    return error;
  store->root->links = 2;
  return 0;
}

static void
free_tree (struct store *store, struct node *directory)
{
  for (uint32_t slot = 0; slot < directory->names.slot_count; slot++)
    {
      struct directory_entry *entry = directory->names.slots[slot];
      if (!entry)
        continue;
      struct node *node = entry->node;
      node_ref (node);
      if (S_ISDIR (node->mode))
        {
          free_tree (store, node);
          node->links = 1;
          directory->links--;
        }
      directory_remove (&directory->names, entry);
      node->links--;
      node_drop (store, node);
    }
}

void
store_free (struct store *store)
{
  free_tree (store, store->root);
  store->root->links = 0;
  node_drop (store, store->root);
  assert (store->nodes == 0);
  page_pool_free (&store->pool);
}

void
node_ref (struct node *node)
{
  node->references++;
}

static void
tell (struct store *store, struct node *node, struct change change)
{
  if (node->watchers)
    store->tell (node, &change);
}

enum { CHANGES_IN_TICK_MAX = 1000000, LAST_NS = 999999999 };

/* The clock steps by ticks.  So a confirmed node gets one nanosecond more for each change within a
   tick.  */
static void
set_change_time (struct node *node, struct timespec now)
{
  long ahead_ns = node->changed.tv_nsec - now.tv_nsec;
  if (node->confirmed && node->changed.tv_sec == now.tv_sec && ahead_ns >= 0
      && ahead_ns < CHANGES_IN_TICK_MAX && node->changed.tv_nsec < LAST_NS)
    now.tv_nsec += ahead_ns + 1;
  node->changed = now;
}

void
node_changed (struct store *store, struct node *node)
{
  tell (store, node, (struct change){ CHANGE_ATTRIBUTES });
  set_change_time (node, store->now ());
}

static void
node_free (struct store *store, struct node *node)
{
  if (store->dying)
    store->dying (store, node);
  if (S_ISREG (node->mode))
    file_pages_cut (&store->pool, &node->pages, 0);
  else if (S_ISDIR (node->mode))
    directory_free (&node->names);
  else if (S_ISLNK (node->mode))
    free (node->target);
  free (node->passive);
  free (node);
  store->nodes--;
}

/* Frees NODE, and then perhaps the removed directories above it.  There can be very many, and the
   stack is small.  */
static void
free_if_unused (struct store *store, struct node *node)
{
  while (node && !node->references && !node->links)
    {
      struct node *parent = node->parent;
      node_free (store, node);
      node = parent;
      if (node)
        node->references--;
    }
}

void
node_drop (struct store *store, struct node *node)
{
  assert (node->references);
  node->references--;
  free_if_unused (store, node);
}

void
node_opened (struct node *node)
{
  node->opens++;
  node_ref (node);
}

void
node_compact (struct node *directory)
{
  /* A cache may know the first entries by their numbers, and ask for the rest.  */
  if (!directory->promised)
    directory_compact (&directory->names);
}

void
node_closed (struct store *store, struct node *node)
{
  assert (node->opens);
  node->opens--;
  if (S_ISDIR (node->mode) && !node->opens
      && node->names.slot_count > 2 * node->names.names + MANY_HOLES)
    node_compact (node);
  node_drop (store, node);
}

int
node_make (struct store *store, uint32_t mode, uint32_t uid, uint32_t gid, struct node **made)
{
  struct node *node = calloc (1, sizeof (*node));
  if (!node)
    return ENOSPC;
  node->number = store->next_number++;
  node->mode = mode;
  node->uid = node->author = uid;
  node->gid = gid;
  node->references = 1;
  node->accessed = node->modified = node->changed = store->now ();
  store->nodes++;
  *made = node;
  return 0;
}

int
node_check_target (size_t length)
{
  if (length > TMPFS_TARGET_BYTES_MAX)
    return ENAMETOOLONG;
  return heap_is_full (length + 1) ? ENOSPC : 0;
}

int
node_set_target (struct node *node, const char *target, size_t length)
{
  assert (S_ISLNK (node->mode));
  int error = node_check_target (length);
  if (error)
    return error;
  char *copy = malloc (length + 1);
  if (!copy)
    return ENOSPC;
  memcpy (copy, target, length);
  copy[length] = 0;
  free (node->target);
  node->target = copy;
  node->size = length;
  return 0;
}

int
node_check_passive (size_t bytes)
{
  if (bytes > TMPFS_PASSIVE_BYTES_MAX)
    return E2BIG;
  return bytes && heap_is_full (bytes) ? ENOSPC : 0;
}

int
node_set_passive (struct node *node, const char *arguments, size_t bytes)
{
  char *copy = NULL;
  if (bytes)
    {
      copy = malloc (bytes);
      if (!copy)
        return ENOSPC;
      memcpy (copy, arguments, bytes);
    }
  free (node->passive);
  node->passive = copy;
  node->passive_bytes = (uint32_t)bytes;
  return 0;
}

int
node_set_size (struct store *store, struct node *node, uint64_t size)
{
  assert (S_ISREG (node->mode));
  if (size > TMPFS_FILE_BYTES_MAX)
    return EFBIG;
  if (size < node->size)
    file_pages_cut (&store->pool, &node->pages, size);
  tell (store, node,
        (struct change){ size > node->size ? CHANGE_LONGER : CHANGE_SHORTER, .end = size });
  node->size = size;
  node->modified = store->now ();
  set_change_time (node, node->modified);
  return 0;
}

void
node_written (struct store *store, struct node *node, uint64_t offset, size_t bytes, bool longer)
{
  if (longer)
    tell (store, node, (struct change){ CHANGE_LONGER, .end = node->size });
  tell (store, node, (struct change){ CHANGE_WRITTEN, .start = offset, .end = offset + bytes });
  node->modified = store->now ();
  set_change_time (node, node->modified);
}

/* Writes DATA.  If DATA is NULL, only allocates the pages.  */
static int
write_or_reserve (struct store *store, struct node *node, uint64_t offset, const void *data,
                  size_t bytes, size_t *written)
{
  assert (S_ISREG (node->mode));
  *written = 0;
  if (!bytes)
    return 0;
  if (offset >= TMPFS_FILE_BYTES_MAX)
    return EFBIG;
  if (bytes > TMPFS_FILE_BYTES_MAX - offset)
    bytes = TMPFS_FILE_BYTES_MAX - offset;
  if (data)
    *written = file_pages_write (&store->pool, &node->pages, offset, data, bytes);
  else
    *written = file_pages_reserve (&store->pool, &node->pages, offset, bytes);
  if (!*written)
    return ENOSPC;
  bool longer = offset + *written > node->size;
  if (longer)
    node->size = offset + *written;
  node_written (store, node, offset, *written, longer);
  return 0;
}

int
node_write (struct store *store, struct node *node, uint64_t offset, const void *data, size_t bytes,
            size_t *written)
{
  return write_or_reserve (store, node, offset, data, bytes, written);
}

int
node_reserve (struct store *store, struct node *node, uint64_t offset, size_t bytes,
              size_t *reserved)
{
  return write_or_reserve (store, node, offset, NULL, bytes, reserved);
}

uint64_t
node_blocks (const struct node *node)
{
  return S_ISREG (node->mode) ? node->pages.pages * (TMPFS_PAGE_BYTES / BLOCK_BYTES) : 0;
}

static bool
is_dots (const char *name, size_t length)
{
  return (length == 1 && name[0] == '.') || (length == 2 && name[0] == '.' && name[1] == '.');
}

struct node *
store_find (const struct node *directory, const char *name, size_t length)
{
  if (length == 1 && name[0] == '.')
    return (struct node *)directory;
  if (is_dots (name, length))
    return directory->parent ? directory->parent : (struct node *)directory;
  struct directory_entry *entry = directory_find (&directory->names, name, length);
  return entry ? entry->node : NULL;
}

/* Checks whether DIRECTORY can get the new name NAME.  */
static int
check_new_name (const struct node *directory, const char *name, size_t length)
{
  if (!S_ISDIR (directory->mode))
    return ENOTDIR;
  if (length == 0 || memchr (name, '/', length))
    return EINVAL;
  if (length > TMPFS_NAME_BYTES_MAX)
    return ENAMETOOLONG;
  if (is_dots (name, length))
    return EEXIST;
  return directory->links ? 0 : ENOENT; /* a removed directory stays empty */
}

/* Updates the link counts after NODE got a name in DIRECTORY.  */
static void
attach (struct node *directory, struct node *node)
{
  node->links++;
  if (!S_ISDIR (node->mode))
    return;
  node->links++; /* its own "." */
  node->parent = directory;
  node_ref (directory);
  directory->links++; /* its ".." */
}

/* Notes the CHANGE of a name of NODE in DIRECTORY.  */
static void
touch (struct store *store, struct node *directory, struct node *node, struct change change)
{
  node_changed (store, node);
  directory->modified = directory->changed = node->changed;
  tell (store, directory, change);
}

int
store_make (struct store *store, struct node *directory, const char *name, size_t length,
            uint32_t mode, uint32_t uid, uint32_t gid, struct node **made)
{
  int error = check_new_name (directory, name, length);
  if (error)
    return error;
  if (directory_find (&directory->names, name, length))
    return EEXIST;
  if (S_ISDIR (mode) && directory->links >= TMPFS_LINKS_MAX)
    return EMLINK;
  error = node_make (store, mode, uid, gid, made);
  if (error)
    return error;
  error = directory_add (&directory->names, name, length, *made);
  if (!error)
    {
      attach (directory, *made);
      touch (store, directory, *made, (struct change){ CHANGE_NEW_NAME, name, length });
    }
  node_drop (store, *made);
  return error;
}

int
store_link (struct store *store, struct node *directory, const char *name, size_t length,
            struct node *node)
{
  int error = check_new_name (directory, name, length);
  if (error)
    return error;
  if (S_ISDIR (node->mode))
    return EPERM;
  if (directory_find (&directory->names, name, length))
    return EEXIST;
  if (node->links >= TMPFS_LINKS_MAX)
    return EMLINK;
  error = directory_add (&directory->names, name, length, node);
  if (error)
    return error;
  attach (directory, node);
  touch (store, directory, node, (struct change){ CHANGE_NEW_NAME, name, length });
  return 0;
}

/* Removes ENTRY from DIRECTORY.  A directory leaves the tree, too.  */
static void
detach (struct store *store, struct node *directory, struct directory_entry *entry)
{
  struct node *node = entry->node;
  touch (store, directory, node,
         (struct change){ CHANGE_NAME_REMOVED, entry->name, entry->length });
  directory_remove (&directory->names, entry);
  node_ref (node);
  node->links--;
  if (S_ISDIR (node->mode))
    {
      node->links--;
      directory->links--;
      /* The parent stays known, with its reference, so that ".." works in a removed directory that
         is still open.  */
    }
  node_drop (store, node);
}

static int
find_entry (const struct node *directory, const char *name, size_t length,
            struct directory_entry **entry)
{
  if (!S_ISDIR (directory->mode))
    return ENOTDIR;
  if (is_dots (name, length))
    return EINVAL;
  if (length > TMPFS_NAME_BYTES_MAX)
    return ENAMETOOLONG;
  *entry = directory_find (&directory->names, name, length);
  return *entry ? 0 : ENOENT;
}

int
store_unlink (struct store *store, struct node *directory, const char *name, size_t length)
{
  struct directory_entry *entry;
  int error = find_entry (directory, name, length, &entry);
  if (error)
    return error;
  if (S_ISDIR (entry->node->mode))
    return EISDIR;
  detach (store, directory, entry);
  return 0;
}

int
store_rmdir (struct store *store, struct node *directory, const char *name, size_t length)
{
  if (length == 2 && is_dots (name, length))
    return ENOTEMPTY;
  struct directory_entry *entry;
  int error = find_entry (directory, name, length, &entry);
  if (error)
    return error;
  if (!S_ISDIR (entry->node->mode))
    return ENOTDIR;
  if (entry->node->names.names)
    return ENOTEMPTY;
  detach (store, directory, entry);
  return 0;
}

/* Tells whether NODE may be moved into DIRECTORY: it is not DIRECTORY itself and does not lie above
   it, and DIRECTORY is not so deep in the tree that this would take long to find out.  */
static bool
may_move_into (const struct node *node, const struct node *directory)
{
  for (unsigned depth = 0; directory && directory != node && depth < TMPFS_DEPTH_MAX; depth++)
    directory = directory->parent;
  return !directory;
}

static int
check_replaced (const struct node *moved, const struct node *replaced, bool exclusive)
{
  if (exclusive)
    return EEXIST;
  if (S_ISDIR (moved->mode) && !S_ISDIR (replaced->mode))
    return ENOTDIR;
  if (!S_ISDIR (moved->mode) && S_ISDIR (replaced->mode))
    return EISDIR;
  if (S_ISDIR (replaced->mode) && replaced->names.names)
    return ENOTEMPTY;
  return replaced->translator ? EBUSY : 0;
}

/* Makes the entry that takes the place of OLD in FROM, and room for it in TO.  NULL if there is no
   space.  Renaming helps to tidy up, so it may use a part of the reserve.  */
static struct directory_entry *
make_renamed (const struct node *from, const struct directory_entry *old, struct node *to,
              const char *name, size_t length)
{
  size_t growth = (length > old->length ? length - old->length : 0)
                  + (to != from ? directory_growth (&to->names) : 0);
  if (growth && heap_is_full (sizeof *old + length + 1)
      && heap_counted () + growth > heap.max + heap.reserve / TMPFS_RENAMES_PART)
    return NULL;
  if (to != from && directory_make_room (&to->names))
    return NULL;
  return directory_entry_make (name, length, old->node);
}

int
store_rename (struct store *store, struct node *from, const char *old_name, size_t old_length,
              struct node *to, const char *new_name, size_t new_length, bool exclusive)
{
  struct directory_entry *old, *replaced;
  int error = find_entry (from, old_name, old_length, &old);
  if (error)
    return error;
  error = check_new_name (to, new_name, new_length);
  if (error)
    return error == EEXIST ? EINVAL : error;
  struct node *node = old->node;
  replaced = directory_find (&to->names, new_name, new_length);
  if (replaced && replaced->node == node)
    return exclusive ? EEXIST : 0; /* both names lead to the same file, so there is nothing to do */
  if (S_ISDIR (node->mode) && !may_move_into (node, to))
    return EINVAL;
  if (replaced && (error = check_replaced (node, replaced->node, exclusive)))
    return error;
  if (!replaced && S_ISDIR (node->mode) && to != from && to->links >= TMPFS_LINKS_MAX)
    return EMLINK;

  /* The new name is made first, because that can fail.  */
  struct directory_entry *new
      = replaced ? NULL : make_renamed (from, old, to, new_name, new_length);
  if (!replaced && !new)
    return ENOSPC;
  node_ref (node);
  if (replaced)
    {
      struct node *victim = replaced->node;
      replaced->node = node;
      node_ref (victim);
      victim->links--;
      if (S_ISDIR (victim->mode))
        {
          victim->links--;
          to->links--;
        }
      node_changed (store, victim);
      node_drop (store, victim);
    }
  struct node *old_parent = node->parent;
  attach (to, node);
  detach (store, from, old);
  if (new)
    directory_insert (&to->names, new);
  touch (
      store, to, node,
      (struct change){ replaced ? CHANGE_NAME_REPLACED : CHANGE_NEW_NAME, new_name, new_length });
  node_drop (store, node);
  if (old_parent)
    node_drop (store, old_parent);
  return 0;
}

/* Makes ENTRY of DIRECTORY lead to NODE, which comes from the directory FROM.  */
static void
give_to_entry (struct store *store, struct node *directory, struct directory_entry *entry,
               struct node *node, struct node *from)
{
  entry->node = node;
  touch (store, directory, node,
         (struct change){ CHANGE_NAME_REPLACED, entry->name, entry->length });
  if (!S_ISDIR (node->mode) || directory == from)
    return;
  node->parent = directory;
  node_ref (directory);
  directory->links++;
  from->links--;
  node_drop (store, from);
}

int
store_exchange (struct store *store, struct node *one, const char *name, size_t length,
                struct node *other, const char *other_name, size_t other_length)
{
  struct directory_entry *first, *second;
  int error = find_entry (one, name, length, &first);
  if (!error)
    error = find_entry (other, other_name, other_length, &second);
  if (error)
    return error;
  struct node *there = first->node, *back = second->node;
  if ((S_ISDIR (there->mode) && !may_move_into (there, other))
      || (S_ISDIR (back->mode) && !may_move_into (back, one)))
    return EINVAL;
  give_to_entry (store, other, second, there, one);
  give_to_entry (store, one, first, back, other);
  return 0;
}
