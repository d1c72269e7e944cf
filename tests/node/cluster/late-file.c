/* SPDX-License-Identifier: GPL-2.0-or-later */
/* late-file ROOT PROGRAM: asks the node with the directory ROOT to run PROGRAM in a slot, and
   poses as PROGRAM's file.  The file answers only after the node has refused the program.

   Prints "asked" when the exec server has turned to the file, and then the node's answer.  PROGRAM
   has the same output.  A signal must end late-file.

   late-file ROOT PROGRAM process: poses as a slow process server instead.  PROGRAM has begun and
   ended when "asked" appears.  late-file ends after the node's answer.  */
#include "node/posix/include/hurd_abi.h"
#include "tests/node/posix/silent.h"

#include <stdio.h>
#include <string.h>

enum { SLOW_PROCESS_S = 3 }; /* longer than netmsg waits for a start */

static mach_port_t file, node, process;
static const char *path; /* of PROGRAM */
static bool is_asked, is_answered;

static void *
ask (void *unused)
{
  mach_port_t descriptors[] = { getdport (0), getdport (1) };
  mach_port_t ports[HURD_INIT_PORT_SLOT + 1] = { [INIT_PORT_CWDIR] = getcwdir (),
                                                 [INIT_PORT_CRDIR] = getcrdir (),
                                                 [INIT_PORT_PROC] = process,
                                                 [HURD_INIT_PORT_SLOT] = silent_port () };
  int error;

  /* A slow node can refuse the program before its exec server has turned to the file.  */
  do
    error = exec_exec_paths (node, file, MACH_MSG_TYPE_COPY_SEND, mach_task_self (), EXEC_NEWTASK,
                             path, path, path, strlen (path) + 1, "", 0, descriptors,
                             MACH_MSG_TYPE_COPY_SEND, 2, ports, MACH_MSG_TYPE_COPY_SEND,
                             HURD_INIT_PORT_SLOT + 1, NULL, 0, NULL, 0, NULL, 0);
  while (error == HURD_EAGAIN && !__atomic_load_n (&is_asked, __ATOMIC_SEQ_CST));
  dprintf (STDOUT_FILENO, "%s\n", error == HURD_EAGAIN ? "refused" : "not refused");
  __atomic_store_n (&is_answered, true, __ATOMIC_SEQ_CST);
  return NULL;
}

static bool
await_question (mach_port_t port, struct message *request)
{
  start_thread (ask, NULL);
  if (!receive (port, request, SILENT_LIMIT_MS))
    return false;
  if (port == process)
    task_terminate (request->right.name); /* the request is proc_reassign */
  dprintf (STDOUT_FILENO, "asked\n");
  __atomic_store_n (&is_asked, true, __ATOMIC_SEQ_CST);
  return true;
}

static void
await_answer (void)
{
  while (!__atomic_load_n (&is_answered, __ATOMIC_SEQ_CST))
    usleep (SILENT_LOOK_MS * 1000);
}

static int
pose_as_process (mach_port_t program)
{
  struct message request;

  file = program;
  process = silent_port ();
  if (!await_question (process, &request))
    return 1;
  sleep (SLOW_PROCESS_S);
  mach_msg_destroy (&request.head);
  await_answer ();
  return 0;
}

int
main (int argc, char **argv)
{
  struct message request;

  if (argc < 3)
    return 2;
  path = argv[2];
  mach_port_t program = file_name_lookup (path, O_RDONLY, 0);
  node = file_name_lookup (argv[1], 0, 0);
  if (argc > 3)
    return pose_as_process (program);
  file = silent_port ();
  if (!await_question (file, &request))
    return 1;
  await_answer ();
  for (;;)
    {
      forward (&request.head, program);
      while (!receive (file, &request, SILENT_LIMIT_MS))
        continue;
    }
}
