/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Messages to kernels: the memory_object calls of <mach/mach.defs>, built by hand.  MIG's calls do
   not fit for two reasons.  They could wait for ever, because a control port may be a proxy whose
   machine is silent, or belong to a program that only pretends to be a kernel.  And the reply right
   here is a send right to the memory object, not a send-once right.  So a remote kernel's replies
   take the same route as its other messages, and keep the order on which core/pages relies.  */
#ifndef DR_MACH_KERNEL_MESSAGE_H
#define DR_MACH_KERNEL_MESSAGE_H

#include <mach.h>
#include <stdbool.h>
#include <stdint.h>

enum { MESSAGE_BODY_BYTES = 7 * 24 };

struct kernel_message
{
  mach_msg_header_t head;
  char body[MESSAGE_BODY_BYTES];
  /* Not sent.  */
  bool returned;   /* the kernel has returned the message, which owns its rights and memory */
  unsigned memory; /* where its out-of-line data is described; 0: it has none */
  vm_size_t memory_bytes;
};

/* These build a message.  The caller keeps its send rights CONTROL and REPLY_TO; REPLY_TO may be
   MACH_PORT_NULL.  With DEALLOC the message owns DATA, whether it is sent or not.  */
void message_ready (struct kernel_message *m, mach_port_t control, bool may_cache,
                    int copy_strategy);
void message_supply (struct kernel_message *m, mach_port_t control, uint64_t offset,
                     vm_address_t data, vm_size_t bytes, bool dealloc, int prot, bool precious,
                     mach_port_t reply_to);
void message_error (struct kernel_message *m, mach_port_t control, uint64_t offset, uint64_t length,
                    int error);
void message_lock (struct kernel_message *m, mach_port_t control, uint64_t offset, uint64_t length,
                   int should_return, bool flush, int prot, mach_port_t reply_to);
void message_attributes (struct kernel_message *m, mach_port_t control, bool may_cache,
                         int copy_strategy, mach_port_t reply_to);
void message_destroy (struct kernel_message *m, mach_port_t control);
/* The same request goes to the name port NAME, and so has no order with those to CONTROL.  Only
   netmsg serves this form.  Each program that maps an object can get its name port, so the message
   carries CONTROL as the pager's proof.  The caller keeps both send rights, sent or not.  */
void message_destroy_by_name (struct kernel_message *m, mach_port_t name, mach_port_t control);

/* Sends M, and waits at most MS milliseconds for room in the port's queue.  MACH_SEND_TIMED_OUT: M
   can be sent again, or must be dropped.  After any other result M is used up.

   The local kernel handles its messages inside this call.  It can block for any time there, for
   example until a page is no longer wired.  */
mach_msg_return_t message_send (struct kernel_message *m, mach_msg_timeout_t ms);
void message_drop (struct kernel_message *m);
/* Sends M if there is room.  */
void message_try (struct kernel_message *m);

#endif
