/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The spread server of a node: a translator on /servers/spread.

   It runs the placement engine (core/place) and exchanges the engine's messages with the spread
   servers of the other nodes.  A slot is a port.  The node that runs a program makes it, and the
   kernel there keeps a right to it for each task of the program (mach_ports_register).  So the slot
   is free when the port has no senders left, whatever the program does.

   The lock protects everything here.  Only connecting threads wait for other nodes, and they do so
   without the lock.  */
#ifndef DROVE_SPREAD_SERVER_H
#define DROVE_SPREAD_SERVER_H

#include "core/place/place.h"
#include "mach/dead_port.h"
#include "mach/drop_port.h"

#include <mach.h>
#include <mach/mig_errors.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#define NODES "/n" /* a directory with the root directory of each node, by name */

enum {
  SLOTS_MAX = 256,
  PEERS_MAX = 64,
  JOBS_MAX = 256,
  /* How long a program waits for a slot before it runs on its home node: if that node is idle, if
     it is slow, and otherwise.  The wait must end, because the programs in the slots may be waiting
     for this program.  */
  JOB_WAIT_US = 300000,
  JOB_WAIT_SLOW_US = 2000000,
  JOB_WAIT_MAX_US = 60000000,
  ASK_ALL_US = 5000,  /* about one round trip */
  OFFER_US = 2000000, /* then an offer without an answer is taken back */
  SPARE_US = 100000,  /* for make to start its next job */
  CONNECT_US
  = 5000000, /* while programs are placed, nodes that are down are tried again after this time */
  RETRY_US = 200000,       /* after a mount has failed, so that `spread -n` does not wait for it */
  GREETING_US = 3000000,   /* then a node that did not answer a greeting is greeted again */
  SILENCE_MS = 10000,      /* then a request to another node is given up */
  PULSE_MS = 245,          /* the pause between two pulses, */
  PULSE_SLOW_MS = 15,      /* and while the node is slow */
  PULSE_LATE_US = 1000000, /* a longer time between two pulses makes the node slow */
  NODE_NAME_BYTES = 64,
};

struct offer
{
  uint32_t peer;
  uint64_t grant;
  mach_port_t slot; /* send right */
};

struct server
{
  pthread_mutex_t lock;
  struct place *place;
  char name[NODE_NAME_BYTES]; /* of this node */
  uint32_t slots;             /* programs that may run here at once */
  mach_port_t set;            /* port set of all ports here */
  mach_port_t door;           /* what a lookup of /servers/spread gives to root */
  mach_port_t visitors;       /* ... and to other users, who get no slots */
  mach_port_t notices;        /* dead-name notifications */
  mach_port_t pulses;         /* only the thread of pulse.c sends to it */
  bool slow;                  /* at the last pulse; that thread reads it without the lock */
  /* Slots of other nodes: the engine's spares, and the one in the current message.  */
  struct offer offers[PLACE_SPARES_MAX + 1];
  unsigned offers_count;
};
extern struct server server;

/* Returns the microseconds of a monotonic clock.  */
uint64_t now_us (void);
/* Makes a receive right in the server's port set. MACH_PORT_NULL: there is none.  */
mach_port_t make_port (void);
void destroy_port (mach_port_t port);
/* Sends the answer to REQUEST, unless REPLY says that it comes later.  */
void send_reply (mach_msg_header_t *request, mig_reply_header_t *reply);
/* Carries out the engine's actions. Call it after each call of the engine.  */
void run_actions (void);

/* --- mounts.c --- */

/* Starts to connect to all nodes below /n that are not connected, and forgets removed mounts.
   Returns at once.  */
void mounts_connect (void);
/* Adds up the slots that connected peers offer to this node, and counts the nodes that have not
   answered yet.  */
void mounts_count (unsigned *slots, unsigned *unknown);

/* --- peers.c --- */

/* Takes a message of another spread server. False: REQUEST is something else.  */
bool peers_take (mach_msg_header_t *request);
/* RIGHT, a send right to a peer's port, is dead.  */
void peers_dead (mach_port_t right);
/* Sends MESSAGE to PEER, with the send right SLOT or MACH_PORT_NULL, which the function owns.  */
void peers_send (uint32_t peer, const struct place_message *message, mach_port_t slot);
/* Takes down one peer that takes no messages, for the engine. False: there is none.  */
bool peers_drop_stuck (void);
/* Tells the engine of one peer that has got or lost its mount. False: there is none.  */
bool peers_tell_usable (void);
/* Returns send rights to the root directory and the exec server of PEER, which the caller owns, and
   its name.  False: one is unknown or dead, and the caller gets no right.  */
bool peers_machine (uint32_t peer, const char **name, mach_port_t *root, mach_port_t *exec);

/* --- processes.c --- */

/* Takes a request about processes, and answers it in a thread of its own.  False:  REQUEST is
   something else.  */
bool processes_take (mach_msg_header_t *request);

/* --- pulse.c: whether programs in slots get the processor --- */

/* Starts the thread that gives the engine its pulses.  False: there is no thread or no port.  */
bool pulse_start (void);
/* Takes a pulse.  False: REQUEST is something else.  */
bool pulse_take (mach_msg_header_t *request);

/* --- slots.c: the slots of this node --- */

/* Returns a send right to the new port of the slot GRANT, which PEER uses, or MACH_PORT_NULL.  */
mach_port_t slots_make (uint64_t grant, uint32_t peer);
/* Takes the notification that PORT has no senders. False: PORT is no slot.  */
bool slots_no_senders (mach_port_t port);
/* Frees one slot whose program has ended, for the engine. False: there is none.  */
bool slots_free_one (void);

/* --- offers.c: the slots that other nodes offer --- */

/* Keeps the send right SLOT, of an offer that the engine has accepted.  Call offers_drop_unused
   before the next message.  */
void offers_add (uint32_t peer, uint64_t grant, mach_port_t slot);
/* Returns that right, which the caller owns, or MACH_PORT_NULL.  */
mach_port_t offers_take (uint32_t peer, uint64_t grant);
/* Drops the rights to all slots that the engine does not keep as spares.  */
void offers_drop_unused (void);

/* --- jobs.c: programs of this node that wait for a slot --- */

/* PORT and TYPE as MIG passes a reply port. Returns the result for MIG.  */
kern_return_t jobs_add (mach_port_t port, mach_msg_type_name_t type);
/* The engine starts JOB in a slot of PEER or PLACE_HERE.  SLOT is a send right to the slot's
   port.  */
void jobs_start (uint64_t job, uint32_t peer, mach_port_t slot);
/* Ends one job that has been answered, for the engine.  The slot's own node learns when the program
   ends, and the process server learns when that node is lost.  False: there is none.  */
bool jobs_forget (void);
/* Tells the job that has waited longest that there is no slot, if it should run at home.  */
void jobs_expire (void);
/* Returns when jobs_expire must be called, or PLACE_NEVER.  */
uint64_t jobs_deadline (void);

#endif
