/* SPDX-License-Identifier: GPL-2.0-or-later */
/* interrupt_operation on a GNU/Hurd.  glibc sends it when a signal comes while a thread waits for a
   server.  Passed on like any request, it does harm at both ends.

   glibc waits only 1 s for its answer.  Then it gives up the interrupted request.  glibc or the
   program sends that again, so a slow write is carried out twice.

   libports holds its global lock while it suspends the threads that work for the port.  A thread in
   vm_copy cannot be suspended until the server's own pager has answered, which needs that lock.  So
   an interrupt during a long write stops a file system for ever.  */
#ifndef NETMSG_INTERRUPTS_H
#define NETMSG_INTERRUPTS_H

#include "hurd_numbers.h"
#include "system.h"

#include <mach.h>
#include <stdbool.h>

/* Returns whether MESSAGE needs the functions below.  The bare node needs neither.  */
static inline bool
interrupts_concern (const mach_msg_header_t *message)
{
  return ON_HURD && message->msgh_id == INTERRUPT_OPERATION;
}

/* Answers MESSAGE, which was received from a proxy, with success, if it has a send-once reply
   right.  MESSAGE then lacks that right.  The caller still sends it to the peer.  */
void interrupts_acknowledge (mach_msg_header_t *message);

/* The driver's `consent` for a peer's REQUEST to a local server; see mach/bridge.h.  Interrupts the
   server, unless the port is a disk's regular file without locks.  It waits for a disk's current
   read or write without a limit.  It also waits for the answer, so that the interrupt cannot hit
   the peer's next request.

   Nonzero: REQUEST is done, and its send-once reply right is used up.  0: the server was silent for
   INTERRUPT_ANSWER_MS, and the bridge must deliver REQUEST.  */
int interrupts_consent (mach_msg_header_t *request);

#endif
