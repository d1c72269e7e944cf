/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests pipes and sockets whose other side goes, is not there yet, or sends only a part.  Also a
   few calls that sockets and pipes share with files.  */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/select.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include "check.h"

enum { WAIT_MS = 2000, SOON_US = 50000, LONG_BYTES = 200000 };

static short
events_of (int fd, short wanted)
{
  struct pollfd poll_fd = { fd, wanted, 0 };

  return poll (&poll_fd, 1, WAIT_MS) == 1 ? poll_fd.revents : -1;
}

static void
test_hangups (void)
{
  int pair[2];
  short seen, unasked;

  pipe (pair);
  close (pair[1]);
  seen = events_of (pair[0], POLLIN);
  unasked = events_of (pair[0], 0);
  check (seen == POLLHUP && unasked == POLLHUP, "pipe-without-writer", "%#x, %#x", seen, unasked);
  close (pair[0]);
  pipe (pair);
  close (pair[0]);
  seen = events_of (pair[1], POLLOUT);
  check (seen == (POLLOUT | POLLERR), "pipe-without-reader", "%#x", seen);
  close (pair[1]);
  socketpair (AF_UNIX, SOCK_STREAM, 0, pair);
  write (pair[1], "x", 1);
  close (pair[1]);
  seen = events_of (pair[0], POLLIN);
  check (seen == (POLLIN | POLLHUP), "socket-whose-peer-has-gone", "%#x", seen);
  close (pair[0]);
}

static int
select_for_reading (int fd, int wait_ms)
{
  struct timeval time = { wait_ms / 1000, wait_ms % 1000 * 1000 };
  fd_set set;

  FD_ZERO (&set);
  FD_SET (fd, &set);
  return select (fd + 1, &set, NULL, NULL, &time);
}

/* Event loops wait for input on the writing end of a pipe, to learn when its reader goes.  */
static void
test_other_direction (int reader, int writer, const char *name)
{
  struct pollfd wrong[] = { { reader, POLLOUT, 0 }, { writer, POLLIN, 0 } };
  int found;
  short seen;

  write (writer, "x", 1);
  found = poll (wrong, 2, 0);
  check (found == 0 && select_for_reading (writer, 0) == 0, name, "reader %#x, writer %#x",
         wrong[0].revents, wrong[1].revents);
  close (reader);
  seen = events_of (writer, POLLIN);
  found = select_for_reading (writer, WAIT_MS);
  check (seen == POLLERR && found == 1, "... until the reader goes", "poll %#x, select %d", seen,
         found);
  close (writer);
}

static void
test_directions (void)
{
  static const char fifo[] = "/tmp/ends-fifo";
  int pair[2];

  pipe (pair);
  test_other_direction (pair[0], pair[1], "a-pipe-has-no-events-in-the-other-direction");
  mkfifo (fifo, 0600);
  pair[0] = open (fifo, O_RDONLY | O_NONBLOCK);
  pair[1] = open (fifo, O_WRONLY);
  test_other_direction (pair[0], pair[1], "nor-has-a-named-pipe");
  unlink (fifo);
}

static void
test_wrong_ends (void)
{
  int pair[2], first, second;
  char byte;

  pipe (pair);
  errno = 0;
  first = write (pair[0], "x", 1) < 0 ? errno : 0;
  second = read (pair[1], &byte, 1) < 0 ? errno : 0;
  check (first == EBADF && second == EBADF, "wrong-end-of-a-pipe", "%s, %s", strerror (first),
         strerror (second));
  check ((fcntl (pair[0], F_GETFL) & O_ACCMODE) == O_RDONLY
             && (fcntl (pair[1], F_GETFL) & O_ACCMODE) == O_WRONLY,
         "modes-of-a-pipe", "%#x, %#x", fcntl (pair[0], F_GETFL), fcntl (pair[1], F_GETFL));
  close (pair[0]);
  close (pair[1]);
}

/* A server whose name the client knows answers a client whose name it learns.  */
static void
test_reply_address (void)
{
  struct sockaddr_un server_name = { AF_UNIX, "/tmp/ends-server" },
                     client_name = { AF_UNIX, "/tmp/ends-client" }, from = {};
  int server = socket (AF_UNIX, SOCK_DGRAM, 0), client = socket (AF_UNIX, SOCK_DGRAM, 0);
  socklen_t size = sizeof from;
  char text[8] = "";

  unlink (server_name.sun_path);
  unlink (client_name.sun_path);
  bind (server, (struct sockaddr *)&server_name, sizeof server_name);
  bind (client, (struct sockaddr *)&client_name, sizeof client_name);
  sendto (client, "hello", 5, 0, (struct sockaddr *)&server_name, sizeof server_name);
  recvfrom (server, text, sizeof text, 0, (struct sockaddr *)&from, &size);
  sendto (server, "yes", 4, 0, (struct sockaddr *)&from, size);
  recv (client, text, sizeof text, MSG_DONTWAIT);
  check (strcmp (from.sun_path, client_name.sun_path) == 0 && strcmp (text, "yes") == 0,
         "answer-to-a-named-client", "from `%s', text `%s'", from.sun_path, text);
  sendto (client, "0123456789", 10, 0, (struct sockaddr *)&server_name, sizeof server_name);
  int whole = recv (server, text, 4, MSG_PEEK | MSG_TRUNC), cut = recv (server, text, 4, 0);
  check (whole == 10 && cut == 4, "length-of-a-cut-datagram", "%d, %d", whole, cut);
  close (server);
  close (client);
  unlink (server_name.sun_path);
  unlink (client_name.sun_path);
}

static void
test_all_of_it (void)
{
  static char bytes[LONG_BYTES];
  int pair[2];
  ssize_t got;

  socketpair (AF_UNIX, SOCK_STREAM, 0, pair);
  if (fork () == 0)
    {
      for (int i = 0; i < 10; i++, usleep (1000))
        write (pair[1], bytes, LONG_BYTES / 10);
      _exit (0);
    }
  got = recv (pair[0], bytes, LONG_BYTES, MSG_WAITALL);
  wait (NULL);
  check (got == LONG_BYTES, "receive-all-of-a-long-message", "%zd bytes", got);
  close (pair[0]);
  close (pair[1]);
}

static void
test_time_limit (void)
{
  struct timeval limit = { 0, 200000 };
  int pair[2], set;
  char byte;
  ssize_t got;

  socketpair (AF_UNIX, SOCK_STREAM, 0, pair);
  set = setsockopt (pair[0], SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
  alarm (10);
  got = recv (pair[0], &byte, 1, 0);
  check (set == 0 && got == -1 && errno == EAGAIN, "time-limit-of-a-local-socket", "%d, %zd, %s",
         set, got, strerror (errno));
  alarm (0);
  close (pair[0]);
  close (pair[1]);
}

enum { TICK_US = 10000, TICKS_MAX = 500, TICKS_BEFORE_DATA = 5 };
static volatile int ticks, data_fd;

static void
tick (int number)
{
  if (++ticks == TICKS_MAX)
    ualarm (0, 0);
  if (ticks == TICKS_BEFORE_DATA)
    write (data_fd, "", 1);
}

/* Tells whether a call with RESULT has failed while the signals still came.  It may have met its
   time limit first, if the machine is busy.  */
static bool
has_ended_early (long result)
{
  return result == -1 && (errno == EINTR || errno == EAGAIN) && ticks < TICKS_MAX;
}

/* As on Linux, SA_RESTART does not apply to a call that has a time limit.  */
static void
test_time_limit_under_signals (void)
{
  static char block[65536];
  struct timeval limit = { 1, 0 };
  int pair[2], network = socket (AF_INET, SOCK_DGRAM, 0);
  struct sigaction before;

  socketpair (AF_UNIX, SOCK_STREAM, 0, pair);
  setsockopt (network, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
  setsockopt (pair[0], SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
  setsockopt (pair[1], SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
  sigaction (SIGALRM, &(struct sigaction){ .sa_handler = tick, .sa_flags = SA_RESTART }, &before);
  data_fd = pair[0];
  ualarm (TICK_US, TICK_US);
  check (read (pair[1], block, 1) == 1, "a-limit-for-sending-lets-a-read-restart", "%m");
  check (has_ended_early (read (pair[0], block, 1)), "signals-do-not-renew-a-read's-limit", "%m");
  check (has_ended_early (recv (network, block, 1, 0)), "... nor that of a network socket", "%m");
  while (send (pair[1], block, sizeof block, MSG_DONTWAIT) > 0)
    ;
  check (has_ended_early (send (pair[1], block, sizeof block, 0)), "... nor that of a send", "%m");
  ualarm (0, 0);
  sigaction (SIGALRM, &before, NULL);
  close (pair[0]), close (pair[1]), close (network);
}

static void *
accept_one (void *listener)
{
  return (void *)(long)(accept (*(int *)listener, NULL, NULL) < 0 ? errno : 0);
}

/* The usual way to stop a server's thread.  */
static void
test_stopped_listener (int family, const struct sockaddr *name, socklen_t size, const char *what)
{
  int listener = socket (family, SOCK_STREAM, 0), stopped;
  pthread_t thread;
  void *result = NULL;

  bind (listener, name, size);
  listen (listener, 5);
  pthread_create (&thread, NULL, accept_one, &listener);
  usleep (SOON_US);
  stopped = shutdown (listener, SHUT_RDWR);
  alarm (10);
  pthread_join (thread, &result);
  alarm (0);
  check (stopped == 0 && (long)result == EINVAL, what, "shutdown %d, accept: %s", stopped,
         strerror ((long)result));
  close (listener);
}

static void
test_refused_at_first (void)
{
  struct sockaddr_in name = { AF_INET, htons (4711), .sin_addr.s_addr = htonl (INADDR_LOOPBACK) };
  int client = socket (AF_INET, SOCK_STREAM, 0), server = socket (AF_INET, SOCK_STREAM, 0);
  int refused = connect (client, (struct sockaddr *)&name, sizeof name) < 0 ? errno : 0, later;

  bind (server, (struct sockaddr *)&name, sizeof name);
  listen (server, 1);
  later = connect (client, (struct sockaddr *)&name, sizeof name) < 0 ? errno : 0;
  check (refused == ECONNREFUSED && later == 0, "connect-again-after-a-refusal", "%s, %s",
         strerror (refused), strerror (later));
  close (client);
  close (server);
}

/* A program finds its own address so.  */
static void
test_own_address (void)
{
  struct sockaddr_in name = { AF_INET, htons (9), .sin_addr.s_addr = htonl (INADDR_LOOPBACK) },
                     own = {};
  struct sockaddr none = { AF_UNSPEC };
  socklen_t size = sizeof own;
  int fd = socket (AF_INET, SOCK_DGRAM, 0), result;

  connect (fd, (struct sockaddr *)&name, sizeof name);
  getsockname (fd, (struct sockaddr *)&own, &size);
  check (own.sin_addr.s_addr == name.sin_addr.s_addr, "address-of-a-connected-socket", "%s",
         inet_ntoa (own.sin_addr));
  result = connect (fd, &none, sizeof none);
  check (result == 0 && send (fd, "x", 1, 0) < 0 && errno == EDESTADDRREQ, "disconnect-a-socket",
         "%d, %s", result, strerror (errno));
  close (fd);
}

/* Returns a listening socket on PORT of the loopback address, or -1 with errno.  */
static int
listener_on (in_port_t *port)
{
  struct sockaddr_in name = { AF_INET, htons (*port), .sin_addr.s_addr = htonl (INADDR_LOOPBACK) };
  socklen_t size = sizeof name;
  int fd = socket (AF_INET, SOCK_STREAM, 0), on = 1;

  setsockopt (fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  if (bind (fd, (struct sockaddr *)&name, sizeof name) || listen (fd, 5))
    {
      close (fd);
      return -1;
    }
  getsockname (fd, (struct sockaddr *)&name, &size);
  *port = ntohs (name.sin_port);
  return fd;
}

/* A worker that was killed while it waited for a connection must not get the next one.  */
static void
test_killed_worker (void)
{
  struct sockaddr_in name = { AF_INET, .sin_addr.s_addr = htonl (INADDR_LOOPBACK) };
  in_port_t port = 0;
  int listener = listener_on (&port), fd = socket (AF_INET, SOCK_STREAM, 0);
  pid_t workers[2];
  char byte = 0;

  check (listener_on (&port) < 0 && errno == EADDRINUSE, "one-listener-for-a-port", "%s",
         strerror (errno));
  for (int i = 0; i < 2; i++)
    {
      if ((workers[i] = fork ()) == 0)
        {
          int connection = accept (listener, NULL, NULL);

          write (connection, "w", 1);
          _exit (0);
        }
      usleep (SOON_US);
    }
  kill (workers[0], SIGKILL);
  waitpid (workers[0], NULL, 0);
  name.sin_port = htons (port);
  connect (fd, (struct sockaddr *)&name, sizeof name);
  check (read (fd, &byte, 1) == 1 && byte == 'w', "a-killed-worker-gets-no-connection", "%d", byte);
  kill (workers[1], SIGKILL);
  waitpid (workers[1], NULL, 0);
  close (fd), close (listener);
}

static void
test_long_message (void)
{
  enum { PARTS = 16, PART_BYTES = 131072 };
  static char data[PART_BYTES];
  struct iovec parts[PARTS];
  struct msghdr message = { .msg_iov = parts, .msg_iovlen = PARTS };
  int pair[2];
  long sent;

  socketpair (AF_UNIX, SOCK_STREAM, 0, pair);
  if (fork () == 0)
    {
      close (pair[0]);
      while (read (pair[1], data, sizeof data) > 0)
        ;
      _exit (0);
    }
  for (int i = 0; i < PARTS; i++)
    parts[i] = (struct iovec){ data, sizeof data };
  sent = sendmsg (pair[0], &message, 0);
  check (sent == PARTS * PART_BYTES, "sendmsg-sends-all", "%ld", sent);
  close (pair[0]), close (pair[1]);
  wait (NULL);
}

/* Returns a socket of TYPE whose peer has sent "x", and was closed with unread data.  */
static int
reset_socket (int type)
{
  int pair[2];

  socketpair (AF_UNIX, type, 0, pair);
  write (pair[0], "unread", 6);
  write (pair[1], "x", 1);
  close (pair[1]);
  events_of (pair[0], 0);
  return pair[0];
}

static void
test_reset (void)
{
  struct sockaddr_un name = { AF_UNIX, "/tmp/ends-reset" };
  int fd = reset_socket (SOCK_STREAM), error = 0;
  short seen = events_of (fd, POLLIN);
  char byte;

  check (seen == (POLLIN | POLLHUP | POLLERR), "unread-data-resets-the-peer", "%#x", seen);
  check (write (fd, "x", 1) < 0 && errno == EPIPE && read (fd, &byte, 1) == 1
             && read (fd, &byte, 1) < 0 && errno == ECONNRESET,
         "... behind-its-input", "errno %d", errno);
  check (read (fd, &byte, 1) == 0 && events_of (fd, 0) == POLLHUP, "... once", "errno %d", errno);
  close (fd);
  fd = reset_socket (SOCK_SEQPACKET);
  getsockopt (fd, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){ sizeof error });
  check (error == ECONNRESET && recv (fd, &byte, 1, 0) == 1 && recv (fd, &byte, 1, 0) == 0,
         "... SO_ERROR-takes-the-reset", "error %d", error);
  close (fd);

  int listener = socket (AF_UNIX, SOCK_STREAM, 0);
  fd = socket (AF_UNIX, SOCK_STREAM, 0);
  bind (listener, (struct sockaddr *)&name, sizeof name);
  listen (listener, 1);
  connect (fd, (struct sockaddr *)&name, sizeof name);
  close (listener);
  check (recv (fd, &byte, 1, 0) < 0 && errno == ECONNRESET, "a-closed-listener-resets-its-backlog",
         "errno %d", errno);
  close (fd);
  unlink (name.sun_path);
}

/* Closes FD, whose open has set the modes AT_FIRST.  */
static void
check_modes (int fd, int at_first, const char *name)
{
  const int both = O_APPEND | O_NONBLOCK;
  bool good = fd >= 0 && (fcntl (fd, F_GETFL) & both) == at_first;

  for (const int *modes = (int[]){ O_APPEND, both, O_NONBLOCK, 0, -1 }; good && *modes >= 0;
       modes++)
    good = fcntl (fd, F_SETFL, *modes) == 0 && (fcntl (fd, F_GETFL) & both) == *modes;
  check (good, name, "modes %#x", fcntl (fd, F_GETFL));
  close (fd);
}

static void
test_append_mode (void)
{
  char path[32];
  int pair[2];

  pipe (pair);
  snprintf (path, sizeof path, "/dev/fd/%d", pair[1]);
  check_modes (open (path, O_WRONLY | O_APPEND), O_APPEND, "O_APPEND-of-a-reopened-pipe");
  check_modes (pair[1], 0, "... of-a-pipe");
  close (pair[0]);
  mkfifo ("/tmp/ends-fifo", 0600);
  check_modes (open ("/tmp/ends-fifo", O_RDWR | O_APPEND), O_APPEND, "... of-a-named-pipe");
  unlink ("/tmp/ends-fifo");
  check_modes (socket (AF_UNIX, SOCK_STREAM, 0), 0, "... of-a-local-socket");
  check_modes (socket (AF_INET, SOCK_STREAM, 0), 0, "... of-an-Internet-socket");
  check_modes (open ("/dev/ptmx", O_RDWR | O_APPEND), O_APPEND, "... of-a-terminal");
}

static void
test_reopened_pipe (void)
{
  char path[32], byte;
  int pair[2];

  pipe (pair);
  snprintf (path, sizeof path, "/dev/fd/%d", pair[0]);
  int again = open (path, O_RDONLY | O_NONBLOCK);
  check (fcntl (again, F_GETFL) & O_NONBLOCK && !(fcntl (pair[0], F_GETFL) & O_NONBLOCK)
             && read (again, &byte, 1) < 0 && errno == EAGAIN,
         "a-reopened-pipe-has-its-own-O_NONBLOCK", "errno %d", errno);
  close (pair[0]);
  check (write (pair[1], "x", 1) == 1 && read (again, &byte, 1) == 1, "... and-is-a-reader",
         "errno %d", errno);
  close (again);
  check (events_of (pair[1], 0) == POLLERR, "... until-it-is-closed", "errno %d", errno);
  close (pair[1]);
}

static void
test_pipe_size (void)
{
  static char bytes[LONG_BYTES];
  int pair[2], other = socket (AF_UNIX, SOCK_STREAM, 0);

  pipe2 (pair, O_NONBLOCK);
  long size = fcntl (pair[0], F_GETPIPE_SZ);
  check (write (pair[1], bytes, sizeof bytes) == size, "F_GETPIPE_SZ", "%ld", size);
  check (fcntl (pair[1], F_SETPIPE_SZ, size) == size, "F_SETPIPE_SZ", "errno %d", errno);
  check (fcntl (pair[1], F_SETPIPE_SZ, 1 << 30) < 0 && errno == EPERM, "... has-a-limit",
         "errno %d", errno);
  check (fcntl (other, F_GETPIPE_SZ) < 0 && errno == EBADF, "... and-needs-a-pipe", "errno %d",
         errno);
  close (pair[0]), close (pair[1]), close (other);
}

static void
test_attributes (void)
{
  const struct timespec times[2] = { { .tv_nsec = UTIME_NOW }, { 7 } };
  struct sockaddr_un name = { AF_UNIX, "/tmp/ends-private" };
  int pair[2], fd = socket (AF_UNIX, SOCK_STREAM, 0);
  struct stat status = {};

  pipe (pair);
  check (fchmod (pair[0], 0640) == 0 && futimens (pair[0], times) == 0
             && fchown (pair[0], -1, 5) == 0 && fstat (pair[1], &status) == 0
             && status.st_mode == (S_IFIFO | 0640) && status.st_uid == 0 && status.st_gid == 5
             && status.st_atime > 7 && status.st_mtime == 7,
         "the-ends-of-a-pipe-share-attributes", "errno %d, mode %o", errno, status.st_mode);
  check (fchmod (fd, 0600) == 0 && bind (fd, (struct sockaddr *)&name, sizeof name) == 0
             && stat (name.sun_path, &status) == 0 && status.st_mode == (S_IFSOCK | 0600),
         "bind-uses-the-mode-of-the-socket", "errno %d, mode %o", errno, status.st_mode);
  close (pair[0]), close (pair[1]), close (fd);
  unlink (name.sun_path);
}

int
main (void)
{
  struct sockaddr_un local = { AF_UNIX, "/tmp/ends-listener" };
  struct sockaddr_in inet = { AF_INET, 0, .sin_addr.s_addr = htonl (INADDR_LOOPBACK) };

  signal (SIGPIPE, SIG_IGN);
  test_hangups ();
  test_reset ();
  test_directions ();
  test_pipe_size ();
  test_wrong_ends ();
  test_reopened_pipe ();
  test_append_mode ();
  test_reply_address ();
  test_attributes ();
  test_all_of_it ();
  test_time_limit ();
  test_time_limit_under_signals ();
  unlink (local.sun_path);
  test_stopped_listener (AF_UNIX, (struct sockaddr *)&local, sizeof local, "stop-a-local-listener");
  unlink (local.sun_path);
  test_stopped_listener (AF_INET, (struct sockaddr *)&inet, sizeof inet, "stop-a-listener");
  test_refused_at_first ();
  test_own_address ();
  test_killed_worker ();
  test_long_message ();
  return check_result ("posix-ends");
}
