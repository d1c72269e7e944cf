/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A forwarded port harms neither netmsg's references nor its notification requests.  */
#include "mach/limits.h"
#include "netmsg/forward.h"
#include "tests/node/posix/check.h"
#include "tests/node/posix/silent.h"

#include <mach/notify.h>

enum { UNCOUNTED = 70000, MANY = FORWARDED_RIGHTS_MAX, SOON_MS = 5000 };

/* Returns a new port whose messages go to TO.  */
static mach_port_t
forward_to (struct forwards *forwards, mach_port_t to)
{
  mach_port_t port = silent_port ();

  mach_port_mod_refs (mach_task_self (), to, MACH_PORT_RIGHT_SEND, 1);
  forwards_add (forwards, port, to);
  return port;
}

/* Sends TO a request with COUNT copies of RIGHT.  Returns its reply port.  */
static mach_port_t
send_copies (mach_port_t to, mach_port_t right, unsigned count)
{
  static mach_port_t rights[UNCOUNTED];
  struct
  {
    mach_msg_header_t head;
    mach_msg_type_t type;
    mach_port_t *rights;
  } message = {
    { .msgh_bits = MACH_MSGH_BITS_COMPLEX
                   | MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_MAKE_SEND_ONCE),
      .msgh_remote_port = to,
      .msgh_local_port = mach_reply_port () },
    { .msgt_name = MACH_MSG_TYPE_COPY_SEND, .msgt_size = 32, .msgt_number = count },
    rights,
  };

  for (unsigned i = 0; i < count; i++)
    rights[i] = right;
  mach_msg (&message.head, MACH_SEND_MSG, sizeof message, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
  return message.head.msgh_local_port;
}

static bool
gets (mach_port_t port, mach_msg_id_t id)
{
  struct message message;

  return receive (port, &message, SOON_MS) && message.head.msgh_id == id;
}

static void
test_crowd (struct forwards *forwards)
{
  mach_port_t right = silent_port (), port = forward_to (forwards, silent_port ());
  bool refused = gets (send_copies (port, right, UNCOUNTED), MACH_NOTIFY_SEND_ONCE);
  mach_port_urefs_t references = 0;

  mach_port_get_refs (mach_task_self (), right, MACH_PORT_RIGHT_SEND, &references);
  check (refused && references > 0, "a crowd leaves netmsg its own reference", "%u", references);
}

static void
test_waiting (struct forwards *forwards)
{
  mach_port_t right = silent_port (), full = silent_port ();

  mach_port_set_qlimit (mach_task_self (), full, 0);
  send_copies (forward_to (forwards, full), right, MANY);
  check (gets (send_copies (forward_to (forwards, full), right, MANY), MACH_NOTIFY_SEND_ONCE),
         "only so many rights wait for full ports", "the second message waits, too");
  mach_port_set_qlimit (mach_task_self (), full, 1);
  check (gets (full, 0), "... and those arrive", "the first message is lost");
}

static void
test_watch (struct forwards *forwards)
{
  mach_port_t self = mach_task_self (), to = silent_port (), bridge = mach_reply_port ();
  mach_port_t holder = mach_reply_port (), port, previous;

  mach_port_request_notification (self, to, MACH_NOTIFY_DEAD_NAME, 0, bridge,
                                  MACH_MSG_TYPE_MAKE_SEND_ONCE, &previous);
  port = forward_to (forwards, to);
  mach_port_request_notification (self, port, MACH_NOTIFY_DEAD_NAME, 0, holder,
                                  MACH_MSG_TYPE_MAKE_SEND_ONCE, &previous);
  mach_port_mod_refs (self, to, MACH_PORT_RIGHT_RECEIVE, -1);
  check (gets (bridge, MACH_NOTIFY_DEAD_NAME), "a forward hides no port's death", "no notice");
  send_copies (port, MACH_PORT_NULL, 0);
  check (gets (holder, MACH_NOTIFY_DEAD_NAME), "... and ends at its next message", "it lives");
}

int
main (void)
{
  struct forwards *forwards = forwards_create ();
  mach_port_t control;

  test_crowd (forwards);
  test_waiting (forwards);
  test_watch (forwards);
  map_silent (silent_port (), &control);
  check (!forwards_add (forwards, silent_port (), control), "no forward leads to the kernel",
         "one does");
  return check_result ("netmsg-forwards");
}
