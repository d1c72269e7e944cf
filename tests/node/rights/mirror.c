/* SPDX-License-Identifier: GPL-2.0-or-later */
/* mirror FILE: a hostile translator on FILE.  It answers file_reparent with the parent itself.  A
   mount that believed it would make new ports of its own machine's directory for the peer.

   mirror FILE lookup: it keeps the parent, and answers dir_lookup with it.

   mirror FILE names: the same, except for an empty name.  So it can be mounted, and looks like a
   directory of a server without promises.  */
#include "message.h"

#include "netmsg/hurd_numbers.h"
#include "tests/node/forward.h"
#include "tests/node/new_port.h"

#include <fcntl.h>
#include <hurd.h>
#include <hurd/fs.h>
#include <mach/mig_errors.h>
#include <stdio.h>
#include <string.h>

enum { LIFE_MS = 120000 };

struct mirror
{
  mach_port_t own, parent;
  mach_msg_id_t lie; /* the request that gets the parent as its answer */
  bool only_names;
};

static void
answer (struct mirror *mirror, struct message *request)
{
  static struct message reply;
  mach_msg_id_t id = request->header.msgh_id;
  bool known
      = id == FSYS_GETROOT || id == FILE_REPARENT || id == IO_RESTRICT_AUTH || id == mirror->lie;
  bool lies = id == mirror->lie;
  mach_msg_type_name_t disposition;
  struct message_item name;

  if (lies && mirror->only_names)
    lies = message_next (request, &name) && *(char *)name.data != 0;
  message_begin (&reply, id + REPLY_OFFSET);
  message_add_int (&reply, known ? 0 : MIG_BAD_ID);
  if (id == FSYS_GETROOT || (known && id == DIR_LOOKUP))
    {
      message_add_int (&reply, FS_RETRY_NORMAL);
      message_add (&reply, MACH_MSG_TYPE_STRING_C, 8, sizeof (string_t), (string_t){ "" });
    }
  if (id == FILE_REPARENT)
    message_next_right (request, &mirror->parent, &disposition);
  if (known)
    message_add_right (&reply,
                       lies && MACH_PORT_VALID (mirror->parent) ? mirror->parent : mirror->own,
                       MACH_MSG_TYPE_COPY_SEND);
  message_send_disposed (&reply, request->header.msgh_remote_port, MACH_MSG_TYPE_MOVE_SEND_ONCE,
                         MACH_PORT_NULL, 0);
}

static bool
is_about_status (mach_msg_id_t id)
{
  return id == IO_STAT || id == IO_IDENTITY || id == DIR_NOTICE_CHANGES
         || id == FILE_NOTICE_CHANGES;
}

int
main (int argc, char **argv)
{
  static struct message request;
  mach_port_t own = new_port (), ordinary = file_name_lookup ("/etc", O_RDONLY, 0);
  struct mirror mirror = { .own = own,
                           .lie = argc > 2 ? DIR_LOOKUP : FILE_REPARENT,
                           .only_names = argc > 2 && strcmp (argv[2], "names") == 0 };

  if (argc < 2
      || file_set_translator (file_name_lookup (argv[1], O_CREAT, 0666), 0, FS_TRANS_SET, 0, NULL,
                              0, own, MACH_MSG_TYPE_COPY_SEND))
    return 1;
  dprintf (1, "ready\n");
  while (message_receive (&request, own, LIFE_MS) == MACH_MSG_SUCCESS)
    if (is_about_status (request.header.msgh_id))
      forward (&request.header, ordinary);
    else
      answer (&mirror, &request);
  return 0;
}
