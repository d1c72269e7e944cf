/* SPDX-License-Identifier: GPL-2.0-or-later */
/* mappings FILE: maps FILE three times for writing, and prints a line.  It exits at the end of its
   input.  */
#include "map.h"

int
main (int argc, char **argv)
{
  int fd;

  if (argc != 2)
    {
      fputs ("usage: mappings FILE\n", stderr);
      return 2;
    }
  for (int i = 0; i < 3; i++)
    map_file (argv[1], MAP_PAGE, true, &fd);
  puts ("mapped");
  fflush (stdout);
  while (getchar () != EOF)
    continue;
  return 0;
}
