/* SPDX-License-Identifier: GPL-2.0-or-later */
#define _GNU_SOURCE
#include "homes.h"

#include "answers.h"
#include "processes_user.h"

#include <dirent.h>
#include <errno.h>
#include <hurd.h>
#include <hurd_abi.h>
#include <request_limit.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NODES "/n" /* a directory with the root directory of each node, by name */
#define SERVER "/servers/spread"

enum { OWN_SERVER_MS = 10000 }; /* then this node counts as a silent one */

static struct home homes[HOMES_MAX], answers[HOMES_MAX]; /* threads write to `answers` */
static unsigned count, missing;
static mach_port_t own;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t answered;

/* Another node may send anything.  */
static void
check (struct home *home, mach_msg_type_number_t bytes)
{
  home->count = bytes / sizeof *home->processes;
  for (unsigned i = 0; i < home->count; i++)
    {
      struct process_facts *facts = &home->processes[i];

      facts->node[sizeof facts->node - 1] = '\0';
      facts->program[sizeof facts->program - 1] = '\0';
      facts->command[sizeof facts->command - 1] = '\0';
      if (facts->node[0] == '\0')
        snprintf (facts->node, sizeof facts->node, "%.*s", PROCESS_NODE_BYTES - 1, home->name);
    }
}

static void *
ask (void *argument)
{
  struct home *answer = argument, home = *answer;
  char path[sizeof NODES "/" SERVER + sizeof home.name];
  data_t processes = NULL;
  mach_msg_type_number_t bytes = 0;
  kern_return_t result;

  snprintf (path, sizeof path, NODES "/%s" SERVER, home.name);
  home.server = file_name_lookup (path, 0, 0);
  home.state = home.server == MACH_PORT_NULL && errno == ENOENT ? HOME_HIDES : HOME_DOWN;
  if (home.server != MACH_PORT_NULL && home.server != own)
    {
      result = node_processes (home.server, &processes, &bytes);
      home.state = result == 0 ? HOME_ANSWERED : result == HURD_EPERM ? HOME_REFUSES : HOME_DOWN;
      home.processes = (struct process_facts *)processes;
      check (&home, result == 0 ? bytes : 0);
    }
  pthread_mutex_lock (&lock);
  *answer = home;
  missing--;
  pthread_cond_signal (&answered);
  pthread_mutex_unlock (&lock);
  return NULL;
}

static int
by_name (const void *a, const void *b)
{
  return strverscmp (((const struct home *)a)->name, ((const struct home *)b)->name);
}

const char *
home_problem (const struct home *home)
{
  static const char *const why[] = {
    [HOME_SILENT] = "does not answer",
    [HOME_REFUSES]
    = "lets only nodes with user=root and run= in its authorized_peers see its processes",
    [HOME_HIDES] = "shows this node no " SERVER ", as with path= in its authorized_peers",
    [HOME_DOWN] = "is down",
  };

  return why[home->state];
}

/* Notes the WANTED nodes.  Returns the number of all nodes.  */
static unsigned
read_names (bool (*wanted) (const char *name))
{
  DIR *directory = opendir (NODES);
  const struct dirent *entry;
  unsigned skipped = 0;

  while (directory && count < HOMES_MAX && (entry = readdir (directory)))
    if (entry->d_name[0] == '.')
      continue;
    else if (wanted == NULL || wanted (entry->d_name))
      strcpy (answers[count++].name, entry->d_name);
    else
      skipped++;
  if (directory)
    closedir (directory);
  return count + skipped;
}

struct home *
homes_ask (bool (*wanted) (const char *name), unsigned *home_count)
{
  unsigned all = read_names (wanted);
  pthread_t thread;

  timed_condition_init (&answered);
  posix_limit_requests (OWN_SERVER_MS);
  own = file_name_lookup (SERVER, 0, 0);
  posix_limit_requests (0);
  qsort (answers, count, sizeof answers[0], by_name);
  pthread_mutex_lock (&lock);
  for (unsigned i = 0; i < count; i++)
    if (pthread_create (&thread, NULL, ask, &answers[i]) == 0)
      {
        pthread_detach (thread);
        missing++;
      }
  wait_for_answers (all, &missing, &answered, &lock);
  *home_count = 0;
  for (unsigned i = 0; i < count; i++)
    if (own == MACH_PORT_NULL || answers[i].server != own)
      homes[(*home_count)++] = answers[i];
  pthread_mutex_unlock (&lock);
  return homes;
}

int
home_signal (const struct home *home, int pid, int signal)
{
  return hurd_to_errno (node_signal (home->server, pid, hurd_signal (signal), 0, 0, 0));
}
