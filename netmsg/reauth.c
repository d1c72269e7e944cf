/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "reauth.h"

#include "file_messages.h"
#include "forward.h"
#include "hurd_numbers.h"
#include "items.h"
#include "mach/drop_port.h"
#include "mach/whole.h"
#include "netmsg/limits.h"
#include "own_right.h"
#include "service.h"

#include <hurd.h>
#include <hurd/io.h>
#include <stdlib.h>
#include <string.h>

struct reauthentication
{
  struct job job;
  struct service *service;
  mach_port_t rendezvous; /* a send right that we own */
  mach_port_t reply;      /* a receive right, for the auth server's answer */
  struct own_right file;
};

struct identity
{
  idarray_t ids;
  mach_msg_type_number_t count;
};

static void
drop_receive (mach_port_t port)
{
  mach_port_mod_refs (mach_task_self (), port, MACH_PORT_RIGHT_RECEIVE, -1);
}

/* --- the auth server --------------------------------------------------------------- */

/* Meets the program and gives it PORT.  On success REPLY has the program's ids, and the caller
   destroys it.  */
static bool
meet_user (const struct reauthentication *work, mach_port_t auth, mach_port_t port,
           union reply *reply)
{
  struct
  {
    mach_msg_header_t header;
    struct port_item rendezvous, port;
  } request = {
    .header
    = { .msgh_bits = MACH_MSGH_BITS_COMPLEX
                     | MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_MAKE_SEND_ONCE),
        .msgh_size = sizeof request,
        .msgh_remote_port = auth,
        .msgh_local_port = work->reply,
        .msgh_id = AUTH_SERVER_AUTHENTICATE },
    .rendezvous = port_item (work->rendezvous, MACH_MSG_TYPE_COPY_SEND),
    .port = port_item (port, MACH_MSG_TYPE_MAKE_SEND),
  };

  if (mach_msg (&request.header, MACH_SEND_MSG, sizeof request, 0, MACH_PORT_NULL, 0,
                MACH_PORT_NULL)
      != MACH_MSG_SUCCESS)
    return false;
  if (whole_msg (&reply->head.Head, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof *reply, work->reply,
                 REAUTH_USER_MS, MACH_PORT_NULL)
      != MACH_MSG_SUCCESS)
    return false;
  if (reply_is_good (reply, AUTH_SERVER_AUTHENTICATE))
    return true;
  mach_msg_destroy (&reply->head.Head);
  return false;
}

/* Returns array number INDEX of the auth server's answer: effective and available users, then
   effective and available groups.  */
static struct identity
identity_at (const union reply *reply, unsigned index)
{
  const uint8_t *body = reply->bytes + WIRE_HEADER_BYTES;
  struct identity identity = { NULL, 0 };
  struct wire_item item;

  if (!message_item (&reply->head.Head, 1 + index, &item) || item.ports
      || item.element_bits != 8 * sizeof *identity.ids)
    return identity;
  identity.count = item.number;
  identity.ids
      = (idarray_t)(item.is_inline ? body + item.data_offset
                                   : (const uint8_t *)(uintptr_t)wire_get_address (body, &item));
  return identity;
}

static bool
includes_root (const struct identity *users)
{
  for (mach_msg_type_number_t i = 0; i < users->count; i++)
    if (users->ids[i] == 0)
      return true;
  return false;
}

/* Returns FILE with the access of the user in REPLY, or MACH_PORT_NULL.  Destroys REPLY and
   consumes FILE, which may be MACH_PORT_NULL.  */
static mach_port_t
restricted (mach_port_t file, union reply *reply)
{
  struct identity users = identity_at (reply, 0), groups = identity_at (reply, 2);
  mach_port_t result = file;

  if (file != MACH_PORT_NULL && !includes_root (&users))
    {
      if (io_restrict_auth (file, &result, users.ids, users.count, groups.ids, groups.count)
          != KERN_SUCCESS)
        result = MACH_PORT_NULL;
      drop_port (file);
    }
  mach_msg_destroy (&reply->head.Head);
  return result;
}

/* --- one reauthentication -------------------------------------------------------------- */

static void
stand_in (const struct reauthentication *work, mach_port_t file)
{
  mach_port_t auth = getauth (), port;
  union reply reply;

  if (mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, &port) != KERN_SUCCESS)
    drop_port (file);
  else if (!meet_user (work, auth, port, &reply))
    {
      drop_port (file);
      drop_receive (port);
    }
  else if ((file = restricted (file, &reply)) == MACH_PORT_NULL)
    drop_receive (port); /* the program then has a dead right */
  else
    forwards_add (work->service->forwards, port, file);
  drop_port (auth);
}

static void
reauthenticate (struct job *job)
{
  struct reauthentication *work = (struct reauthentication *)job;
  mach_port_t file;

  /* The program waits at the auth server until somebody comes, even if the file is lost.  */
  own_right_await (work->service, &work->file, &file);
  stand_in (work, file);
  drop_port (work->rendezvous);
  drop_receive (work->reply);
  free (work);
}

/* A proxy can lack a peer; see sessions_by_port.  */
static struct job_owner *
owner_of (struct service *service, mach_port_t file)
{
  struct member *member = sessions_by_port (service, file);

  return member != NULL ? &member->reauthentications : &service->unrouted_reauthentications;
}

static bool
is_crowded (struct service *service, const struct job_owner *owner)
{
  unsigned running;
  size_t waiting;

  workers_owner_status (service->reauth_workers, owner, &running, &waiting);
  return waiting >= REAUTH_WAITING_MAX;
}

void
reauth_look (void *argument, uint32_t number, const mach_msg_header_t *message)
{
  struct service *service = argument;
  struct reauthentication *work;
  struct job_owner *owner;
  mach_port_t rendezvous;

  if (message->msgh_id != IO_REAUTHENTICATE || service->forwards == NULL
      || !MACH_PORT_VALID (rendezvous = message_send_right (message, 0))
      || is_crowded (service, owner = owner_of (service, message->msgh_local_port))
      || (work = calloc (1, sizeof *work)) == NULL)
    return;
  *work
      = (struct reauthentication){ { NULL, reauthenticate }, service, rendezvous, MACH_PORT_NULL };
  if (mach_port_mod_refs (mach_task_self (), rendezvous, MACH_PORT_RIGHT_SEND, 1) != KERN_SUCCESS)
    {
      free (work);
      return;
    }
  work->reply = mach_reply_port ();
  work->file = own_right_ask (service, number, message->msgh_local_port, IO_DUPLICATE);
  workers_submit_for (service->reauth_workers, owner, &work->job);
}

bool
reauth_init (struct service *service)
{
  mach_port_t auth = getauth ();

  if (!MACH_PORT_VALID (auth))
    return true;
  drop_port (auth);
  service->reauth_workers = workers_create (REAUTH_WORKERS_MAX);
  service->forwards = service->reauth_workers != NULL ? forwards_create () : NULL;
  return service->forwards != NULL;
}
