/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Touches the out-of-line memory of messages, under the eyes of a watch thread.  touch.c has the
   touches, foreign.c the requests that wait for their memory.  */
#ifndef MACH_TOUCH_H
#define MACH_TOUCH_H

#include <mach.h>
#include <pthread.h>
#include <stdbool.h>

enum {
  WATCH_TICK_MS = 10,
  SHORT_BYTES = 128 << 10, /* of a request are always taken; a kernel returns no more at once */
  KEPT_PERCENT = 12,       /* of the machine's memory; with some 9 % all tasks wait */
};

struct memory
{
  char *address;
  vm_size_t bytes;
};

/* A thread that touches memory. */
struct touch
{
  struct touch *next, **link; /* from the newest to the oldest */
  mach_port_t thread;
  mach_msg_header_t *request; /* whose memory is touched; if NULL, ALONE is touched */
  struct memory alone;
  bool may_wait;          /* is not called back for being slow */
  unsigned more_ticks;    /* that it may take */
  bool maps;              /* the thread touches nothing, but is in vm_map */
  bool is_anonymous;      /* no program is the pager of the memory; only set with MAY_WAIT */
  _Atomic bool has_ended; /* the thread waits for the lock at most, and not for a page */
  bool called_back;
  bool no_room; /* the machine has too little memory for the request */
  unsigned ticks;
};

struct waiting; /* foreign.c */

struct posix_watch
{
  pthread_mutex_t lock;
  pthread_cond_t wanted; /* wakes the watch */
  bool started, asleep;
  struct touch *touches;
  struct waiting *requests;       /* from the newest to the oldest */
  unsigned threads;               /* that wait for the memory of requests */
  unsigned rights;                /* in the bodies of these requests */
  unsigned wary_ticks;            /* for so long, requests with memory get threads at once */
  unsigned wary_of_kernels_ticks; /* the same for messages to pagers */
  unsigned idle_ticks, look_ticks;
};
extern struct posix_watch posix_watch;

/* Returns the start of MESSAGE's body.  */
static inline const char *
posix_touch_body (const mach_msg_header_t *message)
{
  return (const char *)(message + 1);
}

/* Finds the next out-of-line data after *AT, and moves *AT behind it.  Skips arrays of rights,
   which come from the kernel.  */
bool posix_touch_next (const mach_msg_header_t *message, const char **at, struct memory *memory);
/* Returns whether PERCENT of the machine's memory is free.  */
bool posix_touch_is_free (unsigned percent);
/* Returns whether PERCENT of the machine's memory and BYTES more are free, or cache files.  */
bool posix_touch_is_available (unsigned percent, vm_size_t bytes);
/* Touches the memory.  Returns whether all of it is this task's own now.  */
bool posix_touch_run (struct touch *touch);
/* Returns false if TOUCH was called back or has ended, or if its thread runs or waits for the
   processor.  The lock is held.  */
bool posix_touch_may_call_back (const struct touch *touch);
/* Makes a thread return that waits in the kernel for a page.  The lock is held.  */
void posix_touch_call_back (struct touch *touch);
/* Starts the watch, or wakes it.  The lock is held.  */
void posix_touch_wake (void);
/* Starts a detached thread with a small stack.  False: there is none.  */
bool posix_touch_thread (void *(*function) (void *), void *argument);

/* (foreign.c) Serves the requests that wait.  The watch calls this, with the lock held.  */
void posix_requests_serve (void);

#endif
