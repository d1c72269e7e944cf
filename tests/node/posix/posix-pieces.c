/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests reads and writes that take several requests.  Each test acts between two of them.  */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <hurd/io.h>
#include <hurd/socket.h>
#include <hurd_abi.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>
#include "check.h"

enum { MESSAGE_BYTES = 1 << 20, LONG_BYTES = 3 * MESSAGE_BYTES, MOMENT_US = 200000 };

#define DISK "/tmp/pieces"

static char data[LONG_BYTES];
static const struct iovec record[2] = { { "head", 4 }, { data, LONG_BYTES } };
static void (*between) (void); /* runs once, after the next transfer or failed claim */
static bool refuses_conch;     /* as the servers of a GNU/Hurd do */
static int file, filler;
static pthread_t seeker;
static unsigned writes;      /* calls of io_write */
static unsigned first_bytes; /* that socket_recv brought before the action */

typeof (io_write) __real_io_write, __wrap_io_write;
typeof (io_read) __real_io_read, __wrap_io_read;
typeof (io_seek) __real_io_seek, __wrap_io_seek;
typeof (io_get_conch) __real_io_get_conch, __wrap_io_get_conch;
typeof (socket_recv) __real_socket_recv, __wrap_socket_recv;

static int
act_after (int result)
{
  void (*action) (void) = between;

  between = NULL;
  if (action)
    action ();
  return result;
}

int
__wrap_io_write (io_t port, const char *from, unsigned bytes, loff_t offset, vm_size_t *amount)
{
  writes++;
  return act_after (__real_io_write (port, from, bytes, offset, amount));
}

int
__wrap_io_read (io_t port, data_t *to, unsigned *bytes, loff_t offset, vm_size_t amount)
{
  return act_after (__real_io_read (port, to, bytes, offset, amount));
}

int
__wrap_io_seek (io_t port, loff_t offset, int whence, loff_t *position)
{
  int error = __real_io_seek (port, offset, whence, position);

  return whence == HURD_SEEK_CLAIM && error ? act_after (error) : error;
}

int
__wrap_io_get_conch (io_t port)
{
  return refuses_conch ? HURD_EINVAL : __real_io_get_conch (port);
}

int
__wrap_socket_recv (socket_t port, mach_port_t *address, int flags, char **to, unsigned *bytes,
                    mach_port_t **rights, unsigned *count, char **control, unsigned *control_bytes,
                    int *out_flags, vm_size_t amount)
{
  int error = __real_socket_recv (port, address, flags, to, bytes, rights, count, control,
                                  control_bytes, out_flags, amount);

  if (between)
    first_bytes = *bytes;
  return act_after (error);
}

static void
append_mark (void)
{
  write (file, "!", 1);
}

static void
make_room_and_append (void)
{
  ftruncate (filler, 0);
  append_mark ();
}

/* Checks that the mark follows the WRITTEN bytes, and closes the file.  */
static void
check_one_piece (const char *name, ssize_t written)
{
  char byte = 0;

  check (written > 0 && pread (file, &byte, 1, written) == 1 && byte == '!', name, "%zd bytes",
         written);
  close (file);
}

static void
test_full_disk (void)
{
  system ("settrans -ac " DISK " /hurd/tmpfs 1M");
  filler = open (DISK, O_TMPFILE | O_RDWR, 0600);
  file = open (DISK, O_TMPFILE | O_RDWR | O_APPEND, 0600);
  write (filler, data, MESSAGE_BYTES / 2);
  between = make_room_and_append;
  check_one_piece ("an append that fills the disk is one piece", write (file, data, MESSAGE_BYTES));
  file = open (DISK, O_TMPFILE | O_RDWR, 0600);
  ssize_t written = write (file, data, LONG_BYTES);
  check (written > 0 && lseek (file, 0, SEEK_CUR) == written,
         "a short write moves the position by its count", "%zd bytes", written);
  close (file);
  close (filler);
  system ("settrans -fg " DISK "; rm " DISK);
}

static void
test_no_conch (void)
{
  file = open ("/tmp", O_TMPFILE | O_RDWR | O_APPEND, 0600);
  refuses_conch = true;
  check (pwrite (file, data, LONG_BYTES, 0) == LONG_BYTES, "pwrite needs no conch", "short count");
  ftruncate (file, 0);
  between = append_mark;
  check_one_piece ("a long append without the conch is one piece", writev (file, record, 2));
  refuses_conch = false;
}

static void *
rewind_file (void *unused)
{
  lseek (file, 0, SEEK_SET);
  return NULL;
}

static void
start_seeker (void)
{
  pthread_create (&seeker, NULL, rewind_file, NULL);
  usleep (MOMENT_US);
}

static void
test_shared_position (void)
{
  file = open ("/tmp", O_TMPFILE | O_RDWR, 0600);
  between = start_seeker;
  write (file, data, LONG_BYTES);
  pthread_join (seeker, NULL);
  off_t size = lseek (file, 0, SEEK_END);
  check (size == LONG_BYTES, "a seek does not fall into a long write", "size %ld", size);
  close (file);
}

static off_t seen_position;

static void
look_at_position (void)
{
  seen_position = lseek (file, 0, SEEK_CUR);
}

static void
grow_file (void)
{
  ftruncate (file, LONG_BYTES);
  between = look_at_position;
}

static void
test_growing_file (void)
{
  file = open ("/tmp", O_TMPFILE | O_RDWR, 0600);
  between = grow_file;
  ssize_t got = read (file, data, LONG_BYTES);
  check (got == LONG_BYTES && seen_position == LONG_BYTES,
         "a long read claims its bytes although the file grows just then",
         "%zd bytes; others saw the position %ld", got, seen_position);
  close (file);
}

/* The mark waits until the idle writer has lost the conch.  */
static void
test_stalled_write (void)
{
  char byte = 0;

  file = open ("/tmp", O_TMPFILE | O_RDWR, 0600);
  data[LONG_BYTES - 1] = 'z';
  between = append_mark;
  ssize_t written = writev (file, record, 2);
  off_t position = lseek (file, 0, SEEK_CUR);
  pread (file, &byte, 1, written - 1);
  check (written == (ssize_t)record[0].iov_len + LONG_BYTES && position == written + 1
             && byte == 'z',
         "a long write that stands still is whole", "%zd bytes, position %ld, last byte %d",
         written, position, byte);
  check_one_piece ("... and one piece", written);
}

/* Each request takes a round trip, and other writers wait for all of them.  If the writer STALLS,
   it loses the conch after the first one.  */
static void
test_many_parts (bool stalls)
{
  enum { PARTS = 1000, PART_BYTES = 2500, BYTES = PARTS / 2 * PART_BYTES };
  static struct iovec parts[PARTS]; /* every second one is empty */
  static char back[BYTES];

  for (size_t i = 0; i < BYTES; i++)
    data[i] = i % 251;
  for (size_t i = 0; i < PARTS / 2; i++)
    parts[2 * i] = (struct iovec){ data + i * PART_BYTES, PART_BYTES };
  file = open ("/tmp", O_TMPFILE | O_RDWR, 0600);
  between = stalls ? append_mark : NULL;
  writes = 0;
  ssize_t written = writev (file, parts, PARTS);
  check (written == BYTES && writes <= (stalls ? 4 : 2) && pread (file, back, BYTES, 0) == BYTES
             && memcmp (back, data, BYTES) == 0,
         stalls ? "... also if it stands still" : "a long writev gathers its short parts",
         "%zd bytes in %u requests", written, writes);
  close (file);
}

static void
test_long_datagram (void)
{
  int pair[2];

  socketpair (AF_UNIX, SOCK_DGRAM, 0, pair);
  ssize_t written = writev (pair[0], record, 2);
  check (written < 0 && errno == EMSGSIZE, "a long writev makes no short datagram", "%zd", written);
}

static void
handle (int number)
{
}

/* The sender fills the socket again meanwhile.  */
static void
raise_alarm (void)
{
  usleep (MOMENT_US);
  raise (SIGALRM);
}

static void
test_signal_in_receive (void)
{
  int pair[2];

  socketpair (AF_UNIX, SOCK_STREAM, 0, pair);
  if (fork () == 0)
    _exit (close (pair[0]) || write (pair[1], data, LONG_BYTES) < 0);
  signal (SIGALRM, handle);
  between = raise_alarm;
  ssize_t got = recv (pair[0], data, LONG_BYTES, MSG_WAITALL);
  check (got > 0 && got == first_bytes, "a signal ends MSG_WAITALL although more data wait",
         "%zd bytes, %u before the signal", got, first_bytes);
  close (pair[0]);
  wait (NULL);
}

int
main (void)
{
  test_full_disk ();
  test_no_conch ();
  test_shared_position ();
  test_growing_file ();
  test_stalled_write ();
  test_many_parts (false);
  test_many_parts (true);
  test_long_datagram ();
  test_signal_in_receive ();
  return check_result ("posix-pieces");
}
