/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads directories, and makes, moves and removes names.  */
#include <string.h>
#include <dirent.h>
#include <hurd_abi.h>

#include "caches.h"
#include "fs_S.h"
#include "limits.h"
#include "lookup.h"

/* The DT_ constants are the type bits of the mode.  Only a translator knows what it shows.  */
static unsigned char
type_of (const struct node *node)
{
  return node->translator || node->passive ? DT_UNKNOWN : (unsigned char)(node->mode >> 12 & 017);
}

static size_t
put_entry (char *at, uint64_t number, unsigned char type, const char *name, size_t length)
{
  struct hurd_dirent *entry = (struct hurd_dirent *)at;
  size_t bytes = HURD_DIRENT_SIZE (length);
  if (!at)
    return bytes;
  memset (at, 0, bytes);
  entry->d_ino = number;
  entry->d_reclen = (uint16_t)bytes;
  entry->d_type = type;
  entry->d_namlen = (uint8_t)length;
  memcpy (entry->d_name, name, length);
  return bytes;
}

/* Writes entry INDEX to AT: ".", "..", then the slots.  A slot is empty if its name was removed
   while somebody was reading the directory.  Its entry has the inode number 0, which readers skip.
   If AT is NULL, only the size is returned.  */
static size_t
put_index (const struct node *directory, int64_t index, char *at)
{
  if (index == 0)
    return put_entry (at, directory->number, DT_DIR, ".", 1);
  if (index == 1)
    return put_entry (at, (directory->parent ? directory->parent : directory)->number, DT_DIR, "..",
                      2);
  const struct directory_entry *entry = directory->names.slots[index - 2];
  if (!entry)
    return put_entry (at, 0, DT_UNKNOWN, "", 0);
  return put_entry (at, entry->node->number, type_of (entry->node), entry->name, entry->length);
}

/* Returns how many entries from FIRST on fit into ROOM, and their size in *BYTES.  */
static int
measure (const struct node *directory, int64_t first, int wanted, size_t room, size_t *bytes)
{
  int64_t end = (int64_t)directory->names.slot_count + 2;
  int count = 0;
  *bytes = 0;
  for (int64_t index = first; index < end && (wanted < 0 || count < wanted); index++, count++)
    {
      size_t more = put_index (directory, index, NULL);
      if (*bytes + more > room)
        break;
      *bytes += more;
    }
  return count;
}

kern_return_t
S_dir_readdir (open_t open, mach_port_t reply, mach_msg_type_name_t reply_type, data_t *data,
               mach_msg_type_number_t *data_count, boolean_t *data_dealloc, int entry, int entries,
               vm_size_t room, int *amount)
{
  size_t bytes;
  if (!open)
    return HURD_EOPNOTSUPP;
  struct node *directory = open_node (open);
  if (!S_ISDIR (directory->mode))
    return HURD_ENOTDIR;
  if (!(open->description->flags & HURD_O_READ))
    return HURD_EBADF;
  if (!directory->links) /* it was removed */
    return HURD_ENOENT;
  if (entry < 0)
    return HURD_EINVAL;
  if (entry == 0 && directory->opens == 1 && !open->description->was_listed)
    node_compact (directory);
  open->description->was_listed = true;
  if (room == 0 || room > TMPFS_READDIR_BYTES_MAX)
    room = TMPFS_READDIR_BYTES_MAX;
  *amount = measure (directory, entry, entries, room, &bytes);
  *data_dealloc = FALSE;
  if (bytes > *data_count)
    {
      vm_address_t memory;
      if (vm_allocate (mach_task_self (), &memory, bytes, TRUE))
        return HURD_ENOMEM;
      *data = (char *)memory;
      *data_dealloc = TRUE;
    }
  cache_listed (directory);
  char *at = *data;
  for (int i = 0; i < *amount; i++)
    at += put_index (directory, (int64_t)entry + i, at);
  *data_count = (mach_msg_type_number_t)bytes;
  open_note_access (open);
  return 0;
}

static error_t
check_directory (open_t open)
{
  if (!open)
    return HURD_EOPNOTSUPP;
  return S_ISDIR (open_node (open)->mode) ? 0 : HURD_ENOTDIR;
}

/* Like cache_break, for the node that ENTRY names.  A request may remove the name while this
   waits.  */
static error_t
break_entry (struct directory_entry *entry)
{
  struct node *node = entry->node;
  node_ref (node);
  error_t error = cache_break (node);
  node_drop (&server.store, node);
  return error;
}

/* Returns the length of NAME without slashes at its end, which glibc sends, too.  */
static size_t
length_of (const char *name)
{
  size_t length = strlen (name);
  while (length > 1 && name[length - 1] == '/')
    length--;
  return length;
}

/* A name with a slash at its end demands a directory.  NODE may be NULL.  */
static error_t
check_slash (const char *name, const struct node *node)
{
  return name[length_of (name)] && node && !S_ISDIR (node->mode) ? HURD_ENOTDIR : 0;
}

/* Checks that the user of OPEN may make and remove names in that directory, and prepares that for
   NAME.  */
static error_t
begin_writing (open_t open, const char *name)
{
  uint64_t breaks;
  error_t error;
  do
    {
      breaks = caches.breaks;
      error = check_directory (open);
      if (!error)
        error
            = hurd_from_errno (access_check (open_node (open), open->ids, MAY_WRITE | MAY_EXECUTE));
      if (!error)
        error = cache_break_name (open_node (open), name, length_of (name));
    }
  while (!error && breaks != caches.breaks);
  return error;
}

static error_t
check_removable (open_t open, const char *name, struct node **node)
{
  error_t error = check_directory (open);
  if (error)
    return error;
  error = hurd_from_errno (access_check (open_node (open), open->ids, MAY_EXECUTE));
  if (error)
    return error;
  struct directory_entry *entry = directory_find (&open_node (open)->names, name, length_of (name));
  *node = entry ? entry->node : NULL;
  if (!entry)
    return 0; /* the store will return the right error for this name */
  return check_slash (name, *node)
             ?: hurd_from_errno (access_check_remove (open_node (open), entry->node, open->ids));
}

/* Checks that the user of OPEN may remove NAME there, and prepares that.  */
static error_t
begin_removing (open_t open, const char *name, struct node **node)
{
  uint64_t breaks;
  error_t error;
  do
    {
      breaks = caches.breaks;
      error = check_removable (open, name, node);
      if (!error)
        error = cache_break_name (open_node (open), name, length_of (name));
      struct directory_entry *entry
          = error || breaks != caches.breaks
                ? NULL
                : directory_find (&open_node (open)->names, name, length_of (name));
      if (entry)
        error = break_entry (entry);
    }
  while (!error && breaks != caches.breaks);
  return error;
}

/* Chooses between the errors EACCES and EEXIST for a new name.  `mkdir -p' relies on EEXIST where
   it may not write.  */
static error_t
error_of_new (open_t open, const char *name, error_t error)
{
  if (error != HURD_EACCES)
    return error;
  struct node *directory = open_node (open);
  return S_ISDIR (directory->mode) && !access_check (directory, open->ids, MAY_EXECUTE)
                 && store_find (directory, name, length_of (name))
             ? HURD_EEXIST
             : error;
}

kern_return_t
S_dir_mkdir (open_t open, mach_port_t reply, mach_msg_type_name_t reply_type, const_string_t name,
             mode_t mode)
{
  struct node *made;
  error_t error = begin_writing (open, name);
  if (error)
    return error_of_new (open, name, error);
  struct node *parent = open_node (open);
  mode = (mode & 07777 & ~(mode_t)(S_ISUID | S_ISGID)) | S_IFDIR | (parent->mode & S_ISGID);
  return hurd_from_errno (store_make (&server.store, parent, name, length_of (name), mode,
                                      lookup_new_uid (open->ids),
                                      lookup_new_gid (open->ids, parent), &made));
}

kern_return_t
S_dir_rmdir (open_t open, mach_port_t reply, mach_msg_type_name_t reply_type, const_string_t name)
{
  struct node *node;
  error_t error = begin_removing (open, name, &node);
  if (error)
    return error;
  if (node && node->translator)
    return HURD_EBUSY;
  return hurd_from_errno (store_rmdir (&server.store, open_node (open), name, length_of (name)));
}

kern_return_t
S_dir_unlink (open_t open, mach_port_t reply, mach_msg_type_name_t reply_type, const_string_t name)
{
  struct node *node;
  error_t error = begin_removing (open, name, &node);
  if (error)
    return error;
  mach_port_t control = node && node->links == 1 ? node->translator : MACH_PORT_NULL;
  if (control)
    refer_port (control);
  error = hurd_from_errno (store_unlink (&server.store, open_node (open), name, length_of (name)));
  if (control)
    {
      /* The translator of a removed file has nothing left to serve, and is asked to end.  */
      if (!error)
        translator_goaway (control, HURD_FSYS_GOAWAY_UNLINK, TMPFS_UNLINK_GOAWAY_MS, reply);
      mach_port_deallocate (mach_task_self (), control);
    }
  return error == HURD_EISDIR ? HURD_EPERM : error; /* glibc's remove tries rmdir only then */
}

kern_return_t
S_dir_link (open_t open, mach_port_t reply, mach_msg_type_name_t reply_type, open_t file,
            const_string_t name, int exclusive)
{
  uint64_t breaks;
  error_t error;
  do
    {
      breaks = caches.breaks;
      error = begin_writing (open, name);
      if (!error && file)
        error = hurd_from_errno (access_check_link (open_node (file), file->ids));
      if (!error && file)
        error = cache_break (open_node (file));
    }
  while (!error && breaks != caches.breaks);
  if (error)
    return error_of_new (open, name, error);
  if (!file)
    return HURD_EXDEV;
  struct node *directory = open_node (open), *node = open_node (file), *old;
  size_t length = strlen (name);
  if (S_ISDIR (node->mode))
    return HURD_EPERM;
  error = hurd_from_errno (store_link (&server.store, directory, name, length, node));
  if (error == HURD_EEXIST && !exclusive)
    {
      error = begin_removing (open, name, &old);
      if (!error && old == node)
        error = 0;
      else if (!error)
        error = hurd_from_errno (store_unlink (&server.store, directory, name, length));
      if (!error && old != node)
        error = hurd_from_errno (store_link (&server.store, directory, name, length, node));
    }
  if (!error)
    mach_port_deallocate (mach_task_self (), file->object.port);
  return error;
}

kern_return_t
S_dir_rename (open_t from, mach_port_t reply, mach_msg_type_name_t reply_type,
              const_string_t old_name, open_t to, const_string_t new_name, int exclusive)
{
  struct node *moved, *replaced;
  uint64_t breaks;
  error_t error;
  do
    {
      breaks = caches.breaks;
      error = begin_removing (from, old_name, &moved);
      if (!error && !to)
        return HURD_EXDEV;
      if (!error)
        error = begin_writing (to, new_name);
      if (!error)
        error = begin_removing (to, new_name, &replaced);
    }
  while (!error && breaks != caches.breaks);
  if (!error)
    error = check_slash (new_name, moved);
  bool exchanges = exclusive == HURD_RENAME_EXCHANGE;
  /* Moving a directory changes its "..", so the user must be allowed to write it.  */
  if (!error && moved && S_ISDIR (moved->mode) && open_node (from) != open_node (to))
    error = hurd_from_errno (access_check (moved, from->ids, MAY_WRITE));
  if (!error && exchanges && replaced && S_ISDIR (replaced->mode)
      && open_node (from) != open_node (to))
    error = hurd_from_errno (access_check (replaced, from->ids, MAY_WRITE));
  if (!error && exchanges)
    error = hurd_from_errno (store_exchange (&server.store, open_node (from), old_name,
                                             length_of (old_name), open_node (to), new_name,
                                             length_of (new_name)));
  else if (!error)
    error = hurd_from_errno (store_rename (&server.store, open_node (from), old_name,
                                           length_of (old_name), open_node (to), new_name,
                                           length_of (new_name), exclusive));
  if (!error)
    mach_port_deallocate (mach_task_self (), to->object.port);
  return error;
}

kern_return_t
S_dir_mkfile (open_t open, mach_port_t reply, mach_msg_type_name_t reply_type, int flags,
              mode_t mode, mach_port_t *port, mach_msg_type_name_t *port_type)
{
  struct node *node;
  open_t made;
  error_t error = begin_writing (open, "");
  if (error)
    return error;
  error = hurd_from_errno (node_make (&server.store, S_IFREG | (mode & 07777),
                                      lookup_new_uid (open->ids),
                                      lookup_new_gid (open->ids, open_node (open)), &node));
  if (error)
    return error;
  error = open_make (node, flags & LOOKUP_KEPT_FLAGS, open->description->around, open->ids, &made);
  node_drop (&server.store, node);
  if (error)
    return error;
  *port = made->object.port;
  *port_type = MACH_MSG_TYPE_MAKE_SEND;
  return 0;
}
