/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hoard FILE: takes all shared locks on FILE that it gets, and then all opens.  It first asks to be
   plain root, as a hostile peer can.  Prints both numbers, and waits for a signal.  */
#include <fcntl.h>
#include <hurd.h>
#include <hurd/io.h>
#include <stdio.h>
#include <unistd.h>

int
main (int argc, char **argv)
{
  struct flock lock = { .l_type = F_RDLCK, .l_len = 1 };
  mach_port_t file = file_name_lookup (argv[1], O_RDONLY, 0), as_root = MACH_PORT_NULL, more;
  unsigned locks = 0, opens = 0;
  uid_t root = 0;
  int fd;

  if (io_restrict_auth (file, &as_root, &root, 1, &root, 1) == 0)
    file = as_root;
  fd = openport (file, O_RDONLY);
  for (; fcntl (fd, F_SETLK, &lock) == 0; lock.l_start += 2) /* neighbours would become one */
    locks++;
  while (io_duplicate (file, &more) == 0)
    opens++;
  printf ("%u locks, %u opens\n", locks, opens);
  fflush (stdout);
  pause ();
  return 0;
}
