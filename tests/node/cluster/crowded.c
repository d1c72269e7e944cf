/* SPDX-License-Identifier: GPL-2.0-or-later */
/* crowded FILE TARGET: puts itself on FILE as a translator, and shows TARGET there until it is
   killed.  It answers some of the requests that netmsg itself makes with EUSERS, as a crowded
   tmpfs does.  */
#include "tests/node/posix/silent.h"

#include "netmsg/hurd_numbers.h"

#include <fcntl.h>
#include <hurd/fs.h>
#include <mach/mig_errors.h>
#include <stdio.h>

enum { REFUSED_ONE_IN = 4, MESSAGE_BYTES = 8192 };

union buffer
{
  mach_msg_header_t head;
  mig_reply_header_t reply;
  char bytes[MESSAGE_BYTES];
};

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

/* Appends an item of BYTES bytes: VALUE, and then zeroes.  */
static void
add (union buffer *answer, unsigned name, unsigned bits, unsigned bytes, mach_port_t value)
{
  mach_msg_type_t *type = (void *)(answer->bytes + answer->head.msgh_size);

  *type = (mach_msg_type_t){
    .msgt_name = name, .msgt_size = bits, .msgt_number = bytes * 8 / bits, .msgt_inline = true
  };
  *(mach_port_t *)(type + 1) = value;
  answer->head.msgh_size += sizeof *type + (bytes + 7) / 8 * 8;
}

/* Answers REQUEST with ERROR, or else with a right to OWN.  */
static void
answer (mach_msg_header_t *request, int error, mach_port_t own)
{
  union buffer answer = { .bytes = "" };

  mig_reply_setup (request, &answer.head);
  answer.reply.RetCode = error;
  if (request->msgh_id == FSYS_GETROOT)
    {
      add (&answer, MACH_MSG_TYPE_INTEGER_32, 32, sizeof (int), FS_RETRY_NORMAL);
      add (&answer, MACH_MSG_TYPE_STRING_C, 8, sizeof (string_t), 0);
    }
  if (!error)
    {
      add (&answer, MACH_MSG_TYPE_MAKE_SEND, 64, sizeof (mach_port_name_inlined_t), own);
      answer.head.msgh_bits |= MACH_MSGH_BITS_COMPLEX;
    }
  mach_msg (&answer.head, MACH_SEND_MSG, answer.head.msgh_size, 0, MACH_PORT_NULL, 0,
            MACH_PORT_NULL);
  request->msgh_remote_port = MACH_PORT_NULL;
  mach_msg_destroy (request);
}

int
main (int argc, char **argv)
{
  mach_port_t own = silent_port (), target = file_name_lookup (argv[2], O_RDWR, 0);
  union buffer request;

  if (target == MACH_PORT_NULL)
    target = file_name_lookup (argv[2], O_RDONLY, 0);
  if (file_set_translator (file_name_lookup (argv[1], O_CREAT | O_NOTRANS, 0666), 0, FS_TRANS_SET,
                           0, NULL, 0, own, MACH_MSG_TYPE_MAKE_SEND))
    return 1;
  puts ("ready");
  fflush (stdout);
  while (!mach_msg (&request.head, MACH_RCV_MSG, 0, sizeof request, own, 0, MACH_PORT_NULL))
    {
      mach_msg_id_t id = request.head.msgh_id;

      if (is_refused (id))
        answer (&request.head, WIRE_EUSERS, own);
      else if (id == FSYS_GETROOT || id == IO_RESTRICT_AUTH || id == FILE_REPARENT)
        answer (&request.head, 0, own);
      else
        forward (&request.head, target);
    }
  return 1;
}
