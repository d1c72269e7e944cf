/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Passes messages on, from the proxies to their ports.

   One lock protects everything.  It is not held during a send that can wait.  Unless a comment says
   otherwise, the functions of this library are called with the lock held.  If a function "releases
   the lock meanwhile", other threads may change everything before it returns.  */
#ifndef INTERPOSE_RELAY_H
#define INTERPOSE_RELAY_H

#include "interpose/interpose.h"
#include "interpose/limits.h"
#include "interpose/ports.h"
#include "mach/receive.h"
#include "mach/workers.h"

#include <pthread.h>

struct fenced_calls;
struct leader;
struct unsent;

/* The send-once right that recall_once waits for.  */
struct recall
{
  uint64_t last;   /* the number of the last probe */
  uint64_t wanted; /* the number of the probe that is waited for; 0: none */
  uint64_t fenced; /* the number of the last probe that came to the notices */
  bool came;
  mach_port_t found;
  const struct holder *origin; /* only compared */
};

struct interposer
{
  pthread_mutex_t lock;
  pthread_cond_t changed; /* signalled when tasks_count falls, for RECALL and by interpose_wake */
  struct ports ports;
  struct interpose_watcher watcher;
  bool follow;

  struct leader *leader; /* the thread that receives, or is about to */
  bool in_kernel;        /* the leader makes a call in the kernel */
  unsigned since;        /* the tick in which that call began */
  struct leader *idle;
  unsigned idle_count;
  unsigned calls[CALL_KINDS]; /* the sums for all holders */

  struct unsent *unsent; /* messages for full ports that no thread has taken; one for each port */
  struct job sender_job; /* takes one of them */
  bool sender_called;    /* that job is submitted, and has not begun */

  struct workers *senders; /* wait for room in full ports */
  struct workers *passers; /* pass on what waited for something else */
  unsigned naming;         /* threads in the kernel with a call that uses a task's names */
  struct recall recall;
  bool recalling; /* no proxy may be paused */

  struct fenced_calls *fenced_calls; /* see call_order.h */
  unsigned send_onces_came;          /* counts the messages by send-once rights */
};

/* Handles HEADER, which was received, and consumes its rights and memory.  */
void relay_message (struct interposer *interposer, mach_msg_header_t *header);

/* Sends the messages that wait for KNOWN, as long as it has room.  A call in the kernel may take
   long; relay_pass_soon leaves that to another thread.  Releases the lock meanwhile.  */
void relay_pass_waiting (struct interposer *interposer, struct known_port *known);
void relay_pass_soon (struct interposer *interposer, struct known_port *known);

/* Lets other messages reach KNOWN while the calling thread makes a call that may last.  One of them
   may be the only one that can end the call.  */
void relay_hand_over (struct interposer *interposer, struct known_port *known);

/* Ends the waits (gsync_wait) of threads of HOLDER's task, which are calls through us.  The
   threads return, check their condition, and wait again if necessary.  Returns false if there
   were none.  */
bool relay_end_waits (struct interposer *interposer, const struct holder *holder);

/* Puts QUEUED back into PORT, from which it came.  PORT's receive right is ours.  DISPOSITION makes
   the right by which the message goes if it finds room.  Its rights get the outside's names.  */
void relay_put_back (struct interposer *interposer, struct queued_message *queued, mach_port_t port,
                     mach_msg_type_name_t disposition);

/* Releases the lock for a moment, so that others can take it.  */
void relay_give_way (struct interposer *interposer);

#endif
