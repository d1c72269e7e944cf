/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <assert.h>
#include <stdlib.h>
#include <hurd_abi.h>
#include <mach_debug/mach_debug.h>

#include "filemap.h"
#include "limits.h"

enum { TABLE_SIZE = 1024 }; /* a power of two, because port names are small consecutive numbers */

static struct object *chains[TABLE_SIZE];

static struct object **
chain_of (mach_port_t port)
{
  return &chains[port % TABLE_SIZE];
}

static uintptr_t
payload_of (mach_port_t port, uint32_t serial)
{
  return (uintptr_t)serial << 32 | port;
}

error_t
port_serve (mach_port_t port, uint32_t serial)
{
  mach_port_t task = mach_task_self ();
  error_t error = mach_port_set_protected_payload (task, port, payload_of (port, serial));
  return error ? error : mach_port_move_member (task, port, server.receive_set);
}

static error_t
prepare_port (struct object *object, bool no_senders)
{
  mach_port_t task = mach_task_self (), previous;
  error_t error = port_serve (object->port, object->serial);
  /* The count 1 delays the notification until a first send right was made.  */
  if (!error && no_senders)
    error = mach_port_request_notification (task, object->port, MACH_NOTIFY_NO_SENDERS, 1,
                                            object->port, MACH_MSG_TYPE_MAKE_SEND_ONCE, &previous);
  return error;
}

error_t
object_make (struct object *object, enum object_kind kind, bool no_senders)
{
  mach_port_t task = mach_task_self ();
  if (!heap_claim_reserve (TMPFS_PORT_BYTES))
    return HURD_ENFILE;
  ending_ports_make_room (&server.ending_ports);
  object->kind = kind;
  object->serial = mach_port_new_serial ();
  error_t error = mach_port_allocate (task, MACH_PORT_RIGHT_RECEIVE, &object->port);
  if (!error)
    {
      error = prepare_port (object, no_senders);
      if (error)
        mach_port_mod_refs (task, object->port, MACH_PORT_RIGHT_RECEIVE, -1);
    }
  if (error)
    {
      heap_release (TMPFS_PORT_BYTES);
      return HURD_ENFILE;
    }
  object->next = *chain_of (object->port);
  *chain_of (object->port) = object;
  server.objects++;
  return 0;
}

void
object_destroy (struct object *object)
{
  struct object **link = chain_of (object->port);
  while (*link != object)
    {
      assert (*link);
      link = &(*link)->next;
    }
  *link = object->next;
  server.objects--;
  heap_release (TMPFS_PORT_BYTES);
  ending_ports_add (&server.ending_ports, object->port);
  object->port = MACH_PORT_NULL;
}

bool
node_port_claim (void)
{
  return heap_counted () < heap.max + heap.reserve / TMPFS_NODE_PORTS_PART
         && heap_claim_reserve (TMPFS_PORT_BYTES);
}

bool
port_may_keep_file (mach_port_t port)
{
  enum { KERNEL_OBJECT_PROXY = 27 }; /* IKOT_PAGER_PROXY */
  mach_port_type_t type;
  vm_offset_t address;
  unsigned kind;
  if (!MACH_PORT_VALID (port) || mach_port_type (mach_task_self (), port, &type) != KERN_SUCCESS)
    return false;
  return type & MACH_PORT_TYPE_RECEIVE
         || (mach_port_kernel_object (mach_task_self (), port, &kind, &address) == KERN_SUCCESS
             && kind == KERNEL_OBJECT_PROXY);
}

struct object *
object_of_port (mach_port_t port)
{
  struct object *object = *chain_of (port);
  while (object && object->port != port)
    object = object->next;
  return object;
}

struct object *
object_of_payload (uintptr_t payload)
{
  struct object *object = object_of_port ((mach_port_t)payload);
  return object && payload_of (object->port, object->serial) == payload ? object : NULL;
}

void
objects_for_each (void (*visit) (struct object *object, void *context), void *context)
{
  for (unsigned chain = 0; chain < TABLE_SIZE; chain++)
    for (struct object *object = chains[chain], *next; object; object = next)
      {
        next = object->next;
        visit (object, context);
      }
}

static open_t
as_open (struct object *object)
{
  if (!object || object->kind != OBJECT_OPEN)
    return NULL;
  open_t open = (open_t)object;
  open->references++;
  server_asked_by (open->ids);
  return open;
}

open_t
open_of_port (mach_port_t port)
{
  return as_open (object_of_port (port));
}

open_t
open_of_payload (uintptr_t payload)
{
  return as_open (object_of_payload (payload));
}

control_t
control_of_port (mach_port_t port)
{
  struct object *object = object_of_port (port);
  return object && object->kind == OBJECT_CONTROL ? object : NULL;
}

control_t
control_of_payload (uintptr_t payload)
{
  struct object *object = object_of_payload (payload);
  return object && object->kind == OBJECT_CONTROL ? object : NULL;
}

void
server_end_if_forgotten (void)
{
  if (!server.opens && !filemap_counts.maps && mach_port_has_no_senders (server.control->port))
    exit (0);
}

void
object_no_senders (struct object *object)
{
  if (object->kind == OBJECT_CONTROL)
    server_end_if_forgotten ();
  else if (object->kind == OBJECT_START)
    passive_ended (object);
  else if (object->kind == OBJECT_OPEN && mach_port_has_no_senders (object->port))
    open_close ((open_t)object);
}
