/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A simulated world around one core/pages engine: kernels that treat the pages of one memory object
   as Mach does, a slow store that can fail, a library that makes calls, and checkers that know what
   every read may see.  Everything that can happen next is a *choice*.  A seeded run picks one
   choice, the explorer tries all.  The model does not look into the engine.

   The data of a page is its version: the number of the last write to it.  */
#ifndef SIM_PAGES_MODEL_H
#define SIM_PAGES_MODEL_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "core/pages/pages.h"

enum {
  KERNELS_MAX = 4,
  MODEL_PAGES_MAX = 8,
  THREADS_MAX = 2,
  STORE_OPS_MAX = 32,
  CALLS_MAX = 8,
  CHOICES_MAX = 512,
  MODEL_PAGE = 16, /* bytes; holds the version twice */
  ERROR_LOST = 901,
  ERROR_STORE,
  ERROR_SHUT,
  ERROR_READ_ONLY,
  ERROR_BEYOND,
};

enum msg_kind {
  MSG_REQUEST = 1,
  MSG_UNLOCK,
  MSG_RETURN,
  MSG_LOCK_DONE,
  MSG_SUPPLY_DONE,
  MSG_CHANGE_DONE,
  MSG_TERMINATE,
  MSG_SUPPLY,
  MSG_REFUSE,
  MSG_LOCK,
  MSG_ATTRIBUTES,
};

struct msg
{
  struct msg *next;
  uint8_t kind;
  uint8_t first, count, placed;
  uint8_t access, prot, should_return;
  bool dirty, kernel_copy, flush, reply, precious;
  int32_t error;
  uint64_t version[MODEL_PAGES_MAX];
};

struct queue
{
  struct msg *first, *last;
};

/* One page in a kernel's VM object.  */
struct vm_page
{
  bool present, absent; /* absent: requested, and threads wait for it */
  bool locked, unlock_asked, dirty, precious, error;
  bool busy; /* part of a return message that is not sent yet */
  uint64_t version;
  uint64_t since; /* the step in which the page was supplied */
};

struct thread
{
  bool active, write;
  uint8_t page;
  uint64_t started; /* microseconds */
};

struct kernel
{
  bool joined, silent, dead, leaving, read_only;
  bool gone; /* the engine dropped the client */
  uint32_t client;
  struct vm_page page[MODEL_PAGES_MAX];
  struct thread thread[THREADS_MAX];
  struct queue out, in;
  uint8_t lock_at; /* next page of the lock request at the head of `in` */
  bool lock_begun;
  struct msg *piece; /* the return message that is being built, or NULL */
  uint32_t accesses; /* accesses left to start; UINT32_MAX: no limit */
  uint32_t done;
  /* The number of times that other kernels got the page since this kernel's request.  */
  uint8_t overtaken[MODEL_PAGES_MAX];
  bool waits[MODEL_PAGES_MAX];
  bool unlocks[MODEL_PAGES_MAX]; /* asked for and not yet answered */
  /* The engine may grant pages from this one on before the kernel asks.  0: none.  */
  uint8_t ahead_from;
};

enum store_kind { STORE_READ = 1, STORE_WRITE, STORE_UNLOCK, STORE_NOTIFY };

struct store_op
{
  enum store_kind kind;
  uint8_t first, count;
  uint64_t version[MODEL_PAGES_MAX];
};

struct model_call
{
  bool open;
  uint8_t kind; /* enum pages_call; 3: attributes; 4: shutdown */
  uint8_t first, count;
  uint64_t cookie, step, time;
  uint64_t want[MODEL_PAGES_MAX];
};

/* The checkers' record of a page.  Versions are numbers of writes.  */
struct truth
{
  uint64_t latest; /* the version that a read must see */
  uint64_t known;  /* the newest that the engine received */
  uint64_t stored; /* the version in the store */
  uint64_t last;   /* the newest ever written */
  uint8_t owner;   /* the kernel that wrote `latest` */
  bool lost;       /* reads must fail from now on */
  bool any;        /* the next read decides `latest`, which is at least `stored` */
  bool excused;    /* the engine may answer with errors */
  bool failed;     /* the store refused the last write */
};

struct noted;

struct options
{
  uint64_t seed;
  unsigned kernels, pages, threads, steps;
  unsigned store_fails;  /* one in this many store operations fails; 0: none */
  unsigned memory_fails; /* one in this many allocations fails; 0: none */
  bool deaths, silence, leaving, calls, evictions, syncs, read_only, notify, unlocks;
  bool shortages; /* other objects use up the budget from time to time */
  uint64_t hold_us, limit_us, debt_max_us;
  unsigned ahead;
  struct noted *noted; /* the choices made, to replay a part of them; or NULL */
  FILE *trace;
};

struct result
{
  char violated[8]; /* "P1" to "P8" or "memory"; "" if nothing was violated */
  char what[160];
  uint64_t steps, events, messages, accesses, engine_faults;
  uint64_t passes; /* times that a kernel was served before a paused one */
};

/* The number of times that the explorer may still make each kind of choice.  */
struct budget
{
  uint32_t evictions, syncs, deaths, silences, leaves, calls, ticks, store_fails;
};

struct world
{
  struct options options;
  struct dr_alloc alloc; /* for the engine; can fail */
  struct dr_alloc own;   /* for the model; never fails */
  uint64_t random;
  bool exploring, healing, drained_late;
  struct budget budget;
  struct pages_budget pages_budget;
  struct pages *pages;
  uint64_t now, step;
  uint32_t live_allocations;
  struct kernel kernel[KERNELS_MAX];
  struct store_op op[STORE_OPS_MAX];
  unsigned ops;
  bool locked_in_store[MODEL_PAGES_MAX];
  struct truth truth[MODEL_PAGES_MAX];
  struct model_call call[CALLS_MAX];
  uint64_t last_cookie;
  bool shut;
  struct result result;
};

enum choice_kind {
  DO_START = 1,
  DO_ACCESS,
  DO_DELIVER,
  DO_HANDLE,
  DO_STORE,
  DO_EVICT,
  DO_SYNC,
  DO_TIME,
  DO_DIE,
  DO_NOTICE,
  DO_SILENCE,
  DO_JOIN,
  DO_LEAVE,
  DO_CALL,
  DO_DRAIN,
};
struct choice
{
  uint8_t kind, kernel, a, b;
};

/* The steps of a seeded world: recorded in the first run, then replayed in part.  A replayed step
   makes the same choice and draws the same random numbers, whatever was left out before it.  If its
   choice is no longer possible, the step does nothing.  */
struct noted
{
  unsigned steps;
  bool replay;
  struct noted_step
  {
    struct choice choice;
    bool keep;
    uint64_t random;
  } *step;
  uint64_t rest; /* the state of the random numbers after the last step */
};

/* --- world.c ------------------------------------------------------------------- */

/* Creates the engine and joins all kernels.  WORLD is zero except for `options`, `budget`, `alloc`,
   `own` and `exploring`.  Returns false if there is no memory.  */
bool world_begin (struct world *w);
void world_end (struct world *w);
unsigned world_choices (struct world *w, struct choice *choices);
void world_do (struct world *w, struct choice choice);
/* Runs a whole seeded world.  Returns true if nothing was violated.  */
bool world_run (const struct options *options, struct result *result);

uint64_t world_random (struct world *w, uint64_t below);
void world_violation (struct world *w, const char *property, const char *format, ...)
    __attribute__ ((format (printf, 3, 4)));
void world_trace (struct world *w, const char *format, ...) __attribute__ ((format (printf, 2, 3)));
static inline bool
world_bad (const struct world *w)
{
  return w->result.violated[0];
}

/* --- kernel.c: the VM -------------------------------------------------------------- */

struct msg *msg_new (struct world *w, enum msg_kind kind, unsigned first, unsigned count);
void msg_free (struct world *w, struct msg *m);
void msg_append (struct queue *queue, struct msg *m);
struct msg *msg_pop (struct queue *queue);

/* Lets thread T of kernel K try its access.  Returns true if this has an effect.  If TRY is false,
   only tells whether it would have one.  */
bool kernel_access (struct world *w, unsigned k, unsigned t, bool try);
bool kernel_can_evict (const struct world *w, unsigned k, unsigned page);
void kernel_evict (struct world *w, unsigned k, unsigned page);
/* A program calls vm_object_sync for a dirty or precious PAGE.  The kernel returns it,
   and may still write.  */
void kernel_sync (struct world *w, unsigned k, unsigned page);
bool kernel_can_handle (const struct world *w, unsigned k);
/* Does one step of work on the engine's next message to kernel K.  */
void kernel_handle (struct world *w, unsigned k);
/* Returns all dirty and precious pages to the engine, then terminates the memory object.  */
void kernel_leave (struct world *w, unsigned k);
/* Resets kernel K and frees its messages.  */
void kernel_clear (struct world *w, unsigned k);

/* --- driver.c: between the engine and the message queues ----------------------------------- */

void driver_drain (struct world *w);
/* Gives the next message of kernel K to the engine.  */
void driver_deliver (struct world *w, unsigned k);
/* Finishes store operation OP.  HOW is 0 for success, 1 for failure, 2 if only half of it is
   done.  */
void driver_store (struct world *w, unsigned op, unsigned how);
void driver_call (struct world *w, unsigned kind, unsigned first, unsigned count);

/* --- check.c --------------------------------------------------------------------------- */

void check_read (struct world *w, unsigned k, unsigned page);
void check_write (struct world *w, unsigned k, unsigned page);
void check_refused (struct world *w, unsigned k, unsigned page, int32_t error);
void check_discarded (struct world *w, unsigned page);
void check_returned (struct world *w, unsigned page, uint64_t version);
void check_given (struct world *w, unsigned k, unsigned page, bool write);
/* The engine dropped kernel K.  TERMINATED: because the kernel terminated the object.  */
void check_gone (struct world *w, unsigned k, bool terminated);
void check_store_write (struct world *w, unsigned page, uint64_t version, bool failed);
void check_wake (struct world *w, struct model_call *call, int32_t error);
void check_rest (struct world *w);

/* --- explore.c ---------------------------------------------------------------------------- */

struct explored
{
  uint64_t states, transitions, ends;
  bool complete;
  struct result result;
};
/* Tries everything that can happen from the world of OPTIONS within BUDGET.  Each kernel makes at
   most ACCESSES accesses.  Stops after STATES_MAX states; then `complete` is false.  */
void explore (const struct options *options, const struct budget *budget, unsigned accesses,
              uint64_t states_max, struct explored *explored);

#endif
