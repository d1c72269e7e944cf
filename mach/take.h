/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Turns a message of the kernel into a message for the rights engine.  */
#ifndef DR_MACH_TAKE_H
#define DR_MACH_TAKE_H

#include "core/base/alloc.h"
#include "core/wire/wire.h"
#include "mach/proxies.h"

struct taken
{
  struct wire_message message; /* a right to a proxy keeps its `name`, with one user reference */
  const struct dr_alloc *alloc;
  struct wire_needs needs; /* the sizes of the arrays */
};

/* Converts the received message HEADER, whose rights and memory the caller owns.  On DR_OK they
   belong to TAKEN, and HEADER's bytes are not needed any more.  Otherwise the caller still owns
   them.  Notification requests of receive rights in the message are taken back.  DR_INVALID: the
   message is malformed.  DR_NO_MEMORY: nothing has changed.  */
enum dr_status take_message (struct taken *taken, const mach_msg_header_t *header,
                             const struct proxies *proxies, const struct dr_alloc *alloc);

/* Describes the right NAME of this task for the engine.  DISPOSITION is WIRE_SEND or the like.  The
   right stays the caller's.  */
struct wire_right take_right (const struct proxies *proxies, uint32_t name, uint8_t disposition);

/* Finds out anew which send rights lead to proxies.  Call it if PROXIES may have changed since
   take_message: a proxy becomes an ordinary port when its receive right arrives.  */
void take_look_up_proxies (struct taken *taken, const struct proxies *proxies);

/* Frees what the engine has not taken over, after it accepted the message.  */
void take_done (struct taken *taken);

/* Destroys the message and its rights as the kernel would, after the engine refused it for
   good.  */
void take_destroy (struct taken *taken);

#endif
