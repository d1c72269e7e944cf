/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The record of a port, its names, and its place in the engine's lists.  */
#ifndef DR_RIGHTS_PORT_H
#define DR_RIGHTS_PORT_H

#include "core/rights/state.h"

enum port_state { STATE_HOME, STATE_PROXY, STATE_DEAD };

enum arriving /* steps of a receive right that comes to a node with a proxy for its port */
{
  ARRIVING_NOT,
  ARRIVING_FLUSH,   /* older messages of this node are still under way */
  ARRIVING_CLOSE,   /* the driver has yet to close and empty the proxy */
  ARRIVING_CLOSING, /* the driver is closing the proxy */
  ARRIVING_REFILL,  /* earlier messages go into the port, and its spares are made */
  ARRIVING_READY,   /* the message with the receive right can be delivered */
  ARRIVING_HANDED   /* that message is being delivered */
};

/* In place of a port's number of send-once rights: some node has had no spare for one.  */
#define ONCES_TOO_MANY UINT32_MAX

struct port
{
  struct list node; /* in rights.ports */
  struct list touched, blocked, waiting;
  struct work work;
  struct dr_entry by_identity, by_name, by_proxy, by_handle, by_token;
  struct identity identity;
  struct rights_secret secret;
  uint64_t handle; /* our name for the port to peers */
  bool homed;      /* the receive right is or was here, so `secret` is known */
  bool once;
  bool is_spare, is_remnant; /* see spares.h */
  bool nested;               /* its receive right has left in a message to an adopted proxy */
  uint8_t state;             /* enum port_state */

  /* The local right (STATE_HOME), or the name of an adopted proxy.  */
  uint32_t name;
  uint32_t urefs; /* user references that the engine owns */
  uint32_t drop;  /* user references to give back now */
  uint32_t drop_name;

  /* The proxy.  */
  uint32_t proxy;
  bool created;    /* the driver knows the proxy */
  bool adopted;    /* the proxy was a receive right in a message */
  bool idle;       /* there are no local senders, as far as is known */
  bool armed;      /* a no-senders notification will come */
  bool paused;     /* the driver was told to pause */
  bool closing;    /* the driver is closing the proxy */
  bool used;       /* send-once proxy: its message has come */
  bool given;      /* send-once proxy: its send-once right was made */
  uint32_t makes;  /* send rights ever made from the proxy */
  uint32_t making; /* of these, rights whose delivery is not yet confirmed */

  /* Send-once rights from before a move; see spares.h.  */
  uint32_t onces;           /* to the adopted proxy, with the messages that they have queued */
  uint32_t unmade;          /* further ones that we destroy; the kernel notifies the port of each */
  uint32_t onces_elsewhere; /* on other nodes, and without a spare here */
  uint32_t onces_arriving;  /* on all nodes, as the giver of the receive right has counted them */
  uint32_t spares_due;      /* remnant: spares that it has asked for, and has not got */
  struct port *spare;       /* the port's first spare, or the next one after this spare */
  struct port *keeper;      /* has this record as a spare; NULL: none */
  struct quota *quota;      /* in which the spares of a home node count; else NULL */

  struct list delayed; /* in rights.delayed: see remnant_delay */
  uint64_t delayed_until;

  uint64_t asker;                  /* the session of rights_answers_go_to, or 0 */
  struct reservation *reservation; /* send-once proxy: the room for the answer; may be NULL */

  struct list exports, imports;
  struct list claims;        /* our claims under way that look for a new route */
  struct import *route;      /* the import that messages are sent to; NULL: not known yet */
  struct import *next_route; /* the route after the flush */
  uint64_t token;            /* of the flush under way; while `back_early`, of ACCEPT_QUERY */
  uint32_t refs;             /* message slots that name the port */
  bool unflushed;            /* a former home node may still have messages of ours */
  bool end_awaited;          /* see makes_end_awaited in rights.h */
  bool resolving;            /* the frame being decoded brings the receive right */
  bool counted;              /* only while message_backlog_enter runs */

  struct list in, out;         /* queues: messages to deliver, and messages to send to a peer */
  struct list passed, answers; /* markers passed on to a peer, and markers to answer */
  uint32_t in_count, out_count;
  struct message *delivering;
  struct message *preparing; /* in `in`; the driver is making the proxies that it needs */

  uint64_t leaving_to;        /* the session in which the receive right was sent; 0: not sent */
  bool leaving;               /* the receive right is in a message to a peer */
  bool back_early;            /* see transit_back_early; the frame waits at `carrier` */
  uint8_t arriving;           /* enum arriving */
  uint8_t hops;               /* see carrier_pass_hops */
  uint32_t refill;            /* earlier messages that are yet to go into the port */
  struct message *brought_by; /* until the hand-over: has that right; NULL: it was destroyed */
  struct list refilled;       /* see queue_keep_refilled */

  /* Ports inside each other; see carriers.h.  */
  uint64_t carrier;       /* handle of the port's carrier */
  struct quota *carried;  /* in which the port counts while its carrier is known; or NULL */
  struct list in_carrier; /* in the carrier's `contents`, while the carrier is known */
  struct list contents;
  struct list hopping; /* in rights.hopping */
};
enum {
  PORT_ADOPT = 1,
  PORT_WATCH = 2,
  PORT_PAUSE = 4,
  PORT_ARM = 8,
  PORT_CLOSE = 16,
  PORT_FLUSH = 32,
  PORT_DELIVER = 64,
  PORT_TRANSMIT = 128,
  PORT_DROP = 256,
  PORT_RETIRE = 512,
  PORT_DESTROY = 1024,
  PORT_ANSWER = 2048,
  PORT_TELL = 4096,
  PORT_SPARES = 8192
};

/* Makes a port.  With IDENTITY NULL it is a port of this node, which gets a secret and an identity.
   The port is freed at the end of the event if nothing uses it by then.  Returns NULL if there is
   no memory.  */
struct port *port_make (struct rights *r, const struct identity *identity, enum port_state state,
                        bool once);
/* Frees a port that no record and no action names any more.  */
void port_free (struct rights *r, struct port *port);

/* Return NULL if there is no such port.  */
struct port *port_by_identity (const struct rights *r, const struct identity *identity);
struct port *port_by_name (const struct rights *r, uint32_t name);
struct port *port_by_proxy (const struct rights *r, uint32_t proxy);
struct port *port_by_handle (const struct rights *r, uint64_t handle);

/* Returns the identity by which READER knows the port.  */
struct identity port_identity_for (const struct rights *r, const struct port *port,
                                   const struct rights_key *reader);
/* Replaces the identity of PORT, which is no send-once right.  No other port has IDENTITY.  */
void port_set_identity (struct rights *r, struct port *port, const struct identity *identity);
/* Sets the port's name in the driver's task.  */
void port_set_name (struct rights *r, struct port *port, uint32_t name);
void port_forget_name (struct rights *r, struct port *port);
/* Returns the next number that no proxy has.  After 2^32 remote calls the numbers start again.  */
uint32_t port_proxy_number (struct rights *r);

/* Has the engine look at the end of the event what the port needs now.  */
void port_touch (struct rights *r, struct port *port);
/* Returns whether messages to the port can be sent to a peer.  */
bool port_has_route (const struct port *port);
/* Returns whether no message and no claim is under way for the port.  */
bool port_quiet (const struct port *port);
/* Notes that a message with ID travels to PORT, from this node or from a peer.  */
void port_note_message (const struct rights *r, struct port *port, int32_t id);

/* Adds SPARE to the spares of PORT, with a reference.  */
void port_add_spare (struct port *port, struct port *spare);
/* Takes the first spare from PORT, and returns it.  NULL: there is none.  */
struct port *port_take_spare (struct rights *r, struct port *port);

/* Puts the port into `blocked`.  */
void port_block (struct rights *r, struct port *port);
/* Lets the ports in `blocked` try again to send, and to tell their holders where they have moved.
   The first message of each names a port that had no route, was not ready, or was one port too many
   for the peer.  */
void port_wake_blocked (struct rights *r);
/* Lets the ports in `waiting` try again to deliver.  The first message of each has a receive right
   that was not ready, or all come from peers that rest or have no room for their answers.  */
void port_wake_waiting (struct rights *r);
/* The same for the one port at which the arriving receive right of PORT waits.  */
void port_wake_carrier (struct rights *r, const struct port *port);

#endif
