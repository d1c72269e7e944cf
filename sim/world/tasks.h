/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Functions that the tasks_*.c files share.  */
#ifndef DR_SIM_TASKS_H
#define DR_SIM_TASKS_H

#include "sim/world/internal.h"

/* Returns the type of NAME without the dead-name request bit, or 0 if the name is free.  */
uint32_t tasks_type (struct task *, mk_name);
/* Returns the status of NAME, which must be a receive right.  */
struct mk_receive_status tasks_status (struct task *, mk_name);
/* Returns true if NAME is a root port of its node.  Such a port must stay.  */
bool tasks_is_root (struct world *, struct task *, mk_name);
/* Returns a random name with a right of one of the TYPES, or MK_NULL.  */
mk_name tasks_some_name (struct world *, struct task *, uint32_t types);

/* Returns 0 if the node of the task knows the port NAME by the port's own identity.  Otherwise a
   relay named the port, and may itself know it from a relay.  The result then has a digit for each
   of them.  Each chain of relays gives the port one more name, and messages by two names have no
   order (ARCHITECTURE.md, R2).  */
unsigned tasks_relay (struct world *, struct task *, mk_name);

/* tasks_send.c */
void tasks_send_something (struct world *, struct task *);
struct flow *tasks_flow (struct world *, uint32_t task, uid destination, unsigned relay);

/* tasks_requests.c */
void tasks_request (struct world *, struct task *);
/* Requests that a random receive right goes to another port when it is destroyed.  Or cancels such
   a request, or destroys such a port.  */
void tasks_want_back (struct world *, struct task *);
/* Checks the port-destroyed notification M, which came to port TO, and records the receive right in
   it.  */
void tasks_came_back (struct world *, struct task *, uid to, const struct mk_message *m);

/* tasks_receive.c: receives one message and checks it.  Returns false if there was none.  */
bool tasks_receive (struct world *, struct task *, mk_name);

/* tasks_rings.c: has tasks send receive rights to each other's ports, if the send rights of T lead
   to such tasks.  */
void tasks_make_ring (struct world *, struct task *t);

/* tasks_dense.c */
/* Gives each name the same chance.  The search of other worlds, from a random start, nearly always
   finds the lowest name.  That one leads to the task's own node.  */
mk_name dense_some_name (struct world *, struct task *, uint32_t types);
/* Returns whether the task receives from a port that it may send away.  */
bool dense_has_movable (struct world *, struct task *);
/* Receives one message, from any port of the task that has one.  */
void dense_receive (struct world *, struct task *);
/* Returns whether the task must not send the message, because it could close a ring behind a full
   port (doc/limits.md, "Ports that move").  Only dense worlds without `rings` avoid that.  */
bool dense_avoids (struct world *, struct task *, const struct mk_message *);
/* Returns whether the receive right of U must not go to the port TO, for that reason.  */
bool dense_avoids_ring (struct world *, uid u, uid to);
/* Returns whether the message may be out of order, in a dense world.  That is so if its port has
   moved, and a session has ended (doc/limits.md).  */
bool dense_lost_order (const struct world *, const struct sent *);

#endif
