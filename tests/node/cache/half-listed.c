/* SPDX-License-Identifier: GPL-2.0-or-later */
/* half-listed DIRECTORY: makes 600 files in the new DIRECTORY, removes 400, and reads the start of
   the listing.  A cache then knows only that start.  Prints how many files a whole listing has.  */
#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

enum { FILES = 600, REMOVED = 400, CALM_S = 2 /* over TMPFS_CACHE_CALM_MS */ };

int
main (int argc, char **argv)
{
  char name[16];
  int listed = 0;

  if (argc != 2 || mkdir (argv[1], 0755))
    return 2;
  int held = open (argv[1], O_RDONLY); /* keeps the places of the removed names */
  for (int i = 0; i < FILES + REMOVED; i++)
    {
      snprintf (name, sizeof name, "file%04d", i % FILES);
      if (i < FILES ? close (openat (held, name, O_WRONLY | O_CREAT, 0644))
                    : unlinkat (held, name, 0))
        return 1;
    }
  sleep (CALM_S);
  /* The cache does not keep an open without O_DIRECTORY, so the directory gets its last close.  */
  DIR *directory = fdopendir (open (argv[1], O_RDONLY));
  for (const struct dirent *entry; (entry = readdir (directory)) && entry->d_name[0] == '.';)
    continue;
  closedir (directory);
  close (held);
  sleep (1);
  directory = opendir (argv[1]);
  for (const struct dirent *entry; (entry = readdir (directory));)
    listed += entry->d_name[0] != '.';
  printf ("%d\n", listed);
  return 0;
}
