/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Model nodes for tests of the engine. Each node has a small kernel (ports, rights, notifications),
   a few tasks, and a minimal driver. Ordered streams join the nodes; different streams can
   interleave in any way.

   A struct port is a port on one node: a real port, or a proxy port for one. A *ghost* is the
   number of the real port. Only the test knows it. Each message carries it beside each right, so
   the receiving task can check that equal real ports are equal ports on its node, and different
   ones are not.  */
#ifndef MODEL_H
#define MODEL_H

#include "core/rights/rights.h"

#define NODES 3
#define TASKS 3 /* user tasks on each node */
#define PORTS_MAX 3000
#define GHOSTS_MAX 2000
#define RIGHTS_PER_MESSAGE 4
#define NAMES_MAX 600
#define HOLDINGS_MAX 400
#define QLIMIT 5
#define DAEMON (-1)  /* value of `receiver': netmsg's place in the model */
#define NOWHERE (-2) /* value of `receiver': the right is in a message */

struct port;
struct kright
{
  struct port *port; /* NULL for a null or dead right */
  bool dead;
  uint8_t disposition;
  int ghost;
};

enum kmsg_kind { PLAIN, NO_SENDERS, SEND_ONCE_GONE, MARKER };
struct kmsg
{
  struct kmsg *next;
  uint8_t kind;
  uint8_t used; /* type of the right that it was sent with */
  bool by_once; /* the sending task used a send-once right */
  uint32_t mscount;
  struct port *about; /* the port that a NO_SENDERS message is about */
  uint64_t cookie;
  int sender; /* the task, numbered over all nodes */
  uint64_t seq;
  int ghost; /* the real port that it was sent to */
  int count;
  struct kright rights[RIGHTS_PER_MESSAGE];
  struct kright reply;
  uint32_t region; /* bytes of out-of-line memory */
};

struct port
{
  bool live;
  int node, receiver, ghost;
  int sends, onces;
  uint32_t mscount, limit;
  struct kmsg *first;
  int queued;
  struct port *no_senders, *port_destroyed; /* the ports that get these notifications */
};

struct entry /* a name in the daemon's task */
{
  struct port *port;
  bool once, receive, watch;
  int urefs;
};

struct holding
{
  struct port *port;
  uint8_t disposition;
  int ghost;
};

struct delivery
{
  bool active, done;
  struct rights_action a;
  enum rights_result result;
};

#define PROXIES_MAX 1200
struct proxy
{
  uint32_t name;
  bool paused, once, known, adopted;
};

struct pending_send
{
  struct pending_send *next;
  uint64_t stream;
  struct dr_buf *buf;
};

struct node
{
  struct world *w;
  int index;
  struct rights *rights;
  struct entry names[NAMES_MAX];
  struct proxy proxies[PROXIES_MAX];
  struct delivery deliveries[200];
  int proxies_end, deliveries_end; /* the tables were never used from here on */
  uint32_t dead_names[400];
  int dead_names_count;
  struct holding held[TASKS][HOLDINGS_MAX];
  int held_count[TASKS];
  uint64_t session[NODES]; /* the engine's session number; 0 if there is none */
  bool down_due[NODES];    /* the session has ended, and only the other side knows */
  bool connect_due[NODES];
  bool root_answered;
  struct port *root;
  struct kmsg *retry; /* a message that the engine had no memory for */
  struct proxy *retry_proxy;
  uint32_t retry_id;
};

#define FRAMES_MAX 20000
struct flight
{
  uint64_t stream;
  int from, to;
  uint64_t link;
  struct dr_buf *buf;
};

struct ghost
{
  bool used, moved, destroyed, lost; /* lost: a fault may have destroyed messages */
  uint64_t sent, received;
  uint64_t last_seq[NODES * TASKS];
  bool wants, fired; /* no-senders was requested, and reported */
  uint64_t makes, fired_makes;
};

struct world
{
  struct node nodes[NODES];
  struct port ports[PORTS_MAX];
  int ports_count;
  struct ghost ghosts[GHOSTS_MAX];
  int ghosts_count;
  struct flight flights[FRAMES_MAX];
  int flights_count;
  uint64_t random, now, link[NODES][NODES], last_link;
  uint64_t seq[NODES * TASKS];
  bool faults;      /* sessions end now and then */
  bool unreachable; /* nodes 0 and 2 cannot connect */
  bool restarted;
  struct dr_alloc alloc;
  long allocated, allocs, fail_at;
  const char *failed;
  uint64_t urgent_frames; /* frames that may not wait for others */
  uint64_t steps, frames, delivered, refused;
  bool trace;
  int hostile; /* the node whose frames are changed on the way; -1 if there is none */
  bool mute;   /* the hostile node takes frames, and never answers */
  bool terse;  /* some node takes short messages only */
};

void world_init (struct world *w, uint64_t seed, const struct rights_config *config);
void world_done (struct world *w);
void world_link (struct world *w, int a, int b);
void world_cut (struct world *w, int a, int b);
uint64_t world_random (struct world *w, uint64_t below);
/* Does one step of the engines, drivers or network, but not of tasks. Returns false if nothing is
   left to do.  */
bool world_step (struct world *w);
/* Steps until nothing is left to do, timers included.  */
void world_settle (struct world *w);
/* Lets a task do something at random.  */
void world_user (struct world *w);
void world_drop_all (struct world *w);
/* Lets each task receive all its messages. Returns whether there were any.  */
bool world_receive_all (struct world *w);
void world_check_delivered (struct world *w);
void world_check_empty (struct world *w);

/* Single operations for scripts. Ports are those that the task's rights lead to on its node.  */
struct port *task_allocate (struct world *w, int node, int task);
void task_make_send (struct world *w, int node, int task, struct port *p);
bool task_has (struct world *w, int node, int task, struct port *p, uint8_t disposition);
void task_drop (struct world *w, int node, int task, struct port *p, uint8_t disposition);
struct kmsg *kmsg_new (struct world *w, int node, int task);
void kmsg_add (struct kmsg *m, struct world *w, int node, int task, struct port *p, uint8_t how);
/* Values for HOW, as in Mach.  */
enum { MOVE_RECEIVE = 16, MOVE_SEND, MOVE_SEND_ONCE, COPY_SEND, MAKE_SEND, MAKE_SEND_ONCE };
bool task_send (struct world *w, int node, int task, struct port *dest, struct kmsg *m);
/* Receives the next message from port P. Its rights then belong to the task (its last holdings).
   Returns NULL if there is none. The caller frees the message.  */
struct kmsg *task_receive (struct world *w, int node, int task, struct port *p);
void task_request_no_senders (struct world *w, int node, struct port *p, struct port *notify);
struct port *task_root (struct world *w, int node, int task, int of);
/* A hostile node can break these promises, so its worlds are only checked for crashes and
   leaks.  */
#define FAIL(w, text) ((w)->failed = (w)->failed || (w)->hostile >= 0 ? (w)->failed : (text))

#endif
