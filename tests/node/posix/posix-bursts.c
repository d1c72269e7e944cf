/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Ports and tables are full for a moment.  No signal is lost, and no call fails.  */
#define _GNU_SOURCE
#include <errno.h>
#include <netinet/in.h>
#include <pthread.h>
#include <pty.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>
#include "check.h"

enum {
  READERS = 280, /* more than a pipe, a terminal or a socket lets wait */
  CHILDREN = 8,  /* more than a message port takes */
  ARRIVAL_US = 300000,
  LIMIT_S = 20,
};

static void *
read_byte (void *fd)
{
  char byte;

  return (void *)(long)(read ((long)fd, &byte, 1) == 1 ? 0 : errno);
}

static void
test_readers (const char *name, int from, int to)
{
  static const char bytes[READERS];
  pthread_t threads[READERS];
  int failed = 0;

  for (int i = 0; i < READERS; i++)
    pthread_create (&threads[i], NULL, read_byte, (void *)(long)from);
  usleep (ARRIVAL_US);
  failed += write (to, bytes, READERS) != READERS;
  for (int i = 0; i < READERS; i++)
    {
      void *error;

      pthread_join (threads[i], &error);
      failed += error != NULL;
    }
  check (failed == 0, name, "%d of %d failed", failed, READERS);
}

static void
test_many_readers (void)
{
  struct termios raw = { .c_cflag = CREAD };
  int ends[2] = { -1, -1 };

  pipe (ends);
  test_readers ("many threads read one pipe", ends[0], ends[1]);
  cfmakeraw (&raw);
  openpty (&ends[1], &ends[0], NULL, &raw, NULL);
  test_readers ("many threads read one terminal", ends[0], ends[1]);
}

static void
test_many_network_readers (void)
{
  struct sockaddr_in place = { AF_INET, 0, { htonl (INADDR_LOOPBACK) } };
  int listener = socket (AF_INET, SOCK_STREAM, 0), fd = socket (AF_INET, SOCK_STREAM, 0);

  bind (listener, (struct sockaddr *)&place, sizeof place);
  getsockname (listener, (struct sockaddr *)&place, &(socklen_t){ sizeof place });
  listen (listener, 1);
  connect (fd, (struct sockaddr *)&place, sizeof place);
  test_readers ("many threads read one connection", accept (listener, NULL, NULL), fd);
}

/* Makes the message port of this process full, while vfork keeps it from receiving.  Then writes to
   READY, and stays so until it reads from GO.  */
static void
be_deaf (int ready, int go)
{
  pid_t children[CHILDREN];
  char byte;

  for (int i = 0; i < CHILDREN; i++)
    if ((children[i] = fork ()) == 0)
      _exit (sleep (LIMIT_S));
  if (vfork () == 0)
    {
      for (int i = 0; i < CHILDREN; i++)
        kill (children[i], SIGKILL);
      usleep (ARRIVAL_US);
      _exit (write (ready, "", 1) + read (go, &byte, 1));
    }
  _exit (sleep (LIMIT_S));
}

static void
test_full_port (void)
{
  int ready[2], go[2], status = 0, failed = 0;
  char byte;
  pid_t pid;

  pipe (ready);
  pipe (go);
  if ((pid = fork ()) == 0)
    be_deaf (ready[1], go[0]);
  read (ready[0], &byte, 1);
  failed = kill (pid, SIGSTOP) + kill (pid, SIGCONT) + kill (pid, SIGVTALRM);
  write (go[1], "", 1);
  waitpid (pid, &status, WUNTRACED);
  check (failed == 0, "signals to a process whose port is full", "%d failed", -failed);
  check (WIFSIGNALED (status) && WTERMSIG (status) == SIGVTALRM,
         "... arrive later, and SIGCONT has cancelled SIGSTOP", "status %x", status);
  kill (pid, SIGKILL);
}

/* A child of vfork refuses a stop before its exec, as any process refuses signals during one.  */
static void
test_refused_signal (void)
{
  int ready[2], go[2], status = 0, result;
  pid_t parent, pid = 0;

  pipe (ready);
  pipe (go);
  if ((parent = fork ()) == 0)
    {
      if (vfork () == 0)
        {
          pid_t self = getpid ();

          write (ready[1], &self, sizeof self);
          read (go[0], &self, 1);
          _exit (execl ("/bin/sleep", "sleep", "10", (char *)NULL));
        }
      waitpid (-1, &status, WUNTRACED);
      _exit (WIFSTOPPED (status) ? 0 : 1);
    }
  read (ready[0], &pid, sizeof pid);
  result = kill (pid, SIGSTOP);
  write (go[1], "", 1);
  waitpid (parent, &status, 0);
  check (result == 0 && status == 0, "a signal that must wait for an exec reaches the new program",
         "kill %d, status %x", result, status);
  kill (pid, SIGKILL);
}

int
main (void)
{
  test_full_port ();
  test_refused_signal ();
  test_many_readers ();
  test_many_network_readers ();
  return check_result ("posix-bursts");
}
