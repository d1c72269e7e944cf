/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Counts a server's memory.

   A freed block stays in memory as long as its neighbours do, and the C library does not tell how
   many such holes it has.  So blocks of one size are cut from a slab.  A slab is so large that the
   kernel gets its pages back when it is freed.  Holes count as used, except for a few.  */
#include "heap.h"

#include <pthread.h>
#include <stdckdint.h>
#include <string.h>
#include <sys/param.h>

enum {
#ifdef __SANITIZE_ADDRESS__ /* the sanitizer must see each block */
  SLAB_BYTES = 0,
  CLASSES = 0,
  ALONE_EXTRA_BYTES = 0,
#else
  SLAB_BYTES = (132 << 10) - 64, /* the C library maps it apart, with a header of its own */
  CLASSES = 36,                  /* up to 16 KiB; a longer block is alone in its slab */
  ALONE_EXTRA_BYTES = 8 << 10,   /* the pages that such a slab uses in part */
#endif
  KEPT_BYTES_MAX = 16 << 10, /* of the last empty slab of a class, which saves kernel calls */
  /* So many bytes of holes are not counted, and this part of the limit.  */
  FREE_HOLES_BYTES = 1 << 20,
  FREE_HOLES_PART = 32,
  REFILL_PART = 8, /* of the reserve, for the other blocks of data that fills holes */
};

struct block
{
  struct slab *slab;
  union
  {
    struct block *next_hole;
    bool exempt; /* while the block is in use */
  };
};

struct slab
{
  alignas (max_align_t) struct slab *next;
  struct slab **link; /* null: the slab has no hole */
  struct block *holes;
  size_t block_bytes; /* with the header */
  size_t cut_bytes;   /* the rest was never touched, and needs no memory */
  unsigned size_class, blocks;
};

static struct
{
  pthread_mutex_t lock;
  struct slab *with_holes[CLASSES + 1];
  struct slab *newest[CLASSES + 1]; /* null, unless another block can be cut from it */
  uint64_t hole_bytes, counted_hole_bytes;
} slabs = { .lock = PTHREAD_MUTEX_INITIALIZER };

struct heap heap = { .max = UINT64_MAX / 2, .reserve = 0 };

uint64_t
heap_counted (void)
{
  uint64_t used = __atomic_load_n (&heap.used, __ATOMIC_RELAXED);
  return used - MIN (used, heap.allowance);
}

uint64_t
heap_room (void)
{
  uint64_t counted = heap_counted ();
  return heap.max - MIN (heap.max, counted);
}

static bool
fits (size_t bytes, uint64_t limit)
{
  return heap_counted () < limit && bytes <= limit - heap_counted ();
}

static bool
claim (size_t bytes, uint64_t limit)
{
  if (!fits (bytes, limit))
    return false;
  __atomic_add_fetch (&heap.used, bytes, __ATOMIC_RELAXED);
  return true;
}

bool
heap_claim (size_t bytes)
{
  if (heap.review)
    heap.review (bytes);
  return claim (bytes, heap.max);
}

bool
heap_claim_reserve (size_t bytes)
{
  return claim (bytes, heap.max + heap.reserve);
}

bool
heap_is_scarce (void)
{
  return heap_counted () > heap.max + heap.reserve / 2;
}

void
heap_release (size_t bytes)
{
  __atomic_sub_fetch (&heap.used, bytes, __ATOMIC_RELAXED);
}

/* ---- blocks.  The lock guards all slabs.  */

/* Returns 16, 32, 48, 64, and then four sizes for each doubling.  */
static size_t
bytes_of_class (unsigned size_class)
{
  return size_class < 4 ? 16 * (size_class + 1)
                        : (size_t)(5 + size_class % 4) << (size_class / 4 + 3);
}

static unsigned
class_of (size_t bytes)
{
  unsigned size_class = 0;
  while (size_class != CLASSES && bytes_of_class (size_class) < bytes)
    size_class++;
  return size_class;
}

/* Counts one block of SLAB more or less, as CHANGE says, and the present holes.  */
static void
count_block (struct slab *slab, int change)
{
  uint64_t free_bytes = FREE_HOLES_BYTES + heap.max / FREE_HOLES_PART;
  uint64_t holes = slabs.hole_bytes - MIN (slabs.hole_bytes, free_bytes);
  uint64_t bytes = slab->block_bytes + (slab->size_class == CLASSES ? ALONE_EXTRA_BYTES : 0);
  __atomic_add_fetch (&heap.used, change * bytes + holes - slabs.counted_hole_bytes,
                      __ATOMIC_RELAXED);
  slabs.counted_hole_bytes = holes;
  slab->blocks += change;
}

uint64_t
heap_free_holes (void)
{
  pthread_mutex_lock (&slabs.lock);
  uint64_t bytes = slabs.hole_bytes - slabs.counted_hole_bytes;
  pthread_mutex_unlock (&slabs.lock);
  return bytes;
}

static void
unlist (struct slab *slab)
{
  *slab->link = slab->next;
  if (slab->next)
    slab->next->link = slab->link;
  slab->link = NULL;
}

static void
make_hole (struct block *block)
{
  struct slab *slab = block->slab;
  block->next_hole = slab->holes;
  slab->holes = block;
  slabs.hole_bytes += slab->block_bytes;
  if (slab->link)
    return;
  slab->link = &slabs.with_holes[slab->size_class];
  slab->next = *slab->link;
  if (slab->next)
    slab->next->link = &slab->next;
  *slab->link = slab;
}

static struct block *
take_hole (struct slab *slab)
{
  struct block *block = slab->holes;
  slab->holes = block->next_hole;
  slabs.hole_bytes -= slab->block_bytes;
  if (!slab->holes)
    unlist (slab);
  return block;
}

static struct block *
cut_block (unsigned size_class, size_t wanted)
{
  size_t bytes
      = sizeof (struct block) + (size_class == CLASSES ? wanted : bytes_of_class (size_class));
  struct slab *slab = slabs.newest[size_class];
  if (!slab)
    {
      slab = malloc (MAX (sizeof *slab + bytes, SLAB_BYTES));
      if (!slab)
        return NULL;
      *slab = (struct slab){ .block_bytes = bytes, .size_class = size_class };
    }
  struct block *block = (void *)((char *)(slab + 1) + slab->cut_bytes);
  block->slab = slab;
  slab->cut_bytes += bytes;
  bool has_more = size_class != CLASSES && sizeof *slab + slab->cut_bytes + bytes <= SLAB_BYTES;
  slabs.newest[size_class] = has_more ? slab : NULL;
  return block;
}

/* Tells whether a block of SIZE_CLASS would add nothing to the count.  */
static bool
has_counted_hole (unsigned size_class)
{
  const struct slab *slab = slabs.with_holes[size_class];
  return slab && slabs.counted_hole_bytes >= slab->block_bytes;
}

bool
heap_is_full (size_t bytes)
{
  if (heap.review)
    heap.review (bytes);
  if (fits (bytes, heap.max))
    return false;
  pthread_mutex_lock (&slabs.lock);
  bool has_hole = has_counted_hole (class_of (bytes));
  pthread_mutex_unlock (&slabs.lock);
  return !has_hole || !fits (0, heap.max + heap.reserve / REFILL_PART);
}

void *
heap_malloc (size_t bytes)
{
  unsigned size_class = class_of (bytes);
  struct block *block = NULL;
  pthread_mutex_lock (&slabs.lock);
  struct slab *slab = slabs.with_holes[size_class];
  if (fits (bytes, heap.max + heap.reserve) || has_counted_hole (size_class))
    block = slab ? take_hole (slab) : cut_block (size_class, bytes);
  if (block)
    {
      block->exempt = false;
      count_block (block->slab, 1);
    }
  pthread_mutex_unlock (&slabs.lock);
  return block ? block + 1 : NULL;
}

void
heap_exempt (void *memory)
{
  struct block *block = (struct block *)memory - 1;
  if (!block->exempt)
    heap.allowance += block->slab->block_bytes;
  block->exempt = true;
}

void
heap_free (void *memory)
{
  if (!memory)
    return;
  struct block *block = (struct block *)memory - 1;
  struct slab *slab = block->slab;
  pthread_mutex_lock (&slabs.lock);
  bool is_newest = slab == slabs.newest[slab->size_class];
  bool ends = slab->blocks == 1 && (!is_newest || slab->cut_bytes > KEPT_BYTES_MAX);
  if (block->exempt)
    heap.allowance -= slab->block_bytes;
  make_hole (block);
  if (ends)
    {
      unlist (slab);
      slabs.hole_bytes -= slab->cut_bytes;
      if (is_newest)
        slabs.newest[slab->size_class] = NULL;
    }
  count_block (slab, -1);
  pthread_mutex_unlock (&slabs.lock);
  if (ends)
    free (slab);
}

void *
heap_calloc (size_t count, size_t bytes)
{
  size_t total;
  void *memory = ckd_mul (&total, count, bytes) ? NULL : heap_malloc (total);
  return memory ? memset (memory, 0, total) : NULL;
}

void *
heap_realloc (void *memory, size_t bytes)
{
  void *moved = heap_malloc (bytes);
  if (moved && memory)
    {
      const struct block *block = (struct block *)memory - 1;
      memcpy (moved, memory, MIN (bytes, block->slab->block_bytes - sizeof *block));
      heap_free (memory);
    }
  return moved;
}
