/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Processes of this server that run on other machines. */
#include "process.h"
#include <string.h>
#include <time.h>
#include <mach/notify.h>
#include "process_identity_server.h"

void
machine_forget (struct process *process)
{
  if (MACH_PORT_VALID (process->machine))
    mach_port_deallocate (mach_task_self (), process->machine);
  process->machine = MACH_PORT_NULL;
}

void
machine_inherit (struct process *child, const struct process *parent)
{
  mach_port_t port = parent->machine;

  machine_forget (child);
  strcpy (child->machine_name, parent->machine_name);
  if (port == MACH_PORT_NULL)
    return;
  if (mach_port_mod_refs (mach_task_self (), port, MACH_PORT_RIGHT_SEND, 1) != KERN_SUCCESS)
    port = MACH_PORT_DEAD; /* the machine is lost, and so is the child */
  child->machine = port;
}

#define TASK_TERMINATE 2008 /* the request's number in mach.defs */

void
terminate_task (mach_port_t task)
{
  mach_msg_header_t request = {
    .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, 0),
    .msgh_size = sizeof request,
    .msgh_remote_port = task,
    .msgh_id = TASK_TERMINATE,
  };

  /* MACH_SEND_NOTIFY takes one message past the limit of a full port.  The kernel refuses a second
     one while the first waits there.  MACH_SEND_NO_NOTIFY: without memory, it sends nothing.  */
  mach_msg_return_t result = mach_msg (&request, MACH_SEND_MSG | MACH_SEND_NOTIFY, sizeof request,
                                       0, MACH_PORT_NULL, 0, proc_server.notify_port);

  if (result == MACH_SEND_NOTIFY_IN_PROGRESS || result == MACH_SEND_NO_NOTIFY)
    mach_port_deallocate (mach_task_self (), request.msgh_remote_port); /* the kernel's copy */
}

/* The request io_get_openmodes, which any server answers at once.  */
#define QUESTION 21005
#define REPLY_OFFSET 100

static void
lost (struct process *process)
{
  machine_stop_asking (process);
  lingering_add (process->task, process->program, process->pid);
  if (process->exit_marked || !spare_return (process))
    process_ended (process, HURD_SIGLOST);
}

static int64_t
now_ms (void)
{
  struct timespec now;

  clock_gettime (CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000ll + now.tv_nsec / 1000000;
}

/* Sends the question about PROCESS, or keeps it if the machine's port is full.  False: the port is
   dead.  */
static bool
send_question (struct process *process)
{
  mach_port_t kept = process->unsent_question;
  mach_msg_header_t question = {
    .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, kept ? MACH_MSG_TYPE_MOVE_SEND_ONCE
                                                               : MACH_MSG_TYPE_MAKE_SEND_ONCE),
    .msgh_size = sizeof question,
    .msgh_remote_port = process->machine,
    .msgh_local_port = kept ? kept : process->port,
    .msgh_id = QUESTION,
  };
  mach_msg_return_t result = mach_msg (&question, MACH_SEND_MSG | MACH_SEND_TIMEOUT,
                                       sizeof question, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);

  if (result == MACH_MSG_SUCCESS)
    process->unsent_question = MACH_PORT_NULL;
  if (result != MACH_SEND_TIMED_OUT)
    return result == MACH_MSG_SUCCESS;
  /* The kernel has returned both rights.  The end of the reply right would mean a lost machine.  */
  process->unsent_question = question.msgh_local_port;
  mach_port_deallocate (mach_task_self (), question.msgh_remote_port);
  return true;
}

bool
machine_ask (struct process *process)
{
  if (process->machine == MACH_PORT_NULL)
    return false;
  process->asks_machine = true;
  process->asked_ms = now_ms ();
  if (!send_question (process))
    lost (process);
  return true;
}

void
machine_stop_asking (struct process *process)
{
  process->asks_machine = false;
  if (process->unsent_question != MACH_PORT_NULL)
    mach_port_deallocate (mach_task_self (), process->unsent_question);
  process->unsent_question = MACH_PORT_NULL;
}

/* MACHINE has answered, so its port has room for one more question.  */
static void
ask_next (mach_port_t machine)
{
  struct process *next = proc_server.processes;

  while (next && (next->unsent_question == MACH_PORT_NULL || next->machine != machine))
    next = next->next;
  if (next)
    send_question (next); /* machine_give_up notices a dead port */
}

bool
machine_answer (const mach_msg_header_t *request)
{
  struct process *process = process_of_port (request->msgh_local_port);

  if (!process || !process->asks_machine
      || (request->msgh_id != QUESTION + REPLY_OFFSET && request->msgh_id != MACH_NOTIFY_SEND_ONCE))
    return false;
  if (request->msgh_id == MACH_NOTIFY_SEND_ONCE)
    {
      lost (process);
      return true;
    }
  ask_next (process->machine);
  process_ended (process, HURD_SIGKILL);
  return true;
}

bool
machine_answers_falsely (const mach_msg_header_t *request)
{
  if (MACH_MSGH_BITS_LOCAL (request->msgh_bits) != MACH_MSG_TYPE_PORT_SEND_ONCE)
    return false;
  const struct process *process = process_of_port (request->msgh_local_port);
  return process && (process->asks_machine || process->life == LIFE_ZOMBIE);
}

void
machine_abandon (struct process *process)
{
  if (!process->exit_marked)
    {
      process->status = HURD_SIGKILL;
      process->exit_marked = process->killed = true;
    }
  if (!process->is_ending)
    end_task (process->task);
  process->is_ending = process->is_abandoned = true;
  if (!process->asks_machine)
    process->asked_ms = now_ms ();
}

void
machine_end_task (struct process *process, bool tidy)
{
  if (!process->is_ending)
    {
      end_task (process->task);
      process->is_ending = process->ends_soon = true;
      process->asked_ms = now_ms ();
    }
  if (tidy || process->asks_machine)
    process_ended (process, HURD_SIGKILL);
}

static bool
is_overdue (struct process *process, int64_t now)
{
  if (process->asks_machine || process->is_abandoned)
    return now - process->asked_ms > PROC_MACHINE_ANSWER_MS
           || (process->unsent_question != MACH_PORT_NULL && !send_question (process));
  return process->ends_soon && process->life != LIFE_ZOMBIE
         && now - process->asked_ms > PROC_MACHINE_END_MS;
}

bool
machine_give_up (void)
{
  int64_t now = now_ms ();
  struct process *process = proc_server.processes;

  if (now < proc_server.next_look_ms)
    return false;
  proc_server.next_look_ms = now + PROC_LOOK_MS;
  while (process)
    if (is_overdue (process, now))
      {
        lost (process);
        process = proc_server.processes; /* LOST may have freed others */
      }
    else
      process = process->next;
  return true;
}

kern_return_t
S_proc_set_machine (mach_port_t port, const_string_t name, mach_port_t machine)
{
  struct process *process = process_of_port (port);

  if (!process || process->life == LIFE_ZOMBIE)
    return HURD_EOPNOTSUPP;
  if (process->new_program && !CANARY (STALE))
    return HURD_EBUSY; /* an old task of the process asks, and does not know that it is replaced */
  if (strlen (name) >= sizeof process->machine_name)
    return HURD_ENAMETOOLONG;
  machine_forget (process);
  process->machine = machine;
  strcpy (process->machine_name, name);
  return 0;
}

kern_return_t
S_proc_get_machine (mach_port_t port, pid_t pid, string_t name)
{
  struct process *self = process_of_port (port),
                 *process = self ? process_of_pid (self, pid) : NULL;

  if (!process)
    return HURD_ESRCH;
  strcpy (name, process->machine_name);
  return 0;
}

kern_return_t
S_proc_tell_usage (mach_port_t port, loff_t user_us, loff_t system_us, loff_t resident_kib)
{
  struct process *process = process_of_port (port);

  if (!process || user_us < 0 || system_us < 0)
    return HURD_EINVAL;
  if (process->killed) /* the answers to usage_ask count instead */
    return 0;
  if (!MACH_PORT_VALID (process->machine)) /* the kernel knows the times, but not the peak */
    {
      if (process->ended_tasks.resident < resident_kib)
        process->ended_tasks.resident = resident_kib;
      return 0;
    }
  process->ended_tasks = (struct usage){}; /* USER_US and SYSTEM_US include them */
  process->task_usage = (struct usage){ user_us, system_us, resident_kib };
  return 0;
}
