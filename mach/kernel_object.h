/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The kind of kernel object that a port stands for.  */
#ifndef DR_MACH_KERNEL_OBJECT_H
#define DR_MACH_KERNEL_OBJECT_H

#include <mach.h>
#include <mach_debug/mach_debug.h>
#include <stdbool.h>

/* The numbers are the IKOT_ constants of GNU Mach's kern/ipc_kobject.h.  */
enum {
  KERNEL_OBJECT_NONE = 0,
  KERNEL_OBJECT_TASK = 2,
  KERNEL_OBJECT_HOST = 3,
  KERNEL_OBJECT_MEMORY = 8, /* a task's port, as long as it is mapped as a memory object */
  KERNEL_OBJECT_CONTROL = 9,
  KERNEL_OBJECT_MEMORY_ENDING = 15, /* that port, while the kernel ends the object */
  KERNEL_OBJECT_NAME = 16,
  KERNEL_OBJECT_PAGER_PROXY = 27,
};

/* Returns the kind of the send or receive right NAME.  KERNEL_OBJECT_NONE: the port is a task's or
   dead, or the kernel does not tell.  kernel_receives.h has the exceptions.  */
static inline unsigned
kernel_object_kind (mach_port_t name)
{
  unsigned kind = KERNEL_OBJECT_NONE;
  vm_offset_t address;

  mach_port_kernel_object (mach_task_self (), name, &kind, &address);
  return kind;
}

/* Returns whether a task may be the receiver of a port of this KIND.  */
static inline bool
kernel_object_may_be_a_tasks (unsigned kind)
{
  return kind == KERNEL_OBJECT_NONE || kind == KERNEL_OBJECT_MEMORY
         || kind == KERNEL_OBJECT_MEMORY_ENDING;
}

/* Returns the kernel's address of the memory object for which NAME is the port of this KIND.  0:
   NAME is of another kind.  A later object can have the same address.  */
static inline vm_offset_t
kernel_object_address (mach_port_t name, unsigned kind)
{
  unsigned found = KERNEL_OBJECT_NONE;
  vm_offset_t address = 0;

  mach_port_kernel_object (mach_task_self (), name, &found, &address);
  return found == kind ? address : 0;
}

/* Returns whether PORT is the local kernel's port of this KIND for the memory object OBJECT.  Any
   program can get a true control port, for an object that it pages itself.  */
static inline bool
kernel_object_is_of (mach_port_t port, unsigned kind, mach_port_t object)
{
  /* OBJECT is asked first.  PORT existed before that, so it cannot belong to a later object at the
     same address.  */
  vm_offset_t mapped = kernel_object_address (object, KERNEL_OBJECT_MEMORY);

  return mapped != 0 && kernel_object_address (port, kind) == mapped;
}

/* Returns whether CONTROL is the local kernel's control port for the memory object OBJECT.  */
static inline bool
kernel_object_controls (mach_port_t control, mach_port_t object)
{
  return kernel_object_is_of (control, KERNEL_OBJECT_CONTROL, object);
}

#endif
