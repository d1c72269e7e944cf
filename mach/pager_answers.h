/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Answers of pagers on other machines to this machine's kernel.

   The kernel believes a pager.  Some wrong answers make it panic, and it goes through a range of
   any size without a pause.  So a lying machine could stop this one.  The bridge asks here before
   it lets a message pass.  */
#ifndef DR_MACH_PAGER_ANSWERS_H
#define DR_MACH_PAGER_ANSWERS_H

#include "mach/controls.h"

#include <mach.h>
#include <stdbool.h>

/* Returns whether the kernel can take MESSAGE, which may be anything.  If so, the caller must
   deliver it before the next message to the same port.  But memory_object_destroy must never reach
   the kernel.  It would leave the pages mapped, and the faults waiting for ever.  The object's
   ports would then look like memory objects, and the kernel panics when a program maps one.
   A copy strategy in MESSAGE becomes MEMORY_OBJECT_COPY_DELAY.  A lock request without a flush
   returns only changed pages.  */
bool pager_answer_passes (struct controls *controls, mach_msg_header_t *message);

/* Returns the port that a memory_object_destroy gives as its control port, without a new reference.
   That is the destination of MESSAGE, or its last argument if it goes to a name port
   (kernel_message.h).  MACH_PORT_NULL: MESSAGE is no such request.  */
mach_port_t pager_destroyed_control (const mach_msg_header_t *message);

/* Returns how many pages MESSAGE covers if it is a lock request that can pass, or else 0.  */
uint64_t pager_locked_pages (const mach_msg_header_t *message);

/* Returns whether MESSAGE supplies several pages and asks for no reply.  The kernel must then get
   them one by one.  It ends a supply at a present page, and never frees some of the remaining
   pages.  pager_answer_passes must have accepted MESSAGE; it checks for present pages only if there
   is a reply.  */
bool pager_supply_needs_split (const mach_msg_header_t *message);

/* Gives the pages of such a MESSAGE to the kernel one by one.  MESSAGE stays the caller's.
   False: a page was lost although its object lives.  */
bool pager_supply_singly (const mach_msg_header_t *message);

/* Returns whether MESSAGE of a peer asks a pager to answer this machine's kernel.  A pager of this
   machine would do so unchecked.  Nor may a peer ask for pages for any other port of this machine,
   where they would count in no budget.  Nor may it make such a port a pager's client, which would
   outlast the session.  ARRIVING is the port in whose queue MESSAGE moves here, or MACH_PORT_NULL.
   It may bring back the kernel's own requests about that port.  */
bool pager_request_is_forged (const struct wire_message *message, mach_port_t arriving);

/* Returns whether ID is a message that pagers send to kernels.  */
bool pager_is_answer (mach_msg_id_t id);

#endif
