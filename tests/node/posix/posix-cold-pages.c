/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A signal reaches a thread that waits for a page, even if the sender needs the same page.  In a
   program that has just started, this is a page of its code.  Here it has a slow pager instead.
   A page that never comes does not keep other signals away.  */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>
#include "check.h"
#include "silent.h"
#include "tasks.h"

#define DISK "/tmp/cold-disk"

enum { PAGER_US = 200000, TIMER_US = 2000, FUTEX_WAIT = 0 };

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

/* Starts a child that waits for WORD, and returns after it has got several handled signals.  */
static pid_t
start_waiter (int *word)
{
  pid_t child = fork ();

  if (child == 0)
    {
      signal (SIGALRM, handle);
      raise (SIGSTOP);
      setitimer (ITIMER_REAL, &(struct itimerval){ { 0, TIMER_US }, { 0, PAGER_US } }, NULL);
      _exit (syscall (SYS_futex, word, FUTEX_WAIT, 0, NULL) == 0 || errno != EFAULT || !is_handled);
    }
  waitpid (child, NULL, WUNTRACED);
  kill (child, SIGCONT);
  usleep (3 * PAGER_US);
  return child;
}

static void
check_end (const char *name, pid_t child, int expected)
{
  int status = status_in_time (child);

  check (status == expected, name, "status %d; -1 means that it hangs", status);
  if (status == -1)
    kill (child, SIGKILL);
}

static void
test_futex_of_silent_server (void)
{
  if (system ("settrans -ac " DISK " /hurd/tmpfs 1M && truncate -s 4096 " DISK "/word") != 0)
    {
      check (false, "a second file server starts", "it does not");
      return;
    }
  int *word = mmap (NULL, sizeof *word, PROT_READ, MAP_SHARED, open (DISK "/word", O_RDONLY), 0);
  task_t server = task_of ("/hurd/tmpfs");

  task_suspend (server);
  pid_t ended = start_waiter (word), other = start_waiter (word);
  kill (ended, SIGTERM);
  check_end ("SIGTERM ends a futex wait for a silent page after a handled signal", ended, SIGTERM);
  task_terminate (server);
  check_end ("such a wait fails when the page is lost", other, 0);
  unlink (DISK);
}

int
main (void)
{
  pid_t child = fork ();

  if (child == 0)
    _exit (signal_reader ());
  check_end ("a signal reaches a thread that waits for a page of the sender", child, 0);
  test_futex_of_silent_server ();
  return check_result ("posix-cold-pages");
}
