/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The control ports of this machine's kernel that pagers on other machines hold.

   Two requests of a pager stop GNU Mach, but only if a page is in a certain state:
     - a supply that asks for a reply, if the kernel has one of the pages already;
     - a lock request, if it covers a page that the pager has refused and no thread has asked for
       since.
   The kernel tells the state of all pages of an object at once, which takes long.  So a record
   remembers enough to let an honest pager's requests pass without that question.  The question
   costs a very large object some of its pages (object_pages.h).

   Only messages to a control port add pages to its object, and the bridge delivers them one at a
   time.  So the result of a check holds until the message is delivered.

   A record learns its first pages from the kernel, so a false memory_object_init hides no page.
   The record outlasts a move of the object's receive right to this machine.  It has no proxy then,
   and a pager here can change the pages unseen.  So no check of pages succeeds until the right
   leaves again, and the record asks the kernel anew.

   A page counts as dirty if it is changed, precious or writable.  The kernel cannot just drop such
   a page.  The kernel returns dirty pages when memory is so short that netmsg cannot run, or all at
   once when a mapping ends.  So netmsg counts them, and makes the kernel return them earlier.

   Offsets are in bytes.  A range is from FROM up to TO, without TO.  The caller holds the bridge's
   lock.  */
#ifndef DR_MACH_CONTROLS_H
#define DR_MACH_CONTROLS_H

#include "core/wire/wire.h"
#include "mach/map.h"
#include "mach/object_pages.h"

#include <mach.h>

/* All zero at first, except dirty_bytes_max.  */
struct controls
{
  struct map records;                    /* control port, or name port -> struct control */
  uint64_t dirty_bytes, dirty_bytes_max; /* of all records */
  uint64_t listed_pages; /* in the kernel's lists, since the caller has last cleared this */
  bool closed;           /* netmsg stops, so the kernel gets no more messages from pagers */
};

/* Looks at a MESSAGE that leaves through PROXY, a number.  memory_object_init begins a record, and
   memory_object_terminate ends it.  The rights stay the message's.  */
void controls_see_off (struct controls *controls, uint32_t proxy,
                       const struct wire_message *message);

/* Tells that PROXY stands for the object with the name port NAME, which stays the caller's.
   Returns whether the object has dirty pages already.  False also if no record can be made.  */
bool controls_begin (struct controls *controls, uint32_t proxy, mach_port_t name);

/* Lets the other functions find a record by PORT, if that is its control port.  PORT stays the
   caller's.  */
void controls_recognize (struct controls *controls, mach_port_t port);

/* Tells that the receive right of PROXY arrives on this machine.  Its dirty pages stay counted.  */
void controls_proxy_closes (struct controls *controls, uint32_t proxy);

/* Ends the record of the memory object OBJECT, which has no proxy.  OBJECT stays the caller's.  */
void controls_object_is_lost (struct controls *controls, mach_port_t object);

/* Ends the records of PROXY, because no more messages leave through it.  */
void controls_proxy_ends (struct controls *controls, uint32_t proxy);

/* Stores in *HISTORY all that the records of PROXY know.  */
void controls_history (const struct controls *controls, uint32_t proxy,
                       struct page_history *history);

/* Returns the number of the proxy of PORT's memory object; 0 if PORT has no record or no proxy.  */
uint32_t controls_proxy_of (const struct controls *controls, mach_port_t port);

/* Returns the name port of PORT's object, which stays the record's.  PORT must have a record.  */
mach_port_t controls_name_of (const struct controls *controls, mach_port_t port);

/* Takes pages of the object with the name port NAME out of memory, until the kernel can list the
   others (object_pages.h).  Does nothing if the object has no proxy.  */
void controls_shrink (struct controls *controls, mach_port_t name);

/* Tells that the kernel gets pages in the range.  */
void controls_answered (struct controls *controls, mach_port_t port, uint64_t from, uint64_t to);

/* Tells that the pager is about to refuse the range.  False: a flush of netmsg's could meet these
   pages, because it is pending (flush.h) or PORT has no proxy, as that of a lost object.  */
bool controls_admit_refusal (struct controls *controls, mach_port_t port, uint64_t from,
                             uint64_t to);

/* Returns whether the kernel has no page in the range.  False also if PORT has no proxy.  */
bool controls_lacks_pages (struct controls *controls, mach_port_t port, uint64_t from, uint64_t to);

/* Returns whether no page in the range is refused.  False also if PORT has no proxy.  */
bool controls_may_lock (struct controls *controls, mach_port_t port, uint64_t from, uint64_t to);

/* Tells that BYTES more of PORT's object are about to become dirty.  If all objects together would
   have too many, the kernel first returns pages of the object that has most.  False: PORT has no
   record, so its pages cannot be counted.  Or there are too many, and the kernel cannot return
   those of this object.  */
bool controls_admit_dirty (struct controls *controls, mach_port_t port, uint64_t bytes);

/* Returns whether PORT has a record whose object may have dirty pages.  */
bool controls_is_dirty (const struct controls *controls, mach_port_t port);

/* Returns whether PORT has a record whose object's receive right is on this machine.  */
bool controls_has_moved_here (const struct controls *controls, mach_port_t port);

/* Returns the bytes in the dirty pages of the memory object OBJECT; 0 if it has no record.  */
uint64_t controls_dirty_bytes_of (const struct controls *controls, mach_port_t object);

/* Returns the names of the *COUNT ports that are the records' keys, without new references.  The
   caller frees the array.  NULL: there is no memory.  */
mach_port_t *controls_list (const struct controls *controls, size_t *count);

/* Has the kernel return the dirty pages of PORT's object that are not wired.  Once `closed` is set,
   the kernel must give up all pages.  False: some are left.  PORT must have a proxy.  */
bool controls_return_pages (struct controls *controls, mach_port_t port);

#endif
