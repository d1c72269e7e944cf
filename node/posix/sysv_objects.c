/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The System V objects that this process uses.  An object stays mapped after a call, until it is
   removed or another one needs the place in the table.  */
#define _GNU_SOURCE
#include "sysv.h"
#include "files.h"
#include "guard.h"
#include "lock.h"
#include "process.h"
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>

enum { FUTEX_WAIT = 0, FUTEX_WAKE = 1 };

static posix_lock_t table_lock;
static struct sysv_object table[SYSV_USED_MAX];
static bool is_used; /* so that other processes never touch the table's memory */

static void
forget (struct sysv_object *object)
{
  sys_munmap (object->file, object->mapped_bytes);
  object->file = NULL;
}

/* Returns a free place, after it has dropped what nobody uses any more.  NULL: there is none.  */
static struct sysv_object *
free_place (void)
{
  struct sysv_object *found = NULL, *idle = NULL;

  for (int i = 0; i < SYSV_USED_MAX; i++)
    {
      if (table[i].file && table[i].references == 0 && !sysv_exists (table[i].kind, table[i].id))
        forget (&table[i]);
      if (!table[i].file)
        found = &table[i];
      else if (table[i].references == 0)
        idle = &table[i];
    }
  if (!found && idle)
    forget (idle);
  return found ? found : idle;
}

/* Tells whether the file that PLACE maps, of FILE_BYTES, has all that PLACE's size promises.  */
static bool
is_whole (const struct sysv_object *place, size_t file_bytes)
{
  return file_bytes >= (place->kind == SYSV_SET     ? sysv_set_file_bytes (place->size)
                        : place->kind == SYSV_QUEUE ? sysv_queue_file_bytes
                                                    : POSIX_PAGE_SIZE);
}

static long
map_object (enum sysv_kind kind, int id, struct sysv_object **object)
{
  struct sysv_object *place = free_place ();
  struct stat status;
  long fd, address;

  if (!place)
    return -EMFILE;
  fd = sysv_open_file (kind, id, O_RDWR);
  if (fd < 0)
    return fd;
  address = PATIENTLY (sys_fstat (fd, &status));
  if (address == 0 && status.st_size < (off_t)POSIX_PAGE_SIZE)
    address = -EINVAL;
  if (address == 0)
    {
      place->mapped_bytes = kind == SYSV_SEGMENT ? POSIX_PAGE_SIZE : (size_t)status.st_size;
      address = sys_mmap (NULL, place->mapped_bytes, PROT_READ | PROT_WRITE,
                          MAP_SHARED | MAP_OF_LIBRARY, fd, 0);
    }
  sys_close (fd);
  if (address < 0)
    return address;
  place->file = (struct sysv_file *)address;
  place->kind = kind;
  place->id = id;
  place->references = 0;
  place->has_undos = false;
  place->size = place->file->size;
  if (!is_whole (place, status.st_size))
    {
      forget (place);
      return -EINVAL;
    }
  is_used = true;
  *object = place;
  return 0;
}

long
sysv_open (enum sysv_kind kind, int id, struct sysv_object **object)
{
  struct sysv_object *found = NULL;
  long error = sysv_find_names ();

  if (error)
    return error;
  posix_lock (&table_lock);
  for (int i = 0; i < SYSV_USED_MAX && !found; i++)
    if (table[i].file && table[i].kind == kind && table[i].id == id)
      found = &table[i];
  if (!sysv_exists (kind, id) && !(found && kind == SYSV_SEGMENT && found->references > 0))
    error = -EINVAL;
  else if (!found)
    error = map_object (kind, id, &found);
  if (error == 0)
    found->references++;
  posix_unlock (&table_lock);
  *object = found;
  return error;
}

void
sysv_close (struct sysv_object *object)
{
  posix_lock (&table_lock);
  if (--object->references == 0 && !sysv_exists (object->kind, object->id))
    forget (object);
  posix_unlock (&table_lock);
}

long
sysv_lock (struct sysv_object *object, struct common_wait *wait)
{
  /* The former owner may have made a change, and not counted it.  */
  if (common_lock_in_turn (&object->file->lock, wait))
    __atomic_add_fetch (&object->file->changes, 1, __ATOMIC_SEQ_CST);
  if (sysv_exists (object->kind, object->id))
    return 0;
  common_unlock (&object->file->lock);
  return -EIDRM;
}

void
sysv_unlock (struct sysv_object *object, bool changed)
{
  if (changed)
    {
      common_lock_note_change (&object->file->lock);
      __atomic_add_fetch (&object->file->changes, 1, __ATOMIC_SEQ_CST);
    }
  common_unlock (&object->file->lock);
  if (changed)
    sys_futex (&object->file->changes, FUTEX_WAKE, INT_MAX, NULL, NULL, 0);
}

/* Returns whether a thread that has waited for WAITED_NS has a reason to lock OBJECT.  It only
   reads, so all machines keep their copies of the page.  */
static bool
has_news (const struct sysv_object *object, int seen, long waited_ns)
{
  return object->file->changes != seen || !sysv_exists (object->kind, object->id)
         || common_lock_seems_abandoned (&object->file->lock, waited_ns)
         || (object->kind == SYSV_SET && sysv_set_needs_undo (object));
}

long
sysv_wait (struct sysv_object *object, struct common_wait *wait, int seen, long until_ns)
{
  long begin_ns = posix_monotonic_ns (), now_ns = begin_ns;

  if (now_ns >= until_ns)
    return -EAGAIN;
  do
    {
      struct timespec limit = { 0, SYSV_LOOK_MS * NS_PER_MS };

      if (until_ns - now_ns < limit.tv_nsec)
        limit.tv_nsec = until_ns - now_ns;
      if (common_await_change (&object->file->lock, wait, &object->file->changes, seen, FUTEX_WAIT,
                               &limit)
          == -EINTR)
        {
          common_wait_end (&object->file->lock, wait);
          return -EINTR;
        }
    }
  while (!has_news (object, seen, now_ns - begin_ns)
         && (now_ns = posix_monotonic_ns ()) < until_ns);
  return 0;
}

long
sysv_set_owner (struct sysv_object *object, const void *status)
{
  struct ipc_perm given, *owner = &object->file->owner;

  if (posix_guarded_copy (&given, status, sizeof given))
    return -EFAULT;
  owner->uid = given.uid;
  owner->gid = given.gid;
  owner->mode = (owner->mode & ~0777) | (given.mode & 0777);
  object->file->changed_s = posix_realtime_ns () / NS_PER_SECOND;
  return 0;
}

bool
sysv_is_used (void)
{
  return is_used;
}

void
sysv_fork_prepare (void)
{
  posix_lock (&table_lock);
}

void
sysv_fork_done (void)
{
  posix_unlock (&table_lock);
}

/* The parent's other threads do not go on in the child, so only attached segments are in use.  */
void
sysv_after_fork (void)
{
  if (!is_used)
    return;
  for (int i = 0; i < SYSV_USED_MAX; i++)
    {
      table[i].references = 0;
      table[i].has_undos = false;
    }
  sysv_memory_after_fork ();
  sysv_memory_count (1);
}

void
sysv_leave (void)
{
  if (is_used && posix_process.vforked == MACH_PORT_NULL)
    sysv_memory_count (-1);
}

void
sysv_exit (void)
{
  for (int i = 0; is_used && i < SYSV_USED_MAX; i++)
    if (table[i].file && table[i].has_undos)
      sysv_set_exit (&table[i]);
}

void
sysv_return (void)
{
  if (is_used && posix_process.vforked == MACH_PORT_NULL)
    sysv_memory_count (1);
}
