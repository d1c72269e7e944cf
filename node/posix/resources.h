/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Resource limits.  Each process enforces its own.  fork copies them, and exec hands them on.  */
#ifndef POSIX_RESOURCES_H
#define POSIX_RESOURCES_H

#include "posix.h"
#include <sys/resource.h>

extern struct rlimit resource_limits[RLIM_NLIMITS];

/* Gives the main stack the size BYTES.  It keeps the part that may be in use.  False: it cannot
   grow so far.  */
bool limits_resize_stack (rlim_t bytes);
/* Returns RLIMIT_NOFILE: each descriptor must be below this number.  */
int limits_descriptors (void);
/* Tells whether RLIMIT_AS and RLIMIT_DATA permit BYTES more of address space.  */
bool limits_allow_memory (size_t bytes);
/* Tells whether RLIMIT_NPROC permits one more process.  */
bool limits_allow_process (void);
/* Returns how many of SIZE bytes RLIMIT_FSIZE permits to write to PORT at OFFSET; -1 means the
   file's position.  If none, sends SIGXFSZ and returns -EFBIG.  Only regular files are limited.  */
long limits_write (mach_port_t port, size_t size, long offset);
/* Returns 0 if a file may have SIZE bytes.  Otherwise sends SIGXFSZ and returns -EFBIG.  */
long limits_file_size (long size);
/* Sends SIGXCPU or SIGKILL if RLIMIT_CPU is exceeded.  The signal thread calls this, and calls it
   again after the returned number of milliseconds: at most MOST_MS; -1 means never.  */
long limits_check_processor_time (long most_ms);

#endif
