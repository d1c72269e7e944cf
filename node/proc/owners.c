/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The threads that may own shared mutexes, on whichever machine they run (node/posix/robust.c).  An
   entry outlives its process until its place is needed.  */
#include "process.h"
#include "process_identity_server.h"

enum { OWNERS_MAX = 1024, DEAD_LOOKS_MAX = 64 };

static struct owner
{
  int thread; /* 0 if the entry is free */
  uint64_t program;
} owners[OWNERS_MAX];

/* A pid would not tell: it outlasts an exec, and is used again.  */
static bool
is_dead (const struct owner *owner)
{
  if (lingering_has_program (owner->program))
    return false;
  for (const struct process *each = proc_server.processes; each; each = each->next)
    if (each->program == owner->program)
      return each->life == LIFE_ZOMBIE;
  return true;
}

static struct owner *
find (int thread)
{
  for (int i = 0; i < OWNERS_MAX; i++)
    if (owners[i].thread == thread)
      return &owners[i];
  return NULL;
}

/* Takes turns, so that a recent death is remembered for long.  */
static struct owner *
find_dead (void)
{
  static unsigned turn;

  for (int i = 0; i < DEAD_LOOKS_MAX; i++)
    if (is_dead (&owners[++turn % OWNERS_MAX]))
      return &owners[turn % OWNERS_MAX];
  return NULL;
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

  *died = process && owner && is_dead (owner);
  return 0;
}
