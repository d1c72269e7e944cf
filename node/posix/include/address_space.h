/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The most memory that one process may map, whatever its RLIMIT_AS says.

   The kernel walks through a whole mapping when it ends, protects or copies it, even through the
   untouched part.  It runs nothing else meanwhile.  Under QEMU that takes up to 45 ms for each
   TiB.  */
#ifndef POSIX_ADDRESS_SPACE_H
#define POSIX_ADDRESS_SPACE_H

#define ADDRESS_SPACE_BYTES_MAX (2ul << 40)

#endif
