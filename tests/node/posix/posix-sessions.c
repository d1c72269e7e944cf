/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A controlling terminal gives its rights and its signals only to the right processes.  */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <hurd/fs.h>
#include <hurd/io.h>
#include <hurd/process.h>
#include <hurd/term.h>
#include <hurd/terminal.h>
#include <hurd/tioctl.h>
#include <hurd_abi.h>
#include <pty.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/ttydefaults.h>
#include <sys/wait.h>
#include <unistd.h>
#include "check.h"
#include "silent.h"

enum { MANY = 2000, SETTLE_US = 100000, USER = 1000, USERS = 5 };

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
  check (tcgetsid (master) < 0 && errno == ENOTTY, "master-tells-no-session-yet", "errno %d",
         errno);
  check (ioctl (slave, TIOCSCTTY, 0) == 0, "reader-claims-it", "errno %d", errno);
  check (term_getctty (getdport (writer), &ctty) != 0, "writer-gets-no-right-to-read", "it does");
  check (isatty (writer) && write (writer, "x", 1) == 1, "... but writes", "errno %d", errno);
  check (tcgetpgrp (open ("/dev/tty", O_WRONLY)) == getpid (), "job-control-by-writer-of-dev-tty",
         "errno %d", errno);
}

static void
test_session_of_master (void)
{
  int status = -1;

  if (fork () == 0)
    _exit (setsid () < 0 || tcgetsid (master) != getppid () || tcgetsid (slave) >= 0
           || errno != ENOTTY);
  wait (&status);
  check (status == 0, "only-the-master-tells-outsiders-the-session", "status %#x", status);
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
  struct stat status = {};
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

/* Returns /dev/pts as a peer gets it that acts as USER.  */
static mach_port_t
folder_of (uid_t user)
{
  mach_port_t folder = MACH_PORT_NULL;

  io_restrict_auth (file_name_lookup ("/dev/pts", O_RDONLY, 0), &folder, &user, 1, NULL, 0);
  return folder;
}

/* Returns MACH_PORT_NULL if the server refuses.  */
static mach_port_t
open_below (mach_port_t folder, const char *entry, int flags)
{
  mach_port_t port;
  retry_type retry;
  string_t rest, path = "";

  return dir_lookup (folder, strcpy (path, entry), flags, 0, &retry, rest, &port) ? 0 : port;
}

/* Claims a new terminal for LEADER, in the name of PID.  Returns its master side.  NOTICES hears of
   the session's end.  */
static mach_port_t
claim_as (mach_port_t leader, pid_t pid, mach_port_t notices)
{
  mach_port_t folder = folder_of (USER), ctty = MACH_PORT_NULL, old;
  mach_port_t own = open_below (folder, "ptmx", HURD_O_READ | HURD_O_WRITE);
  string_t path = "/";

  term_get_peername (own, path);
  terminal_claim (open_below (folder, strrchr (path, '/') + 1, HURD_O_READ), leader,
                  MACH_MSG_TYPE_COPY_SEND, pid, &ctty);
  mach_port_request_notification (mach_task_self (), ctty, MACH_NOTIFY_DEAD_NAME, 1, notices,
                                  MACH_MSG_TYPE_MAKE_SEND_ONCE, &old);
  return own;
}

/* Claims a new terminal, hangs it up, and waits for its last signal.  */
static void
hang_up_as (mach_port_t leader, pid_t pid, const char *label)
{
  mach_port_t notices = mach_reply_port ();
  struct message notice;

  mach_port_deallocate (mach_task_self (), claim_as (leader, pid, notices));
  check (receive (notices, &notice, SILENT_LIMIT_MS), label, "it stays");
}

/* The notice of a leader's death must not be lost with a session.  It carries a reference, so the
   server would keep the dead name for ever.  */
static void
test_notice_of_leader (void)
{
  mach_port_t leader = silent_port (), notices = mach_reply_port ();
  mach_port_t first = claim_as (leader, getpid (), notices);
  struct message notice;

  hang_up_as (leader, getpid (), "second-session-of-a-leader-ends");
  mach_port_destroy (mach_task_self (), leader);
  check (receive (notices, &notice, SILENT_LIMIT_MS), "... and the first ends with the leader",
         "it stays");
  mach_port_deallocate (mach_task_self (), first);
}

/* A process would refuse such signals, but the process server vouches for those that find its port
   full.  So no message may be sent at all.  */
static void
test_other_session (void)
{
  mach_port_t messages = silent_port (), process = MACH_PORT_NULL, old;
  struct message message;
  struct stat status;
  sigset_t resized;
  int ready[2];

  pipe (ready);
  pid_t other = fork ();
  if (other == 0)
    _exit (setsid () < 0 || write (ready[1], "", 1) < 0 || sleep (30));
  read (ready[0], &(char){ 0 }, 1);
  proc_pid2proc (getproc (), other, &process);
  proc_setmsgport (process, messages, &old);
  hang_up_as (silent_port (), other, "session-of-a-false-leader-ends");
  check (!receive (messages, &message, 0), "false-leader-sends-no-signal", "it does");
  while (receive (messages, &message, 0))
    continue;
  fstat (slave, &status);
  sigemptyset (&resized);
  sigaddset (&resized, SIGWINCH);
  sigprocmask (SIG_BLOCK, &resized, NULL);
  tioctl_tiocspgrp (getdport (slave), other);
  ioctl (master, TIOCSWINSZ, &(struct winsize){ .ws_row = 2 });
  tioctl_tiocspgrp (getdport (slave), getpgid (status.st_dev)); /* the server's own pid */
  write (master, "\003", 1);
  tioctl_tiocspgrp (getdport (slave), getpid ());
  ioctl (master, TIOCSWINSZ, &(struct winsize){ .ws_row = 3 });
  check (sigwaitinfo (&resized, NULL) == SIGWINCH && !receive (messages, &message, 0),
         "foreign-foreground-gets-no-signal", "it does");
  check (isatty (slave), "... nor does the server itself", "errno %d", errno);
  kill (other, SIGKILL);
}

/* A peer can drop its user.  The ".." of a translator's root has no user either.  */
static void
test_without_user (void)
{
  mach_port_t of_nobody = folder_of (HURD_UID_NOBODY), dropped = MACH_PORT_NULL;
  mach_port_t far_side = open_below (of_nobody, "ptmx", HURD_O_READ | HURD_O_WRITE);
  string_t path = "/";

  term_get_peername (far_side, path);
  const char *number = strrchr (path, '/') + 1;
  io_restrict_auth (folder_of (USER), &dropped, NULL, 0, NULL, 0);
  check (open_below (of_nobody, number, HURD_O_READ) && open_below (dropped, number, 0)
             && !open_below (dropped, number, HURD_O_READ)
             && file_chmod (open_below (dropped, number, 0), 0666) == HURD_EPERM,
         "dropped-user-is-not-nobody", "it is");
  mach_port_t above = open_below (of_nobody, "..", 0);
  check (!open_below (open_below (above, "pts", 0), number, HURD_O_READ), "... nor after dot-dot",
         "it is");
  mach_port_deallocate (mach_task_self (), far_side);
}

static void
test_terminals_of_users (void)
{
  static mach_port_t held[MANY];
  int count = 0;

  check (!open_below (folder_of (USER), "ptmx", HURD_O_READ), "reader-makes-no-terminal",
         "it does");
  check (open ("/dev/ptmx", O_RDONLY) < 0 && errno == EACCES, "... nor-as-root", "errno %d", errno);
  for (uid_t user = USER; user < USER + USERS; user++)
    for (mach_port_t folder = folder_of (user);
         count < MANY && (held[count] = open_below (folder, "ptmx", HURD_O_READ | HURD_O_WRITE));)
      count++;
  check (count > 100 && close (open ("/dev/ptmx", O_RDWR)) == 0, "users-leave-terminals-to-root",
         "they have %d", count);
  while (count > 0)
    mach_port_deallocate (mach_task_self (), held[--count]);
}

/* The process server puts such a task into init's group, which is orphaned.  */
static void
test_stop_beside_servers (void)
{
  task_t task;
  process_t process;

  task_create (mach_task_self (), FALSE, &task);
  bool is_stopped = proc_task2proc (getproc (), task, &process) == 0
                    && proc_mark_stop (process, HURD_SIGTSTP, 0) == 0;
  usleep (SETTLE_US);
  task_terminate (task);
  check (is_stopped && system ("true") == 0, "a stopped task does not hang up the servers", "%m");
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
  test_session_of_master ();
  test_control ();
  test_owner ();
  test_opens ();
  test_waiting_signals ();
  test_other_session ();
  test_notice_of_leader ();
  test_without_user ();
  test_terminals_of_users ();
  test_stop_beside_servers ();
  return check_result ("posix-sessions");
}
