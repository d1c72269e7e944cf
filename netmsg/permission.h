/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests that do more than use a file.

   A peer finds the servers of this machine below /servers, as it finds files. Most of them decide
   by the user or the mode of the file. This table lists the requests that they would grant to any
   program of this machine. netmsg checks them when they arrive.  */
#ifndef NETMSG_PERMISSION_H
#define NETMSG_PERMISSION_H

#include <mach/message.h>
#include <stdbool.h>

enum permission {
  PERMISSION_FILES,   /* any peer that reaches the port may send the request */
  PERMISSION_RUN,     /* only a peer with run= in its line */
  PERMISSION_RUN_ONE, /* the same; the request starts one of the programs that run= counts */
  PERMISSION_NOBODY,  /* only programs of this machine */
};

/* Returns what a peer needs to send REQUEST.  */
enum permission permission_needed (const mach_msg_header_t *request);

/* Returns whether REQUEST sets a passive translator, which the next lookup would run here.  A
   symbolic link or a special file is no such translator.  REQUEST's memory must be resident.  */
bool permission_names_program (const mach_msg_header_t *request);

/* Returns whether REQUEST, a file_set_translator, makes a socket.  The bare node's tmpfs then takes
   the active port as the socket's address, and gives it no parent.  */
bool permission_binds_socket (const mach_msg_header_t *request);

/* Returns whether any peer may send a message with the id of REQUEST's reply.  */
bool permission_reply_is_harmless (const mach_msg_header_t *request);

/* Returns whether REQUEST asks for a translator's control port.  Servers give it to the owner of
   the mount point.  But its holder can name any user, so among peers only root may have it.  */
bool permission_wants_control (const mach_msg_header_t *request);

#endif
