/* SPDX-License-Identifier: GPL-2.0-or-later */
/* pager: maps a memory object of its own, and unmaps it.  memory_object_terminate must bring the
   kernel's two ports under the names that memory_object_init gave them, because the Hurd's libpager
   compares them.  Prints "pager: N of 2 names agree".  */
#include <mach.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>

enum { LIMIT_MS = 5000 };

/* The beginning of both messages.  */
struct about_object
{
  mach_msg_header_t head;
  mach_msg_type_t control_type;
  mach_port_name_inlined_t control;
  mach_msg_type_t name_type;
  mach_port_name_inlined_t name;
  char rest[64];
};

static void *
map_and_unmap (void *argument)
{
  vm_address_t address = 0;

  vm_map (mach_task_self (), &address, vm_page_size, 0, TRUE, *(mach_port_t *)argument, 0, FALSE,
          VM_PROT_READ, VM_PROT_READ, VM_INHERIT_NONE);
  vm_deallocate (mach_task_self (), address, vm_page_size);
  return NULL;
}

static bool
receive (mach_port_t object, struct about_object *message)
{
  return mach_msg (&message->head, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof *message, object,
                   LIMIT_MS, MACH_PORT_NULL)
         == MACH_MSG_SUCCESS;
}

int
main (void)
{
  mach_port_t object = mach_reply_port ();
  struct about_object init, end;
  pthread_t thread;

  mach_port_insert_right (mach_task_self (), object, object, MACH_MSG_TYPE_MAKE_SEND);
  pthread_create (&thread, NULL, map_and_unmap, &object);
  if (!receive (object, &init)
      || memory_object_ready (init.control.name, FALSE, MEMORY_OBJECT_COPY_NONE) != KERN_SUCCESS
      || !receive (object, &end))
    return 1;
  printf ("pager: %d of 2 names agree\n",
          (init.control.name == end.control.name) + (init.name.name == end.name.name));
  return 0;
}
