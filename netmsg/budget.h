/* SPDX-License-Identifier: GPL-2.0-or-later */
/* All limits of what one peer can make this machine keep.  The engines enforce most of them, and
   are configured here.  A share is a sixteenth of the machine's memory, but at least 16 MiB and at
   most 64 MiB (netmsg/limits.h).

     what                                      limit                   beyond it
     one message                               1/4 of the memory       it is not accepted
       if longer than 1/32 of the memory       its copy leaves 1/6 of  session closed
                                               the memory free
     bytes of messages that are arriving       1 share                 the peer repeats them later
     its messages that wait for their ports    4 shares, 65536         session closed
       beside them                             one of any length       session closed
       for one port                            1024                    session closed
       further markers, 2 for each port        96 Ki                   they count as messages
     those that its ended sessions have left   as much again           the last session's are lost
       while less than 1/3 of memory is free   1 MiB                   the last session's are lost
     delivered ones that may be unread, while  1/10 of the memory      session closed
       less than 1/3 of the memory is free,
       with those that wait for a thread
       or for room
     these with all that wait, while less      1/10 of the memory      session closed
       than 1/4 is free
     these with their neighbours in the heap,  1/10 of the memory      session closed
       while less than 1/5 is free
     these without the neighbours, while less  1/64 of the memory      session closed
       than 1/5 is free, and those of all
       peers exceed 1/10 of the memory
     ports beyond 16 Ki, named or held         1 KiB each, in the      session closed
                                               last two limits
     arriving messages of up to 16 KiB         in the same two limits  session closed
     answers that wait outside the link's      they count like its     session closed
       queue; if it has had dirty pages here,  messages in a shortage
       only those beyond 8/3 shares
     bytes in the link's queue to it           1 share                 its requests wait
       while less than 1/3 of memory is free   1/4 share               its requests wait
     bytes that its reads ask for, until the   1 share each for short, its further reads of that
       answer is sent, or 2 s without one      medium and long reads   length wait, and later
                                                                       messages to the same ports
     answers, pages and notices that it does   2 shares for 10 s,      session closed
       not take                                4 shares
     dirty or precious pages of its objects    4/3 shares, all peers   they are returned to it
     files that netmsg watches for its caches  8 caches of 4096        they are not cached
     ports that it names to us                 128 Ki                  session closed
     third nodes' ports that it is passing on  128 Ki                  the rights arrive dead
     ports that we hold from one third node    24 Ki                   it becomes the relay
       because it passed them on
     spare rights for the ports that it has    4096; none for a        no-senders comes later
       sent here                               restricted peer
     its receive rights inside ports that      24 Ki                   the message is destroyed
       move, or that we relay
     its grants of our ports                   128 Ki                  it becomes the relay
     its claims that wait for a grant          128 Ki, and a part of   the claim fails
                                               that for each granter
     ports that we name to it                  96 Ki                   messages to it wait
     rights that it has not confirmed          96 Ki                   messages to it wait
     its open requests for our root            1024                    session closed
       with those of its ended sessions        1024                    the request fails
     its programs                              run= in its line        the request fails
     rights in its requests to run programs,   1100; all peers 1500    the requests wait
       if a request has more than 16, until
       the exec server's port takes it
       in one request                          1100                    the request fails
     its requests that wait until netmsg runs  256                     the request fails
       their program or asks their server
     time for trying its messages to full      1/4                     they are tried later
       ports again
     time for its long lock requests           1/4                     they wait
     threads that its messages or lookups use  half of what the other  the messages or lookups wait
                                               peers leave free */
#ifndef NETMSG_BUDGET_H
#define NETMSG_BUDGET_H

#include "core/link/link.h"
#include "core/rights/rights.h"

#include <mach.h>
#include <stdio.h>

struct service;
struct member;

/* Sets the limit of the link's queue to MEMBER, and tells the engine whether the link is crowded.
   Crowding begins when the queue holds three quarters of its limit, and ends at half.  Answers
   could keep the queue above that for ever, so crowding also ends when half the limit has been
   sent.  MEMBER must have a session.  */
void budget_check_queue (struct service *service, struct member *member);

/* Set the fields of CONFIG that are about budgets.  */
void budget_of_link (struct link_config *config);
void budget_of_rights (struct rights_config *config);

/* Returns whether a request with ID is a read: its answer can be far longer than the request.  */
bool budget_is_read (mach_msg_id_t id);

/* Returns the length in bytes of the largest message that we accept, from any peer.  */
uint64_t budget_message_bytes (void);
/* Returns the most memory for dirty pages of other machines' memory objects.  */
uint64_t budget_dirty_bytes (void);
/* Returns the most memory that all file caches share for their answers.  */
uint64_t budget_answers_bytes (void);
/* Returns the most memory for the contents of long files.  */
uint64_t budget_contents_bytes (void);
/* Returns how many more bytes the machine can spare for them now.  0: its memory is short.  */
uint64_t budget_spare_bytes (void);

/* Returns why the session of MEMBER must end, as words for the log, or NULL.  The bridge must be
   entered.  */
const char *budget_excess (struct service *service, struct member *member);

/* Prints what MEMBER uses, as words for `netmsg status`.  The bridge must be entered.  */
void budget_print (FILE *out, struct service *service, const struct member *member);

#endif
