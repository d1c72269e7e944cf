/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The requests to the control port: the file system as a whole, and its options.  */
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <hurd_abi.h>

#include "caches.h"
#include "fsys_S.h"
#include "fsys_options.h"
#include "filemap.h"
#include "limits.h"
#include "lookup.h"

error_t
options_parse_size (struct options *options, const char *number)
{
  char *end;
  if (!isdigit ((unsigned char)*number))
    return HURD_EINVAL;
  uint64_t bytes = strtoull (number, &end, 0);
  static const char units[] = "kmg";
  const char *unit = *end ? strchr (units, tolower ((unsigned char)*end)) : NULL;
  if (unit)
    {
      unsigned shift = 10 * (unsigned)(unit - units + 1);
      if (bytes > UINT64_MAX >> shift)
        return HURD_EINVAL;
      bytes <<= shift;
      end++;
    }
  if (*end || bytes < TMPFS_BYTES_MIN)
    return HURD_EINVAL;
  options->bytes_max = bytes;
  return 0;
}

error_t
options_parse (struct options *options, const char *option)
{
  static const char max_bytes[] = "--max-bytes=";
  if (!strncmp (option, max_bytes, sizeof (max_bytes) - 1))
    return options_parse_size (options, option + sizeof (max_bytes) - 1);
  if (!strcmp (option, "--debug"))
    options->debug = true;
  else if (!strcmp (option, "--no-promises"))
    options->no_promises = true;
  else
    return HURD_EINVAL;
  return 0;
}

/* Returns the largest size that --max-bytes can set now.  A larger disk would take the machine's
   last memory before it is full.  */
static uint64_t
largest_size (void)
{
  uint64_t memory = heap_machine_bytes ();
  if (!memory)
    return UINT64_MAX;
  return MAX (MAX (server.bytes_max, memory / TMPFS_SMALL_PART), heap.used + heap_spare_bytes ());
}

static void
resize (uint64_t bytes)
{
  server.bytes_max = bytes;
  /* The new table of promises is made before the old one is freed.  */
  heap.max = MAX (heap.max, bytes);
  cache_follow_size ();
  server.store.pool.pages_max = bytes / TMPFS_PAGE_BYTES;
  heap.max = bytes;
  heap.reserve = bytes / TMPFS_RESERVE_PART;
  server.size.withheld_bytes = 0;
  size_adjust ();
}

error_t
options_apply (const struct options *options)
{
  uint64_t before = server.bytes_max;
  if (options->bytes_max)
    resize (MIN (options->bytes_max, largest_size ()));
  /* An overfull disk could open nothing, not even to remove a file.  The table of promises shrinks
     with the disk, so only a try can tell.  */
  if (server.bytes_max < before && heap_counted () > server.bytes_max)
    {
      resize (before);
      return HURD_ENOSPC;
    }
  server.debug |= options->debug;
  server.no_promises |= options->no_promises;
  return 0;
}

error_t
options_reply (data_t *data, mach_msg_type_number_t *count)
{
  char text[512];
  size_t used = 0;
  used += (size_t)snprintf (text, sizeof (text), "/hurd/tmpfs") + 1;
  used += (size_t)snprintf (text + used, sizeof (text) - used, "--max-bytes=%llu",
                            (unsigned long long)server.bytes_max)
          + 1;
  if (server.no_promises)
    used += (size_t)snprintf (text + used, sizeof (text) - used, "--no-promises") + 1;
  if (server.debug)
    {
      mach_port_array_t names;
      mach_port_type_array_t types;
      mach_msg_type_number_t name_count = 0, type_count = 0;
      if (mach_port_names (mach_task_self (), &names, &name_count, &types, &type_count)
          == KERN_SUCCESS)
        {
          vm_deallocate (mach_task_self (), (vm_address_t)names, name_count * sizeof (*names));
          vm_deallocate (mach_task_self (), (vm_address_t)types, type_count * sizeof (*types));
        }
      used += (size_t)snprintf (text + used, sizeof (text) - used, "--debug") + 1;
      /* Tests compare these numbers to find leaks.  */
      used += (size_t)snprintf (text + used, sizeof (text) - used,
                                "opens=%llu nodes=%llu pages=%llu ports=%u maps=%llu",
                                (unsigned long long)server.opens,
                                (unsigned long long)server.store.nodes,
                                (unsigned long long)server.store.pool.pages_used, name_count,
                                (unsigned long long)filemap_counts.maps)
              + 1;
      /* The pages of mapped files that were sent to kernels, and those that came back.  */
      used += (size_t)snprintf (text + used, sizeof (text) - used, "paged-out=%llu paged-in=%llu",
                                (unsigned long long)filemap_counts.pages_out,
                                (unsigned long long)filemap_counts.pages_in)
              + 1;
    }
  if (used > *count)
    return HURD_ENOMEM;
  memcpy (*data, text, used);
  *count = (mach_msg_type_number_t)used;
  return 0;
}

error_t
root_open (mach_port_t root_parent, struct ids *ids, int flags, mach_port_t *port,
           mach_msg_type_name_t *type)
{
  string_t name;
  struct lookup_result result = { .name = name };
  struct surroundings *around = surroundings_make (NULL, MACH_PORT_NULL, root_parent);
  if (!around)
    return HURD_ENOMEM;
  error_t error = lookup_open (server.store.root, around, ids, flags, false, &result);
  surroundings_drop (around);
  *port = result.port;
  *type = result.port_type;
  return error;
}

kern_return_t
S_fsys_getroot (control_t control, mach_port_t reply, mach_msg_type_name_t reply_type,
                mach_port_t dotdot, const_idarray_t users, mach_msg_type_number_t user_count,
                const_idarray_t groups, mach_msg_type_number_t group_count, int flags,
                retry_type *retry, string_t retry_name, mach_port_t *port,
                mach_msg_type_name_t *port_type)
{
  if (!control)
    return HURD_EOPNOTSUPP;
  if (user_count > TMPFS_IDS_MAX || group_count > TMPFS_IDS_MAX)
    return HURD_EINVAL;
  struct ids *ids = ids_make (users, user_count, groups, group_count);
  if (!ids)
    return HURD_ENOMEM;
  /* After an error DOTDOT is freed with the request.  So this function takes a reference of its
     own.  */
  if (MACH_PORT_VALID (dotdot))
    refer_port (dotdot);
  error_t error = root_open (dotdot, ids, flags, port, port_type);
  ids_drop (ids);
  if (error)
    return error;
  if (MACH_PORT_VALID (dotdot))
    mach_port_deallocate (mach_task_self (), dotdot);
  *retry = FS_RETRY_NORMAL;
  *retry_name = 0;
  return 0;
}

kern_return_t
S_fsys_goaway (control_t control, mach_port_t reply, mach_msg_type_name_t reply_type, int flags)
{
  if (!control)
    return HURD_EOPNOTSUPP;
  if ((flags & HURD_FSYS_GOAWAY_SPARE_FILES) && server.store.nodes > 1)
    return HURD_ENOTEMPTY;
  bool is_busy = server.opens || filemap_counts.maps || translators_are_mounted ();
  if ((flags & HURD_FSYS_GOAWAY_UNLINK) || (is_busy && !(flags & HURD_FSYS_GOAWAY_FORCE)))
    return HURD_EBUSY;
  /* The client gets an error because the server ends, which is what it wanted.  */
  exit (0);
}

kern_return_t
S_fsys_syncfs (control_t control, mach_port_t reply, mach_msg_type_name_t reply_type, int wait,
               int children)
{
  if (!control)
    return HURD_EOPNOTSUPP;
  if (children)
    translators_sync (wait, reply);
  return filemap_sync_everything (NULL);
}

kern_return_t
S_fsys_set_options (control_t control, mach_port_t reply, mach_msg_type_name_t reply_type,
                    const_data_t data, mach_msg_type_number_t count, int do_children)
{
  if (!control)
    return HURD_EOPNOTSUPP;
  const char *end = data + count;
  if (count && end[-1])
    return HURD_EINVAL;
  struct options options = {};
  for (const char *option = data; option < end; option += strlen (option) + 1)
    if (options_parse (&options, option))
      return HURD_EINVAL;
  return options_apply (&options);
}

kern_return_t
S_fsys_get_options (control_t control, mach_port_t reply, mach_msg_type_name_t reply_type,
                    data_t *data, mach_msg_type_number_t *count)
{
  return control ? options_reply (data, count) : HURD_EOPNOTSUPP;
}

kern_return_t
S_fsys_get_source (control_t control, mach_port_t reply, mach_msg_type_name_t reply_type,
                   string_t source)
{
  if (!control)
    return HURD_EOPNOTSUPP;
  strcpy (source, "tmpfs");
  return 0;
}

kern_return_t
S_fsys_getfile (control_t control, mach_port_t reply, mach_msg_type_name_t reply_type,
                const_idarray_t users, mach_msg_type_number_t user_count, const_idarray_t groups,
                mach_msg_type_number_t group_count, const_data_t handle,
                mach_msg_type_number_t handle_count, mach_port_t *port,
                mach_msg_type_name_t *port_type)
{
  return HURD_EOPNOTSUPP;
}
