/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads requests and writes replies in MIG's layout.  MIG's own stubs do not fit: most replies are
   sent later, and from other functions, and datagrams should be copied only once.  */
#ifndef INET_MESSAGE_H
#define INET_MESSAGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include "mach_calls.h"

enum {
  message_receive_bytes = 72 << 10,    /* larger inline requests are refused */
  message_stub_bytes_max = 2048,       /* MIG's stubs accept no more data inline */
  message_inline_bytes_max = 64 << 10, /* clients with HURD_MSG_INLINE accept so much */
  message_reply_bytes = message_receive_bytes,
};

/* A request that is being read.  Each function takes the next item.  An item of another type sets
   `bad`; from then on all functions return zero.  */
struct request
{
  mach_msg_header_t *header;
  const char *at, *end;
  bool bad;
};

struct request_data
{
  const void *bytes; /* valid until the request is discarded */
  size_t length;
};

void request_begin (struct request *request, mach_msg_header_t *header);
int request_int (struct request *request);
uint64_t request_u64 (struct request *request);
void request_two_u64 (struct request *request, uint64_t value[2]);
/* Takes a send right, which the caller owns.  */
mach_port_t request_take_port (struct request *request);
struct request_data request_data (struct request *request);
/* Reads an array of user ids.  Returns whether they are an administrator's.  */
bool request_ids_are_root (struct request *request);
/* Skips an array of rights or integers.  Returns its length.  */
size_t request_skip_array (struct request *request);
/* Returns whether all items were read and had the right types.  */
bool request_end (const struct request *request);

/* A reply that is being written.  The caller provides the memory.  */
struct reply
{
  union
  {
    mach_msg_header_t header;
    char bytes[message_reply_bytes];
  };
  char *at;
};

void reply_begin (struct reply *reply, mach_port_t port, mach_msg_type_name_t port_type,
                  mach_msg_id_t id);
void reply_int (struct reply *reply, int value);
void reply_u64 (struct reply *reply, uint64_t value);
void reply_u64_array (struct reply *reply, const void *values, unsigned count);
void reply_string (struct reply *reply, const char *text); /* a Hurd string_t */
void reply_port (struct reply *reply, mach_port_t port, mach_msg_type_name_t type);
void reply_no_ports (struct reply *reply);
/* Adds LENGTH bytes of inline data, at most message_inline_bytes_max.  Returns the place for
   them.  */
void *reply_inline (struct reply *reply, size_t length);
/* Adds MEMORY from vm_allocate, which the message owns from now on.  */
void reply_out_of_line (struct reply *reply, void *memory, size_t length);
/* Completes the message.  If CODE is an error, the results are left out.  */
void reply_finish (struct reply *reply, kern_return_t code);
/* Sends the reply, and never waits.  On failure the reply right and the message's memory are gone,
   and nobody has the rights that it should make.  */
kern_return_t reply_send (struct reply *reply);
/* Destroys a reply that was not sent, with its rights and memory.  */
void reply_discard (struct reply *reply);

#endif
