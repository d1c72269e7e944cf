/* SPDX-License-Identifier: GPL-2.0-or-later */
#define _GNU_SOURCE
#include "node_path.h"

#include <errno.h>
#include <fcntl.h>
#include <hurd.h>
#include <hurd/io.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* lstat would enter the node's translator, which may wait for another machine.  */
static bool
is_link (const char *path)
{
  file_t node = file_name_lookup (path, O_NOTRANS | O_NOLINK, 0);
  io_statbuf_t status;

  if (!MACH_PORT_VALID (node))
    return false;
  bool link = io_stat (node, &status) == 0 && S_ISLNK (status.st_mode);
  mach_port_deallocate (mach_task_self (), node);
  return link;
}

char *
node_path (const char *path)
{
  char found[PATH_MAX], target[PATH_MAX];
  size_t end = strlcpy (found, path, sizeof found);

  for (int links = 0; links <= SYMLOOP_MAX && end < sizeof found; links++)
    {
      /* A slash at the end makes a file server enter the translator.  */
      while (end > 1 && found[end - 1] == '/')
        found[--end] = '\0';
      if (!is_link (found))
        return strdup (found);
      ssize_t length = readlink (found, target, sizeof target - 1);
      if (length < 0)
        return NULL;
      target[length] = '\0';
      const char *slash = strrchr (found, '/');
      size_t folder = target[0] == '/' || !slash ? 0 : slash + 1 - found;
      end = folder + strlcpy (found + folder, target, sizeof found - folder);
    }
  errno = end < sizeof found ? ELOOP : ENAMETOOLONG;
  return NULL;
}
