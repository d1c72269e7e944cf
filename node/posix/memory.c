/* SPDX-License-Identifier: GPL-2.0-or-later */
/* mmap and its relatives.  */
#define _GNU_SOURCE
#include <string.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <hurd/fs.h>
#include <hurd/io.h>
#include "files.h"
#include "guard.h"
#include "mach/mapping.h"
#include "map_copy.h"
#include "prototypes.h"
#include "queues.h"
#include "regions.h"
#include "remap.h"
#include "resources.h"
#include "mapped_output.h"
#include "shared.h"

#define ADDRESS_END (1ul << 47)  /* of a task's address space */
#define LOWEST_HINT (64ul << 10) /* a null pointer with an offset must fault */
#define APART_BYTES_MIN (64ul << 10)
#define APART_BYTES_MAX (1ul << 36) /* the address space may have no aligned room for more */
#define PROT_SEM 8                  /* has no effect on Linux either */
#define KNOWN_PROTECTIONS (PROT_READ | PROT_WRITE | PROT_EXEC | PROT_SEM | PROT_GROWSDOWN)
#define FIXED_FLAGS (MAP_FIXED | MAP_FIXED_NOREPLACE)
#define KNOWN_FLAGS                                                                        \
  (MAP_TYPE | FIXED_FLAGS | MAP_ANONYMOUS | MAP_32BIT | MAP_GROWSDOWN | MAP_DENYWRITE      \
   | MAP_EXECUTABLE | MAP_LOCKED | MAP_NORESERVE | MAP_POPULATE | MAP_NONBLOCK | MAP_STACK \
   | MAP_HUGETLB)

/* Converts mmap's protection.  The processor can write or execute only what it can read.  */
static vm_prot_t
protection (int prot)
{
  vm_prot_t mach = VM_PROT_NONE;
  if (prot & PROT_READ)
    mach |= VM_PROT_READ;
  if (prot & PROT_WRITE)
    mach |= VM_PROT_READ | VM_PROT_WRITE;
  if (prot & PROT_EXEC)
    mach |= VM_PROT_READ | VM_PROT_EXECUTE;
  return mach;
}

/* Returns the key of the word at OFFSET in FILE (shared_key).  FILE may be null.  */
static unsigned
key_of (mach_port_t file, long offset)
{
  const uint64_t scatter = 0x9e3779b97f4a7c15;
  io_statbuf_t status;

  if (file == MACH_PORT_NULL || PERSISTENT (io_stat (file, &status)))
    return offset;
  return ((status.st_fsid * scatter + status.st_ino) * scatter >> 32) + offset;
}

/* Maps OBJECT.  The kernel chooses the address if *ADDRESS is 0, or if that hint does not work.
   That address has none of the bits in MASK.  OBJECT belongs to FILE; on success the table of
   shared memory takes FILE over if the mapping is shared, and OBJECT otherwise.  */
static kern_return_t
map (unsigned long *address, size_t size, vm_offset_t mask, int flags, mach_port_t object,
     mach_port_t file, long offset, vm_prot_t prot, vm_prot_t max_prot)
{
  bool is_shared = flags & MAP_SHARED;
  bool is_copy = !is_shared && !(flags & MAP_ANONYMOUS);
  bool fixed = flags & FIXED_FLAGS;
  bool is_output = file != MACH_PORT_NULL && max_prot & VM_PROT_WRITE && !(flags & MAP_OF_LIBRARY)
                   && MACH_PORT_VALID (machine_root ());
  enum range_kind kind = is_copy ? RANGE_COPY : is_output ? RANGE_OUTPUT : RANGE_SHARED;
  unsigned key = key_of (file, offset);

  if (!limits_allow_memory (fixed ? *address : 0, size, !is_shared && prot & VM_PROT_WRITE))
    return KERN_RESOURCE_SHORTAGE;
  if ((flags & MAP_FIXED) && !(flags & MAP_FIXED_NOREPLACE & ~MAP_FIXED))
    {
      syscall_vm_deallocate (mach_task_self (), *address, size);
      shared_remove (*address, *address + size);
    }
  for (;;)
    {
      vm_offset_t at = *address;
      bool anywhere = at == 0; /* the kernel itself ignores hints */
      kern_return_t error = !is_shared && object != MACH_PORT_NULL
                                ? map_copy (&at, size, anywhere, object, offset, prot)
                                : syscall_vm_map (mach_task_self (), &at, size, anywhere ? mask : 0,
                                                  anywhere, object, offset, FALSE, prot, max_prot,
                                                  is_shared ? VM_INHERIT_SHARE : VM_INHERIT_COPY);
      if (error == KERN_SUCCESS)
        {
          struct range_source source = { kind, is_copy ? object : file, offset - at };

          if (!mapping_confirm (mach_task_self (), at, size, object))
            return HURD_EIO;
          if ((is_shared || is_copy) && !shared_add (at, at + size, source, key))
            {
              syscall_vm_deallocate (mach_task_self (), at, size);
              return KERN_RESOURCE_SHORTAGE;
            }
          *address = at;
          return KERN_SUCCESS;
        }
      if (fixed || anywhere)
        return error;
      *address = 0;
    }
}

/* Places a large block so that munmap frees its pages.  The kernel joins neighbours with equal
   protection into one object, and keeps all its pages until the last part is unmapped.  The
   alignment keeps large blocks apart, unless hints place them.  Writable ones also get
   VM_PROT_EXECUTE, so the kernel does not join them with small ones.  The kernel does not enforce
   that bit.  */
static long
map_anonymous (unsigned long address, size_t size, int prot, int flags)
{
  const bool is_apart
      = size >= APART_BYTES_MIN && size <= APART_BYTES_MAX && !(flags & FIXED_FLAGS);
  kern_return_t error;

  if (is_apart && prot & PROT_WRITE)
    prot |= PROT_EXEC;
  error = map (&address, size, is_apart ? -1ul >> __builtin_clzl (size) : 0, flags, MACH_PORT_NULL,
               MACH_PORT_NULL, 0, protection (prot), VM_PROT_ALL);
  if (error == KERN_NO_SPACE && flags & MAP_FIXED_NOREPLACE)
    return -EEXIST;
  return error ? -ENOMEM : (long)address;
}

/* Maps the memory object of FD's file.  A shared mapping keeps a right to the file, which msync
   needs.  */
static long
map_object (unsigned long address, size_t size, int prot, int flags, int fd, long offset)
{
  mach_port_t readable = MACH_PORT_NULL, writable = MACH_PORT_NULL, file = MACH_PORT_NULL;
  long result = posix_file_map (fd, &readable, &writable, flags & MAP_SHARED ? &file : NULL);
  if (result)
    return result;

  bool to_write = flags & MAP_SHARED && prot & PROT_WRITE;
  mach_port_t object = flags & MAP_SHARED && MACH_PORT_VALID (writable) ? writable : readable;
  if (to_write)
    object = writable;
  /* The processor reads the page that it writes.  So a file that is open for writing only cannot be
     mapped; POSIX allows that.  */
  if (!MACH_PORT_VALID (object) || !MACH_PORT_VALID (readable))
    {
      result = -EACCES;
    }
  else if (flags & MAP_SHARED && file == MACH_PORT_NULL)
    {
      result = -EAGAIN; /* the port just died, or has too many references */
    }
  else
    {
      vm_prot_t max_prot = flags & MAP_SHARED && !MACH_PORT_VALID (writable)
                               ? VM_PROT_READ | VM_PROT_EXECUTE
                               : VM_PROT_ALL;
      kern_return_t error
          = map (&address, size, 0, flags, object, file, offset, protection (prot), max_prot);
      result = error == KERN_NO_SPACE && flags & MAP_FIXED_NOREPLACE       ? -EEXIST
               : error == KERN_NO_SPACE || error == KERN_RESOURCE_SHORTAGE ? -ENOMEM
               : error                                                     ? posix_error (error)
                                                                           : (long)address;
      if (!error && to_write && !(flags & MAP_OF_LIBRARY))
        sync_note_mapping (fd);
      if (!error && flags & MAP_SHARED)
        file = MACH_PORT_NULL;
      else if (!error)
        readable = MACH_PORT_NULL;
    }
  drop_port (readable);
  drop_port (writable);
  drop_port (file);
  return result;
}

/* Maps a private copy of a file whose server has no memory object.  A shared mapping is refused: a
   copy would not follow the file.  */
static long
map_by_reading (unsigned long address, size_t size, int prot, int flags, int fd, long offset)
{
  long at = map_anonymous (address, size, PROT_READ | PROT_WRITE, flags);
  for (size_t done = 0; at > 0 && done < size;)
    {
      long got = posix_file_read_at (fd, (char *)at + done, size - done, offset + done);
      if (got < 0)
        {
          sys_munmap ((void *)at, size);
          return got == -EISDIR ? -ENODEV : got;
        }
      if (got == 0)
        break;
      done += got;
    }
  if (at > 0)
    vm_protect (mach_task_self (), at, size, FALSE, protection (prot));
  return at;
}

static bool
is_zero_device (int fd)
{
  struct stat status;

  return sys_fstat (fd, &status) == 0 && S_ISCHR (status.st_mode)
         && status.st_rdev == makedev (1, 5);
}

long
sys_mmap (void *hint, size_t length, int prot, int flags, int fd, long offset)
{
  unsigned long address = (unsigned long)hint & -POSIX_PAGE_SIZE;
  size_t size = POSIX_PAGE_ROUND (length);

  if (length == 0 || offset < 0 || offset & (POSIX_PAGE_SIZE - 1)
      || (flags & FIXED_FLAGS && address != (unsigned long)hint)
      || !(flags & (MAP_SHARED | MAP_PRIVATE)) || flags & MAP_TYPE & ~(MAP_SHARED | MAP_PRIVATE))
    return -EINVAL;
  if (size < length)
    return -ENOMEM;
  if (flags & FIXED_FLAGS && address == 0)
    return -EPERM; /* the kernel panics at its own page fault at address 0 */
  if ((flags & MAP_TYPE) == MAP_SHARED_VALIDATE && flags & ~KNOWN_FLAGS)
    return -EOPNOTSUPP; /* above all for MAP_SYNC, which would make msync needless */
  if (!(flags & FIXED_FLAGS) && (address < LOWEST_HINT || limits_crowds_stack (address, size)))
    address = 0;
  regions_note_change ();
  if (flags & MAP_ANONYMOUS)
    return map_anonymous (address, size, prot, flags);
  if (fd_is_queue (fd))
    return -ENODEV;
  if (size <= LONG_MAX && offset > LONG_MAX - (long)size)
    return -EOVERFLOW;
  long result = map_object (address, size, prot, flags, fd, offset);
  bool unsupported = result == -ENODEV || result == -EOPNOTSUPP || result == -ENOSYS;
  if (unsupported && is_zero_device (fd))
    return map_anonymous (address, size, prot, flags | MAP_ANONYMOUS);
  if (unsupported && !(flags & MAP_SHARED) && sys_lseek (fd, 0, SEEK_CUR) != -ESPIPE)
    return map_by_reading (address, size, prot, flags, fd, offset);
  return unsupported ? -ENODEV : result;
}

static bool
is_in_address_space (vm_address_t address, size_t length)
{
  return address <= ADDRESS_END && length <= ADDRESS_END - address;
}

/* LENGTH is the program's own, because rounding can turn a huge one into 0.  */
static bool
is_mapped (vm_address_t address, size_t length)
{
  vm_address_t end = address + length;

  if (end < address)
    return false;
  for (struct region at; address < end; address = at.end)
    if (!region_from (address, &at) || at.start > address)
      return false;
  return true;
}

long
sys_munmap (void *address, size_t length)
{
  unsigned long start = (unsigned long)address;
  bool waits = true;

  if (start & (POSIX_PAGE_SIZE - 1) || length == 0 || !is_in_address_space (start, length))
    return -EINVAL;
  return posix_error (mapped_output_unmap (start, start + POSIX_PAGE_ROUND (length), &waits));
}

long
sys_mprotect (void *address, size_t length, int prot)
{
  if ((unsigned long)address & (POSIX_PAGE_SIZE - 1) || prot & ~KNOWN_PROTECTIONS)
    return -EINVAL;
  if (!is_mapped ((vm_address_t)address, length)) /* the kernel skips holes */
    return -ENOMEM;
  if (prot & PROT_WRITE && shared_kind (address) == POSIX_PRIVATE
      && !limits_allow_memory ((unsigned long)address, POSIX_PAGE_ROUND (length), true))
    return -ENOMEM;
  regions_note_change ();
  kern_return_t error = vm_protect (mach_task_self (), (vm_offset_t)address,
                                    POSIX_PAGE_ROUND (length), FALSE, protection (prot));
  return error == KERN_PROTECTION_FAILURE ? -EACCES : error ? -ENOMEM : 0;
}

/* Moves a mapping to a larger one.  The kernel moves the pages without copying them, if it can.
   The new mapping can be read and written.  */
static long
move_pages (unsigned long from, size_t old_size, size_t new_size)
{
  long to = map_anonymous (0, new_size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS);
  if (to < 0)
    return to;
  if (vm_copy (mach_task_self (), from, old_size, to)
      && posix_guarded_copy ((void *)to, (void *)from, old_size) != 0)
    {
      syscall_vm_deallocate (mach_task_self (), to, new_size);
      return -EFAULT;
    }
  syscall_vm_deallocate (mach_task_self (), from, old_size);
  return to;
}

/* Returns the new address of the private anonymous memory at AT.  */
static long
grow (unsigned long at, size_t old_size, size_t new_size, bool may_move)
{
  vm_offset_t tail = at + old_size;
  struct region old;
  long result = at;

  if (!region_from (at, &old))
    return -EFAULT;
  if (!limits_allow_memory (0, new_size - old_size, true))
    return -ENOMEM;
  bool is_protected = !(old.prot & VM_PROT_WRITE) && join_regions (at, at + old_size, &old);
  if (is_protected) /* the kernel copies only from memory that can be read */
    vm_protect (mach_task_self (), at, old_size, FALSE, old.prot | VM_PROT_READ);
  if (syscall_vm_map (mach_task_self (), &tail, new_size - old_size, 0, FALSE, MACH_PORT_NULL, 0,
                      FALSE, old_size >= APART_BYTES_MIN ? VM_PROT_ALL : VM_PROT_DEFAULT,
                      VM_PROT_ALL, VM_INHERIT_COPY)
      != KERN_SUCCESS)
    result = may_move ? move_pages (at, old_size, new_size) : -ENOMEM;
  if (is_protected && result >= 0)
    vm_protect (mach_task_self (), result, new_size, FALSE, old.prot);
  else if (is_protected)
    vm_protect (mach_task_self (), at, old_size, FALSE, old.prot);
  return result;
}

long
sys_mremap (void *address, size_t old_length, size_t new_length, int flags, void *wanted)
{
  unsigned long at = (unsigned long)address;
  size_t old_size = POSIX_PAGE_ROUND (old_length), new_size = POSIX_PAGE_ROUND (new_length);

  if (at & (POSIX_PAGE_SIZE - 1) || old_size == 0 || new_size == 0 || flags & ~MREMAP_MAYMOVE
      || !is_in_address_space (at, old_length))
    return -EINVAL;
  if (new_size <= old_size)
    {
      if (new_size < old_size)
        sys_munmap ((void *)(at + new_size), old_size - new_size);
      return at;
    }
  if (!is_mapped (at, old_size))
    return -EFAULT;

  struct range_source source = { .port = MACH_PORT_NULL };
  unsigned long end = at + old_size;
  bool is_listed = shared_source (at, &end, &source);
  long result;

  regions_note_change ();
  if (end < at + old_size)
    result = -EFAULT; /* several mappings */
  else if (!is_listed)
    result = grow (at, old_size, new_size, flags & MREMAP_MAYMOVE);
  else if (source.port == MACH_PORT_NULL) /* no right names shared anonymous memory */
    result = -ENOMEM;
  else
    result = remap_grow (at, old_size, new_size, flags & MREMAP_MAYMOVE, &source);
  drop_port (source.port);
  return result;
}

/* Tells whether any memory from START to END is a copy of the program's file.  */
static bool
overlaps_program (vm_address_t start, vm_address_t end)
{
  const Elf64_Phdr *segment = (const void *)getauxval (AT_PHDR);

  for (size_t left = getauxval (AT_PHNUM); left > 0; left--, segment++)
    if (segment->p_type == PT_LOAD && segment->p_vaddr < end
        && segment->p_vaddr + segment->p_filesz > start)
      return true;
  return false;
}

/* Puts fresh pages at START in one step, so that no other thread finds a hole.  False: the memory
   cannot be written.  */
static bool
copy_zeroes (vm_address_t start, vm_size_t size)
{
  vm_address_t fresh = 0;
  bool good;

  if (syscall_vm_allocate (mach_task_self (), &fresh, size, TRUE))
    return false;
  good = vm_copy (mach_task_self (), fresh, size, start) == KERN_SUCCESS;
  syscall_vm_deallocate (mach_task_self (), fresh, size);
  return good;
}

/* Replaces the private memory of AT by zeroes.  */
static long
clear_region (struct region at)
{
  vm_size_t size = at.end - at.start;

  if (copy_zeroes (at.start, size))
    return 0;
  syscall_vm_deallocate (mach_task_self (), at.start, size);
  return syscall_vm_map (mach_task_self (), &at.start, size, 0, FALSE, MACH_PORT_NULL, 0, FALSE,
                         at.prot, at.max_prot, at.inheritance)
             ? -ENOMEM
             : 0;
}

/* Drops the changes to the private memory between START and END.  */
static long
forget_pages (vm_address_t start, vm_address_t end)
{
  long result = 0;

  for (struct region at; result == 0 && start < end; start = at.end)
    {
      struct range_source source = { .port = MACH_PORT_NULL };

      if (!region_from (start, &at) || at.start > start)
        return -ENOMEM;
      at.start = start;
      at.end = at.end < end ? at.end : end;
      if (at.inheritance == VM_INHERIT_SHARE)
        continue;
      if (shared_source (start, &at.end, &source) && source.kind == RANGE_COPY)
        result = remap_refresh (start, at.end - start, at.prot, &source);
      else
        result = clear_region (at);
      drop_port (source.port);
    }
  return result;
}

enum { ADVICE_MAX = 25 }; /* Linux's last one */

/* Only MADV_DONTNEED has an effect: the program must find zeroes afterwards, or the file's
   contents.  The program's own segments are refused: the process has no right to their file.  */
long
sys_madvise (void *address, size_t length, int advice)
{
  vm_address_t start = (vm_address_t)address, end = start + POSIX_PAGE_ROUND (length);

  if (advice == MADV_FREE) /* musl's free calls this often */
    return 0;
  if (start & (POSIX_PAGE_SIZE - 1) || advice < 0 || advice > ADVICE_MAX || end < start
      || end - start < length)
    return -EINVAL;
  /* These would change what the program or its child finds in the memory.  */
  if (advice == MADV_REMOVE || advice == MADV_DONTFORK || advice == MADV_WIPEONFORK)
    return -EINVAL;
  if (!is_mapped (start, end - start))
    return -ENOMEM;
  if (advice != MADV_DONTNEED || start == end)
    return 0;
  regions_note_change ();
  return overlaps_program (start, end) ? -EINVAL : forget_pages (start, end);
}

/* The node has no swap space, so all memory counts as resident.  */
long
sys_mincore (void *address, size_t length, unsigned char *resident)
{
  size_t size = POSIX_PAGE_ROUND (length);

  if ((vm_address_t)address & (POSIX_PAGE_SIZE - 1))
    return -EINVAL;
  if (!is_mapped ((vm_address_t)address, length))
    return -ENOMEM;
  if (!posix_guarded_write_all (resident, size / POSIX_PAGE_SIZE))
    return -EFAULT;
  memset (resident, 1, size / POSIX_PAGE_SIZE);
  return 0;
}

/* Writes the file's changed pages to the file, those of other kernels and those beyond the range
   included.  Other mappings see changes without msync, because they are coherent.  MS_ASYNC waits,
   too: a program could otherwise send copies of its pages faster than the link takes them.  */
long
sys_msync (void *address, size_t length, int flags)
{
  unsigned long start = (unsigned long)address, end = start + POSIX_PAGE_ROUND (length);
  mach_port_t file;
  long result = 0;

  if (start & (POSIX_PAGE_SIZE - 1) || flags & ~(MS_ASYNC | MS_INVALIDATE | MS_SYNC)
      || (flags & MS_ASYNC && flags & MS_SYNC))
    return -EINVAL;
  if (!is_mapped (start, length))
    return -ENOMEM;
  if (flags & MS_INVALIDATE && shared_is_locked (start, end))
    return -EBUSY;
  while (result == 0 && (file = shared_next_file (&start, end)) != MACH_PORT_NULL)
    {
      int error = INTERRUPTIBLE (file_sync (file, 1, 1));
      drop_port (file);
      result = error == HURD_EOPNOTSUPP ? 0 : posix_error (error);
    }
  return result;
}

/* There is no heap segment: musl's malloc takes all its memory from mmap.  */
long
sys_brk (void *end)
{
  return 0;
}

/* ---- locking.  The node has no swap space, so memory stays where it is.  Only msync asks what is
   locked.  */

static long
set_locked (const void *address, size_t length, bool locked)
{
  unsigned long start = (unsigned long)address & -POSIX_PAGE_SIZE;

  if (!is_mapped ((vm_address_t)address, length))
    return -ENOMEM;
  shared_set_locked (start, POSIX_PAGE_ROUND ((unsigned long)address + length), locked);
  return 0;
}

long
sys_mlock (const void *address, size_t length)
{
  return set_locked (address, length, true);
}

long
sys_munlock (const void *address, size_t length)
{
  return set_locked (address, length, false);
}

long
sys_mlockall (int flags)
{
  if (flags == 0 || flags & ~(MCL_CURRENT | MCL_FUTURE))
    return -EINVAL;
  shared_lock_new (flags & MCL_FUTURE);
  if (flags & MCL_CURRENT)
    shared_set_locked (0, ULONG_MAX, true);
  return 0;
}

long
sys_munlockall (void)
{
  shared_lock_new (false);
  shared_set_locked (0, ULONG_MAX, false);
  return 0;
}
