/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The process's shared mappings (MAP_SHARED).  The table also lists copies, the private mappings of
   files, because the kernel does not tell them from anonymous memory.

   A fork's child inherits this table together with the mappings.  */
#ifndef POSIX_SHARED_H
#define POSIX_SHARED_H

#include "posix.h"

#define SHARED_RANGES_MAX 8192

enum posix_sharing {
  POSIX_PRIVATE,
  POSIX_SHARED_HERE, /* anonymous memory, shared by tasks of this kernel only */
  POSIX_SHARED_FILE, /* a file's memory, which other kernels may have mapped, too */
};

/* Why the table lists a range.  */
enum range_kind {
  RANGE_SHARED,
  RANGE_OUTPUT, /* shared, too; see mapped_output.h */
  RANGE_COPY,   /* a private mapping of a file */
};

enum posix_sharing shared_kind (const volatile void *address);
/* Returns a number for the word at ADDRESS in a mapped file.  It is the same for all mappings of
   that word, in all processes.  Two words rarely have the same.  */
unsigned shared_key (const volatile void *address);
/* Adds the range from START to END.  FILE is a send right to the mapped file, or null for anonymous
   memory and copies.  The table takes FILE over on success.  False if the table is full.
   KEY is that of the word at START.  */
bool shared_add (unsigned long start, unsigned long end, mach_port_t file, unsigned key,
                 enum range_kind kind);
/* Tells whether the table lists any memory from START to END.  ONLY_COPIES: shared memory does
   not count.  */
bool shared_overlaps (unsigned long start, unsigned long end, bool only_copies);
/* Removes the range from START to END.  */
void shared_remove (unsigned long start, unsigned long end);
/* Notes that the memory from START to END is locked by mlock, or no longer.  msync needs this.  */
void shared_set_locked (unsigned long start, unsigned long end, bool locked);
/* The same for all mappings that follow.  */
void shared_lock_new (bool locks);
/* Tells whether any shared memory from START to END is locked.  */
bool shared_is_locked (unsigned long start, unsigned long end);
/* Returns the file that is mapped at the lowest address between *START and END, as a new reference
   of the caller's.  *START becomes the end of that mapping.  Null if there is none.  */
mach_port_t shared_next_file (unsigned long *start, unsigned long end);
/* Returns the file of the lowest RANGE_OUTPUT between *START and *END in the same way.  Narrows
   both bounds to that mapping.  */
mach_port_t shared_next_output (unsigned long *start, unsigned long *end);

/* Returns whether a thread uses the table right now.  Every futex call waits for that thread.  */
bool shared_is_in_use (void);

/* Between these two calls, which surround a fork, no other thread uses the table.  */
void shared_fork_prepare (void);
void shared_fork_done (void);

#endif
