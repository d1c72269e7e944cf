/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The threads that may own shared mutexes, on whichever machine they run (node/posix/robust.c).  An
   entry outlives its process until its place is needed.  */
#include "process.h"
#include "process_identity_server.h"

enum { OWNERS_MAX = 1024 };

static struct owner
{
  int thread; /* 0 if the entry is free */
  uint64_t program;
  uint64_t death; /* 0 while the program may run; a later death has a higher number */
} owners[OWNERS_MAX];

/* A pid would not tell: it outlasts an exec, and is used again.  */
static bool
has_ended (uint64_t program)
{
  if (lingering_has_program (program))
    return false;
  for (const struct process *each = proc_server.processes; each; each = each->next)
    if (each->program == program)
      return each->life == LIFE_ZOMBIE;
  return true;
}

void
owners_note_end (uint64_t program)
{
  static uint64_t last_death;

  if (program == 0 || !has_ended (program))
    return;
  last_death++;
  for (struct owner *each = owners; each < owners + OWNERS_MAX; each++)
    if (each->program == program && each->death == 0)
      each->death = last_death;
}

static struct owner *
find (int thread)
{
  for (int i = 0; i < OWNERS_MAX; i++)
    if (owners[i].thread == thread)
      return &owners[i];
  return NULL;
}

/* Returns the entry that has been dead for the longest time, or null.  */
static struct owner *
find_dead (void)
{
  struct owner *found = NULL;

  for (struct owner *each = owners; each < owners + OWNERS_MAX; each++)
    if (each->death != 0 && (!found || each->death < found->death))
      found = each;
  return found;
}

kern_return_t
S_proc_add_owner (mach_port_t port, int thread)
{
  static uint64_t last_program;
  struct process *process = process_of_port (port);
  struct owner *owner;

  if (!process)
    return HURD_EOPNOTSUPP;
  if (!(owner = find (thread)) && !(owner = find (0)) && !(owner = find_dead ()))
    return HURD_EAGAIN;
  if (!process->program)
    process->program = ++last_program;
  *owner = (struct owner){ .thread = thread, .program = process->program };
  if (process->life == LIFE_ZOMBIE) /* its task ran on elsewhere */
    owners_note_end (process->program);
  return 0;
}

kern_return_t
S_proc_remove_owner (mach_port_t port, int thread)
{
  struct owner *owner = find (thread);

  if (owner && process_of_port (port))
    owner->thread = 0;
  return 0;
}

kern_return_t
S_proc_owner_died (mach_port_t port, int thread, int *died)
{
  struct process *process = process_of_port (port);
  struct owner *owner = thread ? find (thread) : NULL;

  *died = process && owner && owner->death != 0;
  return 0;
}
