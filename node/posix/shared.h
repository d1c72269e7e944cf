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

/* The origin of a range's contents.  */
struct range_source
{
  enum range_kind kind;
  /* A send right to the file; null for anonymous memory.  A copy has the memory object instead, so
     it does not keep its file open.  */
  mach_port_t port;
  unsigned long offset_base; /* a byte's offset in the file is this plus its address */
};

enum posix_sharing shared_kind (const volatile void *address);
/* Returns a number for the word at ADDRESS in a mapped file.  It is the same for all mappings of
   that word, in all processes.  Two words rarely have the same.  */
unsigned shared_key (const volatile void *address);
/* Adds the range from START to END.  The table takes SOURCE's right over on success.  False if the
   table is full.  KEY is that of the word at START.  */
bool shared_add (unsigned long start, unsigned long end, struct range_source source, unsigned key);
/* Tells whether the table lists the memory at START.  If so, fills in *SOURCE, with a new reference
   of the caller's.  Lowers *END to the first address for which the answer would differ.  */
bool shared_source (unsigned long start, unsigned long *end, struct range_source *source);
/* Notes that the memory from START to END now begins at TO, and has SIZE bytes.  False if it does
   not lie in one range, or if the table is full.  */
bool shared_move (unsigned long start, unsigned long end, unsigned long to, size_t size);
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
