/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Checks the directory entries that peers send.

   Programs join the names to paths of their own, and glibc's readdir takes a server's entries on
   trust.  So a peer could choose the target of a copy, by a name such as "../../etc/passwd".  */
#ifndef NETMSG_DIRECTORY_ENTRIES_H
#define NETMSG_DIRECTORY_ENTRIES_H

#include <mach.h>

/* Puts the error EIO into MESSAGE, if that is a reply to dir_readdir with a malformed list or name.
   The memory in MESSAGE must be netmsg's own.  The receiver still gets it, and frees it.  */
void directory_entries_check (mach_msg_header_t *message);

#endif
