/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sim/interpose/processes.h"

#include <mach.h>

#include "core/base/status.h"
#include "interpose/interpose.h"
#include "interpose/relay.h"
#include "sim/interpose/coroutines.h"
#include "sim/interpose/posix_threads.h"
#include "sim/kernel/internal.h"

struct process
{
  struct processes *processes;
  struct machine_task *task;
  struct interposer *interposer;
  struct machine_task *wanted; /* attach to this task */
  bool leave, leaving, left;
  uint32_t numbers;
};

/* --- the watcher ------------------------------------------------------------------------------ */

static uint32_t
see_task (void *ctx, uint64_t key, int32_t pid)
{
  return ++((struct process *)ctx)->numbers;
}

static void
see_number (void *ctx, uint32_t task)
{
}

static void
see_message (void *ctx, const struct interpose_message *message)
{
}

static void
see_death (void *ctx, uint64_t key)
{
}

static bool
writes_to (void *ctx, mach_port_t port)
{
  return false;
}

/* --- the process ------------------------------------------------------------------------------ */

static bool
has_orders (void *ctx)
{
  const struct process *process = ctx;
  return process->wanted != NULL || process->leave;
}

static void
attach (struct process *process)
{
  mach_port_t task;
  if (process->wanted->space != NULL)
    {
      task = machine_give_port (process->wanted, process->task->space);
      if (interpose_attach (process->interposer, task, 0) == INTERPOSE_OK)
        process->processes->attached++;
      else
        mach_port_deallocate (mach_task_self (), task);
    }
  process->wanted = NULL;
}

static void *
live (void *argument)
{
  struct process *process = argument;
  const struct interpose_watcher watcher = { process,    see_task,    see_number, see_number,
                                             see_number, see_message, see_death,  writes_to };
  process->interposer = interpose_new (&watcher, false);
  dr_assert (process->interposer != NULL);
  while (!process->leave)
    {
      coroutine_wait (has_orders, process, COROUTINE_FOREVER);
      if (process->wanted != NULL)
        attach (process);
    }
  interpose_detach_all (process->interposer);
  process->leaving = true;
  while (interpose_is_needed (process->interposer))
    nanosleep (&(struct timespec){ 0, TICK_MS * 1000000 }, NULL);
  process->left = true;
  return NULL;
}

static struct process *
new_process (struct processes *processes)
{
  struct process *process = calloc (1, sizeof *process);
  dr_assert (process != NULL);
  process->processes = processes;
  process->task = machine_start_task (processes->machine);
  coroutine_start (process->task, live, process);
  return process;
}

/* --- all of them ------------------------------------------------------------------------------ */

void
processes_begin (struct processes *processes, struct machine *machine)
{
  *processes = (struct processes){ .machine = machine };
}

void
processes_end (struct processes *processes)
{
  sim_free_all ();
}

bool
processes_attach (struct processes *processes, struct machine_task *task, uint64_t chance)
{
  struct process **place = &processes->all[chance % PROCESSES_MAX];
  if (*place == NULL)
    *place = new_process (processes);
  if ((*place)->leave || (*place)->wanted != NULL)
    return false;
  (*place)->wanted = task;
  return true;
}

bool
processes_detach (struct processes *processes)
{
  bool any = false;
  for (unsigned i = 0; i < PROCESSES_MAX; i++)
    if (processes->all[i] != NULL && !processes->all[i]->leave)
      any = processes->all[i]->leave = true;
  return any;
}

bool
processes_reap (struct processes *processes)
{
  bool any = false;
  for (unsigned i = 0; i < PROCESSES_MAX; i++)
    {
      struct process *process = processes->all[i];
      if (process == NULL || !process->left)
        continue;
      coroutines_end_process (process->task);
      machine_end_task (process->task);
      machine_serve (processes->machine);
      processes->all[i] = NULL;
      any = true;
    }
  return any;
}

bool
processes_are_busy (const struct processes *processes)
{
  for (unsigned i = 0; i < PROCESSES_MAX; i++)
    {
      const struct process *process = processes->all[i];
      if (process != NULL
          && (process->interposer == NULL || process->wanted != NULL
              || (process->leave && !process->leaving) || process->interposer->ports.listed != NULL
              || process->interposer->ports.dropping != NULL))
        return true;
    }
  return false;
}

bool
processes_all_left (const struct processes *processes)
{
  for (unsigned i = 0; i < PROCESSES_MAX; i++)
    if (processes->all[i] != NULL)
      return false;
  return true;
}

bool
processes_linger (const struct processes *processes)
{
  for (unsigned i = 0; i < PROCESSES_MAX; i++)
    if (processes->all[i] != NULL && processes->all[i]->interposer != NULL
        && processes->all[i]->interposer->ports.lingering > 0)
      return true;
  return false;
}

/* --- the way of a message --------------------------------------------------------------------- */

static const struct mk_port *
port_at (struct mk_task *space, mk_name name)
{
  const struct mk_entry *entry = mk_lookup (space, name);
  return entry != NULL ? entry->port : NULL;
}

/* Returns the process that receives from PORT, or NULL.  PORT may be NULL.  */
static const struct process *
receiver_of (const struct processes *processes, const struct mk_port *port)
{
  for (unsigned i = 0; port != NULL && i < PROCESSES_MAX; i++)
    if (processes->all[i] != NULL && processes->all[i]->task->space == port->receiver)
      return processes->all[i];
  return NULL;
}

/* Returns whether a message to PORT passes another process than OWN, which may be NULL.  */
static bool
passes_other (const struct processes *processes, const struct process *own,
              const struct mk_port *port)
{
  for (unsigned hops = 0; hops < HOPS_MAX; hops++)
    {
      const struct process *process = receiver_of (processes, port);
      const struct proxy *proxy;
      if (process == NULL || process != own)
        return process != NULL;
      if ((proxy = ports_proxy_at (&own->interposer->ports, port->receiver_name)) == NULL)
        return false;
      port = port_at (own->task->space,
                      proxy->known != NULL ? proxy->known->port : proxy->send_once);
    }
  return false;
}

bool
processes_pass_for_outside (const struct processes *processes, const struct machine_task *task,
                            int32_t id)
{
  const struct machine *machine = processes->machine;
  const struct process *own = receiver_of (processes, port_at (machine->own, task->self));
  for (const struct mk_port *port = machine->kernel->ports; port != NULL; port = port->next)
    for (const struct mk_kmsg *m = port->head; m != NULL; m = m->next)
      if (m->id == id && m->destination.disposition == MK_MOVE_SEND_ONCE
          && passes_other (processes, own, port))
        return true;
  return false;
}
