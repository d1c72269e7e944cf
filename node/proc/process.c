/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "process.h"
#include <stdlib.h>
#include <string.h>

struct proc_server proc_server;

static bool
pid_is_used (pid_t pid)
{
  for (struct process *p = proc_server.processes; p; p = p->next)
    if (p->pid == pid || p->pgrp == pid || p->session == pid)
      return true;
  return false;
}

enum { FEW_TRIES = 16, ZOMBIES_FREED = 64 };

/* Frees some zombies of the parent that has most of them, so that others can start programs.  */
static void
free_zombies (void)
{
  const pid_t first = proc_server.node * HURD_PIDS_OF_NODE;
  static unsigned short zombies[PROC_PID_MAX + 1];
  const struct process *parent = NULL;
  struct process *next;
  int freed = 0;

  memset (zombies, 0, sizeof zombies);
  for (struct process *p = proc_server.processes; p; p = p->next)
    if (p->life == LIFE_ZOMBIE && p->parent != proc_server.init)
      {
        unsigned short *count = &zombies[p->parent->pid - first];

        ++*count;
        if (!parent || *count > zombies[parent->pid - first])
          parent = p->parent;
      }
  for (struct process *p = proc_server.processes; p && parent && freed < ZOMBIES_FREED; p = next)
    {
      next = p->next;
      if (p->life != LIFE_ZOMBIE || p->parent != parent)
        continue;
      process_free (p);
      freed++;
    }
}

/* Returns a free pid after a look at all processes, or 0 if there is none.  */
static pid_t
search_pid (pid_t first)
{
  static bool used[PROC_PID_MAX + 1];

  memset (used, false, sizeof used);
  for (struct process *p = proc_server.processes; p; p = p->next)
    {
      const pid_t taken[] = { p->pid, p->pgrp, p->session };

      for (int i = 0; i < 3; i++)
        if (taken[i] > first && taken[i] - first <= PROC_PID_MAX)
          used[taken[i] - first] = true;
    }
  for (int tries = 0; tries < PROC_PID_MAX; tries++)
    {
      proc_server.last_pid = proc_server.last_pid >= PROC_PID_MAX ? 2 : proc_server.last_pid + 1;
      if (!used[proc_server.last_pid])
        return first + proc_server.last_pid;
    }
  return 0;
}

/* Returns a free pid, or 0 if there is none.  */
static pid_t
next_pid (void)
{
  pid_t first = proc_server.node * HURD_PIDS_OF_NODE;

  if (!proc_server.processes)
    return proc_server.last_pid = HURD_PID_INIT; /* pid 1 is the same on every node */
  for (int tries = 0; tries < FEW_TRIES; tries++)
    {
      proc_server.last_pid = proc_server.last_pid >= PROC_PID_MAX ? 2 : proc_server.last_pid + 1;
      if (!pid_is_used (first + proc_server.last_pid))
        return first + proc_server.last_pid;
    }
  return search_pid (first);
}

/* Makes room for a child of PARENT with TASK.  False: there are too many.  */
static bool
make_room (const struct process *parent, mach_port_t task)
{
  int all = 0, children = 0, zombies = 0;

  for (const struct process *p = proc_server.processes; p; p = p->next)
    {
      all++;
      children += p->parent == parent;
      zombies += p->life == LIFE_ZOMBIE;
    }
  if (children >= PROC_CHILDREN_MAX || (all >= PROC_PROCESSES_MANY && !task_is_local (task)))
    return false;
  if (zombies >= PROC_ZOMBIES_MAX)
    free_zombies ();
  return true;
}

static mach_port_t
make_port (void)
{
  mach_port_t port;

  if (mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, &port) != KERN_SUCCESS)
    return MACH_PORT_NULL;
  if (mach_port_move_member (mach_task_self (), port, proc_server.port_set) == KERN_SUCCESS)
    return port;
  mach_port_mod_refs (mach_task_self (), port, MACH_PORT_RIGHT_RECEIVE, -1);
  return MACH_PORT_NULL;
}

void
inherit_arguments (struct process *child, const struct process *parent)
{
  child->argv = parent->argv;
  child->envp = parent->envp;
  machine_inherit (child, parent);
}

struct process *
process_create (mach_port_t task, struct process *parent, bool declared)
{
  struct process *process
      = declared && !make_room (parent, task) ? NULL : calloc (1, sizeof *process);

  if (!process)
    return NULL;
  process->tables = calloc (1, sizeof *process->tables);
  process->pid = process->tables ? next_pid () : 0;
  process->port = process->pid ? make_port () : MACH_PORT_NULL;
  if (process->port == MACH_PORT_NULL)
    {
      free (process->tables);
      free (process);
      return NULL;
    }
  process->parent = parent;
  process->child_declared = declared;
  if (declared)
    {
      inherit_arguments (process, parent);
      process->job = parent->spare != MACH_PORT_NULL ? parent : parent->job;
    }
  /* A child has its parent's signal actions.  The default one wants to know of stopped
     children.  */
  process->wants_stopped_children = !declared || parent->wants_stopped_children;
  process->pgrp = parent ? parent->pgrp : process->pid;
  process->session = parent ? parent->session : process->pid;
  process->next = proc_server.processes;
  proc_server.processes = process;
  if (task == MACH_PORT_NULL || process_set_task (process, task))
    return process;
  if (declared)
    {
      process_died (process);
      return process;
    }
  process->task = MACH_PORT_NULL; /* the right stays the caller's */
  process_free (process);
  return NULL;
}

/* Tells whether PORT belongs to this server, so that it is no task.  */
static bool
is_own_port (mach_port_t port)
{
  for (const struct process *p = proc_server.processes; p; p = p->next)
    {
      if (p->port == port || p->identity == port)
        return true;
      for (unsigned i = 0; i < p->lock_owner_count; i++)
        if (p->tables->lock_owners[i].port == port)
          return true;
    }
  return false;
}

bool
process_watch_task (mach_port_t task)
{
  mach_port_t previous = MACH_PORT_NULL;
  bool alive = MACH_PORT_VALID (task) && !is_own_port (task)
               && mach_port_request_notification (mach_task_self (), task, MACH_NOTIFY_DEAD_NAME, 1,
                                                  proc_server.notify_port,
                                                  MACH_MSG_TYPE_MAKE_SEND_ONCE, &previous)
                      == KERN_SUCCESS;

  if (MACH_PORT_VALID (previous))
    mach_port_deallocate (mach_task_self (), previous);
  return alive;
}

bool
process_set_task (struct process *process, mach_port_t task)
{
  process->task = task;
  return process_watch_task (task);
}

struct process *
process_of_port (mach_port_t port)
{
  for (struct process *p = proc_server.processes; p; p = p->next)
    if (p->port == port)
      return p;
  return NULL;
}

struct process *
process_of_task (mach_port_t task)
{
  if (!MACH_PORT_VALID (task))
    return NULL;
  for (struct process *p = proc_server.processes; p; p = p->next)
    if (p->task == task)
      return p;
  return NULL;
}

struct process *
process_or_zombie_of_pid (struct process *self, pid_t pid)
{
  if (pid == 0)
    return self;
  for (struct process *p = proc_server.processes; p; p = p->next)
    if (p->pid == pid)
      return p;
  return NULL;
}

struct process *
process_of_pid (struct process *self, pid_t pid)
{
  struct process *process = process_or_zombie_of_pid (self, pid);

  return process && process->life != LIFE_ZOMBIE ? process : NULL;
}

bool
process_is_zombie (pid_t pid)
{
  for (const struct process *p = proc_server.processes; p; p = p->next)
    if (p->pid == pid)
      return p->life == LIFE_ZOMBIE;
  return false;
}

static void
drop (mach_port_t *right)
{
  if (MACH_PORT_VALID (*right))
    mach_port_deallocate (mach_task_self (), *right);
  *right = MACH_PORT_NULL;
}

/* A dead child is freed at once, because init does not know it and will not wait for it.  A child
   of vfork loses its program with the parent, so its task is ended.  So is a child of fork that the
   parent may not have started yet.  A parent that exits has started its children.  */
void
process_leave_children (struct process *parent)
{
  bool has_exited = parent->exit_marked && !parent->killed;
  struct process *child, *next;

  for (child = proc_server.processes; child; child = next)
    {
      next = child->next;
      if (child->parent != parent)
        continue;
      child->parent = proc_server.init;
      child->child_declared = false;
      if (child->vforked || (child->unborn && !has_exited && !CANARY (UNBORN)))
        end_task (child->task);
      if (child->life == LIFE_ZOMBIE)
        process_free (child);
    }
}

void
process_died (struct process *process)
{
  if (process->life != LIFE_ZOMBIE && !process->asks_machine
      && (process->exit_marked || !machine_ask (process)))
    process_ended (process, HURD_SIGKILL);
}

/* Drops everything of PROCESS that a zombie does not have.  */
static void
release (struct process *process)
{
  drop (&process->task);
  drop (&process->message_port);
  machine_forget (process);
  spare_end (process);
  process_drop_identity (process);
  wait_message_port (process);
  wait_cancel (process, HURD_ESRCH);
  owners_note_end (process->program);
}

void
process_ended (struct process *process, int signal)
{
  process->life = LIFE_ZOMBIE;
  machine_stop_asking (process);
  if (!process->exit_marked)
    process->status = signal;
  process->change_reported = false;
  if (process->vforked && (process->killed || !process->exit_marked))
    post_end_of_vforked (process);
  release (process);
  orphans_of (process);
  if (process == proc_server.init)
    proc_server.init = NULL; /* its children get no other parent */
  process_leave_children (process);
  if (!process->parent || !process->child_declared)
    {
      struct process *parent = process->parent;
      const pid_t pid = process->pid, group = process->pgrp;

      process_free (process);
      if (parent) /* the parent may be waiting for this child */
        wait_child_changed (parent, pid, group);
      return;
    }
  process_changed (process);
}

void
process_changed (struct process *process)
{
  struct process *parent = process->parent;

  if (!parent)
    return;
  if (process->life == LIFE_ZOMBIE || parent->wants_stopped_children)
    post_child_change (parent, process);
  wait_child_changed (parent, process->pid, process->pgrp);
}

void
process_drop_lock_owner (struct process *process, unsigned index)
{
  struct lock_owner *owner = &process->tables->lock_owners[index];

  mach_port_mod_refs (mach_task_self (), owner->port, MACH_PORT_RIGHT_RECEIVE, -1);
  drop (&owner->server);
  *owner = process->tables->lock_owners[--process->lock_owner_count];
}

void
process_drop_identity (struct process *process)
{
  while (process->lock_owner_count > 0)
    process_drop_lock_owner (process, 0);
  if (process->identity != MACH_PORT_NULL)
    mach_port_mod_refs (mach_task_self (), process->identity, MACH_PORT_RIGHT_RECEIVE, -1);
  process->identity = MACH_PORT_NULL;
}

void
process_free (struct process *process)
{
  struct process **link = &proc_server.processes;

  while (*link != process)
    link = &(*link)->next;
  *link = process->next;
  if (process->life != LIFE_ZOMBIE)
    {
      machine_stop_asking (process);
      release (process);
      process_leave_children (process);
    }
  mach_port_mod_refs (mach_task_self (), process->port, MACH_PORT_RIGHT_RECEIVE, -1);
  free (process->tables);
  free (process);
}

mach_port_t
process_make_send (struct process *process)
{
  mach_port_insert_right (mach_task_self (), process->port, process->port, MACH_MSG_TYPE_MAKE_SEND);
  return process->port;
}
