/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The memory manager of gnumach-test.c.  Each test sends its answers by hand.  */
#ifndef GNUMACH_TEST_MANAGER_H
#define GNUMACH_TEST_MANAGER_H

#include <mach.h>
#include <pthread.h>
#include <string.h>

enum { OBJECT_INIT = 2200, OBJECT_TERMINATE = 2201, DATA_REQUEST = 2203, LOCK_COMPLETED = 2206 };
enum { CHANGE_ATTRIBUTES = 2095 };
enum { MARK = 42, MESSAGE_BYTES = 512, SOON_MS = 2000, MOMENT_US = 200000 };

#define PASSED "passed"

static const mach_msg_type_t number_type = {
  .msgt_name = MACH_MSG_TYPE_INTEGER_32, .msgt_size = 32, .msgt_number = 1, .msgt_inline = TRUE
};

static mach_port_t
make_port (void)
{
  mach_port_t port;

  mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, &port);
  mach_port_insert_right (mach_task_self (), port, port, MACH_MSG_TYPE_MAKE_SEND);
  return port;
}

/* A memory object of one page.  This program is its manager.  */
struct object
{
  mach_port_t port, control;
  volatile char *page;
};

/* Receives message number ID at PORT, and returns the send right that comes first in it.
   MACH_PORT_NULL: it did not come.  */
static mach_port_t
receive (mach_port_t port, int id)
{
  struct
  {
    mach_msg_header_t header;
    mach_msg_type_t type;
    mach_port_t first;
    char rest[MESSAGE_BYTES];
  } message;

  while (mach_msg (&message.header, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof message, port,
                   SOON_MS, MACH_PORT_NULL)
         == MACH_MSG_SUCCESS)
    if (message.header.msgh_id == id)
      return message.first;
  return MACH_PORT_NULL;
}

/* Returns NULL on failure.  */
static char *
map_page (mach_port_t object, vm_prot_t access)
{
  vm_address_t address = 0;

  vm_map (mach_task_self (), &address, vm_page_size, 0, TRUE, object, 0, FALSE, access, access,
          VM_INHERIT_NONE);
  return (char *)address;
}

static struct object
make_object (void)
{
  struct object object = { .port = make_port () };

  object.page = map_page (object.port, VM_PROT_READ);
  object.control = receive (object.port, OBJECT_INIT);
  memory_object_ready (object.control, FALSE, MEMORY_OBJECT_COPY_NONE);
  return object;
}

static void
supply_at (const struct object *object, vm_offset_t offset, mach_port_t reply)
{
  vm_address_t page;

  vm_allocate (mach_task_self (), &page, vm_page_size, TRUE);
  memset ((char *)page, MARK, vm_page_size);
  memory_object_data_supply (object->control, offset, page, vm_page_size, TRUE, VM_PROT_NONE, FALSE,
                             reply);
}

static void
supply (const struct object *object, mach_port_t reply)
{
  supply_at (object, 0, reply);
}

/* A thread that reads the page of an object.  */
struct reader
{
  const struct object *object;
  pthread_t thread;
  volatile mach_port_t port;
  volatile int seen;
};

static void *
read_page (void *argument)
{
  struct reader *reader = argument;

  reader->port = mach_thread_self ();
  reader->seen = *reader->object->page;
  return NULL;
}

/* Returns when READER waits for its page.  */
static void
start_reader (struct reader *reader)
{
  pthread_create (&reader->thread, NULL, read_page, reader);
  receive (reader->object->port, DATA_REQUEST);
}

#endif
