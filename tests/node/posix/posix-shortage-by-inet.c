/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Unread datagrams take no more memory than inet's limit allows.  */
#include <limits.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include "mach/kernel_caches.h"
#include "shortage.h"

enum {
  HOLES_BYTES = 12 << 20, /* of datagrams of each size */
  HOLES_ROW = 20,         /* one of so many stays unread */
  HOLE_BYTES_MIN = 4200,
  HOLE_BYTES_MAX = 60000,
  INET_MIB_MAX = 48,
};

static int
bound_socket (struct sockaddr_in *address)
{
  int fd = socket (AF_INET, SOCK_DGRAM, 0);

  *address = (struct sockaddr_in){ AF_INET, 0, { htonl (INADDR_LOOPBACK) } };
  bind (fd, (struct sockaddr *)address, sizeof *address);
  getsockname (fd, (struct sockaddr *)address, &(socklen_t){ sizeof *address });
  setsockopt (fd, SOL_SOCKET, SO_RCVBUF, &(int){ HOLES_BYTES }, sizeof (int));
  return fd;
}

/* Leaves a few unread datagrams of each size between freed ones.  Returns how many MiB that has
   taken, or UCHAR_MAX if not even the first datagram stays.  */
static int
leave_holes (void)
{
  static char datagram[HOLE_BYTES_MAX];
  struct sockaddr_in kept, freed[2];
  struct sysinfo before, after;

  sysinfo (&before);
  for (int bytes = HOLE_BYTES_MIN; bytes < HOLE_BYTES_MAX; bytes += bytes / 4)
    {
      int fd = bound_socket (&kept), others[] = { bound_socket (freed), bound_socket (freed + 1) };
      for (int i = 0; i < HOLES_BYTES / bytes; i++)
        sendto (fd, datagram, bytes, 0, (struct sockaddr *)(i % HOLES_ROW ? freed + i % 2 : &kept),
                sizeof kept);
      close (others[0]), close (others[1]);
      if (bytes == HOLE_BYTES_MIN && recv (fd, datagram, bytes, MSG_PEEK | MSG_DONTWAIT) != bytes)
        return UCHAR_MAX;
    }
  sysinfo (&after);
  return after.freeram < before.freeram ? MIN ((before.freeram - after.freeram) >> 20, UCHAR_MAX)
                                        : 0;
}

static void
test_holes_of_inet (void)
{
  int status = -1;
  pid_t pid = fork ();

  if (pid == 0)
    _exit (leave_holes ());
  waitpid (pid, &status, 0);
  check (WIFEXITED (status) && WEXITSTATUS (status) <= INET_MIB_MAX,
         "inet counts the holes between unread datagrams", "status %x", status);
}

int
main (void)
{
  kernel_caches_empty (); /* see posix-shortage.c */
  test_holes_of_inet ();
  return check_result ("posix-shortage-by-inet");
}
