/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A running netmsg: the link to the peers, the bridge to the kernel, and the sessions.  The
   bridge's lock protects everything here.  */
#ifndef NETMSG_SERVICE_H
#define NETMSG_SERVICE_H

#include "core/link/link.h"
#include "keys.h"
#include "mach/bridge.h"
#include "mach/pool.h"
#include "netmsg/limits.h"
#include "options.h"
#include "parents.h"
#include "peers.h"
#include "request_threads.h"

#include <mach/port.h>
#include <netinet/in.h>
#include <pthread.h>
#include <signal.h>
#include <sodium.h>
#include <sys/socket.h>

/* Errors of rights_give_root: why a peer gets no root.  */
enum root_error { ROOT_NOT_SERVED = 1, ROOT_NOT_POSSIBLE = 2 };

/* A frame for which the link had no room.  It is sent later.  */
struct waiting_send
{
  struct waiting_send *next;
  uint64_t stream;
  uint32_t count;
  bool lazy;
  struct dr_slice slices[];
};

/* An address that datagrams are sent to, and the network server's port for it.  */
struct destination
{
  struct sockaddr_in address;
  mach_port_t port;
};

/* The state of one peer.  */
struct member
{
  const struct peer *peer;
  struct link_peer *link;
  uint64_t session; /* the engine's number; 0: no session */
  bool connecting;  /* exactly one LINK_UP or LINK_FAILED will come */
  bool is_silent;   /* it has ended its last session, or has not answered since */
  uint64_t attempts_failed;
  uint64_t relay_at; /* hand-offs wait for this attempt until then; 0: none has asked for it */
  uint64_t unreachable_until; /* the last failure of such an attempt is remembered until then */
  uint64_t unchecked_bytes;   /* of frames that were unpacked since its budget was checked */
  struct waiting_send *waiting, **waiting_last;
  size_t waiting_bytes;           /* without the first one, which may be a long request */
  uint64_t bytes_taken, taken_at; /* see budget_excess */
  uint64_t crowded_until;         /* the link's bytes_sent, see budget_check_queue; 0: it is not */
  uint64_t runs_ours_in;          /* the session in which this machine asked it to run a program */
  unsigned uid;                   /* the peer's user; 0 until the peer has asked for its root */
  unsigned roots_wanted;          /* its open requests for its root, also those of ended sessions */
  struct bridge_peer at_bridge;
  struct socket_names *socket_names; /* among its files; NULL until the first one */
  struct job_owner lookups;          /* lookups of its root */
  struct job_owner executions;       /* of its files here; also lookups of their socket addresses */
  struct job_owner reauthentications; /* of its files, by programs here */
};

/* A thread that waits for a peer's root right.  */
struct root_request
{
  struct root_request *next;
  uint64_t request;
  bool done;
  mach_port_t root;
  uint32_t error;
};

struct service
{
  const struct options *options;
  struct key_pair keys;
  struct peers peers;
  struct member *members; /* in the order of peers.list */
  struct pool pool;
  struct dr_alloc alloc; /* allocates from `pool` */
  struct bridge *bridge;
  struct link *link;
  struct workers *root_workers;
  struct programs *programs; /* of peers */
  struct workers *reauth_workers;
  struct job_owner unrouted_reauthentications; /* of files whose peer is not known yet */
  struct workers *exec_workers;
  struct file_caches *file_caches;
  struct notices *notices; /* for the caches of peers */
  struct parents parents;
  mach_port_t clock;              /* /dev/time */
  struct forwards *forwards;      /* for reauthenticated rights; NULL: there is no auth server */
  char served[SERVED_PATH_BYTES]; /* the served path; empty: none */

  int socket;
  mach_port_t socket_port;                            /* the network server's port for the socket */
  struct destination destinations[DESTINATIONS_KEPT]; /* used by the thread that sends */
  bool sending;         /* a thread is in net_flush, and sends for all */
  bool handling;        /* a thread is handling the link's events */
  bool unfragmented;    /* the system never cuts datagrams into fragments */
  size_t receive_bytes; /* the longest one to receive, if they are not joined; needs no lock */
  bool batches;         /* the socket can cut one buffer into many datagrams */
  bool joins;           /* the socket joins received datagrams: UDP_RECORDS */
  int segment;          /* length of these datagrams */
  uint8_t *output;      /* has room for a batch and one more datagram */
  /* A datagram that did not fit into the last batch, and begins the next one.  */
  uint8_t kept[NET_DATAGRAM_BYTES_MOST];
  size_t kept_bytes;
  struct link_address kept_to;

  uint64_t memory_look_at; /* when `memory_is_short` is too old */
  bool memory_is_short;
  uint64_t budgets_at;     /* when to check budgets again */
  uint64_t relays_at;      /* no member's coming `relay_at` is earlier; 0: there is none */
  uint64_t timer_deadline; /* when the timer thread will wake */
  uint64_t turn_ends;      /* when it must stop sending, to tick again; 0: it sleeps */
  bool unsent;             /* sending was stopped so, and it must not sleep */
  bool busy;               /* datagrams came since the timer thread last ran */
  pthread_cond_t timer;
  pthread_cond_t changed; /* signalled for sessions and roots */
  struct root_request *root_requests;

  struct request_threads control_threads;
  sigset_t stop_signals; /* act like `netmsg stop`; all threads block them */
  unsigned syncs;        /* control threads that save pages; atomic */
  unsigned stops;        /* threads that end netmsg; atomic */
  bool stopping;         /* since the first of them began; atomic */
  pthread_once_t goodbye;
  bool changes_saved;     /* by the goodbye */
  mach_port_t control;    /* control port for administrators */
  mach_port_t visitor;    /* control port for other users, who may only see the status */
  mach_port_t filesystem; /* control port of the translator on /servers/netmsg */
  mach_port_t underlying; /* the file below that translator */
};

/* --- net.c: datagrams and time --- */

/* Where the IPv4 address begins in a link address.  */
#define NET_ADDRESS_HOST_OFFSET 3

/* Opens the UDP socket.  False: COMPLAINT has the reason.  */
bool net_open (struct service *service, struct complaint *complaint);
/* Starts the threads that receive, and that wait for deadlines.  False: there is no thread.  */
bool net_start (struct service *service);
/* Must be called for each new session with PEER, at ADDRESS.  If that is on this machine, datagrams
   may be longer.  */
void net_session_up (struct service *service, struct link_peer *peer,
                     const struct link_address *address);
/* Sends all datagrams that are ready, or leaves some to the running timer thread.  It is the
   driver's `flush`; see mach/bridge.h.  */
void net_flush (void *service);
/* Looks up PEER's address, which may take long.  PORT is the port if its line has none.  False:
   COMPLAINT has the reason.  */
bool net_resolve (const struct peer *peer, unsigned short port, struct link_address *address,
                  struct complaint *complaint);
void net_address_text (const struct link_address *address, char *text, size_t bytes);

/* --- inspect.c: looks at the messages that arrive or leave --- */

/* Adds the functions for messages to DRIVER, which sessions_driver has filled.  */
void inspect_driver (struct bridge_driver *driver);

/* --- sessions.c: connects the link with the rights engine --- */

bool sessions_init (struct service *service, struct complaint *complaint);
void sessions_handle_events (struct service *service);
void sessions_retry_held (struct service *service);
/* Closes the session of MEMBER.  FAULT: the peer is told that it has broken the protocol.  */
void sessions_end (struct service *service, struct member *member, bool fault);
/* Closes the sessions of peers that exceed their budget.  */
void sessions_check_budgets (struct service *service);
/* Sends hand-offs to their relays if they have waited long enough for a connection.  */
void sessions_check_relays (struct service *service);
/* Tells the peers that this netmsg has started.  They would otherwise keep their sessions with an
   earlier one until its silence ends them.  The bridge must not be entered.  */
void sessions_greet (struct service *service);
void sessions_connect (struct service *service, struct member *member);
struct member *sessions_by_number (struct service *service, uint64_t session);
struct member *sessions_by_key (struct service *service, const struct rights_key *key);
/* Returns the peer that receives from PORT.  NULL: PORT is no proxy port, or has no route, or its
   receive right has moved between machines.  Such a port can be an enemy's, whoever has it now.  */
struct member *sessions_by_port (struct service *service, mach_port_t port);
/* Returns whether that peer has said that it is only a relay.  */
bool sessions_is_relayed (struct service *service, mach_port_t port);
/* Returns the round trip to that peer, or 0 if it is not known.  */
uint64_t sessions_round_trip_us (struct service *service, mach_port_t port);
void sessions_driver (struct service *service, struct bridge_driver *driver);

/* --- mount.c: gets a peer's root, and gives peers ours --- */

/* Gets the root right of HOST, and waits for its session if necessary.  On success the caller owns
   *ROOT.  False: COMPLAINT has the reason.  */
bool mount_host (struct service *service, const char *host, mach_port_t *root,
                 struct complaint *complaint);
void mount_root_came (void *service, uint64_t request, mach_port_t root, uint32_t error);
void mount_root_wanted (void *service, uint64_t session, uint64_t request);

/* --- status.c --- */

/* Returns the text of `netmsg status`, *BYTES long.  COUNTERS adds counters for developers.  The
   caller frees the text.  NULL: no memory.  */
char *status_report (struct service *service, bool counters, size_t *bytes);

/* --- control.c: the file /servers/netmsg --- */

/* Creates the control ports and sets the translator.  False: COMPLAINT has the reason.  */
bool control_attach (struct service *service, struct complaint *complaint);
/* Tells whether REQUEST, which is not sent yet, has too many rights for the control port that it
   goes to.  That port's thread could keep them for ever (refuse_crowd).  */
bool control_would_refuse (const struct service *service, const mach_msg_header_t *request);
/* Answers requests, and does not return.  */
void control_serve (struct service *service);

/* --- daemon.c --- */

/* Writes a line to standard error, if -d was given.  */
void service_log (void *service, const char *format, ...) __attribute__ ((format (printf, 2, 3)));

#endif
