/* SPDX-License-Identifier: GPL-2.0-or-later */
/* System V semaphores.  A set's file has two copies of the set's state.  semop changes the copy
   that is not in use, and one assignment then exchanges the two.  So either all operations happen
   or none, also if the process is killed.

   SEM_UNDO: the state lists what has to be added to a semaphore when a process ends.  A killed
   process cannot do that, so each call looks first whether a listed process has ended.  A process
   that exits does it by itself, because its pid may be in use again before the next call.  */
#define _GNU_SOURCE
#include "sysv.h"
#include "guard.h"
#include "process.h"
#include <string.h>
#include <sys/sem.h>

enum { MUST_WAIT = 1 };

struct semaphore
{
  int value;
  int last_pid;
  unsigned zeroes; /* how often the value has become 0 */
};

struct undo
{
  int pid; /* 0: the entry is free */
  unsigned short number;
  short value;
};

struct state
{
  struct undo undos[SYSV_UNDOS_MAX];
  struct semaphore semaphores[];
};

/* A thread that waits, for GETNCNT and GETZCNT.  */
struct waiter
{
  volatile int pid; /* 0: the entry is free */
  int number;
  bool for_zero;
};

struct set
{
  struct sysv_file common;
  volatile long used_s; /* the last semop, in seconds since 1970 */
  volatile int current; /* the copy of the state that is in use: 0 or 1 */
  struct waiter waiters[SYSV_WAITERS_MAX];
  char states[] __attribute__ ((aligned (8)));
};

static struct set *
set_of (const struct sysv_object *object)
{
  return (struct set *)object->file;
}

static size_t
state_bytes (size_t semaphores)
{
  return sizeof (struct state) + semaphores * sizeof (struct semaphore);
}

size_t
sysv_set_file_bytes (size_t semaphores)
{
  return semaphores > SYSV_SEMAPHORES_MAX ? SIZE_MAX
                                          : sizeof (struct set) + 2 * state_bytes (semaphores);
}

static struct state *
state_at (const struct sysv_object *object, int copy)
{
  return (struct state *)(set_of (object)->states + (copy & 1) * state_bytes (object->size));
}

static struct state *
current_state (const struct sysv_object *object)
{
  return state_at (object, set_of (object)->current);
}

/* Makes *STATE a copy to change.  use_state puts it in force.  Errors: see common_lock_copy.  */
static long
new_state (const struct sysv_object *object, struct state **state)
{
  *state = state_at (object, !set_of (object)->current);
  return common_lock_copy (&object->file->lock, *state, current_state (object),
                           state_bytes (object->size));
}

/* False: the lock is lost, and nothing has changed.  */
static bool
use_state (const struct sysv_object *object)
{
  const struct semaphore *old = current_state (object)->semaphores;
  struct semaphore *new = state_at (object, !set_of (object)->current)->semaphores;

  for (size_t i = 0; i < object->size; i++)
    new[i].zeroes = old[i].zeroes + (old[i].value != 0 && new[i].value == 0);
  if (!common_lock_renew (&object->file->lock))
    return false;
  __atomic_store_n (&set_of (object)->current, !set_of (object)->current, __ATOMIC_RELEASE);
  return true;
}

/* ---- SEM_UNDO */

/* Notes that VALUE has to be added to semaphore NUMBER when PID ends.  */
static long
add_undo (struct state *state, int pid, int number, int value)
{
  struct undo *place = NULL;

  for (int i = 0; i < SYSV_UNDOS_MAX; i++)
    {
      struct undo *undo = &state->undos[i];

      if (undo->pid == pid && undo->number == number)
        {
          value += undo->value;
          place = undo;
          break;
        }
      if (undo->pid == 0 && !place)
        place = undo;
    }
  if (!place)
    return -ENOSPC;
  if (value < -SYSV_VALUE_MAX || value > SYSV_VALUE_MAX)
    return -ERANGE;
  *place = value ? (struct undo){ pid, number, value } : (struct undo){};
  return 0;
}

/* Returns a process of the list that has ended, or 0.  */
static int
find_ended (const struct sysv_object *object, bool is_locked)
{
  const struct state *state = current_state (object);
  int self = sys_getpid (), asked = 0;

  for (int i = 0; i < SYSV_UNDOS_MAX; i++)
    {
      int pid = state->undos[i].pid;

      if (pid == 0 || pid == self || pid == asked)
        continue;
      if (!process_lives (pid))
        return pid;
      asked = pid;
      if (is_locked)
        common_lock_renew (&object->file->lock);
    }
  return 0;
}

bool
sysv_set_needs_undo (const struct sysv_object *object)
{
  return find_ended (object, false) != 0;
}

/* Does what STATE notes for PID.  The set has COUNT semaphores.  */
static void
apply_undos (struct state *state, size_t count, int pid)
{
  for (int i = 0; i < SYSV_UNDOS_MAX; i++)
    {
      struct undo undo = state->undos[i];

      if (undo.pid != pid)
        continue;
      state->undos[i] = (struct undo){};
      if (undo.number >= count)
        continue; /* a program has written to the file */
      struct semaphore *semaphore = &state->semaphores[undo.number];
      int value = semaphore->value + undo.value;

      semaphore->value = value < 0 ? 0 : value > SYSV_VALUE_MAX ? SYSV_VALUE_MAX : value;
      semaphore->last_pid = pid;
    }
}

/* Does what is noted for processes that have ended.  Returns whether there were any.  */
static bool
undo_for_ended (struct sysv_object *object)
{
  bool any = false;
  struct state *state;
  int pid;

  while ((pid = find_ended (object, true)) != 0 && new_state (object, &state) == 0)
    {
      apply_undos (state, object->size, pid);
      any |= use_state (object);
    }
  return any;
}

static bool
has_undos (const struct state *state, int pid)
{
  for (int i = 0; i < SYSV_UNDOS_MAX; i++)
    if (state->undos[i].pid == pid)
      return true;
  return false;
}

void
sysv_set_exit (struct sysv_object *object)
{
  struct state *state;

  /* A page that was lost with another machine must not turn the exit into a fault.  */
  if (!posix_guarded_read_all (object->file, object->mapped_bytes))
    return;
  common_lock (&object->file->lock); /* sysv_lock would also read the list of names */
  if (new_state (object, &state) == 0)
    {
      apply_undos (state, object->size, sys_getpid ());
      use_state (object);
    }
  sysv_unlock (object, true);
}

/* ---- semop */

long
sys_semget (key_t key, int count, int flags)
{
  if (count < 0 || count > SYSV_SEMAPHORES_MAX)
    return -EINVAL;
  return sysv_get (SYSV_SET, key, flags, count, sysv_set_file_bytes (count));
}

static long
operate (struct state *state, const struct sembuf *operation, int pid)
{
  struct semaphore *semaphore = &state->semaphores[operation->sem_num];
  int value = semaphore->value + operation->sem_op;

  if (operation->sem_op == 0 ? value != 0 : value < 0)
    return operation->sem_flg & IPC_NOWAIT ? -EAGAIN : MUST_WAIT;
  if (value > SYSV_VALUE_MAX)
    return -ERANGE;
  semaphore->value = value;
  semaphore->last_pid = pid;
  return operation->sem_flg & SEM_UNDO && operation->sem_op
             ? add_undo (state, pid, operation->sem_num, -operation->sem_op)
             : 0;
}

/* Does all COUNT operations or none.  *FAILED becomes the one that must wait.  */
static long
operate_all (struct sysv_object *object, const struct sembuf *operations, size_t count,
             const struct sembuf **failed)
{
  struct state *state;
  int pid = sys_getpid ();
  long result = new_state (object, &state);

  if (result)
    return result;
  for (size_t i = 0; i < count; i++)
    if ((result = operate (state, &operations[i], pid)) != 0)
      {
        *failed = &operations[i];
        return result;
      }
  if (!use_state (object))
    return COMMON_LOCK_LOST;
  object->has_undos = has_undos (state, pid);
  set_of (object)->used_s = posix_realtime_ns () / NS_PER_SECOND;
  return 0;
}

/* Notes that this thread waits for OPERATION.  If there is no room, it is not counted: NULL.  */
static struct waiter *
note_waiter (struct set *set, const struct sembuf *operation)
{
  for (int dead = 0; dead < 2; dead++)
    for (struct waiter *waiter = set->waiters; waiter < set->waiters + SYSV_WAITERS_MAX; waiter++)
      if (waiter->pid == 0 || (dead && !process_lives (waiter->pid)))
        {
          waiter->number = operation->sem_num;
          waiter->for_zero = operation->sem_op == 0;
          waiter->pid = sys_getpid ();
          return waiter;
        }
  return NULL;
}

static unsigned
zeroes_of (const struct sysv_object *object, const struct sembuf *operation)
{
  return current_state (object)->semaphores[operation->sem_num].zeroes;
}

/* A single wait for zero also ends if the value was 0 meanwhile.  */
static long
operate_until (struct sysv_object *object, const struct sembuf *operations, size_t count,
               long until_ns)
{
  struct common_wait wait = {};
  bool awaits_zero = false;
  unsigned zeroes = 0; /* of the first operation's semaphore, when the wait began */
  int seen = 0;

  for (;;)
    {
      const struct sembuf *failed;
      struct waiter *waiter;
      long result = sysv_lock (object, &wait);

      if (result)
        return result;
      /* The call that made a change has looked for ended processes.  Each waiter that looked again
         could keep the lock for round trips.  */
      if ((!wait.ticket || object->file->changes == seen) && undo_for_ended (object))
        {
          sysv_unlock (object, true);
          continue;
        }
      result = awaits_zero && zeroes_of (object, operations) != zeroes
                   ? 0
                   : operate_all (object, operations, count, &failed);
      if (result != MUST_WAIT)
        {
          sysv_unlock (object, result == 0);
          if (result == COMMON_LOCK_LOST)
            continue;
          return result;
        }
      seen = object->file->changes;
      awaits_zero = count == 1 && operations->sem_op == 0;
      if (!wait.ticket)
        zeroes = zeroes_of (object, operations);
      /* The usual wait has missed nothing until another thread takes the value back to 0.  */
      if (count == 1 && operations->sem_op == -1 && zeroes == zeroes_of (object, operations))
        common_wait_missed_nothing (&wait, seen);
      waiter = note_waiter (set_of (object), failed);
      sysv_unlock (object, false);
      result = sysv_wait (object, &wait, seen, until_ns);
      if (waiter)
        waiter->pid = 0;
      if (result)
        return result;
    }
}

long
sys_semtimedop (int id, struct sembuf *given, size_t count, const struct timespec *limit)
{
  struct sembuf operations[SYSV_OPERATIONS_MAX];
  long until_ns = LONG_MAX, result;
  struct sysv_object *object;

  if (count == 0)
    return -EINVAL;
  if (count > SYSV_OPERATIONS_MAX)
    return -E2BIG;
  if (limit)
    {
      if (!posix_is_time (limit))
        return -EINVAL;
      until_ns = posix_monotonic_ns () + posix_timespec_ns (limit);
    }
  if (posix_guarded_copy (operations, given, count * sizeof *given))
    return -EFAULT;
  result = sysv_open (SYSV_SET, id, &object);
  if (result)
    return result;
  for (size_t i = 0; i < count; i++)
    if (operations[i].sem_num >= object->size)
      result = -EFBIG;
  if (result == 0)
    result = operate_until (object, operations, count, until_ns);
  sysv_close (object);
  return result;
}

long
sys_semop (int id, struct sembuf *operations, size_t count)
{
  return sys_semtimedop (id, operations, count, NULL);
}

/* ---- semctl */

static int
count_waiters (struct set *set, int number, bool for_zero)
{
  int count = 0;

  for (int i = 0; i < SYSV_WAITERS_MAX; i++)
    if (set->waiters[i].pid && set->waiters[i].number == number
        && set->waiters[i].for_zero == for_zero)
      count += process_lives (set->waiters[i].pid);
  return count;
}

/* Sets the COUNT semaphores from FIRST on to VALUES.  No process undoes earlier operations on
   them.  */
static long
set_values (struct sysv_object *object, int first, int count, const unsigned short *values)
{
  struct state *state;
  long error = new_state (object, &state);

  if (error)
    return error;
  for (int i = 0; i < count; i++)
    {
      if (values[i] > SYSV_VALUE_MAX)
        return -ERANGE;
      state->semaphores[first + i] = (struct semaphore){ values[i], sys_getpid () };
    }
  for (int i = 0; i < SYSV_UNDOS_MAX; i++)
    if (state->undos[i].number >= first && state->undos[i].number < first + count)
      state->undos[i] = (struct undo){};
  if (!use_state (object))
    return COMMON_LOCK_LOST;
  object->file->changed_s = posix_realtime_ns () / NS_PER_SECOND;
  return 0;
}

static long
write_status (struct sysv_object *object, void *buffer)
{
  struct semid_ds status = { .sem_perm = object->file->owner,
                             .sem_otime = set_of (object)->used_s,
                             .sem_ctime = object->file->changed_s,
                             .sem_nsems = object->size };

  return posix_guarded_copy (buffer, &status, sizeof status) ? -EFAULT : 0;
}

/* Serves the commands that read or set semaphores.  VALUES are all of them.  The set is locked.  */
static long
control_values (struct sysv_object *object, int number, int command, unsigned long argument,
                unsigned short *values)
{
  const struct semaphore *semaphores = current_state (object)->semaphores;

  if (command != GETALL && command != SETALL && (number < 0 || (size_t)number >= object->size))
    return -EINVAL;
  switch (command)
    {
    case GETVAL:
      return semaphores[number].value;
    case GETPID:
      return semaphores[number].last_pid;
    case GETNCNT:
    case GETZCNT:
      return count_waiters (set_of (object), number, command == GETZCNT);
    case SETVAL:
      values[0] = (int)argument;
      return (int)argument < 0 || (int)argument > SYSV_VALUE_MAX
                 ? -ERANGE
                 : set_values (object, number, 1, values);
    case GETALL:
      for (size_t i = 0; i < object->size; i++)
        values[i] = semaphores[i].value;
      return 0;
    case SETALL:
      return set_values (object, 0, object->size, values);
    default:
      return -EINVAL;
    }
}

static long
control (struct sysv_object *object, int number, int command, unsigned long argument)
{
  unsigned short values[SYSV_SEMAPHORES_MAX];
  size_t bytes = object->size * sizeof *values;
  long result;
  bool changed;

  switch (command)
    {
    case IPC_RMID:
      return sysv_remove (object);
    case IPC_SET:
      return sysv_set_owner (object, (void *)argument);
    case IPC_STAT:
      return write_status (object, (void *)argument);
    case SEM_STAT:
    case SEM_STAT_ANY:
      return write_status (object, (void *)argument) ? -EFAULT : object->id;
    }
  if (command == SETALL && posix_guarded_copy (values, (void *)argument, bytes))
    return -EFAULT;
  result = sysv_lock (object, NULL);
  if (result)
    return result;
  changed = undo_for_ended (object);
  result = control_values (object, number, command, argument, values);
  sysv_unlock (object, changed || command == SETVAL || command == SETALL);
  if (command == GETALL && result == 0 && posix_guarded_copy ((void *)argument, values, bytes))
    return -EFAULT;
  return result;
}

/* Returns the last index in use, for ipcs.  */
static long
write_limits (int command, void *buffer)
{
  int count;
  long last = sysv_last_index (SYSV_SET, &count);
  struct seminfo limits = { .semmni = SYSV_OBJECTS_MAX,
                            .semmns = SYSV_OBJECTS_MAX * SYSV_SEMAPHORES_MAX,
                            .semmsl = SYSV_SEMAPHORES_MAX,
                            .semopm = SYSV_OPERATIONS_MAX,
                            .semume = SYSV_UNDOS_MAX,
                            .semvmx = SYSV_VALUE_MAX,
                            .semaem = SYSV_VALUE_MAX };

  if (command == SEM_INFO)
    limits.semusz = count;
  return posix_guarded_copy (buffer, &limits, sizeof limits) ? -EFAULT : last;
}

long
sys_semctl (int id, int number, int command, unsigned long argument)
{
  struct sysv_object *object;
  long result;

  if (command == IPC_INFO || command == SEM_INFO)
    return write_limits (command, (void *)argument);
  if (command == SEM_STAT || command == SEM_STAT_ANY)
    id = sysv_id_at (SYSV_SET, id);
  result = sysv_open (SYSV_SET, id, &object);
  if (result)
    return result;
  do
    result = control (object, number, command, argument);
  while (result == COMMON_LOCK_LOST);
  sysv_close (object);
  return result;
}
