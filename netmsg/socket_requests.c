/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "socket_requests.h"

#include "border.h"
#include "file_answers.h"
#include "file_messages.h"
#include "items.h"
#include "mach/drop_port.h"
#include "own_right.h"
#include "socket_names.h"
#include "system.h"

#include <stdlib.h>

struct address_request
{
  struct job job;
  struct service *service;
  struct socket_names *names;
  struct asker asker;
  struct own_right file, remote;
};

static void
answer_address (const struct asker *asker, mach_port_t address)
{
  struct
  {
    mach_msg_header_t header;
    struct int_item result;
    struct port_item address;
  } reply = { .result = int_item (0), .address = port_item (address, MACH_MSG_TYPE_MOVE_SEND) };

  answer_with (asker, &reply.header, sizeof reply, true);
}

static void
find_address (struct job *job)
{
  struct address_request *work = (struct address_request *)job;
  struct service *service = work->service;
  mach_port_t file, remote, local;
  int error = own_right_await (service, &work->remote, &remote);

  if (own_right_await (service, &work->file, &file) != 0 && error == 0)
    error = WIRE_EIO;
  if (error == 0)
    error = socket_names_local (work->names, bridge_now (), file, remote, &local);
  if (error == 0)
    answer_address (&work->asker, local);
  else
    answer_error (&work->asker, error);
  drop_port (file);
  drop_port (remote);
  socket_names_sweep (work->names, bridge_now ());
  free (work);
  bridge_enter (service->bridge);
  bridge_release_rights (service->bridge, 1);
  bridge_leave (service->bridge);
}

static bool
take_getsockaddr (struct service *service, struct member *member, uint32_t number,
                  mach_msg_header_t *message)
{
  mach_port_t proxy = message->msgh_local_port;
  struct address_request *work;

  if (message->msgh_size != sizeof *message || !MACH_PORT_VALID (message->msgh_remote_port)
      || MACH_MSGH_BITS_REMOTE (message->msgh_bits) != MACH_MSG_TYPE_PORT_SEND_ONCE
      || MACH_MSGH_BITS_LOCAL (message->msgh_bits) == MACH_MSG_TYPE_PORT_SEND_ONCE)
    return false;
  if (member->socket_names == NULL)
    member->socket_names = socket_names_create (SOCKET_NAMES_MAX);
  if ((work = calloc (1, sizeof *work)) == NULL || member->socket_names == NULL
      || !bridge_keep_rights (service->bridge, 1))
    {
      free (work);
      return border_refuse (message, WIRE_ENOBUFS);
    }
  work->job.run = find_address;
  work->service = service;
  work->names = member->socket_names;
  work->asker = asker_of (message);
  work->file = own_right_ask (service, number, proxy, IO_DUPLICATE);
  work->remote = own_right_ask (service, number, proxy, IFSOCK_GETSOCKADDR);
  workers_submit_for (service->exec_workers, &member->executions, &work->job);
  return true;
}

/* The address is the first item of MESSAGE.  */
static void
restore_address (struct socket_names *names, mach_msg_header_t *message)
{
  struct port_item *address = (struct port_item *)(message + 1);
  mach_port_t local = message_send_right (message, 0), remote;

  if (!MACH_PORT_VALID (local) || !type_is_one_right (&address->type)
      || (remote = socket_names_remote (names, local)) == MACH_PORT_NULL)
    return;
  address->port.name = remote;
  drop_port (local);
}

bool
socket_requests_take (struct service *service, uint32_t number, mach_msg_header_t *message)
{
  int id = message->msgh_id;
  bool has_address = id == SOCKET_BIND || id == SOCKET_CONNECT || id == SOCKET_SEND;
  struct member *member;

  if (!ON_HURD || (!has_address && id != IFSOCK_GETSOCKADDR)
      || (member = sessions_by_port (service, message->msgh_local_port)) == NULL)
    return false;
  if (!has_address)
    return take_getsockaddr (service, member, number, message);
  if (member->socket_names != NULL)
    restore_address (member->socket_names, message);
  return false;
}
