/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <stdlib.h>
#include <hurd_abi.h>
#include "server.h"

enum { TABLE_SIZE = 256 };

static struct open *table[TABLE_SIZE];

/* How many opens each user has.  A user without opens has no entry.  */
static struct user
{
  struct user *next;
  uid_t id;
  unsigned opens;
} *users;

static struct user **
find_user (uid_t id)
{
  struct user **link = &users;
  while (*link && (*link)->id != id)
    link = &(*link)->next;
  return link;
}

static bool
count_open (uid_t id)
{
  struct user **link = find_user (id);
  if (!*link)
    *link = calloc (1, sizeof **link);
  if (!*link || (id != 0 && (*link)->opens == OPENS_OF_USER_MAX))
    return false;
  (*link)->id = id;
  (*link)->opens++;
  return true;
}

static void
uncount_open (uid_t id)
{
  struct user **link = find_user (id), *user = *link;
  if (--user->opens > 0)
    return;
  *link = user->next;
  free (user);
}

static kern_return_t
make_receive_right (mach_port_t *port)
{
  mach_port_t old = MACH_PORT_NULL;
  kern_return_t error = make_port (port);
  if (error)
    return error;
  error = mach_port_request_notification (mach_task_self (), *port, MACH_NOTIFY_NO_SENDERS, 1,
                                          *port, MACH_MSG_TYPE_MAKE_SEND_ONCE, &old);
  if (error)
    mach_port_mod_refs (mach_task_self (), *port, MACH_PORT_RIGHT_RECEIVE, -1);
  return error;
}

/* All opens with the same PARENT share one reference to it, because the kernel counts only 65,534.
   Tells whether an open in the table has that reference.  */
static bool
is_kept (mach_port_t parent)
{
  for (int i = 0; i < TABLE_SIZE; i++)
    for (const struct open *open = table[i]; open; open = open->next)
      if (open->parent == parent)
        return true;
  return false;
}

kern_return_t
open_make (const struct open *wanted, mach_port_t *port)
{
  if (wanted->is_reopen && wanted->terminal->reopens == REOPENS_OF_TERMINAL_MAX)
    return HURD_ENFILE;
  struct open *open = malloc (sizeof *open);
  if (!open)
    return HURD_ENOMEM;
  *open = *wanted;
  if (!count_open (open->user))
    {
      free (open);
      return HURD_ENFILE;
    }
  ending_ports_make_room (&server.ending_ports);
  if (make_receive_right (&open->port))
    {
      uncount_open (open->user);
      free (open);
      return HURD_ENOMEM;
    }
  if (MACH_PORT_VALID (open->parent) && is_kept (open->parent))
    mach_port_deallocate (mach_task_self (), open->parent);
  open->next = table[open->port % TABLE_SIZE];
  table[open->port % TABLE_SIZE] = open;
  if (open->is_reopen)
    open->terminal->reopens++;
  if (open->terminal && open->terminal->pty)
    pty_opened (open);
  *port = open->port;
  return 0;
}

kern_return_t
open_again (const struct open *open, int modes, uid_t user, mach_port_t *port)
{
  struct open wanted = *open;
  wanted.modes = modes & OPEN_MODES;
  wanted.user = user;
  wanted.is_reopen = open->terminal && (open->user == 0 || open->is_reopen);
  if (MACH_PORT_VALID (wanted.parent)
      && mach_port_mod_refs (mach_task_self (), wanted.parent, MACH_PORT_RIGHT_SEND, 1))
    wanted.parent = MACH_PORT_NULL; /* its server has ended */
  kern_return_t error = open_make (&wanted, port);
  if (error && MACH_PORT_VALID (wanted.parent))
    mach_port_deallocate (mach_task_self (), wanted.parent);
  return error;
}

struct open *
open_find (mach_port_t port)
{
  struct open *open = table[port % TABLE_SIZE];
  while (open && open->port != port)
    open = open->next;
  if (open)
    server.touched = open->terminal;
  return open;
}

void
opens_detach (const struct terminal *terminal)
{
  for (int i = 0; i < TABLE_SIZE; i++)
    for (struct open *open = table[i]; open; open = open->next)
      if (open->terminal == terminal)
        {
          open->side = SIDE_CLONE;
          open->terminal = NULL;
          open->is_reopen = false;
        }
}

void
open_drop (struct open *open)
{
  struct open **link = &table[open->port % TABLE_SIZE];
  while (*link != open)
    link = &(*link)->next;
  *link = open->next;
  uncount_open (open->user);
  if (open->is_reopen)
    open->terminal->reopens--;
  if (open->terminal)
    parked_cancel (open, HURD_EINTR);
  if (open->terminal && open->terminal->pty)
    pty_closed (open);
  if (MACH_PORT_VALID (open->parent) && !is_kept (open->parent))
    mach_port_deallocate (mach_task_self (), open->parent);
  ending_ports_add (&server.ending_ports, open->port);
  free (open);
}
