/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "page_guard.h"

#include "mach/lost_memory.h"
#include "program_tasks.h"

#include <hurd.h>
#include <hurd/process.h>
#include <mach/notify.h>
#include <pthread.h>
#include <unistd.h>

#define BUSY_PAUSE_US 10000

/* Takes another name and another session, so that `killall netmsg` and the terminal miss us.
   Leaves the current directory, which would stay busy.  */
static void
stand_apart (process_t process)
{
  static const string_t name = "page-guard";
  static const char *const arguments[] = { name, NULL };
  int unused = chdir ("/");

  (void)unused;
  setsid ();
  proc_set_exe (process, (char *)name);
  proc_set_arg_locations (process, (vm_address_t)arguments, (vm_address_t)&arguments[1]);
  proc_mark_important (process);
}

static bool
receive_notice (mach_port_t port, mach_port_destroyed_notification_t *notice)
{
  return mach_msg (&notice->not_header, MACH_RCV_MSG, 0, sizeof *notice, port, 0, MACH_PORT_NULL)
         == MACH_MSG_SUCCESS;
}

/* Receives a notification from PORT.  Returns the receive right that it brings, or null.  */
static mach_port_t
next_destroyed (mach_port_t port)
{
  mach_port_destroyed_notification_t notice;

  return receive_notice (port, &notice) && notice.not_header.msgh_id == MACH_NOTIFY_PORT_DESTROYED
             ? notice.not_port
             : MACH_PORT_NULL;
}

/* Asks for the port that the process NETMSG calls WILL.  Returns the port at which it will come, or
   null.  */
static mach_port_t
request_will (process_t process, pid_t netmsg, mach_port_t will)
{
  mach_port_t task, port, previous;

  if (proc_pid2task (process, netmsg, &task) != 0
      || mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, &port) != KERN_SUCCESS
      || mach_port_request_notification (task, will, MACH_NOTIFY_PORT_DESTROYED, 0, port,
                                         MACH_MSG_TYPE_MAKE_SEND_ONCE, &previous)
             != KERN_SUCCESS)
    return MACH_PORT_NULL;
  return port;
}

/* Tells whether a notification waits at WILL, or can still come.  */
static bool
expects_more (mach_port_t will)
{
  mach_port_status_t status;

  return mach_port_get_receive_status (mach_task_self (), will, &status) == KERN_SUCCESS
         && status.mps_sorights > 0;
}

/* Waits for a will at the port *ARGUMENT, and ends each program whose port comes to that will.  */
static void *
end_programs (void *argument)
{
  mach_port_t will = next_destroyed (*(mach_port_t *)argument), port;

  while (expects_more (will))
    if ((port = next_destroyed (will)) != MACH_PORT_NULL)
      program_tasks_end (port);
  return NULL;
}

/* Discards the memory of each proxy that comes to WILL.  */
static void
discard_all (struct workers *workers, mach_port_t will)
{
  const struct page_history unknown = {};

  while (expects_more (will))
    {
      mach_port_destroyed_notification_t notice;

      if (!receive_notice (will, &notice))
        continue;
      mach_port_t object = memory_bequest (&notice.not_header);
      if (object != MACH_PORT_NULL)
        memory_is_lost (workers, object, &unknown);
      else
        mach_msg_destroy (&notice.not_header);
    }
  while (workers_are_busy (workers))
    usleep (BUSY_PAUSE_US);
}

/* Writes a byte to the descriptor READY when it guards.  Returns the exit status.  */
static int
guard (pid_t netmsg, const struct wills *wills, int ready)
{
  process_t process = getproc ();
  struct workers *workers = workers_create (BRIDGE_LOST_OBJECTS_MAX);
  mach_port_t memory = request_will (process, netmsg, wills->memory);
  mach_port_t programs = request_will (process, netmsg, wills->programs);
  pthread_t ender;

  stand_apart (process);
  if (workers == NULL || memory == MACH_PORT_NULL || programs == MACH_PORT_NULL
      || pthread_create (&ender, NULL, end_programs, &programs) != 0 || write (ready, "", 1) != 1)
    return 1;
  for (int descriptor = 0; descriptor <= ready; descriptor++)
    close (descriptor);
  discard_all (workers, next_destroyed (memory));
  pthread_join (ender, NULL);
  return 0;
}

bool
page_guard_start (struct wills *wills)
{
  pid_t netmsg = getpid ();
  int ready[2];
  char byte;

  *wills = (struct wills){ mach_reply_port (), mach_reply_port () };
  if (wills->memory == MACH_PORT_NULL || wills->programs == MACH_PORT_NULL || pipe (ready) != 0)
    return false;
  if (fork () == 0)
    _exit (guard (netmsg, wills, ready[1]));
  close (ready[1]);
  bool guards = read (ready[0], &byte, 1) == 1;
  close (ready[0]);
  return guards;
}
