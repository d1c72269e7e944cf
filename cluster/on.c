/* SPDX-License-Identifier: GPL-2.0-or-later */
/* on: run a program on another node of the cluster.

   The process stays what it is for everybody: its files, terminal, pid and parent are those of the
   node where `on` was typed.  Only the exec server that makes the new task is the other node's.  */
#include "remote.h"

#include <dirent.h>
#include <errno.h>
#include <hurd.h>
#include <limits.h>
#include <pwd.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define NODES "/n" /* a directory with the root directory of each node, by name */
#define PLAIN_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_./+-:@%,"
#define SSH_OPTIONS "46CqTtxo:"

enum { NODES_MAX = 1024 };

/* Exit statuses, as those of env and ssh.  */
enum { STATUS_USAGE = 2, STATUS_NO_NODE = 255, STATUS_NOT_RUNNABLE = 126, STATUS_NOT_FOUND = 127 };

static const char help[]
    = "usage: on [-n] NODE [PROGRAM [ARGUMENT...]]     without PROGRAM: a shell\n"
      "  or:  on [-n] NODE 'SHELL COMMAND'\n"
      "  or:  on [-n] -a PROGRAM [ARGUMENT...]     on all nodes at the same time\n"
      "Run a program on another node. Its files, directory, terminal and process id are those of\n"
      "this node; its clock and processor are those of NODE. The directory /n lists the nodes.\n"
      "  -n   the program reads from /dev/null\n"
      "on can stand in for ssh: it takes -l USER and USER@NODE for your own user, and ignores\n"
      "-4, -6, -C, -q, -T, -t, -x and -o OPTION.\n"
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
      return fail (STATUS_NO_NODE, node,
                   "this node may not run programs there; in its authorized_peers, our line needs "
                   "run=N and no ro, and the two nodes must reach each other directly");
    case EROFS:
      return fail (STATUS_NO_NODE, node,
                   "it may only read here, and a program needs more; remove ro from its line in "
                   "our authorized_peers");
    case EAGAIN:
      return fail (
          STATUS_NO_NODE, node,
          "as many of this node's programs run there as it permits (run=N); try again later");
    case ENOSYS:
      return fail (STATUS_NO_NODE, node,
                   "its directory in " NODES " has no exec server; mount the node's root there");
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

/* Becomes a shell that runs WORDS, joined as ssh joins them.  Sets errno if that fails.  */
static void
execute_shell (char **words)
{
  char *head[] = { "sh", "-c", "eval \"$*\"", "on" }, **all;
  size_t count = 1;

  while (words[count - 1])
    count++;
  all = malloc (sizeof head + count * sizeof *words);
  if (!all)
    return;
  memcpy (all, head, sizeof head);
  memcpy (all + sizeof head / sizeof *head, words, count * sizeof *words);
  remote_execute (all);
}

/* Returns whether WORD is a command of the shell that no program replaces.  */
static bool
is_shell_word (const char *word)
{
  static const char *const words[]
      = { ".",  ":",    "case", "cd",   "command", "eval",   "exec",  "exit",  "export", "for",
          "if", "read", "set",  "trap", "type",    "ulimit", "umask", "unset", "until",  "while" };

  for (size_t i = 0; i < sizeof words / sizeof *words; i++)
    if (strcmp (word, words[i]) == 0)
      return true;
  return false;
}

/* Returns whether WORD cannot be the name of a program, but only the start of a shell command.  */
static bool
needs_shell (const char *word)
{
  return is_shell_word (word)
         || (word[strspn (word, PLAIN_CHARACTERS)] != '\0' && access (word, X_OK) != 0);
}

/* Becomes the program. Returns the exit status if that fails.  */
static int
run (const char *node, char **words)
{
  mach_port_t root = root_of (node);

  if (root == MACH_PORT_NULL || !remote_choose (node, root))
    return refused (node);
  if (!needs_shell (words[0]))
    remote_execute (words);
  else if (!words[1])
    remote_execute ((char *[]){ "sh", "-c", words[0], NULL });
  else
    execute_shell (words);
  if (errno == EPERM || errno == EHOSTDOWN || errno == ENOSYS || errno == EAGAIN || errno == EROFS)
    return refused (node);
  if (errno == ENOEXEC)
    return fail (STATUS_NOT_RUNNABLE, words[0],
                 "the node cannot run it; build it for that node's architecture and C library");
  return fail (errno == ENOENT ? STATUS_NOT_FOUND : STATUS_NOT_RUNNABLE, words[0],
               strerror (errno));
}

/* Waits for the COUNT processes in PIDS, and passes signals of BLOCKED on to them.  A shell can
   leave this process other children, too.  The last status that is not 0 counts.  */
static int
wait_for_all (const pid_t *pids, int count, const sigset_t *blocked)
{
  int result = 0, status, number;
  pid_t ended;

  for (int i = 0; i < count; i++)
    {
      while ((ended = waitpid (pids[i], &status, WNOHANG)) == 0)
        if (sigwait (blocked, &number) == 0 && number != SIGCHLD)
          for (int j = i; j < count; j++)
            kill (pids[j], number);
      if (ended > 0 && WIFSIGNALED (status))
        result = 128 + WTERMSIG (status);
      else if (ended > 0 && WEXITSTATUS (status) != 0)
        result = WEXITSTATUS (status);
    }
  return result;
}

/* Without a handler, SIGCHLD may be discarded although it is blocked.  */
static void
child_ended (int number)
{
}

static int
run_on_all (char **words)
{
  DIR *nodes = opendir (NODES);
  const struct dirent *entry;
  pid_t pids[NODES_MAX];
  sigset_t blocked, before;
  int count = 0;

  if (!nodes)
    return fail (STATUS_NO_NODE, NODES,
                 "this node belongs to no cluster; add nodes with: settrans -ac " NODES
                 "/NODE /hurd/netmsg NODE");
  signal (SIGCHLD, child_ended);
  sigemptyset (&blocked);
  sigaddset (&blocked, SIGCHLD);
  sigaddset (&blocked, SIGHUP);
  sigaddset (&blocked, SIGTERM);
  sigprocmask (SIG_BLOCK, &blocked, &before);
  while (count < NODES_MAX && (entry = readdir (nodes)))
    {
      if (entry->d_name[0] == '.')
        continue;
      pids[count] = fork ();
      if (pids[count] == 0)
        {
          sigprocmask (SIG_SETMASK, &before, NULL);
          _exit (run (entry->d_name, words));
        }
      if (pids[count] < 0)
        return fail (STATUS_NO_NODE, entry->d_name, strerror (errno));
      count++;
    }
  closedir (nodes);
  return wait_for_all (pids, count, &blocked);
}

/* Returns whether USER, a name or a number, is the user of this process.  */
static bool
is_own_user (const char *user)
{
  const struct passwd *entry = getpwnam (user);
  char number[24];

  snprintf (number, sizeof number, "%lu", (unsigned long)geteuid ());
  return entry ? entry->pw_uid == geteuid () : strcmp (user, number) == 0;
}

struct options
{
  bool all, no_input;
  const char *user; /* NULL: none is named */
};

/* Reads the options that follow WORDS[0].  Returns the words after them, or NULL if one is wrong.
   The options of ssh that concern only its connection have no effect.  */
static char **
read_options (char **words, struct options *options)
{
  int count = 0, letter;

  while (words[count])
    count++;
  opterr = optind = 0;
  while ((letter = getopt (count, words, "+anl:" SSH_OPTIONS)) != -1)
    if (letter == '?')
      return NULL;
    else if (letter == 'a')
      options->all = true;
    else if (letter == 'n')
      options->no_input = true;
    else if (letter == 'l')
      options->user = optarg;
  return words + optind;
}

int
main (int argc, char **argv)
{
  struct options options = {};
  char **words, *node = NULL, *at;

  if (argc > 1 && strcmp (argv[1], "--help") == 0)
    {
      fputs (help, stdout);
      return 0;
    }
  words = read_options (argv, &options);
  if (words && words[0] && !options.all)
    {
      node = words[0];
      words = read_options (words, &options); /* rsh has its options after the host */
    }
  if (!words || (options.all ? node || !words[0] : !node))
    {
      fprintf (stderr, "on: which NODE and PROGRAM? See on --help\n");
      return STATUS_USAGE;
    }
  if (node && (at = strchr (node, '@')))
    {
      *at = '\0';
      options.user = node;
      node = at + 1;
    }
  if (options.user && !is_own_user (options.user))
    return fail (STATUS_NO_NODE, options.user, "a program keeps its user; run on as that user");
  if (options.no_input && !freopen ("/dev/null", "r", stdin))
    return fail (STATUS_NO_NODE, "/dev/null", strerror (errno));
  return options.all ? run_on_all (words) : run (node, words[0] ? words : (char *[]){ "sh", NULL });
}
