/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Asks the file's server about the few requests of a read-only peer that depend on the file.  */
#include "readonly.h"

#include "hurd_numbers.h"
#include "readonly_requests.h"
#include "root.h"

#include <fcntl.h>
#include <hurd.h>
#include <hurd/fs.h>
#include <hurd/io.h>
#include <mach.h>
#include <mach/mig_errors.h>
#include <string.h>

#define FLAGS_OF_NAMES \
  (WIRE_O_NOLINK | WIRE_O_NOTRANS) /* these flags choose the file, not how it is opened */

/* Devices that accept all written data and keep none.  */
static const char *const sinks[] = { "/dev/null", "/dev/zero", "/dev/full" };

static bool
is_sink (mach_port_t file)
{
  for (size_t i = 0; i < sizeof sinks / sizeof sinks[0]; i++)
    if (root_file_is (file, sinks[i]))
      return true;
  return false;
}

/* Removes the flags with which the lookup could create, empty or write a file.  Whatever happens to
   the name meanwhile, the lookup then changes nothing.  Later writes are checked again.  */
static int
allow_lookup (mach_port_t directory, struct dir_lookup_start *request)
{
  int flags = request->flags;
  mach_port_t file = MACH_PORT_NULL;
  string_t retry_name;
  retry_type retry;
  kern_return_t result;
  bool here, writes = flags & (WIRE_O_WRITE | WIRE_O_TRUNC | WIRE_O_APPEND);

  request->name[NAME_BYTES - 1] = 0;
  result
      = dir_lookup (directory, request->name, flags & FLAGS_OF_NAMES, 0, &retry, retry_name, &file);
  if (result != KERN_SUCCESS)
    return result == WIRE_ENOENT && flags & WIRE_O_CREAT ? WIRE_EROFS : result;
  here = retry != FS_RETRY_MAGICAL && retry_name[0] == 0;
  request->flags = flags & ~FLAGS_THAT_CHANGE;
  if (here && (flags & (WIRE_O_CREAT | WIRE_O_EXCL)) == (WIRE_O_CREAT | WIRE_O_EXCL))
    result = WIRE_EEXIST;
  else if (here && writes && !is_sink (file))
    result = WIRE_EROFS;
  else if (here)
    request->flags |= flags & (WIRE_O_WRITE | WIRE_O_APPEND);
  if (MACH_PORT_VALID (file))
    mach_port_deallocate (mach_task_self (), file);
  return result;
}

/* Answers a file_check_access request as the server does, but without write access.  */
static int
answer_access (mach_msg_header_t *request)
{
  struct
  {
    mig_reply_header_t head;
    mach_msg_type_t type;
    int32_t allowed;
  } reply = { .type = { .msgt_name = MACH_MSG_TYPE_INTEGER_32,
                        .msgt_size = 32,
                        .msgt_number = 1,
                        .msgt_inline = TRUE } };
  int allowed = 0;
  kern_return_t result = file_check_access (request->msgh_remote_port, &allowed);

  if (result != KERN_SUCCESS)
    return result;
  if (allowed & WIRE_O_WRITE && !is_sink (request->msgh_remote_port))
    allowed &= ~WIRE_O_WRITE;
  reply.allowed = allowed;
  reply.head.RetCodeType = reply.type;
  reply.head.Head = (mach_msg_header_t){
    .msgh_bits = MACH_MSGH_BITS (MACH_MSGH_BITS_LOCAL (request->msgh_bits), 0),
    .msgh_size = sizeof reply,
    .msgh_remote_port = request->msgh_local_port,
    .msgh_id = request->msgh_id + REPLY_OFFSET,
  };
  if (MACH_PORT_VALID (request->msgh_local_port)
      && mach_msg (&reply.head.Head, MACH_SEND_MSG | MACH_SEND_TIMEOUT, sizeof reply, 0,
                   MACH_PORT_NULL, 0, MACH_PORT_NULL)
             == MACH_MSG_SUCCESS)
    request->msgh_local_port = MACH_PORT_NULL;
  return WIRE_EROFS; /* the request goes no further */
}

int
readonly_consent (mach_msg_header_t *request)
{
  switch (request->msgh_id)
    {
    case DIR_LOOKUP:
      return allow_lookup (request->msgh_remote_port, (struct dir_lookup_start *)request);
    case FILE_CHECK_ACCESS:
      return answer_access (request);
    default:
      return is_sink (request->msgh_remote_port) ? 0 : WIRE_EROFS;
    }
}
