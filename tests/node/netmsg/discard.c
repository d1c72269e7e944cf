/* SPDX-License-Identifier: GPL-2.0-or-later */
/* netmsg destroys a message that it cannot pass on, with the same effects as the kernel.  */
#include "mach/give.h"
#include "mach/memory.h"
#include "mach/receive.h"
#include "mach/refuse.h"
#include "tests/node/posix/check.h"
#include "tests/node/too_much.h"

#include <mach/notify.h>

/* Returns a receive right with a send right.  */
static mach_port_t
new_pair (void)
{
  mach_port_t port = mach_reply_port ();

  mach_port_insert_right (mach_task_self (), port, port, MACH_MSG_TYPE_MAKE_SEND);
  return port;
}

static mach_port_type_t
type_of (mach_port_t name)
{
  mach_port_type_t type = 0;

  mach_port_type (mach_task_self (), name, &type);
  return type;
}

static mach_msg_id_t
waiting_at (mach_port_t port)
{
  mach_port_destroyed_notification_t notice = {};

  mach_msg (&notice.not_header, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof notice, port, 0,
            MACH_PORT_NULL);
  return notice.not_header.msgh_id;
}

static void
test_refusal (void)
{
  mach_port_t port = new_pair (), heir = mach_reply_port (), previous;
  struct
  {
    mach_msg_header_t head;
    mach_msg_type_t type;
    mach_port_name_inlined_t right;
  } message = {
    .head = { .msgh_bits = MACH_MSGH_BITS_COMPLEX, .msgh_size = sizeof message },
    .type = { .msgt_name = MACH_MSG_TYPE_PORT_RECEIVE,
              .msgt_size = 8 * sizeof message.right,
              .msgt_number = 1,
              .msgt_inline = TRUE },
    .right.name = port,
  };

  mach_port_request_notification (mach_task_self (), port, MACH_NOTIFY_PORT_DESTROYED, 0, heir,
                                  MACH_MSG_TYPE_MAKE_SEND_ONCE, &previous);
  refuse_message (&message.head);
  check (waiting_at (heir) == MACH_NOTIFY_PORT_DESTROYED
             && type_of (port) == MACH_PORT_TYPE_SEND_RECEIVE,
         "a-saved-port-keeps-its-send-right", "type %#x", type_of (port));
}

static void
test_no_room (void)
{
  mach_port_t port = new_pair (), proxy = new_pair (), heir = mach_reply_port (), previous;
  struct receiver receiver;

  mach_port_request_notification (mach_task_self (), port, MACH_NOTIFY_PORT_DESTROYED, 0, heir,
                                  MACH_MSG_TYPE_MAKE_SEND_ONCE, &previous);
  receiver_init (&receiver, refuse_message);
  send_too_much_with (proxy, MACH_MSG_TYPE_COPY_SEND, MACH_PORT_NULL, port);
  receiver_next (&receiver, proxy, MACH_RCV_TIMEOUT, 0);
  check (waiting_at (heir) == MACH_NOTIFY_PORT_DESTROYED
             && type_of (port) == MACH_PORT_TYPE_SEND_RECEIVE,
         "... also in a message that does not fit", "type %#x", type_of (port));
}

/* This program has no memory for regions.  */
kern_return_t
memory_allocate (vm_address_t *address, size_t bytes)
{
  return KERN_NO_SPACE;
}

struct dr_buf *
memory_new (size_t bytes)
{
  return NULL;
}

static void
test_false_address (void)
{
  struct
  {
    mach_msg_type_t type;
    vm_address_t address;
  } item = { { MACH_MSG_TYPE_BYTE, 8, .msgt_number = 1 } };
  struct dr_buf body = { .data = (uint8_t *)&item, .bytes = sizeof item };
  struct wire_message message = { .complex = true, .body = { &body, 0, sizeof item } };
  struct given given;

  vm_allocate (mach_task_self (), &item.address, vm_page_size, TRUE);
  check (!give_build (&given, &message, MACH_PORT_NULL, 0, NULL, GIVE_ZEROS)
             && vm_allocate (mach_task_self (), &item.address, vm_page_size, FALSE)
                    == KERN_NO_SPACE,
         "an-address-from-a-peer-is-not-freed", "the page is gone");
}

static void
test_no_memory (void)
{
  enum { NUMBER = 1 };
  mach_port_t port = new_pair (), reply = mach_reply_port ();
  struct wire_right right
      = { .reference = WIRE_PROXY, .disposition = WIRE_RECEIVE, .proxy = NUMBER };
  struct wire_message message = {
    .reply = { .reference = WIRE_LOCAL, .disposition = WIRE_SEND_ONCE },
    .rights = &right,
    .rights_count = 1,
    .receives = &(struct wire_receive){ .senders = true },
  };
  struct proxies proxies;
  mach_msg_type_name_t type;
  mach_port_t set;

  mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_PORT_SET, &set);
  proxies_init (&proxies, set, MACH_PORT_NULL);
  proxies_adopt (&proxies, NUMBER, port);
  mach_port_extract_right (mach_task_self (), reply, MACH_MSG_TYPE_MAKE_SEND_ONCE,
                           &message.reply.name, &type);
  give_discard (&message, &proxies);
  check (waiting_at (reply) == MACH_NOTIFY_SEND_ONCE && type_of (port) == MACH_PORT_TYPE_DEAD_NAME,
         "nobody-waits-for-a-message-that-was-not-built", "type %#x", type_of (port));
}

int
main (void)
{
  test_refusal ();
  test_no_room ();
  test_false_address ();
  test_no_memory ();
  return check_result ("netmsg-discard");
}
