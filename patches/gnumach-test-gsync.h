/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The tests of gnumach-test.c for the calls that wait at a word of memory.  */
#ifndef GNUMACH_TEST_GSYNC_H
#define GNUMACH_TEST_GSYNC_H

#include "gnumach-test-manager.h"

#include <mach/gnumach.h>
#include <stdint.h>
#include <unistd.h>

/* The flags of GNU Mach's kern/gsync.h.  */
enum { QUAD = 0x02, TIMED = 0x04, BROADCAST = 0x08, MUTATE = 0x10 };

static const char *
requeue_nobody (void)
{
  enum { WORDS = 512 };
  int words[WORDS + 1] = { 0 };

  for (int *word = words; word < words + WORDS; word++)
    {
      gsync_requeue (mach_task_self (), (vm_address_t)word, (vm_address_t)(word + 1), FALSE, 0);
      if (gsync_wait (mach_task_self (), (vm_address_t)word, 0, 0, 1, TIMED) != KERN_TIMEDOUT)
        return "a wait fails";
    }
  return PASSED;
}

static void *
wait_at (void *word)
{
  return (void *)(intptr_t)gsync_wait (mach_task_self (), (vm_address_t)word, 0, 0, SOON_MS, TIMED);
}

/* Two waiters join a third.  A fourth one comes later.  */
static const char *
requeue_waiters (void)
{
  enum { MOVED = 2, WAITERS = 4 };
  pthread_t waiters[WAITERS];
  int from = 0, to = 0;
  void *error;

  for (int i = 0; i < WAITERS; i++)
    {
      pthread_create (&waiters[i], NULL, wait_at, i < MOVED ? &from : &to);
      usleep (MOMENT_US);
      if (i == MOVED)
        gsync_requeue (mach_task_self (), (vm_address_t)&from, (vm_address_t)&to, FALSE, BROADCAST);
    }
  gsync_wake (mach_task_self (), (vm_address_t)&to, 0, BROADCAST);
  for (int i = 0; i < WAITERS; i++)
    if (pthread_join (waiters[i], &error) || error)
      return "a waiter is lost";
  return PASSED;
}

/* The other task's first page is good.  The manager of its second page has died.  */
static const char *
remote_word (void)
{
  vm_address_t good = vm_page_size, bad = 2 * vm_page_size;
  struct object object = make_object ();
  task_t task;

  task_create (mach_task_self (), FALSE, &task);
  vm_allocate (task, &good, vm_page_size, FALSE);
  vm_map (task, &bad, vm_page_size, 0, FALSE, object.port, 0, FALSE, VM_PROT_DEFAULT,
          VM_PROT_DEFAULT, VM_INHERIT_NONE);
  mach_port_destroy (mach_task_self (), object.port);
  gsync_wake (task, good, MARK, MUTATE);
  gsync_wake (task, bad, MARK, MUTATE);
  const char *result
      = gsync_wait (task, good, MARK, 0, 1, TIMED) != KERN_TIMEDOUT     ? "a good word is not read"
        : gsync_wait (task, bad, 0, 0, 1, TIMED) != KERN_MEMORY_FAILURE ? "a bad word is read"
        : gsync_wait (task, bad - sizeof (int), 0, 0, 1, QUAD | TIMED) != KERN_INVALID_ADDRESS
            ? "a word behind the page is read"
            : PASSED;
  task_terminate (task);
  return result;
}

#endif
