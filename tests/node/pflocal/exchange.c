/* SPDX-License-Identifier: GPL-2.0-or-later */
/* exchange serve PATH: answers one connection to a Unix socket, and one datagram to PATH.d.
   It prints "listening" when it is ready.
   exchange ask PATH TEXT: sends TEXT by both, and prints the answer with its own name for the
   server.
   exchange hold FOLDER: has three sockets in FOLDER.  "echo" answers datagrams until an empty one
   comes.  Nobody reads "deaf", or accepts a connection to "busy".
   exchange try FOLDER CASE: uses these sockets, and prints "ok".  */
#include <errno.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

static struct sockaddr_un
address_of (const char *path, const char *suffix)
{
  struct sockaddr_un address = { .sun_family = AF_UNIX };
  snprintf (address.sun_path, sizeof address.sun_path, "%s%s", path, suffix);
  return address;
}

static int
need (int result, const char *what)
{
  if (result >= 0)
    return result;
  printf ("%s: %s\n", what, strerror (errno));
  exit (1);
}

static int
serve (const char *path)
{
  struct sockaddr_un address = address_of (path, ""), other = address_of (path, ".d");
  int stream = need (socket (AF_UNIX, SOCK_STREAM, 0), "socket");
  int datagrams = need (socket (AF_UNIX, SOCK_DGRAM, 0), "socket");
  char text[100], more[100];
  need (bind (datagrams, (struct sockaddr *)&other, sizeof other), "bind datagrams");
  need (bind (stream, (struct sockaddr *)&address, sizeof address), "bind");
  need (listen (stream, 1), "listen");
  puts ("listening");
  fflush (stdout);
  int client = need (accept (stream, NULL, NULL), "accept");
  ssize_t got = need (read (client, text, sizeof text), "read");
  ssize_t also = need (recv (datagrams, more, sizeof more, 0), "recv");
  return need (write (client, text, got), "write") != got
         || need (write (client, more, also), "write") != also;
}

static int
ask (const char *path, const char *text)
{
  struct sockaddr_un address = address_of (path, ""), other = address_of (path, ".d"), name;
  socklen_t size = sizeof name;
  int stream = need (socket (AF_UNIX, SOCK_STREAM, 0), "socket");
  int datagrams = need (socket (AF_UNIX, SOCK_DGRAM, 0), "socket");
  char answer[201] = "";
  size_t used = 0;
  ssize_t got;
  need (connect (stream, (struct sockaddr *)&address, sizeof address), "connect");
  need (write (stream, text, strlen (text)), "write");
  need (sendto (datagrams, text, strlen (text), 0, (struct sockaddr *)&other, sizeof other),
        "sendto");
  while (used < 200 && (got = need (read (stream, answer + used, 200 - used), "read")) > 0)
    used += got;
  need (getpeername (stream, (struct sockaddr *)&name, &size), "getpeername");
  printf ("%s %s\n", answer, strcmp (name.sun_path, path) ? "nameless" : "named");
  return 0;
}

#define EXPECT(truth) \
  ((truth) ? (void)0 : (printf ("line %d: %s: %m\n", __LINE__, #truth), exit (1)))
#define AT(path) \
  (struct sockaddr *)&(struct sockaddr_un){ AF_UNIX, path }, sizeof (struct sockaddr_un)

static int
hold (void)
{
  int echo = socket (AF_UNIX, SOCK_DGRAM, 0), busy = socket (AF_UNIX, SOCK_STREAM, 0);

  EXPECT (bind (echo, AT ("echo")) == 0
          && bind (socket (AF_UNIX, SOCK_DGRAM, 0), AT ("deaf")) == 0);
  EXPECT (bind (busy, AT ("busy")) == 0 && listen (busy, 1) == 0);
  puts ("listening");
  fflush (stdout);
  for (;;)
    {
      struct sockaddr_un from;
      socklen_t size = sizeof from;
      char byte;

      if (recvfrom (echo, &byte, 1, 0, (struct sockaddr *)&from, &size) <= 0)
        return 0;
      sendto (echo, &byte, 1, 0, (struct sockaddr *)&from, size);
    }
}

static int
is_answered (int fd, char wanted)
{
  char byte;
  return recv (fd, &byte, 1, 0) == 1 && byte == wanted;
}

static void
try_names (void)
{
  int fd = socket (AF_UNIX, SOCK_DGRAM, 0), near = socket (AF_UNIX, SOCK_DGRAM, 0), status;
  struct sockaddr_un name;
  socklen_t size = sizeof name;

  EXPECT (bind (fd, AT ("asker")) == 0 && bind (near, AT ("near")) == 0);
  EXPECT (sendto (fd, "a", 1, 0, AT ("echo")) == 1 && is_answered (fd, 'a'));
  EXPECT (connect (fd, AT ("busy")) < 0 && errno == EPROTOTYPE);
  EXPECT (connect (fd, AT ("echo")) == 0 && send (fd, "b", 1, 0) == 1 && is_answered (fd, 'b'));
  if (fork () == 0)
    _exit (write (fd, "c", 1) != 1);
  EXPECT (wait (&status) > 0 && status == 0 && is_answered (fd, 'c'));
  EXPECT (getpeername (fd, (struct sockaddr *)&name, &size) == 0
          && !strcmp (name.sun_path, "echo"));
  EXPECT (connect (fd, AT ("near")) == 0 && write (fd, "d", 1) == 1 && is_answered (near, 'd'));
  EXPECT (connect (fd, AT ("echo")) == 0 && shutdown (fd, SHUT_WR) == 0);
  EXPECT (send (fd, "e", 1, MSG_NOSIGNAL) < 0 && errno == EPIPE);
  EXPECT (sendto (fd, "f", 1, MSG_NOSIGNAL, AT ("echo")) < 0 && errno == EPIPE);
  fd = socket (AF_UNIX, SOCK_DGRAM, 0); /* without a name, it moves to the other node */
  EXPECT (connect (fd, AT ("echo")) == 0);
  EXPECT (sendto (fd, "g", 1, 0, AT ("near")) == 1 && is_answered (near, 'g'));
  EXPECT (connect (fd, AT ("near")) == 0 && write (fd, "h", 1) == 1 && is_answered (near, 'h'));
}

static void
try_sockets_in_use (void)
{
  int listener = socket (AF_UNIX, SOCK_STREAM, 0), fd = socket (AF_UNIX, SOCK_STREAM, 0);

  EXPECT (bind (listener, AT ("used")) == 0 && listen (listener, 1) == 0);
  EXPECT (connect (listener, AT ("busy")) < 0 && errno == EOPNOTSUPP);
  EXPECT (connect (fd, AT ("used")) == 0 && connect (fd, AT ("busy")) < 0 && errno == EISCONN);
  EXPECT (write (fd, "a", 1) == 1 && is_answered (accept (listener, NULL, NULL), 'a'));
}

static void
try_abstract_name (void)
{
  int fd = socket (AF_UNIX, SOCK_DGRAM, 0);

  EXPECT (bind (fd, AT ("\0asker")) == 0 && connect (fd, AT ("echo")) == 0);
  EXPECT (send (fd, "a", 1, 0) == 1);
  EXPECT (sendto (fd, "b", 1, 0, AT ("\0asker")) == 1 && is_answered (fd, 'b'));
}

static int
with_limit (int type, int option)
{
  int fd = socket (AF_UNIX, type, 0);
  EXPECT (
      setsockopt (fd, SOL_SOCKET, option, &(struct timeval){ 0, 10000 }, sizeof (struct timeval))
      == 0);
  return fd;
}

static void
try_limits (void)
{
  static char data[64000]; /* one such datagram fills a socket */
  int fd = with_limit (SOCK_STREAM, SO_RCVTIMEO);

  EXPECT (connect (fd, AT ("busy")) == 0 && read (fd, data, 1) < 0 && errno == EAGAIN);
  EXPECT (bind (socket (AF_UNIX, SOCK_STREAM, 0), AT ("second")) == 0);
  EXPECT (connect (fd, AT ("second")) < 0 && errno == EISCONN);
  EXPECT (connect (with_limit (SOCK_STREAM, SO_SNDTIMEO), AT ("busy")) < 0 && errno == EAGAIN);
  fd = socket (AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0);
  EXPECT (connect (fd, AT ("busy")) < 0 && errno == EAGAIN);
  fd = with_limit (SOCK_DGRAM, SO_SNDTIMEO);
  EXPECT (sendto (fd, data, sizeof data, 0, AT ("deaf")) == sizeof data);
  EXPECT (sendto (fd, data, sizeof data, 0, AT ("deaf")) < 0 && errno == EAGAIN);
  fd = socket (AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0);
  EXPECT (sendto (fd, data, sizeof data, 0, AT ("deaf")) < 0 && errno == EAGAIN);
}

/* Ends the holder.  */
static void
try_end (void)
{
  int fd = socket (AF_UNIX, SOCK_DGRAM, 0);

  EXPECT (bind (fd, AT ("last")) == 0 && connect (fd, AT ("echo")) == 0);
  while (write (fd, "", 0) == 0)
    continue;
  EXPECT (errno == ECONNREFUSED);
}

static int
try (const char *what)
{
  if (!strcmp (what, "limits"))
    {
      try_limits ();
    }
  else if (!strcmp (what, "used"))
    {
      try_sockets_in_use ();
    }
  else
    {
      try_names ();
      try_abstract_name ();
      try_end ();
    }
  return puts ("ok") < 0;
}

int
main (int argc, char **argv)
{
  alarm (30);
  if (argc == 3 && !strcmp (argv[1], "serve"))
    return serve (argv[2]);
  if (argc == 4 && !strcmp (argv[1], "ask"))
    return ask (argv[2], argv[3]);
  if (argc == 3 && !strcmp (argv[1], "hold") && chdir (argv[2]) == 0)
    return hold ();
  if (argc == 4 && !strcmp (argv[1], "try") && chdir (argv[2]) == 0)
    return try (argv[3]);
  return 2;
}
