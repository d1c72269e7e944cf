/* SPDX-License-Identifier: GPL-2.0-or-later */
#define _GNU_SOURCE
#include "processes.h"

#include "mach/aborter.h"
#include "mach/refer_port.h"
#include "mach/timed_wait.h"

#include <hurd.h>
#include <hurd/process_identity.h>
#include <request_limit.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { ARGUMENTS_MAX = 64, NO_MEMORY = KERN_RESOURCE_SHORTAGE };

/* --- one process.  It can end at any moment. Facts that cannot be had stay 0.  ------------ */

static void
look_at_task (task_t task, struct process_facts *facts)
{
  struct task_basic_info basic;
  struct task_thread_times_info live;
  mach_msg_type_number_t count = TASK_BASIC_INFO_COUNT, thread_count = 0;
  thread_array_t threads;

  if (task_info (task, TASK_BASIC_INFO, (task_info_t)&basic, &count) == 0)
    {
      facts->resident_kb = basic.resident_size / 1024;
      facts->centiseconds
          = (basic.user_time.seconds + basic.system_time.seconds) * 100
            + (basic.user_time.microseconds + basic.system_time.microseconds) / 10000;
    }
  count = TASK_THREAD_TIMES_INFO_COUNT;
  if (task_info (task, TASK_THREAD_TIMES_INFO, (task_info_t)&live, &count) == 0)
    facts->centiseconds += (live.user_time.seconds + live.system_time.seconds) * 100
                           + (live.user_time.microseconds + live.system_time.microseconds) / 10000;
  if (task_threads (task, &threads, &thread_count))
    return;
  facts->threads = thread_count;
  for (unsigned i = 0; i < thread_count; i++)
    mach_port_deallocate (mach_task_self (), threads[i]);
  vm_deallocate (mach_task_self (), (vm_address_t)threads, thread_count * sizeof *threads);
}

/* Copies from the memory of TASK, up to the end of the page that ADDRESS is in.  Returns the number
   of bytes.  */
static size_t
peek (task_t task, vm_address_t address, void *buffer, size_t size)
{
  vm_address_t data;
  mach_msg_type_number_t count;
  size_t skip = address - trunc_page (address), part = vm_page_size - skip;

  if (vm_read (task, trunc_page (address), vm_page_size, &data, &count))
    return 0;
  if (part > size)
    part = size;
  /* The other node may lie about the memory, or not provide it.  */
  if (count != vm_page_size || mach_memory_copy (buffer, (char *)data + skip, part))
    part = 0;
  vm_deallocate (mach_task_self (), data, count);
  return part;
}

/* Reads the arguments into COMMAND, which stays as it is if there are none.  A process can have
   a pager that lets vm_read wait in the kernel, until the thread is aborted.  */
static void
read_arguments (process_t process, task_t task, char *command)
{
  char found[PROCESS_COMMAND_BYTES] = "";
  vm_address_t argv, envp, string;
  size_t used = 0;

  if (proc_get_arg_locations (process, &argv, &envp) || argv == 0)
    return;
  for (int i = 0; i < ARGUMENTS_MAX && used < sizeof found - 1; i++)
    {
      if (peek (task, argv + i * sizeof string, &string, sizeof string) < sizeof string || !string)
        break;
      if (i > 0)
        found[used++] = ' ';
      size_t got = peek (task, string, found + used, sizeof found - 1 - used);
      if (got > 0 && !memchr (found + used, '\0', got)) /* it goes on in the next page */
        got += peek (task, string + got, found + used + got, sizeof found - 1 - used - got);
      used += strnlen (found + used, got);
      found[used] = '\0';
    }
  if (found[0])
    strcpy (command, found);
}

/* Notes the file that the program came from.  In brackets it is the command, until the arguments
   are known.  */
static void
name_program (process_t proc, struct process_facts *facts)
{
  string_t file = "";
  const char *slash;

  if (proc_get_exe (proc, facts->pid, file))
    file[0] = '\0';
  slash = strrchr (file, '/');
  snprintf (facts->program, sizeof facts->program, "%s", slash ? slash + 1 : file);
  snprintf (facts->command, sizeof facts->command, "[%s]", file[0] ? file : "?");
}

/* --- all processes ---------------------------------------------------------------

   A process can keep the thread that looks at it waiting.  Then another thread looks at the next
   ones.  Each node has threads of its own, so a silent one delays no other.  */

enum {
  STALLED_MS = 100, /* if no process is done for so long, one more thread helps */
  READERS_MAX = 64, /* threads of one kind; further processes lack that kind of facts */
  FAR_THREADS = 4,  /* begin with the processes of another node */
};

/* Threads of the whole program that ask tasks, and that read arguments.  Those that were left
   behind still count.  */
static unsigned task_readers, argument_readers;

/* A node on which processes of the listing run.  */
struct site
{
  struct listing *listing;
  char name[PROCESS_NODE_BYTES]; /* empty: the home node */
  unsigned next;                 /* its processes before this index have been taken by a thread */
  unsigned threads;
  bool answers;
};

/* A thread that reads arguments.  The record lies on its stack.  */
struct reader
{
  struct reader *next;
  mach_port_t thread;
  struct aborter aborter; /* starts when the listing is abandoned */
};

struct listing
{
  pthread_mutex_t lock;
  pthread_cond_t answered;
  process_t proc;
  unsigned patience_ms;
  unsigned done; /* processes */
  unsigned threads;
  bool abandoned; /* the last thread frees the listing */
  struct reader *readers;
  unsigned site_count;
  struct site *sites; /* has room for one for each process */
  unsigned count;
  struct process_facts facts[];
};

static void
free_listing (struct listing *listing)
{
  mach_port_deallocate (mach_task_self (), listing->proc);
  pthread_cond_destroy (&listing->answered);
  pthread_mutex_destroy (&listing->lock);
  free (listing->sites);
  free (listing);
}

static void
store (struct site *site, unsigned index, const struct process_facts *facts)
{
  pthread_mutex_lock (&site->listing->lock);
  site->listing->facts[index] = *facts;
  site->answers = true;
  pthread_mutex_unlock (&site->listing->lock);
}

/* Like read_arguments, but ends when LISTING is abandoned.  */
static void
read_for (struct listing *listing, process_t process, task_t task, char *command)
{
  struct reader reader = { .thread = mach_thread_self () }, **link = &listing->readers;

  pthread_mutex_lock (&listing->lock);
  const bool is_wanted = !listing->abandoned;
  reader.next = listing->readers;
  listing->readers = &reader;
  pthread_mutex_unlock (&listing->lock);
  if (is_wanted)
    read_arguments (process, task, command);
  pthread_mutex_lock (&listing->lock);
  while (*link != &reader)
    link = &(*link)->next;
  *link = reader.next;
  pthread_mutex_unlock (&listing->lock);
  aborter_stop (&reader.aborter);
  mach_port_deallocate (mach_task_self (), reader.thread);
}

static void
look (struct site *site, unsigned index, struct process_facts facts)
{
  process_t process = MACH_PORT_NULL, proc = site->listing->proc;
  task_t task = MACH_PORT_NULL;

  /* The task may be any port, whose owner never answers.  The limit is longer than the listing's
     patience, because mark_silent knows a silent node by a thread that still waits.  */
  posix_limit_all_requests (2 * site->listing->patience_ms);
  if (proc_pid2proc (proc, facts.pid, &process) == 0 && proc_pid2task (proc, facts.pid, &task) == 0
      && MACH_PORT_VALID (task))
    {
      if (__atomic_add_fetch (&task_readers, 1, __ATOMIC_RELAXED) <= READERS_MAX)
        {
          look_at_task (task, &facts);
          name_program (proc, &facts);
          store (site, index, &facts);
        }
      __atomic_sub_fetch (&task_readers, 1, __ATOMIC_RELAXED);
    }
  if (facts.threads > 0)
    {
      if (__atomic_add_fetch (&argument_readers, 1, __ATOMIC_RELAXED) <= READERS_MAX)
        read_for (site->listing, process, task, facts.command);
      __atomic_sub_fetch (&argument_readers, 1, __ATOMIC_RELAXED);
      store (site, index, &facts);
    }
  posix_limit_all_requests (0);
  if (MACH_PORT_VALID (process))
    mach_port_deallocate (mach_task_self (), process);
  if (MACH_PORT_VALID (task))
    mach_port_deallocate (mach_task_self (), task);
}

/* Moves on to the next process of SITE that no thread has taken.  False: there is none.  Called
   with the lock held.  */
static bool
find_next (struct site *site)
{
  const struct listing *listing = site->listing;

  while (site->next < listing->count && strcmp (listing->facts[site->next].node, site->name) != 0)
    site->next++;
  return site->next < listing->count;
}

static void *
look_at_next (void *argument)
{
  struct site *site = argument;
  struct listing *listing = site->listing;
  bool last;

  pthread_mutex_lock (&listing->lock);
  while (find_next (site) && !listing->abandoned)
    {
      unsigned index = site->next++;
      struct process_facts facts = listing->facts[index];

      pthread_mutex_unlock (&listing->lock);
      look (site, index, facts);
      pthread_mutex_lock (&listing->lock);
      listing->done++;
      pthread_cond_signal (&listing->answered);
    }
  site->threads--;
  last = --listing->threads == 0 && listing->abandoned;
  pthread_mutex_unlock (&listing->lock);
  if (last)
    free_listing (listing);
  return NULL;
}

/* Called with the lock held.  */
static void
add_thread (struct site *site)
{
  pthread_t thread;

  if (pthread_create (&thread, NULL, look_at_next, site) != 0)
    return;
  pthread_detach (thread);
  site->threads++;
  site->listing->threads++;
}

/* Returns the site of the node NAME, which is made if it is new.  */
static struct site *
site_of (struct listing *listing, const char *name)
{
  struct site *site = listing->sites;

  while (site < listing->sites + listing->site_count && strcmp (site->name, name) != 0)
    site++;
  if (site == listing->sites + listing->site_count)
    {
      *site = (struct site){ .listing = listing, .answers = name[0] == '\0' };
      strcpy (site->name, name);
      listing->site_count++;
    }
  return site;
}

/* Notes what the process server PROC knows about the process PID.  */
static void
ask_server (process_t proc, pid_t pid, struct process_facts *facts)
{
  string_t node = "";
  process_t process;
  int orphaned;

  facts->pid = pid;
  if (proc_get_machine (proc, pid, node) == 0)
    snprintf (facts->node, sizeof facts->node, "%s", node);
  name_program (proc, facts);
  proc_getpgrp (proc, pid, &facts->group);
  if (proc_pid2proc (proc, pid, &process) != 0)
    return;
  proc_getpids (process, &facts->pid, &facts->parent, &orphaned);
  mach_port_deallocate (mach_task_self (), process);
}

/* Starts the threads of all nodes.  Called with the lock held.  */
static void
look_at_all (struct listing *listing, const pid_t *pids)
{
  for (unsigned i = 0; i < listing->count; i++)
    {
      struct site *site;

      ask_server (listing->proc, pids[i], &listing->facts[i]);
      site = site_of (listing, listing->facts[i].node);
      if (site->threads < (site->name[0] ? FAR_THREADS : 1))
        add_thread (site);
    }
}

/* Says so in place of the command, for each process on a node that has left all threads waiting.
   Called with the lock held.  */
static void
mark_silent (struct listing *listing)
{
  for (struct process_facts *facts = listing->facts; facts < listing->facts + listing->count;
       facts++)
    {
      const struct site *site = site_of (listing, facts->node);

      if (!site->answers && site->threads > 0)
        strcat (strcpy (facts->command, "does not answer: "), site->name);
    }
}

static int64_t
now_ms (void)
{
  struct timespec now;

  clock_gettime (CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000ll + now.tv_nsec / 1000000;
}

/* Waits until all processes are done, or the patience is over.  Called with the lock held.  */
static void
wait_for_all (struct listing *listing)
{
  int64_t end_ms = now_ms () + listing->patience_ms;

  while (listing->done < listing->count && listing->threads > 0 && now_ms () < end_ms)
    {
      struct timespec until = time_in_ms (STALLED_MS);

      if (pthread_cond_timedwait (&listing->answered, &listing->lock, &until) == 0)
        continue;
      for (struct site *site = listing->sites; site < listing->sites + listing->site_count; site++)
        if (site->answers && find_next (site))
          add_thread (site);
    }
}

/* Called with the lock held.  */
static void
abandon (struct listing *listing)
{
  listing->abandoned = true;
  for (struct reader *reader = listing->readers; reader != NULL; reader = reader->next)
    aborter_start (&reader->aborter, reader->thread);
}

static struct listing *
make_listing (process_t proc, unsigned count, unsigned patience_ms)
{
  struct listing *listing = calloc (1, sizeof *listing + count * sizeof listing->facts[0]);

  if (listing == NULL || (listing->sites = malloc (count * sizeof *listing->sites)) == NULL)
    {
      free (listing);
      return NULL;
    }
  pthread_mutex_init (&listing->lock, NULL);
  timed_condition_init (&listing->answered);
  refer_port (proc);
  listing->proc = proc;
  listing->count = count;
  listing->patience_ms = patience_ms;
  return listing;
}

error_t
processes_look (process_t proc, bool (*wanted) (pid_t), unsigned patience_ms,
                struct process_facts **facts, unsigned *count)
{
  pid_t *pids = NULL;
  mach_msg_type_number_t pid_count = 0;
  struct listing *listing;
  vm_address_t copy = 0;
  error_t error = proc_getallpids (proc, &pids, &pid_count);
  unsigned kept = 0;
  bool last;

  if (error)
    return error;
  for (unsigned i = 0; i < pid_count; i++)
    if (wanted == NULL || wanted (pids[i]))
      pids[kept++] = pids[i];
  listing = make_listing (proc, kept, patience_ms);
  if (listing == NULL || vm_allocate (mach_task_self (), &copy, kept * sizeof **facts, TRUE))
    error = NO_MEMORY;
  if (error == 0)
    {
      pthread_mutex_lock (&listing->lock);
      look_at_all (listing, pids);
      wait_for_all (listing);
      mark_silent (listing);
      memcpy ((void *)copy, listing->facts, kept * sizeof **facts);
      abandon (listing);
      last = listing->threads == 0;
      pthread_mutex_unlock (&listing->lock);
      if (last)
        free_listing (listing);
      *facts = (struct process_facts *)copy;
      *count = kept;
    }
  else if (listing != NULL)
    free_listing (listing);
  vm_deallocate (mach_task_self (), (vm_address_t)pids, pid_count * sizeof *pids);
  return error;
}
