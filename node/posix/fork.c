/* SPDX-License-Identifier: GPL-2.0-or-later */
/* fork: makes a task with a copy of all memory and the same send rights under the same names.  Its
   one thread returns from the same setjmp.

   Receive rights are not inherited, so the child makes its own reply port and signal thread.  The
   locks of node/posix are held while the memory is copied, so the child finds consistent data.
   musl's own fork takes care of musl's locks.  */
#define _GNU_SOURCE
#include "process.h"
#include "files.h"
#include "regions.h"
#include "resources.h"
#include "prototypes.h"
#include "shared.h"
#include "signalfd.h"
#include "signals.h"
#include "sockets.h"
#include "sysv.h"
#include "usage.h"
#include "pthread_impl.h"
#include <setjmp.h>
#include <hurd/process.h>
#include <hurd/process_identity.h>
#include <mach/mach4.h>

enum { CHILD_STACK_GAP = 8192 }; /* distance below this function's frame */

/* A thread holds this lock while it forks, or while its exec may end the task.  A child that was
   left half made would never run, and would keep its descriptors for ever.  */
static posix_lock_t fork_lock;

void
fork_forbid (void)
{
  posix_lock (&fork_lock);
}

void
fork_allow (void)
{
  posix_unlock (&fork_lock);
}

static void
fork_prepare (void)
{
  fork_forbid ();
  shadows_before_fork ();
  sysv_fork_prepare ();
  posix_files_fork_prepare ();
  address_fork_prepare ();
  shared_fork_prepare ();
  posix_lock (&signal_state.lock);
}

static void
fork_done (void)
{
  posix_unlock (&signal_state.lock);
  shared_fork_done ();
  address_fork_done ();
  posix_files_fork_done ();
  sysv_fork_done ();
  fork_allow ();
}

static bool
is_thread_of_ours (mach_port_t name)
{
  return name == signal_state.thread || signal_thread_of_port (name);
}

/* Tells whether the child does not get NAME: the right is the parent's own, or the child has
   another one in its place.  */
static bool
stays_behind (mach_port_t name, mach_port_t child, mach_port_t thread)
{
  return name == mach_task_self () || name == child || name == thread || name == posix_process.proc
         || name == signal_state.message_port || name == signal_state.exception_port
         || is_thread_of_ours (name);
}

/* Gives CHILD the right NAME, with as many references as the parent has.  The name of a dead right
   is taken in the child, too.  Otherwise the child's next port could get that name, and a
   descriptor of the dead port would lead to the new one.  */
static void
copy_right (mach_port_t child, mach_port_t name)
{
  mach_port_right_t right = MACH_PORT_RIGHT_SEND;
  mach_port_urefs_t references;

  if (mach_port_insert_right (child, name, name, MACH_MSG_TYPE_COPY_SEND) != 0)
    {
      right = MACH_PORT_RIGHT_DEAD_NAME;
      if (mach_port_allocate_name (child, right, name) != 0)
        return;
    }
  if (mach_port_get_refs (mach_task_self (), name, right, &references) == 0 && references > 1)
    mach_port_mod_refs (child, name, right, references - 1);
}

static int
copy_rights (mach_port_t child, mach_port_t thread)
{
  mach_port_name_array_t names;
  mach_port_type_array_t types;
  mach_msg_type_number_t count, type_count;
  int error = mach_port_names (mach_task_self (), &names, &count, &types, &type_count);

  if (error)
    return error;
  for (mach_msg_type_number_t i = 0; i < count; i++)
    if (types[i] & (MACH_PORT_TYPE_SEND | MACH_PORT_TYPE_DEAD_NAME)
        && !stays_behind (names[i], child, thread))
      copy_right (child, names[i]);
  vm_deallocate (mach_task_self (), (vm_address_t)names, count * sizeof *names);
  vm_deallocate (mach_task_self (), (vm_address_t)types, count * sizeof *types);
  error = mach_port_insert_right (child, mach_task_self (), child, MACH_MSG_TYPE_COPY_SEND);
  return error ? error
               : mach_port_insert_right (child, posix_self ()->thread, thread,
                                         MACH_MSG_TYPE_COPY_SEND);
}

/* Tells the process server about CHILD, and gives CHILD its process port.  */
static int
declare_child (mach_port_t child, int *pid)
{
  mach_port_t proc;
  int error;

  if (!posix_process.proc)
    return 0;
  error = proc_new_child (posix_process.proc, child, MACH_PORT_NULL, MACH_MSG_TYPE_COPY_SEND, pid,
                          &proc);
  if (error == 0 && *pid == 0)
    error = HURD_ESRCH;
  if (error)
    return error;
  error = mach_port_insert_right (child, posix_process.proc, proc, MACH_MSG_TYPE_COPY_SEND);
  drop_port (proc);
  return error;
}

/* Starts the child's thread.  *PID is 1 if this task is unknown to the process server: any positive
   number tells the caller of fork that it is the parent.

   If the parent is killed, the process server ends a child that has not begun, if it knows the
   child.  So declare the child before it gets any rights: they could keep pipes open for ever.  */
static int
start_child (mach_port_t child, jmp_buf environment, char *stack, int *pid)
{
  mach_port_t thread;
  int error;

  *pid = 1;
  error = declare_child (child, pid);
  if (error == 0)
    error = thread_create (child, &thread);
  if (error)
    return error;
  error = posix_thread_setup (thread, (void *)_longjmp, stack, __pthread_self (), (long)environment,
                              1);
  if (error == 0)
    error = copy_rights (child, thread);
  if (error == 0)
    error = thread_resume (thread);
  drop_port (thread);
  return error;
}

/* Ends a child that cannot be started, and waits for it: the caller of fork does not know it.  */
static void
abandon_child (mach_port_t child, int pid)
{
  rusage_t usage;
  int status, code, ended;

  task_terminate (child);
  if (pid > 1)
    proc_wait (posix_process.proc, pid, 0, &status, &code, &usage, &ended);
}

static long
in_child (void)
{
  posix_thread_after_fork ();
  futex_after_fork ();
  signal_pending_after_fork ();
  signal_timers_after_fork ();
  vfork_after_fork ();
  crowd_after_fork ();
  shadows_after_fork ();
  signal_state.thread = MACH_PORT_NULL;
  signal_state.common_locks = 0;
  posix_process.pid = 0;
  usage_after_fork ();
  drop_port (record_locks_owner ()); /* the locks stay the parent's */
  record_locks_start (MACH_PORT_NULL);
  fd_after_fork ();
  posix_boot_host_priv = posix_boot_device_master
      = MACH_PORT_NULL; /* only the first task uses these */
  /* A thread of the parent may have held this lock.  musl frees it only after the new signal thread
     has started, and wakes nobody.  */
  __thread_list_lock = 0;
  fork_done ();
  signal_thread_start ();
  signalfd_after_fork ();
  sysv_after_fork ();
  sys_munlockall (); /* the child inherits no locks of memory */
  return 0;
}

long
sys_fork (void)
{
  struct floating_point fp;
  jmp_buf environment;
  mach_port_t child;
  int error, pid;

  if (!limits_allow_process ())
    return -EAGAIN;
  if (!regions_allow_fork ())
    return -ENOMEM;
  floating_point_save (&fp);
  fork_prepare ();
  if (setjmp (environment))
    {
      floating_point_load (&fp);
      return in_child ();
    }
  error = task_create (mach_task_self (), TRUE, &child);
  if (error == 0)
    {
      error = start_child (child, environment,
                           (char *)__builtin_frame_address (0) - CHILD_STACK_GAP, &pid);
      if (error)
        abandon_child (child, pid);
      drop_port (child);
    }
  fork_done ();
  return error ? -EAGAIN : pid;
}

long
sys_vfork (void)
{
  return sys_fork ();
}
