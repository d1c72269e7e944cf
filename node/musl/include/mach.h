/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Includes the Mach headers that most programs need, as <mach.h> does on the Hurd.  */
#ifndef _MACH_H
#define _MACH_H

#include <mach_init.h>
#include <mach/mach_types.h>
#include <mach/message.h>
#include <mach/mach_traps.h>
#include <mach/mach_interface.h>
#include <mach/mach_port.h>
#include <mach/mach_host.h>

/* glibc's <mach.h> lacks these.  The parts that also run on a Hurd must include them
   themselves.  */
#ifndef ALSO_FOR_THE_HURD
#include <mach/notify.h>
#include <mach/mig_errors.h>
#include <mach/mig_support.h>
#endif

/* Receives messages from RCV_NAME for ever, calls DEMUX for each, and sends the reply. Returns only
   when receiving fails, with its error. mach_msg_server_timeout also returns MACH_RCV_TIMED_OUT,
   when no message came for TIMEOUT_MS.  */
mach_msg_return_t mach_msg_server (boolean_t (*demux) (mach_msg_header_t *request,
                                                       mach_msg_header_t *reply),
                                   mach_msg_size_t max_size, mach_port_t rcv_name);
mach_msg_return_t mach_msg_server_timeout (boolean_t (*demux) (mach_msg_header_t *request,
                                                               mach_msg_header_t *reply),
                                           mach_msg_size_t max_size, mach_port_t rcv_name,
                                           mach_msg_option_t option, mach_msg_timeout_t timeout_ms);

/* Returns whether the type descriptors of the received REQUEST can be trusted. The kernel checks
   only messages that are marked as complex. In other messages the sender could describe memory or
   rights that it did not send, and MIG's routines would use them.  */
int mach_msg_request_is_sound (const mach_msg_header_t *request);

/* Returns whether RESULT, of a receive into MESSAGE, means that a message came whose rights or
   memory did not fit into this task.  The part that has arrived is destroyed.  Any client can cause
   that, so the server goes on.  */
int mach_msg_arrived_broken (mach_msg_return_t result, mach_msg_header_t *message);

/* Returns a new send right to the port that has received REQUEST, or null if that port has ended.
   The caller owns the right. Only the server can tell that port from a later one of its name.  */
typedef mach_port_t (*mach_port_holder_t) (const mach_msg_header_t *request);

/* Returns whether REQUEST, which was just received, can be served now. HOLD keeps its port alive
   meanwhile. HOLD may be NULL if no other thread can free the port's name. If HOLD gives no right,
   the sender gets MIG_BAD_ID.

   FALSE means that some of its out-of-line memory comes late or cannot be had. Then REQUEST no
   longer belongs to the caller. Another thread waits for the memory. When all of it is there, the
   request arrives again at the same port. If that fails, the sender gets KERN_MEMORY_ERROR
   (EFAULT). TRUE can also mean that such a request has taken the place of REQUEST.

   If the machine cannot spare the memory, the sender gets KERN_RESOURCE_SHORTAGE (ENOMEM). If the
   request has to make room for others, the sender gets EUSERS and may ask again.

   A server's loop must call this before anything else looks at the memory or at the message's
   number. mach_msg_server does so.  */
int mach_msg_request_is_here (mach_msg_header_t *request, mach_port_holder_t hold);
/* As mach_msg_server_timeout, with HOLD for mach_msg_request_is_here.  */
mach_msg_return_t
mach_msg_server_holding (boolean_t (*demux) (mach_msg_header_t *request, mach_msg_header_t *reply),
                         mach_port_holder_t hold, mach_msg_size_t max_size, mach_port_t rcv_name,
                         mach_msg_option_t option, mach_msg_timeout_t timeout_ms);
/* Makes memory that another task has provided (for instance by vm_read) this task's own, so that
   later accesses need no pager. Returns KERN_MEMORY_ERROR if the memory does not come within some
   20 ms, and KERN_RESOURCE_SHORTAGE if the machine cannot spare it. Untouched pages cost the other
   task nothing, so that task must not choose BYTES.  */
kern_return_t mach_memory_claim (void *address, vm_size_t bytes);
/* Copies BYTES that another task has provided. Returns KERN_MEMORY_ERROR if some of them cannot be
   had. Waits for their pager without limit, unless the thread's requests have one
   (request_limit.h). After an error the memory may be protected.  */
kern_return_t mach_memory_copy (void *to, const void *from, vm_size_t bytes);
/* Maps a private copy of BYTES at OFFSET of another task's memory OBJECT to ADDRESS in TASK. The
   kernel waits for the pager. Returns what vm_map returns, or KERN_MEMORY_ERROR after the limit of
   the thread's requests. The rights stay the caller's.  */
kern_return_t mach_memory_map (mach_port_t task, vm_address_t address, vm_size_t bytes,
                               mach_port_t object, vm_offset_t offset, vm_prot_t protection);

/* Returns whether PORT really has no senders. Call it when MACH_NOTIFY_NO_SENDERS arrives at PORT
   itself. Anybody can send such a message, and new send rights may exist since. If there are
   senders, the notification is requested again, to PORT.  */
int mach_port_has_no_senders (mach_port_t port);
/* Returns a number for the upper half of a port's protected payload; the lower half is the port's
   name. Mach reuses a name at once, while a thread may still hold a request to the old port. The
   number is never 0, and comes again only after 2^32 - 1 calls in this task.  */
uint32_t mach_port_new_serial (void);

/* Frees all rights and all out-of-line memory of a received message.  */
void mach_msg_destroy (mach_msg_header_t *message);
/* The same for a request that the kernel gave back unsent, and for its reply right.  If REPLY_PORT
   is the thread's port for MIG's replies, the thread gets a new one.  */
void mach_msg_destroy_request (mach_msg_header_t *request, mach_port_t reply_port);
/* Frees only the out-of-line memory. Call it for a request whose routine has taken the rights and
   answers later (MIG_NO_REPLY): MIG's stubs free the memory only for routines that succeed.  */
void mach_msg_destroy_memory (mach_msg_header_t *message);
/* Drops the COUNT send rights that a message has brought, and sorts NAMES.  A right stays if its
   count of references may have overflowed.  The array stays the caller's.  */
void mach_drop_send_rights (mach_port_t *names, vm_size_t count);
/* Returns whether a long array in the received MESSAGE may have overflowed a count of references.
   A caller that dropped each of its rights would then lose one of its own.  */
boolean_t mach_msg_floods_a_right (mach_msg_header_t *message);

#endif
