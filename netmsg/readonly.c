/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "readonly.h"

#include "readonly_requests.h"

#include "core/cache/promise_types.h"
#include "hurd_numbers.h"
#include "items.h"
#include "mach/memory_ids.h"

#include <mach/mig_errors.h>
#include <stddef.h>
#include <string.h>

/* Reads the start of a dir_lookup request.  False: it has another layout, whose flags would be
   elsewhere.  */
static bool
read_lookup (const mach_msg_header_t *message, struct dir_lookup_start *start)
{
  if (message->msgh_size < sizeof *start)
    return false;
  memcpy (start, message, sizeof *start);
  return start->name_type.msgt_inline
         && start->name_type.msgt_size * start->name_type.msgt_number == NAME_BYTES * 8
         && type_is_one_int (&start->flags_type);
}

bool
readonly_depends (const mach_msg_header_t *message)
{
  struct dir_lookup_start start;

  switch (message->msgh_id)
    {
    case DIR_LOOKUP:
      return read_lookup (message, &start) && start.flags & FLAGS_THAT_CHANGE
             && !(start.flags & WIRE_O_EXLOCK);
    case FILE_CHECK_ACCESS:
    case FILE_STATFS:
    case FILE_RECORD_LOCK:
    case FILE_SET_SIZE:
    case IO_MAP:
    case IO_WRITE:
      return true;
    default:
      return false;
    }
}

/* Programs ask any descriptor whether it is a terminal or a socket.  They get the answer of a file
   server, which does not know these requests.  */
int
readonly_error (const mach_msg_header_t *message)
{
  mach_msg_id_t id = message->msgh_id;
  bool asks_kind = (id >= TIOCTL_FIRST && id <= TIOCTL_LAST)
                   || (id >= TERM_GETCTTY && id <= TERM_LAST)
                   || (id >= TERMINAL_FIRST && id <= TERMINAL_LAST)
                   || (id >= SOCKET_LISTEN && id <= SOCKET_RECV);

  return asks_kind ? MIG_BAD_ID : WIRE_EROFS;
}

/* The start of a file_lock or file_record_lock request.  */
struct lock_start
{
  mach_msg_header_t header;
  mach_msg_type_t type;
  int32_t flags, pad; /* of file_lock; the command of file_record_lock */
  mach_msg_type_t record_type;
  int16_t kind; /* of the record lock: flock_t begins with it */
};

/* An exclusive lock keeps the machine's own programs from the file.  */
static bool
locks_others_out (const mach_msg_header_t *message)
{
  struct lock_start start = {};

  memcpy (&start, message, message->msgh_size < sizeof start ? message->msgh_size : sizeof start);
  return message->msgh_id == FILE_LOCK
             ? start.flags & WIRE_LOCK_EX
             : start.kind == WIRE_F_WRLCK && start.flags != WIRE_F_GETLK64;
}

bool
readonly_allows (const mach_msg_header_t *message)
{
  struct dir_lookup_start start;

  switch (message->msgh_id)
    {
    case DIR_LOOKUP:
      return read_lookup (message, &start) && !(start.flags & (FLAGS_THAT_CHANGE | WIRE_O_EXLOCK));
    case FILE_LOCK:
    case FILE_RECORD_LOCK:
      return !locks_others_out (message);
    case FILE_NOTICE_CHANGES:
    case FILE_SYNC:
    case FILE_SYNCFS:
    case FILE_GETLINKNODE:
    case FILE_GETFH:
    case DIR_READDIR:
    case DIR_NOTICE_CHANGES:
    case FILE_GET_TRANSLATOR:
    case FILE_GET_FS_OPTIONS:
    case FILE_REPARENT:
    case FILE_LOCK_STAT:
    case IO_READ:
    case IO_SEEK:
    case IO_READABLE:
    case IO_GET_OPENMODES:
    case IO_SET_ALL_OPENMODES: /* these three cannot add O_WRITE */
    case IO_SET_SOME_OPENMODES:
    case IO_CLEAR_SOME_OPENMODES:
    case IO_GET_OWNER:
    case IO_SELECT:
    case IO_STAT:
    case IO_REAUTHENTICATE:
    case IO_RESTRICT_AUTH:
    case IO_DUPLICATE:
    case IO_SERVER_VERSION:
    case IO_PATHCONF:
    case IO_IDENTITY:
    case IO_SELECT_TIMEOUT:
    case INTERRUPT_OPERATION:
    case ID_MEMORY_OBJECT_INIT:
    case ID_MEMORY_OBJECT_TERMINATE:
    case ID_MEMORY_OBJECT_DATA_REQUEST:
    case ID_MEMORY_OBJECT_LOCK_COMPLETED:
    case ID_MEMORY_OBJECT_SUPPLY_COMPLETED:
    case ID_MEMORY_OBJECT_CHANGE_COMPLETED:
    case PROMISE_LOOKUP:
    case PROMISE_RETURNED:
    case IDENTITY_CONFIRM:
    case IDENTITY_STATUS:
    case IDENTITY_OF_SERVER:
    case IDENTITY_SERVES:
    case NODE_STATUS:
    /* The peer's file servers tell this machine's programs of changes.  */
    case DIR_CHANGED:
    case FILE_CHANGED:
    case PROMISE_RECALL:
    /* The peer checks a port that one of its servers is to keep (kept_ports.h).  */
    case SOCKET_WHATIS_ADDRESS:
    case PROC_CONFIRM_PORT:
    /* The peer's answers to this machine's kernel, which maps a file of the peer's.  */
    case ID_MEMORY_OBJECT_DATA_UNAVAILABLE:
    case ID_MEMORY_OBJECT_LOCK_REQUEST:
    case ID_MEMORY_OBJECT_DATA_ERROR:
    case ID_MEMORY_OBJECT_DESTROY:
    case ID_MEMORY_OBJECT_DATA_SUPPLY:
    case ID_MEMORY_OBJECT_READY:
    case ID_MEMORY_OBJECT_CHANGE_ATTRIBUTES:
      return true;
    default:
      return false;
    }
}
