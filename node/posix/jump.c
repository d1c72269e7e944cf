/* SPDX-License-Identifier: GPL-2.0-or-later */
/* longjmp, which siglongjmp uses too.

   Handlers run in the middle of a system call if a server's answer is late (mach_msg.c).  A handler
   that jumps out of that call must end it.  Otherwise the call would keep its file open after
   close, with its locks, and the server would believe that its client still waits.

   sem_wait has a cleanup record on the stack.  The jump drops the records of the frames that it
   leaves, or the thread's end would call through them.  */
#define _GNU_SOURCE
#include "files.h"
#include "pthread_impl.h"
#include "signals.h"
#include <setjmp.h>

enum { STACK_POINTER = 6 }; /* its place in musl's jmp_buf */

/* Tells whether a jump to the stack pointer TARGET leaves FRAME.  The alternate stack can lie at
   any address.  */
static bool
leaves (unsigned long frame, unsigned long target)
{
  bool from_alternate = signal_stack_state (frame).ss_flags == SS_ONSTACK;
  bool to_alternate = signal_stack_state (target).ss_flags == SS_ONSTACK;

  return from_alternate == to_alternate ? target > frame : from_alternate;
}

void
signal_end_late_request (void)
{
  struct posix_thread *self = posix_self ();

  /* No further handler may run while this thread locks the descriptors.  */
  __atomic_add_fetch (&self->in_system, 1, __ATOMIC_SEQ_CST);
  const struct late_request late = self->late;
  self->late = (struct late_request){ .frame = late.outer_frame };
  if (late.reply_port != MACH_PORT_NULL)
    mach_port_mod_refs (mach_task_self (), late.reply_port, MACH_PORT_RIGHT_RECEIVE, -1);
  if (late.open_port)
    open_port_put (late.open_port);
  if (--self->in_system == 0 && posix_signals_deliverable ())
    signals_take (NULL);
}

void
longjmp (jmp_buf place, int value)
{
  const struct late_request *late = &posix_self ()->late;
  const unsigned long target = place->__jb[STACK_POINTER];
  pthread_t self = __pthread_self ();

  while (self->cancelbuf && leaves ((unsigned long)self->cancelbuf, target))
    self->cancelbuf = self->cancelbuf->__next;
  while (late->frame && leaves (late->frame, target))
    signal_end_late_request ();
  _longjmp (place, value);
}
