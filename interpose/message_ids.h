/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Message ids of the few requests that interposing must know.  They change a task's names in a
   way that the rights in them do not show.  The numbers come from the .defs of the kernel and
   the Hurd.  */
#ifndef INTERPOSE_MESSAGE_IDS_H
#define INTERPOSE_MESSAGE_IDS_H

enum {
  ID_TASK_CREATE = 2007,
  ID_TASK_SET_SPECIAL_PORT = 2059,
  ID_THREAD_CREATE = 2061,
  ID_MEMORY_OBJECT_TERMINATE = 2201,
  ID_PORT_KERNEL_OBJECT = 3018,
  ID_PORT_FIRST = 3200, /* all of mach_port.defs, up to ID_PORT_LAST */
  ID_PORT_RENAME = 3202,
  ID_PORT_REQUEST_NOTIFICATION = 3214,
  ID_PORT_INSERT_RIGHT = 3215,
  ID_PORT_EXTRACT_RIGHT = 3216,
  ID_PORT_LAST = 3299,
  ID_THREAD_TERMINATE_RELEASE = 4201,
  ID_GSYNC_WAIT = 4204,
  ID_FILE_EXEC = 20000,
  ID_FILE_EXEC_PATHS = 20034,
  ID_PROC_REASSIGN = 24014,
  ID_PROC_MARK_EXEC = 24026,
  ID_PROC_TASK2PID = 24030,
  ID_PROC_NEW_CHILD = 24906, /* the node's own */
  ID_EXEC_EXEC = 30000,
  ID_EXEC_EXEC_PATHS = 30004,
  ID_INTERRUPT_OPERATION = 33000,
  REPLY_OFFSET = 100, /* a reply's id is its request's id plus this */
};

#endif
