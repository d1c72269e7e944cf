/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Decides whether a message may be delivered to a port of this machine, and whether it needs a
   thread.  The caller holds the bridge's lock.  */
#ifndef DR_MACH_BRIDGE_JUDGE_H
#define DR_MACH_BRIDGE_JUDGE_H

#include "mach/bridge_internal.h"
#include "mach/give.h"

/* The treatment of a message, besides sending it.  */
struct treatment
{
  bool in_kernel;         /* the kernel may run it as a call */
  bool asks;              /* the driver must consent, in a thread */
  bool unordered;         /* ... and other messages to the port do not wait for that */
  int refusal;            /* error code that the sender gets instead; 0: none */
  uint32_t asking_rights; /* see struct delivery in bridge_deliver.c */
};

/* Decides how to treat the message of ACTION, from which GIVEN was built.  Both stay the caller's.
   Only the reply port of an answer is judged, because this machine asked for the answer.  */
struct treatment bridge_judge (struct bridge *bridge, const struct rights_action *action,
                               const struct given *given);

/* Returns the peer that sent ACTION's message, or NULL.  */
struct bridge_peer *bridge_sender_of (struct bridge *bridge, const struct rights_action *action);

/* Returns whether RIGHT, in the message of ACTION, leads to the peer that sent the message.  */
bool bridge_leads_to_sender (struct bridge *bridge, const struct rights_action *action,
                             const struct wire_right *right);

/* Returns whether ID is one of a pager's answers to a fault.  The kernel accepts them without
   waiting for anything but busy pages, which takes moments, so they need no thread.
   memory_object_lock_request does need one, because it waits while a page is wired.  The check of
   an answer may return dirty pages (controls.h); it leaves wired ones alone.  */
bool bridge_answers_fault (int32_t id);

#endif
