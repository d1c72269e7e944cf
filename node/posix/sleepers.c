/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The threads of one process that wait for one word sleep at one counter.  The page that all
   processes of the node write lists these counters, so other processes can wake the threads too.

   The kernel's gsync_wake takes any task, and the address at which its threads sleep.  It does not
   touch the memory there, so a wrong entry in the list is harmless.  */
#include "sleepers.h"
#include "inline_type.h"
#include "lock.h"
#include "process.h"
#include "prototypes.h"
#include "posix.h"
#include <stdbool.h>
#include <stdint.h>
#include <string.h>
#include <hurd/process.h>

enum { GSYNC_WAKE_ID = 4205, BROADCAST = 8 /* its flag */, WAKE_LIMIT_MS = 20 };

union address
{
  unsigned long whole;
  struct
  {
    unsigned counter;
    int pid;
  };
};

/* An entry of the node's list.  */
struct listing
{
  unsigned long address; /* 0: the entry is free */
  unsigned key;
  unsigned short threads; /* that no other process has woken yet */
  unsigned short period;  /* in which the process last wrote the entry */
};

/* A process rewrites its entry whenever it looks at its word.  It counts as looking for
   LOOKING_PERIODS after that, which is longer than the interval that a full list causes.  */
enum { PERIOD_MS = 250, LOOKING_PERIODS = 4 };

enum { LISTINGS_MAX = SLEEPERS_BYTES / sizeof (struct listing), WORDS_MAX = 1024, TASKS_MAX = 8 };

/* The words for which threads of this process sleep.  */
static posix_lock_t words_lock;
static unsigned words_end;
static struct word
{
  volatile int counter;
  unsigned key;
  int threads;    /* 0: the entry is free */
  unsigned place; /* in the node's list, unless another process has taken it */
} words[WORDS_MAX];

/* Threads sleep here when `words' is full.  Nobody wakes them.  */
static volatile int spare_counter;

/* The tasks that this process has woken.  */
static posix_lock_t tasks_lock;
static struct
{
  int pid; /* 0: the entry is free */
  mach_port_t task;
} tasks[TASKS_MAX];

void
sleepers_after_fork (void)
{
  tasks_lock = words_lock = 0;
  words_end = 0;
  /* Another thread may have dropped one of these rights before fork copied them.  So the child
     neither uses nor drops them, and they stay until its exec.  */
  memset (tasks, 0, sizeof tasks);
}

static volatile struct listing *
node_list (void)
{
  return posix_shared_page (SLEEPERS_BYTES);
}

static unsigned short
current_period (void)
{
  return posix_tick_ns () / NS_PER_MS / PERIOD_MS;
}

/* Returns a free place in LIST.  Killed processes leave their entries behind, so a full list gives
   up any one.  A living process lists itself again when it next looks at its word.  */
static unsigned
free_place (const volatile struct listing *list)
{
  for (unsigned i = 0; i < LISTINGS_MAX; i++)
    if (list[i].address == 0)
      return i;
  return posix_monotonic_ns () / 1000 % LISTINGS_MAX;
}

/* Writes into LIST how many threads sleep for WORD.  LIST may be null.  */
static void
publish (volatile struct listing *list, struct word *word)
{
  const union address self = { .counter = (unsigned long)&word->counter, .pid = sys_getpid () };

  if (!list || self.pid == 0 || self.counter != (unsigned long)&word->counter)
    return;
  if (list[word->place].address != self.whole)
    {
      if (word->threads == 0)
        return;
      word->place = free_place (list);
    }
  list[word->place].address = word->threads ? self.whole : 0;
  if (word->threads)
    {
      list[word->place].key = word->key;
      list[word->place].threads = word->threads;
      list[word->place].period = current_period ();
    }
}

static struct word *
find_word (unsigned key)
{
  for (unsigned i = 0; i < words_end; i++)
    if (words[i].key == key && words[i].threads)
      return &words[i];
  return NULL;
}

/* Returns null if the table is full.  */
static struct word *
add_word (unsigned key)
{
  unsigned i = 0;

  while (i < words_end && words[i].threads)
    i++;
  if (i == WORDS_MAX)
    return NULL;
  words_end += i == words_end;
  words[i] = (struct word){ .key = key };
  return &words[i];
}

volatile int *
sleepers_begin (unsigned key)
{
  volatile struct listing *list = node_list ();
  struct word *word;

  posix_lock (&words_lock);
  if ((word = find_word (key)) || (word = add_word (key)))
    {
      word->threads++;
      publish (list, word);
    }
  posix_unlock (&words_lock);
  return word ? &word->counter : &spare_counter;
}

/* Notes that LEAVING threads sleep at COUNTER no more, and lists the others.  */
static void
update (volatile int *counter, int leaving)
{
  volatile struct listing *list = node_list ();
  struct word *word = (struct word *)counter;

  if (counter == &spare_counter)
    return;
  posix_lock (&words_lock);
  word->threads -= leaving;
  publish (list, word);
  while (words_end > 0 && words[words_end - 1].threads == 0)
    words_end--;
  posix_unlock (&words_lock);
}

void
sleepers_renew (volatile int *counter)
{
  update (counter, 0);
}

void
sleepers_end (volatile int *counter)
{
  update (counter, 1);
}

unsigned
sleepers_processes (unsigned key)
{
  const volatile struct listing *list = node_list ();
  const unsigned short now = list ? current_period () : 0;
  unsigned count = 0;

  for (unsigned i = 0; list && i < LISTINGS_MAX; i++)
    count += list[i].key == key && list[i].address != 0
             && (unsigned short)(now - list[i].period) < LOOKING_PERIODS;
  return count;
}

/* Returns the task of PID, borrowed; or null.  */
static mach_port_t
task_of (int pid)
{
  int i = pid % TASKS_MAX;
  mach_port_t old = tasks[i].task, new;

  if (tasks[i].pid == pid)
    return old;
  tasks[i].pid = 0;
  tasks[i].task = MACH_PORT_NULL;
  if (MACH_PORT_VALID (old))
    mach_port_deallocate (mach_task_self (), old);
  if (!posix_process.proc || proc_pid2task (posix_process.proc, pid, &new))
    return MACH_PORT_NULL;
  tasks[i].task = new;
  tasks[i].pid = pid;
  return new;
}

/* Sends gsync_wake with a time limit, because any port can pose as a task.  */
static bool
send_wake (mach_port_t task, vm_offset_t counter, int flags)
{
  const mach_msg_type_t integer = inline_type (MACH_MSG_TYPE_INTEGER_32, 32, 1);
  struct
  {
    mach_msg_header_t head;
    struct
    {
      mach_msg_type_t type;
      uint64_t value;
    } address, unused, flags;
  } request = { { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, 0),
                  .msgh_remote_port = task,
                  .msgh_id = GSYNC_WAKE_ID },
                { inline_type (MACH_MSG_TYPE_INTEGER_64, 64, 1), counter },
                { integer, 0 },
                { integer, flags } };
  mach_msg_return_t result
      = mach_msg (&request.head, MACH_SEND_MSG | MACH_SEND_TIMEOUT, sizeof request, 0,
                  MACH_PORT_NULL, WAKE_LIMIT_MS, MACH_PORT_NULL);

  if (result == MACH_SEND_TIMED_OUT)
    mach_msg_destroy (&request.head);
  return result == MACH_MSG_SUCCESS;
}

/* Wakes up to COUNT of the THREADS that sleep at COUNTER in TASK, and returns how many.  0: the
   task is dead or silent.  */
static int
wake_at (mach_port_t task, vm_offset_t counter, int threads, int count)
{
  if (count >= threads)
    return send_wake (task, counter, BROADCAST) ? threads : 0;
  for (int i = 0; i < count; i++)
    if (!send_wake (task, counter, 0))
      return 0;
  return count;
}

static int
wake_here (unsigned key, int count)
{
  struct word *word;
  int threads = 0;

  posix_lock (&words_lock);
  if ((word = find_word (key)))
    {
      word->counter++;
      threads = word->threads;
    }
  posix_unlock (&words_lock);
  return word ? wake_at (mach_task_self (), (vm_offset_t)&word->counter, threads, count) : 0;
}

static int
wake_listed (volatile struct listing *listing, int count)
{
  union address address = { listing->address };
  int threads = listing->threads, woken = 0;
  mach_port_t task;

  if (address.pid <= 0 || address.pid == sys_getpid () || threads <= 0)
    return 0;
  listing->threads = count < threads ? threads - count : 0;
  posix_lock (&tasks_lock);
  task = task_of (address.pid);
  if (MACH_PORT_VALID (task) && !(woken = wake_at (task, address.counter, threads, count)))
    tasks[address.pid % TASKS_MAX].pid = 0; /* exec has given the process another task */
  posix_unlock (&tasks_lock);
  if (!woken)
    __atomic_compare_exchange_n (&listing->address, &address.whole, 0, false, __ATOMIC_SEQ_CST,
                                 __ATOMIC_RELAXED);
  return woken;
}

long
sleepers_wake (unsigned key, int count)
{
  volatile struct listing *list = node_list ();
  int woken = 0;

  for (unsigned i = 0; list && i < LISTINGS_MAX && woken < count; i++)
    if (list[i].key == key)
      woken += wake_listed (&list[i], count - woken);
  return (long)woken + wake_here (key, count);
}
