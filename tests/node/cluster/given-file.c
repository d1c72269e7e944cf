/* SPDX-License-Identifier: GPL-2.0-or-later */
/* given-file SOCKET FILE: opens FILE for writing, and sends it to SOCKET.
   given-file SOCKET: prints "listening", receives that file, and tries to map it for writing.  */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/un.h>

int
main (int argc, char **argv)
{
  struct sockaddr_un address = { AF_UNIX };
  struct
  {
    struct cmsghdr head;
    int file;
  } right = { { .cmsg_len = CMSG_LEN (sizeof (int)), .cmsg_level = SOL_SOCKET, SCM_RIGHTS }, -1 };
  struct msghdr message = { .msg_iov = &(struct iovec){ &(char){ 0 }, 1 },
                            .msg_iovlen = 1,
                            .msg_control = &right,
                            .msg_controllen = sizeof right };
  int fd = socket (AF_UNIX, SOCK_STREAM, 0);

  snprintf (address.sun_path, sizeof address.sun_path, "%s", argv[1]);
  if (argc > 2)
    {
      right.file = open (argv[2], O_RDWR);
      return connect (fd, (struct sockaddr *)&address, sizeof address)
             || sendmsg (fd, &message, 0) != 1;
    }
  if (bind (fd, (struct sockaddr *)&address, sizeof address) || listen (fd, 1))
    return 1;
  dprintf (1, "listening\n");
  recvmsg (accept (fd, NULL, NULL), &message, 0);
  puts (mmap (NULL, 1, PROT_WRITE, MAP_SHARED, right.file, 0) == MAP_FAILED ? strerror (errno)
                                                                            : "mapped");
  return 0;
}
