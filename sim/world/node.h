/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A simulated node: a model kernel, a netmsg task in it, and the real rights engine.  This is the
   driver that core/rights/rights.h asks for, on the model instead of Mach.  Nothing runs by itself.
   The world decides from which proxy the node receives next, and which delivery it tries.  */
#ifndef DR_SIM_NODE_H
#define DR_SIM_NODE_H

#include "core/rights/rights.h"
#include "sim/kernel/kernel.h"

/* Message ids that the driver sends to its own proxies.  */
#define NODE_MARK_ID 0x7d5a
#define NODE_NO_SENDERS_ID 0x7d5b

struct node;

/* Calls from the node to its world.  */
struct node_world
{
  void *ctx;
  /* Sends a frame to the other end of SESSION.  Takes the reference of the buffer.  */
  void (*send) (void *ctx, struct node *, uint64_t session, uint64_t stream, struct dr_buf *,
                bool lazy);
  void (*connect) (void *ctx, struct node *, const struct rights_key *);
  /* Returns the root port for the peer of SESSION: a name in the netmsg task with a send right, or
     MK_NULL.  One user reference passes to the node.  */
  mk_name (*root) (void *ctx, struct node *, uint64_t session);
  /* Reports the answer to rights_get_root: a name in the netmsg task with a send right, or MK_NULL.
     One user reference passes to the world.  */
  void (*root_came) (void *ctx, struct node *, mk_name);
  /* Reports that the driver broke a rule or the engine asked for something impossible.  */
  void (*wrong) (void *ctx, struct node *, const char *what);
  void (*trace) (void *ctx, struct node *, const char *format, ...)
      __attribute__ ((format (printf, 3, 4)));
  /* Shows each DELIVER action.  May be NULL.  */
  void (*delivers) (void *ctx, struct node *, const struct rights_action *);
  /* Shows each message that netmsg receives from a proxy.  May be NULL.  */
  void (*forwards) (void *ctx, struct node *, const struct mk_message *);
};

/* Creates a node with its kernel and engine.  WORLD is copied.  The netmsg task is the kernel's
   first task.  */
struct node *node_create (const struct node_world *world, const struct rights_config *config,
                          const struct dr_alloc *alloc);
void node_destroy (struct node *);

/* From now on, the data of some messages is out of line.  */
void node_use_regions (struct node *);
/* From now on, a peer rests after every ACTIONS deliveries or new proxies; see rights_rest.  */
void node_use_rests (struct node *, unsigned actions);
/* From now on, a reply port's messages count as answers; see rights_answers_go_to.  */
void node_count_answers (struct node *);
/* Gives up the proxy that CHOICE selects; see rights_abandon.  False: there is none, or it is an
   adopted one, which would lose the notifications in its queue.  */
bool node_abandon (struct node *, uint32_t choice, uint64_t now);
struct mk *node_kernel (struct node *);
struct mk_task *node_task (struct node *);
struct rights *node_engine (struct node *);
/* Tells which node has named a port to this one: the port's own node, or a relay.  */
struct node_naming
{
  unsigned by;     /* that node's number plus 1; 0: this node has no record of the port */
  uint64_t handle; /* of the port at that node */
};
/* PORT is what mk_port_identity says.  Only proxies are found.  */
struct node_naming node_naming_of_port (struct node *, uintptr_t port);
/* HANDLE is this node's name for the port to its peers.  */
struct node_naming node_naming_of_handle (struct node *, uint64_t handle);
/* Returns the number of calls into the engine and actions out of it so far.  */
uint64_t node_events (const struct node *);

/* Returns whether a message waits for a full port.  */
bool node_waits_for_room (const struct node *);

/* Executes the engine's actions until there are no more.  NOW is in microseconds.  */
void node_run (struct node *, uint64_t now);

/* Returns the number of things that can happen next: receiving a notification, receiving from a
   proxy, trying a delivery, or ending the peers' rests.  */
size_t node_choices (struct node *);
/* Absorbs all state that decides what this node will do.  */
void node_digest (struct node *, void (*absorb) (void *, const void *, size_t), void *);
/* Does choice I, which is less than node_choices.  Returns true if it made progress.  */
bool node_choose (struct node *, size_t i, uint64_t now);

#endif
