/* SPDX-License-Identifier: GPL-2.0-or-later */
/* dir_lookup: follows a path through directories and symbolic links, and to translators.  */
#include <string.h>
#include <forsake.h>
#include <hurd/fsys.h>
#include <hurd_abi.h>

#include "caches.h"
#include "fs_S.h"
#include "filemap.h"
#include "limits.h"
#include "lookup.h"

/* The state of one lookup.  */
struct walk
{
  open_t start;
  struct node *directory; /* one reference; the next name is looked up here */
  char path[TMPFS_TARGET_BYTES_MAX + TMPFS_PATH_BYTES_MAX
            + 2]; /* the rest of the path, from `name' on */
  char *name;
  size_t length;          /* of `name' */
  char *rest;             /* what follows `name', without slashes at its start; may be empty */
  bool must_be_directory; /* the path ended with a slash */
  unsigned symlinks;
  unsigned climbed; /* of TMPFS_CLIMB_STEPS_MAX */
  int flags;
  mode_t mode;
  mach_port_t client; /* the reply port of the request */
  struct lookup_result *result;
  struct lookup_trace *trace; /* or NULL */
};

static void
note (struct walk *walk, struct node *node, uint64_t number)
{
  if (!walk->trace)
    return;
  if (walk->trace->count < PROMISE_NODES_MAX)
    {
      walk->trace->nodes[walk->trace->count] = node;
      walk->trace->numbers[walk->trace->count] = number;
    }
  walk->trace->count++;
}

static void
note_name (struct walk *walk)
{
  struct node *directory = walk->directory;
  note (walk, directory, promise_search_number (directory->number));
  note (walk, directory, promise_name_number (directory->number, walk->name, walk->length));
}

/* Moves on to the next name; false if there is none.  */
static bool
next_name (struct walk *walk)
{
  walk->name = walk->rest;
  while (*walk->name == '/')
    walk->name++;
  walk->length = strcspn (walk->name, "/");
  walk->rest = walk->name + walk->length;
  if (*walk->rest == '/')
    {
      while (*walk->rest == '/')
        walk->rest++;
      if (!*walk->rest)
        walk->must_be_directory = true;
    }
  return walk->length > 0;
}

static bool
is_last (const struct walk *walk)
{
  return !*walk->rest;
}

/* Replaces the path by PREFIX and the rest.  A slash at the end of the old path is kept.  */
static error_t
replace_path (struct walk *walk, const char *prefix)
{
  size_t before = strlen (prefix), after = strlen (walk->rest);
  bool slash = before && (after || walk->must_be_directory);
  if (before + slash + after >= sizeof (walk->path))
    return HURD_ENAMETOOLONG;
  /* PREFIX never points into the path itself.  */
  memmove (walk->path + before + slash, walk->rest, after + 1);
  memcpy (walk->path, prefix, before);
  if (slash)
    walk->path[before] = '/';
  walk->rest = walk->path;
  walk->must_be_directory = false;
  return 0;
}

/* Tells the client to continue the lookup at PORT, with the rest of the path.  */
static error_t
leave_at (struct walk *walk, retry_type retry, mach_port_t port, mach_msg_type_name_t type)
{
  struct lookup_result *result = walk->result;
  if (strlen (walk->rest) > TMPFS_PATH_BYTES_MAX)
    return HURD_ENAMETOOLONG;
  strcpy (result->name, is_last (walk) && walk->must_be_directory ? "/" : walk->rest);
  result->retry = retry;
  result->port = port;
  result->port_type = type;
  return LOOKUP_LEFT;
}

/* Tells whether the walk's directory still lies below ROOT, which may be NULL.  A rename can take
   it out.  False also if the walk has used up its steps.  */
static bool
is_within (struct walk *walk, const struct node *root)
{
  const struct node *above = walk->directory;
  if (!root || root == server.store.root)
    return true;
  while (above && above != root && walk->climbed++ < TMPFS_CLIMB_STEPS_MAX)
    above = above->parent;
  return above == root;
}

static error_t
dot_dot (struct walk *walk, struct node **found)
{
  struct surroundings *around = walk->start->description->around;
  for (struct surroundings *wall = around; wall; wall = wall->outer)
    {
      if (!is_within (walk, wall->shadow_root))
        return HURD_EACCES;
      if (walk->directory != wall->shadow_root)
        continue;
      if (wall->shadow_parent)
        return leave_at (walk, FS_RETRY_REAUTH, wall->shadow_parent, MACH_MSG_TYPE_COPY_SEND);
      *found = walk->directory;
      return 0;
    }
  if (walk->directory == server.store.root && around->root_parent)
    return leave_at (walk, FS_RETRY_REAUTH, around->root_parent, MACH_MSG_TYPE_COPY_SEND);
  *found = store_find (walk->directory, "..", 2);
  return 0;
}

uint32_t
lookup_new_uid (const struct ids *ids)
{
  return ids_user (ids);
}

uint32_t
lookup_new_gid (const struct ids *ids, const struct node *directory)
{
  if (directory->mode & S_ISGID)
    return directory->gid;
  return ids->group_count ? ids->groups[0] : IDS_NOBODY;
}

static error_t
create (struct walk *walk, struct node **found)
{
  struct ids *ids = walk->start->ids;
  uint64_t breaks = caches.breaks;
  error_t error = hurd_from_errno (access_check (walk->directory, ids, MAY_WRITE | MAY_EXECUTE));
  if (!error)
    error = cache_break_name (walk->directory, walk->name, walk->length);
  if (error)
    return error;
  if (breaks != caches.breaks)
    return LOOKUP_AGAIN; /* meanwhile somebody may have made the name */
  return hurd_from_errno (store_make (&server.store, walk->directory, walk->name, walk->length,
                                      S_IFREG | (walk->mode & 07777), ids_user (ids),
                                      lookup_new_gid (ids, walk->directory), found));
}

/* Finds or makes the node of the current name.  *MADE is true if it is new.  */
static error_t
find (struct walk *walk, struct node **found, bool *made)
{
  bool creating = is_last (walk) && !walk->must_be_directory && (walk->flags & HURD_O_CREAT);
  *made = false;
  if (!S_ISDIR (walk->directory->mode))
    return HURD_ENOTDIR;
  error_t error = hurd_from_errno (access_check (walk->directory, walk->start->ids, MAY_EXECUTE));
  if (error)
    return error;
  if (walk->length > TMPFS_NAME_BYTES_MAX)
    return HURD_ENAMETOOLONG;
  if (walk->length == 2 && !memcmp (walk->name, "..", 2))
    return creating && (walk->flags & HURD_O_EXCL) ? HURD_EEXIST : dot_dot (walk, found);
  *found = store_find (walk->directory, walk->name, walk->length);
  if (*found)
    return creating && (walk->flags & HURD_O_EXCL) ? HURD_EEXIST : 0;
  if (!creating)
    return HURD_ENOENT;
  *made = true;
  return create (walk, found);
}

/* Asks the translator of NODE for its root.  The lock is released meanwhile, so afterwards only
   WALK may be used.  Returns LOOKUP_AGAIN if the node's translator has changed, or was dead and is
   now removed.  */
static error_t
enter_translator (struct walk *walk, struct node *node)
{
  struct lookup_result *result = walk->result;
  struct ids *ids = walk->start->ids;
  struct lookup_wait wait = { .client = walk->client };
  mach_port_t control = node->translator, dotdot;
  string_t name;
  error_t error;
  /* A translator's answer is not promised, and noted nodes may be freed before it comes.  */
  if (walk->trace)
    walk->trace->count = PROMISE_NODES_MAX + 1;
  if (!control)
    {
      error = passive_start (node, walk->client);
      return error ? error : LOOKUP_AGAIN;
    }
  error = translator_parent (node, walk->directory, walk->start->description->around, ids, &dotdot);
  if (error)
    return error;
  refer_port (control);
  /* The translator may be a link, which a final slash follows.  */
  int flags = is_last (walk) ? walk->flags & ~(walk->must_be_directory ? HURD_O_NOLINK : 0) : 0;
  error = lookup_call_begin (&wait, node);
  if (!error)
    error = lookup_call_end (&wait,
                             fsys_getroot (control, dotdot, MACH_MSG_TYPE_COPY_SEND, ids->users,
                                           ids->user_count, ids->groups, ids->group_count, flags,
                                           &result->retry, name, &result->port));
  mach_port_deallocate (mach_task_self (), dotdot);
  if (error == MIG_SERVER_DIED || error == MACH_SEND_INVALID_DEST)
    {
      translator_died (control);
      mach_port_deallocate (mach_task_self (), control);
      return LOOKUP_AGAIN;
    }
  mach_port_deallocate (mach_task_self (), control);
  if (error)
    return error;

  name[sizeof (name) - 1] = 0;
  size_t used = strlen (name), more = strlen (walk->rest);
  result->port_type = MACH_MSG_TYPE_MOVE_SEND;
  if (used + 1 + more > TMPFS_PATH_BYTES_MAX)
    {
      if (MACH_PORT_VALID (result->port))
        mach_port_deallocate (mach_task_self (), result->port);
      return HURD_ENAMETOOLONG;
    }
  if ((used && more) || walk->must_be_directory)
    name[used++] = '/';
  memcpy (name + used, walk->rest, more + 1);
  strcpy (result->name, name);
  return LOOKUP_LEFT;
}

/* Continues the lookup at the target of the symbolic link LINK.  */
static error_t
follow (struct walk *walk, const struct node *link)
{
  if (++walk->symlinks > TMPFS_SYMLINKS_MAX)
    return HURD_ELOOP;
  error_t error = replace_path (walk, link->target ? link->target : "");
  if (error)
    return error;
  if (walk->path[0] != '/')
    return 0;
  if (strlen (walk->path) > TMPFS_PATH_BYTES_MAX)
    { /* the reply has no room for it */
      const struct surroundings *around = walk->start->description->around;
      if (around->shadow_root || MACH_PORT_VALID (around->root_parent))
        return HURD_ENAMETOOLONG;
      node_ref (server.store.root);
      node_drop (&server.store, walk->directory);
      walk->directory = server.store.root; /* the client's "/" is this file system's */
      return 0;
    }
  strcpy (walk->result->name, walk->path);
  walk->result->retry = FS_RETRY_MAGICAL;
  walk->result->port = MACH_PORT_NULL;
  walk->result->port_type = MACH_MSG_TYPE_COPY_SEND;
  return LOOKUP_LEFT;
}

static bool
link_is_followed (const struct walk *walk)
{
  int without = HURD_O_NOLINK | HURD_O_NOTRANS | HURD_O_NOFOLLOW;
  return !is_last (walk) || walk->must_be_directory || !(walk->flags & without);
}

/* "." and ".." stay below a translator that covers their directory.  So "./name" means the same as
   "name", and a translator is only entered from its parent.  */
static bool
translator_is_entered (const struct walk *walk, const struct node *node)
{
  bool is_dots = walk->length <= 2 && memcmp (walk->name, "..", walk->length) == 0;

  return (node->translator || node->passive) && !is_dots
         && (!is_last (walk) || walk->must_be_directory || !(walk->flags & HURD_O_NOTRANS));
}

/* Looks up one name.  On success *FOUND is the node to continue with, without a reference for the
   caller.  */
static error_t
step (struct walk *walk, struct node **found, bool *made)
{
  note_name (walk);
  error_t error = find (walk, found, made);
  if (error)
    return error;
  if (translator_is_entered (walk, *found))
    return enter_translator (walk, *found);
  if (S_ISLNK ((*found)->mode) && link_is_followed (walk))
    {
      note (walk, *found, (*found)->number);
      error = follow (walk, *found);
      *found = walk->directory; /* the target is relative to the link's directory */
    }
  return error;
}

static error_t
walk_to_the_end (struct walk *walk, bool *made)
{
  *made = false;
  for (unsigned names = 0; next_name (walk); names++)
    {
      struct node *found;
      error_t error = names < TMPFS_LOOKUP_NAMES_MAX ? step (walk, &found, made) : HURD_ELOOP;
      if (error)
        return error;
      node_ref (found);
      node_drop (&server.store, walk->directory);
      walk->directory = found;
    }
  return 0;
}

static error_t
check_type (const struct node *node, int flags)
{
  bool uses = flags & (HURD_O_READ | HURD_O_WRITE | HURD_O_EXEC);
  if (S_ISDIR (node->mode) && (flags & (HURD_O_WRITE | HURD_O_TRUNC)))
    return HURD_EISDIR;
  /* settrans sends O_CREAT with O_NOTRANS: the node for the translator is made only if there is
     none.  */
  if (S_ISDIR (node->mode) && (flags & HURD_O_CREAT) && !(flags & HURD_O_NOTRANS))
    return HURD_EISDIR;
  if (S_ISLNK (node->mode) && (flags & (HURD_O_WRITE | HURD_O_EXEC)))
    return HURD_ELOOP;
  if ((flags & HURD_O_EXEC) && !(flags & HURD_O_NOTRANS) && !S_ISREG (node->mode)
      && !S_ISDIR (node->mode))
    return HURD_EACCES;
  if ((S_ISCHR (node->mode) || S_ISBLK (node->mode)) && uses && !(flags & HURD_O_NOTRANS)
      && !device_is_known (node))
    return HURD_ENXIO;
  if (S_ISSOCK (node->mode) && uses && !(flags & HURD_O_NOTRANS))
    return HURD_ENXIO;
  return 0;
}

static error_t
check_mode (const struct node *node, const struct ids *ids, int flags)
{
  unsigned wanted = 0;
  if (flags & HURD_O_READ)
    wanted |= MAY_READ;
  if (flags & (HURD_O_WRITE | HURD_O_TRUNC))
    wanted |= MAY_WRITE;
  if (flags & HURD_O_EXEC)
    wanted |= MAY_EXECUTE;
  return hurd_from_errno (access_check (node, ids, wanted));
}

error_t
lookup_check_open (const struct node *node, const struct ids *ids, int flags)
{
  error_t error = check_type (node, flags);
  return error ? error : check_mode (node, ids, flags);
}

static error_t
truncate_all (struct node *node)
{
  struct user_pager_info *map;
  error_t error = node_begin_write (node, NULL, MACH_PORT_NULL, &map);
  if (error)
    return error;
  error = filemap_set_size (map, node, 0);
  filemap_end_change (map);
  return error;
}

error_t
lookup_open (struct node *node, struct surroundings *around, struct ids *ids, int flags, bool made,
             struct lookup_result *result)
{
  open_t open;
  if (device_is_terminal (node) && flags & (HURD_O_READ | HURD_O_WRITE)
      && !(flags & (HURD_O_NOTRANS | HURD_O_EXEC)))
    {
      result->retry = FS_RETRY_MAGICAL;
      strcpy (result->name, "tty");
      result->port = MACH_PORT_NULL;
      result->port_type = MACH_MSG_TYPE_COPY_SEND;
      return check_mode (node, ids, flags);
    }
  if (flags & PROMISE_OPEN_FOR_CACHE && !ids_are_unlimited (ids) && accounts_are_scarce ())
    return HURD_ENFILE;
  error_t error = made ? 0 : lookup_check_open (node, ids, flags);
  if (!error && (flags & HURD_O_TRUNC) && S_ISREG (node->mode) && !made)
    error = truncate_all (node);
  if (error)
    return error;
  if (S_ISFIFO (node->mode) && (flags & (HURD_O_READ | HURD_O_WRITE)) && !(flags & HURD_O_NOTRANS))
    return fifo_open (node, around, ids, flags, result);
  error = open_make (node, flags & LOOKUP_KEPT_FLAGS, around, ids, &open);
  if (error)
    return error;
  result->retry = FS_RETRY_NORMAL;
  result->name[0] = 0;
  result->port = open->object.port;
  result->port_type = MACH_MSG_TYPE_MAKE_SEND;
  return 0;
}

static error_t
lookup_once (struct walk *walk)
{
  bool made;
  bool slash = walk->path[0] && walk->path[strlen (walk->path) - 1] == '/';
  if (walk->flags & (HURD_O_SHLOCK | HURD_O_EXLOCK))
    return HURD_ENOTSUP; /* the program would believe that it has the lock */
  walk->rest = walk->path;
  walk->must_be_directory = slash && !walk->path[strspn (walk->path, "/")];
  walk->directory = open_node (walk->start);
  walk->symlinks = 0;
  if (walk->trace)
    walk->trace->count = 0;
  node_ref (walk->directory);
  note (walk, walk->directory, walk->directory->number);
  error_t error = walk_to_the_end (walk, &made);
  if (!error)
    {
      note (walk, walk->directory, walk->directory->number);
      /* Newer C libraries send O_DIRECTORY, too.  The error for another type is the same.  */
      if ((walk->must_be_directory || (walk->flags & HURD_O_DIRECTORY))
          && !S_ISDIR (walk->directory->mode))
        error = HURD_ENOTDIR;
      else
        error = lookup_open (walk->directory, walk->start->description->around, walk->start->ids,
                             walk->flags, made, walk->result);
    }
  node_drop (&server.store, walk->directory);
  return error == LOOKUP_LEFT ? 0 : error;
}

error_t
lookup_path (open_t start, const char *path, int flags, mode_t mode, mach_port_t client,
             struct lookup_result *result, struct lookup_trace *trace)
{
  struct walk walk = {
    .start = start, .flags = flags, .mode = mode, .client = client, .result = result, .trace = trace
  };
  error_t error;
  unsigned tries = 0;
  do
    {
      strcpy (walk.path, path);
      error = lookup_once (&walk);
    }
  while (error == LOOKUP_AGAIN && ++tries < LOOKUP_TRIES_MAX);
  open_t found
      = !error && result->port_type == MACH_MSG_TYPE_MAKE_SEND ? open_of_port (result->port) : NULL;
  if (found)
    found->view = cache_view_of (start);
  open_release (found);
  return error == LOOKUP_AGAIN ? HURD_EAGAIN : error;
}

kern_return_t
S_dir_lookup (open_t start, mach_port_t reply, mach_msg_type_name_t reply_type, const_string_t path,
              int flags, mode_t mode, retry_type *retry, string_t retry_name, mach_port_t *port,
              mach_msg_type_name_t *port_type)
{
  struct lookup_result result = { .name = retry_name };
  if (!start)
    return HURD_EOPNOTSUPP;
  /* PATH is a string_t, which the stub has terminated.  */
  error_t error = lookup_path (start, path, flags, mode, reply, &result, NULL);
  if (error)
    return error;
  *retry = result.retry;
  *port = result.port;
  *port_type = result.port_type;
  return 0;
}
