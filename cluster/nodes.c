/* SPDX-License-Identifier: GPL-2.0-or-later */
/* nodes: lists the nodes of the cluster, what they can run, and what runs there.  */
#define _GNU_SOURCE
#include "answers.h"
#include "homes.h"
#include "status_user.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <hurd.h>
#include <hurd/process.h>
#include <hurd/process_identity.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define NODES "/n" /* a directory with the root directory of each node, by name */
#define CLEAR "\033[H\033[J"

enum { NODES_MAX = 256, PROGRAMS_MAX = 64, PROGRAM_BYTES = 32 };

static const char help[]
    = "usage: nodes [-w]\n"
      "List the nodes of the cluster: their state, slots for programs, load, and which programs\n"
      "run there. To run programs there, see on --help and spread --help.\n"
      "  -w   show it again every second, until ^C\n";

struct program
{
  char name[PROGRAM_BYTES];
  unsigned count;
};

struct node
{
  char name[NAME_MAX + 1];
  const char *state;
  int slots, used, load;
  struct program programs[PROGRAMS_MAX];
  unsigned program_count;
};

static struct node nodes[NODES_MAX];
static unsigned count;

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t answered;
static unsigned missing;

/* One thread for each node: a node that does not answer delays no other.  */
static void *
ask (void *argument)
{
  struct node *node = argument;
  char path[sizeof NODES "/" + sizeof node->name + sizeof "/servers/spread"];
  int slots = 0, used = 0, load = 0;
  mach_port_t server;
  bool up;

  snprintf (path, sizeof path, NODES "/%s/servers/spread", node->name);
  server = file_name_lookup (path, 0, 0);
  up = server != MACH_PORT_NULL && node_status (server, &slots, &used, &load) == 0;
  if (server != MACH_PORT_NULL)
    mach_port_deallocate (mach_task_self (), server);
  pthread_mutex_lock (&lock);
  node->state = up ? "up" : "down";
  node->slots = slots;
  node->used = used;
  node->load = load;
  missing--;
  pthread_cond_signal (&answered);
  pthread_mutex_unlock (&lock);
  return NULL;
}

static bool
read_names (void)
{
  DIR *directory = opendir (NODES);
  const struct dirent *entry;

  if (!directory)
    return false;
  while (count < NODES_MAX && (entry = readdir (directory)))
    if (entry->d_name[0] != '.')
      {
        strcpy (nodes[count].name, entry->d_name);
        nodes[count++].state = "no answer";
      }
  closedir (directory);
  return true;
}

/* --- what runs there ---------------------------------------------------------------- */

static void
add_program (struct node *node, const char *name)
{
  struct program *program = node->programs;

  while (program < node->programs + node->program_count
         && strncmp (program->name, name, PROGRAM_BYTES - 1) != 0)
    program++;
  if (program == node->programs + PROGRAMS_MAX)
    return;
  if (program == node->programs + node->program_count)
    {
      snprintf (program->name, sizeof program->name, "%s", name);
      for (char *at = program->name; *at; at++)
        if (iscntrl ((unsigned char)*at)) /* another node could change the terminal */
          *at = '?';
      node->program_count++;
    }
  program->count++;
}

static void
add_program_on (const char *node, const char *name)
{
  if (strcmp (name, "init") == 0 || strcmp (name, "netmsg") == 0
      || strcmp (name, "page-guard") == 0)
    return; /* servers, although they are not in /hurd */
  for (unsigned i = 0; name[0] && i < count; i++)
    if (strcmp (nodes[i].name, node) == 0)
      add_program (&nodes[i], name);
}

/* The name of the machine that the process server runs on. It has our files.  */
static void
read_home (char *name, size_t size)
{
  FILE *file = fopen ("/etc/hostname", "r");

  if (file && fgets (name, size, file))
    name[strcspn (name, "\n")] = '\0';
  if (file)
    fclose (file);
}

/* Servers run on every node, so only other programs are interesting.  */
static bool
is_server (const char *file)
{
  return strncmp (file, "/hurd/", 6) == 0;
}

static void
look_at_process (process_t proc, pid_t pid, const char *home)
{
  string_t machine = "", file = "";
  const char *slash;

  if (proc_get_machine (proc, pid, machine) || proc_get_exe (proc, pid, file) || is_server (file))
    return;
  slash = strrchr (file, '/');
  add_program_on (machine[0] ? machine : home, slash ? slash + 1 : file);
}

static void
find_own_programs (pid_t watcher)
{
  process_t proc = getproc ();
  pidarray_t pids = NULL;
  mach_msg_type_number_t pid_count = 0;
  char home[NAME_MAX + 1] = "";

  read_home (home, sizeof home);
  if (proc_getallpids (proc, &pids, &pid_count))
    return;
  for (unsigned i = 0; i < pid_count; i++)
    if (pids[i] != getpid () && pids[i] != watcher)
      look_at_process (proc, pids[i], home);
  vm_deallocate (mach_task_self (), (vm_address_t)pids, pid_count * sizeof *pids);
}

static void *
find_other_programs (void *unused)
{
  unsigned home_count;
  const struct home *homes = homes_ask (NULL, &home_count);

  for (const struct home *home = homes; home < homes + home_count; home++)
    for (const struct process_facts *facts = home->processes; facts < home->processes + home->count;
         facts++)
      if (!is_server (facts->command + (facts->command[0] == '[')))
        add_program_on (facts->node, facts->program);
  return NULL;
}

/* --- output --------------------------------------------------------------------------- */

static int
by_name (const void *a, const void *b)
{
  return strverscmp (((const struct node *)a)->name, ((const struct node *)b)->name);
}

static void
show (const struct node *node)
{
  if (strcmp (node->state, "up") == 0)
    printf ("%-12s %-10s %3d/%-3d %3d.%02d ", node->name, node->state, node->used, node->slots,
            node->load / 1000, node->load % 1000 / 10);
  else
    printf ("%-12s %-10s %7s %6s ", node->name, node->state, "-", "-");
  for (unsigned i = 0; i < node->program_count; i++)
    if (node->programs[i].count > 1)
      printf (" %s*%u", node->programs[i].name, node->programs[i].count);
    else
      printf (" %s", node->programs[i].name);
  printf ("\n");
}

/* Asks all nodes at the same time, shows what they answer, and ends the process, because threads
   may still wait for a node.  WATCHER is the process that repeats this, or 0.  */
[[noreturn]] static void
show_all (pid_t watcher)
{
  pthread_t thread;
  bool finding;

  pthread_mutex_lock (&lock);
  for (unsigned i = 0; i < count; i++)
    missing += pthread_create (&thread, NULL, ask, &nodes[i]) == 0;
  find_own_programs (watcher);
  finding = pthread_create (&thread, NULL, find_other_programs, NULL) == 0;
  wait_for_answers (count, &missing, &answered, &lock);
  if (finding)
    pthread_join (thread, NULL);
  printf ("%s%-12s %-10s %7s %6s  PROGRAMS\n", watcher ? CLEAR : "", "NODE", "STATE", "SLOTS",
          "LOAD");
  for (unsigned i = 0; i < count; i++)
    show (&nodes[i]);
  _exit (fflush (stdout) != 0);
}

static int
watch_all (void)
{
  pid_t child;
  int status;

  while ((child = fork ()) >= 0)
    {
      if (child == 0)
        show_all (getppid ());
      if (waitpid (child, &status, 0) == child && status != 0)
        return 1;
      sleep (1);
    }
  perror ("nodes: cannot start a process");
  return 1;
}

int
main (int argc, char **argv)
{
  bool watch = argc == 2 && strcmp (argv[1], "-w") == 0;

  if (argc > 1 && !watch)
    {
      fputs (help, strcmp (argv[1], "--help") == 0 ? stdout : stderr);
      return strcmp (argv[1], "--help") == 0 ? 0 : 2;
    }
  if (!read_names ())
    {
      fprintf (stderr,
               "nodes: %s: %s; add nodes to this one with: settrans -ac %s/NODE netmsg NODE\n",
               NODES, strerror (errno), NODES);
      return 1;
    }
  timed_condition_init (&answered);
  qsort (nodes, count, sizeof *nodes, by_name);
  if (watch)
    return watch_all ();
  show_all (0);
}
