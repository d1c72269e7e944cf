/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The objects behind this server's ports.  The server has one thread, so an object exists until its
   request is served.  */
#ifndef PFLOCAL_OBJECTS_H
#define PFLOCAL_OBJECTS_H

#include <stdbool.h>
#include <mach.h>
#include <hurd/hurd_types.h>

enum object_kind { OBJECT_CONTROL, OBJECT_FAMILY, OBJECT_USER, OBJECT_ADDRESS };

struct object
{
  enum object_kind kind;
  mach_port_t port;
  bool handed_out; /* clients may have send rights */
  bool restricted; /* the port counts in the half of the memory that users may have */
  struct object *next;
};

error_t objects_open (void);
mach_port_t objects_receive_set (void);
error_t object_make (struct object *object, enum object_kind kind, bool restricted);
void object_destroy (struct object *object); /* destroys the port; the memory stays the caller's */
/* See ending_ports_take.  */
bool objects_take_marker (const mach_msg_header_t *message);
struct object *object_find (mach_port_t port);
void objects_for_each (void (*visit) (struct object *object));
/* Returns whether OBJECT's no-senders notification, which has come, is true.  */
bool object_lost_senders (struct object *object);
/* Called before a reply makes a send right.  Requests a notification for when the last send right
   is gone.  */
void object_hand_out (struct object *object);

#endif
