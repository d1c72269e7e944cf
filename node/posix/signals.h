/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Signals in node/posix.  Numbers and masks are musl's: bit N-1 stands for signal N.

   A signal is first posted and then taken.  Another process posts it through the signal thread, a
   thread of this process directly.  Default actions that end or stop the process happen when a
   signal is posted.  A handler runs on the thread that takes the signal: at the end of its system
   call, or at once if it is computing.

   When a signal to the process is posted, one thread is chosen to run the handler: the *taker*.  No
   other thread runs it, because the taker may be waiting for the signal.  If the taker blocks the
   signal or ends, another thread is chosen.

   Locks are taken in this order: musl's thread list, which keeps threads from ending, then
   signal_state.lock.  */
#ifndef POSIX_SIGNALS_H
#define POSIX_SIGNALS_H

#include <signal.h>
#include <string.h>
#include "posix.h"
#include "lock.h"
#include <hurd_abi.h>

enum { SIGNAL_MAX = 64, SIGNALS_PENDING_MAX = 1024, TIMERS_MAX = 64 };
#define SIGNAL_BIT(n) (1ul << ((n) - 1))
#define SIGNALS_UNBLOCKABLE (SIGNAL_BIT (SIGKILL) | SIGNAL_BIT (SIGSTOP))
#define SIGNALS_STOPPING \
  (SIGNAL_BIT (SIGSTOP) | SIGNAL_BIT (SIGTSTP) | SIGNAL_BIT (SIGTTIN) | SIGNAL_BIT (SIGTTOU))
/* The signals that are ignored by default.  */
#define SIGNALS_IGNORED \
  (SIGNAL_BIT (SIGCHLD) | SIGNAL_BIT (SIGURG) | SIGNAL_BIT (SIGWINCH) | SIGNAL_BIT (SIGCONT))
/* The signals that tell a program to give up.  Only these end an open whose server is silent.  */
#define SIGNALS_URGENT                                                                     \
  (SIGNAL_BIT (SIGALRM) | SIGNAL_BIT (SIGHUP) | SIGNAL_BIT (SIGINT) | SIGNAL_BIT (SIGQUIT) \
   | SIGNAL_BIT (SIGTERM))

/* The struct that musl passes to rt_sigaction.  */
struct kernel_sigaction
{
  void (*handler) (int);
  unsigned long flags;
  void (*restorer) (void);
  unsigned long mask;
};

/* The struct that musl passes to timer_create.  */
struct kernel_sigevent
{
  union sigval value;
  int signal, notify, thread;
};

struct signal_state
{
  posix_lock_t lock;
  struct kernel_sigaction actions[SIGNAL_MAX + 1];
  unsigned long pending; /* signals to the process as a whole */
  /* The taker of each signal in PENDING; NULL if any thread may take it.  Read without a lock.  */
  struct posix_thread *takers[SIGNAL_MAX + 1];
  /* The thread that has begun the latest system call.  It may have ended.  */
  const struct posix_thread *latest_caller;
  bool stopped;
  bool is_nice;              /* see signal_thread_stays_prompt */
  bool refuses_stopped;      /* SIGCHLD has SA_NOCLDSTOP */
  int execs;                 /* threads that execute a program: this task may end at any moment */
  int last_serial;           /* for proc_took_signals; 0: there is nothing to tell */
  bool stop_is_taken;        /* a thread has taken a stop signal since the last SIGCONT */
  bool stop_waits;           /* a stop was refused or an exec carries it, so it will come again */
  volatile int common_locks; /* locks that this process has: it is not stopped meanwhile */
  mach_port_t port_set;      /* the signal thread receives from all its ports */
  mach_port_t message_port;  /* receives signals from other processes */
  mach_port_t exception_port;
  mach_port_t thread; /* the signal thread's kernel port */
  /* The stamp (signal_message.h) of the latest signal that had one, and that signal as a set.
     Fork and exec hand the stamp on.  */
  uint64_t stamp;
  unsigned long stamped;
  uint64_t continue_stamp; /* of the latest SIGCONT; it is handed on, too */
};
extern struct signal_state signal_state;

/* ---- signal_post.c */
enum signal_posted {
  SIGNAL_POSTED,
  SIGNAL_MERGED,  /* a signal with this number was already pending */
  SIGNAL_NO_ROOM, /* too many real-time signals are pending */
};
/* Posts INFO's signal for the process.  Any thread may call this.  Does not return if the signal
   ends the process.  Returns 0 or -EAGAIN; during an exec the signal thread gets -EBUSY.  */
long signal_post (const siginfo_t *info);
/* The same for a signal about processor time.  It prefers the thread with the kernel port THREAD,
   or any thread that uses the processor if THREAD is null.  */
long signal_post_computing (const siginfo_t *info, mach_port_t thread);
/* Posts INFO's signal for the thread TID of this process.  If INFO is NULL, only looks for the
   thread.  Returns 0, -EAGAIN, or -ESRCH if there is no such thread.  */
long signal_post_thread (int tid, const siginfo_t *info);
/* The signals that the signal thread posts in a batch wake their threads only at its end.  So a
   sleeping thread takes all of them before its call returns.  Both calls may be repeated.  */
void signal_batch_begin (void);
void signal_batch_end (void);
/* Posts SIGNAL for the calling thread, which takes it at the end of its system call.  */
void signal_raise_self (int signal);
/* Makes the signal thread choose another taker for each signal of SET that THREAD was to take.
   THREAD is the caller, and blocks SET.  Takes no lock.  */
void signal_give_up (const struct posix_thread *thread, unsigned long set);
/* Chooses and wakes new takers for the signals that were given up.  The signal thread calls
   this.  */
void signal_hand_on (void);
/* Returns the head of the thread list, whose lock the caller holds.  */
struct posix_thread *signal_first_thread (void);
/* Tells whether the process has one thread, besides the signal thread.  */
bool signal_is_only_thread (void);
/* Returns the thread of this process with the kernel port THREAD, or NULL.  The caller need not
   lock the thread list.  The result is valid only while THREAD cannot end, as in its fault.  */
struct posix_thread *signal_thread_of_port (mach_port_t thread);
/* Returns the first signal of SET that ends the process, or 0.  */
int signal_first_fatal (unsigned long set);
/* Returns a pending signal that ends this child of vfork.  Returns 0 if there is none, or if the
   process is no such child.  */
int signal_ending_vforked (void);
/* Ends the process as if killed by SIGNAL.  */
[[noreturn]] void signal_die (int signal);
/* Keeps threads from interrupting each other, before the task ends.  The kernel could not end it
   in the middle of that (mach/empty_task.h).  */
void signal_hold_kicks (void);
/* Returns the thread with TID, or NULL.  The caller holds musl's lock of the thread list.  */
struct posix_thread *signal_thread_of_tid (int tid);
/* Returns the siginfo of SIGNAL if this process sends it with kill.  */
siginfo_t signal_info_from_self (int signal);

/* ---- signal_stop.c */
/* Stop and continue all threads but the caller, which is the signal thread.  STAMP is the signal's,
   or 0.  */
void signal_stop_process (int signal, uint64_t stamp);
void signal_continue_process (uint64_t stamp);

/* ---- signal_pending.c.  The caller holds signal_state.lock.  fork.c and vfork.c do not need it:
   no other thread can post a signal then.  */
/* Adds INFO's signal for the thread TARGET; NULL means the process.  */
enum signal_posted signal_pending_add (struct posix_thread *target, const siginfo_t *info);
/* Removes one signal of SET that is pending for the calling thread or for the process, and fills in
   INFO.  Returns its number, or 0 if there is none.  */
int signal_pending_take (unsigned long set, siginfo_t *info);
/* Returns the signal of SET that THREAD will take next, or 0.  */
int signal_pending_next (const struct posix_thread *thread, unsigned long set);
/* Copies the siginfo of the signals that outlast an exec by the calling thread to INFOS, up to
   MOST of them.  INFOS need not be aligned.  Returns how many there are.  */
unsigned signal_pending_list (void *infos, unsigned most);
/* Returns the set of signals that timers of timer_create have made pending.  */
unsigned long signal_pending_of_timers (void);
/* Adds COUNT expirations to the pending signal of TIMER.  False if none is pending.  */
bool signal_pending_overrun (int timer, int count);
/* Removes the pending signal of TIMER, which is deleted.  */
void signal_pending_forget_timer (int timer);
/* Removes the signals of SET, for the process and for all threads.  */
void signal_pending_forget (unsigned long set);
/* Removes the signals of a thread that ends.  */
void signal_pending_forget_thread (struct posix_thread *thread);
/* For vfork: sets the pending signals aside, so that the child has none, and restores them.  The
   child's are removed.  The caller saves and restores the sets of pending numbers.  */
void signal_pending_keep (void);
void signal_pending_return (void);
/* Removes all signals in a fork's child, which inherits none.  */
void signal_pending_after_fork (void);

/* ---- signal_state.c */
/* Returns the pending signals that THREAD is to take: it does not block them or waits for them, and
   no other thread is their taker.  */
unsigned long signals_deliverable_to (const struct posix_thread *thread);
/* Sets the calling thread's mask, and gives up the signals that it blocks.  */
void signals_set_mask (unsigned long mask);
/* Removes pending signals that are ignored and not blocked, and obeys those that stop the process.
   They came while they were blocked, and do not end a wait for signals.  */
void signals_take_unhandled (void);

/* ---- signal_take.c */
/* Takes the signals that the calling thread can take, and runs their handlers.  REGISTERS are those
   of the interrupted code, or NULL at the end of a system call.  True if all handlers want an
   interrupted call restarted.  */
struct i386_thread_state;
bool signals_take (struct i386_thread_state *registers);
/* Takes the signal that has ended a system call's wait under a temporary mask, and restores MASK.
   Further signals stay pending if both MASK and the first handler block them.  */
void signals_take_and_restore (unsigned long mask);
/* Tells whether the interrupted system call NUMBER is a wait that goes on, because no handler has
   run.  SIGCONT or SIG_IGN can discard a signal that has already woken the thread.  Takes the
   signals to find out.  HANDLERS_BEFORE is the thread's `handlers' from the start of the call.  */
bool signals_resume_wait (long number, unsigned handlers_before);
/* Takes the signals that have interrupted system call NUMBER.  True if the call must be made
   again.  URGENT_BEFORE is the thread's urgent_signals from the start of the call.  */
bool signals_restart_call (long number, long first_argument, unsigned urgent_before);

/* ---- signal_stack.c */
/* Tells whether a signal can be delivered below STACK_POINTER without an overflow.  */
bool signal_stack_has_room (unsigned long stack_pointer);
/* Returns the end of the stack on which the interrupted THREAD takes SIGNAL; NULL for the stack of
   STACK_POINTER.  If that is nearly full, any signal uses the alternate stack of SIGSEGV.  An
   overflow during the delivery could not be handled.  */
void *signal_stack_entry (const struct posix_thread *thread, int signal,
                          unsigned long stack_pointer);
/* Tells whether the caller must leave the alternate stack before it takes its next signal.  The
   interrupted code had STACK_POINTER.  */
bool signal_stack_is_wrong (unsigned long stack_pointer);
/* Reads the stack that a system call will need, if SIGSEGV would be handled on another stack.  An
   overflow then happens before the call.  No handler can run in a call: it may hold a lock.  */
void signal_stack_probe (void);
/* Returns what sigaltstack reports to a thread with this STACK_POINTER.  */
stack_t signal_stack_state (unsigned long stack_pointer);
/* Calls HANDLER, on the alternate stack if its action asks for that.  */
void signal_call_handler (void (*handler) (int), siginfo_t *info, void *context);

/* ---- jump.c */
/* Drops the rights of the thread's late request, to which its handler will not return.  */
void signal_end_late_request (void);

/* ---- signal_async.c */
/* Makes THREAD take its signals before it continues.  THREAD is suspended and was computing, not in
   a system call.  */
void signal_inject (struct posix_thread *thread);
/* Suspends THREAD for signal_inject, unless it has entered a system call by then.  */
void signal_interrupt_thread (struct posix_thread *thread);
/* Like thread_suspend, but takes THREAD out of a page fault; it faults again later.  The fault
   would keep its page busy for all processes that run the same program.  */
kern_return_t signal_suspend_thread (mach_port_t thread);
/* Where an injected thread starts.  Until it has saved its registers, it is at this address.  */
void posix_signal_entry (void);

/* ---- signal_fault.c */
/* Tells whether MESSAGE is an exception whose reply port thread_abort has destroyed.  The thread
   faults anew then, unless it was at a breakpoint.  */
bool signal_fault_is_aborted (const mach_msg_header_t *message);
/* Serves an exception as MIG's exc_server does.  IS_STUCK: the signal thread waits for a lock, so
   no handler can be started.  If the fault needs a handler, REPLY then has MIG_NO_REPLY, and
   REQUEST keeps its rights.  */
bool signal_fault_serve (mach_msg_header_t *request, mach_msg_header_t *reply, bool is_stuck);

/* ---- signal_thread.c */
/* Starts the signal thread, if there is none yet, and tells the process server its port.  */
void signal_thread_start (void);
/* Gives the usual priority to the signal thread of this process, and to those of its later forks.
   A nice thread gets no turn on a busy machine, and no signal would end the process.  */
void signal_thread_stays_prompt (void);
/* Serves the waiting faults that need no handler.  The signal thread calls this while it waits long
   for a lock.  The holder may have faulted, and only the signal thread can end the process.  */
void signal_thread_serve_faults (void);
/* Between these two calls the signal thread serves nothing, and a fault ends the process.  */
void signal_thread_pause (void);
void signal_thread_go_on (void);
/* Receives signals from PORT, in place of signal_state.message_port.  Messages to the old port wait
   in its queue.  The caller has paused the signal thread.  */
void signal_thread_listen (mach_port_t port);
/* Tells whether the paused signal thread still has to serve a message of a vfork's parent.  No
   further vfork may begin then.  */
bool signal_thread_is_behind (void);
/* Makes the signal thread look at the timers and the takers again.  */
void signal_thread_wake (void);
/* Tells whether SIGCHLD is ignored, so that ended children leave no status.  */
bool signal_children_are_forgotten (void);
/* Before an exec: from now on, no signal is added to the pending ones, so the next program can get
   them all.  Other processes are told to send their signals again, and timers wait.  */
void signal_thread_exec_begins (void);
/* The exec has failed: signals are taken as before.  */
void signal_thread_exec_failed (void);

/* Runs REQUEST as posix_syscall runs a system call: signals are taken at the end, and an
   interrupted request starts again.  */
#define AS_CALL(request)                                                   \
  ({                                                                       \
    int error_, restarts_ = 0;                                             \
    do                                                                     \
      {                                                                    \
        posix_call_begin (posix_self (), restarts_++);                     \
        error_ = (request);                                                \
        posix_self ()->in_system--;                                        \
        if (posix_self ()->in_system == 0 && posix_signals_deliverable ()) \
          signals_take (NULL);                                             \
      }                                                                    \
    while (error_ == HURD_EINTR);                                          \
    error_;                                                                \
  })

/* ---- signal_timers.c */
/* Tells whether this process has timers.  */
bool signal_timers_exist (void);
/* Returns the milliseconds until the next timer may be due; -1 if none is armed.  */
int signal_timers_wait_ms (void);
/* Posts the signals of all timers that are due. */
void signal_timers_ring (void);
/* Waits a moment, until the signal thread has done that.  The caller holds no lock.  */
void signal_timers_await (void);
/* Notes that INFO, a timer's signal, was taken.  The caller holds signal_state.lock.  */
void signal_timer_taken (const siginfo_t *info);
/* Removes all timers in a fork's child, which inherits none.  */
void signal_timers_after_fork (void);

#endif
