/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The few differences that an interposer may make.  They are taken back after each step, so that
   both machines stay the same:

   - The kernel's notifications are in no order with other messages: some go by the interposer, and
     some overtake messages that it has in its hands.
   - A message that waits for a task may have become one by a send-once right.  Then it does not
     count as a sender any more.
   - A port set may serve its members in another order.  Mach promises an order only within each
     port (the manual, "Message Receive").  */
#ifndef SIM_INTERPOSE_CONCEDE_H
#define SIM_INTERPOSE_CONCEDE_H

#include "sim/interpose/side.h"

void concede (struct side side[SIDES]);

#endif
