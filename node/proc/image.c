/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "image.h"
#include <pthread.h>
#include <stdlib.h>
#include <hurd_abi.h>
#include <hurd/fs.h>
#include <hurd/io.h>
#include "allocate.h"
#include "load_budget.h"
#include "mach/dead_port.h"
#include "mach/drop_port.h"
#include "mach/mapping.h"
#include "mach/timed_wait.h"
#include "repeat.h"
#include "request_limit.h"

#define READ_MAX_BYTES (UINT64_C (1) << 20)

#define IMAGE_MAP_MAX_BYTES (UINT64_C (1) << 30) /* IMAGES_KEPT of them fit into this task */

#define SHORT_FILE_BYTES (1 << 20) /* its disk space is not worth a round trip */
#define ROOM_FACTOR 2              /* a program's next version may be longer */

#define FETCHES_MAX 8      /* files that are fetched at the same time */
#define FETCH_LIMIT_MS 500 /* a program waits no longer for its pages */
#define FETCH_END_MS 60000 /* then a fetch is given up */
#define NEAR_US 1000       /* a page of this machine's own file servers comes within this time */

struct image
{
  vm_address_t pages; /* the whole file, read or mapped */
  uint64_t size;
  bool settled; /* the file has not changed for a while */
  /* The rest is for a mapped file.  PAGES also keeps the object's pages in the kernel's cache
     between two runs of the program.  */
  mach_port_t object; /* null if the file was read */
  mach_port_t file;
};

/* ---- files that are read as a whole */

static bool
read_all (mach_port_t file, vm_address_t pages, uint64_t size)
{
  for (uint64_t done = 0; done < size;)
    {
      uint64_t part = size - done < READ_MAX_BYTES ? size - done : READ_MAX_BYTES;
      data_t data = NULL;
      mach_msg_type_number_t got = 0;

      if (REPEATED (io_read (file, &data, &got, done, part)) || got == 0)
        return false;
      bool good = !mach_memory_copy ((char *)pages + done, data, got < part ? got : part);
      vm_deallocate (mach_task_self (), (vm_address_t)data, got);
      if (!good)
        return false;
      done += got < part ? got : part;
    }
  return true;
}

/* The image keeps its share of the budget until it is freed.  */
static bool
fill (struct image *image, mach_port_t file)
{
  if (image->size > IMAGE_READ_MAX_BYTES || !load_budget_claim (image->size))
    return false;
  if (allocate_apart (&image->pages, image->size) == KERN_SUCCESS)
    {
      if (read_all (file, image->pages, image->size))
        return true;
      vm_deallocate (mach_task_self (), image->pages, image->size);
    }
  load_budget_release (image->size);
  return false;
}

static int
read_kept (void *cookie, uint64_t offset, size_t want, vm_address_t *data, size_t *got)
{
  struct image *image = cookie;
  uint64_t start = trunc_page (offset);
  mach_msg_type_number_t count;
  vm_address_t copy;
  int error;

  *got = 0;
  if (offset >= image->size)
    return 0;
  if (want > image->size - offset)
    want = image->size - offset;
  /* vm_read makes a virtual copy, which begins at a page.  The caller gets it from OFFSET on.  */
  error = vm_read (mach_task_self (), image->pages + start, round_page (offset + want) - start,
                   &copy, &count);
  if (error)
    return error;
  *data = copy + (offset - start);
  *got = want;
  return 0;
}

/* ---- mapped files */

static bool
map (struct image *image, mach_port_t file)
{
  mach_port_t readable = MACH_PORT_NULL, writable = MACH_PORT_NULL;

  if (image->size > IMAGE_MAP_MAX_BYTES || REPEATED (io_map (file, &readable, &writable)))
    return false;
  drop_port (writable);
  if (!MACH_PORT_VALID (readable)
      || mapping_make (readable, 0, round_page (image->size), VM_PROT_READ, &image->pages))
    {
      drop_port (readable);
      return false;
    }
  if (mach_port_mod_refs (mach_task_self (), file, MACH_PORT_RIGHT_SEND, 1))
    {
      vm_deallocate (mach_task_self (), image->pages, round_page (image->size));
      drop_port (readable);
      return false;
    }
  image->object = readable;
  image->file = file;
  return true;
}

/* ---- fetching a short mapped file that is on another machine

   The pages of a mapped file come one by one when the program touches them, and each takes a round
   trip.  So another thread touches all of them in order before the program starts, and the file's
   pager reads ahead.  If the pager is slow, the program starts all the same, and only that thread
   waits.  */

struct fetch
{
  mach_port_t object; /* a reference of its own */
  uint64_t size;
  bool done;
  int users; /* the thread, and the one that waits for it */
};

static struct
{
  pthread_mutex_t lock; /* guards all members, and those of struct fetch that change */
  pthread_cond_t done;
  int running;
} fetches = { .lock = PTHREAD_MUTEX_INITIALIZER };

static void __attribute__ ((constructor))
prepare_fetches (void)
{
  timed_condition_init (&fetches.done);
}

static bool
touch (const char *page)
{
  char byte;

  return mach_memory_copy (&byte, page, sizeof byte) == KERN_SUCCESS;
}

static void
touch_all (const char *pages, uint64_t size)
{
  struct timespec start, end;

  clock_gettime (CLOCK_MONOTONIC, &start);
  if (!touch (pages + trunc_page (size - 1)))
    return;
  clock_gettime (CLOCK_MONOTONIC, &end);
  if ((end.tv_sec - start.tv_sec) * 1000000 + (end.tv_nsec - start.tv_nsec) / 1000 < NEAR_US)
    return;
  for (uint64_t at = 0; at < size && touch (pages + at); at += vm_page_size)
    continue;
}

/* The caller has the lock.  */
static void
leave_fetch (struct fetch *fetch)
{
  if (--fetch->users > 0)
    return;
  drop_port (fetch->object);
  free (fetch);
}

static void *
run_fetch (void *argument)
{
  struct fetch *fetch = argument;
  vm_address_t pages;

  posix_limit_all_requests (FETCH_END_MS);
  if (mapping_make (fetch->object, 0, round_page (fetch->size), VM_PROT_READ, &pages) == 0)
    {
      touch_all ((const char *)pages, fetch->size);
      vm_deallocate (mach_task_self (), pages, round_page (fetch->size));
    }
  pthread_mutex_lock (&fetches.lock);
  fetch->done = true;
  fetches.running--;
  pthread_cond_broadcast (&fetches.done);
  leave_fetch (fetch);
  pthread_mutex_unlock (&fetches.lock);
  return NULL;
}

/* Starts a thread for FETCH.  The caller has the lock.  */
static bool
start_fetch (struct fetch *fetch)
{
  pthread_t thread;

  if (fetches.running == FETCHES_MAX
      || mach_port_mod_refs (mach_task_self (), fetch->object, MACH_PORT_RIGHT_SEND, 1))
    return false;
  if (pthread_create (&thread, NULL, run_fetch, fetch))
    {
      drop_port (fetch->object);
      return false;
    }
  pthread_detach (thread);
  fetches.running++;
  return true;
}

void
image_fetch (const struct image *image)
{
  struct fetch *fetch = MACH_PORT_VALID (image->object) ? malloc (sizeof *fetch) : NULL;
  struct timespec until = time_in_ms (FETCH_LIMIT_MS);

  if (!fetch)
    return;
  *fetch = (struct fetch){ image->object, image->size, false, 2 };
  pthread_mutex_lock (&fetches.lock);
  if (start_fetch (fetch))
    {
      while (!fetch->done && pthread_cond_timedwait (&fetches.done, &fetches.lock, &until) == 0)
        continue;
      leave_fetch (fetch);
    }
  else
    free (fetch);
  pthread_mutex_unlock (&fetches.lock);
}

/* ---- loading from a mapped file */

/* Reads from the memory object, because io_read could tell a newer version of the file.  */
static int
read_mapped (void *cookie, uint64_t offset, size_t want, vm_address_t *data, size_t *got)
{
  struct image *image = cookie;
  int error;

  *got = 0;
  if (offset >= image->size)
    return 0;
  if (want > image->size - offset)
    want = image->size - offset;
  error = allocate_apart (data, want);
  if (error)
    return error;
  if (mach_memory_copy ((void *)*data, (const char *)image->pages + offset, want) == KERN_SUCCESS)
    {
      *got = want;
      return 0;
    }
  vm_deallocate (mach_task_self (), *data, want);
  vm_protect (mach_task_self (), image->pages + offset, want, FALSE, VM_PROT_READ);
  if (posix_request_time_is_over ())
    return KERN_MEMORY_ERROR;
  /* The pager has refused the page.  A file that is being written can have been shorter just when
     its object was made.  */
  return !image->settled && image_is_there (image) ? HURD_ETXTBSY : HURD_EIO;
}

static int
map_pages (void *cookie, uint64_t offset, size_t size, mach_port_t task, vm_address_t address,
           vm_prot_t protection)
{
  struct image *image = cookie;
  int error;

  if (offset + size > round_page (image->size))
    return HURD_ENOEXEC;
  error = mach_memory_map (task, address, size, image->object, offset, protection);
  return error || mapping_confirm (task, address, size, image->object) ? error : HURD_EIO;
}

/* ---- both kinds */

struct image *
image_make (mach_port_t file, uint64_t size, bool settled)
{
  struct image *image = calloc (1, sizeof *image);

  if (!image)
    return NULL;
  image->size = size;
  image->settled = settled;
  if (map (image, file) || (settled && fill (image, file)))
    return image;
  free (image);
  return NULL;
}

bool
image_is_there (const struct image *image)
{
  return !MACH_PORT_VALID (image->object)
         || (!port_is_dead (image->object) && !port_is_dead (image->file));
}

bool
image_file_status (const struct image *image, io_statbuf_t *status)
{
  return MACH_PORT_VALID (image->file) && io_stat (image->file, status) == 0;
}

bool
image_crowds_disk (const struct image *image)
{
  fsys_statfsbuf_t disk;

  return MACH_PORT_VALID (image->file) && image->size > SHORT_FILE_BYTES
         && file_statfs (image->file, &disk) == 0 && disk.f_bsize > 0
         && disk.f_bavail / ROOM_FACTOR < image->size / disk.f_bsize;
}

void
image_free (struct image *image)
{
  vm_deallocate (mach_task_self (), image->pages, round_page (image->size));
  load_budget_release (image_bytes (image));
  drop_port (image->object);
  drop_port (image->file);
  free (image);
}

struct elf_source
image_source (struct image *image)
{
  if (MACH_PORT_VALID (image->object))
    return (struct elf_source){ .read = read_mapped, .map = map_pages, .cookie = image };
  return (struct elf_source){ .read = read_kept, .cookie = image };
}

uint64_t
image_bytes (const struct image *image)
{
  return MACH_PORT_VALID (image->object) ? 0 : image->size;
}
