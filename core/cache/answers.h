/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps answers of a file server on another machine, and gives them again while the server
   promises to tell of changes (core/cache/promises.h).

   An answer is stored under its question, under the node that was asked, and under a view.  The
   server names the view: whatever has the same view and node gets the same answers.  So users with
   different rights have different views, and nobody learns from the cache what the server would
   refuse.  The engine does not look into questions and answers.

     answers_find                  true: here is the answer
     answers_begin                 before a question is sent to the server
     answers_keep                  when the answer has come, with or without promises
     answers_recall                when the server takes a promise back; then tell it so

   An answer may contain a port right.  The engine keeps only its name.  It returns the name in
   answers_next when it has forgotten the answer.  An open file with a position can have only one
   user at a time.  Keep its port when it is free, without a promise, as begun when the user got
   it.  So it is kept only if nothing has changed since.

   The engine has no clock and does no I/O.  Nothing here is thread-safe.  Times are microseconds
   of one monotonic clock.  */
#ifndef DR_ANSWERS_H
#define DR_ANSWERS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/base/alloc.h"

#define ANSWERS_NODES_MAX 32u /* nodes on which one answer may depend */

struct answers_config
{
  size_t bytes_max; /* of all memory; the answers that were used least recently are forgotten */
  uint32_t ports_max;
  uint64_t salt;     /* random, so that the server cannot choose numbers with equal hashes */
  size_t port_bytes; /* memory that each kept port takes elsewhere; it counts for `bytes_max` */
};

struct answers_question
{
  uint64_t view, node;
  const void *bytes;
  uint32_t length;
};

struct answers_answer
{
  /* Valid until the cache forgets the answer.  Their place is a multiple of 8 if the question's
     length is.  */
  const void *bytes;
  uint32_t length;
  uint32_t port; /* name of a port right; 0: none */
};

/* The promise that came with an answer.  */
struct answers_promise
{
  uint64_t stamp;    /* 0: nothing */
  uint64_t lease_us; /* the server's */
  bool granted;      /* the nodes are promised */
};

/* The moment at which a question was sent.  */
struct answers_begun
{
  uint64_t time, order;
};

struct answers;

/* A new, empty cache; NULL: no memory.  CONFIG is copied.  */
struct answers *answers_new (const struct answers_config *config, const struct dr_alloc *alloc);
/* The caller owns all ports again.  ANSWERS may be NULL.  */
void answers_free (struct answers *answers);

/* Changes the limit of all memory, and forgets what does not fit any more.  */
void answers_limit (struct answers *answers, size_t bytes_max);

/* Tells whether the lease ends by the time AT, unless a lookup prolongs it.  */
bool answers_expire (const struct answers *answers, uint64_t at);

/* Looks for an answer that the server would give at this moment.  The port in it stays the
   cache's.  */
bool answers_find (struct answers *answers, uint64_t now, const struct answers_question *question,
                   struct answers_answer *answer);

/* The same, but returns only the answer's port, or 0.  The question does not count as one.  */
uint32_t answers_port (const struct answers *answers, uint64_t now,
                       const struct answers_question *question);

/* Returns the bytes of an answer, or NULL, even if the lease has ended.  The caller may complete
   them for the next lease, but must not answer from them.  They stay the cache's.  */
void *answers_bytes_to_fill (struct answers *answers, const struct answers_question *question);

/* Tells whether NODE is promised, so that an ordinary answer about it could be kept.  */
bool answers_know (const struct answers *answers, uint64_t node);

struct answers_begun answers_begin (struct answers *answers, uint64_t now);

/* Notes the promise that came with an answer, for the COUNT nodes on which the answer depends.
   Call it before answers_keep, also if there is nothing to keep.  */
void answers_promised (struct answers *answers, const struct answers_begun *begun,
                       const struct answers_promise *promise, const uint64_t *nodes,
                       uint32_t count);

/* Tells whether the nodes of PROMISE, which came with an answer, are still promised.  A recall that
   was sent later may have arrived earlier.  */
bool answers_stand (const struct answers *answers, const struct answers_begun *begun,
                    const struct answers_promise *promise);

/* Keeps ANSWER, which depends on the COUNT NODES.  PROMISE came with it.  If it is NULL, the answer
   came without promises, and is kept only if all nodes have been promised since BEGUN.  Copies all
   bytes; if ANSWER has none but a length, there is only room for them.  True: the cache owns the
   port from now on.  False: it keeps nothing.  */
bool answers_keep (struct answers *answers, const struct answers_begun *begun,
                   const struct answers_promise *promise, const uint64_t *nodes, uint32_t count,
                   const struct answers_question *question, const struct answers_answer *answer);

/* The server wants to change NODE.  Afterwards the cache answers nothing that depends on it.  */
void answers_recall (struct answers *answers, uint64_t node, uint64_t stamp);
/* Forgets what depends on NODE, because this machine is about to change it.  Returns the stamp
   for the server, which then needs no recall.  0: NODE is not promised.  */
uint64_t answers_return (struct answers *answers, uint64_t node);
/* Forgets the answer to QUESTION, because a request of this machine changes it without a
   recall.  */
void answers_forget (struct answers *answers, const struct answers_question *question);
/* Forgets everything, because the server has forgotten this cache.  */
void answers_clear (struct answers *answers);

/* Takes the name of a port that is not needed any more.  False: there is none.  */
bool answers_next (struct answers *answers, uint32_t *port);

struct answers_counts
{
  uint64_t found, missed; /* results of answers_find */
  uint64_t recalled;
  uint32_t nodes, answers, ports;
  size_t bytes; /* with those of the ports */
};
void answers_count (const struct answers *answers, struct answers_counts *counts);

#endif
