/* SPDX-License-Identifier: GPL-2.0-or-later */
/* dead-turn leave; dead-turn use

   `leave' ends while its threads have reserved two semaphores (node/posix/turns.h).  `use' runs on
   another machine, and must still get both.  */
#include <err.h>
#include <fcntl.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdbool.h>
#include <string.h>
#include <unistd.h>

enum { RESERVATION_WORD = 3, LOOK_US = 50000, LIMIT_S = 30 };

static bool
is_reserved (const sem_t *semaphore)
{
  return semaphore->__val[RESERVATION_WORD] != 0;
}

static void *
wait_for_ever (void *semaphore)
{
  sem_wait (semaphore);
  errx (1, "an empty semaphore has ended a wait");
}

static void
leave (sem_t *first, sem_t *second)
{
  pthread_t thread;

  if (pthread_create (&thread, NULL, wait_for_ever, first)
      || pthread_create (&thread, NULL, wait_for_ever, second))
    errx (1, "cannot make a thread");
  while (!is_reserved (first) || !is_reserved (second))
    usleep (LOOK_US);
}

static void
use (sem_t *first, sem_t *second)
{
  if (!is_reserved (first) || !is_reserved (second))
    errx (1, "the dead threads have left no reservation");
  if (sem_post (first) || sem_trywait (first))
    err (1, "sem_trywait");
  if (sem_post (first) || sem_wait (first))
    err (1, "sem_wait");
  if (sem_post (second) || sem_timedwait (second, &(struct timespec){}))
    err (1, "sem_timedwait after its time");
  if (is_reserved (first) || is_reserved (second))
    errx (1, "a reservation would delay the next call, too");
}

int
main (int argc, char **argv)
{
  sem_t *first = sem_open ("first-turn", O_CREAT, 0600, 0);
  sem_t *second = sem_open ("second-turn", O_CREAT, 0600, 0);

  if (first == SEM_FAILED || second == SEM_FAILED)
    err (1, "sem_open");
  alarm (LIMIT_S);
  if (argc == 2 && strcmp (argv[1], "leave") == 0)
    leave (first, second);
  else
    use (first, second);
  return 0;
}
