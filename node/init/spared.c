/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Knows the tasks that init spares when memory is short.  */
#include <stdatomic.h>
#include "init.h"

enum { PROTECTED_MAX = 64, IMPORTANT_MAX = 16 };

static struct
{
  mach_port_t tasks[PROTECTED_MAX];
  unsigned count;
} spared;

/* Send rights to tasks such as netmsg, dead names, or null.  The answering thread changes them.  */
static _Atomic mach_port_t important[IMPORTANT_MAX];

void
protect_present_tasks (void)
{
  mach_port_t *tasks;
  mach_msg_type_number_t count = all_tasks (&tasks);

  /* The rights stay, so no other task gets one of these names.  */
  for (mach_msg_type_number_t i = 0; i < count && spared.count < PROTECTED_MAX; i++)
    spared.tasks[spared.count++] = tasks[i];
}

bool
is_protected (mach_port_t task)
{
  for (unsigned i = 0; i < spared.count; i++)
    if (spared.tasks[i] == task)
      return true;
  return task == mach_task_self () || is_disk (task) || errand_waits_for (task);
}

bool
is_important (mach_port_t task)
{
  for (unsigned i = 0; i < IMPORTANT_MAX; i++)
    if (important[i] == task)
      return MACH_PORT_VALID (task);
  return false;
}

bool
mark_important (mach_port_t task)
{
  mach_port_type_t type;

  for (unsigned i = 0; i < IMPORTANT_MAX && MACH_PORT_VALID (task) && !is_important (task); i++)
    if (mach_port_type (mach_task_self (), important[i], &type) || !(type & MACH_PORT_TYPE_SEND))
      {
        mach_port_deallocate (mach_task_self (), atomic_exchange (&important[i], task));
        return true;
      }
  return false;
}
