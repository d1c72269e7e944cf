/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A model kernel whose tasks have kernel ports.  By such a port a task calls the kernel for itself
   or for another task, with messages.  */
#ifndef SIM_INTERPOSE_MACHINE_H
#define SIM_INTERPOSE_MACHINE_H

#include "sim/kernel/kernel.h"

struct machine
{
  struct mk *kernel;
  struct mk_task *own; /* the kernel's own names: it receives from the kernel ports */
  mk_name set;         /* all of them */
  struct machine_task *tasks;
  unsigned lasting; /* threads that are in a call that lasts */
  unsigned aborts;  /* calls of thread_abort; each one ends all calls that last */
};

struct machine_task
{
  struct machine_task *next;
  struct machine *machine;
  struct mk_task *space;     /* NULL: the task has ended */
  mk_name port, thread;      /* the kernel's names of the task's port and its thread's */
  mk_name self, thread_self; /* and of the ports that the task is told that these are */
  unsigned stopped;          /* times suspended */
  bool claimed;              /* the page at CLAIM_ADDRESS is used */
};

/* The requests that the kernel knows, with the numbers of mach_port.defs.  */
enum machine_request {
  MACHINE_RENAME = 3202,
  MACHINE_ALLOCATE = 3204,
  MACHINE_DESTROY = 3205,
  MACHINE_DEALLOCATE = 3206,
  MACHINE_MOD_REFS = 3208,
  MACHINE_SET_QLIMIT = 3210,
  MACHINE_MOVE_MEMBER = 3213,
  MACHINE_REQUEST_NOTIFICATION = 3214,
  MACHINE_INSERT_RIGHT = 3215,
  MACHINE_EXTRACT_RIGHT = 3216,
  MACHINE_VM_MAP = 2089, /* this call and the next one last if an interposer makes them */
  MACHINE_GSYNC_WAIT = 4204,
  MACHINE_REPLY = 100, /* a reply has its request's number and this */
};

/* The data of a request and of its reply.  */
struct machine_call
{
  uint32_t name; /* of the task that is called for; in a reply: the name made */
  int32_t a, b;  /* as in mach_port.defs, in order; in a reply A is the result */
  uint32_t unused;
};

struct machine *machine_create (void);
void machine_destroy (struct machine *machine);

struct machine_task *machine_start_task (struct machine *machine);
void machine_end_task (struct machine_task *task);

/* Returns the task whose kernel port SPACE has under NAME, or NULL.  */
struct machine_task *machine_task_at (struct machine *machine, struct mk_task *space, mk_name name);
/* The same for a thread's port.  */
struct machine_task *machine_thread_at (struct machine *machine, struct mk_task *space,
                                        mk_name name);
bool machine_is_kernel_port (struct machine *machine, struct mk_task *space, mk_name name);

/* Makes a send right to TASK's port, or its thread's, for SPACE.  */
mk_name machine_give_port (struct machine_task *task, struct mk_task *space);
mk_name machine_give_thread (struct machine_task *task, struct mk_task *space);
/* Does what mach_task_self and mach_thread_self do: makes a right to the port that TASK is
   told.  */
mk_name machine_self (struct machine_task *task);
mk_name machine_thread_self (struct machine_task *task);
/* Tells TASK another port, which SPACE has under NAME.  */
void machine_set_self (struct machine_task *task, mk_name *self, struct mk_task *space,
                       mk_name name);

/* Does what the request ID asks for TASK.  *RIGHT is a right that CALLER gives, with the
   disposition *HOW, and afterwards one that CALLER gets.  */
enum mk_result machine_call (struct machine_task *task, int32_t id, struct machine_call *call,
                             struct mk_task *caller, mk_name *right, enum mk_disposition *how);

/* Answers all requests that have been sent to the kernel.  */
void machine_serve (struct machine *machine);

#endif
