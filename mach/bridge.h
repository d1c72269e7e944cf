/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Joins the rights engine to the kernel.  A bridge owns one engine, the proxies, a thread that
   receives from them, and workers that deliver messages.

   Enter the bridge before every call, unless the call's comment says otherwise.  Leaving it carries
   out the engine's actions in order, and lets the driver send its frames.  The bridge calls the
   driver's functions while it is entered; they may not enter or leave it.  */
#ifndef DR_MACH_BRIDGE_H
#define DR_MACH_BRIDGE_H

#include "core/rights/rights.h"
#include "mach/limits.h"
#include "mach/proxies.h"
#include "mach/walks.h"
#include "mach/workers.h"

#include <mach.h>
#include <pthread.h>

struct bridge;
struct delivery;

/* The threads and the memory that one peer's messages use.  All zero at first.  It must live as
   long as the bridge.  */
struct bridge_peer
{
  struct job_owner calls, sends;
  struct job_owner preparations; /* of messages to its ports */
  uint32_t asking_rights;  /* in its requests with many rights that wait for the driver's consent */
  uint32_t postponed;      /* such requests that wait until `asking_rights` has room */
  uint32_t machine;        /* its number for pagers (newcomer.h); 0 until it is needed */
  uint64_t tries_until;    /* until then it has used up its share of tries for full ports */
  uint64_t parked_bytes;   /* of its messages that wait for a thread or for room */
  uint64_t record_bytes;   /* that the engine has in the heap for these messages */
  uint64_t waiting_bytes;  /* of its messages, ports and transit; see bridge_check_waiting */
  uint64_t counted_ticket; /* of its latest message that counts in `unread` if it waits for room */
  uint64_t dirty_session;  /* the latest one in which its pagers have had dirty pages here, or 0 */
  struct walks walks;
  struct unread unread;
  /* The latest session that has exceeded the limit on `unread`, or whose message could not be
     copied; else 0.  The bridge refuses its messages, and the driver must end it.  */
  uint64_t flooding_session;
};

/* Returns the bytes that count against PEER while memory is short.  Parked messages have not
   reached their receiver, so they count even if that is known to take them.  */
static inline uint64_t
bridge_unread_bytes (const struct bridge_peer *peer)
{
  return peer->unread.bytes + peer->parked_bytes - peer->unread.parked_bytes;
}

#define BRIDGE_ASK_ME (-1) /* results of `refusal` */
#define BRIDGE_ASK_UNORDERED (-2)

/* The driver's decision about a message that is about to be sent.  */
enum bridge_passing {
  BRIDGE_PASS_ON,
  BRIDGE_TAKEN,  /* the driver owns its rights now, and it is not sent */
  BRIDGE_PREPARE /* call `prepare` first, and then ask again */
};

struct bridge_driver
{
  void *ctx;
  /* RIGHTS_SEND.  The driver owns the references to the slices' buffers in any case.  */
  void (*send) (void *ctx, uint64_t session, uint64_t stream, const struct dr_slice *slices,
                uint32_t count, bool lazy);
  void (*connect) (void *ctx, const struct rights_key *key, const struct rights_address *address);
  void (*root_wanted) (void *ctx, uint64_t session, uint64_t request);
  /* The answer to rights_get_root.  ROOT is a send right that the driver owns from now on, or
     MACH_PORT_NULL.  */
  void (*root_came) (void *ctx, uint64_t request, mach_port_t root, uint32_t error);
  /* MESSAGE came from proxy NUMBER and is about to be sent to its home node.  The function may
     change NOTE, and may not touch out-of-line memory.  May be NULL.  */
  enum bridge_passing (*passing) (void *ctx, uint32_t number, struct proxy_note *note,
                                  mach_msg_header_t *message);
  /* The last look at MESSAGE, once, after `passing` and `prepare`.  Its memory is resident now.
     True: the driver owns its rights and memory, and it is not sent.  May be NULL.  */
  bool (*leaving) (void *ctx, uint32_t number, struct proxy_note *note, mach_msg_header_t *message);
  /* Returns whether nobody waits for MESSAGE, so that it may travel with a later one.  May be
     NULL.  */
  bool (*patient) (const mach_msg_header_t *message);
  /* Does what must be done before MESSAGE of proxy NUMBER is sent.  The bridge is not entered, and
     the calling thread may wait.  Nothing else is received from the proxy meanwhile.  False: the
     message cannot be sent, and is destroyed.  */
  bool (*prepare) (void *ctx, uint32_t number, mach_msg_header_t *message);
  /* No task has a right to the proxy PORT any more, and NOTE asks for this call.  True: the driver
     keeps a send right to PORT, which the bridge has made.  */
  bool (*unused) (void *ctx, struct proxy_note *note, mach_port_t port);
  /* The peer KEY has sent MESSAGE to REPLY, a send-once right of this task.  MESSAGE has one region
     of memory and no rights.  True: the driver has copied what it needs, and the bridge destroys
     REPLY instead of sending MESSAGE.  May be NULL.  */
  bool (*take_memory) (void *ctx, const struct rights_key *key, mach_port_t reply,
                       const struct wire_message *message);
  /* The first look at MESSAGE of the peer KEY, also if this node only relays it.  The function may
     change inline data in it.  */
  void (*arriving) (void *ctx, const struct rights_key *key, mach_msg_header_t *message);
  /* Returns the record of the peer KEY, or NULL if it is not known.  */
  struct bridge_peer *(*peer) (void *ctx, const struct rights_key *key);
  /* Returns the record of the peer with this INDEX, from 0 on.  NULL: there are no more.  */
  const struct bridge_peer *(*peer_at) (void *ctx, size_t index);
  /* Returns whether the peer KEY may send ANSWER, which has rights but no reply port.  */
  bool (*takes_answer) (void *ctx, const struct rights_key *key, const mach_msg_header_t *answer);
  /* Returns whether a request of the peer KEY may go to a send right: 0, or the error code for its
     answer.  BRIDGE_ASK_ME: the answer takes time, and the bridge must call `consent`.
     BRIDGE_ASK_UNORDERED: the same, and later messages to the same port need not wait for it.
     Use that if `consent` waits for the port's server without a time limit.  Otherwise a move of
     the port would wait for `consent`, while the server waits for the receive right.  */
  int (*refusal) (void *ctx, const struct rights_key *key, const mach_msg_header_t *request);
  /* The same question, about a request of PEER.  The bridge is not entered, and the calling thread
     may wait.  REQUEST owns its rights, as names that move on.  The function may change data in it.
     It may also answer the request: then it sets the local port to MACH_PORT_NULL and returns
     nonzero.  DELIVERY is for bridge_rights_gone.  */
  int (*consent) (void *ctx, struct bridge_peer *peer, mach_msg_header_t *request,
                  struct delivery *delivery);
  /* Sends the driver's frames, when the bridge is left.  It may unlock the bridge meanwhile.  */
  void (*flush) (void *ctx);
  void (*log) (void *ctx, const char *format, ...) __attribute__ ((format (printf, 2, 3)));
};

/* Starts the receive thread.  DIRTY_BYTES_MAX limits the dirty pages of all memory objects of other
   machines (controls.h).  The bridge takes over the receive right WILL, to which the proxies of
   memory objects go if the task ends (lost_memory.h).  ALLOC is copied; any thread may use it.
   NULL: there was no memory, port or thread.  Nothing is freed then, not even WILL, and the caller
   must end.  */
struct bridge *bridge_create (const struct rights_config *config, uint64_t dirty_bytes_max,
                              mach_port_t will, const struct dr_alloc *alloc,
                              const struct bridge_driver *driver);

void bridge_enter (struct bridge *bridge);
void bridge_leave (struct bridge *bridge);

/* Unlock and lock the bridge, as the driver's `flush` does for a moment.  No action is carried
   out.  */
void bridge_unlock (struct bridge *bridge);
void bridge_lock (struct bridge *bridge);

/* Carries out all actions and sends all frames, as leaving the bridge does.  */
void bridge_settle (struct bridge *bridge);

/* Do what is due by time, for the engine and the bridge, and return when that is: a time in
   microseconds, or UINT64_MAX.  */
void bridge_tick (struct bridge *bridge);
uint64_t bridge_deadline (const struct bridge *bridge);

/* Waits until CONDITION (timed_wait.h) is signalled or the monotonic time DEADLINE_US has come;
   UINT64_MAX: no deadline.  Call bridge_settle before.  False: the deadline has come.  */
bool bridge_sleep (struct bridge *bridge, pthread_cond_t *condition, uint64_t deadline_us);

/* Lets all other threads of the machine run until the processor is idle, or for LIMIT_MS.  The
   bridge is unlocked meanwhile.  Returns at once if messages wait for the next bridge_tick.  */
void bridge_yield (struct bridge *bridge, unsigned limit_ms);

/* Passes MESSAGE to the engine as one that was received from proxy NUMBER.  The engine owns its
   rights and memory from now on, or they are destroyed.  While the engine lacks memory, the bridge
   is left and entered again.  */
void bridge_pass_on (struct bridge *bridge, uint32_t number, mach_msg_header_t *message);

/* Tells that the driver's `consent` has sent on the rights in the request of DELIVERY.  Other
   requests with many rights then need not wait until `consent` returns.  The bridge must not be
   entered.  */
void bridge_rights_gone (struct delivery *delivery);

/* Count COUNT rights of a message that the driver keeps for a while, and end that.  The kernel
   counts only so many references to a name.  False: too many are kept, and nothing has changed.  */
bool bridge_keep_rights (struct bridge *bridge, uint64_t count);
void bridge_release_rights (struct bridge *bridge, uint64_t count);

/* Has the kernel return its changed pages of other machines' memory objects, except wired ones.
   Waits up to LIMIT_US for the pagers, and returns whether all have confirmed them.  With a limit
   of 0 it is enough that the pages have left the kernel.  The bridge must not be entered.  */
bool bridge_save_pages (struct bridge *bridge, uint64_t limit_us);

/* The same before the bridge's end.  The kernel gives up all pages of such objects, and the pagers
   hear of that (farewell.h).  Later page faults wait until their session ends.  False also if a
   writable object has a wired page.  */
bool bridge_leave_pagers (struct bridge *bridge, uint64_t limit_us);

/* Returns whether pages of lost peers are still being discarded (lost_memory.h).  The bridge need
   not be entered.  */
bool bridge_discards_memory (struct bridge *bridge);

struct rights *bridge_rights (struct bridge *bridge);

/* Answers `root_wanted` with the send right ROOT, and consumes that right.  ROOT may lead to a
   proxy port.  Returns what rights_give_root does.  After an error the request is still open.  */
enum dr_status bridge_give_root (struct bridge *bridge, uint64_t session, uint64_t request,
                                 mach_port_t root);

/* Stores in *HOME the node to which messages for PORT are sent.  False: PORT, a name of this task,
   is no proxy port, or its home node has not yet confirmed a route.  */
bool bridge_home (struct bridge *bridge, mach_port_t port, struct rights_key *home);

/* Returns whether the driver may pass on another message of its own for PORT, by bridge_pass_on.
   False: several wait already, until the port's server takes some.  */
bool bridge_has_room (struct bridge *bridge, mach_port_t port);

/* Returns the note of the proxy port PORT, a name of this task, and stores the proxy's number.  The
   note lives as long as the proxy, so do not keep it.  NULL: PORT is no proxy port.  */
struct proxy_note *bridge_note (struct bridge *bridge, mach_port_t port, uint32_t *number);

/* Notes that a peer has asked a server to send messages to PORT, if that is a proxy port.  If its
   receive right comes to this machine, a full queue counts as unread for the peer that brings
   it.  */
void bridge_note_order (struct bridge *bridge, mach_port_t port);

/* Makes a send right to the proxy PORT, which the caller owns.  MACH_PORT_NULL: PORT is no proxy
   port, or the kernel has no room.  */
mach_port_t bridge_make_send (struct bridge *bridge, mach_port_t port);

/* Receive nothing from the proxy PORT until bridge_resume.  *SUSPENDED must stay there until then.
   False: nothing is received from PORT already, or it is no proxy port.  */
bool bridge_suspend (struct bridge *bridge, mach_port_t port, struct proxy **suspended);
void bridge_resume (struct bridge *bridge, struct proxy **suspended);

/* Further bytes that count against a peer in a shortage.  The driver knows them.  */
struct bridge_transit
{
  uint64_t arriving_bytes; /* of its unfinished messages that lie in the heap */
  uint64_t unsent_bytes;   /* of the answers that wait for it */
};

/* Makes SESSION the `flooding_session` of PEER if its ports, its waiting messages and TRANSIT
   exceed its limit in a shortage.  They cause no delivery, so the driver must call this regularly.
   The call also updates PEER's `waiting_bytes`, so a peer without a session needs it too.  The
   bridge must be entered.  */
void bridge_check_waiting (struct bridge *bridge, struct bridge_peer *peer, uint64_t session,
                           const struct bridge_transit *transit);

/* Calls rights_session_down.  While memory is short, few waiting messages outlive the session,
   because a peer can begin any number of sessions.  The bridge must be entered.  */
void bridge_session_down (struct bridge *bridge, uint64_t session);

/* Returns whether less than 1 / PART of the machine's memory is free or in the kernel's cache.  */
bool bridge_memory_is_short (const struct bridge *bridge, unsigned part);

/* Returns whether the machine can spare the memory to copy a peer's message of BYTES, as each
   delivery does.  Always true for a short message.  */
bool bridge_can_copy (const struct bridge *bridge, uint64_t bytes);

/* Returns how many threads work for PEER's messages.  */
unsigned bridge_threads_of (struct bridge *bridge, const struct bridge_peer *peer);

/* Returns how many ports of finished proxies are kept for reuse.  */
unsigned bridge_spare_ports (const struct bridge *bridge);

void bridge_worker_status (struct bridge *bridge, struct workers_status *status);

/* Returns the touches that bridge_tick watches.  The bridge need not be entered.  */
struct pager_waits *bridge_pager_waits (struct bridge *bridge);

/* Returns the microseconds of a monotonic clock, never 0.  */
uint64_t bridge_now (void);
/* Returns a time that bridge_now has not passed, some 20 ms ahead.  It seldom needs the clock.  */
uint64_t bridge_now_at_most (void);

#endif
