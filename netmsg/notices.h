/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Watches files of this machine for the caches of peers, where the file server makes no promises.

   The server sends a notice after each change (dir_notice_changes, file_notice_changes).  netmsg
   turns the notice into a recall.  peer_caches.h answers the caches' requests.

   Any thread may call these functions.  None of them needs the bridge.  */
#ifndef NETMSG_NOTICES_H
#define NETMSG_NOTICES_H

#include <hurd/hurd_types.h>
#include <mach.h>
#include <stdbool.h>
#include <stdint.h>

struct notices;

/* Starts the thread that receives notices.  NULL: no memory, port or thread.  */
struct notices *notices_create (void);

/* Returns the number of a new cache of PEER, which receives from RECALLS.  The right stays the
   caller's.  The cache is forgotten some time after RECALLS has died.  0: PEER has too many caches,
   or there is no memory.  */
uint64_t notices_admit (struct notices *notices, const void *peer, mach_port_t recalls);
/* Tells whether CACHE is such a number.  */
bool notices_know (struct notices *notices, uint64_t cache);

/* Returns the stamp for an answer to CACHE.  Call it before looking at any file.  0: the cache has
   not taken a recall, and its lease must run out.  */
uint64_t notices_stamp (struct notices *notices, uint64_t cache);

/* Has CACHE told of the next change of FILE, whose status is STATUS.  The right stays the caller's.
   Waits for the file's server.  False: it sends no notices, or there is no room.  */
bool notices_watch (struct notices *notices, uint64_t cache, mach_port_t file,
                    const io_statbuf_t *status);

#endif
