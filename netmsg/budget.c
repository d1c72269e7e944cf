/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "budget.h"

#include "core/cache/promise_types.h"
#include "hurd_numbers.h"
#include "mach/limits.h"
#include "mach/memory.h"
#include "netmsg/limits.h"
#include "service.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

/* Asks the kernel only once, while netmsg starts, because each message needs the answer.  */
static uint64_t
memory_bytes (void)
{
  static long pages;

  if (pages == 0)
    pages = sysconf (_SC_PHYS_PAGES);
  return pages > 0 ? (uint64_t)pages * vm_page_size : UINT64_MAX;
}

static uint64_t
share_bytes (void)
{
  uint64_t share = memory_bytes () / BUDGET_SHARES;

  return share < BUDGET_SHARE_BYTES_MIN   ? BUDGET_SHARE_BYTES_MIN
         : share > BUDGET_SHARE_BYTES_MAX ? BUDGET_SHARE_BYTES_MAX
                                          : share;
}

void
budget_of_link (struct link_config *config)
{
  if (config->message_bytes_max > budget_message_bytes ())
    config->message_bytes_max = budget_message_bytes ();
  config->assembly_bytes_max = share_bytes ();
  config->send_bytes_max = share_bytes ();
}

/* The link's queue does not count against its peer, because it also holds the requests of local
   programs.  So it shrinks in a shortage, and answers wait outside of it, where they count.  */
static uint64_t
queue_bytes_max (struct service *service)
{
  if (bridge_now () >= service->memory_look_at)
    {
      service->memory_look_at = bridge_now () + BUDGET_CHECK_US;
      service->memory_is_short = bridge_memory_is_short (service->bridge, UNREAD_SHORTAGE_PART);
    }
  return share_bytes () / (service->memory_is_short ? BUDGET_SHORT_QUEUE_PART : 1);
}

void
budget_check_queue (struct service *service, struct member *member)
{
  uint64_t most = queue_bytes_max (service), quarter = most / 4;
  struct link_status status;

  link_peer_limit_queue (member->link, most);
  link_peer_status (member->link, &status);
  if (member->crowded_until == 0 && status.queue_bytes > 3 * quarter)
    member->crowded_until = status.bytes_sent + 2 * quarter;
  else if (status.queue_bytes <= 2 * quarter || status.bytes_sent >= member->crowded_until)
    member->crowded_until = 0;
  rights_session_crowded (bridge_rights (service->bridge), member->session,
                          member->crowded_until != 0);
}

/* Returns the size in item number INDEX of REQUEST.  0: there is none, so the server refuses.  */
static uint64_t
size_in (const struct wire_message *request, unsigned index)
{
  const uint8_t *body = request->body.buf != NULL ? dr_slice_data (&request->body) : NULL;
  struct wire_walk walk;
  struct wire_item item;
  uint64_t size = 0;

  wire_walk (&walk, body, request->body.bytes);
  while (wire_next (&walk, &item))
    if (index-- == 0 && item.is_inline && item.bytes <= sizeof size)
      memcpy (&size, body + item.data_offset, item.bytes);
  return size;
}

static uint64_t
answer_bytes (const struct wire_message *request)
{
  enum { READ_AMOUNT = 1, RECV_AMOUNT = 1, READDIR_BUFSIZ = 2 }; /* the items' numbers */
  uint64_t bytes;

  switch (request->id)
    {
    case IO_READ:
      return size_in (request, READ_AMOUNT);
    case SOCKET_RECV:
      return size_in (request, RECV_AMOUNT);
    case DIR_READDIR:
      bytes = size_in (request, READDIR_BUFSIZ);
      return bytes != 0 ? bytes : BUDGET_DIRECTORY_BYTES;
    case PROMISE_LOOKUP:
      return PROMISE_CONTENTS_BYTES;
    default:
      return 0;
    }
}

bool
budget_is_read (mach_msg_id_t id)
{
  return id == IO_READ || id == SOCKET_RECV || id == DIR_READDIR || id == PROMISE_LOOKUP;
}

void
budget_of_rights (struct rights_config *config)
{
  if (config->message_bytes_max > budget_message_bytes ())
    config->message_bytes_max = budget_message_bytes ();
  config->budget.waiting_bytes_max = BUDGET_WAITING_SHARES * share_bytes ();
  config->budget.reserved_bytes_max = share_bytes ();
  config->answer_bytes = answer_bytes;
}

uint64_t
budget_message_bytes (void)
{
  return memory_bytes () / BUDGET_MESSAGE_PART;
}

uint64_t
budget_answers_bytes (void)
{
  return share_bytes ();
}

uint64_t
budget_contents_bytes (void)
{
  return FILE_CONTENTS_SHARES * share_bytes ();
}

uint64_t
budget_dirty_bytes (void)
{
  return BUDGET_UNSENT_MOST_SHARES * share_bytes () / BUDGET_DIRTY_PART;
}

uint64_t
budget_spare_bytes (void)
{
  long pages = sysconf (_SC_AVPHYS_PAGES);
  uint64_t unused = pages > 0 ? (uint64_t)pages * vm_page_size : 0,
           kept = memory_bytes () / FILE_FREE_MEMORY_PART;

  return unused > kept ? unused - kept : 0;
}

/* Returns the bytes that wait for MEMBER outside the link, which has its own limit.  They are
   answers, notices and control frames.  Requests of local programs do not count, or a program could
   end the session by long requests.  */
static uint64_t
unsent_bytes (struct service *service, const struct member *member, struct rights_use *use)
{
  rights_session_use (bridge_rights (service->bridge), member->session, use);
  return use->answer_bytes + member->waiting_bytes;
}

static bool
takes_too_little (struct service *service, struct member *member)
{
  uint64_t now = bridge_now (), bytes;
  struct link_status status;
  struct rights_use use;

  bytes = unsent_bytes (service, member, &use);
  if (bytes > BUDGET_UNSENT_MOST_SHARES * share_bytes ())
    return true;
  if (bytes > BUDGET_UNSENT_SHARES * share_bytes ())
    {
      link_peer_status (member->link, &status);
      if (status.bytes_sent == member->bytes_taken)
        return now - member->taken_at > BUDGET_UNSENT_US;
      member->bytes_taken = status.bytes_sent;
    }
  member->taken_at = now;
  return false;
}

/* A message that the bridge would refuse could use up the memory before it is complete.  */
static bool
sends_too_much (const struct service *service, const struct member *member)
{
  struct link_status status;

  link_peer_status (member->link, &status);
  return !bridge_can_copy (service->bridge, status.giant_bytes);
}

static_assert (PAGES_FROM_BYTES <= LINK_SMALL_MESSAGE_BYTES, "only small ones lie in the heap");

/* Returned pages wait like answers.  They do not count in a shortage, because the end of the
   session would lose their changes.  */
static struct bridge_transit
transit_of (struct service *service, const struct member *member)
{
  struct bridge_transit transit = {};
  struct link_status status;
  struct rights_use use;

  if (member->session == 0)
    return transit;
  link_peer_status (member->link, &status);
  transit.arriving_bytes = status.assembly_small_bytes;
  transit.unsent_bytes = unsent_bytes (service, member, &use);
  if (member->session == member->at_bridge.dirty_session)
    transit.unsent_bytes
        -= MIN (transit.unsent_bytes, BUDGET_DIRTY_RETURNS * budget_dirty_bytes ());
  return transit;
}

const char *
budget_excess (struct service *service, struct member *member)
{
  struct bridge_transit transit = transit_of (service, member);
  struct rights_use use;

  rights_session_use (bridge_rights (service->bridge), member->session, &use);
  if (use.at_fault)
    return "broke the protocol";
  bridge_check_waiting (service->bridge, &member->at_bridge, member->session, &transit);
  if (member->session != 0 && member->session == member->at_bridge.flooding_session)
    return "memory is short, and it has too many unread messages, unsent answers or ports";
  if (member->session != 0 && sends_too_much (service, member))
    return "its message is too long for the free memory";
  return takes_too_little (service, member) ? "does not take what it asked for" : NULL;
}

void
budget_print (FILE *out, struct service *service, const struct member *member)
{
  struct link_status status;
  struct rights_use use;
  uint64_t unsent = unsent_bytes (service, member, &use);

  link_peer_status (member->link, &status);
  fprintf (out,
           " uses: ports %" PRIu32 " named %" PRIu32 " held, messages %" PRIu32
           " waiting, bytes %" PRIu64 " arriving %" PRIu64 " unsent, threads %u",
           use.ports_named, use.ports_held, use.waiting_messages, status.assembly_bytes,
           status.queue_bytes + unsent, bridge_threads_of (service->bridge, &member->at_bridge));
}
