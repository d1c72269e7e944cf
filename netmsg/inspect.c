/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Shows each message that arrives or leaves to the parts of netmsg that it concerns.  */
#include "service.h"

#include "border.h"
#include "device_numbers.h"
#include "directory_entries.h"
#include "execute.h"
#include "file_answers.h"
#include "file_cache.h"
#include "hurd_numbers.h"
#include "interrupts.h"
#include "items.h"
#include "kept_ports.h"
#include "peer_caches.h"
#include "permission.h"
#include "programs.h"
#include "readonly.h"
#include "reauth.h"
#include "root.h"
#include "socket_requests.h"

#include <mach/mig_errors.h>
#include <stddef.h>

static struct program_session
session_of (const struct member *member)
{
  return member != NULL ? (struct program_session){ member, member->session }
                        : (struct program_session){ NULL, 0 };
}

/* The caller has entered the bridge.  */
static int
run_program (struct service *service, struct member *member, mach_msg_header_t *request,
             struct delivery *delivery)
{
  const mach_port_t process = programs_port (request, PROGRAM_PROCESS);
  struct program_session asking, home;
  const struct member *home_member;
  int error;

  bridge_enter (service->bridge);
  home_member = sessions_by_port (service, process);
  bool home_is_hidden = sessions_is_relayed (service, process);
  asking = session_of (member);
  home = session_of (home_member);
  file_cache_serve_program (service, request);
  bridge_leave (service->bridge);
  /* Only the end of a session with its node ends a program.  */
  if (asking.number == 0 || home_is_hidden)
    return WIRE_EPERM;
  error = programs_run (service->programs, asking, home, member->peer->programs, request, delivery);
  /* A session can have ended before the program was listed.  */
  bridge_enter (service->bridge);
  if (member->session != asking.number)
    programs_end (service->programs, asking);
  if (home_member != NULL && home_member->session != home.number)
    programs_end (service->programs, home);
  bridge_leave (service->bridge);
  return error;
}

static int
driver_consent (void *argument, struct bridge_peer *peer, mach_msg_header_t *request,
                struct delivery *delivery)
{
  struct service *service = argument;
  struct member *member = (struct member *)((char *)peer - offsetof (struct member, at_bridge));

  if (permission_needed (request) == PERMISSION_RUN_ONE)
    return run_program (service, member, request, delivery);
  if (request->msgh_id == PROMISE_BEGIN || request->msgh_id == PROMISE_LOOKUP)
    return peer_caches_answer (service, member, request);
  if (permission_wants_control (request) || root_is_concerned (request))
    return root_consent (member->peer, service->served, request) ?: kept_ports_consent (request);
  if (MACH_PORT_VALID (kept_process (request))
      && (!member->peer->read_only || readonly_allows (request)))
    return kept_ports_consent (request);
  if (interrupts_concern (request))
    return interrupts_consent (request);
  return readonly_consent (request);
}

/* An answer can have the id of any request, because a peer chooses it: a server adds 100 to the id
   that it has got.  */
static bool
is_answer (const mach_msg_header_t *message)
{
  return MACH_MSGH_BITS_LOCAL (message->msgh_bits) == MACH_MSG_TYPE_PORT_SEND_ONCE
         && message->msgh_remote_port == MACH_PORT_NULL;
}

static enum bridge_passing
driver_passing (void *argument, uint32_t number, struct proxy_note *note,
                mach_msg_header_t *message)
{
  enum bridge_passing passing;

  border_check_answer (message); /* a peer can have it sent to a plain send right, too */
  if (is_answer (message))
    return file_cache_take (argument, number, note, message); /* it may carry an open file */
  if (interrupts_concern (message))
    interrupts_acknowledge (message);
  if (border_take (argument, message) || execute_take (argument, number, message)
      || socket_requests_take (argument, number, message))
    return BRIDGE_TAKEN;
  passing = file_cache_take (argument, number, note, message);

  if (passing == BRIDGE_PASS_ON)
    reauth_look (argument, number, message);
  return passing;
}

/* Tells whether MESSAGE reports a successful exec.  That can wait, because the new program runs
   already.  */
static bool
says_it_runs (const mach_msg_header_t *message)
{
  return (message->msgh_id == EXEC_EXEC_PATHS + REPLY_OFFSET
          || message->msgh_id == PROC_REASSIGN + REPLY_OFFSET)
         && message->msgh_size >= sizeof (mig_reply_header_t)
         && ((const mig_reply_header_t *)message)->RetCode == 0;
}

/* A program on another machine tells its home these things when it starts and ends, and does not
   wait for an answer.  Then its home ends its task, which nearly always has ended by itself.  */
static bool
driver_patient (const mach_msg_header_t *message)
{
  if (MACH_PORT_VALID (message->msgh_remote_port))
    return false;
  switch (message->msgh_id)
    {
    case SPREAD_PATIENT:
    case TASK_TERMINATE:
    case PROC_TELL_MSGPORT:
    case PROC_TELL_ARGUMENTS:
    case PROC_TELL_USAGE:
    case PROC_TELL_EXE:
    case PROC_TOOK_SIGNALS:
      return true;
    default:
      return says_it_runs (message);
    }
}

static bool
driver_prepare (void *argument, uint32_t number, mach_msg_header_t *message)
{
  return file_cache_prepare (argument, number, message);
}

static bool
driver_leaving (void *argument, uint32_t number, struct proxy_note *note,
                mach_msg_header_t *message)
{
  return file_cache_leaving (argument, number, note, message);
}

static bool
driver_unused (void *argument, struct proxy_note *note, mach_port_t port)
{
  return file_open_unused (argument, note, port);
}

static bool
driver_take_memory (void *argument, const struct rights_key *key, mach_port_t reply,
                    const struct wire_message *message)
{
  return file_contents_arrive (argument, key, reply, message);
}

/* The bare node's poll waits for each server that calls itself near.  A peer's servers are not.  */
static void
clear_near (mach_msg_header_t *message)
{
  struct
  {
    mig_reply_header_t head;
    mach_msg_type_t type;
    int types;
  } *reply = (void *)message;

  if ((message->msgh_id == IO_SELECT + REPLY_OFFSET
       || message->msgh_id == IO_SELECT_TIMEOUT + REPLY_OFFSET)
      && message->msgh_size >= sizeof *reply && type_is_one_int (&reply->head.RetCodeType)
      && type_is_one_int (&reply->type))
    reply->types &= ~WIRE_SELECT_NEAR;
}

static void
driver_arriving (void *argument, const struct rights_key *key, mach_msg_header_t *message)
{
  const struct service *service = argument;

  device_numbers_translate (message, key->bytes, service->keys.public);
  directory_entries_check (message);
  clear_near (message);
}

void
inspect_driver (struct bridge_driver *driver)
{
  driver->arriving = driver_arriving;
  driver->takes_answer = border_takes_answer;
  driver->refusal = border_refusal;
  driver->consent = driver_consent;
  driver->passing = driver_passing;
  driver->leaving = driver_leaving;
  driver->patient = driver_patient;
  driver->prepare = driver_prepare;
  driver->unused = driver_unused;
  driver->take_memory = driver_take_memory;
}
