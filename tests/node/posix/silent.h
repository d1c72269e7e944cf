/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Ports that never answer, and threads that wait for them inside the kernel.  The rights and the
   threads last until the process ends.  */
#ifndef NODE_TESTS_SILENT_H
#define NODE_TESTS_SILENT_H

#include "../forward.h"

#include <hurd.h>
#include <hurd/exec.h>
#include <mach.h>
#include <mach/mach4.h>
#include <mach/mach_host.h>
#include <pthread.h>
#include <stdbool.h>
#include <sys/wait.h>
#include <unistd.h>

enum { SILENT_LIMIT_MS = 30000, SILENT_LOOK_MS = 50, SILENT_STACK_BYTES = 32768 };

/* A message whose first item may be a right.  */
struct message
{
  mach_msg_header_t head;
  mach_msg_type_t type;
  mach_port_name_inlined_t right;
  char rest[1024];
};

static inline mach_port_t
silent_port (void)
{
  mach_port_t port = mach_reply_port ();

  mach_port_insert_right (mach_task_self (), port, port, MACH_MSG_TYPE_MAKE_SEND);
  return port;
}

static inline bool
receive (mach_port_t port, struct message *message, unsigned limit_ms)
{
  return mach_msg (&message->head, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof *message, port,
                   limit_ms, MACH_PORT_NULL)
         == MACH_MSG_SUCCESS;
}

static inline void
start_thread (void *(*function) (void *), void *argument)
{
  pthread_attr_t attributes;
  pthread_t thread;

  pthread_attr_init (&attributes);
  pthread_attr_setstacksize (&attributes, SILENT_STACK_BYTES);
  pthread_create (&thread, &attributes, function, argument);
}

/* Maps PAGER's first page, and chooses how the kernel copies it.  Stores the kernel's control port
   in *CONTROL.  */
static inline char *
map_shared (mach_port_t pager, memory_object_copy_strategy_t strategy, mach_port_t *control)
{
  vm_address_t shared = 0;
  struct message init;

  vm_map (mach_task_self (), &shared, vm_page_size, 0, TRUE, pager, 0, FALSE, VM_PROT_READ,
          VM_PROT_READ, VM_INHERIT_NONE);
  receive (pager, &init, SILENT_LIMIT_MS);
  *control = init.right.name;
  memory_object_ready (*control, FALSE, strategy);
  return (char *)shared;
}

/* Maps a private copy of PAGER's first page.  Stores the kernel's control port in *CONTROL.  */
static inline char *
map_silent (mach_port_t pager, mach_port_t *control)
{
  vm_address_t copy = 0;

  map_shared (pager, MEMORY_OBJECT_COPY_DELAY, control);
  vm_map (mach_task_self (), &copy, vm_page_size, 0, TRUE, pager, 0, TRUE, VM_PROT_READ,
          VM_PROT_ALL, VM_INHERIT_COPY);
  return (char *)copy;
}

static inline void
supply_zeroes (mach_port_t control)
{
  vm_address_t zeroes = 0;

  vm_allocate (mach_task_self (), &zeroes, vm_page_size, TRUE);
  memory_object_data_supply (control, 0, zeroes, vm_page_size, TRUE, VM_PROT_NONE, FALSE,
                             MACH_PORT_NULL);
}

/* Starts a thread that calls USE with a page of PAGER, and returns when the thread waits.  */
static inline void
wait_in_kernel (mach_port_t pager, void *(*use) (void *page))
{
  struct message request;
  mach_port_t control;

  start_thread (use, map_silent (pager, &control));
  receive (pager, &request, SILENT_LIMIT_MS);
}

/* The kernel reads PAGE as a message, and tries again after each interruption.  */
static inline void *
send_page (void *page)
{
  mach_msg (page, MACH_SEND_MSG, sizeof (mach_msg_header_t), 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
  return NULL;
}

/* Nothing interrupts the kernel while it wires PAGE.  */
static inline void *
wire_page (void *page)
{
  vm_wire (mach_host_self (), mach_task_self (), (vm_address_t)page, vm_page_size, VM_PROT_READ);
  return NULL;
}

/* Returns the status of child PID, or -1 if it does not end in time.  */
static inline int
status_in_time (pid_t pid)
{
  int status = -1;

  for (int ms = 0; ms < SILENT_LIMIT_MS && waitpid (pid, &status, WNOHANG) == 0;
       ms += SILENT_LOOK_MS)
    usleep (SILENT_LOOK_MS * 1000);
  return status;
}

/* Asks the exec server to start FILE without a process.  The request brings BYTES of MEMORY.  */
static inline int
ask_exec (mach_port_t file, void *memory, size_t bytes)
{
  static const string_t path = "silent";

  return exec_exec_paths (file_name_lookup ("/servers/exec", 0, 0), file, MACH_MSG_TYPE_COPY_SEND,
                          mach_task_self (), EXEC_NEWTASK, path, path, "true", sizeof "true", "", 0,
                          NULL, MACH_MSG_TYPE_COPY_SEND, 0, NULL, MACH_MSG_TYPE_COPY_SEND, 0, NULL,
                          0, memory, bytes / sizeof (mach_port_t), NULL, 0);
}

#endif
