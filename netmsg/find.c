/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "find.h"

#include "daemon.h"
#include "hurd_numbers.h"
#include "netmsg_user.h"
#include "system.h"

#include "mach/dead_port.h"
#include "netmsg/limits.h"

#include <errno.h>
#include <fcntl.h>
#include <hurd.h>
#include <mach.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

enum { FIND_TRIES = 10, FIND_PAUSE_US = 50000, END_PAUSE_US = 10000, INHERITED_FILES_MAX = 1024 };

bool
await_server_end (mach_port_t control)
{
  for (long waited_us = 0; waited_us < STOP_WAIT_US; waited_us += END_PAUSE_US)
    {
      if (port_is_dead (control))
        return true;
      usleep (END_PAUSE_US);
    }
  return false;
}

/* Returns CONTROL if a server answers there.  Drops the right otherwise.  With AWAITS_END, a server
   that stops first gets the time to end.  */
static mach_port_t
if_served (mach_port_t control, bool awaits_end)
{
  netmsg_text_t key_file, peers_file;
  kern_return_t result;
  int port, seconds;

  if (control == MACH_PORT_NULL)
    return MACH_PORT_NULL;
  /* a plain file, or a node whose server has died, does not answer this */
  result = netmsg_settings (control, &port, &seconds, key_file, peers_file);
  if (result == KERN_SUCCESS
      || (result == WIRE_ESHUTDOWN && !(awaits_end && await_server_end (control))))
    return control;
  mach_port_deallocate (mach_task_self (), control);
  return MACH_PORT_NULL;
}

mach_port_t
find_server (void)
{
  return if_served (file_name_lookup (CONTROL_FILE, O_RDONLY, 0), true);
}

mach_port_t
find_machine_server (void)
{
#if ON_HURD
  mach_port_t control = file_name_lookup (CONTROL_FILE, O_RDONLY, 0);
#else
  mach_port_t machine = getmachine ();
  mach_port_t control = file_name_lookup_under (machine, "." CONTROL_FILE, O_RDONLY, 0);

  mach_port_deallocate (mach_task_self (), machine);
#endif
  return if_served (control, false);
}

/* Checks that the running server has the settings in OPTIONS.  It cannot change them, so
   a difference is an error.  */
static bool
settings_agree (mach_port_t control, const struct options *options, struct complaint *complaint)
{
  netmsg_text_t key_file, peers_file;
  kern_return_t result;
  int port, seconds;

  result = netmsg_settings (control, &port, &seconds, key_file, peers_file);
  if (result != KERN_SUCCESS)
    return complain (complaint, "this node's netmsg does not answer: %s; end it with: netmsg stop",
                     wire_error_text (result));
  if (options->given.port && options->port != port)
    return complain (complaint,
                     "this node's netmsg runs already, with port %d; end it first: netmsg stop",
                     port);
  if (options->given.silence_seconds && (int)options->silence_seconds != seconds)
    return complain (complaint,
                     "this node's netmsg runs already, with -t %d; end it first: netmsg stop",
                     seconds);
  if (options->given.key_file && strcmp (options->key_file, key_file) != 0)
    return complain (complaint,
                     "this node's netmsg runs already, with key %s; end it first: netmsg stop",
                     key_file);
  if (options->given.peers_file && strcmp (options->peers_file, peers_file) != 0)
    return complain (complaint,
                     "this node's netmsg runs already, with peers %s; end it first: netmsg stop",
                     peers_file);
  return true;
}

static int result_pipe[2];

/* Tells the waiting parent why the server has not started, and closes the pipe to it.  An empty
   TEXT means that the server is ready.  */
static void
tell_parent (const char *text)
{
  if (write (result_pipe[1], text, strlen (text) + 1) > 0)
    close (result_pipe[1]);
}

/* The server has read its files, so it need not keep its starter's directory busy.  */
static void
tell_ready (void)
{
  int unused = chdir ("/");

  (void)unused;
  tell_parent ("");
}

/* Tells whether the server keeps its standard error.  A pipe's reader would wait for its end.  */
static bool
keeps_errors (const struct options *options)
{
  struct stat status;

  return result_pipe[1] != STDERR_FILENO && fstat (STDERR_FILENO, &status) == 0
         && (options->debug || !(S_ISFIFO (status.st_mode) || S_ISSOCK (status.st_mode)));
}

/* Closes the starter's files, so that its pipes and locks end with it.  */
static void
close_inherited (const struct options *options)
{
  int errors = keeps_errors (options) ? STDERR_FILENO : -1;
  int fd = fcntl (result_pipe[1], F_DUPFD, STDERR_FILENO + 1);

  if (fd < 0)
    return;
  result_pipe[1] = fd;
  for (fd = 0; fd < INHERITED_FILES_MAX; fd++)
    if (fd != errors && fd != result_pipe[1])
      close (fd);
  while ((fd = open ("/dev/null", O_RDWR)) >= 0 && fd <= STDERR_FILENO)
    continue;
  if (fd >= 0)
    close (fd);
}

[[noreturn]] static void
become_server (const struct options *options, const char *served)
{
  struct complaint complaint;

  close (result_pipe[0]);
  close_inherited (options);
  setsid ();
  signal (SIGHUP, SIG_IGN);
  signal (SIGPIPE, SIG_IGN);
  if (daemon_run (options, served, tell_ready, &complaint))
    _exit (0);
  tell_parent (complaint.text);
  _exit (1);
}

/* A mount that starts the server waits for it.  The server would wait for that mount for ever if
   one of its files lay there.  */
static bool
answers_in_time (void)
{
  int ready;

  do
    ready = poll (&(struct pollfd){ .fd = result_pipe[0], .events = POLLIN }, 1, START_WAIT_MS);
  while (ready < 0 && errno == EINTR);
  return ready != 0;
}

bool
start_server (const struct options *options, const char *served, struct complaint *complaint)
{
  char text[COMPLAINT_BYTES] = "";
  ssize_t n;
  pid_t child;

  while (waitpid (-1, NULL, WNOHANG) > 0)
    /* A mount's program may call this often, so collect earlier children that have ended.  */
    continue;
  if (pipe (result_pipe) != 0)
    return complain (complaint, "no pipe to a background process: %s", strerror (errno));
  child = fork ();
  if (child == 0)
    become_server (options, served);
  close (result_pipe[1]);
  if (child < 0)
    {
      close (result_pipe[0]);
      return complain (complaint, "cannot go into the background: %s", strerror (errno));
    }
  if (!answers_in_time ())
    {
      kill (child, SIGKILL);
      close (result_pipe[0]);
      return complain (complaint,
                       "this node's netmsg does not start; do its files lie in a mount?");
    }
  while ((n = read (result_pipe[0], text, sizeof text - 1)) < 0 && errno == EINTR)
    continue;
  close (result_pipe[0]);
  if (n <= 0)
    return complain (complaint, "this node's netmsg has ended while it started; try again");
  return text[0] == '\0' || complain (complaint, "%s", text);
}

mach_port_t
find_rival_server (void)
{
  mach_port_t control = MACH_PORT_NULL;

  for (int i = 0; i < FIND_TRIES && control == MACH_PORT_NULL; i++)
    {
      usleep (FIND_PAUSE_US);
      control = find_server ();
    }
  return control;
}

mach_port_t
find_or_start_server (const struct options *options, struct complaint *complaint)
{
  mach_port_t control = find_server ();

  if (control != MACH_PORT_NULL)
    {
      if (settings_agree (control, options, complaint))
        return control;
      mach_port_deallocate (mach_task_self (), control);
      return MACH_PORT_NULL;
    }
  if (!start_server (options, NULL, complaint))
    return find_rival_server ();
  control = find_server ();
  if (control == MACH_PORT_NULL)
    complain (complaint,
              "this node's netmsg has started but is not found at " CONTROL_FILE "; try again");
  return control;
}
