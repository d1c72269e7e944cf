/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "interpose/stop_task.h"

#include "interpose/abort_thread.h"
#include "interpose/limits.h"
#include "mach/timed_wait.h"

#include <stdlib.h>

/* Shared by two threads.  The last one to leave frees it.  */
struct stopping
{
  pthread_mutex_t lock;
  pthread_cond_t changed;
  mach_port_t task;
  kern_return_t result;
  bool done, left;
  bool too_late; /* the caller gave up before the task was suspended */
};

static void
leave (struct stopping *stopping)
{
  bool last = stopping->left;

  stopping->left = true;
  pthread_mutex_unlock (&stopping->lock);
  if (!last)
    return;
  mach_port_deallocate (mach_task_self (), stopping->task);
  pthread_cond_destroy (&stopping->changed);
  pthread_mutex_destroy (&stopping->lock);
  free (stopping);
}

static void *
suspend (void *argument)
{
  struct stopping *stopping = argument;
  kern_return_t result = task_suspend (stopping->task);

  pthread_mutex_lock (&stopping->lock);
  if (stopping->too_late && result == KERN_SUCCESS)
    task_resume (stopping->task);
  stopping->result = result;
  stopping->done = true;
  pthread_cond_signal (&stopping->changed);
  leave (stopping);
  return NULL;
}

static bool
wait_for (struct stopping *stopping)
{
  struct timespec until = time_in_ms (STOP_S * 1000);
  bool good;

  pthread_mutex_lock (&stopping->lock);
  while (!stopping->done
         && pthread_cond_timedwait (&stopping->changed, &stopping->lock, &until) == 0)
    ;
  good = stopping->done && stopping->result == KERN_SUCCESS;
  /* This also ends the call of the thread that is suspending the task.  It fails if that thread
     has not even run yet.  */
  if (!stopping->done)
    stopping->too_late = task_resume (stopping->task) != KERN_SUCCESS;
  leave (stopping);
  return good;
}

#ifdef __gnu_hurd__
enum { TRAP_MACH_MSG = -25, SYSCALL_INSTRUCTION_BYTES = 2 };

static bool
get_registers (mach_port_t thread, struct i386_thread_state *registers)
{
  mach_msg_type_number_t count = i386_THREAD_STATE_COUNT;

  return thread_get_state (thread, i386_THREAD_STATE, (thread_state_t)registers, &count)
         == KERN_SUCCESS;
}

/* glibc sends a request a second time if the wait for its reply is aborted without a signal.  The
   server would do the work twice, and the second reply would answer the thread's next call.  So the
   thread must not see the abort: it goes back to its trap, and only receives.  */
static bool
stop_wait (mach_port_t thread)
{
  struct i386_thread_state registers;
  bool in_trap = get_registers (thread, &registers) && (int)registers.rax == TRAP_MACH_MSG;

  if (!abort_thread (thread))
    return false;
  if (!in_trap || !get_registers (thread, &registers) || (int)registers.rax != MACH_RCV_INTERRUPTED)
    return true;
  registers.rip -= SYSCALL_INSTRUCTION_BYTES;
  registers.rax = TRAP_MACH_MSG;
  registers.rsi &= ~MACH_SEND_MSG; /* the options */
  thread_set_state (thread, i386_THREAD_STATE, (thread_state_t)&registers, i386_THREAD_STATE_COUNT);
  return true;
}
#else
static bool
stop_wait (mach_port_t thread)
{
  return abort_thread (thread);
}
#endif

bool
stop_waits (mach_port_t task)
{
  mach_msg_type_number_t count = 0;
  thread_array_t threads;
  bool all = true;

  if (task_threads (task, &threads, &count) != KERN_SUCCESS)
    return true;
  for (mach_msg_type_number_t i = 0; i < count; i++)
    {
      all = all && stop_wait (threads[i]);
      mach_port_deallocate (mach_task_self (), threads[i]);
    }
  vm_deallocate (mach_task_self (), (vm_address_t)threads, count * sizeof *threads);
  return all;
}

bool
stop_task (mach_port_t task)
{
  struct stopping *stopping = calloc (1, sizeof *stopping);
  pthread_t thread;

  if (stopping == NULL)
    return false;
  /* TASK may be a dead name.  Then there is no reference to drop later.  */
  if (mach_port_mod_refs (mach_task_self (), task, MACH_PORT_RIGHT_SEND, 1) != KERN_SUCCESS)
    {
      free (stopping);
      return false;
    }
  pthread_mutex_init (&stopping->lock, NULL);
  timed_condition_init (&stopping->changed);
  stopping->task = task;
  if (pthread_create (&thread, NULL, suspend, stopping) == 0)
    {
      pthread_detach (thread);
      return wait_for (stopping);
    }
  stopping->left = true;
  pthread_mutex_lock (&stopping->lock);
  leave (stopping);
  return false;
}

bool
task_has_thread (mach_port_t task, bool (*fits) (const thread_basic_info_data_t *info))
{
  mach_msg_type_number_t count = 0;
  thread_array_t threads;
  bool found = false;

  if (task_threads (task, &threads, &count) != KERN_SUCCESS)
    return false;
  for (mach_msg_type_number_t i = 0; i < count; i++)
    {
      thread_basic_info_data_t info;
      mach_msg_type_number_t words = THREAD_BASIC_INFO_COUNT;

      found |= thread_info (threads[i], THREAD_BASIC_INFO, (thread_info_t)&info, &words)
                   == KERN_SUCCESS
               && fits (&info);
      mach_port_deallocate (mach_task_self (), threads[i]);
    }
  vm_deallocate (mach_task_self (), (vm_address_t)threads, count * sizeof *threads);
  return found;
}
