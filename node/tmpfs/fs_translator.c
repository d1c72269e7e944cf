/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sets and reports translators.  The names of some passive translators do not stand for programs:
   they turn the node into a symbolic link, a device, a fifo or a socket.  */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sysmacros.h>
#include <hurd_abi.h>

#include "caches.h"
#include "fs_S.h"
#include "limits.h"
#include "objects.h"

static const struct
{
  const char *program;
  uint32_t type;
} built_in[] = {
  { "/hurd/symlink", S_IFLNK }, { "/hurd/chrdev", S_IFCHR },  { "/hurd/blkdev", S_IFBLK },
  { "/hurd/fifo", S_IFIFO },    { "/hurd/ifsock", S_IFSOCK },
};

static uint32_t
built_in_type (const char *arguments, size_t bytes)
{
  for (size_t i = 0; i < sizeof (built_in) / sizeof (built_in[0]); i++)
    {
      size_t length = strlen (built_in[i].program) + 1;
      if (bytes >= length && !memcmp (arguments, built_in[i].program, length))
        return built_in[i].type;
    }
  return 0;
}

static const char *
built_in_program (uint32_t type)
{
  for (size_t i = 0; i < sizeof (built_in) / sizeof (built_in[0]); i++)
    if (built_in[i].type == type)
      return built_in[i].program;
  return NULL;
}

/* Returns the argument that follows AT, or NULL.  */
static const char *
next_argument (const char *at, const char *end)
{
  const char *zero = memchr (at, 0, (size_t)(end - at));
  return zero && zero + 1 < end && memchr (zero + 1, 0, (size_t)(end - zero - 1)) ? zero + 1 : NULL;
}

/* Returns why NODE cannot become a node of type TYPE, or 0.  */
static error_t
check_type (const struct node *node, uint32_t type, const char *arguments, size_t bytes)
{
  const char *end = arguments + bytes, *first = next_argument (arguments, end);
  if (!S_ISREG (node->mode) || node->size)
    return HURD_EINVAL;
  if (node->filemap || node->text)
    return HURD_EBUSY;
  if (type == S_IFCHR || type == S_IFBLK)
    return first && next_argument (first, end) ? 0 : HURD_EINVAL;
  if (type == S_IFLNK)
    return first ? hurd_from_errno (node_check_target (strlen (first))) : HURD_EINVAL;
  return 0;
}

/* Turns NODE into a node of type TYPE, which check_type has allowed.  */
static error_t
become (struct node *node, uint32_t type, const char *arguments, size_t bytes)
{
  const char *end = arguments + bytes, *first = next_argument (arguments, end);
  if (type == S_IFCHR || type == S_IFBLK)
    node->device
        = makedev (strtoul (first, NULL, 0), strtoul (next_argument (first, end), NULL, 0));
  uint32_t mode = node->mode;
  file_pages_cut (&server.store.pool, &node->pages, 0);
  node->mode = (mode & ~(uint32_t)S_IFMT) | type;
  if (type == S_IFLNK)
    {
      error_t error = hurd_from_errno (node_set_target (node, first, strlen (first)));
      if (error)
        {
          node->mode = mode;
          return error;
        }
    }
  node_changed (&server.store, node);
  return 0;
}

/* Returns why NODE cannot take this passive translator, or 0.  Its program will have all rights on
   this machine, whoever starts it by a lookup.  So only an administrator may set one.  */
static error_t
check_passive (const struct node *node, const struct ids *ids, int flags, const char *arguments,
               size_t bytes)
{
  if ((flags & HURD_FS_TRANS_EXCL) && node->passive)
    return HURD_EBUSY;
  if (bytes && arguments[bytes - 1])
    return HURD_EINVAL;
  uint32_t type = built_in_type (arguments, bytes);
  if (type)
    return check_type (node, type, arguments, bytes);
  return bytes && !ids_are_root (ids) ? HURD_EPERM : hurd_from_errno (node_check_passive (bytes));
}

static error_t
set_passive (struct node *node, const struct ids *ids, int flags, const char *arguments,
             size_t bytes)
{
  error_t error = check_passive (node, ids, flags, arguments, bytes);
  if (error)
    return error;
  uint32_t type = built_in_type (arguments, bytes);
  if (type)
    return become (node, type, arguments, bytes);
  error = hurd_from_errno (node_set_passive (node, arguments, bytes));
  if (!error)
    node_changed (&server.store, node);
  return error;
}

/* Recalls the promises that a new translator of NODE breaks.  Its directories show its type.  */
static error_t
prepare_change (struct node *node, const struct ids *ids)
{
  error_t error = cache_break_type (node);
  /* The owner may have changed meanwhile.  */
  return error ? error : hurd_from_errno (access_check_owner (node, ids));
}

/* Asks the old translator to end, unless the flags say that it shall keep running.  That can take
   any time, and the client or the translator may be gone afterwards.  */
static error_t
end_old (struct node *node, const struct ids *ids, int active_flags, int goaway_flags,
         mach_port_t client)
{
  mach_port_t old = node->translator;
  if (!old || (active_flags & HURD_FS_TRANS_ORPHAN))
    return 0;
  refer_port (old);
  node_ref (node);
  error_t error = translator_goaway (old, goaway_flags, 0, client);
  if (!error)
    error = server_may_go_on (0);
  if (!error) /* the node may have been promised meanwhile */
    error = prepare_change (node, ids);
  /* No wait may follow this check.  */
  if (!error && node->translator && node->translator != old)
    error = HURD_EBUSY; /* nobody has asked the new translator to end */
  node_drop (&server.store, node);
  mach_port_deallocate (mach_task_self (), old);
  return error;
}

static error_t
set_active (struct node *node, const struct ids *ids, int flags, int goaway_flags,
            mach_port_t active, mach_port_t client)
{
  if (node == server.store.root)
    return HURD_EBUSY;
  if ((flags & HURD_FS_TRANS_EXCL) && node->translator)
    return HURD_EBUSY;
  error_t error = end_old (node, ids, flags, goaway_flags, client);
  if (!error && MACH_PORT_VALID (active) && !node->translator && !ids_are_root (ids)
      && translators_are_scarce ())
    error = HURD_ENOSPC;
  return error ? error : translator_set (node, active);
}

/* Turns the node into a socket.  The active translator in the request is the socket's address
   port.  */
static error_t
set_socket (struct node *node, const struct ids *ids, int flags, const char *arguments,
            size_t bytes, mach_port_t address)
{
  error_t error = set_passive (node, ids, flags, arguments, bytes);
  return error ? error : address_set (node, address); /* a regular file had no address */
}

kern_return_t
S_file_set_translator (open_t open, mach_port_t reply, mach_msg_type_name_t reply_type,
                       int passive_flags, int active_flags, int goaway_flags, const_data_t passive,
                       mach_msg_type_number_t passive_count, mach_port_t active)
{
  if (!open)
    return HURD_EOPNOTSUPP;
  struct node *node = open_node (open);
  if (port_may_keep_file (active))
    return HURD_EINVAL;
  bool sets_active = active_flags & HURD_FS_TRANS_SET,
       sets_passive = passive_flags & HURD_FS_TRANS_SET;
  uint32_t type = sets_passive ? built_in_type (passive, passive_count) : 0;
  error_t error = hurd_from_errno (access_check_owner (node, open->ids));
  if (!error)
    error = prepare_change (node, open->ids);
  if (error)
    return error;
  if (type == S_IFSOCK && MACH_PORT_VALID (active))
    return set_socket (node, open->ids, passive_flags, passive, passive_count, active);
  if (sets_passive) /* the end of the old translator cannot be undone */
    error = check_passive (node, open->ids, passive_flags, passive, passive_count);
  if (!error && sets_active)
    error = set_active (node, open->ids, active_flags, goaway_flags, active, reply);
  if (error)
    return error;
  if (sets_passive)
    error = set_passive (node, open->ids, passive_flags, passive, passive_count);
  if (!error && (sets_active || sets_passive))
    passive_cancel (node);
  /* On success the node owns ACTIVE.  On an error ACTIVE is freed with the request.  */
  if (error && sets_active && MACH_PORT_VALID (active))
    refer_port (active);
  if (!error && !sets_active && MACH_PORT_VALID (active))
    mach_port_deallocate (mach_task_self (), active);
  return error;
}

static size_t
describe_built_in (const struct node *node, const char *program, char *to, size_t room)
{
  int used = snprintf (to, room, "%s", program) + 1;
  if (S_ISLNK (node->mode))
    used += snprintf (to + used, room - (size_t)used, "%s", node->target) + 1;
  else if (S_ISCHR (node->mode) || S_ISBLK (node->mode))
    {
      used += snprintf (to + used, room - (size_t)used, "%u", (unsigned)major (node->device)) + 1;
      used += snprintf (to + used, room - (size_t)used, "%u", (unsigned)minor (node->device)) + 1;
    }
  return (size_t)used;
}

kern_return_t
S_file_get_translator (open_t open, mach_port_t reply, mach_msg_type_name_t reply_type,
                       data_t *data, mach_msg_type_number_t *count)
{
  if (!open)
    return HURD_EOPNOTSUPP;
  const struct node *node = open_node (open);
  const char *program = built_in_program (node->mode & S_IFMT);
  char text[TMPFS_TARGET_BYTES_MAX + 64];
  const char *from = program ? text : node->passive;
  size_t bytes
      = program ? describe_built_in (node, program, text, sizeof (text)) : node->passive_bytes;
  if (!from)
    return HURD_EINVAL;
  if (bytes > *count)
    {
      vm_address_t memory;
      if (vm_allocate (mach_task_self (), &memory, bytes, TRUE))
        return HURD_ENOMEM;
      *data = (char *)memory;
    }
  memcpy (*data, from, bytes);
  *count = (mach_msg_type_number_t)bytes;
  return 0;
}

kern_return_t
S_file_get_translator_cntl (open_t open, mach_port_t reply, mach_msg_type_name_t reply_type,
                            mach_port_t *control, mach_msg_type_name_t *control_type)
{
  if (!open)
    return HURD_EOPNOTSUPP;
  struct node *node = open_node (open);
  if (!ids_are_unlimited (open->ids)) /* the holder of a control port can name any user */
    return HURD_EPERM;
  if (!node->translator)
    return HURD_ENXIO;
  *control = node->translator;
  *control_type = MACH_MSG_TYPE_COPY_SEND;
  return 0;
}
