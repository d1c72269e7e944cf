/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Destroys messages that anybody may have made.

   The kernel counts user references to a name only up to 65534, and ignores the rest.  If we gave
   back as many references as a message brought, we could lose our own too, and the name could mean
   another port when we use it next.  All names of the program are in one space, so every port that
   it receives from needs this care.  */
#ifndef DR_MACH_REFUSE_H
#define DR_MACH_REFUSE_H

#include <mach.h>
#include <stdint.h>

/* Returns how many rights the body of a received MESSAGE has.  */
uint64_t refuse_count_rights (const mach_msg_header_t *message);

/* Destroys a received MESSAGE.  If it has more rights than any message that we accept, a name
   with thousands of references may keep them.  */
void refuse_message (mach_msg_header_t *message);

/* The same for the body alone; an empty message stays.  The caller must have been in the bridge
   since before it received MESSAGE.  Otherwise the kernel may not have counted the rights.  */
void refuse_body (mach_msg_header_t *message);

/* If the body of MESSAGE has more than RIGHTS rights, destroys the body and leaves an empty
   message.  Any thread may call this, so a name with thousands of references keeps them.  */
void refuse_crowd (mach_msg_header_t *message, unsigned rights);

#endif
