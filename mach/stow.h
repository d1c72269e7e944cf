/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the rights of a message in the queue of a port, where they need no names.

   The kernel has little room for messages that are longer than a page, and any program can fill
   it.  So the rights travel in short messages, and the message itself stays in this task.

   MESSAGE is ready for sending, and its body has passed wire_measure.  The functions leave its
   destination alone.  PORT is a receive right that nobody else uses.  */
#ifndef DR_MACH_STOW_H
#define DR_MACH_STOW_H

#include <mach.h>

/* Makes, copies or moves the rights of MESSAGE into the queue of PORT, as sending would.  */
void stow_rights (mach_msg_header_t *message, mach_port_t port);

/* Takes these rights out again.  MESSAGE gets their new names, and owns them.  */
void stow_fetch_rights (mach_msg_header_t *message, mach_port_t port);

#endif
