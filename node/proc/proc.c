/* SPDX-License-Identifier: GPL-2.0-or-later */
/* proc: the process server.  Process 1, the first task of a node, starts it.  */
#include "process.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <mach/exception.h>
#include <mach/task_special_ports.h>
#include <hurd/startup.h>

boolean_t process_server (mach_msg_header_t *request, mach_msg_header_t *reply);
boolean_t process_identity_server (mach_msg_header_t *request, mach_msg_header_t *reply);
boolean_t interrupt_server (mach_msg_header_t *request, mach_msg_header_t *reply);

#define REQUEST_SIZE 8192 /* bytes; longer than any request of process.defs */
#define EXCEPTION_RAISE_ID 2400

static void
die (const char *what, int error)
{
  fprintf (stderr, "proc: cannot %s (error 0x%x)\n", what, error);
  exit (1);
}

static bool
is_one_send_right (const mach_msg_type_t *type)
{
  return type->msgt_name == MACH_MSG_TYPE_PORT_SEND && type->msgt_inline && type->msgt_number == 1;
}

/* Ends the process whose signal thread has caused the exception REQUEST.  A program whose file is
   lost has no code left that could tell the signal.  */
static void
take_fault (const mach_msg_header_t *request)
{
  const struct
  {
    mach_msg_header_t head;
    struct
    {
      mach_msg_type_t type;
      alignas (uintptr_t) int value;
    } thread, task, exception, code;
  } *fault = (const void *)request;

  if (request->msgh_size < sizeof *fault || !(request->msgh_bits & MACH_MSGH_BITS_COMPLEX)
      || !is_one_send_right (&fault->thread.type) || !is_one_send_right (&fault->task.type))
    return;
  bool is_lost
      = fault->exception.value == EXC_BAD_ACCESS
        && (fault->code.value == KERN_MEMORY_ERROR || fault->code.value == KERN_MEMORY_FAILURE);
  process_faulted (request->msgh_local_port, fault->task.value,
                   is_lost ? HURD_SIGBUS : HURD_SIGSEGV);
}

/* Ends the process of TASK.  The notification carries a reference to the dead name.  */
static void
task_is_dead (mach_port_t task)
{
  struct process *process = process_of_task (task);

  if (process)
    process_died (process);
  lingering_task_died (task);
  mach_port_deallocate (mach_task_self (), task);
}

static void
do_timed_work (void)
{
  if (machine_give_up () && proc_server.signals_wait)
    post_all_unsent ();
}

static boolean_t
demux (mach_msg_header_t *request, mach_msg_header_t *reply)
{
  do_timed_work ();
  if (proc_server.signals_wait) /* the sender runs, so its message port may have room again */
    post_unsent (process_of_port (request->msgh_local_port));
  if (request->msgh_local_port == proc_server.notify_port)
    {
      if (request->msgh_id == MACH_NOTIFY_DEAD_NAME)
        task_is_dead (((mach_dead_name_notification_t *)request)->not_port);
      ((mig_reply_header_t *)reply)->RetCode = MIG_NO_REPLY;
      return TRUE;
    }
  if (machine_answer (request) || usage_answer (request) || machine_answers_falsely (request))
    {
      mach_msg_destroy (request); /* the other machine may have added rights and memory */
      ((mig_reply_header_t *)reply)->RetCode = MIG_NO_REPLY;
      return TRUE;
    }
  if (request->msgh_id == EXCEPTION_RAISE_ID)
    {
      take_fault (request);
      mach_msg_destroy (request);
      ((mig_reply_header_t *)reply)->RetCode = MIG_NO_REPLY;
      return TRUE;
    }
  return process_server (request, reply) || process_identity_server (request, reply)
         || interrupt_server (request, reply);
}

static void
make_ports (void)
{
  int error
      = mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_PORT_SET, &proc_server.port_set);

  if (error == 0)
    error
        = mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, &proc_server.notify_port);
  if (error == 0)
    error
        = mach_port_move_member (mach_task_self (), proc_server.notify_port, proc_server.port_set);
  if (error)
    die ("make its ports", error);
}

/* Sends process 1 its process port, and receives its task and the privileged ports.  */
static void
greet_first_task (void)
{
  mach_port_t bootstrap, task, auth;
  int error = task_get_special_port (mach_task_self (), TASK_BOOTSTRAP_PORT, &bootstrap);

  if (error || !MACH_PORT_VALID (bootstrap))
    die ("find the first task; it is started by init, not by hand", error);
  proc_server.init = process_create (MACH_PORT_NULL, NULL, false);
  if (!proc_server.init)
    die ("make process 1", HURD_ENOMEM);
  error
      = startup_procinit (bootstrap, process_make_send (proc_server.init), MACH_MSG_TYPE_MOVE_SEND,
                          &task, &auth, &proc_server.host_priv, &proc_server.device_master);
  if (error)
    die ("greet the first task", error);
  proc_server.startup = bootstrap;
  strcpy (proc_server.init->tables->executable, "init");
  if (!process_set_task (proc_server.init, task))
    die ("watch the first task", HURD_ESRCH);
}

/* Gives the process server a pid of its own.  */
static void
register_self (void)
{
  struct process *self = process_create (mach_task_self (), proc_server.init, false);

  if (!self)
    return;
  mach_port_mod_refs (mach_task_self (), mach_task_self (), MACH_PORT_RIGHT_SEND, 1);
  strcpy (self->tables->executable, "/hurd/proc");
}

static bool
take_node_number (const char *text)
{
  char *end;
  long number = strtol (text, &end, 10);

  if (end == text || *end != '\0' || number < 1 || number > PROC_NODE_MAX)
    return false;
  proc_server.node = number;
  return true;
}

int
main (int argc, char **argv)
{
  if (argc > 2 || (argc == 2 && !take_node_number (argv[1])))
    {
      fprintf (stderr, "usage: proc [NUMBER]\nThe process server, started by init. NUMBER is that "
                       "of this node in "
                       "its cluster;\nthe node's process ids begin with it.\n");
      return strcmp (argv[1], "--help") == 0 ? 0 : 2;
    }
  make_ports ();
  if (!ending_prepare ())
    die ("start a thread", HURD_EAGAIN);
  greet_first_task ();
  register_self ();
  for (;;)
    {
      int error = mach_msg_server_timeout (demux, REQUEST_SIZE, proc_server.port_set,
                                           MACH_RCV_TIMEOUT, PROC_LOOK_MS);

      if (error != MACH_RCV_TIMED_OUT)
        die ("receive", error);
      do_timed_work ();
    }
}
