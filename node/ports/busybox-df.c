/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the mount of a file, for `df FILE`.

   busybox's own function asks each mount of the table in turn.  So it waits for dead machines that
   have nothing to do with the file.  It also misses the mounts of other machines, because the table
   lacks them.  This function asks only the directories above the file.  */
#include <libgen.h>
#include <limits.h>
#include <mntent.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

struct mntent *find_mount_point (const char *name, int unused);

static struct mntent *
listed_at (FILE *table, const char *path)
{
  struct mntent *entry;

  if (table == NULL)
    return NULL;
  rewind (table);
  while ((entry = getmntent (table)) != NULL && strcmp (entry->mnt_dir, path) != 0)
    ;
  return entry;
}

/* Replaces PATH by the directory above it, unless PATH is the top of a mount.  A device has a
   server of its own, but counts as a part of its directory.  */
static bool
go_up (char *path)
{
  char copy[PATH_MAX];
  const char *above = dirname (strcpy (copy, path));
  struct stat inner, outer;

  if (strcmp (above, path) == 0 || stat (path, &inner) != 0 || stat (above, &outer) != 0
      || (S_ISDIR (inner.st_mode) && inner.st_dev != outer.st_dev))
    return false;
  strcpy (path, above);
  return true;
}

/* Returns the mount that holds NAME, in memory that the next call overwrites.  Never fails: df
   itself reports why it cannot ask NAME.  */
struct mntent *
find_mount_point (const char *name, int unused)
{
  static char path[PATH_MAX];
  static struct mntent unlisted = { .mnt_fsname = "-", .mnt_type = "-", .mnt_opts = "" };
  struct mntent *entry;
  FILE *table;

  unlisted.mnt_dir = (char *)name;
  if (realpath (name, path) == NULL)
    return &unlisted;
  table = setmntent ("/proc/mounts", "r");
  while ((entry = listed_at (table, path)) == NULL && go_up (path))
    ;
  if (table != NULL)
    endmntent (table);
  unlisted.mnt_dir = path;
  return entry != NULL ? entry : &unlisted;
}
