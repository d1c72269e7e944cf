/* SPDX-License-Identifier: GPL-2.0-or-later */
/* stray-read FILE [REPLY]: asks for the first byte of FILE, and prints the file's position then.
   The reply port is an open file of the path REPLY.  Without REPLY there is none.  */
#include <fcntl.h>
#include <hurd.h>
#include <stdint.h>
#include <stdio.h>
#include <unistd.h>

enum { IO_READ = 21001 };

struct number
{
  mach_msg_type_t type;
  int64_t value;
};

int
main (int argc, char **argv)
{
  const mach_msg_type_t type = {
    .msgt_name = MACH_MSG_TYPE_INTEGER_64, .msgt_size = 64, .msgt_number = 1, .msgt_inline = TRUE
  };
  struct
  {
    mach_msg_header_t head;
    struct number offset, amount;
  } request = { .head.msgh_id = IO_READ, .offset = { type, -1 }, .amount = { type, 1 } };
  /* A mount keeps no contents of a file that is open for writing.  */
  int file = open (argv[1], O_RDWR), reply = argc > 2 ? open (argv[2], O_RDWR) : 0;

  if (file < 0 || reply < 0)
    return 1;
  request.head.msgh_bits
      = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, argc > 2 ? MACH_MSG_TYPE_COPY_SEND : 0);
  request.head.msgh_remote_port = getdport (file);
  request.head.msgh_local_port = argc > 2 ? getdport (reply) : MACH_PORT_NULL;
  if (mach_msg (&request.head, MACH_SEND_MSG, sizeof request, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL))
    return 1;
  printf ("%lld\n", (long long)lseek (file, 0, SEEK_CUR));
  return 0;
}
