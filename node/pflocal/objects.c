/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <assert.h>
#include <stddef.h>
#include <hurd_abi.h>

#include "limits.h"
#include "mach/ending_ports.h"
#include "objects.h"
#include "socket.h"

enum { TABLE_SIZE = 256 }; /* a power of two, because port names are small consecutive numbers */

static struct object *table[TABLE_SIZE];
static mach_port_t receive_set;
static struct ending_ports ending_ports; /* of that set */

error_t
objects_open (void)
{
  return mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_PORT_SET, &receive_set);
}

mach_port_t
objects_receive_set (void)
{
  return receive_set;
}

error_t
object_make (struct object *object, enum object_kind kind, bool restricted)
{
  object->kind = kind;
  object->handed_out = false;
  object->restricted = restricted;
  if (!socket_claim (restricted, PFLOCAL_PORT_BYTES))
    return HURD_ENFILE;
  ending_ports_make_room (&ending_ports);
  error_t error = mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, &object->port);
  if (!error)
    {
      error = mach_port_move_member (mach_task_self (), object->port, receive_set);
      if (error)
        mach_port_mod_refs (mach_task_self (), object->port, MACH_PORT_RIGHT_RECEIVE, -1);
    }
  if (error)
    {
      socket_release (object->restricted, PFLOCAL_PORT_BYTES);
      return HURD_ENFILE;
    }
  object->next = table[object->port % TABLE_SIZE];
  table[object->port % TABLE_SIZE] = object;
  return 0;
}

void
object_destroy (struct object *object)
{
  struct object **link = &table[object->port % TABLE_SIZE];
  while (*link != object)
    {
      assert (*link);
      link = &(*link)->next;
    }
  *link = object->next;
  ending_ports_add (&ending_ports, object->port);
  object->port = MACH_PORT_NULL;
  socket_release (object->restricted, PFLOCAL_PORT_BYTES);
}

bool
objects_take_marker (const mach_msg_header_t *message)
{
  return ending_ports_take (&ending_ports, message);
}

struct object *
object_find (mach_port_t port)
{
  struct object *object = table[port % TABLE_SIZE];
  while (object && object->port != port)
    object = object->next;
  return object;
}

static mach_port_status_t
status_of (const struct object *object)
{
  mach_port_status_t status;
  error_t error = mach_port_get_receive_status (mach_task_self (), object->port, &status);
  assert (!error);
  return status;
}

void
objects_for_each (void (*visit) (struct object *object))
{
  for (int i = 0; i < TABLE_SIZE; i++)
    for (struct object *object = table[i]; object; object = object->next)
      visit (object);
}

void
object_hand_out (struct object *object)
{
  mach_port_t previous = MACH_PORT_NULL;
  if (object->handed_out)
    return;
  object->handed_out = true;
  /* The notification comes after the next send right was made and dropped.  */
  mach_port_mscount_t after = status_of (object).mps_mscount + 1;
  error_t error = mach_port_request_notification (mach_task_self (), object->port,
                                                  MACH_NOTIFY_NO_SENDERS, after, object->port,
                                                  MACH_MSG_TYPE_MAKE_SEND_ONCE, &previous);
  assert (!error);
  if (MACH_PORT_VALID (previous))
    mach_port_deallocate (mach_task_self (), previous);
}

bool
object_lost_senders (struct object *object)
{
  if (!object->handed_out || !mach_port_has_no_senders (object->port))
    return false;
  object->handed_out = false;
  return true;
}
