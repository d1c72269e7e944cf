/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The signal thread.  It serves the process's message port, receives the exceptions of all threads,
   and keeps the timers.  */
#define _GNU_SOURCE
#include "resources.h"
#include "signals.h"
#include "signal_kick.h"
#include "process.h"
#include "files.h"
#include "mach/priority.h"
#include "prototypes.h"
#include <string.h>
#include <sys/wait.h>
#include <mach/mach_host.h>
#include <mach/task_special_ports.h>
#include <mach/thread_special_ports.h>
#include <hurd/process.h>
#include <hurd/process_identity.h>
#include <hurd/process_request.h>
#include <signal_message.h>
#include "msg_server.h"

boolean_t msg_server (mach_msg_header_t *request, mach_msg_header_t *reply);

/* The signal thread has it while it works, but not while it waits for a message.  */
static posix_lock_t at_work;
/* A wake message is under way.  More of them would leave no room for signals in the port.  */
static bool is_woken;
static bool is_stuck; /* inside signal_thread_serve_faults */

enum {
  SIGNAL_STACK_BYTES = 32768,
  MESSAGE_BYTES = 2048,
  WAKE_MESSAGE_ID = 23199, /* this process sends it to itself, to look at timers and takers */
};

union message
{
  mach_msg_header_t head;
  alignas (16) char bytes[MESSAGE_BYTES];
};

/* A message for the parent of a vfork.  It comes before all that wait in the parent's port.  Its
   size is 0 if there is none.  */
static union message aside;

/* A message ends the signal thread's wait.  Any thread may call this.  */
void
signal_thread_wake (void)
{
  mach_msg_header_t message = {
    .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_MAKE_SEND, 0),
    .msgh_size = sizeof message,
    .msgh_remote_port = signal_state.message_port,
    .msgh_id = WAKE_MESSAGE_ID,
  };

  if (__atomic_exchange_n (&is_woken, true, __ATOMIC_SEQ_CST))
    return;
  /* If the queue is full, the signal thread is about to look anyway.  */
  if (mach_msg (&message, MACH_SEND_MSG | MACH_SEND_TIMEOUT, sizeof message, 0, MACH_PORT_NULL, 0,
                MACH_PORT_NULL)
      == MACH_SEND_TIMED_OUT)
    mach_msg_destroy (&message);
}

/* ---- msg.defs */

/* Tells whether the sender may send SIGNAL.  A sender that has this process's task port may send
   any.  */
static bool
is_permitted (int signal, mach_port_t reference)
{
  if (reference == process_task ())
    return true;
  if (signal == SIGKILL && posix_process.vforked != MACH_PORT_NULL)
    return port_is_dead (posix_process.vforked); /* the process server tells of that death */
  return signal == SIGIO || signal == SIGURG;
}

/* If SIGCHLD is ignored, children that end leave no status behind.  */
static void
forget_children (void)
{
  rusage_t usage;
  int status, code, pid;

  while (posix_process.proc
         && proc_wait (posix_process.proc, -1, HURD_WNOHANG | HURD_WFORGET, &status, &code, &usage,
                       &pid)
                == 0)
    ;
}

bool
signal_children_are_forgotten (void)
{
  const struct kernel_sigaction *children = &signal_state.actions[SIGCHLD];

  return children->handler == SIG_IGN || children->flags & SA_NOCLDWAIT;
}

/* Posts a signal that came by message.  Returns a Hurd error code.  */
static int
arrived (const siginfo_t *info)
{
  if (info->si_signo == SIGCHLD && signal_children_are_forgotten ())
    forget_children ();
  if (info->si_signo == SIGCONT)
    {
      signal_continue_process (signal_stamp (info));
      if (__atomic_exchange_n (&signal_state.stop_waits, false, __ATOMIC_SEQ_CST))
        return HURD_EBUSY; /* the refusal sends SIGCONT after that stop */
    }
  if (info->si_signo == 0)
    return 0;
  switch (signal_post (info))
    {
    case 0:
      return 0;
    case -EBUSY:
      return HURD_EBUSY;
    default:
      return HURD_EAGAIN;
    }
}

kern_return_t
posix_S_msg_sig_post (mach_port_t port, mach_port_t reply, mach_msg_type_name_t reply_type,
                      int number, natural_t code, mach_port_t reference)
{
  int signal = hurd_signal_to_musl (number), error;

  if (number != 0 && signal == 0)
    return HURD_EINVAL;
  if (!is_permitted (signal, reference))
    return HURD_EPERM;
  if (code == SIGNAL_CODE_TAKEN && !signal_state.stop_is_taken)
    signal = 0; /* SIGCONT has overtaken this stop */
  error = arrived (&(siginfo_t){ .si_signo = signal });
  if (error == 0)
    drop_port (reference);
  return error;
}

kern_return_t
posix_S_msg_sig_post_untraced (mach_port_t port, mach_port_t reply, mach_msg_type_name_t reply_type,
                               int number, natural_t code, mach_port_t reference)
{
  return posix_S_msg_sig_post (port, reply, reply_type, number, code, reference);
}

kern_return_t
posix_S_msg_proc_newids (mach_port_t port, mach_port_t task, pid_t parent, pid_t group,
                         int orphaned)
{
  return HURD_EOPNOTSUPP;
}

kern_return_t
posix_S_msg_get_init_port (mach_port_t port, mach_port_t reference, int which, mach_port_t *result,
                           mach_msg_type_name_t *type)
{
  if (reference != process_task ())
    return HURD_EPERM;
  switch (which)
    {
    case INIT_PORT_CWDIR:
      *result = current_directory ();
      break;
    case INIT_PORT_CRDIR:
      *result = root_directory ();
      break;
    default:
      return HURD_EINVAL;
    }
  *type = MACH_MSG_TYPE_MOVE_SEND;
  drop_port (reference);
  return 0;
}

kern_return_t
posix_S_msg_get_fd (mach_port_t port, mach_port_t reference, int fd, mach_port_t *result,
                    mach_msg_type_name_t *type)
{
  if (reference != process_task ())
    return HURD_EPERM;
  *result = fd_share (fd);
  if (*result == MACH_PORT_NULL)
    return HURD_EBADF;
  *type = MACH_MSG_TYPE_MOVE_SEND;
  drop_port (reference);
  return 0;
}

/* ---- signal_message.h */

/* Posts a signal that the process server has sent, and hides its serial number.  */
static int
arrived_from_server (siginfo_t *info)
{
  int serial = info->si_errno, error;

  info->si_errno = 0;
  signal_state.last_serial = serial;
  error = arrived (info);
  if (error == 0 && signal_state.execs) /* or the next program would get it, too */
    proc_took_signals (posix_process.proc, serial);
  return error == HURD_EBUSY ? proc_refuse_signal (posix_process.proc, serial) : error;
}

/* Serves the message as a routine of MIG's would: takes the right in MESSAGE over only on
   success.  */
static int
take_signal_message (const struct signal_message *message)
{
  const mach_msg_type_t info_type = signal_message_info_type ();
  siginfo_t info = message->info;
  int error;

  if (message->head.msgh_size != sizeof *message
      || !(message->head.msgh_bits & MACH_MSGH_BITS_COMPLEX)
      || memcmp (&message->info_type, &info_type, sizeof info_type) != 0
      || message->task_type.msgt_name != MACH_MSG_TYPE_PORT_SEND
      || message->task_type.msgt_number != 1 || !message->task_type.msgt_inline)
    return MIG_BAD_ARGUMENTS;
  if (info.si_signo < 0 || info.si_signo > SIGNAL_MAX)
    return HURD_EINVAL;
  if (!is_permitted (info.si_signo, message->task.name))
    return HURD_EPERM;
  if (message->head.msgh_remote_port == MACH_PORT_NULL && info.si_errno > 0)
    error = arrived_from_server (&info);
  else
    error = arrived (&info);
  /* Nobody may hear a refusal: kill waits only for a while.  */
  if (error == HURD_EBUSY && signal_can_be_kept (&info)
      && proc_keep_signal (posix_process.proc, 0, true, info.si_signo, info.si_code, info.si_pid,
                           info.si_uid, info.si_status, signal_stamp (&info))
             == 0)
    error = 0;
  if (error == 0)
    drop_port (message->task.name);
  return error;
}

/* ---- the signal thread's loop */

/* Handles MESSAGE if vfork began or ended just after it was received.  The parent's message waits
   for the parent.  A sender to a child that has ended learns that the port is dead.  */
static void
set_aside (mach_msg_header_t *message)
{
  if (posix_process.vforked == MACH_PORT_NULL)
    mach_msg_destroy (message);
  else
    memcpy (&aside, message, message->msgh_size);
}

/* Queues the exception MESSAGE again.  A send-once right passes the limit of the queue.  */
static void
put_back (mach_msg_header_t *message)
{
  message->msgh_bits
      = (message->msgh_bits & MACH_MSGH_BITS_COMPLEX)
        | MACH_MSGH_BITS (MACH_MSG_TYPE_MAKE_SEND_ONCE, MACH_MSGH_BITS_REMOTE (message->msgh_bits));
  message->msgh_local_port = message->msgh_remote_port;
  message->msgh_remote_port = signal_state.exception_port;
  mach_msg (message, MACH_SEND_MSG, message->msgh_size, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
}

static void
serve_one (mach_msg_header_t *request, mig_reply_header_t *reply)
{
  if (request->msgh_local_port != signal_state.message_port
      && request->msgh_local_port != signal_state.exception_port)
    {
      set_aside (request);
      return;
    }
  if (request->msgh_id == WAKE_MESSAGE_ID)
    {
      mach_msg_destroy (request);
      return;
    }
  /* A new task can send to the exception port of the task that made it, and it may not be ours.  */
  bool exception = request->msgh_local_port == signal_state.exception_port;
  if (!(exception ? signal_fault_serve (request, &reply->Head, is_stuck)
                  : msg_server (request, &reply->Head)))
    {
      mig_reply_setup (request, &reply->Head);
      if (request->msgh_id == SIGNAL_MESSAGE_ID && !exception)
        reply->RetCode = take_signal_message ((struct signal_message *)request);
    }
  if (reply->RetCode == MIG_NO_REPLY)
    {
      if (exception)
        put_back (request);
      return;
    }
  if (reply->RetCode != KERN_SUCCESS && !(reply->Head.msgh_bits & MACH_MSGH_BITS_COMPLEX))
    {
      request->msgh_remote_port = MACH_PORT_NULL; /* the reply has taken this right */
      mach_msg_destroy (request);
    }
  if (!MACH_PORT_VALID (reply->Head.msgh_remote_port)
      || mach_msg (&reply->Head, MACH_SEND_MSG | MACH_SEND_TIMEOUT, reply->Head.msgh_size, 0,
                   MACH_PORT_NULL, 0, MACH_PORT_NULL)
             != MACH_MSG_SUCCESS)
    mach_msg_destroy (&reply->Head); /* frees the reply's rights and memory */
}

/* Returns false if no whole message has come from PORT within WAIT_MS; -1 is no limit.  REQUEST
   has room for MESSAGE_BYTES.  */
static bool
receive (mach_msg_header_t *request, mach_port_t port, long wait_ms)
{
  mach_msg_return_t result
      = mach_msg (request, MACH_RCV_MSG | (wait_ms < 0 ? 0 : MACH_RCV_TIMEOUT), 0, MESSAGE_BYTES,
                  port, wait_ms < 0 ? 0 : wait_ms, MACH_PORT_NULL);

  return !mach_msg_arrived_broken (result, request) && result == MACH_MSG_SUCCESS;
}

void
signal_thread_serve_faults (void)
{
  const mach_port_t port = signal_state.exception_port;
  union message request, reply;
  mach_port_status_t status;

  if (is_stuck || mach_port_get_receive_status (mach_task_self (), port, &status) != KERN_SUCCESS)
    return;
  is_stuck = true;
  mach_port_move_member (mach_task_self (), port, MACH_PORT_NULL);
  for (unsigned left = status.mps_msgcount; left > 0; left--)
    if (receive (&request.head, port, 0))
      serve_one (&request.head, (mig_reply_header_t *)&reply);
  mach_port_move_member (mach_task_self (), port, signal_state.port_set);
  is_stuck = false;
}

static void
serve (void *unused)
{
  static union message request, reply;

  for (;;)
    {
      __atomic_store_n (&is_woken, false, __ATOMIC_SEQ_CST);
      posix_lock (&at_work);
      signal_hand_on ();
      /* Under the lock, so that a child of vfork does not end between its limit and its time.  */
      long wait_ms = limits_check_processor_time (signal_timers_wait_ms ());
      posix_unlock (&at_work);
      bool has_come
          = receive (&request.head, signal_state.port_set, signal_kicks_wait_ms (wait_ms));
      bool is_aborted = has_come && signal_fault_is_aborted (&request.head);

      if (!posix_try_lock (&at_work))
        {
          /* The lock's holder may be the thread that has faulted.  */
          if (has_come && request.head.msgh_local_port == signal_state.exception_port)
            {
              put_back (&request.head);
              has_come = false;
            }
          posix_lock (&at_work);
        }
      if (aside.head.msgh_size != 0 && posix_process.vforked == MACH_PORT_NULL)
        {
          serve_one (&aside.head, (mig_reply_header_t *)&reply);
          aside.head.msgh_size = 0;
        }
      if (has_come)
        serve_one (&request.head, (mig_reply_header_t *)&reply);
      if (!is_aborted) /* or each kick would abort the next exception, too */
        signal_kicks_repeat ();
      signal_timers_ring ();
      posix_unlock (&at_work);
    }
}

void
signal_thread_pause (void)
{
  posix_lock (&at_work);
  posix_self ()->in_system++;
}

void
signal_thread_go_on (void)
{
  posix_self ()->in_system--;
  posix_unlock (&at_work);
}

bool
signal_thread_is_behind (void)
{
  return aside.head.msgh_size != 0;
}

void
signal_thread_listen (mach_port_t port)
{
  mach_port_move_member (mach_task_self (), signal_state.message_port, MACH_PORT_NULL);
  mach_port_move_member (mach_task_self (), port, signal_state.port_set);
  signal_state.message_port = port;
  __atomic_store_n (&is_woken, false, __ATOMIC_SEQ_CST);
}

void
signal_thread_exec_begins (void)
{
  posix_lock (&at_work);
  signal_state.execs++;
  if ((signal_state.pending | posix_self ()->pending_signals) & SIGNALS_STOPPING)
    signal_state.stop_waits = true;
  if (signal_state.last_serial)
    proc_took_signals (posix_process.proc, signal_state.last_serial);
  signal_state.last_serial = 0;
  posix_unlock (&at_work);
}

void
signal_thread_exec_failed (void)
{
  posix_lock (&at_work);
  if (--signal_state.execs == 0 && posix_process.proc)
    proc_exec_failed (posix_process.proc);
  posix_unlock (&at_work);
  signal_thread_wake ();
}

static mach_port_t
receive_right (void)
{
  mach_port_t port = MACH_PORT_NULL;

  mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, &port);
  mach_port_move_member (mach_task_self (), port, signal_state.port_set);
  return port;
}

void
signal_thread_announce (void)
{
  if (posix_process.proc)
    proc_tell_msgport (posix_process.proc, signal_state.message_port, MACH_MSG_TYPE_MAKE_SEND);
}

static void
take_exceptions (void)
{
  /* The signal thread cannot serve a fault of its own.  The process server ends the process.
     This comes first, because the program's file can be lost between any two calls.  */
  thread_set_special_port (signal_state.thread, THREAD_EXCEPTION_PORT, posix_process.proc);
  mach_port_insert_right (mach_task_self (), signal_state.exception_port,
                          signal_state.exception_port, MACH_MSG_TYPE_MAKE_SEND);
  task_set_special_port (mach_task_self (), TASK_EXCEPTION_PORT, signal_state.exception_port);
  drop_port (signal_state.exception_port);
}

void
signal_thread_stays_prompt (void)
{
  signal_state.is_nice = true;
  if (signal_state.thread != MACH_PORT_NULL)
    thread_priority (signal_state.thread, USUAL_PRIORITY, FALSE);
}

void
signal_thread_start (void)
{
  if (signal_state.thread != MACH_PORT_NULL)
    { /* the boot's first task becomes a process */
      signal_thread_announce ();
      return;
    }
  at_work = signal_state.execs = signal_state.last_serial = 0; /* a fork copies them as they were */
  is_stuck = false;
  aside.head.msgh_size = 0;
  signal_only_thread (posix_self ());
  if (mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_PORT_SET, &signal_state.port_set)
      != KERN_SUCCESS)
    return;
  signal_state.message_port = receive_right ();
  signal_state.exception_port = receive_right ();
  /* The new thread may end the process at once.  The process server refuses that report until
     the program has announced itself.  */
  signal_thread_announce ();
  if (posix_service_thread (serve, NULL, SIGNAL_STACK_BYTES, &signal_state.thread) != KERN_SUCCESS)
    return;
  if (signal_state.is_nice)
    signal_thread_stays_prompt ();
  take_exceptions ();
}
