/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Shared by the files of the bridge.  */
#ifndef DR_MACH_BRIDGE_INTERNAL_H
#define DR_MACH_BRIDGE_INTERNAL_H

#include "mach/bridge.h"
#include "mach/controls.h"
#include "mach/map.h"
#include "mach/objects.h"
#include "mach/proxies.h"
#include "mach/receive.h"
#include "mach/refusals.h"
#include "mach/watches.h"

#include <pthread.h>

struct bridge
{
  pthread_mutex_t lock; /* protects everything here, the engine, and the driver's state */
  struct dr_alloc alloc;
  struct rights *rights;
  struct bridge_driver driver;
  struct proxies proxies;
  bool awaits_round;   /* a message with ROUND_ID is in the port set */
  uint64_t hurried_us; /* that bridge_hurry_doomed has taken since the last round */
  /* Send messages that the kernel runs as calls, or that the driver must consent to.  */
  struct workers *callers;
  struct workers *senders;                    /* wait for room in full queues */
  struct delivery *roomless, **roomless_last; /* messages that wait for room without a thread */
  uint32_t asking_rights;      /* in requests with many rights that wait for the driver's consent */
  struct delivery *postponed;  /* such requests that wait until `asking_rights` has room */
  uint64_t room_at;            /* when the messages in `roomless` are tried again */
  uint64_t rest_until;         /* when to call rights_end_rest; 0: no peer rests */
  uint64_t tries_until;        /* as in struct bridge_peer, for messages of no peer */
  uint32_t last_machine;       /* the greatest `machine` of a peer */
  struct workers *touchers;    /* wait for the pagers of received memory */
  struct workers *preparers;   /* wait for the driver or the kernel, but never for a pager */
  struct workers *lost_memory; /* discard lost memory */
  struct touching *oldest, *newest; /* threads that wait for memory, by age */
  unsigned giving_up;  /* messages whose thread was told to stop waiting, and has not yet stopped */
  struct touch *touch; /* what the receive thread waits for, without the lock; NULL: nothing */
  /* Until then the receive thread waits for no memory, because a pager was slow.  */
  uint64_t wary_until;
  unsigned stranded;              /* former receive threads that still wait for a pager */
  uint32_t touched_rights;        /* in messages that wait for their memory */
  uint32_t kept_rights;           /* see bridge_keep_rights */
  uint64_t touched_bytes;         /* of the pages of those messages */
  uint64_t message_bytes_max;     /* that the engine takes */
  uint64_t memory_bytes;          /* of the machine */
  uint64_t unlooked_bytes;        /* of peers' messages since the last look at the free memory */
  uint64_t shortages;             /* how often such a look has found that a shortage begins */
  bool is_short;                  /* the result of the last look */
  mach_port_t set;                /* port set: all proxies, `notices` and the will */
  mach_port_t notices;            /* receives notifications about local names */
  mach_port_t stage;              /* for give_own */
  struct watches watches;         /* local names to watch soon */
  struct map destinations;        /* local name -> enum destination, as far as known */
  struct objects objects;         /* has its own lock */
  struct pager_waits pager_waits; /* has its own lock */
  struct controls controls;       /* of the objects that this kernel maps from other machines */
  struct refusals refusals;       /* of those objects; has its own lock */
  uint64_t marker_secret;         /* in our markers, so that nobody else can make one */
};

/* The kind of port behind a local name.  A message to a kernel object runs the call inside
   mach_msg.  */
enum destination {
  DESTINATION_UNKNOWN,
  DESTINATION_TASK,
  DESTINATION_OBJECT, /* the kernel's control port or name port for a memory object */
  DESTINATION_KERNEL, /* another port of the kernel, or a mapped memory object */
};

/* Messages that the bridge sends to its own proxies.  */
#define MARKER_ID 470900
enum marker_kind { MARKER_MARK, MARKER_CLOSE, MARKER_NO_SENDERS };
struct marker
{
  mach_msg_header_t header;
  uint64_t secret, kind, cookie;
};

/* Puts a marker in PROXY's queue, behind the messages that are there.  */
void bridge_mark (struct bridge *bridge, struct proxy *proxy, enum marker_kind kind,
                  uint64_t cookie);

/* Does RIGHTS_PROXY_CLOSE for PROXY, whose queue limit is 0 already.  Its marker ends the work.
   TRIES markers have come back too early.  */
void bridge_close_proxy (struct bridge *bridge, struct proxy *proxy, uint64_t tries);

/* Ends the doomed PROXY now if a task could notice a delay, unless BRIDGE_HURRY_US are used up.  */
void bridge_hurry_doomed (struct bridge *bridge, struct proxy *proxy);

#define ROUND_ID 470910 /* of the message to `notices` that begins a round */

/* Sends that message, if the proxies need a round and none is awaited.  */
void bridge_request_round (struct bridge *bridge);
/* Ends and closes some of the proxies that wait for that.  Only the receive thread may call it.  */
void bridge_run_round (struct bridge *bridge);

/* Carries out one action.  */
void bridge_execute (struct bridge *bridge, const struct rights_action *action);

/* Carries out RIGHTS_DELIVER.  */
void bridge_deliver (struct bridge *bridge, const struct rights_action *action);

/* Returns about how many bytes the message of ACTION makes others send to ports of this machine.
   Call it before the message is built.  */
uint64_t bridge_caused_bytes (const struct bridge *bridge, const struct rights_action *action);

/* Notes the message of ACTION, with its CAUSED_BYTES, if it is this machine's own and its port is
   just arriving.  It then counts for the peer that brings the receive right.  */
void bridge_note_refill (struct bridge *bridge, const struct rights_action *action,
                         uint64_t caused_bytes);

/* Returns about how much memory MESSAGE takes while it is parked or queued.  */
uint64_t bridge_message_bytes (const struct wire_message *message);

/* Has PEER lose SESSION for lack of memory.  Its further messages are refused.  */
void bridge_note_flood (struct bridge_peer *peer, uint64_t session);

/* Returns whether the message of ACTION may be copied.  False: it must be refused, and PEER, its
   sender, loses the session.  */
bool bridge_admits_copy (const struct bridge *bridge, const struct rights_action *action,
                         struct bridge_peer *peer);

/* Counts the message of ACTION among the unread ones of PEER, its sender, with its CAUSED_BYTES.
   QUEUES: the message goes straight to its port.  False: the message must be refused.  */
bool bridge_admits (struct bridge *bridge, const struct rights_action *action,
                    struct bridge_peer *peer, uint64_t caused_bytes, bool queues);
/* The same for the spare right that ACTION asks for.  */
bool bridge_admits_spare (struct bridge *bridge, const struct rights_action *action);

/* Try the messages again whose queue was full, if it is time, and return when that is.  */
void bridge_room_tick (struct bridge *bridge);
uint64_t bridge_room_deadline (const struct bridge *bridge);

/* Requests dead-name notifications for the names whose time has come at NOW_US.  */
void bridge_watch_due (struct bridge *bridge, uint64_t now_us);
/* Tells the engine that our NAME is dead.  */
void bridge_name_died (struct bridge *bridge, mach_port_t name);

/* Carries out all actions that the engine has now.  */
void bridge_run (struct bridge *bridge);

/* Returns whether this machine has room for MESSAGE, from PROXY, while it waits to leave.  If not,
   MESSAGE is destroyed.  */
bool bridge_admit (struct bridge *bridge, const struct proxy *proxy, mach_msg_header_t *message);

/* Passes on a message with out-of-line memory, for the receive thread.  Until the memory is there,
   nothing else is received from PROXY.  If PREPARE, the driver must prepare the message first,
   which may have no such memory.  False: this took too long, so another receive thread has started,
   and the caller must end.  MESSAGE was passed on in any case.  */
bool bridge_touch_first (struct bridge *bridge, struct proxy *proxy, mach_msg_header_t *message,
                         bool prepare);

/* Asks the driver about MESSAGE, which came from PROXY.  */
enum bridge_passing bridge_show (struct bridge *bridge, struct proxy *proxy,
                                 mach_msg_header_t *message);
/* Gives the driver its last look at MESSAGE, of proxy NUMBER, and passes it on.  */
void bridge_see_off (struct bridge *bridge, uint32_t number, mach_msg_header_t *message);
/* Tells the engine that a message of proxy NUMBER was destroyed.  BITS are those of its header.
   The port's receiver gets a notification if the message came by a send-once right.  */
void bridge_report_loss (struct bridge *bridge, uint32_t number, mach_msg_bits_t bits);

/* Requests a no-senders notification for PROXY.  */
void bridge_request_no_senders (struct bridge *bridge, struct proxy *proxy,
                                mach_port_mscount_t sync);

/* Notes that PROXY stands for a memory object, whose pages must be discarded when it is lost.  */
void bridge_proxy_is_memory (struct bridge *bridge, struct proxy *proxy);

/* Limit how long threads wait for memory, and return when that is due.  */
void bridge_touch_tick (struct bridge *bridge);
uint64_t bridge_touch_deadline (const struct bridge *bridge);

/* Starts a receive thread.  False: no memory or no thread.  */
bool bridge_start_receiving (struct bridge *bridge);

#endif
