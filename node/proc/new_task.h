/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes a task that runs a program, and answers its exec_startup_get_info.  The exec server uses
   this, and so does the first task.

   A new task starts at the program's entry, on a stack of zeroes.  Its bootstrap port answers
   exec_startup_get_info once.

   The first task does this:

       new_task_make (mach_task_self (), &source, &startup, &task);
       new_task_run (&task, &startup);

   Then it receives from task.boot_port, and passes each message to startup_demux.  */
#ifndef DROVE_NEW_TASK_H
#define DROVE_NEW_TASK_H

#include "elf_load.h"

/* In bytes.  The pages are allocated when they are touched.  */
#define NEW_TASK_STACK_SIZE (UINT64_C (8) << 20)
#define NEW_TASK_STACK_TOP UINT64_C (0x7fffff000000)

/* The answer to exec_startup_get_info.  The answer gives the arrays away, so each has memory of its
   own, from vm_allocate or from a received message.  An array of size 0 has no memory.  Ports are
   send rights or null.  */
struct startup
{
  size_t claimed; /* bytes, by startup_claim; 0 if the program is started without an exec server */
  int64_t waits_since; /* seconds on the monotonic clock; matters only with a claim */
  int flags;
  char *argv;
  size_t argv_size; /* in bytes; each string ends with a zero byte */
  char *envp;
  size_t envp_size;
  mach_port_t *fds;
  size_t fd_count;
  mach_port_t *ports;
  size_t port_count; /* INIT_PORT_* */
  int *ints;
  size_t int_count; /* INIT_* */
  /* new_task_make sets the members below.  */
  struct elf_program program;
  vm_address_t stack_base;
  vm_size_t stack_size;
};

struct new_task
{
  mach_port_t task;      /* send right */
  mach_port_t thread;    /* send right; the thread does not run yet */
  mach_port_t boot_port; /* receive right, which gets its own no-senders notification */
};

/* Copies SIZE bytes to new memory for a member of struct startup.  NULL if SIZE is 0 or there is no
   memory.  */
void *startup_copy (const void *bytes, size_t size);
/* Frees the rights and the memory in STARTUP, and clears it.  */
void startup_release (struct startup *startup);

/* Makes a task, loads SOURCE into it and sets the last members of STARTUP.  PARENT is the task
   whose kernel makes the new one; the memory that it inherits is removed.  On success the caller
   owns the rights in *TASK.  Returns 0 or an error such as HURD_ENOEXEC; then nothing is left.  */
int new_task_make (mach_port_t parent, const struct elf_source *source, struct startup *startup,
                   struct new_task *task);
/* Starts the task and drops the rights to it and to its thread.  The caller goes on serving
   boot_port.  On success STARTUP is moved to a table, and *STARTUP is cleared.  It stays there
   until the task asks for it or dies, or the table needs the room.  On failure everything stays the
   caller's.  */
int new_task_run (struct new_task *task, struct startup *startup);
/* Ends the task and drops the rights to it.  The caller goes on serving boot_port.  */
void new_task_abandon (struct new_task *task);

/* Answers a message that the boot_port of a new task has received: exec_startup_get_info, or the
   no-senders notification, which comes when the task drops the port or dies.  Only that
   notification frees the boot_port.  If it were freed sooner, another thread could have the
   notification in hand while a new boot_port gets the same name.  Returns FALSE for any other
   message.  */
boolean_t startup_demux (mach_msg_header_t *request, mach_msg_header_t *reply);
/* The size of the largest reply of startup_demux, in bytes.  */
#define STARTUP_REPLY_SIZE 16384

#endif
