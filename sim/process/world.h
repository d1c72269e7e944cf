/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Small worlds around the real process server of one node, the home node.

   The home node's kernel is the model of sim/kernel.  Programs run on the home node and on others,
   but all their processes are the home node's.  Each message between nodes arrives in a step of its
   own.  Messages to one port keep their order; others can overtake each other.  */
#ifndef DR_SIM_PROCESS_WORLD_H
#define DR_SIM_PROCESS_WORLD_H

#include <stdio.h>

#include "sim/process/server.h"

enum {
  HOME,
  NODES = 3,
  TASKS_MAX = 12,
  JOBS = 4,
  STARTS_MAX = 4,
  FLIGHTS_MAX = 8,
  PLACES_MAX = 3,
  ACTORS_MAX = 2,
  NOT_STARTED = 127, /* the exit code of a process that cannot execute its program */
};

enum verb {
  ANNOUNCE,  /* tell the process server the message port, as each program does first */
  FORK,      /* a child that runs PROGRAM, as job number VALUE */
  FORK_AWAY, /* the same, and the child runs on the last node, as after `on' */
  VFORK,     /* the same by vfork: the child executes PROGRAM at once */
  EXECUTE,   /* PROGRAM in place of this one, on the node where this one runs */
  SPREAD,    /* the same where `spread' places it */
  WAIT,      /* for a child to end */
  KILL,      /* job number VALUE, with SIGKILL */
  TERMINATE, /* the same with SIGTERM */
  POST,      /* the same, but the process server sends the signal */
  STAY,      /* until somebody ends the task */
  EXIT,      /* with the status VALUE */
  BREAK,     /* end without a word, as after a fault that nobody handles */
};

struct operation
{
  enum verb verb;
  int value;
  const struct operation *program;
};

struct script
{
  const char *name;
  bool large; /* visited only if it is asked for */
  /* Programs that run on the home node from the beginning.  */
  const struct operation *actor[ACTORS_MAX];
  unsigned place[PLACES_MAX]; /* the nodes that `spread' chooses, one after the other */
  bool repeats;               /* spread -r */
  bool denies; /* a node that is lost during a start claims that the program has not begun */
  bool early;  /* a placed program runs before its home node has agreed */
  unsigned crashes, cuts; /* how often a node may die, or a connection may end */
  unsigned silences;      /* how often a node may answer too late */
  /* How job 1 may end: with this exit code, by this signal, or because its node is lost.  */
  int code, signal;
  bool lost;
};
extern const struct script scripts[];
extern const unsigned scripts_count;

/* The side of a request that waits for the answer.  */
struct caller
{
  mk_name reply; /* receive right */
  bool asks;
  bool refused; /* the request came to a dead port */
};

enum outcome { NO_OUTCOME, AWAITED, SUCCEEDED, FAILED, UNANSWERED };

struct task
{
  bool exists, alive;
  bool runs;   /* its thread has been resumed */
  bool doomed; /* a task_terminate is on its way */
  unsigned node;
  mk_name port; /* receive right; MK_NULL when the home node knows that the task is dead */
  mk_name proc; /* send right to the process's port */
  unsigned job; /* the number of the process; 0: one of the first programs */
  const struct operation *next;
  unsigned phase; /* of that operation */
  struct caller call;
  bool signalled; /* SIGTERM is on its way */
  struct caller signal_call;
  /* Of the operation: */
  unsigned attempt; /* how often `spread' has placed the program */
  unsigned place;   /* where it is started */
  bool survives;    /* this task stays when the program runs */
  enum outcome started;
  struct task *other; /* a new child, or the task that gets a signal */
};

/* An exec server starts a program.  */
struct start
{
  enum { NO_START, START_ASKED, START_ASSIGNS, START_DONE } stage;
  unsigned node, origin;  /* where the program runs, and where it was asked for */
  struct task *asking;    /* waits for the answer; NULL: nobody does */
  struct task *old, *new; /* of the process that gets the program */
  unsigned job;
  mk_name proc;
  const struct operation *program;
  bool placed; /* by `spread' */
  bool failed;
  struct caller call;
};

/* A request from another node to the home node.  */
struct flight
{
  unsigned node;
  mk_name proc;
  struct request request;
  struct caller *caller; /* NULL: no answer is wanted */
};

struct node
{
  bool crashed;    /* its tasks are dead */
  bool cut;        /* nothing reaches the home node any more, nor comes from it */
  bool gone;       /* the home node has ended the session */
  bool over;       /* the node itself has ended the session */
  mk_name machine; /* receive right of the port that stands for the node */
};

struct world
{
  const struct script *script;
  struct mk *kernel;
  struct mk_task *outside; /* holds the rights of all tasks but the process server's */
  struct task task[TASKS_MAX];
  struct start start[STARTS_MAX];
  struct flight flight[FLIGHTS_MAX];
  unsigned flights;
  struct node node[NODES];
  int pid[JOBS];
  unsigned ends[JOBS]; /* how often the end of a job was reported */
  unsigned runs;       /* how often the job of `spread' has begun */
  unsigned crashes, cuts, silences;
  size_t rights_first; /* of the process server, before anything happened */
  struct server_state server;
  char violated[160];
};

/* Where the steps of the world are written, or NULL.  */
extern FILE *world_trace;

struct world *world_make (const struct script *script);
/* A fault may happen at any time, or never.  */
enum kind { STEP_AT_HOME, STEP_BETWEEN, STEP_FAULT, KINDS };
unsigned world_steps (enum kind kind);
/* Does a step.  False: it is not possible now, and nothing has changed.  */
bool world_do (struct world *w, enum kind kind, unsigned number);
/* Checks what holds in each state.  */
void world_check (struct world *w);
/* Checks what holds when nothing can happen any more.  */
void world_check_rest (struct world *w);
uint64_t world_hash (struct world *w);

/* --- For the parts of the world.  */

void fail (struct world *w, const char *format, ...) __attribute__ ((format (printf, 2, 3)));
/* Writes a line of the trace.  */
void tell (const char *format, ...) __attribute__ ((format (printf, 1, 2)));
void job_reported (struct world *w, int pid, int status);

/* tasks.c */
struct task *task_make (struct world *w, unsigned node, unsigned job,
                        const struct operation *program);
void task_end (struct world *w, struct task *t);
/* Begins the next operation of T.  */
void task_go_on (struct task *t);
/* Does the next thing that the task does.  */
bool task_step (struct world *w, struct task *t);
/* Tells the home node that a task of another node is dead, or lost.  */
bool task_is_reported_dead (struct world *w, struct task *t);

/* signals.c */
/* Does the next thing for the operation TERMINATE.  */
bool signal_send (struct world *w, struct task *t);
/* Does the next thing that T's signal thread does.  */
bool signal_take (struct world *w, struct task *t);

/* starts.c */
/* ASKING asks the exec server of NODE for the program of its next operation.  The process of OLD
   gets the program.  */
void start_ask (struct world *w, struct task *asking, struct task *old, unsigned node);
bool start_step (struct world *w, struct start *s);
/* TASK does not wait for an answer any more.  */
void starts_forget (struct world *w, const struct task *task);
/* The exec server of NODE has ended, or its programs have no home any more.  */
void starts_end (struct world *w, unsigned node);

/* messages.c */
/* Tells whether messages travel between the home node and NODE.  */
bool node_answers (const struct world *w, unsigned node);
/* Sends REQUEST from NODE to the process server.  CALLER may be NULL.  */
void ask (struct world *w, unsigned node, mk_name proc, struct request request,
          struct caller *caller);
/* Gets the answer, if it has come.  A right in *ANSWER is OUTSIDE's, and the caller drops it.  */
bool answered (struct world *w, unsigned node, struct caller *caller, struct answer *answer);
bool flight_land (struct world *w, unsigned number);
/* Loses the requests that NODE has sent.  */
void flights_lose (struct world *w, unsigned node);

#endif
