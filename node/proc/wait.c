/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests that wait: for a change of a child, or for a process's message port.  */
#include "process.h"
#include <stdlib.h>
#include <string.h>
#include "mach/dead_port.h"
#include "process_identity_server.h"
#include "process_server.h"
#include "process_reply_user.h"

enum wanted { WANT_CHILD, WANT_CHILD_BY_ID, WANT_MESSAGE_PORT };

struct waiter
{
  struct waiter *next;
  enum wanted wanted;
  struct process *who;
  pid_t pid;
  int options;
  mach_port_t reply;
  mach_msg_type_name_t reply_type;
};

static struct waiter *waiters; /* the oldest comes first */

/* Removes the oldest waiter that MATCHES from the list, and returns it.  */
static struct waiter *
take (bool (*matches) (struct waiter *, void *), void *cookie)
{
  for (struct waiter **link = &waiters; *link; link = &(*link)->next)
    {
      struct waiter *waiter = *link;

      if (matches (waiter, cookie))
        {
          *link = waiter->next;
          waiter->who->waits--;
          return waiter;
        }
    }
  return NULL;
}

/* Sends the reply.  If that fails, the client has died and its reply right is dropped.  */
static void
answer_child (struct waiter *waiter, int error, int status, int sigcode, rusage_t used, pid_t pid)
{
  kern_return_t sent;

  if (waiter->wanted == WANT_CHILD)
    sent = proc_wait_reply (waiter->reply, waiter->reply_type, error, status, sigcode, used, pid);
  else
    sent = proc_waitid_reply (waiter->reply, waiter->reply_type, error, status, sigcode, used, pid);
  if (sent != KERN_SUCCESS)
    mach_port_deallocate (mach_task_self (), waiter->reply);
}

static void
answer_message_port (struct waiter *waiter, int error, mach_port_t message_port)
{
  kern_return_t sent = proc_getmsgport_reply (waiter->reply, waiter->reply_type, error,
                                              message_port, MACH_MSG_TYPE_COPY_SEND);

  if (sent != KERN_SUCCESS)
    mach_port_deallocate (mach_task_self (), waiter->reply);
}

/* Answers with ERROR, and frees the waiter.  */
static void
end_waiter (struct waiter *waiter, int error)
{
  if (waiter->wanted == WANT_MESSAGE_PORT)
    answer_message_port (waiter, error, MACH_PORT_NULL);
  else
    answer_child (waiter, error, 0, 0, (rusage_t){ 0 }, 0);
  free (waiter);
}

static bool
is_of (struct waiter *waiter, void *cookie)
{
  return waiter->who == cookie;
}

static bool
has_too_many (const struct process *who)
{
  unsigned all = 0;

  if (who->waits < PROC_WAITS_FEW)
    return false;
  for (const struct waiter *waiter = waiters; waiter; waiter = waiter->next)
    all++;
  return who->waits >= PROC_WAITS_MAX || all >= PROC_WAITS_MANY;
}

static int
add_waiter (enum wanted wanted, struct process *who, pid_t pid, int options, mach_port_t reply,
            mach_msg_type_name_t reply_type)
{
  struct waiter *waiter, **link = &waiters;

  if (!MACH_PORT_VALID (reply) || who->life == LIFE_ZOMBIE)
    return HURD_EINVAL; /* no reply can be sent, or its end could come while waiters are served */
  /* A send right can come back from a full port under a new name, which MIG's stub hides.  */
  if (reply_type == MACH_MSG_TYPE_PORT_SEND)
    return HURD_EINVAL;
  /* The oldest request's thread probably waits no longer.  */
  if (has_too_many (who) && (waiter = take (is_of, who)))
    end_waiter (waiter, HURD_EAGAIN);
  waiter = malloc (sizeof *waiter);
  if (!waiter)
    return HURD_ENOMEM;
  *waiter = (struct waiter){ NULL, wanted, who, pid, options, reply, reply_type };
  while (*link)
    link = &(*link)->next;
  *link = waiter;
  who->waits++;
  return MIG_NO_REPLY;
}

static bool
is_wanted (const struct process *child, const struct process *who, pid_t pid)
{
  if (child->parent != who)
    return false;
  if (pid > 0)
    return child->pid == pid;
  if (pid == -1)
    return true;
  return pid == 0
             ? child->pgrp == who->pgrp
             : child->pgrp == -(int64_t)pid; /* int64_t, because the lowest pid_t has no negation */
}

/* Tells whether CHILD has a change to report that OPTIONS ask for.  */
static bool
has_news (const struct process *child, int options)
{
  switch (child->life)
    {
    case LIFE_ZOMBIE:
      return options & HURD_WEXITED;
    case LIFE_STOPPED:
      /* The status of a killed child is that of its end, which is reported when its task is
         gone.  */
      return options & HURD_WUNTRACED && !child->change_reported && !child->exit_marked;
    default:
      return options & HURD_WCONTINUED && child->continued && !child->change_reported;
    }
}

/* Finds the oldest child with a change and reports it, so that new children cannot hide it.
   HURD_ECHILD if no child fits PID, HURD_EWOULDBLOCK if none has changed.  As on Linux, a zombie
   fits only with HURD_WEXITED: it will never stop or continue.  */
static int
look (struct process *who, pid_t pid, int options, int *status, int *sigcode, rusage_t *used,
      pid_t *pid_status)
{
  struct process *child = NULL;
  int error = HURD_ECHILD;

  for (struct process *each = proc_server.processes; each; each = each->next) /* newest first */
    if (is_wanted (each, who, pid) && (each->life != LIFE_ZOMBIE || options & HURD_WEXITED))
      {
        error = HURD_EWOULDBLOCK;
        if (has_news (each, options))
          child = each;
      }
  if (!child)
    return error;
  *status = child->life == LIFE_RUNNING ? 0xffff : child->status;
  *sigcode = child->sigcode;
  *pid_status = child->pid;
  usage_tell (child, used);
  if (options & HURD_WFORGET && child->life == LIFE_ZOMBIE)
    {
      process_free (child);
      return 0;
    }
  if (options & HURD_WNOWAIT || CANARY (TWICE))
    return 0;
  child->change_reported = true;
  if (child->life == LIFE_ZOMBIE)
    {
      usage_inherit (who, child);
      process_free (child);
    }
  return 0;
}

static kern_return_t
wait_for_child (enum wanted wanted, mach_port_t port, mach_port_t reply,
                mach_msg_type_name_t reply_type, pid_t pid, int options, int *status, int *sigcode,
                rusage_t *rusage, pid_t *pid_status)
{
  struct process *who = process_of_port (port);
  int error;

  if (!who)
    return HURD_EOPNOTSUPP;
  *status = *sigcode = *pid_status = 0;
  memset (rusage, 0, sizeof *rusage);
  error = look (who, pid, options, status, sigcode, rusage, pid_status);
  if (error != HURD_EWOULDBLOCK || options & HURD_WNOHANG)
    return error;
  return add_waiter (wanted, who, pid, options, reply, reply_type);
}

kern_return_t
S_proc_wait (mach_port_t port, mach_port_t reply, mach_msg_type_name_t reply_type, pid_t pid,
             int options, int *status, int *sigcode, rusage_t *rusage, pid_t *pid_status)
{
  return wait_for_child (WANT_CHILD, port, reply, reply_type, pid, options | HURD_WEXITED, status,
                         sigcode, rusage, pid_status);
}

kern_return_t
S_proc_waitid (mach_port_t port, mach_port_t reply, mach_msg_type_name_t reply_type, pid_t pid,
               int options, int *status, int *sigcode, rusage_t *rusage, pid_t *pid_status)
{
  if (!(options & (HURD_WEXITED | HURD_WSTOPPED | HURD_WCONTINUED)))
    return HURD_EINVAL;
  return wait_for_child (WANT_CHILD_BY_ID, port, reply, reply_type, pid, options, status, sigcode,
                         rusage, pid_status);
}

kern_return_t
S_proc_getmsgport (mach_port_t port, mach_port_t reply, mach_msg_type_name_t reply_type, pid_t pid,
                   mach_port_t *message_port, mach_msg_type_name_t *message_port_type)
{
  struct process *self = process_of_port (port), *target;

  if (!self)
    return HURD_EOPNOTSUPP;
  target = process_of_pid (self, pid);
  if (!target)
    return HURD_ESRCH;
  if (post_is_behind (target))
    return HURD_EAGAIN;
  if (target->message_port == MACH_PORT_NULL)
    return add_waiter (WANT_MESSAGE_PORT, self, target->pid, 0, reply, reply_type);
  *message_port = target->message_port;
  *message_port_type = MACH_MSG_TYPE_COPY_SEND;
  return 0;
}

kern_return_t
S_proc_signal_ports (mach_port_t port, pid_t pid, mach_port_t *task, mach_port_t *message_port)
{
  int error = S_proc_pid2task (port, pid, task);

  if (error)
    return error;
  struct process *target = process_of_pid (process_of_port (port), pid);
  *message_port = target->message_port;
  return post_is_behind (target) || *message_port == MACH_PORT_NULL ? HURD_EAGAIN : 0;
}

struct news
{
  struct process *parent;
  pid_t child, group;     /* the child that has changed, and its process group */
  uint32_t vain_searches; /* bits of search_bit */
  int error, status, sigcode;
  rusage_t used;
  pid_t pid;
};

/* Among the waiters that one change concerns, those with equal searches get the same bit.  */
static uint32_t
search_bit (const struct waiter *waiter)
{
  const unsigned children = waiter->pid > 0 ? 0 : waiter->pid == 0 ? 1 : waiter->pid == -1 ? 2 : 3;
  const unsigned changes = (waiter->options & HURD_WEXITED ? 1 : 0)
                           + (waiter->options & HURD_WSTOPPED ? 2 : 0)
                           + (waiter->options & HURD_WCONTINUED ? 4 : 0);

  return 1u << (8 * children + changes);
}

/* Returns true if it is clear without a search that NEWS cannot answer WAITER.  A thousand threads
   can wait.  A search for each of them at each child's end would stop this server for minutes.  */
static bool
is_unconcerned (const struct waiter *waiter, const struct news *news)
{
  return waiter->wanted == WANT_MESSAGE_PORT || waiter->who != news->parent
         || (waiter->pid > 0 && waiter->pid != news->child)
         || (waiter->pid < -1 && waiter->pid != -news->group)
         || news->vain_searches & search_bit (waiter);
}

static bool
has_answer (struct waiter *waiter, void *cookie)
{
  struct news *news = cookie;

  if (is_unconcerned (waiter, news))
    return false;
  /* An exec can end a waiting thread.  The child's status then belongs to the next program.  */
  news->error = port_is_dead (waiter->reply)
                    ? HURD_EINTR
                    : look (waiter->who, waiter->pid, waiter->options, &news->status,
                            &news->sigcode, &news->used, &news->pid);
  if (news->error == HURD_EWOULDBLOCK)
    news->vain_searches |= search_bit (waiter);
  return news->error != HURD_EWOULDBLOCK;
}

void
wait_child_changed (struct process *parent, pid_t child, pid_t group)
{
  struct news news = { parent, child, group };
  struct waiter *waiter;

  while ((waiter = take (has_answer, &news)))
    {
      answer_child (waiter, news.error, news.status, news.sigcode, news.used,
                    news.error ? 0 : news.pid);
      free (waiter);
      news = (struct news){ parent, child, group };
    }
}

static bool
wants_port_of (struct waiter *waiter, void *cookie)
{
  return waiter->wanted == WANT_MESSAGE_PORT && waiter->pid == ((struct process *)cookie)->pid;
}

void
wait_message_port (struct process *process)
{
  struct waiter *waiter;

  while ((waiter = take (wants_port_of, process)))
    {
      answer_message_port (waiter, process->message_port ? 0 : HURD_ESRCH, process->message_port);
      free (waiter);
    }
}

void
wait_cancel (struct process *process, int error)
{
  struct waiter *waiter;

  while ((waiter = take (is_of, process)))
    end_waiter (waiter, error);
}
