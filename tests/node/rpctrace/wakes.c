/* SPDX-License-Identifier: GPL-2.0-or-later */
/* wakes: a signal interrupts a thread's wait for a word, and the thread waits again.  One wake-up
   must then end the wait.  Prints "wakes: N interrupted, M woken".  */
#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { WAIT_PRIVATE = 128, WAKE_PRIVATE = 129, LOOK_US = 10000, LOOKS = 500, SETTLE_US = 100000 };

static volatile int word, begun, interrupted, woken;

static void
ignore (int signal_number)
{
}

static void *
wait_for_word (void *unused)
{
  begun = 1;
  while (word == 0)
    if (syscall (SYS_futex, &word, WAIT_PRIVATE, 0, NULL) != 0 && errno == EINTR)
      interrupted++;
  woken = 1;
  return NULL;
}

static void
await (volatile int *flag)
{
  for (unsigned i = 0; i < LOOKS && !*flag; i++)
    usleep (LOOK_US);
  usleep (SETTLE_US);
}

int
main (void)
{
  pthread_t thread;

  sigaction (SIGUSR1, &(struct sigaction){ .sa_handler = ignore }, NULL);
  pthread_create (&thread, NULL, wait_for_word, NULL);
  await (&begun);
  pthread_kill (thread, SIGUSR1);
  await (&interrupted);
  word = 1;
  syscall (SYS_futex, &word, WAKE_PRIVATE, 1);
  await (&woken);
  printf ("wakes: %d interrupted, %d woken\n", interrupted, woken);
  return 0;
}
