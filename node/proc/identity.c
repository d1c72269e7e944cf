/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tasks, pids, parents and arguments of processes.  */
#include "process.h"
#include <stdlib.h>
#include <string.h>
#include <hurd/startup.h>
#include "process_server.h"
#include "process_identity_server.h"

kern_return_t
S_proc_getprivports (mach_port_t port, mach_port_t *host_priv, mach_msg_type_name_t *host_priv_type,
                     mach_port_t *device_master, mach_msg_type_name_t *device_master_type)
{
  if (!process_of_port (port))
    return HURD_EOPNOTSUPP;
  *host_priv = proc_server.host_priv;
  *device_master = proc_server.device_master;
  *host_priv_type = *device_master_type = MACH_MSG_TYPE_COPY_SEND;
  return 0;
}

static bool
descends_from (const struct process *process, const struct process *ancestor)
{
  while (process && process != ancestor)
    process = process->parent;
  return process != NULL;
}

/* On success the server owns the right TASK, as in all routines of MIG.  */
kern_return_t
S_proc_child (mach_port_t port, mach_port_t task)
{
  struct process *parent = process_of_port (port), *child;

  if (!parent)
    return HURD_EOPNOTSUPP;
  /* A zombie cannot wait for a child, and its end will not be noticed again.  */
  if (!MACH_PORT_VALID (task) || parent->life == LIFE_ZOMBIE || parent->killed)
    return HURD_EINVAL;
  child = process_of_task (task);
  if (!child)
    return process_create (task, parent, true) ? 0 : HURD_ENOMEM;
  if (child->child_declared)
    return HURD_EBUSY;
  if (descends_from (parent, child))
    return HURD_EINVAL;
  child->child_declared = true;
  child->parent = parent;
  child->pgrp = parent->pgrp;
  child->session = parent->session;
  inherit_arguments (child, parent);
  mach_port_deallocate (mach_task_self (), task); /* the process has a right to its task already */
  return 0;
}

/* On success the server owns both rights, even if the child has ended already.  */
kern_return_t
S_proc_new_child (mach_port_t port, mach_port_t task, mach_port_t message_port, pid_t *pid,
                  mach_port_t *proc, mach_msg_type_name_t *proc_type)
{
  struct process *child;
  int error;

  if (MACH_PORT_VALID (message_port) && process_of_task (task))
    return HURD_EBUSY; /* the task runs a program already */
  error = S_proc_child (port, task);
  if (error)
    return error;
  child = process_of_task (task);
  *pid = 0;
  *proc = MACH_PORT_NULL;
  *proc_type = MACH_MSG_TYPE_MAKE_SEND;
  if (!child)
    {
      if (MACH_PORT_VALID (message_port))
        mach_port_deallocate (mach_task_self (), message_port);
      return 0;
    }
  child->vforked = MACH_PORT_VALID (message_port);
  child->unborn = !child->vforked;
  if (child->vforked)
    child->message_port = message_port;
  strcpy (child->tables->executable, process_of_port (port)->tables->executable);
  *pid = child->pid;
  *proc = child->port;
  return 0;
}

kern_return_t
S_proc_task2proc (mach_port_t port, mach_port_t task, mach_port_t *proc,
                  mach_msg_type_name_t *proc_type)
{
  struct process *process = process_of_task (task);

  if (!process_of_port (port))
    return HURD_EOPNOTSUPP;
  if (!MACH_PORT_VALID (task) || (!process && !task_is_local (task)))
    return HURD_ESRCH;
  if (process)
    {
      mach_port_deallocate (mach_task_self (), task);
    }
  else
    {
      process = process_create (task, proc_server.init, false);
      if (!process)
        return HURD_ENOMEM;
    }
  *proc = process->port;
  *proc_type = MACH_MSG_TYPE_MAKE_SEND;
  return 0;
}

kern_return_t
S_proc_task2pid (mach_port_t port, mach_port_t task, pid_t *pid)
{
  struct process *process = process_of_task (task);

  if (!process)
    return HURD_ESRCH;
  *pid = process->pid;
  mach_port_deallocate (mach_task_self (), task);
  return 0;
}

kern_return_t
S_proc_pid2task (mach_port_t port, pid_t pid, mach_port_t *task)
{
  struct process *self = process_of_port (port),
                 *process = self ? process_of_pid (self, pid) : NULL;

  if (!process || process->task == MACH_PORT_NULL)
    return self && process_is_zombie (pid) ? HURD_ECHILD : HURD_ESRCH;
  if (process != self)
    usage_note (process); /* the caller may be about to kill the process */
  *task = process->task;
  return 0;
}

kern_return_t
S_proc_proc2task (mach_port_t port, mach_port_t *task)
{
  return S_proc_pid2task (port, 0, task);
}

kern_return_t
S_proc_pid2proc (mach_port_t port, pid_t pid, mach_port_t *proc, mach_msg_type_name_t *proc_type)
{
  struct process *self = process_of_port (port),
                 *process = self ? process_of_pid (self, pid) : NULL;

  if (!process)
    return HURD_ESRCH;
  *proc = process->port;
  *proc_type = MACH_MSG_TYPE_MAKE_SEND;
  return 0;
}

/* Makes a port that identifies a process.  It knows only proc_confirm_port.  */
static kern_return_t
make_identity (mach_port_t *identity)
{
  mach_port_t task = mach_task_self ();

  if (mach_port_allocate (task, MACH_PORT_RIGHT_RECEIVE, identity) != KERN_SUCCESS)
    {
      *identity = MACH_PORT_NULL;
      return HURD_ENOMEM;
    }
  mach_port_move_member (task, *identity, proc_server.port_set);
  return 0;
}

/* Returns a port that identifies the process.  */
kern_return_t
S_proc_identity (mach_port_t port, mach_port_t *identity, mach_msg_type_name_t *type)
{
  struct process *process = process_of_port (port);

  if (!process || process->life == LIFE_ZOMBIE)
    return HURD_EOPNOTSUPP;
  if (process->identity == MACH_PORT_NULL && make_identity (&process->identity))
    return HURD_ENOMEM;
  *identity = process->identity;
  *type = MACH_MSG_TYPE_MAKE_SEND;
  return 0;
}

kern_return_t
S_proc_confirm_port (mach_port_t port)
{
  return 0;
}

static void
forget_dead_servers (struct process *process)
{
  mach_port_type_t type;

  for (unsigned i = process->lock_owner_count; i-- > 0;)
    if (mach_port_type (mach_task_self (), process->tables->lock_owners[i].server, &type)
            == KERN_SUCCESS
        && (type & MACH_PORT_TYPE_DEAD_NAME))
      process_drop_lock_owner (process, i);
}

kern_return_t
S_proc_lock_owner (mach_port_t port, mach_port_t server, int make, mach_port_t *owner,
                   mach_msg_type_name_t *type)
{
  struct process *process = process_of_port (port);

  if (!process || process->life == LIFE_ZOMBIE)
    return HURD_EOPNOTSUPP;
  if (server == MACH_PORT_DEAD)
    return HURD_EINVAL;
  *owner = MACH_PORT_NULL;
  *type = MACH_MSG_TYPE_MAKE_SEND;
  for (unsigned i = 0; i < process->lock_owner_count; i++)
    if (process->tables->lock_owners[i].server == server)
      *owner = process->tables->lock_owners[i].port;
  if (*owner != MACH_PORT_NULL || !make)
    {
      if (server != MACH_PORT_NULL)
        mach_port_deallocate (mach_task_self (), server);
      return 0;
    }
  forget_dead_servers (process);
  if (process->lock_owner_count > PROC_LOCK_SERVERS_MAX || make_identity (owner))
    return HURD_ENOLCK;
  process->tables->lock_owners[process->lock_owner_count++] = (struct lock_owner){ server, *owner };
  return 0;
}

kern_return_t
S_proc_getpids (mach_port_t port, pid_t *pid, pid_t *parent, int *orphaned)
{
  struct process *process = process_of_port (port);

  if (!process)
    return HURD_EOPNOTSUPP;
  *pid = process->pid;
  *parent = process->parent ? process->parent->pid : 0;
  *orphaned = group_is_orphaned (process->pgrp);
  return 0;
}

/* A program on another machine runs before this server hears of it, so TASK may be dead.  */
static bool
may_take_task (const struct process *process, mach_port_t task)
{
  return MACH_PORT_VALID (task) || (task == MACH_PORT_DEAD && process->machine != MACH_PORT_NULL);
}

/* Gives the process to the new task.  Its process port stays the same, so all holders of that port
   still reach the process.  */
kern_return_t
S_proc_reassign (mach_port_t port, mach_port_t task)
{
  struct process *process = process_of_port (port), *stub = process_of_task (task);
  mach_port_t old_task;
  bool alive;

  if (!process || process->life == LIFE_ZOMBIE || (process->exit_marked && !CANARY (KILLED))
      || !may_take_task (process, task) || stub == process || process_of_port (task))
    return HURD_EINVAL;
  if (stub)
    { /* somebody asked about the new task before this request came */
      struct process *parent = stub->parent;
      const pid_t pid = stub->pid, group = stub->pgrp;

      if (stub->child_declared || stub == proc_server.init)
        return HURD_EINVAL;
      process_free (stub);
      wait_child_changed (parent, pid, group);
    }
  wait_cancel (process, HURD_EINTR);
  usage_end_task (process);
  machine_stop_asking (process);
  old_task = process->task;
  if (MACH_PORT_VALID (process->message_port) && !CANARY (RIGHT))
    mach_port_deallocate (mach_task_self (), process->message_port);
  process->message_port = MACH_PORT_NULL;
  post_take_back (process);
  process->argv = process->envp = 0;
  process->life = LIFE_RUNNING;
  process->wants_stopped_children = true; /* exec resets the flags of SIGCHLD's action */
  strcpy (process->tables->executable, process->tables->next_executable);
  process->executed = process->new_program = true;
  process->vforked = process->unborn = false;
  alive = process_set_task (process, task);
  if (!spare_keep (process, old_task))
    {
      if (!CANARY (OLD_TASK))
        end_executed_task (old_task, task);
      if (process->program)
        lingering_add (old_task, process->program, 0);
      mach_port_deallocate (mach_task_self (), old_task);
    }
  const uint64_t old_program = process->program;
  process->program = 0;
  owners_note_end (old_program);
  if (!alive)
    process_died (process); /* this may free PROCESS */
  return 0;
}

kern_return_t
S_proc_setmsgport (mach_port_t port, mach_port_t reply, mach_msg_type_name_t reply_type,
                   mach_port_t new_port, mach_port_t *old_port, mach_msg_type_name_t *old_type)
{
  struct process *process = process_of_port (port);

  if (!process || process->life == LIFE_ZOMBIE)
    return HURD_EOPNOTSUPP;
  *old_port = process->message_port;
  *old_type = MACH_MSG_TYPE_MOVE_SEND;
  process->message_port = new_port;
  process->new_program = process->unborn = false;
  if (new_port != MACH_PORT_NULL)
    wait_message_port (process);
  process->executes = false;
  post_unsent (process);
  return 0;
}

kern_return_t
S_proc_set_exe (mach_port_t port, mach_port_t reply, mach_msg_type_name_t reply_type,
                const_string_t path)
{
  struct process *process = process_of_port (port);
  bool announces = reply == MACH_PORT_NULL;

  if (!process)
    return HURD_EOPNOTSUPP;
  /* A process says what it executes before it does so, and the exec can fail.  */
  strncpy (process->tables->next_executable, path, sizeof process->tables->next_executable - 1);
  if (!announces || process->new_program || process->tables->executable[0] == '\0')
    strcpy (process->tables->executable, process->tables->next_executable);
  process->executes |= announces;
  return 0;
}

kern_return_t
S_proc_mark_important (mach_port_t port)
{
  struct process *process = process_of_port (port);

  if (!process)
    return HURD_EOPNOTSUPP;
  if (!task_is_local (process->task))
    return HURD_EPERM;
  return startup_important_task (proc_server.startup, process->task);
}

kern_return_t
S_proc_exec_failed (mach_port_t port)
{
  struct process *process = process_of_port (port);

  if (!process)
    return HURD_EOPNOTSUPP;
  process->executes = false;
  post_unsent (process);
  return 0;
}

kern_return_t
S_proc_get_exe (mach_port_t port, pid_t pid, string_t path)
{
  struct process *self = process_of_port (port),
                 *process = self ? process_of_pid (self, pid) : NULL;

  if (!process)
    return HURD_ESRCH;
  strcpy (path, process->tables->executable);
  return 0;
}

kern_return_t
S_proc_describe (mach_port_t port, pid_t pid, string_t program, int *state, pid_t *parent,
                 pid_t *group, pid_t *session, loff_t *user_ticks, loff_t *system_ticks)
{
  struct process *self = process_of_port (port),
                 *process = self ? process_or_zombie_of_pid (self, pid) : NULL;

  if (!process)
    return HURD_ESRCH;
  strcpy (program, process->tables->executable);
  if (process->life == LIFE_RUNNING)
    *state = process->unborn || process->executes || process->new_program ? 'R' : 0;
  else
    *state = process->life == LIFE_ZOMBIE ? 'Z' : 'T';
  *parent = process->parent ? process->parent->pid : 0;
  *group = process->pgrp;
  *session = process->session;
  usage_note (process);
  *user_ticks = usage_own_ticks (process).user;
  *system_ticks = usage_own_ticks (process).system;
  return 0;
}

kern_return_t
S_proc_set_arg_locations (mach_port_t port, vm_address_t argv, vm_address_t envp)
{
  struct process *process = process_of_port (port);

  if (!process)
    return HURD_EOPNOTSUPP;
  process->argv = argv;
  process->envp = envp;
  return 0;
}

kern_return_t
S_proc_get_arg_locations (mach_port_t port, vm_address_t *argv, vm_address_t *envp)
{
  struct process *process = process_of_port (port);

  if (!process)
    return HURD_EOPNOTSUPP;
  *argv = process->argv;
  *envp = process->envp;
  return 0;
}
