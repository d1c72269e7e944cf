/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The mode, owner and times of a socket, or of a pipe without a name.  This server checks no
   access by them, so every holder of a port may change them.  bind gives the mode to the file.  */
#ifndef PFLOCAL_ATTRIBUTES_H
#define PFLOCAL_ATTRIBUTES_H

#include <stdint.h>
#include <time.h>

struct attributes
{
  uint32_t mode; /* without the type */
  uint32_t uid, gid;
  struct timespec accessed, modified, changed;
};

#endif
