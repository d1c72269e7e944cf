/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Executes a program on another node, from a GNU/Hurd.  The request is the one that the C library
   would send, except for the process port: that leads to the agent (agent.h).  */
#include "cluster/remote.h"

#include "agent.h"
#include "exec_user.h"

#include <argz.h>
#include <envz.h>
#include <errno.h>
#include <fcntl.h>
#include <hurd.h>
#include <paths.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#define DESCRIPTORS_MAX 65536u /* looked at, if the process has no lower limit */

static mach_port_t node_root, process_proxy;

/* All that a program inherits.  Nothing of it is freed, because this task ends in any case.  */
struct inheritance
{
  char *environment;
  size_t environment_bytes;
  mach_port_t *descriptors;
  int descriptor_count;
  mach_port_t ports[INIT_PORT_MAX];
  int numbers[INIT_INT_MAX];
};

bool
remote_choose (const char *name, mach_port_t root)
{
  node_root = root;
  process_proxy = agent_start (name, root);
  return process_proxy != MACH_PORT_NULL;
}

static error_t
collect_descriptors (struct inheritance *inheritance)
{
  int limit = MIN ((unsigned)getdtablesize (), DESCRIPTORS_MAX);

  inheritance->descriptors = calloc (limit, sizeof (mach_port_t));
  if (inheritance->descriptors == NULL)
    return ENOMEM;
  for (int descriptor = 0; descriptor < limit; descriptor++)
    if (fcntl (descriptor, F_GETFD) == 0)
      {
        inheritance->descriptors[descriptor] = getdport (descriptor);
        inheritance->descriptor_count = descriptor + 1;
      }
  return 0;
}

static void
collect_signals (struct inheritance *inheritance)
{
  sigset_t blocked, pending, ignored;
  struct sigaction action;

  sigprocmask (SIG_BLOCK, NULL, &blocked);
  sigpending (&pending);
  sigemptyset (&ignored);
  for (int number = 1; number < NSIG; number++)
    if (sigaction (number, NULL, &action) == 0 && action.sa_handler == SIG_IGN)
      sigaddset (&ignored, number);
  inheritance->numbers[INIT_SIGMASK] = blocked;
  inheritance->numbers[INIT_SIGPENDING] = pending;
  inheritance->numbers[INIT_SIGIGN] = ignored;
}

static error_t
collect (struct inheritance *inheritance)
{
  *inheritance = (struct inheritance){
    .ports = { [INIT_PORT_CWDIR] = getcwdir (),
               [INIT_PORT_CRDIR] = getcrdir (),
               [INIT_PORT_AUTH] = getauth (),
               [INIT_PORT_PROC] = process_proxy,
               [INIT_PORT_CTTYID] = getcttyid () },
    .numbers = { [INIT_UMASK] = getumask () },
  };
  collect_signals (inheritance);
  /* The crash server does not know remote tasks, and would end them as if by SIGKILL.  If its name
     leads to another server, a program reports its fatal signal itself.  */
  return argz_create (environ, &inheritance->environment, &inheritance->environment_bytes)
 ?: envz_add (&inheritance->environment, &inheritance->environment_bytes, "CRASHSERVER", "/")
 ?: collect_descriptors (inheritance);
}

/* Asks the node to execute FILE, whose name is PATH.  Returns only on failure.

   The stub is not the C library's.  With that one, a fatal signal would wait for the answer, and a
   stop would repeat the request.  */
static error_t
send_request (const struct inheritance *from, file_t file, const char *path, char **words)
{
  char *arguments, *absolute;
  size_t bytes;
  error_t error = argz_create (words, &arguments, &bytes);

  if (error)
    return error;
  absolute = realpath (path, NULL);
  error = plain_exec_exec_paths (
      node_root, file, MACH_MSG_TYPE_COPY_SEND, MACH_PORT_NULL, EXEC_NEWTASK, path, absolute ?: "",
      arguments, bytes, from->environment, from->environment_bytes, from->descriptors,
      MACH_MSG_TYPE_COPY_SEND, from->descriptor_count, from->ports, MACH_MSG_TYPE_COPY_SEND,
      INIT_PORT_MAX, from->numbers, INIT_INT_MAX, NULL, 0, NULL, 0);
  free (absolute);
  free (arguments);
  /* A real success ends this task before the answer comes.  */
  return error ?: ENOSYS;
}

static error_t
open_and_send (const struct inheritance *inheritance, const char *path, char **words)
{
  file_t file = file_name_lookup (path, O_READ | O_EXEC, 0);
  io_statbuf_t status;
  error_t error;

  if (file == MACH_PORT_NULL)
    return errno;
  error = io_stat (file, &status);
  if (!error && !(S_ISREG (status.st_mode) && (status.st_mode & (S_IXUSR | S_IXGRP | S_IXOTH))))
    error = EACCES;
  if (!error)
    error = send_request (inheritance, file, path, words);
  mach_port_deallocate (mach_task_self (), file);
  return error;
}

/* A file of no known format is a script for the shell.  */
static error_t
execute_file (const struct inheritance *inheritance, char *path, char **words)
{
  error_t error = open_and_send (inheritance, path, words);
  char **shell_words;
  size_t count = 1;

  if (error != ENOEXEC)
    return error;
  while (words[count] != NULL)
    count++;
  shell_words = calloc (count + 2, sizeof *words);
  if (shell_words == NULL)
    return ENOMEM;
  memcpy (shell_words + 1, words, count * sizeof *words);
  shell_words[0] = _PATH_BSHELL;
  shell_words[1] = path;
  error = open_and_send (inheritance, _PATH_BSHELL, shell_words);
  free (shell_words);
  return error;
}

/* Tries each directory of PATH.  */
static error_t
search_and_execute (const struct inheritance *inheritance, char **words)
{
  char *directories = strdupa (getenv ("PATH") ?: _PATH_DEFPATH), *directory, *path;
  error_t result = ENOENT, error;

  while ((directory = strsep (&directories, ":")) != NULL)
    {
      if (asprintf (&path, "%s/%s", directory[0] ? directory : ".", words[0]) < 0)
        return ENOMEM;
      error = execute_file (inheritance, path, words);
      free (path);
      if (error == EACCES)
        result = error;
      else if (error != ENOENT && error != ENOTDIR)
        return error;
    }
  return result;
}

void
remote_execute (char **words)
{
  struct inheritance inheritance;
  error_t error = collect (&inheritance);

  if (!error)
    error = strchr (words[0], '/') ? execute_file (&inheritance, words[0], words)
                                   : search_and_execute (&inheritance, words);
  /* netmsg knows the request.  So a file server has answered, and the node is this machine.  */
  if (error == MIG_BAD_ID)
    execvp (words[0], words);
  else
    errno = agent_is_loss (error) ? EHOSTDOWN : error;
}
