/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One RPC that is being served.  */
#ifndef INET_CALL_H
#define INET_CALL_H

#include "address.h"
#include "message.h"
#include "object.h"
#include "socket.h"

struct call
{
  struct object *object; /* the object whose port the request came to */
  struct request request;
  struct reply *reply;
  mach_port_t reply_port;
  mach_msg_type_name_t reply_type;
  mach_msg_id_t reply_id;
  /* A new port that the reply carries.  It is released if the reply cannot be sent.  */
  struct user *new_user;
  struct root *new_root;
};

/* One open of /servers/socket/2 (object_root).  It makes sockets, and can be read.  */
struct root
{
  struct object object;
  uint64_t offset; /* of the next read of the status */
  bool restricted; /* opened by a user who is not root, or by a peer's; see socket_make */
};
/* Destroys the port of ROOT, and frees it.  */
void root_release (struct root *root);

/* Serves the request in CALL, whose other members are set up.  Returns the code for the reply.
   MIG_NO_REPLY: the reply comes later or never.  The request's body is discarded, or kept by the
   socket.  */
kern_return_t call_serve (struct call *call);

/* Releases the new port, because the reply with it was not sent.  */
void call_release_new (struct call *call);

/* Drops the reply right, and returns MIG_NO_REPLY.  */
kern_return_t call_never_answered (struct call *call);

/* Return the function that serves this message id, or NULL.  */
typedef kern_return_t call_function (struct call *call);
call_function *socket_call (mach_msg_id_t id);
call_function *io_call (mach_msg_id_t id);
call_function *fsys_call (mach_msg_id_t id);

/* Returns the user whose port the call came to.  NULL: it is not a socket's port.  */
static inline struct user *
call_user (struct call *call)
{
  return call->object->kind == object_socket ? (struct user *)call->object : NULL;
}

/* Returns an operation of KIND for this call.  */
struct operation call_operation (struct call *call, enum operation_kind kind);

/* Writes the text that /servers/socket/2 contains, at most LENGTH bytes.  Returns its length.  */
size_t status_text (char *text, size_t length);

/* Get and set socket options.  The values have the Hurd's layout, and at most
   option_value_bytes_max bytes.  Return a Hurd error code.  */
kern_return_t option_get (struct socket *socket, int level, int option, void *value,
                          size_t *length);
kern_return_t option_set (struct socket *socket, int level, int option, const void *value,
                          size_t length);
enum { option_value_bytes_max = 128 };

#endif
