/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "travel.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "attempt.h"
#include "limits.h"
#include "lookups.h"
#include "mach/refer_port.h"
#include "node/heap/rights.h"
#include "parked.h"

static struct
{
  unsigned lonely;        /* sockets that travel and have no senders */
  bool look;              /* a program has given up a socket since the last search */
  int64_t pause_ends_ns;  /* the next search does not begin earlier */
  unsigned round;         /* the number of the last search */
  struct socket *reached; /* found in this search, and not looked into yet */
  struct user *over;      /* to be closed */
  size_t rights[2];       /* in all cargoes, by their `restricted' */
} travel;

bool
travel_has_room (bool restricted, unsigned count)
{
  return (travel.rights[restricted] + count) * RIGHT_BYTES
         <= socket_pool (restricted)->plenty_bytes;
}

void
travel_begin (struct cargo *cargo)
{
  travel.rights[cargo->restricted] += cargo->right_count;
  for (unsigned i = 0; i < cargo->right_count; i++)
    {
      struct user *user = user_of (cargo->rights[i]);
      if (!user)
        continue;
      user->travels++;
      mach_port_deallocate (mach_task_self (), cargo->rights[i]);
    }
}

void
travel_end (struct cargo *cargo)
{
  travel.rights[cargo->restricted] -= cargo->right_count;
  for (unsigned i = 0; i < cargo->right_count; i++)
    {
      mach_port_t port = cargo->rights[i];
      struct user *user = user_of (port);
      if (!user)
        continue;
      travel.lonely -= !user->object.handed_out;
      object_hand_out (&user->object);
      mach_port_insert_right (mach_task_self (), port, port, MACH_MSG_TYPE_MAKE_SEND);
      user->travels--;
    }
}

/* Returns BYTES of DATA in memory from malloc.  NULL if BYTES is 0, or if there is no memory.  */
static void *
duplicate (const void *data, size_t bytes)
{
  void *copy = bytes ? malloc (bytes) : NULL;
  return copy ? memcpy (copy, data, bytes) : NULL;
}

/* Adds a reference to RIGHT, which travels.  Its port may have died on the way.  */
static void
refer (mach_port_t right)
{
  struct user *user = user_of (right);
  if (user)
    user->travels++;
  else
    refer_port (right);
}

bool
travel_copy (struct cargo *copy, const struct cargo *cargo)
{
  struct cargo made = *cargo;
  made.rights = duplicate (cargo->rights, cargo->right_count * sizeof *cargo->rights);
  made.control = duplicate (cargo->control, cargo->control_bytes);
  if ((made.right_count && !made.rights) || (made.control_bytes && !made.control))
    {
      free (made.rights);
      free (made.control);
      return false;
    }
  for (unsigned i = 0; i < made.right_count; i++)
    if (MACH_PORT_VALID (made.rights[i]))
      refer (made.rights[i]);
  if (made.sender)
    address_ref (made.sender);
  travel.rights[made.restricted] += made.right_count;
  *copy = made;
  return true;
}

/* A socket is not closed at once: what it holds may be another one, and so on.  */
static void
drop_right (mach_port_t right)
{
  struct user *user = user_of (right);
  if (!user)
    {
      mach_port_deallocate (mach_task_self (), right);
      return;
    }
  user->travels--;
  travel.look |= !user->object.handed_out; /* its other rights may all lie in lost sockets */
  if (user->travels || user->object.handed_out)
    return;
  travel.lonely--;
  user->next_over = travel.over;
  travel.over = user;
}

void
travel_drop (const struct cargo *cargo)
{
  travel.rights[cargo->restricted] -= cargo->right_count;
  for (unsigned i = 0; i < cargo->right_count; i++)
    if (MACH_PORT_VALID (cargo->rights[i]))
      drop_right (cargo->rights[i]);
}

bool
travel_without_senders (struct user *user)
{
  travel.look = true;
  travel.lonely += user->travels > 0;
  return user->travels > 0;
}

/* --- the search for sockets that some program can receive */

static void
reach (struct socket *socket)
{
  if (socket->reached_in == travel.round)
    return;
  socket->reached_in = travel.round;
  socket->next_reached = travel.reached;
  travel.reached = socket;
}

static void
reach_cargo (const struct cargo *cargo)
{
  for (unsigned i = 0; i < cargo->right_count; i++)
    {
      const struct user *user = user_of (cargo->rights[i]);
      if (user)
        reach (user->socket);
    }
}

static void
reach_if_handed_out (struct object *object)
{
  if (object->kind == OBJECT_USER && object->handed_out)
    reach (((struct user *)object)->socket);
}

static void
look_into (const struct socket *socket)
{
  const struct segment *segment = socket->in ? socket->in->first : NULL;
  for (; segment; segment = segment->next)
    reach_cargo (&segment->cargo);
  for (unsigned i = 0; i < socket->backlog_count; i++)
    reach (socket->backlog[i]);
}

static void
empty (struct socket *socket)
{
  if (socket->in)
    channel_empty (socket->in);
  for (unsigned i = 0; i < socket->backlog_count; i++)
    empty (socket->backlog[i]); /* a connection has no backlog of its own */
}

/* Drops what a lost socket holds.  Lost sockets are in each other's data, so this ends them.  */
static void
empty_if_lost (struct object *object)
{
  struct user *user = (struct user *)object;
  /* The data of a named pipe is also its other readers', and has no rights.  */
  if (object->kind == OBJECT_USER && !object->handed_out && user->travels
      && user->socket->reached_in != travel.round && !user->socket->end)
    empty (user->socket);
}

static void
search (void)
{
  struct socket *socket;
  travel.round++;
  objects_for_each (reach_if_handed_out);
  parked_for_each_cargo (reach_cargo);
  while ((socket = travel.reached))
    {
      travel.reached = socket->next_reached;
      look_into (socket);
    }
  objects_for_each (empty_if_lost);
}

/* A search visits all ports, and a program can ask for one with each port that it closes.  So a
   pause follows, and one search covers all that was closed meanwhile.  */
static void
search_if_due (void)
{
  travel.look = travel.look && travel.lonely;
  if (!travel.look || now_ns () < travel.pause_ends_ns)
    return;
  int64_t start_ns = now_ns (), most_ns = PFLOCAL_SEARCH_PAUSE_MS_MAX * 1000000ll;
  search ();
  travel.look = false;
  int64_t end_ns = now_ns (), pause_ns = (end_ns - start_ns) * PFLOCAL_SEARCH_PAUSE_FACTOR;
  travel.pause_ends_ns = end_ns + (pause_ns < most_ns ? pause_ns : most_ns);
}

int64_t
travel_deadline_ns (void)
{
  return travel.look ? travel.pause_ends_ns : -1;
}

bool
travel_settle (void)
{
  struct user *user;
  bool any = false;
  for (search_if_due (); travel.over; search_if_due ())
    while ((user = travel.over))
      {
        travel.over = user->next_over;
        user_close (user);
        any = travel.look = true;
      }
  return any;
}
