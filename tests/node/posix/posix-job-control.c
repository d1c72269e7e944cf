/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Job control leaves no process stopped by mistake, and misses no member of a job.  The linker
   wraps requests to the process server, so that a test can act in the middle of a signal.  */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <hurd/process.h>
#include <hurd/process_identity.h>
#include <mach/thread_switch.h>
#include <poll.h>
#include <pty.h>
#include <signal.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include "check.h"
#include "silent.h"

enum { MEMBERS = 3, WAIT_MS = 5000, SETTLE_US = 200000 };

static int master, slave;

static struct
{
  unsigned members;      /* get the signal first */
  void (*act) (void);    /* then this is called once */
  bool awaits_orphaning; /* a stop is reported only after the parent has ended */
} meanwhile;

kern_return_t __real_proc_signal_ports (process_t, pid_t, task_t *, mach_port_t *);
kern_return_t __wrap_proc_signal_ports (process_t, pid_t, task_t *, mach_port_t *);
kern_return_t __real_proc_mark_stop (process_t, int, int);
kern_return_t __wrap_proc_mark_stop (process_t, int, int);

kern_return_t
__wrap_proc_signal_ports (process_t process, pid_t pid, task_t *task, mach_port_t *port)
{
  void (*act) (void) = meanwhile.act;

  if (act && meanwhile.members-- == 0)
    {
      meanwhile.act = NULL;
      act ();
    }
  return __real_proc_signal_ports (process, pid, task, port);
}

kern_return_t
__wrap_proc_mark_stop (process_t process, int signal, int code)
{
  int pid, parent, is_orphaned = false;

  if (meanwhile.awaits_orphaning && proc_getpids (process, &pid, &parent, &is_orphaned) == 0)
    proc_kill (process, parent);
  while (meanwhile.awaits_orphaning && !is_orphaned)
    proc_getpids (process, &pid, &parent, &is_orphaned);
  return __real_proc_mark_stop (process, signal, code);
}

/* Starts a child in GROUP, or in a new one.  It ends when it has read a byte from FD.  */
static pid_t
start_member (pid_t group, int fd)
{
  pid_t child = fork ();

  if (child == 0)
    _exit (read (fd, &(char){ 0 }, 1) != 1);
  setpgid (child, group);
  return child;
}

/* Returns the signal that has stopped or ended the next child, or 0 after an exit with 0.  */
static int
next_change (void)
{
  int status = 0;

  if (waitpid (-1, &status, WUNTRACED) < 0)
    return -1;
  return WIFSTOPPED (status)    ? WSTOPSIG (status)
         : WIFSIGNALED (status) ? WTERMSIG (status)
                                : status;
}

static pid_t job;

static void
continue_job (void)
{
  if (next_change () != SIGTSTP)
    _exit (2);
  kill (-job, SIGCONT);
}

static bool
continues_during_stop (void)
{
  int ends[2], ended = 0;

  pipe (ends);
  for (int i = 0; i < MEMBERS; i++)
    {
      pid_t member = start_member (job, ends[0]);
      job = job ? job : member;
      kill (member, SIGCHLD); /* returns when the member takes signals */
    }
  meanwhile.members = 1;
  meanwhile.act = continue_job;
  kill (-job, SIGTSTP);
  write (ends[1], "123", MEMBERS);
  while (ended < MEMBERS && next_change () == 0)
    ended++;
  return ended == MEMBERS && !meanwhile.act;
}

static enum reader { READER_RUNS, READER_SENDS, READER_GOES_ON } volatile *reader;

static void
await_reader (enum reader wanted)
{
  while (*reader != wanted)
    thread_switch (MACH_PORT_NULL, SWITCH_OPTION_WAIT, 1);
}

static void
send_slowly (void)
{
  *reader = READER_SENDS;
  await_reader (READER_GOES_ON);
}

static bool
continues_while_reader_sends (void)
{
  int ends[2];

  reader = mmap (NULL, sizeof *reader, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  pipe (ends);
  job = start_member (0, ends[0]);
  if (fork () == 0)
    {
      setpgid (0, job);
      meanwhile.act = send_slowly;
      _exit (read (slave, &(char){ 0 }, 1) != 1 || write (ends[1], "", 1) != 1);
    }
  await_reader (READER_SENDS);
  tcsetpgrp (slave, job);
  kill (-job, SIGCONT);
  *reader = READER_GOES_ON;
  write (master, "\n", 1);
  return next_change () == 0 && next_change () == 0;
}

static bool
shell_ends_while_job_stops (void)
{
  struct pollfd end = { .events = POLLIN };
  int ends[2];

  pipe (ends);
  if (fork () == 0)
    {
      if (fork () == 0)
        {
          setpgid (0, 0);
          meanwhile.awaits_orphaning = true;
          raise (SIGTSTP);
        }
      pause ();
    }
  close (ends[1]);
  end.fd = ends[0];
  return next_change () == SIGKILL && poll (&end, 1, WAIT_MS) == 1;
}

static bool
member_has_left_terminal (void)
{
  signal (SIGINT, SIG_IGN);
  if (fork () == 0)
    {
      signal (SIGINT, SIG_DFL);
      ioctl (slave, TIOCNOTTY);
      write (master, "\3", 1);
      _exit (usleep (WAIT_MS * 1000));
    }
  return next_change () == SIGINT;
}

static bool
leader_leaves_terminal (void)
{
  int ends[2];

  pipe (ends);
  tcsetpgrp (slave, start_member (0, ends[0]));
  if (ioctl (slave, TIOCNOTTY) != 0 || next_change () != SIGHUP)
    return false;
  if (fork () == 0)
    _exit (setsid () < 0 || ioctl (slave, TIOCSCTTY, 0) != 0);
  return next_change () == 0;
}

static bool
leader_ignores_own_hangup (void)
{
  signal (SIGHUP, SIG_IGN);
  int result = ioctl (slave, TIOCNOTTY);
  signal (SIGHUP, SIG_DFL);
  usleep (SETTLE_US);
  return result == 0;
}

static bool
reads_after_session (void)
{
  char byte;
  int ends[2];

  pipe (ends);
  signal (SIGHUP, SIG_IGN);
  write (master, "\n\n", 2);
  read (slave, &byte, 1);
  if (fork () == 0)
    _exit (read (ends[0], &byte, 1) != 1 || read (slave, &byte, 1) != 1);
  ioctl (slave, TIOCNOTTY);
  write (ends[1], "", 1);
  return next_change () == 0;
}

/* KEYS come while a session's leader waits for a line.  NULL: the master is closed instead.  */
static void
test_signal_first (const char *keys, int wanted, const char *name)
{
  pid_t leader = forkpty (&master, NULL, NULL, NULL);

  if (leader == 0)
    _exit (write (1, "x", 1) != 1 || read (0, &(char){ 0 }, 1) < 0);
  read (master, &(char){ 0 }, 1);
  usleep (SETTLE_US);
  if (keys)
    write (master, keys, strlen (keys));
  else
    close (master);
  int status = status_in_time (leader);
  check (status == wanted, name, "status %#x", status);
  if (keys)
    close (master);
}

/* The leader waits for a job in the foreground, like a script that has started a shell.  */
static void
test_leader_first (void)
{
  pid_t leader = forkpty (&master, NULL, NULL, NULL);

  if (leader == 0)
    {
      job = fork ();
      while (job == 0)
        pause ();
      _exit (setpgid (job, job) || tcsetpgrp (0, job) || write (1, "x", 1) != 1 || wait (NULL) < 0);
    }
  read (master, &(char){ 0 }, 1);
  close (master);
  int status = status_in_time (leader);
  check (status == SIGHUP, "a hangup ends the leader before its job", "status %#x", status);
}

/* Returns a descriptor for FD's file that has come through a socket.  */
static int
received (int fd)
{
  alignas (struct cmsghdr) char control[CMSG_SPACE (sizeof fd)] = "";
  struct msghdr message = { .msg_iov = &(struct iovec){ &(char){ 0 }, 1 },
                            .msg_iovlen = 1,
                            .msg_control = control,
                            .msg_controllen = sizeof control };
  struct cmsghdr *item = CMSG_FIRSTHDR (&message);
  int ends[2];

  *item = (struct cmsghdr){ .cmsg_len = CMSG_LEN (sizeof fd),
                            .cmsg_level = SOL_SOCKET,
                            .cmsg_type = SCM_RIGHTS };
  memcpy (CMSG_DATA (item), &fd, sizeof fd);
  socketpair (AF_UNIX, SOCK_STREAM, 0, ends);
  if (sendmsg (ends[0], &message, 0) != 1 || recvmsg (ends[1], &message, 0) != 1)
    return -1;
  memcpy (&fd, CMSG_DATA (item), sizeof fd);
  return fd;
}

static bool
reads_received_terminal (void)
{
  write (master, "\n", 1);
  if (fork () == 0)
    _exit (setpgid (0, 0) != 0 || read (received (slave), &(char){ 0 }, 1) != 1);
  return next_change () == SIGTTIN;
}

/* Runs SHELL as the leader of a new terminal's session.  */
static void
test (bool (*shell) (void), const char *name)
{
  openpty (&master, &slave, NULL, NULL, NULL);
  pid_t leader = fork ();

  if (leader == 0)
    _exit (setsid () < 0 || ioctl (slave, TIOCSCTTY, 0) != 0 || !shell ());
  int status = status_in_time (leader);
  check (status == 0, name, "status %#x", status);
  close (master);
  close (slave);
}

int
main (void)
{
  setlinebuf (stdout);
  test (continues_during_stop, "SIGCONT cancels a group's stop that has reached only one member");
  test (continues_while_reader_sends, "... and a SIGTTIN that is under way at fg");
  test (shell_ends_while_job_stops, "a job that stops just as its shell ends gets SIGHUP");
  test (member_has_left_terminal, "^C reaches a member without a controlling terminal");
  test (leader_leaves_terminal,
        "a leader's TIOCNOTTY hangs up the foreground, and frees the terminal");
  test (leader_ignores_own_hangup, "... and its SIGHUP comes during the call");
  test (reads_after_session, "... and ends job control for the other members");
  test_signal_first (NULL, SIGHUP, "SIGHUP comes before the end of the file");
  test_signal_first ("\3\n", SIGINT, "... and SIGINT before the next line");
  test_leader_first ();
  test (reads_received_terminal, "job control applies to a terminal that came through a socket");
  return check_result ("posix-job-control");
}
