/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The protocol engine of netmsg: it knows which node holds which port right.

   One `struct rights` is one node.  The engine does no I/O and never calls Mach.  The driver tells
   it what happened, with the time, by the functions below. rights_next returns what is to be done,
   one action at a time.  The driver (the mach layer, or a simulator's model kernel) carries the
   actions out in that order.  Only the sending of a DELIVER may take long, on a thread of its own.

   Terms.  The glossary in ARCHITECTURE.md explains most words.  A *proxy* is a receive right of the
   driver's that stands for a port of another node.  The engine gives it a number, which is not
   reused while the proxy lives; the driver maps numbers to ports.  A *local name* is the name of a
   send or send-once right in the driver's own task, to a port whose receive right is on this node.
   The engine numbers its sessions, and never uses a number again.

   Names.  The kernel gives one name in a task to all send rights and the receive right of one port.
   So one LOCAL name means one port.  A received send right whose name is that of a proxy is passed
   in as PROXY.  A send-once right always has a name of its own, and no call tells its port, so it
   is always passed in as LOCAL.  A send-once right that travels over several nodes is therefore a
   chain of send-once rights, and each of them ends once.

   User references.  A LOCAL send right in an event is one user reference.  If the call returned
   DR_OK, that reference belongs to the engine, and so does a LOCAL send-once right.  The engine
   gives them back by LOCAL_DROP; a DELIVER can use up a send-once right.  The engine never owns a
   PROXY right.  The driver gives back that user reference itself, after the call and not before,
   whatever the call returned.

   Failures.  A call that returns DR_NO_MEMORY or DR_LIMIT has changed nothing and owns nothing:
   repeat it later.  Functions without a result cannot fail.  If they lack the memory for an action,
   the action comes out later.

   Memory.  The engine uses the given allocator only.  It allocates at most the sum of:
     - RIGHTS_BASE_BYTES
     - RIGHTS_SESSION_BYTES for each session
     - RIGHTS_PORT_BYTES for each port that a peer holds from this node, or this node from a peer,
       or that a waiting message names, for each spare and each remnant (spares.h), and for each
       port with a known carrier (carriers.h)
     - RIGHTS_HOLDER_BYTES for each such peer of each such port
     - RIGHTS_PENDING_BYTES for each hand-off, claim, grant, returned right and reserved answer,
       for each unanswered request for a root, and for each control frame that waits for rights_next
     - RIGHTS_MESSAGE_BYTES and the contents for each waiting message, and RIGHTS_PENDING_BYTES for
       each right in it above four
     - RIGHTS_TABLE_BYTES for each of these that existed at the busiest time; a table shrinks when
       it is empty
     - the array of slices of the SEND that had the most.

   The contents include the buffers of frames and messages that the driver passes in.  The number of
   messages is limited too: at a port's home node to 1024 for each peer that holds the port, at a
   proxy to RIGHTS_PROXY_MESSAGES_MAX.  While a receive right moves, both kinds and the
   messages of its kernel queue are together on one node.  After rights_answers_go_to, the driver
   must limit the messages of that proxy.

   The engine is not thread-safe: use one lock for each.  The bytes and arrays of a DELIVER's
   message may be read without the lock until rights_contents_copied or rights_delivered.

   All times are microseconds of one monotonic clock.  */
#ifndef DR_RIGHTS_H
#define DR_RIGHTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/base/alloc.h"
#include "core/base/buf.h"
#include "core/base/status.h"
#include "core/wire/wire.h"

#define RIGHTS_KEY_BYTES 32u
#define RIGHTS_SECRET_BYTES 16u
#define RIGHTS_ADDRESS_BYTES_MAX 32u
#define RIGHTS_NEVER UINT64_MAX

#define RIGHTS_BASE_BYTES 4096u
#define RIGHTS_SESSION_BYTES 520u
#define RIGHTS_PORT_BYTES 640u
#define RIGHTS_HOLDER_BYTES 160u
#define RIGHTS_PENDING_BYTES 296u
#define RIGHTS_MESSAGE_BYTES 1024u
#define RIGHTS_TABLE_BYTES 64u
/* Of a waiting message's own record, for each of its rights and regions.  */
#define RIGHTS_SLOT_BYTES 32u
/* The most that a SEND can have besides the inline and out-of-line bytes of its message.  The link
   must accept messages longer than message_bytes_max by this.  */
#define RIGHTS_HEAD_BYTES_MAX (4u << 20)
/* The most requests for a root that a peer may have unanswered.  One more is a fault of the
   peer.  */
#define RIGHTS_ROOTS_MAX 1024u
/* The driver stops receiving from a proxy when so many of its messages wait here.  */
#define RIGHTS_PROXY_MESSAGES_MAX 8u

struct rights;

struct rights_key
{
  uint8_t bytes[RIGHTS_KEY_BYTES];
};

struct rights_secret
{
  uint8_t bytes[RIGHTS_SECRET_BYTES];
};

/* A peer's network address.  The engine does not look into it, and passes it on to third nodes.  */
struct rights_address
{
  uint8_t bytes;
  uint8_t data[RIGHTS_ADDRESS_BYTES_MAX];
};

/* Limits on what one peer can make this node hold.  If a peer needs more, it waits where the
   protocol lets it wait.  Elsewhere it is at fault, and its session is closed.  Other peers do not
   notice.  */
struct rights_budget
{
  /* Ports that the peer named to us.  Its hand-offs to us, its grants, and its claims that wait for
     a grant each have this limit too.  doc/protocol.md says what happens beyond it.  */
  uint32_t ports_named_max;
  /* Ports that we named to the peer, and as many rights on their way that it has not confirmed.
     Messages with more rights wait.  The peer may hold spares_max spares besides.  */
  uint32_t ports_held_max;
  /* Ports that we hold from one third node because the peer passed them on, with our open claims of
     such ports.  The peer must be the relay for further ones.  As many of the peer's receive rights
     can wait inside proxies (carriers.h).  A message with further ones is destroyed.  */
  uint32_t ports_passed_max;
  /* Spare send-once rights (spares.h) for the ports whose receive rights the peer has sent here.
     Our remnants take as many from the peer.  Further send-once rights count as senders.  */
  uint32_t spares_max;
  /* Messages and markers of the peer that wait here.  Up to ports_held_max further markers may
     wait, at most two for each port.  */
  uint32_t waiting_messages_max;
  /* Bytes of these messages and their descriptors, with RIGHTS_PORT_BYTES for each port that one
     names, but the reply port.  One message of any size may wait beside them.  */
  uint64_t waiting_bytes_max;
  /* Bytes of the answers that servers owe the peer; see answer_bytes in rights_config.  Short,
     medium and long answers each have this limit, and one answer may exceed it.  Further requests
     wait.  A request without an answer counts for 2 s.  Not 0.  */
  uint64_t reserved_bytes_max;
};

struct rights_config
{
  struct rights_key key;       /* this node's public key */
  struct rights_secret secret; /* random, and new at each boot */
  /* Writes to OUT a hash of the BYTES bytes at DATA, keyed with KEY.  All nodes must use the same
     function, and nobody may be able to predict it without KEY.  NULL, for tests only: a hash that
     anybody can predict.  */
  void (*hash) (const struct rights_secret *key, const void *data, size_t bytes,
                struct rights_secret *out);
  /* Tells whether a message with ID makes others wait for its port to lose its senders, or for
     the death of a local port that it names.  The credits, the release and the death of such a
     port are not delayed.  NULL: no message does.  */
  bool (*makes_end_awaited) (int32_t id);
  /* Tells whether a relay must also be the relay for the ports that a message with ID names.  The
     messages in both directions then share one route, its order and its end.  NULL: never.  */
  bool (*needs_one_route) (int32_t id);
  /* Returns how many bytes the answer to a peer's REQUEST can have, or 0 if it is short or not
     known.  REQUEST has passed wire_check.  NULL: nothing is known of any answer.  */
  uint64_t (*answer_bytes) (const struct wire_message *request);
  /* Tells whether peers hold the local NAME only to give it to programs.  A less trusted peer may
     still hand such a port off, and the claimant gets it as entrusted.  NULL: no port is
     guarded.  */
  bool (*is_guarded) (void *ctx, uint32_t name);
  void *is_guarded_ctx;

  uint32_t window_messages;   /* per import: messages sent and not yet delivered */
  uint64_t window_bytes;      /* per import: their bytes; one message of any size always fits */
  uint64_t credit_us;         /* longest delay of a credit that waits for others */
  uint64_t connect_us;        /* a hand-off's wait for the third node, before it asks for a relay */
  uint64_t message_bytes_max; /* inline and out-of-line bytes of one message */

  struct rights_budget budget; /* for each peer */
};
/* Sets every field but key, secret and the functions.  The defaults are 16 messages, 1 MiB, 20 ms,
   5 s and 1 GiB.  The budget of each peer is 128 Ki ports that it names, 96 Ki that it holds, 24 Ki
   that it passes on, 4096 spares, 65536 messages, 256 MiB of them, and 64 MiB reserved.  */
void rights_config_default (struct rights_config *config);

/* Creates the engine of one node, and stores it in *RIGHTS.  The caller frees it with
   rights_destroy.  DR_INVALID: a window, message_bytes_max or reserved_bytes_max is 0, or
   window_messages is above 1024.  DR_NO_MEMORY: nothing was created.  */
enum dr_status rights_create (const struct rights_config *config, const struct dr_alloc *alloc,
                              struct rights **rights);
/* Frees the engine.  RIGHTS may be NULL.  Every DELIVER under way must have come back.  The driver
   itself destroys the rights that the engine still owned; usually its task ends anyway.  */
void rights_destroy (struct rights *rights);

/* --- Sessions ------------------------------------------------------------ */

/* Begins a session with the node KEY, and ends an older one with that node.  NUMBER is the link's
   number for the session, the same on both nodes.  ADDRESS is the peer's address, which third nodes
   are told; it may be NULL.  Stores the engine's number for the session in *SESSION.  DR_INVALID:
   KEY is this node's own.  DR_NO_MEMORY: nothing has changed.  */
enum dr_status rights_session_up (struct rights *rights, uint64_t now, const struct rights_key *key,
                                  uint64_t number, const struct rights_address *address,
                                  uint64_t *session);

/* Tells that the peer takes only messages of at most MESSAGE_BYTES, inline and out of line.  Call
   it before any message is sent.  At first the limit is the config's message_bytes_max.
   rights_message refuses a longer message with DR_INVALID.  One that already waits is destroyed
   with its rights, as if its port had died.  */
void rights_session_takes (struct rights *rights, uint64_t session, uint64_t message_bytes);

/* Lets the peer claim no port at a third node.  This node is its relay instead, so the driver sees
   all of the peer's messages to rights that came from here.  Call it before any message is
   sent.  */
void rights_session_confine (struct rights *rights, uint64_t session);

/* Tells how far the driver restricts a peer's messages.  */
enum rights_trust {
  RIGHTS_TRUST_NONE,  /* the peer has restrictions of its own, and may hand nothing off */
  RIGHTS_TRUST_USUAL, /* all such peers have the same restrictions */
  RIGHTS_TRUST_FULL,  /* the peer has none; the default */
};

/* From now on the peer may hand this node's ports off only to nodes with the same TRUST or less.
   It relays for more trusted nodes.  Otherwise their servers could send its messages in their own
   name.  Only a peer with full trust gets spares (spares.h).  An unknown session is ignored.  */
void rights_session_trust (struct rights *rights, uint64_t session, enum rights_trust trust);

/* Ends a session, for whatever reason, also after DR_PEER_FAULT.  All counts of rights between the
   two nodes are void.  Here, ports of the peer are dead; our ports lose the senders on that node.
   The peer's waiting messages are still delivered, unless they exceed one budget together with
   those of its earlier sessions.  A message is lost if a receive right in it can no longer arrive
   (queue.h), and so are later ones to the same port.  An unknown SESSION is ignored.  */
void rights_session_down (struct rights *rights, uint64_t now, uint64_t session);
/* The same, but the waiting messages are also destroyed if they exceed LEFTOVER_BYTES together with
   those of the peer's earlier sessions.  */
void rights_session_down_within (struct rights *rights, uint64_t now, uint64_t session,
                                 uint64_t leftover_bytes);

/* Says that the link's send queue for this session is over its limit (BLOCKED), or has room again.
   While it is blocked, messages to the peer stay in the engine and their proxies are paused.  The
   peer's requests are not delivered either, because their answers could not be sent.  Small control
   frames still come out.  */
void rights_session_blocked (struct rights *rights, uint64_t session, bool blocked);

/* Says that the link's send queue for this session is nearly full (CROWDED), or has room again.
   While it is crowded, requests above RIGHTS_SHORT_BYTES stay in the engine, and so do later
   messages to their ports.  These ports then take turns.  A request is a message with a reply port.
   So long requests cannot block the session, and stop all other messages.  */
#define RIGHTS_SHORT_BYTES (32u << 10)
void rights_session_crowded (struct rights *rights, uint64_t session, bool crowded);

/* A peer's use of its budget now.  */
struct rights_use
{
  uint32_t ports_named, ports_held, waiting_messages;
  uint64_t waiting_bytes;
  uint64_t answer_bytes; /* of answers and notices that the engine holds back from the peer */
  bool at_fault;         /* a frame that had to wait was wrong: act as after DR_PEER_FAULT */
};
/* Fills in *USE, with zeros if there is no such session.  */
void rights_session_use (struct rights *rights, uint64_t session, struct rights_use *use);

/* Answers a CONNECT: no session came up.  After success rights_session_up is enough.  */
void rights_connect_failed (struct rights *rights, uint64_t now, const struct rights_key *key);

/* Takes in a frame that arrived from the peer on STREAM.  The caller keeps its reference to
   FRAME.  The engine takes references of its own, and never writes to the buffer.
   DR_PEER_FAULT: the frame changed nothing; close the session and call rights_session_down.
   DR_NO_MEMORY: pass the same frame again, before any later one.  DR_SESSION_OVER: there is no
   such session; drop the frame.  */
enum dr_status rights_frame (struct rights *rights, uint64_t now, uint64_t session, uint64_t stream,
                             struct dr_buf *frame);

/* --- Events of the kernel --------------------------------------------------- */

/* Takes in a message that was received from PROXY.  The notifications below have functions of their
   own.  On DR_OK the engine owns the LOCAL rights and one reference to the buffers of the body and
   of each region.  It copies the arrays.  It also zeroes the names and addresses in the body: in
   place if the buffer has one reference, otherwise in a copy.

   Order.  Pass in the messages of one proxy in the order received, and before its
   rights_no_senders, rights_marked and rights_proxy_closed.  A message may also come from a paused
   proxy.

   A proxy that was a task's receive right (PROXY_ADOPT) may get messages through send-once rights
   that were made earlier.  Some of these are notifications meant for the port, such as NO_SENDERS
   of another port.  Pass in all of them, with `used` set to WIRE_SEND_ONCE; the engine counts them.
   So request the driver's own no-senders notification for such a proxy on another port, and send a
   marker through the proxy after it.  If the driver destroys a send-once right that it made from
   such a proxy, it must swallow one SEND_ONCE notification.

   A receive right in the message is LOCAL, with its name and its state.  The driver first takes
   back the port's notification requests, and passes them in the state as LOCAL send-once rights;
   DEAD counts as NULL.  The engine answers with PROXY_ADOPT.  The engine's user references to that
   name stay valid.

   DR_INVALID: wire_check rejects the message, or it is longer than message_bytes_max.
   DR_SESSION_OVER: the proxy does not exist any more.  In both cases the driver destroys the
   message and its rights, as the kernel would.  A receive right gets its requests back first.
   DR_NO_MEMORY: repeat the call later.  Look up the PROXY rights again first, because a DELIVER may
   have handed their proxies over.  */
enum dr_status rights_message (struct rights *rights, uint64_t now, uint32_t proxy,
                               const struct wire_message *message);

/* Reports the no-senders notification that PROXY_CREATE, PROXY_ADOPT or PROXY_ARM requested, with
   its make-send count.  It must come after all messages of the proxy, so make the notification's
   send-once right from the proxy itself.  The engine recognises a stale notification and requests
   another one.  */
void rights_no_senders (struct rights *rights, uint64_t now, uint32_t proxy,
                        uint32_t make_send_count);

/* Reports that the driver has made a send right from PROXY for itself.  It counts as one that an
   action asked for.  */
void rights_made (struct rights *rights, uint32_t proxy);

/* Reports that the peer of SESSION has asked a server to send its answers to PROXY.  The proxy is
   not paused any more, because nobody could count what waits in the kernel.  All its messages count
   in `answer_bytes` instead.  A proxy that leads to another peer stays as it is.  SESSION may
   be RIGHTS_ITS_PEER: the peer to which PROXY leads.  */
#define RIGHTS_ITS_PEER 0u
void rights_answers_go_to (struct rights *rights, uint64_t session, uint32_t proxy);

/* Reports that the send-once right made from a send-once proxy was destroyed unused:
   MACH_NOTIFY_SEND_ONCE arrived at PROXY.  */
void rights_send_once_gone (struct rights *rights, uint64_t now, uint32_t proxy);

/* Treats the port of PROXY as dead, on this node and on those for which it relays.  The port itself
   lives on, and a right to it that arrives later gets a new proxy.  The messages that wait at PROXY
   are destroyed.  Does nothing while the receive right moves here or away.  */
void rights_abandon (struct rights *rights, uint64_t now, uint32_t proxy);

/* Answer PROXY_MARK and PROXY_CLOSE.  NAME is the port's name in the driver's task.  The driver has
   made one send right, which the engine owns from now on, and does not count it as made from the
   proxy.  From now on a send right of that name may be passed in as LOCAL or as PROXY.  */
void rights_marked (struct rights *rights, uint64_t now, uint32_t proxy, uint64_t cookie);
void rights_proxy_closed (struct rights *rights, uint64_t now, uint32_t proxy, uint32_t name);

/* Answers PROXY_SPARE, before any other call.  NAME is the new send-once right, which the engine
   owns from now on, or 0 if the driver could not or would not make one.  */
void rights_spare_made (struct rights *rights, uint32_t proxy, uint64_t cookie, uint32_t name);

/* Reports a dead-name notification for NAME.  The notification carries a user reference of its own:
   the driver gives it back after this call.  */
void rights_local_dead (struct rights *rights, uint64_t now, uint32_t name);

/* Returns whether the engine would act on the death of NAME now.  */
bool rights_watches (const struct rights *rights, uint32_t name);

/* Frees the inline and out-of-line bytes of the DELIVER with TICKET, because the driver has its own
   copy.  They count in the sender's budget until rights_delivered.  */
void rights_contents_copied (struct rights *rights, uint64_t ticket);

/* Holds back the DELIVERs with this SOURCE until rights_end_rest, so that the driver can serve
   others.  A PROXY_CREATE for such a message has the same `source`, and waits too.  All ended
   sessions count as one source, and no message passes theirs.  */
void rights_rest (struct rights *rights, uint64_t source);
void rights_end_rest (struct rights *rights);

enum rights_result {
  RIGHTS_DELIVERED = 0, /* the kernel accepted the message: all rights in it were made or moved */
  /* The destination is dead, or the send failed for another reason.  No send right was made from a
     proxy.  The receive rights in the message were destroyed, after their notification requests had
     been made.  */
  RIGHTS_UNDELIVERABLE,
};
/* Reports the end of a DELIVER or ROOT action.  The message belongs to the engine again.  The
   driver may report other events first, also such that the delivery caused.  */
void rights_delivered (struct rights *rights, uint64_t now, uint64_t ticket,
                       enum rights_result result);

/* --- Roots ------------------------------------------------------------------ */

/* Asks the peer for its root right.  Exactly one ROOT action with this REQUEST follows, also when
   the session ends.  Returns DR_SESSION_OVER or DR_NO_MEMORY if nothing was asked.  */
enum dr_status rights_get_root (struct rights *rights, uint64_t now, uint64_t session,
                                uint64_t *request);

/* Answers ROOT_WANTED.  RIGHT is a LOCAL or PROXY send right and ERROR 0; or RIGHT is NULL and
   ERROR any other number but RIGHTS_ROOT_GONE, which the peer's driver receives.  On DR_OK the
   engine owns the user reference of a LOCAL right.  That of a PROXY stays the driver's, and this
   node becomes the relay.  DR_INVALID: the arguments do not fit, or the port is dead.  DR_LIMIT:
   the peer holds too many ports.  */
enum dr_status rights_give_root (struct rights *rights, uint64_t now, uint64_t session,
                                 uint64_t request, const struct wire_right *right, uint32_t error);

/* --- Time -------------------------------------------------------------------- */

/* Tells the engine the time.  Call rights_next afterwards.  */
void rights_tick (struct rights *rights, uint64_t now);
/* Returns when to call rights_tick, and then rights_next, at the latest.  The time may have passed;
   RIGHTS_NEVER means that no call is needed.  */
uint64_t rights_deadline (const struct rights *rights);

/* --- Actions ------------------------------------------------------------------ */

enum rights_action_kind {
  /* Send `slices`, one after the other, to the peer on `stream`.  The driver owns one reference
     to each slice's buffer that is not NULL.  The array is valid until the next rights_next.
     If the link returns DR_LIMIT, keep the frame and all later ones of this session, in order,
     and call rights_session_blocked.  The driver may close the session of a peer for which it
     keeps too much.  `lazy`: the frame is not urgent, so it may wait some milliseconds for the
     next one.  */
  RIGHTS_SEND = 1,
  /* Connect to `key` at `address`.  If the address is empty, connect only if the driver knows one.
     Answer with rights_session_up or rights_connect_failed.  */
  RIGHTS_CONNECT,
  /* Send `message` to `to` in the kernel, however long that blocks.  Then call rights_delivered
     with `ticket`.  Look up and take the rights of the message in the order of the actions, since a
     later action may hand over a proxy that this one names.  Only the sending may last.  At most
     one DELIVER to a destination is under way at a time.

     The destination is one of:
       - LOCAL send: COPY_SEND.
       - LOCAL send-once: MOVE_SEND_ONCE.  If the send failed, the driver destroys the right.
         With `always`, no task has made the right, so the message is not an answer.
       - PROXY send: MAKE_SEND, which counts as a send right made.
       - PROXY with `always`: MAKE_SEND_ONCE, which ignores the queue limit and never blocks.
       - DEAD: the driver destroys the message, as the kernel does.

     The rights in the message are:
       - LOCAL send: COPY_SEND.
       - LOCAL send-once: MOVE_SEND_ONCE, used up whatever happens.
       - PROXY send: MAKE_SEND, one send right made for each.
       - PROXY send-once: MAKE_SEND_ONCE.
       - PROXY receive: MOVE_RECEIVE.  The proxy is closed and refilled (see PROXY_CLOSE).  First
         install its state: the queue limit, the no-senders request with sync 1 and the
         port-destroyed request, with rights made as above.  Then remove it from the table of
         proxies.  The send right made at PROXY_CLOSE stays, under the same name.
         If the state has no `senders`, destroy the proxy's port and give a new one instead.  The
         end of that send right then causes no notification.  No other PROXY right names the port.
       - NULL and DEAD: as they are.

     If the driver does not know a PROXY's number any more, the proxy was destroyed meanwhile.  Use
     MACH_PORT_DEAD for it; if it is the destination, report UNDELIVERABLE.  Use MACH_PORT_DEAD also
     for LOCAL names that turn out dead.

     The engine owns the message, and does not change it until rights_delivered.  `source` is the
     session from which it came, which may have ended, or 0.  `key` is the peer of that session.
     `handle` is a number of the destination that no other port ever has.  */
  RIGHTS_DELIVER,
  /* Make a receive right, known as `proxy`, and receive from it.  Unless `once` is set, request
     no-senders with sync `sync`.  */
  RIGHTS_PROXY_CREATE,
  /* The receive right `name`, which came in a message, is now `proxy`.  Do not receive from it
     before PROXY_RESUME.  Request no-senders with sync `sync`.  Raise a queue limit of 0 to 1.
     Change no other limit, and not its make-send count.  */
  RIGHTS_PROXY_ADOPT,
  /* Request no-senders again, with sync `sync`.  */
  RIGHTS_PROXY_ARM,
  /* Stop receiving from the proxy, and receive from it again.  */
  RIGHTS_PROXY_PAUSE,
  RIGHTS_PROXY_RESUME,
  /* Put a marker behind the messages in the proxy's queue, by a send-once right so that it never
     blocks.  When the marker is received, call rights_marked with `cookie`.  */
  RIGHTS_PROXY_MARK,
  /* Close the proxy to senders (queue limit 0), and pass in the queued messages by rights_message.
     Cancel the no-senders request and make one send right.  Then call rights_proxy_closed.  Receive
     from the proxy no more: later messages (`always`) are for the task that will get the receive
     right.  The driver may delay all but the first step.  */
  RIGHTS_PROXY_CLOSE,
  /* Make a send-once right from the proxy, and call rights_spare_made with `cookie`.  The proxy is
     adopted or closed.  If `source` is not 0, the right counts in the budget of the peer `key`.  */
  RIGHTS_PROXY_SPARE,
  /* Destroy the receive right.  The kernel gives its holders dead names, and notifies the senders
     of queued messages.  Ignore an unknown number.  The driver may delay the end of the port, but
     passes in no more of its messages.  */
  RIGHTS_PROXY_DESTROY,
  /* Request a dead-name notification for `name`.  If it is dead already, call
     rights_local_dead.  If `lazy`, the driver may wait a little first and then ask
     rights_watches: most names are gone by then.  */
  RIGHTS_LOCAL_WATCH,
  /* Give back `count` user references of `name` by mach_port_deallocate.  It is a send right, a
     send-once right or a dead name.  If it is a send-once right, the kernel notifies its
     receiver.  */
  RIGHTS_LOCAL_DROP,
  /* The peer of `session` asks for the root right.  Answer with rights_give_root and `request`.  */
  RIGHTS_ROOT_WANTED,
  /* Answers rights_get_root.  `to` is a right as in DELIVER: make one send right from a PROXY, copy
     a LOCAL one.  Or it is NULL, and `error` is nonzero: RIGHTS_ROOT_GONE if the session ended.
     Then call rights_delivered with `ticket`, unless that is 0.  */
  RIGHTS_ROOT,
};
#define RIGHTS_ROOT_GONE UINT32_MAX

struct rights_action
{
  enum rights_action_kind kind;
  uint64_t session;
  uint64_t stream;
  const struct dr_slice *slices;
  uint32_t slices_count;
  bool lazy;
  uint64_t ticket;
  const struct wire_message *message;
  struct wire_right to;
  bool always;
  bool from_former_home; /* DELIVER: the source is known to have had the port's receive right */
  uint64_t source;
  uint64_t handle;
  uint32_t proxy;
  bool once;
  uint32_t sync;
  uint64_t cookie;
  uint32_t name;
  uint32_t count;
  struct rights_key key;
  struct rights_address address;
  uint64_t request;
  uint32_t error;
};

/* Stores the next action in *ACTION and returns true.  Returns false if there is none now.  */
bool rights_next (struct rights *rights, struct rights_action *action);
/* Returns true if rights_next has certainly no action now.  */
bool rights_idle (const struct rights *rights);

/* --- Status, and the state for tests --------------------------------------------- */

enum rights_port_state {
  RIGHTS_AT_HOME,  /* the receive right is on this node */
  RIGHTS_IMPORTED, /* a proxy; the home node has confirmed it */
  RIGHTS_CLAIMING, /* a proxy; a claim is under way */
  RIGHTS_FLUSHING, /* a proxy; messages wait until older ones have arrived by the old route */
  RIGHTS_RELAYED,  /* a proxy; a relay passes messages on */
  RIGHTS_LEAVING,  /* the receive right is on its way to another node */
  RIGHTS_ARRIVING, /* the receive right is being put in the place of our proxy */
  RIGHTS_DEAD,     /* destroyed; a peer has not yet been told, or has not answered */
};

struct rights_queue_status
{
  struct rights_key origin; /* this node's identity of the port: the node that made it, */
  uint64_t epoch, serial;   /* its seal for this node, and its number there */
  uint64_t handle;          /* this node's name for the port to peers */
  enum rights_port_state state;
  bool once;
  uint32_t name, proxy;   /* of the local right, or of the proxy; 0: none */
  struct rights_key home; /* the node to which messages are sent now */
  uint32_t holders;       /* peers that hold the port from us */
  uint64_t references;    /* references of all these peers */
  uint64_t received;      /* references of ours at the port's home node */
  uint32_t waiting;       /* messages held here, in both directions */
  uint32_t in_window;     /* messages sent and not yet delivered */
  uint32_t pins;          /* hand-offs and returned rights under way */
};

/* Stores in *HOME the node to which messages from PROXY are sent.  False: there is no such proxy,
   or its home node has not yet confirmed a route.  */
bool rights_proxy_home (const struct rights *rights, uint32_t proxy, struct rights_key *home);
/* Returns whether that node has said that it is only a relay.  */
bool rights_proxy_is_relayed (const struct rights *rights, uint32_t proxy);
/* Returns whether the receive right of PROXY's port has been here, or has come to that node from
   another one.  An earlier holder can take it back by a port-destroyed request, with its queue.
   A node forgets such a move once no peer holds the port.  It knows of the next one, though.  */
bool rights_proxy_has_moved (const struct rights *rights, uint32_t proxy);

/* Returns whether PROXY is a guarded port that came through a node which its home node distrusts.
   The driver must keep restricted peers from using it, also as an argument.  */
bool rights_proxy_is_entrusted (const struct rights *rights, uint32_t proxy);

/* Returns whether a message to PROXY counts in `answer_bytes` now; see rights_answers_go_to.  */
bool rights_proxy_gets_answers (const struct rights *rights, uint32_t proxy);

/* Returns whether a peer holds the port of PROXY from this node.  */
bool rights_proxy_has_holders (const struct rights *rights, uint32_t proxy);
/* The same, but also true while a message or a hand-off with the port is under way.  */
bool rights_proxy_is_passed_on (const struct rights *rights, uint32_t proxy);

/* Returns the memory of the messages that rights_message has taken and that still wait here.
   Their out-of-line memory is left out, because the driver has made those buffers.  */
uint64_t rights_leaving_bytes (const struct rights *rights);

/* Calls VISIT for each port.  VISIT must not call the engine.  */
void rights_each_queue (const struct rights *rights,
                        void (*visit) (void *ctx, const struct rights_queue_status *status),
                        void *ctx);

struct rights_counts
{
  uint64_t sessions, queues, proxies, locals, exports, imports, tombstones;
  uint64_t handoffs, claims, grants, pins, roots, notes, messages, deliveries;
  uint64_t message_bytes; /* of messages held in the engine */
  uint64_t slice_bytes;   /* of the array for the slices of a SEND */
};
/* Counts the engine's records.  All numbers but `sessions` and `slice_bytes` are 0 when no right is
   left and nothing is under way.  */
void rights_count (const struct rights *rights, struct rights_counts *counts);

/* Passes the engine's state to ABSORB, for explorers that must recognise a state.  Two engines with
   the same bytes behave alike, except for new numbers.  Equal states give equal bytes in most
   cases.  ABSORB must not call the engine.  */
void rights_digest (const struct rights *rights,
                    void (*absorb) (void *ctx, const void *data, size_t bytes), void *ctx);

#endif
