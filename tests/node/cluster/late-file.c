/* SPDX-License-Identifier: GPL-2.0-or-later */
/* late-file ROOT PROGRAM: asks the node with the directory ROOT to run PROGRAM in a slot, and
   poses as PROGRAM's file.  The file answers only after the node has refused the program.

   Prints "asked" when the exec server has turned to the file, and then the node's answer.  PROGRAM
   has the same output.  A signal must end late-file.  */
#include "node/posix/include/hurd_abi.h"
#include "tests/node/posix/silent.h"

#include <stdio.h>

static mach_port_t file, node;
static bool is_asked, is_answered;

static void *
ask (void *unused)
{
  mach_port_t descriptors[] = { getdport (0), getdport (1) };
  mach_port_t ports[HURD_INIT_PORT_SLOT + 1] = { [INIT_PORT_CWDIR] = getcwdir (),
                                                 [INIT_PORT_CRDIR] = getcrdir (),
                                                 [HURD_INIT_PORT_SLOT] = silent_port () };
  int error;

  /* A slow node can refuse the program before its exec server has turned to the file.  */
  do
    error = exec_exec_paths (node, file, MACH_MSG_TYPE_COPY_SEND, mach_task_self (), EXEC_NEWTASK,
                             "uname", "uname", "uname", sizeof "uname", "", 0, descriptors,
                             MACH_MSG_TYPE_COPY_SEND, 2, ports, MACH_MSG_TYPE_COPY_SEND,
                             HURD_INIT_PORT_SLOT + 1, NULL, 0, NULL, 0, NULL, 0);
  while (error == HURD_EAGAIN && !__atomic_load_n (&is_asked, __ATOMIC_SEQ_CST));
  dprintf (STDOUT_FILENO, "%s\n", error == HURD_EAGAIN ? "refused" : "not refused");
  __atomic_store_n (&is_answered, true, __ATOMIC_SEQ_CST);
  return NULL;
}

int
main (int argc, char **argv)
{
  struct message request;

  if (argc != 3)
    return 2;
  mach_port_t program = file_name_lookup (argv[2], O_READ | O_EXEC, 0);
  node = file_name_lookup (argv[1], 0, 0);
  file = silent_port ();
  start_thread (ask, NULL);
  if (!receive (file, &request, SILENT_LIMIT_MS))
    return 1;
  dprintf (STDOUT_FILENO, "asked\n");
  __atomic_store_n (&is_asked, true, __ATOMIC_SEQ_CST);
  while (!__atomic_load_n (&is_answered, __ATOMIC_SEQ_CST))
    usleep (SILENT_LOOK_MS * 1000);
  for (;;)
    {
      forward (&request.head, program);
      while (!receive (file, &request, SILENT_LIMIT_MS))
        continue;
    }
}
