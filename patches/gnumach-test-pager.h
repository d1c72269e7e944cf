/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The tests of gnumach-test.c for a pager's answers, and for copies of its memory object.  */
#ifndef GNUMACH_TEST_PAGER_H
#define GNUMACH_TEST_PAGER_H

#include "gnumach-test-manager.h"

#include <mach/mig_errors.h>
#include <stdbool.h>
#include <unistd.h>

/* ---- answers ---- */

static const char *
flush_refused (void)
{
  struct object object = make_object ();
  struct reader reader = { &object };

  start_reader (&reader);
  thread_suspend (reader.port);
  memory_object_data_error (object.control, 0, vm_page_size, KERN_FAILURE);
  memory_object_lock_request (object.control, 0, vm_page_size, MEMORY_OBJECT_RETURN_NONE, TRUE,
                              VM_PROT_NO_CHANGE, MACH_PORT_NULL);
  thread_resume (reader.port);

  /* The flush has made the kernel forget the refusal.  */
  if (receive (object.port, DATA_REQUEST) == MACH_PORT_NULL)
    return "the page is not requested again";
  supply (&object, MACH_PORT_NULL);
  pthread_join (reader.thread, NULL);
  return reader.seen == MARK ? PASSED : "the page has other contents";
}

static const char *
unmap_refused (void)
{
  struct object object = make_object ();
  struct reader reader = { &object };

  start_reader (&reader);
  thread_terminate (reader.port);
  memory_object_data_error (object.control, 0, vm_page_size, KERN_FAILURE);
  vm_deallocate (mach_task_self (), (vm_address_t)object.page, vm_page_size);
  return receive (object.port, OBJECT_TERMINATE) ? PASSED : "the object does not end";
}

static const char *
empty_supply (void)
{
  memory_object_data_supply (make_object ().control, 0, 0, 0, FALSE, VM_PROT_NONE, FALSE,
                             MACH_PORT_NULL);
  return PASSED;
}

/* The first supply of each round ends at a present page.  The second begins inside a page.  */
static const char *
partial_supply (void)
{
  enum { ROUNDS = 1000 };
  const vm_size_t page = vm_page_size;
  struct object object = make_object ();
  vm_statistics_data_t before, after;
  vm_address_t data;

  vm_allocate (mach_task_self (), &data, 2 * page, TRUE);
  supply_at (&object, page, MACH_PORT_NULL);
  vm_statistics (mach_task_self (), &before);
  for (int i = 0; i < 2 * ROUNDS; i++)
    {
      memory_object_data_supply (object.control, 0, data + i % 2, (2 - i % 2) * page, FALSE,
                                 VM_PROT_NONE, FALSE, MACH_PORT_NULL);
      memory_object_lock_request (object.control, 0, page, MEMORY_OBJECT_RETURN_NONE, TRUE,
                                  VM_PROT_NO_CHANGE, MACH_PORT_NULL);
    }
  vm_statistics (mach_task_self (), &after);
  return before.free_count - after.free_count < ROUNDS / 2 ? PASSED : "pages are lost";
}

/* The program passes a memory_object_lock_completed on to its task's port.  */
static const char *
pager_message (void)
{
  struct
  {
    mach_msg_header_t header;
    char rest[MESSAGE_BYTES];
  } message;
  struct object object = make_object ();
  mach_port_t reply = make_port ();

  memory_object_lock_request (object.control, 0, vm_page_size, MEMORY_OBJECT_RETURN_NONE, FALSE,
                              VM_PROT_NO_CHANGE, reply);
  if (mach_msg (&message.header, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof message, reply, SOON_MS,
                MACH_PORT_NULL)
      || message.header.msgh_id != LOCK_COMPLETED)
    return "the lock is not completed";
  message.header.msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, 0) | MACH_MSGH_BITS_COMPLEX;
  message.header.msgh_remote_port = mach_task_self ();
  message.header.msgh_local_port = MACH_PORT_NULL;
  mach_msg (&message.header, MACH_SEND_MSG, message.header.msgh_size, 0, MACH_PORT_NULL, 0,
            MACH_PORT_NULL);
  return PASSED;
}

static void *
destroy_object (void *object)
{
  memory_object_destroy (((struct object *)object)->control, KERN_FAILURE);
  return NULL;
}

/* The kernel sends memory_object_init to a port that it receives from itself.  */
static const char *
map_control (void)
{
  struct object object = make_object ();
  struct reader reader = { &object };
  pthread_t destroyer;

  start_reader (&reader);
  pthread_create (&destroyer, NULL, destroy_object, &object);
  usleep (MOMENT_US);
  vm_deallocate (mach_task_self (), (vm_address_t)map_page (object.control, VM_PROT_READ),
                 vm_page_size);
  thread_terminate (reader.port);
  pthread_join (destroyer, NULL);
  return receive (object.port, OBJECT_TERMINATE) ? PASSED : "the object does not end";
}

/* Sends memory_object_change_attributes with a reply port of any TYPE.  */
static kern_return_t
change_attributes (mach_port_t control, mach_msg_type_name_t type, uintptr_t reply_to)
{
  struct
  {
    mach_msg_header_t header;
    struct
    {
      mach_msg_type_t type;
      uintptr_t value;
    } items[3];
  } message = {
    { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_MAKE_SEND_ONCE)
                   | MACH_MSGH_BITS_COMPLEX,
      .msgh_remote_port = control,
      .msgh_local_port = mach_reply_port (),
      .msgh_id = CHANGE_ATTRIBUTES },
    { { number_type, FALSE }, { number_type, MEMORY_OBJECT_COPY_NONE }, { number_type, reply_to } }
  };

  message.items[0].type.msgt_name = MACH_MSG_TYPE_BOOLEAN;
  message.items[2].type.msgt_name = type;
  message.items[2].type.msgt_size = 64;
  return mach_msg (&message.header, MACH_SEND_MSG | MACH_RCV_MSG, sizeof message, sizeof message,
                   message.header.msgh_local_port, 0, MACH_PORT_NULL)
             ?: ((mig_reply_header_t *)&message)->RetCode;
}

static const char *
reply_type (void)
{
  mach_port_t control = make_object ().control;

  if (change_attributes (control, MACH_MSG_TYPE_MAKE_SEND, make_port ()) != KERN_SUCCESS)
    return "a send right is refused";
  if (change_attributes (control, MACH_MSG_TYPE_INTEGER_64, MARK) != KERN_INVALID_ARGUMENT)
    return "a number is not refused";
  if (change_attributes (control, MACH_MSG_TYPE_MOVE_RECEIVE, make_port ())
      != KERN_INVALID_ARGUMENT)
    return "a receive right is not refused";
  return PASSED;
}

/* Tells whether PORT has one message, and its send-once right is in that message.  */
static bool
has_one_answer (mach_port_t port)
{
  mach_port_status_t status;

  return mach_port_get_receive_status (mach_task_self (), port, &status) == KERN_SUCCESS
         && status.mps_msgcount == 1 && status.mps_sorights == 1;
}

static const char *
reply_twice (void)
{
  struct object object = make_object ();
  mach_port_t changed = make_port (), supplied = make_port ();

  memory_object_change_attributes (object.control, FALSE, -1, changed);
  supply (&object, MACH_PORT_NULL);
  supply (&object, supplied);
  return !has_one_answer (changed)    ? "memory_object_change_attributes uses its right twice"
         : !has_one_answer (supplied) ? "memory_object_data_supply uses its right twice"
                                      : PASSED;
}

/* ---- copies ---- */

static const char *
copy_temporary (void)
{
  struct object object = make_object ();
  volatile char *writable = map_page (object.port, VM_PROT_DEFAULT);
  mach_msg_type_number_t bytes;
  vm_address_t copy;

  memory_object_ready (object.control, FALSE, MEMORY_OBJECT_COPY_TEMPORARY);
  supply (&object, MACH_PORT_NULL);
  if (vm_read (mach_task_self (), (vm_address_t)writable, vm_page_size, &copy, &bytes))
    return "the page cannot be copied";
  *writable = 0;
  return *(char *)copy != MARK ? "the copy has changed"
         : *object.page != 0   ? "the page is not shared any more"
                               : PASSED;
}

static vm_address_t
map_pages (mach_port_t object, int pages, boolean_t copy)
{
  vm_address_t address = 0;

  vm_map (mach_task_self (), &address, pages * vm_page_size, 0, TRUE, object, 0, copy,
          VM_PROT_DEFAULT, VM_PROT_ALL, VM_INHERIT_DEFAULT);
  return address;
}

/* The first mapping has one page.  The oldest copy finds its second page in the middle copy.  */
static const char *
copy_size (void)
{
  const mach_port_t self = mach_task_self ();
  struct object object = make_object ();
  vm_address_t oldest, middle, neighbour;
  volatile char *shared;

  memory_object_ready (object.control, FALSE, MEMORY_OBJECT_COPY_DELAY);
  supply_at (&object, 0, MACH_PORT_NULL);
  supply_at (&object, vm_page_size, MACH_PORT_NULL);
  middle = map_pages (object.port, 1, TRUE); /* the next mapping reuses this short copy */
  oldest = map_pages (object.port, 3, TRUE);
  shared = (char *)map_pages (object.port, 2, FALSE);
  vm_deallocate (self, middle, vm_page_size);
  shared[0] = 0;
  middle = map_pages (object.port, 2, TRUE);
  shared[vm_page_size] = 0;
  map_pages (object.port, 2, TRUE);
  vm_deallocate (self, middle, 2 * vm_page_size);

  /* New memory beside the oldest copy makes the kernel collapse it.  */
  neighbour = oldest + 2 * vm_page_size;
  vm_deallocate (self, neighbour, vm_page_size);
  if (vm_allocate (self, &neighbour, vm_page_size, FALSE))
    return "the copy gets no neighbour";
  return ((char *)oldest)[vm_page_size] == MARK ? PASSED : "the copy has lost a page";
}

#endif
