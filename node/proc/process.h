/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The processes of a node.  The process server has one thread, so nothing is locked.

   A process begins when the server first hears of its task (proc_child, proc_task2proc), and ends
   when its parent has waited for it.  Clients send requests to the process's port.  The routines
   get the name of that port, and find the process by it.  */
#ifndef DROVE_PROCESS_H
#define DROVE_PROCESS_H

#include <signal_message.h>
#include <mach.h>
#include <stdbool.h>
#include <sys/types.h>
#include <hurd_abi.h>
#include "canary.h"

#define PROC_PID_MAX 32768
#define PROC_CHILDREN_MAX 2048 /* of one process, with those that it has not waited for */
/* Of all processes together.  Each takes 4 KiB, and slows down every request.  */
#define PROC_ZOMBIES_MAX (PROC_CHILDREN_MAX + 256)
/* With so many processes and zombies, only a task of this kernel becomes a further one.  Such tasks
   need memory, but any port can pose as a task of another machine.  */
#define PROC_PROCESSES_MANY (PROC_ZOMBIES_MAX + 512)
#define PROC_LINGERING_MAX PROC_PROCESSES_MANY /* tasks that have not ended with their programs */
#define PROC_WAITS_MAX 1024                    /* requests of one process that wait */
/* While so many wait in all, a process gets no more than a few.  Each slows down every exit.  */
#define PROC_WAITS_MANY 2048
#define PROC_WAITS_FEW 4
#define PROC_LOCK_SERVERS_MAX 64 /* file servers that know one process as an owner of locks */
#define PROC_TICK_US 10000       /* the unit of clock_t */
#define PROC_NODE_MAX 10000
#define PROC_MACHINE_NAME_SIZE 64
#define PROC_MACHINE_ANSWER_MS 15000 /* a machine that needs longer is lost */
#define PROC_MACHINE_END_MS 500      /* for news that a task on another machine has ended */
#define PROC_LOOK_MS 1000            /* between two looks for such machines */

enum life { LIFE_RUNNING, LIFE_STOPPED, LIFE_ZOMBIE };

/* Processor time in microseconds, and the most memory at once in KiB, as far as it was noted.  */
struct usage
{
  int64_t user, system, resident;
};

/* The long parts of a process.  Most requests search all processes, and each page costs time.  */
struct process_tables
{
  struct unsent_signal
  {
    int code, sender, user, status;
    unsigned user_ticks, system_ticks;
    uint64_t stamp;
    int serial;                  /* of a sent one */
  } unsent[SIGNAL_STANDARD_END]; /* the siginfo of unsent and sent signals */
  char executable[HURD_NAME_SIZE];
  char next_executable[HURD_NAME_SIZE]; /* of the program that the process is about to execute */
  struct lock_owner
  {
    mach_port_t server; /* send right to a file server's identity; null: all other servers */
    mach_port_t port;   /* receive right; that server knows the process by it */
  } lock_owners[PROC_LOCK_SERVERS_MAX + 1];
};

struct process
{
  struct process *next;
  pid_t pid, pgrp, session;
  struct process *parent;   /* NULL only for the first process */
  bool child_declared;      /* its parent has called proc_child */
  bool vforked;             /* its program still runs in the parent's task; TASK is empty */
  bool unborn;              /* after fork, until it has told its message port */
  mach_port_t port;         /* receive right, in the server's port set */
  mach_port_t task;         /* send right; null after the task's death */
  mach_port_t message_port; /* send right, or null */
  mach_port_t identity;     /* receive right; null until somebody asks for it */
  enum life life;
  bool asks_machine; /* the task is gone, and machine_answer will tell the reason */
  int64_t asked_ms;  /* when that began, ENDS_SOON or IS_ABANDONED; see machine_give_up */
  /* The reply right of a question for which the machine's port had no room, or null.  */
  mach_port_t unsent_question;
  bool executed;        /* has executed a program since it was forked */
  bool new_program;     /* after an exec, until the new task has told its message port */
  bool exit_marked;     /* STATUS is set */
  bool killed;          /* ... by proc_kill, and not by the process itself */
  bool is_doomed;       /* SIGKILL is about to end it */
  bool is_ending;       /* a thread of this server ends the task */
  bool ends_soon;       /* it ends even if its task stays; see machine_end_task */
  bool change_reported; /* the parent knows that it was stopped or continued */
  bool continued;
  bool wants_stopped_children;
  int status; /* as waitpid returns it, but in the Hurd's numbers */
  int sigcode;
  unsigned unsent_signals;  /* bit N: its message port has not taken signal N yet */
  unsigned refused_signals; /* of these: they wait for the end of the exec */
  unsigned sent_signals; /* bit N: the task has not confirmed signal N, so an exec would lose it */
  int last_serial;       /* of the signals that were sent to the process; see signal_message.h */
  uint64_t continue_stamp; /* of the latest SIGCONT that went through this server */
  bool executes;           /* it has announced an exec; SIGCHLD waits for the outcome */
  uint64_t program;        /* the number that owners.c has given its present program, or 0 */
  unsigned waits;          /* how many requests of this process wait, see wait.c */
  struct usage ended_tasks, task_usage, children; /* see usage.c */
  unsigned usage_answers;  /* that its task on another machine still owes; see usage_ask */
  vm_address_t argv, envp; /* addresses in the task; 0 if unknown */
  /* A send right to a port of the machine where the process runs; null means this machine.  */
  mach_port_t machine;
  char machine_name[PROC_MACHINE_NAME_SIZE];
  /* The task to which the process returns if its machine is lost.  */
  bool keeps_task;   /* the next exec keeps the old task */
  mach_port_t spare; /* send right to the kept task, or null */
  mach_port_t spare_reply;
  mach_msg_type_name_t spare_reply_type;
  /* The nearest ancestor that had a spare task when it began this line of descendants, or NULL.  It
     stays when a parent in between ends.  */
  struct process *job;
  bool is_abandoned;       /* its job runs again when this process has ended */
  unsigned missed_signals; /* bit N: nobody knows whether the other machine has taken signal N */
  unsigned lock_owner_count;
  struct process_tables *tables;
};

struct proc_server
{
  mach_port_t port_set;
  mach_port_t notify_port; /* receives the dead-name notifications of tasks */
  mach_port_t startup;     /* init serves it */
  mach_port_t host_priv, device_master;
  struct process *processes; /* the newest comes first */
  struct process *init;
  struct lingering *lingering;
  unsigned lingering_count;
  pid_t last_pid;       /* without the node's part */
  int node;             /* the number of this node in its cluster, or 0 */
  int64_t next_look_ms; /* see machine_give_up */
  uint64_t last_stamp;  /* see proc_new_stamp */
  bool signals_wait;    /* some process may have unsent signals */
};
extern struct proc_server proc_server;

/* ---- process.c */
/* Makes a process for TASK, as a child of PARENT.  TASK is a send right or null, and is taken over
   on success.  DECLARED is the member `child_declared'.

   Returns NULL if there is no memory, pid or port left, or if the task is dead and no parent would
   wait for it.  If a declared child's task is dead, the process becomes a zombie, and a waiting
   parent frees it at once.  So the caller may not use the result for a declared child.  */
struct process *process_create (mach_port_t task, struct process *parent, bool declared);
/* Copies what the server knows about the parent's arguments.  A fork's child has them at the same
   addresses, until it executes a program.  */
void inherit_arguments (struct process *child, const struct process *parent);
/* Requests a notification of the death of TASK.  The right stays the caller's.  False: none will
   come, because TASK is not valid or is a port of this server.  */
bool process_watch_task (mach_port_t task);
/* Makes TASK the task of PROCESS, takes the right over, and requests a notification of the task's
   death.  False if the task is dead: then the caller calls process_died.  */
bool process_set_task (struct process *process, mach_port_t task);
struct process *process_of_port (mach_port_t port);
struct process *process_of_task (mach_port_t task);
/* Returns the process PID, which is not a zombie; 0 means SELF.  NULL if there is none.  */
struct process *process_of_pid (struct process *self, pid_t pid);
/* The same, but the process may be a zombie.  */
struct process *process_or_zombie_of_pid (struct process *self, pid_t pid);
/* Tells whether PID has ended and its parent has not waited for it yet.  */
bool process_is_zombie (pid_t pid);
/* Notes that the task of PROCESS is gone.  PROCESS becomes a zombie, and its children become
   init's.  */
void process_died (struct process *process);
/* Like process_died, for a process that SIGNAL ended if it has not reported its exit.  */
void process_ended (struct process *process, int signal);
/* Makes init the parent of all children of PARENT.  */
void process_leave_children (struct process *parent);
/* Destroys the identity port and the lock owners, so that servers learn that PROCESS has ended.  */
void process_drop_identity (struct process *process);
/* Destroys the lock owner with this INDEX.  The last one takes its place.  */
void process_drop_lock_owner (struct process *process, unsigned index);
/* Tells the parent that PROCESS was stopped or continued.  */
void process_changed (struct process *process);
/* Frees a zombie, or a process that exists only because somebody asked about its task.  */
void process_free (struct process *process);
/* Returns a new send right to the process's port.  */
mach_port_t process_make_send (struct process *process);

/* ---- machine.c.  Processes that run on other machines. */
/* Notes that CHILD runs on the same machine as PARENT.  */
void machine_inherit (struct process *child, const struct process *parent);
/* Drops the right to the machine's port, after PROCESS has ended.  */
void machine_forget (struct process *process);
/* Sends TASK the request to end, even if its port is full.  Only a task of this kernel makes the
   caller wait.  The right stays the caller's.  */
void terminate_task (mach_port_t task);
/* Called when the task of PROCESS is gone and has not reported its exit.  If it ran on another
   machine, asks whether that machine still answers, and returns true.  Then process_ended is called
   later.  */
bool machine_ask (struct process *process);
/* Ends the question about PROCESS, if there is one.  A later answer is ignored.  */
void machine_stop_asking (struct process *process);
/* Handles the answer of another machine, or the notification that none will come.  False if REQUEST
   is something else.  */
bool machine_answer (const mach_msg_header_t *request);
/* Returns whether REQUEST, which is no such answer, may have come in the place of one.  It must not
   be served, because that machine may never have had the process's port.  */
bool machine_answers_falsely (const mach_msg_header_t *request);
/* Kills PROCESS.  It ends only when its task is known to be dead, or after
   PROC_MACHINE_ANSWER_MS.  */
void machine_abandon (struct process *process);
/* Ends the task of PROCESS, whose status is known.  PROCESS ends when that task is dead, or after
   PROC_MACHINE_END_MS.  Until then the task's waiting requests could take other programs' input.
   A TIDY process (HURD_EXIT_TIDY) ends at once, which saves some 50 ms.  */
void machine_end_task (struct process *process, bool tidy);
/* Treats the machines as lost that have not answered for PROC_MACHINE_ANSWER_MS, and sends the
   questions that still wait.  Looks every PROC_LOOK_MS, however often it is called.  Returns
   whether it has looked.  */
bool machine_give_up (void);

/* ---- spare.c.  A task that is kept in case the machine of the next one is lost. */
/* The reply to proc_await_return.  */
struct spare_reply
{
  mach_msg_header_t head;
  mach_msg_type_t error_type;
  kern_return_t error;
  mach_msg_type_t signals_type;
  int signals;
};
/* Called after an exec: takes over the right to OLD_TASK if it has to be kept.  */
bool spare_keep (struct process *process, mach_port_t old_task);
/* Notes that SIGNAL was sent to PROCESS, and that no answer says that it has arrived.  */
void spare_note_signal (struct process *process, int signal);
/* The machine of PROCESS is lost. Gives the process back to its spare task. False: there is
   none.  */
bool spare_return (struct process *process);
/* Ends the spare task, after PROCESS has ended.  The job of PROCESS may run again then.  */
void spare_end (struct process *process);

/* ---- lingering.c.  Tasks that may outlast their programs. */
/* Notes that PROGRAM and process PID keep their locks until TASK is dead.  Each may be 0.
   The right stays the caller's.  */
void lingering_add (mach_port_t task, uint64_t program, pid_t pid);
/* Notes that TASK is dead.  The dead name stays the caller's.  */
void lingering_task_died (mach_port_t task);
/* Tells whether a task of PROGRAM, which is not 0, lingers.  */
bool lingering_has_program (uint64_t program);

/* ---- owners.c */
/* Notes that a process or a lingering task has lost PROGRAM, which may be 0.  The program's threads
   count as dead if none has it any more.  */
void owners_note_end (uint64_t program);

/* ---- life.c */
/* Ends the process of PORT, as if by SIGNAL.  The kernel has sent PORT a fault of TASK's signal
   thread.  A task from before an exec ends alone: it can fault when it loses its memory.  The right
   TASK stays the caller's.  */
void process_faulted (mach_port_t port, mach_port_t task, int signal);

/* ---- ending.c */
/* Starts the thread that ends tasks when no other thread can be made.  False: that has failed.  */
bool ending_prepare (void);
/* Returns whether TASK is a task of this machine's kernel.  A process can name any other port as
   its task, and so can another machine.  */
bool task_is_local (mach_port_t task);
/* Ends TASK, and does not wait for that: the task may be on another machine, or no task at all.
   The kernel waits until the threads of a task of this machine have stopped, and one that wires a
   page of a silent pager never stops.  The right stays the caller's.  */
void end_task (mach_port_t task);
/* The same for the old task of a process that has executed a program.  Waits a moment for its end,
   so that the two do not run side by side.  But a new task on another machine runs already.  */
void end_executed_task (mach_port_t old_task, mach_port_t new_task);
/* Suspends the local tasks of all processes with `is_doomed`, and waits a moment for that.
   Otherwise a killed shell could see its child's end, and run its next command.  */
void suspend_doomed (void);

/* ---- orphans.c */
/* Tells whether nobody outside of GROUP, in its session, can continue its processes.  */
bool group_is_orphaned (pid_t group);
/* ENDED has ended, and still has its parent and children.  Stopped processes that nobody can
   continue now get SIGHUP and SIGCONT.  */
void orphans_of (const struct process *ended);
/* Sends SIGHUP and SIGCONT to GROUP if it is orphaned and has a stopped process.  */
void orphans_hang_up (pid_t group);

/* ---- wait.c */
/* Answers the requests that wait for a change of PARENT's child CHILD, by its pid or by its process
   GROUP.  CHILD may be gone, and the call may free it.  */
void wait_child_changed (struct process *parent, pid_t child, pid_t group);
/* Answers the requests that wait for the message port of PROCESS.  It now has one, or has
   ended.  */
void wait_message_port (struct process *process);
/* Answers with ERROR all requests of PROCESS that still wait.  */
void wait_cancel (struct process *process, int error);

/* ---- usage.c.  The kernel knows a task's processor time only while the task lives.  */
/* Notes the processor time of the task of PROCESS.  Called when the task may be about to end.  */
void usage_note (struct process *process);
/* Asks the task of PROCESS, which runs on another machine and is about to be killed, what it has
   used.  Does not wait.  The answers come before the news of the task's death, as a rule.  */
void usage_ask (struct process *process);
/* Handles such an answer, whose rights stay the caller's.  False if REQUEST is something else.  */
bool usage_answer (const mach_msg_header_t *request);
/* Like usage_note, and PROCESS gets another task then.  */
void usage_end_task (struct process *process);
/* Fills in RUSAGE with the time of CHILD and its children.  */
void usage_tell (const struct process *child, rusage_t *rusage);
/* Adds the time of CHILD to PARENT's children, after PARENT has waited for it.  */
void usage_inherit (struct process *parent, const struct process *child);

/* Returns the noted processor time of PROCESS without its children, in units of PROC_TICK_US.  */
static inline struct usage
usage_own_ticks (const struct process *process)
{
  return (struct usage){ (process->ended_tasks.user + process->task_usage.user) / PROC_TICK_US,
                         (process->ended_tasks.system + process->task_usage.system)
                             / PROC_TICK_US };
}

/* ---- post.c */
/* Sends SIGCHLD for CHILD to PARENT.  */
void post_child_change (struct process *parent, const struct process *child);
/* Tells the program of CHILD, which still runs in the parent's task, that its own task was
   killed.  */
void post_end_of_vforked (const struct process *child);
/* Sends a signal below 32, with musl's numbers in INFO.  If the message port of PROCESS is full or
   not known yet, the signal waits here.  Equal signals that wait become one.  */
void post_signal (struct process *process, const siginfo_t *info);
/* Tries again to send the signals that wait for PROCESS, which may be NULL.  */
void post_unsent (struct process *process);
/* Called at an exec.  The signals that the old task has not confirmed wait for the new one.  */
void post_take_back (struct process *process);
/* Tells whether a stop signal or SIGCONT still waits for PROCESS.  Another one may not overtake
   it.  */
bool post_is_behind (struct process *process);
/* The same for all processes.  */
void post_all_unsent (void);

#endif
