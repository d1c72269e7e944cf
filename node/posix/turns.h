/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lets machines take turns at a mutex, read-write lock or semaphore in a mapped file.

   A thread on another machine sees an unlock late, so it would lose each race to the threads on
   the owner's machine.  A thread that has waited for TURN_PATIENCE_MS therefore reserves the lock
   for its machine.  A thread that has waited about twice as long takes the reservation over.
   Threads of other machines give way: they leave the free lock alone until the reservation ends.

   A reservation decides only the order.  musl's own code takes the lock, and sleeps in futex.c.
   That file finds the lock in the thread's struct lock_turn.  */
#ifndef POSIX_TURNS_H
#define POSIX_TURNS_H

#include "posix.h"
#include <pthread.h>

#define TURN_PATIENCE_MS 500
#define TURN_RESERVED_MS 500 /* a free lock waits so long for a thread that may be dead */
#define TURN_MEMORY_MS 5000  /* after a longer pause, a wait counts as new */

#define MUTEX_IS_SHARED 128 /* in the type of musl's mutex */

/* Our own futex command, which only gives way.  Its timeout is a time of day, or null.  */
#define FUTEX_GIVE_WAY 64

/* Like musl's pthread_mutex_timedlock, but in turn.  UNTIL may be null.  */
int turn_lock_mutex (pthread_mutex_t *mutex, const struct timespec *until);

/* The functions below run inside a system call, and survive the loss of the lock's memory.  */

/* Reserves TURN's lock if the caller has waited long enough.  Call it before each sleep.  */
void turn_reserve (struct lock_turn *turn);
/* Tells whether TURN's lock is free and reserved for another machine.  Stores the value of the
   reservation's word in *SEEN.  */
bool turn_must_give_way (const struct lock_turn *turn, int *seen);
/* Ends the reservation if its word still is SEEN.  */
void turn_end_reservation (const struct lock_turn *turn, int seen);

#endif
