/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Socket addresses: as names (struct sockaddr) and as ports.

   In messages an address is a port of the socket server, which always gives one address the same
   port.  Each open socket remembers the last few, so a datagram to or from a known address takes
   one RPC.  */
#ifndef POSIX_SOCKETS_H
#define POSIX_SOCKETS_H

#include <sys/socket.h>
#include "files.h"

enum {
  SOCKET_ADDRESS_MAX_BYTES = 128, /* the size of sockaddr_storage */
  ADDRESSES_REMEMBERED = 16,      /* per open socket */
};

/* ---- sockets.c */
/* Makes a socket without a descriptor.  TYPE has no flags.  *SOCKET is the caller's.  Returns 0 or
   a Hurd error code.  */
int socket_make (int domain, int type, int protocol, mach_port_t *socket);

/* ---- socket_data.c */
/* Writes a datagram to the peer of SOCKET, whose server has refused that with EADDRNOTAVAIL.
   Returns 0 and the *AMOUNT of bytes, or a Hurd error code.  */
int socket_write_elsewhere (mach_port_t socket, const void *data, size_t size, vm_size_t *amount);
/* Raises SIGPIPE after a write to PORT has failed with EPIPE, unless PORT is a datagram socket.
   PORT may be any file.  */
void socket_raise_broken_pipe (mach_port_t port);
/* Tells whether PORT is a socket on which each write is one message.  PORT may be any file.  */
bool socket_keeps_messages (mach_port_t port);

/* ---- socket_options.c */
/* Reads OPTION, a HURD_SO_*, of SOCKET into VALUE.  *SIZE is the room in bytes, and then the length
   of the value.  Returns 0 or a Hurd error code.  */
int socket_get_option (mach_port_t socket, int option, void *value, size_t *size);
/* Tells whether FD is a socket with the limit OPTION: SO_RCVTIMEO or SO_SNDTIMEO.  It asks the
   server, because another process may have set the limit.  False if the answer is late.  */
bool socket_has_time_limit (int fd, int option);

/* A server takes a long send in parts, and gives each part the time of SO_SNDTIMEO.  Its short
   count does not tell whether that time is over.  So the sender looks at the clock, too.
   As on Linux, the time is for each part on a local socket, and for the whole call with TCP.  */
struct send_time
{
  long begun_ns; /* of the part or the call; monotonic; 0: the clock was not read */
  long limit_ns; /* 0: there is none; negative: the server was not asked */
  bool is_tcp;
};
/* Returns the record for a send that begins now.  */
struct send_time socket_send_begins (void);
/* Tells whether the send has used up its time.  If not, the next part begins.  PORT may be
   any file.  */
bool socket_send_is_late (mach_port_t port, struct send_time *time);

/* ---- interfaces.c */
/* Tells whether the ioctl REQUEST is one for interfaces_control.  */
bool interfaces_serve (unsigned request);
/* Serves such an ioctl for the machine where the program runs.  ARGUMENT is the program's, and may
   be missing.  Returns 0 or a Hurd error code: ENOTTY if SOCKET is none, ENODEV for an unknown
   interface.  */
int interfaces_control (mach_port_t socket, unsigned request, void *argument);

/* ---- socket_address.c */
/* Gets the address port for NAME from the server of SOCKET.  *PORT is a new reference of the
   caller's.  Returns 0 or a Hurd error code.  */
int address_port (struct open_port *socket, const struct sockaddr *name, socklen_t size,
                  mach_port_t *port);
/* Gets the name of the address PORT, and takes PORT over.  Writes at most *SIZE bytes; *SIZE
   becomes the full length.  A null port has no name, and *SIZE becomes 0.  */
int address_name (struct open_port *socket, mach_port_t port, struct sockaddr *name,
                  socklen_t *size);
/* The same for a call that has succeeded, and may tell a peer's name.  Only drops PORT if another
   argument is null.  False: NAME's memory is missing.  */
bool address_tell (struct open_port *socket, mach_port_t port, struct sockaddr *name,
                   socklen_t *size);
/* Makes an address port for the local socket SOCKET, which others see as NAME.  SIZE is that of a
   struct sockaddr_un at most.  The caller owns *PORT.  */
int address_make_local (mach_port_t socket, const void *name, socklen_t size, mach_port_t *port);
/* Makes address_name remember that PORT has this name.  PORT stays the caller's.  */
void address_remember (struct open_port *socket, mach_port_t port, const void *name,
                       socklen_t size);
/* A local socket reaches only addresses of its own server.  A stand-in acts for it in another.  */
struct stand_in
{
  mach_port_t port;
  /* The socket is a named datagram socket.  It keeps its descriptor, because answers arrive
     there.  */
  bool only_sends;
};
/* Makes a stand-in with SOCKET's type, name, time limits and O_NONBLOCK, in the server of ADDRESS.
   On success its port is the caller's.  EADDRNOTAVAIL if ADDRESS is not that of a local socket.  */
int socket_make_stand_in (mach_port_t socket, mach_port_t address, struct stand_in *made);
/* Drops the address ports and frees the memory.  */
void address_cache_free (struct address_cache *cache);
/* For fork: between these calls no other thread uses a cache of addresses.  */
void address_fork_prepare (void);
void address_fork_done (void);

/* ---- socket_batch.c */
struct batch_result
{
  mach_port_t address; /* the sender's address, a reference of the caller's */
  size_t size;
  char control[64];
  size_t control_size;
  int flags;
};

/* Makes SOCKET send and receive much data inline.  Its server must support that.  */
void socket_batch_enable (struct open_port *socket);
/* Frees the buffers of a socket.  */
void socket_batch_free (struct socket_batch *batch);
/* Send and receive inline.  False if SOCKET cannot do that now: nothing has happened, and the
   caller uses the ordinary request.  Otherwise *ERROR is the result, a Hurd error code.  */
bool socket_batch_send (struct open_port *socket, mach_port_t address, int flags, const void *data,
                        size_t size, vm_size_t *amount, int *error);
bool socket_batch_receive (struct open_port *socket, struct batch_result *result, int flags,
                           void *data, size_t size, int *error);

#endif
