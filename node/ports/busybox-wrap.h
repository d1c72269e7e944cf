/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Declarations for the functions that the linker puts before those of busybox.  */
#ifndef PORTS_BUSYBOX_WRAP_H
#define PORTS_BUSYBOX_WRAP_H

#include <stdbool.h>
#include <string.h>

enum { STATUS_TROUBLE = 2 }; /* for grep, cmp and diff, 1 is an answer */

/* From busybox.  Only sed -i has a die_func, which removes its temporary file.  */
extern const char *applet_name;
extern unsigned option_mask32;
extern unsigned char xfunc_error_retval;
extern void (*die_func) (void);
[[noreturn]] void xfunc_die (void);
[[noreturn]] void bb_simple_perror_msg_and_die (const char *text);

int __real_open (const char *path, int flags, ...);

/* Opens PATH for vi, as open does.  If vi could not read PATH, an open for writing fails with the
   same error, unless it makes a new file.  */
int vi_open (const char *path, int flags, int mode);

static inline bool
command_is (const char *name)
{
  return strcmp (applet_name, name) == 0;
}

#endif
