/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The liar's link to its one peer.  */
#ifndef TEST_LIAR_LINK_H
#define TEST_LIAR_LINK_H

#include "core/link/link.h"

#define WAIT_US 10000000 /* to get a session, and the root */
#define STEP_MS 10
#define DATAGRAM_BYTES 65536
#define PATIENCE_US 100000000 /* the liar ends a silent session only after this time */

extern struct link *link_end;
extern struct link_peer *peer;
extern struct link_address there;
extern int net;
extern int down;  /* reason why the session ended; 0 while it exists */
extern bool deaf; /* ignore all datagrams that arrive */
extern bool acknowledges;
extern bool overstates; /* a message of several datagrams announces one more byte than it has */

/* Returns the time in microseconds.  */
uint64_t now (void);
/* Begins a session with HOST, by this node's key.  False: there is none.  */
bool connect_to (const char *host);
/* The same after that session has ended.  */
bool begin_session (void);
/* Sends and receives until *WHAT is not 0, or for US microseconds.  */
void go_on (const uint64_t *what, uint64_t us);
/* Sends the first BYTES of BUFFER, and drops it.  */
void say (uint64_t stream, struct dr_buf *buffer, size_t bytes);
/* Waits until the peer has received everything.  */
void say_out (void);

/* The messages between these two calls wait in the peer's link.  The next message after the second
   call takes the place before them, so they all arrive at once.  */
void dam_begin (void);
void dam_end (void);

/* The liar defines this function.  It gets each event, and owns the message.  */
void heard (struct link_event *event);

#endif
