/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "abstract.h"

#include <string.h>

enum { PATH_OFFSET = 2 }; /* a name begins with its length and its family */

static struct address *bound_ones;

static bool
is_abstract (const struct address *address)
{
  return address->name_bytes > PATH_OFFSET && address->name[PATH_OFFSET] == '\0';
}

static struct address *
find (const struct address *wanted, enum socket_type type)
{
  for (struct address *each = bound_ones; each; each = each->next_abstract)
    if (each->bound->type == type && each->name_bytes == wanted->name_bytes
        && !memcmp (each->name + PATH_OFFSET, wanted->name + PATH_OFFSET,
                    wanted->name_bytes - PATH_OFFSET))
      return each;
  return NULL;
}

error_t
abstract_add (const struct socket *socket, struct address *address)
{
  if (!is_abstract (address))
    return 0;
  if (socket->restricted)
    return HURD_EACCES;
  if (find (address, socket->type))
    return HURD_EADDRINUSE;
  address->next_abstract = bound_ones;
  bound_ones = address;
  return 0;
}

void
abstract_remove (struct address *address)
{
  if (!is_abstract (address))
    return;
  struct address **link = &bound_ones;
  while (*link != address)
    link = &(*link)->next_abstract;
  *link = address->next_abstract;
}

struct address *
abstract_resolve (const struct socket *socket, struct address *wanted)
{
  struct address *found
      = is_abstract (wanted) && !socket->restricted ? find (wanted, socket->type) : NULL;
  return found ? found : wanted;
}
