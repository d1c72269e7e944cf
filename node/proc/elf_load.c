/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "elf_load.h"
#include <elf.h>
#include <string.h>
#include <address_space.h>
#include <hurd_abi.h>
#include <libc_version.h>
#include "allocate.h"
#include "load_budget.h"

/* Reads exactly SIZE bytes into BUFFER.  HURD_ENOEXEC if the file ends before that.  */
static int
read_exactly (const struct elf_source *source, uint64_t offset, void *buffer, size_t size)
{
  while (size > 0)
    {
      vm_address_t data;
      size_t got;
      int error = source->read (source->cookie, offset, size, &data, &got);

      if (error)
        return error;
      if (got == 0)
        return HURD_ENOEXEC;
      /* A server may return more data than requested, and all of it must be freed.  */
      size_t part = got < size ? got : size;
      error = mach_memory_copy (buffer, (void *)data, part);
      vm_deallocate (mach_task_self (), data, got);
      if (error)
        return error;
      buffer = (char *)buffer + part;
      offset += part;
      size -= part;
    }
  return 0;
}

static int
is_our_kind (const Elf64_Ehdr *header)
{
  return memcmp (header->e_ident, ELFMAG, SELFMAG) == 0 && header->e_ident[EI_CLASS] == ELFCLASS64
         && header->e_ident[EI_DATA] == ELFDATA2LSB && header->e_type == ET_EXEC
         && header->e_machine == EM_X86_64 && header->e_phentsize == sizeof (Elf64_Phdr)
         && header->e_phnum > 0 && header->e_phnum <= ELF_MAX_PHDRS
         && header->e_entry < ELF_ADDRESS_LIMIT; /* the kernel can panic at a higher one */
}

static int
segment_is_sound (const Elf64_Phdr *segment)
{
  return segment->p_filesz <= segment->p_memsz && segment->p_memsz <= ELF_ADDRESS_LIMIT
         && segment->p_vaddr <= ELF_ADDRESS_LIMIT - segment->p_memsz
         && segment->p_vaddr >= vm_page_size && segment->p_offset <= INT64_MAX - segment->p_filesz
         && (segment->p_vaddr - segment->p_offset) % vm_page_size == 0;
}

static vm_prot_t
segment_protection (const Elf64_Phdr *segment)
{
  return (segment->p_flags & PF_R ? VM_PROT_READ : 0)
         | (segment->p_flags & PF_W ? VM_PROT_WRITE : 0)
         | (segment->p_flags & PF_X ? VM_PROT_EXECUTE : 0);
}

enum { PIECE_BYTES = 1 << 20, MOVED_BYTES_MAX = 16 << 20 };

/* Copies SIZE bytes of the file to ADDRESS in TASK.  The rest of the last page becomes zero.  */
static int
copy_piece (mach_port_t task, const struct elf_source *source, uint64_t offset,
            vm_address_t address, size_t size)
{
  size_t pages = round_page (size);
  vm_address_t window = 0;
  int error = allocate_apart (&window, pages);

  if (error)
    return error;
  error = read_exactly (source, offset, (void *)window, size);
  if (error == 0)
    error = vm_write (task, address, window, pages);
  vm_deallocate (mach_task_self (), window, pages);
  return error;
}

/* The same for any size.  A segment may be very long, and its memory must belong to TASK, which can
   be ended.  */
static int
copy_in (mach_port_t task, const struct elf_source *source, uint64_t offset, vm_address_t address,
         size_t size)
{
  size_t piece = size < PIECE_BYTES ? size : PIECE_BYTES;
  int error = 0;

  if (!load_budget_claim (piece))
    piece = LOAD_SHORT_BYTES;
  for (size_t done = 0; error == 0 && done < size; done += piece)
    error = copy_piece (task, source, offset + done, address + done,
                        size - done < piece ? size - done : piece);
  load_budget_release (piece);
  return error;
}

/* Moves the source's pages to TASK without copying them.  *DONE is FALSE if the source did not
   return all SIZE bytes in whole pages; then nothing has happened.  */
static int
move_in (mach_port_t task, const struct elf_source *source, uint64_t offset, vm_address_t address,
         size_t size, boolean_t *done)
{
  vm_address_t data;
  size_t got, pages = round_page (size);
  int error = source->read (source->cookie, offset, size, &data, &got);

  *done = FALSE;
  if (error || got == 0)
    return error;
  if (got == size && data % vm_page_size == 0 && !mach_memory_claim ((void *)data, got))
    {
      *done = TRUE;
      memset ((char *)data + size, 0, pages - size);
      error = vm_write (task, address, data, pages);
    }
  vm_deallocate (mach_task_self (), data, got);
  return error;
}

static int
fill_in (mach_port_t task, const struct elf_source *source, uint64_t offset, vm_address_t address,
         size_t size)
{
  boolean_t done = FALSE;
  int error = 0;

  if (size <= MOVED_BYTES_MAX && load_budget_claim (size))
    {
      error = move_in (task, source, offset, address, size, &done);
      load_budget_release (size);
    }
  return error || done ? error : copy_in (task, source, offset, address, size);
}

static int
no_room (int error)
{
  return error == KERN_NO_SPACE || error == KERN_INVALID_ADDRESS ? HURD_ENOEXEC : error;
}

/* Returns how many bytes of SEGMENT can be mapped from the file.  The segment begins BEFORE bytes
   after the start of its first page.  If the program has memory after the part from the file, the
   last page must be read instead: its rest has to be zero.  */
static vm_size_t
mappable (const Elf64_Phdr *segment, size_t before)
{
  vm_size_t size = segment->p_filesz + before;

  if (segment->p_filesz == 0)
    return 0;
  return segment->p_memsz > segment->p_filesz ? trunc_page (size) : round_page (size);
}

static int
load_segment (mach_port_t task, const struct elf_source *source, const Elf64_Phdr *segment)
{
  vm_address_t start = trunc_page (segment->p_vaddr);
  vm_size_t size = round_page (segment->p_vaddr + segment->p_memsz) - start, mapped = 0;
  size_t before = segment->p_vaddr - start,
         filled = segment->p_filesz ? segment->p_filesz + before : 0;
  uint64_t offset = segment->p_offset - before;
  int error = 0;

  if (source->map && mappable (segment, before) > 0)
    {
      error = source->map (source->cookie, offset, mappable (segment, before), task, start,
                           segment_protection (segment));
      if (error == 0)
        mapped = mappable (segment, before);
      else if (error != HURD_EOPNOTSUPP)
        return no_room (error);
    }
  if (mapped == size)
    return 0;
  start += mapped;
  error = vm_allocate (task, &start, size - mapped, FALSE);
  if (error)
    return no_room (error);
  if (filled > mapped)
    error = fill_in (task, source, offset + mapped, start, filled - mapped);
  if (error == 0)
    error = vm_protect (task, start, size - mapped, FALSE, segment_protection (segment));
  return error;
}

/* Returns HURD_ENOEXEC if the program begins in SEGMENT, with another version of our C library.  */
static int
check_library (const struct elf_source *source, const Elf64_Phdr *segment, uint64_t entry)
{
  static const uint8_t mark[] = { LIBC_MARK };
  uint8_t first[sizeof mark + 1];
  uint64_t at = entry - segment->p_vaddr;
  int error;

  if (at >= segment->p_filesz || segment->p_filesz - at < sizeof first)
    return 0;
  error = read_exactly (source, segment->p_offset + at, first, sizeof first);
  if (error == 0 && memcmp (first, mark, sizeof mark) == 0 && first[sizeof mark] != LIBC_VERSION)
    return HURD_ENOEXEC;
  return error;
}

int
elf_load (mach_port_t task, const struct elf_source *source, struct elf_program *program)
{
  Elf64_Ehdr header;
  Elf64_Phdr segments[ELF_MAX_PHDRS];
  size_t table_size, mapped_bytes = 0;
  int error = read_exactly (source, 0, &header, sizeof header);

  if (error)
    return error;
  if (!is_our_kind (&header))
    return HURD_ENOEXEC;
  table_size = header.e_phnum * sizeof segments[0];
  if (header.e_phoff > INT64_MAX - table_size)
    return HURD_ENOEXEC;
  error = read_exactly (source, header.e_phoff, segments, table_size);
  if (error)
    return error;
  *program = (struct elf_program){ .entry = header.e_entry, .phdr_size = table_size };
  for (int i = 0; i < header.e_phnum; i++)
    {
      const Elf64_Phdr *segment = &segments[i];

      if (segment->p_type == PT_INTERP)
        return HURD_ENOEXEC; /* dynamic linking does not exist here */
      if (segment->p_type != PT_LOAD || segment->p_memsz == 0)
        continue;
      if (!segment_is_sound (segment))
        return HURD_ENOEXEC;
      mapped_bytes += segment->p_memsz;
      if (mapped_bytes > ADDRESS_SPACE_BYTES_MAX)
        return HURD_ENOMEM;
      error = check_library (source, segment, header.e_entry);
      if (error == 0)
        error = load_segment (task, source, segment);
      if (error)
        return error;
      if (header.e_phoff >= segment->p_offset
          && header.e_phoff - segment->p_offset + table_size <= segment->p_filesz)
        program->phdr = segment->p_vaddr + (header.e_phoff - segment->p_offset);
    }
  return 0;
}
