/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A controlling terminal gives its rights and its signals only to the right processes.  */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <hurd/fs.h>
#include <hurd/io.h>
#include <hurd/process.h>
#include <hurd/term.h>
#include <hurd_abi.h>
#include <pty.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/ttydefaults.h>
#include <sys/wait.h>
#include <unistd.h>
#include "check.h"
#include "silent.h"

enum { MANY = 2000, SETTLE_US = 100000 };

static int master, slave;
static char name[64];

/* Makes the terminal this process's controlling terminal.  */
static void
test_writers (void)
{
  mach_port_t ctty;
  int writer = open (name, O_WRONLY | O_NOCTTY);

  check (ioctl (writer, TIOCSCTTY, 0) < 0 && errno == EPERM, "writer-claims-no-terminal",
         "errno %d", errno);
  check (ioctl (slave, TIOCSCTTY, 0) == 0, "reader-claims-it", "errno %d", errno);
  check (term_getctty (getdport (writer), &ctty) != 0, "writer-gets-no-right-to-read", "it does");
  check (isatty (writer) && write (writer, "x", 1) == 1, "... but writes", "errno %d", errno);
  check (tcgetpgrp (open ("/dev/tty", O_WRONLY)) == getpid (), "job-control-by-writer-of-dev-tty",
         "errno %d", errno);
}

/* The terminal is root's, but any user can inherit its rights.  */
static void
test_opens (void)
{
  static mach_port_t held[MANY];
  mach_port_t port = getdport (slave), ctty = MACH_PORT_NULL, more;
  int count = 0, error = 0;
  uid_t user = 1000;

  term_getctty (port, &ctty);
  while (count < MANY && !(error = termctty_open_terminal (ctty, HURD_O_WRITE, &held[count])))
    count++;
  check (error == HURD_ENFILE && count > MANY / 2, "limit-of-opens-of-dev-tty", "%d", count);
  error = io_restrict_auth (port, &more, &(uid_t){ 0 }, 1, NULL, 0);
  check (error == HURD_ENFILE, "... and of opens made from opens", "error %#x", error);
  mach_port_deallocate (mach_task_self (), held[--count]);
  while (io_restrict_auth (port, &held[count], &user, 1, NULL, 0) == HURD_ENFILE)
    usleep (SETTLE_US); /* until the server has seen the close */
  error = io_restrict_auth (held[count++], &more, &user, 1, NULL, 0);
  check (error == HURD_ENFILE, "... also by way of another user", "error %#x", error);
  check (close (open (name, O_RDWR)) == 0, "... but not of those by name", "errno %d", errno);
  while (count > 0)
    mach_port_deallocate (mach_task_self (), held[--count]);
}

/* Starts a process in a group of its own.  If IS_SLOW, it answers no signals.  */
static pid_t
start_job (bool is_slow)
{
  mach_port_t old;
  int ready[2];
  char byte;

  pipe (ready);
  pid_t pid = fork ();
  if (pid == 0)
    {
      setpgid (0, 0);
      signal (SIGINT, SIG_DFL);
      if (is_slow)
        proc_setmsgport (getproc (), silent_port (), &old);
      write (ready[1], "", 1);
      sleep (2);
      _exit (0);
    }
  read (ready[0], &byte, 1);
  return pid;
}

static void
test_waiting_signals (void)
{
  pid_t slow = start_job (true), first = start_job (false), second = start_job (false);
  int status = 0;

  signal (SIGTTOU, SIG_IGN);
  tcsetpgrp (slave, slow);
  write (master, "\003", 1);
  usleep (SETTLE_US);
  tcsetpgrp (slave, first);
  write (master, "\003", 1);
  tcsetpgrp (slave, second);
  ioctl (master, TIOCSWINSZ, &(struct winsize){ .ws_row = 1 });
  kill (slow, SIGKILL);
  waitpid (first, &status, 0);
  check (status == SIGINT, "waiting-signal-reaches-its-group", "status %#x", status);
  usleep (SETTLE_US);
  kill (second, SIGKILL);
  waitpid (second, &status, 0);
  check (status == SIGKILL, "... and not the next one", "status %#x", status);
}

/* Returns what the user NUMBER may do with the terminal.  *CHMOD_ERROR tells whether that user
   can then close it to others.  */
static int
allowed_to (uid_t number, int *chmod_error)
{
  mach_port_t port = MACH_PORT_NULL;
  int allowed = -1;

  io_restrict_auth (getdport (slave), &port, &number, 1, NULL, 0);
  file_check_access (port, &allowed);
  *chmod_error = file_chmod (port, 0600);
  mach_port_deallocate (mach_task_self (), port);
  return allowed;
}

/* login gives a terminal to its user, and mesg changes its mode.  */
static void
test_owner (void)
{
  struct stat status = { 0 };
  int error = 0;

  check (!chown (name, 7, 5) && !chmod (name, 0622) && !fstat (slave, &status) && status.st_uid == 7
             && status.st_gid == 5 && status.st_mode == (S_IFCHR | 0622),
         "terminal-gets-an-owner", "errno %d", errno);
  check (allowed_to (8, &error) == HURD_O_WRITE && error == HURD_EPERM, "others-only-write", "%#x",
         error);
  check (allowed_to (7, &error) == (HURD_O_READ | HURD_O_WRITE) && allowed_to (8, &error) == 0,
         "owner-shuts-them-out", "%#x", error);
}

static void
test_control (void)
{
  char shown[8];

  check (tcsetpgrp (slave, getpgid (getppid ())) < 0 && errno == EPERM, "no-foreign-foreground",
         "errno %d", errno);
  check (tcflow (slave, TCIOFF) == 0 && read (master, shown, sizeof shown) == 2
             && shown[1] == CSTOP,
         "tcflow-sends-the-stop-key", "errno %d", errno);
}

int
main (void)
{
  int status = -1;

  setvbuf (stdout, NULL, _IOLBF, 0); /* children must not inherit unwritten lines */
  openpty (&master, &slave, name, NULL, NULL);
  if (fork () > 0) /* the leader of a group cannot begin a session */
    return wait (&status) < 0 || status != 0;
  alarm (30);
  setsid ();
  test_writers ();
  test_control ();
  test_owner ();
  test_opens ();
  test_waiting_signals ();
  return check_result ("posix-sessions");
}
