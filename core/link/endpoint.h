/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The endpoint and its peers, shared by three files: endpoint.c has the public functions,
   handshake.c makes sessions and keys, and peer.c has the rest of a peer's life.  */
#ifndef DR_LINK_ENDPOINT_H
#define DR_LINK_ENDPOINT_H

#include "core/link/guard.h"
#include "core/link/link.h"
#include "core/link/noise.h"
#include "core/link/packet.h"
#include "core/link/session.h"

/* An initiation of ours, as far as it is needed to measure the round trip.  */
struct past_try
{
  uint32_t local;
  uint64_t time; /* 0: none */
};

/* Our own handshake with a peer, while it is under way.  */
struct attempt
{
  bool active;      /* an initiation is out and may be answered */
  bool unsent;      /* it, or a greeting, still has to go */
  uint32_t local;   /* our receiver index */
  uint64_t session; /* whose keys are renewed; 0: a new session */
  unsigned tries;
  unsigned answers;    /* answers to this initiation that were examined */
  uint64_t retry_time; /* when to go on; 0: never */
  uint64_t started;    /* time of this initiation */
  uint64_t round_trip; /* of the latest answer that came too late; 0: none */
  struct past_try past[LINK_PAST_TRIES];
  struct noise noise;
  uint8_t datagram[INITIATION_BYTES];
};

/* An initiation that was answered.  Its keys wait for the first datagram under them: that one
   proves that the initiator is there and not replayed.  */
struct half_open
{
  bool used, unsent;
  uint64_t created, expires;
  uint64_t epoch;
  uint64_t sent_after; /* the counter of our last initiation before the response left */
  bool renews;         /* keys for the session terms.id that we have */
  struct session_terms terms;
  struct keypair key;
  struct link_address address;
  uint8_t datagram[RESPONSE_BYTES];
};

/* One start of a peer, remembered against replays.  */
struct known_epoch
{
  bool used, had_session;
  uint64_t epoch;
  uint64_t counter; /* of the latest initiation that was answered; 0: none */
};

/* A small datagram that belongs to no living session.  */
struct note
{
  struct link_address to;
  uint8_t bytes;
  uint8_t datagram[LINK_NOTE_BYTES];
};

struct link_peer
{
  struct link *link;
  uint32_t slot; /* low 16 bits of this peer's receiver indices */
  void *user;
  uint8_t key[LINK_KEY_BYTES];
  uint8_t shared[NOISE_KEY_BYTES]; /* of both static keys */
  uint8_t mac1_key[GUARD_KEY_BYTES], cookie_key[GUARD_KEY_BYTES];
  struct link_address address; /* where to connect to */
  bool learnt;                 /* ... from a hint or the peer's initiation; it serves once */
  bool preferred;              /* in a tie our initiation counts */

  struct session *session; /* alive */
  struct session *ended;   /* DOWN is still to be told */
  bool failed;             /* FAILED is still to be told */
  struct note closing;     /* tells the peer of its last session's end; 0 bytes: none waits */

  bool wanted;  /* we are connecting */
  bool owed;    /* link_connect's event was not taken yet */
  bool greeted; /* its greeting came after the last session began or the last attempt failed */
  uint64_t give_up_time;
  uint64_t hurry_until;  /* see link_hurry */
  uint64_t greeting_due; /* the next greeting causes its initiation at this time, or later */
  struct attempt attempt;
  struct half_open half_open[LINK_HALF_OPEN_MAX];
  uint64_t counter; /* of our initiations */
  struct known_epoch epoch[LINK_EPOCHS_MAX];
  unsigned next_epoch;             /* the entry that is overwritten next */
  uint8_t cookie[GUARD_KEY_BYTES]; /* zero-padded */
  uint64_t cookie_time;            /* 0: none */

  struct link_peer *ready_next, *ready_previous; /* may have output */
  struct link_peer *event_next;                  /* may have events */
  bool in_ready, in_events;
};

struct link
{
  struct link_config config;
  struct dr_alloc alloc;
  uint64_t now;
  uint8_t public_key[LINK_KEY_BYTES];
  struct guard guard;
  struct link_peer **peer; /* by slot; holes are NULL */
  uint32_t slots, peers;
  struct link_peer *ready; /* circular */
  struct link_peer *events, *events_tail;
  struct note note[LINK_NOTES_MAX];
  unsigned first_note, notes;
  bool sends_notes; /* link_output has returned a note since it last had nothing */
  struct link_counters counters;
};

/* --- peer.c --- */

/* Puts the peer on the list of those that may have output, or events.  */
void peer_ready (struct link_peer *p);
void peer_event (struct link_peer *p);
void peer_not_ready (struct link_peer *p);

/* Returns an unused receiver index of this peer.  */
uint32_t peer_index (struct link_peer *p);

/* Ends the live session.  TELL: a datagram tells the peer.  FAULT: that datagram says that the peer
   broke the protocol.  */
void peer_end_session (struct link_peer *p, enum link_down why, bool tell, bool fault);

/* Makes S the peer's session, in place of any other one.  */
void peer_install (struct link_peer *p, struct session *s);

void peer_tick (struct link_peer *p);
uint64_t peer_deadline (const struct link_peer *p);
size_t peer_output (struct link_peer *p, uint8_t *buffer, size_t capacity, struct link_address *to);
bool peer_take_event (struct link_peer *p, struct link_event *event);
void peer_free (struct link_peer *p);

/* Queues a small datagram.  The caller writes its bytes, at most LINK_NOTE_BYTES, into the
   result.  NULL: too many wait, or the driver is still sending.  A flood could otherwise keep the
   driver from all other work.  */
struct note *endpoint_note (struct link *link);

/* --- handshake.c --- */

/* Begins or repeats a handshake, for new keys of the peer's session or for a new session.  */
void handshake_start (struct link_peer *p);
/* Sends an initiation that wants no response.  No handshake may be under way.  */
void handshake_greet (struct link_peer *p);
/* Makes the pause after the present initiation as short as the line allows.  */
void handshake_hurry (struct link_peer *p);
void handshake_stop (struct link_peer *p);
void handshake_forget_half_open (struct link_peer *p);

void handshake_initiation (struct link *link, const struct link_address *from,
                           const uint8_t *datagram);
void handshake_response (struct link *link, const struct link_address *from,
                         const uint8_t *datagram);
void handshake_cookie (struct link *link, const uint8_t *datagram);

/* Installs the keys of H, because a datagram under these keys has proved that the initiator is
   there. They become new keys of the peer's session if H renews it, or begin a new session.
   Returns the session.  NULL: no memory.  After success H is not used any more.  */
struct session *handshake_confirm (struct link_peer *p, struct half_open *h);

/* Returns the peer that a receiver index belongs to, or NULL.  */
struct link_peer *endpoint_peer_of (struct link *link, uint32_t index);

#endif
