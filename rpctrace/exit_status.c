/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "rpctrace/exit_status.h"

#include "core/wire/wire.h"

#include <signal.h>
#include <string.h>
#include <sys/wait.h>

#define ID_PROC_MARK_EXIT 24025

/* The signals that end a process, by the Hurd's numbers.  The bare node's C library has other
   numbers for some.  */
static const unsigned char signals[] = {
  [1] = SIGHUP,   [2] = SIGINT,     [3] = SIGQUIT,  [4] = SIGILL,   [5] = SIGTRAP,
  [6] = SIGABRT,  [8] = SIGFPE,     [9] = SIGKILL,  [10] = SIGBUS,  [11] = SIGSEGV,
  [12] = SIGSYS,  [13] = SIGPIPE,   [14] = SIGALRM, [15] = SIGTERM, [24] = SIGXCPU,
  [25] = SIGXFSZ, [26] = SIGVTALRM, [27] = SIGPROF, [30] = SIGUSR1, [31] = SIGUSR2,
};

int
exit_status_in (const mach_msg_header_t *header)
{
  const uint8_t *body = (const uint8_t *)header + WIRE_HEADER_BYTES;
  struct wire_walk walk;
  struct wire_item item;
  unsigned number;
  int32_t status;

  if (header->msgh_id != ID_PROC_MARK_EXIT)
    return -1;
  wire_walk (&walk, body, header->msgh_size - WIRE_HEADER_BYTES);
  if (!wire_next (&walk, &item) || item.ports || !item.is_inline || item.bytes != sizeof status)
    return -1;
  memcpy (&status, body + item.data_offset, sizeof status);
  if (WIFEXITED (status))
    return status;
  number = WTERMSIG (status);
  return number < sizeof signals && signals[number] != 0 ? signals[number] : -1;
}
