/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "mach/memory.h"

#include <pthread.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

static uint64_t wrapped_bytes; /* atomic */

uint64_t
memory_wrapped_bytes (void)
{
  return __atomic_load_n (&wrapped_bytes, __ATOMIC_RELAXED);
}

static void
give_back (struct dr_buf *buffer)
{
  vm_deallocate (mach_task_self (), (vm_address_t)buffer->data, buffer->bytes);
  memory_unwrap (buffer);
}

struct dr_buf *
memory_wrap (vm_address_t address, vm_size_t bytes)
{
  struct dr_buf *buffer = malloc (sizeof *buffer);

  if (buffer == NULL)
    return NULL;
  __atomic_add_fetch (&wrapped_bytes, memory_page_bytes (address, bytes), __ATOMIC_RELAXED);
  dr_buf_wrap (buffer, (void *)address, bytes, give_back);
  return buffer;
}

void
memory_unwrap (struct dr_buf *buffer)
{
  __atomic_sub_fetch (&wrapped_bytes, memory_page_bytes ((vm_address_t)buffer->data, buffer->bytes),
                      __ATOMIC_RELAXED);
  free (buffer);
}

/* The kernel joins neighbours with equal attributes into one object, and keeps all its pages until
   the last part is unmapped.  The alignment keeps long blocks apart from each other, and the
   inheritance from all other memory.  */
kern_return_t
memory_allocate (vm_address_t *address, vm_size_t bytes)
{
  *address = 0;
  if (bytes <= MEMORY_SPARE_BYTES_MAX)
    return vm_allocate (mach_task_self (), address, bytes, TRUE);
  return vm_map (mach_task_self (), address, bytes, -1ul >> __builtin_clzl (round_page (bytes)),
                 TRUE, MACH_PORT_NULL, 0, FALSE, VM_PROT_DEFAULT, VM_PROT_ALL, VM_INHERIT_NONE);
}

/* --- pages for reuse -------------------------------------------------------------

   The first write to a fresh page costs a fault and a zeroing, which is more than decrypting its
   contents.  So the pages of delivered messages are used again for the next ones.  */

struct spare
{
  vm_address_t address;
  vm_size_t bytes;
};

static struct
{
  pthread_mutex_t lock;
  struct spare list[MEMORY_SPARES_MAX];
  unsigned count;
} spares = { .lock = PTHREAD_MUTEX_INITIALIZER };

static vm_size_t
mapped_bytes (struct spare spare)
{
  return round_page (spare.bytes) | vm_page_size;
}

/* A buffer can wait for ever, and must not keep the pages of former neighbours.  Each one begins at
   an even page and has an odd number of pages, so no two touch.  The attributes keep it apart from
   all other memory.  */
static bool
map_apart (struct spare *spare)
{
  return vm_map (mach_task_self (), &spare->address, mapped_bytes (*spare), 2 * vm_page_size - 1,
                 TRUE, MACH_PORT_NULL, 0, FALSE, VM_PROT_DEFAULT, VM_PROT_DEFAULT, VM_INHERIT_NONE)
         == KERN_SUCCESS;
}

/* Finds a spare buffer of at least BYTES, but not much more: a peer's budget counts only BYTES.  */
static bool
take_spare (vm_size_t bytes, struct spare *spare)
{
  bool found = false;

  pthread_mutex_lock (&spares.lock);
  for (unsigned i = 0; i < spares.count && !found; i++)
    if (spares.list[i].bytes >= bytes && spares.list[i].bytes - bytes <= bytes / 8)
      {
        *spare = spares.list[i];
        spares.list[i] = spares.list[--spares.count];
        found = true;
      }
  pthread_mutex_unlock (&spares.lock);
  return found;
}

/* Keeps SPARE for reuse, and frees the oldest spare buffer if there are too many.  So a size that
   is not needed any more does not stay for ever.  */
static void
keep_spare (struct spare spare)
{
  struct spare oldest = spare;

  if (spare.bytes <= MEMORY_SPARE_BYTES_MAX)
    {
      pthread_mutex_lock (&spares.lock);
      if (spares.count < MEMORY_SPARES_MAX)
        oldest.bytes = 0;
      else
        {
          oldest = spares.list[0];
          memmove (spares.list, spares.list + 1, --spares.count * sizeof spares.list[0]);
        }
      spares.list[spares.count++] = spare;
      pthread_mutex_unlock (&spares.lock);
    }
  if (oldest.bytes > 0)
    vm_deallocate (mach_task_self (), oldest.address, mapped_bytes (oldest));
}

struct block
{
  struct dr_buf buffer;
  vm_size_t bytes; /* size of the pages, at least the buffer's size */
};

static void
give_back_block (struct dr_buf *buffer)
{
  struct block *block = (struct block *)buffer;

  keep_spare ((struct spare){ (vm_address_t)buffer->data, block->bytes });
  free (block);
}

struct dr_buf *
memory_new (vm_size_t bytes)
{
  struct block *block = malloc (sizeof *block);
  struct spare spare = { 0, bytes };

  if (block == NULL)
    return NULL;
  if (!take_spare (bytes, &spare) && !map_apart (&spare))
    {
      free (block);
      return NULL;
    }
  block->bytes = spare.bytes;
  dr_buf_wrap (&block->buffer, (void *)spare.address, bytes, give_back_block);
  return &block->buffer;
}
