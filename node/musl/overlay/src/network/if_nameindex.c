/* SPDX-License-Identifier: GPL-2.0-or-later */
/* if_nameindex without a netlink socket.  The node's interfaces have the indexes from 1 on.  */
#include <errno.h>
#include <net/if.h>
#include <stdlib.h>

enum { INTERFACES_MAX = 16 };

/* if_freenameindex frees one block.  */
struct list
{
  struct if_nameindex entries[INTERFACES_MAX + 1];
  char names[INTERFACES_MAX][IF_NAMESIZE];
};

struct if_nameindex *
if_nameindex (void)
{
  struct list *list = calloc (1, sizeof *list);
  unsigned count = 0;

  if (!list)
    return NULL;
  for (; count < INTERFACES_MAX && if_indextoname (count + 1, list->names[count]); count++)
    list->entries[count] = (struct if_nameindex){ count + 1, list->names[count] };
  if (count == INTERFACES_MAX || errno == ENXIO)
    return list->entries;
  free (list);
  return NULL;
}
