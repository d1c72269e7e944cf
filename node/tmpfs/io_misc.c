/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The requests of io.defs, except for data.  */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <hurd_abi.h>

#include "identity_S.h"
#include "io_S.h"
#include "filemap.h"
#include "limits.h"
#include "lookup.h"

enum { DIRECTORY_ENTRY_BYTES = 32 };
enum {
  SETTABLE_MODES = HURD_O_APPEND | HURD_O_NONBLOCK | HURD_O_ASYNC | HURD_O_FSYNC | HURD_O_NOATIME
};

void
node_status (const struct node *node, io_statbuf_t *info)
{
  memset (info, 0, sizeof (*info));
  info->st_fstype = HURD_FSTYPE_MEMFS;
  info->st_fsid = server.filesystem_id;
  info->st_ino = node->number;
  info->st_rdev = node->device;
  info->st_mode = node->mode;
  if (node->translator)
    info->st_mode |= HURD_S_IATRANS;
  if (node->passive)
    info->st_mode |= HURD_S_IPTRANS;
  if (node == server.store.root)
    info->st_mode |= HURD_S_IROOT;
  info->st_nlink = node->links;
  info->st_uid = node->uid;
  info->st_gid = node->gid;
  /* A directory's size has no meaning, but some programs take 0 for "empty".  */
  info->st_size = S_ISDIR (node->mode) ? (int64_t)(node->names.names + 2) * DIRECTORY_ENTRY_BYTES
                                       : (int64_t)filemap_size (node);
  info->st_atim = node->accessed;
  info->st_mtim = node->modified;
  info->st_ctim = node->changed;
  info->st_blksize = TMPFS_PAGE_BYTES;
  info->st_blocks = (int64_t)node_blocks (node);
  info->st_author = node->author;
  info->st_flags = node->flags;
}

kern_return_t
S_io_stat (open_t open, mach_port_t reply, mach_msg_type_name_t reply_type, io_statbuf_t *info)
{
  error_t error = open ? fifo_update_times (open_node (open), reply) : HURD_EOPNOTSUPP;
  if (!error)
    node_status (open_node (open), info);
  return error;
}

static error_t
set_modes (open_t open, int bits, int kept)
{
  if (!open)
    return HURD_EOPNOTSUPP;
  open->description->flags
      = (open->description->flags & (kept | ~SETTABLE_MODES)) | (bits & SETTABLE_MODES);
  return 0;
}

kern_return_t
S_io_set_all_openmodes (open_t open, mach_port_t reply, mach_msg_type_name_t reply_type, int bits)
{
  return set_modes (open, bits, 0);
}

kern_return_t
S_io_set_some_openmodes (open_t open, mach_port_t reply, mach_msg_type_name_t reply_type, int bits)
{
  return set_modes (open, bits, ~0);
}

kern_return_t
S_io_clear_some_openmodes (open_t open, mach_port_t reply, mach_msg_type_name_t reply_type,
                           int bits)
{
  return set_modes (open, 0, ~bits);
}

kern_return_t
S_io_get_openmodes (open_t open, mach_port_t reply, mach_msg_type_name_t reply_type, int *bits)
{
  if (!open)
    return HURD_EOPNOTSUPP;
  *bits = open->description->flags;
  return 0;
}

kern_return_t
S_io_mod_owner (open_t open, mach_port_t reply, mach_msg_type_name_t reply_type, pid_t owner)
{
  if (!open)
    return HURD_EOPNOTSUPP;
  open->description->owner = owner;
  return 0;
}

kern_return_t
S_io_get_owner (open_t open, mach_port_t reply, mach_msg_type_name_t reply_type, pid_t *owner)
{
  if (!open)
    return HURD_EOPNOTSUPP;
  *owner = open->description->owner;
  return 0;
}

static error_t
hand_out (open_t open, struct ids *ids, mach_port_t *port, mach_msg_type_name_t *port_type)
{
  open_t made;
  error_t error = open_share (open->description, ids, &made);
  if (error)
    return error;
  made->writer = open->writer;
  *port = made->object.port;
  *port_type = MACH_MSG_TYPE_MAKE_SEND;
  return 0;
}

/* Without promises, a mount would not notice its own writes through the new port in time.  */
kern_return_t
S_identity_writer (mach_port_t file, mach_port_t *port, mach_msg_type_name_t *port_type)
{
  struct object *object = object_of_port (file);
  open_t open = (open_t)object;
  if (!object || object->kind != OBJECT_OPEN || server.no_promises)
    return HURD_EOPNOTSUPP;
  error_t error = hand_out (open, open->ids, port, port_type);
  if (!error)
    ((open_t)object_of_port (*port))->writer = (struct writer){ .is_writer = true };
  return error;
}

kern_return_t
S_io_duplicate (open_t open, mach_port_t reply, mach_msg_type_name_t reply_type, mach_port_t *port,
                mach_msg_type_name_t *port_type)
{
  return open ? hand_out (open, open->ids, port, port_type) : HURD_EOPNOTSUPP;
}

/* Returns another port of the file with fewer rights.  The node has no auth server; this request
   can only remove ids.  */
kern_return_t
S_io_restrict_auth (open_t open, mach_port_t reply, mach_msg_type_name_t reply_type,
                    mach_port_t *port, mach_msg_type_name_t *port_type, const_idarray_t users,
                    mach_msg_type_number_t user_count, const_idarray_t groups,
                    mach_msg_type_number_t group_count)
{
  if (!open)
    return HURD_EOPNOTSUPP;
  if (user_count > TMPFS_IDS_MAX || group_count > TMPFS_IDS_MAX)
    return HURD_EINVAL;
  struct ids *ids = ids_restrict (open->ids, users, user_count, groups, group_count);
  if (!ids)
    return HURD_ENOMEM;
  error_t error = hand_out (open, ids, port, port_type);
  ids_drop (ids);
  return error;
}

kern_return_t
S_io_reauthenticate (open_t open, mach_port_t reply, mach_msg_type_name_t reply_type,
                     mach_port_t rendezvous)
{
  return HURD_EOPNOTSUPP;
}

kern_return_t
S_io_server_version (open_t open, mach_port_t reply, mach_msg_type_name_t reply_type, string_t name,
                     int *major_version, int *minor_version, int *edit_level)
{
  if (!open)
    return HURD_EOPNOTSUPP;
  strcpy (name, "tmpfs");
  *major_version = 1;
  *minor_version = *edit_level = 0;
  return 0;
}

/* Returns the port in *SLOT, and makes it first if there is none.  It lives as long as the node or
   the server.  It knows no request, but it is received from, so that messages to it do not pile
   up.  */
static mach_port_t
identity_of (uint32_t *slot)
{
  mach_port_t task = mach_task_self ();
  if (*slot || !node_port_claim ())
    return *slot;
  if (mach_port_allocate (task, MACH_PORT_RIGHT_RECEIVE, slot) == KERN_SUCCESS
      && port_serve (*slot, SERIAL_OF_IDENTITIES) != KERN_SUCCESS)
    {
      mach_port_mod_refs (task, *slot, MACH_PORT_RIGHT_RECEIVE, -1);
      *slot = MACH_PORT_NULL;
    }
  if (!*slot)
    heap_release (TMPFS_PORT_BYTES);
  return *slot;
}

/* The identity of a file counts for the user who has asked first.  */
static mach_port_t
file_identity (open_t open)
{
  struct node *node = open_node (open);
  if (!node->identity
      && account_charge (open->ids, CHARGE_PORT, TMPFS_PORT_BYTES, &node->identity_account)
      && !identity_of (&node->identity))
    account_release (node->identity_account, CHARGE_PORT, TMPFS_PORT_BYTES);
  return node->identity;
}

mach_port_t
server_identity (void)
{
  return identity_of (&server.identity);
}

kern_return_t
S_io_identity (open_t open, mach_port_t reply, mach_msg_type_name_t reply_type,
               mach_port_t *file_port, mach_msg_type_name_t *file_type, mach_port_t *system_port,
               mach_msg_type_name_t *system_type, ino64_t *number)
{
  if (!open)
    return HURD_EOPNOTSUPP;
  *file_port = file_identity (open);
  *system_port = server_identity ();
  if (!*file_port || !*system_port)
    return HURD_ENFILE;
  *file_type = *system_type = MACH_MSG_TYPE_MAKE_SEND;
  *number = open_node (open)->number;
  return 0;
}

kern_return_t
S_identity_status (mach_port_t file, mach_port_t *identity, mach_msg_type_name_t *type,
                   io_statbuf_t *status)
{
  struct object *object = object_of_port (file);
  open_t open = object && object->kind == OBJECT_OPEN ? (open_t)object : NULL;

  *type = MACH_MSG_TYPE_MAKE_SEND;
  if (!open)
    return HURD_EOPNOTSUPP;
  *identity = file_identity (open);
  node_status (open_node (open), status);
  return *identity ? 0 : HURD_ENFILE;
}

kern_return_t
S_identity_confirm (mach_port_t identity, mach_port_t file)
{
  struct object *object = object_of_port (file);
  if (!object || object->kind != OBJECT_OPEN || open_node ((open_t)object)->identity != identity
      || !(((open_t)object)->description->flags & HURD_O_READ))
    return HURD_EINVAL;
  error_t error = filemap_confirm (open_node ((open_t)object));
  if (error)
    return error;
  mach_port_deallocate (mach_task_self (), file);
  return 0;
}

kern_return_t
S_identity_of_server (mach_port_t file, mach_port_t *identity, mach_msg_type_name_t *type)
{
  *identity = server_identity ();
  *type = MACH_MSG_TYPE_MAKE_SEND;
  return *identity ? 0 : HURD_ENFILE;
}

kern_return_t
S_identity_serves (mach_port_t identity, mach_port_t file)
{
  struct object *object = object_of_port (file);
  if (identity != server.identity || !object || object->kind != OBJECT_OPEN)
    return HURD_EINVAL;
  mach_port_deallocate (mach_task_self (), file);
  return 0;
}

static void
revoke_if_other (struct object *object, void *context)
{
  open_t revoker = context;
  if (object->kind == OBJECT_OPEN && object != &revoker->object
      && open_node ((open_t)object) == open_node (revoker))
    open_close ((open_t)object);
}

/* Destroys all other ports of the file.  */
kern_return_t
S_io_revoke (open_t open, mach_port_t reply, mach_msg_type_name_t reply_type)
{
  if (!open)
    return HURD_EOPNOTSUPP;
  if (access_check_owner (open_node (open), open->ids))
    return HURD_EPERM;
  objects_for_each (revoke_if_other, open);
  return 0;
}

kern_return_t
S_io_pathconf (open_t open, mach_port_t reply, mach_msg_type_name_t reply_type, int name,
               int *value)
{
  if (!open)
    return HURD_EOPNOTSUPP;
  switch (name)
    { /* the C library's numbers are the Hurd's */
    case _PC_LINK_MAX:
      *value = TMPFS_LINKS_MAX;
      return 0;
    case _PC_NAME_MAX:
      *value = TMPFS_NAME_BYTES_MAX;
      return 0;
    case _PC_PATH_MAX:
      *value = TMPFS_TARGET_BYTES_MAX + 1; /* clients look long paths up in parts */
      return 0;
    case _PC_PIPE_BUF:
      *value = TMPFS_PAGE_BYTES;
      return 0;
    case _PC_SYMLINK_MAX:
      *value = TMPFS_TARGET_BYTES_MAX;
      return 0;
    case _PC_CHOWN_RESTRICTED:
    case _PC_NO_TRUNC:
    case _PC_2_SYMLINKS:
      *value = 1;
      return 0;
    case _PC_FILESIZEBITS:
      *value = 42;
      return 0;
    case _PC_MAX_CANON:
    case _PC_MAX_INPUT:
    case _PC_SYNC_IO:
    case _PC_ASYNC_IO:
    case _PC_PRIO_IO:
      *value = -1;
      return 0;
    default:
      return HURD_EINVAL;
    }
}
