/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <stdlib.h>
#include <hurd_abi.h>
#include "mach/dead_port.h"
#include "server.h"

static struct session *sessions;

struct session *
session_of (mach_port_t ctty)
{
  struct session *session = sessions;
  while (session && session->ctty != ctty)
    session = session->next;
  return session;
}

static bool
leader_has_ended (const struct session *session)
{
  return port_is_dead (session->leader);
}

/* Ends SESSION if its leader has ended.  */
static void
session_check (struct session *session)
{
  if (session->terminal && leader_has_ended (session))
    session_end (session->terminal, false);
}

void
sessions_leader_died (mach_port_t leader)
{
  for (struct session *session = sessions, *next; session; session = next)
    {
      next = session->next;
      if (session->leader == leader)
        session_end (session->terminal, false);
    }
}

static void
free_ctty (mach_port_t ctty)
{
  mach_port_mod_refs (mach_task_self (), ctty, MACH_PORT_RIGHT_RECEIVE, -1);
}

/* Makes the session's port.  The notice of LEADER's death goes to the control port, because it
   carries a reference that must not be lost with a session.  */
static kern_return_t
make_ctty (mach_port_t leader, mach_port_t *ctty)
{
  mach_port_t old = MACH_PORT_NULL, task = mach_task_self ();
  kern_return_t error = make_port (ctty);
  if (error)
    return error;
  error = mach_port_request_notification (task, leader, MACH_NOTIFY_DEAD_NAME, 0, server.control,
                                          MACH_MSG_TYPE_MAKE_SEND_ONCE, &old);
  if (error)
    free_ctty (*ctty);
  else if (MACH_PORT_VALID (old)) /* of another terminal that the process had */
    mach_port_deallocate (task, old);
  return error;
}

kern_return_t
session_claim (const struct open *open, mach_port_t leader, pid_t pid, mach_port_t *ctty)
{
  struct terminal *terminal = open->terminal;
  if (!MACH_PORT_VALID (leader) || is_own_port (leader) || pid <= 0)
    return HURD_EINVAL;
  if (terminal->pty && terminal->pty->is_hung_up)
    return HURD_EIO; /* nothing would end the session before the terminal is freed */
  if (terminal->session)
    session_check (terminal->session);
  if (terminal->session && terminal->session->leader != leader)
    return HURD_EPERM;
  if (terminal->session)
    {
      mach_port_deallocate (mach_task_self (), leader);
      *ctty = terminal->session->ctty;
      return 0;
    }
  uid_t owner = terminal->pty ? terminal->pty->owner : 0;
  if (signals_count_ended (owner)
      >= (owner ? ENDED_SESSIONS_OF_USER_MAX : ENDED_SESSIONS_OF_ROOT_MAX))
    return HURD_EAGAIN;
  struct session *session = calloc (1, sizeof *session);
  if (!session)
    return HURD_ENOMEM;
  if (make_ctty (leader, &session->ctty))
    {
      free (session);
      return HURD_EINVAL;
    }
  session->leader = leader;
  session->has_true_leader = signals_leader_is_true (leader, pid);
  session->owner = owner;
  session->leader_pid = session->foreground = pid;
  session->identity = session->terminal = terminal;
  session->next = sessions;
  sessions = session;
  terminal->session = session;
  *ctty = session->ctty;
  return 0;
}

void
session_signal (void *terminal, int hurd_signal)
{
  struct session *session = ((struct terminal *)terminal)->session;
  if (!session || session->foreground <= 0)
    return;
  signals_send (session, -session->foreground, hurd_signal);
  if (hurd_signal != HURD_SIGWINCH)
    parked_hold (terminal);
}

void
session_end (struct terminal *terminal, bool hangs_up)
{
  struct session *session = terminal->session;
  if (!session)
    return;
  /* The leader comes first, or a script would see its job end and run its next command.  */
  if (hangs_up && session->leader_pid != session->foreground)
    {
      signals_send (session, session->leader_pid, HURD_SIGHUP);
      signals_send (session, session->leader_pid, HURD_SIGCONT);
      parked_hold (terminal);
    }
  session_signal (terminal, HURD_SIGHUP);
  if (hangs_up)
    session_signal (terminal, HURD_SIGCONT);
  struct session **link = &sessions;
  while (*link != session)
    link = &(*link)->next;
  *link = session->next;
  terminal->session = NULL;
  session->terminal = NULL;
  signals_finish (session);
}

void
session_free (struct session *session)
{
  mach_port_deallocate (mach_task_self (), session->leader);
  free_ctty (session->ctty);
  free (session);
}
