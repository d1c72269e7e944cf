/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Most requests go to the process server as they are.  The exceptions name a task, return a task or
   a process port, or would make the process server work on the empty task.  */
#include "requests.h"

#include "arguments.h"
#include "identity.h"
#include "message.h"

#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#define SIGNAL_PAUSE_US 20000 /* between two looks at a task that a signal stops or ends */

enum {
  EXCEPTION_RAISE = 2400,
  PROC_REAUTHENTICATE = 24011,
  PROC_CHILD = 24012,
  PROC_SETMSGPORT = 24013,
  PROC_REASSIGN = 24014,
  PROC_SET_ARG_LOCATIONS = 24017,
  PROC_DOSTOP = 24021,
  PROC_HANDLE_EXCEPTIONS = 24022,
  PROC_MARK_EXIT = 24025,
  PROC_PID2TASK = 24029,
  PROC_TASK2PID = 24030,
  PROC_TASK2PROC = 24031,
  PROC_PROC2TASK = 24032,
  PROC_PID2PROC = 24033,
  PROC_REAUTHENTICATE_REASSIGN = 24063,
};

/* Returns whether TASK is a process of this machine, and has a parent.  A new task can be on this
   machine, too, if the node is only a second netmsg.  */
static bool
is_local_process (process_t server, task_t task)
{
  struct procinfo info;
  procinfo_t numbers = (procinfo_t)&info;
  mach_msg_type_number_t count = sizeof info / sizeof *numbers, waits_bytes = 0;
  data_t waits = NULL;
  int flags = 0;
  pid_t pid;

  return proc_task2pid (server, task, &pid) == 0
         && proc_getprocinfo (server, pid, &flags, &numbers, &count, &waits, &waits_bytes) == 0
         && !(((struct procinfo *)numbers)->state & PI_NOPARENT);
}

/* Returns the stand-in for TASK, which CALLER has named; a new task gets one.  NULL: TASK needs
   none, or cannot have one.  */
static struct stand_in *
stand_in_for (struct stand_ins *all, const struct stand_in *caller, task_t task)
{
  struct stand_in *known = stand_ins_find (all, task);

  /* Other ports of a record prove nothing: everybody can have a message port.  */
  if (known != NULL)
    return task == known->remote || task == known->local ? known : NULL;
  if (!MACH_PORT_VALID (task) || is_local_process (caller->process, task))
    return NULL;
  return stand_in_create (all, caller, task);
}

static void
serve_about_task (struct stand_ins *all, struct stand_in *caller, mach_msg_header_t *request)
{
  struct stand_in *named = stand_in_for (all, caller, message_right (request, 0));

  if (named != NULL && request->msgh_id == PROC_TASK2PROC)
    {
      message_answer_right (request, 0, named->process_proxy, MACH_MSG_TYPE_MAKE_SEND);
      return;
    }
  if (named != NULL)
    message_replace (request, named->remote, named->local);
  message_pass_on (request, caller->process);
}

static void
serve_about_pid (struct stand_ins *all, struct stand_in *caller, mach_msg_header_t *request)
{
  struct stand_in *named;
  task_t task = MACH_PORT_NULL;
  pid_t pid;

  /* The process server decides whether the caller may have the task.  */
  if (message_data (request, 0, &pid, sizeof pid) == sizeof pid)
    proc_pid2task (caller->process, pid, &task);
  named = stand_ins_find (all, task);
  if (named == NULL || named == all->client)
    message_pass_on (request, caller->process);
  else if (request->msgh_id == PROC_PID2TASK)
    message_answer_right (request, 0, named->remote, MACH_MSG_TYPE_COPY_SEND);
  else
    message_answer_right (request, 0, named->process_proxy, MACH_MSG_TYPE_MAKE_SEND);
  right_drop (task);
}

static bool
has_suspended_thread (task_t task)
{
  thread_array_t threads;
  mach_msg_type_number_t count = 0;
  bool found = false;

  if (task_threads (task, &threads, &count) != 0)
    return false;
  for (unsigned i = 0; i < count; i++)
    {
      struct thread_basic_info info;
      mach_msg_type_number_t size = THREAD_BASIC_INFO_COUNT;

      if (thread_info (threads[i], THREAD_BASIC_INFO, (thread_info_t)&info, &size) == 0
          && info.suspend_count > 0)
        found = true;
      right_drop (threads[i]);
    }
  vm_deallocate (mach_task_self (), (vm_address_t)threads, count * sizeof *threads);
  return found;
}

/* Suspends the local TASK at a moment when it acts on no signal, or waits until it has ended.

   The C library suspends the other threads, answers the sender, and only then exits or stops.  If a
   new task took over meanwhile, the signal would be lost.  A sender without an answer tries again,
   and reaches the new task.  */
static void
suspend_between_signals (task_t task)
{
  while (task_suspend (task) == 0 && has_suspended_thread (task))
    {
      task_resume (task);
      usleep (SIGNAL_PAUSE_US);
    }
}

/* Gives the process of OLD to NEW.  Returns whether the process server has done so.  */
static bool
hand_over (const struct stand_in *old, const struct stand_in *new)
{
  suspend_between_signals (old->local);
  if (proc_reassign (old->process, new->local) == 0)
    return true;
  task_resume (old->local);
  return false;
}

/* The exec server gives the process of OLD to a new task.  */
static void
serve_reassign (struct stand_ins *all, struct stand_in *old, mach_msg_header_t *request)
{
  struct stand_in *new = stand_in_for (all, old, message_right (request, 1));

  /* The first program takes over from `on`.  The exec server names an old task that netmsg has
     made on the node.  */
  if (!all->started)
    old = all->client;
  all->started = true;
  if (new != NULL && (old == NULL || !hand_over (old, new)))
    {
      stand_in_end (all, new);
      new = NULL;
    }
  identity_change (new, message_right (request, 0));
  message_answer (request, 0);
}

static void
serve_message_port (struct stand_ins *all, struct stand_in *caller, mach_msg_header_t *request)
{
  mach_port_t signals = message_right (request, 0), previous = right_copy (caller->signals);
  /* A name belongs to one record only.  */
  error_t error = signals != previous && stand_ins_find (all, signals) != NULL
                      ? EINVAL
                      : stand_in_set_signals (all, caller, signals);

  message_answer_right (request, error, previous, MACH_MSG_TYPE_COPY_SEND);
  right_drop (previous);
}

static void
serve_arguments (struct stand_ins *all, struct stand_in *caller, mach_msg_header_t *request)
{
  vm_address_t vector = 0;

  message_data (request, 0, &vector, sizeof vector);
  message_answer (request, 0);
  arguments_show (caller, all->node_name, vector);
}

/* Suspends all threads of TASK except RUNNING.  */
static error_t
stop_threads (task_t task, thread_t running)
{
  thread_array_t threads;
  mach_msg_type_number_t count = 0;
  error_t error = task_suspend (task); /* no thread may start another one meanwhile */

  if (error)
    return error;
  error = task_threads (task, &threads, &count);
  if (!error)
    {
      for (unsigned i = 0; i < count; i++)
        {
          if (threads[i] != running)
            thread_suspend (threads[i]);
          right_drop (threads[i]);
        }
      vm_deallocate (mach_task_self (), (vm_address_t)threads, count * sizeof *threads);
    }
  task_resume (task);
  return error;
}

void
requests_serve_process (struct stand_ins *all, struct stand_in *stand_in,
                        mach_msg_header_t *message)
{
  switch (message->msgh_id)
    {
    case PROC_CHILD:
    case PROC_REASSIGN:
    case PROC_TASK2PID:
    case PROC_TASK2PROC:
      serve_about_task (all, stand_in, message);
      break;
    case PROC_PID2TASK:
    case PROC_PID2PROC:
      serve_about_pid (all, stand_in, message);
      break;
    case PROC_PROC2TASK:
      message_answer_right (message, 0, stand_in->remote, MACH_MSG_TYPE_COPY_SEND);
      break;
    case PROC_REAUTHENTICATE:
      identity_change (stand_in, message_right (message, 0));
      message_answer (message, 0);
      break;
    case PROC_REAUTHENTICATE_REASSIGN:
      serve_reassign (all, stand_in, message);
      break;
    case PROC_SETMSGPORT:
      serve_message_port (all, stand_in, message);
      break;
    case PROC_SET_ARG_LOCATIONS:
      serve_arguments (all, stand_in, message);
      break;
    case PROC_DOSTOP:
      message_answer (message, stop_threads (stand_in->remote, message_right (message, 0)));
      break;
    case PROC_HANDLE_EXCEPTIONS:
      message_answer (message, stand_in_set_faults (all, stand_in, message_take_port (message, 0)));
      break;
    case PROC_MARK_EXIT:
      stand_in->has_status = true;
      [[fallthrough]];
    default:
      message_pass_on (message, stand_in->process);
    }
}

void
requests_serve_signal (const struct stand_in *stand_in, mach_msg_header_t *message)
{
  /* A sender proves its permission by a right to the task.  */
  message_replace (message, stand_in->local, stand_in->remote);
  message_pass_on (message, stand_in->signals);
}

void
requests_serve_fault (struct stand_ins *all, struct stand_in *stand_in, mach_msg_header_t *message)
{
  if (message->msgh_id == EXCEPTION_RAISE)
    {
      proc_mark_exit (stand_in->process, W_EXITCODE (0, SIGSEGV), 0);
      stand_in_end (all, stand_in);
    }
  mach_msg_destroy (message);
}
