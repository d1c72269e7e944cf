/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Descriptors that travel with a message between local sockets (SCM_RIGHTS).  The message carries a
   send right for each.  */
#ifndef POSIX_SOCKET_RIGHTS_H
#define POSIX_SOCKET_RIGHTS_H

#include <mach.h>
#include <stdbool.h>
#include <sys/socket.h>

struct open_port;

enum { RIGHTS_MAX = 64 }; /* in one message; the server has the same limit */

struct socket_rights
{
  unsigned count;
  mach_port_t ports[RIGHTS_MAX]; /* send rights */
};

/* Collects the rights to the descriptors in the control messages of MESSAGE.  The caller drops them
   with socket_rights_drop.  Returns 0 or a negative errno value.  */
long socket_rights_take (const struct msghdr *message, struct socket_rights *rights);
void socket_rights_drop (struct socket_rights *rights);
/* Makes descriptors of the received RIGHTS and takes them over.  Writes the control message at the
   start of MESSAGE's buffer, and its length.  Returns MSG_CTRUNC if some did not fit, otherwise
   0.  */
int socket_rights_install (struct msghdr *message, struct socket_rights *rights,
                           bool close_on_exec);

/* Writes the struct ucred for ANSWER to TO, which may be the same memory.  ANSWER has SIZE bytes of
   HURD_SO_PEERCRED's value.  Without a user in it, the other side is nobody.  */
void socket_credentials_convert (void *to, const void *answer, size_t size);

/* Adds the other side's ids to MESSAGE (SCM_CREDENTIALS), which has ROOM bytes for control
   data and may have rights already.  Returns MSG_CTRUNC if there is no room, else 0.  */
int socket_credentials_add (struct open_port *socket, struct msghdr *message, size_t room);

#endif
