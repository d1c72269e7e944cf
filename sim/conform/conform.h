/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Conformance tests.  A scenario script runs on the model of Mach's ports and on a real kernel, and
   must give the same observations, line by line.

   A script has lines of words; `#` starts a comment.  Each operation gives one line of
   observations.  The expected line follows the operation in the script, after `=>`.

     task A B                          start tasks
     end A                             terminate one
     A allocate receive|set|dead p     a new right; p is the symbol for its name
     A deallocate p      A destroy p
     A refs p send|receive|send-once|set|dead
     A mod p RIGHT DELTA
     A type p            A status p    A members s
     A qlimit p N        A mscount p N       A seqno p N
     A move p s|null
     A allocate-as receive|set|dead p q    the same, with the name of q, or a fresh one
     A rename p          to a fresh name; p then means that one
     A rename p q        to the name of q
     A insert q B.p HOW      A gets the right that B has, under the name q (a fresh one
                             if there is no such name)
     A own q p HOW           A gets a right that it has itself, under the name q
     A extract B.p HOW q     A takes a right out of B, and calls it q
     A request p no-senders|dead-name|port-destroyed SYNC n HOW     (n may be null)
     A send p HOW ID [reply q HOW] [q HOW | array HOW q... end]...
     A receive p

   The rights between `array` and `end` are sent out of line.  A received array is shown in the same
   way.

   HOW is move-receive, move-send, move-send-once, copy-send, make-send or make-send-once.  `null`
   and `dead` can stand for a symbol.  Names are never printed as numbers.  A name that appears in a
   received message or notification gets the symbol n1, n2 and so on, unless it has one already.  */
#ifndef DR_SIM_CONFORM_H
#define DR_SIM_CONFORM_H

#include <stdio.h>

#include "sim/kernel/kernel.h"

/* A kernel on which scripts can run.  Tasks are opaque pointers, and results are the kernel's
   numbers.  `start` returns NULL if it fails.  */
struct conform_backend
{
  void *(*start) (void);
  void (*end) (void *task);
  int (*allocate) (void *, enum mk_right, mk_name *);
  int (*allocate_name) (void *, enum mk_right, mk_name);
  int (*deallocate) (void *, mk_name);
  int (*destroy) (void *, mk_name);
  int (*get_refs) (void *, mk_name, enum mk_right, uint32_t *);
  int (*mod_refs) (void *, mk_name, enum mk_right, int32_t);
  int (*type) (void *, mk_name, uint32_t *);
  int (*status) (void *, mk_name, struct mk_receive_status *);
  int (*members) (void *, mk_name, mk_name *, size_t room, size_t *count);
  int (*set_qlimit) (void *, mk_name, uint32_t);
  int (*set_mscount) (void *, mk_name, uint32_t);
  int (*set_seqno) (void *, mk_name, uint32_t);
  int (*move_member) (void *, mk_name, mk_name);
  int (*rename) (void *, mk_name, mk_name to);
  /* *NAME is the name to use, or MK_NULL for a fresh one.  */
  int (*insert) (void *, void *from, mk_name from_name, enum mk_disposition, mk_name *name);
  int (*insert_own) (void *, mk_name name, mk_name from_name, enum mk_disposition);
  int (*extract) (void *, void *from, mk_name from_name, enum mk_disposition, mk_name *name);
  int (*request) (void *, mk_name, int32_t id, uint32_t sync, mk_name notify, enum mk_disposition,
                  mk_name *previous);
  int (*send) (void *, const struct mk_message *);
  int (*receive) (void *, mk_name, struct mk_message *);
};

/* Runs SCRIPT.  Returns the number of lines that were not as expected, errors in the script
   included.  Prints each of them on OUT with FILE:LINE.  ALL: prints the script with all
   observations instead, as a script with expectations.  */
int conform_run (const struct conform_backend *, const char *file, FILE *script, FILE *out,
                 int all);

extern const struct conform_backend conform_model;

#endif
