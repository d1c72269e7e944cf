/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests Internet sockets over 127.0.0.1, and local sockets with names.  */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include <hurd.h>
#include <hurd/socket.h>
#include <hurd_abi.h>
#include "check.h"
#include "names.h"

enum { DATAGRAMS = 200, STREAM_BYTES = 1 << 20 };

static struct sockaddr_in
loopback (int port)
{
  return (struct sockaddr_in){ .sin_family = AF_INET,
                               .sin_port = htons (port),
                               .sin_addr.s_addr = htonl (INADDR_LOOPBACK) };
}

static double
seconds (void)
{
  struct timespec now;
  clock_gettime (CLOCK_MONOTONIC, &now);
  return now.tv_sec + now.tv_nsec / 1e9;
}

static int
bound (int type, struct sockaddr_in *name)
{
  socklen_t size = sizeof *name;
  int fd = socket (AF_INET, type, 0);
  *name = loopback (0);
  if (fd < 0 || bind (fd, (struct sockaddr *)name, size)
      || getsockname (fd, (struct sockaddr *)name, &size))
    return -1;
  return fd;
}

static void
test_udp (void)
{
  struct sockaddr_in here, there, from;
  socklen_t size = sizeof from;
  char buffer[2000];
  int one = bound (SOCK_DGRAM, &here), two = bound (SOCK_DGRAM, &there);
  check (one >= 0 && two >= 0 && here.sin_port && here.sin_port != there.sin_port, "udp-bind",
         "errno %d", errno);
  check (sendto (one, "ping", 4, 0, (struct sockaddr *)&there, sizeof there) == 4, "sendto",
         "errno %d", errno);
  check (recvfrom (two, buffer, sizeof buffer, 0, (struct sockaddr *)&from, &size) == 4
             && size == sizeof from && from.sin_port == here.sin_port
             && from.sin_addr.s_addr == here.sin_addr.s_addr,
         "recvfrom", "errno %d, port %d", errno, ntohs (from.sin_port));
  check (recv (two, buffer, 1, MSG_DONTWAIT) < 0 && errno == EAGAIN, "udp-MSG_DONTWAIT", "errno %d",
         errno);
  struct iovec parts[2] = { { "ab", 2 }, { "cde", 3 } },
               in[2] = { { buffer, 1 }, { buffer + 100, 50 } };
  struct msghdr message
      = { .msg_name = &there, .msg_namelen = sizeof there, .msg_iov = parts, .msg_iovlen = 2 };
  check (sendmsg (one, &message, 0) == 5, "sendmsg", "errno %d", errno);
  message = (struct msghdr){
    .msg_name = &from, .msg_namelen = sizeof from, .msg_iov = in, .msg_iovlen = 2
  };
  check (recvmsg (two, &message, 0) == 5 && buffer[0] == 'a' && !memcmp (buffer + 100, "bcde", 4),
         "recvmsg", "errno %d", errno);
  check (connect (one, (struct sockaddr *)&there, sizeof there) == 0 && send (one, "c", 1, 0) == 1
             && recv (two, buffer, 10, 0) == 1,
         "udp-connect", "errno %d", errno);
  size = sizeof from;
  check (getpeername (one, (struct sockaddr *)&from, &size) == 0 && from.sin_port == there.sin_port,
         "getpeername", "errno %d", errno);
  size = sizeof from;
  send (one, "x", 1, 0);
  recvfrom (two, buffer, sizeof buffer, 0, (struct sockaddr *)&from,
            &size);          /* the address is known now */
  double start = seconds (); /* the clock needs a port, too; get it before names are counted */
  unsigned names = count_names ();
  int bad = 0;
  for (int i = 0; i < DATAGRAMS; i++)
    {
      size = sizeof from;
      bad += send (one, &i, sizeof i, 0) != sizeof i
             || recvfrom (two, buffer, sizeof buffer, 0, (struct sockaddr *)&from, &size)
                    != sizeof i;
    }
  printf ("# datagram sent and received: %.0f us\n", (seconds () - start) / DATAGRAMS * 1e6);
  check (bad == 0, "datagrams", "%d lost", bad);
  unsigned left = settled_names (names);
  check (left <= names, "datagrams-leave-no-name", "%u before, %u after", names, left);
  close (one), close (two);
}

static void
serve (int listener)
{
  struct sockaddr_in peer;
  socklen_t size = sizeof peer;
  static char buffer[8192];
  int fd = accept (listener, (struct sockaddr *)&peer, &size);
  long got;
  while ((got = read (fd, buffer, sizeof buffer)) > 0)
    for (long done = 0; done < got;)
      {
        long put = write (fd, buffer + done, got - done);
        if (put <= 0)
          _exit (1);
        done += put;
      }
  _exit (0);
}

static void
test_tcp (void)
{
  struct sockaddr_in name;
  int listener = bound (SOCK_STREAM, &name), one = 1, value = 0;
  socklen_t size = sizeof value;
  check (setsockopt (listener, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one) == 0, "SO_REUSEADDR",
         "errno %d", errno);
  check (listen (listener, 5) == 0, "listen", "errno %d", errno);
  pid_t pid = fork ();
  if (pid == 0)
    serve (listener);
  int fd = socket (AF_INET, SOCK_STREAM, 0);
  check (connect (fd, (struct sockaddr *)&name, sizeof name) == 0, "connect", "errno %d", errno);
  check (setsockopt (fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one) == 0, "TCP_NODELAY",
         "errno %d", errno);
  check (getsockopt (fd, SOL_SOCKET, SO_TYPE, &value, &size) == 0 && value == SOCK_STREAM,
         "SO_TYPE", "%d", value);
  size = sizeof value;
  check (getsockopt (fd, SOL_SOCKET, SO_ERROR, &value, &size) == 0 && value == 0, "SO_ERROR", "%d",
         value);
  static char data[4096], back[4096];
  long total = 0, bad = 0;
  for (; total < STREAM_BYTES && !bad; total += sizeof data)
    {
      for (unsigned i = 0; i < sizeof data; i++)
        data[i] = total + i * 3;
      bad += write (fd, data, sizeof data) != sizeof data;
      for (unsigned got = 0; got < sizeof back && !bad;)
        {
          long part = read (fd, back + got, sizeof back - got);
          bad += part <= 0;
          got += part;
        }
      bad += memcmp (data, back, sizeof data) != 0;
    }
  check (bad == 0, "1-MB-there-and-back", "wrong after %ld", total);
  shutdown (fd, SHUT_WR);
  check (read (fd, back, 1) == 0, "tcp-end", "errno %d", errno);
  int status;
  waitpid (pid, &status, 0);
  check (status == 0, "server", "status 0x%x", status);
  close (fd), close (listener);
  fd = socket (AF_INET, SOCK_STREAM, 0);
  check (connect (fd, (struct sockaddr *)&name, sizeof name) < 0 && errno == ECONNREFUSED,
         "ECONNREFUSED", "errno %d", errno);
  close (fd);
}

static void
test_accept (void)
{
  struct sockaddr_in name, peer;
  socklen_t size = sizeof peer;
  int listener = bound (SOCK_STREAM, &name);
  listen (listener, 5);
  fcntl (listener, F_SETFL, O_NONBLOCK);
  check (accept (listener, NULL, NULL) < 0 && errno == EAGAIN, "accept-O_NONBLOCK", "errno %d",
         errno);
  int client = socket (AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
  int result = connect (client, (struct sockaddr *)&name, sizeof name);
  check (result == 0 || errno == EINPROGRESS, "connect-O_NONBLOCK", "errno %d", errno);
  struct pollfd fds[2] = { { listener, POLLIN, 0 }, { client, POLLOUT, 0 } };
  check (poll (fds, 1, 3000) == 1 && poll (fds + 1, 1, 3000) == 1, "poll-of-sockets", "%x %x",
         fds[0].revents, fds[1].revents);
  int server = accept4 (listener, (struct sockaddr *)&peer, &size, SOCK_CLOEXEC);
  check (server >= 0 && peer.sin_addr.s_addr == htonl (INADDR_LOOPBACK)
             && fcntl (server, F_GETFD) == FD_CLOEXEC,
         "accept4", "errno %d", errno);
  close (server), close (client), close (listener);
}

static void
test_local (void)
{
  struct sockaddr_un name = { .sun_family = AF_UNIX, .sun_path = "/tmp/posix-sockets" };
  char buffer[16];
  unlink (name.sun_path);
  int listener = socket (AF_UNIX, SOCK_STREAM, 0), client = socket (AF_UNIX, SOCK_STREAM, 0);
  check (bind (listener, (struct sockaddr *)&name, sizeof name) == 0, "local-bind", "errno %d",
         errno);
  check (listen (listener, 3) == 0, "local-listen", "errno %d", errno);
  check (connect (client, (struct sockaddr *)&name, sizeof name) == 0, "local-connect", "errno %d",
         errno);
  int server = accept (listener, NULL, NULL);
  check (server >= 0 && write (client, "hi", 2) == 2 && read (server, buffer, 16) == 2,
         "local-talk", "errno %d", errno);
  struct sockaddr_un own = {};
  check (getsockname (server, (struct sockaddr *)&own, &(socklen_t){ sizeof own }) == 0
             && strcmp (own.sun_path, name.sun_path) == 0,
         "local-accepted-name", "'%s'", own.sun_path);
  close (client), close (server);

  struct ucred peer = {};
  socklen_t size = sizeof peer;
  pid_t pid = fork ();
  client = pid == 0 ? socket (AF_UNIX, SOCK_STREAM, 0) : -1;
  if (pid == 0)
    _exit (connect (client, (struct sockaddr *)&name, sizeof name) < 0
           || getsockopt (client, SOL_SOCKET, SO_PEERCRED, &peer, &size) < 0
           || peer.pid != getppid () || read (client, buffer, 1) != 1);
  server = accept (listener, NULL, NULL);
  check (getsockopt (server, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 && size == sizeof peer
             && peer.pid == pid && peer.uid == 0,
         "SO_PEERCRED", "process %d, not %d", peer.pid, pid);
  int status = write (server, "x", 1);
  waitpid (pid, &status, 0);
  check (status == 0, "SO_PEERCRED-of-the-listener", "status 0x%x", status);
  close (server), close (listener);

  char control[CMSG_SPACE (sizeof peer)];
  struct iovec part = { buffer, 1 };
  struct msghdr message = {
    .msg_iov = &part, .msg_iovlen = 1, .msg_control = control, .msg_controllen = sizeof control
  };
  int pair[2], on = 1;
  check (socketpair (AF_UNIX, SOCK_STREAM, 0, pair) == 0
             && setsockopt (pair[0], SOL_SOCKET, SO_PASSCRED, &on, sizeof on) == 0
             && write (pair[1], "x", 1) == 1 && recvmsg (pair[0], &message, 0) == 1
             && CMSG_FIRSTHDR (&message) && CMSG_FIRSTHDR (&message)->cmsg_type == SCM_CREDENTIALS
             && ((struct ucred *)CMSG_DATA (CMSG_FIRSTHDR (&message)))->pid == getpid (),
         "SCM_CREDENTIALS", "errno %d", errno);
  close (pair[0]), close (pair[1]);
  client = socket (AF_UNIX, SOCK_STREAM, 0);
  check (connect (client, (struct sockaddr *)&name, sizeof name) < 0 && errno == ECONNREFUSED,
         "local-ECONNREFUSED", "errno %d", errno);
  struct sockaddr_un file = { AF_UNIX, "/etc/hostname" };
  check (connect (client, (struct sockaddr *)&file, sizeof file) < 0 && errno == ECONNREFUSED,
         "a regular file refuses connections", "errno %d", errno);
  close (client);
}

/* A receiver learns the sender's name however the sender wrote, and can answer it.  */
static void
test_local_datagrams (void)
{
  struct sockaddr_un here = { .sun_family = AF_UNIX, .sun_path = "/tmp/posix-datagrams" },
                     there = { .sun_family = AF_UNIX, .sun_path = "/tmp/posix-sender" }, from;
  socklen_t size = sizeof from;
  char buffer[16];
  int server = socket (AF_UNIX, SOCK_DGRAM, 0), client = socket (AF_UNIX, SOCK_DGRAM, 0);
  unlink (here.sun_path), unlink (there.sun_path);
  check (bind (server, (struct sockaddr *)&here, sizeof here) == 0
             && bind (client, (struct sockaddr *)&there, sizeof there) == 0
             && connect (client, (struct sockaddr *)&here, sizeof here) == 0
             && write (client, "ask", 3) == 3,
         "local-write", "errno %d", errno);
  check (recvfrom (server, buffer, sizeof buffer, 0, (struct sockaddr *)&from, &size) == 3
             && strcmp (from.sun_path, there.sun_path) == 0,
         "local-sender", "%u bytes", size);
  check (sendto (server, "answer", 6, 0, (struct sockaddr *)&from, size) == 6
             && read (client, buffer, sizeof buffer) == 6,
         "local-answer", "errno %d", errno);
  check (accept (server, NULL, NULL) < 0 && errno == EOPNOTSUPP, "local-datagrams-accept",
         "errno %d", errno);
  close (server);
  /* The kernel tells the server of a close, so it may learn of it after the next write.  */
  int tries = 500;
  while (--tries > 0 && write (client, "x", 1) == 1)
    usleep (10000);
  check (tries > 0 && errno == ECONNREFUSED, "local-receiver-gone", "errno %d", errno);
  close (client);

  int pair[2];
  check (socketpair (AF_UNIX, SOCK_DGRAM, 0, pair) == 0 && shutdown (pair[0], SHUT_WR) == 0
             && send (pair[0], "x", 1, MSG_NOSIGNAL) < 0 && errno == EPIPE,
         "local-shutdown", "errno %d", errno);
  check (write (pair[1], "x", 1) == 1 && read (pair[0], buffer, 1) == 1, "local-other-way",
         "errno %d", errno);
  struct msghdr empty = { .msg_iov = &(struct iovec){ NULL, 0 }, .msg_iovlen = 1 };
  check (sendmsg (pair[1], &empty, 0) == 0 && recvmsg (pair[0], &empty, MSG_DONTWAIT) == 0,
         "local-empty-part", "errno %d", errno);
  empty.msg_name = &here;
  check (sendmsg (pair[1], &empty, 0) == 0
             && sendto (pair[1], "x", 1, 0, (struct sockaddr *)&here, 0) == 1,
         "local-name-of-length-0", "errno %d", errno);
  close (pair[0]), close (pair[1]);
}

static void
do_nothing (int number)
{
}

static void
test_local_wait_for_all (void)
{
  char buffer[16];
  int pair[2];

  socketpair (AF_UNIX, SOCK_STREAM, 0, pair);
  write (pair[1], "abc", 3);
  check (recv (pair[0], buffer, sizeof buffer, MSG_WAITALL | MSG_DONTWAIT) == 3,
         "local-MSG_WAITALL-with-MSG_DONTWAIT", "errno %d", errno);
  write (pair[1], "abc", 3);
  fcntl (pair[0], F_SETFL, O_NONBLOCK);
  check (recv (pair[0], buffer, sizeof buffer, MSG_WAITALL) == 3,
         "local-MSG_WAITALL-with-O_NONBLOCK", "errno %d", errno);
  write (pair[1], "abc", 3);
  fcntl (pair[0], F_SETFL, 0);
  sigaction (SIGALRM, &(struct sigaction){ .sa_handler = do_nothing }, NULL);
  ualarm (100000, 100000);
  check (recv (pair[0], buffer, sizeof buffer, MSG_WAITALL) == 3, "local-MSG_WAITALL-with-a-signal",
         "errno %d", errno);
  ualarm (0, 0);
  write (pair[1], "abc", 3);
  setsockopt (pair[0], SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){ .tv_usec = 20000 },
              sizeof (struct timeval));
  check (recv (pair[0], buffer, sizeof buffer, MSG_WAITALL) == 3,
         "local-MSG_WAITALL-with-SO_RCVTIMEO", "errno %d", errno);
  close (pair[0]), close (pair[1]);
}

static void
test_no_position (void)
{
  struct sockaddr_in name;
  int fd = bound (SOCK_DGRAM | SOCK_NONBLOCK, &name);
  char byte = 0;

  check (lseek (fd, 0, SEEK_CUR) < 0 && errno == ESPIPE, "lseek-of-a-socket", "errno %d", errno);
  check (pread (fd, &byte, 1, 0) < 0 && errno == ESPIPE && pwrite (fd, &byte, 1, 0) < 0
             && errno == ESPIPE,
         "pread-and-pwrite-of-a-socket", "errno %d", errno);
  check (mmap (NULL, 1, PROT_READ, MAP_PRIVATE, fd, 0) == MAP_FAILED && errno == ENODEV,
         "mmap-of-a-socket", "errno %d", errno);
  close (fd);
}

static void
test_pipe_is_no_socket (void)
{
  struct sockaddr_un name;
  socklen_t size = sizeof name;
  int ends[2];

  pipe (ends);
  check (getpeername (ends[0], (struct sockaddr *)&name, &size) < 0 && errno == ENOTSOCK
             && getsockopt (ends[0], SOL_SOCKET, SO_TYPE, &name, &size) < 0 && errno == ENOTSOCK
             && send (ends[1], "x", 1, 0) < 0 && errno == ENOTSOCK
             && shutdown (ends[1], SHUT_WR) < 0 && errno == ENOTSOCK,
         "a-pipe-is-no-socket", "errno %d", errno);
  close (ends[0]), close (ends[1]);
}

static void
test_errors (void)
{
  int fd = open ("/tmp/plain", O_RDWR | O_CREAT, 0600);
  check (listen (fd, 1) < 0 && (errno == ENOTSOCK || errno == EOPNOTSUPP), "no-socket", "errno %d",
         errno);
  close (fd);
  int domain = 0, protocol = 0;
  socklen_t size = sizeof domain;
  fd = socket (AF_INET, SOCK_STREAM, 0);
  check (getsockopt (fd, SOL_SOCKET, SO_DOMAIN, &domain, &size) == 0 && domain == AF_INET
             && getsockopt (fd, SOL_SOCKET, SO_PROTOCOL, &protocol, &size) == 0
             && protocol == IPPROTO_TCP,
         "SO_DOMAIN", "domain %d, protocol %d, errno %d", domain, protocol, errno);
  close (fd);
  check (socket (77, SOCK_STREAM, 0) < 0 && errno == EAFNOSUPPORT, "EAFNOSUPPORT", "errno %d",
         errno);
}

static void
test_no_sigio (void)
{
  int fd = socket (AF_UNIX, SOCK_STREAM, 0);

  check (fcntl (fd, F_SETFL, O_ASYNC | O_NONBLOCK) < 0 && errno == EINVAL
             && !(fcntl (fd, F_GETFL) & (O_ASYNC | O_NONBLOCK)),
         "O_ASYNC-is-refused", "errno %d", errno);
  close (fd);
}

static void
test_send_buffer (void)
{
  for (int parts = 1; parts <= 16; parts *= 2)
    {
      static char data[1 << 20];
      int pair[2], bytes = 0, sent = 0;

      socketpair (AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0, pair);
      getsockopt (pair[0], SOL_SOCKET, SO_SNDBUF, &bytes, &(socklen_t){ sizeof bytes });
      while (sent <= parts && write (pair[0], data, bytes / parts) > 0)
        sent++;
      check (sent == parts && errno == EAGAIN, "local-datagrams-fill-SO_SNDBUF",
             "%d of %d, errno %d", sent, parts, errno);
      close (pair[0]), close (pair[1]);
    }
}

static void
test_writable_takes_packets (void)
{
  static char data[1 << 16];

  for (size_t bytes = 5000; bytes < sizeof data; bytes *= 3)
    {
      int pair[2], sent = 0;
      bool is_refused = false;

      socketpair (AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK, 0, pair);
      for (; !is_refused && poll (&(struct pollfd){ pair[0], POLLOUT }, 1, 0) == 1; sent++)
        is_refused = write (pair[0], data, bytes) < 0;
      check (sent > 0 && !is_refused, "a-writable-socket-takes-a-long-packet",
             "packet %d of %zu bytes, errno %d", sent, bytes, errno);
      close (pair[0]), close (pair[1]);
    }
}

static void
test_recvmmsg (void)
{
  char bytes[3][8];
  struct iovec parts[3];
  struct mmsghdr messages[3];
  int pair[2];

  for (int i = 0; i < 3; i++)
    {
      parts[i] = (struct iovec){ bytes[i], sizeof bytes[i] };
      messages[i] = (struct mmsghdr){ .msg_hdr = { .msg_iov = &parts[i], .msg_iovlen = 1 } };
    }
  socketpair (AF_UNIX, SOCK_DGRAM, 0, pair);
  write (pair[0], "one", 3), write (pair[0], "three", 5);
  check (recvmmsg (pair[1], messages, 3, MSG_WAITFORONE, NULL) == 2 && messages[0].msg_len == 3
             && messages[1].msg_len == 5 && memcmp (bytes[1], "three", 5) == 0,
         "recvmmsg-takes-the-waiting-datagrams", "errno %d", errno);
  check (recvmmsg (pair[1], messages, 3, MSG_DONTWAIT, NULL) < 0 && errno == EAGAIN,
         "... fails-without-any", "errno %d", errno);
  write (pair[0], "one", 3), write (pair[0], "three", 5);
  check (recvmmsg (pair[1], messages, 3, 0, &(struct timespec){}) == 1,
         "... ends-when-its-time-is-over", "errno %d", errno);
  close (pair[0]), close (pair[1]);
}

static void
test_connected_datagrams (void)
{
  struct sockaddr_un names[2]
      = { { AF_UNIX, "/tmp/datagrams-0" }, { AF_UNIX, "/tmp/datagrams-1" } };
  struct sockaddr *first = (struct sockaddr *)&names[0], *second = (struct sockaddr *)&names[1];
  int receiver = socket (AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0);
  int peer = socket (AF_UNIX, SOCK_DGRAM, 0), stranger = socket (AF_UNIX, SOCK_DGRAM, 0);
  char byte = 0;

  bind (receiver, first, sizeof *names);
  bind (peer, second, sizeof *names);
  connect (stranger, first, sizeof *names);
  connect (receiver, second, sizeof *names);
  check (write (stranger, "s", 1) < 0 && errno == EPERM
             && sendto (stranger, "s", 1, 0, first, sizeof *names) < 0 && errno == EPERM
             && connect (stranger, first, sizeof *names) < 0 && errno == EPERM,
         "connected-datagram-socket-refuses-strangers", "%s", strerror (errno));
  sendto (peer, "p", 1, 0, first, sizeof *names);
  check (read (receiver, &byte, 1) == 1 && byte == 'p', "... and hears its peer", "%c", byte);
  check (connect (receiver, &(struct sockaddr){ AF_UNSPEC }, sizeof (struct sockaddr)) == 0
             && write (receiver, "r", 1) < 0 && write (stranger, "s", 1) == 1,
         "... until it is disconnected", "%s", strerror (errno));
  close (receiver), close (peer), close (stranger);
  unlink (names[0].sun_path), unlink (names[1].sun_path);
}

/* The server expects both channels in a pipe, but a disconnected socket has only one.  */
static void
test_datagrams_make_no_pipe (void)
{
  int pair[2];

  socketpair (AF_UNIX, SOCK_DGRAM, 0, pair);
  mach_port_t port = getdport (pair[0]);
  int error = socket_shutdown (port, SHUT_RD | HURD_SHUT_PIPE);
  check (error == HURD_EINVAL, "datagram-socket-becomes-no-pipe", "error %#x", error);
  mach_port_deallocate (mach_task_self (), port);
  close (pair[0]), close (pair[1]);
}

static void
test_local_states (void)
{
  struct sockaddr_un name;
  socklen_t size = sizeof name;
  int pair[2], bytes = 0;

  socketpair (AF_UNIX, SOCK_STREAM, 0, pair);
  check (getsockname (pair[0], (struct sockaddr *)&name, &size) == 0
             && size == sizeof (sa_family_t),
         "socket-without-a-name", "%u bytes", size);
  shutdown (pair[0], SHUT_RD);
  shutdown (pair[1], SHUT_RD);
  struct pollfd ended = { pair[0], 0, 0 };
  check (poll (&ended, 1, 0) == 1 && ended.revents == POLLHUP, "hangup-when-nobody-reads", "%#x",
         ended.revents);
  close (pair[0]), close (pair[1]);
  pipe (pair);
  write (pair[1], "abc", 3);
  check (ioctl (pair[1], FIONREAD, &bytes) == 0 && bytes == 3, "writer-sees-what-is-unread", "%d",
         bytes);
  close (pair[0]), close (pair[1]);
}

int
main (void)
{
  setvbuf (stdout, NULL, _IOLBF, 0);
  test_udp ();
  test_tcp ();
  test_accept ();
  test_local ();
  test_local_datagrams ();
  test_connected_datagrams ();
  test_datagrams_make_no_pipe ();
  test_local_states ();
  test_send_buffer ();
  test_writable_takes_packets ();
  test_local_wait_for_all ();
  test_no_position ();
  test_pipe_is_no_socket ();
  test_errors ();
  test_no_sigio ();
  test_recvmmsg ();
  return check_result ("posix-sockets");
}
