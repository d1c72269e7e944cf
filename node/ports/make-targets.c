/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Removes the target of an interrupted job, even if the job has written it after make's own signal.

   A group's signal can reach make seconds before a job on another node.  make's handler looks for
   the target at once, and make would not look again when the job ends.  */
#include "makeint.h"

#include "job.h"

void __real_delete_child_targets (struct child *child);

void
__wrap_delete_child_targets (struct child *child)
{
  child->deleted = 0;
  __real_delete_child_targets (child);
}
