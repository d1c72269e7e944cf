/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "mapping.h"

#include <mach/mach_host.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#define MAPPED_BYTES (BOX_MAPPED_PAGES * vm_page_size)

kern_return_t
mapping_begin (struct mapping *mapping, mach_port_t object)
{
  const vm_prot_t access = VM_PROT_READ | VM_PROT_WRITE;

  return vm_map (mach_task_self (), &mapping->address, MAPPED_BYTES, 0, TRUE, object, 0, FALSE,
                 access, access, VM_INHERIT_SHARE);
}

static pid_t
start_child (vm_address_t address, int page, enum box_touch how)
{
  mach_msg_type_number_t bytes;
  pid_t child = fork ();

  if (child != 0)
    return child;
  if (how == BOX_WRITES_COPY)
    vm_read (mach_task_self (), address, MAPPED_BYTES, &address, &bytes);
  volatile char *byte = (char *)address + page * vm_page_size;
  if (how == BOX_READS)
    *byte;
  else if (how == BOX_COPIES_TO_NEXT)
    vm_copy (mach_task_self (), (vm_address_t)byte, vm_page_size,
             (vm_address_t)byte + vm_page_size);
  else
    *byte = 1;
  _exit (0);
}

bool
mapping_touch (struct mapping *mapping, int page, enum box_touch how)
{
  pid_t child;

  if (mapping->children_count == MAPPING_CHILDREN_MAX
      || (child = start_child (mapping->address, page, how)) < 0)
    return false;
  mapping->children[mapping->children_count++] = child;
  return true;
}

int
mapping_probe (const struct mapping *mapping, int page)
{
  pid_t child = start_child (mapping->address, page, BOX_READS);
  int status;

  if (child < 0 || waitpid (child, &status, 0) != child)
    return -1;
  return WIFSIGNALED (status) ? WTERMSIG (status) : 0;
}

kern_return_t
mapping_wire (const struct mapping *mapping, int page)
{
  mach_port_t host = mach_host_self ();
  kern_return_t result = vm_wire (host, mach_task_self (), mapping->address + page * vm_page_size,
                                  vm_page_size, VM_PROT_READ);

  mach_port_deallocate (mach_task_self (), host);
  return result;
}

kern_return_t
mapping_copy (const struct mapping *mapping, int page)
{
  mach_msg_type_number_t bytes;
  vm_address_t copy;

  return vm_read (mach_task_self (), mapping->address + page * vm_page_size, vm_page_size, &copy,
                  &bytes)
             ?: vm_deallocate (mach_task_self (), copy, bytes);
}

void
mapping_end_touches (struct mapping *mapping)
{
  while (mapping->children_count > 0)
    {
      pid_t child = mapping->children[--mapping->children_count];

      kill (child, SIGKILL);
      waitpid (child, NULL, 0);
    }
}

void
mapping_end (struct mapping *mapping)
{
  mapping_end_touches (mapping);
  if (mapping->address != 0)
    vm_deallocate (mach_task_self (), mapping->address, MAPPED_BYTES);
  mapping->address = 0;
}
