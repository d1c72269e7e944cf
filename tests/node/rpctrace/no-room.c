/* SPDX-License-Identifier: GPL-2.0-or-later */
/* no-room: a long request waits in the tracer, and its port dies while the kernel has no room for
   long messages.  Prints whether the reply right has ended.  Only a large node can fill that
   room.

   no-room array: the request has a long array between two send-once rights, and its port opens.
   Prints how many of these rights and the reply right have ended.  */
#include <hurd.h>
#include <hurd/process.h>
#include <mach.h>
#include <mach/notify.h>
#include <stdbool.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

enum { WAIT_MS = 10000, BYTES_MAX = 1 << 20, BYTES_MIN = 32 << 10 };

static mach_msg_header_t headers[BYTES_MAX / sizeof (mach_msg_header_t)];

static mach_msg_return_t
send_bytes (mach_port_t to, mach_msg_type_name_t by, mach_port_t reply, size_t bytes)
{
  *headers = (mach_msg_header_t){
    .msgh_bits = MACH_MSGH_BITS (by, reply != MACH_PORT_NULL ? MACH_MSG_TYPE_MAKE_SEND_ONCE : 0),
    .msgh_remote_port = to,
    .msgh_local_port = reply,
  };
  return mach_msg (headers, MACH_SEND_MSG, bytes, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
}

static void
send_array (mach_port_t to, mach_port_t reply)
{
  enum { RIGHTS = 16000 };
  static mach_port_t names[RIGHTS];
  const mach_msg_type_t once
      = { MACH_MSG_TYPE_MAKE_SEND_ONCE, 64, .msgt_number = 1, .msgt_inline = TRUE };
  const mach_msg_type_t array = { MACH_MSG_TYPE_COPY_SEND, 32, .msgt_number = RIGHTS };
  struct
  {
    mach_msg_header_t head;
    struct
    {
      mach_msg_type_t type;
      vm_address_t value;
    } items[3];
  } request = { { MACH_MSGH_BITS_COMPLEX
                      | MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_MAKE_SEND_ONCE),
                  .msgh_remote_port = to, .msgh_local_port = reply },
                { { once, reply }, { array, (vm_address_t)names }, { once, reply } } };

  mach_msg (&request.head, MACH_SEND_MSG, sizeof request, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
}

static bool
right_ends (mach_port_t port)
{
  return mach_msg (headers, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof headers, port, WAIT_MS,
                   MACH_PORT_NULL)
             == MACH_MSG_SUCCESS
         && headers->msgh_id == MACH_NOTIFY_SEND_ONCE;
}

static void
fill_kernel (void)
{
  mach_port_t port = mach_reply_port ();

  for (size_t bytes = BYTES_MAX; bytes >= BYTES_MIN; bytes /= 2)
    while (send_bytes (port, MACH_MSG_TYPE_MAKE_SEND_ONCE, MACH_PORT_NULL, bytes) == 0)
      continue;
}

/* FULL is the parent's name of a port that takes no message.  */
static void
ask_parent (mach_port_t full, bool with_array)
{
  mach_port_t reply = mach_reply_port (), parent, right;
  mach_msg_type_name_t type;

  proc_pid2task (getproc (), getppid (), &parent);
  mach_port_extract_right (parent, full, MACH_MSG_TYPE_MAKE_SEND, &right, &type);
  send_bytes (right, MACH_MSG_TYPE_COPY_SEND, MACH_PORT_NULL, sizeof *headers);
  if (with_array)
    send_array (right, reply);
  else
    send_bytes (right, MACH_MSG_TYPE_COPY_SEND, reply, BYTES_MAX);
  mach_port_set_qlimit (parent, full, 0); /* the tracer receives both messages before this call */
  fill_kernel ();
  if (with_array)
    {
      mach_port_set_qlimit (parent, full, 2);
      printf ("no-room: %d rights have ended\n",
              right_ends (reply) + right_ends (reply) + right_ends (reply));
      return;
    }
  mach_port_destroy (parent, full);
  printf ("no-room: the reply right %s\n", right_ends (reply) ? "has ended" : "is lost");
}

int
main (int argc, char **argv)
{
  mach_port_t full = mach_reply_port ();

  mach_port_set_qlimit (mach_task_self (), full, 0);
  if (fork () == 0)
    ask_parent (full, argc > 1);
  else
    wait (NULL);
  return 0;
}
