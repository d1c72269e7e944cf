/* SPDX-License-Identifier: GPL-2.0-or-later */
/* crowded FILE TARGET: puts itself on FILE as a translator, and shows TARGET there until it is
   killed.  It answers some of the requests that netmsg itself makes with EUSERS, as a crowded
   tmpfs does.  */
#include "message.h"

#include "netmsg/hurd_numbers.h"
#include "tests/node/forward.h"
#include "tests/node/new_port.h"

#include <fcntl.h>
#include <hurd.h>
#include <hurd/fs.h>
#include <stdio.h>

enum { REFUSED_ONE_IN = 4, LIFE_MS = 300000 };

static bool
is_refused (mach_msg_id_t id)
{
  static unsigned stats, identities, reparents;
  unsigned *count = id == IO_STAT         ? &stats
                    : id == IO_IDENTITY   ? &identities
                    : id == FILE_REPARENT ? &reparents
                                          : NULL;

  return count != NULL && (*count)++ % REFUSED_ONE_IN == 0;
}

/* Answers REQUEST with ERROR, or else with a right to OWN.  Consumes REQUEST.  */
static void
answer (mach_msg_header_t *request, int error, mach_port_t own)
{
  static struct message reply;

  message_begin (&reply, request->msgh_id + REPLY_OFFSET);
  message_add_int (&reply, error);
  if (request->msgh_id == FSYS_GETROOT)
    {
      message_add_int (&reply, FS_RETRY_NORMAL);
      message_add (&reply, MACH_MSG_TYPE_STRING_C, 8, sizeof (string_t), (string_t){ "" });
    }
  if (!error)
    message_add_right (&reply, own, MACH_MSG_TYPE_MAKE_SEND);
  message_send_disposed (&reply, request->msgh_remote_port, MACH_MSG_TYPE_MOVE_SEND_ONCE,
                         MACH_PORT_NULL, 0);
  request->msgh_remote_port = MACH_PORT_NULL;
  mach_msg_destroy (request);
}

int
main (int argc, char **argv)
{
  mach_port_t own = new_port (), target = file_name_lookup (argv[2], O_RDWR, 0);
  static struct message request;

  if (target == MACH_PORT_NULL)
    target = file_name_lookup (argv[2], O_RDONLY, 0);
  if (file_set_translator (file_name_lookup (argv[1], O_CREAT | O_NOTRANS, 0666), 0, FS_TRANS_SET,
                           0, NULL, 0, own, MACH_MSG_TYPE_MAKE_SEND))
    return 1;
  puts ("ready");
  fflush (stdout);
  while (message_receive (&request, own, LIFE_MS) == MACH_MSG_SUCCESS)
    {
      mach_msg_id_t id = request.header.msgh_id;

      if (is_refused (id))
        answer (&request.header, WIRE_EUSERS, own);
      else if (id == FSYS_GETROOT || id == IO_RESTRICT_AUTH || id == FILE_REPARENT)
        answer (&request.header, 0, own);
      else
        forward (&request.header, target);
    }
  return 1;
}
