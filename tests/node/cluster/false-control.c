/* SPDX-License-Identifier: GPL-2.0-or-later */
/* false-control PATH...: uses each open file as if it were its server's control port.  Prints each
   request that succeeds, and then how many files it has tried.  */
#include <hurd.h>
#include <hurd/fsys.h>
#include <stdio.h>

int
main (int argc, char **argv)
{
  int tried = 0;

  for (int i = 1; i < argc; i++)
    {
      file_t file = file_name_lookup (argv[i], 0, 0);

      tried += MACH_PORT_VALID (file);
      if (fsys_syncfs (file, 1, 0) == KERN_SUCCESS)
        printf ("%s: fsys_syncfs\n", argv[i]);
      if (fsys_goaway (file, 0) == KERN_SUCCESS)
        printf ("%s: fsys_goaway\n", argv[i]);
    }
  printf ("%d tried\n", tried);
  return 0;
}
