/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Ends programs when the machine has little memory left.  The kernel would let every task wait for
   a free page, and none would come.  */
#include <pthread.h>
#include <sys/param.h>
#include <time.h>
#include <mach/gnumach.h>
#include <mach/vm_statistics.h>
#include <hurd/process.h>
#include <hurd_abi.h>
#include "init.h"
#include "usage.h"
#include "mach/machine_bytes.h"

enum {
  LOOK_MS = 50,
  ABANDONED_MS = 5000, /* between two searches for abandoned tasks */
  PAUSE_MS = 300,      /* for the kernel to free what a program had */
  /* The kernel cannot free changed pages that no pager takes.  So its cache no longer counts as
     available when tasks have waited for STALL_MS, with less than STALL_PERCENT free.  */
  STALL_MS = 3000,
  STALL_PERCENT = 8,
  STALL_LOOK_MS = 500, /* between two searches for a waiting task */
  GUESS_MS = 3000,     /* after so much longer without a culprit, init guesses one */
  /* Tasks begin to wait when some 9 % of the memory are free.  */
  FEW_PERCENT = 16,
  /* If programs have less than this, files use the memory.  The kernel frees their pages
     itself.  */
  PROGRAMS_PERCENT = 25,
  /* With less than this free or in the kernel's cache, a program with LARGE_PERCENT is ended in any
     case.  A full disk may have the rest, or a task that cannot end.  */
  LAST_PERCENT = 12,
  LARGE_PERCENT = 2,
  /* Without a large program, small ones are ended until they have this much together.  */
  SMALL_PERCENT = 1,
  SHARED_FACTOR = 4, /* sizes include shared pages, so they can be too large by this factor */
  /* Ports, mappings, threads and waiting messages use the kernel's memory, which no task's size
     shows. Counting them takes time.  */
  KERNEL_PERCENT = 5,
  TASK_TABLE_BYTES = 64 << 10, /* any task may have so much in page tables */
  MESSAGES_FEW = 2,            /* so many replies may wait for any stopped program */
  MESSAGE_GUESS_BYTES = 1 << 20,
  PORTS_FEW = 48,              /* any program may have so many */
  PORT_GUESS_BYTES = 64 << 10, /* that a server keeps for a further one: a full pipe */
  EMPTY_MANY = 64,             /* tasks without threads */
  SUDDEN_PERCENT = 3,          /* growth of the kernel's memory, which a program must have caused */
  USUAL_PER_LOOK = 5000,       /* it may grow by this part of the memory between two looks */
  LOOKS_PER_COUNT = 5,
  LOOKED_AT_MAX = 8192, /* tasks */
};

static vm_size_t memory_bytes; /* of the machine, with those that the kernel uses */

static struct
{
  bool few_are_free, last_are_free, may_stall;
  bool has_many_file_pages; /* they and the free pages together exceed FEW_PERCENT */
  vm_size_t missing;        /* bytes by which the available memory is below LAST_PERCENT */
  bool none_is_large;       /* end_large has found no program to end */
  unsigned stalled_ms;      /* tasks have waited at least so long for a page */
  vm_size_t kernel;         /* bytes that the kernel uses itself */
  vm_size_t usual;          /* the same without a sudden growth */
  /* Bytes in page tables when the shortage began, or when init last ended a program for them.  */
  vm_size_t old_tables;
} memory;

static void
look_at_memory (void)
{
  struct vm_statistics now;
  struct vm_cache_statistics files;
  vm_size_t last = memory_bytes / 100 * LAST_PERCENT, available = last;

  if (vm_statistics (mach_task_self (), &now))
    return;
  memory.few_are_free = (vm_size_t)now.free_count * vm_page_size / FEW_PERCENT < memory_bytes / 100;
  /* A stall lasts until LAST_PERCENT are free, because waiting tasks go on only at some 10 %.  */
  memory.may_stall
      = (vm_size_t)now.free_count * vm_page_size
        < memory_bytes / 100 * (memory.stalled_ms < STALL_MS ? STALL_PERCENT : LAST_PERCENT);
  if (memory.few_are_free && !vm_cache_statistics (mach_task_self (), &files))
    available = ((vm_size_t)now.free_count + (memory.stalled_ms < STALL_MS ? files.cache_count : 0))
                * vm_page_size;
  memory.has_many_file_pages = available >= memory_bytes / 100 * FEW_PERCENT;
  memory.last_are_free = available < last;
  memory.missing = memory.last_are_free ? last - available : 0;
  memory.kernel
      = memory_bytes
        - ((vm_size_t)now.free_count + now.active_count + now.inactive_count) * vm_page_size;
  if (!memory.few_are_free || memory.kernel < memory.usual + memory_bytes / USUAL_PER_LOOK)
    memory.usual = memory.kernel;
  else
    memory.usual += memory_bytes / USUAL_PER_LOOK;
  if (!memory.few_are_free || memory.has_many_file_pages || page_table_bytes () < memory.old_tables)
    memory.old_tables = page_table_bytes ();
}

/* An important task gets time to give its memory back by itself.  */
static bool
may_end (mach_port_t task)
{
  return !is_protected (task) && (memory.last_are_free || !is_important (task));
}

/* Returns how many messages wait for TASK.  A few count only if nothing else explains the
   shortage.  */
static vm_size_t
messages_of (mach_port_t task)
{
  vm_size_t ports, messages = usage_messages (task, &ports);

  return messages > MESSAGES_FEW || memory.none_is_large ? messages : 0;
}

/* Returns usage_kernel_bytes, but half of the memory for a countless use.  0 if TASK keeps its map
   locked.  */
static vm_size_t
kernel_bytes (mach_port_t task)
{
  vm_size_t bytes = errand_run (usage_kernel_bytes, task);

  return bytes == USAGE_COUNTLESS ? memory_bytes / 2 : bytes;
}

/* Returns usage_kept_bytes, or 0 if TASK keeps its map locked.  */
static vm_size_t
kept_bytes (mach_port_t task)
{
  return errand_run (usage_kept_bytes, task);
}

/* Returns about how much memory TASK uses.  A resident size is quickly known, but includes mapped
   files.  So if files have many pages, only the anonymous pages of a large task count.  */
static vm_size_t
program_bytes (mach_port_t task)
{
  return memory.has_many_file_pages
                 && usage_possible_bytes (task) > memory_bytes / 100 * LARGE_PERCENT
             ? kept_bytes (task)
             : usage_resident_bytes (task);
}

/* Returns kept_bytes, and a guess for the messages that wait for TASK.  unowned_bytes can miss
   them, because it counts a shared page many times.

   The servers' limits together exceed the memory, and init cannot end a server.  So when the last
   memory goes, this also guesses what the servers keep in the pipes and sockets of TASK.  */
static vm_size_t
suspected_bytes (mach_port_t task)
{
  vm_size_t ports, messages = usage_messages (task, &ports);
  vm_size_t bytes = kept_bytes (task);

  if (messages > MESSAGES_FEW)
    bytes += messages * MESSAGE_GUESS_BYTES;
  if (memory.last_are_free && ports > PORTS_FEW && ports != USAGE_COUNTLESS && !is_important (task))
    bytes += (ports - PORTS_FEW) * PORT_GUESS_BYTES;
  return bytes;
}

/* Stores in BYTES how much memory each of COUNT tasks uses, as BYTES_OF tells.  Returns the
   sum.  */
static vm_size_t
measure (const mach_port_t *tasks, unsigned count, vm_size_t (*bytes_of) (mach_port_t task),
         vm_size_t *bytes)
{
  vm_size_t sum = 0;

  for (unsigned i = 0; i < count; i++)
    sum += bytes[i] = may_end (tasks[i]) ? bytes_of (tasks[i]) : 0;
  return sum;
}

/* Returns how much memory TASK holds.  The quick estimate also counts pages that TASK has freed or
   sent away.  So init counts exactly once it has found no large program.  */
static vm_size_t
explained_bytes (mach_port_t task)
{
  return memory.none_is_large ? kept_bytes (task) : usage_possible_bytes (task);
}

/* The same, but always exact for the node's servers.  They are few, and live so long that their
   estimates grow to their whole address spaces.  */
static vm_size_t
closely_explained_bytes (mach_port_t task)
{
  return is_protected (task) && !errand_waits_for (task) ? kept_bytes (task)
                                                         : explained_bytes (task);
}

/* Returns how much memory belongs neither to a file nor to a task, whose memory BYTES_OF tells.
   Usually it is in messages that wait.  The first task is the kernel's, and its wired pages are
   left out.  */
static vm_size_t
unowned_bytes (const mach_port_t *tasks, unsigned count, vm_size_t (*bytes_of) (mach_port_t task))
{
  struct vm_statistics now;
  struct vm_cache_statistics files;
  vm_size_t used, known;

  if (vm_statistics (mach_task_self (), &now) || vm_cache_statistics (mach_task_self (), &files))
    return 0;
  used = ((vm_size_t)now.active_count + now.inactive_count) * vm_page_size;
  known = (vm_size_t)files.cache_count * vm_page_size;
  for (unsigned i = 1; i < count; i++)
    known += bytes_of (tasks[i]);
  return used > known ? used - known : 0;
}

/* Stores in BYTES how much memory is in the messages that wait for each of COUNT tasks, as if all
   messages were equally long.  Returns the sum.  */
static vm_size_t
measure_messages (const mach_port_t *tasks, unsigned count, vm_size_t *bytes)
{
  vm_size_t sum = unowned_bytes (tasks, count, explained_bytes),
            messages = measure (tasks, count, messages_of, bytes);

  for (unsigned i = 0; i < count && messages > 0; i++)
    bytes[i] = sum / messages * bytes[i];
  return messages > 0 ? sum : 0;
}

static void
pause_ms (unsigned ms)
{
  struct timespec pause = { ms / 1000, ms % 1000 * 1000000l };
  nanosleep (&pause, NULL);
}

/* Ends the program whose COUNTER grows most during one look.  */
static bool
end_fastest (const mach_port_t *tasks, unsigned count, int64_t (*counter) (mach_port_t task))
{
  static int64_t before[LOOKED_AT_MAX];
  int64_t most = 0;
  unsigned fastest = 0;

  for (unsigned i = 0; i < count; i++)
    before[i] = counter (tasks[i]);
  pause_ms (LOOK_MS);
  for (unsigned i = 0; i < count; i++)
    {
      int64_t growth = is_protected (tasks[i]) ? 0 : counter (tasks[i]) - before[i];
      if (growth > most)
        {
          most = growth;
          fastest = i;
        }
    }
  if (most == 0 || !may_end (tasks[fastest]))
    return false;
  end_task (tasks[fastest]);
  return true;
}

/* Ends the program that makes the kernel work most.  Asks for no map and no port of a task: one
   that waits for memory can have them locked.  */
static bool
end_busiest (const mach_port_t *tasks, unsigned count, unsigned most)
{
  if (!end_fastest (tasks, count, usage_kernel_us))
    return false;
  report ("little memory is left; ended the program that filled the kernel's");
  memory.usual = memory.kernel;
  return true;
}

/* Returns the faults of TASK beyond those that are too few to explain many page tables.  */
static int64_t
many_faults (mach_port_t task)
{
  int64_t few = memory_bytes / 100 * LARGE_PERCENT / vm_page_size;

  return is_important (task) ? 0 : MAX (usage_faults (task) - few, 0);
}

/* Page tables outlast their mappings, and the kernel does not tell whose they are.  Only a fault
   makes one.  So this ends the program that faults most, if the tables take much memory and still
   grow.  */
static bool
end_table_maker (const mach_port_t *tasks, unsigned count)
{
  vm_size_t tables = page_table_bytes (), percent = memory_bytes / 100;

  if (tables <= count * TASK_TABLE_BYTES + percent * KERNEL_PERCENT
      || tables <= memory.old_tables + percent * SMALL_PERCENT
      || !end_fastest (tasks, count, many_faults))
    return false;
  report ("little memory is left, and page tables grow; ended the program with most faults");
  memory.old_tables = tables;
  return true;
}

/* Ends the tasks without threads if there are many.  Their memory is the kernel's, and the program
   that made them may have ended.  */
static bool
end_empty (const mach_port_t *tasks, unsigned count, unsigned most)
{
  static bool is_empty[LOOKED_AT_MAX];
  unsigned empty = 0;

  for (unsigned i = 0; i < count; i++)
    empty += is_empty[i] = !is_protected (tasks[i]) && usage_threads (tasks[i]) == 0;
  if (empty < EMPTY_MANY)
    return false;
  for (unsigned i = 0; i < count; i++)
    if (is_empty[i])
      end_task (tasks[i]);
  report ("little memory is left; ended %u tasks without threads", empty);
  return true;
}

/* Returns the index of the youngest task that has at least half the average of BYTES.  Important
   tasks are left out, and one of the others must have memory.  The kernel lists TASKS by age.  */
static unsigned
youngest_of_crowd (const mach_port_t *tasks, unsigned count, const vm_size_t *bytes)
{
  vm_size_t sum = 0;
  unsigned members = 0, youngest = 0;

  for (unsigned i = 0; i < count; i++)
    if (bytes[i] > 0 && !is_important (tasks[i]))
      {
        sum += bytes[i];
        members++;
      }
  for (unsigned i = 0; i < count; i++)
    if (2 * bytes[i] * members >= sum && !is_important (tasks[i]))
      youngest = i;
  return youngest;
}

/* Returns the index of the task that is to end: the one with most BYTES.  An important task is
   passed over while the others have more together, because it often holds memory for them.  */
static unsigned
choose (const mach_port_t *tasks, unsigned count, const vm_size_t *bytes)
{
  vm_size_t ordinary = 0, most = 0;
  unsigned chosen = 0;

  for (unsigned i = 0; i < count; i++)
    ordinary += is_important (tasks[i]) ? 0 : bytes[i];
  for (unsigned i = 0; i < count; i++)
    if (bytes[i] > most && (bytes[i] >= ordinary || !is_important (tasks[i])))
      {
        most = bytes[i];
        chosen = i;
      }
  return chosen;
}

/* Ends the task with the index CHOSEN, or another in its place.  Returns the index of that task.

   If the chosen program is small, a crowd of small ones has the memory.  A shell is as large as
   they are, and its end helps nobody.  So the crowd loses its youngest member.  The others pause
   before they fork again (node/posix/crowd.c).  */
static unsigned
end_chosen (const mach_port_t *tasks, unsigned count, const vm_size_t *bytes, unsigned chosen)
{
  bool is_crowd
      = bytes[chosen] < memory_bytes / 100 * LARGE_PERCENT && !is_important (tasks[chosen]);

  if (is_crowd)
    chosen = youngest_of_crowd (tasks, count, bytes);
  end_task (tasks[chosen]);
  if (is_crowd)
    clock_note_cull ();
  return chosen;
}

/* Ends the largest of COUNT tasks, whose sizes are in BYTES, until SURPLUS bytes are gone or
   enough memory is free.  Returns whether it ended any.  It ends more than MOST only while memory
   is missing, because the machine may stand still until the next count.  */
static bool
end_measured (const mach_port_t *tasks, unsigned count, vm_size_t *bytes, vm_size_t surplus,
              unsigned most)
{
  vm_size_t ended = 0, enough = memory.missing * SHARED_FACTOR;
  unsigned n;

  for (n = 0; ended < surplus && (n < most || (memory.last_are_free && ended < enough)); n++)
    {
      unsigned chosen = choose (tasks, count, bytes);

      if (count == 0 || bytes[chosen] == 0 || !memory.few_are_free)
        break;
      chosen = end_chosen (tasks, count, bytes, chosen);
      ended += bytes[chosen];
      bytes[chosen] = 0;
      look_at_memory ();
    }
  /* BYTES can be guesses, and count shared pages many times.  So the report names no size.  */
  if (n > 0)
    report ("little memory is left; ended %u program%s", n, n > 1 ? "s" : "");
  return n > 0;
}

/* Returns 0 for a task that cannot explain a shortage, such as a new shell.  */
static vm_size_t
much_touched_bytes (mach_port_t task)
{
  vm_size_t bytes = usage_touched_bytes (task);

  return is_important (task) || bytes < memory_bytes / 100 * SMALL_PERCENT ? 0 : bytes;
}

/* Ends the program that has touched most memory in its life.  Memory can lie where no measure finds
   it, such as in a port that is on its way to another task.  */
static bool
end_likeliest (const mach_port_t *tasks, unsigned count, unsigned most)
{
  static vm_size_t bytes[LOOKED_AT_MAX];

  if (measure (tasks, count, much_touched_bytes, bytes) == 0)
    return false;
  end_task (tasks[choose (tasks, count, bytes)]);
  report ("very little memory is left; ended the program that has touched most of it");
  return true;
}

/* Ends the largest programs, as long as programs use much of the memory, or of the kernel's.  MOST
   is for end_measured.  Returns whether it ended any.  */
static bool
end_largest (const mach_port_t *tasks, unsigned count, unsigned most)
{
  static vm_size_t bytes[LOOKED_AT_MAX];
  static unsigned looks;
  vm_size_t much = memory_bytes / 100 * PROGRAMS_PERCENT;

  if (end_table_maker (tasks, count))
    return true;
  vm_size_t sum = measure (tasks, count, program_bytes, bytes);
  if (sum <= much)
    {
      much = memory_bytes / 100 * KERNEL_PERCENT;
      sum = unowned_bytes (tasks, count, explained_bytes);
      if (sum > much && (sum = measure_messages (tasks, count, bytes)) == 0 && memory.last_are_free
          && memory.none_is_large && end_likeliest (tasks, count, most))
        return true;
      if (sum <= much && looks++ % LOOKS_PER_COUNT == 0)
        {
          if (end_empty (tasks, count, most))
            return true;
          sum = measure (tasks, count, kernel_bytes, bytes);
        }
      /* Resident sizes are 0 after the kernel has freed the page tables.  And many small programs
         can take the rest that a full disk leaves.  */
      if (sum <= much && memory.none_is_large)
        {
          much = memory_bytes / 100 * (memory.last_are_free ? SMALL_PERCENT : PROGRAMS_PERCENT);
          sum = measure (tasks, count, suspected_bytes, bytes);
          /* Exact counts are expensive, so they end with the danger.  */
          memory.none_is_large = sum > much || memory.last_are_free;
        }
    }
  return sum > much && end_measured (tasks, count, bytes, sum - much, most);
}

/* Ends one program if BYTES_OF returns more than LARGE for any.  */
static bool
end_above (const mach_port_t *tasks, unsigned count, vm_size_t (*bytes_of) (mach_port_t task),
           vm_size_t large)
{
  static vm_size_t bytes[LOOKED_AT_MAX];
  bool any = false;
  unsigned chosen;

  measure (tasks, count, bytes_of, bytes);
  for (unsigned i = 0; i < count; i++)
    any |= bytes[i] > large;
  if (!any)
    return false;
  chosen = end_chosen (tasks, count, bytes, choose (tasks, count, bytes));
  report ("very little memory is left; ended a program that took %lu MiB",
          (unsigned long)(bytes[chosen] >> 20));
  return true;
}

/* Ends one large program.  Resident sizes are quickly known, so they usually come first.  The exact
   count comes first if the memory without a known owner exceeds their sum.  That count takes
   seconds for hundreds of tasks.  So once it has found nothing, only end_largest repeats it.  */
static bool
end_large (const mach_port_t *tasks, unsigned count, unsigned most)
{
  static vm_size_t bytes[LOOKED_AT_MAX];
  vm_size_t large = memory_bytes / 100 * LARGE_PERCENT;

  if (memory.none_is_large)
    return end_above (tasks, count, usage_resident_bytes, large);
  bool is_hidden = unowned_bytes (tasks, count, closely_explained_bytes)
                   > measure (tasks, count, usage_resident_bytes, bytes);
  return end_above (tasks, count, is_hidden ? kept_bytes : usage_resident_bytes, large)
         || end_above (tasks, count, is_hidden ? usage_resident_bytes : kept_bytes, large);
}

/* Calls END with all tasks, and with MOST.  */
static bool
look_at_tasks (bool (*end) (const mach_port_t *tasks, unsigned count, unsigned most), unsigned most)
{
  mach_port_t *tasks;
  mach_msg_type_number_t count = all_tasks (&tasks);
  bool any = end (tasks, count < LOOKED_AT_MAX ? count : LOOKED_AT_MAX, most);

  release_ports (tasks, count);
  if (any) /* its memory may be enough */
    memory.stalled_ms = MIN (memory.stalled_ms, STALL_MS);
  return any;
}

/* The first task is the kernel's.  */
static bool
some_task_waits (void)
{
  mach_port_t *tasks;
  mach_msg_type_number_t count = all_tasks (&tasks), i = 1;

  while (i < count && !usage_may_wait_for_page (tasks[i]))
    i++;
  release_ports (tasks, count);
  return i < count;
}

/* Called once for each look.  */
static void
time_stall (void)
{
  memory.stalled_ms = memory.may_stall ? memory.stalled_ms + LOOK_MS : 0;
  if (memory.may_stall && memory.stalled_ms % STALL_LOOK_MS == 0 && !some_task_waits ())
    memory.stalled_ms = 0;
}

/* Programs that start others without end make more than one in each pause.  So twice as many are
   ended each time, until there is memory again.  */
static void *
watch (void *unused)
{
  unsigned count = 1, looks = 0, calm_looks = 0;
  struct turns turns;

  turns_prepare (&turns);
  caller_goes_first ();
  for (;;)
    {
      pause_ms (LOOK_MS);
      look_at_memory ();
      time_stall ();
      if (!memory.few_are_free)
        {
          count = 1;
          looks = 0;
          memory.none_is_large = false;
          if (++calm_looks % (ABANDONED_MS / LOOK_MS) == 0)
            end_abandoned_tasks ();
          turns_step (&turns);
        }
      else if (memory.stalled_ms >= STALL_MS + GUESS_MS)
        {
          look_at_tasks (end_likeliest, 1);
          memory.stalled_ms = STALL_MS;
        }
      else if (memory.kernel - memory.usual > memory_bytes / 100 * SUDDEN_PERCENT
               && look_at_tasks (end_busiest, 1))
        look_at_tasks (end_empty, 0);
      else if (looks++ % (PAUSE_MS / LOOK_MS) == 0)
        count = !look_at_tasks (end_largest, count) ? 1 : count < LOOKED_AT_MAX ? 2 * count : count;
      else if (memory.last_are_free)
        memory.none_is_large = !look_at_tasks (end_large, 1);
    }
  return NULL;
}

void
shortage_prepare (void)
{
  pthread_t thread;

  memory_bytes = machine_bytes ();
  protect_present_tasks ();
  errands_prepare ();
  kernel_caches_prepare (memory_bytes);
  if (pthread_create (&thread, NULL, watch, NULL))
    report ("cannot watch the free memory");
}
