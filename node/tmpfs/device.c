/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The character devices that tmpfs serves itself.  */
#include <errno.h>
#include <pthread.h>
#include <string.h>
#include <sys/random.h>
#include <sys/sysmacros.h>
#include <hurd_abi.h>

#include "limits.h"
#include "objects.h"

enum device_kind {
  DEVICE_NULL = 3,
  DEVICE_ZERO = 5,
  DEVICE_FULL = 7,
  DEVICE_RANDOM = 8,
  DEVICE_URANDOM = 9
};
enum { MEMORY_MAJOR = 1, TERMINAL_MAJOR = 5 };

static const struct
{
  const char *name;
  unsigned major, minor;
} devices[] = {
  { "null", MEMORY_MAJOR, DEVICE_NULL },       { "zero", MEMORY_MAJOR, DEVICE_ZERO },
  { "full", MEMORY_MAJOR, DEVICE_FULL },       { "random", MEMORY_MAJOR, DEVICE_RANDOM },
  { "urandom", MEMORY_MAJOR, DEVICE_URANDOM }, { "tty", TERMINAL_MAJOR, 0 },
};

bool
device_is_known (const struct node *node)
{
  if (!S_ISCHR (node->mode) || major (node->device) != MEMORY_MAJOR)
    return false;
  for (size_t i = 0; i < sizeof (devices) / sizeof (devices[0]); i++)
    if (node->device == makedev (devices[i].major, devices[i].minor))
      return true;
  return false;
}

bool
device_is_terminal (const struct node *node)
{
  return S_ISCHR (node->mode) && node->device == makedev (TERMINAL_MAJOR, 0);
}

static bool
is_random (const struct node *node)
{
  return minor (node->device) == DEVICE_RANDOM || minor (node->device) == DEVICE_URANDOM;
}

static error_t
read_random (char *data, size_t bytes)
{
  for (size_t done = 0; done < bytes;)
    {
      ssize_t got = getrandom (data + done, bytes - done, 0);
      if (got <= 0)
        return HURD_EIO;
      done += (size_t)got;
    }
  return 0;
}

/* A mebibyte takes 0.1 s under QEMU, so other requests go on meanwhile.  Only one thread fills its
   answer at a time, because the waiting ones then use no memory.  */
static error_t
read_much_random (char *data, size_t bytes)
{
  static pthread_mutex_t filling = PTHREAD_MUTEX_INITIALIZER;
  error_t error = server_wait_begin ();
  if (error)
    return error;
  pthread_mutex_lock (&filling);
  error = read_random (data, bytes);
  pthread_mutex_unlock (&filling);
  server_wait_end ();
  return error;
}

size_t
character_device_readable (const struct node *node, size_t wanted)
{
  return minor (node->device) == DEVICE_NULL ? 0 : wanted;
}

error_t
character_device_read (const struct node *node, char *data, size_t bytes)
{
  if (is_random (node))
    return (bytes > TMPFS_RANDOM_FEW_BYTES ? read_much_random : read_random) (data, bytes);
  memset (data, 0, bytes);
  return 0;
}

error_t
character_device_write (const struct node *node, size_t *bytes)
{
  return minor (node->device) == DEVICE_FULL ? HURD_ENOSPC : 0;
}

void
devices_make (struct store *store)
{
  struct node *folder = store_find (store->root, "dev", 3), *made;
  if (!folder && store_make (store, store->root, "dev", 3, S_IFDIR | 0755, 0, 0, &folder))
    return;
  for (size_t i = 0; S_ISDIR (folder->mode) && i < sizeof (devices) / sizeof (devices[0]); i++)
    {
      /* Makes the device only if the archive did not contain it.  */
      if (store_make (store, folder, devices[i].name, strlen (devices[i].name), S_IFCHR | 0666, 0,
                      0, &made)
          == 0)
        made->device = makedev (devices[i].major, devices[i].minor);
    }
}
