/* SPDX-License-Identifier: GPL-2.0-or-later */
/* For tests that play a server, and so build their replies without MIG.  */
#ifndef NODE_TESTS_FALSE_SERVER_H
#define NODE_TESTS_FALSE_SERVER_H

#include <hurd.h>
#include <mach.h>
#include <mach/mig_errors.h>
#include <string.h>

enum { DIR_LOOKUP = 20018, FSYS_GETROOT = 22002 };

#define ITEM(name, bits, count) \
  { .msgt_name = (name), .msgt_size = (bits), .msgt_number = (count), .msgt_inline = TRUE }

/* Answers REQUEST with ERROR, and uses up its reply right.  */
static inline void
reply_error (const mach_msg_header_t *request, int error)
{
  mig_reply_header_t reply;

  mig_reply_setup (request, &reply.Head);
  reply.RetCode = error;
  mach_msg (&reply.Head, MACH_SEND_MSG, sizeof reply, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
}

/* Answers REQUEST, a DIR_LOOKUP or an FSYS_GETROOT, and uses up its reply right.  PORT may be null,
   and stays the caller's.  */
static inline void
reply_lookup (const mach_msg_header_t *request, retry_type retry, const char *name,
              mach_port_t port)
{
  struct
  {
    mig_reply_header_t head;
    mach_msg_type_t retry_type;
    long retry;
    mach_msg_type_t name_type;
    string_t name;
    mach_msg_type_t port_type;
    long port;
  } reply = { .retry_type = ITEM (MACH_MSG_TYPE_INTEGER_32, 32, 1),
              .retry = retry,
              .name_type = ITEM (MACH_MSG_TYPE_STRING_C, 8, sizeof reply.name),
              .port_type = ITEM (MACH_MSG_TYPE_COPY_SEND, 64, 1),
              .port = port };

  strcpy (reply.name, name);
  mig_reply_setup (request, &reply.head.Head);
  reply.head.Head.msgh_bits |= MACH_MSGH_BITS_COMPLEX;
  reply.head.RetCode = 0;
  mach_msg (&reply.head.Head, MACH_SEND_MSG, sizeof reply, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
}

#endif
