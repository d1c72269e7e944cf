/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The signal thread turns the exceptions of the other threads into signals.  */
#define _GNU_SOURCE
#include "signals.h"
#include "files.h"
#include "guard.h"
#include "process.h"
#include "prototypes.h"
#include <errno.h>
#include <mach/exception.h>
#include <mach/machine/thread_status.h>
#include "exc_server.h"

boolean_t exc_server (mach_msg_header_t *request, mach_msg_header_t *reply);

enum { LAST_STACK_BYTES = 32768 }; /* for the default action of a child of vfork */

/* Facts about the exception that is being served.  MIG's stub does not pass them on.  */
static struct serving
{
  bool is_aborted; /* see signal_fault_is_aborted */
  bool is_stuck;   /* see signal_fault_serve */
} serving;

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
   vfork ends by the default action, which its thread takes in place of a handler.
   False: the signal thread is stuck, so the fault must be queued again.  */
static bool
take_fault (struct posix_thread *target, bool in_system, const siginfo_t *info, long address,
            const struct i386_thread_state *state)
{
  struct kernel_sigaction *action = &signal_state.actions[info->si_signo];
  bool can_take = target && !in_system,
       handles = action->handler != SIG_DFL && action->handler != SIG_IGN && can_take
                 && !(target->blocked_signals & SIGNAL_BIT (info->si_signo));
  bool ends = !handles && (!can_take || posix_process.vforked == MACH_PORT_NULL);

  if (serving.is_stuck && !ends)
    return false;
  if (!handles)
    {
      report_crash (info->si_signo, address, state);
      if (ends)
        {
          /* Another thread may be forking.  A thread that faulted in a system call may hold the
             lock itself.  */
          if (can_take && !serving.is_stuck)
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
  return true;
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
  if ((!serving.is_aborted || exception == EXC_BREAKPOINT) && !posix_guard_recover (thread))
    {
      thread_get_state (thread, i386_REGS_SEGS_STATE, (thread_state_t)&state, &count);
      siginfo_t info = info_of_exception (exception, code, subcode, state.rip);
      struct posix_thread *target = signal_thread_of_port (thread);
      /* Read once: an injection between two looks would pass for a fault in a system call.  */
      int in_system = target ? __atomic_load_n (&target->in_system, __ATOMIC_SEQ_CST) : 0;
      if (!takes_signal_first (target, in_system, &state)
          && !take_fault (target, in_system, &info, subcode, &state))
        return MIG_NO_REPLY;
    }
  drop_port (thread);
  drop_port (task);
  return KERN_SUCCESS;
}

bool
signal_fault_is_aborted (const mach_msg_header_t *message)
{
  return message->msgh_local_port == signal_state.exception_port
         && message->msgh_remote_port == MACH_PORT_DEAD;
}

bool
signal_fault_serve (mach_msg_header_t *request, mach_msg_header_t *reply, bool is_stuck)
{
  const struct serving outer = serving;

  serving = (struct serving){ signal_fault_is_aborted (request), is_stuck };
  bool is_known = exc_server (request, reply);
  serving = outer;
  return is_known;
}
