/* SPDX-License-Identifier: GPL-2.0-or-later */
/* detached: checks what a task finds when a tracer gives its rights back.
     detached TRACED FREE
   When the file TRACED exists, the program requests notifications, leaves messages in its own
   ports, and allocates memory where a tracer would put its claim. When FREE exists, all of that
   must be as if there had been no tracer. The last line is "detached: N right, W wrong, names B ->
   E".  */
#include "interpose/claim_task.h"
#include "tests/node/rights/message.h"

#include <fcntl.h>
#include <hurd.h>
#include <hurd/process.h>
#include <mach/notify.h>
#include <signal.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
  ID_FIRST = 470100,
  ID_SECOND,
  ID_INNER,
  NUMBER = 4711,
  AT_CHILD = 0x4711,
  WAIT_MS = 5000,
  POLL_US = 20000,
  SETTLED_POLLS = 10,
  CLAIM_PAGES = 3
};

/* The ports that receive notifications: an old port, one that only this task knows, one that others
   send to, and an old one that belongs to another task when the notifications come.  */
enum { OLD, NEW, SHOWN, OWN_PORTS, GIVEN = OWN_PORTS, PORTS };
static const char *const kinds[PORTS]
    = { "an old port", "a new port", "a port shown to others", "a port given away" };

static unsigned rights, wrongs;

static void
check (int good, const char *what, const char *where)
{
  if (good)
    rights++;
  else
    {
      wrongs++;
      printf ("detached: %s: %s\n", where, what);
    }
}

static void
wait_for (const char *path)
{
  while (access (path, F_OK) != 0)
    usleep (POLL_US);
}

static unsigned
names_now (void)
{
  mach_port_array_t names;
  mach_port_type_array_t types;
  mach_msg_type_number_t count = 0, types_count = 0;

  if (mach_port_names (mach_task_self (), &names, &count, &types, &types_count) != KERN_SUCCESS)
    return 0;
  vm_deallocate (mach_task_self (), (vm_address_t)names, count * sizeof *names);
  vm_deallocate (mach_task_self (), (vm_address_t)types, types_count * sizeof *types);
  return count;
}

/* The library names some ports when it first needs them, such as the clock's memory.  */
static unsigned
settled_names (void)
{
  unsigned count = 0;

  for (int same = 0; same < SETTLED_POLLS; same++)
    {
      unsigned now = names_now ();

      same = now == count ? same : 0;
      count = now;
      usleep (POLL_US);
    }
  return count;
}

static void
request (mach_port_t name, mach_msg_id_t kind, mach_port_mscount_t sync, mach_port_t to)
{
  mach_port_t previous = MACH_PORT_NULL;

  mach_port_request_notification (mach_task_self (), name, kind, sync, to,
                                  MACH_MSG_TYPE_MAKE_SEND_ONCE, &previous);
}

/* Sends with a send right made for this message, so the port has none before or after it.  */
static void
send_to_own (struct message *message, mach_port_t port, mach_port_t reply)
{
  message_send_disposed (message, port, MACH_MSG_TYPE_MAKE_SEND, reply, WAIT_MS);
}

/* Leaves two messages. One contains a right for which the tracer has a proxy. The other contains a
   receive right whose queue holds a third message.  */
static void
leave_messages (struct message *message, mach_port_t port, mach_port_t file, mach_port_t moving)
{
  message_begin (message, ID_INNER);
  message_add_right (message, file, MACH_MSG_TYPE_COPY_SEND);
  send_to_own (message, moving, MACH_PORT_NULL);
  message_begin (message, ID_FIRST);
  message_add_int (message, NUMBER);
  message_add_right (message, file, MACH_MSG_TYPE_COPY_SEND);
  message_add_right (message, port, MACH_MSG_TYPE_MAKE_SEND_ONCE);
  message_add_rights (message, (mach_port_t[]){ port, port }, 2, MACH_MSG_TYPE_MAKE_SEND_ONCE,
                      true);
  message_add_rights (message, (mach_port_t[]){ port, port }, 2, MACH_MSG_TYPE_MAKE_SEND_ONCE,
                      false);
  send_to_own (message, port, MACH_PORT_NULL);
  message_begin (message, ID_SECOND);
  message_add_right (message, moving, MACH_MSG_TYPE_MOVE_RECEIVE);
  send_to_own (message, port, port);
}

static int
comes (struct message *message, mach_port_t port, mach_msg_id_t id)
{
  return message_receive (message, port, WAIT_MS) == MACH_MSG_SUCCESS
         && message->header.msgh_id == id;
}

/* Checks that a received send-once right leads to PORT, by a message.  */
static void
check_once (mach_port_t once, mach_port_t port, const char *where)
{
  static struct message message;

  message_begin (&message, ID_INNER);
  message_send_disposed (&message, once, MACH_MSG_TYPE_MOVE_SEND_ONCE, MACH_PORT_NULL, WAIT_MS);
  check (comes (&message, port, ID_INNER), "a send-once right leads elsewhere", where);
}

/* The same for an array of such rights.  */
static void
take_onces (struct message *message, mach_port_t onces[2], const char *where)
{
  struct message_item item = {};

  check (message_next (message, &item) && item.name == MACH_MSG_TYPE_PORT_SEND_ONCE
             && item.number == 2,
         "there are no two send-once rights", where);
  for (unsigned i = 0; i < item.number && i < 2; i++)
    onces[i]
        = item.is_inline ? ((const uint64_t *)item.data)[i] : ((const mach_port_t *)item.data)[i];
  if (!item.is_inline)
    vm_deallocate (mach_task_self (), (vm_address_t)item.data, item.bytes);
}

static void
check_messages (struct message *message, mach_port_t port, mach_port_t file, const char *where)
{
  mach_port_t came = MACH_PORT_NULL, inner = MACH_PORT_NULL, once = MACH_PORT_NULL, onces[4] = {},
              reply;
  mach_msg_type_name_t disposition = 0;
  int32_t number = 0;

  check (comes (message, port, ID_FIRST), "the first message is not there", where);
  check (message_next_int (message, &number) && number == NUMBER, "its number is wrong", where);
  check (message_next_right (message, &came, &disposition) && came == file,
         "a file has another name", where);
  check (message_next_right (message, &once, &disposition)
             && disposition == MACH_MSG_TYPE_PORT_SEND_ONCE,
         "there is no send-once right", where);
  take_onces (message, onces, where);
  take_onces (message, onces + 2, where);
  mach_port_deallocate (mach_task_self (), came);
  check (comes (message, port, ID_SECOND), "the second message is not there", where);
  reply = message->header.msgh_remote_port;
  check (message_next_right (message, &inner, &disposition)
             && disposition == MACH_MSG_TYPE_PORT_RECEIVE,
         "there is no receive right", where);
  check_once (once, port, where);
  for (int i = 0; i < 4; i++)
    check_once (onces[i], port, where);
  check_once (reply, port, where);
  check (comes (message, inner, ID_INNER), "the receive right is empty", where);
  check (message_next_right (message, &came, &disposition) && came == file,
         "a file within has another name", where);
  mach_port_deallocate (mach_task_self (), came);
  mach_port_mod_refs (mach_task_self (), inner, MACH_PORT_RIGHT_RECEIVE, -1);
}

static unsigned *
memory_of_a_claim (void)
{
  vm_address_t address = CLAIM_ADDRESS;

  check (vm_allocate (mach_task_self (), &address, CLAIM_PAGES * vm_page_size, FALSE)
             == KERN_SUCCESS,
         "it is taken", "the memory of a claim");
  return (unsigned *)address;
}

int
main (int argc, char **argv)
{
  static struct message message;
  unsigned *memory;
  mach_port_t self = mach_task_self (), port[PORTS], thread[PORTS], file, other;
  mach_msg_type_name_t disposition;
  pid_t child;
  unsigned before, after;

  if (argc != 3 || !MACH_PORT_VALID (file = getdport (open ("/etc/hostname", O_RDONLY))))
    return 2;
  port[OLD] = mach_reply_port ();
  mach_port_insert_right (self, port[OLD], port[OLD], MACH_MSG_TYPE_MAKE_SEND);
  port[GIVEN] = mach_reply_port ();
  if ((child = fork ()) == 0)
    for (;;)
      pause ();
  proc_pid2task (getproc (), child, &other);
  before = settled_names () - 1; /* one port will be given away */
  puts ("detached: ready");
  fflush (stdout);
  wait_for (argv[1]);

  memory = memory_of_a_claim ();
  *memory = NUMBER;
  port[NEW] = mach_reply_port ();
  port[SHOWN] = mach_reply_port ();
  mach_port_insert_right (self, port[SHOWN], port[SHOWN], MACH_MSG_TYPE_MAKE_SEND);
  mach_ports_register (self, &port[SHOWN], 1); /* the kernel keeps a right to this port */
  for (int i = 0; i < PORTS; i++)
    {
      thread_create (self, &thread[i]);
      request (thread[i], MACH_NOTIFY_DEAD_NAME, 1, port[i]);
      if (i != GIVEN)
        leave_messages (&message, port[i], file, mach_reply_port ());
    }
  check (mach_port_insert_right (other, AT_CHILD, port[GIVEN], MACH_MSG_TYPE_MOVE_RECEIVE)
             == KERN_SUCCESS,
         "it cannot be given", kinds[GIVEN]);
  request (port[SHOWN], MACH_NOTIFY_NO_SENDERS, 1, port[SHOWN]);
  puts ("detached: waits");
  fflush (stdout);
  wait_for (argv[2]);

  for (int i = 0; i < PORTS; i++)
    {
      if (i != GIVEN)
        check_messages (&message, port[i], file, kinds[i]);
      thread_terminate (thread[i]);
      if (i == GIVEN)
        check (mach_port_extract_right (other, AT_CHILD, MACH_MSG_TYPE_MOVE_RECEIVE, &port[i],
                                        &disposition)
                   == KERN_SUCCESS,
               "it cannot be taken back", kinds[i]);
      check (comes (&message, port[i], MACH_NOTIFY_DEAD_NAME)
                 && ((mach_dead_name_notification_t *)&message.header)->not_port == thread[i],
             "no word of a death", kinds[i]);
      mach_port_mod_refs (self, thread[i], MACH_PORT_RIGHT_DEAD_NAME, -2);
    }
  mach_ports_register (self, &port[OLD], 1);
  mach_port_mod_refs (self, port[SHOWN], MACH_PORT_RIGHT_SEND, -1);
  check (comes (&message, port[SHOWN], MACH_NOTIFY_NO_SENDERS), "no word of the last sender's end",
         kinds[SHOWN]);
  kill (child, SIGKILL);
  waitpid (child, NULL, 0);
  mach_port_mod_refs (self, port[GIVEN], MACH_PORT_RIGHT_RECEIVE, -1);
  mach_port_mod_refs (self, port[NEW], MACH_PORT_RIGHT_RECEIVE, -1);
  mach_port_mod_refs (self, port[SHOWN], MACH_PORT_RIGHT_RECEIVE, -1);
  check (*memory == NUMBER, "it was changed", "the memory of a claim");
  after = names_now ();
  check (before == after, "names are left", "the task");
  printf ("detached: %u right, %u wrong, names %u -> %u\n", rights, wrongs, before, after);
  return wrongs != 0;
}
