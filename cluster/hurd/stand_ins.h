/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The agent's records of remote tasks, and the empty local tasks that stand for them.  */
#ifndef CLUSTER_HURD_STAND_INS_H
#define CLUSTER_HURD_STAND_INS_H

#include <hurd.h>
#include <stdbool.h>

/* The record owns all its rights.  The proxies are receive rights.  */
struct stand_in
{
  struct stand_in *next;
  task_t local, remote;
  process_t process;         /* the process server's port for `local` */
  mach_port_t process_proxy; /* `remote` has this one in its place */
  mach_port_t signals;       /* the message port of `remote`, if it has one */
  mach_port_t signals_proxy; /* the process server has this one in its place */
  mach_port_t faults;        /* receive right for faults of its signal thread */
  bool has_status;           /* `remote` has told its exit status */
};

struct stand_ins
{
  const char *node_name;
  mach_port_t node_root;
  struct stand_in *first;
  /* `on` itself, until the program takes over its process.  It has no remote task.  */
  struct stand_in *client;
  bool started;       /* an exec server has tried to hand that process over */
  mach_port_t ports;  /* port set with all receive rights */
  mach_port_t deaths; /* gets dead-name notifications for tasks and message ports */
};

/* Makes the ports of ALL, and the record of the process CLIENT.  PROXY names a receive right in
   that process, which is taken from it.  After an error the caller must exit.  */
error_t stand_ins_init (struct stand_ins *all, pid_t client, mach_port_t proxy);

/* Returns the record that has NAME as a task, a message port or a receive right, or NULL.  */
struct stand_in *stand_ins_find (const struct stand_ins *all, mach_port_t name);

/* Makes a stand-in for the task REMOTE, which PARENT's task has named.  The caller keeps its right.
   NULL: there is no memory, task or port.  */
struct stand_in *stand_in_create (struct stand_ins *all, const struct stand_in *parent,
                                  task_t remote);

/* Ends both tasks, and frees STAND_IN.  */
void stand_in_end (struct stand_ins *all, struct stand_in *stand_in);

/* Makes SIGNALS the message port of the process; it may be MACH_PORT_NULL.  The caller keeps its
   right.  After an error of the kernel or the process server, the process has no message port.  */
error_t stand_in_set_signals (struct stand_ins *all, struct stand_in *stand_in,
                              mach_port_t signals);

/* Destroys the proxy of the message port.  Senders of signals then wait for the next one, as they
   do while a local process executes a program.  */
void stand_in_forget_signals (struct stand_in *stand_in);

/* Takes the receive right FAULTS, also after an error of the kernel.  */
error_t stand_in_set_faults (struct stand_ins *all, struct stand_in *stand_in, mach_port_t faults);

#endif
