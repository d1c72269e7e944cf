/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The link: reliable, encrypted messages over datagrams.

   A `struct link` is one endpoint: a static key and any number of peers.  It does no I/O, and has
   no clock, no threads and no global state.  The caller passes datagrams and the time in, and takes
   datagrams and events out.  A driver's loop is

     for each waiting datagram:   link_input (...)
     link_tick (link, now)        (after the inputs: see link_tick)
     while (link_event (...))     handle it; that may call link_send
     while ((n = link_output (...)) > 0)   send n bytes to *to
     sleep until a datagram comes, or link_deadline () is reached

   A session lasts from one handshake between two endpoints until either of them ends it; its keys
   are renewed meanwhile.  Within a session, each message is delivered exactly once, and in order
   within its stream.  A stream is any 64-bit number.  It needs no opening, costs nothing when idle,
   and never waits for the losses of another stream.  When a session ends, both endpoints drop the
   messages that have not arrived.

   Times are microseconds of one monotonic clock of the caller's, never 0.  A time before the latest
   one counts as the latest one.  Sizes are bytes.  The caller protects each endpoint by a lock;
   only buffers may be dropped without it.

   libsodium is the only library used.  The engine does not call sodium_init.  A caller that does
   gets fast implementations of the cipher, which may be slower on an emulated machine.  */
#ifndef DR_LINK_H
#define DR_LINK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/base/alloc.h"
#include "core/base/buf.h"
#include "core/base/status.h"
#include "core/link/limits.h"

#define LINK_KEY_BYTES 32u
#define LINK_ADDRESS_BYTES_MAX 32u
/* The smallest and the greatest `datagram_bytes` of a configuration.  */
#define LINK_DATAGRAM_BYTES_MIN 512u
#define LINK_DATAGRAM_BYTES_MAX 65507u
/* Each message counts this much more than its contents in every limit on bytes.  */
#define LINK_MESSAGE_OVERHEAD_BYTES 256u
/* Messages up to this size are sent before larger ones.  */
#define LINK_SMALL_MESSAGE_BYTES 16384u
#define LINK_NEVER UINT64_MAX

struct link;
struct link_peer;

/* A peer's address.  The engine only compares its bytes.  `bytes` is 0 if there is no address.  */
struct link_address
{
  uint8_t bytes;
  uint8_t data[LINK_ADDRESS_BYTES_MAX];
};

/* The parts of one datagram for a cipher.  All memory stays the engine's.  */
struct link_text
{
  uint8_t *data; /* encrypted or decrypted in place */
  size_t bytes;
  uint8_t *tag;      /* LINK_TAG_BYTES */
  const uint8_t *ad; /* associated data, which the tag covers too */
  size_t ad_bytes;
  const uint8_t *key; /* LINK_CIPHER_KEY_BYTES */
  uint8_t nonce[LINK_NONCE_BYTES];
};

/* AES-256-GCM (NIST SP 800-38D).  It is faster than the engine's own cipher where the processor has
   instructions for it.  The caller provides it, because the fast libraries allocate memory.  */
struct link_aes
{
  /* Encrypts the data and writes the tag.  The engine calls it in link_output.  */
  void (*seal) (void *ctx, const struct link_text *text);
  /* Decrypts the data.  False: the tag is wrong.  The engine calls it in link_input.  */
  bool (*open) (void *ctx, const struct link_text *text);
  void *ctx;
};

struct link_config
{
  uint8_t secret_key[LINK_KEY_BYTES]; /* X25519; copied, wiped at destroy */
  /* Differs between any two starts of this endpoint: a boot counter or 64
     random bits.  */
  uint64_t epoch;
  /* Fills OUT with BYTES bytes that nobody can guess.  Must not fail.  The engine calls it in
     link_create, link_input, link_tick, link_connect and link_greet.  */
  void (*random) (void *ctx, void *out, size_t bytes);
  void *random_ctx;
  /* Returns a buffer of exactly BYTES bytes, with one reference, for a received message.  NULL: no
     memory, and the peer sends the message's bytes again.  If the field is NULL, the buffers come
     from dr_buf_new and the endpoint's allocator.  */
  struct dr_buf *(*new_buffer) (void *ctx, size_t bytes);
  void *new_buffer_ctx;

  uint32_t peers_max;      /* at most 65535 */
  uint32_t datagram_bytes; /* of the datagrams sent; any size is received */
  /* Datagrams grow up to this size if the route allows it (RFC 8899).  A value up to datagram_bytes
     means that they do not grow.  A size also passes if the network cuts it into fragments.  */
  uint32_t datagram_bytes_most;
  uint64_t message_bytes_max; /* of one message, sent or received; below 4 GiB */
  /* The limit for messages that have begun to arrive and are not complete, per peer and direction.
     Each counts its contents and LINK_MESSAGE_OVERHEAD_BYTES.  One message above the limit may
     arrive besides.  The handshake carries this value, and a sender keeps to the smaller one of
     both endpoints.  */
  uint64_t assembly_bytes_max;
  /* Limits of a peer's send queue.  Above either one, link_send returns DR_LIMIT.  A quarter of the
     bytes is reserved for messages up to LINK_SMALL_MESSAGE_BYTES.  A larger message of any size is
     accepted if no other larger one is queued.  */
  uint64_t send_bytes_max;
  uint32_t send_messages_max;
  uint64_t window_bytes_max; /* greatest congestion window */

  uint64_t connect_us;      /* LINK_FAILED comes after this time */
  uint64_t dead_us;         /* a peer that is silent for so long is dead */
  uint64_t rekey_us;        /* age at which keys are renewed */
  uint64_t rekey_datagrams; /* datagrams after which keys are renewed */
  uint64_t ack_delay_us;    /* longest delay of an acknowledgement */
  /* Handshakes per second that are answered without asking for cookies.  */
  uint32_t handshakes_per_second;
  /* The bytes of an address from this offset on name its host.  All addresses of a host share one
     limit for handshakes.  */
  uint8_t address_host_offset;
  /* If it has functions, the endpoint offers AES-256-GCM to its peers.  */
  struct link_aes aes;
};

/* Sets every field but secret_key, epoch and random to its default: 64 peers (more cost nothing),
   1452-byte datagrams, 1 GiB messages, 64 MiB assembly, send queue 64 MiB / 65536 messages, window
   4 MiB, connect 10 s, dead 10 s, rekey 120 s / 2^20 datagrams, ack delay 15 ms, 50 handshakes per
   second, each address a host, no AES.  The three others become zero.  */
void link_config_default (struct link_config *config);

/* Creates an endpoint in *LINK, which the caller ends with link_destroy.  ALLOC is copied.  It must
   stay usable until the endpoint and all of its buffers are gone.  Fails with DR_INVALID if a limit
   makes no sense or `random` is missing, or with DR_NO_MEMORY.  *LINK is unchanged then.  */
enum dr_status link_create (const struct link_config *config, const struct dr_alloc *alloc,
                            uint64_t now, struct link **link);

/* Frees the endpoint with its peers, queued messages and events.  Sends nothing: to tell the peers,
   call link_close and send the output first.  LINK may be NULL.  */
void link_destroy (struct link *link);

/* Stores the endpoint's own public key in KEY.  */
void link_public_key (const struct link *link, uint8_t key[LINK_KEY_BYTES]);

/* Adds a peer: its handshakes are answered from now on.  The handle in *PEER is valid until
   link_peer_remove.  USER comes back in events.  ADDRESS may be NULL; then only the peer can
   connect.  Fails with DR_INVALID (our own key, a low-order key, a listed key, or a bad address),
   DR_LIMIT (peers_max) or DR_NO_MEMORY.  */
enum dr_status link_peer_add (struct link *link, const uint8_t key[LINK_KEY_BYTES],
                              const struct link_address *address, void *user,
                              struct link_peer **peer);

/* Removes a peer, whose handle becomes invalid.  Its session ends as by link_close, but no event
   tells it.  Events of the peer that were not taken are lost.  */
void link_peer_remove (struct link *link, struct link_peer *peer, uint64_t now);

/* Sets the address for link_connect.  A session that is up stays at its own address.  */
void link_peer_address (struct link_peer *peer, const struct link_address *address);

/* Sets an address that a third node has told, if the peer has no address and no session.  It serves
   one link_connect, whether that succeeds or fails.  So does the address from which a peer began a
   session, which replaces a hint.  Only an address from link_peer_add or link_peer_address
   stays.  */
void link_peer_hint (struct link_peer *peer, const struct link_address *address);

/* Lets the datagrams of the peer's session have up to MOST bytes.  This is for a route that loses
   no fragments, such as one within the machine, and both endpoints must do it.  A long datagram is
   announced: it comes only while its receiver has a part of a message, which came in a datagram of
   config.datagram_bytes.  Without a session this does nothing.  */
void link_peer_raise (struct link_peer *peer, uint32_t most);

/* Replaces config.send_bytes_max by BYTES for the peer's session.  Queued messages stay, even if
   they exceed it.  Without a session this does nothing.  */
void link_peer_limit_queue (struct link_peer *peer, uint64_t bytes);

/* Returns whether a long datagram is announced.  Otherwise a driver can receive with less
   memory.  */
bool link_announced (const struct link *link);

/* Returns the peer with this key, or NULL.  */
struct link_peer *link_peer_find (struct link *link, const uint8_t key[LINK_KEY_BYTES]);

/* Connects to the peer.  One event follows: LINK_UP, or LINK_FAILED after config.connect_us.
   Does nothing if a session is up or being set up.  Fails with DR_INVALID if the peer has no
   address.  */
enum dr_status link_connect (struct link *link, struct link_peer *peer, uint64_t now);

/* Tells the peer that this endpoint has started, by one datagram that begins no session.  A peer
   that has a session with an earlier epoch then asks for new keys, and so gets a new session.  Does
   nothing if the peer has no address, or if a session is up or being set up.  */
void link_greet (struct link_peer *peer);

/* Has the attempt to connect repeat its initiations without the growing pause, until the time
   UNTIL.  The pause is LINK_RETRY_US then, or two round trips.  Without an attempt this does
   nothing.  */
void link_hurry (struct link_peer *peer, uint64_t until);

/* Returns whether the peer of an attempt to connect probably lives: it has sent a greeting, or an
   answer that came too late.  */
bool link_peer_seems_alive (const struct link_peer *peer);

/* Ends the peer's session, or the attempt to connect.  LINK_DOWN (LINK_DOWN_CLOSED) or LINK_FAILED
   follows.  Messages that were not acknowledged may be lost.  One datagram tells the peer, if it
   arrives.  FAULT: the peer broke a protocol above the link, and gets LINK_DOWN_FAULT.  */
void link_close (struct link *link, struct link_peer *peer, bool fault, uint64_t now);

/* Returns whether link_input needs to know where this datagram came from.  Only those do that set
   up a session.  */
bool link_needs_address (const void *datagram, size_t bytes);

/* Handles a received datagram.  It is decrypted in place, and its memory stays the caller's.  A bad
   datagram is only counted.  FROM may be NULL unless link_needs_address says that it is needed.  */
void link_input (struct link *link, uint64_t now, const struct link_address *from, void *datagram,
                 size_t bytes);

/* Does what is due by time.  Call link_input for all waiting datagrams first.  Otherwise, after a
   pause of this process, the peers would seem to have been silent.  Only this call lets a delayed
   acknowledgement or a lazy message leave alone.  A busy driver may make it 90 ms late.  */
void link_tick (struct link *link, uint64_t now);

/* Returns when to call link_tick, and then link_output, at the latest.  The time may have passed.
   LINK_NEVER: nothing is due.  */
uint64_t link_deadline (const struct link *link);

/* Writes the next datagram to BUFFER and its destination to TO.  CAPACITY must be at least
   config.datagram_bytes, datagram_bytes_most and any size given to link_peer_raise.  Returns the
   datagram's size.  0: there is nothing to send until the next input, tick or send.  A datagram
   that the caller does not send counts as lost.  */
size_t link_output (struct link *link, uint64_t now, void *buffer, size_t capacity,
                    struct link_address *to);

/* Queues one message behind the earlier ones of STREAM.  Its contents are those of COUNT slices;
   with COUNT 0 it is empty.
   On success the link takes a reference to the buffer of each slice that is not empty.  It drops
   them when the peer has the whole message, or when the session ends.  The bytes must not change
   until then.
   On failure nothing has changed.  DR_SESSION_OVER: no session is up, or its LINK_UP was not taken
   yet.  DR_LIMIT: the send queue is full, and LINK_WRITABLE will come.  DR_INVALID: the message is
   larger than message_bytes_max.  DR_NO_MEMORY.  */
enum dr_status link_send (struct link *link, struct link_peer *peer, uint64_t stream,
                          const struct dr_slice *slices, size_t count, uint64_t now);

/* Does the same for a message that may wait.  It is sent with the next datagram, or alone after
   LINK_LAZY_US (20 ms).  */
enum dr_status link_send_lazily (struct link *link, struct link_peer *peer, uint64_t stream,
                                 const struct dr_slice *slices, size_t count, uint64_t now);

enum link_event_kind {
  LINK_UP,       /* a session is up, and link_send works */
  LINK_DOWN,     /* the session has ended; another one may follow */
  LINK_FAILED,   /* link_connect has failed */
  LINK_MESSAGE,  /* a message arrived */
  LINK_WRITABLE, /* after DR_LIMIT: the queue is half empty */
};

enum link_down {
  LINK_DOWN_CLOSED = 1, /* this endpoint called link_close */
  LINK_DOWN_PEER,       /* the peer called link_close */
  LINK_DOWN_FAULT,      /* the peer called link_close with FAULT */
  LINK_DOWN_DEAD,       /* the peer was silent for config.dead_us */
  LINK_DOWN_REPLACED,   /* the peer began a new session */
  LINK_DOWN_PROTOCOL,   /* the peer broke the link's own protocol */
  LINK_DOWN_KEYS,       /* the keys are too old, and were not renewed */
  LINK_DOWN_STALLED,    /* the peer answers, but a message does not reach it */
};

struct link_event
{
  enum link_event_kind kind;
  struct link_peer *peer;
  void *user;                  /* from link_peer_add */
  uint64_t session;            /* UP, DOWN, MESSAGE: same number at both ends, never 0 */
  uint64_t peer_epoch;         /* UP: the peer's config.epoch */
  struct link_address address; /* UP */
  enum link_down down;         /* DOWN */
  uint64_t stream;             /* MESSAGE */
  struct dr_buf *message;      /* MESSAGE: one reference, which the caller owns */
};

/* Takes the next event.  False: there is none.  Events of one peer come in order: UP, its messages,
   DOWN, UP...  Take all events each time.  If messages of twice assembly_bytes_max have begun to
   arrive or wait here, further ones are dropped and come again.  */
bool link_event (struct link *link, struct link_event *event);

enum link_state { LINK_IDLE, LINK_CONNECTING, LINK_CONNECTED };

/* The state of one peer, for people and tests.  */
struct link_status
{
  enum link_state state;
  uint64_t session;            /* 0: none */
  struct link_address address; /* of the session, or of the peer if there is none */
  uint64_t rtt_us, rtt_min_us; /* 0: not measured yet */
  uint64_t window_bytes, flight_bytes;
  uint64_t queue_bytes, queue_messages; /* queued, and not yet acknowledged */
  uint64_t assembly_bytes;              /* begun by the peer, and not yet taken */
  uint64_t assembly_small_bytes;        /* of these, in small messages that are not ready */
  uint64_t giant_bytes;                 /* length of a message that arrives beside them, or 0 */
  uint64_t datagrams_sent, datagrams_received;
  uint64_t datagrams_lost;     /* counted as lost; their contents were sent again */
  uint64_t datagrams_spurious; /* counted as lost, but acknowledged later */
  uint64_t messages_sent, messages_received;
  uint64_t bytes_sent, bytes_received; /* contents of messages, each counted once */
  uint64_t rekeys;
  bool aes;                   /* the cipher is AES-256-GCM, not ChaCha20-Poly1305 */
  uint32_t datagram_bytes;    /* present size of the datagrams sent */
  uint64_t message_bytes_max; /* of one message to the peer; 0: there is no session */
};
void link_peer_status (const struct link_peer *peer, struct link_status *status);

/* Counts of the whole endpoint, since link_create.  Each dropped datagram counts in exactly one of
   the dropped_ fields.  */
struct link_counters
{
  uint64_t datagrams_in, datagrams_out;
  uint64_t dropped_garbage;   /* of no known form, or too short */
  uint64_t dropped_index;     /* for none of our keys */
  uint64_t dropped_replay;    /* a number that was seen before, or is too old */
  uint64_t dropped_forged;    /* authentication failed */
  uint64_t dropped_unknown;   /* a good initiation by an unlisted key */
  uint64_t dropped_load;      /* handshakes over the rate */
  uint64_t dropped_memory;    /* no memory, or over a limit; the contents come again */
  uint64_t dropped_late;      /* handshakes that are no longer needed */
  uint64_t handshakes_worked; /* initiations that cost a key exchange */
  uint64_t cookies_sent;
  uint64_t sessions;
};
void link_counters (const struct link *link, struct link_counters *counters);

#endif
