/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Roots: getting the root that a peer serves to us, and serving ours.  */
#include "service.h"

#include "border.h"
#include "root.h"

#include <mach.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#define US_PER_SECOND UINT64_C (1000000)
#define HOST_NAME_BYTES 256

/* --- getting a root ------------------------------------------------------------ */

static bool
no_answer (const struct member *member, unsigned seconds, struct complaint *complaint)
{
  struct link_status status;
  char text[64];

  link_peer_status (member->link, &status);
  net_address_text (&status.address, text, sizeof text);
  return complain (complaint,
                   "%s (%s): no answer within %u s; does netmsg -s run there, and does it list this"
                   " node's key?",
                   member->peer->name, text, seconds);
}

/* Tells whether MEMBER, which was silent, answers again soon and before DEADLINE.  Each use asks
   anew, so that a host that is back can be used at once.  The attempt to connect goes on after a
   failure, and so finds a very slow host for the next use.  The bridge must be entered.  */
static bool
is_back (struct service *service, struct member *member, uint64_t deadline)
{
  uint64_t end = MIN (deadline, bridge_now () + SILENT_HOST_SECONDS * US_PER_SECOND);

  while (member->is_silent && bridge_now () < end)
    {
      sessions_connect (service, member);
      link_hurry (member->link, end);
      bridge_settle (service->bridge);
      if (member->is_silent)
        bridge_sleep (service->bridge, &service->changed, end);
    }
  return !member->is_silent || link_peer_seems_alive (member->link);
}

/* Waits for a session with MEMBER, until DEADLINE.  The bridge must be entered.  */
static bool
have_session (struct service *service, struct member *member, uint64_t deadline,
              struct complaint *complaint)
{
  if (!is_back (service, member, deadline))
    return no_answer (member, SILENT_HOST_SECONDS, complaint);
  uint64_t failed = member->attempts_failed;
  sessions_connect (service, member);
  bridge_settle (service->bridge);
  while (member->session == 0)
    if (member->attempts_failed != failed
        || !bridge_sleep (service->bridge, &service->changed, deadline))
      return no_answer (member, service->options->silence_seconds, complaint);
  return true;
}

static struct root_request *
find_request (struct service *service, uint64_t number)
{
  struct root_request *request = service->root_requests;

  while (request != NULL && request->request != number)
    request = request->next;
  return request;
}

static void
forget_request (struct service *service, struct root_request *request)
{
  struct root_request **link = &service->root_requests;

  while (*link != request)
    link = &(*link)->next;
  *link = request->next;
}

/* Returns why ROOT, which MEMBER has given, may not be mounted.  NULL: it may.  */
static const char *
objection_to_root (struct service *service, const struct member *member, mach_port_t root)
{
  if (!MACH_PORT_VALID (root))
    return NULL;
  if (!border_takes_root (service, member, root))
    return "serves a directory of this node; use that directory itself";
  if (border_root_is_foreign (service, member, root))
    return "gives a port of a third machine as its root; mount that machine instead";
  return NULL;
}

/* Asks MEMBER for its root, and waits for it.  The bridge must be entered, and the session up.  */
static bool
ask_root (struct service *service, struct member *member, uint64_t deadline, mach_port_t *root,
          struct complaint *complaint)
{
  struct root_request request = {};

  if (rights_get_root (bridge_rights (service->bridge), bridge_now (), member->session,
                       &request.request)
      != DR_OK)
    return complain (complaint, "%s: the session ended; try again", member->peer->name);
  request.next = service->root_requests;
  service->root_requests = &request;
  bridge_settle (service->bridge);
  while (!request.done && bridge_sleep (service->bridge, &service->changed, deadline))
    continue;
  forget_request (service, &request);
  if (!request.done)
    return no_answer (member, service->options->silence_seconds, complaint);
  const char *objection = objection_to_root (service, member, request.root);
  if (objection != NULL)
    {
      mach_port_deallocate (mach_task_self (), request.root);
      return complain (complaint, "%s: %s", member->peer->name, objection);
    }
  *root = request.root;
  if (request.root != MACH_PORT_NULL)
    return true;
  switch (request.error)
    {
    case ROOT_NOT_SERVED:
      return complain (complaint, "%s: netmsg runs there but serves nothing; run there: netmsg -s",
                       member->peer->name);
    case ROOT_NOT_POSSIBLE:
      return complain (complaint,
                       "%s: cannot serve its path to this node; netmsg -d there tells why",
                       member->peer->name);
    default:
      return complain (complaint, "%s: the session ended; try again", member->peer->name);
    }
}

/* Returns whether HOST is this machine.  It can mount itself without a line in the list, a key or a
   network.  */
static bool
is_this_machine (const struct service *service, const struct peer *peer, const char *host)
{
  char own[HOST_NAME_BYTES] = "";

  if (peer != NULL)
    return service->members[peer - service->peers.list].link == NULL;
  gethostname (own, sizeof own - 1);
  return strcmp (host, "localhost") == 0 || strcmp (host, "127.0.0.1") == 0
         || strcmp (host, own) == 0;
}

static bool
mount_self (struct service *service, const char *host, mach_port_t *root,
            struct complaint *complaint)
{
  char served[SERVED_PATH_BYTES];

  bridge_enter (service->bridge);
  strcpy (served, service->served);
  bridge_leave (service->bridge);
  if (served[0] == 0)
    return complain (complaint, "%s is this machine, and it serves nothing; run: netmsg -s", host);
  return root_for_self (served, root, complaint);
}

bool
mount_host (struct service *service, const char *host, mach_port_t *root,
            struct complaint *complaint)
{
  const struct peer *peer = peers_find_host (&service->peers, host);
  uint64_t deadline = bridge_now () + (service->options->silence_seconds + 1) * US_PER_SECOND;
  struct link_address address;
  struct member *member;
  bool good;

  if (is_this_machine (service, peer, host))
    return mount_self (service, host, root, complaint);
  if (peer == NULL)
    return complain (complaint,
                     "%s: not in %s; add a line there (KEY %s ADDRESS), then run netmsg stop, and "
                     "netmsg -s again if this node serves files",
                     host, service->options->peers_file, host);
  member = &service->members[peer - service->peers.list];
  if (!net_resolve (peer, DEFAULT_PORT, &address, complaint))
    return false;
  bridge_enter (service->bridge);
  link_peer_address (member->link, &address);
  uint64_t old = member->session;
  good = old != 0 && ask_root (service, member, deadline, root, complaint);
  /* The host may have restarted unnoticed.  The request then ends the old session.  */
  if (!good && (old == 0 || member->session != old))
    good = have_session (service, member, deadline, complaint)
           && ask_root (service, member, deadline, root, complaint);
  bridge_leave (service->bridge);
  return good;
}

void
mount_root_came (void *argument, uint64_t number, mach_port_t root, uint32_t error)
{
  struct service *service = argument;
  struct root_request *request = find_request (service, number);

  if (request == NULL)
    {
      /* the thread that asked has given up */
      if (root != MACH_PORT_NULL)
        mach_port_deallocate (mach_task_self (), root);
      return;
    }
  request->done = true;
  request->root = root;
  request->error = error;
  pthread_cond_broadcast (&service->changed);
}

/* --- giving a root ---------------------------------------------------------------- */

struct root_answer
{
  struct job job;
  struct service *service;
  struct member *member;
  uint64_t session, request;
  char served[SERVED_PATH_BYTES];
};

static void
refuse_root (struct service *service, uint64_t session, uint64_t request, enum root_error error)
{
  const struct wire_right none = { .disposition = WIRE_SEND };

  rights_give_root (bridge_rights (service->bridge), bridge_now (), session, request, &none, error);
}

/* Looks up the served path again for every request, because the file there may have changed.  */
static void
answer (struct job *job)
{
  struct root_answer *work = (struct root_answer *)job;
  struct service *service = work->service;
  struct complaint complaint;
  mach_port_t root = MACH_PORT_NULL;
  struct member *member = work->member;
  unsigned uid;
  bool good = root_for_peer (member->peer, work->served, &root, &uid, &complaint);

  if (!good)
    service_log (service, "%s: %s", member->peer->name, complaint.text);
  bridge_enter (service->bridge);
  member->roots_wanted--;
  if (good && member->session == work->session)
    member->uid = uid;
  if (!good || bridge_give_root (service->bridge, work->session, work->request, root) != DR_OK)
    refuse_root (service, work->session, work->request, ROOT_NOT_POSSIBLE);
  bridge_leave (service->bridge);
  free (work);
}

void
mount_root_wanted (void *argument, uint64_t session, uint64_t request)
{
  struct service *service = argument;
  struct member *member = sessions_by_number (service, session);
  struct root_answer *work;

  if (member == NULL)
    return;
  if (service->served[0] == 0)
    {
      refuse_root (service, session, request, ROOT_NOT_SERVED);
      return;
    }
  /* The engine's limit begins anew with each session, but a lookup can outlive its session.  */
  work = member->roots_wanted < RIGHTS_ROOTS_MAX ? malloc (sizeof *work) : NULL;
  if (work == NULL)
    {
      service_log (service, "%s: no room for another lookup of its path; %u wait for the server",
                   member->peer->name, member->roots_wanted);
      refuse_root (service, session, request, ROOT_NOT_POSSIBLE);
      return;
    }
  *work = (struct root_answer){ { NULL, answer }, service, member, session, request, "" };
  strcpy (work->served, service->served);
  member->roots_wanted++;
  workers_submit_for (service->root_workers, &member->lookups, &work->job);
}
