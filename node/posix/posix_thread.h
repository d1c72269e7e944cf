/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The state that node/posix keeps for each thread.  It lies in musl's own thread descriptor, where
   node/musl/prepare makes room for it.  So it begins as zeroes and ends with the thread.

   New members go to the end.  Up to POSIX_AREA_WORDS words musl need not be built again.  */
#ifndef POSIX_THREAD_H
#define POSIX_THREAD_H

#include <signal.h>
#include <stdbool.h>
#include <mach/port.h>
#include <mach/machine/thread_status.h>

#define POSIX_AREA_WORDS 72

/* Handlers have run during the call.  Either all of them want it restarted, or one does not.  */
enum { HANDLED_RESTART = 1, HANDLED_END = 2 };

enum { THREAD_INJECTED = -1 }; /* for in_system */
enum { THREAD_NAME_BYTES = 16 };

/* The rounding modes, exception masks and flags, which a new thread or process inherits.  */
struct floating_point
{
  unsigned mxcsr;
  unsigned short control, status; /* of the x87 unit */
};

static inline void
floating_point_save (struct floating_point *state)
{
  __asm__ volatile ("stmxcsr %0\n\tfnstcw %1\n\tfnstsw %2"
                    : "=m"(state->mxcsr), "=m"(state->control), "=m"(state->status));
}

/* Also empties the x87 stack, as it is at any call.  */
static inline void
floating_point_load (const struct floating_point *state)
{
  enum { ALL_TAGS_EMPTY = 0xffff };
  const unsigned x87[7] = { state->control, state->status, ALL_TAGS_EMPTY };

  __asm__ volatile ("fninit\n\tldmxcsr %0\n\tfldenv %1" : : "m"(state->mxcsr), "m"(x87));
}

struct open_port;

/* A request whose answer is late, so that its thread runs handlers meanwhile.  See jump.c.  */
struct late_request
{
  unsigned long frame;         /* the handlers are called from this stack address; 0: none run */
  mach_port_t reply_port;      /* a receive right */
  struct open_port *open_port; /* the system call's reference, or null */
  unsigned long outer_frame;   /* `frame` of the request whose handler has made this one, or 0 */
};

/* A thread's latest call for a lock that processes share.  See turns.h.  */
struct lock_turn
{
  volatile int *word;        /* the futex at which musl sleeps */
  volatile int *reservation; /* in the same lock; null outside of the call */
  long begun_ns;             /* monotonic; 0: the thread has not slept yet */
  long slept_ns;             /* monotonic; when its latest sleep began */
  long gives_way_until_ns;   /* monotonic; 0: it does not give way.  Outlasts a signal.  */
  unsigned rank;             /* of the reservation that the thread has made, or 0 */
  bool is_semaphore;
};

enum call_stage {
  CALL_NEW,
  CALL_PREPARED,   /* it has made a request, which may have taken long */
  CALL_HOLDS_DATA, /* it has read data, which it must read again unless it writes them now */
  CALL_PARTLY_DONE /* it has moved data, so it can return their count */
};

struct posix_thread
{
  mach_port_t thread;      /* this thread's kernel port, one reference */
  mach_port_t reply_port;  /* receive right for RPCs; null before the first one */
  volatile int *clear_tid; /* musl's: set to 0 at the thread's end, which wakes joining threads */

  /* For interrupt.c.  The thread itself sets INTERRUPTIBLE around a call that may return -EINTR.
     Others set INTERRUPTED.  mach_msg returns MACH_*_INTERRUPTED if both are set.  */
  volatile int interruptible;
  volatile int interrupted;
  int is_kick_owed; /* see signal_kick.h; the lock of the thread list guards it */

  /* For signal*.c.  */
  unsigned long blocked_signals;
  unsigned long pending_signals;
  unsigned long awaited_signals; /* sigwait waits for these, even if they are blocked */
  stack_t signal_stack;          /* sigaltstack's; its size is 0 if there is none */
  /* The registers when a signal interrupted the thread, until the thread has saved them on its
     stack.  */
  struct i386_thread_state signal_registers;
  /* A posix_lock_t.  The injection of a signal and the recovery from a guarded fault both rewrite
     the thread's registers, and hold this lock.  No other lock is taken under it.  */
  int registers_lock;
  /* Not 0 inside posix_syscall: the thread takes signals at the end.  THREAD_INJECTED:
     signal_inject sends it to posix_signal_entry, and it has not saved its registers yet.  */
  volatile int in_system;
  struct posix_thread *next; /* in the process's list, see signal_post.c */
  int handled;               /* HANDLED_*, since the running call began */
  int tid;                   /* the thread's id, see threads.c; 0 before the first use */
  unsigned request_limit_ms; /* if not 0, requests return MACH_*_TIMED_OUT after this time */
  long requests_until_ns;    /* if not 0, they do so at this monotonic time */
  int owns_shared;           /* robust.c has registered this thread */
  int forsakes;              /* an interrupted request may end without its answer: forsake.h */
  int has_own_stack;         /* it is not the main thread of the program */
  int looks_in_proc;         /* it is in lookup_in_proc, see lookup.c */
  int has_reserved_fd;       /* see fd_reserve */
  int ignores_limits; /* of descriptors and file sizes: it works on a file of the C library */
  struct floating_point inherited; /* from the thread that made it */
  int has_forsaken;       /* a request was given up for a signal, since the running call began */
  unsigned sigints;       /* how often the handler of SIGINT has run */
  int is_put_off;         /* see posix_put_off; since the running call began */
  enum call_stage stage;  /* of the running call; see posix_insist */
  int is_patient;         /* see PATIENTLY in files.h */
  int restarts;           /* of the running call */
  long owner_look_ns;     /* monotonic; see look_at_owner in futex.c */
  long common_lock_word;  /* what it has last written to its lock, see common_lock.c */
  mach_port_t takes_from; /* see TAKING in files.h; borrowed, or null */
  int is_withdrawn;       /* a stop has asked that port's server to end the request */
  int insists;            /* requests are interrupted as soon as they are sent; see posix_insist */
  long stays_until_ns;    /* if not 0, no signal ends a request before this monotonic time */
  struct open_port *in_use; /* the running call has a reference to it from fd_get; or null */
  struct late_request late;
  unsigned urgent_signals; /* how often a handler for one of SIGNALS_URGENT has run */
  struct thread_name
  {
    int is_set;                   /* otherwise the thread has the program's name */
    char text[THREAD_NAME_BYTES]; /* the last byte stays 0, so readers need no lock */
  } name;
  struct lock_turn turn;
  unsigned forks;       /* rises in the child of each fork */
  bool call_is_parents; /* a handler has forked in the running call, and this is the child */
  bool is_resumed;      /* the running call; see signals_resume_wait */
  unsigned handlers;    /* how often any handler has run */
  long call_end_ns;     /* see posix_call_end_ns */
};

/* Begins a try of a system call, which has been restarted RESTARTS times.  */
static inline void
posix_call_begin (struct posix_thread *thread, int restarts)
{
  if (thread->in_system++ > 0)
    return;
  thread->handled = thread->is_put_off = thread->has_forsaken = 0;
  thread->stage = CALL_NEW;
  thread->restarts = restarts;
  thread->in_use = NULL;
  thread->call_is_parents = thread->is_resumed = false;
}

/* Returns when THREAD's running call must end.  That is END_NS, but a resumed call keeps the end
   of its first try.  */
static inline long
posix_call_end_ns (struct posix_thread *thread, long end_ns)
{
  if (thread->in_system != 1) /* the C library's own call, inside the program's */
    return end_ns;
  if (!thread->is_resumed)
    thread->call_end_ns = end_ns;
  return thread->call_end_ns;
}

/* Returns how long THREAD waits for an answer while a signal waits for its handler.  A request that
   is given up then gets more time with each restart, or a periodic signal would never let it
   end.  */
static inline unsigned
posix_grace_ms (const struct posix_thread *thread)
{
  enum { GRACE_MS = 500, DOUBLINGS_MAX = 4 };
  const int doublings = thread->forsakes ? thread->restarts : 0;

  return GRACE_MS << (doublings < DOUBLINGS_MAX ? doublings : DOUBLINGS_MAX);
}

/* Returns the calling thread's state.  Until libc has set up the thread, a temporary one is
   used.  */
struct posix_thread *posix_self (void);

/* Returns how many milliseconds the next request of this thread may take; 0: there is no limit.  */
unsigned posix_request_limit_ms (void);

/* Like posix_tick_ns, but it asks the kernel unless the clock's page is mapped already.  */
long posix_tick_without_files_ns (void);

/* Returns whether the clock can be read without a request.  */
bool posix_clock_is_mapped (void);

/* Destroys the reply port of SELF, if it has one, and puts AWAITED in its place.  */
void posix_restore_reply_port (struct posix_thread *self, mach_port_t awaited);

#endif
