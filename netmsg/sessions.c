/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Connects the link with the rights engine: sessions begin and end, messages pass in both
   directions.  */
#include "service.h"

#include "core/wire/zeros.h"

#include "border.h"
#include "budget.h"
#include "file_answers.h"
#include "file_cache.h"
#include "hurd_numbers.h"
#include "mach/timed_wait.h"
#include "netmsg/limits.h"
#include "peer_caches.h"
#include "programs.h"
#include "root.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

bool
sessions_init (struct service *service, struct complaint *complaint)
{
  struct link_address address;
  struct complaint ignored;

  timed_condition_init (&service->changed);
  border_init (service);
  service->members = calloc (service->peers.count + 1, sizeof *service->members);
  if (service->members == NULL)
    return complain (complaint, "out of memory; end some programs and try again");
  for (size_t i = 0; i < service->peers.count; i++)
    {
      struct member *member = &service->members[i];
      const struct peer *peer = &service->peers.list[i];
      enum dr_status status;

      member->peer = peer;
      member->waiting_last = &member->waiting;
      if (memcmp (peer->key, service->keys.public, KEY_BYTES) == 0)
        continue; /* one list may serve all nodes, and this line is our own */
      /* use only numeric addresses here: looking up a name may take long, and is done when
         connecting */
      status = link_peer_add (service->link, peer->key,
                              peer->address[0] >= '0' && peer->address[0] <= '9'
                                      && net_resolve (peer, DEFAULT_PORT, &address, &ignored)
                                  ? &address
                                  : NULL,
                              member, &member->link);
      if (status != DR_OK)
        return complain (complaint, "%s: peer %s: %s", service->options->peers_file, peer->name,
                         status == DR_INVALID
                             ? "not a usable public key; netmsg keygen prints one there"
                             : dr_status_text (status));
    }
  return true;
}

struct member *
sessions_by_number (struct service *service, uint64_t session)
{
  for (size_t i = 0; session != 0 && i < service->peers.count; i++)
    if (service->members[i].session == session)
      return &service->members[i];
  return NULL;
}

struct member *
sessions_by_key (struct service *service, const struct rights_key *key)
{
  for (size_t i = 0; i < service->peers.count; i++)
    if (memcmp (service->members[i].peer->key, key->bytes, KEY_BYTES) == 0)
      return &service->members[i];
  return NULL;
}

struct member *
sessions_by_port (struct service *service, mach_port_t port)
{
  struct rights *rights = bridge_rights (service->bridge);
  struct rights_key key;
  uint32_t proxy;

  if (bridge_note (service->bridge, port, &proxy) == NULL || rights_proxy_has_moved (rights, proxy))
    return NULL;
  return rights_proxy_home (rights, proxy, &key) ? sessions_by_key (service, &key) : NULL;
}

bool
sessions_is_relayed (struct service *service, mach_port_t port)
{
  uint32_t proxy;

  return bridge_note (service->bridge, port, &proxy) != NULL
         && rights_proxy_is_relayed (bridge_rights (service->bridge), proxy);
}

uint64_t
sessions_round_trip_us (struct service *service, mach_port_t port)
{
  const struct member *member = sessions_by_port (service, port);
  struct link_status status;

  if (member == NULL || member->link == NULL)
    return 0;
  link_peer_status (member->link, &status);
  return status.rtt_us;
}

static struct rights_key
key_of (const struct member *member)
{
  struct rights_key key;

  memcpy (key.bytes, member->peer->key, sizeof key.bytes);
  return key;
}

/* --- sending ------------------------------------------------------------------ */

static void
drop_slices (const struct dr_slice *slices, uint32_t count)
{
  for (uint32_t i = 0; i < count; i++)
    dr_buf_drop (slices[i].buf);
}

static void
drop_held (struct member *member)
{
  struct waiting_send *send;

  while ((send = member->waiting) != NULL)
    {
      member->waiting = send->next;
      drop_slices (send->slices, send->count);
      free (send);
    }
  member->waiting_last = &member->waiting;
  member->waiting_bytes = 0;
  member->crowded_until = 0;
}

static size_t
slices_bytes (const struct dr_slice *slices, uint32_t count)
{
  size_t bytes = sizeof (struct waiting_send);

  for (uint32_t i = 0; i < count; i++)
    bytes += slices[i].bytes;
  return bytes;
}

/* Returns the bytes of SEND and its records.  A control frame is far shorter than its records.  */
static size_t
held_bytes (const struct waiting_send *send)
{
  return slices_bytes (send->slices, send->count) + LINK_MESSAGE_OVERHEAD_BYTES;
}

static enum dr_status
give_link (struct service *service, struct member *member, uint64_t stream,
           const struct dr_slice *slices, uint32_t count, bool lazy)
{
  return (lazy ? link_send_lazily : link_send) (service->link, member->link, stream, slices, count,
                                                bridge_now ());
}

/* Sends waiting frames in order, until the link has no more room.  */
static void
send_waiting (struct service *service, struct member *member)
{
  struct waiting_send *send;

  while ((send = member->waiting) != NULL)
    {
      enum dr_status status
          = give_link (service, member, send->stream, send->slices, send->count, send->lazy);

      if (status == DR_LIMIT || status == DR_NO_MEMORY)
        return;
      member->waiting = send->next;
      if (member->waiting == NULL)
        member->waiting_last = &member->waiting;
      else
        member->waiting_bytes -= held_bytes (member->waiting);
      drop_slices (send->slices, send->count);
      free (send);
    }
  rights_session_blocked (bridge_rights (service->bridge), member->session, false);
}

void
sessions_retry_held (struct service *service)
{
  for (size_t i = 0; i < service->peers.count; i++)
    {
      struct member *member = &service->members[i];

      if (member->waiting != NULL)
        send_waiting (service, member);
      if (member->crowded_until != 0)
        budget_check_queue (service, member);
    }
}

static void
keep_send (struct service *service, struct member *member, uint64_t stream,
           const struct dr_slice *slices, uint32_t count, bool lazy)
{
  struct waiting_send *send;
  struct timespec pause = { 0, NO_MEMORY_PAUSE_NS };

  while ((send = malloc (sizeof *send + count * sizeof *slices)) == NULL)
    nanosleep (&pause, NULL);
  *send = (struct waiting_send){ NULL, stream, count, lazy };
  memcpy (send->slices, slices, count * sizeof *slices);
  if (member->waiting == NULL)
    rights_session_blocked (bridge_rights (service->bridge), member->session, true);
  else
    member->waiting_bytes += held_bytes (send);
  *member->waiting_last = send;
  member->waiting_last = &send->next;
}

static void
driver_send (void *argument, uint64_t session, uint64_t stream, const struct dr_slice *slices,
             uint32_t count, bool lazy)
{
  struct service *service = argument;
  struct member *member = sessions_by_number (service, session);
  enum dr_status status = DR_SESSION_OVER;
  struct dr_slice packed = { zeros_pack (&service->alloc, slices, count), 0, 0 };

  if (packed.buf != NULL)
    {
      drop_slices (slices, count);
      packed.bytes = packed.buf->bytes;
      slices = &packed;
      count = 1;
    }
  if (member != NULL && member->waiting == NULL)
    status = give_link (service, member, stream, slices, count, lazy);
  else if (member != NULL)
    status = DR_LIMIT;
  if (member != NULL && slices_bytes (slices, count) > RIGHTS_SHORT_BYTES)
    budget_check_queue (service, member);
  if (status == DR_LIMIT || status == DR_NO_MEMORY)
    keep_send (service, member, stream, slices, count, lazy);
  else
    {
      drop_slices (slices, count); /* on success the link has references of its own */
      if (status != DR_OK && status != DR_SESSION_OVER)
        service_log (service, "message of %u slices not sent: %s", count, dr_status_text (status));
    }
}

/* --- connecting ----------------------------------------------------------------- */

void
sessions_greet (struct service *service)
{
  for (size_t i = 0; i < service->peers.count; i++)
    if (service->members[i].link != NULL)
      {
        bridge_enter (service->bridge);
        link_greet (service->members[i].link);
        bridge_leave (service->bridge);
      }
}

void
sessions_connect (struct service *service, struct member *member)
{
  if (member->session != 0 || member->connecting)
    return;
  if (link_connect (service->link, member->link, bridge_now ()) == DR_OK)
    member->connecting = true;
  else
    member->attempts_failed++;
}

/* Ends the wait of the hand-offs for MEMBER if its time has come, or else has the timer do so.  */
static void
check_relay (struct service *service, struct member *member)
{
  struct rights_key key = key_of (member);

  if (bridge_now () >= member->relay_at)
    rights_connect_failed (bridge_rights (service->bridge), bridge_now (), &key);
  else if (service->relays_at == 0 || member->relay_at < service->relays_at)
    service->relays_at = member->relay_at;
}

void
sessions_check_relays (struct service *service)
{
  if (service->relays_at == 0 || bridge_now () < service->relays_at)
    return;
  service->relays_at = 0;
  for (size_t i = 0; i < service->peers.count; i++)
    if (service->members[i].relay_at != 0)
      check_relay (service, &service->members[i]);
}

static void
driver_connect (void *argument, const struct rights_key *key, const struct rights_address *address)
{
  struct service *service = argument;
  struct member *member = sessions_by_key (service, key);
  struct link_address to = { .bytes = address->bytes };

  if (member == NULL || member->link == NULL)
    {
      /* the third node is not listed here, so the engine asks for a relay */
      rights_connect_failed (bridge_rights (service->bridge), bridge_now (), key);
      return;
    }
  memcpy (to.data, address->data, sizeof to.data);
  link_peer_hint (member->link, &to);
  sessions_connect (service, member);
  if (member->connecting && member->relay_at == 0)
    member->relay_at
        = bridge_now ()
          + (bridge_now () < member->unreachable_until ? RELAY_AGAIN_AFTER_US : RELAY_AFTER_US);
  if (member->session == 0)
    check_relay (service, member);
}

static struct bridge_peer *
driver_peer (void *argument, const struct rights_key *key)
{
  struct member *member = sessions_by_key (argument, key);

  return member != NULL ? &member->at_bridge : NULL;
}

static const struct bridge_peer *
driver_peer_at (void *argument, size_t index)
{
  const struct service *service = argument;

  return index < service->peers.count ? &service->members[index].at_bridge : NULL;
}

void
sessions_driver (struct service *service, struct bridge_driver *driver)
{
  *driver = (struct bridge_driver){
    .ctx = service,
    .send = driver_send,
    .connect = driver_connect,
    .peer = driver_peer,
    .peer_at = driver_peer_at,
    .root_wanted = mount_root_wanted,
    .root_came = mount_root_came,
    .flush = net_flush,
    .log = service_log,
  };
}

/* --- events of the link ------------------------------------------------------------ */

static void
session_up (struct service *service, struct member *member, const struct link_event *event)
{
  struct rights_key key = key_of (member);
  struct rights_address address = { .bytes = event->address.bytes };
  struct link_status status;
  char text[64];

  memcpy (address.data, event->address.data, sizeof address.data);
  net_address_text (&event->address, text, sizeof text);
  member->connecting = member->is_silent = false;
  member->relay_at = member->unreachable_until = 0;
  drop_held (member);
  if (rights_session_up (bridge_rights (service->bridge), bridge_now (), &key, event->session,
                         &address, &member->session)
      != DR_OK)
    {
      member->session = 0;
      link_close (service->link, member->link, false, bridge_now ());
    }
  else
    {
      border_session_begins (service, member);
      link_peer_status (member->link, &status);
      rights_session_takes (bridge_rights (service->bridge), member->session,
                            status.message_bytes_max > RIGHTS_HEAD_BYTES_MAX
                                ? status.message_bytes_max - RIGHTS_HEAD_BYTES_MAX
                                : 0);
      net_session_up (service, member->link, &event->address);
    }
  service_log (service, "%s: session up with %s", member->peer->name, text);
  pthread_cond_broadcast (&service->changed);
}

static void
session_down (struct service *service, struct member *member)
{
  uint64_t session = member->session;

  member->session = 0;
  drop_held (member);
  if (session != 0)
    programs_end (service->programs, (struct program_session){ member, session });
  if (session != 0)
    bridge_session_down (service->bridge, session);
  pthread_cond_broadcast (&service->changed);
}

void
sessions_end (struct service *service, struct member *member, bool fault)
{
  session_down (service, member);
  link_close (service->link, member->link, fault, bridge_now ());
}

static void
check_budget (struct service *service, struct member *member)
{
  const char *excess = budget_excess (service, member);

  member->unchecked_bytes = 0;
  if (excess == NULL)
    {
      if (member->session != 0)
        budget_check_queue (service, member);
      return;
    }
  service_log (service, "%s: %s; session closed", member->peer->name, excess);
  sessions_end (service, member, false);
}

void
sessions_check_budgets (struct service *service)
{
  if (bridge_now () < service->budgets_at)
    return;
  service->budgets_at = bridge_now () + BUDGET_CHECK_US;
  for (size_t i = 0; i < service->peers.count; i++)
    check_budget (service, &service->members[i]);
}

static void
connect_failed (struct service *service, struct member *member)
{
  struct rights_key key = key_of (member);

  member->connecting = false;
  member->is_silent = true;
  member->attempts_failed++;
  if (member->relay_at != 0)
    member->unreachable_until = bridge_now () + RELAY_REMEMBERED_US;
  member->relay_at = 0;
  rights_connect_failed (bridge_rights (service->bridge), bridge_now (), &key);
  service_log (service, "%s: no answer", member->peer->name);
  pthread_cond_broadcast (&service->changed);
}

static void
message_came (struct service *service, struct member *member, struct link_event *event)
{
  struct timespec pause = { 0, NO_MEMORY_PAUSE_NS };
  size_t packed_bytes = event->message->bytes;
  enum dr_status status;

  while ((status = zeros_unpack (&service->alloc, &event->message)) == DR_NO_MEMORY
         || (status == DR_OK
             && (status = rights_frame (bridge_rights (service->bridge), bridge_now (),
                                        member->session, event->stream, event->message))
                    == DR_NO_MEMORY))
    {
      /* the same frame must go in again before any later one; `handling` keeps other threads
         away */
      bridge_unlock (service->bridge);
      nanosleep (&pause, NULL);
      bridge_lock (service->bridge);
    }
  if (event->message->bytes > packed_bytes)
    member->unchecked_bytes += event->message->bytes;
  dr_buf_drop (event->message);
  if (status == DR_PEER_FAULT)
    {
      service_log (service, "%s: broke the protocol; session closed", member->peer->name);
      sessions_end (service, member, true);
    }
  else if (member->unchecked_bytes > BUDGET_CHECK_BYTES)
    check_budget (service, member);
}

static void
handle_event (struct service *service, struct link_event *event)
{
  static const char *const reasons[]
      = { "?",
          "closed here",
          "closed by the peer",
          "the peer says we broke the protocol",
          "silence",
          "the peer began a new session",
          "the peer broke the link's protocol",
          "keys too old",
          "a message does not arrive; check the route's MTU and the peer's memory" };
  struct member *member = event->user;

  switch (event->kind)
    {
    case LINK_UP:
      session_up (service, member, event);
      break;
    case LINK_DOWN:
      service_log (service, "%s: session down: %s", member->peer->name,
                   event->down < sizeof reasons / sizeof reasons[0] ? reasons[event->down] : "?");
      member->is_silent = event->down == LINK_DOWN_DEAD || event->down == LINK_DOWN_PEER;
      session_down (service, member);
      break;
    case LINK_FAILED:
      connect_failed (service, member);
      break;
    case LINK_MESSAGE:
      if (member->session != 0)
        message_came (service, member, event);
      else
        dr_buf_drop (event->message);
      break;
    case LINK_WRITABLE:
      send_waiting (service, member);
      break;
    }
}

/* Handles all events of the link.  The engine's actions come out when the bridge is left.  */
void
sessions_handle_events (struct service *service)
{
  struct link_event event;

  if (service->handling)
    return;
  service->handling = true;
  while (link_event (service->link, &event))
    handle_event (service, &event);
  service->handling = false;
}
