/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One limit for all memory that clients can make a server use.

   Data that clients store may use MAX bytes. Only calls that help to make room may use the reserve
   above it. So clients can still list and tidy up a full file system.  */
#ifndef NODE_HEAP_H
#define NODE_HEAP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

struct heap
{
  uint64_t used, max, reserve; /* bytes */
  uint64_t allowance;          /* bytes of `used` that the server limits by other means */
  /* If not null, this may change MAX before heap_claim or heap_is_full compares BYTES with it.  */
  void (*review) (size_t bytes);
};
extern struct heap heap;

/* Returns the bytes that count against MAX and the reserve: all but the allowance.  */
uint64_t heap_counted (void);
/* Returns the bytes of the holes that take memory, but are not in `used`.  */
uint64_t heap_free_holes (void);
/* Returns the bytes that are left below MAX.  */
uint64_t heap_room (void);
/* Returns whether a block of BYTES would exceed MAX, and finds no hole that is counted already.  */
bool heap_is_full (size_t bytes);
/* Counts BYTES that do not come from malloc. Returns false, and counts nothing, if they exceed
   MAX.  */
bool heap_claim (size_t bytes);
void heap_release (size_t bytes);
/* The same, but may use the reserve too: for memory that the kernel keeps for the server, such as
   ports.  */
bool heap_claim_reserve (size_t bytes);
/* Returns whether half of the reserve is used.  The other half is for administrators, who can still
   work when a user has taken all that users may have.  */
bool heap_is_scarce (void);

/* (memory.c) The machine's memory in bytes; 0 if the kernel does not tell.  */
uint64_t heap_machine_bytes (void);
/* (memory.c) The bytes that a server can take now, so that a quarter of the memory stays free.
   Programs and the other servers need that rest: a machine without free pages stands still.  */
uint64_t heap_spare_bytes (void);

/* Counted forms of malloc and its like. They return NULL also when the reserve is used up.  */
void *heap_malloc (size_t bytes);
void *heap_calloc (size_t count, size_t bytes);
void *heap_realloc (void *memory, size_t bytes);
void heap_free (void *memory);
/* Adds MEMORY, of heap_malloc, to the allowance until it is freed.  A second call does nothing.
   The server's own lock must guard the allowance, also when MEMORY is freed.  */
void heap_exempt (void *memory);

#endif
