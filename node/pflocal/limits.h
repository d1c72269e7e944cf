/* SPDX-License-Identifier: GPL-2.0-or-later */
/* All limits of the local socket server.  */
#ifndef PFLOCAL_LIMITS_H
#define PFLOCAL_LIMITS_H

#define PFLOCAL_CHANNEL_BYTES (64u << 10) /* waiting in one direction of a connection */
#define PFLOCAL_ATOMIC_BYTES 4096u /* PIPE_BUF: a write of at most this size is never split */
/* A channel holds so much once the data of all channels is above this part of the machine's memory.
   Root and the other users have such a part each, and as much for the rights that travel.  */
#define PFLOCAL_CROWDED_CHANNEL_BYTES (5u << 10)
#define PFLOCAL_PLENTY_PART 32u
#define PFLOCAL_WRITE_BYTES_MAX (1u << 20) /* of one request; a longer write is cut short */
#define PFLOCAL_CONTROL_BYTES_MAX 4096u    /* whole pages: see outgoing_control */
#define PFLOCAL_NAME_BYTES_MAX 128u        /* of a socket's address */
#define PFLOCAL_TIMEOUT_SECONDS_MAX 0x7fffffff
#define PFLOCAL_PORTS_MAX 64u /* rights in one message */
#define PFLOCAL_BACKLOG_MAX 128u
#define PFLOCAL_SEGMENT_BYTES \
  4096u /* small writes to a stream are collected in segments of this size */
#define PFLOCAL_SEGMENT_BYTES_MIN 64u /* of the first one after rights or control data */
#define PFLOCAL_CARGO_COST_BYTES 256u /* for their records, and for that segment */
#define PFLOCAL_PACKET_COST_BYTES \
  64u /* an empty packet counts as this many bytes, which limits their number */
/* SO_SNDBUF and SO_RCVBUF.  So much data fits into a channel, even as 16 packets.  */
#define PFLOCAL_BUFFER_BYTES (PFLOCAL_CHANNEL_BYTES - 16 * PFLOCAL_PACKET_COST_BYTES)
#define PFLOCAL_PARKED_SWEEP_MIN \
  32u /* with more waiting requests, those of dead clients are removed */
/* While a waiting request holds rights, the server looks so often whether its client has died.  */
#define PFLOCAL_RIGHTS_SWEEP_NS 500000000
#define PFLOCAL_WAITING_MAX \
  256u /* requests that wait for one socket; for each one more, the oldest ends */
/* Requests that wait for all sockets of users other than root.  Each one slows down every message.
   For each one more, the oldest of the most crowded socket ends.  */
#define PFLOCAL_RESTRICTED_WAITING_MAX 2048u
#define PFLOCAL_REQUEST_BYTES_MAX (32u << 10)

/* After a search for lost sockets, the next one waits so many times as long as this one took.  */
#define PFLOCAL_SEARCH_PAUSE_FACTOR 9
#define PFLOCAL_SEARCH_PAUSE_MS_MAX 1000

/* The time of day can be set, so a timer reads it again after this time.  */
#define PFLOCAL_CLOCK_LOOK_NS 1000000000

/* All sockets may use one fourth of the machine's memory.  */
#define PFLOCAL_MEMORY_PART 4u
#define PFLOCAL_MEMORY_BYTES_UNKNOWN (32u << 20) /* if the machine's memory is unknown */
/* Each socket counts as this many bytes, even if it is empty.  They cover a crowded channel, its
   one further packet, and their records.  The pools limit all other data.  */
#define PFLOCAL_SOCKET_BYTES (16u << 10)
#define PFLOCAL_PORT_BYTES 1024u /* an object of this server, and the kernel's record of its port */

#endif
