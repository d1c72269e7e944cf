/* SPDX-License-Identifier: GPL-2.0-or-later */
/* entry-types DIRECTORY...: prints the type that readdir tells for each name without a leading dot,
   as a letter of `ls -l`.  */
#define _GNU_SOURCE
#include <dirent.h>
#include <stdio.h>

int
main (int argc, char **argv)
{
  for (int i = 1; i < argc; i++)
    {
      DIR *directory = opendir (argv[i]);
      const struct dirent *entry;

      if (directory == NULL)
        return 1;
      while ((entry = readdir (directory)) != NULL)
        if (entry->d_name[0] != '.')
          putchar ("?pc?d?b?-?l?s???"[entry->d_type % 16]);
      closedir (directory);
    }
  putchar ('\n');
  return 0;
}
