/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests that wait in a server take little of the machine's memory, however many there are.  */
#define _GNU_SOURCE
#include <hurd/fsys.h>
#include <hurd/fs.h>
#include <hurd/io.h>
#include <hurd/socket.h>
#include <hurd_abi.h>
#include <netinet/in.h>
#include <pty.h>
#include <string.h>
#include <sys/socket.h>
#include "select_request.h"
#include "shortage.h"
#include "tests/node/write_request.h"

enum { REQUESTS_OF_FILE = 250, USER = 1000 };

/* Returns the first error that the server of FILE has sent to REPLY, or 0.  */
static int
first_error (mach_port_t file, mach_port_t reply)
{
  struct message answer;
  mig_reply_header_t head = {};

  /* The server takes the earlier requests first.  */
  head.RetCode = io_stat (file, &(io_statbuf_t){ 0 });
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

      ask_write (getdport (fd), piece, PIECE_BYTES, reply);
      munmap (piece, PIECE_BYTES);
    }
  int error = first_error (getdport (fd), reply);
  sysinfo (&after);
  long taken = before.freeram - after.freeram;
  check (!error && taken < WRITES / 2 * PIECE_BYTES,
         "long writes that wait for the network keep little memory", "error %#x, %ld bytes", error,
         taken);
}

/* These leave COUNT requests waiting for a new file of USER, and return first_error.  */
static int
crowd_socket (uid_t user, int count, mach_port_t reply)
{
  mach_port_t control, family, file;
  retry_type retry;
  string_t name;

  file_get_translator_cntl (file_name_lookup ("/servers/socket/2", O_NOTRANS, 0), &control);
  fsys_getroot (control, MACH_PORT_NULL, MACH_MSG_TYPE_COPY_SEND, &user, 1, &user, 1, 0, &retry,
                name, &family);
  int error = socket_create (family, SOCK_DGRAM, 0, &file);
  if (error)
    return error;
  while (count-- > 0)
    ask_select (file, reply, MACH_MSG_TYPE_MAKE_SEND_ONCE);
  return first_error (file, reply);
}

static int
crowd_terminal (uid_t user, int count, mach_port_t reply)
{
  static char page[PAGE_BYTES] __attribute__ ((aligned (PAGE_BYTES)));
  int master, slave;
  mach_port_t file;

  openpty (&master, &slave, NULL, NULL, NULL);
  tcflow (slave, TCOOFF);
  fchown (slave, user, -1);
  int error = io_restrict_auth (getdport (slave), &file, &user, 1, &user, 1);
  if (error)
    return error;
  while (count-- > 0)
    ask_write (file, page, sizeof page, reply);
  return first_error (file, reply);
}

static void
test_crowd (const char *name, int (*crowd) (uid_t user, int count, mach_port_t reply), int files)
{
  mach_port_t reply = silent_port ();
  int error = 0;

  while (!error && files-- > 0)
    error = crowd (0, REQUESTS_OF_FILE, reply);
  check (error == HURD_EUSERS, name, "error %#x", error);
  error = crowd (0, 2, silent_port ());
  check (!error, "... and a few can still wait for another one", "error %#x", error);
  error = crowd (USER, REQUESTS_OF_FILE, silent_port ());
  check (!error, "... and root's do not count for other users", "error %#x", error);
  mach_port_destroy (mach_task_self (), reply);
}

int
main (void)
{
  alarm (60);
  test_long_writes ();
  test_crowd ("only so many writes wait for all terminals", crowd_terminal, 16);
  test_crowd ("only so many requests wait for all network sockets", crowd_socket, 128);
  return check_result ("posix-waiting-requests");
}
