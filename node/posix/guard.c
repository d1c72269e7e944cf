/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Three instructions touch memory that may be missing.  If a thread faults at one of them, a table
   says where it goes on.  */
#define _GNU_SOURCE
#include "guard.h"
#include "mach/anonymous.h"
#include "posix.h"
#include "signals.h"
#include <string.h>
#include <sys/param.h>
#include <sys/uio.h>
#include <mach/machine/thread_status.h>

/* posix_guarded_copy copies whole words, then the bytes that are left.  */
__asm__ (".text\n"
         ".globl posix_guarded_copy, posix_guarded_write\n"
         "posix_guarded_copy:\n"
         "	mov %rdx, %rcx\n"
         "	and $7, %edx\n"
         "	shr $3, %rcx\n"
         "guard_words:\n"
         "	rep movsq\n"
         "	mov %edx, %ecx\n"
         "guard_bytes:\n"
         "	rep movsb\n"
         "	xor %eax, %eax\n"
         "	ret\n"
         "guard_words_failed:\n"
         "	lea (%rdx,%rcx,8), %rax\n"
         "	ret\n"
         "guard_bytes_failed:\n"
         "	mov %rcx, %rax\n"
         "	ret\n"
         "posix_guarded_write:\n"
         "	xor %eax, %eax\n"
         "guard_write:\n"
         "	lock orb $0, (%rdi)\n"
         "	inc %eax\n"
         "guard_write_failed:\n"
         "	ret\n");

extern const char guard_words[], guard_words_failed[], guard_bytes[], guard_bytes_failed[],
    guard_write[], guard_write_failed[];

static const struct
{
  const char *fault, *next;
} recoveries[] = { { guard_words, guard_words_failed },
                   { guard_bytes, guard_bytes_failed },
                   { guard_write, guard_write_failed } };

static bool
recover (mach_port_t thread)
{
  struct i386_thread_state state;
  mach_msg_type_number_t count = i386_THREAD_STATE_COUNT;

  if (thread_get_state (thread, i386_REGS_SEGS_STATE, (thread_state_t)&state, &count))
    return false;
  for (size_t i = 0; i < sizeof recoveries / sizeof *recoveries; i++)
    if (state.rip == (unsigned long)recoveries[i].next)
      return true; /* thread_abort made the thread fault again, so this is the second exception */
    else if (state.rip == (unsigned long)recoveries[i].fault)
      {
        state.rip = (unsigned long)recoveries[i].next;
        return thread_set_state (thread, i386_REGS_SEGS_STATE, (thread_state_t)&state,
                                 i386_THREAD_STATE_COUNT)
               == KERN_SUCCESS;
      }
  return false;
}

bool
posix_guard_recover (mach_port_t thread)
{
  struct posix_thread *target = signal_thread_of_port (thread);

  if (!target)
    return recover (thread); /* a service thread gets no signals */
  posix_lock (&target->registers_lock);
  bool recovered = recover (thread);
  posix_unlock (&target->registers_lock);
  return recovered;
}

bool
posix_guarded_read (const void *address)
{
  char byte;

  return posix_guarded_copy (&byte, address, 1) == 0;
}

long
posix_guarded_result (void *to, const void *from, size_t size)
{
  return posix_guarded_copy (to, from, size) == 0 ? (long)size : -EFAULT;
}

static bool
touch_all (char *address, size_t size, bool writes)
{
  char *end = address + size;

  if ((unsigned long)address + size < (unsigned long)address)
    return false;
  for (char *at = address; at < end;
       at = (char *)(((unsigned long)at & -POSIX_PAGE_SIZE) + POSIX_PAGE_SIZE))
    if (!(writes ? posix_guarded_write (at) : posix_guarded_read (at)))
      return false;
  return true;
}

bool
posix_guarded_read_all (const void *address, size_t size)
{
  return touch_all ((char *)(unsigned long)address, size, false);
}

bool
posix_guarded_write_all (void *address, size_t size)
{
  return touch_all (address, size, true);
}

bool
posix_is_anonymous (const void *address, size_t size)
{
  return anonymous_now ((vm_address_t)address, size);
}

bool
posix_writes_are_private (const void *address, size_t size)
{
  return anonymous_after_write ((vm_address_t)address, size);
}

bool
posix_guarded_string (const char *address, size_t size)
{
  while (size > 0)
    {
      size_t part = POSIX_PAGE_SIZE - ((unsigned long)address & (POSIX_PAGE_SIZE - 1));

      if (part > size)
        part = size;
      if (!posix_guarded_read (address))
        return false;
      if (memchr (address, 0, part))
        return true;
      address += part;
      size -= part;
    }
  return true;
}

bool
posix_has_hole (const void *address, size_t size, const void *new, size_t new_size)
{
  const uintptr_t begin = (uintptr_t)address, new_begin = (uintptr_t)new & -POSIX_PAGE_SIZE;

  return size > 0 && new_size > 0 && begin < POSIX_PAGE_ROUND ((uintptr_t)new + new_size)
         && begin + size > new_begin;
}

bool
posix_parts_have_hole (const struct iovec *parts, size_t size, const void *new, size_t new_size)
{
  for (size_t done = 0; done < size; done += parts->iov_len, parts++)
    if (posix_has_hole (parts->iov_base, MIN (parts->iov_len, size - done), new, new_size))
      return true;
  return false;
}

bool
posix_take_answer (void *own, size_t room, void *data, unsigned *size)
{
  size_t given = *size, missing;

  if (*size > room)
    *size = room;
  if (data == own)
    return true;
  missing = posix_has_hole (own, *size, data, given) || posix_guarded_copy (own, data, *size);
  vm_deallocate (mach_task_self (), (vm_address_t)data, given);
  return missing == 0;
}
