/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "interrupts.h"

#include "file_answers.h"
#include "file_server.h"
#include "netmsg/limits.h"

#include <hurd/hurd_types.h>
#include <string.h>
#include <sys/stat.h>

/* Items of replies.  The return code is number 0.  */
enum { VERSION_NAME = 1, STAT_STATUS = 1, LOCK_STAT_OTHERS = 2 };

/* The servers that use libdiskfs.  In io_server_version, a blank and a number follow the name.  */
static const char *const disk_servers[] = { "ext2fs ", "fatfs ", "iso9660fs ", "tmpfs " };

/* The answer to a plain send right would be a request to its port, in this machine's name.  */
static bool
may_answer (mach_port_t reply, mach_msg_type_name_t type)
{
  return MACH_PORT_VALID (reply) && type == MACH_MSG_TYPE_PORT_SEND_ONCE;
}

void
interrupts_acknowledge (mach_msg_header_t *message)
{
  struct asker asker;

  if (!may_answer (message->msgh_remote_port, MACH_MSGH_BITS_REMOTE (message->msgh_bits)))
    return;
  asker = asker_of (message);
  message->msgh_bits &= ~MACH_MSGH_BITS_REMOTE_MASK;
  answer_error (&asker, 0);
}

static bool
names_disk_server (const union reply *version)
{
  const char *name = reply_data (version, VERSION_NAME, sizeof (string_t));

  for (size_t i = 0; name != NULL && i < sizeof disk_servers / sizeof disk_servers[0]; i++)
    if (strncmp (name, disk_servers[i], strlen (disk_servers[i])) == 0)
      return true;
  return false;
}

/* Requests to such a FILE end by themselves, so they need no interrupt.  Other files profit too: a
   disk server answers io_stat only when the file's current read or write has ended.  */
static bool
is_unlocked_regular_file (mach_port_t file)
{
  const io_statbuf_t *status;
  const int *locks;
  union reply reply;

  return file_server_call (file, IO_STAT, "", 0, &reply) == 0
         && (status = reply_data (&reply, STAT_STATUS, sizeof *status)) != NULL
         && S_ISREG (status->st_mode) && file_server_call (file, FILE_LOCK_STAT, "", 0, &reply) == 0
         && (locks = reply_data (&reply, LOCK_STAT_OTHERS, sizeof *locks)) != NULL
         && *locks == WIRE_LOCK_UN;
}

int
interrupts_consent (mach_msg_header_t *request)
{
  struct asker asker
      = { request->msgh_local_port, MACH_MSGH_BITS_LOCAL (request->msgh_bits), request->msgh_id };
  mach_port_t port = request->msgh_remote_port;
  union reply reply;
  int code = file_server_ask (port, IO_SERVER_VERSION, INTERRUPT_ANSWER_MS, &reply);

  if (code == MACH_SEND_TIMED_OUT || code == MACH_RCV_TIMED_OUT)
    return 0;
  if (code != 0 || !names_disk_server (&reply) || !is_unlocked_regular_file (port))
    code = file_server_ask (port, INTERRUPT_OPERATION, INTERRUPT_ANSWER_MS, &reply);
  if (code == MACH_SEND_TIMED_OUT)
    return 0;
  if (may_answer (asker.reply, asker.disposition))
    {
      request->msgh_local_port = MACH_PORT_NULL;
      answer_error (&asker, code == MACH_RCV_TIMED_OUT ? 0 : code);
    }
  return WIRE_EINTR; /* the request goes no further */
}
