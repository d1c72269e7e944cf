/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A reply tells nothing about other clients.  */
#define _GNU_SOURCE
#include <fcntl.h>
#include <hurd.h>
#include <hurd/io.h>
#include <hurd/socket.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>
#include "check.h"
#include "false_server.h"

enum { IO_READ = 21001 };
enum { ROUNDS = 20, SECRET = 0x5e, SECRET_BYTES = 1500 };

static bool
has_secret (const void *data, size_t bytes)
{
  const char run[] = { SECRET, SECRET, SECRET, SECRET };

  return memmem (data, bytes, run, sizeof run) != NULL;
}

/* Returns whether the whole reply to a lookup contains a part of the secret.  */
static bool
lookup_tells_secret (mach_port_t directory)
{
  struct
  {
    mach_msg_header_t head;
    mach_msg_type_t name_type;
    string_t name;
    mach_msg_type_t flags_type;
    long flags;
    mach_msg_type_t mode_type;
    long mode;
    char more[64];
  } call = { .head = { .msgh_bits
                       = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_MAKE_SEND_ONCE),
                       .msgh_remote_port = directory,
                       .msgh_local_port = mig_get_reply_port (),
                       .msgh_id = DIR_LOOKUP },
             .name_type = ITEM (MACH_MSG_TYPE_STRING_C, 8, sizeof call.name),
             .flags_type = ITEM (MACH_MSG_TYPE_INTEGER_32, 32, 1),
             .mode_type = ITEM (MACH_MSG_TYPE_INTEGER_32, 32, 1) };

  mach_msg (&call.head, MACH_SEND_MSG | MACH_RCV_MSG, sizeof call - sizeof call.more, sizeof call,
            call.head.msgh_local_port, 0, MACH_PORT_NULL);
  return call.head.msgh_size < sizeof call.name || has_secret (&call, sizeof call);
}

/* Returns whether the pages around the BYTES at DATA contain a part of the secret.  */
static bool
pages_tell_secret (const char *data, size_t bytes)
{
  vm_address_t first = trunc_page (data);

  return has_secret ((void *)first, round_page (data + bytes) - first);
}

/* Returns whether the whole reply to a read of one byte contains a part of the secret.  */
static bool
read_tells_secret (int fd, long offset)
{
  struct
  {
    mach_msg_header_t head;
    mach_msg_type_t offset_type;
    long offset;
    mach_msg_type_t amount_type;
    long amount;
  } call = { .head = { .msgh_bits
                       = MACH_MSGH_BITS (MACH_MSG_TYPE_MOVE_SEND, MACH_MSG_TYPE_MAKE_SEND_ONCE),
                       .msgh_remote_port = getdport (fd),
                       .msgh_local_port = mig_get_reply_port (),
                       .msgh_id = IO_READ },
             ITEM (MACH_MSG_TYPE_INTEGER_64, 64, 1),
             offset,
             ITEM (MACH_MSG_TYPE_INTEGER_64, 64, 1),
             1 };

  mach_msg (&call.head, MACH_SEND_MSG | MACH_RCV_MSG, sizeof call, sizeof call,
            call.head.msgh_local_port, 0, MACH_PORT_NULL);
  return call.head.msgh_id != IO_READ + 100 || call.head.msgh_size != sizeof call
         || has_secret (&call, sizeof call);
}

static void
test_padding (void)
{
  char secret[SECRET_BYTES];
  int file = memfd_create ("secret", 0), plain = open ("/bin/sh", O_RDONLY), ends[2];
  int of_files = 0, of_pipes = 0;

  memset (secret, SECRET, sizeof secret);
  pipe (ends);
  for (int i = 0; i < ROUNDS; i++)
    {
      write (file, secret, sizeof secret);
      of_files += read_tells_secret (plain, 0) + read_tells_secret (plain, 0);
      write (ends[1], secret, sizeof secret);
      write (ends[1], "x", 1);
      read (ends[0], secret, sizeof secret);
      of_pipes += read_tells_secret (ends[0], -1);
    }
  check (of_files == 0, "... nor has the padding after a file's data", "%d had", of_files);
  check (of_pipes == 0, "... or after a pipe's", "%d had", of_pipes);
}

/* The kernel hands over whole pages, wherever out-of-line data begins and ends.  */
static void
test_neighbours (void)
{
  enum { BYTES = 3000 };
  static char secret[BYTES], plain[BYTES];
  int others[2], own[2], of_reads = 0, of_control = 0;

  memset (secret, SECRET, sizeof secret);
  socketpair (AF_UNIX, SOCK_DGRAM, 0, others);
  socketpair (AF_UNIX, SOCK_DGRAM, 0, own);
  mach_port_t sender = getdport (own[0]), receiver = getdport (own[1]);
  for (int i = 0; i < ROUNDS; i++)
    {
      mach_msg_type_number_t bytes = 0, control_bytes = 0, port_count = 0;
      mach_port_t from, *ports = NULL;
      char *data = NULL, *control = NULL;
      vm_size_t sent;
      int flags;

      write (others[0], secret, sizeof secret);
      write (own[0], plain, sizeof plain);
      of_reads += io_read (receiver, &data, &bytes, -1, BYTES) || pages_tell_secret (data, bytes);
      socket_send (sender, MACH_PORT_NULL, 0, plain, BYTES, NULL, MACH_MSG_TYPE_COPY_SEND, 0, plain,
                   BYTES, &sent);
      bytes = 0;
      of_control += socket_recv (receiver, &from, 0, &data, &bytes, &ports, &port_count, &control,
                                 &control_bytes, &flags, BYTES)
                    || pages_tell_secret (data, bytes)
                    || pages_tell_secret (control, control_bytes);
    }
  check (of_reads == 0, "a long read comes without the data of other sockets", "%d had", of_reads);
  check (of_control == 0, "... and so does long control data", "%d had", of_control);
}

static void
test_remains (void)
{
  char secret[SECRET_BYTES];
  int fd = open ("/tmp/posix-secrets", O_WRONLY | O_CREAT, 0600), told = 0;
  mach_port_t directory = file_name_lookup ("/tmp", 0, 0);

  unlink ("/tmp/posix-secrets");
  memset (secret, SECRET, sizeof secret);
  for (int i = 0; i < ROUNDS; i++)
    {
      write (fd, secret, sizeof secret);
      told += lookup_tells_secret (directory) + lookup_tells_secret (directory);
    }
  check (told == 0, "a reply has no remains of an earlier request", "%d had", told);
}

int
main (void)
{
  alarm (60);
  test_remains ();
  test_padding ();
  test_neighbours ();
  return check_result ("posix-secrets");
}
