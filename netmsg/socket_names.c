/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "socket_names.h"

#include "core/base/list.h"
#include "file_server.h"
#include "hurd_numbers.h"
#include "mach/drop_port.h"
#include "netmsg/limits.h"

#include <hurd.h>
#include <hurd/socket.h>
#include <pthread.h>
#include <stdlib.h>

#define SOCKET_SERVER "/servers/socket/1"

struct socket_name
{
  struct list node;
  mach_port_t file, remote, local; /* send rights that we own */
  uint64_t check_at;               /* UINT64_MAX: a thread checks the name, and may free it */
};

struct socket_names
{
  pthread_mutex_t lock; /* never held during a request to a server */
  struct list list;
  unsigned room;
};

struct socket_names *
socket_names_create (unsigned names_max)
{
  struct socket_names *names = malloc (sizeof *names);

  if (names == NULL)
    return NULL;
  pthread_mutex_init (&names->lock, NULL);
  list_init (&names->list);
  names->room = names_max;
  return names;
}

/* Returns one more send right to PORT, or MACH_PORT_NULL if it is dead.  */
static mach_port_t
copy_of (mach_port_t port)
{
  return mach_port_mod_refs (mach_task_self (), port, MACH_PORT_RIGHT_SEND, 1) == KERN_SUCCESS
             ? port
             : MACH_PORT_NULL;
}

static mach_port_t
new_address (void)
{
  mach_port_t server = file_name_lookup (SOCKET_SERVER, 0, 0), address;

  if (socket_fabricate_address (server, WIRE_AF_LOCAL, &address) != KERN_SUCCESS)
    address = MACH_PORT_NULL;
  drop_port (server);
  return address;
}

/* Returns the name of REMOTE, or a new one without a local address.  NULL: no room.  The caller
   holds the lock.  */
static struct socket_name *
name_of (struct socket_names *names, uint64_t now, mach_port_t file, mach_port_t remote)
{
  struct socket_name *name;

  LIST_EACH (known, &names->list, struct socket_name, node)
    if (known->remote == remote)
      return known;
  if (names->room == 0 || (name = malloc (sizeof *name)) == NULL)
    return NULL;
  *name = (struct socket_name){ .file = copy_of (file),
                                .remote = copy_of (remote),
                                .check_at = now + SOCKET_NAME_CHECK_US };
  list_append (&names->list, &name->node);
  names->room--;
  return name;
}

int
socket_names_local (struct socket_names *names, uint64_t now, mach_port_t file, mach_port_t remote,
                    mach_port_t *local)
{
  mach_port_t unused = new_address ();
  struct socket_name *name;

  pthread_mutex_lock (&names->lock);
  name = name_of (names, now, file, remote);
  if (name != NULL && (*local = copy_of (name->local)) == MACH_PORT_NULL)
    {
      drop_port (name->local); /* its socket server has died, or the name is new */
      name->local = copy_of (unused);
      *local = copy_of (unused);
    }
  pthread_mutex_unlock (&names->lock);
  drop_port (unused);
  return name == NULL ? WIRE_ENOBUFS : *local == MACH_PORT_NULL ? WIRE_EIO : 0;
}

mach_port_t
socket_names_remote (struct socket_names *names, mach_port_t local)
{
  mach_port_t remote = MACH_PORT_NULL;

  pthread_mutex_lock (&names->lock);
  LIST_EACH (name, &names->list, struct socket_name, node)
    if (name->local == local && remote == MACH_PORT_NULL)
      remote = copy_of (name->remote);
  pthread_mutex_unlock (&names->lock);
  return remote;
}

static bool
is_gone (mach_port_t file)
{
  const io_statbuf_t *status;
  union reply reply;
  int error = file_server_ask (file, IO_STAT, SOCKET_NAME_ANSWER_MS, &reply);

  return error == MACH_SEND_INVALID_DEST
         || (error == 0 && (status = reply_data (&reply, 1, sizeof *status)) != NULL
             && status->st_nlink == 0);
}

/* Returns the name whose check is most overdue, or NULL.  The caller must check it.  */
static struct socket_name *
next_to_check (struct socket_names *names, uint64_t now)
{
  struct socket_name *next = NULL;

  pthread_mutex_lock (&names->lock);
  LIST_EACH (name, &names->list, struct socket_name, node)
    if (name->check_at <= (next != NULL ? next->check_at : now))
      next = name;
  if (next != NULL)
    next->check_at = UINT64_MAX;
  pthread_mutex_unlock (&names->lock);
  return next;
}

static void
forget (struct socket_names *names, struct socket_name *name)
{
  list_remove (&name->node);
  names->room++;
  drop_port (name->file);
  drop_port (name->remote);
  drop_port (name->local);
  free (name);
}

void
socket_names_sweep (struct socket_names *names, uint64_t now)
{
  struct socket_name *name;

  for (int i = 0; i < 2 && (name = next_to_check (names, now)) != NULL; i++)
    {
      bool gone = is_gone (name->file);

      pthread_mutex_lock (&names->lock);
      if (gone)
        forget (names, name);
      else
        name->check_at = now + SOCKET_NAME_CHECK_US;
      pthread_mutex_unlock (&names->lock);
    }
}
