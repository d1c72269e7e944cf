/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The driver's own state, shared by node.c, node_receive.c (from the kernel to the engine) and
   node_deliver.c (from the engine to the kernel).  */
#ifndef DR_SIM_NODE_INTERNAL_H
#define DR_SIM_NODE_INTERNAL_H

#include "sim/world/node.h"
#include "sim/world/translate.h"

struct proxy
{
  uint32_t number;
  mk_name name;
  /* The port that gets the proxy's no-senders notification.  Normally this is the proxy itself, so
     the notification comes after its messages.  An adopted proxy may also receive notifications for
     its old receiver, so it needs a separate port.  */
  mk_name notify;
  bool once, paused;
  /* A received message for which the engine had no room.  The engine must take it before anything
     else is received from this proxy.  */
  struct translated *stalled;
  bool closing;
};

struct delivery
{
  struct delivery *next;
  struct rights_action action;
  bool installed; /* its receive rights have their queue limits and requests */
  /* The queue was full, so the rights moved to `held`; the real kernel also takes them before the
     sender waits.  */
  bool taken;
  struct mk_message held;
};

struct node
{
  struct node_world world;
  struct dr_alloc alloc;
  struct mk *kernel;
  struct mk_task *task;
  struct rights *engine;
  mk_name notify;
  bool far;            /* some data is out of line, depending on its first byte */
  unsigned rest_after; /* actions; 0: no peer ever rests */
  unsigned since_rest; /* actions */
  bool peers_rest;
  bool counts_answers;
  struct proxy *proxy;
  size_t proxies, room;
  struct delivery *deliveries;
  size_t deliveries_count;
  uint64_t events; /* calls into the engine, and actions out of it */
};

/* node.c */
void node_wrong (struct node *, const char *what);
#define trace(node, ...) ((node)->world.trace ((node)->world.ctx, (node), __VA_ARGS__))
void node_drop_translated (struct translated *); /* may be NULL */
struct proxy *node_proxy (struct node *, uint32_t number);
struct proxy *node_proxy_named (struct node *, mk_name);
void node_forget_proxy (struct node *, struct proxy *);

/* node_receive.c */
/* Finds out whether the send right RIGHT leads to a proxy.  */
void node_look_up_proxy (struct node *, struct wire_right *right);
/* Drops what the driver still owns of T.  TAKEN: the engine took the message with its rights.  */
void node_settle (struct node *, struct translated *t, bool taken);
void node_requeue_no_senders (struct node *, struct proxy *);
bool node_receive_from (struct node *, struct proxy *, uint64_t now);
bool node_receive_notification (struct node *, uint64_t now);

/* node_deliver.c */
struct mk_message_right node_outgoing (struct node *, struct wire_right);
/* Destroys the receive right NAME, as mach/carried_port.h does.  */
void node_destroy_carried (struct node *, mk_name name);
/* Returns true if the delivery is finished, successful or not.  */
bool node_try_delivery (struct node *, struct delivery *, uint64_t now);

#endif
