/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The state of a process that its own code needs.  */
#ifndef POSIX_PROCESS_H
#define POSIX_PROCESS_H

#include <setjmp.h>
#include "posix.h"

#define EXEC_STRINGS_MAX_BYTES (1ul << 20) /* of arguments and environment, together */
#define SCRIPT_LEVELS_MAX 4                /* scripts whose interpreter is a script */

struct posix_process
{
  mach_port_t proc; /* its port of the process server; null in the servers that start first */
  int pid;          /* 0 until somebody asks for it */
  mach_port_t ctty; /* identifies the controlling terminal; null if there is none */
  /* The empty task of a child of vfork, while this task runs the child's program.  Then
     posix_process is the child's.  Otherwise null.  */
  mach_port_t vforked;
};
extern struct posix_process posix_process;

/* Returns the task that the process server knows for the running process.  Borrowed.  */
static inline mach_port_t
process_task (void)
{
  return posix_process.vforked != MACH_PORT_NULL ? posix_process.vforked : mach_task_self ();
}

/* ---- fork.c */
/* Waits until no other thread forks, and makes further forks wait until fork_allow.  A waiting fork
   holds malloc's lock, and musl's list of threads, which the signal thread needs.  So between the
   two calls, the caller may not use malloc, post a signal, or wait for the signal thread.  */
void fork_forbid (void);
void fork_allow (void);

/* ---- shadows.c */
/* Lets the kernel free old copies of this task's pages, if many have piled up.  The caller has
   called fork_forbid, and holds no other lock.  */
void shadows_before_fork (void);
void shadows_after_fork (void);

/* ---- vfork.c */
/* Makes a child of vfork, and returns true in the child.  When the child has executed a program or
   has ended, the caller goes on at PARENT (see setjmp), with the child's pid.  False: the caller
   must fork.  */
bool vfork_begin (const jmp_buf parent);
/* A child of vfork calls these around its request to the exec server, with no other RPC between
   them.  Another machine sends its answer only with later messages, and the parent would wait for
   that.  So the request also ends when the process server ends the child's empty task.  The first
   function returns USUAL for the second.  That returns 0 if the task has ended, otherwise
   ERROR.  If the machine takes the request and stays silent, the child ends as if that machine were
   lost.  */
mach_port_t vfork_exec_begins (void);
int vfork_exec_ends (mach_port_t usual, int error);

/* Ends the process by SIGPWR, because another machine has not answered its request to execute.  The
   program may have begun there, so it must not start anywhere else.  The caller goes on as after a
   successful exec.  */
void process_end_as_lost (void);

/* Ends this task, and tells nobody.  */
[[noreturn]] void process_end_task (void);

/* The same after an exec.  The process server has begun to end this task.  A task with several
   threads waits a moment for that.  */
[[noreturn]] void process_end_executed_task (void);

/* Returns to the parent: the child has executed a program.  */
[[noreturn]] void vfork_executed (void);
/* Ends the child and returns to the parent.  SIGNAL is the signal that ends the child, or 0.  Then
   STATUS is the exit status.  */
[[noreturn]] void vfork_exit (int status, int signal);
/* Drops the parent's state in a fork's child, if a child of vfork has forked.  */
void vfork_after_fork (void);

/* ---- controlling.c */
/* Makes the terminal of CTTY the process's controlling terminal, and takes the right over.  Null:
   the process has none.  */
void controlling_set (mach_port_t ctty);
/* Tells whether TERMINAL is the controlling terminal.  */
bool controlling_is (mach_port_t terminal);
/* Makes TERMINAL the controlling terminal.  EPERM: the process leads no session, or has another
   terminal, or TERMINAL is another session's.  */
int controlling_claim (mach_port_t terminal);
/* Gives up TERMINAL, the controlling terminal.  A session's leader takes it from the whole session.
   The right stays the caller's.  */
void controlling_leave (mach_port_t terminal);
/* Opens the controlling terminal, as /dev/tty.  ENXIO if there is none.  */
int controlling_open (int flags, mach_port_t *terminal);

/* ---- exec.c */
/* If FILE is a script, writes its interpreter to PATH, which has HURD_NAME_SIZE bytes, and returns
   true.  */
bool script_interpreter (mach_port_t file, char *path);

/* ---- kill.c */
/* Tells whether the process PID may still run.  A process whose home node is silent lives, until
   the caller has found that node silent for longer than a session lasts.  */
bool process_lives (int pid);
/* Tells whether HOME is another node's number, and that node says that THREAD has died as the
   possible owner of a mutex.  A silent node says nothing: THREAD could still use the mutex.  */
bool process_owner_died_elsewhere (int home, int thread);
/* Finds the group and the session of process PID, whose home node is another one.  Returns 0, or an
   error of spread_job_ids.  HURD_ESRCH: PID is no such process.  */
int process_job_ids_elsewhere (int pid, int *group, int *session);
/* Sends SIGNAL to this process through its signal thread.  Returns when the signal is posted.
   SIGNAL is 0, or a stop signal that the caller has taken.  A SIGCONT since then cancels it.  */
void process_signal_self (int signal);
enum { SIGNAL_CODE_TAKEN = 0x10000 }; /* marks that function's msg_sig_post */
/* Sends SIGNAL, which is SIGTTIN or SIGTTOU, to this process's group, unless a SIGCONT comes
   first.  Returns false, and sends nothing, if that group has the foreground of TERMINAL by now.
   TERMINAL stays the caller's.  */
bool process_stop_background (int signal, mach_port_t terminal);

/* ---- signal_state.c */
/* Return and set the ignored signals, which exec hands on.  */
unsigned long signals_ignored (void);
void signals_ignore (unsigned long set);

/* ---- signal_thread.c */
/* Tells the process server the port for signals.  */
void signal_thread_announce (void);

/* Tells the process server that this process ends with STATUS.  A program on another machine also
   tells its processor time, because the process server can ask only its own kernel.
   For TIDY see HURD_EXIT_TIDY.  If the program has a thread besides the caller, the process server
   usually ends the task, and this call does not return.  */
void process_tell_end (int status, bool tidy);

#endif
