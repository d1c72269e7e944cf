/* SPDX-License-Identifier: GPL-2.0-or-later */
/* UDP, addresses, and waiting for several sockets.  */
#define _GNU_SOURCE
#include "inet-loopback.h"
#include "mach/datagram_records.h"
#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/udp.h>
#include <poll.h>
#include <pthread.h>
#include <sys/ioctl.h>
#include <sys/select.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

enum { datagram_max = 65507 };

static char out[1 << 16], in[1 << 16];

static bool
datagram_arrives (int from, int to, size_t length)
{
  struct sockaddr_in name = name_of (to), source;
  socklen_t source_length = sizeof source;
  fill (out, length, (unsigned)length);
  memset (in, 0, sizeof in);
  if (sendto (from, out, length, 0, (struct sockaddr *)&name, sizeof name) != (ssize_t)length)
    return false;
  if (recvfrom (to, in, sizeof in, 0, (struct sockaddr *)&source, &source_length)
      != (ssize_t)length)
    return false;
  return !memcmp (in, out, length) && source_length == sizeof source
         && source.sin_port == name_of (from).sin_port
         && source.sin_addr.s_addr == htonl (INADDR_LOOPBACK);
}

static void
test_datagram_sizes (int a, int b)
{
  static const size_t sizes[]
      = { 0, 1, 7, 8, 512, 1472, 1473, 2048, 2049, 9000, 32768, datagram_max };
  for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++)
    {
      char text[64];
      snprintf (text, sizeof text, "a datagram of %zu bytes arrives, with its source", sizes[i]);
      CHECK (datagram_arrives (a, b, sizes[i]), text);
    }
  struct sockaddr_in name = name_of (b);
  errno = 0;
  CHECK (sendto (a, out, datagram_max + 1, 0, (struct sockaddr *)&name, sizeof name) < 0
             && errno == EMSGSIZE,
         "one byte more than the largest is EMSGSIZE");
}

static void
test_datagram_reading (int a, int b)
{
  struct sockaddr_in name = name_of (b);
  set_receive_timeout (b, 5000);
  CHECK (read (b, in, 0) == 0, "a read of no bytes does not wait");
  sendto (a, "0123456789", 10, 0, (struct sockaddr *)&name, sizeof name);
  CHECK (read (b, in, 0) == 0, "... and takes no datagram");
  CHECK (recv (b, in, sizeof in, MSG_PEEK) == 10, "MSG_PEEK sees it");
  int waiting = 0;
  CHECK (ioctl (b, FIONREAD, &waiting) == 0 && waiting == 10, "FIONREAD says its length");
  struct iovec part = { in, 4 };
  struct msghdr message = { .msg_iov = &part, .msg_iovlen = 1 };
  CHECK (recvmsg (b, &message, 0) == 4 && message.msg_flags & MSG_TRUNC,
         "a short buffer cuts it, and MSG_TRUNC says so");
  errno = 0;
  CHECK (recv (b, in, sizeof in, MSG_DONTWAIT) < 0 && errno == EAGAIN,
         "the rest is gone; MSG_DONTWAIT does not wait");
  NEED (fcntl (b, F_SETFL, O_NONBLOCK) == 0);
  errno = 0;
  CHECK (recv (b, in, sizeof in, 0) < 0 && errno == EAGAIN, "O_NONBLOCK does not wait");
  NEED (fcntl (b, F_SETFL, 0) == 0);
  set_receive_timeout (b, 150);
  double before = seconds ();
  errno = 0;
  bool timed_out = recv (b, in, sizeof in, 0) < 0 && errno == EAGAIN;
  double took = seconds () - before;
  CHECK (timed_out && took > 0.1 && took < 5, "SO_RCVTIMEO ends a wait");
  set_receive_timeout (b, 0);
}

static void
test_datagram_connection (int a, int b)
{
  struct sockaddr_in name = name_of (b), peer = {};
  socklen_t length = sizeof peer;
  errno = 0;
  CHECK (send (a, "x", 1, 0) < 0 && (errno == EDESTADDRREQ || errno == ENOTCONN),
         "sending without an address needs a connection");
  NEED (connect (a, (struct sockaddr *)&name, sizeof name) == 0);
  CHECK (getpeername (a, (struct sockaddr *)&peer, &length) == 0 && peer.sin_port == name.sin_port,
         "getpeername after connect");
  CHECK (write (a, "hello", 5) == 5 && read (b, in, sizeof in) == 5,
         "write and read on a connected socket");
  name.sin_addr.s_addr = INADDR_ANY;
  NEED (connect (a, (struct sockaddr *)&name, sizeof name) == 0);
  CHECK (getpeername (a, (struct sockaddr *)&peer, &length) == 0
             && peer.sin_addr.s_addr == htonl (INADDR_LOOPBACK),
         "a connection to 0.0.0.0 stays on this machine");
}

/* Nobody receives at the peer's port.  */
static void
test_datagram_refused (void)
{
  int a = open_bound (SOCK_DGRAM), b = open_bound (SOCK_DGRAM), error = 0;
  struct sockaddr_in name = name_of (b);
  socklen_t size = sizeof error;
  close (b);
  NEED (connect (a, (struct sockaddr *)&name, sizeof name) == 0);
  set_receive_timeout (a, 10000);
  errno = 0;
  CHECK (send (a, "x", 1, 0) == 1 && recv (a, in, sizeof in, 0) < 0 && errno == ECONNREFUSED,
         "a connected socket without a peer is ECONNREFUSED");
  CHECK (getsockopt (a, SOL_SOCKET, SO_ERROR, &error, &size) == 0 && error == 0,
         "the error is reported once");
  close (a);
}

/* If more datagrams are sent than the queue holds, some arrive whole, and the others are
   dropped.  */
static void
test_datagram_bound (void)
{
  enum { sent = 4000, size = 1000 };
  int a = open_bound (SOCK_DGRAM), b = open_bound (SOCK_DGRAM), got = 0;
  struct sockaddr_in name = name_of (b);
  int room = 64 << 10;
  NEED (setsockopt (b, SOL_SOCKET, SO_RCVBUF, &room, sizeof room) == 0);
  for (int i = 0; i < sent; i++)
    {
      memcpy (out, &i, sizeof i);
      sendto (a, out, size, 0, (struct sockaddr *)&name, sizeof name);
    }
  bool ordered = true;
  for (int last = -1, i; recv (b, in, sizeof in, MSG_DONTWAIT) == size; got++, last = i)
    {
      memcpy (&i, in, sizeof i);
      ordered = ordered && i > last;
    }
  CHECK (got > 10 && got < sent && ordered, "the queue is bounded by SO_RCVBUF, and in order");
  close (a);
  close (b);
}

/* One send makes several datagrams, and one receive may return several.  */
static void
test_datagram_batches (void)
{
  enum { size = 1400, pieces = 20, last = 100, total = (pieces - 1) * size + last };
  int a = open_bound (SOCK_DGRAM), b = open_bound (SOCK_DGRAM), segment = size, on = 1;
  struct sockaddr_in name = name_of (b);
  fill (out, total, 3);
  if (setsockopt (a, IPPROTO_UDP, UDP_SEGMENT, &segment, sizeof segment) < 0
      || setsockopt (b, IPPROTO_UDP, UDP_GRO, &on, sizeof on) < 0)
    {
      CHECK (false, "UDP_SEGMENT and UDP_GRO can be set");
      return;
    }
  CHECK (sendto (a, out, total, 0, (struct sockaddr *)&name, sizeof name) == total,
         "UDP_SEGMENT takes more than a datagram");
  size_t got = 0;
  bool good = true;
  set_receive_timeout (b, 5000);
  while (good && got < total)
    {
      union
      {
        struct cmsghdr header;
        char room[CMSG_SPACE (sizeof (int))];
      } control = {};
      struct iovec part = { in, sizeof in };
      struct msghdr message = {
        .msg_iov = &part, .msg_iovlen = 1, .msg_control = &control, .msg_controllen = sizeof control
      };
      ssize_t n = recvmsg (b, &message, 0);
      int told = 0;
      struct cmsghdr *item = CMSG_FIRSTHDR (&message);
      if (item && item->cmsg_level == IPPROTO_UDP && item->cmsg_type == UDP_GRO)
        memcpy (&told, CMSG_DATA (item), sizeof told);
      good = n > 0 && got + (size_t)n <= total && !memcmp (in, out + got, (size_t)n)
             && (told == size || (!told && n <= size));
      got += n > 0 ? (size_t)n : 0;
    }
  CHECK (good && got == total,
         "UDP_GRO says what size the datagrams had, and the bytes are all there");
  close (a);
  close (b);
}

#ifdef __DROVE_NODE__ /* Linux has no such option */
/* Returns whether *AT has a datagram of LENGTH bytes from the socket FROM, and steps over it.  */
static bool
has_record (const char **at, int from, size_t length)
{
  struct datagram_record record;
  memcpy (&record, *at, sizeof record);
  *at += sizeof record + length;
  return record.ip == htonl (INADDR_LOOPBACK) && record.port == name_of (from).sin_port
         && record.bytes == length && !memcmp (*at - length, out, length);
}

static void
test_datagram_records (void)
{
  enum { head = sizeof (struct datagram_record) };
  int a = open_bound (SOCK_DGRAM), b = open_bound (SOCK_DGRAM), to = open_bound (SOCK_DGRAM);
  int on = 1;
  struct sockaddr_in name = name_of (to);
  const char *at = in;
  fill (out, datagram_max, 5);
  CHECK (setsockopt (to, IPPROTO_UDP, UDP_RECORDS, &on, sizeof on) == 0, "UDP_RECORDS can be set");
  set_receive_timeout (to, 5000);
  sendto (a, out, 3, 0, (struct sockaddr *)&name, sizeof name);
  sendto (b, out, 0, 0, (struct sockaddr *)&name, sizeof name);
  sendto (a, out, 3000, 0, (struct sockaddr *)&name, sizeof name);
  sendto (b, out, datagram_max, 0, (struct sockaddr *)&name, sizeof name);
  CHECK (recv (to, in, UDP_RECORDS_BYTES - 1, 0) < 0 && errno == EINVAL,
         "UDP_RECORDS refuses a small buffer");
  CHECK (recv (to, in, sizeof in, 0) == 3 * head + 3003 && has_record (&at, a, 3)
             && has_record (&at, b, 0) && has_record (&at, a, 3000),
         "UDP_RECORDS joins datagrams of any sender and length");
  at = in;
  CHECK (recv (to, in, sizeof in, 0) == head + datagram_max && has_record (&at, b, datagram_max),
         "UDP_RECORDS keeps a datagram that does not fit for the next receive");
  close (a);
  close (b);
  close (to);
}
#endif

/* The loopback interface takes datagrams that are too large for any card.  */
static void
test_datagram_whole (void)
{
  int a = open_bound (SOCK_DGRAM), b = open_bound (SOCK_DGRAM), how = IP_PMTUDISC_DO;
  socklen_t length = sizeof how;
  CHECK (setsockopt (a, IPPROTO_IP, IP_MTU_DISCOVER, &how, sizeof how) == 0,
         "fragments can be forbidden");
  how = 0;
  CHECK (getsockopt (a, IPPROTO_IP, IP_MTU_DISCOVER, &how, &length) == 0 && how == IP_PMTUDISC_DO,
         "and are then");
  CHECK (datagram_arrives (a, b, 20000),
         "then a large datagram still arrives where it need not be cut");
  struct sockaddr_in elsewhere = local (2345);
  elsewhere.sin_addr.s_addr = htonl (0x0a4d0063); /* a bare node's network, 10.77.0.99 */
  close (a);
  NEED ((a = socket (AF_INET, SOCK_DGRAM, 0)) >= 0);
  how = IP_PMTUDISC_DO;
  NEED (!setsockopt (a, IPPROTO_IP, IP_MTU_DISCOVER, &how, sizeof how));
  errno = 0;
  CHECK (sendto (a, out, 20000, 0, (struct sockaddr *)&elsewhere, sizeof elsewhere) < 0
             && (errno == EMSGSIZE || errno == ENETUNREACH),
         "where it would have to be cut it is EMSGSIZE");
  close (a);
  close (b);
}

static void
test_addresses (void)
{
  int a = open_bound (SOCK_DGRAM), b = socket (AF_INET, SOCK_DGRAM, 0);
  struct sockaddr_in name = name_of (a), foreign = local (0);
  CHECK (name.sin_port != 0, "binding to port 0 gives a port");
  errno = 0;
  CHECK (bind (b, (struct sockaddr *)&name, sizeof name) < 0 && errno == EADDRINUSE,
         "a port in use is EADDRINUSE");
  foreign.sin_addr.s_addr = htonl (0xc0000201);
  errno = 0;
  CHECK (bind (b, (struct sockaddr *)&foreign, sizeof foreign) < 0 && errno == EADDRNOTAVAIL,
         "another machine's address is EADDRNOTAVAIL");
  close (a);
  CHECK (bind (b, (struct sockaddr *)&name, sizeof name) == 0,
         "a closed socket's port is free again");
  close (b);
}

/* ---- waiting ---- */

struct later
{
  int fd;
  struct sockaddr_in to;
};

static void *
send_later (void *argument)
{
  struct later *later = argument;
  usleep (150000);
  sendto (later->fd, "late", 4, 0, (struct sockaddr *)&later->to, sizeof later->to);
  return NULL;
}

static void
test_waiting (void)
{
  int a = open_bound (SOCK_DGRAM), b = open_bound (SOCK_DGRAM);
  struct pollfd wait = { .fd = b, .events = POLLIN };
  CHECK (poll (&wait, 1, 0) == 0, "poll with time 0 says that nothing is there");
  double before = seconds ();
  bool nothing = poll (&wait, 1, 200) == 0;
  double took = seconds () - before;
  CHECK (nothing && took > 0.15 && took < 5, "poll's time ends");
  wait.events = POLLOUT;
  CHECK (poll (&wait, 1, 1000) == 1 && wait.revents == POLLOUT, "a datagram socket is writable");

  struct later later = { a, name_of (b) };
  pthread_t thread;
  NEED (!pthread_create (&thread, NULL, send_later, &later));
  wait.events = POLLIN;
  CHECK (poll (&wait, 1, 10000) == 1 && wait.revents == POLLIN, "poll wakes for a datagram");
  pthread_join (thread, NULL);
  CHECK (recv (b, in, sizeof in, 0) == 4, "which is there");

  NEED (!pthread_create (&thread, NULL, send_later, &later));
  fd_set set;
  FD_ZERO (&set);
  FD_SET (b, &set);
  struct timeval time = { 10, 0 };
  CHECK (select (b + 1, &set, NULL, NULL, &time) == 1 && FD_ISSET (b, &set),
         "select wakes for a datagram");
  pthread_join (thread, NULL);
  CHECK (recv (b, in, sizeof in, 0) == 4, "which is there, too");

  NEED (!pthread_create (&thread, NULL, send_later, &later));
  CHECK (recv (b, in, sizeof in, 0) == 4, "a blocking recv wakes");
  pthread_join (thread, NULL);
  close (a);
  close (b);
}

void
test_datagrams (void)
{
  int a = open_bound (SOCK_DGRAM), b = open_bound (SOCK_DGRAM);
  test_datagram_sizes (a, b);
  test_datagram_reading (a, b);
  test_datagram_connection (a, b);
  test_datagram_refused ();
  test_datagram_bound ();
  test_datagram_batches ();
#ifdef __DROVE_NODE__
  test_datagram_records ();
#endif
  test_datagram_whole ();
  test_addresses ();
  test_waiting ();
}
