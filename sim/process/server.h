/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The real process server (node/proc), as a task of a model kernel.  */
#ifndef DR_SIM_PROCESS_SERVER_H
#define DR_SIM_PROCESS_SERVER_H

#include "sim/kernel/kernel.h"

/* The requests of process.defs and process_identity.defs that the worlds use.  */
enum request_id {
  REQUEST_FIRST = 24000,
  REQUEST_NEW_CHILD
  = REQUEST_FIRST,      /* a task, and whether for vfork; answers pid and process port */
  REQUEST_TASK2PROC,    /* a task; answers the process port */
  REQUEST_SET_MACHINE,  /* a port of the machine, or none */
  REQUEST_KEEP_TASK,    /* whether to */
  REQUEST_AWAIT_RETURN, /* answers the missed signals */
  REQUEST_REASSIGN,     /* a task */
  REQUEST_SETMSGPORT,   /* a port */
  REQUEST_MARK_EXIT,    /* a status */
  REQUEST_WAIT,         /* answers status and pid */
  REQUEST_KILL,         /* a pid */
  REQUEST_PID2TASK,     /* a pid; answers the task */
  REQUEST_GETMSGPORT,   /* a pid; answers the message port */
  REQUEST_UNANSWERED,   /* a pid, and the task that has not answered SIGTERM */
  REQUEST_KEEP_SIGNAL,  /* a pid that gets SIGTERM */
  REQUEST_ANSWER = 25000,
};

struct request
{
  enum request_id id;
  int value;
  const mk_name *right; /* where the outside's receive right is when the request arrives, or NULL */
};

struct answer
{
  int error;
  int value[2];
  mk_name right;
};

/* The state that the process server keeps in variables of its own.  */
struct server_state
{
  char bytes[128];
};

struct mk *server_make_kernel (void);
/* Starts the process server.  FIRST is OUTSIDE's name for the first task's port.  Returns
   OUTSIDE's send right to the first process's port.  */
mk_name server_begin (struct mk_task *outside, mk_name first);
void server_save (struct server_state *state);
void server_load (const struct server_state *state);

/* Takes the next message.  False: none waits.  */
bool server_serve (void);
/* Lets so much time pass that the server gives up all machines that it has asked.  */
void server_wait (void);
size_t server_rights (void);
/* Returns the number of processes but the first.  */
unsigned server_processes (void);
bool server_has_waiters (void);
void server_absorb (uint64_t *hash);

/* The status of a process that got SIGKILL or SIGTERM, and of one whose node was lost.  */
enum { SERVER_KILLED = 9, SERVER_TERMINATED = 15, SERVER_LOST = 32 };

/* The id of the message by which the server asks whether a machine still answers.  */
enum { SERVER_QUESTION = 21005, SERVER_QUESTION_ANSWER = SERVER_QUESTION + 100 };

/* The world does this for the process server: ends the task whose port has this identity.  */
void world_terminate (uintptr_t port);
/* ... and sends SIGTERM to such a task.  */
void world_signal (uintptr_t port);

#endif
