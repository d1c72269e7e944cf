/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The list of all System V objects: the file /dev/sysv/names, which all users map.

   An id is the object's index in the list, plus SYSV_OBJECTS_MAX times a random number.  So the id
   of a removed object is not soon used again.  The object's file is named after the index.  If a
   process is killed while it makes or removes an object, the file may stay without an entry.  The
   next object at this index replaces it.  */
#define _GNU_SOURCE
#include "sysv.h"
#include "files.h"
#include <fcntl.h>
#include <stdio.h>
#include <sys/mman.h>
#include <hurd/fs.h>

#define FOLDER "/dev/sysv"
#define LIST "names"
#define PATH_BYTES 64

enum { MAGIC = 0x73797376 };

struct name
{
  volatile int id; /* 0: the entry is free.  Written last.  */
  key_t key;
  size_t size;
};

struct names
{
  int magic;
  struct common_lock lock;
  struct name names[SYSV_KINDS][SYSV_OBJECTS_MAX];
};

/* Both are null before the first use.  The files of the list stay in reach after chroot.  */
static struct names *names;
static mach_port_t folder;

static void
path_of (enum sysv_kind kind, int id, char path[PATH_BYTES])
{
  static const char *const prefixes[SYSV_KINDS] = { "shm", "sem", "msg" };

  snprintf (path, PATH_BYTES, "%s-%d", prefixes[kind], id % SYSV_OBJECTS_MAX);
}

/* Opens PATH in the folder.  The program never sees this descriptor, so RLIMIT_NOFILE does not
   apply.  */
static long
open_own (const char *path, int flags, unsigned mode)
{
  mach_port_t file;
  long fd;
  int error = PATIENTLY (
      lookup_from (folder, path, hurd_open_flags (flags), mode & ~current_umask (), &file));

  if (error)
    return posix_error (error);
  posix_self ()->ignores_limits = true;
  fd = fd_install_opened (file, true);
  posix_self ()->ignores_limits = false;
  return fd;
}

static void
remove_own (const char *path)
{
  PERSISTENT (dir_unlink (folder, path));
}

/* Makes a file of FILE_BYTES that begins with the SIZE bytes at START.  Only the first FULL_BYTES
   certainly have memory.  */
static long
make_file (const char *path, unsigned mode, const void *start, size_t size, size_t full_bytes,
           size_t file_bytes)
{
  long fd, result;

  remove_own (path);
  fd = open_own (path, O_RDWR | O_CREAT | O_EXCL, mode);
  if (fd < 0)
    return fd;
  posix_self ()->ignores_limits = true;
  result = posix_file_extend (fd, full_bytes);
  if (result == 0 && file_bytes > full_bytes)
    result = sys_ftruncate (fd, file_bytes);
  if (result == 0)
    result = sys_pwrite64 (fd, start, size, 0);
  posix_self ()->ignores_limits = false;
  sys_close (fd);
  if (result < 0)
    remove_own (path);
  return result < 0 ? result : 0;
}

/* ---- the list */

/* Makes an empty list.  It gets its name when it is complete, so nobody opens a part of one.  */
static long
make_names (void)
{
  const int start = MAGIC;
  char path[PATH_BYTES];
  long error;

  snprintf (path, sizeof path, "new-%ld-%d", sys_getpid (), posix_self ()->tid);
  error = make_file (path, 0600, &start, sizeof start, sizeof *names, sizeof *names);
  if (error)
    return error;
  error = posix_error (PERSISTENT (dir_rename (folder, path, folder, LIST, TRUE)));
  if (error)
    remove_own (path);
  return error == -EEXIST ? 0 : error;
}

static long
find_folder (void)
{
  mach_port_t none = MACH_PORT_NULL, found;
  int error;

  if (folder)
    return 0;
  if ((error = path_lookup (AT_FDCWD, FOLDER, 0, 0, &found)) == HURD_ENOENT)
    {
      sys_mkdir (FOLDER, 0700);
      error = path_lookup (AT_FDCWD, FOLDER, 0, 0, &found);
    }
  if (error == 0
      && !__atomic_compare_exchange_n (&folder, &none, found, false, __ATOMIC_ACQ_REL,
                                       __ATOMIC_ACQUIRE))
    drop_port (found);
  return posix_error (error);
}

long
sysv_find_names (void)
{
  struct names *none = NULL;
  long fd, address, error;

  if (names)
    return 0;
  fd = error = PATIENTLY (find_folder ());
  while (!error && (fd = open_own (LIST, O_RDWR, 0)) == -ENOENT)
    error = PATIENTLY (make_names ());
  if (fd < 0)
    return error == -ENOENT ? -ENOSYS : error ? error : fd; /* this root has no /dev */
  address
      = sys_mmap (NULL, sizeof *names, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_OF_LIBRARY, fd, 0);
  sys_close (fd);
  if (address < 0)
    return address;
  if (((struct names *)address)->magic != MAGIC
      || !__atomic_compare_exchange_n (&names, &none, (struct names *)address, false,
                                       __ATOMIC_ACQ_REL, __ATOMIC_RELAXED))
    sys_munmap ((void *)address, sizeof *names);
  return names ? 0 : -ENOSYS;
}

static struct name *
entry_of (enum sysv_kind kind, int id)
{
  return &names->names[kind][id % SYSV_OBJECTS_MAX];
}

bool
sysv_exists (enum sysv_kind kind, int id)
{
  return id > 0 && sysv_find_names () == 0 && entry_of (kind, id)->id == id;
}

long
sysv_id_at (enum sysv_kind kind, int index)
{
  bool good = index >= 0 && index < SYSV_OBJECTS_MAX && sysv_find_names () == 0;

  return good && entry_of (kind, index)->id ? entry_of (kind, index)->id : -EINVAL;
}

long
sysv_last_index (enum sysv_kind kind, int *count)
{
  long last = 0;

  *count = 0;
  for (int i = 0; i < SYSV_OBJECTS_MAX; i++)
    if (sysv_id_at (kind, i) > 0)
      {
        last = i;
        ++*count;
      }
  return last;
}

long
sysv_open_file (enum sysv_kind kind, int id, int flags)
{
  char path[PATH_BYTES];
  long fd;

  path_of (kind, id, path);
  fd = open_own (path, flags, 0);
  /* The file is that of ID if ID still exists now.  */
  if (fd >= 0 && !sysv_exists (kind, id))
    {
      sys_close (fd);
      fd = -ENOENT;
    }
  return fd == -ENOENT ? -EINVAL : fd;
}

/* ---- making and removing objects.  The list is locked.  */

static long
make_object (enum sysv_kind kind, struct name *name, unsigned mode, size_t file_bytes)
{
  int index = name - names->names[kind];
  unsigned sequence;
  struct sysv_file file = { .size = name->size,
                            .creator = sys_getpid (),
                            .changed_s = posix_realtime_ns () / NS_PER_SECOND,
                            .owner = { .__ipc_perm_key = name->key, .mode = mode } };
  char path[PATH_BYTES];
  long error;

  posix_random (&sequence, sizeof sequence);
  file.id = index + SYSV_OBJECTS_MAX * (1 + sequence % (INT_MAX / SYSV_OBJECTS_MAX - 1));
  file.owner.__ipc_perm_seq = file.id / SYSV_OBJECTS_MAX;
  path_of (kind, index, path);
  /* Of a segment only the first page gets its memory now, like that of a file in /dev/shm.  */
  error = make_file (path, mode, &file, sizeof file,
                     kind == SYSV_SEGMENT ? POSIX_PAGE_SIZE : file_bytes, file_bytes);
  if (error)
    return error;
  if (!common_lock_renew (&names->lock))
    return COMMON_LOCK_LOST;
  name->id = file.id;
  return file.id;
}

static long
get (enum sysv_kind kind, key_t key, int flags, size_t size, size_t file_bytes)
{
  struct name *list = names->names[kind], *unused = NULL;

  for (int i = 0; i < SYSV_OBJECTS_MAX; i++)
    if (list[i].id == 0)
      unused = unused ? unused : &list[i];
    else if (key != IPC_PRIVATE && list[i].key == key)
      return flags & IPC_CREAT && flags & IPC_EXCL ? -EEXIST
             : size > list[i].size                 ? -EINVAL
                                                   : list[i].id;
  if (key != IPC_PRIVATE && !(flags & IPC_CREAT))
    return -ENOENT;
  if (size == 0)
    return -EINVAL;
  if (!unused)
    return -ENOSPC;
  if (!common_lock_renew (&names->lock))
    return COMMON_LOCK_LOST;
  unused->key = key;
  unused->size = size;
  return make_object (kind, unused, flags & 0777, file_bytes);
}

long
sysv_get (enum sysv_kind kind, key_t key, int flags, size_t size, size_t file_bytes)
{
  long result = sysv_find_names ();

  if (result)
    return result;
  do
    {
      common_lock (&names->lock);
      result = PATIENTLY (get (kind, key, flags, size, file_bytes));
      common_unlock (&names->lock);
    }
  while (result == COMMON_LOCK_LOST);
  return result;
}

long
sysv_remove (struct sysv_object *object)
{
  char path[PATH_BYTES];
  bool exists;

  common_lock (&names->lock);
  exists = sysv_exists (object->kind, object->id);
  if (exists)
    {
      entry_of (object->kind, object->id)->id = 0;
      path_of (object->kind, object->id, path);
      remove_own (path);
    }
  common_unlock (&names->lock);
  if (!exists)
    return -EINVAL;
  common_lock (&object->file->lock);
  sysv_unlock (object, true);
  return 0;
}
