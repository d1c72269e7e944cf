/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Interposed tasks: how a task becomes one, and the few requests about tasks for which translating
   the rights is not enough.  */
#ifndef INTERPOSE_TASKS_H
#define INTERPOSE_TASKS_H

#include "interpose/relay.h"
#include "interpose/translate_rights.h"

/* Interposes TASK, a send right that we own from now on.  Its kernel port and those of its threads
   become proxies.  Its other names do not change.  */
struct holder *tasks_track (struct interposer *interposer, mach_port_t task, int32_t pid);

/* Handle a request to KNOWN.  tasks_prepare_request is called before its rights are translated, and
   tells whose names they are.  tasks_note_request is called afterwards, and records in the proxy
   for the answer what the request was about.  */
void tasks_prepare_request (struct interposer *interposer, struct translation *translation,
                            struct known_port *known);
void tasks_note_request (struct interposer *interposer, struct translation *translation,
                         struct known_port *known);

/* Do the same for an answer that came to PROXY.  */
void tasks_prepare_answer (struct interposer *interposer, struct translation *translation,
                           struct proxy *proxy);

/* Notes that HOLDER's task lives and has its own rights back.  */
void tasks_let_go (struct interposer *interposer, struct holder *holder);

/* Notes that HOLDER's task has ended.  */
void tasks_died (struct interposer *interposer, struct holder *holder);

/* Returns the number of interposed tasks that live and are not abandoned.  Only those of PID
   count, unless PID is 0.  */
unsigned tasks_count (const struct interposer *interposer, int32_t pid);

#endif
