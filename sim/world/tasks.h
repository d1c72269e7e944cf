/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Functions that the tasks_*.c files share.  */
#ifndef DR_SIM_TASKS_H
#define DR_SIM_TASKS_H

#include "sim/world/internal.h"

/* Returns the type of NAME without the dead-name request bit, or 0 if the name is free.  */
uint32_t tasks_type (struct task *, mk_name);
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
/* Returns the data of message NUMBER.  */
uint64_t tasks_tag (uint64_t number);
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

#endif
