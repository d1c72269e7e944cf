/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends signals in threads, one for each session that has some to send.  So a process that is slow
   to take a signal delays only those of its own terminal.  */
#include <pthread.h>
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

/* Takes one wanted signal, the lowest first: SIGHUP comes before SIGCONT.  */
static int
take (struct session *session, int *target)
{
  for (int i = 0; i < 2; i++)
    if (session->wanted[i].signals)
      {
        int signal = __builtin_ctz (session->wanted[i].signals);
        session->wanted[i].signals &= ~(1u << signal);
        *target = session->wanted[i].target;
        return signal;
      }
  return 0;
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
      posix_signal_from_terminal (target, hurd_signal_to_musl (signal), session->ctty);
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

void
signals_send (struct session *session, int which, int target, int hurd_signal)
{
  pthread_t thread;
  pthread_mutex_lock (&mutex);
  session->wanted[which].target = target;
  session->wanted[which].signals |= 1u << hurd_signal;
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
