/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The kernel counts only 65,534 references to a name, and clients can make this server keep more.
   So the server keeps one reference to each such right, and counts its uses here.  */
#include <stdlib.h>

#include "objects.h"

enum { TABLE_SIZE = 1024 };

struct kept_right
{
  struct kept_right *next;
  mach_port_t name;
  uint32_t uses;
};

static struct kept_right *chains[TABLE_SIZE];

static struct kept_right **
link_to (mach_port_t name)
{
  struct kept_right **link = &chains[name % TABLE_SIZE];
  while (*link && (*link)->name != name)
    link = &(*link)->next;
  return link;
}

bool
right_keep (mach_port_t right)
{
  if (!MACH_PORT_VALID (right))
    return true;
  struct kept_right **link = link_to (right);
  if (*link)
    {
      (*link)->uses++;
      mach_port_deallocate (mach_task_self (), right);
    }
  else if ((*link = malloc (sizeof (**link))))
    **link = (struct kept_right){ .name = right, .uses = 1 };
  return *link != NULL;
}

void
right_release (mach_port_t right)
{
  if (!MACH_PORT_VALID (right))
    return;
  struct kept_right **link = link_to (right), *kept = *link;
  if (--kept->uses)
    return;
  *link = kept->next;
  free (kept);
  mach_port_deallocate (mach_task_self (), right);
}
