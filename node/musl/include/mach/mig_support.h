/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Functions that MIG's stubs call.  */
#ifndef _MACH_MIG_SUPPORT_H
#define _MACH_MIG_SUPPORT_H

#include <string.h>
#include <mach/std_types.h>
#include <mach/message.h>
#include <mach/mig_errors.h>

/* Each thread has one reply port, made at its first RPC. When an RPC fails midway, its stub
   destroys the port, so that no later RPC gets the late reply.  */
mach_port_t mig_get_reply_port (void);
void mig_dealloc_reply_port (mach_port_t port);
void mig_put_reply_port (mach_port_t port);

void mig_init (void *first);
void mig_allocate (vm_address_t *address, vm_size_t size);
void mig_deallocate (vm_address_t address, vm_size_t size);
/* Copies at most SIZE bytes, including the zero byte that always ends the string. Returns the
   string's length.  */
vm_size_t mig_strncpy (char *to, const char *from, vm_size_t size);
/* Prepares an error reply to REQUEST.  */
void mig_reply_setup (const mach_msg_header_t *request, mach_msg_header_t *reply);
/* The stubs destroy a reply that they refuse (tools/mig.awk).  So after an error the caller owns
   nothing, even if the stub has stored a name or an address in a result.  */
void mach_msg_destroy (mach_msg_header_t *message);

#endif
