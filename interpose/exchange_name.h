/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Exchanges the right behind one name of a stopped task.  exchange_take_... takes the right out,
   with all state that belongs to the name, which is free then.  exchange_give_... puts another
   right there. Both work on send rights with all their user references.  */
#ifndef INTERPOSE_EXCHANGE_NAME_H
#define INTERPOSE_EXCHANGE_NAME_H

#include <mach.h>
#include <stdbool.h>

/* The state of a name that would be lost with the right.  The requests are send-once rights, or
   null.  */
struct name_state
{
  mach_port_urefs_t sends; /* user references of send rights */
  mach_port_t dead_name, no_senders, port_destroyed;
  mach_port_status_t status; /* of a receive right */
  mach_port_t set;           /* the task's name of the port set that it is in, or null */
};

/* Each returns our name for the right that it took, or null if there is none.  */
mach_port_t exchange_take_receive (mach_port_t task, mach_port_t name, mach_port_type_t type,
                                   struct name_state *state);
mach_port_t exchange_take_send (mach_port_t task, mach_port_t name, struct name_state *state);
mach_port_t exchange_take_send_once (mach_port_t task, mach_port_t name, struct name_state *state);

/* Gives TASK the receive right PORT, which is consumed.  If TASK has died, PORT dies too.  Call
   exchange_give_requests when all of TASK's rights are there, because the kernel may answer a
   request at once.  */
void exchange_give_receive (mach_port_t task, mach_port_t name, mach_port_t port,
                            const struct name_state *state);
void exchange_give_requests (mach_port_t task, mach_port_t name, const struct name_state *state);

/* Gives TASK a send right to PORT, which stays the caller's.  KERN_RIGHT_EXISTS: TASK has another
   name for PORT; then NAME stays free, and STATE is unused.  Any other error: TASK or the port has
   died; then NAME is a dead name.  */
kern_return_t exchange_give_send (mach_port_t task, mach_port_t name, mach_port_t port,
                                  mach_msg_type_name_t disposition, const struct name_state *state);
/* Gives TASK a send-once right to PORT.  A right that is moved is consumed.  Returns false if TASK
   or the port has died; then NAME is a dead name.  */
bool exchange_give_send_once (mach_port_t task, mach_port_t name, mach_port_t port,
                              mach_msg_type_name_t disposition, const struct name_state *state);

/* Calls VISIT for each name that TASK has now.  */
void exchange_each (mach_port_t task,
                    void (*visit) (void *ctx, mach_port_t name, mach_port_type_t type), void *ctx);

#endif
