/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agent.h"

#include "mach/receive.h"
#include "mach/sendable.h"
#include "message.h"
#include "requests.h"
#include "stand_ins.h"

#include <hurd.h>
#include <mach/mig_errors.h>
#include <mach/notify.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/statfs.h>
#include <sys/wait.h>
#include <unistd.h>

bool
agent_is_loss (error_t error)
{
  return error == MACH_SEND_INVALID_DEST || error == MIG_SERVER_DIED || error == EHOSTDOWN;
}

/* Rights to a lost node die one after the other, so only a request can tell.  */
static bool
node_is_lost (const struct stand_ins *all)
{
  fsys_statfsbuf_t status;

  return agent_is_loss (file_statfs (all->node_root, &status));
}

static void
handle_death (struct stand_ins *all, mach_port_t name)
{
  struct stand_in *stand_in = stand_ins_find (all, name);

  if (stand_in != NULL && name == stand_in->signals)
    stand_in_forget_signals (stand_in);
  else if (stand_in != NULL)
    {
      if (name == stand_in->remote && !stand_in->has_status && node_is_lost (all))
        proc_mark_exit (stand_in->process, W_EXITCODE (0, SIGLOST), 0);
      stand_in_end (all, stand_in);
    }
  right_drop (name); /* the notification's reference */
}

static void
serve (struct stand_ins *all, mach_msg_header_t *message)
{
  mach_port_t port = message->msgh_local_port;
  struct stand_in *stand_in = stand_ins_find (all, port);

  if (port == all->deaths && message->msgh_id == MACH_NOTIFY_DEAD_NAME)
    handle_death (all, ((mach_dead_name_notification_t *)message)->not_port);
  else if (stand_in == NULL)
    mach_msg_destroy (message);
  else if (port == stand_in->process_proxy)
    requests_serve_process (all, stand_in, message);
  else if (port == stand_in->signals_proxy)
    requests_serve_signal (stand_in, message);
  else
    requests_serve_fault (all, stand_in, message);
}

/* Blocks the usual signals for a job, and stores the earlier mask in BEFORE.  The agent inherits
   the new mask, because it must outlive the job.  The caller needs it, too: a process that dies in
   fork leaves a child that never runs and never ends.  */
static void
block_job_signals (sigset_t *before)
{
  static const int numbers[] = { SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGTSTP, SIGPIPE };
  sigset_t blocked;

  sigemptyset (&blocked);
  for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++)
    sigaddset (&blocked, numbers[i]);
  sigprocmask (SIG_BLOCK, &blocked, before);
}

/* Takes the receive right PROXY out of the process CLIENT, writes an error code to the descriptor
   REPORT, and serves.  */
static void
run (struct stand_ins *all, pid_t client, mach_port_t proxy, int report)
{
  struct receiver receiver;
  error_t error;

  setsid ();
  chdir ("/");
  error
      = receiver_init (&receiver, mach_msg_destroy) ? stand_ins_init (all, client, proxy) : ENOMEM;
  if (write (report, &error, sizeof error) != sizeof error || error)
    return;
  closefrom (0); /* the reader of a pipe must not wait for the agent */
  while (all->first != NULL
         && receiver_next (&receiver, all->ports, 0, MACH_MSG_TIMEOUT_NONE) == MACH_MSG_SUCCESS)
    {
      sendable_make (receiver.buffer);
      serve (all, receiver.buffer);
    }
}

mach_port_t
agent_start (const char *name, mach_port_t root)
{
  struct stand_ins all = { .node_name = name, .node_root = root };
  mach_port_t proxy = mach_reply_port ();
  pid_t client = getpid (), child;
  int report[2];
  sigset_t before;
  error_t error = mach_port_insert_right (mach_task_self (), proxy, proxy, MACH_MSG_TYPE_MAKE_SEND);

  if (!error && pipe (report) != 0)
    error = errno;
  if (!error)
    {
      block_job_signals (&before);
      /* The agent is a grandchild, so that the program finds no unknown child.  */
      child = fork ();
      if (child == 0)
        {
          if (fork () == 0)
            run (&all, client, proxy, report[1]);
          _exit (0);
        }
      close (report[1]);
      if (child > 0)
        waitpid (child, NULL, 0);
      if (read (report[0], &error, sizeof error) != sizeof error)
        error = ENOMEM;
      close (report[0]);
      sigprocmask (SIG_SETMASK, &before, NULL);
    }
  if (!error)
    return proxy;
  mach_port_destroy (mach_task_self (), proxy);
  errno = error;
  return MACH_PORT_NULL;
}
