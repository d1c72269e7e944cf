/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Pseudo-terminals, sessions and their controlling terminals.  */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <hurd/fs.h>
#include <hurd/io.h>
#include <hurd/process.h>
#include <hurd/process_identity.h>
#include <hurd/term.h>
#include <hurd/terminal.h>
#include <hurd/tioctl.h>
#include <hurd_abi.h>
#include <poll.h>
#include <pty.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>
#include <utmp.h>
#include "check.h"
#include "silent.h"

enum { WAIT_MS = 10000, MANY = 10000, CLAIMS = 100, USER = 1234 };

static int master = -1, slave = -1;
static char name[64];

static void
open_pair (void)
{
  check (openpty (&master, &slave, name, NULL, NULL) == 0, "openpty", "errno %d", errno);
}

static void
close_pair (void)
{
  close (master);
  close (slave);
}

/* Tells whether the next bytes from FD are TEXT.  */
static bool
reads (int fd, const char *text)
{
  char got[256];
  size_t done = 0, length = strlen (text);
  while (done < length && poll (&(struct pollfd){ .fd = fd, .events = POLLIN }, 1, WAIT_MS) == 1)
    {
      ssize_t n = read (fd, got + done, length - done);
      if (n <= 0)
        break;
      done += n;
    }
  bool same = done == length && !memcmp (got, text, length);
  if (!same)
    printf ("got %zu bytes: %.*s\n", done, (int)done, got);
  return same;
}

static bool
types (const char *text)
{
  return write (master, text, strlen (text)) == (ssize_t)strlen (text);
}

static int
end_of (pid_t pid)
{
  int status = -1;
  for (int waits = 0; waitpid (pid, &status, WNOHANG) == 0; waits++)
    {
      if (waits == WAIT_MS / 10)
        kill (pid, SIGKILL);
      usleep (10000);
    }
  return status;
}

static void
test_data (void)
{
  struct termios modes;
  struct stat by_name, by_descriptor;
  open_pair ();
  check (isatty (master) && isatty (slave), "both-are-terminals", "errno %d", errno);
  check (ttyname (slave) && !strcmp (ttyname (slave), name) && !strcmp (ptsname (master), name),
         "names", "%s", name);
  check (stat (name, &by_name) == 0 && fstat (slave, &by_descriptor) == 0
             && by_name.st_ino == by_descriptor.st_ino && S_ISCHR (by_name.st_mode),
         "stat", "errno %d", errno);
  check (types ("typed\n") && reads (slave, "typed\n"), "input", "errno %d", errno);
  check (reads (master, "typed\r\n"), "echo", "another one");
  check (write (slave, "said\n", 5) == 5 && reads (master, "said\r\n"), "output", "errno %d",
         errno);
  tcgetattr (slave, &modes);
  cfmakeraw (&modes);
  check (tcsetattr (slave, TCSANOW, &modes) == 0 && types ("\003\004\r")
             && reads (slave, "\003\004\r"),
         "raw", "errno %d", errno);
  check (write (slave, "\n", 1) == 1 && reads (master, "\n"), "raw-output", "errno %d", errno);
  close_pair ();
}

static void
test_ends (void)
{
  char byte;
  struct pollfd wait = { .events = POLLIN };
  open_pair ();
  check (write (slave, "last", 4) == 4 && close (slave) == 0 && reads (master, "last"),
         "output-outlives-the-slave", "errno %d", errno);
  wait.fd = master;
  check (read (master, &byte, 1) < 0 && errno == EIO, "master-without-slave", "errno %d", errno);
  check (poll (&wait, 1, 0) == 1 && wait.revents & POLLHUP, "... hangs up", "0x%x", wait.revents);
  slave = open (name, O_RDWR | O_NOCTTY);
  check (slave >= 0 && write (slave, "!", 1) == 1 && reads (master, "!"), "slave-again", "errno %d",
         errno);
  close (master);
  wait.fd = slave;
  check (read (slave, &byte, 1) == 0 && write (slave, "x", 1) < 0 && errno == EIO,
         "slave-without-master", "errno %d", errno);
  check (poll (&wait, 1, 0) == 1 && wait.revents & POLLHUP, "... hangs up, too", "0x%x",
         wait.revents);
  check (open (name, O_RDWR | O_NOCTTY) < 0 && errno == ENOENT, "name-is-gone", "errno %d", errno);
  close (slave);
}

/* A master that does not read stops the programs, and no byte is lost when it reads again.  The
   same for programs that do not read.  */
static void
test_full (void)
{
  char block[1000];
  long written = 0, got = 0, n;
  int status = 0;
  open_pair ();
  memset (block, 'x', sizeof block);
  fcntl (slave, F_SETFL, O_NONBLOCK);
  while (written < 10000000 && (n = write (slave, block, sizeof block)) > 0)
    written += n;
  check (written > 1000 && written < 10000000 && errno == EAGAIN, "full-output",
         "%ld bytes, errno %d", written, errno);
  fcntl (slave, F_SETFL, 0);
  pid_t pid = fork ();
  if (pid == 0)
    {
      for (int i = 0; i < 100; i++)
        if (write (slave, block, sizeof block) != sizeof block)
          _exit (1);
      _exit (0);
    }
  close (slave);
  while ((n = read (master, block, sizeof block)) > 0)
    got += n;
  status = end_of (pid);
  check (status == 0 && errno == EIO && got == written + 100 * (long)sizeof block,
         "writer-waits-for-room", "status 0x%x, %ld of %ld bytes", status, got, written + 100000);
  close (master);

  open_pair ();
  memset (block, 'y', sizeof block);
  block[sizeof block - 1] = '\n';
  fcntl (master, F_SETFL, O_NONBLOCK);
  for (written = 0; written < 10000000 && (n = write (master, block, sizeof block)) > 0;)
    written += n;
  check (written > 4000 && written < 10000000, "full-input", "%ld bytes", written);
  fcntl (slave, F_SETFL, O_NONBLOCK);
  for (got = 0; (n = read (slave, block, sizeof block)) > 0;)
    got += n;
  check (got >= written / 1000 * 1000 && got <= written, "input-is-kept", "%ld of %ld bytes", got,
         written);
  close_pair ();
}

static volatile sig_atomic_t resized;

static void
note_size (int signal)
{
  resized++;
}

/* The program of the session in test_session.  Its answers go through the terminal.  */
static void
be_a_session (void)
{
  struct winsize size;
  int tty = open ("/dev/tty", O_RDWR);
  sigset_t none;
  sigemptyset (&none);
  signal (SIGWINCH, note_size);
  printf ("%d %d %d %d\n", getsid (0) == getpid (), tcgetpgrp (0) == getpid (), isatty (tty),
          tcgetsid (tty) == getpid ());
  fflush (stdout);
  while (!resized)
    sigsuspend (&none);
  ioctl (0, TIOCGWINSZ, &size);
  printf ("%d x %d\n", size.ws_col, size.ws_row);
  fflush (stdout);
  for (;;)
    pause ();
}

static void
test_session (void)
{
  struct winsize size = { .ws_row = 30, .ws_col = 90 };
  pid_t pid = forkpty (&master, NULL, NULL, NULL);
  if (pid == 0)
    be_a_session ();
  check (reads (master, "1 1 1 1\r\n"), "forkpty", "another answer");
  /* The program may not wait yet.  */
  for (int i = 0; i < 100 && poll (&(struct pollfd){ .fd = master, .events = POLLIN }, 1, 100) == 0;
       i++)
    {
      size.ws_row ^= 1;
      ioctl (master, TIOCSWINSZ, &size);
    }
  char expected[32];
  snprintf (expected, sizeof expected, "90 x %d\r\n", size.ws_row);
  check (reads (master, expected), "window-size", "not %s", expected);
  types ("\003");
  int status = end_of (pid);
  check (WIFSIGNALED (status) && WTERMSIG (status) == SIGINT, "interrupt-key", "status 0x%x",
         status);
  close (master);

  pid = forkpty (&master, NULL, NULL, NULL);
  if (pid == 0)
    for (;;)
      pause ();
  close (master);
  status = end_of (pid);
  check (WIFSIGNALED (status) && WTERMSIG (status) == SIGHUP, "hangup", "status 0x%x", status);
}

static void
test_jobs (void)
{
  int status = 0;
  pid_t pid = forkpty (&master, NULL, NULL, NULL);
  if (pid == 0)
    {
      char line[16];
      pid_t job = fork ();
      if (job == 0)
        {
          setpgid (0, 0);
          _exit (read (0, line, sizeof line) == 4 ? 7 : 8);
        }
      waitpid (job, &status, WUNTRACED);
      bool stopped = WIFSTOPPED (status) && WSTOPSIG (status) == SIGTTIN;
      tcsetpgrp (0, job);
      kill (job, SIGCONT);
      write (1, "go\n", 3);
      waitpid (job, &status, 0);
      _exit (stopped && WEXITSTATUS (status) == 7 ? 5 : 6);
    }
  check (reads (master, "go\r\n") && types ("job\n"), "job-in-the-background", "errno %d", errno);
  status = end_of (pid);
  check (status == 5 << 8, "... reads in the foreground", "status 0x%x", status);
  close (master);
}

/* When the leader ends, the others lose the terminal, and another session can have it.  */
static void
test_leader (void)
{
  int report[2], ready[2], tty;
  char answer = 0;
  open_pair ();
  pipe (report);
  pipe (ready);
  pid_t pid = fork ();
  if (pid == 0)
    {
      login_tty (dup (slave));
      if (fork () == 0)
        {
          signal (SIGHUP, SIG_IGN);
          write (ready[1], "", 1);
          while ((tty = open ("/dev/tty", O_RDWR)) >= 0)
            {
              close (tty);
              usleep (10000);
            }
          write (report[1], errno == ENXIO ? "y" : "n", 1);
          _exit (0);
        }
      if (fork () == 0)
        for (;;)
          pause (); /* SIGHUP ends it, and closes the pipe */
      read (ready[0], &answer, 1);
      _exit (0);
    }
  end_of (pid);
  close (report[1]);
  ssize_t got = read (report[0], &answer, 1);
  check (got == 1 && answer == 'y', "leader-ends", "%zd, errno %d, answer %d", got, errno, answer);
  check (read (report[0], &answer, 1) == 0, "... and its foreground group", "answer %d", answer);
  close (report[0]);
  close (ready[0]);
  close (ready[1]);
  pid = fork ();
  if (pid == 0)
    {
      setsid ();
      _exit (ioctl (slave, TIOCSCTTY, 0) == 0 && tcgetpgrp (slave) == getpid () ? 5 : errno);
    }
  int status = end_of (pid);
  check (status == 5 << 8, "another-session", "status 0x%x", status);
  close_pair ();
}

static int
open_tty (void)
{
  int tty = open ("/dev/tty", O_RDWR), error = errno;
  close (tty);
  return tty < 0 ? error : 0;
}

static void
test_setsid (void)
{
  open_pair ();
  pid_t pid = fork ();
  if (pid == 0)
    {
      if (setsid () != getpid () || open_tty () != ENXIO)
        _exit (1);
      open (name, O_RDWR | O_NOCTTY);
      if (open_tty () != ENXIO || tcgetpgrp (slave) >= 0 || errno != ENOTTY)
        _exit (2);
      open (name, O_RDWR);
      if (open_tty () || tcgetpgrp (slave) != getpid ())
        _exit (3);
      pid_t other = fork ();
      if (other == 0)
        {
          if (open_tty ())
            _exit (1);
          execl ("/bin/sh", "sh", "-c", ": </dev/tty", NULL);
        }
      if (end_of (other) != 0)
        _exit (4);
      other = fork ();
      if (other == 0)
        {
          setsid ();
          open (name, O_RDWR);
          _exit (open_tty () == ENXIO && ioctl (slave, TIOCSCTTY, 0) < 0 && errno == EPERM ? 0 : 1);
        }
      _exit (end_of (other) == 0 ? 0 : 5);
    }
  int status = end_of (pid);
  check (status == 0, "controlling-terminal", "status 0x%x", status);
  close_pair ();
}

static int
open_many (void)
{
  int count = 0;
  while (count < MANY && posix_openpt (O_RDWR | O_NOCTTY) >= 0)
    count++;
  return count;
}

static void
test_raw_reads (void)
{
  struct termios modes;
  struct pollfd wait = { .events = POLLIN };
  char got[8];
  open_pair ();
  wait.fd = slave;
  tcgetattr (slave, &modes);
  cfmakeraw (&modes);
  modes.c_cc[VMIN] = 0;
  modes.c_cc[VTIME] = 1;
  tcsetattr (slave, TCSANOW, &modes);
  check (poll (&wait, 1, 0) == 0 && read (slave, got, 8) == 0, "VTIME", "errno %d", errno);
  modes.c_cc[VMIN] = 3;
  tcsetattr (slave, TCSANOW, &modes);
  types ("ab");
  check (read (slave, got, 8) == 2, "VTIME-after-the-first-byte", "errno %d", errno);
  modes.c_cc[VTIME] = 0;
  tcsetattr (slave, TCSANOW, &modes);
  types ("ab");
  check (poll (&wait, 1, 0) == 0 && types ("c") && read (slave, got, 8) == 3, "VMIN", "errno %d",
         errno);
  close_pair ();
}

static void
test_flow (void)
{
  open_pair ();
  fcntl (slave, F_SETFL, O_NONBLOCK);
  check (types ("\023") && write (slave, "x", 1) < 0 && errno == EAGAIN, "stop-key", "errno %d",
         errno);
  check (types ("\021") && write (slave, "x", 1) == 1, "start-key", "errno %d", errno);
  check (tcflow (slave, TCOOFF) == 0 && write (slave, "x", 1) < 0 && tcflow (slave, TCOON) == 0
             && write (slave, "x", 1) == 1,
         "tcflow", "errno %d", errno);
  close_pair ();
}

/* With TOSTOP, a job in the background is stopped when it writes.  */
static void
test_output_of_jobs (void)
{
  int status = 0;
  pid_t pid = forkpty (&master, NULL, NULL, NULL);
  if (pid == 0)
    {
      struct termios modes;
      tcgetattr (0, &modes);
      modes.c_lflag |= TOSTOP;
      tcsetattr (0, TCSANOW, &modes);
      write (1, "front\n", 6);
      pid_t job = fork ();
      if (job == 0)
        {
          setpgid (0, 0);
          _exit (write (1, "job\n", 4) != 4);
        }
      waitpid (job, &status, WUNTRACED);
      bool stopped = WIFSTOPPED (status) && WSTOPSIG (status) == SIGTTOU;
      tcsetpgrp (0, job);
      kill (job, SIGCONT);
      waitpid (job, &status, 0);
      _exit (stopped && status == 0 ? 5 : 6);
    }
  check (reads (master, "front\r\njob\r\n"), "TOSTOP", "other output");
  status = end_of (pid);
  check (status == 5 << 8, "... stops the job", "status 0x%x", status);
  close (master);
}

static void
test_empty_reads (void)
{
  char byte;
  open_pair ();
  pid_t pid = fork ();
  if (pid == 0)
    _exit (read (slave, &byte, 0) != 0 || read (master, &byte, 0) != 0);
  int status = end_of (pid);
  check (status == 0, "read-of-no-bytes", "status 0x%x", status);
  close_pair ();
}

static void
test_output_count (void)
{
  int before = -1, after = -1;
  open_pair ();
  write (slave, "abc", 3);
  ioctl (slave, TIOCOUTQ, &before);
  check (reads (master, "abc") && ioctl (slave, TIOCOUTQ, &after) == 0 && before == 3 && after == 0,
         "TIOCOUTQ", "%d, then %d", before, after);
  close_pair ();
}

/* Anybody can get such an open.  Its requests must not fill the terminal's queue.  */
static void
test_select_without_access (void)
{
  int types = HURD_SELECT_WRITE;
  open_pair ();
  mach_port_t port = file_name_lookup (name, O_PATH, 0);
  int error = io_select (port, mig_get_reply_port (), WAIT_MS, &types);
  check (error == HURD_EBADF, "select-without-access", "error 0x%x", error);
  error = io_readable (port, &(vm_size_t){ 0 });
  check (error == HURD_EBADF, "input-count-without-access", "error 0x%x", error);
  error = tioctl_tiocoutq (port, &(int){ 0 });
  check (error == HURD_EBADF, "output-count-without-access", "error 0x%x", error);
  mach_port_deallocate (mach_task_self (), port);
  close_pair ();
}

static void
test_pin_without_access (void)
{
  string_t path;
  int waits = 0;
  open_pair ();
  mach_port_t port = file_name_lookup (name, O_PATH, 0);
  close_pair ();
  /* The kernel reports the closed ends a little later.  */
  while (term_get_nodename (port, path) == 0 && ++waits < WAIT_MS / 10)
    usleep (10000);
  check (waits < WAIT_MS / 10 && io_stat (port, &(io_statbuf_t){ 0 }) == 0,
         "open-without-access-keeps-no-terminal", "%d waits", waits);
  mach_port_deallocate (mach_task_self (), port);
}

/* Claims a new pseudo-terminal of USER's for LEADER, and hangs it up.  */
static int
claim_and_hang_up (mach_port_t leader)
{
  const int flags = HURD_O_READ | HURD_O_WRITE;
  mach_port_t folder = MACH_PORT_NULL, own = MACH_PORT_NULL, port = MACH_PORT_NULL, ctty;
  retry_type retry;
  string_t rest, path = "/";
  io_restrict_auth (file_name_lookup ("/dev/pts", O_RDONLY, 0), &folder, &(uid_t){ USER }, 1, NULL,
                    0);
  dir_lookup (folder, "ptmx", flags, 0, &retry, rest, &own);
  term_get_peername (own, path);
  dir_lookup (folder, strrchr (path, '/') + 1, flags, 0, &retry, rest, &port);
  int error = terminal_claim (port, leader, MACH_MSG_TYPE_COPY_SEND, getpid (), &ctty);
  mach_port_deallocate (mach_task_self (), port);
  mach_port_deallocate (mach_task_self (), own);
  return error;
}

/* Begins and ends sessions whose SIGHUP finds no answer.  Returns how many the server allows.  */
static int
claim_many (void)
{
  mach_port_t leader = MACH_PORT_NULL, unused;
  int count = 0, error = 0;
  setsid ();
  proc_identity (getproc (), &leader);
  proc_setmsgport (getproc (), MACH_PORT_NULL, &unused);
  for (; count < CLAIMS && !error; count++)
    error = claim_and_hang_up (leader);
  return error && error != HURD_EAGAIN ? 0 : count;
}

static void
test_ended_sessions (void)
{
  pid_t pid = fork ();
  if (pid == 0)
    _exit (claim_many ());
  int count = WEXITSTATUS (end_of (pid));
  check (count > 60 && count < CLAIMS, "limit-of-ended-sessions", "%d claims", count);
}

/* A program that takes all pseudo-terminals, and dies.  */
static void
test_many (void)
{
  int counts[2], status = 0;
  for (int i = 0; i < 2; i++)
    {
      int report[2];
      pipe (report);
      pid_t pid = fork ();
      if (pid == 0)
        {
          int count = open_many ();
          write (report[1], &count, sizeof count);
          kill (getpid (), SIGKILL);
        }
      read (report[0], &counts[i], sizeof counts[i]);
      status = end_of (pid);
      close (report[0]);
      close (report[1]);
      /* The kernel reports the closed masters a little later.  */
      for (int waits = 0; waits < 1000 && access ("/dev/pts/0", F_OK) == 0; waits++)
        usleep (10000);
    }
  check (counts[0] > 60 && counts[0] < 1000, "limit", "%d of %d", counts[0], MANY);
  check (WIFSIGNALED (status) && counts[1] > 60, "freed-when-unused", "%d, then %d", counts[0],
         counts[1]);
}

int
main (void)
{
  setvbuf (stdout, NULL, _IOLBF, 0); /* children must not inherit unwritten lines */
  test_data ();
  test_ends ();
  test_full ();
  test_session ();
  test_jobs ();
  test_raw_reads ();
  test_flow ();
  test_output_of_jobs ();
  test_leader ();
  test_setsid ();
  test_empty_reads ();
  test_output_count ();
  test_select_without_access ();
  test_pin_without_access ();
  test_ended_sessions ();
  test_many ();
  return check_result ("posix-terminals");
}
