/* SPDX-License-Identifier: GPL-2.0-or-later */
#define _GNU_SOURCE
#include "fd_paths.h"
#include "guard.h"
#include "proc_files.h"
#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>

enum { NAME_BYTES = 5, ENTRY_BYTES = offsetof (struct dirent, d_name) + NAME_BYTES };
static_assert (FD_MAX <= 10000 && ENTRY_BYTES % 8 == 0, "each entry fits and is aligned");

static bool
is_fd_folder (int fd)
{
  struct open_port *open_port = fd == AT_FDCWD ? NULL : fd_get_named (fd);
  bool lists = open_port && open_port->lists_descriptors;

  if (open_port)
    open_port_put (open_port);
  return lists;
}

/* Returns the part of PATH below the folder of all descriptors.  NULL if PATH lies elsewhere.  */
static const char *
below_fd_folder (int dirfd, const char *path)
{
  static const char *const folders[] = { "/dev/fd", "/proc/self/fd" };

  if (path[0] != '/')
    return is_fd_folder (dirfd) ? path : NULL;
  for (int i = 0; i < 2; i++)
    {
      size_t length = strlen (folders[i]);

      if (strncmp (path, folders[i], length) == 0 && (path[length] == '/' || path[length] == '\0'))
        return path + length + strspn (path + length, "/");
    }
  return NULL;
}

int
fd_of_name (const char *names, const char **rest)
{
  int fd = 0;

  for (*rest = names; **rest >= '0' && **rest <= '9' && fd < FD_MAX; ++*rest)
    fd = 10 * fd + **rest - '0';
  return *rest != names && (**rest == '/' || **rest == '\0') ? fd : -1;
}

int
fd_of_path (int dirfd, const char *path, const char **rest)
{
  static const char *const streams[] = { "/dev/stdin", "/dev/stdout", "/dev/stderr" };
  const char *names = below_fd_folder (dirfd, path);

  for (int fd = 0; fd < 3; fd++)
    if (strcmp (path, streams[fd]) == 0)
      {
        *rest = strchr (path, '\0');
        return fd;
      }
  if (names)
    return fd_of_name (names, rest);
  *rest = proc_below_cwd (path);
  return *rest ? FD_OF_CWD : -1;
}

bool
path_is_fd_folder (int dirfd, const char *path)
{
  const char *names = below_fd_folder (dirfd, path);

  return names && (names[0] == '\0' || strcmp (names, ".") == 0);
}

long
fd_folder_read (struct open_port *folder, char *buffer, size_t size)
{
  size_t used = 0;
  unsigned fd = folder->directory_entry;

  if (size < ENTRY_BYTES)
    return -EINVAL;
  for (; fd < FD_MAX && size - used >= ENTRY_BYTES; fd++)
    {
      struct dirent *entry = (struct dirent *)(buffer + used);

      if (fd_close_on_exec (fd, -1) == -EBADF)
        continue;
      if (!posix_guarded_write_all (entry, ENTRY_BYTES))
        return -EFAULT;
      entry->d_ino = entry->d_off = fd + 1;
      entry->d_reclen = ENTRY_BYTES;
      entry->d_type = DT_UNKNOWN;
      snprintf (entry->d_name, NAME_BYTES, "%u", fd);
      used += ENTRY_BYTES;
    }
  folder->directory_entry = fd;
  return used;
}
