/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads and writes the messages of the file cache (file_cache.h).  */
#ifndef NETMSG_FILE_ANSWERS_H
#define NETMSG_FILE_ANSWERS_H

#include "core/cache/answers.h"
#include "core/cache/promise_types.h"
#include "core/wire/wire.h"

#include <mach.h>
#include <stdbool.h>

#define FILE_QUESTION_BYTES (PROMISE_NAME_BYTES + 16)
#define FILE_ANSWER_BYTES 4096 /* the inline part of an answer that can be kept */

/* A program that waits for an answer.  */
struct asker
{
  mach_port_t reply; /* a right that we own */
  mach_msg_type_name_t disposition;
  int request; /* msgh_id of the request */
};

/* A question as the cache compares it.  */
struct file_question
{
  uint32_t length;
  uint8_t bytes[FILE_QUESTION_BYTES];
};

/* Returns whether a cache may keep the reply right of MESSAGE until a server answers.  Only a
   send-once right has a name of its own, whose count of references cannot overflow.  */
bool asker_may_wait (const mach_msg_header_t *message);

/* Takes the reply right out of MESSAGE.  */
struct asker asker_of (mach_msg_header_t *message);

/* Send an answer to ASKER, and consume its right.  */

/* Sends the BYTES of REPLY, whose header is filled in here.  COMPLEX: it has rights or memory.  */
void answer_with (const struct asker *asker, mach_msg_header_t *reply, size_t bytes, bool complex);
/* Sends RESULT, the port that a lookup has found.  DISPOSITION: MACH_MSG_TYPE_COPY_SEND or
   ..._MOVE_SEND.  */
void answer_lookup (const struct asker *asker, uint32_t retry, const char *retry_name,
                    mach_port_t result, mach_msg_type_name_t disposition);
void answer_error (const struct asker *asker, int error);
/* Sends the answer to a read.  SHARED: the receiver may see all pages of DATA, which the kernel
   copies when somebody writes to them.  False: there was no memory, and ASKER got that error.  */
bool answer_read (const struct asker *asker, const char *data, uint32_t bytes, bool shared);
/* Sends the answer to a request for one number.  */
void answer_number (const struct asker *asker, int64_t number);
/* Sends REPLY, which was received for the same request, and consumes it.  */
void answer_received (const struct asker *asker, mach_msg_header_t *reply);
/* Sends KEPT, which keep_reply has made.  False: there is no memory, and ASKER still waits.  */
bool answer_kept (const struct asker *asker, const struct answers_answer *kept);

/* Makes an answer that can be kept from REPLY, a received answer to an ordinary request.  KEPT has
   its body and the memory that it brought, which must be resident, or one send right, which stays
   REPLY's.  *MADE is from malloc, and the caller frees it.  False: the reply is an error, contains
   other rights, or is too long.  */
bool keep_reply (const mach_msg_header_t *reply, struct answers_answer *kept, void **made);

/* Finds the data in REPLY, a received answer to io_read.  The data stays REPLY's, and must be
   resident.  Returns 0 or an error code.  */
int read_data (const mach_msg_header_t *reply, const char **data, size_t *bytes);

/* The reply to promise_lookup.  */
struct lookup_reply
{
  int result; /* of the call; if it is not 0, the rest has no meaning */
  mach_port_t port;
  int error;
  uint32_t retry;
  const char *retry_name;
  uint64_t view;
  struct answers_promise promise;
  uint64_t nodes[PROMISE_NODES_MAX];
  uint32_t node_count;
  bool whole; /* the contents are those of the whole file */
  const char *contents;
  uint32_t contents_length;
  uint64_t file_bytes; /* length of a regular file; 0: it is another one, or empty */
  /* The answer to io_stat, as keep_reply makes it.  */
  uint8_t status[FILE_ANSWER_BYTES];
  uint32_t status_length;
};

/* Reads MESSAGE.  The caller owns the right in `port`.  The name and the contents point into
   MESSAGE.  False:
   MESSAGE is malformed.  */
bool read_lookup_reply (const mach_msg_header_t *message, struct lookup_reply *reply);

/* Returns the error code of REPLY, which has failed or is malformed.  Never 0.  */
int reply_error (const mach_msg_header_t *reply);

/* Reads the 64-bit numbers in MESSAGE's body.  False: there are others or fewer.  */
bool read_numbers (const mach_msg_header_t *message, bool is_reply, uint64_t *numbers,
                   unsigned count);

#endif
