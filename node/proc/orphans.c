/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Orphaned process groups: nobody outside the group, in its session, can continue its stopped
   processes.  */
#include "process.h"
#include <signal_message.h>

/* Tells whether PARENT can care for the group of CHILD.  */
static bool
cares_for (const struct process *parent, const struct process *child)
{
  return parent && parent->session == child->session && parent->pgrp != child->pgrp;
}

bool
group_is_orphaned (pid_t group)
{
  for (const struct process *p = proc_server.processes; p; p = p->next)
    if (p->pgrp == group && p->life != LIFE_ZOMBIE && p->parent && p->parent->life != LIFE_ZOMBIE
        && cares_for (p->parent, p))
      return false;
  return true;
}

void
orphans_hang_up (pid_t group)
{
  static const int signals[] = { SIGHUP, SIGCONT };
  bool stopped = false;

  if (group == HURD_PID_INIT)
    return; /* the node's servers are in it, and so is each task without a known parent */
  for (const struct process *p = proc_server.processes; p; p = p->next)
    stopped |= p->pgrp == group && p->life == LIFE_STOPPED;
  if (!stopped || !group_is_orphaned (group))
    return;
  for (int i = 0; i < 2; i++)
    {
      siginfo_t info = { .si_signo = signals[i], .si_code = SI_KERNEL };

      signal_set_stamp (&info, proc_server.last_stamp += SIGNAL_STAMP_STEP);
      for (struct process *p = proc_server.processes; p; p = p->next)
        if (p->pgrp == group && p->life != LIFE_ZOMBIE)
          post_signal (p, &info);
    }
}

void
orphans_of (const struct process *ended)
{
  if (cares_for (ended->parent, ended))
    orphans_hang_up (ended->pgrp);
  for (const struct process *child = proc_server.processes; child; child = child->next)
    if (child->parent == ended && child->life != LIFE_ZOMBIE && cares_for (ended, child))
      orphans_hang_up (child->pgrp);
}
