/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "kept_ports.h"

#include "file_server.h"
#include "hurd_numbers.h"
#include "limits.h"
#include "permission.h"
#include "system.h"

/* Items of requests.  */
enum { SET_TRANSLATOR_ADDRESS = 4, RECORD_LOCK_OWNER = 2, CLAIM_LEADER = 0 };

mach_port_t
kept_address (const mach_msg_header_t *request)
{
  return !ON_HURD && request->msgh_id == FILE_SET_TRANSLATOR && permission_binds_socket (request)
             ? message_send_right (request, SET_TRANSLATOR_ADDRESS)
             : MACH_PORT_NULL;
}

mach_port_t
kept_process (const mach_msg_header_t *request)
{
  if (!ON_HURD && request->msgh_id == FILE_RECORD_LOCK)
    return message_send_right (request, RECORD_LOCK_OWNER);
  if (!ON_HURD && request->msgh_id == TERMINAL_CLAIM)
    return message_send_right (request, CLAIM_LEADER);
  return MACH_PORT_NULL;
}

/* Tells whether PORT, which may be null, fails to answer request QUESTION with success.  */
static bool
is_false (mach_port_t port, int question)
{
  union reply reply;

  return MACH_PORT_VALID (port) && file_server_ask (port, question, KEPT_PORT_ANSWER_MS, &reply);
}

int
kept_ports_consent (const mach_msg_header_t *request)
{
  return is_false (kept_address (request), SOCKET_WHATIS_ADDRESS)
                 || is_false (kept_process (request), PROC_CONFIRM_PORT)
             ? WIRE_EPERM
             : 0;
}
