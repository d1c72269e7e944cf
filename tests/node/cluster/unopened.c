/* SPDX-License-Identifier: GPL-2.0-or-later */
/* unopened FILE: looks FILE up without flags, and fails if the port allows reading.  */
#define _GNU_SOURCE
#include <fcntl.h>
#include <hurd.h>
#include <hurd/io.h>
#include "node/posix/include/hurd_abi.h"

int
main (int argc, char **argv)
{
  int modes;

  if (argc != 2 || io_get_openmodes (getdport (open (argv[1], O_PATH)), &modes) != 0)
    return 2;
  return modes & HURD_O_READ;
}
