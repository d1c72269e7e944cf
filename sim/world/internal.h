/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The state of a simulated world.

   The world watches the engines from outside.  It gives each port that a task makes a number, its
   *uid*.  For each message it records the uids of the rights in it.  So it knows which port each
   received name must denote, whatever the engines did on the way.  */
#ifndef DR_SIM_WORLD_INTERNAL_H
#define DR_SIM_WORLD_INTERNAL_H

#include "sim/world/node.h"
#include "sim/world/turns.h"
#include "sim/world/world.h"

#define WORLD_TASKS_MAX 3u  /* on each node, besides its root task */
#define WORLD_NAMES_MAX 64u /* names of one task; a task that runs out of them ends */
#define WORLD_SESSIONS_MAX 24u
#define WORLD_MET_MAX 32u
#define WORLD_RIGHTS_MAX 3u /* in one message of a task */
#define WORLD_WINDOW_MAX 4u /* messages; the largest window of any node */

typedef uint32_t uid; /* 0: no port */

struct frame
{
  struct frame *next;
  uint64_t stream;
  struct dr_buf *buf;
};

/* A session between two nodes.  End 0 is the node with the lower index.  */
struct session
{
  bool used, up; /* up: frames can travel */
  unsigned node[2];
  uint64_t number;
  bool known[2];           /* this end's engine was told that the session is up */
  bool told[2];            /* this end's engine was told that the session is down */
  uint64_t id[2];          /* this end's engine knows the session by this number */
  struct frame *frames[2]; /* sent by this end, oldest first */
  struct frame *stuck[2];  /* the frame that must be delivered next, or NULL */
  bool blocked[2];         /* this end's engine was told that the session is blocked */
};

struct port_record
{
  unsigned maker;      /* the node that made the port */
  unsigned node;       /* where the port was made, or last received */
  bool destroyed;      /* by a task, or because its node crashed */
  bool said_dead;      /* a task got a dead right for the port */
  bool requested;      /* a no-senders request is open */
  uint32_t onces;      /* send-once rights that tasks have made, and that have brought nothing */
  uint32_t moves;      /* how often its receive right was sent */
  uid back_to;         /* the port that gets this one when it is destroyed; 0: none */
  uid back_of;         /* the port that comes here when it is destroyed; 0: none */
  uint32_t back_moves; /* how often back_to had moved at the request */
  bool known, tainted; /* by the hostile node: see hostile.c */
  bool received;       /* a task can receive from it; see converge.c */
  bool stalled;        /* a message to it is delayed; see delays.c */
  bool receive_delayed, send_delayed; /* a delayed message has such a right to it */
};

struct sent_right
{
  uid uid;
  bool null, once, receive;
  bool made;     /* a new send-once right */
  bool doubtful; /* the sender's name was doubtful */
  uint8_t array;
};

struct sent
{
  uint32_t task; /* the sender's number */
  unsigned node; /* the sender's node */
  uid destination;
  bool once;      /* by a send-once right */
  unsigned relay; /* see tasks_relay */
  /* Counts the messages from this task to this port by this relay; 0: not counted.  */
  uint32_t sequence;
  bool received, lost, doubtful; /* doubtful: it may be lost */
  bool seen;                     /* the hostile node sent it or may have read it */
  bool forwarded;                /* an honest netmsg has received it from a proxy */
  bool delayed;                  /* by the silent hostile node; see delays.c */
  unsigned rights;
  struct sent_right right[WORLD_RIGHTS_MAX];
  struct sent_right reply;
};

struct task
{
  bool used;
  uint32_t number; /* never used again */
  unsigned node;
  struct mk_task *mk;
  uid names[WORLD_NAMES_MAX];     /* the port that each name denotes; 0: none */
  bool doubtful[WORLD_NAMES_MAX]; /* only the hostile node says which port it is */
  mk_name set;                    /* its port set */
  uint64_t deaf_until;            /* the task receives nothing until then */
};

/* The messages from one task to one port, by one relay or by none: the sequence numbers of the last
   one sent and the last one received.  */
struct flow
{
  uint32_t task;
  uid destination;
  unsigned relay;
  uint32_t sent, received;
};

struct met
{
  uint64_t session;
  unsigned peer;
};

struct world_node
{
  struct node *node;
  struct met met[WORLD_MET_MAX]; /* the peers of its newest sessions */
  uint64_t epoch;
  struct task root, task[WORLD_TASKS_MAX];
  uid root_uid;
  mk_name root_name;
  bool root_asked; /* a request is open; there is one at a time */
  unsigned root_peer;
  uint64_t root_epoch; /* the peer's epoch at the request */
  uid root_expected;
  uid public_uid; /* the root port for the hostile node */
  mk_name public_name;
  uint64_t slow_until; /* until then netmsg neither receives nor delivers */
};

/* Memory of a node, counted outside its engines.  */
struct account
{
  struct world *world;
  uint64_t bytes, most;
  struct dr_alloc alloc;
};

struct accounts
{
  struct account engine, link;
  struct dr_alloc frames; /* counted as the engine's; never fails */
  uint64_t tables;        /* most records so far; tables shrink only when empty */
};

struct links;
struct hostile;

struct world
{
  struct world_options options;
  struct world_result *result;
  uint64_t random;
  uint64_t now;
  unsigned step;                /* number of the current step under faults */
  bool faults;                  /* a session died or a node crashed at some time */
  bool unreachable;             /* a node could not connect, so there may be relays */
  bool calm;                    /* the faults are over and tasks start nothing new */
  unsigned allocation_failures; /* of 1000 allocations */
  struct world_node node[WORLD_NODES_MAX];
  struct session session[WORLD_SESSIONS_MAX];
  uint64_t sessions;
  bool connect[WORLD_NODES_MAX][WORLD_NODES_MAX];
  bool cut[WORLD_NODES_MAX][WORLD_NODES_MAX];
  struct accounts account[WORLD_NODES_MAX];
  struct links *links; /* NULL: network.c carries whole frames */
  struct hostile *hostile;
  uint32_t port_moves; /* receive rights sent so far */
  bool came_back;      /* some port has come back by its port-destroyed request */
  uint32_t tasks;
  struct port_record *port; /* indexed by uid */
  size_t ports, ports_room;
  struct sent *sent; /* indexed by tag */
  size_t sents, sents_room;
  struct flow *flow;
  size_t flows, flows_room;
};

uint32_t world_roll (struct world *, uint32_t n);
bool world_failed (const struct world *);
/* Records that INVARIANT is violated.  Only the first violation counts.  */
void world_violate (struct world *, const char *invariant, const char *format, ...)
    __attribute__ ((format (printf, 3, 4)));
void world_trace (struct world *, const char *format, ...) __attribute__ ((format (printf, 2, 3)));

/* turns.c */
bool world_turn_noted (struct world *, enum turn);
void world_turns_end (struct world *);
/* Begins a part of the current step.  Returns false if a replay leaves this part out.  */
static inline bool
world_turn (struct world *w, enum turn kind)
{
  return w->options.turns == NULL || world_turn_noted (w, kind);
}

/* world.c */
void world_boot (struct world *, unsigned node);
/* Records that the engine of NODE has a new session with PEER.  */
void world_met (struct world *, unsigned node, uint64_t session, unsigned peer);
/* The node loses its whole state and starts again.  */
void world_crash (struct world *, unsigned node);
/* Absorbs what the checkers remember: the messages sent and received, and the fate of each
   port.  */
void world_digest (struct world *, void (*absorb) (void *, const void *, size_t), void *);
void world_pass_time (struct world *, uint64_t us);
/* Lets the world run and time pass until nothing happens any more.  Violates R5 if that takes too
   long.  */
void world_rest (struct world *);
void world_end_tasks (struct world *);

/* memory.c */
void memory_open (struct world *, unsigned node);
/* Gives a copy of the frame to the node's rights engine.  Returns the result of rights_frame.  */
enum dr_status memory_frame (struct world *, unsigned node, uint64_t session, uint64_t stream,
                             const struct dr_buf *);
/* Checks the engine's memory against its stated bound (R6).  */
void memory_check (struct world *, unsigned node);
/* Checks that the engines of a node that went down freed all memory.  */
void memory_closed (struct world *, unsigned node);

/* hostile.c */
bool world_hostile (const struct world *, unsigned node);
/* Returns true if the port's receive right is or was at the hostile node, or may have been.  */
bool world_tainted (const struct world *, uid);
void world_taint (struct world *, uid);
/* Records that the hostile node may have a right to the port.  */
void world_tell (struct world *, uid);
void world_fault_of (struct world *, unsigned node, unsigned peer);
void hostile_open (struct world *);
/* From now on the last node is hostile but only lies (hostile_lie).  It knows all root ports.  */
void hostile_begin (struct world *);
/* The hostile node tells PEER the lie WHAT (enum lie in forger.h) about the newest port of another
   node that it knows.  Returns false if that is not possible yet.  */
bool hostile_lie (struct world *, unsigned what, unsigned peer);
void hostile_step (struct world *);
void hostile_sent (struct world *, struct sent *);
struct dr_buf *hostile_frame (struct world *, uint64_t session, uint64_t *stream,
                              struct dr_buf **buf);
/* While the hostile node is silent, it sends nothing but keeps its sessions.  The other nodes must
   not need its answers.  */
void hostile_silence (struct world *, bool silent);
bool hostile_silent (const struct world *);
/* Returns true if NODE is a lying node.  It ignores faults in its peers' frames, because these
   answer its lies.  */
bool hostile_bears (const struct world *, unsigned node);
void hostile_named (struct world *, struct task *, mk_name);
/* Task T got NAME from the hostile node, as a right to port U.  The name is doubtful unless an
   honest node has confirmed its port.  */
void hostile_learn (struct world *, struct task *, mk_name, uid);
/* Task T got NAME from an honest node, so it denotes port U.  This ends any doubt.  */
void hostile_assure (struct world *, struct task *, mk_name, uid);
void hostile_message (struct world *, struct task *, const struct mk_message *);

/* delays.c */
/* Marks the messages and rights that the hostile node may delay while it is silent.  At any other
   time it clears all marks.  */
void delays_mark (struct world *);

/* network.c */
/* Returns true if node A has a session with node B, and sets ID_AT_A to the number by which A's
   engine knows it.  */
bool network_session_between (struct world *, unsigned a, unsigned b, uint64_t *id_at_a);
/* Sends a frame.  Takes the reference of the buffer.  */
void network_send (struct world *, unsigned node, uint64_t session, uint64_t stream,
                   struct dr_buf *, bool lazy);
void network_down (struct world *, struct session *);
/* Does one random thing that the network can do now.  Returns true if there was one.  */
bool network_step (struct world *);
void network_free (struct world *);
/* Lets the caller choose instead of network_step.  The network's possible steps now are numbered
   from 0 to network_choices - 1.  */
size_t network_choices (struct world *);
bool network_choose (struct world *, size_t i);
void network_open (struct world *, unsigned a, unsigned b);
/* Absorbs all frames in the network and the state of all sessions.  */
void network_digest (struct world *, void (*absorb) (void *, const void *, size_t), void *);

/* tasks.c */
uid tasks_new_uid (struct world *, unsigned node);
void tasks_start (struct world *, unsigned node, struct task *);
void tasks_end (struct world *, struct task *);
/* Sends M with a new tag.  Returns false if the kernel cannot queue it now.  */
bool tasks_send (struct world *, struct task *, struct mk_message *);
/* Returns the record of M, or NULL if no task has sent that data.  */
struct sent *tasks_sent (struct world *, const struct mk_message *);
/* A random task does a random operation.  */
void tasks_step (struct world *);
/* Every task receives all messages that wait for it.  Returns true if there were any.  */
bool tasks_drain (struct world *);
/* Task T got NAME, a right to port UID.  ONCE: a send-once right.  DOUBTFUL: the hostile node may
   have named another port.  */
void tasks_learn (struct world *, struct task *, mk_name, uid, bool once, bool doubtful);
/* Checks that the task has no other name for the port of NAME (R2).  */
void tasks_check_one_name (struct world *, struct task *, mk_name);
/* Returns whether a name may have lost its route and not be dead yet, in a dense world.  Its port
   can get a second name meanwhile (doc/limits.md).  So R2 is checked at rest.  */
bool dense_has_lost_names (const struct world *);
/* Cancels the port-destroyed request on NAME.  */
void tasks_cancel_return (struct world *, struct task *, mk_name);
/* Forgets names that no longer exist.  */
void tasks_forget (struct task *);

/* converge.c */
/* Uses every right that looks alive, in a world at rest.  Each message must arrive.  */
void world_use_rights (struct world *);
/* Checks that a world at rest still works.  Then drops all send rights and checks that
   no node keeps anything of them.  */
void world_converge (struct world *);

/* check.c: checks the invariants of a world at rest.  */
void check_at_rest (struct world *);
/* Checks that engines and netmsg tasks keep nothing after all tasks ended (R4).  */
void check_all_gone (struct world *);
/* Returns how many tasks can receive from the port.  More than one is a violation.  */
unsigned check_receivers (struct world *, uid);
/* Writes the state of every engine to the trace.  */
void check_dump (struct world *);
/* Checks a no-senders notification with make-send count COUNT that arrived at port UID.  */
void check_no_senders (struct world *, struct task *, mk_name, uid, uint32_t count);

#endif
