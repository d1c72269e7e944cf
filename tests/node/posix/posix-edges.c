/* SPDX-License-Identifier: GPL-2.0-or-later */
/* EPOLLET as event loops use it: no event is lost, and an idle descriptor gives none.  */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <pty.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/timerfd.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>
#include "check.h"

enum { WAIT_MS = 5000, ROUNDS = 2, SPARE_EVENTS = 4, ALL = EPOLLIN | EPOLLOUT | EPOLLRDHUP };

static int epoll = -1;
static char bytes[1 << 16];

/* Makes a new epoll descriptor, for FD alone.  */
static bool
watch (int fd, unsigned events)
{
  close (epoll);
  epoll = epoll_create1 (0);
  fcntl (fd, F_SETFL, O_NONBLOCK);
  return !epoll_ctl (epoll, EPOLL_CTL_ADD, fd, &(struct epoll_event){ .events = events | EPOLLET });
}

static unsigned
next (int timeout_ms)
{
  struct epoll_event event;
  return epoll_wait (epoll, &event, 1, timeout_ms) == 1 ? event.events : 0;
}

/* Tells whether an event with all of WANTED comes.  */
static bool
comes (unsigned wanted)
{
  unsigned got;
  for (int i = 0; i < SPARE_EVENTS && (got = next (WAIT_MS)); i++)
    if ((got & wanted) == wanted)
      return true;
  return false;
}

/* Tells whether the events end, although each is answered with reads.  */
static bool
rests (int fd)
{
  for (int i = 0; i < SPARE_EVENTS; i++)
    {
      while (read (fd, bytes, sizeof bytes) > 0)
        continue;
      if (!next (0))
        return true;
    }
  return false;
}

static void
test_named_pipe (void)
{
  mkfifo ("/tmp/edges", 0600);
  int fd = open ("/tmp/edges", O_RDONLY | O_NONBLOCK);
  watch (fd, EPOLLIN);
  for (int i = 0; i <= ROUNDS; i++)
    {
      int writer = open ("/tmp/edges", O_WRONLY);
      write (writer, "a", i < ROUNDS);
      close (writer);
      check (comes (i < ROUNDS ? EPOLLIN | EPOLLHUP : EPOLLHUP), "a writer of a named pipe",
             "number %d", i);
      check (rests (fd), "... and rest at its end", "number %d", i);
    }
  close (fd);
  unlink ("/tmp/edges");
}

static void
test_connection (const char *kind, int fd, int peer)
{
  long unread = 0, got;

  check (watch (fd, ALL) && comes (EPOLLOUT) && rests (fd), "an idle connection rests", "%s", kind);
  for (int i = 0; i < ROUNDS; i++)
    {
      write (peer, "a", 1);
      check (comes (EPOLLIN | EPOLLOUT), "each arrival is an event", "%s %d", kind, i);
    }
  recv (fd, bytes, 1, MSG_PEEK);
  check (!next (0) && rests (fd), "a peek is none", "%s", kind);
  while ((got = write (fd, bytes, sizeof bytes)) > 0)
    unread += got;
  while (unread > 0 && (got = read (peer, bytes, sizeof bytes)) > 0)
    unread -= got;
  check (comes (EPOLLOUT), "new room is an event", "%s", kind);
  write (peer, "a", 1);
  if (shutdown (peer, SHUT_WR) == 0)
    check (comes (EPOLLIN | EPOLLRDHUP), "an end behind data is told", "%s", kind);
  else
    check (dup2 (fd, peer) == peer && comes (EPOLLHUP), "a hangup is told", "%s", kind);
  check (rests (fd), "an ended connection rests", "%s", kind);
  close (fd);
  close (peer);
}

/* nginx watches a socket before it connects.  Linux gives that event only for TCP.  */
static void
test_sockets (const char *kind, struct sockaddr *name, socklen_t size)
{
  int listener = socket (name->sa_family, SOCK_STREAM, 0), fd;

  bind (listener, name, size);
  getsockname (listener, name, &size);
  listen (listener, ROUNDS);
  fd = socket (name->sa_family, SOCK_STREAM, 0);
  watch (fd, ALL);
  next (0);
  connect (fd, name, size);
  check (comes (EPOLLOUT), "connecting is an event", "%s", kind);
  test_connection (kind, fd, accept (listener, NULL, NULL));
  watch (listener, EPOLLIN);
  for (int i = 0; i < ROUNDS; i++)
    {
      connect (socket (name->sa_family, SOCK_STREAM, 0), name, size);
      check (comes (EPOLLIN) && !next (0), "each client is one event", "%s %d", kind, i);
    }
  close (listener);
}

static void
test_datagrams (const char *kind, struct sockaddr *name, socklen_t size)
{
  int fd = socket (name->sa_family, SOCK_DGRAM, 0), peer = socket (name->sa_family, SOCK_DGRAM, 0);

  bind (fd, name, size);
  watch (fd, EPOLLIN);
  for (int i = 0; i < ROUNDS; i++)
    {
      sendto (peer, "a", 1, 0, name, size);
      check (comes (EPOLLIN) && !next (0), "each datagram is one event", "%s %d", kind, i);
    }
  if (name->sa_family != AF_UNIX)
    return;
  watch (peer, EPOLLOUT);
  next (WAIT_MS);
  while (sendto (peer, bytes, sizeof bytes / 8, 0, name, size) > 0)
    continue;
  while (read (fd, bytes, sizeof bytes) > 0)
    continue;
  check (comes (EPOLLOUT), "a refused datagram can be sent again", "%s", kind);
}

static void
test_terminal (void)
{
  struct termios raw = {};
  int master, slave;

  cfmakeraw (&raw);
  openpty (&master, &slave, NULL, &raw, NULL);
  test_connection ("terminal", master, slave);
}

static void
test_second_hangup (void)
{
  int master, slave;

  openpty (&master, &slave, bytes, NULL, NULL);
  watch (master, EPOLLIN);
  close (slave);
  next (WAIT_MS);
  close (open (bytes, O_RDWR | O_NOCTTY));
  check (comes (EPOLLHUP), "each hangup of a terminal is an event", "none came");
  close (master);
}

/* Event loops take a short read for the end of the input.  */
static void
test_passed_descriptor (void)
{
  struct
  {
    struct cmsghdr head;
    int fd;
  } passed = {
    { .cmsg_len = CMSG_LEN (sizeof (int)), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS },
    STDOUT_FILENO
  };
  struct msghdr message = { .msg_iov = &(struct iovec){ bytes, 1 },
                            .msg_iovlen = 1,
                            .msg_control = &passed,
                            .msg_controllen = sizeof passed };
  int ends[2];

  socketpair (AF_UNIX, SOCK_STREAM, 0, ends);
  watch (ends[0], EPOLLIN);
  write (ends[1], "a", 1);
  sendmsg (ends[1], &message, 0);
  check (comes (EPOLLIN) && (read (ends[0], bytes, sizeof bytes) == 2 || comes (EPOLLIN)),
         "a read that stops before a descriptor leaves an event", "none came");
}

/* tokio and nginx do not read the eventfd that wakes them.  */
static void
test_counters (void)
{
  int fd = eventfd (0, 0), timer = timerfd_create (CLOCK_MONOTONIC, 0);

  watch (fd, EPOLLIN);
  for (int i = 0; i < ROUNDS; i++)
    {
      if (fork () == 0)
        _exit (eventfd_write (fd, 1));
      check (comes (EPOLLIN) && !next (0), "another process counts up", "round %d", i);
      wait (NULL);
    }
  watch (timer, EPOLLIN);
  for (int i = 0; i < ROUNDS; i++)
    {
      timerfd_settime (timer, 0, &(struct itimerspec){ { 0, 1000000 }, { 0, 1 } }, NULL);
      check (comes (EPOLLIN) && read (timer, bytes, sizeof bytes) > 0 && comes (EPOLLIN),
             "a timer rings again", "round %d", i);
    }
}

static void
test_timer_of_two (void)
{
  struct pollfd timer = { .fd = timerfd_create (CLOCK_MONOTONIC, 0), .events = POLLIN };
  int status, woken = 0;

  for (int i = 0; i < 2; i++)
    if (fork () == 0)
      {
        alarm (WAIT_MS / 1000);
        _exit (poll (&timer, 1, -1) != 1);
      }
  timerfd_settime (timer.fd, 0, &(struct itimerspec){ .it_value = { 0, 300000000 } }, NULL);
  while (wait (&status) > 0)
    woken += status == 0;
  check (woken == 2, "a timer wakes all that wait for it", "%d of 2", woken);
}

/* timerfd_gettime can be the first to find that the timer has rung.  */
static void
test_watched_timer (void)
{
  enum { TRIES = 10, RING_NS = 40000000 };
  int timer = timerfd_create (CLOCK_MONOTONIC, 0), status = 0;

  for (int i = 0; i < TRIES && status == 0; i++)
    {
      struct itimerspec left = { .it_value = { 0, RING_NS } };
      if (fork () == 0)
        {
          alarm (WAIT_MS / 1000);
          _exit (read (timer, bytes, sizeof bytes) <= 0);
        }
      timerfd_settime (timer, 0, &left, NULL);
      while (timerfd_gettime (timer, &left) == 0 && left.it_value.tv_nsec)
        continue;
      wait (&status);
    }
  check (status == 0, "a timer wakes its reader while another process looks at it", "status %#x",
         status);
}

/* The pauses put the select before the write in the server.  Each other order gives an event
   too.  */
static void
test_part_of_write (void)
{
  enum { PAUSE_US = 100000 };
  int ends[2];

  pipe (ends);
  write (ends[1], bytes, sizeof bytes);
  watch (ends[0], EPOLLIN);
  next (WAIT_MS);
  if (fork () == 0)
    {
      usleep (PAUSE_US);
      _exit (write (ends[1], bytes, sizeof bytes / 2) < 0);
    }
  if (fork () == 0)
    {
      usleep (2 * PAUSE_US);
      _exit (read (ends[0], bytes, sizeof bytes / 4) < 0);
    }
  check (comes (EPOLLIN), "a part of a waiting write is an event", "none came");
  read (ends[0], bytes, sizeof bytes / 2);
  while (wait (NULL) > 0)
    continue;
}

static void
test_refusals (void)
{
  check (!watch (open ("/dev/null", O_RDWR), ALL) && errno == EPERM, "/dev/null has no edges",
         "errno %d", errno);
}

int
main (void)
{
  struct sockaddr_un local = { AF_UNIX, "/tmp/edges" };
  struct sockaddr_in inet = { .sin_family = AF_INET, .sin_addr = { htonl (INADDR_LOOPBACK) } };

  alarm (100);
  test_named_pipe ();
  test_sockets ("local", (struct sockaddr *)&local, sizeof local);
  unlink (local.sun_path);
  test_datagrams ("local", (struct sockaddr *)&local, sizeof local);
  unlink (local.sun_path);
  test_sockets ("TCP", (struct sockaddr *)&inet, sizeof inet);
  test_datagrams ("UDP", (struct sockaddr *)&inet, sizeof inet);
  test_terminal ();
  test_second_hangup ();
  test_passed_descriptor ();
  test_counters ();
  test_timer_of_two ();
  test_watched_timer ();
  test_part_of_write ();
  test_refusals ();
  return check_result ("posix-edges");
}
