/* SPDX-License-Identifier: GPL-2.0-or-later */
/* exchange serve PATH: answers one connection to a Unix socket, and one datagram to PATH.d.
   It prints "listening" when it is ready.
   exchange ask PATH TEXT: sends TEXT by both, and prints the answer with its own name for the
   server. */
#include <errno.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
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

int
main (int argc, char **argv)
{
  alarm (30);
  if (argc == 3 && !strcmp (argv[1], "serve"))
    return serve (argv[2]);
  if (argc == 4 && !strcmp (argv[1], "ask"))
    return ask (argv[2], argv[3]);
  return 2;
}
