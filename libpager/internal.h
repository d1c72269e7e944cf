/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The parts of libpager.

   core/pages decides what to do; libpager carries it out.  The receiving thread (receive.c) takes
   the messages of kernels.  It waits for nothing but the pager's lock, which is held only while the
   engine works.  Workers (workers.c) do the rest.  Operations of the store are jobs of their own
   (store.c).  Messages to one client wait in its line, and one worker at a time sends them
   (line.c).  A kernel may be slow or silent, and then delays only its own line. timer.c waits
   for deadlines.  On the Hurd the receiving thread also waits in memory_claim.  A pager with very
   many messages has a receiving thread of its own for a while (burst.c).

   Take the locks in this order: a pager's, its requests', those of libports or the clock's.  */
#ifndef LIBPAGER_INTERNAL_H
#define LIBPAGER_INTERNAL_H

#include <stdbool.h>
#include <stdint.h>
#include <time.h>

#include "core/pages/pages.h"
#include "libpager/pager.h"
#include "libpager/pager_extra.h"
#include "mach/kernel_message.h"

#pragma weak pager_write_pages
#pragma weak pager_read_pages

enum { WORKERS_MAX = 96, WORKERS_IDLE_MAX = 6, BURSTS_MAX = 16 }; /* for each bucket */
enum { NO_REQUEST_ID = 1 }; /* of a message that no server understands */

/* --- A bucket's service (workers.c, timer.c) ------------------------------------- */

struct job
{
  struct job *next;
  void (*run) (struct job *job);
};

struct pager_requests
{
  struct pager_requests *next; /* in the list of all; there are few, and they are never freed */
  struct port_bucket *bucket;
  struct port_bucket *side; /* for the pagers' second ports */
  pthread_mutex_t lock;
  pthread_cond_t work;    /* there is a job, or jobs may run again */
  pthread_cond_t changed; /* a job or a message has ended, or the inhibition has */
  pthread_cond_t sooner;  /* the timer's first deadline is nearer than before */
  struct job *first, *last;
  unsigned queued; /* number of jobs that wait */
  unsigned workers, idle, starting, receiving;
  bool stopping, inhibited; /* `stopping`: no more messages are handled */
  unsigned bursts_left;     /* that may begin; none if the server receives by itself */
  bool timer_runs, side_served, side_begins;
  bool uses_clock;     /* clock_use_begin was called for the timer */
  struct pager *armed; /* pagers with a deadline; each has one reference */

  /* Lines (line.c).  */
  struct client *lines;   /* those with messages */
  uint64_t bytes;         /* of data in them */
  unsigned waiting;       /* workers that wait for room in the queue of a control port */
  unsigned stuck;         /* workers that the local kernel keeps, and others replace */
  unsigned slow;          /* the same, but the kernel may still answer in time */
  struct copying *copies; /* threads in pager_memcpy (memcpy.c) */
  bool called;            /* a message was sent since the timer last looked */
  bool watched;           /* the timer looks again within the time limit for answers */
};

/* Returns the service of BUCKET, and makes it if necessary.  NULL: no memory.  */
struct pager_requests *requests_of (struct port_bucket *bucket);
/* Makes sure that a thread receives for the side bucket.  False: there is no thread.  */
bool requests_serve_side (struct pager_requests *requests);
void requests_submit (struct pager_requests *requests, struct job *job);
/* Tells whether a job waits because all workers are busy.  The caller of these two holds the lock
   of REQUESTS.  */
bool requests_are_late (const struct pager_requests *requests);
/* Starts workers, so that no job has to wait for another one.  True: the caller should wake an idle
   worker, after unlocking, because the worker takes the lock first.  */
bool requests_staff (struct pager_requests *requests);
/* Says that the running job is about to return.  The first job that it submits from now on may run
   on the same worker.  */
void requests_job_ends (void);
/* Takes that back, before the job calls the user: the user may wait for a job that the call
   submits.  */
void requests_job_goes_on (void);
/* Begin and end the handling of a message.  The first waits while workers are inhibited.  */
void requests_receive_begin (struct pager_requests *requests);
void requests_receive_end (struct pager_requests *requests);
/* Starts a detached thread.  Returns an errno value.  */
error_t requests_thread (void *(*run) (void *), void *argument);

/* Makes the timer look at the lines.  The caller holds the lock of REQUESTS.  */
void timer_wake (struct pager_requests *requests);
/* Sets PAGER's next deadline.  The caller holds the pager's lock.  True: the caller must drop a
   reference that the timer had.  */
bool timer_arm (struct pager *pager, uint64_t deadline);

/* --- The library's time (clock.c) -------------------------------------------------- */

/* Returns the time of all deadlines.  It stops while the kernel cannot allocate pages.  */
uint64_t now_us (void);
/* A timer calls these when it begins and ends to have deadlines.  They do not call the kernel.  */
void clock_use_begin (void);
void clock_use_end (void);
/* Starts or wakes the thread that lets the time run.  A timer calls this before it sleeps.  */
void clock_wind (void);
/* Returns the time of CLOCK_MONOTONIC at which a timer should look at DEADLINE.  */
struct timespec clock_wake_time (uint64_t deadline);

/* --- Pagers (create.c) ------------------------------------------------------------ */

enum object_kind {
  OBJECT_READ_WRITE,
  OBJECT_READ_ONLY,
  OBJECT_CHANGES,
  OBJECT_DEATH,
  OBJECT_NOTHING
};

/* A second port of a pager: its read-only object, the port for a client's change_completed
   messages, or the port that hears of the death of a client's control port.  It is in a bucket of
   the service.  The user's bucket must have only pagers, because servers count them, go through
   them, and forbid new ones meanwhile.  */
struct side_port
{
  struct port_info port;
  enum object_kind kind;
  /* Not counted as a reference.  The port loses its pager before the client, or the last sender of
     the read-only object, drops its reference.  */
  struct pager *pager;
  uint32_t client;
};

/* The messages that waited at a port of a pager when a client's time was up.  */
struct backlog
{
  mach_port_seqno_t end;      /* the port's sequence number after them */
  bool waits;                 /* some of them did at the last look */
  mach_port_seqno_t handled;  /* the sequence number after the last handled message; atomic */
  mach_port_seqno_t received; /* the port's sequence number at the last look */
  unsigned idle_looks;        /* since that number has changed */
};

enum { LINGERING_MAX = 4 }; /* further ones count as if they had heard of their loss */

struct pager
{
  struct port_info port;
  struct user_pager_info *upi;
  struct pager_requests *requests;
  pthread_mutex_t lock;
  pthread_cond_t woken; /* a call has ended */
  struct pages *pages;
  struct client *clients;
  struct side_port *read_only; /* created when first needed, and kept */
  bool complete;               /* completely created, so the user knows the pager */
  bool shut;
  bool unreferenced;                      /* its last reference is gone, and it is being freed */
  uint64_t extent_pages;                  /* the size that the engine knows */
  bool tells_extent;                      /* pager_report_extent may be called */
  struct job *to_submit, **to_submit_end; /* jobs to submit after unlocking */
  struct pager_statistics statistics;
  mach_port_t lingering[LINGERING_MAX]; /* send rights to control ports; see lingering.c */
  unsigned lingering_count;
  struct backlog backlog, read_only_backlog;
  uint64_t backlogs_at; /* when they were counted; 0: there are none */
  /* During a burst, a send right that keeps the port's name beyond pager_shutdown.  Only the thread
     that receives from the port uses this member.  */
  mach_port_t burst;
  /* The machine of the next client (mach/newcomer.h): of the pager's port, and of the read-only
     one.  Only the thread that receives from a port uses its entry.  */
  uint32_t newcomers[2];

  struct pager *next_armed, **armed_at; /* protected by the lock of `requests` */
  uint64_t deadline;
};

extern struct port_class *libpager_class, *libpager_side_class;
extern mach_msg_timeout_t libpager_answer_ms;
extern struct pages_budget libpager_budget;

/* Allocates zeroed memory, and waits until there is some.  For callers that cannot fail.  */
void *sure_alloc (size_t bytes);

/* Lock the pager for calls of the engine. engine_leave carries out the engine's actions and
   unlocks.  The caller must have a reference that lasts.  */
void engine_enter (struct pager *pager);
void engine_leave (struct pager *pager);
/* The parts of engine_leave, for a caller that must keep the lock. engine_act collects the actions.
   Pass its result to engine_unlock.  The jobs start in engine_start or engine_unlock.  */
bool engine_act (struct pager *pager);
void engine_start (struct pager *pager);
void engine_unlock (struct pager *pager, bool deref);
/* Submits JOB after unlocking, because the first thing that it does is to take the lock.  */
void engine_submit (struct pager *pager, struct job *job);
/* Unlocks for a moment, so that other threads can free memory.  */
void engine_pause (struct pager *pager);

/* Asks the server for the object's size in pages.  False: it does not say.  */
bool libpager_extent (struct pager *pager, uint64_t *pages);
/* Makes the engine know at least PAGES pages.  False: no memory, or too many.  The caller holds the
   lock.  */
bool engine_extend (struct pager *pager, uint64_t pages);

/* --- Side ports (side_port.c) ------------------------------------------------------ */

/* Creates a second port of PAGER.  NULL: errno has the reason.  */
struct side_port *side_port_new (struct pager *pager, enum object_kind kind, uint32_t client);
/* The same for a caller that cannot fail: waits until there is memory.  */
struct side_port *side_port_sure (struct pager *pager, enum object_kind kind);
/* Returns the port's pager with a new reference.  NULL: it has none any more.  */
struct pager *side_port_pager (struct side_port *side);
/* Takes the pager away from the port.  */
void side_port_leave (struct side_port *side);
/* The same, and destroys the port, and drops the creator's reference.  */
void side_port_end (struct side_port *side);

/* The senders of the read-only object share one reference to the pager.  This makes sure that they
   have it, after a send right was made.  */
void readers_begin (struct pager *pager);
/* Handles the notification that there are no more senders.  */
void readers_notified (struct side_port *side);
/* Drops the senders' reference, if they have it.  */
void readers_end (struct side_port *side);

/* --- Clients (client.c) ------------------------------------------------------------ */

struct outgoing;

/* The messages that wait for a client.  */
struct line
{
  struct outgoing *first, *last;
  bool busy;  /* a worker has the line, or will have it */
  bool lost;  /* the client was dropped because it is silent; it is told when it receives again */
  bool skips; /* no message is sent any more */
  struct job job;
  struct outgoing *current; /* the message that is being sent, or tried again later */
  struct kernel_message message;
  uint64_t since; /* the time of the first try */

  /* Protected by the lock of `requests`.  */
  struct client *next, **at; /* in the list of busy lines */
  uint64_t bytes;
  uint64_t called_at; /* when mach_msg was called; 0: it has returned */
  uint64_t retry_at;  /* when the timer tries again; 0: a worker has the line */
  bool waits;         /* its worker is counted in `waiting` */
  bool shortened; /* it was dropped for its length, and keeps only the messages that tell it so */
  bool cut;       /* those were too many as well */
  bool stuck;     /* a call blocked in the local kernel */
  bool replaced;  /* its worker is counted in `stuck` */
  bool slow;      /* its worker is counted in `slow` */
};

enum { MACHINES = 1024 }; /* machines whose numbers differ by this share their counts */

struct client
{
  struct client *next;
  struct pager *pager; /* counted as a reference */
  uint32_t number;
  struct port_info *object;  /* the pager's port, or its read-only one */
  mach_port_t control, name; /* send rights, or dead names */
  uint32_t machine;
  bool extra; /* it has joined other clients, and counts for its machine */
  bool read_only;
  bool own_kernel;         /* it is this machine's true kernel */
  bool gone;               /* later messages from it are ignored */
  struct side_port *death; /* NULL: its message has come */
  struct side_port *changes;
  struct line line;
};

/* The caller of these holds the pager's lock.  */
/* Counts the clients that decide about a new one of MACHINE (mach/newcomer.h).  */
struct pages_census client_census (const struct pager *pager, uint32_t machine);
/* Adds a client, and takes over the rights CONTROL and NAME, and the port DEATH.  MACHINE may be
   PAGES_OWN_KERNEL.  */
void client_add (struct pager *pager, struct port_info *object, uint32_t number, uint32_t machine,
                 mach_port_t control, mach_port_t name, struct side_port *death);
struct client *client_by_control (struct pager *pager, mach_port_t control);
struct client *client_by_number (struct pager *pager, uint32_t number);
/* Ends a client after its last message.  The caller holds no lock.  */
void client_end (struct client *client);

/* (lingering.c) The caller of these holds the pager's lock, or its last reference.  CONTROL stays
   the caller's.  */
void lingering_add (struct pager *pager, mach_port_t control);
unsigned lingering_count (struct pager *pager);
void lingering_end (struct pager *pager);

/* Handles the only message that DEATH, a port of OBJECT_DEATH, ever gets, and frees the port.
   PAGER is its pager, or NULL.  The caller holds no lock.  */
void client_death (struct side_port *death, struct pager *pager);
/* Ends the clients of OBJECT, a port of PAGER, if nobody can send to it any more.  A false kernel's
   control port may never die.  The caller holds no lock.  */
void clients_no_senders (struct pager *pager, struct port_info *object);

/* --- Lines (line.c, line_timer.c) ---------------------------------------------------- */

/* Queues ACTION for its client, and takes over the references of its slices.  The caller holds the
   pager's lock.  */
void client_send (struct pager *pager, const struct pages_action *action);
/* Refuses a request of a silent client behind the LOCKs that take its pages.  False: they were sent
   already, or never will be.  The caller holds the pager's lock.  */
bool client_refuse_before_drop (struct client *client, uint64_t offset, uint64_t length);
void line_run (struct job *job);
/* For the timer, which holds the lock of REQUESTS.  Does one thing that is due, and releases the
   lock for a while.  False: nothing is due.  */
bool lines_tick (struct pager_requests *requests, uint64_t now);
/* Returns when lines_tick is next needed.  */
uint64_t lines_deadline (struct pager_requests *requests, uint64_t now);

/* --- Copies (memcpy.c) ------------------------------------------------------------------- */

/* For the timer, which holds the lock of REQUESTS.  Ends the copies that make no
   progress.  */
void copies_tick (struct pager_requests *requests, uint64_t now);
/* Makes the memory of a message independent of its sender's pager.  The memory stays the caller's.
   False: a page has failed or has not come in time, and the memory may not be touched.  */
bool memory_claim (struct pager_requests *requests, vm_address_t address, vm_size_t bytes);
/* Reads the byte at ADDRESS, and survives if that fails.  */
void memory_touch (const void *address);
/* Returns when copies_tick is next needed.  */
uint64_t copies_deadline (const struct pager_requests *requests);

/* --- Refused pages (holds.c) ------------------------------------------------------------- */

/* Call these before and after a refusal to CLIENT, without a lock.  The hold is NULL if CLIENT is
   not the local kernel, or if there is no memory or no thread.  */
struct hold *hold_begin (struct client *client);
void hold_end (struct hold *hold);

/* --- A kernel that blocks (expel.c) ------------------------------------------------------ */

/* Discards all pages of the object that the local kernel has, and waits until none is wired.
   CONTROL and NAME are the object's ports.  */
void expel_all (mach_port_t control, mach_port_t name);
/* Starts a thread that discards the pages that are not wired, and refuses those for which the
   kernel waits.  The caller keeps the rights.  */
void expel_others (mach_port_t control, mach_port_t name);

/* --- Data (memory.c) ------------------------------------------------------------------ */

/* Returns a buffer with one reference over memory from vm_allocate, and takes the memory over.  */
struct dr_buf *memory_wrap (vm_address_t address, vm_size_t bytes);
/* The data of slices as one range of memory. memory_gather takes over the references of SLICES.
   `dealloc`: the caller must deallocate the memory, or send it with that flag.  Otherwise it exists
   until memory_release.  */
struct memory
{
  vm_address_t address;
  vm_size_t bytes;
  bool dealloc;
  struct dr_slice *slices;
  uint32_t count;
};
void memory_gather (struct memory *memory, struct dr_slice *slices, uint32_t count);
void memory_release (struct memory *memory);

/* --- The store (store.c) --------------------------------------------------------------- */

/* Submits a job that calls the user, and takes over the references of ACTION's slices.  The caller
   holds the pager's lock.  */
void store_submit (struct pager *pager, const struct pages_action *action);

/* --- Calls (calls.c) -------------------------------------------------------------------- */

/* Ends the waiting of a call.  The caller holds the pager's lock.  */
void calls_wake (struct pager *pager, uint64_t cookie, int32_t error);

/* (backlog.c) Gives PAGER's clients more time if their answers may wait in its ports.  Call it
   before each pages_tick, with the same NOW.  The caller holds the pager's lock.  */
void backlog_excuse (struct pager *pager, uint64_t now);
/* Returns whether PAGER's writable port has messages that are not handled yet.  */
bool backlog_exists (const struct pager *pager);
/* Notes that the message with the sequence NUMBER is handled.  The caller needs no lock.  */
void backlog_handled (struct backlog *backlog, mach_port_seqno_t number);

/* (burst.c) Lets a new thread receive for PAGER if many messages wait.  The receiving thread calls
   this without a lock, when it has handled the message with the sequence NUMBER.  */
void burst_look (struct pager *pager, mach_port_seqno_t number);
/* Lets COUNT more pagers of REQUESTS have such a thread at the same time.  */
void burst_allow (struct pager_requests *requests, unsigned count);

#endif
