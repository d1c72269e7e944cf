/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the names of local sockets, and the names and addresses of network interfaces.  */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <stddef.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>
#include <hurd.h>
#include <hurd/socket.h>
#include "check.h"

/* Calls bind or connect with the abstract name TEXT, of LENGTH bytes.  Returns 0 or errno.  */
static int
use (int (*call) (int, const struct sockaddr *, socklen_t), int fd, const char *text, size_t length)
{
  struct sockaddr_un name = { AF_UNIX };

  memcpy (name.sun_path + 1, text, length);
  return call (fd, (struct sockaddr *)&name, offsetof (struct sockaddr_un, sun_path) + 1 + length)
             ? errno
             : 0;
}

static int
local (int type)
{
  return socket (AF_UNIX, type | SOCK_NONBLOCK, 0);
}

static void
test_streams (void)
{
  int server = local (SOCK_STREAM), client = local (SOCK_STREAM), other = local (SOCK_STREAM);
  struct sockaddr_un name;
  socklen_t size = sizeof name;

  check (use (bind, server, "a\0b", 3) == 0 && listen (server, 4) == 0, "an abstract name",
         "errno %d", errno);
  check (use (bind, other, "a\0b", 3) == EADDRINUSE, "... has one socket", "errno %d", errno);
  check (use (bind, local (SOCK_DGRAM), "a\0b", 3) == 0, "... of each type", "errno %d", errno);
  check (use (connect, client, "a\0c", 3) == ECONNREFUSED
             && use (connect, client, "a\0b", 4) == ECONNREFUSED,
         "... counts with all its bytes", "errno %d", errno);
  int accepted = use (connect, client, "a\0b", 3) ? -1 : accept (server, NULL, NULL);
  check (accepted >= 0 && getpeername (client, (struct sockaddr *)&name, &size) == 0 && size == 6
             && memcmp (name.sun_path, "\0a\0b", 4) == 0,
         "... takes connections", "errno %d, size %u", errno, size);
  close (accepted);
  check (use (connect, local (SOCK_STREAM), "a\0b", 3) == 0, "... outlasts them", "errno %d",
         errno);
  close (server);
  check (use (bind, other, "a\0b", 3) == 0, "... ends with its socket", "errno %d", errno);
}

static void
test_datagrams (void)
{
  int server = local (SOCK_DGRAM), client = local (SOCK_DGRAM);
  struct sockaddr_un to = { AF_UNIX, "\0log" }, from = { AF_UNIX };
  socklen_t size = sizeof from;
  char byte;

  check (bind (client, (struct sockaddr *)&from, sizeof (sa_family_t)) == 0, "bind chooses a name",
         "errno %d", errno);
  check (use (bind, server, "log", 3) == 0
             && sendto (client, "?", 1, 0, (struct sockaddr *)&to, 6) == 1
             && recvfrom (server, &byte, 1, 0, (struct sockaddr *)&from, &size) == 1 && size == 8
             && sendto (server, "!", 1, 0, (struct sockaddr *)&from, size) == 1
             && read (client, &byte, 1) == 1 && byte == '!',
         "... at which answers arrive", "errno %d, size %u", errno, size);
  check (shutdown (server, SHUT_RDWR) == 0 && recv (server, &byte, 1, 0) == 0,
         "shutdown ends the input of a datagram socket without a peer", "errno %d", errno);
}

/* Tells whether ASK gives the path PATH for FD, with its null byte and nothing more.  */
static bool
tells_path (int (*ask) (int, struct sockaddr *, socklen_t *), int fd, const char *path)
{
  struct sockaddr_un name;
  socklen_t size = sizeof name;

  memset (&name, '?', sizeof name);
  return ask (fd, (struct sockaddr *)&name, &size) == 0
         && size == offsetof (struct sockaddr_un, sun_path) + strlen (path) + 1
         && strcmp (name.sun_path, path) == 0;
}

static void
test_path (bool is_padded, const char *title)
{
  struct sockaddr_un name = { AF_UNIX, "/tmp/named\0secret" };
  socklen_t size = is_padded ? sizeof name : SUN_LEN (&name);
  int server = local (SOCK_STREAM), client = local (SOCK_STREAM);

  bind (server, (struct sockaddr *)&name, size);
  listen (server, 1);
  connect (client, (struct sockaddr *)&name, size);
  check (tells_path (getsockname, server, name.sun_path)
             && tells_path (getpeername, client, name.sun_path)
             && tells_path (getsockname, accept (server, NULL, NULL), name.sun_path),
         title, "errno %d", errno);
  unlink (name.sun_path);
}

/* Another node makes its sockets through the address that it finds in a socket's file.  */
static void
test_socket_of_another_node (void)
{
  int server = local (SOCK_STREAM), own = local (SOCK_STREAM);
  mach_port_t address = MACH_PORT_NULL, made = MACH_PORT_NULL;

  use (bind, server, "private", 7);
  listen (server, 4);
  socket_name (getdport (own), &address);
  socket_create (address, SOCK_STREAM, 0, &made);
  int stranger = openport (made, 0);
  check (use (connect, stranger, "private", 7) == ECONNREFUSED
             && use (connect, own, "private", 7) == 0,
         "another node reaches no abstract name", "errno %d", errno);
  check (use (bind, stranger, "taken", 5) == EACCES, "... and takes none", "errno %d", errno);

  int listener = local (SOCK_STREAM);
  mach_port_t port = getdport (listener);
  socket_name (port, &address);
  socket_listen (port, 1);
  socket_connect (getdport (local (SOCK_STREAM)), address);
  int accepted = accept (listener, NULL, NULL);
  check (accepted >= 0 && use (bind, accepted, "taken", 5) == EINVAL,
         "... nor does a socket that a nameless listener has accepted", "errno %d", errno);
}

/* Returns the user that FD tells for the other side, if the group is the same; else -1.  */
static int
other_user (int fd)
{
  struct ucred other = { .gid = 1 };

  getsockopt (fd, SOL_SOCKET, SO_PEERCRED, &other, &(socklen_t){ sizeof other });
  return other.uid == other.gid ? (int)other.uid : -1;
}

/* Returns the user that comes with the next datagram of FD, or -1.  */
static int
sending_user (int fd)
{
  alignas (struct cmsghdr) char control[CMSG_SPACE (sizeof (struct ucred))];
  struct msghdr message = { .msg_iov = &(struct iovec){ &(char){ 0 }, 1 },
                            .msg_iovlen = 1,
                            .msg_control = control,
                            .msg_controllen = sizeof control };

  setsockopt (fd, SOL_SOCKET, SO_PASSCRED, &(int){ 1 }, sizeof (int));
  if (recvmsg (fd, &message, MSG_DONTWAIT) != 1 || !CMSG_FIRSTHDR (&message))
    return -1;
  return ((struct ucred *)CMSG_DATA (CMSG_FIRSTHDR (&message)))->uid;
}

/* Connects to SERVER as another node does, whose user may be nobody.  */
static int
connect_as_stranger (int server, int type)
{
  mach_port_t address = MACH_PORT_NULL, made = MACH_PORT_NULL;

  socket_name (getdport (server), &address);
  socket_create (address, type, 0, &made);
  socket_connect (made, address);
  return openport (made, 0);
}

static void
test_user_of_another_node (void)
{
  enum { NOBODY = 65534 };
  int server = local (SOCK_STREAM), receiver = local (SOCK_DGRAM), own = local (SOCK_DGRAM);

  listen (server, 4);
  int stranger = connect_as_stranger (server, SOCK_STREAM), accepted = accept (server, NULL, NULL);
  write (accepted, "x", 1);
  check (other_user (accepted) == NOBODY && other_user (stranger) == 0,
         "another node does not connect as root", "users %d and %d", other_user (accepted),
         other_user (stranger));
  use (bind, receiver, "users", 5);
  use (connect, own, "users", 5);
  write (own, "x", 1);
  int first = sending_user (receiver);
  write (connect_as_stranger (receiver, SOCK_DGRAM), "x", 1);
  int second = sending_user (receiver);
  check (first == 0 && second == NOBODY, "... or send as root", "users %d and %d", first, second);
}

static in_addr_t
number_of (const struct sockaddr *address)
{
  return ntohl (((const struct sockaddr_in *)address)->sin_addr.s_addr);
}

static void
test_interfaces (void)
{
  struct if_nameindex *names = if_nameindex ();
  struct ifaddrs *first = NULL;
  char name[IF_NAMESIZE];
  int count = 0, pair[2];

  check (if_nametoindex ("lo") == 1 && if_indextoname (1, name) && strcmp (name, "lo") == 0,
         "the first interface is lo", "errno %d", errno);
  check (if_nametoindex ("none") == 0 && !if_indextoname (99, name) && errno == ENXIO,
         "an unknown interface", "errno %d", errno);
  check (getifaddrs (&first) == 0 && first && first->ifa_flags & IFF_LOOPBACK
             && number_of (first->ifa_addr) == INADDR_LOOPBACK
             && number_of (first->ifa_netmask) == 0xff000000,
         "getifaddrs", "errno %d", errno);
  struct ifaddrs *card = first ? first->ifa_next : NULL;
  check (card && card->ifa_flags & IFF_BROADCAST
             && bind (socket (AF_INET, SOCK_DGRAM, 0), card->ifa_addr, sizeof *card->ifa_addr) == 0
             && number_of (card->ifa_broadaddr)
                    == (number_of (card->ifa_addr) | ~number_of (card->ifa_netmask)),
         "... tells the card's address", "errno %d", errno);
  for (struct ifaddrs *each = first; names && each; each = each->ifa_next)
    count += names[count].if_name && strcmp (names[count].if_name, each->ifa_name) == 0;
  check (count == 2 && names[count].if_index == 0, "if_nameindex", "%d names", count);
  check (ioctl (local (SOCK_DGRAM), SIOCGIFCONF, NULL) < 0 && errno == EFAULT,
         "an interface's ioctl needs its argument", "errno %d", errno);
  pipe (pair);
  check (ioctl (pair[0], SIOCGIFCONF, &(struct ifconf){}) < 0 && errno == ENOTTY,
         "... and a socket", "errno %d", errno);
  freeifaddrs (first);
  if_freenameindex (names);
}

int
main (void)
{
  test_streams ();
  test_datagrams ();
  test_path (true, "a socket's path ends at its null byte");
  test_path (false, "... and gets one if it had none");
  test_socket_of_another_node ();
  test_user_of_another_node ();
  test_interfaces ();
  return check_result ("posix-socket-names");
}
