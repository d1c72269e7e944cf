/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `netmsg HOST`: a file system whose root is the root that HOST serves (mount_root.h).

   This process answers only for the file system as a whole.  Each file below the root is a port
   that this node's netmsg imported, so reading and writing never go through this process.  */
#include "commands.h"

#include "filesystem.h"
#include "fsys_server.h"
#include "held_port.h"
#include "hurd_numbers.h"
#include "mount_root.h"
#include "request_threads.h"

#include <hurd/fsys.h>
#include <mach.h>
#include <mach/notify.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/resource.h>

#define THREADS_READY 16 /* started at once; more follow when all of them wait for the host */
#define REQUEST_BYTES_MAX 16384

/* MIG's stubs and pthread_atfork pass no argument, so the process has one mount.  */
static struct mount_root mount
    = { .lock = PTHREAD_MUTEX_INITIALIZER, .answered = PTHREAD_COND_INITIALIZER };
static mach_port_t control_port; /* for the parent file system */

/* Ends the program after fsys_goaway.  So the reply must be sent here.  */
static boolean_t
demultiplex (mach_msg_header_t *request, mach_msg_header_t *reply)
{
  if (request->msgh_id == MACH_NOTIFY_NO_SENDERS)
    exit (0); /* nobody can ask for the root any more */
  request_begin (request, reply);
  if (!request_is_sound (request) || !fsys_server (request, reply))
    return FALSE;
  if (request->msgh_id == FSYS_GOAWAY)
    {
      mach_msg (reply, MACH_SEND_MSG | MACH_SEND_TIMEOUT, reply->msgh_size, 0, MACH_PORT_NULL, 0,
                MACH_PORT_NULL);
      exit (0);
    }
  return TRUE;
}

static void *
serve (void *argument)
{
  for (;;)
    mach_msg_server (demultiplex, REQUEST_BYTES_MAX, control_port);
  return NULL;
}

static bool
start_up (mach_port_t bootstrap, struct complaint *complaint)
{
  mach_port_t previous;
  kern_return_t result;

  result = mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, &control_port);
  if (result == KERN_SUCCESS)
    result = mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, &mount.life);
  if (result == KERN_SUCCESS)
    result = fsys_startup (bootstrap, WIRE_O_READ, control_port, MACH_MSG_TYPE_MAKE_SEND,
                           &mount.realnode);
  if (result == KERN_SUCCESS && mount.options->link != NULL)
    result = entrance_make_link (&mount.realnode, mount.options->link);
  if (result == KERN_SUCCESS)
    result
        = mach_port_request_notification (mach_task_self (), control_port, MACH_NOTIFY_NO_SENDERS,
                                          1, control_port, MACH_MSG_TYPE_MAKE_SEND_ONCE, &previous);
  drop (&bootstrap);
  return result == KERN_SUCCESS
         || complain (complaint, "cannot become a translator: %s", wire_error_text (result));
}

/* One thread never waits for the host, so the mount can be removed.  */
static struct request_threads threads = { .serve = serve, .reserved = 1 };

static kern_return_t
answer_root (mach_port_t control, mach_port_t dotdot, const struct requester *requester,
             struct opened *opened)
{
  kern_return_t result = WIRE_EUSERS;

  if (request_threads_begin_wait (&threads))
    {
      result = mount_root_open (&mount, dotdot, requester, opened);
      request_threads_end_wait (&threads);
    }
  return result;
}

static kern_return_t
answer_sync (int wait, int children)
{
  kern_return_t result = WIRE_EUSERS;

  if (request_threads_begin_wait (&threads))
    {
      result = mount_root_sync (&mount, wait);
      request_threads_end_wait (&threads);
    }
  return result;
}

static void
before_fork (void)
{
  pthread_mutex_lock (&mount.lock);
}

static void
after_fork (void)
{
  pthread_mutex_unlock (&mount.lock);
}

static void
after_fork_in_server (void)
{
  mount_root_leave_in_child (&mount);
}

bool
run_translator (const struct options *options, struct complaint *complaint)
{
  mach_port_t bootstrap = MACH_PORT_NULL;

  task_get_bootstrap_port (mach_task_self (), &bootstrap);
  if (bootstrap == MACH_PORT_NULL)
    return complain (complaint, "must be started as a translator: settrans -a DIRECTORY netmsg %s",
                     options->argument);
  /* A mount outlives the command that gave it its standard error.  */
  signal (SIGPIPE, SIG_IGN);
  signal (SIGTTOU, SIG_IGN);
  /* All users depend on the mount, and on a server that it starts.  A nice one could starve.  */
  if (getpriority (PRIO_PROCESS, 0) > 0)
    setpriority (PRIO_PROCESS, 0, 0);
  pthread_atfork (before_fork, after_fork, after_fork_in_server);
  mount.options = options;
  mount.file_system = (struct file_system){ answer_root, answer_sync, options->argument };
  file_system = &mount.file_system;
  if (!(options->lazy || mount_root_reach (&mount, complaint)) || !start_up (bootstrap, complaint))
    return false;
  request_threads_run (&threads, THREADS_READY);
  return true;
}
