/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The signal thread.  It serves the process's message port, receives the exceptions of all threads,
   and keeps the timers.  */
#define _GNU_SOURCE
#include "resources.h"
#include "signals.h"
#include "signal_kick.h"
#include "process.h"
#include "files.h"
#include "guard.h"
#include "mach/priority.h"
#include "prototypes.h"
#include <string.h>
#include <sys/wait.h>
#include <mach/exception.h>
#include <mach/mach_host.h>
#include <mach/machine/thread_status.h>
#include <mach/task_special_ports.h>
#include <mach/thread_special_ports.h>
#include <hurd/process.h>
#include <hurd/process_identity.h>
#include <hurd/process_request.h>
#include <signal_message.h>
#include "msg_server.h"
#include "exc_server.h"

boolean_t msg_server (mach_msg_header_t *request, mach_msg_header_t *reply);
boolean_t exc_server (mach_msg_header_t *request, mach_msg_header_t *reply);

/* The signal thread has it while it works, but not while it waits for a message.  */
static posix_lock_t at_work;
/* A wake message is under way.  More of them would leave no room for signals in the port.  */
static bool is_woken;

enum {
  SIGNAL_STACK_BYTES = 32768,
  LAST_STACK_BYTES = 32768, /* for the default action of a child of vfork */
  MESSAGE_BYTES = 2048,
  WAKE_MESSAGE_ID = 23199, /* this process sends it to itself, to look at timers and takers */
};

/* A message for the parent of a vfork.  It comes before all that wait in the parent's port.  Its
   size is 0 if there is none.  */
static union
{
  mach_msg_header_t head;
  char bytes[MESSAGE_BYTES];
} aside __attribute__ ((aligned (16)));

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

/* ---- exceptions */

/* The present message is an exception whose reply port thread_abort has destroyed.  The thread
   faults anew then, unless it was at a breakpoint.  */
static bool is_aborted;

/* Returns the siginfo for an exception.  ADDRESS is used for memory faults only.  */
static siginfo_t
info_of_exception (int exception, int code, unsigned long address, unsigned long instruction)
{
  siginfo_t info = { .si_signo = SIGILL, .si_code = ILL_ILLOPC };

  info.si_addr = (void *)(exception == EXC_BAD_ACCESS ? address : instruction);
  switch (exception)
    {
    case EXC_BAD_ACCESS:
      info.si_signo = code == KERN_MEMORY_ERROR || code == KERN_MEMORY_FAILURE ? SIGBUS : SIGSEGV;
      info.si_code = info.si_signo == SIGBUS           ? BUS_ADRERR
                     : code == KERN_PROTECTION_FAILURE ? SEGV_ACCERR
                                                       : SEGV_MAPERR;
      break;
    case EXC_BAD_INSTRUCTION:
      if (code != EXC_I386_GPFLT && code != EXC_I386_STKFLT)
        break;
      info = (siginfo_t){ .si_signo = SIGSEGV,
                          .si_code
                          = SI_KERNEL }; /* the address is not one that any memory can have */
      break;
    case EXC_ARITHMETIC:
      info.si_signo = SIGFPE;
      info.si_code = code == EXC_I386_DIV    ? FPE_INTDIV
                     : code == EXC_I386_INTO ? FPE_INTOVF
                                             : FPE_FLTINV;
      break;
    case EXC_BREAKPOINT:
      info.si_signo = SIGTRAP;
      info.si_code = code == EXC_I386_SGL ? TRAP_TRACE : TRAP_BRKPT;
      break;
    }
  return info;
}

/* Prints on the kernel's console, so that the message is seen wherever the program's output
   goes.  */
static void
report_crash (int signal, long address, const struct i386_thread_state *state)
{
  posix_debug ("pid %ld (%s): %s at address 0x%lx, rip 0x%lx, rsp 0x%lx\n", sys_getpid (),
               program_invocation_name,
               signal == SIGFPE   ? "arithmetic fault"
               : signal == SIGILL ? "illegal instruction"
                                  : "memory fault",
               address, (unsigned long)state->rip, (unsigned long)state->ursp);
}

/* Makes TARGET run its handler for the fault, or ends the process.  A thread cannot run a handler
   if it faulted IN_SYSTEM: in a system call, or while it was saving its registers.  A child of
   vfork ends by the default action, which its thread takes in place of a handler.  */
static void
take_fault (struct posix_thread *target, bool in_system, const siginfo_t *info, long address,
            const struct i386_thread_state *state)
{
  struct kernel_sigaction *action = &signal_state.actions[info->si_signo];
  bool can_take = target && !in_system,
       handles = action->handler != SIG_DFL && action->handler != SIG_IGN && can_take
                 && !(target->blocked_signals & SIGNAL_BIT (info->si_signo));

  if (!handles)
    {
      report_crash (info->si_signo, address, state);
      if (!can_take || posix_process.vforked == MACH_PORT_NULL)
        {
          /* Another thread may be forking.  A thread that faulted in a system call may hold the
             lock itself.  */
          if (can_take)
            posix_lock (&signal_state.lock);
          signal_die (info->si_signo);
        }
      action->handler = SIG_DFL;
      target->blocked_signals &= ~SIGNAL_BIT (info->si_signo);
      /* The thread's own stack may have caused the fault.  The end of the child restores both.  */
      static char last_stack[LAST_STACK_BYTES] __attribute__ ((aligned (16)));
      action->flags |= SA_ONSTACK;
      target->signal_stack = (stack_t){ .ss_sp = last_stack, .ss_size = sizeof last_stack };
    }
  posix_lock (&signal_state.lock);
  signal_pending_add (target, info);
  posix_unlock (&signal_state.lock);
  signal_inject (target);
}

/* Tells whether a signal was injected into TARGET after its fault, which left STATE.  The thread
   takes that signal first, and faults again.  Another thread may be injecting it at this moment, so
   the thread may still have its old registers.  */
static bool
takes_signal_first (const struct posix_thread *target, int in_system,
                    const struct i386_thread_state *state)
{
  return state->rip == (unsigned long)posix_signal_entry
         || (in_system == THREAD_INJECTED && target->signal_registers.rip == state->rip);
}

/* Serves an exception.  The thread waits in the kernel until the reply, and then goes on as
   signal_inject has arranged.  */
kern_return_t
posix_S_exception_raise (mach_port_t port, mach_port_t thread, mach_port_t task,
                         integer_t exception, integer_t code, long subcode)
{
  struct i386_thread_state state = {};
  mach_msg_type_number_t count = i386_THREAD_STATE_COUNT;

  if (task != mach_task_self ())
    return KERN_FAILURE; /* a fork's child has no exception port yet, so the kernel ends it */
  if ((!is_aborted || exception == EXC_BREAKPOINT) && !posix_guard_recover (thread))
    {
      thread_get_state (thread, i386_REGS_SEGS_STATE, (thread_state_t)&state, &count);
      siginfo_t info = info_of_exception (exception, code, subcode, state.rip);
      struct posix_thread *target = signal_thread_of_port (thread);
      /* Read once: an injection between two looks would pass for a fault in a system call.  */
      int in_system = target ? __atomic_load_n (&target->in_system, __ATOMIC_SEQ_CST) : 0;
      if (!takes_signal_first (target, in_system, &state))
        take_fault (target, in_system, &info, subcode, &state);
    }
  drop_port (thread);
  drop_port (task);
  return KERN_SUCCESS;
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
  is_aborted = exception && request->msgh_remote_port == MACH_PORT_DEAD;
  if (!(exception ? exc_server : msg_server) (request, &reply->Head))
    {
      mig_reply_setup (request, &reply->Head);
      if (request->msgh_id == SIGNAL_MESSAGE_ID && !exception)
        reply->RetCode = take_signal_message ((struct signal_message *)request);
    }
  if (reply->RetCode == MIG_NO_REPLY)
    return;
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

static void
serve (void *unused)
{
  static char request[MESSAGE_BYTES] __attribute__ ((aligned (16))),
      reply[MESSAGE_BYTES] __attribute__ ((aligned (16)));

  for (;;)
    {
      __atomic_store_n (&is_woken, false, __ATOMIC_SEQ_CST);
      posix_lock (&at_work);
      signal_hand_on ();
      /* Under the lock, so that a child of vfork does not end between its limit and its time.  */
      long wait_ms = limits_check_processor_time (signal_timers_wait_ms ());
      posix_unlock (&at_work);
      wait_ms = signal_kicks_wait_ms (wait_ms);
      mach_msg_return_t result = mach_msg (
          (mach_msg_header_t *)request, MACH_RCV_MSG | (wait_ms < 0 ? 0 : MACH_RCV_TIMEOUT), 0,
          sizeof request, signal_state.port_set, wait_ms < 0 ? 0 : wait_ms, MACH_PORT_NULL);

      posix_lock (&at_work);
      if (aside.head.msgh_size != 0 && posix_process.vforked == MACH_PORT_NULL)
        {
          serve_one (&aside.head, (mig_reply_header_t *)reply);
          aside.head.msgh_size = 0;
        }
      is_aborted = false;
      if (!mach_msg_arrived_broken (result, (mach_msg_header_t *)request)
          && result == MACH_MSG_SUCCESS)
        serve_one ((mach_msg_header_t *)request, (mig_reply_header_t *)reply);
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
}
void
signal_thread_go_on (void)
{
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
