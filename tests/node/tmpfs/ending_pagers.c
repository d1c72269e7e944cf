/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Maps files for reading while their pagers end, and reads a mapped file while it shrinks.  */
#include "check.h"

#include <pthread.h>
#include <string.h>
#include <unistd.h>
#include <mach.h>

enum { LONG_BYTES = 1 << 20, ANSWER_MS = 5000, RACE_US = 1000000 };

static volatile bool ends;

/* Lets the COUNT THREADS race, and ends them.  Returns how many report a failure.  */
static int
race (const pthread_t *threads, int count)
{
  int failed = 0;
  usleep (RACE_US);
  ends = true;
  for (int i = 0; i < count; i++)
    {
      void *bad;
      pthread_join (threads[i], &bad);
      failed += bad != NULL;
    }
  ends = false;
  return failed;
}

/* Asks for the object of FILE again and again.  Drops each one while the next request is under way.
   Returns null unless a request failed.  */
static void *
keep_mapping (void *file)
{
  mach_port_t reply = mach_reply_port ();
  struct
  {
    mach_msg_header_t header;
    char rest[256];
  } answer = {};
  bool good;
  do
    {
      send_map_request (*(file_t *)file, reply);
      mach_msg_destroy (&answer.header);
      good = !mach_msg (&answer.header, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof (answer), reply,
                        ANSWER_MS, MACH_PORT_NULL)
             && answer.header.msgh_bits & MACH_MSGH_BITS_COMPLEX;
    }
  while (good && !ends);
  if (good)
    mach_msg_destroy (&answer.header);
  return good ? NULL : file;
}

/* Keeps the server's lock busy, so that the end of a pager has to wait for it.  Returns null
   unless a request fails.  */
static void *
keep_writing (void *file)
{
  static char data[LONG_BYTES];
  vm_size_t written;
  while (!ends)
    if (io_write (*(file_t *)file, data, sizeof (data), 0, &written)
        || file_set_size (*(file_t *)file, 0))
      return file;
  return NULL;
}

void
test_ending_pagers (void)
{
  enum { THREADS = 9 };
  pthread_t threads[THREADS];
  file_t files[THREADS];
  for (int i = 0; i < THREADS; i++)
    {
      file_close (file_open (as_root, "ending", HURD_O_CREAT, 0700));
      files[i] = file_open (as_root, "ending",
                            i == 0 ? HURD_O_WRITE : HURD_O_READ | (i % 2 ? HURD_O_EXEC : 0), 0);
      dir_unlink (as_root, "ending");
      pthread_create (&threads[i], NULL, i == 0 ? keep_writing : keep_mapping, &files[i]);
    }
  check_equal ("no reader fails to map a file whose pager ends", race (threads, THREADS), 0);
  for (int i = 0; i < THREADS; i++)
    file_close (files[i]);
}

enum { SHORT_BYTES = 100, WHOLE_BYTES = 1000 };

/* Reads FILE again and again.  Returns null unless a read fails or finds a zero.  */
static void *
keep_reading (void *file)
{
  while (!ends)
    {
      char buffer[WHOLE_BYTES], *data = buffer;
      mach_msg_type_number_t count = sizeof buffer;
      if (io_read (*(file_t *)file, &data, &count, 0, sizeof buffer) || memchr (data, 0, count))
        return file;
    }
  return NULL;
}

/* Fills FILE and cuts it in the middle of a page, again and again.  Returns null unless a request
   fails.  */
static void *
keep_shrinking (void *file)
{
  char data[WHOLE_BYTES];
  vm_size_t written;
  memset (data, 'x', sizeof data);
  while (!ends)
    if (io_write (*(file_t *)file, data, sizeof data, 0, &written)
        || file_set_size (*(file_t *)file, SHORT_BYTES))
      return file;
  return NULL;
}

void
test_shrinking (void)
{
  enum { THREADS = 7 };
  file_t file = file_open (as_root, "shrinks", HURD_O_READ | HURD_O_WRITE | HURD_O_CREAT, 0600);
  mach_port_t readable = MACH_PORT_NULL, writable = MACH_PORT_NULL;
  pthread_t threads[THREADS];

  CHECK_OK ("a file is mapped", io_map (file, &readable, &writable));
  for (int i = 0; i < THREADS; i++)
    pthread_create (&threads[i], NULL, i == 0 ? keep_shrinking : keep_reading, &file);
  check_equal ("... and no reader sees zeros while it shrinks", race (threads, THREADS), 0);
  file_close (readable);
  file_close (writable);
  file_close (file);
  dir_unlink (as_root, "shrinks");
}
