/* SPDX-License-Identifier: GPL-2.0-or-later */
#define _GNU_SOURCE
#include "socket_rights.h"
#include "files.h"
#include "guard.h"
#include "sockets.h"
#include <string.h>
#include <hurd/socket.h>

static long
take_one (int fd, struct socket_rights *rights)
{
  mach_port_t port;

  if (rights->count == RIGHTS_MAX)
    return -EINVAL;
  port = fd_share (fd);
  if (port == MACH_PORT_NULL)
    return -EBADF;
  rights->ports[rights->count++] = port;
  return 0;
}

/* Returns whether ITEM lies in the control data of MESSAGE.  */
static bool
is_whole (const struct msghdr *message, const struct cmsghdr *item)
{
  size_t offset = (const char *)item - (const char *)message->msg_control;

  return item->cmsg_len >= CMSG_LEN (0) && item->cmsg_len <= message->msg_controllen - offset;
}

long
socket_rights_take (const struct msghdr *message, struct socket_rights *rights)
{
  long error = 0;

  rights->count = 0;
  if (!message->msg_control || message->msg_controllen == 0)
    return 0;
  if (!posix_guarded_read_all (message->msg_control, message->msg_controllen))
    return -EFAULT;
  for (struct cmsghdr *item = CMSG_FIRSTHDR (message); item && error == 0;
       item = CMSG_NXTHDR ((struct msghdr *)message, item))
    {
      if (!is_whole (message, item))
        error = -EINVAL;
      else if (item->cmsg_level == SOL_SOCKET && item->cmsg_type == SCM_CREDENTIALS)
        continue; /* the receiver learns them from the server */
      else if (item->cmsg_level != SOL_SOCKET || item->cmsg_type != SCM_RIGHTS)
        error = -EOPNOTSUPP;
      for (size_t at = CMSG_LEN (0); error == 0 && at + sizeof (int) <= item->cmsg_len;
           at += sizeof (int))
        {
          int fd;

          memcpy (&fd, (const char *)item + at, sizeof fd);
          error = take_one (fd, rights);
        }
    }
  if (error)
    socket_rights_drop (rights);
  return error;
}

void
socket_rights_drop (struct socket_rights *rights)
{
  while (rights->count > 0)
    drop_port (rights->ports[--rights->count]);
}

int
socket_rights_install (struct msghdr *message, struct socket_rights *rights, bool close_on_exec)
{
  struct cmsghdr *item = CMSG_FIRSTHDR (message);
  size_t room = item ? (message->msg_controllen - CMSG_LEN (0)) / sizeof (int) : 0;
  unsigned installed = 0;
  long fd = 0;

  for (; installed < rights->count && installed < room; installed++)
    {
      fd = fd_install (rights->ports[installed], close_on_exec, 0);
      if (fd < 0)
        break; /* fd_install has dropped the right */
      fd_suspect_terminal (fd);
      memcpy (CMSG_DATA (item) + installed * sizeof (int), &(int){ fd }, sizeof (int));
    }
  for (unsigned i = installed + (fd < 0); i < rights->count; i++)
    drop_port (rights->ports[i]);
  if (installed > 0)
    *item = (struct cmsghdr){ .cmsg_len = CMSG_LEN (installed * sizeof (int)),
                              .cmsg_level = SOL_SOCKET,
                              .cmsg_type = SCM_RIGHTS };
  size_t used = installed > 0 ? CMSG_SPACE (installed * sizeof (int)) : 0;
  if (used < message->msg_controllen)
    message->msg_controllen = used;
  return installed < rights->count ? MSG_CTRUNC : 0;
}

void
socket_credentials_convert (void *to, const void *answer, size_t size)
{
  struct hurd_credentials other = { 0, HURD_UID_NOBODY };

  memcpy (&other, answer, size < sizeof other ? size : sizeof other);
  memcpy (to, &(struct ucred){ other.pid, other.user, other.user }, sizeof (struct ucred));
}

/* The sender of a datagram to a socket without a connection is not known.  Its pid is 0, as that of
   a process in another container on Linux.  */
int
socket_credentials_add (struct open_port *socket, struct msghdr *message, size_t room)
{
  size_t used = message->msg_controllen;
  struct cmsghdr *item = (struct cmsghdr *)((char *)message->msg_control + used);
  struct hurd_credentials other;
  size_t size = sizeof other;

  if (room - used < CMSG_SPACE (sizeof (struct ucred)))
    return MSG_CTRUNC;
  if (socket_get_option (socket->port, HURD_SO_PEERCRED, &other, &size) != 0)
    size = 0;
  *item = (struct cmsghdr){ .cmsg_len = CMSG_LEN (sizeof (struct ucred)),
                            .cmsg_level = SOL_SOCKET,
                            .cmsg_type = SCM_CREDENTIALS };
  socket_credentials_convert (CMSG_DATA (item), &other, size);
  message->msg_controllen = used + CMSG_SPACE (sizeof (struct ucred));
  return 0;
}
