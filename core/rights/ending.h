/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The end of ports, and of the rights in messages that are destroyed.  */
#ifndef DR_RIGHTS_ENDING_H
#define DR_RIGHTS_ENDING_H

#include "core/rights/message.h"
#include "core/rights/port.h"

/* Ends the port on this node, with its messages.  Its holders will be told.  */
void port_end (struct rights *r, struct port *port);
/* Ends a send-once right that was in a message and was not used.  */
void port_once_unused (struct rights *r, struct port *port);
/* Ends the spares of the port (spares.h), and returns their number.  */
uint32_t port_drop_spares (struct rights *r, struct port *port);
/* Ends M, which is in no list, because its destination PORT is dead.  */
void message_bury (struct rights *r, struct port *port, struct message *m);
/* Ends the notification requests of M's receive right number STATE, which arrives dead.  */
void message_drop_requests (struct rights *r, struct message *m, uint32_t state);
/* Destroys the rights in the slots, as the kernel does.  */
void message_release_slots (struct rights *r, struct message *m);

#endif
