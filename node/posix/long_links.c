/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Paths that symbolic links make too long for a server's reply.  That reply has HURD_NAME_SIZE
   bytes for a link's target and the rest of the path.  So this file looks up one name at a time,
   and reads a long link itself.  */
#define _GNU_SOURCE
#include "files.h"
#include <limits.h>
#include <string.h>

enum { ROOM_BYTES = 4 * PATH_MAX, LINKS_MAX = 40 };

struct long_path
{
  mach_port_t directory; /* a send right; the next name is looked up here */
  char *room;            /* ROOM_BYTES */
  char *rest;            /* the names that are left, at the end of ROOM */
  int links;
};

static void
enter (struct long_path *path, mach_port_t directory)
{
  drop_port (path->directory);
  path->directory = directory;
}

/* Puts the target of the link NAME before the rest of PATH.  */
static int
expand (struct long_path *path, const char *name)
{
  const int flags = HURD_O_READ | HURD_O_NOLINK | HURD_O_NONBLOCK | LOOKUP_TO_SEND;
  mach_port_t link;
  long length = 0;
  int error;

  if (++path->links > LINKS_MAX)
    return HURD_ELOOP;
  if (path->rest - path->room < PATH_MAX || lookup_from (path->directory, name, flags, 0, &link))
    return HURD_ENAMETOOLONG;
  error = read_link_port (link, path->room, PATH_MAX, &length);
  drop_port (link);
  if (error || length == 0)
    return HURD_ENAMETOOLONG;
  path->rest = memmove (path->rest - length, path->room, length);
  if (path->rest[0] == '/')
    enter (path, root_directory ());
  return 0;
}

static int
walk (struct long_path *path, int flags, unsigned mode, mach_port_t *result)
{
  for (;;)
    {
      char name[NAME_MAX + sizeof "/"] = "", *start = path->rest + strspn (path->rest, "/");
      size_t length = strcspn (start, "/");
      bool is_last;
      int error;

      if (length > NAME_MAX)
        return HURD_ENAMETOOLONG;
      path->rest = start + length;
      is_last = path->rest[strspn (path->rest, "/")] == '\0';
      memcpy (name, start, length + 1); /* a slash asks for a directory */
      error = lookup_from (path->directory, name, is_last ? flags : LOOKUP_TO_SEND, mode, result);
      name[length] = '\0';
      /* A server could pretend a long link, to get past O_NOFOLLOW.  */
      bool may_follow = path->rest[0] == '/' || !lookup_refuses_link (flags);
      if (error == HURD_ENAMETOOLONG && may_follow && (error = expand (path, name)) == 0)
        continue;
      if (error || is_last)
        return error;
      enter (path, *result);
    }
}

int
lookup_by_names (mach_port_t from, const char *names, size_t length, int flags, unsigned mode,
                 mach_port_t *result)
{
  struct long_path path = { from };
  vm_address_t room = 0;
  mach_port_t found;
  int error;

  if (vm_allocate (mach_task_self (), &room, ROOM_BYTES, TRUE))
    return HURD_ENOMEM;
  refer_port (from);
  path.room = (char *)room;
  path.rest = memcpy (path.room + ROOM_BYTES - 1 - length, names, length);
  error = walk (&path, flags, mode, &found);
  if (error == 0)
    *result = found;
  drop_port (path.directory);
  vm_deallocate (mach_task_self (), room, ROOM_BYTES);
  return error;
}
