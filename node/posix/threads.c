/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Threads: how musl's clone starts one, and how one ends.  */
#define _GNU_SOURCE
#include <sched.h>
#include <stdarg.h>
#include <string.h>
#include <stdint.h>
#include <sys/membarrier.h>
#include <sys/prctl.h>
#include <unistd.h>
#include <mach/machine/thread_status.h>
#include <mach/gnumach.h>
#include "files.h"
#include "guard.h"
#include "posix.h"
#include "process.h"
#include "robust.h"
#include "signals.h"
#include "thread_list.h"
#include "pthread_impl.h"

static_assert (sizeof (struct posix_thread) <= POSIX_AREA_WORDS * sizeof (long),
               "posix_thread outgrew its room");

enum {
  INITIAL_FLAGS = 0x200, /* interrupts are enabled */
  FS_BASE_WORDS = sizeof (struct i386_fsgs_base_state) / sizeof (int),
  EXIT_BLOCK_SIZE = 2 * POSIX_PAGE_SIZE,
  TID_FIRST = 1 << 29,
  TID_COUNT = 1 << 28,
};

unsigned posix_last_tid; /* 0 before the first; tests set it */

/* The descriptor of the first thread until libc has made the real one.  RPCs need it.  */
static struct pthread stand_in;

struct posix_thread *
posix_self (void)
{
  return (struct posix_thread *)__pthread_self ()->posix_area;
}

static struct posix_thread *
posix_of (pthread_t thread)
{
  return (struct posix_thread *)thread->posix_area;
}

static int
set_thread_pointer (const void *pointer)
{
  struct i386_fsgs_base_state base = { .fs_base = (unsigned long)pointer };
  return thread_set_self_state (i386_FSGS_BASE_STATE, &base, FS_BASE_WORDS);
}

void posix_stand_in_thread (void);
void
posix_stand_in_thread (void)
{
  stand_in.self = &stand_in;
  stand_in.locale = &libc.global_locale;
  set_thread_pointer (&stand_in);
  /* posix_self() cannot be used here: the compiler may read the thread pointer before it is
     set.  */
  posix_of (&stand_in)->thread = mach_thread_self ();
}

/* musl calls this once, with the main thread's final descriptor.  */
int
__set_thread_area (void *pointer)
{
  memcpy (((pthread_t)pointer)->posix_area, stand_in.posix_area, sizeof stand_in.posix_area);
  return set_thread_pointer (pointer) ? -1 : 0;
}

/* Returns a new thread's id.  musl writes the id of a mutex's owner into the mutex, which any
   process of the cluster may share.  So each process starts to count at a random number of 28 bits.
   Two processes with a hundred threads each then have an id in common once in a million pairs.  Bit
   29 is set, so no id is a pid.  Bit 28 is clear, because pthread_getcpuclockid needs the room.  */
static int
new_tid (void)
{
  unsigned seen = __atomic_load_n (&posix_last_tid, __ATOMIC_RELAXED), next;

  do
    {
      next = seen + 1;
      if (seen == 0)
        posix_random (&next, sizeof next);
      next = TID_FIRST + next % TID_COUNT;
    }
  while (!__atomic_compare_exchange_n (&posix_last_tid, &seen, next, true, __ATOMIC_RELAXED,
                                       __ATOMIC_RELAXED));
  return next;
}

/* Like new_tid, but skips the ids of living threads: the count goes round.  pthread_create holds
   the lock of the thread list.  */
static int
unused_tid (void)
{
  int tid;

  do
    tid = new_tid ();
  while (signal_thread_of_tid (tid) != NULL);
  return tid;
}

long
sys_set_tid_address (volatile int *address)
{
  posix_self ()->clear_tid = address;
  return sys_gettid ();
}

long
sys_gettid (void)
{
  struct posix_thread *self = posix_self ();

  if (self->tid == 0)
    self->tid = new_tid ();
  return self->tid;
}

long
sys_sched_yield (void)
{
  thread_switch (MACH_PORT_NULL, SWITCH_NONE, 0);
  return 0;
}

long
sys_sched_getaffinity (int pid, size_t size, void *mask)
{
  if (size < sizeof (long))
    return -EINVAL;
  if (pid && sys_sched_getscheduler (pid) < 0)
    return -ESRCH;
  *(long *)mask = 1; /* musl clears the rest */
  return sizeof (long);
}

/* All threads run on processor 0.  */
long
sys_getcpu (unsigned *processor, unsigned *memory_node)
{
  if (processor)
    *processor = 0;
  if (memory_node)
    *memory_node = 0;
  return 0;
}

long
sys_sched_setaffinity (int id, size_t size, const void *mask)
{
  if (id && sys_sched_getscheduler (id) < 0)
    return -ESRCH;
  return size > 0 && *(const char *)mask & 1 ? 0 : -EINVAL;
}

/* Threads that share one processor see all changes of memory in order.  */
long
sys_membarrier (int command, int flags)
{
  enum {
    BARRIER = MEMBARRIER_CMD_PRIVATE_EXPEDITED,
    REGISTER = MEMBARRIER_CMD_REGISTER_PRIVATE_EXPEDITED
  };

  if (flags)
    return -EINVAL;
  if (command == MEMBARRIER_CMD_QUERY)
    return BARRIER | REGISTER;
  return command == BARRIER || command == REGISTER ? 0 : -EINVAL;
}

/* musl calls this to change the user's ids in each thread.  Here they belong to the process, so one
   call is enough.  */
void
__synccall (void (*function) (void *), void *argument)
{
  function (argument);
}

kern_return_t
posix_thread_setup (mach_port_t thread, void *function, void *stack_top, const void *pointer,
                    long arg1, long arg2)
{
  struct i386_thread_state state;
  memset (&state, 0, sizeof state);
  state.rip = (unsigned long)function;
  /* A function starts with the stack pointer 8 below a multiple of 16, as after a call.  */
  state.ursp = ((unsigned long)stack_top & -16ul) - 8;
  state.rdi = arg1;
  state.rsi = arg2;
  state.rfl = INITIAL_FLAGS;
  /* With this flavor the kernel chooses the segment registers itself.  */
  kern_return_t error = thread_set_state (thread, i386_THREAD_STATE, (thread_state_t)&state,
                                          i386_THREAD_STATE_COUNT);
  if (error || !pointer)
    return error;
  struct i386_fsgs_base_state base = { .fs_base = (unsigned long)pointer };
  return thread_set_state (thread, i386_FSGS_BASE_STATE, (thread_state_t)&base, FS_BASE_WORDS);
}

static void
thread_main (int (*function) (void *), void *argument)
{
  floating_point_load (&posix_self ()->inherited);
  function (argument);
  sys_exit (0);
}

void __post_Fork (int result);

/* As _Fork, but posix_spawn holds musl's lock for abort already.  The parent keeps it, so no other
   thread's child inherits posix_spawn's pipe.  */
static int
fork_for_spawn (void)
{
  int pid = posix_syscall (SYS_fork, 0, 0, 0, 0, 0, 0);

  if (pid == 0)
    __post_Fork (0);
  return pid;
}

/* Runs FUNCTION in a child, for posix_spawn.  Returns the child's pid when the child has executed a
   program or has ended; or -errno.  */
static int
spawn (int (*function) (void *), void *argument)
{
  jmp_buf parent;
  int pid = setjmp (parent);

  if (pid == 0 && !vfork_begin (parent))
    pid = fork_for_spawn ();
  if (pid == 0)
    posix_syscall (SYS_exit_group, function (argument), 0, 0, 0, 0, 0);
  return pid < 0 ? -EAGAIN : pid;
}

static int
fork_and_call (int (*function) (void *), void *argument)
{
  long pid = posix_syscall (SYS_fork, 0, 0, 0, 0, 0, 0);

  if (pid == 0)
    posix_syscall (SYS_exit_group, function (argument), 0, 0, 0, 0, 0);
  return pid;
}

int
__clone (int (*function) (void *), void *stack, int flags, void *argument, ...)
{
  va_list rest;
  va_start (rest, argument);
  int *parent_tid = va_arg (rest, int *);
  pthread_t descriptor = va_arg (rest, pthread_t);
  int *clear_tid = va_arg (rest, int *);
  va_end (rest);

  if (!(flags & CLONE_VM))
    return fork_and_call (function, argument);
  if (!(flags & CLONE_THREAD))
    return spawn (function, argument);

  mach_port_t thread;
  if (thread_create (mach_task_self (), &thread))
    return -EAGAIN;
  struct posix_thread *posix = posix_of (descriptor);
  posix->thread = thread;
  posix->tid = unused_tid ();
  posix->clear_tid = clear_tid;
  posix->has_own_stack = true;
  posix->name = posix_self ()->name;
  posix->blocked_signals = posix_self ()->blocked_signals;
  floating_point_save (&posix->inherited);
  if (flags & CLONE_PARENT_SETTID)
    *parent_tid = posix->tid;
  posix_thread_begins (posix);
  int tid = posix->tid; /* read now: the thread may end before clone returns */
  if (posix_thread_setup (thread, thread_main, stack, descriptor, (long)function, (long)argument)
      || thread_resume (thread))
    {
      posix_thread_ends (posix);
      thread_terminate (thread);
      mach_port_deallocate (mach_task_self (), thread);
      return -EAGAIN;
    }
  return tid;
}

/* ---- The names of threads */

static void
set_name (struct thread_name *name, const char *text)
{
  strncpy (name->text, text, THREAD_NAME_BYTES - 1);
  name->is_set = true;
}

static void
get_name (const struct thread_name *name, char *text)
{
  strncpy (text, name->is_set ? name->text : program_invocation_short_name, THREAD_NAME_BYTES);
  text[THREAD_NAME_BYTES - 1] = '\0';
}

int
pthread_setname_np (pthread_t thread, const char *text)
{
  if (strnlen (text, THREAD_NAME_BYTES) == THREAD_NAME_BYTES)
    return ERANGE;
  set_name (&posix_of (thread)->name, text);
  return 0;
}

int
pthread_getname_np (pthread_t thread, char *text, size_t size)
{
  if (size < THREAD_NAME_BYTES)
    return ERANGE;
  get_name (&posix_of (thread)->name, text);
  return 0;
}

/* The only option is the thread's name.  */
long
sys_prctl (int option, unsigned long a, unsigned long b, unsigned long c, unsigned long d)
{
  switch (option)
    {
    case PR_SET_NAME:
      if (!posix_guarded_string ((const char *)a, THREAD_NAME_BYTES))
        return -EFAULT;
      set_name (&posix_self ()->name, (const char *)a);
      return 0;
    case PR_GET_NAME:
      if (!posix_guarded_write_all ((void *)a, THREAD_NAME_BYTES))
        return -EFAULT;
      get_name (&posix_self ()->name, (char *)a);
      return 0;
    default:
      return -EINVAL;
    }
}

/* ---- The end of a thread

   Once clear_tid is zero, a joining thread frees this thread's stack and descriptor, so it must not
   use them any more.  It therefore moves to an exit block: new memory with a small stack and a
   descriptor, enough for RPCs.  From there it sends the kernel one message that frees the thread's
   name, its reply port, the block and the thread itself.  */

struct exit_block
{
  struct pthread descriptor;
  void *stack_to_free; /* the stack of a detached thread, or null */
  size_t stack_size;
  char stack[] __attribute__ ((aligned (16)));
};

[[noreturn]] static void
finish_on_exit_block (struct exit_block *block)
{
  struct posix_thread self = *posix_of (&block->descriptor);

  set_thread_pointer (&block->descriptor);
  if (block->stack_to_free)
    syscall_vm_deallocate (mach_task_self (), (vm_offset_t)block->stack_to_free, block->stack_size);
  if (self.clear_tid)
    {
      __atomic_store_n (self.clear_tid, 0, __ATOMIC_SEQ_CST);
      if (thread_list_is_lock (self.clear_tid))
        thread_list_unlocked ();
      gsync_wake (mach_task_self (), (vm_offset_t)self.clear_tid, 0, 0);
    }
  for (;;)
    thread_terminate_release (self.thread, mach_task_self (), self.thread, self.reply_port,
                              (vm_address_t)block, EXIT_BLOCK_SIZE);
}

[[noreturn]] static void
leave (void *stack_to_free, size_t stack_size)
{
  vm_offset_t address = 0;
  if (posix_self ()->late.frame)
    signal_end_late_request ();
  posix_thread_ends (posix_self ());
  robust_thread_ends (posix_self ());
  fd_end_reservation (); /* a signal handler may have left open or accept */
  while (syscall_vm_allocate (mach_task_self (), &address, EXIT_BLOCK_SIZE, TRUE))
    sys_sched_yield (); /* a thread cannot end without this memory, so it waits for it */

  struct exit_block *block = (struct exit_block *)address;
  memcpy (block->descriptor.posix_area, __pthread_self ()->posix_area,
          sizeof block->descriptor.posix_area);
  block->descriptor.self = &block->descriptor;
  block->stack_to_free = stack_to_free;
  block->stack_size = stack_size;
  __asm__ volatile ("mov %0, %%rsp\n\txor %%ebp, %%ebp\n\tcall *%1\n\thlt"
                    :
                    : "r"(address + EXIT_BLOCK_SIZE - 16), "r"(finish_on_exit_block), "D"(block)
                    : "memory");
  __builtin_unreachable ();
}

long
sys_exit (int status)
{
  /* The signal thread would keep the process alive.  */
  if (signal_is_only_thread ())
    sys_exit_group (status);
  leave (NULL, 0);
}

/* musl calls this at the end of a detached thread, which frees its own stack.  */
void
__unmapself (void *base, size_t size)
{
  leave (base, size);
}

/* ---- Service threads, which musl does not know */

kern_return_t
posix_service_thread (void (*function) (void *), void *argument, size_t stack_size,
                      mach_port_t *out)
{
  size_t size = POSIX_PAGE_ROUND (sizeof (struct pthread)) + POSIX_PAGE_ROUND (stack_size);
  vm_offset_t address = 0;
  mach_port_t thread;

  kern_return_t error = syscall_vm_allocate (mach_task_self (), &address, size, TRUE);
  if (error)
    return error;
  error = thread_create (mach_task_self (), &thread);
  if (error)
    {
      syscall_vm_deallocate (mach_task_self (), address, size);
      return error;
    }
  pthread_t descriptor = (pthread_t)(address + size - ((sizeof *descriptor + 63) & -64ul));
  descriptor->self = descriptor->next = descriptor->prev = descriptor;
  /* unused_tid cannot find service threads, so their ids lie below TID_FIRST.  */
  descriptor->tid = posix_of (descriptor)->tid = new_tid () - TID_COUNT;
  descriptor->locale = &libc.global_locale;
  posix_of (descriptor)->thread = thread;
  posix_of (descriptor)->blocked_signals = -1ul;
  /* The thread may first run much later.  The number of a program's rights must not depend on that,
     so that tests can find leaks.  */
  posix_of (descriptor)->reply_port = mach_reply_port ();
  error = posix_thread_setup (thread, (void *)function, descriptor, descriptor, (long)argument, 0);
  *out = thread;
  if (!error)
    error = thread_resume (thread);
  if (error)
    {
      *out = MACH_PORT_NULL;
      thread_terminate (thread);
      drop_port (thread);
      mach_port_mod_refs (mach_task_self (), posix_of (descriptor)->reply_port,
                          MACH_PORT_RIGHT_RECEIVE, -1);
      syscall_vm_deallocate (mach_task_self (), address, size);
    }
  return error;
}

void
posix_thread_after_fork (void)
{
  struct posix_thread *self = posix_self ();
  self->reply_port = MACH_PORT_NULL; /* a fork does not copy receive rights */
  self->interruptible = 0;
  self->interrupted = 0;
  self->tid = posix_last_tid = 0;
  self->owns_shared = false;
  /* musl keeps the list of the parent's mutexes.  The child's locks would write to shared ones.  */
  __pthread_self ()->robust_list.head = &__pthread_self ()->robust_list.head;
  self->late.reply_port = MACH_PORT_NULL;
  self->forks++;
  posix_clock_after_fork ();
  posix_entropy_after_fork ();
}
