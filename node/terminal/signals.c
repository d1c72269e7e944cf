/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends signals in threads, one for each session that has some to send.  So a process that is slow
   to take a signal delays only those of its own terminal.  */
#include <pthread.h>
#include <string.h>
#include <hurd.h>
#include <hurd/process.h>
#include <hurd/process_identity.h>
#include <hurd_abi.h>
#include "posix.h"
#include "server.h"

/* For `wanted', `is_sending' and `ended'.  */
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct session *ended; /* sessions that are over and still send */

static void
unlist_ended (const struct session *session)
{
  struct session **link = &ended;
  while (*link != session)
    link = &(*link)->next;
  *link = session->next;
}

static void
drop_oldest_target (struct session *session)
{
  memmove (session->wanted, session->wanted + 1, --session->wanted_count * sizeof *session->wanted);
}

/* Takes one signal of the oldest target, the lowest first: SIGHUP comes before SIGCONT.  */
static int
take (struct session *session, int *target)
{
  if (session->wanted_count == 0)
    return 0;
  int signal = __builtin_ctz (session->wanted[0].signals);
  *target = session->wanted[0].target;
  session->wanted[0].signals &= ~(1u << signal);
  if (!session->wanted[0].signals)
    drop_oldest_target (session);
  return signal;
}

static void
want (struct session *session, int target, int signal)
{
  for (unsigned i = 0; i < session->wanted_count; i++)
    if (session->wanted[i].target == target)
      {
        session->wanted[i].signals |= 1u << signal;
        return;
      }
  if (session->wanted_count == SIGNAL_TARGETS_MAX)
    drop_oldest_target (session);
  session->wanted[session->wanted_count++] = (struct wanted_signals){ target, 1u << signal };
}

static void *
send_signals (void *context)
{
  struct session *session = context;
  int target, signal;
  pthread_mutex_lock (&mutex);
  while ((signal = take (session, &target)))
    {
      pthread_mutex_unlock (&mutex);
      posix_signal_from_terminal (target, hurd_signal_to_musl (signal), session->leader_pid);
      pthread_mutex_lock (&mutex);
    }
  session->is_sending = false;
  bool is_over = session->is_over;
  if (is_over)
    unlist_ended (session);
  pthread_mutex_unlock (&mutex);
  if (is_over)
    session_free (session);
  return NULL;
}

bool
signals_leader_is_true (mach_port_t leader, pid_t pid)
{
  mach_port_t own = getproc (), process = MACH_PORT_NULL, identity = MACH_PORT_NULL;
  bool is_true = proc_pid2proc (own, pid, &process) == 0 && proc_identity (process, &identity) == 0
                 && identity == leader;
  mach_port_deallocate (mach_task_self (), identity);
  mach_port_deallocate (mach_task_self (), process);
  mach_port_deallocate (mach_task_self (), own);
  return is_true;
}

void
signals_send (struct session *session, int target, int hurd_signal)
{
  pthread_t thread;
  if (!session->has_true_leader)
    return;
  pthread_mutex_lock (&mutex);
  want (session, target, hurd_signal);
  if (!session->is_sending && pthread_create (&thread, NULL, send_signals, session) == 0)
    {
      pthread_detach (thread);
      session->is_sending = true;
    }
  pthread_mutex_unlock (&mutex);
}

void
signals_finish (struct session *session)
{
  pthread_mutex_lock (&mutex);
  bool is_sending = session->is_sending;
  session->is_over = true;
  if (is_sending)
    {
      session->next = ended;
      ended = session;
    }
  pthread_mutex_unlock (&mutex);
  if (!is_sending)
    session_free (session);
}

bool
signals_are_under_way (const struct terminal *terminal)
{
  pthread_mutex_lock (&mutex);
  bool any = terminal->session && terminal->session->is_sending;
  for (const struct session *session = ended; session && !any; session = session->next)
    any = session->identity == terminal;
  pthread_mutex_unlock (&mutex);
  return any;
}

unsigned
signals_count_ended (uid_t owner)
{
  unsigned count = 0;
  pthread_mutex_lock (&mutex);
  for (const struct session *session = ended; session; session = session->next)
    count += session->owner == owner;
  pthread_mutex_unlock (&mutex);
  return count;
}
