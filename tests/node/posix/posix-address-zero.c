/* SPDX-License-Identifier: GPL-2.0-or-later */
/* GNU Mach panics at its own page fault at address 0.  No program's memory may come to lie
   there.  */
#include <errno.h>
#include <hurd.h>
#include <hurd/process.h>
#include <mach.h>
#include <signal.h>
#include <sys/mman.h>
#include <unistd.h>
#include "check.h"
#include "status_of.h"

enum { PORT_NAME = 0x5000, PAUSE_US = 100000 };

struct array_message
{
  mach_msg_header_t head;
  mach_msg_type_t type;
  const mach_port_t *rights;
};

/* Returns a child that waits for a message at its port PORT_NAME.  */
static pid_t
start_receiver (void)
{
  struct array_message message;
  int ready[2];

  pipe (ready);
  pid_t child = fork ();
  if (child == 0)
    {
      mach_port_allocate_name (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, PORT_NAME);
      close (ready[1]);
      _exit (mach_msg (&message.head, MACH_RCV_MSG, 0, sizeof message, PORT_NAME, 0, 0) != 0);
    }
  close (ready[1]);
  read (ready[0], &message, 1);
  close (ready[0]);
  usleep (PAUSE_US);
  return child;
}

/* Sends a right in an out-of-line array to the port PORT_NAME of TASK.  */
static kern_return_t
send_array (task_t task)
{
  const mach_port_t right = mach_task_self ();
  mach_msg_type_name_t type;
  struct array_message message = {
    .head.msgh_bits = MACH_MSGH_BITS_COMPLEX | MACH_MSGH_BITS (MACH_MSG_TYPE_MOVE_SEND, 0),
    .type = { .msgt_name = MACH_MSG_TYPE_COPY_SEND, .msgt_size = 32, .msgt_number = 1 },
    .rights = &right,
  };

  return mach_port_extract_right (task, PORT_NAME, MACH_MSG_TYPE_MAKE_SEND,
                                  &message.head.msgh_remote_port, &type)
             ?: mach_msg (&message.head, MACH_SEND_MSG, sizeof message, 0, 0, 0, 0);
}

/* The suspended thread takes the message only on its way to its end, when its memory has gone.
   The kernel then chooses an address for the array.  */
static void
test_killed_receiver (void)
{
  pid_t child = start_receiver ();
  task_t task = MACH_PORT_NULL;
  kern_return_t error
      = proc_pid2task (getproc (), child, &task) ?: task_suspend (task) ?: send_array (task);

  kill (child, SIGKILL);
  int status = status_of (child);
  check (!error && status == SIGKILL, "a program ends while an array of rights arrives",
         "error %#x, status %#x", error, status);
}

static void
test_mappings (void)
{
  const int flags = MAP_PRIVATE | MAP_ANONYMOUS;

  check (mmap (NULL, 1, PROT_READ, flags | MAP_FIXED, -1, 0) == MAP_FAILED && errno == EPERM,
         "MAP_FIXED refuses address 0", "errno %d", errno);
  check (mmap (NULL, 1, PROT_READ, flags | MAP_FIXED_NOREPLACE, -1, 0) == MAP_FAILED,
         "so does MAP_FIXED_NOREPLACE", "it has mapped the page");
}

int
main (void)
{
  alarm (60);
  test_mappings ();
  test_killed_receiver ();
  return check_result ("posix-address-zero");
}
