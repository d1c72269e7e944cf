/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sockets.  This header has the common part of streams and datagrams, and the operations that wait.
   One thread runs everything here, and lwIP's callbacks too.  */
#ifndef INET_SOCKET_H
#define INET_SOCKET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <edges.h>
#include <lwip/raw.h>
#include <lwip/tcp.h>
#include <lwip/udp.h>
#include "message.h"
#include "object.h"
#include "packet_queue.h"

enum {
  socket_receive_limit_bytes = 512 << 10, /* default limit for waiting datagrams */
  socket_receive_limit_bytes_min = 4 << 10,
  socket_receive_limit_bytes_max = 8 << 20,
  socket_others_part = 8,               /* of that limit, added for honest senders during a flood */
  socket_datagram_overhead_bytes = 256, /* added to the length of each waiting datagram */
  socket_datagram_bytes_max = 65507,
  socket_segments_max = 64,         /* datagrams in one send or receive call */
  socket_bulk_datagrams = 8,        /* a program that receives so many at once */
  socket_bulk_reader_ms = 10,       /* ... asks for more within this time */
  socket_read_bytes_max = 1 << 20,  /* in one reply */
  socket_kept_bytes_max = 64 << 10, /* of a write that waits; the writer sends the rest again */
  sockets_kept_bytes_max
  = 32 << 20, /* of all writes to root's sockets that wait, and as much for the others */
  socket_scarce_bytes_max = 16 << 10, /* of data that nobody reads, while memory is scarce */
  socket_waitall_bytes_max = socket_scarce_bytes_max, /* a peek waits for no more */
  /* The rest of a stream's queue is for its last data: a window, in pieces of about 64 KiB.  */
  socket_segments_unread_max = packet_queue_packets_max - 2 * (TCP_WND / 0xffff + 1),
  /* The time for which a closed connection keeps data of which the peer takes nothing.  */
  socket_orphan_ms = 10 * 60 * 1000,
  socket_orphan_scarce_ms = 30 * 1000, /* while memory is scarce */
  socket_backlog_max = 128,
  socket_keep_seconds_max = 32767, /* TCP_KEEPIDLE and TCP_KEEPINTVL, as on Linux */
  socket_keep_count_max = 127,
  socket_waiting_max
  = 256, /* requests that wait for one socket; for each one more, the oldest ends */
  sockets_waiting_many = 24576, /* requests for all sockets of root, or for all others */
  socket_waiting_few = 8,       /* replaces socket_waiting_max while that many wait */
  socket_users_max = 16,        /* ports of one socket; further duplicates share one */
  roots_max = 2048,             /* opens of the server by root, and as many by the others */
  sockets_max = 1024,
  sockets_restricted_max = sockets_max / 2, /* of users who are not root, together */
};

enum socket_type { socket_stream = 1, socket_datagram = 2, socket_raw = 3 };

/* Options of IPPROTO_UDP, by Linux's numbers.  The Hurd has none.  */
enum { udp_segment = 103, udp_coalesce = 104 };
/* Options of IPPROTO_IP, by Linux's numbers.  Fragments are allowed, or forbidden.  */
enum { ip_mtu_discover = 10, ip_pmtudisc_dont = 0, ip_pmtudisc_do = 2 };

enum socket_state {
  socket_unconnected,
  socket_listening,
  socket_connecting,
  socket_connected,
  socket_ended, /* a stream whose connection has ended or failed */
};

/* An address in network byte order.  */
struct place
{
  uint32_t ip;
  uint16_t port;
};

/* The options of IPPROTO_TCP.  The socket keeps them, because lwIP's listeners have no room.  */
struct stream_options
{
  bool no_delay;
  uint32_t keep_idle_ms, keep_interval_ms, keep_count;
};

struct socket
{
  enum socket_type type;
  int protocol;
  enum socket_state state;
  union
  { /* NULL if a stream's connection has ended */
    struct tcp_pcb *tcp;
    struct udp_pcb *udp;
    struct raw_pcb *raw;
  };
  unsigned users;      /* number of ports */
  kern_return_t error; /* reported once, by the next call */
  bool nonblocking;
  bool appends;      /* O_APPEND has no effect, but F_GETFL tells it */
  bool end_of_input; /* the peer has closed its side */
  bool input_shut, output_shut;
  bool reset_on_close;        /* SO_LINGER with zero seconds */
  bool told;                  /* a program knows that the stream is connected */
  struct place local, remote; /* of a connected stream */
  struct stream_options stream_options;
  struct packet_queue input;
  struct edges edges;
  enum socket_state state_seen; /* by the last select */
  size_t receive_limit;
  uint64_t drops;
  uint64_t receive_timeout_ms, send_timeout_ms; /* 0: no limit */
  struct operation *waiting, **waiting_end;
  unsigned waiting_count;
  /* A listening socket's connections that no program has accepted yet.  */
  struct socket *ready, **ready_end;
  unsigned ready_count;
  struct socket *next_ready;
  bool wake_due, restricted;
  struct socket *next_due;
  uint16_t segment_bytes;      /* UDP_SEGMENT: sent data is cut into datagrams of this length */
  bool never_fragment;         /* IP_MTU_DISCOVER: datagrams that need fragments are refused */
  bool coalesce;               /* UDP_GRO: datagrams of one length are received as one */
  bool records;                /* UDP_RECORDS: all datagrams that wait are received together */
  struct socket *next, **link; /* list of all sockets */
};

/* One port of a socket.  io_duplicate makes more.  */
struct user
{
  struct object object;
  struct socket *socket;
};

enum operation_kind {
  operation_receive, /* socket_recv */
  operation_read,    /* io_read */
  operation_send,    /* socket_send, io_write */
  operation_select,
  operation_accept,
  operation_connect,
};

/* A request that is being tried, or that waits.  */
struct operation
{
  struct operation *next;
  enum operation_kind kind;
  struct user *user;
  mach_port_t reply_port; /* a right that we own until the reply is sent */
  mach_msg_type_name_t reply_type;
  mach_msg_id_t reply_id;
  uint64_t deadline_ms; /* 0: none */
  int flags;            /* MSG_*, or io_select's types */
  size_t amount;        /* bytes that the caller wants */
  struct place to;      /* datagrams: the destination */
  bool has_to;
  const char *data; /* the next byte to send: in the request, or behind a waiting operation */
  size_t length, done;
  size_t kept_bytes; /* of data behind a waiting operation */
  bool restricted;   /* of a waiting operation: as its socket */
  /* The data that leaves the socket when the reply was sent.  */
  size_t take_bytes;
  unsigned take_packets;
  struct user *new_user; /* accept: the first port of the new connection */
};

/* The result of an operation that has to wait.  Other results are success or errors.  */
enum { operation_waits = MIG_NO_REPLY };

/* ---- socket.c ---- */

/* Makes a socket.  RESTRICTED sockets leave some for root.  */
kern_return_t socket_make (int type, int protocol, bool restricted, struct socket **result);
/* Makes a socket for a connection that lwIP has accepted.  NULL: no memory.  */
struct socket *socket_of_connection (struct tcp_pcb *connection, const struct socket *listener);
/* Makes a new port for the socket.  The caller's reply makes the send right.  */
kern_return_t user_create (struct socket *socket, struct user **result);
/* Ends a port of a socket, when nobody can use it any more.  The last one ends the socket.  */
void user_release (struct user *user);
void socket_destroy (struct socket *socket);
kern_return_t socket_take_error (struct socket *socket);
kern_return_t socket_bind_place (struct socket *socket, struct place place);
/* Returns whether SOCKET may not have PLACE, even with SO_REUSEADDR.  A listener shares its place
   with nobody.  Root shares no port with other users, because they could take its packets.  */
bool socket_place_is_taken (const struct socket *socket, struct place place);
/* Returns success also if a stream is still connecting.  */
kern_return_t socket_connect_place (struct socket *socket, struct place place);
/* Returns whether IP, in network order, is 0.0.0.0 or an address of this machine.  */
bool socket_address_is_ours (uint32_t ip);
struct place socket_local (const struct socket *socket);
bool socket_remote (const struct socket *socket, struct place *place);
/* Returns the answer to an io_select for the types in REQUEST, or 0 if it has to wait.  */
int socket_select (struct socket *socket, int request);
kern_return_t error_of (err_t error); /* converts lwIP's error */
struct socket *sockets_first (void);
unsigned sockets_count (void);

static inline bool
place_is_none (struct place place)
{
  return !place.ip && !place.port;
}

/* ---- stream.c ---- */

kern_return_t stream_open (struct socket *socket);
/* Gives SOCKET a connection that LISTENER has accepted, and the listener's options.  */
void stream_adopt (struct socket *socket, struct tcp_pcb *connection,
                   const struct socket *listener);
/* Tells lwIP the socket's stream_options.  */
void stream_apply_options (struct socket *socket);
void stream_close (struct socket *socket);
kern_return_t stream_listen (struct socket *socket, int backlog);
kern_return_t stream_connect (struct socket *socket, struct place place);
kern_return_t stream_shutdown (struct socket *socket);
/* Gives lwIP as much data as it takes.  Success: it has taken all.  operation_waits: it has
   not.  */
kern_return_t stream_try_send (struct socket *socket, struct operation *operation);
void stream_taken (struct socket *socket, size_t bytes); /* tells lwIP that there is room */
/* Returns whether the socket refuses further data until a program reads.  */
bool stream_is_full (const struct socket *socket);
bool stream_writable (const struct socket *socket);

/* ---- datagram.c: UDP and raw ---- */

/* Called once, at the start.  False: no memory.  */
bool datagram_prepare (void);
kern_return_t datagram_open (struct socket *socket);
void datagram_close (struct socket *socket);
kern_return_t datagram_send (struct socket *socket, struct operation *operation);

/* ---- attempt.c ---- */

/* Tries OPERATION once, and writes its answer to REPLY.  Returns operation_waits if it must
   wait.  */
kern_return_t operation_try (struct socket *socket, struct operation *operation,
                             struct reply *reply);
/* Removes the contents of a reply from the socket, after the reply was sent.  */
void operation_commit (struct socket *socket, struct operation *operation);

/* ---- operation.c ---- */

/* Tries the operation.  Returns the code for its reply, in which the results are written.
   MIG_NO_REPLY: the operation waits, and owns the reply right from now on.  The data stays the
   caller's.  */
kern_return_t operation_start (struct operation *operation, struct reply *reply, bool may_wait);
/* Answers the requests that need not wait any more, because SOCKET has changed.  */
void socket_wake (struct socket *socket);
/* Does the same after all packets at hand went through lwIP.  Packets of one batch are then read
   together, and callers do not run in between.  */
void socket_wake_later (struct socket *socket);
void sockets_wake_due (void);
void socket_wake_forget (struct socket *socket);
/* Answers the waiting operations of USER with CODE.  USER NULL: those of all users of the
   socket.  */
void operations_cancel (struct socket *socket, struct user *user, kern_return_t code);
/* Answers the operations whose time is over.  Returns when to call again; 0: no operation has a
   deadline.  */
uint64_t operations_expire (uint64_t now_ms);
/* Drops the operations whose callers have died.  */
void operations_sweep (void);
unsigned operations_waiting (void);
/* Tells whether a program has just taken many datagrams, and no request has had to wait since.  */
bool operations_expect_reader (void);

/* Returns the address to which packets for PLACE go.  0.0.0.0 means this machine.  */
static inline uint32_t
place_destination (struct place place)
{
  return place.ip ? place.ip : PP_HTONL (IPADDR_LOOPBACK);
}

#endif
