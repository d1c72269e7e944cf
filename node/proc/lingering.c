/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tasks that may still run, although their program counts as ended.  The request to end a task of
   another machine can be long under way.  Such a task keeps its locks in shared memory.  */
#include "process.h"
#include "process_identity_server.h"
#include <stdlib.h>

struct lingering
{
  struct lingering *next;
  mach_port_t task; /* send right */
  uint64_t program; /* as in struct process */
  pid_t pid;        /* 0 if the process goes on in another task */
};

static void
forget (struct lingering **link)
{
  struct lingering *gone = *link;

  *link = gone->next;
  proc_server.lingering_count--;
  mach_port_deallocate (mach_task_self (), gone->task);
  owners_note_end (gone->program);
  free (gone);
}

/* A true task ends soon, so the oldest is most likely a port that only poses as one.  */
static void
forget_oldest (void)
{
  struct lingering **link = &proc_server.lingering;

  while ((*link)->next)
    link = &(*link)->next;
  forget (link);
}

void
lingering_add (mach_port_t task, uint64_t program, pid_t pid)
{
  struct lingering *added;

  if (!process_watch_task (task) || !(added = malloc (sizeof *added)))
    return;
  if (mach_port_mod_refs (mach_task_self (), task, MACH_PORT_RIGHT_SEND, 1) != KERN_SUCCESS)
    {
      free (added); /* the task is dead */
      return;
    }
  *added = (struct lingering){ proc_server.lingering, task, program, pid };
  proc_server.lingering = added;
  if (++proc_server.lingering_count > PROC_LINGERING_MAX)
    forget_oldest ();
}

void
lingering_task_died (mach_port_t task)
{
  struct lingering **link = &proc_server.lingering, *each;

  while ((each = *link))
    if (each->task == task)
      forget (link);
    else
      link = &each->next;
}

bool
lingering_has_program (uint64_t program)
{
  const struct lingering *each = proc_server.lingering;

  while (each && each->program != program)
    each = each->next;
  return each != NULL;
}

kern_return_t
S_proc_may_run (mach_port_t port, pid_t pid)
{
  const struct lingering *each = proc_server.lingering;
  struct process *self = process_of_port (port);

  if (!self)
    return HURD_EOPNOTSUPP;
  while (each && each->pid != pid)
    each = each->next;
  return each || process_of_pid (self, pid) ? 0 : HURD_ESRCH;
}
