/* SPDX-License-Identifier: GPL-2.0-or-later */
/* pflocal-test: tests pipes and local sockets as programs use them.  */
#include <errno.h>
#include <fcntl.h>
#include <hurd.h>
#include <hurd/io.h>
#include <hurd/socket.h>
#include <hurd_abi.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>
#include "tests/node/clock.h"

enum { ATOMIC_BYTES = 4096, BIG_BYTES = 1 << 20 };

static unsigned passed, failed;

static void
check_equal (const char *what, long got, long expected)
{
  if (got == expected)
    {
      passed++;
      printf ("PASS %s\n", what);
    }
  else
    {
      failed++;
      printf ("FAIL %s: got %ld, expected %ld (errno: %s)\n", what, got, expected,
              strerror (errno));
    }
}
#define CHECK(what, condition) check_equal (what, !!(condition), 1)

static void
test_pipe (void)
{
  int ends[2];
  char text[64] = "";
  struct stat info;
  check_equal ("pipe", pipe (ends), 0);
  check_equal ("write", write (ends[1], "hello", 5), 5);
  check_equal ("read less", read (ends[0], text, 2), 2);
  check_equal ("read the rest", read (ends[0], text + 2, 60), 3);
  CHECK ("... in order", !strcmp (text, "hello"));
  CHECK ("fstat says fifo", fstat (ends[0], &info) == 0 && S_ISFIFO (info.st_mode));
  check_equal ("seeking", lseek (ends[0], 0, SEEK_SET), -1);
  check_equal ("... is ESPIPE", errno, ESPIPE);
  check_equal ("writing the read end", write (ends[0], "x", 1), -1);
  check_equal ("write before the end", write (ends[1], "last", 4), 4);
  close (ends[1]);
  check_equal ("what was written is read", read (ends[0], text, 64), 4);
  check_equal ("then the end", read (ends[0], text, 64), 0);
  check_equal ("and again", read (ends[0], text, 64), 0);
  close (ends[0]);
  check_equal ("pipe", pipe (ends), 0);
  close (ends[0]);
  check_equal ("writing without a reader", write (ends[1], "x", 1), -1);
  check_equal ("... is EPIPE", errno, EPIPE);
  close (ends[1]);
}

static void
test_nonblocking (void)
{
  static char block[ATOMIC_BYTES];
  int ends[2];
  long total = 0, got;
  check_equal ("pipe", pipe (ends), 0);
  fcntl (ends[0], F_SETFL, O_NONBLOCK);
  fcntl (ends[1], F_SETFL, O_NONBLOCK);
  check_equal ("reading nothing", read (ends[0], block, 1), -1);
  check_equal ("... is EAGAIN", errno, EAGAIN);
  while ((got = write (ends[1], block, 1000)) > 0)
    total += got;
  check_equal ("filling it ends in EAGAIN", errno, EAGAIN);
  CHECK ("it held at least 16 KiB", total >= 16384);
  CHECK ("small writes are whole", total % 1000 == 0);
  struct pollfd poll_write = { ends[1], POLLOUT, 0 };
  check_equal ("poll: full", poll (&poll_write, 1, 0), 0);
  check_equal ("take a block", read (ends[0], block, ATOMIC_BYTES), ATOMIC_BYTES);
  check_equal ("take another", read (ends[0], block, ATOMIC_BYTES), ATOMIC_BYTES);
  check_equal ("poll: room", poll (&poll_write, 1, 1000), 1);
  close (ends[0]);
  close (ends[1]);
}

static void *
write_big (void *fd)
{
  char *data = malloc (BIG_BYTES);
  long done = 0, got;
  for (long i = 0; i < BIG_BYTES; i++)
    data[i] = (char)(i * 31 + i / 5000);
  while (done < BIG_BYTES && (got = write (*(int *)fd, data + done, BIG_BYTES - done)) > 0)
    done += got;
  free (data);
  close (*(int *)fd);
  return (void *)done;
}

static void
test_blocking (void)
{
  int ends[2];
  pthread_t thread;
  void *written;
  char part[3000];
  long total = 0, got;
  bool same = true;
  check_equal ("pipe", pipe (ends), 0);
  pthread_create (&thread, NULL, write_big, &ends[1]);
  while ((got = read (ends[0], part, sizeof (part))) > 0)
    for (long i = 0; i < got; i++, total++)
      same = same && part[i] == (char)(total * 31 + total / 5000);
  pthread_join (thread, &written);
  check_equal ("a megabyte was written", (long)written, BIG_BYTES);
  check_equal ("a megabyte was read", total, BIG_BYTES);
  CHECK ("... the same", same);
  close (ends[0]);
}

static void
test_poll (void)
{
  int pair[2];
  struct pollfd watched = { .events = POLLIN };
  check_equal ("socketpair", socketpair (AF_UNIX, SOCK_STREAM, 0, pair), 0);
  watched.fd = pair[0];
  long start = now_ms ();
  check_equal ("poll: nothing comes", poll (&watched, 1, 100), 0);
  CHECK ("... in its time", now_ms () - start >= 90 && now_ms () - start < 1000);
  pid_t child = fork ();
  if (child == 0)
    {
      usleep (50000);
      _exit (write (pair[1], "x", 1) != 1);
    }
  check_equal ("poll: a child writes", poll (&watched, 1, 5000), 1);
  CHECK ("... readable", watched.revents & POLLIN);
  waitpid (child, NULL, 0);
  char byte;
  check_equal ("read it", read (pair[0], &byte, 1), 1);
  check_equal ("both ways", write (pair[0], "y", 1), 1);
  check_equal ("... too", read (pair[1], &byte, 1), 1);
  check_equal ("shutdown", shutdown (pair[1], SHUT_WR), 0);
  check_equal ("poll: the end", poll (&watched, 1, 1000), 1);
  check_equal ("read the end", read (pair[0], &byte, 1), 0);
  check_equal ("the other way works on", write (pair[0], "z", 1), 1);
  close (pair[0]);
  close (pair[1]);
}

static void
test_packets (void)
{
  int pair[2];
  char text[64];
  check_equal ("datagram pair", socketpair (AF_UNIX, SOCK_DGRAM, 0, pair), 0);
  check_equal ("send one", send (pair[0], "first", 5, 0), 5);
  check_equal ("send two", send (pair[0], "second", 6, 0), 6);
  check_equal ("peek", recv (pair[1], text, 64, MSG_PEEK), 5);
  check_equal ("receive part of one", recv (pair[1], text, 3, 0), 3);
  check_equal ("the rest of it is lost", recv (pair[1], text, 64, 0), 6);
  check_equal ("nothing more", recv (pair[1], text, 64, MSG_DONTWAIT), -1);
  check_equal ("... is EAGAIN", errno, EAGAIN);
  close (pair[0]);
  close (pair[1]);
}

static void *
connect_and_talk (void *path)
{
  struct sockaddr_un name = { .sun_family = AF_UNIX };
  char text[16] = "";
  strcpy (name.sun_path, path);
  int fd = socket (AF_UNIX, SOCK_STREAM, 0);
  long bad = connect (fd, (struct sockaddr *)&name, sizeof (name)) != 0;
  bad |= write (fd, "ping", 4) != 4;
  bad |= read (fd, text, sizeof (text)) != 4 || strcmp (text, "pong");
  close (fd);
  return (void *)bad;
}

static void
test_named (void)
{
  static char path[] = "/tmp/pflocal-test.socket";
  struct sockaddr_un name = { .sun_family = AF_UNIX };
  struct stat info;
  pthread_t thread;
  void *bad = (void *)1L;
  char text[16] = "";
  strcpy (name.sun_path, path);
  unlink (path);
  int listener = socket (AF_UNIX, SOCK_STREAM, 0), second = socket (AF_UNIX, SOCK_STREAM, 0);
  check_equal ("bind", bind (listener, (struct sockaddr *)&name, sizeof (name)), 0);
  CHECK ("... makes a socket file", stat (path, &info) == 0 && S_ISSOCK (info.st_mode));
  check_equal ("bind again", bind (second, (struct sockaddr *)&name, sizeof (name)), -1);
  check_equal ("... is EADDRINUSE", errno, EADDRINUSE);
  check_equal ("connecting before listen",
               connect (second, (struct sockaddr *)&name, sizeof (name)), -1);
  check_equal ("... is ECONNREFUSED", errno, ECONNREFUSED);
  check_equal ("listen", listen (listener, 5), 0);
  pthread_create (&thread, NULL, connect_and_talk, path);
  int connection = accept (listener, NULL, NULL);
  CHECK ("accept", connection >= 0);
  check_equal ("receive", read (connection, text, 4), 4);
  check_equal ("answer", write (connection, "pong", 4), 4);
  pthread_join (thread, &bad);
  check_equal ("the client is content", (long)bad, 0);
  check_equal ("it closed", read (connection, text, 4), 0);
  close (connection);
  close (listener);
  check_equal ("nobody there", connect (second, (struct sockaddr *)&name, sizeof (name)), -1);
  check_equal ("... is ECONNREFUSED", errno, ECONNREFUSED);
  close (second);
  unlink (path);
}

static void
test_peek_tells_sender (void)
{
  struct sockaddr_un to = { AF_UNIX, "/tmp/pflocal-test.to" };
  struct sockaddr_un from = { AF_UNIX, "/tmp/pflocal-test.from" };
  int receiver = socket (AF_UNIX, SOCK_DGRAM, 0), sender = socket (AF_UNIX, SOCK_DGRAM, 0);
  bind (receiver, (struct sockaddr *)&to, sizeof (to));
  bind (sender, (struct sockaddr *)&from, sizeof (from));
  sendto (sender, "x", 1, 0, (struct sockaddr *)&to, sizeof (to));
  close (sender);
  unlink (to.sun_path);
  unlink (from.sun_path);
  for (int peeks = 2; peeks >= 0; peeks--)
    {
      struct sockaddr_un told = {};
      socklen_t size = sizeof (told);
      char byte;
      recvfrom (receiver, &byte, 1, MSG_DONTWAIT | (peeks ? MSG_PEEK : 0), (struct sockaddr *)&told,
                &size);
      CHECK (peeks ? "a peek tells the sender" : "... and so does the receive after it",
             strcmp (told.sun_path, from.sun_path) == 0);
    }
  close (receiver);
}

/* A reader that is killed while it waits must not take data that is written later.  */
static void
test_dead_reader (void)
{
  int ends[2];
  char byte = 0;
  check_equal ("pipe", pipe (ends), 0);
  pid_t child = fork ();
  if (child == 0)
    {
      _exit (read (ends[0], &byte, 1) != 1);
    }
  usleep (100000);
  kill (child, SIGKILL);
  waitpid (child, NULL, 0);
  check_equal ("write after a reader died", write (ends[1], "k", 1), 1);
  fcntl (ends[0], F_SETFL, O_NONBLOCK);
  check_equal ("... is read by the living", read (ends[0], &byte, 1), 1);
  close (ends[0]);
  close (ends[1]);
}

/* Sends DESCRIPTOR with one byte.  Returns what sendmsg returns.  */
static long
send_descriptor (int socket, int descriptor)
{
  char room[CMSG_SPACE (sizeof (int))] = {}, byte = 'x';
  struct iovec part = { &byte, 1 };
  struct msghdr message
      = { .msg_iov = &part, .msg_iovlen = 1, .msg_control = room, .msg_controllen = sizeof room };
  struct cmsghdr *item = CMSG_FIRSTHDR (&message);
  item->cmsg_level = SOL_SOCKET;
  item->cmsg_type = SCM_RIGHTS;
  item->cmsg_len = CMSG_LEN (sizeof (int));
  memcpy (CMSG_DATA (item), &descriptor, sizeof descriptor);
  return sendmsg (socket, &message, 0);
}

/* Receives a descriptor with recvmsg's FLAGS; -1 if none came.  */
static int
receive_descriptor (int socket, int flags)
{
  char room[CMSG_SPACE (sizeof (int))], byte;
  struct iovec part = { &byte, 1 };
  struct msghdr message
      = { .msg_iov = &part, .msg_iovlen = 1, .msg_control = room, .msg_controllen = sizeof room };
  int descriptor = -1;
  if (recvmsg (socket, &message, flags) != 1)
    return -1;
  struct cmsghdr *item = CMSG_FIRSTHDR (&message);
  if (item && item->cmsg_level == SOL_SOCKET && item->cmsg_type == SCM_RIGHTS)
    memcpy (&descriptor, CMSG_DATA (item), sizeof descriptor);
  return descriptor;
}

static void
test_descriptors (void)
{
  int pair[2], ends[2], status;
  char text[8] = "";
  socketpair (AF_UNIX, SOCK_STREAM, 0, pair);
  pipe (ends);
  pid_t child = fork ();
  if (child == 0)
    {
      close (ends[0]), close (ends[1]), close (pair[0]);
      int got = receive_descriptor (pair[1], 0);
      _exit (got >= 0 && write (got, "passed", 6) == 6 ? 0 : 1);
    }
  check_equal ("send a descriptor", send_descriptor (pair[0], ends[1]), 1);
  close (ends[1]);
  waitpid (child, &status, 0);
  check_equal ("... another process writes to it", status, 0);
  check_equal ("... and its reader reads", read (ends[0], text, 6), 6);
  check_equal ("... until the end", read (ends[0], text, 6), 0);
  check_equal ("a bad descriptor", send_descriptor (pair[0], 999), -1);

  /* Both sockets of a pair travel through each other, with the writing end of a pipe.  When the
     program has closed them, nobody can receive them any more.  */
  close (ends[0]), pipe (ends);
  send_descriptor (pair[0], pair[1]);
  send_descriptor (pair[1], pair[0]);
  send_descriptor (pair[0], ends[1]);
  close (ends[1]), close (pair[0]), close (pair[1]);
  check_equal ("lost sockets end", read (ends[0], text, 6), 0);
  close (ends[0]);
}

/* A pipe is a port of the same server, and a file is not.  */
static void
test_peek_gives_descriptors (int type)
{
  int pair[2], ends[2], file = open ("/dev/zero", O_WRONLY), written = 0;
  char text[8];
  socketpair (AF_UNIX, type, 0, pair);
  pipe (ends);
  send_descriptor (pair[0], ends[1]);
  send_descriptor (pair[0], file);
  close (ends[1]), close (file);
  for (int i = 0; i < 6; i++)
    {
      int got = receive_descriptor (pair[1], i % 3 < 2 ? MSG_PEEK : 0);
      written += write (got, "x", 1) == 1;
      close (got);
    }
  check_equal ("each peek gives the descriptor, and so does the receive", written, 6);
  CHECK ("... whose file ends with the last one",
         read (ends[0], text, sizeof text) == 3 && read (ends[0], text, sizeof text) == 0);
  close (ends[0]), close (pair[0]), close (pair[1]);
}

static void
test_shutdown_keeps_input (int type)
{
  int pair[2];
  char text[8];
  socketpair (AF_UNIX, type, 0, pair);
  write (pair[0], "early", 5);
  shutdown (pair[1], SHUT_RD);
  check_equal ("no data comes after SHUT_RD", write (pair[0], "late", 4), -1);
  check_equal ("... is EPIPE", errno, EPIPE);
  check_equal ("... but earlier data is read", read (pair[1], text, sizeof text), 5);
  check_equal ("... and then the end", read (pair[1], text, sizeof text), 0);
  close (pair[0]), close (pair[1]);
}

static void
test_refused_datagrams (void)
{
  int pair[2];
  sigset_t set, old;
  sigemptyset (&set);
  sigaddset (&set, SIGPIPE);
  sigprocmask (SIG_BLOCK, &set, &old);
  socketpair (AF_UNIX, SOCK_DGRAM, 0, pair);
  shutdown (pair[1], SHUT_RDWR);
  CHECK ("a refused datagram raises no SIGPIPE",
         write (pair[0], "x", 1) == -1 && send (pair[1], "x", 1, 0) == -1
             && sigtimedwait (&set, NULL, &(struct timespec){}) == -1);
  sigprocmask (SIG_SETMASK, &old, NULL);
  close (pair[0]), close (pair[1]);
}

/* Returns how long it takes to make and close many ports of PORT's socket.  */
static long
closes_ms (mach_port_t port)
{
  long start_ms = now_ms ();
  mach_port_t twin;
  for (int i = 0; i < 500 && io_duplicate (port, &twin) == 0; i++)
    mach_port_deallocate (mach_task_self (), twin);
  return now_ms () - start_ms;
}

/* While a socket travels that no program holds, each closed port is a reason to search for lost
   sockets.  Many travelling rights make that search long.  */
static void
test_many_closes (void)
{
  enum { PAIRS = 4, RIGHTS = 64, SLACK_MS = 200 };
  mach_port_t rights[RIGHTS];
  int pairs[PAIRS][2], lost[2], ends[2];
  vm_size_t sent;
  char byte;
  socketpair (AF_UNIX, SOCK_STREAM, 0, lost);
  mach_port_t port = getdport (lost[0]);
  for (int i = 0; i < RIGHTS; i++)
    rights[i] = port;
  for (int i = 0; i < PAIRS; i++)
    {
      socketpair (AF_UNIX, SOCK_STREAM, 0, pairs[i]);
      mach_port_t sender = getdport (pairs[i][0]);
      while (!socket_send (sender, MACH_PORT_NULL, HURD_MSG_DONTWAIT, "x", 1, rights,
                           MACH_MSG_TYPE_COPY_SEND, RIGHTS, "", 0, &sent))
        continue;
      mach_port_deallocate (mach_task_self (), sender);
    }
  long usual_ms = closes_ms (port);
  pipe (ends);
  send_descriptor (lost[0], lost[1]);
  send_descriptor (lost[0], ends[1]);
  close (ends[1]);
  long searching_ms = closes_ms (port);
  CHECK ("a travelling socket makes closing no slower", searching_ms < 4 * usual_ms + SLACK_MS);
  close (lost[1]);
  check_equal ("... and ends when it is lost", read (ends[0], &byte, 1), 0);
  mach_port_deallocate (mach_task_self (), port);
  close (ends[0]), close (lost[0]);
  for (int i = 0; i < PAIRS; i++)
    close (pairs[i][0]), close (pairs[i][1]);
}

int
main (void)
{
  setvbuf (stdout, NULL, _IOLBF, 0);
  alarm (60);
  signal (SIGPIPE, SIG_IGN);
  test_pipe ();
  test_nonblocking ();
  test_blocking ();
  test_poll ();
  test_packets ();
  test_named ();
  test_peek_tells_sender ();
  test_dead_reader ();
  test_descriptors ();
  test_peek_gives_descriptors (SOCK_STREAM);
  test_peek_gives_descriptors (SOCK_DGRAM);
  test_shutdown_keeps_input (SOCK_STREAM);
  test_shutdown_keeps_input (SOCK_DGRAM);
  test_refused_datagrams ();
  test_many_closes ();
  printf ("pflocal-test: %u passed, %u failed\n", passed, failed);
  return failed || !passed;
}
