/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A kick makes a thread notice a pending signal.  A thread that computes is interrupted where it
   is, and a blocking call is ended.  In any other call the thread itself looks for signals at the
   end.  */
#ifndef POSIX_SIGNAL_KICK_H
#define POSIX_SIGNAL_KICK_H

struct posix_thread;

/* Kicks THREAD, unless the process is stopped.  The caller holds the lock of the thread list.  If a
   blocking call does not end at once, the kick stays owed.  */
void signal_kick (struct posix_thread *thread);
/* Kicks each thread that has a signal to take.  */
void signal_kick_takers (void);

/* Returns the milliseconds until signal_kicks_repeat is due, but at most MOST_MS.  A negative
   number means for ever.  */
long signal_kicks_wait_ms (long most_ms);
/* Repeats the kicks that are owed.  The signal thread calls this.  */
void signal_kicks_repeat (void);

/* Forgets the kicks that a fork has copied.  THREAD is the only thread.  */
void signal_kicks_reset (struct posix_thread *thread);

#endif
