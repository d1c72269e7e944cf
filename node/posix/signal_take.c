/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Takes signals: chooses one, sets the mask and runs the handler.  */
#define _GNU_SOURCE
#include "signals.h"
#include "process.h"
#include "prototypes.h"
#include "sockets.h"
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <ucontext.h>
#include <mach/machine/thread_status.h>

struct taken
{
  int signal;
  struct kernel_sigaction action;
  unsigned long mask_before;
  siginfo_t info;
};

static bool
is_ignored (int signal, const struct kernel_sigaction *action)
{
  if (action->handler == SIG_IGN)
    return true;
  return action->handler == SIG_DFL && SIGNAL_BIT (signal) & SIGNALS_IGNORED;
}

/* Removes the next signal that the thread can take, and sets the mask for its handler.  A
   signal stays pending if posix_signal_entry must first return to the stack of REGISTERS.  */
static bool
take_one (struct taken *taken, const struct i386_thread_state *registers)
{
  struct posix_thread *self = posix_self ();
  int signal = 0;

  posix_lock (&signal_state.lock);
  if (!registers || !signal_stack_is_wrong (registers->ursp))
    signal = signal_pending_take (signals_deliverable_to (self) & ~self->blocked_signals,
                                  &taken->info);
  if (signal)
    {
      struct kernel_sigaction *action = &signal_state.actions[signal];

      if (SIGNAL_BIT (signal) & SIGNALS_STOPPING)
        signal_state.stop_is_taken = true;
      taken->signal = signal;
      taken->action = *action;
      taken->mask_before = self->blocked_signals;
      if (action->handler != SIG_DFL && action->handler != SIG_IGN)
        {
          signals_set_mask (self->blocked_signals | action->mask
                            | (action->flags & SA_NODEFER ? 0 : SIGNAL_BIT (signal)));
          if (action->flags & SA_RESETHAND)
            action->handler = SIG_DFL;
        }
    }
  posix_unlock (&signal_state.lock);
  return signal != 0;
}

static const int register_places[][2] = {
#define PLACE(reg, name) { reg, offsetof (struct i386_thread_state, name) }
  PLACE (REG_R8, r8),   PLACE (REG_R9, r9),   PLACE (REG_R10, r10), PLACE (REG_R11, r11),
  PLACE (REG_R12, r12), PLACE (REG_R13, r13), PLACE (REG_R14, r14), PLACE (REG_R15, r15),
  PLACE (REG_RDI, rdi), PLACE (REG_RSI, rsi), PLACE (REG_RBP, rbp), PLACE (REG_RBX, rbx),
  PLACE (REG_RDX, rdx), PLACE (REG_RAX, rax), PLACE (REG_RCX, rcx), PLACE (REG_RSP, ursp),
  PLACE (REG_RIP, rip), PLACE (REG_EFL, rfl),
#undef PLACE
};
enum { REGISTER_PLACES = sizeof register_places / sizeof *register_places };

/* REGISTERS is NULL in a system call.  The context then shows the caller of this function, so that
   a handler can walk the stack.  */
static __attribute__ ((noinline)) void
fill_context (ucontext_t *context, unsigned long mask, const struct i386_thread_state *registers)
{
  const unsigned long *frame = __builtin_frame_address (0);
  const struct i386_thread_state caller
      = { .rbp = frame[0], .rip = frame[1], .ursp = (unsigned long)(frame + 2) };

  if (!registers)
    registers = &caller;
  memset (context, 0, sizeof *context);
  memcpy (&context->uc_sigmask, &mask, sizeof mask);
  context->uc_stack = signal_stack_state (registers->ursp);
  for (int i = 0; i < REGISTER_PLACES; i++)
    memcpy (&context->uc_mcontext.gregs[register_places[i][0]],
            (const char *)registers + register_places[i][1], sizeof (long));
}

/* The kernel can panic at a system call with one of these flags of the processor.  */
enum { TRAP_FLAG = 0x100, NT_FLAG = 0x4000 };

/* A handler may change CONTEXT, and so the registers and the mask with which its thread goes
   on.  */
static void
use_context (const ucontext_t *context, struct i386_thread_state *registers)
{
  unsigned long mask;

  memcpy (&mask, &context->uc_sigmask, sizeof mask);
  signals_set_mask (mask);
  for (int i = 0; registers && i < REGISTER_PLACES; i++)
    memcpy ((char *)registers + register_places[i][1],
            &context->uc_mcontext.gregs[register_places[i][0]], sizeof (long));
  if (registers)
    registers->rfl &= ~(TRAP_FLAG | NT_FLAG);
}

/* The modes and flags of the floating point units, and the top of the x87 stack.  */
struct float_environment
{
  unsigned x87[7], sse;
};

/* Saves the environment in *BEFORE, and sets the one with which a program starts.  */
static void
reset_float_environment (struct float_environment *before)
{
  static const unsigned sse_default = 0x1f80; /* all exceptions masked, round to nearest */

  __asm__ volatile ("fnstenv %0; stmxcsr %1; fninit; ldmxcsr %2"
                    : "=m"(before->x87), "=m"(before->sse)
                    : "m"(sse_default));
}

static void
restore_float_environment (const struct float_environment *before)
{
  __asm__ volatile ("fldenv %0; ldmxcsr %1" : : "m"(before->x87), "m"(before->sse));
}

/* Runs a handler.  It may make system calls, be interrupted, or leave by longjmp.  So the thread
   counts as outside of any system call meanwhile.  */
static void
run_handler (struct taken *taken, struct i386_thread_state *registers)
{
  struct posix_thread *self = posix_self ();
  int in_system = self->in_system, interruptible = self->interruptible, handled = self->handled;
  int is_put_off = self->is_put_off, restarts = self->restarts, is_patient = self->is_patient;
  mach_port_t takes_from = self->takes_from;
  bool has_forsaken = self->has_forsaken;
  enum call_stage stage = self->stage;
  struct lock_turn turn = self->turn;
  struct float_environment environment;
  ucontext_t context;

  fill_context (&context, taken->mask_before, registers);
  reset_float_environment (&environment);
  self->in_system = self->interruptible = self->interrupted = self->is_patient = 0;
  self->takes_from = MACH_PORT_NULL;
  self->turn.reservation = NULL;
  signal_call_handler (taken->action.handler, &taken->info, &context);
  self->in_system = in_system;
  self->interruptible = interruptible;
  self->handled = handled;
  self->is_put_off = is_put_off;
  self->restarts = restarts;
  self->is_patient = is_patient;
  self->takes_from = takes_from;
  self->has_forsaken = has_forsaken;
  self->stage = stage;
  self->turn = turn;
  restore_float_environment (&environment);
  use_context (&context, registers);
}

static void
default_action (int signal)
{
  if (SIGNAL_BIT (signal) & SIGNALS_STOPPING)
    {
      process_signal_self (signal); /* only the signal thread can stop all others */
      return;
    }
  if (posix_process.vforked == MACH_PORT_NULL)
    {
      struct posix_thread *self = posix_self ();

      /* No handler may run on this thread any more: it would wait for the lock.  */
      self->interruptible = self->interrupted = 0;
      self->in_system = 1;
      posix_lock (&signal_state.lock); /* another thread may be forking */
    }
  signal_die (signal);
}

/* The process also ends if it blocks or ignores SIGABRT, or if the handler returns.  */
void
abort (void)
{
  raise (SIGABRT);
  signals_set_mask (-1ul);
  for (;;)
    default_action (SIGABRT);
}

/* If MASK is not NULL, the first handler returns to that mask.  */
static bool
take_all (struct i386_thread_state *registers, const unsigned long *mask)
{
  struct taken taken;
  bool restart = true;

  while (take_one (&taken, registers))
    {
      if (is_ignored (taken.signal, &taken.action))
        continue;
      if (taken.action.handler == SIG_DFL)
        {
          default_action (taken.signal);
          continue;
        }
      if (!(taken.action.flags & SA_RESTART))
        restart = false;
      if (mask)
        taken.mask_before = *mask;
      if (mask && posix_signals_deliverable ())
        take_all (registers, NULL); /* these signals interrupt the handler before it begins */
      mask = NULL;
      posix_self ()->handlers++;
      posix_self ()->sigints += taken.signal == SIGINT;
      posix_self ()->urgent_signals += !!(SIGNAL_BIT (taken.signal) & SIGNALS_URGENT);
      run_handler (&taken, registers);
    }
  return restart;
}

/* The thread counts as inside of a system call, because a signal that is injected into take_one
   would wait for the thread's own lock.  Nobody injects a signal meanwhile, so it looks again.  */
bool
signals_take (struct i386_thread_state *registers)
{
  struct posix_thread *self = posix_self ();
  bool restart = true;

  do
    {
      self->in_system++;
      restart &= take_all (registers, NULL);
    }
  while (--self->in_system == 0 && posix_signals_deliverable ());
  return restart;
}

void
signals_take_and_restore (unsigned long mask)
{
  take_all (NULL, &mask);
  signals_set_mask (mask);
}

/* Tells whether any handler ends the call, and nothing but a handler.  */
static bool
ends_by_handler (long number)
{
  switch (number)
    {
    case SYS_poll:
    case SYS_ppoll:
    case SYS_select:
    case SYS_pselect6:
    case SYS_nanosleep:
    case SYS_clock_nanosleep:
    case SYS_pause:
    case SYS_rt_sigsuspend:
    case SYS_msgsnd:
    case SYS_msgrcv:
      return true;
    default:
      return false;
    }
}

bool
signals_resume_wait (long number, unsigned handlers_before)
{
  struct posix_thread *self = posix_self ();

  /* A server's thread can stay interrupted on purpose (forsake.h).  */
  if (!ends_by_handler (number) || self->interrupted)
    return false;
  signals_take (NULL);
  if (self->handlers != handlers_before)
    return false;
  self->handled = self->has_forsaken = 0;
  self->is_resumed = true;
  return true;
}

/* Tells whether the call returns EINTR even if the handler has SA_RESTART.  The listed ones can
   also do so without a handler, as on Linux.  */
static bool
never_restarts (long number)
{
  switch (number)
    {
    case SYS_epoll_pwait:
    case SYS_epoll_wait:
    case SYS_rt_sigtimedwait:
    case SYS_semop:
    case SYS_semtimedop:
    case SYS_close:
      return true;
    default:
      return ends_by_handler (number);
    }
}

/* Tells whether the call may return EINTR at all: it can wait for something, or POSIX allows it.
   Programs do not expect EINTR from stat or kill, for example.  */
static bool
may_end_early (long number)
{
  switch (number)
    {
    case SYS_read:
    case SYS_readv:
    case SYS_pread64:
    case SYS_preadv:
    case SYS_preadv2:
    case SYS_write:
    case SYS_writev:
    case SYS_pwrite64:
    case SYS_pwritev:
    case SYS_pwritev2:
    case SYS_open:
    case SYS_openat:
    case SYS_creat:
    case SYS_wait4:
    case SYS_waitid:
    case SYS_connect:
    case SYS_accept:
    case SYS_accept4:
    case SYS_sendfile:
    case SYS_copy_file_range:
    case SYS_sendto:
    case SYS_sendmsg:
    case SYS_sendmmsg:
    case SYS_recvfrom:
    case SYS_recvmsg:
    case SYS_recvmmsg:
    case SYS_fcntl:
    case SYS_flock:
    case SYS_fsync:
    case SYS_fdatasync:
    case SYS_ftruncate:
    case SYS_ioctl:
    case SYS_futex:
    case SYS_mq_timedsend:
    case SYS_mq_timedreceive:
      return true;
    default:
      return never_restarts (number);
    }
}

/* Tells whether the call waits for the socket FD with a time limit.  A restart would renew the
   limit, so the call returns EINTR, as on Linux.  */
static bool
has_socket_limit (long number, int fd)
{
  switch (number)
    {
    case SYS_read:
    case SYS_readv:
    case SYS_preadv2:
    case SYS_recvfrom:
    case SYS_recvmsg:
    case SYS_recvmmsg:
    case SYS_accept:
    case SYS_accept4:
      return socket_has_time_limit (fd, SO_RCVTIMEO);
    case SYS_write:
    case SYS_writev:
    case SYS_pwritev2:
    case SYS_sendto:
    case SYS_sendmsg:
    case SYS_sendmmsg:
    case SYS_sendfile:
    case SYS_connect:
      return socket_has_time_limit (fd, SO_SNDTIMEO);
    default:
      return false;
    }
}

bool
signals_restart_call (long number, long first_argument, unsigned urgent_before)
{
  const struct posix_thread *self = posix_self ();
  const bool has_forsaken = self->has_forsaken;
  const unsigned sigints = self->sigints;
  bool restart = (signals_take (NULL) && !(self->handled & HANDLED_END)) || self->is_put_off;

  /* The user's ^C ends any call whose server is silent, as on an interruptible NFS mount.  */
  if (!restart && has_forsaken && self->sigints != sigints)
    return false;
  /* Programs expect EINTR only from the open of a pipe or a terminal, not from a slow lookup.  */
  if (has_forsaken && self->urgent_signals == urgent_before
      && (number == SYS_open || number == SYS_openat || number == SYS_creat))
    return true;
  if (restart && !self->is_put_off)
    {
      if (has_socket_limit (number, first_argument))
        return false;
      restart = signals_take (NULL); /* more may have come during that question */
    }
  return restart ? !never_restarts (number) : !may_end_early (number);
}
