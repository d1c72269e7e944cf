/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Prints whether the file system of a file says that it is read-only, and whether the open file
   takes O_NONBLOCK.  Then prints "plain" if it is neither a terminal nor a socket, and hides its
   storage.  Opens the file with O_APPEND, which asks for no write access.
   Fails if F_GETOWN does, or if access gives another error than EROFS.  Also fails unless changes
   through the descriptor, and opens for a file of another type, give the errors of a local file.
   The file's directory must have a symbolic link `dangling'.  */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <hurd.h>
#include <libgen.h>
#include <mach/mig_errors.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/statvfs.h>
#include <termios.h>
#include <unistd.h>

static bool
is_plain (int fd)
{
  struct termios modes;
  struct sockaddr answer;
  socklen_t size = sizeof answer;

  return tcgetattr (fd, &modes) < 0 && errno == ENOTTY && tcgetsid (fd) < 0 && errno == ENOTTY
         && ptsname (fd) == NULL && errno == ENOTTY && getsockname (fd, &answer, &size) < 0
         && errno == ENOTSOCK && getpeername (fd, &answer, &size) < 0 && errno == ENOTSOCK
         && getsockopt (fd, SOL_SOCKET, SO_TYPE, &answer, &size) < 0 && errno == ENOTSOCK
         && recv (fd, &answer, 1, 0) < 0 && errno == ENOTSOCK && shutdown (fd, SHUT_RD) < 0
         && errno == ENOTSOCK;
}

static bool
is_not_for_writing (int fd)
{
  return lockf (fd, F_TLOCK, 0) < 0 && errno == EBADF && write (fd, "", 1) < 0 && errno == EBADF
         && ftruncate (fd, 0) < 0 && errno == EINVAL;
}

static bool
is_refused (const char *path, int flags, int error)
{
  return open (path, flags, 0600) < 0 && errno == error;
}

/* Changes PATH and the working directory.  */
static bool
refuses_wrong_types (char *path)
{
  return is_refused (path, O_WRONLY | O_DIRECTORY, ENOTDIR) && chdir (dirname (path)) == 0
         && is_refused (".", O_WRONLY, EISDIR) && is_refused (".", O_RDONLY | O_CREAT, EISDIR)
         && is_refused ("dangling", O_WRONLY | O_NOFOLLOW, ELOOP);
}

/* The Hurd's servers would answer with a right to more than the file.  */
static bool
hides_storage (int fd)
{
  enum { FILE_GET_STORAGE_INFO = 20015, NOT_PERMITTED = 0x40000001 };
  mig_reply_header_t message
      = { { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_MOVE_SEND, MACH_MSG_TYPE_MAKE_SEND_ONCE),
            .msgh_remote_port = getdport (fd),
            .msgh_local_port = mach_reply_port (),
            .msgh_id = FILE_GET_STORAGE_INFO } };

  mach_msg (&message.Head, MACH_SEND_MSG | MACH_RCV_MSG, sizeof message.Head, sizeof message,
            message.Head.msgh_local_port, 0, MACH_PORT_NULL);
  return message.RetCode == NOT_PERMITTED;
}

int
main (int argc, char **argv)
{
  int fd = open (argv[1], O_RDONLY | O_APPEND);
  struct statvfs space;

  if (fd < 0 || fstatvfs (fd, &space) != 0 || fcntl (fd, F_SETFL, O_NONBLOCK) != 0
      || fcntl (fd, F_GETOWN) != 0 || (access (argv[1], W_OK) != 0 && errno != EROFS)
      || !is_not_for_writing (fd) || !refuses_wrong_types (argv[1]))
    {
      perror ("read-only");
      return 1;
    }
  printf ("%s %s %s\n", space.f_flag & ST_RDONLY ? "ro" : "rw",
          fcntl (fd, F_GETFL) & O_NONBLOCK ? "nonblocking" : "blocking",
          is_plain (fd) && hides_storage (fd) ? "plain" : "odd");
  return 0;
}
