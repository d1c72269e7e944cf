/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The layout of the messages of io_select and io_select_timeout.  MIG's stubs cannot serve poll,
   because it waits for many replies at once.  */
#ifndef POSIX_SELECT_MESSAGES_H
#define POSIX_SELECT_MESSAGES_H

#include "posix.h"
#include <time.h>
#include <hurd/io.h>

struct select_request
{
  mach_msg_header_t head;
  union
  {
    struct select_types
    {
      mach_msg_type_t type;
      int types, padding;
    } waiting;
    struct
    {
      mach_msg_type_t type;
      struct timespec until;
      struct select_types wanted;
    } direct;
  };
};

struct select_reply
{
  mig_reply_header_t head;
  mach_msg_type_t type;
  int types;
  char room[64]; /* for a trailer, or for an error reply of another layout */
};

/* Fills REQUEST with a question to PORT about TYPES, which are SELECT_*.  The answer goes to the
   receive right REPLY.  Both rights stay the caller's.  If IS_DIRECT, the server answers at once;
   otherwise it answers when PORT is ready.  */
void select_request_make (struct select_request *request, mach_port_t port, mach_port_t reply,
                          int types, bool is_direct);
/* Checks the layout of REPLY.  A reply with an error code may end after the code.  */
bool select_reply_is_valid (const struct select_reply *reply);

#endif
