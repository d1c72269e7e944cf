/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The objects behind this server's receive rights, found by port name.  */
#ifndef INET_OBJECT_H
#define INET_OBJECT_H

#include "mach_calls.h"

enum object_kind {
  object_control, /* the translator's control port */
  object_root,    /* the protocol family: /servers/socket/2 */
  object_socket,
  object_address,
  object_interrupt, /* of the network card */
};

struct object
{
  enum object_kind kind;
  mach_port_t port;
  struct object *next_in_bucket;
};

/* Creates the port set in which all objects have their ports.  */
kern_return_t objects_open (mach_port_t *port_set);
/* Makes a receive right for OBJECT, whose memory stays the caller's.  */
kern_return_t object_open (struct object *object, enum object_kind kind);
/* Destroys the receive right, and senders get a dead name.  */
void object_close (struct object *object);
/* See ending_ports_take.  */
bool objects_take_marker (const mach_msg_header_t *message);
struct object *object_find (mach_port_t port);
/* Requests one no-senders notification, which comes to the object itself.  */
void object_notify_no_senders (struct object *object, mach_port_mscount_t after);

#endif
