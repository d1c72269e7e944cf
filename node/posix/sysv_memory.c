/* SPDX-License-Identifier: GPL-2.0-or-later */
/* System V shared memory.  A segment's file has one page that describes it, then its memory.

   A removed segment lives on in the processes that have it attached, and in their children.  Nobody
   can attach it any more.  */
#define _GNU_SOURCE
#include "sysv.h"
#include "files.h"
#include "guard.h"
#include "lock.h"
#include "process.h"
#include "shared.h"
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/shm.h>

/* The part of a user's word that counts its attachments.  The rest is its pid.  */
#define COUNT_MASK 0xffffffffl

struct segment
{
  struct sysv_file common;
  volatile long attached_s, detached_s; /* the last time, in seconds since 1970; 0: never */
  volatile int last_pid;
  volatile long users[]; /* up to the end of the page; 0: free */
};

enum { USERS_MAX = (POSIX_PAGE_SIZE - sizeof (struct segment)) / sizeof (long) };

/* The segments that this process has attached.  */
static struct
{
  posix_lock_t lock;
  struct attachment
  {
    void *address;    /* null: the entry is free */
    mach_port_t file; /* send right; no other mapping has this open file */
    struct sysv_object *object;
  } table[SYSV_USED_MAX];
} attached;

static struct segment *
segment_of (const struct sysv_object *object)
{
  return (struct segment *)object->file;
}

/* Counts the attachments, and forgets those of processes that were killed.  */
static long
count_attachments (struct segment *segment)
{
  long total = 0;

  for (int i = 0; i < USERS_MAX; i++)
    {
      long seen = segment->users[i];

      if (seen == 0)
        continue;
      if (process_lives (seen >> 32))
        total += seen & COUNT_MASK;
      else
        __atomic_compare_exchange_n (&segment->users[i], &seen, 0, false, __ATOMIC_ACQ_REL,
                                     __ATOMIC_RELAXED);
    }
  return total;
}

/* Adds CHANGE to the number of PID's attachments.  It takes PID's word, or a free one, or that of a
   dead process.  If the page is full, the user is not counted.  */
static void
count_user (struct segment *segment, int pid, int change)
{
  for (int pass = 0; pass < (change > 0 ? 3 : 1); pass++)
    {
      if (pass == 2)
        count_attachments (segment);
      for (int i = 0; i < USERS_MAX; i++)
        {
          long seen = segment->users[i], count = (seen & COUNT_MASK) + change;

          if (pass == 0 ? seen >> 32 != pid : seen != 0)
            continue;
          if (__atomic_compare_exchange_n (&segment->users[i], &seen,
                                           count > 0 ? (long)pid << 32 | count : 0, false,
                                           __ATOMIC_ACQ_REL, __ATOMIC_RELAXED))
            return;
          i--; /* another process has changed the word: look again */
        }
    }
}

static void
note_use (struct segment *segment, int change)
{
  count_user (segment, sys_getpid (), change);
  segment->last_pid = sys_getpid ();
  *(change > 0 ? &segment->attached_s : &segment->detached_s)
      = posix_realtime_ns () / NS_PER_SECOND;
}

/* ---- attaching */

long
sys_shmget (key_t key, size_t size, int flags)
{
  if (size > SYSV_SEGMENT_BYTES_MAX)
    return -EINVAL;
  return sysv_get (SYSV_SEGMENT, key, flags, size, POSIX_PAGE_SIZE + POSIX_PAGE_ROUND (size));
}

/* Maps the memory of OBJECT.  Returns the address or -errno.  */
static long
map_segment (const struct sysv_object *object, unsigned long address, int flags)
{
  int prot = PROT_READ | (flags & SHM_RDONLY ? 0 : PROT_WRITE) | (flags & SHM_EXEC ? PROT_EXEC : 0);
  int fixed = flags & SHM_REMAP ? MAP_FIXED : MAP_FIXED_NOREPLACE;
  long fd, result;

  if (flags & SHM_RND)
    address &= -(unsigned long)SHMLBA;
  if (address % SHMLBA || (address == 0 && flags & SHM_REMAP))
    return -EINVAL;
  fd = sysv_open_file (SYSV_SEGMENT, object->id, flags & SHM_RDONLY ? O_RDONLY : O_RDWR);
  if (fd < 0)
    return fd;
  result = sys_mmap ((void *)address, object->size, prot,
                     MAP_SHARED | MAP_OF_LIBRARY | (address ? fixed : 0), fd, POSIX_PAGE_SIZE);
  sys_close (fd);
  return result == -EEXIST ? -EINVAL : result;
}

/* Finds the lowest pages of ATTACHMENT from *START on that are still in their place.  Sets *START
   and *END to their bounds.  False: there are none.  */
static bool
find_pages (const struct attachment *attachment, unsigned long *start, unsigned long *end)
{
  const unsigned long until
      = (unsigned long)attachment->address + POSIX_PAGE_ROUND (attachment->object->size);

  for (; *start < until; *start = *end)
    {
      struct range_source source;

      *end = until;
      if (!shared_source (*start, end, &source))
        continue;
      drop_port (source.port);
      if (source.port == attachment->file)
        return true;
    }
  return false;
}

/* Returns the lowest address that ATTACHMENT still has, or 0.  */
static unsigned long
first_page (const struct attachment *attachment)
{
  unsigned long start = (unsigned long)attachment->address, end;

  return find_pages (attachment, &start, &end) ? start : 0;
}

/* Gives back the references of ATTACHMENT, which has left the table.  */
static void
detach (const struct attachment *attachment)
{
  note_use (segment_of (attachment->object), -1);
  drop_port (attachment->file);
  sysv_close (attachment->object);
}

/* Ends the attachments that the program has unmapped or replaced.  Free entries take no lock: see
   sysv_is_used.  */
static void
detach_unmapped (void)
{
  for (int i = 0; i < SYSV_USED_MAX; i++)
    {
      if (!__atomic_load_n (&attached.table[i].address, __ATOMIC_RELAXED))
        continue;
      posix_lock (&attached.lock);
      struct attachment each = attached.table[i];
      bool is_unmapped = each.address && !first_page (&each);
      if (is_unmapped)
        attached.table[i].address = NULL;
      posix_unlock (&attached.lock);
      if (is_unmapped)
        detach (&each);
    }
}

long
sys_shmat (int id, const void *wanted, int flags)
{
  struct attachment *place = NULL;
  struct sysv_object *object;
  long result;

  detach_unmapped ();
  result = sysv_open (SYSV_SEGMENT, id, &object);
  if (result)
    return result;
  posix_lock (&attached.lock);
  for (int i = 0; i < SYSV_USED_MAX && !place; i++)
    if (!attached.table[i].address)
      place = &attached.table[i];
  result = place ? map_segment (object, (unsigned long)wanted, flags) : -EMFILE;
  if (result > 0)
    {
      struct range_source source = {};
      unsigned long end = result + POSIX_PAGE_SIZE;

      shared_source (result, &end, &source);
      *place = (struct attachment){ (void *)result, source.port, object };
      note_use (segment_of (object), 1);
    }
  posix_unlock (&attached.lock);
  if (result < 0)
    sysv_close (object);
  return result;
}

/* After SHM_REMAP, several attachments can have ADDRESS.  The one with the lowest page ends.  */
long
sys_shmdt (const void *address)
{
  struct attachment found, *place = NULL;

  if (!sysv_is_used ())
    return -EINVAL;
  detach_unmapped ();
  posix_lock (&attached.lock);
  for (struct attachment *each = attached.table; address && each < attached.table + SYSV_USED_MAX;
       each++)
    if (each->address == address && (!place || first_page (each) < first_page (place)))
      place = each;
  if (place)
    {
      found = *place;
      place->address = NULL;
    }
  posix_unlock (&attached.lock);
  if (!place)
    return -EINVAL;
  for (unsigned long start = (unsigned long)address, end; find_pages (&found, &start, &end);
       start = end)
    sys_munmap ((void *)start, end - start);
  detach (&found);
  return 0;
}

void
sysv_memory_after_fork (void)
{
  attached.lock = 0;
  for (int i = 0; i < SYSV_USED_MAX; i++)
    if (attached.table[i].address)
      attached.table[i].object->references++;
}

void
sysv_memory_count (int change)
{
  for (int i = 0; i < SYSV_USED_MAX; i++)
    if (attached.table[i].address)
      count_user (segment_of (attached.table[i].object), sys_getpid (), change);
}

/* ---- shmctl */

static long
write_status (struct sysv_object *object, void *buffer)
{
  struct segment *segment = segment_of (object);
  struct shmid_ds status = { .shm_perm = object->file->owner,
                             .shm_segsz = object->size,
                             .shm_atime = segment->attached_s,
                             .shm_dtime = segment->detached_s,
                             .shm_ctime = object->file->changed_s,
                             .shm_cpid = object->file->creator,
                             .shm_lpid = segment->last_pid,
                             .shm_nattch = count_attachments (segment) };

  if (!sysv_exists (SYSV_SEGMENT, object->id))
    status.shm_perm.mode |= SHM_DEST;
  return posix_guarded_copy (buffer, &status, sizeof status) ? -EFAULT : 0;
}

static long
control (struct sysv_object *object, int command, void *buffer)
{
  switch (command)
    {
    case IPC_RMID:
      return sysv_remove (object);
    case IPC_SET:
      return sysv_set_owner (object, buffer);
    case IPC_STAT:
      return write_status (object, buffer);
    case SHM_STAT:
    case SHM_STAT_ANY:
      return write_status (object, buffer) ? -EFAULT : object->id;
    case SHM_LOCK: /* the node has no swap space, so memory stays where it is */
    case SHM_UNLOCK:
      return 0;
    default:
      return -EINVAL;
    }
}

/* Returns the last index in use, for ipcs.  */
static long
write_limits (int command, void *buffer)
{
  struct shminfo limits = { .shmmax = SYSV_SEGMENT_BYTES_MAX,
                            .shmmin = 1,
                            .shmmni = SYSV_OBJECTS_MAX,
                            .shmseg = SYSV_USED_MAX,
                            .shmall = SYSV_SEGMENT_BYTES_MAX / POSIX_PAGE_SIZE };
  struct shm_info use = {};
  long last = sysv_last_index (SYSV_SEGMENT, &use.used_ids);
  bool is_use = command == SHM_INFO;

  return posix_guarded_copy (buffer, is_use ? (void *)&use : (void *)&limits,
                             is_use ? sizeof use : sizeof limits)
             ? -EFAULT
             : last;
}

long
sys_shmctl (int id, int command, void *buffer)
{
  struct sysv_object *object;
  long result;

  detach_unmapped ();
  if (command == IPC_INFO || command == SHM_INFO)
    return write_limits (command, buffer);
  if (command == SHM_STAT || command == SHM_STAT_ANY)
    id = sysv_id_at (SYSV_SEGMENT, id);
  result = sysv_open (SYSV_SEGMENT, id, &object);
  if (result)
    return result;
  result = control (object, command, buffer);
  sysv_close (object);
  return result;
}
