/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests Internet sockets over 127.0.0.1.  It is a plain POSIX program, and also runs on the build
   machine.  This shows that other systems behave in the same way.  Prints TAP.  The exit status is
   0 if all checks have passed.  */
#define _GNU_SOURCE
#include "inet-loopback.h"
#include <arpa/inet.h>
#include <pthread.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

enum { limit_s = 120 };

static int number, failures;

void
report (bool good, const char *name, const char *file, int line)
{
  printf ("%sok %d - %s\n", good ? "" : "not ", ++number, name);
  if (!good)
    {
      printf ("# %s:%d: errno %d (%s)\n", file, line, errno, strerror (errno));
      failures++;
    }
  fflush (stdout);
}

static void *
watch (void *unused)
{
  sleep (limit_s);
  printf ("Bail out! not done after %d s, during test %d\n", limit_s, number + 1);
  fflush (stdout);
  _exit (1);
}

struct sockaddr_in
local (int port)
{
  return (struct sockaddr_in){ .sin_family = AF_INET,
                               .sin_port = htons (port),
                               .sin_addr.s_addr = htonl (INADDR_LOOPBACK) };
}

struct sockaddr_in
name_of (int fd)
{
  struct sockaddr_in name = {};
  socklen_t length = sizeof name;
  NEED (getsockname (fd, (struct sockaddr *)&name, &length) == 0);
  return name;
}

int
open_bound (int type)
{
  int fd = socket (AF_INET, type, 0);
  NEED (fd >= 0);
  struct sockaddr_in name = local (0);
  NEED (bind (fd, (struct sockaddr *)&name, sizeof name) == 0);
  return fd;
}

double
seconds (void)
{
  struct timespec now;
  clock_gettime (CLOCK_MONOTONIC, &now);
  return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

void
set_receive_timeout (int fd, int ms)
{
  struct timeval time = { ms / 1000, ms % 1000 * 1000 };
  NEED (setsockopt (fd, SOL_SOCKET, SO_RCVTIMEO, &time, sizeof time) == 0);
}

void
fill (char *bytes, size_t length, unsigned seed)
{
  for (size_t i = 0; i < length; i++)
    bytes[i] = (char)((seed = seed * 1664525 + 1013904223) >> 24);
}

/* Returns whether a socket of TYPE at 127.0.1.1 and one at 127.0.0.2 can talk.  */
static bool
other_addresses_talk (int type)
{
  struct sockaddr_in names[2] = { local (0), local (0) }, from = {};
  socklen_t length = sizeof from;
  int fd[2];
  char byte;
  for (int i = 0; i < 2; i++)
    {
      names[i].sin_addr.s_addr = inet_addr (i ? "127.0.1.1" : "127.0.0.2");
      NEED ((fd[i] = socket (AF_INET, type, 0)) >= 0);
      NEED (bind (fd[i], (struct sockaddr *)&names[i], sizeof *names) == 0);
      names[i] = name_of (fd[i]);
      set_receive_timeout (fd[i], 5000);
    }
  NEED (type != SOCK_STREAM || listen (fd[1], 1) == 0);
  bool good = connect (fd[0], (struct sockaddr *)&names[1], sizeof *names) == 0
              && write (fd[0], "x", 1) == 1;
  if (type == SOCK_STREAM)
    {
      int other = good ? accept (fd[1], (struct sockaddr *)&from, &length) : -1;
      good = read (other, &byte, 1) == 1;
      close (other);
    }
  else
    {
      good = good && recvfrom (fd[1], &byte, 1, 0, (struct sockaddr *)&from, &length) == 1
             && sendto (fd[1], "y", 1, 0, (struct sockaddr *)&from, length) == 1
             && read (fd[0], &byte, 1) == 1;
    }
  close (fd[0]);
  close (fd[1]);
  return good && from.sin_addr.s_addr == names[0].sin_addr.s_addr;
}

int
main (void)
{
  pthread_t watcher;
  signal (SIGPIPE, SIG_IGN);
  NEED (!pthread_create (&watcher, NULL, watch, NULL));
  test_datagrams ();
  test_streams ();
  CHECK (other_addresses_talk (SOCK_DGRAM), "all of 127/8 is this machine: for UDP");
  CHECK (other_addresses_talk (SOCK_STREAM), "... and for TCP");
  printf ("1..%d\n", number);
  return failures != 0;
}
