/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Files that name local sockets and named pipes.  Each has an address port, which the local socket
   server makes when it is first needed.  */
#include <string.h>
#include <hurd.h>
#include <hurd/fsys.h>
#include <hurd/io.h>
#include <hurd/socket.h>
#include <hurd_abi.h>

#include "ifsock_S.h"
#include "limits.h"
#include "lookup.h"
#include "mach/dead_port.h"

/* Asks the local socket server for an address.  CONTROL is its control port.  If that is null, the
   server is looked up by its usual name, because it may belong to another file system.  The
   server believes the ids in requests to a fabricated address.  So only a pipe gets one: users can
   ask for a socket's address.  */
static error_t
fabricate (mach_port_t control, bool is_pipe, mach_port_t *address)
{
  mach_port_t family;
  uid_t root[] = { 0 };
  retry_type retry;
  string_t name;
  error_t error = 0;
  if (!MACH_PORT_VALID (control))
    {
      family = file_name_lookup ("/servers/socket/1", 0, 0);
      if (!MACH_PORT_VALID (family))
        return HURD_EADDRNOTAVAIL;
    }
  else
    error = fsys_getroot (control, MACH_PORT_NULL, MACH_MSG_TYPE_COPY_SEND, root, 1, root, 1, 0,
                          &retry, name, &family);
  if (error)
    return error;
  error = is_pipe ? socket_fabricate_address (family, HURD_AF_LOCAL, address)
                  : socket_create_address (family, HURD_AF_LOCAL, "", 0, address);
  mach_port_deallocate (mach_task_self (), family);
  return error;
}

error_t
address_set (struct node *node, mach_port_t address)
{
  if (!address || !node_port_claim ())
    return HURD_ENOSPC;
  if (!right_keep (address))
    {
      heap_release (TMPFS_PORT_BYTES);
      return HURD_ENOSPC;
    }
  node->address = address;
  return 0;
}

void
address_clear (struct node *node)
{
  if (!node->address)
    return;
  right_release (node->address);
  heap_release (TMPFS_PORT_BYTES);
  node->address = MACH_PORT_NULL;
}

/* Forgets the address of a socket server that has died.  */
static void
forget_if_dead (struct node *node)
{
  if (node->address && port_is_dead (node->address))
    address_clear (node);
}

static error_t
make_address (struct node *node)
{
  mach_port_t address,
      control = translator_at ((const char *const[]){ "servers", "socket", "1", NULL });
  if (MACH_PORT_VALID (control))
    refer_port (control);
  bool is_pipe = S_ISFIFO (node->mode);
  struct lookup_wait wait = { .client = MACH_PORT_NULL };
  error_t error = lookup_call_begin (&wait, (const void *)(uintptr_t)control);
  if (!error)
    error = lookup_call_end (&wait, fabricate (control, is_pipe, &address));
  if (MACH_PORT_VALID (control))
    mach_port_deallocate (mach_task_self (), control);
  if (error)
    return error;
  /* Another request may have been faster.  */
  if (node->address || (error = address_set (node, address)))
    mach_port_deallocate (mach_task_self (), address);
  return error;
}

static error_t
need_address (struct node *node)
{
  forget_if_dead (node);
  return node->address ? 0 : make_address (node);
}

error_t
fifo_open (struct node *node, struct surroundings *around, struct ids *ids, int flags,
           struct lookup_result *result)
{
  open_t file;
  error_t error = need_address (node);
  if (!error)
    error = open_make (node, 0, around, ids, &file);
  if (error)
    return error;
  mach_port_t address = node->address, right = file->object.port;
  if (mach_port_insert_right (mach_task_self (), right, right, MACH_MSG_TYPE_MAKE_SEND))
    {
      open_close (file);
      return HURD_ENFILE;
    }
  refer_port (address);
  struct lookup_wait wait = { .client = MACH_PORT_NULL };
  error = lookup_call_begin (&wait, (const void *)(uintptr_t)address);
  if (!error)
    error = lookup_call_end (&wait,
                             fsys_getroot (address, right, MACH_MSG_TYPE_COPY_SEND, ids->users,
                                           ids->user_count, ids->groups, ids->group_count, flags,
                                           &result->retry, result->name, &result->port));
  mach_port_deallocate (mach_task_self (), address);
  mach_port_deallocate (mach_task_self (), right);
  result->port_type = MACH_MSG_TYPE_MOVE_SEND;
  return error;
}

static int64_t
ns_of (struct timespec time)
{
  return time.tv_sec * 1000000000ll + time.tv_nsec;
}

/* Sets *TIME to TOLD, unless that was *SEEN before: utimens may have replaced it since.  */
static void
take_time (struct timespec *time, int64_t *seen_ns, struct timespec told)
{
  if (ns_of (told) == 0 || ns_of (told) == *seen_ns)
    return;
  *seen_ns = ns_of (told);
  *time = told;
}

error_t
fifo_update_times (struct node *node, mach_port_t client)
{
  mach_port_t address = node->address;
  struct lookup_wait wait = { .client = client };
  io_statbuf_t told;
  if (!S_ISFIFO (node->mode) || !address)
    return 0;
  refer_port (address);
  error_t error = lookup_call_begin (&wait, (const void *)(uintptr_t)address);
  if (!error)
    error = lookup_call_end (&wait, io_stat (address, &told));
  mach_port_deallocate (mach_task_self (), address);
  if (error) /* a dead server has no times to tell */
    return error == HURD_EINTR || error == HURD_EUSERS ? error : 0;
  take_time (&node->accessed, &node->pipe.read_ns, told.st_atim);
  take_time (&node->modified, &node->pipe.written_ns, told.st_mtim);
  if (ns_of (told.st_mtim) > ns_of (node->changed))
    node->changed = told.st_mtim;
  return 0;
}

kern_return_t
S_ifsock_getsockaddr (open_t open, mach_port_t *address)
{
  if (!open)
    return HURD_EOPNOTSUPP;
  struct node *node = open_node (open);
  if (!S_ISSOCK (node->mode))
    return HURD_ENOTSOCK;
  /* With the address anybody can connect to the socket.  */
  error_t error = hurd_from_errno (access_check (node, open->ids, MAY_WRITE));
  if (!error)
    error = need_address (node);
  *address = node->address; /* the reply copies the right */
  return error;
}
