/* SPDX-License-Identifier: GPL-2.0-or-later */
/* plain-reply FILE ROUNDS: asks for FILE's status and for its first byte in each round.  The reply
   port is a plain send right.  Prints the number of good answers.  */
#include <hurd.h>
#include <mach/mig_errors.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>

enum { IO_READ = 21001, IO_STAT = 21013, ANSWER_MS = 10000 };

struct number
{
  mach_msg_type_t type;
  int64_t value;
};

static bool
is_answered (file_t file, mach_msg_id_t id, mach_port_t reply)
{
  const mach_msg_type_t type = {
    .msgt_name = MACH_MSG_TYPE_INTEGER_64, .msgt_size = 64, .msgt_number = 1, .msgt_inline = TRUE
  };
  union
  {
    struct
    {
      mach_msg_header_t head;
      struct number offset, amount;
    } read;
    mig_reply_header_t answer;
    char room[1024];
  } message = { .read = { .offset = { type, 0 }, .amount = { type, 1 } } };
  mach_msg_header_t *head = &message.read.head;

  head->msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_MAKE_SEND);
  head->msgh_remote_port = file;
  head->msgh_local_port = reply;
  head->msgh_id = id;
  int error = mach_msg (head, MACH_SEND_MSG | MACH_RCV_MSG | MACH_RCV_TIMEOUT,
                        id == IO_READ ? sizeof message.read : sizeof *head, sizeof message, reply,
                        ANSWER_MS, MACH_PORT_NULL);
  return error == 0 && message.answer.RetCode == 0;
}

int
main (int argc, char **argv)
{
  if (argc != 3)
    return 2;
  file_t file = file_name_lookup (argv[1], O_RDONLY, 0);
  mach_port_t reply = mach_reply_port ();
  int answers = 0;

  for (int round = atoi (argv[2]); round > 0; round--)
    answers += is_answered (file, IO_STAT, reply) + is_answered (file, IO_READ, reply);
  printf ("%d\n", answers);
  return 0;
}
