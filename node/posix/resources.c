/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Resource limits.  Those with functions below are enforced, and so is RLIMIT_SIGPENDING.
   RLIMIT_MSGQUEUE limits each new queue, not their sum.  The others are only kept: most of them do
   not bind root on other systems either.  */
#define _GNU_SOURCE
#include "resources.h"
#include "files.h"
#include "process.h"
#include "regions.h"
#include "signals.h"
#include "usage.h"
#include <address_space.h>
#include <elf.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <hurd/io.h>
#include <hurd/process.h>

enum {
  STACK_BYTES = 8 << 20,
  STACK_BYTES_MAX = 1 << 30,
  STACK_GAP_BYTES = 1 << 20,     /* stay free below the largest stack, so that an overflow faults */
  STACK_SPARE_BYTES = 128 << 10, /* stay below the caller under any limit: system calls run there */
  FIRST_ROOM_BYTES = 1 << 30,    /* that a new program may map before the kernel is asked */
  LOOK_MS = 100,
  US_PER_SECOND = 1000000,
};

#define FREE { RLIM_INFINITY, RLIM_INFINITY }

struct rlimit resource_limits[RLIM_NLIMITS] = {
  [RLIMIT_CPU] = FREE,
  [RLIMIT_FSIZE] = FREE,
  [RLIMIT_DATA] = FREE,
  [RLIMIT_STACK] = { STACK_BYTES, STACK_BYTES_MAX },
  [RLIMIT_CORE] = { 0, RLIM_INFINITY }, /* no program leaves a core file */
  [RLIMIT_RSS] = FREE,
  [RLIMIT_NPROC] = FREE,
  [RLIMIT_NOFILE] = { FD_MAX, FD_MAX },
  [RLIMIT_MEMLOCK] = FREE,
  [RLIMIT_AS] = FREE,
  [RLIMIT_LOCKS] = FREE,
  [RLIMIT_SIGPENDING] = { SIGNALS_PENDING_MAX, SIGNALS_PENDING_MAX },
  [RLIMIT_MSGQUEUE] = FREE,
  [RLIMIT_NICE] = { 0, 0 },
  [RLIMIT_RTPRIO] = { 0, 0 },
  [RLIMIT_RTTIME] = FREE,
};

/* Each process is root, and root may raise a limit again.  */
static long
set_limit (int which, const struct rlimit *new)
{
  if (new->rlim_cur > new->rlim_max)
    return -EINVAL;
  if (which == RLIMIT_NOFILE && new->rlim_max > FD_MAX)
    return -EPERM;
  if (which == RLIMIT_SIGPENDING && new->rlim_max > SIGNALS_PENDING_MAX)
    return -EPERM;
  if (which == RLIMIT_STACK && !limits_resize_stack (new->rlim_cur))
    return -EPERM;
  resource_limits[which] = *new;
  if (which == RLIMIT_CPU)
    signal_thread_wake ();
  return 0;
}

/* Only the process itself can read or change its limits.  */
long
sys_prlimit64 (int pid, int which, const struct rlimit *new_limit, struct rlimit *old_limit)
{
  struct rlimit old;
  long result = 0;

  if (which < 0 || which >= RLIM_NLIMITS)
    return -EINVAL;
  if (pid != 0 && pid != sys_getpid ())
    return -EPERM;
  old = resource_limits[which];
  if (new_limit)
    result = set_limit (which, new_limit);
  if (old_limit && result == 0)
    *old_limit = old;
  return result;
}

long
sys_getrlimit (int which, struct rlimit *limit)
{
  return sys_prlimit64 (0, which, NULL, limit);
}

long
sys_setrlimit (int which, const struct rlimit *limit)
{
  return sys_prlimit64 (0, which, limit, NULL);
}

/* ---- enforcing the limits */

bool
limits_resize_stack (rlim_t bytes)
{
  vm_address_t base = posix_startup.stack_base, top = base + posix_startup.stack_size;
  vm_address_t wanted = top - POSIX_PAGE_ROUND (bytes);
  vm_address_t frame = (vm_address_t)__builtin_frame_address (0);
  vm_address_t used = trunc_page (frame - STACK_SPARE_BYTES);

  if (bytes > STACK_BYTES_MAX || top == 0)
    return false;
  if (wanted == base || posix_process.vforked != MACH_PORT_NULL) /* the stack is the parent's */
    return true;
  if (wanted < base)
    {
      if (vm_allocate (mach_task_self (), &wanted, base - wanted, FALSE))
        return false;
    }
  else
    {
      /* A caller on another stack cannot tell how much is in use.  That stack may lie within a
         frame of the main thread.  */
      if (posix_self ()->has_own_stack || used <= base || frame > top
          || signal_stack_state (frame).ss_flags & SS_ONSTACK)
        return true;
      wanted = used < wanted ? used : wanted;
      vm_deallocate (mach_task_self (), base, wanted - base);
    }
  posix_startup.stack_base = wanted;
  posix_startup.stack_size = top - wanted;
  return true;
}

bool
limits_crowds_stack (vm_address_t address, size_t bytes)
{
  vm_address_t top = posix_startup.stack_base + posix_startup.stack_size;

  return address < top && address + bytes > top - STACK_BYTES_MAX - STACK_GAP_BYTES;
}

int
limits_descriptors (void)
{
  return posix_self ()->ignores_limits ? FD_MAX : resource_limits[RLIMIT_NOFILE].rlim_cur;
}

/* Returns how many bytes are mapped from START to END.  ONLY_DATA: private and writable ones.  */
static size_t
mapped_bytes (vm_address_t start, vm_address_t end, bool only_data)
{
  struct region at;
  size_t bytes = 0;

  for (; start < end && region_from (start, &at) && at.start < end; start = at.end)
    if (!only_data || (at.prot & VM_PROT_WRITE && at.inheritance != VM_INHERIT_SHARE))
      bytes += MIN (at.end, end) - MAX (at.start, start);
  return bytes;
}

static bool
fits (size_t bytes, size_t used, rlim_t most)
{
  return bytes == 0 || (used <= most && bytes <= most - used);
}

/* Returns how much BYTES of new memory add, if they replace those at REPLACED.  */
static size_t
growth (vm_address_t replaced, size_t bytes, bool only_data)
{
  return bytes - (replaced ? mapped_bytes (replaced, replaced + bytes, only_data) : 0);
}

bool
limits_allow_memory (unsigned long replaced, size_t bytes, bool is_data)
{
  static long room = FIRST_ROOM_BYTES; /* at least so many bytes fit into the address space */
  rlim_t all = MIN (resource_limits[RLIMIT_AS].rlim_cur, ADDRESS_SPACE_BYTES_MAX);
  rlim_t data = is_data ? resource_limits[RLIMIT_DATA].rlim_cur : RLIM_INFINITY;
  vm_address_t stack = posix_startup.stack_base, top = stack + posix_startup.stack_size;
  struct task_basic_info info;
  mach_msg_type_number_t count = TASK_BASIC_INFO_COUNT;

  /* A process without limits seldom pays for a call of the kernel.  */
  if (all == ADDRESS_SPACE_BYTES_MAX && data == RLIM_INFINITY && bytes <= all
      && __atomic_sub_fetch (&room, bytes, __ATOMIC_RELAXED) >= 0)
    return true;
  __atomic_store_n (&room, 0, __ATOMIC_RELAXED);
  if (task_info (mach_task_self (), TASK_BASIC_INFO, (task_info_t)&info, &count))
    return true;
  /* Most of the main stack is only reserved, so it always counts with its usual size.  */
  size_t used = info.virtual_size - posix_startup.stack_size;
  if (!fits (growth (replaced, bytes, false), used + STACK_BYTES, all))
    return false;
  __atomic_store_n (&room, all - used - STACK_BYTES - bytes, __ATOMIC_RELAXED);
  /* The kernel does not count data apart, and the count here takes a call for each region.  */
  return fits (bytes, used, data)
         || fits (growth (replaced, bytes, true),
                  mapped_bytes (0, stack, true) + mapped_bytes (top, -1ul, true), data);
}

/* Only the program's segments count here.  They include some 800 KiB of this library's data.  */
bool
limits_allow_program (void)
{
  extern const Elf64_Ehdr __ehdr_start __attribute__ ((visibility ("hidden")));
  const Elf64_Phdr *segments = (const void *)((const char *)&__ehdr_start + __ehdr_start.e_phoff);
  rlim_t all = 0, data = 0;

  for (int i = 0; i < __ehdr_start.e_phnum; i++)
    if (segments[i].p_type == PT_LOAD)
      {
        all += segments[i].p_memsz;
        data += segments[i].p_flags & PF_W ? segments[i].p_memsz : 0;
      }
  return all <= resource_limits[RLIMIT_AS].rlim_cur
         && data <= resource_limits[RLIMIT_DATA].rlim_cur;
}

static rlim_t
file_bytes_max (void)
{
  return posix_self ()->ignores_limits ? RLIM_INFINITY : resource_limits[RLIMIT_FSIZE].rlim_cur;
}

bool
limits_bound_files (void)
{
  return file_bytes_max () != RLIM_INFINITY;
}

long
limits_file_size (mach_port_t port, long size)
{
  io_statbuf_t status;

  if ((rlim_t)size <= file_bytes_max ()
      || (PERSISTENT (io_stat (port, &status)) == 0 && size <= status.st_size))
    return 0;
  signal_raise_self (SIGXFSZ);
  return -EFBIG;
}

bool
limits_allow_process (void)
{
  int *pids = NULL;
  unsigned count = 0;

  if (!crowd_allows_process ())
    return false;
  if (resource_limits[RLIMIT_NPROC].rlim_cur == RLIM_INFINITY || !posix_process.proc
      || proc_getallpids (posix_process.proc, &pids, &count))
    return true;
  if (count)
    vm_deallocate (mach_task_self (), (vm_address_t)pids, count * sizeof *pids);
  return count < resource_limits[RLIMIT_NPROC].rlim_cur;
}

/* Returns where a write begins; -1 if PORT is not a regular file.  OFFSET is negative unless the
   program has named one.  */
static long
write_position (mach_port_t port, long offset)
{
  io_statbuf_t status;
  loff_t position;
  int modes = 0;

  if (PERSISTENT (io_stat (port, &status)) || !S_ISREG (status.st_mode))
    return -1;
  if (offset >= 0)
    return offset;
  if (PERSISTENT (io_get_openmodes (port, &modes)))
    return -1;
  if (modes & HURD_O_APPEND)
    return status.st_size;
  return PERSISTENT (io_seek (port, 0, SEEK_CUR, &position)) ? -1 : position;
}

long
limits_write (mach_port_t port, size_t size, long offset)
{
  rlim_t most = file_bytes_max ();

  if (most == RLIM_INFINITY || size == 0)
    return size;
  if (offset < 0 || offset + size > most)
    offset = write_position (port, offset);
  if (offset < 0)
    return size;
  if ((rlim_t)offset >= most)
    {
      if (posix_self ()->stage != CALL_PARTLY_DONE)
        signal_raise_self (SIGXFSZ);
      return -EFBIG;
    }
  return size < most - offset ? size : most - offset;
}

/* Sends SIGXCPU at the soft limit, and moves that limit to the next second, as Linux does.  */
long
limits_check_processor_time (long most_ms)
{
  struct rlimit limit = resource_limits[RLIMIT_CPU];

  if (limit.rlim_cur == RLIM_INFINITY)
    return most_ms;
  rlim_t seconds = usage_against_limit_us () / US_PER_SECOND;
  if (seconds >= limit.rlim_max)
    signal_post (&(siginfo_t){ .si_signo = SIGKILL, .si_code = SI_KERNEL });
  /* The program may just have set another limit.  */
  if (seconds >= limit.rlim_cur
      && __atomic_compare_exchange_n (&resource_limits[RLIMIT_CPU].rlim_cur, &limit.rlim_cur,
                                      seconds + 1, false, __ATOMIC_RELAXED, __ATOMIC_RELAXED))
    signal_post_computing (&(siginfo_t){ .si_signo = SIGXCPU, .si_code = SI_KERNEL },
                           MACH_PORT_NULL);
  return most_ms < 0 || most_ms > LOOK_MS ? LOOK_MS : most_ms;
}
