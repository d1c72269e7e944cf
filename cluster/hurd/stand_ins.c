/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "stand_ins.h"

#include "message.h"

#include <mach/notify.h>
#include <stdlib.h>

static error_t
open_port (const struct stand_ins *all, mach_port_t *port)
{
  return mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, port)
             ?: mach_port_move_member (mach_task_self (), *port, all->ports);
}

static void
close_port (mach_port_t *port)
{
  if (MACH_PORT_VALID (*port))
    mach_port_mod_refs (mach_task_self (), *port, MACH_PORT_RIGHT_RECEIVE, -1);
  *port = MACH_PORT_NULL;
}

static error_t
watch (const struct stand_ins *all, mach_port_t name)
{
  mach_port_t previous = MACH_PORT_NULL;
  error_t error
      = mach_port_request_notification (mach_task_self (), name, MACH_NOTIFY_DEAD_NAME, 1,
                                        all->deaths, MACH_MSG_TYPE_MAKE_SEND_ONCE, &previous);

  right_drop (previous);
  return error;
}

/* Completes STAND_IN, which has its local task.  */
static error_t
find_process (const struct stand_ins *all, struct stand_in *stand_in)
{
  process_t own = getproc ();
  error_t error = proc_task2proc (own, stand_in->local, &stand_in->process);

  right_drop (own);
  return error ?: watch (all, stand_in->local);
}

error_t
stand_ins_init (struct stand_ins *all, pid_t client, mach_port_t proxy)
{
  struct stand_in *stand_in = calloc (1, sizeof *stand_in);
  mach_msg_type_name_t type;
  error_t error;

  if (stand_in == NULL)
    return ENOMEM;
  all->first = all->client = stand_in;
  stand_in->local = pid2task (client);
  error = mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_PORT_SET, &all->ports);
  if (!error)
    error = open_port (all, &all->deaths);
  if (!error)
    error = mach_port_extract_right (stand_in->local, proxy, MACH_MSG_TYPE_MOVE_RECEIVE,
                                     &stand_in->process_proxy, &type);
  if (!error)
    error = mach_port_move_member (mach_task_self (), stand_in->process_proxy, all->ports);
  return error ?: find_process (all, stand_in);
}

struct stand_in *
stand_ins_find (const struct stand_ins *all, mach_port_t name)
{
  if (!MACH_PORT_VALID (name))
    return NULL;
  for (struct stand_in *each = all->first; each != NULL; each = each->next)
    if (name == each->local || name == each->remote || name == each->process_proxy
        || name == each->signals || name == each->signals_proxy || name == each->faults)
      return each;
  return NULL;
}

struct stand_in *
stand_in_create (struct stand_ins *all, const struct stand_in *parent, task_t remote)
{
  struct stand_in *stand_in = calloc (1, sizeof *stand_in);

  if (stand_in == NULL)
    return NULL;
  stand_in->next = all->first;
  all->first = stand_in;
  /* A child inherits the memory with its parent's arguments (arguments.h).  */
  if (task_create (parent->local, parent->remote != MACH_PORT_NULL, &stand_in->local) != 0
      || find_process (all, stand_in) != 0 || open_port (all, &stand_in->process_proxy) != 0
      || watch (all, remote) != 0)
    {
      stand_in_end (all, stand_in);
      return NULL;
    }
  stand_in->remote = right_copy (remote);
  return stand_in;
}

static void
end_task (task_t task)
{
  task_terminate (task);
  right_drop (task);
}

void
stand_in_end (struct stand_ins *all, struct stand_in *stand_in)
{
  struct stand_in **link = &all->first;

  while (*link != stand_in)
    link = &(*link)->next;
  *link = stand_in->next;
  if (all->client == stand_in)
    all->client = NULL;
  end_task (stand_in->local);
  end_task (stand_in->remote);
  stand_in_forget_signals (stand_in);
  close_port (&stand_in->faults);
  close_port (&stand_in->process_proxy);
  right_drop (stand_in->process);
  free (stand_in);
}

error_t
stand_in_set_signals (struct stand_ins *all, struct stand_in *stand_in, mach_port_t signals)
{
  mach_port_t previous = MACH_PORT_NULL, *proxy = &stand_in->signals_proxy;
  error_t error = 0;

  stand_in_forget_signals (stand_in);
  if (MACH_PORT_VALID (signals))
    {
      stand_in->signals = right_copy (signals);
      error = watch (all, signals) ?: open_port (all, proxy);
      if (!error)
        error = mach_port_insert_right (mach_task_self (), *proxy, *proxy, MACH_MSG_TYPE_MAKE_SEND);
    }
  if (!error)
    {
      error = proc_setmsgport (stand_in->process, *proxy, &previous);
      right_drop (*proxy);
      right_drop (previous);
    }
  if (error)
    stand_in_forget_signals (stand_in);
  return error;
}

void
stand_in_forget_signals (struct stand_in *stand_in)
{
  close_port (&stand_in->signals_proxy);
  right_drop (stand_in->signals);
  stand_in->signals = MACH_PORT_NULL;
}

error_t
stand_in_set_faults (struct stand_ins *all, struct stand_in *stand_in, mach_port_t faults)
{
  close_port (&stand_in->faults);
  stand_in->faults = faults;
  return mach_port_move_member (mach_task_self (), faults, all->ports);
}
