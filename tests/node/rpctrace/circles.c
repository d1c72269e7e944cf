/* SPDX-License-Identifier: GPL-2.0-or-later */
/* circles: ports end by messages that carry their own destination.  Prints for two such circles
   whether the rights in the port's messages have ended at once, or late.  */
#include <hurd.h>
#include <hurd/process.h>
#include <mach.h>
#include <mach/notify.h>
#include <stdbool.h>
#include <stdio.h>
#include <sys/param.h>
#include <unistd.h>

enum { WAIT_MS = 10000 };

struct carrier
{
  mach_msg_header_t header;
  mach_msg_type_t type;
  mach_port_name_inlined_t right;
};

static void
send_right (mach_port_t to, mach_msg_type_name_t by, mach_port_t right, mach_msg_type_name_t how)
{
  struct carrier message = {
    { .msgh_bits = MACH_MSGH_BITS_COMPLEX | MACH_MSGH_BITS (by, 0), .msgh_remote_port = to },
    { .msgt_name = how, .msgt_size = 8 * sizeof message.right, .msgt_number = 1, .msgt_inline = 1 },
    { .name = right },
  };

  mach_msg (&message.header, MACH_SEND_MSG, sizeof message, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
}

/* Requests a notification of KIND about PORT, which goes to NOTIFY.  Returns the last request.  */
static mach_port_t
request (mach_port_t port, mach_msg_id_t kind, mach_port_t notify)
{
  mach_port_t previous = MACH_PORT_NULL;

  mach_port_request_notification (mach_task_self (), port, kind, 0, notify,
                                  MACH_MSG_TYPE_MAKE_SEND_ONCE, &previous);
  return previous;
}

/* The send-once right has been at the kernel, so it leads through a tracer twice.  */
static bool
ends_by_message (void)
{
  mach_port_t port = mach_reply_port (), other = mach_reply_port ();
  mach_port_status_t status = { .mps_srights = TRUE };

  send_right (port, MACH_MSG_TYPE_MAKE_SEND, other, MACH_MSG_TYPE_MAKE_SEND);
  request (port, MACH_NOTIFY_DEAD_NAME, port);
  send_right (request (port, MACH_NOTIFY_DEAD_NAME, MACH_PORT_NULL), MACH_MSG_TYPE_MOVE_SEND_ONCE,
              port, MACH_MSG_TYPE_MOVE_RECEIVE);
  mach_port_get_receive_status (mach_task_self (), other, &status);
  return !status.mps_srights;
}

/* The kernel ends a task's names in their order.  So INNER dies in PORT before it loses its sender,
   and the no-senders request to the parent's port NOTICES ends unused.  */
static void
end_child (mach_port_t notices)
{
  mach_port_t one = mach_reply_port (), two = mach_reply_port (), parent, notify, previous;
  mach_port_t port = MIN (one, two), inner = MAX (one, two);
  mach_msg_type_name_t type;

  proc_pid2task (getproc (), getppid (), &parent);
  mach_port_extract_right (parent, notices, MACH_MSG_TYPE_MAKE_SEND_ONCE, &notify, &type);
  mach_port_insert_right (mach_task_self (), inner, inner, MACH_MSG_TYPE_MAKE_SEND);
  mach_port_request_notification (mach_task_self (), inner, MACH_NOTIFY_NO_SENDERS, 0, notify, type,
                                  &previous);
  send_right (port, MACH_MSG_TYPE_MAKE_SEND, inner, MACH_MSG_TYPE_MOVE_RECEIVE);
  request (port, MACH_NOTIFY_PORT_DESTROYED, port);
  _exit (0);
}

static bool
ends_with_task (void)
{
  mach_port_t notices = mach_reply_port ();
  mach_no_senders_notification_t notice;

  if (fork () == 0)
    end_child (notices);
  return mach_msg (&notice.not_header, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof notice, notices,
                   WAIT_MS, MACH_PORT_NULL)
             == MACH_MSG_SUCCESS
         && notice.not_header.msgh_id == MACH_NOTIFY_SEND_ONCE;
}

int
main (void)
{
  bool by_message = ends_by_message (), with_task = ends_with_task ();

  printf ("circles: %s, %s\n", by_message ? "at once" : "late", with_task ? "at once" : "late");
  return 0;
}
