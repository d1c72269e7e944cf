/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The time limits of sockets hold, and a connection inherits its listener's SO_PASSCRED.  */
#define _GNU_SOURCE
#include <netinet/in.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>
#include "check.h"

enum { LONG_BYTES = 8 << 20, SIP_BYTES = 16 << 10, SIP_US = 100000, LIMIT_US = 200000 };

static char data[LONG_BYTES];

/* Connects ENDS[0] to a listener in DOMAIN, which has the socket option OPTION.  */
static void
connect_pair (int domain, int option, int ends[2])
{
  struct sockaddr_storage name = { .ss_family = domain };
  socklen_t size = sizeof name;
  int listener = socket (domain, SOCK_STREAM, 0);

  if (domain == AF_INET)
    ((struct sockaddr_in *)&name)->sin_addr.s_addr = htonl (INADDR_LOOPBACK);
  setsockopt (listener, SOL_SOCKET, option, &(int){ 1 }, sizeof (int));
  bind (listener, (struct sockaddr *)&name,
        domain == AF_INET ? sizeof (struct sockaddr_in) : sizeof (sa_family_t));
  listen (listener, 1);
  getsockname (listener, (struct sockaddr *)&name, &size);
  ends[0] = socket (domain, SOCK_STREAM, 0);
  connect (ends[0], (struct sockaddr *)&name, size);
  ends[1] = accept (listener, NULL, NULL);
  close (listener);
}

static ssize_t
send_plainly (int fd, const void *buffer, size_t size)
{
  return send (fd, buffer, size, 0);
}

/* Returns how much PUT gives to a reader that pauses for PAUSE_US after each read.  */
static ssize_t
count_sent (int domain, typeof (write) *put, struct timeval limit, unsigned pause_us)
{
  int ends[2];

  connect_pair (domain, SO_REUSEADDR, ends);
  pid_t reader = fork ();
  while (reader == 0 && read (ends[1], data, pause_us ? SIP_BYTES : LONG_BYTES) > 0)
    usleep (pause_us);
  if (reader == 0)
    _exit (0);
  setsockopt (ends[0], SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
  ssize_t sent = put (ends[0], data, LONG_BYTES);
  kill (reader, SIGKILL);
  waitpid (reader, NULL, 0);
  close (ends[0]);
  close (ends[1]);
  return sent;
}

static void
test_send_limit (int domain, typeof (write) *put, const char *name)
{
  ssize_t slow = count_sent (domain, put, (struct timeval){ .tv_usec = LIMIT_US }, SIP_US);
  ssize_t quick = count_sent (domain, put, (struct timeval){ .tv_sec = 60 }, 0);

  check (slow > 0 && slow < LONG_BYTES / 4 && quick == LONG_BYTES, name,
         "%zd bytes, and %zd to a quick reader", slow, quick);
}

/* Each part is quick enough, but all together take five seconds or more.  */
static void
test_whole_send (void)
{
  ssize_t sent = count_sent (AF_INET, write, (struct timeval){ .tv_sec = 1 }, SIP_US / 10);

  check (sent > 0 && sent < LONG_BYTES, "with TCP, the time is for the whole call", "%zd bytes",
         sent);
}

static void
test_receive_limit (void)
{
  enum { ROUNDS = 60, SHORT_US = 10000 };
  int fd = socket (AF_INET, SOCK_DGRAM, 0), early = 0;

  setsockopt (fd, SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){ .tv_usec = SHORT_US },
              sizeof (struct timeval));
  for (int i = 0; i < ROUNDS; i++)
    {
      struct timeval begun, ended, took;

      gettimeofday (&begun, NULL);
      recv (fd, data, 1, 0);
      gettimeofday (&ended, NULL);
      timersub (&ended, &begun, &took);
      early += took.tv_sec == 0 && took.tv_usec < SHORT_US;
    }
  check (early == 0, "SO_RCVTIMEO does not end early", "%d of %d times", early, ROUNDS);
  close (fd);
}

static void
test_credentials (void)
{
  char control[CMSG_SPACE (sizeof (struct ucred))];
  struct msghdr message = { .msg_iov = &(struct iovec){ data, 1 },
                            .msg_iovlen = 1,
                            .msg_control = control,
                            .msg_controllen = sizeof control };
  int ends[2];

  connect_pair (AF_UNIX, SO_PASSCRED, ends);
  bool has_come = write (ends[0], "", 1) == 1 && recvmsg (ends[1], &message, 0) == 1;
  check (has_come && message.msg_controllen == sizeof control, "a connection inherits SO_PASSCRED",
         "%u bytes of control data", message.msg_controllen);
}

int
main (void)
{
  test_send_limit (AF_UNIX, write,
                   "a write ends when SO_SNDTIMEO is over, although its reader goes on");
  test_send_limit (AF_UNIX, send_plainly, "... and so does a send");
  test_send_limit (AF_INET, write, "... and a write by TCP");
  test_send_limit (AF_INET, send_plainly, "... and a send by TCP");
  test_whole_send ();
  test_receive_limit ();
  test_credentials ();
  return check_result ("posix-socket-options");
}
