/* SPDX-License-Identifier: GPL-2.0-or-later */
/* on: run a program on another node of the cluster.

   The process stays what it is for everybody: its files, terminal, pid and parent are those of the
   node where `on` was typed.  Only the exec server that makes the new task is the other node's.  */
#include "remote.h"

#include <dirent.h>
#include <errno.h>
#include <hurd.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define NODES "/n" /* a directory with the root directory of each node, by name */
#define PLAIN_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_./+-:@%,="

enum { NODES_MAX = 1024 };

/* Exit statuses, as those of env and ssh.  */
enum { STATUS_USAGE = 2, STATUS_NO_NODE = 255, STATUS_NOT_RUNNABLE = 126, STATUS_NOT_FOUND = 127 };

static const char help[]
    = "usage: on NODE [PROGRAM [ARGUMENT...]]     without PROGRAM: a shell\n"
      "  or:  on NODE 'SHELL COMMAND'\n"
      "  or:  on -a PROGRAM [ARGUMENT...]     on all nodes at the same time\n"
      "Run a program on another node. Its files, directory, terminal and process id are those of\n"
      "this node; its clock and processor are those of NODE. The directory /n lists the nodes.\n"
      "Exit status: that of the program; 126 if it cannot be run, 127 if it is not found, 255 if\n"
      "NODE does not answer or does not let this node run programs.\n";

static int
fail (int status, const char *name, const char *problem)
{
  fprintf (stderr, "on: %s: %s\n", name, problem);
  return status;
}

static int
refused (const char *node)
{
  switch (errno)
    {
    case ENOENT:
      return fail (STATUS_NO_NODE, node, "there is no such node; ls " NODES " shows all");
    case EPERM:
      return fail (
          STATUS_NO_NODE, node,
          "this node may not run programs there; in its authorized_peers, our line needs run=N");
    case EAGAIN:
      return fail (
          STATUS_NO_NODE, node,
          "as many of this node's programs run there as it permits (run=N); try again later");
    case EHOSTDOWN:
      return fail (STATUS_NO_NODE, node,
                   "the node is down; netmsg status shows all that are connected");
    default:
      return fail (STATUS_NO_NODE, node, strerror (errno));
    }
}

/* Returns a send right to the root directory of NODE, or MACH_PORT_NULL with errno set.  */
static mach_port_t
root_of (const char *node)
{
  char path[sizeof NODES + 1 + NAME_MAX];

  if (node[0] == '\0' || node[0] == '.' || strchr (node, '/') || strlen (node) > NAME_MAX)
    {
      errno = ENOENT;
      return MACH_PORT_NULL;
    }
  snprintf (path, sizeof path, NODES "/%s", node);
  return file_name_lookup (path, 0, 0);
}

/* Becomes the program. Returns the exit status if that fails.  */
static int
run (const char *node, char **words)
{
  char *shell_words[] = { "sh", "-c", words[0], NULL };
  bool is_shell_command = !words[1] && words[0][strspn (words[0], PLAIN_CHARACTERS)] != '\0';
  mach_port_t root = root_of (node);

  if (root == MACH_PORT_NULL || !remote_choose (node, root))
    return refused (node);
  if (is_shell_command)
    words = shell_words;
  remote_execute (words);
  if (errno == EPERM || errno == EHOSTDOWN || errno == ENOSYS || errno == EAGAIN)
    return refused (node);
  if (errno == ENOEXEC)
    return fail (STATUS_NOT_RUNNABLE, words[0],
                 "the node cannot run it; build it for that node's architecture and C library");
  return fail (errno == ENOENT ? STATUS_NOT_FOUND : STATUS_NOT_RUNNABLE, words[0],
               strerror (errno));
}

/* Waits for the COUNT processes in PIDS.  A shell can leave this process other children, too.  The
   last status that is not 0 counts.  */
static int
wait_for_all (const pid_t *pids, int count)
{
  int result = 0, status;

  for (int i = 0; i < count; i++)
    if (waitpid (pids[i], &status, 0) < 0)
      continue;
    else if (WIFSIGNALED (status))
      result = 128 + WTERMSIG (status);
    else if (WEXITSTATUS (status) != 0)
      result = WEXITSTATUS (status);
  return result;
}

static int
run_on_all (char **words)
{
  DIR *nodes = opendir (NODES);
  const struct dirent *entry;
  pid_t pids[NODES_MAX];
  int count = 0;

  if (!nodes)
    return fail (STATUS_NO_NODE, NODES,
                 "this node belongs to no cluster; add nodes with: settrans -ac " NODES
                 "/NODE /hurd/netmsg NODE");
  while (count < NODES_MAX && (entry = readdir (nodes)))
    {
      if (entry->d_name[0] == '.')
        continue;
      pids[count] = fork ();
      if (pids[count] == 0)
        _exit (run (entry->d_name, words));
      if (pids[count] < 0)
        return fail (STATUS_NO_NODE, entry->d_name, strerror (errno));
      count++;
    }
  closedir (nodes);
  return wait_for_all (pids, count);
}

int
main (int argc, char **argv)
{
  bool all = argc > 1 && strcmp (argv[1], "-a") == 0;

  if (argc > 1 && strcmp (argv[1], "--help") == 0)
    {
      fputs (help, stdout);
      return 0;
    }
  if (argc == 2 && argv[1][0] != '-')
    return run (argv[1], (char *[]){ "sh", NULL });
  if (argc < 3 || (argv[1][0] == '-' && !all))
    {
      fprintf (stderr, "on: which NODE and PROGRAM? See on --help\n");
      return STATUS_USAGE;
    }
  return all ? run_on_all (argv + 2) : run (argv[1], argv + 2);
}
