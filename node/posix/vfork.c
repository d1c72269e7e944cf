/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vfork: the calling thread runs the child, until the child executes a program or ends.

   The child has a process of its own with an empty task.  Its program runs in the parent's task,
   with the parent's memory and rights, so nothing is copied.  vfork saves the parent's descriptors,
   directories, signal actions and limits, and restores them when the child is done.

   The parent's signals wait in its message port, and the child has another one.  SIGKILL ends the
   empty task.  The process server then sends that signal to the child's port, and the parent
   continues.  */
#define _GNU_SOURCE
#include "process.h"
#include "files.h"
#include "prototypes.h"
#include "request_limit.h"
#include "resources.h"
#include "robust.h"
#include "signals.h"
#include "spread.h"
#include "usage.h"
#include <string.h>
#include <unistd.h>
#include <mach/notify.h>
#include <hurd/process.h>
#include <hurd/process_identity.h>

enum { START_LIMIT_MS = 90000 }; /* on another node; its exec server needs a minute at most */

/* The parent's state.  */
static struct
{
  jmp_buf caller;
  struct floating_point floating_point;
  struct posix_thread thread;
  struct posix_process process;
  struct signal_state signals;
  struct rlimit limits[RLIM_NLIMITS];
  struct usage_carried usage;
  mach_port_t lock_owner;
} kept;

/* Tells whether this thread can run the child.  Other threads would see the child's descriptors,
   and the parent's timers would send signals to the child.  Under `spread -r', the old task must
   stay (repeat.c).  */
static bool
is_possible (void)
{
  return posix_process.proc != MACH_PORT_NULL && posix_process.vforked == MACH_PORT_NULL
         && posix_boot_host_priv == MACH_PORT_NULL && signal_is_only_thread ()
         && !signal_timers_exist () && !(spread_is_wanted () && spread_repeats)
         && !machine_is_elsewhere () && limits_allow_process ();
}

/* Makes the child's process, and *PORT for its signals.  */
static bool
make_child (struct posix_process *child, mach_port_t *port)
{
  if (mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, port))
    return false;
  if (task_create (mach_task_self (), FALSE, &child->vforked) == 0)
    {
      if (proc_new_child (posix_process.proc, child->vforked, *port, MACH_MSG_TYPE_MAKE_SEND,
                          &child->pid, &child->proc)
              == 0
          && MACH_PORT_VALID (child->proc))
        return true;
      task_terminate (child->vforked);
      drop_port (child->vforked);
    }
  mach_port_mod_refs (mach_task_self (), *port, MACH_PORT_RIGHT_RECEIVE, -1);
  return false;
}

bool
vfork_begin (const jmp_buf parent)
{
  struct posix_process child;
  mach_port_t port;

  posix_pace_fork ();
  if (!is_possible ())
    return false;
  /* If the parent stopped from here on, nobody would take the child's signals.  */
  signal_thread_pause ();
  if (signal_thread_is_behind () || !make_child (&child, &port))
    {
      signal_thread_go_on ();
      return false;
    }
  memcpy (kept.caller, parent, sizeof kept.caller);
  floating_point_save (&kept.floating_point);
  kept.thread = *posix_self ();
  kept.process = posix_process;
  kept.signals = signal_state;
  signal_state.last_serial = 0;
  signal_pending_keep ();
  memcpy (kept.limits, resource_limits, sizeof kept.limits);
  kept.usage = usage_carried;
  kept.lock_owner = record_locks_owner ();
  posix_files_keep ();
  machine_keep ();

  posix_process = child;
  posix_process.ctty = kept.process.ctty;
  if (MACH_PORT_VALID (posix_process.ctty))
    refer_port (posix_process.ctty);
  usage_after_fork ();
  record_locks_start (MACH_PORT_NULL); /* the locks stay the parent's */
  signal_thread_listen (port);
  signal_thread_go_on ();
  return true;
}

/* Restores the thread's state, except for what the thread has made for itself meanwhile.  */
static void
restore_thread (void)
{
  struct posix_thread *self = posix_self ();

  if (self->owns_shared && !kept.thread.owns_shared)
    robust_thread_ends (self); /* it is listed with the child's pid */
  kept.thread.reply_port = self->reply_port;
  kept.thread.tid = self->tid;
  kept.thread.is_kick_owed = false;
  *self = kept.thread;
  floating_point_load (&kept.floating_point);
}

/* Makes the process the parent again.  Returns the child's pid, and in *SIGNAL one that the child
   has not taken, or 0.  */
static int
become_parent (int *signal)
{
  struct posix_process child = posix_process;
  mach_port_t port;

  signal_thread_pause ();
  *signal = signal_pending_next (posix_self (), ~posix_self ()->blocked_signals);
  signal_timers_after_fork ();
  signal_pending_return ();
  port = signal_state.message_port;
  signal_thread_listen (kept.signals.message_port);
  signal_state = kept.signals;
  restore_thread ();

  posix_process = kept.process;
  memcpy (resource_limits, kept.limits, sizeof kept.limits);
  usage_after_fork ();
  usage_carried = kept.usage;
  drop_port (record_locks_owner ());
  record_locks_start (kept.lock_owner);
  posix_files_return ();
  machine_return ();
  if (signal_thread_is_behind ())
    signal_thread_wake ();
  signal_thread_go_on ();
  mach_port_mod_refs (mach_task_self (), port, MACH_PORT_RIGHT_RECEIVE, -1);
  drop_port (child.proc);
  drop_port (child.ctty);
  drop_port (child.vforked);
  return child.pid;
}

/* Asks for a message to PORT when the child's empty task has ended.  Null takes that back.  False:
   the request failed, or it came too late to take anything back.  */
static bool
notify_of_end (mach_port_t port)
{
  mach_port_t previous = MACH_PORT_NULL;
  int error = mach_port_request_notification (mach_task_self (), posix_process.vforked,
                                              MACH_NOTIFY_DEAD_NAME, port != MACH_PORT_NULL, port,
                                              MACH_MSG_TYPE_MAKE_SEND_ONCE, &previous);

  drop_port (previous);
  return error == 0;
}

mach_port_t
vfork_exec_begins (void)
{
  mach_port_t usual, port;

  if (!machine_is_elsewhere () || (port = mach_reply_port ()) == MACH_PORT_NULL)
    return MACH_PORT_NULL;
  if (!notify_of_end (port))
    {
      mach_port_mod_refs (mach_task_self (), port, MACH_PORT_RIGHT_RECEIVE, -1);
      return MACH_PORT_NULL;
    }
  usual = posix_self ()->reply_port;
  posix_self ()->reply_port = port;
  posix_limit_requests (START_LIMIT_MS);
  return usual;
}

int
vfork_exec_ends (mach_port_t usual, int error)
{
  mach_port_t port = posix_self ()->reply_port;

  if (usual == MACH_PORT_NULL)
    return error;
  posix_limit_requests (0);
  posix_self ()->reply_port = usual;
  if (port != MACH_PORT_NULL)
    mach_port_mod_refs (mach_task_self (), port, MACH_PORT_RIGHT_RECEIVE, -1);
  if (!notify_of_end (MACH_PORT_NULL))
    {
      drop_port (posix_process.vforked); /* the notification's reference */
      return 0;
    }
  if (error == 0) /* the task is left if the process server has refused the new one */
    task_terminate (posix_process.vforked);
  if (error != MACH_RCV_TIMED_OUT)
    return error;
  process_end_as_lost ();
  return 0;
}

void
vfork_executed (void)
{
  jmp_buf parent; /* a signal handler of the parent may use vfork, too */
  int signal, pid;

  memcpy (parent, kept.caller, sizeof parent);
  pid = become_parent (&signal);
  if (signal)
    sys_kill (pid, signal); /* it came during the exec, and is for the new program */
  _longjmp (parent, pid);
}

void
vfork_exit (int status, int signal)
{
  jmp_buf parent;
  int error, pid, pending;

  posix_self ()->interruptible = posix_self ()->interrupted = 0;
  memcpy (parent, kept.caller, sizeof parent);
  if (signal)
    status = hurd_signal (signal) ? hurd_signal (signal) : HURD_SIGKILL;
  error = proc_mark_exit (posix_process.proc, status, 0);
  task_terminate (posix_process.vforked);
  pid = become_parent (&pending);
  if (error == HURD_EBUSY && signal) /* the exec succeeded all the same */
    sys_kill (pid, pending ? pending : signal);
  _longjmp (parent, pid);
}

void
vfork_after_fork (void)
{
  if (posix_process.vforked == MACH_PORT_NULL)
    return;
  drop_port (posix_process.vforked);
  drop_port (kept.process.proc);
  drop_port (kept.process.ctty);
  drop_port (kept.lock_owner);
  posix_files_forget_kept ();
  machine_forget_kept ();
  posix_process.vforked = MACH_PORT_NULL;
}

/* Saves the caller's registers as setjmp does.  The caller returns twice, with the same stack.  */
__asm__ (".text\n"
         ".globl vfork\n"
         ".type vfork, @function\n"
         "vfork:\n"
         "	sub $72, %rsp\n"
         "	mov %rbx, 0(%rsp)\n"
         "	mov %rbp, 8(%rsp)\n"
         "	mov %r12, 16(%rsp)\n"
         "	mov %r13, 24(%rsp)\n"
         "	mov %r14, 32(%rsp)\n"
         "	mov %r15, 40(%rsp)\n"
         "	lea 80(%rsp), %rax\n"
         "	mov %rax, 48(%rsp)\n" /* the stack pointer after the return */
         "	mov 72(%rsp), %rax\n"
         "	mov %rax, 56(%rsp)\n" /* the return address */
         "	mov %rsp, %rdi\n"
         "	call posix_vfork\n"
         "	add $72, %rsp\n"
         "	ret\n");

int posix_vfork (const jmp_buf caller);

int
posix_vfork (const jmp_buf caller)
{
  return vfork_begin (caller) ? 0 : _Fork ();
}
