/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "open_below.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

/* A slash at the end makes a file server enter the translator.  But users name a directory with
   such a slash, and mean the mount point.  */
file_t
open_below (const char *path, int flags)
{
  size_t length = strlen (path);
  file_t node = MACH_PORT_NULL;
  char *bare;

  while (length > 1 && path[length - 1] == '/')
    length--;
  if (path[length] != '\0' && (bare = strndup (path, length)) != NULL)
    {
      node = file_name_lookup (bare, (flags & ~O_CREAT) | O_NOTRANS | O_DIRECTORY, 0);
      free (bare);
    }
  return MACH_PORT_VALID (node) ? node : file_name_lookup (path, flags | O_NOTRANS, 0666);
}
