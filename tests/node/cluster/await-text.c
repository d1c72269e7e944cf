/* SPDX-License-Identifier: GPL-2.0-or-later */
/* await-text TEXT FILE...: ends when a line of any FILE contains TEXT.  The files may be missing.

   A shell loop would start grep and sleep for each look.  New programs go before older ones, so on
   a slow host that loop takes the processor from the program that it waits for.  */
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { LOOK_US = 20000 };

static bool
contains (const char *path, const char *text)
{
  FILE *file = fopen (path, "r");
  char *line = NULL;
  size_t room = 0;
  bool found = false;

  if (!file)
    return false;
  while (!found && getline (&line, &room, file) > 0)
    found = strstr (line, text) != NULL;
  free (line);
  fclose (file);
  return found;
}

int
main (int argc, char **argv)
{
  if (argc < 3)
    {
      fputs ("usage: await-text TEXT FILE...\n", stderr);
      return 2;
    }
  for (;; usleep (LOOK_US))
    for (int i = 2; i < argc; i++)
      if (contains (argv[i], argv[1]))
        return 0;
}
