/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The names in one directory.

   A name stays in its slot until it is removed, and a client reads a directory by slot numbers.  So
   names that are made or removed meanwhile do not move the others.  */
#ifndef TMPFS_DIRECTORY_H
#define TMPFS_DIRECTORY_H

#include <stddef.h>
#include <stdint.h>

struct node;

struct directory_entry
{
  struct node *node;
  uint32_t hash;
  uint8_t length;
  char name[]; /* ends with 0 */
};

struct directory
{
  struct directory_entry **slots; /* NULL for a hole */
  uint32_t *index;                /* hash table with open addressing: a slot's number + 1, or 0 */
  uint32_t slot_count;            /* slots in use, and the holes between them */
  uint32_t slot_room;
  uint32_t index_room; /* a power of two, or 0 */
  uint32_t names;
  uint32_t hint; /* no hole is below this slot */
};

/* A secret part of all hashes, so that nobody can choose names with equal ones.  It is set before
   the first name is added.  */
extern uint64_t directory_seed;

struct directory_entry *directory_find (const struct directory *directory, const char *name,
                                        size_t length);
/* Adds a name for NODE.  The name must be new, and not longer than TMPFS_NAME_BYTES_MAX.  Returns
   0 or ENOSPC.  */
int directory_add (struct directory *directory, const char *name, size_t length, struct node *node);
/* Returns how many bytes directory_make_room would allocate.  */
size_t directory_growth (const struct directory *directory);
/* Makes room in the tables for one more name, also in a full file system.  Returns 0 or ENOMEM.  */
int directory_make_room (struct directory *directory);
/* Returns an entry from malloc, or NULL.  */
struct directory_entry *directory_entry_make (const char *name, size_t length, struct node *node);
/* Takes ENTRY over.  Its name must be new, and DIRECTORY must have room.  */
void directory_insert (struct directory *directory, struct directory_entry *entry);
/* Removes ENTRY from DIRECTORY and frees it.  */
void directory_remove (struct directory *directory, struct directory_entry *entry);
/* Removes the holes.  Nobody may be reading the directory.  */
void directory_compact (struct directory *directory);
/* Frees the tables of an empty directory.  */
void directory_free (struct directory *directory);

#endif
