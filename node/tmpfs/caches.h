/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Caches on other machines, which answer for our files while we promise to tell them of changes.
   core/cache/promise.defs has the protocol.

   Before a request changes a node, it calls cache_break for the node.  Between that call and the
   change the lock must not be released.  So a request that changes several nodes begins again if
   one of the calls has waited.

     do
       {
         breaks = caches.breaks;
         error = cache_break (one);
         if (!error)
           error = cache_break (other);
       }
     while (!error && breaks != caches.breaks);

   The caller has the server's lock in all these functions.  */
#ifndef TMPFS_CACHES_H
#define TMPFS_CACHES_H

#include <pthread.h>

#include "objects.h"

struct caches
{
  uint64_t breaks;           /* how often cache_break has waited */
  struct promises *promises; /* NULL until there is a cache */
  pthread_cond_t changed;    /* signalled when a promise has been returned */
};
extern struct caches caches;

/* Notes that the calling thread serves a new request.  */
void cache_begin_request (void);

/* Makes sure that no cache answers for NODE, to which the caller has a reference.  Waits until all
   caches have forgotten it or are lost.  HURD_EUSERS if too many requests wait, HURD_EINTR if
   the client leaves meanwhile.  */
error_t cache_break (struct node *node);

/* The same before NAME appears in DIRECTORY or disappears.  Caches may go on answering for the
   other names.  */
error_t cache_break_name (struct node *directory, const char *name, size_t length);

/* The same before NODE gets another type, which the entries of its directories show.  */
error_t cache_break_type (struct node *node);

/* Notes that a request reads the entries of DIRECTORY, which a cache may keep.  */
void cache_listed (struct node *directory);

/* Notes that no cache answers for NODE any more.  Call it before NODE is freed.  */
void cache_forget (struct node *node);

/* Makes sure that OPEN's file has all bytes that were written to it: waits until no cache has
   borrowed it.  Each request to an open file calls this first.  Errors are those of cache_break,
   and HURD_EBADF if OPEN was closed meanwhile.  */
error_t cache_collect (open_t open);

/* Returns whether a loan of OPEN's file description has ended without its bytes since the last
   call.  The lock must not be released between cache_collect and this.  */
bool cache_take_loss (open_t open);

/* Releases the memory that is kept for the writes of OPEN's loan, if any.  */
void loan_release_room (open_t open);

/* Returns the view of OPEN, never 0.  All files that are found from OPEN have the same.  */
uint64_t cache_view_of (open_t open);

/* Handles the death of PORT, which may be a cache's.  */
void cache_died (mach_port_t port);
/* Fits the number of promises to --max-bytes, which has changed.  */
void cache_follow_size (void);

/* ---- For loans.c */

/* Returns the number that caches.promises has for the cache with SECRET; 0 if there is none.  */
uint64_t cache_number_of (uint64_t secret);
/* Tells whether all that can be known of NODE is told to the caches before it changes.  Kernels
   change a mapped file, programs use a named pipe, and translators come and go, without a request
   to us.  */
bool cache_is_steady (const struct node *node);
/* Carries out the actions of caches.promises.  NOW is a result of server_now_us.  */
void cache_carry_out (uint64_t now);

#endif
