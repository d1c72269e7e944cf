/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Local sockets, their ports and their addresses. */
#ifndef PFLOCAL_SOCKET_H
#define PFLOCAL_SOCKET_H

#include <edges.h>
#include <hurd_abi.h>

#include "channel.h"
#include "counter.h"
#include "objects.h"

enum socket_type {
  TYPE_STREAM = 1,
  TYPE_DATAGRAM = 2,
  TYPE_PACKETS = 5,
  TYPE_COUNTER = HURD_SOCK_COUNTER
}; /* SOCK_STREAM, SOCK_DGRAM, SOCK_SEQPACKET, and Drove's own */

struct socket;
struct fifo;
struct fifo_end;

/* The address of a socket or of a named pipe.  Sockets and packets have references to it.  So has
   its port, while a client has a send right.  */
struct address
{
  struct object object;
  char *name; /* as it came from the program that bound it, or NULL */
  size_t name_bytes;
  unsigned references;
  bool trusted; /* only a file server of root has the port, so the ids in its requests are true */
  bool taken;   /* it was bound once; by a second bind a client could pose as the server */
  bool is_none; /* of the family AF_UNSPEC: a connect to it ends a datagram socket's connection */
  struct socket *bound;          /* no reference; NULL if no socket has this address */
  struct fifo *fifo;             /* one reference; NULL until somebody uses it as a pipe */
  struct address *next_abstract; /* in abstract.c's list */
};

/* Waiting requests, the oldest first (parked.c).  All zero at first.  */
struct parked_queue
{
  struct parked *first, **end;
  struct parked_queue *next, **link; /* in the chain of the sockets' queues that are not empty */
};

/* The open modes that can change.  O_APPEND has no effect, but F_GETFL tells it.  */
#define SOCKET_MODES (HURD_O_NONBLOCK | HURD_O_APPEND)

struct socket
{
  unsigned references;
  enum socket_type type;
  struct channel *in, *out; /* NULL if there is no other side; a datagram socket always has IN */
  struct address *name, *peer_name;
  mach_port_t far_peer; /* a right to the peer's address, if another server has it; or null */
  bool listening, connected;
  struct socket **backlog; /* connections that are not accepted yet, one reference each */
  unsigned backlog_count, backlog_limit;
  int modes; /* of SOCKET_MODES */
  bool restricted;
  bool is_muted;                             /* a datagram socket that may not send any more */
  bool is_pipe;                              /* made by pipe(), and used in one direction */
  int64_t read_timeout_ns, write_timeout_ns; /* 0: a request waits for ever */
  bool touched;
  struct edges edges;
  unsigned in_seen, out_seen;   /* the changes of the channels that EDGES knows of */
  unsigned waiting;             /* requests, see parked.c */
  struct parked_queue selects;  /* those of them that do not wait in the line (parked.h) */
  struct attributes attributes; /* see socket_attributes */
  pid_t owner;
  pid_t process, peer_process; /* as HURD_SO_PEERCRED tells */
  unsigned reached_in;         /* for travel.c */
  struct socket *next_reached;
  struct counter *counter; /* of TYPE_COUNTER, else NULL */
  struct fifo_end *end;    /* if this is an end of a named pipe (fifo.h), else NULL */
};

/* A port of a socket.  Several ports can share one socket.  */
struct user
{
  struct object object;
  struct socket *socket;
  bool is_reopened; /* a pipe that was opened again has modes of its own */
  int modes;
  unsigned travels;       /* how many times the port is in the data of sockets (travel.h) */
  struct user *next_over; /* in travel.c's list */
};

/* Makes a socket; the caller owns the reference.  All restricted sockets together may have half of
   the memory.  NULL if there is no memory.  */
struct socket *socket_make (enum socket_type type, bool restricted);
/* Returns the pool of root, or of RESTRICTED users.  */
struct channel_pool *socket_pool (bool restricted);
/* Makes a channel in that pool.  NULL if there is no memory.  */
struct channel *socket_channel_make (bool packets, bool restricted);
/* Counts BYTES for a socket, and stops counting them.  False: there is not so much memory.  */
bool socket_claim (bool restricted, size_t bytes);
void socket_release (bool restricted, size_t bytes);
struct socket *socket_ref (struct socket *socket);
void socket_drop (struct socket *socket); /* the last reference closes the connection */
/* Tells whether SENDER may write to TO.  A connected datagram socket hears only its peer.  */
bool socket_may_send (const struct socket *sender, const struct channel *to);
/* Makes another port of SOCKET, for a reply that makes a send right.  A RESTRICTED port counts
   like a restricted socket.  */
error_t user_make (struct socket *socket, bool restricted, struct user **made);
/* Returns the SOCKET_MODES that apply to USER.  */
int *user_modes (struct user *user);
/* Destroys the port, and ends the requests that wait on it.  */
void user_close (struct user *user);

error_t address_make (bool restricted, struct address **made);
/* Tells whether programs have bound so many names that they get no more.  */
bool address_names_are_full (void);
struct address *address_ref (struct address *address);
void address_drop (struct address *address);
/* Gets the address of SOCKET, and makes one first if there is none.  */
error_t socket_get_name (struct socket *socket, struct address **name);
/* Drops the address of SOCKET, if it has one.  An accepted socket only shares its listener's
   address, so that one stays bound.  */
void socket_forget_name (struct socket *socket);

/* Connects the two sockets in both directions.  */
error_t socket_pair (struct socket *one, struct socket *other);
/* Returns 0 if CLIENT may connect.  EOPNOTSUPP if it listens.  EISCONN if it is connected and is no
   datagram socket.  */
error_t socket_check_connectable (const struct socket *client);
/* Connects CLIENT to the listening socket at ADDRESS.  EAGAIN if too many connections wait to be
   accepted.  */
error_t socket_connect_to (struct socket *client, struct address *address);
/* Connects the datagram socket CLIENT to ADDRESS, a port of another server.  Takes the right over
   on success.  Writes then fail with EADDRNOTAVAIL, and the program sends its data to that
   server.  */
error_t socket_connect_far (struct socket *client, mach_port_t address);
error_t socket_listen_with (struct socket *socket, unsigned backlog);
/* Returns the connection that has waited longest, with its reference; NULL if there is none.  */
struct socket *socket_next_connection (struct socket *listener);
enum { SHUT_READING, SHUT_WRITING, SHUT_BOTH };
/* HURD_SHUT_PIPE may be added to DIRECTION.  */
error_t socket_shut (struct socket *socket, int direction);
/* Frees the rights, the memory and the address of CARGO.  */
void cargo_drop (struct cargo *cargo);

/* ---- socket_status.c */

/* Returns the bytes that a read can get.  Both ends of a pipe tell the same.  */
size_t socket_readable (const struct socket *socket);
/* Returns the attributes of SOCKET.  The two ends of a pipe share them.  */
struct attributes *socket_attributes (struct socket *socket);
/* Gives TYPES, which are HURD_SELECT_*, another edge, and marks SOCKET for parked_retry.  */
void socket_renew (struct socket *socket, int types);
/* Returns the answer to an io_select for the types in REQUEST, or 0 if it has to wait.  */
int socket_select (struct socket *socket, int request);

#endif
