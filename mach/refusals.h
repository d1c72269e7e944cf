/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps a memory object alive while this machine's kernel may have a refused page of it.

   memory_object_data_error leaves a page without data in the object, until a thread touches it.
   The thread that asked may be gone.  GNU Mach panics if the object then ends while its pager
   lives, and no message of a pager removes such a page.

   So this task maps the object before each refusal; that mapping is a hold.  A thread ends the hold
   when the object has no refused page.  If no other mapping is left, the thread touches the refused
   pages itself.  An object therefore ends up to REFUSALS_LOOK_MS late.

   A refused page also fails the next access, even if the pager has data by then.  So the thread
   touches the pages of a small mapped object too, 2 + EXTRA_LOOKS looks after its last refusal.

   There is one hold for each object at most.  The thread ends with the last hold.  Any thread may
   call the functions.  */
#ifndef DR_MACH_REFUSALS_H
#define DR_MACH_REFUSALS_H

#include <mach.h>
#include <pthread.h>
#include <stdbool.h>

struct hold;

/* The caller fills in the functions and initializes the lock, and may set EXTRA_LOOKS.  The rest is
   zero at first.  The structure must live as long as the task.  */
struct refusals
{
  /* Reads the byte at ADDRESS, and survives if that fails.  */
  void (*touch) (const void *address);
  /* Takes pages out of memory, because the kernel cannot list those of OBJECT, whose name port is
     NAME.  It need not wait for the result.  */
  void (*shrink) (struct refusals *refusals, mach_port_t object, mach_port_t name);
  pthread_mutex_t lock;
  unsigned extra_looks; /* a mapped object keeps its refused pages so much longer */
  struct hold *holds;
  bool watched; /* the thread runs */
};

/* Call this before memory_object_data_error.  OBJECT is a send right to the memory object, and NAME
   one to the kernel's name port for it.  Both stay the caller's.  NULL: the object has ended, or
   there is no memory or no thread, so nothing protects the kernel.  */
struct hold *refusals_begin (struct refusals *refusals, mach_port_t object, mach_port_t name);

/* Call this after the refusal, with the result of refusals_begin.  */
void refusals_end (struct refusals *refusals, struct hold *hold);

#endif
