/* SPDX-License-Identifier: GPL-2.0-or-later */
#define _GNU_SOURCE
#include "guard.h"
#include "sockets.h"
#include <string.h>
#include <stddef.h>
#include <sys/un.h>
#include <hurd/fs.h>
#include <hurd/io.h>
#include <hurd/socket.h>
#include <hurd/ifsock.h>

/* An address in a message begins with a byte for its length and one for its family.  The rest is as
   in musl's sockaddr.  */
struct wire_address
{
  unsigned char length;
  unsigned char family;
  char rest[SOCKET_ADDRESS_MAX_BYTES - 2];
};

struct remembered
{
  mach_port_t port; /* one reference; null if the entry is free */
  socklen_t size;
  char name[SOCKET_ADDRESS_MAX_BYTES];
};

struct address_cache
{
  unsigned next; /* the entry that is replaced next */
  struct remembered entries[ADDRESSES_REMEMBERED];
};

static posix_lock_t caches_lock; /* guards all caches; no other lock is taken under it */

void
address_fork_prepare (void)
{
  posix_lock (&caches_lock);
}

void
address_fork_done (void)
{
  posix_unlock (&caches_lock);
}

void
address_cache_free (struct address_cache *cache)
{
  for (int i = 0; i < ADDRESSES_REMEMBERED; i++)
    drop_port (cache->entries[i].port);
  vm_deallocate (mach_task_self (), (vm_address_t)cache, sizeof *cache);
}

static struct address_cache *
cache_of (struct open_port *socket)
{
  struct address_cache *none = NULL, *fresh;
  vm_address_t memory = 0;

  if (socket->addresses)
    return socket->addresses;
  if (vm_allocate (mach_task_self (), &memory, sizeof *fresh, TRUE) != KERN_SUCCESS)
    return NULL;
  fresh = (struct address_cache *)memory;
  if (__atomic_compare_exchange_n (&socket->addresses, &none, fresh, false, __ATOMIC_SEQ_CST,
                                   __ATOMIC_SEQ_CST))
    return fresh;
  vm_deallocate (mach_task_self (), memory, sizeof *fresh);
  return none;
}

static mach_port_t
find_port (struct address_cache *cache, const void *name, socklen_t size)
{
  mach_port_t port = MACH_PORT_NULL;

  posix_lock (&caches_lock);
  for (int i = 0; i < ADDRESSES_REMEMBERED && port == MACH_PORT_NULL; i++)
    {
      struct remembered *entry = &cache->entries[i];

      if (MACH_PORT_VALID (entry->port) && entry->size == size
          && memcmp (entry->name, name, size) == 0)
        port = entry->port;
    }
  if (port != MACH_PORT_NULL
      && mach_port_mod_refs (mach_task_self (), port, MACH_PORT_RIGHT_SEND, 1) != KERN_SUCCESS)
    port = MACH_PORT_NULL; /* the server has died */
  posix_unlock (&caches_lock);
  return port;
}

static bool
find_name (struct address_cache *cache, mach_port_t port, void *name, socklen_t *size)
{
  bool found = false;

  posix_lock (&caches_lock);
  for (int i = 0; i < ADDRESSES_REMEMBERED && !found; i++)
    {
      struct remembered *entry = &cache->entries[i];

      if (entry->port == port)
        {
          memcpy (name, entry->name, entry->size);
          *size = entry->size;
          found = true;
        }
    }
  posix_unlock (&caches_lock);
  return found;
}

/* Adds an entry, with a reference of its own to PORT.  */
static void
remember (struct address_cache *cache, mach_port_t port, const void *name, socklen_t size)
{
  mach_port_t old = MACH_PORT_NULL;

  if (size > SOCKET_ADDRESS_MAX_BYTES
      || mach_port_mod_refs (mach_task_self (), port, MACH_PORT_RIGHT_SEND, 1) != KERN_SUCCESS)
    return;
  posix_lock (&caches_lock);
  old = cache->entries[cache->next].port;
  cache->entries[cache->next].port = port;
  cache->entries[cache->next].size = size;
  memcpy (cache->entries[cache->next].name, name, size);
  cache->next = (cache->next + 1) % ADDRESSES_REMEMBERED;
  posix_unlock (&caches_lock);
  drop_port (old);
}

static int
wire_family (int family)
{
  return family == AF_INET6 ? HURD_AF_INET6 : family;
}

static int
musl_family (int family)
{
  return family == HURD_AF_INET6 ? AF_INET6 : family;
}

/* Finds the address port of a local socket's name: the name is a file, and its file server returns
   the port.  An abstract name has no file, and the server of SOCKET resolves it.  */
static int
local_port (mach_port_t socket, const struct sockaddr_un *name, socklen_t size, mach_port_t *port)
{
  char path[sizeof name->sun_path + 1] = "";
  size_t length = size - offsetof (struct sockaddr_un, sun_path);
  mach_port_t file;
  int error;

  if (length == 0 || length > sizeof name->sun_path)
    return HURD_EINVAL;
  memcpy (path, name->sun_path, length);
  if (path[0] == '\0')
    return address_make_local (socket, name, size, port);
  error = path_lookup (AT_FDCWD, path, 0, 0, &file);
  if (error)
    return error;
  error = PERSISTENT (ifsock_getsockaddr (file, port));
  drop_port (file);
  return error == MIG_BAD_ID || error == HURD_EOPNOTSUPP || error == HURD_ENOTSOCK
             ? HURD_ECONNREFUSED
             : error;
}

int
address_port (struct open_port *socket, const struct sockaddr *name, socklen_t size,
              mach_port_t *port)
{
  struct address_cache *cache = cache_of (socket);
  struct wire_address wire;
  int error;

  if (!name || size < sizeof (sa_family_t) || size > SOCKET_ADDRESS_MAX_BYTES)
    return HURD_EINVAL;
  if (name->sa_family == AF_UNIX)
    {
      error = local_port (socket->port, (const struct sockaddr_un *)name, size, port);
      if (error == 0 && cache)
        remember (cache, *port, name, size);
      return error;
    }
  *port = cache ? find_port (cache, name, size) : MACH_PORT_NULL;
  if (MACH_PORT_VALID (
          *port)) /* MACH_PORT_VALID evaluates its argument twice, so the search is not inside it */
    return 0;
  memcpy (&wire, name, size);
  wire.length = size;
  wire.family = wire_family (name->sa_family);
  error = socket_create_address (socket->port, wire.family, (char *)&wire, size, port);
  if (error == 0 && cache)
    remember (cache, *port, name, size);
  return error;
}

/* Makes the path in NAME end with one null byte, if that fits, and returns NAME's new size.
   Programs bind with any size, but take a path's length from the size that they are told.  NAME has
   room for a struct sockaddr_un.  Other kinds of names stay as they are.  */
static socklen_t
trim_path (char *name, socklen_t size)
{
  const size_t start = offsetof (struct sockaddr_un, sun_path);
  sa_family_t family;

  memcpy (&family, name, sizeof family);
  if (size <= start || family != AF_UNIX || name[start] == '\0')
    return size;
  size = start + strnlen (name + start, size - start);
  if (size < sizeof (struct sockaddr_un))
    name[size++] = '\0';
  return size;
}

int
address_make_local (mach_port_t socket, const void *name, socklen_t size, mach_port_t *port)
{
  struct wire_address wire;

  memcpy (&wire, name, size);
  size = trim_path ((char *)&wire, size); /* peers must not see the memory behind the path */
  wire.length = size;
  wire.family = HURD_AF_LOCAL;
  return socket_create_address (socket, HURD_AF_LOCAL, (char *)&wire, size, port);
}

void
address_remember (struct open_port *socket, mach_port_t port, const void *name, socklen_t size)
{
  struct address_cache *cache = cache_of (socket);

  if (cache)
    remember (cache, port, name, size);
}

/* Asks the server for the name of PORT.  NAME has room for SOCKET_ADDRESS_MAX_BYTES.  */
static int
ask_name (mach_port_t port, void *name, socklen_t *size)
{
  struct wire_address wire;
  data_t data = (char *)&wire;
  mach_msg_type_number_t length = sizeof wire;
  int family = 0, error = socket_whatis_address (port, &family, &data, &length);
  sa_family_t musl;

  if (error)
    return error;
  if (!posix_take_answer (&wire, sizeof wire, data, &length))
    return HURD_EIO;
  if (length < sizeof musl) /* the socket has no name */
    length = sizeof musl;
  musl = musl_family (family);
  memcpy (name, &wire, length);
  memcpy (name, &musl, sizeof musl);
  *size = length;
  return 0;
}

int
address_name (struct open_port *socket, mach_port_t port, struct sockaddr *name, socklen_t *size)
{
  struct address_cache *cache = cache_of (socket);
  char full[SOCKET_ADDRESS_MAX_BYTES];
  socklen_t length = 0;
  int error = 0;

  if (!MACH_PORT_VALID (port))
    {
      *size = 0;
      return 0;
    }
  if (!cache || !find_name (cache, port, full, &length))
    {
      error = ask_name (port, full, &length);
      if (error == 0 && cache)
        remember (cache, port, full, length);
    }
  drop_port (port);
  if (error)
    return error;
  length = trim_path (full, length);
  if (posix_guarded_copy (name, full, length < *size ? length : *size) != 0)
    return HURD_EFAULT;
  *size = length;
  return 0;
}

bool
address_tell (struct open_port *socket, mach_port_t port, struct sockaddr *name, socklen_t *size)
{
  if (socket && name && size)
    return address_name (socket, port, name, size) != HURD_EFAULT;
  drop_port (port);
  return true;
}

/* Gives STAND_IN the name of SOCKET, if it has one.  The name's file still leads to SOCKET.  An
   abstract name counts for *HAS_NAME, but stays on its own node.  */
static int
copy_name (mach_port_t socket, mach_port_t stand_in, bool *has_name)
{
  char name[SOCKET_ADDRESS_MAX_BYTES] = "";
  socklen_t size = 0;
  mach_port_t address;
  int error = socket_name (socket, &address);

  if (error)
    return error;
  error = ask_name (address, name, &size);
  drop_port (address);
  *has_name = size > offsetof (struct sockaddr_un, sun_path);
  if (error || name[offsetof (struct sockaddr_un, sun_path)] == '\0')
    return error;
  error = address_make_local (stand_in, name, size, &address);
  if (error)
    return error;
  error = socket_bind (stand_in, address);
  drop_port (address);
  return error;
}

static int
copy_time_limit (mach_port_t socket, mach_port_t stand_in, int option)
{
  struct hurd_timeval limit = {};
  int error = socket_get_option (socket, option, &limit, &(size_t){ sizeof limit });

  if (error || (limit.seconds == 0 && limit.microseconds == 0))
    return error;
  return socket_setopt (stand_in, HURD_SOL_SOCKET, option, (char *)&limit, sizeof limit);
}

/* Makes STAND_IN wait no longer than SOCKET would.  */
static int
copy_limits (mach_port_t socket, mach_port_t stand_in, bool only_sends)
{
  int modes, error = io_get_openmodes (socket, &modes);

  if (error == 0 && modes & HURD_O_NONBLOCK)
    error = io_set_some_openmodes (stand_in, HURD_O_NONBLOCK);
  if (error == 0)
    error = copy_time_limit (socket, stand_in, HURD_SO_SNDTIMEO);
  return error || only_sends ? error : copy_time_limit (socket, stand_in, HURD_SO_RCVTIMEO);
}

int
socket_make_stand_in (mach_port_t socket, mach_port_t address, struct stand_in *made)
{
  int type = 0, error = socket_get_option (socket, HURD_SO_TYPE, &type, &(size_t){ sizeof type });
  bool has_name = false;

  if (error == 0)
    error = socket_create (address, type, 0, &made->port);
  if (error == MACH_SEND_INVALID_DEST || error == MIG_SERVER_DIED)
    return HURD_ECONNREFUSED;
  if (error)
    return error == MIG_BAD_ID || error == HURD_EOPNOTSUPP ? HURD_EADDRNOTAVAIL : error;
  error = copy_name (socket, made->port, &has_name);
  made->only_sends = has_name && type == SOCK_DGRAM;
  if (error == 0)
    error = copy_limits (socket, made->port, made->only_sends);
  if (error)
    drop_port (made->port);
  return error;
}
