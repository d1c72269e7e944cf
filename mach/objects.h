/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Stand-ins for memory objects of this machine that only one kernel may use, while another
   machine's kernel maps them.

   Most pagers serve one kernel.  The Hurd's libpager serves the first one, ignores all others, and
   waits for ever if the first one has died.  Read-only objects of such a server are proxy objects
   of the local kernel (memory_object_create_proxy), and a request by message to one of these stops
   the kernel.  In both cases we map the object here, where its one kernel is, and are the pager for
   the other kernels.  They read the current data, and what they return is written to the mapping.
   Their copies are not coherent.  A pager that serves many kernels coherently says so
   (PAGES_ARE_FOR_MANY) and needs no stand-in.  */
#ifndef DR_MACH_OBJECTS_H
#define DR_MACH_OBJECTS_H

#include "mach/give.h"
#include "mach/map.h"
#include "mach/pager_waits.h"

#include <pthread.h>

struct objects
{
  pthread_mutex_t lock;
  struct map stand_ins; /* object's name -> struct stand_in */
  struct map pagers;    /* ports known to have a task as their receiver -> enum receiver */
};

void objects_init (struct objects *objects);

/* Returns whether ID is a message that kernels send to memory objects.  */
bool objects_is_about_memory (int32_t id);

/* Returns whether to call objects_take for a message with this ID to the send right NAME.  */
bool objects_look_at (struct objects *objects, mach_port_t name, int32_t id);

/* Returns whether the receiver of NAME has taken the question whether it serves many kernels.  */
bool objects_pager_answers (struct objects *objects, mach_port_t name);
/* Returns whether a stand-in takes the messages of kernels to NAME.  */
bool objects_has_stand_in (struct objects *objects, mach_port_t name);

/* Handles a message to a memory object that has a stand-in, or needs one.  Keeps such messages from
   the kernel, which would panic.  GIVEN is an owned message to a send right, and the calling thread
   may wait.  True: the message was handled and destroyed.  False: it is unchanged; send it.
   MACHINE stands for its sender (newcomer.h), and WAITER for the calling thread's job.

   OWN_CONTROL: the message's first right leads to its sender's machine, as a kernel's control port
   does.  That proxy is always emptied, so an answer waits for room.  Any other port may stay full,
   and all peers would wait.  So all answers to such ports together wait STAND_IN_WAIT_MS at
   most.  */
bool objects_take (struct objects *objects, struct given *given, uint32_t machine, bool own_control,
                   const struct pager_waiter *waiter);

/* Forgets NAME, and ends its stand-in.  Call it when peers cannot send to NAME any more.  */
void objects_forget (struct objects *objects, mach_port_t name);

#endif
