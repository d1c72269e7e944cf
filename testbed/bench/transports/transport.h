/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The transports that the benchmark compares.  Each moves bytes one way between two processes, and
   encrypts them.  */
#ifndef TRANSPORT_H
#define TRANSPORT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define MESSAGE_BYTES 65536u
/* The longest datagram that the datagram transports send: that of netmsg.  */
#define DATAGRAM_BYTES 8952u

struct transport
{
  const char *name, *what;
  int type; /* of the socket: SOCK_STREAM or SOCK_DGRAM */
  /* Runs one end; SOCKET is connected to the other one's.  The receiver returns when BYTES have
     arrived in its memory.  The sender sends them in parts of MESSAGE_BYTES, and then serves the
     receiver until this process is killed.  */
  void (*run) (int socket, bool sender, uint64_t bytes);
};

extern const struct transport by_link, by_link_aes, by_link_aes_sodium;
extern const struct transport by_tls, by_tls_aes, by_quic, by_quic_aes;

/* Ends this process with the name of what went wrong.  */
[[noreturn]] void fail (const char *what);

/* One end of a transport that makes datagrams and has no loop of its own.  */
struct datagram_end
{
  void (*input) (struct datagram_end *end, uint8_t *datagram, size_t bytes);
  /* Writes the next datagram of at most DATAGRAM_BYTES.  0: there is none now.  */
  size_t (*output) (struct datagram_end *end, uint8_t *datagram);
  /* Does what is due, and queues more to send.  Called when all waiting datagrams are handled.  */
  void (*turn) (struct datagram_end *end);
  /* Returns when to call `turn' again at the latest, by the clock of now_ns.  */
  uint64_t (*deadline) (struct datagram_end *end);
  uint64_t left; /* bytes that have not been sent, or have not arrived */
};

uint64_t now_ns (void);

/* Runs END over SOCKET.  A receiver returns when nothing is left; a sender never does.  */
void run_datagrams (int socket, bool sender, struct datagram_end *end);

#endif
