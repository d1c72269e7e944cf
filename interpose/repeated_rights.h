/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The user references of a message that waits in our memory.

   The kernel counts the references to one name only up to 65534.  Many waiting messages could
   exceed that, and the last ones would find the name gone.  So a message keeps only one reference
   to each name while it waits.  */
#ifndef INTERPOSE_REPEATED_RIGHTS_H
#define INTERPOSE_REPEATED_RIGHTS_H

#include <mach.h>

/* Gives back the references of all send rights that are repeated in the body of MESSAGE.  The
   message must own its rights.  It may then be neither sent nor destroyed.  */
void repeated_rights_drop (const mach_msg_header_t *message);

/* Gives MESSAGE these references again.  */
void repeated_rights_restore (const mach_msg_header_t *message);

#endif
