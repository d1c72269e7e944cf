/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A signal reaches a thread that waits for a page, even if the sender needs the same page.  In a
   program that has just started, this is a page of its code.  Here it has a slow pager instead.  */
#define _GNU_SOURCE
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>
#include "check.h"
#include "silent.h"

enum { PAGER_US = 200000 };

static volatile char *page;
static volatile bool is_handled;

kern_return_t __real_thread_get_state (mach_port_t, int, thread_state_t, mach_msg_type_number_t *);
kern_return_t __wrap_thread_get_state (mach_port_t, int, thread_state_t, mach_msg_type_number_t *);

/* The sender calls this while the thread is suspended.  */
kern_return_t
__wrap_thread_get_state (mach_port_t thread, int flavor, thread_state_t state,
                         mach_msg_type_number_t *count)
{
  if (page)
    (void)*page;
  return __real_thread_get_state (thread, flavor, state, count);
}

static void
handle (int number)
{
  is_handled = true;
}

static void *
read_page (void *unused)
{
  (void)*page;
  while (!is_handled)
    sched_yield ();
  return NULL;
}

static void *
supply_later (void *control)
{
  usleep (PAGER_US);
  supply_zeroes (*(mach_port_t *)control);
  return NULL;
}

static int
signal_reader (void)
{
  mach_port_t pager = silent_port (), control;
  struct message request;
  pthread_t reader, supplier;

  signal (SIGUSR1, handle);
  page = map_silent (pager, &control);
  pthread_create (&reader, NULL, read_page, NULL);
  if (!receive (pager, &request, SILENT_LIMIT_MS))
    return 2;
  pthread_create (&supplier, NULL, supply_later, &control);
  return pthread_kill (reader, SIGUSR1) || pthread_join (reader, NULL);
}

int
main (void)
{
  pid_t child = fork ();

  if (child == 0)
    _exit (signal_reader ());
  int status = status_in_time (child);
  check (status == 0, "a signal reaches a thread that waits for a page of the sender",
         "status %d; -1 means that it hangs", status);
  return check_result ("posix-cold-pages");
}
