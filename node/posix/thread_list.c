/* SPDX-License-Identifier: GPL-2.0-or-later */
#define _GNU_SOURCE
#include "thread_list.h"
#include "lock.h"
#include "signals.h"
#include "pthread_impl.h"
#include <mach/gnumach.h>

static volatile int is_awaited; /* the signal thread waits at this word */

bool
thread_list_is_lock (const volatile int *word)
{
  return word == &__thread_list_lock;
}

void
thread_list_wait (int value)
{
  __atomic_store_n (&is_awaited, true, __ATOMIC_SEQ_CST);
  if (__thread_list_lock == value)
    posix_wait_at_word (&is_awaited, true, 0, 0);
  __atomic_store_n (&is_awaited, false, __ATOMIC_SEQ_CST);
}

void
thread_list_unlocked (void)
{
  if (!__atomic_exchange_n (&is_awaited, false, __ATOMIC_SEQ_CST))
    return;
  gsync_wake (mach_task_self (), (vm_offset_t)&is_awaited, 0, 0);
  thread_switch (signal_state.thread, SWITCH_NONE, 0);
}

void
thread_list_after_fork (void)
{
  is_awaited = false;
}
