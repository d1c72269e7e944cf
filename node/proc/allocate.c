/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "allocate.h"
#include <sys/mman.h>

/* mmap gives a large block an object of its own.  */
kern_return_t
allocate_apart (vm_address_t *address, vm_size_t bytes)
{
  void *pages = mmap (NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

  if (pages == MAP_FAILED)
    return KERN_NO_SPACE;
  *address = (vm_address_t)pages;
  return KERN_SUCCESS;
}
