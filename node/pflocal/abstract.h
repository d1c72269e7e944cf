/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Linux's abstract names.  Such a name begins with a zero byte, has no file, and ends with its
   socket.  Each type of socket has its own names.

   No permissions protect these names.  So restricted sockets can neither bind nor reach them, and
   that includes the sockets that other nodes make through an address.  */
#ifndef PFLOCAL_ABSTRACT_H
#define PFLOCAL_ABSTRACT_H

#include "socket.h"

/* Records ADDRESS, if its name is abstract, because SOCKET is about to be bound to it.  The record
   has no reference.  EADDRINUSE if another socket has the name, EACCES if SOCKET is restricted.  */
error_t abstract_add (const struct socket *socket, struct address *address);
/* Ends that record, because the socket of ADDRESS gives it up.  */
void abstract_remove (struct address *address);
/* Returns the address that SOCKET reaches by WANTED: the bound one with the same abstract name, or
   else WANTED itself.  The result has no new reference.  */
struct address *abstract_resolve (const struct socket *socket, struct address *wanted);

#endif
