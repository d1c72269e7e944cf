/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The tests of gnumach-test.c for proxies of memory objects.  */
#ifndef GNUMACH_TEST_PROXY_H
#define GNUMACH_TEST_PROXY_H

#include "gnumach-test-manager.h"

#include <mach/mach4.h>

static mach_port_t
make_proxy (mach_port_t object, rpc_vm_offset_t start, vm_prot_t access)
{
  mach_port_t proxy = MACH_PORT_NULL;
  rpc_vm_offset_t zero = 0;
  rpc_vm_size_t bytes = vm_page_size;

  memory_object_create_proxy (mach_task_self (), access, &object, MACH_MSG_TYPE_COPY_SEND, 1, &zero,
                              1, &start, 1, &bytes, 1, &proxy);
  return proxy;
}

static const char *
proxy_of_proxy (void)
{
  mach_port_t read_only = make_proxy (make_object ().port, 0, VM_PROT_READ);
  char *page = map_page (make_proxy (read_only, 0, VM_PROT_ALL), VM_PROT_READ | VM_PROT_WRITE);

  if (page == NULL)
    return "the proxy cannot be mapped";
  return vm_protect (mach_task_self (), (vm_address_t)page, vm_page_size, FALSE, VM_PROT_WRITE)
                 == KERN_PROTECTION_FAILURE
             ? PASSED
             : "the page can be written";
}

/* Destroys OBJECT, and maps a proxy of it.  PAGE is the only mapping of OBJECT, or NULL.  */
static const char *
map_dead (mach_port_t object, volatile char *page)
{
  mach_port_t proxy = make_proxy (object, 0, VM_PROT_READ);

  mach_port_destroy (mach_task_self (), object);
  if (page != NULL)
    vm_deallocate (mach_task_self (), (vm_address_t)page, vm_page_size);
  return map_page (proxy, VM_PROT_READ) == NULL ? PASSED : "the proxy is not refused";
}

static const char *
dead_object (void)
{
  return map_dead (make_port (), NULL);
}

static const char *
freed_object (void)
{
  struct object object = make_object ();

  return map_dead (object.port, object.page);
}

/* The proxy shows only the second page of its object.  */
static const char *
proxy_range (void)
{
  mach_port_t proxy = make_proxy (make_object ().port, vm_page_size, VM_PROT_READ);
  vm_address_t address = 0;

  if (map_page (proxy, VM_PROT_READ) == NULL)
    return "the proxy cannot be mapped";
  return vm_map (mach_task_self (), &address, vm_page_size, 0, TRUE, proxy, -vm_page_size, FALSE,
                 VM_PROT_READ, VM_PROT_READ, VM_INHERIT_NONE)
                 == KERN_INVALID_ARGUMENT
             ? PASSED
             : "the first page can be mapped";
}

static kern_return_t
try_region_proxy (task_t task, vm_address_t address)
{
  mach_port_t proxy;

  return vm_region_create_proxy (task, address, VM_PROT_READ, vm_page_size, &proxy);
}

/* Returns a task that has only one page, which shows OBJECT.  Its address and its offset are
   vm_page_size.  */
static task_t
task_with_page (mach_port_t object)
{
  vm_address_t address = vm_page_size;
  task_t task;

  task_create (mach_task_self (), FALSE, &task);
  vm_map (task, &address, vm_page_size, 0, FALSE, object, vm_page_size, FALSE, VM_PROT_READ,
          VM_PROT_READ, VM_INHERIT_NONE);
  return task;
}

static const char *
region_untouched (void)
{
  task_t task = task_with_page (MACH_PORT_NULL);
  kern_return_t error = try_region_proxy (task, vm_page_size);

  task_terminate (task);
  return error == KERN_INVALID_ARGUMENT ? PASSED : "the region is not refused";
}

/* This test can fail only on a machine without a default pager.  */
static const char *
region_anonymous (void)
{
  vm_address_t page;

  vm_allocate (mach_task_self (), &page, vm_page_size, TRUE);
  *(volatile char *)page = MARK;
  try_region_proxy (mach_task_self (), page);
  return PASSED;
}

static const char *
region_range (void)
{
  task_t task = task_with_page (make_object ().port);
  const char *result = try_region_proxy (task, vm_page_size) ? "the region is refused"
                       : !try_region_proxy (task, 0)         ? "a proxy begins before the region"
                       : !try_region_proxy (task, vm_page_size + 1)
                           ? "a proxy ends behind the region"
                           : PASSED;

  task_terminate (task);
  return result;
}

#endif
