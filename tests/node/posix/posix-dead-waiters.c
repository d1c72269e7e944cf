/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The waiting request of a killed process has no effect, even if others share its open file.  */
#define _GNU_SOURCE
#include <errno.h>
#include <netinet/in.h>
#include <poll.h>
#include <pty.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "check.h"
#include "status_of.h"

enum { SETTLE_MS = 300, LIMIT_MS = 5000, RIGHTS = 3 };

/* Lets a child call WAIT with FDS, and kills it.  False: the call has not waited.  */
static bool
kill_in (void (*wait) (const int *fds), const int *fds)
{
  pid_t child = fork ();

  if (child == 0)
    {
      wait (fds);
      _exit (0);
    }
  usleep (SETTLE_MS * 1000);
  return kill (child, SIGKILL) == 0 && status_of (child) == SIGKILL;
}

/* Sends zeroes until FD stays full.  */
static void
fill (int fd)
{
  static char zeroes[1 << 16];

  while (send (fd, zeroes, sizeof zeroes, MSG_DONTWAIT) > 0
         || (usleep (SETTLE_MS * 1000), send (fd, zeroes, 1, MSG_DONTWAIT) > 0))
    continue;
}

static void
read_byte (const int *fds)
{
  read (fds[0], &(char){ 0 }, 1);
}

static void
write_byte (const int *fds)
{
  write (fds[0], "x", 1);
}

/* A probe of the closed window can still make room for a few of the zeroes.  */
static void
write_zeroes_and_byte (const int *fds)
{
  static char bytes[48 << 10];

  bytes[sizeof bytes - 1] = 'x';
  write (fds[0], bytes, sizeof bytes);
}

static void
send_rights (const int *fds)
{
  union
  {
    struct cmsghdr head;
    char room[CMSG_SPACE (RIGHTS * sizeof *fds)];
  } rights = { { .cmsg_len = CMSG_LEN (RIGHTS * sizeof *fds),
                 .cmsg_level = SOL_SOCKET,
                 .cmsg_type = SCM_RIGHTS } };
  struct msghdr message = { .msg_iov = &(struct iovec){ "x", 1 },
                            .msg_iovlen = 1,
                            .msg_control = &rights,
                            .msg_controllen = sizeof rights };

  memcpy (CMSG_DATA (&rights.head), fds, RIGHTS * sizeof *fds);
  sendmsg (fds[0], &message, 0);
}

static void
test_rights (void)
{
  int fds[RIGHTS], ends[2];

  socketpair (AF_UNIX, SOCK_STREAM, 0, fds);
  pipe (ends);
  fds[2] = ends[1];
  fill (fds[0]);
  bool has_waited = kill_in (send_rights, fds);
  for (int i = 0; i < RIGHTS; i++)
    close (fds[i]);
  check (has_waited && poll (&(struct pollfd){ ends[0], POLLIN }, 1, LIMIT_MS) == 1,
         "the descriptors of a killed sendmsg are closed", "waited: %d", has_waited);
}

static void
connect_pair (int fds[2])
{
  struct sockaddr_in place = { AF_INET, 0, { htonl (INADDR_LOOPBACK) } };
  int listener = socket (AF_INET, SOCK_STREAM, 0);

  bind (listener, (struct sockaddr *)&place, sizeof place);
  getsockname (listener, (struct sockaddr *)&place, &(socklen_t){ sizeof place });
  listen (listener, 1);
  fds[0] = socket (AF_INET, SOCK_STREAM, 0);
  connect (fds[0], (struct sockaddr *)&place, sizeof place);
  fds[1] = accept (listener, NULL, NULL);
  close (listener);
}

static void
test_reset (void)
{
  int fds[2];

  connect_pair (fds);
  write_byte (fds); /* unread input makes the close a reset */
  bool has_waited = kill_in (read_byte, fds);
  close (fds[1]);
  long got = read (fds[0], &(char){ 0 }, 1);
  check (has_waited && got == -1 && errno == ECONNRESET,
         "a killed reader does not take a connection's error", "result %ld, errno %d", got, errno);
}

/* Writes a '!' to FDS[0].  Returns the first byte of FDS[1] that is not zero.  */
static char
first_mark (const int *fds)
{
  char bytes[4096];
  long got;

  if (fork () == 0)
    _exit (write (fds[0], "!", 1) != 1);
  while ((got = read (fds[1], bytes, sizeof bytes)) > 0)
    for (long i = 0; i < got; i++)
      if (bytes[i])
        return bytes[i];
  return 0;
}

static void
test_connection_writer (void)
{
  int fds[2];

  connect_pair (fds);
  fill (fds[0]);
  bool has_waited = kill_in (write_zeroes_and_byte, fds);
  char mark = first_mark (fds);
  check (has_waited && mark == '!', "a killed writer sends nothing to a connection",
         "waited: %d, byte %d", has_waited, mark);
}

static void
test_terminal_writer (void)
{
  int fds[2];

  openpty (&fds[1], &fds[0], NULL, NULL, NULL);
  tcflow (fds[0], TCOOFF);
  bool has_waited = kill_in (write_byte, fds);
  tcflow (fds[0], TCOON);
  check (has_waited && first_mark (fds) == '!', "... or to a terminal", "waited: %d", has_waited);
}

int
main (void)
{
  alarm (60);
  test_rights ();
  test_reset ();
  test_connection_writer ();
  test_terminal_writer ();
  return check_result ("posix-dead-waiters");
}
