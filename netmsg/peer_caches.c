/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "peer_caches.h"

#include "border.h"
#include "file_answers.h"
#include "file_messages.h"
#include "file_server.h"
#include "mach/drop_port.h"
#include "notices.h"
#include "root.h"
#include "service.h"
#include "system.h"

#include <fcntl.h>
#include <hurd.h>
#include <hurd/fs.h>
#include <string.h>
#include <sys/stat.h>

#define ANSWERED WIRE_EIO /* the request goes no further */

/* Takes the reply right out of REQUEST.  */
static struct asker
take_asker (mach_msg_header_t *request)
{
  struct asker asker = { request->msgh_local_port, MACH_MSG_TYPE_MOVE_SEND_ONCE, request->msgh_id };

  request->msgh_local_port = MACH_PORT_NULL;
  return asker;
}

/* --- promise_begin -------------------------------------------------------------------- */

static int
ask_for_promises (mach_port_t root, const struct peer *peer, mach_port_t recalls, uint64_t *number)
{
  struct promise_begin_request request
      = { .cache = port_item (recalls, MACH_MSG_TYPE_COPY_SEND), .machine = number_item (0) };
  union reply reply;
  int error;

  memcpy (&request.machine.number, peer->key, sizeof request.machine.number);
  error = file_server_call (root, PROMISE_BEGIN, &request.header + 1,
                            sizeof request - sizeof request.header, &reply);
  return error != 0 || read_numbers (&reply.head.Head, true, number, 1) ? error : WIRE_EIO;
}

/* Asks with netmsg's own access, for a peer that does not act as root.  A cache can delay the
   changes of all users.  So a peer that is only a guest gets no promises.  */
static int
vouch (struct service *service, mach_port_t root, const struct peer *peer, mach_port_t recalls,
       uint64_t *number)
{
  char path[SERVED_PATH_BYTES];
  mach_port_t own;
  int error = WIRE_EPERM;

  if (peer->read_only || peer_is_nobody (peer))
    return error;
  bridge_enter (service->bridge);
  strcpy (path, peer->path[0] != 0 ? peer->path : service->served);
  bridge_leave (service->bridge);
  own = root_open (path);
  if (file_server_owns (own, root))
    error = ask_for_promises (own, peer, recalls, number);
  drop_port (own);
  return error;
}

/* A port of the peer's own dies with its session, and so ends its cache.  */
static bool
is_port_of (struct service *service, const struct member *member, mach_port_t port)
{
  bool result;

  bridge_enter (service->bridge);
  result = MACH_PORT_VALID (port) && sessions_by_port (service, port) == member;
  bridge_leave (service->bridge);
  return result;
}

static int
begin (struct service *service, const struct member *member, mach_msg_header_t *request)
{
  mach_port_t root = request->msgh_remote_port, recalls = message_send_right (request, 0);
  struct
  {
    mach_msg_header_t header;
    struct int_item result;
    struct number_item cache, by_notices;
  } reply = { .result = int_item (0), .cache = number_item (0), .by_notices = number_item (false) };
  int error = is_port_of (service, member, recalls)
                  ? ask_for_promises (root, member->peer, recalls, &reply.cache.number)
                  : WIRE_EINVAL;
  struct asker asker;

  if (error == WIRE_EPERM)
    error = vouch (service, root, member->peer, recalls, &reply.cache.number);
  else if (error == MIG_BAD_ID || error == WIRE_EOPNOTSUPP)
    {
      reply.cache.number = notices_admit (service->notices, member, recalls);
      reply.by_notices.number = true;
      error = reply.cache.number != 0 ? 0 : WIRE_EAGAIN;
    }
  if (error != 0)
    return error;
  asker = take_asker (request);
  answer_with (&asker, &reply.header, sizeof reply, false);
  return ANSWERED;
}

/* --- promise_lookup ------------------------------------------------------------------- */

struct status_item
{
  mach_msg_type_t type;
  io_statbuf_t status;
};

/* A lookup that goes name by name.  Each directory is watched before a name is looked up in it.  */
struct walk
{
  struct service *service;
  struct notices *notices;
  uint64_t cache;
  mach_port_t start; /* the request's right */
  mach_port_t file;  /* START, or a send right of our own; null: the last name does not exist */
  struct status_item found;
  uint64_t nodes[PROMISE_NODES_MAX];
  uint32_t count;
};

/* Reads the status with its type descriptor, which the cache passes on to programs.  */
static bool
read_status (struct walk *walk)
{
  union reply reply;

  if (file_server_call (walk->file, IO_STAT, "", 0, &reply) != 0
      || reply.head.Head.msgh_size != sizeof reply.head + sizeof walk->found)
    return false;
  memcpy (&walk->found, reply.bytes + sizeof reply.head, sizeof walk->found);
  return walk->found.type.msgt_inline && !MACH_MSG_TYPE_PORT_ANY (walk->found.type.msgt_name)
         && (uint64_t)walk->found.type.msgt_size * walk->found.type.msgt_number
                == 8 * sizeof (io_statbuf_t);
}

/* Makes the answer depend on the current file.  AS_IT_IS: the lookup ends there, even at a symbolic
   link.  False: the file leads elsewhere, or cannot be watched.  */
static bool
depend_on_file (struct walk *walk, bool as_it_is)
{
  const io_statbuf_t *status = &walk->found.status;

  if (walk->count == PROMISE_NODES_MAX || !read_status (walk)
      || (status->st_mode & (WIRE_S_IATRANS | WIRE_S_IPTRANS))
      || !(S_ISDIR (status->st_mode) || S_ISREG (status->st_mode)
           || (S_ISLNK (status->st_mode) && as_it_is)))
    return false;
  walk->nodes[walk->count++] = status->st_ino;
  return notices_watch (walk->notices, walk->cache, walk->file, status);
}

static void
move_to (struct walk *walk, mach_port_t file)
{
  if (walk->file != walk->start)
    drop_port (walk->file);
  if (file == walk->start)
    drop_port (file);
  walk->file = file;
}

/* The server may be the peer's own, which must not get files through a parent (parents.h).  */
static bool
may_follow (struct service *service, mach_port_t file)
{
  bridge_enter (service->bridge);
  bool result = border_may_follow (service, file);
  bridge_leave (service->bridge);
  return result;
}

/* Looks up one NAME.  False: the answer is neither a file of the same server nor ENOENT.  */
static bool
step (struct walk *walk, const char *name, int flags)
{
  string_t padded = "", retry_name;
  mach_port_t file;
  retry_type retry;
  int asked = ON_HURD ? flags : flags | PROMISE_OPEN_FOR_CACHE;
  int error = dir_lookup (walk->file, strcpy (padded, name), asked, 0, &retry, retry_name, &file);

  move_to (walk, error == 0 ? file : MACH_PORT_NULL);
  return error != 0 ? error == WIRE_ENOENT
                    : retry == FS_RETRY_NORMAL && retry_name[0] == 0 && MACH_PORT_VALID (file)
                          && may_follow (walk->service, file);
}

/* False: only the server knows the answer.  */
static bool
walk_path (struct walk *walk, const char *path, int flags)
{
  bool has_state = flags & ~FLAGS_WITHOUT_STATE,
       ends_at_link = (flags & WIRE_O_NOLINK) && !has_state;
  char names[PROMISE_NAME_BYTES], *rest = strcpy (names, path);

  if (!depend_on_file (walk, false))
    return false;
  walk->nodes[0] = walk->nodes[1];
  while (rest != NULL)
    {
      const char *name = strsep (&rest, "/");

      if (name[0] == 0)
        {
          if (path[0] != 0 && !S_ISDIR (walk->found.status.st_mode))
            return false;
        }
      else if (strcmp (name, "..") == 0 || !step (walk, name, FLAGS_WITHOUT_STATE))
        return false;
      else if (walk->file == MACH_PORT_NULL)
        return true;
      else if (!depend_on_file (walk, rest == NULL && ends_at_link))
        return false;
    }
  if ((has_state || walk->file == walk->start)
      && (!step (walk, "", flags) || walk->file == MACH_PORT_NULL))
    return false;
  return read_status (walk); /* the file may have changed before it was watched */
}

static void
answer_walk (const struct asker *asker, const struct walk *walk, uint64_t stamp)
{
  struct
  {
    mach_msg_header_t header;
    struct int_item result;
    struct port_item file;
    struct int_item error, retry;
    struct number_item view, stamp, lease;
    struct int_item granted, whole;
    struct status_item status;
    struct int_item node_count;
    mach_msg_type_t nodes_type;
    uint64_t nodes[PROMISE_NODES_MAX];
    mach_msg_type_t contents_type, name_type;
    char name[ITEM_PADDED (1)];
  } reply = {
    .result = int_item (0),
    .file = port_item (walk->file, MACH_MSG_TYPE_COPY_SEND),
    .error = int_item (walk->file == MACH_PORT_NULL ? WIRE_ENOENT : 0),
    .retry = int_item (FS_RETRY_NORMAL),
    .view = number_item (1), /* the cache chooses */
    .stamp = number_item (stamp),
    .lease = number_item (NOTICES_LEASE_US),
    .granted = int_item (true),
    .whole = int_item (false),
    .status = walk->found,
    .node_count = int_item (walk->count),
    .nodes_type = ITEM_TYPE (MACH_MSG_TYPE_INTEGER_64, 64, PROMISE_NODES_MAX),
    .contents_type = ITEM_TYPE (MACH_MSG_TYPE_CHAR, 8, 0),
    .name_type = ITEM_TYPE (MACH_MSG_TYPE_STRING_C, 8, 1),
  };

  memcpy (reply.nodes, walk->nodes, sizeof reply.nodes);
  answer_with (asker, &reply.header, sizeof reply, true);
}

/* Sends an ordinary dir_lookup, whose reply goes to ASKER.  No thread waits for it: the name may be
   that of a pipe, or of a translator that never answers.  */
static void
leave_to_server (const struct asker *asker, mach_port_t start, const char *path, int flags)
{
  struct
  {
    mach_msg_header_t header;
    mach_msg_type_t name_type;
    char name[NAME_BYTES];
    struct int_item flags, mode;
  } request
      = { .header = { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, asker->disposition),
                      .msgh_remote_port = start,
                      .msgh_local_port = asker->reply,
                      .msgh_id = DIR_LOOKUP },
          .name_type = ITEM_TYPE (MACH_MSG_TYPE_STRING_C, 8, NAME_BYTES),
          .flags = int_item (flags),
          .mode = int_item (0) };

  strcpy (request.name, path);
  if (mach_msg (&request.header, MACH_SEND_MSG, sizeof request, 0, MACH_PORT_NULL, 0,
                MACH_PORT_NULL)
      != MACH_MSG_SUCCESS)
    drop_port (asker->reply);
}

static int
look_up (struct service *service, mach_msg_header_t *message)
{
  struct notices *notices = service->notices;
  const struct promise_lookup_request *request = (const struct promise_lookup_request *)message;
  struct walk walk = { service,
                       notices,
                       request->holder.number,
                       message->msgh_remote_port,
                       message->msgh_remote_port,
                       .count = 1 };
  int flags = request->flags.number;
  struct asker asker;
  uint64_t stamp;

  if (message->msgh_size > sizeof *request || (flags & ~FLAGS_ASKED)
      || memchr (request->name, 0,
                 message->msgh_size - offsetof (struct promise_lookup_request, name))
             == NULL)
    return WIRE_EINVAL;
  asker = take_asker (message);
  stamp = notices_stamp (notices, walk.cache);
  if (stamp != 0 && walk_path (&walk, request->name, flags))
    answer_walk (&asker, &walk, stamp);
  else
    leave_to_server (&asker, walk.start, request->name, flags);
  move_to (&walk, MACH_PORT_NULL);
  return ANSWERED;
}

bool
peer_caches_want (struct service *service, const mach_msg_header_t *request)
{
  return request->msgh_id == PROMISE_BEGIN
         || (request->msgh_id == PROMISE_LOOKUP
             && request->msgh_size > offsetof (struct promise_lookup_request, name)
             && notices_know (service->notices,
                              ((const struct promise_lookup_request *)request)->holder.number));
}

int
peer_caches_answer (struct service *service, const struct member *member,
                    mach_msg_header_t *request)
{
  /* An answer to a plain send right would be a request to its port, in this machine's name.  */
  if (MACH_MSGH_BITS_LOCAL (request->msgh_bits) != MACH_MSG_TYPE_MOVE_SEND_ONCE)
    return MIG_BAD_ARGUMENTS;
  return request->msgh_id == PROMISE_BEGIN ? begin (service, member, request)
                                           : look_up (service, request);
}
