/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests pipes, socket pairs, poll and select.  */
#define _GNU_SOURCE
#include <aio.h>
#include <errno.h>
#include <fcntl.h>
#include <hurd/fs.h>
#include <hurd/fsys.h>
#include <hurd/socket.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/select.h>
#include <sys/socket.h>
#include <sys/statfs.h>
#include <sys/sysinfo.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include "check.h"
#include "names.h"
#include "silent.h"
#include "tests/node/write_request.h"

enum {
  THROUGH_BYTES = 3 << 20,
  LOOPS = 100,
  PIPE_BYTES = 64 << 10,
  PIECE_BYTES = 10000, /* more than a crowded pipe holds */
  CROWD_MAX = 1000,
  MEMORY_FOR_IDLE_PIPE_BYTES = 256 << 10,
  SHRUNKEN_PIPES = 16, /* they hold more than the test reads meanwhile */
};

static double
seconds (void)
{
  struct timespec now;
  clock_gettime (CLOCK_MONOTONIC, &now);
  return now.tv_sec + now.tv_nsec / 1e9;
}

static void
test_pipe (void)
{
  int fds[2], count;
  char buffer[16];
  check (pipe (fds) == 0, "pipe", "errno %d", errno);
  check (write (fds[1], "hello", 5) == 5 && ioctl (fds[0], FIONREAD, &count) == 0 && count == 5,
         "FIONREAD", "%d", count);
  check (read (fds[0], buffer, 3) == 3 && read (fds[0], buffer + 3, 10) == 2
             && !memcmp (buffer, "hello", 5),
         "read-in-parts", "errno %d", errno);
  fcntl (fds[0], F_SETFL, O_NONBLOCK);
  check (read (fds[0], buffer, 1) < 0 && errno == EAGAIN, "O_NONBLOCK", "errno %d", errno);
  fcntl (fds[0], F_SETFL, 0);
  close (fds[1]);
  check (read (fds[0], buffer, 1) == 0, "end-of-file", "errno %d", errno);
  close (fds[0]);
  check (pipe2 (fds, O_CLOEXEC | O_NONBLOCK) == 0 && fcntl (fds[0], F_GETFD) == FD_CLOEXEC, "pipe2",
         "errno %d", errno);
  signal (SIGPIPE, SIG_IGN);
  close (fds[0]);
  check (write (fds[1], "x", 1) < 0 && errno == EPIPE, "EPIPE", "errno %d", errno);
  close (fds[1]);
  check (lseek (fds[0], 0, SEEK_SET) < 0, "no-seek", "errno %d", errno);
}

static void
test_reader_leaves (void)
{
  static char data[1 << 20];
  int fds[2], status = 0;

  pipe (fds);
  if (fork () == 0)
    {
      signal (SIGPIPE, SIG_DFL);
      close (fds[0]);
      _exit (write (fds[1], data, sizeof data) < 0);
    }
  read (fds[0], data, 1);
  close (fds[0]);
  close (fds[1]);
  wait (&status);
  check (status == SIGPIPE, "SIGPIPE in the middle of a write", "status %#x", status);
}

static void
test_through (void)
{
  int fds[2];
  pipe (fds);
  pid_t pid = fork ();
  if (pid == 0)
    {
      char *data = malloc (THROUGH_BYTES);
      for (int i = 0; i < THROUGH_BYTES; i++)
        data[i] = i * 13;
      close (fds[0]);
      _exit (write (fds[1], data, THROUGH_BYTES) == THROUGH_BYTES ? 0 : 1);
    }
  close (fds[1]);
  static char buffer[30000];
  long total = 0, got, bad = 0;
  double start = seconds ();
  while ((got = read (fds[0], buffer, sizeof buffer)) > 0)
    for (long i = 0; i < got; i++, total++)
      bad += buffer[i] != (char)(total * 13);
  int status;
  waitpid (pid, &status, 0);
  printf ("# %.1f MB/s through a pipe\n", total / 1e6 / (seconds () - start));
  check (total == THROUGH_BYTES && bad == 0 && status == 0, "3-MB-through-a-pipe",
         "%ld bytes, %ld wrong, status 0x%x", total, bad, status);
  close (fds[0]);
}

static void
test_pair (void)
{
  int fds[2];
  char buffer[32];
  check (socketpair (AF_UNIX, SOCK_STREAM, 0, fds) == 0, "socketpair", "errno %d", errno);
  check (write (fds[0], "to", 2) == 2 && read (fds[1], buffer, 32) == 2
             && send (fds[1], "fro", 3, 0) == 3 && recv (fds[0], buffer, 32, 0) == 3,
         "both-ways", "errno %d", errno);
  check (recv (fds[0], buffer, 32, MSG_DONTWAIT) < 0 && errno == EAGAIN, "MSG_DONTWAIT", "errno %d",
         errno);
  shutdown (fds[0], SHUT_WR);
  check (read (fds[1], buffer, 1) == 0, "shutdown", "errno %d", errno);
  close (fds[0]), close (fds[1]);
  check (socketpair (AF_UNIX, SOCK_DGRAM, 0, fds) == 0 && send (fds[0], "one", 3, 0) == 3
             && send (fds[0], "three", 5, 0) == 5 && recv (fds[1], buffer, 32, 0) == 3
             && recv (fds[1], buffer, 32, 0) == 5,
         "datagrams", "errno %d", errno);
  close (fds[0]), close (fds[1]);
}

/* Programs ask for the file system of any descriptor, and take an error for a broken one.  */
static void
test_file_system (void)
{
  struct statfs system = {};
  int ends[2], pair[2];

  pipe (ends);
  socketpair (AF_UNIX, SOCK_STREAM, 0, pair);
  check (fstatfs (ends[0], &system) == 0 && system.f_namelen == 255, "fstatfs-of-a-pipe",
         "errno %d", errno);
  check (fstatfs (pair[0], &system) == 0 && system.f_namelen == 255, "fstatfs-of-a-socket",
         "errno %d", errno);
  for (int i = 0; i < 2; i++)
    {
      close (ends[i]);
      close (pair[i]);
    }
}

static void
test_poll (void)
{
  int one[2], two[2];
  pipe (one), pipe (two);
  struct pollfd fds[3] = { { one[0], POLLIN, 0 }, { two[0], POLLIN, 0 }, { -1, POLLIN, 0 } };
  double start = seconds ();
  check (poll (fds, 3, 100) == 0 && seconds () - start > 0.09 && seconds () - start < 1,
         "poll-timeout", "%.2f s", seconds () - start);
  check (poll (fds, 1, 0) == 0 && poll (fds, 2, 0) == 0, "poll-at-once", "ready");
  write (two[1], "x", 1);
  check (poll (fds, 2, 1000) == 1 && fds[0].revents == 0 && fds[1].revents == POLLIN, "poll-second",
         "%x %x", fds[0].revents, fds[1].revents);
  pid_t pid = fork ();
  if (pid == 0)
    {
      usleep (100000);
      write (one[1], "y", 1);
      _exit (0);
    }
  char c;
  read (two[0], &c, 1);
  start = seconds ();
  check (poll (fds, 2, 3000) == 1 && fds[0].revents == POLLIN && seconds () - start < 1,
         "poll-wakes", "%x after %.2f s", fds[0].revents, seconds () - start);
  waitpid (pid, NULL, 0);
  struct pollfd out = { one[1], POLLOUT, 0 };
  check (poll (&out, 1, 0) == 1 && out.revents == POLLOUT, "poll-writable", "%x", out.revents);
  fd_set reads;
  FD_ZERO (&reads);
  FD_SET (one[0], &reads);
  FD_SET (two[0], &reads);
  struct timeval time = { 1, 0 };
  check (select (two[0] + 1, &reads, NULL, NULL, &time) == 1 && FD_ISSET (one[0], &reads)
             && !FD_ISSET (two[0], &reads),
         "select", "wrong");
  close (one[0]);
  fds[0].revents = 0;
  check (poll (fds, 1, 1000) == 1 && fds[0].revents == POLLNVAL, "POLLNVAL", "%x", fds[0].revents);
  close (one[1]);
  close (two[1]);
  fds[1].revents = 0;
  check (poll (fds + 1, 1, 1000) == 1 && fds[1].revents & (POLLIN | POLLHUP), "poll-end-of-file",
         "%x", fds[1].revents);
  close (two[0]);
  int file = open ("/tmp/poll", O_RDWR | O_CREAT, 0600);
  struct pollfd ready = { file, POLLIN | POLLOUT, 0 };
  check (poll (&ready, 1, 1000) == 1 && ready.revents == (POLLIN | POLLOUT), "poll-file", "%x",
         ready.revents);
  close (file);
}

static void
once (void)
{
  int one[2], two[2];
  char c;
  pipe (one);
  socketpair (AF_UNIX, SOCK_STREAM, 0, two);
  struct pollfd fds[2] = { { one[0], POLLIN, 0 }, { two[0], POLLIN, 0 } };
  poll (fds, 2, 1);
  write (two[1], "x", 1);
  poll (fds, 2, 100);
  read (two[0], &c, 1);
  close (one[0]), close (one[1]), close (two[0]), close (two[1]);
}

/* MSG_WAITALL waits for the rest.  */
static void
test_receive_all (void)
{
  char data[100] = "";
  int ends[2];
  socketpair (AF_UNIX, SOCK_STREAM, 0, ends);
  pid_t pid = fork ();
  if (pid == 0)
    {
      write (ends[1], data, 10);
      usleep (200000);
      write (ends[1], data, 90);
      _exit (0);
    }
  ssize_t got = recv (ends[0], data, sizeof data, MSG_WAITALL);
  check (got == sizeof data, "MSG_WAITALL", "%zd, errno %d", got, errno);
  waitpid (pid, NULL, 0);
  close (ends[0]), close (ends[1]);
}

static int
pipe_of_root (int ends[2])
{
  return pipe2 (ends, O_NONBLOCK);
}

/* Makes a socket pair of TYPE for a user other than root.  */
static int
pair_of_user (int type, int ends[2])
{
  mach_port_t file = file_name_lookup ("/servers/socket/1", O_NOTRANS, 0);
  mach_port_t control = MACH_PORT_NULL, family = MACH_PORT_NULL, ports[2] = {};
  uid_t user = 1000;
  retry_type retry;
  string_t name;

  file_get_translator_cntl (file, &control);
  fsys_getroot (control, MACH_PORT_NULL, MACH_MSG_TYPE_COPY_SEND, &user, 1, &user, 1, 0, &retry,
                name, &family);
  for (int i = 0; i < 2; i++)
    socket_create (family, type, 0, &ports[i]);
  int error = socket_connect2 (ports[0], ports[1]);
  for (int i = 0; i < 2; i++)
    ends[i] = openport (ports[i], 0);
  mach_port_deallocate (mach_task_self (), family);
  mach_port_deallocate (mach_task_self (), control);
  mach_port_deallocate (mach_task_self (), file);
  return error;
}

static int
stream_of_user (int ends[2])
{
  return pair_of_user (SOCK_STREAM, ends) || fcntl (ends[1], F_SETFL, O_NONBLOCK);
}

/* Fills pipes from MAKE until new ones hold less.  Stores their reading ends, and returns their
   number.  */
static int
crowd_pipes (int (*make) (int ends[2]), int *readers)
{
  static char data[PIPE_BYTES];
  int count = 0, shrunken = 0, ends[2];

  while (shrunken < SHRUNKEN_PIPES && count < CROWD_MAX && make (ends) == 0)
    {
      shrunken += write (ends[1], data, sizeof data) != sizeof data;
      close (ends[1]);
      readers[count++] = ends[0];
    }
  return count;
}

/* Returns how many bytes wait in FD, once these are LEAST or the time is over.  */
static int
await_bytes (int fd, int least)
{
  int bytes = 0;

  for (int ms = 0; ioctl (fd, FIONREAD, &bytes) == 0 && bytes < least && ms < SILENT_LIMIT_MS;
       ms += SILENT_LOOK_MS)
    usleep (SILENT_LOOK_MS * 1000);
  return bytes;
}

static void *
write_piece (void *fd)
{
  static char data[PIECE_BYTES];

  return (void *)write ((long)fd, data, sizeof data);
}

/* Requests wait while the pipes shrink, and while they grow again.  */
static void
test_crowd (void)
{
  static char data[2 * PIECE_BYTES];
  int readers[CROWD_MAX], pair[2], ends[2];
  pthread_t sender, writer;

  socketpair (AF_UNIX, SOCK_STREAM, 0, pair);
  write (pair[1], data, PIECE_BYTES);
  pid_t pid = fork ();
  if (pid == 0)
    _exit (recv (pair[0], data, sizeof data, MSG_WAITALL) != sizeof data);
  int count = crowd_pipes (pipe_of_root, readers);
  pthread_create (&sender, NULL, write_piece, (void *)(long)pair[1]);
  int status = status_in_time (pid);
  check (status == 0, "MSG_WAITALL beside many full pipes", "status %d; -1: it hangs", status);
  if (status == -1 && kill (pid, SIGKILL) == 0)
    waitpid (pid, NULL, 0);

  pipe (ends);
  pthread_create (&writer, NULL, write_piece, (void *)(long)ends[1]);
  int before = await_bytes (ends[0], 1);
  while (count > 0)
    close (readers[--count]);
  int after = await_bytes (ends[0], PIECE_BYTES);
  check (before < PIECE_BYTES && after == PIECE_BYTES, "a write goes on when those are closed",
         "%d bytes, then %d", before, after);

  read (ends[0], data, sizeof data);
  recv (pair[0], data, sizeof data, MSG_DONTWAIT);
  pthread_join (writer, NULL);
  pthread_join (sender, NULL);
  close (ends[0]), close (ends[1]), close (pair[0]), close (pair[1]);
}

/* The pipes shrink and grow again between two calls of epoll_wait.  */
static void
test_edge_after_crowd (void)
{
  static char data[PIECE_BYTES];
  struct epoll_event event = { .events = EPOLLOUT | EPOLLET };
  int readers[CROWD_MAX], ends[2], epoll = epoll_create1 (0);

  pipe2 (ends, O_NONBLOCK);
  write (ends[1], data, sizeof data);
  epoll_ctl (epoll, EPOLL_CTL_ADD, ends[1], &event);
  epoll_wait (epoll, &event, 1, SILENT_LIMIT_MS);
  int count = crowd_pipes (pipe_of_root, readers);
  long written = write (ends[1], data, sizeof data);
  while (count > 0)
    close (readers[--count]);
  check (written == -1 && epoll_wait (epoll, &event, 1, SILENT_LIMIT_MS) == 1,
         "EPOLLET tells a refused writer that its pipe has grown", "%ld bytes written", written);
  close (epoll), close (ends[0]), close (ends[1]);
}

/* Root's sockets grow again, but the sender's own input stays in the users' crowded pool.  */
static void
test_two_crowds (void)
{
  static char data[PIECE_BYTES];
  const struct sockaddr_un place = { AF_UNIX, "/tmp/pipes.crowds" };
  int of_root[CROWD_MAX], of_user[CROWD_MAX], pair[2], receiver = socket (AF_UNIX, SOCK_DGRAM, 0);

  bind (receiver, (struct sockaddr *)&place, sizeof place);
  pair_of_user (SOCK_DGRAM, pair);
  write (pair[1], data, 1);
  long sent = sendto (pair[0], data, sizeof data, 0, (struct sockaddr *)&place, sizeof place);
  int roots = crowd_pipes (pipe_of_root, of_root), users = crowd_pipes (stream_of_user, of_user);
  pid_t pid = fork ();
  if (pid == 0)
    {
      while (roots > 0)
        close (of_root[--roots]);
      if (sendto (pair[0], data, 1, MSG_DONTWAIT, (struct sockaddr *)&place, sizeof place) >= 0)
        _exit (2);
      raise (SIGSTOP);
      _exit (sendto (pair[0], data, 1, 0, (struct sockaddr *)&place, sizeof place) != 1);
    }
  waitid (P_PID, pid, &(siginfo_t){ 0 }, WSTOPPED | WEXITED | WNOWAIT);
  kill (pid, SIGCONT);
  usleep (300000); /* for the child's one request to arrive */
  while (roots > 0)
    close (of_root[--roots]);
  int status = status_in_time (pid);
  check (sent == sizeof data && status == 0, "a user's datagram goes on when root's sockets grow",
         "%ld bytes sent, then status %d; -1: it hangs", sent, status);
  if (status == -1 && kill (pid, SIGKILL) == 0)
    waitpid (pid, NULL, 0);
  close (receiver), close (pair[0]), close (pair[1]);
  while (users > 0)
    close (of_user[--users]);
  unlink (place.sun_path);
}

/* The requests bring an eighth of the machine's memory to a few pipes.  */
static void
test_waiting_writes (void)
{
  static char data[PIPE_BYTES];
  enum { WRITES_OF_PIPE = 200 };
  mach_port_t reply = silent_port ();
  int ends[CROWD_MAX][2], count = 0, unread = 0;
  struct sysinfo before, after;

  sysinfo (&before);
  for (size_t sum = 0; sum < before.totalram / 8; sum += WRITES_OF_PIPE * PIPE_BYTES)
    {
      pipe (ends[count]);
      mach_port_t file = getdport (ends[count][1]);
      for (int i = 0; i < WRITES_OF_PIPE; i++)
        ask_write (file, data, sizeof data, reply);
      ioctl (ends[count++][1], FIONREAD, &unread); /* the server has seen the requests */
      mach_port_deallocate (mach_task_self (), file);
    }
  sysinfo (&after);
  check (unread > 0 && after.freeram + after.totalram / 12 > before.freeram,
         "writes that wait hold a small part of the memory",
         "%d bytes in the last pipe; %lu bytes free, then %lu", unread, before.freeram,
         after.freeram);
  while (count-- > 0)
    close (ends[count][0]), close (ends[count][1]);
  mach_port_destroy (mach_task_self (), reply);
}

/* Ports stand in for the descriptors of many processes.  */
static void
test_idle_pipes (void)
{
  struct sysinfo machine;
  int count = 0, ends[2];

  sysinfo (&machine);
  const int wanted = machine.totalram / MEMORY_FOR_IDLE_PIPE_BYTES;
  mach_port_t *kept = calloc (2 * wanted, sizeof *kept);
  while (count < 2 * wanted && pipe (ends) == 0)
    for (int i = 0; i < 2; i++)
      {
        kept[count++] = getdport (ends[i]);
        close (ends[i]);
      }
  check (count == 2 * wanted, "a machine has room for many idle pipes", "%d of %d", count / 2,
         wanted);
  while (count > 0)
    mach_port_deallocate (mach_task_self (), kept[--count]);
  free (kept);
}

static void
nothing (int signal)
{
}

/* A signal ends a write that has put a part of its data into the pipe.  The answer is that
   part.  */
static void
test_interrupted_write (void)
{
  static char data[100000], got[sizeof data];
  struct sigaction action = { .sa_handler = nothing }, before;
  size_t have = 0;
  int fds[2];
  pipe (fds);
  sigaction (SIGALRM, &action, &before);
  alarm (1);
  ssize_t written = write (fds[1], data, sizeof data);
  int error = errno;
  sigaction (SIGALRM, &before, NULL);
  close (fds[1]);
  for (ssize_t more; (more = read (fds[0], got, sizeof got)) > 0;)
    have += more;
  check (written > 0 && (size_t)written == have, "an-interrupted-write-tells-what-it-wrote",
         "%zd, errno %d, but %zu came", written, error, have);
  close (fds[0]);
}

/* Requests that wait for room, and for each other, can all be cancelled.  */
static void
test_cancelled_writes (void)
{
  enum { WRITES = 3 };
  static struct aiocb writes[WRITES];
  static const char block[4096];
  int fds[2], cancelled = 0;

  pipe2 (fds, O_NONBLOCK);
  for (size_t size = sizeof block; size > 0; size /= 2)
    while (write (fds[1], block, size) > 0)
      ;
  fcntl (fds[1], F_SETFL, 0);
  for (int i = 0; i < WRITES; i++)
    {
      writes[i] = (struct aiocb){ .aio_fildes = fds[1], .aio_buf = "y", .aio_nbytes = 1 };
      writes[i].aio_sigevent.sigev_notify = SIGEV_NONE;
      aio_write (&writes[i]);
    }
  int result = aio_cancel (fds[1], NULL);
  for (int i = 0; i < WRITES; i++)
    cancelled += aio_error (&writes[i]) == ECANCELED;
  check (result == AIO_CANCELED && cancelled == WRITES, "aio_cancel", "result %d, %d of %d", result,
         cancelled, WRITES);
  close (fds[0]);
  close (fds[1]);
}

static void
test_leaks (void)
{
  once ();
  unsigned names = count_names ();
  for (int i = 0; i < LOOPS; i++)
    once ();
  unsigned left = settled_names (names);
  check (left <= names, "no-port-leaks", "%u names before, %u after", names, left);
}

int
main (void)
{
  setvbuf (stdout, NULL, _IOLBF, 0);
  test_pipe ();
  test_reader_leaves ();
  test_through ();
  test_pair ();
  test_file_system ();
  test_poll ();
  test_receive_all ();
  test_crowd ();
  test_edge_after_crowd ();
  test_two_crowds ();
  test_interrupted_write ();
  test_cancelled_writes ();
  test_leaks ();
  test_waiting_writes ();
  test_idle_pipes ();
  return check_result ("posix-pipes");
}
