/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Turns: the parts of a step that a replay can leave out one by one.  They serve to shrink a
   failure.

   A step has at most one turn of each kind below.  While a world is *recorded*, each turn saves the
   state of the random number generator.  In a *replay*, each turn that is kept starts from its
   saved state.  So it makes the same choices, whatever was left out before it.  */
#ifndef DR_SIM_TURNS_H
#define DR_SIM_TURNS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum turn {
  TURN_DO,    /* a step of a task, the network or a node */
  TURN_WIDE,  /* a rarer operation of the task */
  TURN_TASK,  /* the task's main operation */
  TURN_RIGHT, /* the first right in a message; two more follow */
  TURN_ARRAY = TURN_RIGHT + 3,
  TURN_REPLY,
  TURN_FAULT, /* picks the nodes that this step's faults hit; never left out */
  TURN_CRASH,
  TURN_END,
  TURN_CUT,
  TURN_MEMORY,
  TURN_HOSTILE,
  TURN_SLOW,
  TURN_DEAF,
  TURN_TIME,
  TURN_RETURN,  /* an operation on receive rights that come back */
  TURN_ONCE,    /* a task makes a send-once right, or drops a send right */
  TURN_RING,    /* tasks make a ring of receive rights */
  TURN_ABANDON, /* a node gives up a proxy port */
  TURNS
};

/* One letter for each kind, in their order, for lists of turns to keep.  */
#define TURN_LETTERS "dworsuay.xecmhlftbngp"

struct turns
{
  unsigned steps;
  bool replay;
  /* Saved states: TURNS for each step, TURNS for the end of the world (converge.c), and one for the
     moment when the faults end.  0: not reached.  */
  uint64_t *random;
  uint32_t *keep; /* for a replay: one word for each step, one bit for each kind */
};

static inline size_t
turns_words (unsigned steps)
{
  return ((size_t)steps + 1) * TURNS + 1;
}

struct turns *turns_new (unsigned steps);
void turns_free (struct turns *);
/* Returns how many turns are kept.  Sets STEPS to the number of steps with such turns.  */
unsigned turns_kept (const struct turns *, unsigned *steps);
/* Returns the list of kept turns as text, such as "3dw,17t".  The caller frees it.  */
char *turns_text (const struct turns *);
/* Keeps the turns that TEXT lists.  Returns false if TEXT is malformed.  */
bool turns_parse (struct turns *, const char *text);

#endif
