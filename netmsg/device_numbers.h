/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the device numbers (st_fsid) of different machines apart.

   A GNU/Hurd numbers a file system by its server's pid, which is often the same on two machines.
   Programs such as cp and diff would take two files for one.  So when such a number arrives from
   its machine, netmsg puts a part of that machine's key in the upper half.  A relay passes the
   result on.  When the number comes back to its own machine, netmsg clears the upper half.  So a
   program sees one number for a file system, by whatever route it has come there.  */
#ifndef NETMSG_DEVICE_NUMBERS_H
#define NETMSG_DEVICE_NUMBERS_H

#include <mach.h>
#include <stdint.h>

/* Changes the device number in MESSAGE, if that is a reply with a file's status.  SENDER is the
   public key of the peer that has sent it, and OWN is this machine's.  */
void device_numbers_translate (mach_msg_header_t *message, const uint8_t *sender,
                               const uint8_t *own);

#endif
