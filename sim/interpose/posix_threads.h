/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Included before every source of the interposer.  Its threads, clocks and memory become simulated
   ones.  */
#ifndef SIM_INTERPOSE_POSIX_THREADS_H
#define SIM_INTERPOSE_POSIX_THREADS_H

#include <pthread.h>
#include <stdbool.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

extern bool sim_threads_fail; /* no thread can be made */

int sim_thread_create (pthread_t *thread, const pthread_attr_t *attributes,
                       void *(*run) (void *argument), void *argument);
int sim_mutex_init (pthread_mutex_t *mutex, const pthread_mutexattr_t *attributes);
int sim_mutex_lock (pthread_mutex_t *mutex);
int sim_mutex_unlock (pthread_mutex_t *mutex);
int sim_cond_wait (pthread_cond_t *cond, pthread_mutex_t *mutex);
int sim_cond_timedwait (pthread_cond_t *cond, pthread_mutex_t *mutex, const struct timespec *until);
int sim_cond_wake (pthread_cond_t *cond);
int sim_nothing (void *object);
int sim_nanosleep (const struct timespec *time, struct timespec *left);
int sim_clock_gettime (clockid_t clock, struct timespec *time);
int sim_getentropy (void *to, size_t bytes);
void *sim_malloc (size_t bytes);
void *sim_calloc (size_t count, size_t bytes);
void *sim_realloc (void *old, size_t bytes);
void sim_free (void *memory);
/* Frees all of this memory.  */
void sim_free_all (void);

#ifndef SIM_INTERPOSE_POSIX_THREADS_C
#define pthread_create sim_thread_create
#define pthread_detach(thread) (void)(thread)
#define pthread_mutex_init sim_mutex_init
#define pthread_mutex_destroy sim_nothing
#define pthread_mutex_lock sim_mutex_lock
#define pthread_mutex_unlock sim_mutex_unlock
#define pthread_cond_init(cond, attributes) sim_nothing (cond)
#define pthread_cond_destroy sim_nothing
#define pthread_cond_wait sim_cond_wait
#define pthread_cond_timedwait sim_cond_timedwait
#define pthread_cond_signal sim_cond_wake
#define pthread_cond_broadcast sim_cond_wake
#define nanosleep sim_nanosleep
#define clock_gettime sim_clock_gettime
#define getentropy sim_getentropy
#define malloc sim_malloc
#define calloc sim_calloc
#define realloc sim_realloc
#define free sim_free
/* The scheduler exchanges these variables when it changes threads.  */
#define __thread __attribute__ ((section ("thread_locals")))
#endif

#endif
