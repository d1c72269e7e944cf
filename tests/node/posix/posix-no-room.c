/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A message that does not fit into its receiver is destroyed, and the receiver goes on.  */
#include <hurd.h>
#include <hurd/io.h>
#include <hurd/process.h>
#include <stdlib.h>
#include "check.h"
#include "mach/whole.h"
#include "silent.h"
#include "tests/node/too_much.h"

static void
check_destroyed (const char *name, mach_port_t receiver)
{
  mach_port_t reply = silent_port ();
  struct message answer;

  check (send_too_much (receiver, MACH_MSG_TYPE_COPY_SEND, reply) == MACH_MSG_SUCCESS
             && receive (reply, &answer, SILENT_LIMIT_MS),
         name, "the reply right stays");
}

static bool
has_room (void)
{
  mach_port_t task = mach_task_self ();
  vm_address_t memory = 0;

  return vm_allocate (task, &memory, TOO_MUCH_BYTES, TRUE) == 0
         && vm_deallocate (task, memory, TOO_MUCH_BYTES) == 0;
}

/* A file whose contents do not fit.  It refuses all other requests.  */
struct false_file
{
  mach_port_t port;
  mach_port_t witness; /* each answer brings a send-once right to this port */
};

static void *
serve_false_file (void *argument)
{
  enum { IO_READ = 21001 };
  const struct false_file *file = argument;
  struct message request;

  while (receive (file->port, &request, SILENT_LIMIT_MS))
    if (request.head.msgh_id == IO_READ)
      send_too_much (request.head.msgh_remote_port, MACH_MSG_TYPE_MOVE_SEND_ONCE, file->witness);
    else
      mach_msg_destroy (&request.head);
  return NULL;
}

static void
check_replies (void)
{
  static struct false_file file;
  struct message notice;
  mach_msg_type_number_t count = 0;
  data_t data = NULL;

  file = (struct false_file){ silent_port (), silent_port () };
  start_thread (serve_false_file, &file);
  check (ask_exec (file.port, NULL, 0) != 0 && receive (file.witness, &notice, SILENT_LIMIT_MS),
         "the exec server destroys a reply that does not fit", "its right stays");
  check (system ("true") == 0, "... and starts programs", "%m");
  check (whole_had_no_room (io_read (file.port, &data, &count, 0, 1)) && has_room (),
         "a stub keeps nothing of such a reply", "the address space is full");
}

static void
check_whole_msg (void)
{
  mach_port_t port = silent_port ();
  struct message room[2];

  send_too_much (port, MACH_MSG_TYPE_COPY_SEND, MACH_PORT_NULL);
  check (whole_had_no_room (whole_msg (&room->head, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof room,
                                       port, 0, MACH_PORT_NULL))
             && has_room (),
         "whole_msg keeps nothing of it", "the address space is full");
}

int
main (void)
{
  mach_port_t signals = MACH_PORT_NULL;

  check_destroyed ("a server destroys a request that does not fit", getcrdir ());
  check (access ("/", F_OK) == 0, "... and serves on", "%m");
  signal (SIGUSR1, _exit);
  proc_getmsgport (getproc (), getpid (), &signals);
  check_destroyed ("a signal thread destroys it, too", signals);
  check_whole_msg ();
  check_replies ();
  return check_result ("posix-no-room");
}
