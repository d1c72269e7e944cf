/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compares core/link with TLS 1.3 and QUIC over this machine's loopback, by the bytes that each
   moves in a second of processor time.  That time is the sum of both ends, with the kernel's part.
   Prints lines for `./drove bench`.  */
#include <arpa/inet.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "netmsg/limits.h"
#include "testbed/bench/transports/transport.h"

#define BYTES (UINT64_C (256) << 20)
#define ROUNDS 5 /* the median counts */
#define LIMIT_S 30u

void
fail (const char *what)
{
  fprintf (stderr, "transports: %s\n", what);
  exit (1);
}

static int
make_socket (int type, struct sockaddr_in *address)
{
  int result = socket (AF_INET, type, 0), bytes = SOCKET_BUFFER_BYTES;
  socklen_t length = sizeof *address;

  *address
      = (struct sockaddr_in){ .sin_family = AF_INET, .sin_addr.s_addr = htonl (INADDR_LOOPBACK) };
  if (result < 0 || bind (result, (struct sockaddr *)address, sizeof *address) != 0
      || getsockname (result, (struct sockaddr *)address, &length) != 0)
    fail ("cannot make a socket");
  if (type == SOCK_DGRAM)
    {
      setsockopt (result, SOL_SOCKET, SO_RCVBUF, &bytes, sizeof bytes);
      setsockopt (result, SOL_SOCKET, SO_SNDBUF, &bytes, sizeof bytes);
    }
  return result;
}

/* Makes two sockets that are connected to each other.  */
static void
make_pair (int type, int pair[2])
{
  struct sockaddr_in address[2];

  for (int i = 0; i < 2; i++)
    pair[i] = make_socket (type, &address[i]);
  if (type == SOCK_STREAM && listen (pair[0], 1) != 0)
    fail ("listen");
  if (connect (pair[1], (struct sockaddr *)&address[0], sizeof address[0]) != 0)
    fail ("connect");
  if (type == SOCK_STREAM)
    pair[0] = accept (pair[0], NULL, NULL);
  else if (connect (pair[0], (struct sockaddr *)&address[1], sizeof address[1]) != 0)
    fail ("connect");
}

static double
seconds_of (pid_t child, bool may_be_killed)
{
  struct rusage used;
  int status;

  if (wait4 (child, &status, 0, &used) != child
      || !(status == 0 || (may_be_killed && WIFSIGNALED (status) && WTERMSIG (status) == SIGKILL)))
    fail ("a transfer failed, or took too long");
  return (double)(used.ru_utime.tv_sec + used.ru_stime.tv_sec)
         + (double)(used.ru_utime.tv_usec + used.ru_stime.tv_usec) / 1e6;
}

/* Returns the megabytes that both ends move in a second of processor time.  */
static double
measure (const struct transport *transport)
{
  pid_t child[2];
  int pair[2];

  make_pair (transport->type, pair);
  for (int i = 0; i < 2; i++)
    if ((child[i] = fork ()) == 0)
      {
        close (pair[1 - i]);
        alarm (LIMIT_S);
        transport->run (pair[i], i == 1, BYTES);
        _exit (0);
      }
  close (pair[0]);
  close (pair[1]);
  double seconds = seconds_of (child[0], false);
  kill (child[1], SIGKILL);
  return (double)BYTES / 1e6 / (seconds + seconds_of (child[1], true));
}

static int
compare (const void *a, const void *b)
{
  double x = *(const double *)a, y = *(const double *)b;
  return (x > y) - (x < y);
}

static double
median (double rate[ROUNDS])
{
  qsort (rate, ROUNDS, sizeof rate[0], compare);
  return rate[ROUNDS / 2];
}

/* With the name of a transport, runs that one only: for a profiler.  */
int
main (int argc, char **argv)
{
  static const struct transport *const all[] = { &by_link,    &by_link_aes, &by_link_aes_sodium,
                                                 &by_tls,     &by_tls_aes,  &by_quic,
                                                 &by_quic_aes };
  enum { LINK, LINK_AES, SODIUM_AES, TLS, TLS_AES, QUIC, QUIC_AES, COUNT };
  double rate[COUNT][ROUNDS], middle[COUNT];

  /* They take turns, because other programs may slow the machine down for a while.  */
  for (int round = 0; round < ROUNDS; round++)
    for (int i = 0; i < COUNT; i++)
      if (argc < 2 || strcmp (argv[1], all[i]->name) == 0)
        rate[i][round] = measure (all[i]);
  for (int i = 0; i < COUNT; i++)
    if (argc < 2 || strcmp (argv[1], all[i]->name) == 0)
      {
        middle[i] = median (rate[i]);
        printf ("bench %s_mb_s %.0f MB/s per processor, by %s\n", all[i]->name, middle[i],
                all[i]->what);
      }
  if (argc >= 2)
    return 0;
  printf ("bench link_ratio %.3f x core/link over TLS 1.3, both with AES (at least 0.8)\n",
          middle[LINK_AES] / middle[TLS_AES]);
  printf ("bench link_chacha_ratio %.3f x the same with ChaCha20\n", middle[LINK] / middle[TLS]);
  printf ("bench link_quic_ratio %.3f x core/link over QUIC, both with AES (above 1.0)\n",
          middle[LINK_AES] / middle[QUIC_AES]);
  printf ("bench link_quic_sodium_ratio %.3f x the same with the bare node's library\n",
          middle[SODIUM_AES] / middle[QUIC_AES]);
  printf ("bench link_quic_chacha_ratio %.3f x core/link over QUIC, both with ChaCha20\n",
          middle[LINK] / middle[QUIC]);
  return 0;
}
