/* SPDX-License-Identifier: GPL-2.0-or-later */
/* netbench: the program that `drove bench` runs on the nodes. It uses only POSIX, so it measures
   raw sockets and any mounted files in the same way. Asking a remote file for its flags is a null
   RPC: one that does nothing.  */
#include <arpa/inet.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

enum {
  ROUNDS_MAX = 100000,
  WARM_UP_ROUNDS = 50,
  DATAGRAM_MAX_BYTES = 1472,
  ANSWER_WAIT_MS = 1000,
  BLOCK_BYTES = 65536,
  READ_BYTES = 1048576, /* as programs that read large files do */
};

static void
die (const char *what)
{
  fprintf (stderr, "netbench: %s: %s\n", what, strerror (errno));
  exit (1);
}

static uint64_t
now_ns (void)
{
  struct timespec t;
  if (clock_gettime (CLOCK_MONOTONIC, &t) < 0)
    die ("no clock");
  return t.tv_sec * UINT64_C (1000000000) + t.tv_nsec;
}

static struct sockaddr_in
address_of (const char *host, const char *port)
{
  struct sockaddr_in a = { .sin_family = AF_INET, .sin_port = htons (atoi (port)) };
  if (inet_pton (AF_INET, host, &a.sin_addr) != 1)
    {
      errno = EINVAL;
      die (host);
    }
  return a;
}

static int
socket_at (int type, const char *port)
{
  struct sockaddr_in a = address_of ("0.0.0.0", port);
  int fd = socket (AF_INET, type, 0), on = 1;
  if (fd < 0)
    die ("no socket");
  setsockopt (fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  if (bind (fd, (struct sockaddr *)&a, sizeof a) < 0)
    die ("cannot bind");
  return fd;
}

static int
socket_to (int type, const char *host, const char *port)
{
  struct sockaddr_in a = address_of (host, port);
  int fd = socket (AF_INET, type, 0);
  if (fd < 0 || connect (fd, (struct sockaddr *)&a, sizeof a) < 0)
    die ("cannot connect");
  return fd;
}

static int
compare (const void *a, const void *b)
{
  uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;
  return (x > y) - (x < y);
}

/* Some clocks tick too slowly to time a single round, so the mean is taken over all rounds.  */
static void
say_rounds (uint64_t *took, unsigned rounds, uint64_t total_ns)
{
  qsort (took, rounds, sizeof *took, compare);
  printf ("mean_us %.1f median_us %.1f p99_us %.1f rounds %u\n", total_ns / 1e3 / rounds,
          took[rounds / 2] / 1e3, took[rounds * 99 / 100] / 1e3, rounds);
}

static unsigned
rounds_of (const char *word)
{
  unsigned rounds = atoi (word);
  if (rounds < 1 || rounds > ROUNDS_MAX)
    {
      errno = EINVAL;
      die ("number of rounds");
    }
  return rounds;
}

static int
udp_server (char **arg)
{
  char bytes[DATAGRAM_MAX_BYTES];
  int fd = socket_at (SOCK_DGRAM, arg[0]);
  for (;;)
    {
      struct sockaddr_in peer;
      socklen_t length = sizeof peer;
      ssize_t n = recvfrom (fd, bytes, sizeof bytes, 0, (struct sockaddr *)&peer, &length);
      if (n < 0)
        return 1;
      sendto (fd, bytes, n, 0, (struct sockaddr *)&peer, length);
    }
}

static int
udp_client (char **arg)
{
  static uint64_t took[ROUNDS_MAX];
  char bytes[DATAGRAM_MAX_BYTES] = {};
  int fd = socket_to (SOCK_DGRAM, arg[0], arg[1]);
  unsigned rounds = rounds_of (arg[2]), lost = 0;
  size_t length = atoi (arg[3]);
  uint64_t total = 0;
  if (length > sizeof bytes)
    length = sizeof bytes;
  for (int i = -WARM_UP_ROUNDS; i < (int)rounds;)
    {
      struct pollfd p = { .fd = fd, .events = POLLIN };
      uint64_t start = now_ns ();
      if (send (fd, bytes, length, 0) < 0)
        die ("cannot send");
      if (poll (&p, 1, ANSWER_WAIT_MS) <= 0)
        {
          if (++lost > rounds / 10 + 3)
            {
              errno = ETIMEDOUT;
              die ("no answers");
            }
          continue;
        }
      if (recv (fd, bytes, sizeof bytes, 0) < 0)
        die ("cannot receive");
      if (i >= 0)
        total += took[i] = now_ns () - start;
      i++;
    }
  say_rounds (took, rounds, total);
  return 0;
}

static void
say_bytes (uint64_t bytes, uint64_t ns)
{
  printf ("mib_s %.3f bytes %llu ms %.1f\n", bytes / 1048576.0 / (ns / 1e9),
          (unsigned long long)bytes, ns / 1e6);
}

/* Each client names the number of bytes that it wants in its first eight bytes.  */
static int
tcp_server (char **arg)
{
  static char block[BLOCK_BYTES];
  int listener = socket_at (SOCK_STREAM, arg[0]);
  if (listen (listener, 4) < 0)
    die ("cannot listen");
  for (;;)
    {
      uint64_t left;
      int fd = accept (listener, NULL, NULL);
      if (fd < 0)
        return 1;
      if (recv (fd, &left, sizeof left, MSG_WAITALL) == sizeof left)
        while (left > 0)
          {
            ssize_t n = send (fd, block, left < sizeof block ? left : sizeof block, MSG_NOSIGNAL);
            if (n <= 0)
              break;
            left -= n;
          }
      close (fd);
    }
}

static int
tcp_client (char **arg)
{
  static char block[BLOCK_BYTES];
  uint64_t wanted = strtoull (arg[2], NULL, 10), got = 0;
  int fd = socket_to (SOCK_STREAM, arg[0], arg[1]);
  uint64_t start = now_ns ();
  if (send (fd, &wanted, sizeof wanted, 0) != sizeof wanted)
    die ("cannot ask");
  while (got < wanted)
    {
      ssize_t n = recv (fd, block, sizeof block, 0);
      if (n <= 0)
        die ("the stream ended early");
      got += n;
    }
  say_bytes (got, now_ns () - start);
  return 0;
}

static int
ask_file (char **arg)
{
  static uint64_t took[ROUNDS_MAX];
  int fd = open (arg[0], O_RDONLY);
  unsigned rounds = rounds_of (arg[1]);
  uint64_t total = 0;
  if (fd < 0)
    die (arg[0]);
  for (int i = -WARM_UP_ROUNDS; i < (int)rounds; i++)
    {
      uint64_t start = now_ns ();
      if (fcntl (fd, F_GETFL) < 0)
        die ("cannot ask for the flags");
      if (i >= 0)
        total += took[i] = now_ns () - start;
    }
  say_rounds (took, rounds, total);
  return 0;
}

static int
read_file (char **arg)
{
  static char block[READ_BYTES];
  uint64_t got = 0;
  int fd = open (arg[0], O_RDONLY);
  if (fd < 0)
    die (arg[0]);
  uint64_t start = now_ns ();
  for (ssize_t n; (n = read (fd, block, sizeof block)) != 0; got += n)
    if (n < 0)
      die ("cannot read");
  say_bytes (got, now_ns () - start);
  return 0;
}

/* Reads the same bytes through a mapping.  */
static int
map_file (char **arg)
{
  static char block[READ_BYTES];
  struct stat status;
  int fd = open (arg[0], O_RDONLY);
  if (fd < 0 || fstat (fd, &status) < 0)
    die (arg[0]);
  uint64_t start = now_ns (), size = status.st_size;
  const char *at = mmap (NULL, size, PROT_READ, MAP_SHARED, fd, 0);
  if (at == MAP_FAILED)
    die ("cannot map");
  for (uint64_t got = 0; got < size; got += sizeof block)
    memcpy (block, at + got, size - got < sizeof block ? size - got : sizeof block);
  munmap ((void *)at, size);
  say_bytes (size, now_ns () - start);
  return 0;
}

static int
stat_file (char **arg)
{
  static uint64_t took[ROUNDS_MAX];
  unsigned rounds = rounds_of (arg[1]);
  struct stat status;
  uint64_t total = 0;
  for (int i = -WARM_UP_ROUNDS; i < (int)rounds; i++)
    {
      uint64_t start = now_ns ();
      if (stat (arg[0], &status) < 0)
        die (arg[0]);
      if (i >= 0)
        total += took[i] = now_ns () - start;
    }
  say_rounds (took, rounds, total);
  return 0;
}

/* Opens, examines, reads and closes a file, as a compiler does with each header.  */
static int
open_file (char **arg)
{
  static uint64_t took[ROUNDS_MAX];
  static char block[BLOCK_BYTES];
  unsigned rounds = rounds_of (arg[1]);
  struct stat status;
  uint64_t total = 0;
  for (int i = -WARM_UP_ROUNDS; i < (int)rounds; i++)
    {
      uint64_t start = now_ns ();
      int fd = open (arg[0], O_RDONLY);
      if (fd < 0 || fstat (fd, &status) < 0 || read (fd, block, sizeof block) < 0 || close (fd) < 0)
        die (arg[0]);
      if (i >= 0)
        total += took[i] = now_ns () - start;
    }
  say_rounds (took, rounds, total);
  return 0;
}

/* Examines everything below the directory PATH, as `ls -lR` does, and returns how many names there
   are.  */
static unsigned
walk (const char *path)
{
  char below[PATH_MAX];
  struct dirent *entry;
  struct stat status;
  unsigned names = 0;
  DIR *directory = opendir (path);
  if (!directory)
    die (path);
  while ((entry = readdir (directory)))
    {
      if (!strcmp (entry->d_name, ".") || !strcmp (entry->d_name, ".."))
        continue;
      snprintf (below, sizeof below, "%s/%s", path, entry->d_name);
      if (lstat (below, &status) < 0)
        die (below);
      names += 1 + (S_ISDIR (status.st_mode) ? walk (below) : 0);
    }
  closedir (directory);
  return names;
}

/* The first walk fills caches, the second one is timed.  */
static int
walk_tree (char **arg)
{
  walk (arg[0]);
  uint64_t start = now_ns ();
  unsigned names = walk (arg[0]);
  printf ("tree_ms %.1f names %u\n", (now_ns () - start) / 1e6, names);
  return 0;
}

/* Writes one byte to each file in a directory.  Another machine may have a promise for each.  */
static int
write_each (char **arg)
{
  enum { FILES_MAX = 200, CLOCK_WARM_UP_NS = 200000000 };
  static int fds[FILES_MAX];
  unsigned count = 0;
  DIR *directory = opendir (arg[0]);
  const struct dirent *entry;
  if (!directory || chdir (arg[0]))
    die (arg[0]);
  while (count < FILES_MAX && (entry = readdir (directory)))
    if (entry->d_name[0] != '.' && (fds[count++] = open (entry->d_name, O_WRONLY)) < 0)
      die (entry->d_name);
  /* A node's clock is exact only after it has been used for some ticks.  */
  uint64_t start, ready = now_ns () + CLOCK_WARM_UP_NS;
  while ((start = now_ns ()) < ready)
    continue;
  for (unsigned i = 0; i < count; i++)
    if (write (fds[i], "x", 1) != 1)
      die ("write");
  printf ("mean_us %.1f files %u\n", (now_ns () - start) / 1e3 / (count ? count : 1), count);
  return 0;
}

/* Writes a new file in short lines, as a log is written.  */
static int
write_lines (char **arg)
{
  static const char line[80];
  unsigned rounds = rounds_of (arg[1]);
  uint64_t start = now_ns ();
  int fd = open (arg[0], O_WRONLY | O_CREAT | O_EXCL | O_APPEND, 0644);
  for (unsigned i = 0; i < rounds; i++)
    if (write (fd, line, sizeof line) != sizeof line)
      die (arg[0]);
  if (fsync (fd) < 0 || unlink (arg[0]) < 0)
    die (arg[0]);
  printf ("line_us %.1f rounds %u\n", (now_ns () - start) / 1e3 / rounds, rounds);
  return 0;
}

int
main (int argc, char **argv)
{
  static const struct
  {
    const char *name;
    int operands;
    int (*run) (char **arg);
    const char *help;
  } verbs[] = {
    { "udp-server", 1, udp_server, "PORT: answer each datagram with itself" },
    { "udp-client", 4, udp_client, "ADDRESS PORT ROUNDS BYTES: time round trips" },
    { "tcp-server", 1, tcp_server, "PORT: send each client what it asks for" },
    { "tcp-client", 3, tcp_client, "ADDRESS PORT BYTES: time a stream" },
    { "null", 2, ask_file, "FILE ROUNDS: time the smallest RPC on a file" },
    { "read", 1, read_file, "FILE: time a sequential read" },
    { "stat", 2, stat_file, "FILE ROUNDS: time stat" },
    { "open", 2, open_file, "FILE ROUNDS: time open, fstat, read and close" },
    { "tree", 1, walk_tree, "DIRECTORY: time the second walk through a tree" },
    { "write-each", 1, write_each, "DIRECTORY: time a write to each of its files" },
    { "lines", 2, write_lines, "NEW-FILE ROUNDS: time short writes" },
    { "mmap", 1, map_file, "FILE: time a sequential read through a mapping" },
  };
  enum { VERBS = sizeof verbs / sizeof *verbs };
  for (unsigned i = 0; argc > 1 && i < VERBS; i++)
    if (!strcmp (argv[1], verbs[i].name) && argc == 2 + verbs[i].operands)
      return verbs[i].run (argv + 2);
  FILE *out = argc > 1 && !strcmp (argv[1], "--help") ? stdout : stderr;
  for (unsigned i = 0; i < VERBS; i++)
    fprintf (out, "netbench %s %s\n", verbs[i].name, verbs[i].help);
  return out == stderr ? 2 : 0;
}
