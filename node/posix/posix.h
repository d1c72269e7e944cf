/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The POSIX system calls that musl makes, built on Mach.

   Each call is a function `long sys_NAME (...)' with the call's own arguments.  It returns its
   result or -errno in musl's numbers, and never changes errno.  calls.h lists all calls; the
   prototypes and the table of calls are made from that list.  Other calls return -ENOSYS.

   To add a call, write the function in the file of its subject and add a line to calls.h.  If it
   takes a new struct, declare that in prototypes.h.  If it takes pointers, add them to pointers.h.

     dispatch.c    the table of calls        start.c       from the first instruction to main
     memory.c      mmap and its relatives    shared.c      the table of shared mappings
     threads.c     clone, exit and join      futex.c       futexes
     robust.c      dead owners of mutexes    sleepers.c    wakes other processes
     turns.c       lets machines take turns at a lock
     interrupt.c   ends blocking calls with -EINTR
     clock.c       clocks and sleeping       clock_page.c  the time now
     usage.c       processor time            priority.c    nice values and scheduling
     resources.c   resource limits           entropy.c     random numbers
     identity.c    uname and user ids        proc_files.c  /proc/cpuinfo and others

   files.h, process.h, signals.h, sockets.h and sysv.h have the other subjects.  */
#ifndef POSIX_H
#define POSIX_H

#include <forsake.h>
#include <errno.h>
#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <mach.h>
#include "posix_thread.h"
#include "prototypes.h"

#define POSIX_PAGE_SIZE 4096ul
#define POSIX_PAGE_ROUND(n) (((n) + POSIX_PAGE_SIZE - 1) & -POSIX_PAGE_SIZE)
#define NS_PER_SECOND 1000000000l
#define NS_PER_MS 1000000l

/* ---- dispatch.c */
/* Makes system call NUMBER.  Returns its result or -errno.  */
long posix_syscall (long number, long a, long b, long c, long d, long e, long f);
/* The same for a cancellation point.  If *CANCEL is set, returns -EINTR and makes no call.  */
long posix_cancellable_syscall (volatile int *cancel, long number, long a, long b, long c, long d,
                                long e, long f);
/* Converts an error code of Mach, MIG or the Hurd to -errno; 0 stays 0.  */
long posix_error (kern_return_t code);
/* Counts the system calls that node/posix does not have.  Tests read it.  */
extern unsigned long posix_unknown_calls;

/* ---- start.c */
/* The first task of a node gets these ports from the kernel's boot script.  In all other tasks they
   are null.  */
extern mach_port_t posix_boot_host_priv, posix_boot_device_master;
/* The arrays that the program got by exec_startup; empty in the first task.  The memory stays
   mapped.  posix_files_start and posix_process_start take the rights over.  */
struct posix_startup
{
  mach_port_t *fds;
  unsigned fd_count; /* indexed by descriptor */
  mach_port_t *ports;
  unsigned port_count; /* INIT_PORT_* */
  int *ints;
  unsigned int_count;      /* INIT_* */
  vm_address_t stack_base; /* of the main stack; it follows RLIMIT_STACK */
  vm_size_t stack_size;    /* bytes; 0 if the kernel has started the task */
};
extern struct posix_startup posix_startup;
/* A copy of main's argv, for ps and /proc.  Programs reorder and replace the pointers of their
   own argv.  */
extern char **posix_argv;
/* Called before main, in this order, when libc works.  Each takes its rights out of the arrays.
   Both are weak: a program without files or processes is linked without them.  */
void posix_files_start (const struct posix_startup *) __attribute__ ((__weak__));
void posix_process_start (const struct posix_startup *) __attribute__ ((__weak__));
/* Gives a name to a received file whose server has died, so that its use fails with EIO.  A
   descriptor would otherwise count as free, and a directory as empty or as the root.  The caller
   owns the right in *PORT, before and after.  */
void posix_keep_dead_file (mach_port_t *port);
/* Prints on the kernel's console, for programs without another output.  */
void posix_debug (const char *format, ...) __attribute__ ((format (printf, 1, 2)));

/* ---- threads.c */
/* Prepares THREAD, which was just made in TASK and does not run.  It will call FUNCTION (ARG1,
   ARG2) on the stack that ends at STACK_TOP.  */
kern_return_t posix_thread_setup (mach_port_t thread, void *function, void *stack_top,
                                  const void *thread_pointer, long arg1, long arg2);
/* Called first in a fork's child, by its only thread.  Forgets what the child did not inherit: the
   reply port, interruption, clocks and random numbers.  The task and this thread keep the port
   names that they had in the parent.  */
void posix_thread_after_fork (void);
/* Starts a thread that musl does not know, such as the signal thread.  It never ends, and blocks
   all signals.  It may not call malloc, nor take a lock that it could hold during a fork.
   STACK_SIZE is in bytes.  *THREAD is null at first, and becomes a borrowed right before the thread
   runs.  A failure leaves nothing behind, and *THREAD null.  */
kern_return_t posix_service_thread (void (*function) (void *), void *argument, size_t stack_size,
                                    mach_port_t *thread);

/* ---- signal_post.c.  The threads that can take signals.  musl's thread list must be locked, as it
   is in clone and at a thread's exit.  */
void posix_thread_begins (struct posix_thread *thread);
void posix_thread_ends (struct posix_thread *thread);
/* The process has only THREAD: at its start, and after a fork.  */
void signal_only_thread (struct posix_thread *thread);

/* Returns the kernel port of this process's thread TID, or null.  The caller drops the right.
   That right keeps the name from going to another port if the thread ends.  */
mach_port_t posix_port_of_tid (int tid);

/* ---- futex.c */
/* Returns whether a futex call waits for a time that counts from the call.  */
bool futex_wait_is_limited (long op, long timeout);
void futex_after_fork (void);

/* ---- interrupt.c */
/* Mark a call that signals may interrupt:

       posix_interruptible_begin ();
       result = posix_interrupted () ? -EINTR : the RPC;
       posix_interruptible_end ();

   If the server has not received the request, an interrupted RPC returns MACH_SEND_INTERRUPTED,
   which posix_error makes -EINTR.  Otherwise it returns the server's answer.  */
void posix_interruptible_begin (void);
/* Tells whether a signal has come, so that the call must end.  */
bool posix_interrupted (void);
void posix_interruptible_end (void);
/* Makes TARGET notice that its `interrupted' is set.  False: it has not noticed that yet, and the
   caller must try again later.  */
bool posix_abort_call (const struct posix_thread *target);

/* (signal_state.c) Tells whether the calling thread has a signal to take.  */
bool posix_signals_deliverable (void);
/* Like posix_signals_deliverable, and also true if a handler has run since the call began.  */
bool posix_signal_came (void);

/* ---- clock_page.c */
#define POSIX_TICK_NS 10000000l /* the length of a tick of the kernel's clock */
/* The nanoseconds by which a process's clocks are ahead of its node's.  */
struct clock_lead
{
  long monotonic_ns, date_ns;
  long boot_date_ns; /* the node's time of day minus its uptime, when the lead began */
};
/* The clocks on their way through exec.  */
struct carried_clocks
{
  struct clock_lead lead;
  long monotonic_ns, date_ns; /* the process has seen no later times; 0 if it stays on its node */
};
/* Returns the clocks for the next program, which MOVES to another node or not.  */
struct carried_clocks posix_clock_to_carry (bool moves);
/* Makes this program's clocks go on from CARRIED.  No other thread runs yet.  */
void posix_clock_take (const struct carried_clocks *carried);
/* Returns the lead of this process.  Its DATE_NS may be out of date: see HURD_LEAD_END_NS.  */
struct clock_lead posix_clock_lead (void);
/* Ends the lead of the time of day, which this process has just set.  */
void posix_clock_was_set (void);
/* Returns the nanoseconds since this node's boot.  */
long posix_uptime_ns (void);
/* Returns the uptime plus its lead.  This clock never goes back within a process.  */
long posix_monotonic_ns (void);
/* Returns the time of day, in nanoseconds since 1970.  */
long posix_realtime_ns (void);
/* Returns the uptime at the kernel's last tick, in nanoseconds.  The kernel counts processor time
   at ticks only.  */
long posix_tick_ns (void);
/* Makes the child of a fork map the kernel's clock anew.  */
void posix_clock_after_fork (void);
/* Makes this process ask the kernel for the time, and use no page that others share.  Call it
   before the process has files.  */
void posix_clock_without_pages (void);
/* Returns memory for BYTES in the page that all processes of the node can write.  Null if there is
   no such page, or no room.  */
void *posix_shared_page (size_t bytes);
/* Returns a random number of POSIX_MACHINE_MARK_WIDTH bits, the same in all processes that share
   that page.  */
#define POSIX_MACHINE_MARK_WIDTH 17
unsigned posix_machine_mark (void);
/* Returns culled_ns of machine_page.h, or 0 if the process has no shared page.  */
long posix_culled_ns (void);
/* Stores the load of machine_page.h in *LOAD, or zeroes if the process has no shared page.  */
struct machine_load;
void posix_machine_load (struct machine_load *load);
/* Return the monotonic time and the time of day as of the kernel's last tick.  */
long posix_coarse_monotonic_ns (void);
long posix_coarse_realtime_ns (void);
/* ---- clock.c */
/* Returns the clock that shows the same time as CLOCK, to within a tick: CLOCK_REALTIME,
   CLOCK_MONOTONIC, or else CLOCK itself.  */
int posix_plain_clock (int clock);
/* Tells whether TIME is not negative, and has less than a second of nanoseconds.  */
static inline bool
posix_is_time (const struct timespec *time)
{
  return time->tv_sec >= 0 && time->tv_nsec >= 0 && time->tv_nsec < NS_PER_SECOND;
}

/* Converts TIME, which is not negative, to nanoseconds; at most HURD_NEVER_NS.  */
long posix_timespec_ns (const struct timespec *time);
/* Waits until posix_monotonic_ns() is at least UNTIL_NS.  Returns 0 or -EINTR.  */
long posix_sleep_until (long until_ns);
enum { SWITCH_NONE = 0 }; /* makes thread_switch only yield */
enum { SWITCH_WAIT = 2 }; /* makes thread_switch sleep */

/* ---- usage.c */
/* Returns a clock of processor time in nanoseconds.  CLOCK is CLOCK_PROCESS_CPUTIME_ID,
   CLOCK_THREAD_CPUTIME_ID, or one that clock_getcpuclockid or pthread_getcpuclockid has made.
   -EINVAL for others.  */
long posix_processor_clock_ns (int clock);

/* ---- memory.c */
/* A flag of sys_mmap: the file only stands for a queue or a System V object, so it is no job's
   output (mapped_output.h).  */
#define MAP_OF_LIBRARY 0x200000

/* (io.c) Gets the memory objects of the file FD, as new rights of the caller's: *RD for reading
   and, if the file may be written, *WR.  If FILE is not NULL, *FILE becomes a new right to the
   file.  Returns 0 or -errno.  */
long posix_file_map (int fd, mach_port_t *rd, mach_port_t *wr, mach_port_t *file);
/* (io.c) Reads SIZE bytes at OFFSET of FD into BUFFER, fewer at the end of the file.  Returns their
   number or -errno.  */
long posix_file_read_at (int fd, void *buffer, size_t size, long offset);
/* Writes zeroes behind the end of FD's file until it has END bytes.  Other writers wait meanwhile,
   and after an error the file has its old length.  */
long posix_file_extend (int fd, long end);

/* ---- kill.c */
/* In the name of a terminal, sends SIGNAL to process PID, or to process group -PID.  Only the
   processes of SESSION get it.  SESSION must not be 0.  */
long posix_signal_from_terminal (int pid, int signal, int session);

/* ---- entropy.c */
/* Fills BUFFER with SIZE random bytes.  Without a good source they are distinct but not secret.
   getrandom reports that, this function does not.  */
void posix_random (void *buffer, size_t size);
/* Makes the child of a fork use other random numbers than its parent.  */
void posix_entropy_after_fork (void);

#endif
