/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The proxies: receive rights that stand for ports of other nodes.  They are found by number and by
   port name.  */
#ifndef DR_MACH_PROXIES_H
#define DR_MACH_PROXIES_H

#include "core/base/list.h"
#include "mach/limits.h"
#include "mach/map.h"
#include "mach/unread.h"

#include <mach.h>

/* The driver's record of the file behind a proxy.  All zero at first.  */
struct proxy_note
{
  uint32_t cache; /* the driver's number of the cache that answers for the file; 0: none */
  int32_t flags;  /* with which the file was opened */
  uint64_t view, node;
  /* Not 0: the driver wants to have the port when no task has a right to it any more.  */
  uint64_t since;
  int64_t position; /* in the file, as far as `since` is not 0 */
  bool is_long;     /* the file was long when it was opened */
  uint8_t place;    /* among the opens that the cache keeps of the file, from 1; 0: none */
  uint16_t fetches; /* under way, for which a program waits */
  bool is_seeking;  /* the position is on its way to the server */

  uint32_t lender;      /* the cache that may gather writes to the file; 0: none */
  bool borrowed;        /* it does so now; the driver wants the port, as for `since` */
  int16_t small_writes; /* in a row, */
  uint64_t written_at;  /* ... and the time of the last one */
  int32_t write_error;  /* of gathered writes, which no program has heard of yet */
  bool is_parent;       /* a peer has given it to a server here as a parent */
};

struct proxy
{
  uint32_t number;
  mach_port_t port; /* the receive right */
  /* Adopted proxy: receives our notifications about PORT, since others may have made send-once
     rights to PORT for theirs; MACH_PORT_NULL: not adopted.  */
  mach_port_t notify;
  bool once;                   /* it gets one message or one notification, and is finished */
  bool used;                   /* send-once proxy: that message or notification has come */
  bool wanted;                 /* the engine wants its messages */
  bool received_from;          /* the port is in the port set */
  struct proxy **suspended_by; /* a message of it is being prepared; see proxies_suspend */
  bool closed;                 /* messages that come from now on are for its next receiver */
  bool destroyed;              /* the engine has forgotten it; see proxies_destroy */
  bool memory;                 /* a kernel has sent it a request for a memory object */
  bool was_dirty;              /* this kernel has had dirty pages of that object (controls.h) */
  bool has_orders;             /* see bridge_note_order */
  uint64_t refill_bytes;       /* of this machine's messages that wait in it for its new receiver */
  struct proxy_note note;
  struct unread_request request; /* send-once proxy: the message whose reply port it is */
  mach_port_mscount_t kept;      /* send rights that were made for the driver */
  unsigned ignore_send_once;     /* SEND_ONCE notifications to come that we have caused ourselves */
  struct list node;              /* in `to_close`, `doomed` or `ended`, or in no list */
};

struct proxies
{
  struct map by_number, by_port;
  mach_port_t set;
  mach_port_t will; /* gets the ports of memory objects instead of their end (lost_memory.h) */
  /* Receive rights in the port set; nobody has rights to them.  */
  mach_port_t spare[PROXIES_SPARE_MAX];
  unsigned spares;
  unsigned departures;  /* proxies that have ended or begun to close since the last round */
  struct list to_close; /* proxies that a round will close */
  struct list doomed;   /* destroyed proxies whose ports a round will end */
  unsigned doomed_count;
  struct list ended; /* destroyed proxies of which only the names are left */
};

/* Initialises an empty table.  SET is the port set for the proxies.  SET and WILL stay the
   caller's.  */
void proxies_init (struct proxies *proxies, mach_port_t set, mach_port_t will);

/* Frees the table, but not the ports.  */
void proxies_free (struct proxies *proxies);

struct proxy *proxies_by_number (const struct proxies *proxies, uint32_t number);
struct proxy *proxies_by_port (const struct proxies *proxies, mach_port_t port);

/* Makes a proxy with a new port in the port set.  NULL: no memory or no port.  */
struct proxy *proxies_create (struct proxies *proxies, uint32_t number, bool once);

/* Makes PORT, a receive right that the caller owns, a proxy that is not received from.  Its notify
   port is in the port set, and proxies_by_port finds the proxy by that port too.  NULL: no memory
   or no port, and the caller still owns PORT.  */
struct proxy *proxies_adopt (struct proxies *proxies, uint32_t number, mach_port_t port);

/* Starts or stops receiving from the proxy, by the port set.  */
void proxies_receive (struct proxies *proxies, struct proxy *proxy, bool receive);

/* Stops receiving from PROXY until proxies_resume, whatever proxies_receive says, because a message
   of it is being prepared.  *OWNER becomes PROXY, or NULL when the proxy is destroyed first.  */
void proxies_suspend (struct proxies *proxies, struct proxy *proxy, struct proxy **owner);
/* The same, for a caller that knows that no thread receives from the port set meanwhile.  */
void proxies_note_suspended (struct proxy *proxy, struct proxy **owner);
void proxies_resume (struct proxies *proxies, struct proxy *proxy);

/* Destroys the receive right, and its holders get dead names.  A thread may have received a message
   from it and not looked at it yet.  So the name stays in use, as a dead name, until proxies_bury.
   The notify port stays until then for the same reason.
   KEEP: the receive right is only taken out of the set, and the caller destroys it.
   False: many proxies end together, so PROXY is only doomed.  Its port lives until a round
   (bridge_rounds.c), and the caller must refuse its messages.  That never happens with KEEP.  */
bool proxies_destroy (struct proxies *proxies, struct proxy *proxy, bool keep);

/* Ends the port of the doomed PROXY.  */
void proxies_end_doomed (struct proxies *proxies, struct proxy *proxy);
/* The same for the proxy that was doomed first.  False: none is doomed.  */
bool proxies_end_oldest (struct proxies *proxies);

/* Returns whether the caller may close PROXY now.  Otherwise proxies_next_to_close returns PROXY
   later, unless it is destroyed first.  */
bool proxies_admit_close (struct proxies *proxies, struct proxy *proxy);
/* Takes the proxy that has waited longest for its closing.  NULL: none waits.  */
struct proxy *proxies_next_to_close (struct proxies *proxies);

/* Returns whether proxies wait for a round, or soon would.  */
bool proxies_need_round (const struct proxies *proxies);

/* Frees the names of ended ports.  Call it when no thread can still have a message from them.  */
void proxies_bury (struct proxies *proxies);

/* Removes the proxy from the table and the port set, and returns its receive right, which the
   caller owns.  RENEW: the proxy's port is destroyed and a new one is returned.  If no port can be
   allocated, the old one is returned.  */
mach_port_t proxies_release (struct proxies *proxies, struct proxy *proxy, bool renew);

#endif
