/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The ports that holders know, and their names for them.

   A *holder* holds rights.  It is an interposed task, or the outside: everything else.  The *home*
   of a port is the holder that has its receive right.  Only the home uses the port itself.  Every
   other holder has a *proxy*: a port of ours, one for each port and holder, whose messages we pass
   on.  So:

   - each holder has one name for one port;
   - a right that comes back to the port's home is the right itself;
   - the port that a message arrives at tells who sent it.

   Some ports of the kernel are *bare*: all holders use the port itself.

   - The host port.  A task can get it by a trap, which we do not see.  With a proxy the task would
     have two names, and could get only one of them back.
   - The name ports of memory objects.  A pager recognises the local kernel by them, and only then
     keeps it from a panic (mach/refusals.h).

   A send-once right has no identity, so each one gets a proxy of its own, which is used once.

   Everything here is called with the interposer's lock held.  Only the leader (threads.h) may
   destroy ports, or any thread while there is no leader.  */
#ifndef INTERPOSE_PORTS_H
#define INTERPOSE_PORTS_H

#include "interpose/queued_messages.h"
#include "mach/map.h"
#include "mach/workers.h"

#include <mach.h>
#include <stdbool.h>
#include <stdint.h>

/* Waits are counted apart, so that they cannot keep out the call that ends them.  */
enum call_kind { CALL_WAIT, CALL_OTHER, CALL_KINDS };

struct holder
{
  struct holder *next;
  bool outside;    /* also a task that got its own rights back */
  bool dead;       /* the task has ended */
  bool tracked;    /* the task's own rights are replaced by ours */
  bool leaving;    /* the task is getting its rights back; a right that we do not know is its own */
  bool recalled;   /* the leaving task's send-once rights have been recalled */
  uint32_t number; /* the watcher's; 0: none */
  int32_t pid;     /* 0: not known */
  struct known_port *task; /* its kernel port; may be freed if OUTSIDE or DEAD is set */
  /* The holder that made the task; NULL after its end, or after the task's first message.  This
     pointer does not count in USES.  */
  struct holder *creator;
  bool abandoned;             /* the creator has ended without starting the task */
  bool used_send_once;        /* that message may still be under way (call_order.h) */
  uint32_t uses;              /* proxies, ports and queued messages that point here */
  unsigned calls[CALL_KINDS]; /* our threads that are in the kernel for this holder */
};

enum port_kind { PORT_UNKNOWN, PORT_OF_TASK, PORT_OF_KERNEL };

/* A port to which we have a send right.  Messages to it wait, in order, while one of these is true:
     busy         a message is being sent to it
     translating  the rights of a message to it are being translated, perhaps without the lock
     held         a task is attaching, detaching, or gets the receive right */
struct known_port
{
  uint64_t key;
  mach_port_t port;       /* our name for it; null after ports_drop_send_right */
  uint32_t urefs;         /* our user references of that name */
  struct holder *home;    /* the holder with the receive right; counted as a use */
  mach_port_t home_name;  /* the home's own name for it if the home was attached; otherwise null */
  struct holder *task_of; /* this is the kernel port of that task, */
  struct holder *thread_of;  /* or of a thread of that task, */
  struct holder *process_of; /* or the process server's port for that task */
  struct proxy *proxies;
  enum port_kind kind;
  bool dead;
  bool bare;   /* no holder gets a proxy for it */
  bool hidden; /* the watcher writes there, and gets none of these messages */
  bool busy, translating, held;
  const struct holder *busy_for; /* the sender of the message that waits for room; only compared */
  unsigned fenced;               /* queues of calls to it that wait for a fence (call_order.h) */
  bool draining;                 /* a thread is passing the waiting messages on */
  bool refilling;                /* its receive right is ours, so no message may wait for room */
  bool listed;                   /* ports_clean will look at it */
  uint32_t pins;   /* while this is not 0, neither the port nor its proxies are freed */
  uint32_t keeps;  /* by interpose_keep_port: the record stays, even if its proxies die */
  unsigned chases; /* while refilling: the chases of the message that moves the port */
  struct message_queue waiting;
  struct known_port *next_listed;
};

/* A request that one of our threads sends to the kernel, without the lock.  */
struct kernel_call
{
  struct job abort;
  _Atomic bool aborting; /* that job has not ended, so the thread must begin nothing else */
  mach_port_t thread;    /* that thread, if the call can last; otherwise null */
  /* The proxy for the answer has ended.  The kernel may not have read the request yet, so the
     proxy's name must not lead to another port.  It is a dead name, which the thread frees.  */
  bool reply_dead;
};

/* A port of ours.  There are three kinds:
     for a port             KNOWN is set.  Ends when the holder has no send rights to it.
     for a send-once right  KNOWN is NULL and SEND_ONCE is set.  Ends when that is used or dead.
     adopted                A receive right that its home has sent away.  PORT was the task's own
                            port, and is now a proxy for the port that replaces it.  Earlier
                            send-once rights to PORT may exist.  EARLIER has a replacement for each,
                            which leads to the new port.  When only those are left, KNOWN is
                            NULL.  */
struct proxy
{
  mach_port_t port;      /* the receive right */
  struct holder *holder; /* the holder that sends to it */
  struct known_port *known;
  struct proxy *next; /* of the known port's proxies, or of the spare ones */
  uint32_t makes;     /* the make-send count that PORT has, or will have when a message is sent */
  uint32_t extra;     /* our own send rights to PORT, to be dropped or handed out */
  bool dropping;      /* it is in the list of proxies with extra rights */
  bool paused;        /* we do not receive from it now */
  unsigned since;     /* the tick in which it was made for a send-once right */

  /* Adopted proxies.  */
  bool lingers; /* it has no senders, but messages or send-once rights are left */
  /* Counts the moves in a row that end with PORT's.  Each was by a message to the port that moved
     before.  See chases_own_port in translate_rights.c.  */
  unsigned chases;
  mach_port_t *earlier;
  uint32_t earlier_count;
  mach_port_t earlier_port; /* the receive right to which they lead */
  mach_port_t notify;       /* gets the no-senders notification, which nobody can fake here */
  struct proxy *next_dropping;

  /* Proxies for a send-once right.  */
  uint64_t key;
  mach_port_t send_once;
  struct holder *origin;    /* the holder that made the right and receives the message */
  struct holder *owner;     /* rights in the answer that we do not know belong to this holder */
  struct holder *about;     /* the request was made to this task, or NULL */
  int32_t request;          /* the request's message id, or 0 */
  mach_port_t destroyed;    /* the request is for the port-destroyed notification of this name */
  bool names_task;          /* the request asks for the kind of a proxy for a local task */
  bool hidden;              /* the watcher was not told of the request */
  struct kernel_call *call; /* one of our threads is sending the request to the kernel; or NULL */
  bool request_moved;       /* it stands for a notification request that moved with its port */
  bool was_request;         /* SEND_ONCE was a notification request of the holder */
  bool interrupted;         /* we have answered; the other answer may still come to PORT */
  bool watched;             /* a dead-name notification is requested */
  struct proxy *younger, *older; /* of those that are not watched yet */
};

struct ports
{
  struct map proxies;    /* by receive right */
  struct map known;      /* by send right */
  struct map send_onces; /* proxies, by send-once right */
  /* While a task leaves: by a probe's number, the place for the right that the probe has used up.
     drain_port makes another right if it finds the probe.  */
  struct map missing_probes;
  mach_port_t set;     /* port set: all proxies, and NOTICES */
  mach_port_t notices; /* dead-name notifications and probes */
  struct workers *aborters;
  struct holder *holders;
  struct holder *outside;
  struct holder *exec_view; /* the outside too, for the exec server's use of process ports */
  struct proxy *spare;
  unsigned spares;
  struct proxy *dropping;
  struct proxy *oldest, *youngest; /* proxies for send-once rights that are not watched yet */
  unsigned lingering;
  unsigned only_earlier; /* adopted proxies that only have earlier send-once rights */
  struct known_port *listed;
  uint64_t last_key;
  uint64_t secret; /* the same in all probes, so that nobody else can make one */
  unsigned tick;
  unsigned known_count, proxies_count, send_onces_count, holders_count;
  void (*died) (void *ctx, uint64_t key); /* KEY leads nowhere any more */
  void *ctx;
};

/* Returns false if there are no ports or threads left.  */
bool ports_init (struct ports *ports);

/* Returns BYTES of zeroed memory.  Waits until there is some.  */
void *memory_or_wait (size_t bytes);

/* Has another thread interrupt CALL soon, if CALL can last.  Never waits.  */
void kernel_call_abort (struct ports *ports, struct kernel_call *call);

/* --- holders --- */

/* Makes a holder for TASK, a send right that we own from now on; null: the outside.  Call
   holder_use next: the holder is freed with its last use.  */
struct holder *ports_holder (struct ports *ports, mach_port_t task);
void holder_use (struct holder *holder);
void holder_unuse (struct ports *ports, struct holder *holder);

/* --- known ports --- */

/* Returns the port that our name NAME stands for, or NULL.  */
struct known_port *ports_known_at (const struct ports *ports, mach_port_t name);

/* Returns the port behind NAME, also if NAME is a proxy.  We own one user reference of NAME, a send
   right, from now on.  A new port belongs to HOME, or to the outside if it is the kernel's.  */
struct known_port *ports_identify (struct ports *ports, mach_port_t name, struct holder *home);

enum port_kind ports_kind (struct known_port *known);

/* Returns whether another interposer stands between us and the kernel.  */
bool ports_we_are_interposed (void);

/* Makes ports_clean check whether KNOWN is still needed.  ports_clean frees the ports that are not,
   and tells the holders of rights to dead ones.  */
void ports_look_later (struct ports *ports, struct known_port *known);
void ports_clean (struct ports *ports);

/* Destroys one spare port, if there are more than SPARE_PROXIES_MAX.  Call this only while no
   message waits: the kernel searches all messages of a set for each port that leaves it.  */
void ports_destroy_spare (struct ports *ports);

/* Requests a dead-name notification for NAME.  */
void ports_watch (struct ports *ports, mach_port_t name);

/* Moves the receive right of a port from FROM to TO.

   NAME is the receive right that FROM had; it becomes FROM's proxy.  TO gets another receive right
   for the port: *PORT, which is ours and empty.  If *PORT is null, one is found or made.  DRAIN is
   called first.  It receives the messages in NAME and, if it is not null, in the port by which TO
   knew this one.  The known port's send right leads to *PORT afterwards.  */
typedef void ports_drain (void *ctx, struct known_port *known, mach_port_t name, mach_port_t port,
                          bool adopted);
struct known_port *ports_change_home (struct ports *ports, mach_port_t name, struct holder *from,
                                      struct holder *to, mach_port_t *port, ports_drain *drain,
                                      void *ctx);

/* Drops our send right to KNOWN, which had no senders before ports_change_home.  Its receive right
   is still ours.  A no-senders request may wait for the port's first send right, and the end of
   ours must not answer it.  KNOWN has no name afterwards, and ends soon.  */
void ports_drop_send_right (struct ports *ports, struct known_port *known);

/* Prepares for HOME's request for a notification about its port NAME.  If we are the port's only
   sender, we drop our right now, because the kernel would answer a no-senders request at once.
   A rename of NAME needs the same, because we do not recognise later requests.
   Only the leader may call this.  */
void adopted_before_request (struct ports *ports, const struct holder *home, mach_port_t name);

/* --- proxies --- */

struct proxy *ports_proxy_at (const struct ports *ports, mach_port_t port);

/* Return the proxy by which HOLDER sends to KNOWN.  ports_proxy_of returns NULL if there is none;
   ports_proxy then makes one.  */
struct proxy *ports_proxy_of (const struct known_port *known, const struct holder *holder);
struct proxy *ports_proxy (struct ports *ports, struct known_port *known, struct holder *holder);

/* Returns the name of a send right to PROXY.  It stays ours, so the caller copies it.  */
mach_port_t proxy_make_send (struct ports *ports, struct proxy *proxy);

/* Notes that a send right to PROXY has come to us.  */
void proxy_right_came (struct ports *ports, struct proxy *proxy);

/* Handles a no-senders notification for PROXY with the make-send count COUNT.  */
void proxy_no_senders (struct ports *ports, struct proxy *proxy, uint32_t count);

/* Stops or resumes receiving from PROXY.  */
void proxy_pause (struct ports *ports, struct proxy *proxy, bool pause);

/* Returns a send-once right to PROXY's port in place of an earlier one, or null.  The caller owns
   it.  */
mach_port_t proxy_earlier_send_once (struct proxy *proxy);

/* --- send-once rights --- */

/* Makes a proxy by which HOLDER sends to NAME, a send-once right that we own from now on.  ORIGIN
   has made the right.  */
struct proxy *ports_send_once_proxy (struct ports *ports, mach_port_t name, struct holder *holder,
                                     struct holder *origin);

/* Returns the send-once right by which a message to PROXY goes on.  PROXY has no known port.  The
   caller owns the right.  */
mach_port_t send_once_of (struct proxy *proxy);

/* Note that PROXY's send-once right was used, or is dead.  PROXY may be freed.  */
void send_once_used (struct ports *ports, struct proxy *proxy);
void send_once_dead (struct ports *ports, struct proxy *proxy);

/* A message of ours that uses a send-once right up.  If the right leads to one of our ports, the
   probe comes back to us and shows which one it is.  */
struct probe
{
  mach_msg_header_t header;
  uint64_t secret; /* nobody else can make a probe */
  uint64_t number; /* 0: nobody waits for it */
};

/* Sends a probe by NAME.  Returns false if NAME was dead, and does not consume it then.  */
bool probe_send (const struct ports *ports, mach_port_t name, uint64_t number);
bool probe_is (const struct ports *ports, const mach_msg_header_t *header);

/* --- from time to time --- */

/* Drops our own send rights to proxies.  The leader also calls this before each receive.  */
void ports_drop_extras (struct ports *ports);
/* Requests notifications for send-once rights that were not used soon.  */
void send_once_watch_young (struct ports *ports);
/* Asks again about adopted proxies that linger.  */
void adopted_ask_lingering (struct ports *ports);

#endif
