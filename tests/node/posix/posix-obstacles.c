/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Calls about files get past special files, a silent mount and a crowded server.  */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <hurd/fs.h>
#include <hurd_abi.h>
#include <limits.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/wait.h>
#include "check.h"
#include "false_server.h"
#include "silent.h"

#define FOLDER "/tmp/obstacles"

enum { CALLS = 10, SLOW_MS = 550 };

static void
test_special_files (void)
{
  char path[PATH_MAX];
  int ends[2];

  mkfifo ("fifo", 0777);
  mknod ("socket", S_IFSOCK | 0777, 0);
  check (realpath ("fifo", path), "realpath of a named pipe", "errno %d", errno);
  check (realpath ("socket", path), "realpath of a socket", "errno %d", errno);
  pipe (ends);
  dup2 (ends[0], 0);
  for (char **name = (char *[]){ "fifo", "socket", "/dev/stdin", "/dev/ptmx", NULL }; *name; name++)
    {
      snprintf (path, sizeof path, "exec refuses %s", *name);
      execl (*name, *name, NULL);
      check (errno == EACCES, path, "errno %d", errno);
    }
}

static void
mount_port (const char *path, mach_port_t control)
{
  mkdir (path, 0755);
  file_set_translator (file_name_lookup (path, 0, 0), 0, FS_TRANS_SET, 0, NULL, 0, control,
                       MACH_MSG_TYPE_COPY_SEND);
}

static void
test_silent_mount (void)
{
  mach_port_t control = silent_port ();
  char path[PATH_MAX] = "";

  system ("mkdir live && settrans -a live /hurd/tmpfs");
  mount_port ("silent", control);
  setenv ("PWD", "/silent/live", 1);
  fchdir (open ("live", O_RDONLY));
  getcwd (path, sizeof path);
  check (!strcmp (path, FOLDER "/live"), "getcwd with a silent mount in PWD", "%s", path);
  mach_port_destroy (mach_task_self (), control);
}

struct slow_route
{
  mach_port_t port, server;
};

static void *
forward_slowly (void *argument)
{
  const struct slow_route *route = argument;
  struct message request[2]; /* room for a name */

  while (mach_msg (&request->head, MACH_RCV_MSG, 0, sizeof request, route->port, 0, MACH_PORT_NULL)
         == MACH_MSG_SUCCESS)
    {
      usleep (SLOW_MS * 1000);
      forward (&request->head, route->server);
    }
  return NULL;
}

static mach_port_t
slow_port (mach_port_t server)
{
  struct slow_route *route = malloc (sizeof *route);

  *route = (struct slow_route){ silent_port (), server };
  start_thread (forward_slowly, route);
  return route->port;
}

/* Mounts the live disk again.  The steps into that mount and out of it are slow.  */
static void
test_slow_mount (void)
{
  mach_port_t silent = silent_port (), control = MACH_PORT_NULL, top = MACH_PORT_NULL;
  char path[PATH_MAX] = "";

  mkdir (FOLDER "/far", 0755);
  file_get_translator_cntl (file_name_lookup (FOLDER "/live", O_NOTRANS, 0), &control);
  control = slow_port (control);
  mount_port (FOLDER "/far/silent", silent);
  mount_port (FOLDER "/far/slow", control);
  file_reparent (getcwdir (), slow_port (file_name_lookup (FOLDER "/far", 0, 0)), &top);
  setcwdir (top);
  setenv ("PWD", "/silent/slow", 1);
  getcwd (path, sizeof path);
  check (!strcmp (path, FOLDER "/far/slow"), "getcwd in a slow mount beside a silent one", "%s",
         path);
  chdir (FOLDER);
  mach_port_destroy (mach_task_self (), silent);
  mach_port_destroy (mach_task_self (), control);
}

/* Starts a program by a relative path, from a directory whose parent is silent.  */
static pid_t
start_below_silent_directory (void)
{
  mach_port_t directory;
  pid_t child = fork ();

  if (child != 0)
    return child;
  alarm (15);
  if (file_reparent (file_name_lookup ("/bin", 0, 0), silent_port (), &directory) == 0
      && fchdir (openport (directory, 0)) == 0)
    execl ("./true", "true", NULL);
  _exit (1);
}

/* Answers one request to PORT as a crowded server does, and the next ones with EROFS.  */
static void *
serve_crowded (void *port)
{
  struct message request[4]; /* room for two names */
  mig_reply_header_t reply;

  for (int i = 0;; i++)
    {
      mach_msg (&request->head, MACH_RCV_MSG, 0, sizeof request, (long)port, 0, MACH_PORT_NULL);
      mig_reply_setup (&request->head, &reply.Head);
      reply.RetCode = i == 0 ? HURD_EUSERS : HURD_EROFS;
      mach_msg (&reply.Head, MACH_SEND_MSG, sizeof reply, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
    }
  return NULL;
}

static long
call (int number, int fd)
{
  switch (number)
    {
    case 0:
      return unlinkat (fd, "a", 0);
    case 1:
      return mkdirat (fd, "a", 0700);
    case 2:
      return renameat (fd, "a", fd, "b");
    case 3:
      return symlinkat ("a", fd, "b");
    case 4:
      return fchmod (fd, 0600);
    case 5:
      return fchown (fd, 0, 0);
    case 6:
      return futimens (fd, NULL);
    case 7:
      return lseek (fd, 0, SEEK_END);
    case 8:
      return fcntl (fd, F_GETFL);
    default:
      return fstatfs (fd, &(struct statfs){});
    }
}

static void *
ask_crowded (void *number)
{
  mach_port_t port = silent_port ();

  start_thread (serve_crowded, (void *)(long)port);
  return (void *)(long)(call ((long)number, openport (port, 0)) == -1 && errno == EROFS);
}

static void
test_crowded_server (void)
{
  pthread_t threads[CALLS];
  unsigned failed = 0;
  void *good;

  for (long i = 0; i < CALLS; i++)
    pthread_create (&threads[i], NULL, ask_crowded, (void *)i);
  for (int i = 0; i < CALLS; i++)
    if (pthread_join (threads[i], &good) || !good)
      failed |= 1u << i;
  check (failed == 0, "calls ask a crowded server again", "not those with the bits %#x", failed);
}

/* Answers every second request to PORT as a crowded server does, and passes the others on to a
   program's file.  */
static void *
serve_crowded_program (void *port)
{
  mach_port_t file = file_name_lookup ("/bin/true", O_RDONLY, 0);
  struct message request[4];

  for (bool refuses = true;; refuses = !refuses)
    {
      mach_msg (&request->head, MACH_RCV_MSG, 0, sizeof request, (long)port, 0, MACH_PORT_NULL);
      if (refuses)
        reply_error (&request->head, HURD_EUSERS);
      else
        forward (&request->head, file);
    }
  return NULL;
}

static void
test_crowded_program (void)
{
  mach_port_t port = silent_port ();

  start_thread (serve_crowded_program, (void *)(long)port);
  int error = ask_exec (port, NULL, 0);
  check (error == 0, "the exec server asks a crowded server again", "error %#x", error);
}

static _Atomic int refused_polls;

/* Refuses each request to the port set SET that would wait.  Passes the others on to a file that is
   always ready.  */
static void *
serve_crowded_polls (void *set)
{
  enum { IO_SELECT = 21012 };
  mach_port_t file = file_name_lookup ("/dev/null", O_RDONLY, 0);
  struct message request;

  while (receive ((long)set, &request, SILENT_LIMIT_MS))
    if (request.head.msgh_id == IO_SELECT)
      {
        refused_polls++;
        reply_error (&request.head, HURD_EUSERS);
      }
    else
      forward (&request.head, file);
  return NULL;
}

static void
test_crowded_poll (void)
{
  enum { FILES = 50, POLL_MS = 1000, TRIES_MAX = 12 };
  struct pollfd files[FILES];
  mach_port_t set;

  mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_PORT_SET, &set);
  start_thread (serve_crowded_polls, (void *)(long)set);
  for (int i = 0; i < FILES; i++)
    {
      mach_port_t port = silent_port ();

      mach_port_move_member (mach_task_self (), port, set);
      files[i] = (struct pollfd){ openport (port, O_RDONLY), POLLIN };
    }
  int ready = poll (files, FILES, POLL_MS);
  check (refused_polls > FILES && refused_polls <= FILES * TRIES_MAX,
         "poll asks a crowded server less and less often", "%d times", refused_polls);
  check (ready == FILES, "... and finds its ready files in the end", "%d files", ready);
}

int
main (void)
{
  pid_t child = start_below_silent_directory ();
  int status = -1;

  alarm (30);
  mkdir (FOLDER, 0755);
  chdir (FOLDER);
  test_special_files ();
  test_silent_mount ();
  test_slow_mount ();
  test_crowded_server ();
  test_crowded_program ();
  test_crowded_poll ();
  waitpid (child, &status, 0);
  check (status == 0, "a program starts below a silent directory", "status %#x", status);
  system ("cd /; settrans -fg " FOLDER "/live; rm -r " FOLDER);
  return check_result ("posix-obstacles");
}
