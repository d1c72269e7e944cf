/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Delivers a signal to a thread that is computing: makes it call signals_take where it is, and
   restores all its registers afterwards.  */
#define _GNU_SOURCE
#include "signals.h"
#include <cpuid.h>
#include <string.h>
#include <mach/machine/thread_status.h>

unsigned long posix_signal_async (struct i386_thread_state *registers);
mach_msg_return_t mach_msg_trap (mach_msg_header_t *, mach_msg_option_t, mach_msg_size_t,
                                 mach_msg_size_t, mach_port_t, mach_msg_timeout_t, mach_port_t);

enum {
  RED_ZONE_BYTES = 128, /* below the stack pointer: leaf functions use them */
  STUB_BYTES_MAX = 32,  /* at least the length of mach_msg_trap's code */
  SYSCALL_BYTES = 2,
  TRACE_AND_DIRECTION = 0x500, /* flags that must be clear when a function starts */
  FXSAVE_BYTES = 512,
  XSAVE_LEAF = 0xd,        /* of cpuid */
  XSAVE_FIRST_BYTES = 576, /* x87, SSE and the header */
  XSAVE_PARTS = 0xe7,      /* x87, SSE, AVX and AVX-512 */
  XSAVE_PART_AVX = 2,
  HYPERVISOR_LEAF = 0x40000000,
};

/* For posix_signal_entry: the parts that xsave saves, or 0 if only fxsave works; whether the upper
   halves of the AVX registers follow fxsave's data; and the room for all.  The room is 0 before the
   first signal.  */
unsigned posix_saved_parts;
bool posix_saves_halves;
unsigned long posix_saved_bytes;

/* The interrupted thread starts here.  RDI points to its saved registers, in the thread's
   descriptor.  The thread itself copies them and the floating point state to its stack.  So if the
   stack has no room left, the fault is this thread's own.  At the end, iretq restores all registers
   at once.  But if posix_signal_async returns a stack pointer, the thread starts again there.  */
__asm__ (".text\n"
         ".globl posix_signal_entry\n"
         "posix_signal_entry:\n"
         "	sub $192, %rsp\n"
         "	mov %rsp, %rbx\n"
         "	mov %rdi, %rsi\n"
         "	mov %rbx, %rdi\n"
         "	mov $21, %ecx\n"
         "	rep movsq\n"
         "	mov %rbx, %rdi\n"
         "	sub posix_saved_bytes(%rip), %rsp\n"
         "	and $-64, %rsp\n"
         "	mov posix_saved_parts(%rip), %r12d\n"
         "	test %r12d, %r12d\n"
         "	jnz 1f\n"
         "	fxsave (%rsp)\n"
         "	cmpb $0, posix_saves_halves(%rip)\n"
         "	je 3f\n"
         "	.irp n, 0,1,2,3,4,5,6,7,8,9,10,11,12,13,14,15\n"
         "	vextractf128 $1, %ymm\\n, 512+16*\\n(%rsp)\n"
         "	.endr\n"
         "3:	call posix_signal_async\n"
         "	mov %rax, %r13\n"
         "	fxrstor (%rsp)\n"
         "	cmpb $0, posix_saves_halves(%rip)\n"
         "	je 2f\n"
         "	.irp n, 0,1,2,3,4,5,6,7,8,9,10,11,12,13,14,15\n"
         "	vinsertf128 $1, 512+16*\\n(%rsp), %ymm\\n, %ymm\\n\n"
         "	.endr\n"
         "	jmp 2f\n"
         "1:	lea 512(%rsp), %rdi\n" /* xrstor needs zeroes in the rest of the header */
         "	xor %eax, %eax\n"
         "	mov $8, %ecx\n"
         "	rep stosq\n"
         "	mov %r12d, %eax\n"
         "	xor %edx, %edx\n"
         "	xsave (%rsp)\n"
         "	mov %rbx, %rdi\n"
         "	call posix_signal_async\n"
         "	mov %rax, %r13\n"
         "	mov %r12d, %eax\n"
         "	xor %edx, %edx\n"
         "	xrstor (%rsp)\n"
         "2:	mov %rbx, %rdi\n"
         "	test %r13, %r13\n"
         "	cmovnz %r13, %rsp\n"
         "	jnz posix_signal_entry\n"
         "	mov %rbx, %rsp\n"
         "	sub $40, %rsp\n"
         "	mov 128(%rdi), %rax\n	mov %rax, 0(%rsp)\n"  /* rip */
         "	mov 136(%rdi), %eax\n	mov %rax, 8(%rsp)\n"  /* cs */
         "	mov 144(%rdi), %rax\n	mov %rax, 16(%rsp)\n" /* rfl */
         "	mov 152(%rdi), %rax\n	mov %rax, 24(%rsp)\n" /* ursp */
         "	mov 160(%rdi), %eax\n	mov %rax, 32(%rsp)\n" /* ss */
         "	mov 0(%rdi), %r8\n	mov 8(%rdi), %r9\n	mov 16(%rdi), %r10\n	mov "
         "24(%rdi), %r11\n"
         "	mov 32(%rdi), %r12\n	mov 40(%rdi), %r13\n	mov 48(%rdi), %r14\n	mov "
         "56(%rdi), %r15\n"
         "	mov 72(%rdi), %rsi\n	mov 80(%rdi), %rbp\n	mov 96(%rdi), %rbx\n	mov "
         "104(%rdi), %rdx\n"
         "	mov 112(%rdi), %rcx\n	mov 120(%rdi), %rax\n	mov 64(%rdi), %rdi\n"
         "	iretq\n");
#define LIES_AT(name, place) \
  static_assert (offsetof (struct i386_thread_state, name) == (place), "posix_signal_entry")
static_assert (sizeof (struct i386_thread_state) == 21 * 8, "posix_signal_entry");
LIES_AT (r8, 0);
LIES_AT (r15, 56);
LIES_AT (rdi, 64);
LIES_AT (rsi, 72);
LIES_AT (rbp, 80);
LIES_AT (rbx, 96);
LIES_AT (rdx, 104);
LIES_AT (rcx, 112);
LIES_AT (rax, 120);
LIES_AT (rip, 128);
LIES_AT (cs, 136);
LIES_AT (rfl, 144);
LIES_AT (ursp, 152);
LIES_AT (ss, 160);

static unsigned long
below_red_zone (unsigned long stack_pointer)
{
  return (stack_pointer - RED_ZONE_BYTES) & -64ul;
}

/* Takes the thread's signals.  Returns 0, or the stack pointer for the next handler if that must
   not run on the alternate stack.  Then the thread still counts as inside of a system call.  */
unsigned long
posix_signal_async (struct i386_thread_state *registers)
{
  struct posix_thread *self = posix_self ();

  do
    {
      self->in_system = 1;
      signals_take (registers);
      if (signal_stack_is_wrong (registers->ursp))
        return below_red_zone (registers->ursp);
      self->in_system = 0;
    }
  while (posix_signals_deliverable ());
  return 0;
}

/* Tells whether the thread is in a system call of the kernel, or has just returned from one.  */
static bool
is_after_trap (unsigned long rip)
{
  static const unsigned char instruction[SYSCALL_BYTES] = { 0x0f, 0x05 };

  /* All traps are in node/musl/mach/traps.S.  Any other address, such as 0, may be unmapped.  */
  if (rip < (unsigned long)mach_msg_trap
      || rip >= (unsigned long)thread_set_self_state + STUB_BYTES_MAX)
    return false;
  return memcmp ((void *)(rip - SYSCALL_BYTES), instruction, SYSCALL_BYTES) == 0;
}

static bool
is_in_mach_msg (unsigned long rip)
{
  return rip >= (unsigned long)mach_msg_trap && rip < (unsigned long)mach_msg_trap + STUB_BYTES_MAX;
}

/* The kernel loads a thread's floating point registers at their first use, which traps.  Under
   QEMU's emulation, xsave and xrstor do not trap.  They would use another thread's registers.  */
static bool
xsave_misses_trap (void)
{
  unsigned unused, name[3];

  __cpuid (HYPERVISOR_LEAF, unused, name[0], name[1], name[2]);
  return memcmp (name, "TCGTCGTCGTCG", sizeof name) == 0;
}

/* Asks the processor which registers the kernel has enabled.  Threads may do so at once.  */
static void
measure_registers (void)
{
  unsigned parts = 0, bytes = FXSAVE_BYTES, size, offset, features, unused;

  __cpuid (1, unused, unused, features, unused);
  if (features & bit_OSXSAVE)
    {
      __asm__ volatile ("xgetbv" : "=a"(parts), "=d"(unused) : "c"(0));
      parts &= XSAVE_PARTS;
      bytes = XSAVE_FIRST_BYTES;
    }
  for (int part = XSAVE_PART_AVX; parts >> part; part++)
    if (parts >> part & 1)
      {
        __cpuid_count (XSAVE_LEAF, part, size, offset, unused, unused);
        bytes = offset + size > bytes ? offset + size : bytes;
      }
  posix_saved_parts = xsave_misses_trap () ? 0 : parts;
  posix_saves_halves = parts >> XSAVE_PART_AVX & 1;
  __atomic_store_n (&posix_saved_bytes, bytes, __ATOMIC_RELEASE);
}

void __attribute__ ((noipa))
signal_inject (struct posix_thread *thread)
{
  struct i386_thread_state state;
  mach_msg_type_number_t count = i386_THREAD_STATE_COUNT;
  char *top;

  if (thread_get_state (thread->thread, i386_REGS_SEGS_STATE, (thread_state_t)&state, &count)
      != KERN_SUCCESS)
    return;
  if (state.rip == (unsigned long)posix_signal_entry)
    return; /* it is about to take its signals */
  /* The kernel still has to write a system call's result to a register, so the thread is left
     alone.  If it waits in mach_msg, the abort makes mach_msg look for signals.  */
  if (is_after_trap (state.rip))
    {
      if (is_in_mach_msg (state.rip))
        thread_abort (thread->thread);
      return;
    }
  if (!__atomic_load_n (&posix_saved_bytes, __ATOMIC_ACQUIRE))
    measure_registers ();
  top = signal_stack_entry (thread, signal_pending_next (thread, signals_deliverable_to (thread)),
                            state.ursp);
  thread->signal_registers = state;
  state.rip = (unsigned long)posix_signal_entry;
  state.rdi = (unsigned long)&thread->signal_registers;
  state.ursp = top ? (unsigned long)top & -64ul : below_red_zone (state.ursp);
  state.rfl &= ~(unsigned long)TRACE_AND_DIRECTION;
  /* Until the thread has saved its registers, it can take no other signal and no fault.  */
  thread->in_system = THREAD_INJECTED;
  if (thread_set_state (thread->thread, i386_REGS_SEGS_STATE, (thread_state_t)&state,
                        i386_THREAD_STATE_COUNT)
      != KERN_SUCCESS)
    thread->in_system = 0;
}

/* ---- Suspending a thread.  These functions and signal_inject exist once, so that rehearse runs
   their code.  */

static void __attribute__ ((noipa))
suspend_and_inject (struct posix_thread *thread)
{
  if (thread_suspend (thread->thread) != KERN_SUCCESS)
    return;
  if (!__atomic_load_n (&thread->in_system, __ATOMIC_SEQ_CST))
    signal_inject (thread);
  thread_resume (thread->thread);
}

static kern_return_t __attribute__ ((noipa))
suspend_and_abort (mach_port_t thread)
{
  struct i386_thread_state state;
  mach_msg_type_number_t count = i386_THREAD_STATE_COUNT;
  kern_return_t error = thread_suspend (thread);

  if (!error && !thread_get_state (thread, i386_REGS_SEGS_STATE, (thread_state_t)&state, &count)
      && !is_after_trap (state.rip))
    thread_abort (thread);
  return error;
}

/* A thread that is suspended in a page fault keeps that page busy.  If the caller's next
   instruction lay there, both would wait for ever.  So the first caller brings its code into
   memory, by trying it on a thread that never runs.  */
static void
rehearse (void)
{
  static bool is_done;
  struct posix_thread idle = {};

  if (__atomic_load_n (&is_done, __ATOMIC_ACQUIRE)
      || thread_create (mach_task_self (), &idle.thread) != KERN_SUCCESS)
    return;
  suspend_and_inject (&idle);
  suspend_and_abort (idle.thread);
  signal_stack_has_room ((unsigned long)&idle);
  thread_terminate (idle.thread);
  mach_port_deallocate (mach_task_self (), idle.thread);
  __atomic_store_n (&is_done, true, __ATOMIC_RELEASE);
}

void
signal_interrupt_thread (struct posix_thread *thread)
{
  rehearse ();
  posix_lock (&thread->registers_lock);
  suspend_and_inject (thread);
  posix_unlock (&thread->registers_lock);
}

kern_return_t
signal_suspend_thread (mach_port_t thread)
{
  rehearse ();
  return suspend_and_abort (thread);
}
