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
/* Tells whether BYTES at ADDRESS would take room into which the main stack can grow.  */
bool limits_crowds_stack (vm_address_t address, size_t bytes);
/* Returns RLIMIT_NOFILE: each descriptor must be below this number.  */
int limits_descriptors (void);
/* Tells whether the process may map BYTES.  REPLACED is their address if they take the place of
   whatever is there, or 0.  IS_DATA: they are private and writable.  */
bool limits_allow_memory (unsigned long replaced, size_t bytes, bool is_data);
/* Tells whether the program that has just been loaded keeps the limits of memory.  */
bool limits_allow_program (void);
/* Tells whether RLIMIT_NPROC and crowd_allows_process permit one more process.  */
bool limits_allow_process (void);
/* (crowd.c) Tells whether this machine has room for one more process.  A repeated refusal
   takes a second, so that programs that keep trying leave the processor to others.  */
bool crowd_allows_process (void);
/* Waits for some seconds if the caller's process group overloads the machine with new processes.
   musl's fork calls this before it takes locks and blocks signals.  */
void posix_pace_fork (void);
void crowd_after_fork (void);
/* Tells whether RLIMIT_FSIZE limits this thread's writes.  */
bool limits_bound_files (void);
/* Returns how many of SIZE bytes RLIMIT_FSIZE permits to write to PORT at OFFSET; -1 means the
   file's position.  If none, returns -EFBIG, and sends SIGXFSZ unless the running call has moved
   data.  Only regular files are limited.  */
long limits_write (mach_port_t port, size_t size, long offset);
/* Returns 0, or raises SIGXFSZ and returns -EFBIG if the file of PORT may not grow to SIZE
   bytes.  */
long limits_file_size (mach_port_t port, long size);
/* Sends SIGXCPU or SIGKILL if RLIMIT_CPU is exceeded.  The signal thread calls this, and calls it
   again after the returned number of milliseconds: at most MOST_MS; -1 means never.  */
long limits_check_processor_time (long most_ms);

#endif
