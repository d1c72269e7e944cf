/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The stacks that signal handlers run on: the thread's own, or the one that sigaltstack named.  */
#define _GNU_SOURCE
#include "signals.h"
#include "regions.h"

enum { CALL_STACK_BYTES = 8192 }; /* enough for nearly every system call */

/* Calls HANDLER with the stack that ends at TOP.  */
void posix_call_on_stack (int signal, siginfo_t *info, void *context,
                          void (*handler) (int, siginfo_t *, void *), void *top);

__asm__ (".text\n"
         ".globl posix_call_on_stack\n"
         "posix_call_on_stack:\n"
         "	push %rbp\n"
         "	mov %rsp, %rbp\n"
         "	mov %r8, %rsp\n"
         "	and $-16, %rsp\n"
         "	call *%rcx\n"
         "	mov %rbp, %rsp\n"
         "	pop %rbp\n"
         "	ret\n");

static bool
is_on_stack (const stack_t *stack, unsigned long stack_pointer)
{
  return stack_pointer - (unsigned long)stack->ss_sp <= stack->ss_size && stack->ss_size > 0;
}

/* Returns the end of the stack for SIGNAL's handler, if THREAD must change to another stack than
   that of STACK_POINTER; otherwise NULL.  */
static void *
signal_stack_top (const struct posix_thread *thread, int signal, unsigned long stack_pointer)
{
  const stack_t *stack = &thread->signal_stack;

  if (!(signal_state.actions[signal].flags & SA_ONSTACK) || stack->ss_size == 0
      || is_on_stack (stack, stack_pointer))
    return NULL;
  return (char *)stack->ss_sp + stack->ss_size;
}

/* Asks the kernel, because the signal thread may not fault.  */
bool __attribute__ ((noipa))
signal_stack_has_room (unsigned long stack_pointer)
{
  struct region at = { .end = stack_pointer - CALL_STACK_BYTES };

  do
    {
      vm_address_t address = at.end;

      if (!region_from (address, &at) || at.start > address || !(at.prot & VM_PROT_WRITE))
        return false;
    }
  while (at.end < stack_pointer);
  return true;
}

void *
signal_stack_entry (const struct posix_thread *thread, int signal, unsigned long stack_pointer)
{
  void *top = signal_stack_top (thread, signal, stack_pointer),
       *for_overflow = signal_stack_top (thread, SIGSEGV, stack_pointer);

  return top || !for_overflow || signal_stack_has_room (stack_pointer) ? top : for_overflow;
}

bool
signal_stack_is_wrong (unsigned long stack_pointer)
{
  const struct posix_thread *self = posix_self ();
  const stack_t *stack = &self->signal_stack;

  /* Code that ran just above the alternate stack has no other room for a handler.  */
  if (!is_on_stack (stack, (unsigned long)__builtin_frame_address (0))
      || stack_pointer - (unsigned long)stack->ss_sp <= stack->ss_size + CALL_STACK_BYTES)
    return false;
  const struct kernel_sigaction *next
      = &signal_state.actions[signal_pending_next (self, signals_deliverable_to (self))];
  return next->handler != SIG_DFL && next->handler != SIG_IGN && !(next->flags & SA_ONSTACK)
         && signal_stack_has_room (stack_pointer);
}

void
signal_stack_probe (void)
{
  const volatile char *here = __builtin_frame_address (0);

  if (signal_stack_top (posix_self (), SIGSEGV, (unsigned long)here))
    for (long depth = POSIX_PAGE_SIZE; depth <= CALL_STACK_BYTES; depth += POSIX_PAGE_SIZE)
      (void)here[-depth];
}

stack_t
signal_stack_state (unsigned long stack_pointer)
{
  stack_t stack = posix_self ()->signal_stack;

  stack.ss_flags = stack.ss_size == 0                    ? SS_DISABLE
                   : is_on_stack (&stack, stack_pointer) ? SS_ONSTACK
                                                         : 0;
  return stack;
}

void
signal_call_handler (void (*handler) (int), siginfo_t *info, void *context)
{
  /* A handler without SA_SIGINFO reads only the first of these three arguments.  */
  void (*full) (int, siginfo_t *, void *) = (void (*) (int, siginfo_t *, void *)) (void *)handler;
  void *top = signal_stack_top (posix_self (), info->si_signo,
                                (unsigned long)__builtin_frame_address (0));

  if (top)
    posix_call_on_stack (info->si_signo, info, context, full, top);
  else
    full (info->si_signo, info, context);
}

long
sys_sigaltstack (const stack_t *new, stack_t *old)
{
  stack_t now = signal_stack_state ((unsigned long)__builtin_frame_address (0));
  stack_t wanted = new ? *new : (stack_t){ 0 };

  if (old)
    *old = now;
  if (!new)
    return 0;
  if (now.ss_flags == SS_ONSTACK)
    return -EPERM;
  if (wanted.ss_flags & ~SS_DISABLE)
    return -EINVAL;
  if (wanted.ss_flags & SS_DISABLE)
    wanted = (stack_t){ 0 };
  else if (wanted.ss_size < MINSIGSTKSZ)
    return -ENOMEM;
  posix_self ()->signal_stack = wanted;
  return 0;
}
