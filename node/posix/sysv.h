/* SPDX-License-Identifier: GPL-2.0-or-later */
/* System V IPC: shared memory, semaphores and message queues.

     sysv_names.c     the list of all objects: keys and ids
     sysv_objects.c   the objects that this process uses: mapping, locking, waiting
     sysv_memory.c    shmget, shmat, shmdt, shmctl
     sysv_sets.c      semget, semop, semctl
     sysv_queues.c    msgget, msgsnd, msgrcv, msgctl

   An object is a file in /dev/sysv that its users map.  It exists as long as the list has its id.

   A process may be killed at any moment, and nobody has to clean up after it.  Every change takes
   effect by one assignment.  No wait depends on a wake-up: a waiting thread looks again after
   SYSV_LOOK_MS.  It then also finds removed objects and dead processes.

   Every process runs as root, so the permissions of an object are only kept and shown.  Only root
   may enter /dev/sysv: a peer that acts as another user could truncate the files, or hold their
   locks.  */
#ifndef POSIX_SYSV_H
#define POSIX_SYSV_H

#include <sys/ipc.h>
#include "common_lock.h"

/* ---- Limits */
enum {
  SYSV_OBJECTS_MAX = 1024,    /* of each kind */
  SYSV_USED_MAX = 128,        /* objects that a process uses at a time; also attached segments */
  SYSV_SEMAPHORES_MAX = 1000, /* in a set */
  SYSV_VALUE_MAX = 32767,     /* of a semaphore */
  SYSV_OPERATIONS_MAX = 100,  /* of one semop */
  SYSV_UNDOS_MAX = 256,       /* pairs of a process and a semaphore with SEM_UNDO, in a set */
  SYSV_WAITERS_MAX = 64,      /* threads that GETNCNT and GETZCNT count, in a set */
  SYSV_MESSAGE_BYTES = 8192,  /* of one message */
  SYSV_QUEUE_BYTES = 16384,   /* of all messages in a queue */
  SYSV_ROOM_BYTES = 32768,    /* the same, with 16 bytes more for each message */
  SYSV_LOOK_MS = 100,
};
#define SYSV_SEGMENT_BYTES_MAX (1ul << 40)

enum sysv_kind { SYSV_SEGMENT, SYSV_SET, SYSV_QUEUE, SYSV_KINDS };

/* The beginning of each object's file.  Any process can write to it, so numbers from there are
   checked before they lead to memory.  */
struct sysv_file
{
  int id;
  volatile int changes; /* counts the changes that waiting threads watch */
  int creator;          /* a pid */
  size_t size;          /* bytes of a segment, or semaphores of a set */
  long changed_s;       /* when it was made or IPC_SET changed it, in seconds since 1970 */
  struct ipc_perm owner;
  struct common_lock lock;
};

/* An object that this process uses.  The sizes are copies: another process can write to the
   file.  */
struct sysv_object
{
  struct sysv_file *file; /* of a segment, only the first page is mapped here */
  enum sysv_kind kind;
  int id;
  int references;
  size_t size, mapped_bytes;
  bool has_undos; /* the set listed this process for SEM_UNDO after its last semop */
};

/* ---- sysv_names.c */
/* Returns the id of the object with KEY.  Makes one if FLAGS say so: its file has FILE_BYTES.
   SIZE is what the caller of shmget or semget wants; an object that exists may be larger.  */
long sysv_get (enum sysv_kind kind, key_t key, int flags, size_t size, size_t file_bytes);
/* Maps the list of objects, unless this process has it.  Returns 0 or -errno.  */
long sysv_find_names (void);
/* Tells whether ID has not been removed.  */
bool sysv_exists (enum sysv_kind kind, int id);
/* Removes the object from the list and wakes all that wait for it.  Its memory stays until the last
   process no longer maps it.  */
long sysv_remove (struct sysv_object *object);
/* Opens the file of ID.  Returns a descriptor or -errno.  */
long sysv_open_file (enum sysv_kind kind, int id, int flags);
/* Returns the id at INDEX of the list, or -EINVAL.  For the program ipcs.  */
long sysv_id_at (enum sysv_kind kind, int index);
/* Returns the last index of the list that is in use, or 0.  *COUNT is the number of objects.  */
long sysv_last_index (enum sysv_kind kind, int *count);

/* ---- sysv_objects.c */
/* Finds the object ID for a call, which ends with sysv_close.  Returns 0, or -EINVAL if there is
   none.  A removed segment can still be opened while this process has it attached.  */
long sysv_open (enum sysv_kind kind, int id, struct sysv_object **object);
void sysv_close (struct sysv_object *object);
/* Returns 0, or -EIDRM without a lock if the object was removed.  WAIT is that of sysv_wait, or
   null.  */
long sysv_lock (struct sysv_object *object, struct common_wait *wait);
/* CHANGED wakes the threads that wait.  */
void sysv_unlock (struct sysv_object *object, bool changed);
/* Waits until OBJECT's count of changes is no longer SEEN, OBJECT is removed, or a dead process
   has left work in it.  Returns 0, -EINTR, or -EAGAIN if the monotonic clock had reached UNTIL_NS
   before the call.  */
long sysv_wait (struct sysv_object *object, struct common_wait *wait, int seen, long until_ns);
/* Serves IPC_SET.  STATUS is the program's pointer to a struct that begins with an ipc_perm.  */
long sysv_set_owner (struct sysv_object *object, const void *status);
/* Returns whether this program has ever opened an object.  Until then no caller may lock the table
   of attachments, because sysv_after_fork would not unlock it.  */
bool sysv_is_used (void);
/* Between the first two calls, which surround a fork, no other thread uses the tables.  The third
   is for the child's only thread.  */
void sysv_fork_prepare (void);
void sysv_fork_done (void);
void sysv_after_fork (void);
/* This program ends, or exec is about to replace it.  */
void sysv_leave (void);
/* The program goes on, because exec has failed.  */
void sysv_return (void);
/* This process exits, and has no other thread that its semaphores could still protect.  */
void sysv_exit (void);

/* ---- sysv_sets.c, sysv_queues.c */
/* The length of an object's file.  SIZE_MAX: no set has so many semaphores.  */
size_t sysv_set_file_bytes (size_t semaphores);
extern const size_t sysv_queue_file_bytes;
/* For sysv_exit: undoes this process's operations with SEM_UNDO in the set OBJECT.  */
void sysv_set_exit (struct sysv_object *object);
/* Returns whether a process with SEM_UNDO operations seems to have ended.  It needs no lock.  */
bool sysv_set_needs_undo (const struct sysv_object *object);

/* ---- sysv_memory.c */
/* For sysv_after_fork: refers to the objects of the attached segments again.  */
void sysv_memory_after_fork (void);
/* Counts this process among the users of its attached segments if CHANGE is 1, and no longer if it
   is -1.  */
void sysv_memory_count (int change);

#endif
