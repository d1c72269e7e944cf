/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "border.h"

#include "budget.h"
#include "core/cache/promise_types.h"
#include "core/pages/many.h"
#include "file_answers.h"
#include "hurd_numbers.h"
#include "interrupts.h"
#include "items.h"
#include "kept_ports.h"
#include "mach/farewell.h"
#include "mach/pager_answers.h"
#include "mach/objects.h"
#include "peer_caches.h"
#include "permission.h"
#include "readonly.h"
#include "root.h"
#include "system.h"

#include <hurd.h>
#include <string.h>

/* Items of requests.  */
enum {
  ITEM_PARENT = 0,           /* of fsys_getroot and file_reparent: the directory above the root */
  ITEM_WATCHER = 0,          /* of file_notice_changes and dir_notice_changes */
  ITEM_ADDRESS = 0,          /* of socket_connect and socket_send */
  SET_TRANSLATOR_ACTIVE = 4, /* the translator's control port */
  GETROOT_UIDS = 1,          /* of the program that looks the root up */
  EXEC_OLD_TASK = 1,         /* netmsg there puts a task of its own kernel in this place */
};

void
border_init (struct service *service)
{
  service->clock = file_name_lookup ("/dev/time", 0, 0);
}

static bool
is_proxy (struct service *service, mach_port_t port)
{
  uint32_t number;

  return bridge_note (service->bridge, port, &number) != NULL;
}

static bool
is_confined (const struct service *service, const struct member *member)
{
  return strcmp (member->peer->path[0] ? member->peer->path : service->served, "/") != 0;
}

/* A program here would use the peer's rights to our files directly, where `ro` cannot hold.  */
static bool
may_run (const struct peer *peer)
{
  return peer->programs > 0 && !peer->read_only;
}

static bool
runs_our_programs (const struct member *member)
{
  return member->session != 0 && member->runs_ours_in == member->session;
}

/* Returns whether the peer may use public directories in which machines are mounted here
   (parents.h).  */
static bool
sees_parents (const struct service *service, const struct member *member)
{
  return !is_confined (service, member) || runs_our_programs (member);
}

/* The same for all such directories.  */
static bool
sees_all_parents (const struct service *service, const struct member *member)
{
  return (peer_is_root (member->peer) && !is_confined (service, member))
         || runs_our_programs (member);
}

static bool
is_entrusted (struct service *service, mach_port_t right)
{
  uint32_t proxy;

  return bridge_note (service->bridge, right, &proxy) != NULL
         && rights_proxy_is_entrusted (bridge_rights (service->bridge), proxy);
}

bool
border_may_follow (struct service *service, mach_port_t right)
{
  return parents_marks (&service->parents, right) == 0 && !is_proxy (service, right);
}

/* Returns whether RIGHT is a third machine's parent that this machine must keep from MEMBER.  A
   peer whose programs would get it here anyway may name it.  An `ro` peer cannot set the translator
   that would bring it a noted parent, and its mounts follow such parents to find circles.  */
static bool
is_withheld (struct service *service, const struct member *member, mach_port_t right)
{
  uint32_t proxy;
  const struct proxy_note *note = bridge_note (service->bridge, right, &proxy);
  bool is_noted = note != NULL && note->is_parent && (member == NULL || !member->peer->read_only);

  return (is_noted || is_entrusted (service, right)) && (member == NULL || !may_run (member->peer));
}

/* Returns whether MEMBER, which may be NULL and does not see all parents, may use RIGHT.  */
static bool
may_use (struct service *service, const struct member *member, mach_port_t right)
{
  unsigned marks = parents_marks (&service->parents, right);

  /* Messages to this right go to the peer, so it gains nothing by naming it.  */
  if (member != NULL && member == sessions_by_port (service, right))
    return true;
  if (is_withheld (service, member, right))
    return false;
  if (member == NULL || !sees_parents (service, member))
    return marks == 0;
  /* Any other directory of a third machine is that machine's concern.  */
  return marks == 0 || marks & PARENT_PUBLIC || is_proxy (service, right);
}

struct sender
{
  struct service *service;
  const struct member *member;
};

static bool
sender_may_use (void *argument, mach_port_t right)
{
  const struct sender *sender = argument;

  return may_use (sender->service, sender->member, right);
}

/* Any program can declare a memory object to be a parent.  Requests for a pager may still go to
   that port, because no directory serves them.  */
static bool
is_for_pager (const mach_msg_header_t *message)
{
  return objects_is_about_memory (message->msgh_id) || message->msgh_id == PAGES_ARE_FOR_MANY
         || message->msgh_id == FAREWELL_ID;
}

/* Returns whether MEMBER, which may be NULL, must not use a right in MESSAGE.  A request can also
   use a directory that is only its argument, as dir_rename does.  */
static bool
misuses_parent (struct service *service, const struct member *member,
                const mach_msg_header_t *message)
{
  if (member != NULL && sees_all_parents (service, member))
    return false;
  return !(is_for_pager (message) || may_use (service, member, message->msgh_remote_port))
         || !may_use (service, member, message->msgh_local_port)
         || !message_each_right (&(struct sender){ service, member }, message, sender_may_use);
}

/* Returns whether REQUEST would make a parent of one of this machine's ports, if it went on to
   another machine.  Restricted peers could then no longer use that port, which all of them may
   share.  */
static bool
invents_parent (struct service *service, const struct member *member,
                const mach_msg_header_t *request)
{
  if ((request->msgh_id != FILE_REPARENT && request->msgh_id != FSYS_GETROOT)
      || (sees_all_parents (service, member) && !member->peer->read_only))
    return false;
  mach_port_t parent = message_send_right (request, ITEM_PARENT);
  return MACH_PORT_VALID (parent) && !is_proxy (service, parent)
         && parents_marks (&service->parents, parent) == 0;
}

/* Returns whether REQUEST sets a translator whose port is not MEMBER's own.  The port could be
   MEMBER's all the same, and get parents in the name of a machine that we trust more.

   A socket's address may be any machine's, and kept_ports_consent checks that one.  */
static bool
sets_foreign_translator (struct service *service, const struct member *member,
                         const mach_msg_header_t *request)
{
  if (request->msgh_id != FILE_SET_TRANSLATOR || sees_all_parents (service, member)
      || may_run (member->peer))
    return false;
  mach_port_t translator = message_send_right (request, SET_TRANSLATOR_ACTIVE);
  return MACH_PORT_VALID (translator) && sessions_by_port (service, translator) != member;
}

static enum rights_trust
trust_in (const struct service *service, const struct member *member)
{
  const struct peer *peer = member->peer;

  if (peer->read_only)
    return RIGHTS_TRUST_NONE;
  if (peer_is_root (peer) || may_run (peer) || runs_our_programs (member))
    return RIGHTS_TRUST_FULL;
  return is_confined (service, member) ? RIGHTS_TRUST_NONE : RIGHTS_TRUST_USUAL;
}

void
border_renew_trust (struct service *service, const struct member *member)
{
  rights_session_trust (bridge_rights (service->bridge), member->session,
                        trust_in (service, member));
}

void
border_session_begins (struct service *service, const struct member *member)
{
  if (member->peer->read_only)
    rights_session_confine (bridge_rights (service->bridge), member->session);
  border_renew_trust (service, member);
}

/* Returns whether REQUEST names a port as a process, and that needs a proof.  MEMBER's own ports
   need none, because they die with its session.  Its jobs name ports of their home nodes.  */
static bool
names_doubtful_process (struct service *service, const struct member *member,
                        const mach_msg_header_t *request)
{
  mach_port_t process = kept_process (request);

  return MACH_PORT_VALID (process) && sessions_by_port (service, process) != member
         && trust_in (service, member) != RIGHTS_TRUST_FULL;
}

static bool
is_for_server (const mach_msg_header_t *request)
{
  return (request->msgh_id >= HURD_REQUEST_FIRST && request->msgh_id <= HURD_REQUEST_LAST)
         || (request->msgh_id >= IDENTITY_CONFIRM && request->msgh_id <= IDENTITY_WRITER)
         || request->msgh_id == PROMISE_LOOKUP;
}

static bool
replies_to_send_right (const mach_msg_header_t *request)
{
  mach_msg_type_name_t reply = MACH_MSGH_BITS_LOCAL (request->msgh_bits);

  return MACH_PORT_VALID (request->msgh_local_port) && reply != MACH_MSG_TYPE_MAKE_SEND_ONCE
         && reply != MACH_MSG_TYPE_MOVE_SEND_ONCE;
}

/* Returns whether REQUEST has a plain send right as its reply port, and PEER may not do that.  */
static bool
misuses_reply (struct service *service, const struct peer *peer, const mach_msg_header_t *request)
{
  if (!replies_to_send_right (request))
    return false;
  /* The reply would look like a request of this machine, or reach its kernel as a pager's unchecked
     answer.  */
  if (!permission_reply_is_harmless (request)
      || pager_is_answer ((uint32_t)request->msgh_id + REPLY_OFFSET))
    return true;
  /* The reply could reach the peer through a third node, with rights for which `ro` does not hold.
     That node may be the server's, or one to which the peer has lent its port.  */
  if (peer->read_only)
    return true;
  /* Replies to a local port count in no budget.  A peer's programs could use that memory
     anyway.  */
  return is_for_server (request) && !may_run (peer)
         && !is_proxy (service, request->msgh_local_port);
}

/* Returns whether REQUEST is a read whose answer would not go to MEMBER.  Nothing paces such reads.
   An ended session leaves them behind, and their server would work for nobody.  Answers to a third
   node would fill this machine's memory.  A peer's programs could use that memory anyway.  */
static bool
is_stray_read (struct service *service, const struct member *member,
               const mach_msg_header_t *request)
{
  if (!budget_is_read (request->msgh_id))
    return false;
  return !MACH_PORT_VALID (request->msgh_local_port)
         || (replies_to_send_right (request) && !may_run (member->peer)
             && sessions_by_port (service, request->msgh_local_port) != member);
}

/* A server's notices and answers count in no budget if they go to a port of this machine.  So this
   notes the proxies that are to get them.  False: REQUEST orders notices for a local port.  */
static bool
keep_orders_countable (struct service *service, const struct member *member,
                       const mach_msg_header_t *request)
{
  if (may_run (member->peer))
    return true;
  if (is_for_server (request) && replies_to_send_right (request))
    bridge_note_order (service->bridge, request->msgh_local_port);
  if (request->msgh_id != FILE_NOTICE_CHANGES && request->msgh_id != DIR_NOTICE_CHANGES)
    return true;
  mach_port_t watcher = message_send_right (request, ITEM_WATCHER);
  bridge_note_order (service->bridge, watcher);
  return is_proxy (service, watcher);
}

static void
count_answers_to (struct service *service, const struct member *member, mach_port_t port)
{
  uint32_t proxy;

  if (MACH_PORT_VALID (port) && bridge_note (service->bridge, port, &proxy) != NULL)
    rights_answers_go_to (bridge_rights (service->bridge), member->session, proxy);
}

/* The engine knows an answer by its send-once right.  But the Hurd's servers also answer to a send
   right, and a pager sends its pages to one.  */
static void
count_answers (struct service *service, const struct member *member,
               const mach_msg_header_t *request)
{
  if (is_for_server (request) && replies_to_send_right (request))
    count_answers_to (service, member, request->msgh_local_port);
  else if (objects_is_about_memory (request->msgh_id))
    count_answers_to (service, member, message_send_right (request, 0));
}

/* Notes the parent in REQUEST for is_withheld.  A local server gives it to any peer that looks up
   "..", and we could then be that peer's relay.  A third machine's port counts only if we do not
   relay it yet, or MEMBER could take it from its holders.  */
static void
guard_parent_of_peer (struct service *service, const struct member *member,
                      const mach_msg_header_t *request)
{
  uint32_t proxy;

  if (request->msgh_id != FILE_REPARENT && request->msgh_id != FSYS_GETROOT)
    return;
  mach_port_t parent = message_send_right (request, ITEM_PARENT);
  struct proxy_note *note = bridge_note (service->bridge, parent, &proxy);
  if (note != NULL
      && (sessions_by_port (service, parent) == member
          || !rights_proxy_has_holders (bridge_rights (service->bridge), proxy)))
    note->is_parent = true;
}

int
border_refusal (void *argument, const struct rights_key *key, const mach_msg_header_t *request)
{
  struct service *service = argument;
  struct member *member = sessions_by_key (service, key);

  if (member == NULL)
    return WIRE_EPERM;
  if (control_would_refuse (service, request))
    return MIG_BAD_ARGUMENTS;
  bool is_foreign = sets_foreign_translator (service, member, request);
  if (misuses_parent (service, member, request) || invents_parent (service, member, request)
      || misuses_reply (service, member->peer, request) || is_stray_read (service, member, request)
      || (is_foreign && !MACH_PORT_VALID (kept_address (request)))
      || !keep_orders_countable (service, member, request))
    return WIRE_EPERM;
  count_answers (service, member, request);
  guard_parent_of_peer (service, member, request);
  /* All programs of this machine write to the page, and trust it.  */
  if (request->msgh_id == IO_MAP && request->msgh_remote_port == service->clock)
    return WIRE_EPERM;
  /* The Hurd's translators answer with the node below them, from which ".." leads anywhere.  */
  if (request->msgh_id == FILE_GETLINKNODE && member->peer->read_only
      && is_confined (service, member))
    return WIRE_EROFS;
  switch (permission_needed (request))
    {
    case PERMISSION_RUN_ONE:
      /* A relay would run the program itself, in another machine's name.  */
      if (is_proxy (service, request->msgh_remote_port))
        return WIRE_EPERM;
      return may_run (member->peer) ? BRIDGE_ASK_UNORDERED : WIRE_EPERM;
    case PERMISSION_RUN:
      if (!may_run (member->peer))
        return WIRE_EPERM;
      break;
    case PERMISSION_NOBODY:
      return WIRE_EPERM;
    case PERMISSION_FILES:
      break;
    }
  if (!member->peer->read_only && !may_run (member->peer) && permission_names_program (request))
    return WIRE_EPERM;
  if (names_doubtful_process (service, member, request)
      && (!member->peer->read_only || readonly_allows (request)))
    return BRIDGE_ASK_ME;
  /* An administrator needs no consent, which a message in a moving port could not get.  */
  if ((root_is_concerned (request) || permission_wants_control (request))
      && peer_is_root (member->peer) && !member->peer->read_only)
    return 0;
  if (root_is_concerned (request) && (is_confined (service, member) || is_foreign)
      && (!member->peer->read_only || readonly_allows (request)))
    return BRIDGE_ASK_UNORDERED;
  if (permission_wants_control (request) && !member->peer->read_only)
    return BRIDGE_ASK_ME;
  /* An interrupt needs its order.  It waits without limit only for a disk server, whose ports do
     not move.  */
  if (interrupts_concern (request) && !is_proxy (service, request->msgh_remote_port))
    return BRIDGE_ASK_ME;
  if (peer_caches_want (service, request))
    return BRIDGE_ASK_UNORDERED;
  if (!member->peer->read_only || readonly_allows (request))
    return 0;
  return readonly_depends (request) ? BRIDGE_ASK_UNORDERED : readonly_error (request);
}

bool
border_takes_answer (void *argument, const struct rights_key *key, const mach_msg_header_t *answer)
{
  struct service *service = argument;
  const struct member *member = sessions_by_key (service, key);

  return answer->msgh_id == DIR_LOOKUP + REPLY_OFFSET
         || answer->msgh_id == PROMISE_LOOKUP + REPLY_OFFSET
         || !misuses_parent (service, member, answer);
}

bool
border_takes_root (struct service *service, const struct member *member, mach_port_t root)
{
  if (!sees_parents (service, member) && !is_proxy (service, root))
    return false;
  return sees_all_parents (service, member) || may_use (service, member, root);
}

bool
border_root_is_foreign (struct service *service, const struct member *member, mach_port_t root)
{
  return is_proxy (service, root) && sessions_by_port (service, root) != member
         && !sees_all_parents (service, member);
}

bool
border_refuse (mach_msg_header_t *message, int error)
{
  struct asker asker = asker_of (message);

  answer_error (&asker, error);
  mach_msg_destroy (message);
  return true;
}

/* Refuses to link or move a file into another machine.  The request has a right to the file or to
   the other directory, with all that the program may do there.  A peer can leave its port without a
   route for a while, or lend it to another machine.  Then nobody knows who gets the request.  */
static bool
crosses (struct service *service, mach_msg_header_t *message, unsigned index)
{
  mach_port_t other = message_send_right (message, index);
  const struct member *home = sessions_by_port (service, message->msgh_local_port);

  if (!MACH_PORT_VALID (other) || (home != NULL && home == sessions_by_port (service, other)))
    return false;
  return border_refuse (message, home != NULL ? WIRE_EXDEV : WIRE_EIO);
}

/* Refuses to name a local socket to another machine's socket server, which could then connect to
   it.  The server would give the same error, and the C library then turns to the right one.  On a
   GNU/Hurd, local addresses can stand for remote ones (socket_names.h).  */
static bool
names_local_socket (struct service *service, mach_msg_header_t *message)
{
  mach_port_t address = message_send_right (message, ITEM_ADDRESS);

  return !ON_HURD && MACH_PORT_VALID (address) && !is_proxy (service, address)
         && border_refuse (message, WIRE_EADDRNOTAVAIL);
}

/* Refuses to put a translator of this machine on a file of an `ro` peer.  The file's server could
   neither get its root nor remove it.  */
static bool
sets_useless_translator (struct service *service, mach_msg_header_t *message)
{
  const struct member *home = sessions_by_port (service, message->msgh_local_port);
  mach_port_t translator = message_send_right (message, SET_TRANSLATOR_ACTIVE);

  return home != NULL && home->peer->read_only && MACH_PORT_VALID (translator)
         && !is_proxy (service, translator) && !permission_binds_socket (message)
         && border_refuse (message, WIRE_EROFS);
}

/* Takes the send right in item number INDEX out of MESSAGE.  */
static void
keep_back (mach_msg_header_t *message, unsigned index)
{
  uint8_t *body = (uint8_t *)message + WIRE_HEADER_BYTES;
  mach_port_t right = message_send_right (message, index);
  struct wire_item item;

  if (!MACH_PORT_VALID (right) || !message_item (message, index, &item))
    return;
  wire_set_port (body, &item, 0, MACH_PORT_NULL);
  mach_port_deallocate (mach_task_self (), right);
}

/* Returns whether the fsys_getroot request MESSAGE is for MEMBER's own user.  */
static bool
is_for_user_of (const struct member *member, const mach_msg_header_t *message)
{
  const uint8_t *body = (const uint8_t *)message + WIRE_HEADER_BYTES;
  struct wire_item uids;

  return member->uid != 0 && message_item (message, GETROOT_UIDS, &uids) && uids.is_inline
         && uids.bytes == sizeof member->uid
         && memcmp (body + uids.data_offset, &member->uid, sizeof member->uid) == 0;
}

/* A peer's translator gets the directory above it in MESSAGE, an fsys_getroot request.  That is
   nothing new to the peer if its own user has come there.  Otherwise it is a private parent.  */
static void
guard_translators_parent (struct service *service, mach_msg_header_t *message)
{
  const struct member *member = sessions_by_port (service, message->msgh_local_port);

  if (member != NULL && sees_all_parents (service, member)
      && !sessions_is_relayed (service, message->msgh_local_port))
    return;
  /* path= may confine an unknown peer.  */
  if (member == NULL || !sees_parents (service, member)
      || !parents_note (&service->parents, service->bridge, message))
    keep_back (message, ITEM_PARENT);
  else if (is_for_user_of (member, message))
    parents_mark (&service->parents, message_send_right (message, ITEM_PARENT), PARENT_PUBLIC);
}

void
border_check_answer (mach_msg_header_t *message)
{
  enum { RETRY_NAME = 2, FOUND = 3 };
  char *body = (char *)message + WIRE_HEADER_BYTES;
  struct wire_item name;

  if (message->msgh_id == DIR_LOOKUP + REPLY_OFFSET && message_item (message, RETRY_NAME, &name)
      && name.is_inline && name.bytes == sizeof (string_t)
      && memchr (body + name.data_offset, 0, name.bytes) == NULL)
    keep_back (message, FOUND);
}

bool
border_take (struct service *service, mach_msg_header_t *message)
{
  struct member *member;

  switch (message->msgh_id)
    {
    case DIR_LINK:
      return crosses (service, message, 0);
    case DIR_RENAME:
      return crosses (service, message, 1);
    case SOCKET_CONNECT:
    case SOCKET_SEND:
      return names_local_socket (service, message);
    case FILE_SET_TRANSLATOR:
      return sets_useless_translator (service, message);
    case FILE_REPARENT:
      if (sessions_by_port (service, message->msgh_local_port) == NULL) /* see crosses */
        return border_refuse (message, WIRE_EIO);
      if (!parents_note (&service->parents, service->bridge, message))
        return border_refuse (message, WIRE_ENOMEM);
      return false;
    case PROMISE_BEGIN: /* the other machine would blame this one for a program's cache */
      return border_refuse (message, WIRE_EPERM);
    case FSYS_GETROOT:
      guard_translators_parent (service, message);
      return false;
    default:
      break;
    }
  if (permission_needed (message) != PERMISSION_RUN_ONE)
    return false;
  member = sessions_by_port (service, message->msgh_local_port);
  if (member == NULL) /* see crosses */
    return border_refuse (message, WIRE_EIO);
  /* The program could not reach its process server from there, so it would end at once.  */
  if (member->peer->read_only)
    return border_refuse (message, WIRE_EROFS);
  member->runs_ours_in = member->session;
  border_renew_trust (service, member);
  keep_back (message, EXEC_OLD_TASK);
  return false;
}
