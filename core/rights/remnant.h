/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The former home node's side of the spare send-once rights (spares.h).  An adopted proxy that has
   only send-once rights left becomes a remnant.  */
#ifndef DR_RIGHTS_REMNANT_H
#define DR_RIGHTS_REMNANT_H

#include "core/rights/emit.h"
#include "core/rights/port.h"
#include "core/rights/session.h"

/* Keeps PORT, whose receive right has just been accepted, from becoming a remnant for a while.
   remnants_tick ends that time, and remnants_deadline tells when, or RIGHTS_NEVER.  */
void remnant_delay (struct rights *r, struct port *port);
void remnants_tick (struct rights *r);
uint64_t remnants_deadline (const struct rights *r);

/* Returns whether PORT, a proxy with a route, can take a step towards being a remnant.  */
bool remnant_can_begin (const struct rights *r, const struct port *port);
/* Takes that step: asks the node on the route whether it has spares, or takes them.  */
enum emitted remnant_emit (struct rights *r, struct port *port, struct rights_action *a);

/* Passes the messages of REMNANT to its spares.  Ends it when no spare is left or can come.  */
void remnant_update (struct rights *r, struct port *remnant);

/* Acts on SPARES_OFFER and SPARE.  */
enum dr_status remnant_frame (struct rights *r, struct session *s, const struct frame *f);

#endif
