/* SPDX-License-Identifier: GPL-2.0-or-later */
/* TCP.  */
#define _GNU_SOURCE
#include "inet-loopback.h"
#include <fcntl.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <sys/socket.h>
#include <unistd.h>

enum { stream_bytes = 4 << 20 };

static char out[1 << 16], in[1 << 16];

static int
listener (void)
{
  int fd = open_bound (SOCK_STREAM);
  NEED (listen (fd, 5) == 0);
  return fd;
}

static int
connect_to (int server)
{
  int fd = socket (AF_INET, SOCK_STREAM, 0);
  struct sockaddr_in name = name_of (server);
  NEED (fd >= 0 && connect (fd, (struct sockaddr *)&name, sizeof name) == 0);
  return fd;
}

static void
test_connecting (void)
{
  int server = listener (), gone = open_bound (SOCK_STREAM);
  struct sockaddr_in nobody = name_of (gone), peer = {};
  socklen_t length = sizeof peer;
  close (gone);
  int fd = socket (AF_INET, SOCK_STREAM, 0);
  errno = 0;
  CHECK (connect (fd, (struct sockaddr *)&nobody, sizeof nobody) < 0 && errno == ECONNREFUSED,
         "nobody listens: ECONNREFUSED");
  close (fd);
  NEED (fcntl (server, F_SETFL, O_NONBLOCK) == 0);
  errno = 0;
  CHECK (accept (server, NULL, NULL) < 0 && errno == EAGAIN,
         "accept does not wait with O_NONBLOCK");
  NEED (fcntl (server, F_SETFL, 0) == 0);
  fd = connect_to (server);
  struct pollfd wait = { .fd = server, .events = POLLIN };
  CHECK (poll (&wait, 1, 5000) == 1, "a connection makes the listening socket readable");
  int other = accept (server, (struct sockaddr *)&peer, &length);
  CHECK (other >= 0 && peer.sin_port == name_of (fd).sin_port, "accept says who it is");
  length = sizeof peer;
  CHECK (getpeername (fd, (struct sockaddr *)&peer, &length) == 0
             && peer.sin_port == name_of (server).sin_port,
         "getpeername");
  errno = 0;
  CHECK (connect (fd, (struct sockaddr *)&peer, sizeof peer) < 0 && errno == EISCONN,
         "connecting twice is EISCONN");
  CHECK (write (fd, "ping", 4) == 4 && read (other, in, sizeof in) == 4, "bytes pass");
  close (fd);
  CHECK (read (other, in, sizeof in) == 0, "the peer's close is the end of file");
  close (other);
  close (server);
}

static void
test_nonblocking_connect (void)
{
  int server = listener (), gone = open_bound (SOCK_STREAM), error = -1;
  struct sockaddr_in nobody = name_of (gone), name = name_of (server);
  socklen_t length = sizeof error;
  close (gone);
  int fd = socket (AF_INET, SOCK_STREAM, 0);
  NEED (fcntl (fd, F_SETFL, O_NONBLOCK) == 0);
  errno = 0;
  int result = connect (fd, (struct sockaddr *)&name, sizeof name);
  CHECK (result == 0 || errno == EINPROGRESS, "connect without waiting is in progress");
  struct pollfd wait = { .fd = fd, .events = POLLOUT };
  CHECK (poll (&wait, 1, 5000) == 1 && wait.revents & POLLOUT, "writable when connected");
  CHECK (getsockopt (fd, SOL_SOCKET, SO_ERROR, &error, &length) == 0 && error == 0,
         "without an error");
  close (fd);
  fd = socket (AF_INET, SOCK_STREAM, 0);
  NEED (fcntl (fd, F_SETFL, O_NONBLOCK) == 0);
  errno = 0;
  if (connect (fd, (struct sockaddr *)&nobody, sizeof nobody) < 0 && errno == EINPROGRESS)
    {
      wait.fd = fd;
      poll (&wait, 1, 5000);
      length = sizeof error;
      getsockopt (fd, SOL_SOCKET, SO_ERROR, &error, &length);
    }
  else
    {
      error = errno;
    }
  CHECK (error == ECONNREFUSED, "a refused one says so in SO_ERROR");
  close (fd);
  close (server);
}

static void *
send_much (void *argument)
{
  int fd = *(int *)argument;
  size_t length = 1, sent = 0;
  /* Sends pieces of all sizes; large ones travel out of line.  */
  while (sent < stream_bytes)
    {
      if (length > stream_bytes - sent)
        length = stream_bytes - sent;
      fill (out, length, (unsigned)sent);
      if (write (fd, out, length) != (ssize_t)length)
        break;
      sent += length;
      length = length * 3 / 2 + 1;
      if (length > sizeof out)
        length = 1;
    }
  shutdown (fd, SHUT_WR);
  return NULL;
}

static bool
receive_much (int fd)
{
  static char expected[sizeof out];
  size_t length = 1, got = 0;
  while (got < stream_bytes)
    {
      if (length > stream_bytes - got)
        length = stream_bytes - got;
      for (size_t have = 0; have < length;)
        {
          ssize_t n = read (fd, in + have, length - have);
          if (n <= 0)
            return false;
          have += (size_t)n;
        }
      fill (expected, length, (unsigned)got);
      if (memcmp (in, expected, length))
        return false;
      got += length;
      length = length * 3 / 2 + 1;
      if (length > sizeof out)
        length = 1;
    }
  return read (fd, in, sizeof in) == 0;
}

static void
test_stream (void)
{
  int server = listener (), a = connect_to (server), b = accept (server, NULL, NULL), on = 1;
  pthread_t thread;
  NEED (b >= 0 && !pthread_create (&thread, NULL, send_much, &a));
  CHECK (receive_much (b), "4 MiB in pieces of many sizes arrive whole, and then the end");
  pthread_join (thread, NULL);
  CHECK (write (b, "back", 4) == 4 && read (a, in, sizeof in) == 4,
         "after SHUT_WR the other direction still works");
  errno = 0;
  CHECK (send (a, "x", 1, MSG_NOSIGNAL) < 0 && errno == EPIPE, "sending after SHUT_WR is EPIPE");
  CHECK (setsockopt (b, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) == 0, "TCP_NODELAY");
  socklen_t length = sizeof on;
  on = 0;
  CHECK (getsockopt (b, IPPROTO_TCP, TCP_NODELAY, &on, &length) == 0 && on, "and it stays");
  on = 0;
  CHECK (getsockopt (b, SOL_SOCKET, SO_TYPE, &on, &length) == 0 && on == SOCK_STREAM, "SO_TYPE");
  close (a);
  close (b);
  close (server);
}

static int
option_of (int fd, int level, int option)
{
  int value = -1;
  socklen_t length = sizeof value;
  getsockopt (fd, level, option, &value, &length);
  return value;
}

static void
test_listener_options (void)
{
  static const struct
  {
    int level, option, value;
    const char *name;
  } options[] = {
    { IPPROTO_TCP, TCP_NODELAY, 1, "a listener passes on TCP_NODELAY" },
    { IPPROTO_TCP, TCP_KEEPIDLE, 11, "... and TCP_KEEPIDLE" },
    { IPPROTO_TCP, TCP_KEEPINTVL, 12, "... and TCP_KEEPINTVL" },
    { IPPROTO_TCP, TCP_KEEPCNT, 13, "... and TCP_KEEPCNT" },
    { SOL_SOCKET, SO_KEEPALIVE, 1, "... and SO_KEEPALIVE" },
    { IPPROTO_IP, IP_TTL, 14, "... and IP_TTL" },
  };
  for (size_t i = 0; i < sizeof options / sizeof *options; i++)
    {
      int level = options[i].level, option = options[i].option, value = options[i].value;
      bool good = true;
      for (int early = 0; early < 2; early++)
        {
          int server = early ? open_bound (SOCK_STREAM) : listener ();
          good &= setsockopt (server, level, option, &value, sizeof value) == 0;
          NEED (listen (server, 5) == 0);
          int a = connect_to (server), b = accept (server, NULL, NULL);
          good &= option_of (server, level, option) == value;
          good &= option_of (b, level, option) == value;
          close (a);
          close (b);
          close (server);
        }
      CHECK (good, options[i].name);
    }
  int server = listener (), zero = 0;
  set_receive_timeout (server, 2000);
  int a = connect_to (server), b = accept (server, NULL, NULL);
  struct timeval limit = {};
  socklen_t length = sizeof limit;
  CHECK (getsockopt (b, SOL_SOCKET, SO_RCVTIMEO, &limit, &length) == 0 && limit.tv_sec == 2,
         "... and SO_RCVTIMEO");
  CHECK (setsockopt (b, IPPROTO_TCP, TCP_KEEPINTVL, &zero, sizeof zero) < 0 && errno == EINVAL,
         "keepalives without a pause are refused");
  close (a);
  close (b);
  close (server);
}

static void
test_full_stream (void)
{
  int server = listener (), a = connect_to (server), b = accept (server, NULL, NULL);
  size_t sent = 0, got = 0;
  NEED (b >= 0 && fcntl (a, F_SETFL, O_NONBLOCK) == 0);
  ssize_t n;
  while ((n = write (a, out, sizeof out)) > 0 && sent < (64u << 20))
    sent += (size_t)n;
  CHECK (n < 0 && errno == EAGAIN && sent > 0, "a reader that does not read stops the writer");
  struct pollfd wait = { .fd = a, .events = POLLOUT };
  CHECK (poll (&wait, 1, 100) == 0, "which is not writable");
  while (got < sent && (n = read (b, in, sizeof in)) > 0)
    got += (size_t)n;
  CHECK (got == sent, "what was written can be read");
  CHECK (poll (&wait, 1, 5000) == 1 && wait.revents & POLLOUT, "after which it is writable again");
  close (a);
  close (b);
  close (server);
}

/* Writes until FD takes no more, and returns the number of bytes.  */
static size_t
write_all (int fd)
{
  size_t sent = 0;
  for (ssize_t n; (n = send (fd, out, sizeof out, MSG_DONTWAIT)) > 0;)
    sent += (size_t)n;
  return sent;
}

static bool
read_all (int fd, size_t length)
{
  for (ssize_t n; length && (n = read (fd, in, sizeof in)) > 0;)
    length -= (size_t)n;
  return !length;
}

static void
test_full_both_ways (void)
{
  enum { last_piece_us = 1100 * 1000 }; /* a timer sends the piece that closes a window */
  int server = listener (), a = connect_to (server), b = accept (server, NULL, NULL);
  NEED (b >= 0);
  size_t from_a = write_all (a), from_b = write_all (b);
  usleep (last_piece_us);
  CHECK (from_a && from_b && read_all (b, from_a) && read_all (a, from_b),
         "a connection that was full in both directions delivers everything");
  close (a);
  close (b);
  close (server);
}

static void
test_reset (void)
{
  int server = listener (), a = connect_to (server), b = accept (server, NULL, NULL);
  NEED (b >= 0);
  NEED (write (a, "unread", 6) == 6);
  struct pollfd wait = { .fd = b, .events = POLLIN };
  NEED (poll (&wait, 1, 5000) == 1);
  close (b);
  errno = 0;
  ssize_t n = read (a, in, sizeof in);
  CHECK (n < 0 && errno == ECONNRESET, "closing with unread data resets the connection");
  close (a);
  close (server);
}

static void
test_many (void)
{
  enum { rounds = 200 };
  int server = listener (), good = 0;
  for (int i = 0; i < rounds; i++)
    {
      int a = connect_to (server), b = accept (server, NULL, NULL);
      if (b >= 0 && write (a, "x", 1) == 1 && read (b, in, 1) == 1)
        good++;
      close (a);
      close (b);
    }
  CHECK (good == rounds, "200 connections, one after the other");
  close (server);
}

static void
send_and_await (int from, int to, size_t length)
{
  struct pollfd wait = { .fd = to, .events = POLLIN };
  NEED (write (from, out, length) == (ssize_t)length && poll (&wait, 1, 5000) == 1);
}

static void
check_waitall_ends (int from, int to, const char *name)
{
  send_and_await (from, to, 3);
  CHECK (recv (to, in, 10, MSG_WAITALL | MSG_PEEK) == 3 && recv (to, in, 10, MSG_WAITALL) == 3,
         name);
}

static void
test_waitall_ends (void)
{
  int server = listener (), a = connect_to (server), b = accept (server, NULL, NULL);
  send_and_await (a, b, 3);
  CHECK (recv (b, in, 10, MSG_WAITALL | MSG_DONTWAIT) == 3,
         "MSG_WAITALL returns what has come: with MSG_DONTWAIT");
  NEED (fcntl (b, F_SETFL, O_NONBLOCK) == 0);
  check_waitall_ends (a, b, "... with O_NONBLOCK");
  NEED (fcntl (b, F_SETFL, 0) == 0);
  set_receive_timeout (b, 20);
  check_waitall_ends (a, b, "... after SO_RCVTIMEO");
  set_receive_timeout (b, 5000);
  send_and_await (a, b, 3);
  send_and_await (b, a, 1);
  close (a); /* unread data makes this a reset */
  CHECK (recv (b, in, 10, MSG_WAITALL) == 3 && recv (b, in, 10, MSG_WAITALL) < 0
             && errno == ECONNRESET,
         "... and after a reset, which the next call reports");
  close (b);
  close (server);
}

/* Small segments fill the receiver long before they are many bytes.  */
static void
test_waitall_in_scarce_memory (void)
{
  enum { hoarders = 40, datagrams = 8, datagram_bytes = 60000, part = 100, limit_s = 20 };
  int server = listener (), a = connect_to (server), b = accept (server, NULL, NULL), on = 1;
  int hoarder[hoarders];
  NEED (setsockopt (a, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) == 0);
  for (int i = 0; i < part; i++)
    send_and_await (a, b, 1);
  for (int i = 0; i < hoarders; i++)
    {
      struct sockaddr_in name = name_of (hoarder[i] = open_bound (SOCK_DGRAM));
      for (int n = 0; n < datagrams; n++)
        sendto (hoarder[i], out, datagram_bytes, 0, (struct sockaddr *)&name, sizeof name);
    }
  send_and_await (a, b, part);
  set_receive_timeout (b, limit_s * 1000);
  double start = seconds ();
  CHECK (recv (b, in, 2 * part, MSG_WAITALL | MSG_PEEK) >= part
             && recv (b, in, 2 * part, MSG_WAITALL) == 2 * part && seconds () - start < limit_s / 2,
         "MSG_WAITALL ends while unread datagrams fill the memory");
  for (int i = 0; i < hoarders; i++)
    close (hoarder[i]);
  close (a);
  close (b);
  close (server);
}

void
test_streams (void)
{
  test_connecting ();
  test_nonblocking_connect ();
  test_stream ();
  test_listener_options ();
  test_full_stream ();
  test_full_both_ways ();
  test_reset ();
  test_many ();
  test_waitall_ends ();
  test_waitall_in_scarce_memory ();
}
