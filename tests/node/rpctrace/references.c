/* SPDX-License-Identifier: GPL-2.0-or-later */
/* references: a child sends many messages to full ports of its parent.  Each has very many
   references to one port of the parent and to one of the child.  So a tracer has to keep more
   references than the kernel counts for one name.  Prints how many messages came intact, and
   whether references are left afterwards.  */
#include "tests/node/new_port.h"
#include "tests/node/rights/message.h"

#include <hurd.h>
#include <hurd/process.h>
#include <mach/notify.h>
#include <signal.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

enum { PORTS = 12, PORT_MESSAGES = 4, RIGHTS = 8000, ID_CROWD = 4711, WAIT_MS = 10000 };

static struct message message;
static mach_port_t ports[PORTS];

static mach_port_t
right_of_parent (mach_port_t name)
{
  mach_msg_type_name_t type;
  mach_port_t parent, right;

  proc_pid2task (getproc (), getppid (), &parent);
  mach_port_extract_right (parent, name, MACH_MSG_TYPE_MAKE_SEND, &right, &type);
  return right;
}

static void
send_all (mach_port_t own)
{
  static mach_port_t rights[RIGHTS];

  rights[0] = right_of_parent (ports[0]);
  rights[1] = own;
  for (int i = 2; i < RIGHTS; i++)
    rights[i] = rights[i % 2];
  for (int i = 0; i < PORTS * PORT_MESSAGES; i++)
    {
      message_begin (&message, ID_CROWD);
      message_add_rights (&message, rights, RIGHTS, MACH_MSG_TYPE_COPY_SEND, false);
      message_send (&message, right_of_parent (ports[i % PORTS]), MACH_PORT_NULL, WAIT_MS);
    }
}

/* Returns whether the child's port loses its senders in the end.  */
static bool
run_child (void)
{
  mach_port_t own = new_port (), previous;

  send_all (own);
  mach_port_request_notification (mach_task_self (), own, MACH_NOTIFY_NO_SENDERS, 0, own,
                                  MACH_MSG_TYPE_MAKE_SEND_ONCE, &previous);
  mach_port_deallocate (mach_task_self (), own);
  raise (SIGSTOP);
  return message_receive (&message, own, WAIT_MS) == MACH_MSG_SUCCESS;
}

/* *CHILDS is our name for the child's port, or null before the first message.  */
static bool
receive_one (mach_port_t port, mach_port_t *childs)
{
  struct message_item item;
  const mach_port_t *rights;

  if (message_receive (&message, port, WAIT_MS) != MACH_MSG_SUCCESS
      || !message_next (&message, &item) || item.number != RIGHTS)
    return false;
  rights = item.data;
  if (*childs == MACH_PORT_NULL)
    *childs = rights[1];
  for (int i = 0; i < RIGHTS; i++)
    if (!MACH_PORT_VALID (rights[i]) || rights[i] != (i % 2 ? *childs : ports[0]))
      return false;
  return true;
}

int
main (void)
{
  mach_port_t childs = MACH_PORT_NULL;
  int good = 0, status;
  pid_t child;

  for (int i = 0; i < PORTS; i++)
    {
      ports[i] = mach_reply_port ();
      mach_port_set_qlimit (mach_task_self (), ports[i], 1);
    }
  if ((child = fork ()) == 0)
    return !run_child ();
  waitpid (child, NULL, WUNTRACED);
  while (good < PORTS * PORT_MESSAGES && receive_one (ports[good / PORT_MESSAGES], &childs))
    good++;
  mach_port_destroy (mach_task_self (), childs);
  kill (child, SIGCONT);
  waitpid (child, &status, 0);
  printf ("references: %d intact, %s\n", good, status == 0 ? "none left" : "some left");
  return 0;
}
