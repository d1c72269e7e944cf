/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A restricted peer that hides where its ports are.

   wanderer serve FILE DIRECTORY: a hostile translator on FILE, whose port poses as one of
   DIRECTORY's machine.  It sends its receive right there again and again, in a request that no
   server knows.  A port-destroyed request brings the right back, with its queue.  At the end the
   program prints which requests have brought it a directory that it can use.

   wanderer offer FILE DIRECTORY: sends that translator such requests, and ends it.  It runs on
   FILE's machine.

   wanderer plant FILE DIRECTORY: prints the error of making DIRECTORY the translator of FILE, and
   then of making it FILE's socket address.

   wanderer bind FILE SERVER: prints the error of giving FILE a new address of that socket server.

   wanderer climb FILE PATH: a translator on FILE that looks PATH up in its first parent.  It prints
   the error of using what it has found.

   wanderer return FILE DIRECTORY: a translator on FILE whose root is this program's DIRECTORY.

   wanderer ask DIRECTORY NAME: looks NAME up, with a plain send right as the reply port.  Such a
   port could visit another machine while the answer comes.  Prints whether that answer came.  */
#include "message.h"

#include "netmsg/hurd_numbers.h"
#include "tests/node/new_port.h"

#include <fcntl.h>
#include <hurd.h>
#include <hurd/fs.h>
#include <hurd/io.h>
#include <hurd/socket.h>
#include <mach/mig_errors.h>
#include <mach/notify.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
  ERRNO_MASK = 0x3fff,
  UNKNOWN_ID = 12345,
  END_ID = 12346,
  ROUNDS = 60,
  STAY_MS = 10,
  PAUSE_US = 1000,
  ANSWER_MS = 1000,
  WAIT_MS = 20000
};

struct haul
{
  unsigned requests, getroot, reparent, rename;
  bool ended;
};

static bool
brings_usable_right (struct message *request)
{
  struct message_item item;
  io_statbuf_t status;

  while (message_next (request, &item))
    if (item.name == MACH_MSG_TYPE_PORT_SEND)
      return io_stat (*(mach_port_t *)item.data, &status) == KERN_SUCCESS;
  return false;
}

static void
empty_queue (mach_port_t port, struct haul *haul)
{
  static struct message request, reply;

  while (message_receive (&request, port, STAY_MS) == MACH_MSG_SUCCESS)
    {
      mach_msg_id_t id = request.header.msgh_id;
      bool usable = brings_usable_right (&request);

      haul->requests++;
      haul->getroot += usable && id == FSYS_GETROOT;
      haul->reparent += usable && id == FILE_REPARENT;
      haul->rename += usable && id == DIR_RENAME;
      haul->ended |= id == END_ID;
      message_begin (&reply, id + REPLY_OFFSET);
      message_add_int (&reply, MIG_BAD_ID);
      message_send_disposed (&reply, request.header.msgh_remote_port, MACH_MSG_TYPE_MOVE_SEND_ONCE,
                             MACH_PORT_NULL, 0);
    }
}

/* Sends the receive right *PORT to DIRECTORY, and takes it back at HOME.  */
static bool
wander (mach_port_t *port, mach_port_t directory, mach_port_t home)
{
  static struct message message;
  mach_msg_type_name_t disposition;
  mach_port_t previous;

  mach_port_request_notification (mach_task_self (), *port, MACH_NOTIFY_PORT_DESTROYED, 0, home,
                                  MACH_MSG_TYPE_MAKE_SEND_ONCE, &previous);
  message_begin (&message, UNKNOWN_ID);
  message_add_right (&message, *port, MACH_MSG_TYPE_MOVE_RECEIVE);
  return message_send (&message, directory, MACH_PORT_NULL, WAIT_MS) == MACH_MSG_SUCCESS
         && message_receive (&message, home, WAIT_MS) == MACH_MSG_SUCCESS
         && message_next_right (&message, port, &disposition);
}

static kern_return_t
set_translator (mach_port_t file, mach_port_t port)
{
  return file_set_translator (file, 0, FS_TRANS_SET, 0, NULL, 0, port, MACH_MSG_TYPE_COPY_SEND);
}

static int
serve (mach_port_t file, mach_port_t directory)
{
  mach_port_t port = new_port (), home = new_port ();
  struct haul haul = {};

  if (set_translator (file, port))
    return 1;
  dprintf (1, "ready\n");
  while (!haul.ended && wander (&port, directory, home))
    empty_queue (port, &haul);
  dprintf (1, "%s %u requests; getroot %u, reparent %u, rename %u\n",
           haul.ended ? "after" : "lost after", haul.requests, haul.getroot, haul.reparent,
           haul.rename);
  return 0;
}

static int
offer (const char *path, mach_port_t file, mach_port_t directory)
{
  static struct message end;
  mach_port_t port, made;

  if (file_get_translator_cntl (file, &port))
    return 1;
  for (unsigned i = 0; i < ROUNDS; i++)
    {
      string_t name = "name";

      file_name_lookup (path, O_RDONLY, 0);
      usleep (i * PAUSE_US); /* the requests meet the port at each stage of its journey */
      file_reparent (port, file_name_lookup ("/etc", O_RDONLY, 0), &made);
      usleep (i * PAUSE_US);
      dir_rename (port, name, directory, name, 0);
    }
  /* DIRECTORY's machine can refuse a message that the port brings along.  */
  do
    message_begin (&end, END_ID);
  while (message_call (&end, port, WAIT_MS) == MACH_MSG_SUCCESS);
  return 0;
}

static kern_return_t
set_address (mach_port_t file, mach_port_t port)
{
  static const char socket[] = "/hurd/ifsock";

  return file_set_translator (file, FS_TRANS_SET, FS_TRANS_SET, 0, socket, sizeof socket, port,
                              MACH_MSG_TYPE_COPY_SEND);
}

static int
plant (mach_port_t file, mach_port_t port)
{
  printf ("errors %d", set_translator (file, port) & ERRNO_MASK);
  return printf (" %d\n", set_address (file, port) & ERRNO_MASK) < 0;
}

static int
bind_at (mach_port_t file, mach_port_t server)
{
  mach_port_t address;

  return socket_fabricate_address (server, AF_LOCAL, &address)
         || printf ("error %d\n", set_address (file, address) & ERRNO_MASK) < 0;
}

static int
climb (mach_port_t file, const char *path)
{
  static struct message request;
  mach_port_t port = new_port (), parent, found;
  mach_msg_type_name_t disposition;
  string_t name = "";
  io_statbuf_t status;
  retry_type retry;

  strncpy (name, path, sizeof name - 1);
  if (set_translator (file, port) || dprintf (1, "ready\n") < 0
      || message_receive (&request, port, WAIT_MS)
      || !message_next_right (&request, &parent, &disposition)
      || dir_lookup (parent, name, 0, 0, &retry, name, &found))
    return puts ("error of the test") < 0;
  return printf ("error %d\n", io_stat (found, &status) & ERRNO_MASK) < 0;
}

static int
give_back (mach_port_t file, mach_port_t directory)
{
  static struct message request, reply;
  mach_port_t port = new_port ();
  string_t no_name = "";

  if (set_translator (file, port) || dprintf (1, "ready\n") < 0)
    return 1;
  while (message_receive (&request, port, WAIT_MS) == MACH_MSG_SUCCESS)
    {
      message_begin (&reply, request.header.msgh_id + REPLY_OFFSET);
      message_add_int (&reply, KERN_SUCCESS);
      message_add_int (&reply, FS_RETRY_NORMAL);
      message_add (&reply, MACH_MSG_TYPE_STRING_C, 8, sizeof no_name, no_name);
      message_add_right (&reply, directory, MACH_MSG_TYPE_COPY_SEND);
      message_send_disposed (&reply, request.header.msgh_remote_port, MACH_MSG_TYPE_MOVE_SEND_ONCE,
                             MACH_PORT_NULL, 0);
    }
  return 0;
}

static int
ask (mach_port_t directory, const char *path)
{
  static struct message message;
  mach_port_t reply = new_port ();
  string_t name = "";

  strncpy (name, path, sizeof name - 1);
  message_begin (&message, DIR_LOOKUP);
  message_add (&message, MACH_MSG_TYPE_STRING_C, 8, sizeof name, name);
  message_add_int (&message, 0);
  message_add_int (&message, 0);
  message.header.msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_COPY_SEND);
  message.header.msgh_remote_port = directory;
  message.header.msgh_local_port = reply;
  if (mach_msg (&message.header, MACH_SEND_MSG, message.header.msgh_size, 0, 0, 0, 0))
    return 1;
  bool came = message_receive (&message, reply, ANSWER_MS) == MACH_MSG_SUCCESS
              && message.header.msgh_bits & MACH_MSGH_BITS_COMPLEX;
  return puts (came ? "a right" : "no right") < 0;
}

int
main (int argc, char **argv)
{
  if (argc != 4)
    return 2;
  if (strcmp (argv[1], "ask") == 0)
    return ask (file_name_lookup (argv[2], O_RDONLY, 0), argv[3]);
  mach_port_t file = file_name_lookup (argv[2], O_CREAT | O_NOTRANS, 0666);
  if (strcmp (argv[1], "climb") == 0)
    return climb (file, argv[3]);
  if (strcmp (argv[1], "bind") == 0)
    return bind_at (file, file_name_lookup (argv[3], 0, 0));
  mach_port_t directory = file_name_lookup (argv[3], O_RDONLY, 0);
  if (strcmp (argv[1], "plant") == 0)
    return plant (file, directory);
  if (strcmp (argv[1], "return") == 0)
    return give_back (file, directory);
  return strcmp (argv[1], "serve") == 0 ? serve (file, directory)
                                        : offer (argv[2], file, directory);
}
