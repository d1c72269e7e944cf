/* SPDX-License-Identifier: GPL-2.0-or-later */
/* robust FILE hold: makes a robust mutex in FILE, locks it, prints its pid and waits.
   robust FILE take: the same, but leaves the mutex as if the lock's call had not ended yet.
   robust FILE raise: like hold, and raises a semaphore with SEM_UNDO.
   robust FILE value: prints the value of that semaphore.
   robust FILE SECONDS: tries to lock the mutex for so long, and prints the result.
   robust FILE try: the same without a wait.  */
#include <fcntl.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/sem.h>
#include <unistd.h>

static int
semaphore_of (const char *file)
{
  return semget (ftok (file, 1), 1, IPC_CREAT | 0600);
}

int
main (int argc, char **argv)
{
  int fd = argc == 3 ? open (argv[1], O_RDWR | O_CREAT, 0600) : -1;
  pthread_mutexattr_t attributes;
  pthread_mutex_t *mutex;
  struct timespec until;

  if (ftruncate (fd, sizeof *mutex))
    return 2;
  mutex = mmap (NULL, sizeof *mutex, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  if (strcmp (argv[2], "value") == 0)
    return printf ("%d\n", semctl (semaphore_of (argv[1]), 0, GETVAL)) < 0;
  bool raises = strcmp (argv[2], "raise") == 0;
  if (raises && semop (semaphore_of (argv[1]), &(struct sembuf){ 0, 1, SEM_UNDO }, 1) != 0)
    return 2;
  if (raises || strcmp (argv[2], "hold") == 0 || strcmp (argv[2], "take") == 0)
    {
      pthread_mutexattr_init (&attributes);
      pthread_mutexattr_setpshared (&attributes, PTHREAD_PROCESS_SHARED);
      pthread_mutexattr_setrobust (&attributes, PTHREAD_MUTEX_ROBUST);
      pthread_mutex_init (mutex, &attributes);
      pthread_mutex_lock (mutex);
      if (strcmp (argv[2], "take") == 0)
        mutex->__u.__vi[3] = 0; /* the owner's note; see node/posix/robust.c */
      dprintf (STDOUT_FILENO, "%d\n", getpid ());
      pause ();
    }
  if (strcmp (argv[2], "try") == 0)
    return puts (strerror (pthread_mutex_trylock (mutex))) < 0;
  clock_gettime (CLOCK_REALTIME, &until);
  until.tv_sec += atoi (argv[2]);
  puts (strerror (pthread_mutex_timedlock (mutex, &until)));
  return 0;
}
