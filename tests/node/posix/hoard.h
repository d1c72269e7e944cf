/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Many requests that a server keeps, because each makes the server ask a silent port.  */
#ifndef NODE_TESTS_HOARD_H
#define NODE_TESTS_HOARD_H

#include <hurd/fs.h>
#include <hurd/io.h>
#include "silent.h"

struct hoard
{
  mach_port_t silent;
  _Atomic int refusal; /* the result of a request that has returned */
};

/* Makes SILENT the translator of a new file of USER, and asks to replace it.  That request brings
   BYTES of MEMORY.  */
static inline int
replace_translator (uid_t user, mach_port_t silent, const char *memory, size_t bytes)
{
  mach_port_t folder = MACH_PORT_NULL, file = MACH_PORT_NULL;

  io_restrict_auth (file_name_lookup ("/tmp", 0, 0), &folder, &user, 1, &user, 1);
  dir_mkfile (folder, 0, 0600, &file);
  file_set_translator (file, 0, FS_TRANS_SET, 0, "", 0, silent, MACH_MSG_TYPE_COPY_SEND);
  return file_set_translator (file, 0, FS_TRANS_SET, 0, memory, bytes, MACH_PORT_NULL,
                              MACH_MSG_TYPE_COPY_SEND);
}

/* Runs ASK in up to MOST threads of a child, each once the last one's request waits.  Returns
   whether some requests wait, and the next one gets ERROR.  */
static inline bool
hoard_is_refused (void *(*ask) (void *hoard), int most, int error)
{
  struct hoard hoard = {};
  struct message question;
  pid_t pid = fork ();
  int status = -1;

  if (pid != 0)
    return waitpid (pid, &status, 0) == pid && status == 0;
  for (int i = 0; i < most; i++)
    {
      hoard.silent = silent_port ();
      start_thread (ask, &hoard);
      while (!receive (hoard.silent, &question, SILENT_LOOK_MS))
        if (hoard.refusal)
          _exit (i == 0 || hoard.refusal != error);
    }
  _exit (1);
}

#endif
