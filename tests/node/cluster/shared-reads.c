/* SPDX-License-Identifier: GPL-2.0-or-later */
/* shared-reads FILE: threads read one open file at the same time, and each read needs several
   messages.  Makes FILE if it is missing.  Prints "whole" if each read is one piece of the file,
   and the pieces are the whole file.  */
#include <fcntl.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* The last read is short, but still longer than one message.  */
enum { READERS = 3, READ_BYTES = 5 << 18, FILE_BYTES = READERS * READ_BYTES - 4096 };

struct reader
{
  pthread_t thread;
  pthread_barrier_t *start;
  int fd;
  ssize_t bytes;
  unsigned words[READ_BYTES / sizeof (unsigned)];
};

/* Each word of the file is its own offset.  */
static bool
make_file (const char *path)
{
  static unsigned words[FILE_BYTES / sizeof (unsigned)];
  int fd = open (path, O_WRONLY | O_CREAT, 0644);

  for (size_t i = 0; i < sizeof words / sizeof *words; i++)
    words[i] = i * sizeof *words;
  return write (fd, words, sizeof words) == sizeof words && close (fd) == 0;
}

static void *
read_once (void *argument)
{
  struct reader *reader = argument;

  pthread_barrier_wait (reader->start);
  reader->bytes = read (reader->fd, reader->words, READ_BYTES);
  return NULL;
}

static bool
is_one_piece (const struct reader *reader)
{
  for (ssize_t at = 0; at < reader->bytes; at += sizeof (unsigned))
    if (reader->words[at / sizeof (unsigned)] != reader->words[0] + at)
      return false;
  return reader->words[0] % READ_BYTES == 0
         && (reader->bytes == READ_BYTES || reader->words[0] + reader->bytes == FILE_BYTES);
}

int
main (int argc, char **argv)
{
  static struct reader readers[READERS];
  pthread_barrier_t start;
  unsigned pieces = 0;
  int fd;

  if (argc != 2 || (access (argv[1], F_OK) != 0 && !make_file (argv[1]))
      || (fd = open (argv[1], O_RDONLY)) < 0 || pthread_barrier_init (&start, NULL, READERS))
    return 2;
  for (struct reader *reader = readers; reader < readers + READERS; reader++)
    {
      reader->start = &start;
      reader->fd = fd;
      if (pthread_create (&reader->thread, NULL, read_once, reader))
        return 2;
    }
  for (struct reader *reader = readers; reader < readers + READERS; reader++)
    if (pthread_join (reader->thread, NULL) == 0 && is_one_piece (reader))
      pieces |= 1u << reader->words[0] / READ_BYTES;
  puts (pieces == (1u << READERS) - 1 && lseek (fd, 0, SEEK_CUR) == FILE_BYTES ? "whole" : "mixed");
  return 0;
}
