/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "mach/wait_for_room.h"

#include "mach/unsent.h"

#include <stdlib.h>
#include <string.h>

struct waiting
{
  struct job job;
  void (*done) (void *ctx, void *port);
  void *ctx, *port;
  mach_msg_header_t header; /* the rest of the message follows */
};

static void
send_when_room (struct job *job)
{
  struct waiting *waiting = (struct waiting *)job;
  mach_msg_return_t result;

  do
    result = mach_msg (&waiting->header, MACH_SEND_MSG, waiting->header.msgh_size, 0,
                       MACH_PORT_NULL, 0, MACH_PORT_NULL);
  while (result == MACH_SEND_INTERRUPTED);
  if (result != MACH_MSG_SUCCESS)
    unsent_destroy (&waiting->header, result);
  waiting->done (waiting->ctx, waiting->port);
  free (waiting);
}

bool
wait_for_room (struct workers *workers, const mach_msg_header_t *header,
               void (*done) (void *ctx, void *port), void *ctx, void *port)
{
  struct waiting *waiting = malloc (sizeof *waiting + header->msgh_size);

  if (waiting == NULL)
    return false;
  waiting->job.run = send_when_room;
  waiting->done = done;
  waiting->ctx = ctx;
  waiting->port = port;
  memcpy (&waiting->header, header, header->msgh_size);
  workers_submit (workers, &waiting->job);
  return true;
}
