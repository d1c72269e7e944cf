/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Processor time and memory that this process and its children have used. */
#ifndef POSIX_USAGE_H
#define POSIX_USAGE_H

#include <mach/port.h>
#include <sys/resource.h>

struct processor_time
{
  long user_us, system_us;
  long resident_kib; /* the most memory at once, as far as somebody has looked */
};

/* The processor time that exec hands on to the next program.  */
struct usage_carried
{
  struct processor_time self;     /* used by the earlier programs of this process */
  struct processor_time children; /* used by children that were waited for, and by their children */
};
extern struct usage_carried usage_carried;

/* Returns the processor time of this process since its fork.  */
struct processor_time usage_of_self (void);
/* The same for a program that is about to end.  Does not open the clock's page.  */
struct processor_time usage_at_end (void);
/* Returns the microseconds that count against RLIMIT_CPU.  In a child of vfork they begin with the
   first call.  Only the signal thread calls this.  */
long usage_against_limit_us (void);
#define USAGE_NOTABLE_KIB 4096 /* a smaller peak of memory is not worth a request */
/* Notes how much memory the process has now, if BYTES are enough to hide a peak.  */
void usage_before_unmapping (unsigned long bytes);
/* Sets all times to 0 in a fork's child.  */
void usage_after_fork (void);
/* Adds the time of a child that was waited for.  */
void usage_child_ended (struct processor_time used);
/* Fills OUT with TIME.  The members that are not counted become 0.  */
void usage_fill (struct rusage *out, struct processor_time time);
/* Returns the thread whose processor time CLOCK shows, or null.  The caller drops the right.  Takes
   the lock of the list of threads.  */
mach_port_t usage_thread_of_clock (int clock);
/* Returns the processor time of THREAD; 0 if it has ended.  Takes no lock.  */
long usage_of_thread_ns (mach_port_t thread);

#endif
