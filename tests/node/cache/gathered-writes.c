/* SPDX-License-Identifier: GPL-2.0-or-later */
/* gathered-writes MOUNT PLAIN: both are the same directory of another machine, in a small file
   system.  PLAIN is mounted without a cache, so it shows what the server has.  Makes many small
   writes below MOUNT.  Prints "gathered-writes: ok" if PLAIN always shows all that have
   returned.  */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

enum { WRITES = 30, FILE_BYTES_MAX = 1 << 20, TIME_ROUNDS = 7, TIME_GAP_US = 10000 };

#define EXPECT(truth) \
  ((truth) ? (void)0 : (printf ("line %d: %s (errno %d)\n", __LINE__, #truth, errno), exit (1)))

/* One file by both ways, and what it must contain.  */
struct file
{
  int mount, plain; /* the directories */
  int fd, other;
  size_t length;
  char contents[FILE_BYTES_MAX];
};

/* Writes BYTES at the file's end, by FD.  AT_OFFSET: with pwrite.  */
static void
add (struct file *file, int fd, size_t bytes, int at_offset)
{
  char *data = file->contents + file->length;
  for (size_t i = 0; i < bytes; i++)
    data[i] = (char)rand ();
  EXPECT ((at_offset ? pwrite (fd, data, bytes, file->length) : write (fd, data, bytes))
          == (ssize_t)bytes);
  file->length += bytes;
}

/* Makes a new file, and writes so often that the last writes are gathered.  */
static void
begin (struct file *file, int flags, size_t bytes, int at_offset)
{
  close (file->fd);
  close (file->other);
  unlinkat (file->plain, "file", 0);
  file->fd = openat (file->mount, "file", O_RDWR | O_CREAT | O_EXCL | flags, 0644);
  file->other = openat (file->plain, "file", O_RDWR | O_APPEND);
  file->length = 0;
  for (int i = 0; i < WRITES; i++)
    add (file, file->fd, bytes, at_offset);
}

static int
shows_all (const struct file *file, int fd)
{
  static char seen[FILE_BYTES_MAX];
  return pread (fd, seen, sizeof seen, 0) == (ssize_t)file->length
         && memcmp (seen, file->contents, file->length) == 0;
}

static void
others_look (struct file *file)
{
  struct stat status;
  void *map;

  for (size_t bytes = 1; bytes <= 8000; bytes *= 20)
    for (int at_offset = 0; at_offset <= 1; at_offset++)
      {
        begin (file, 0, bytes, at_offset);
        EXPECT (shows_all (file, file->other));
      }
  begin (file, 0, 10, 0);
  EXPECT (fstatat (file->plain, "file", &status, 0) == 0 && status.st_size == (off_t)file->length);
  begin (file, 0, 10, 0);
  EXPECT (fstatat (file->mount, "file", &status, 0) == 0 && status.st_size == (off_t)file->length);
  begin (file, 0, 10, 0);
  map = mmap (NULL, file->length, PROT_READ, MAP_SHARED, file->other, 0);
  EXPECT (map != MAP_FAILED && memcmp (map, file->contents, file->length) == 0);
  for (int i = 0; i < WRITES; i++)
    add (file, file->fd, 10, 0);
  EXPECT (memcmp (map, file->contents, file->length) == 0 && munmap (map, file->length) == 0);
}

static void
others_change (struct file *file)
{
  begin (file, O_APPEND, 10, 0);
  add (file, file->other, 7, 0);
  add (file, file->fd, 10, 0);
  EXPECT (shows_all (file, file->other));
  begin (file, O_APPEND, 10, 0);
  EXPECT (close (openat (file->plain, "file", O_WRONLY | O_TRUNC)) == 0);
  file->length = 0;
  add (file, file->fd, 10, 0);
  EXPECT (shows_all (file, file->other));
}

static void
the_writer_goes_on (struct file *file)
{
  begin (file, 0, 10, 0);
  EXPECT (lseek (file->fd, 0, SEEK_CUR) == (off_t)file->length);
  begin (file, 0, 10, 0);
  add (file, file->fd, 100000, 0);
  EXPECT (shows_all (file, file->fd));
  begin (file, 0, 10, 1);
  EXPECT (pwrite (file->fd, memcpy (file->contents + 5, "new", 3), 3, 5) == 3);
  EXPECT (fsync (file->fd) == 0 && shows_all (file, file->other));
  begin (file, 0, 10, 1);
  EXPECT (pwrite (file->fd, "x", 1, (off_t)1 << 60) == -1 && errno == EFBIG);
  begin (file, 0, 10, 0);
  EXPECT (close (file->fd) == 0 && shows_all (file, file->other));
  file->fd = -1;
}

static long long
modified_ns (int fd)
{
  struct stat status;

  EXPECT (fstat (fd, &status) == 0);
  return status.st_mtim.tv_sec * 1000000000LL + status.st_mtim.tv_nsec;
}

/* make compares these times.  A file has the time of its last write, not that of the bytes'
   arrival.  A delay on their way makes it later, so a few rounds may fail.  */
static void
times_keep_their_order (struct file *file)
{
  int stamp = openat (file->plain, "stamp", O_WRONLY | O_CREAT, 0644), in_order = 0;

  for (int round = 0; round < TIME_ROUNDS; round++)
    {
      long long before;

      begin (file, 0, 10, 0);
      EXPECT (futimens (stamp, NULL) == 0);
      before = modified_ns (stamp);
      add (file, file->fd, 10, 0);
      usleep (TIME_GAP_US);
      EXPECT (futimens (stamp, NULL) == 0 && modified_ns (file->other) >= before);
      in_order += modified_ns (file->other) < modified_ns (stamp);
    }
  EXPECT (in_order > TIME_ROUNDS / 2);
}

/* The write that finds no space fails, not an earlier one that has returned.  */
static void
the_disk_fills (struct file *file)
{
  struct stat status;
  ssize_t written;

  begin (file, 0, 10, 0);
  while ((written = write (file->fd, file->contents, 2000)) > 0)
    file->length += written;
  EXPECT (errno == ENOSPC && fstat (file->other, &status) == 0
          && status.st_size == (off_t)file->length);
  EXPECT (ftruncate (file->fd, 0) == 0 && unlinkat (file->mount, "file", 0) == 0);
}

int
main (int argc, char **argv)
{
  static struct file file;

  if (argc != 3)
    return 2;
  file.fd = file.other = -1;
  file.mount = open (argv[1], O_RDONLY | O_DIRECTORY);
  file.plain = open (argv[2], O_RDONLY | O_DIRECTORY);
  others_look (&file);
  others_change (&file);
  the_writer_goes_on (&file);
  times_keep_their_order (&file);
  the_disk_fills (&file);
  puts ("gathered-writes: ok");
  return 0;
}
