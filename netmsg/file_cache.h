/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Answers requests to files of other machines from memory, as long as their server promises to tell
   of changes. core/cache/promise.defs has the protocol.

   netmsg receives every request to such a file anyway, from the file's proxy port.  If the answer
   is known, the request goes no further.  All other requests travel as they came, and all ports
   stay what they are.

   The bridge must be entered for all these functions.  */
#ifndef NETMSG_FILE_CACHE_H
#define NETMSG_FILE_CACHE_H

#include "mach/bridge.h"

#include <mach.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

struct service;

/* Starts the thread that receives answers and recalls.  False: no port, thread or memory.  */
bool file_cache_init (struct service *service);

/* From now on requests to FILE may be answered from the cache of ROOT's server, and so may
   those to what is found below it.  Both must be proxy ports to one machine.  The cache ends when
   MOUNT or ROOT dies, or when MOUNT comes with another ROOT.  All rights stay the caller's.

   FILE gets no cache if the server makes no promises, if MOUNT's earlier cache still has borrowed
   files, or if FILE_CACHES_ENDED_MAX caches of ROOT's machine have just ended.  */
void file_cache_serve (struct service *service, mach_port_t root, mach_port_t file,
                       mach_port_t mount);

/* The same for the directories and descriptors in REQUEST, by which another machine starts a
   program here.  This may leave the bridge, and wait for the server of the program's root.  */
void file_cache_serve_program (struct service *service, const mach_msg_header_t *request);

/* Answers MESSAGE, or asks the server in another way.  MESSAGE came from proxy NUMBER, whose note
   is NOTE.  See bridge_driver.passing for the result.  */
enum bridge_passing file_cache_take (struct service *service, uint32_t number,
                                     struct proxy_note *note, mach_msg_header_t *message);

/* Does what MESSAGE must wait for; see bridge_driver.prepare.  The bridge must not be entered.  */
bool file_cache_prepare (struct service *service, uint32_t number,
                         const mach_msg_header_t *message);

/* Gathers MESSAGE, if it is a small write; see bridge_driver.leaving.  */
bool file_cache_leaving (struct service *service, uint32_t number, struct proxy_note *note,
                         mach_msg_header_t *message);

/* No program has the file PORT any more.  True: the cache owns the send right to PORT, for its
   gathered writes or for the next program that opens the file.  */
bool file_open_unused (struct service *service, struct proxy_note *note, mach_port_t port);

/* Ends each cache as soon as its gathered writes have arrived.  Call it again after a while, until
   it returns true: then no cache was left.  */
bool file_cache_stop (struct service *service);

/* Waits until DEADLINE_US for all gathered writes to arrive, and leaves the bridge meanwhile.
   False: some have not, or were lost at SINCE_US or later.  Both are times of bridge_now.  */
bool file_writes_await (struct service *service, uint64_t since_us, uint64_t deadline_us);

/* Writes one line for each cache.  */
void file_cache_print (struct service *service, FILE *out);

/* The bridge's `take_memory`.  Stores the answer to a fetch in its room.  This saves the kernel's
   two faults for each page, and a thread that waits for them.  */
bool file_contents_arrive (struct service *service, const struct rights_key *sender,
                           mach_port_t reply, const struct wire_message *message);

#endif
