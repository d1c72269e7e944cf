/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef OPEN_BELOW_H
#define OPEN_BELOW_H

#include <hurd.h>

/* Opens the node below the translator of PATH, with FLAGS of open.  The caller owns the right.
   Returns MACH_PORT_NULL and sets errno on failure.  */
file_t open_below (const char *path, int flags);

#endif
