/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "image_cache.h"
#include <pthread.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include <hurd/identity.h>
#include <hurd/io.h>
#include "node/tmpfs/limits.h"
#include "repeat.h"
#include "request_limit.h"
#include "mach/drop_port.h"

static_assert (IMAGE_KEPT_FILE_MAX_BYTES <= TMPFS_TEXT_COPY_PAGES_MAX * TMPFS_PAGE_BYTES,
               "a kept image can keep its file from being changed");

enum {
  /* How long after the last use the cache asks whether the file has changed, and then how
     often.  */
  IMAGE_LOOK_SECONDS = 3,
  IMAGE_LOOK_SECONDS_MAX = 30,
  FILE_ANSWER_MS = 2000
};

/* Two files with equal versions have equal contents.  */
struct version
{
  mach_port_t identity; /* one reference, as long as the image is kept */
  int64_t size;
  struct timespec modified, changed;
  /* These are not compared.  */
  bool settled; /* the file has not changed for a while, so its image may be kept */
  bool open;    /* everybody may read the file */
  bool special; /* it is no regular file */
};

struct kept_image
{
  struct kept_image *next;
  struct version version;
  struct image *image;        /* NULL: the program is read from FILE, and nothing is kept */
  mach_port_t file;           /* the right belongs to the request */
  int users;                  /* programs that are being loaded from it */
  time_t last_use, next_look; /* on the monotonic clock; see find_due */
  bool kept;                  /* still in the list */
};

static struct
{
  pthread_mutex_t lock;
  pthread_cond_t filled;
  struct kept_image *first; /* one image for each file; the most recently used comes first */
  bool is_watched;          /* by drop_wasteful */
} cache = { .lock = PTHREAD_MUTEX_INITIALIZER, .filled = PTHREAD_COND_INITIALIZER };

static bool
same_time (struct timespec a, struct timespec b)
{
  return a.tv_sec == b.tv_sec && a.tv_nsec == b.tv_nsec;
}

static bool
same_version (const struct version *a, const struct version *b)
{
  return a->identity == b->identity && a->size == b->size && same_time (a->modified, b->modified)
         && same_time (a->changed, b->changed);
}

/* Asks FILE for its version.  Its identity is a new reference, or null.  False if the file does not
   tell its status.  */
static bool
ask_version (mach_port_t file, struct version *version)
{
  mach_port_t identity = MACH_PORT_NULL, filesystem = MACH_PORT_NULL;
  struct timespec now;
  io_statbuf_t status;
  ino64_t number;

  if (REPEATED (identity_status (file, &identity, &status)))
    { /* it is not a file of the node's own server */
      if (REPEATED (io_stat (file, &status)))
        return false;
      if (REPEATED (io_identity (file, &identity, &filesystem, &number)))
        identity = filesystem = MACH_PORT_NULL;
      drop_port (filesystem);
    }
  clock_gettime (CLOCK_REALTIME, &now);
  /* A file server may report any numbers, and its clock may be ahead.  */
  *version = (struct version){ identity,
                               status.st_size,
                               status.st_mtim,
                               status.st_ctim,
                               status.st_mtim.tv_sec < now.tv_sec - IMAGE_SETTLED_SECONDS
                                   || status.st_mtim.tv_sec > now.tv_sec + IMAGE_SETTLED_SECONDS,
                               (status.st_mode & S_IROTH) != 0,
                               !S_ISREG (status.st_mode) };
  return true;
}

static void
free_kept (struct kept_image *old)
{
  if (old->image)
    image_free (old->image);
  drop_port (old->version.identity);
  free (old);
}

static time_t
monotonic_seconds (void)
{
  struct timespec now;

  clock_gettime (CLOCK_MONOTONIC, &now);
  return now.tv_sec;
}

/* Notes that a program uses IMAGE now, so that its file need not be looked at for a while.  */
static void
note_use (struct kept_image *image)
{
  image->last_use = monotonic_seconds ();
  image->next_look = image->last_use + IMAGE_LOOK_SECONDS;
}

/* Adds IMAGE to the front of the list.  */
static void
keep (struct kept_image *image)
{
  image->next = cache.first;
  image->kept = true;
  note_use (image);
  cache.first = image;
}

static void
unkeep (struct kept_image **link)
{
  struct kept_image *image = *link;

  *link = image->next;
  image->kept = false;
  if (image->users == 0)
    free_kept (image);
}

/* Drops the least recently used images that exceed the limits.  */
static void
trim (void)
{
  uint64_t bytes = 0;
  int count = 0;

  for (struct kept_image **link = &cache.first; *link;)
    {
      bytes += image_bytes ((*link)->image);
      if (++count > IMAGES_KEPT || bytes > IMAGES_KEPT_BYTES)
        unkeep (link);
      else
        link = &(*link)->next;
    }
}

/* Ends one use of IMAGE.  The caller holds the lock.  */
static void
end_use (struct kept_image *image)
{
  if (--image->users == 0 && !image->kept)
    free_kept (image);
}

void
image_cache_forget (void)
{
  pthread_mutex_lock (&cache.lock);
  while (cache.first)
    unkeep (&cache.first);
  pthread_mutex_unlock (&cache.lock);
}

/* Returns an idle image whose file is due to be looked at, with one more user, or NULL.  The
   longer an image is idle, the less often its file's server is asked.  */
static struct kept_image *
find_due (void)
{
  time_t now = monotonic_seconds (), idle;

  for (struct kept_image *image = cache.first; image; image = image->next)
    if (image->users == 0 && image->next_look <= now)
      {
        idle = now - image->last_use;
        image->next_look = now + (idle < IMAGE_LOOK_SECONDS_MAX ? idle : IMAGE_LOOK_SECONDS_MAX);
        image->users++;
        return image;
      }
  return NULL;
}

static void
drop_image (const struct kept_image *image)
{
  for (struct kept_image **link = &cache.first; *link; link = &(*link)->next)
    if (*link == image)
      {
        unkeep (link);
        return;
      }
}

/* Asks whether IMAGE's file was removed or changed, or its disk is nearly full.  */
static bool
wastes_space (const struct kept_image *image)
{
  io_statbuf_t status;

  if (!image_file_status (image->image, &status))
    return false;
  struct version now = { image->version.identity, status.st_size, status.st_mtim, status.st_ctim };
  return status.st_nlink == 0 || !same_version (&now, &image->version)
         || image_crowds_disk (image->image);
}

/* Drops the images that waste disk space.  */
static void *
drop_wasteful (void *unused)
{
  struct kept_image *image;

  posix_limit_requests (FILE_ANSWER_MS);
  pthread_mutex_lock (&cache.lock);
  for (;;)
    {
      while (!cache.first)
        pthread_cond_wait (&cache.filled, &cache.lock);
      while ((image = find_due ()))
        {
          pthread_mutex_unlock (&cache.lock);
          bool wastes = wastes_space (image);
          pthread_mutex_lock (&cache.lock);
          if (wastes)
            drop_image (image);
          end_use (image);
        }
      pthread_mutex_unlock (&cache.lock);
      sleep (1);
      pthread_mutex_lock (&cache.lock);
    }
  return NULL;
}

/* Starts drop_wasteful before the first image is kept.  The caller holds the lock.  */
static void
watch (void)
{
  pthread_t thread;

  if (!cache.is_watched && pthread_create (&thread, NULL, drop_wasteful, NULL) == 0)
    cache.is_watched = true;
  pthread_cond_signal (&cache.filled);
}

/* Returns the kept image of VERSION, with one more user.  Drops images of other versions of the
   file, and images whose memory object has died.  */
static struct kept_image *
find (const struct version *version)
{
  struct kept_image *found = NULL;

  for (struct kept_image **link = &cache.first; *link;)
    {
      struct kept_image *image = *link;

      if (image->version.identity != version->identity)
        {
          link = &image->next;
        }
      else if (same_version (&image->version, version) && image_is_there (image->image))
        {
          *link = image->next;
          found = image;
        }
      else
        {
          unkeep (link);
        }
    }
  if (found)
    {
      keep (found);
      found->users++;
    }
  return found;
}

/* Returns the image that CLAIMED names, with one more user, or NULL.  */
static struct kept_image *
find_claimed (const struct claimed_version *claimed)
{
  const struct hurd_file_version *v = &claimed->version;
  struct version version = {
    claimed->identity, v->size, { v->modified_s, v->modified_ns }, { v->changed_s, v->changed_ns }
  };
  struct kept_image *found = cache.first;

  if (!MACH_PORT_VALID (claimed->identity))
    return NULL;
  while (found
         && !(found->version.open && same_version (&found->version, &version)
              && image_is_there (found->image)))
    found = found->next;
  if (found)
    {
      note_use (found);
      found->users++;
    }
  return found;
}

/* Tells whether FILE still seems to have the contents of VERSION.  A new name or mode does not
   count.  */
static bool
is_unwritten (mach_port_t file, const struct version *version)
{
  io_statbuf_t status;

  return REPEATED (io_stat (file, &status)) == 0 && status.st_size == version->size
         && same_time (status.st_mtim, version->modified);
}

/* Reads from a file without an image.  */
static int
read_unwritten (void *cookie, uint64_t offset, size_t want, vm_address_t *data, size_t *got)
{
  struct kept_image *used = cookie;
  struct elf_source source = elf_source_file (&used->file);
  int error = source.read (source.cookie, offset, want, data, got);

  if (error || is_unwritten (used->file, &used->version))
    return error;
  vm_deallocate (mach_task_self (), *data, *got);
  return HURD_ETXTBSY;
}

static int
refuse_read (void *error, uint64_t offset, size_t want, vm_address_t *data, size_t *got)
{
  return (long)error;
}

/* Returns a source whose reads fail with ERROR.  */
static struct elf_source
refusal (int error)
{
  return (struct elf_source){ .read = refuse_read, .cookie = (void *)(long)error };
}

/* Tells whether FILE is an open for reading of the file with VERSION.  Only the server of the
   identity can tell: any port can repeat an identity and a status.  Also false while the file
   is mapped for writing.  */
static bool
is_readable_open (mach_port_t file, const struct version *version)
{
  return identity_confirm (version->identity, file, MACH_MSG_TYPE_COPY_SEND) == 0;
}

/* Returns the kept image of VERSION, with one more user, if FILE permits to read it.  */
static struct kept_image *
find_permitted (mach_port_t file, const struct version *version)
{
  struct kept_image *image;

  pthread_mutex_lock (&cache.lock);
  image = find (version);
  pthread_mutex_unlock (&cache.lock);
  /* The caller can read the program from the new task.  */
  if (!image || image->version.open || is_readable_open (file, &image->version))
    return image;
  image_cache_done (image);
  return NULL;
}

/* Keeps the image of MADE if other programs may run it.  Its file must really be the one that it
   claims to be.  A simultaneous start may have kept the same version already.  */
static void
consider (struct kept_image *made)
{
  bool kept = made->version.settled && made->version.size <= IMAGE_KEPT_FILE_MAX_BYTES
              && is_readable_open (made->file, &made->version) && !image_crowds_disk (made->image);

  pthread_mutex_lock (&cache.lock);
  struct kept_image *twin = kept ? find (&made->version) : NULL;
  if (twin)
    end_use (twin);
  else if (kept)
    {
      keep (made);
      watch ();
    }
  trim ();
  pthread_mutex_unlock (&cache.lock);
}

/* Makes the image of MADE's file if it can, and returns the source for loading the program.  */
static struct elf_source
make_source (struct kept_image *made, bool placed)
{
  const struct version *version = &made->version;
  struct version after = {};

  /* A read from a pipe or a terminal would wait, and take the input of other programs.  */
  if (version->special)
    return refusal (HURD_EACCES);
  if (version->size <= 0)
    return refusal (HURD_ENOEXEC);
  if (MACH_PORT_VALID (version->identity))
    made->image = image_make (made->file, version->size, version->settled);
  if (!ask_version (made->file, &after))
    return refusal (HURD_EIO);
  bool same = same_version (&after, version);
  drop_port (after.identity);
  if (!made->image)
    {
      made->version.modified = after.modified; /* even a failed mapping can change it; see below */
      return (struct elf_source){ .read = read_unwritten, .cookie = made };
    }
  bool was_read = image_bytes (made->image) > 0;
  /* A mapped image is whole even if the times have changed.  Mapping itself can change them: it
     brings back the pages that a finished writer has left in its kernel.  */
  if (after.size != version->size || (was_read && !same_time (after.modified, version->modified)))
    return refusal (HURD_ETXTBSY);
  if (version->size <= (placed ? IMAGE_FETCH_PLACED_MAX_BYTES : IMAGE_FETCH_MAX_BYTES))
    image_fetch (made->image);
  if (same)
    consider (made);
  return image_source (made->image);
}

struct elf_source
image_cache_source (mach_port_t *file, const struct claimed_version *claimed,
                    struct kept_image **used)
{
  struct version version;

  pthread_mutex_lock (&cache.lock);
  *used = find_claimed (claimed);
  pthread_mutex_unlock (&cache.lock);
  if (*used)
    return image_source ((*used)->image);
  if (!ask_version (*file, &version))
    return elf_source_file (file);
  *used = find_permitted (*file, &version);
  if (*used)
    {
      drop_port (version.identity); /* the image has a reference of its own */
      return image_source ((*used)->image);
    }
  *used = malloc (sizeof **used);
  if (!*used)
    {
      drop_port (version.identity);
      return refusal (HURD_ENOMEM);
    }
  **used = (struct kept_image){ .version = version, .file = *file, .users = 1 };
  return make_source (*used, claimed->placed);
}

void
image_cache_done (struct kept_image *used)
{
  if (!used)
    return;
  pthread_mutex_lock (&cache.lock);
  end_use (used);
  pthread_mutex_unlock (&cache.lock);
}
