/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The data of files, in pages.  Memory comes from a page_source, so that this can be tested on the
   host.  */
#ifndef TMPFS_PAGES_H
#define TMPFS_PAGES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Provides memory.  TAKE returns BYTES of zeroes, aligned to BYTES, which is a power of two; NULL
   if there is no memory.  GIVE takes them back.  */
struct page_source
{
  void *(*take) (void *context, size_t bytes);
  void (*give) (void *context, void *memory, size_t bytes);
  void *context;
};

struct arena;

struct page_pool
{
  struct page_source source;
  struct arena *with_room; /* arenas with free pages; at most one of them is completely free */
  uint64_t pages_used;
  uint64_t pages_max;
  uint64_t pages_idle;         /* free, but in memory: they have been used */
  uint64_t pages_idle_counted; /* of these: the heap counts them, so only files can use the room */
  uint64_t arenas;
};

void page_pool_init (struct page_pool *pool, const struct page_source *source, uint64_t bytes_max);
/* Gives the last arena back.  All pages must have been given back.  */
void page_pool_free (struct page_pool *pool);
/* Returns a page, which is zeroed if ZERO.  NULL if the pool is full or there is no memory.  The
   caller gives it back with page_give.  */
void *page_take (struct page_pool *pool, bool zero);
void page_give (struct page_pool *pool, void *page);

/* The pages of one file.  A page that was never written does not exist, and reads as zeroes.  A
   zeroed struct is an empty file.  */
struct file_pages
{
  void ***leaves; /* each points to an array of pointers to pages, or is NULL */
  size_t leaf_count;
  uint64_t pages; /* that exist */
};

void file_pages_read (const struct file_pages *file, uint64_t offset, void *to, size_t bytes);
/* Writes as many bytes as there is room for, and returns their number.  */
size_t file_pages_write (struct page_pool *pool, struct file_pages *file, uint64_t offset,
                         const void *from, size_t bytes);
/* Makes zeroed pages where there are holes, as far as there is room.  Returns for how many
   bytes.  */
size_t file_pages_reserve (struct page_pool *pool, struct file_pages *file, uint64_t offset,
                           size_t bytes);
/* Tells whether the page at OFFSET exists.  */
bool file_pages_exist (const struct file_pages *file, uint64_t offset);
/* Sets OFFSET, of a page, to that of the first page there or behind it that exists.  False: there
   is none.  */
bool file_pages_next (const struct file_pages *file, uint64_t *offset);
/* Frees the pages behind SIZE, and zeroes the rest of the last page.  */
void file_pages_cut (struct page_pool *pool, struct file_pages *file, uint64_t size);

#endif
