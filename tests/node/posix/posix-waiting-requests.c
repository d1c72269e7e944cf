/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests that wait in a server take little of the machine's memory, however many there are.  */
#define _GNU_SOURCE
#include <hurd_abi.h>
#include <netinet/in.h>
#include <pty.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include "shortage.h"

enum { IO_WRITE = 21000, IO_SELECT = 21012, REQUESTS_OF_FILE = 250 };

/* Sends REQUEST to the server of FD.  The answer goes to REPLY by a send-once right.  */
static void
ask (int fd, mach_msg_header_t *request, size_t bytes, mach_port_t reply)
{
  request->msgh_bits |= MACH_MSGH_BITS (MACH_MSG_TYPE_MOVE_SEND, MACH_MSG_TYPE_MAKE_SEND_ONCE);
  request->msgh_remote_port = getdport (fd);
  request->msgh_local_port = reply;
  mach_msg (request, MACH_SEND_MSG, bytes, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
}

static mach_msg_type_t
number_type (mach_msg_type_name_t name, unsigned bits)
{
  return (mach_msg_type_t){
    .msgt_name = name, .msgt_size = bits, .msgt_number = 1, .msgt_inline = TRUE
  };
}

static void
ask_write (int fd, const char *data, size_t bytes, mach_port_t reply)
{
  struct
  {
    mach_msg_header_t head;
    mach_msg_type_t data_type;
    const char *data;
    mach_msg_type_t offset_type;
    long offset;
  } request = {
    { .msgh_bits = MACH_MSGH_BITS_COMPLEX, .msgh_id = IO_WRITE },
    { .msgt_name = MACH_MSG_TYPE_CHAR, .msgt_size = 8, .msgt_number = bytes, .msgt_longform = 1 },
    data,
    number_type (MACH_MSG_TYPE_INTEGER_64, 64),
    -1,
  };

  ask (fd, &request.head, sizeof request, reply);
}

static void
ask_select (int fd, mach_port_t reply)
{
  struct
  {
    mach_msg_header_t head;
    mach_msg_type_t type;
    int wanted;
  } request
      = { { .msgh_id = IO_SELECT }, number_type (MACH_MSG_TYPE_INTEGER_32, 32), HURD_SELECT_READ };

  ask (fd, &request.head, sizeof request, reply);
}

/* Returns the first error that the server of FD has sent to REPLY, or 0.  */
static int
first_error (int fd, mach_port_t reply)
{
  struct message answer;
  mig_reply_header_t head = { 0 };

  fstat (fd, &(struct stat){ 0 }); /* the server takes the earlier requests first */
  while (!head.RetCode && receive (reply, &answer, 0))
    memcpy (&head, &answer, sizeof head);
  return head.RetCode;
}

static void
test_long_writes (void)
{
  enum { WRITES = 24 };
  struct sockaddr_in place = { AF_INET, 0, { htonl (INADDR_LOOPBACK) } };
  int listener = socket (AF_INET, SOCK_STREAM, 0), fd = socket (AF_INET, SOCK_STREAM, 0);
  mach_port_t reply = silent_port ();
  struct sysinfo before, after;

  bind (listener, (struct sockaddr *)&place, sizeof place);
  getsockname (listener, (struct sockaddr *)&place, &(socklen_t){ sizeof place });
  listen (listener, 1);
  connect (fd, (struct sockaddr *)&place, sizeof place);
  sysinfo (&before);
  for (int i = 0; i < WRITES; i++)
    {
      char *piece = take_piece ();

      ask_write (fd, piece, PIECE_BYTES, reply);
      munmap (piece, PIECE_BYTES);
    }
  int error = first_error (fd, reply);
  sysinfo (&after);
  long taken = before.freeram - after.freeram;
  check (!error && taken < WRITES / 2 * PIECE_BYTES,
         "long writes that wait for the network keep little memory", "error %#x, %ld bytes", error,
         taken);
}

/* These leave COUNT requests waiting for a new file, and return first_error.  */
static int
crowd_socket (int count, mach_port_t reply)
{
  int fd = socket (AF_INET, SOCK_DGRAM, 0);

  while (count-- > 0)
    ask_select (fd, reply);
  return first_error (fd, reply);
}

static int
crowd_terminal (int count, mach_port_t reply)
{
  static char page[PAGE_BYTES] __attribute__ ((aligned (PAGE_BYTES)));
  int master, slave;

  openpty (&master, &slave, NULL, NULL, NULL);
  tcflow (slave, TCOOFF);
  while (count-- > 0)
    ask_write (slave, page, sizeof page, reply);
  return first_error (slave, reply);
}

static void
test_crowd (const char *name, int (*crowd) (int count, mach_port_t reply), int files)
{
  mach_port_t reply = silent_port ();
  int error = 0;

  while (!error && files-- > 0)
    error = crowd (REQUESTS_OF_FILE, reply);
  check (error == HURD_EUSERS, name, "error %#x", error);
  error = crowd (2, silent_port ());
  check (!error, "... and a few can still wait for another one", "error %#x", error);
  mach_port_destroy (mach_task_self (), reply);
}

int
main (void)
{
  alarm (60);
  test_long_writes ();
  test_crowd ("only so many writes wait for all terminals", crowd_terminal, 16);
  test_crowd ("only so many requests wait for all network sockets", crowd_socket, 64);
  return check_result ("posix-waiting-requests");
}
