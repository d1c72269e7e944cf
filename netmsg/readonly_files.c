/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Asks the file's server about the few requests of a read-only peer that depend on the file.  */
#include "readonly.h"

#include "hurd_numbers.h"
#include "mach/unsent.h"
#include "mach/whole.h"
#include "readonly_requests.h"
#include "root.h"

#include <fcntl.h>
#include <hurd.h>
#include <hurd/fs.h>
#include <hurd/io.h>
#include <mach.h>
#include <mach/mig_errors.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/stat.h>

#define FLAGS_OF_NAMES \
  (WIRE_O_NOLINK | WIRE_O_NOTRANS) /* these flags choose the file, not how it is opened */

/* Devices that accept all written data and keep none.  */
static const struct
{
  const char *path;
  unsigned number; /* st_rdev on a bare node */
} sinks[] = { { "/dev/null", 0x103 }, { "/dev/zero", 0x105 }, { "/dev/full", 0x107 } };

/* st_rdev of a bare node's /dev/tty.  tmpfs takes no data there: it sends each program to its own
   terminal.  */
#define OWN_TERMINAL 0x500

/* Returns 0 if FILE is a sink, and otherwise WIRE_EROFS.  WIRE_EUSERS: its server is crowded, and
   the peer's program must ask again.

   The bare node's tmpfs serves these devices by their numbers, on any machine and under any name.
   Those of a GNU/Hurd are known only by their paths on this machine.  */
static int
allow_writing (mach_port_t file)
{
  io_statbuf_t status;
  kern_return_t result = io_stat (file, &status);
  bool numbered
      = result == KERN_SUCCESS && status.st_fstype == FSTYPE_MEMFS && S_ISCHR (status.st_mode);

  if (result == WIRE_EUSERS)
    return result;
  for (size_t i = 0; i < sizeof sinks / sizeof sinks[0]; i++)
    if (numbered ? status.st_rdev == sinks[i].number : root_file_is (file, sinks[i].path))
      return 0;
  return numbered && status.st_rdev == OWN_TERMINAL ? 0 : WIRE_EROFS;
}

/* Returns the error for creating the missing NAME below DIRECTORY.  */
static int
refuse_creation (mach_port_t directory, const char *name)
{
  const char *slash = strrchr (name, '/');
  string_t parent_name = {}, retry_name;
  mach_port_t parent;
  retry_type retry;

  if (slash == NULL)
    return WIRE_EROFS;
  memcpy (parent_name, name, slash + 1 - name);
  kern_return_t result = dir_lookup (directory, parent_name, 0, 0, &retry, retry_name, &parent);
  if (result == KERN_SUCCESS && MACH_PORT_VALID (parent))
    mach_port_deallocate (mach_task_self (), parent);
  return result ?: WIRE_EROFS;
}

/* Returns the error that the type of FILE causes on any file system, in an open with FLAGS that
   creates or writes; or 0.  */
static int
check_type (mach_port_t file, int flags)
{
  io_statbuf_t status;
  kern_return_t result = io_stat (file, &status);

  if (result != KERN_SUCCESS)
    return result == WIRE_EUSERS ? result : 0;
  if (S_ISDIR (status.st_mode)) /* settrans -c sends O_CREAT with O_NOTRANS */
    return flags & (WIRE_O_WRITE | WIRE_O_TRUNC) || !(flags & WIRE_O_NOTRANS) ? WIRE_EISDIR : 0;
  if (flags & WIRE_O_DIRECTORY)
    return WIRE_ENOTDIR;
  return S_ISLNK (status.st_mode) && flags & WIRE_O_WRITE ? WIRE_ELOOP : 0;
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
  bool here, writes = flags & (WIRE_O_WRITE | WIRE_O_TRUNC);
  bool wants_new = flags & WIRE_O_CREAT && flags & WIRE_O_EXCL;

  if (wants_new) /* the program would otherwise create the target of a link */
    flags |= FLAGS_OF_NAMES;
  request->name[NAME_BYTES - 1] = 0;
  result
      = dir_lookup (directory, request->name, flags & FLAGS_OF_NAMES, 0, &retry, retry_name, &file);
  if (result == WIRE_ENOENT && flags & WIRE_O_CREAT)
    return refuse_creation (directory, request->name);
  if (result != KERN_SUCCESS)
    return result;
  here = retry != FS_RETRY_MAGICAL && retry_name[0] == 0;
  request->flags = flags & ~FLAGS_THAT_CHANGE;
  if (here && wants_new)
    result = WIRE_EEXIST;
  else if (here && (writes || flags & WIRE_O_CREAT))
    result = check_type (file, flags) ?: writes ? allow_writing (file) : 0;
  if (here && result == KERN_SUCCESS)
    request->flags |= flags & (WIRE_O_WRITE | WIRE_O_APPEND);
  if (MACH_PORT_VALID (file))
    mach_port_deallocate (mach_task_self (), file);
  return result;
}

/* The reply to file_check_access or file_statfs.  */
struct report
{
  mig_reply_header_t head;
  mach_msg_type_t type;
  union
  {
    int32_t allowed;
    fsys_statfsbuf_t space;
  };
};

/* Sends a request like REQUEST, which has no arguments.  On success *REPORT has no rights.  */
static int
ask_server (const mach_msg_header_t *request, struct report *report)
{
  mach_msg_header_t *header = &report->head.Head;
  mach_port_t reply = mach_reply_port ();
  mach_msg_return_t result;

  *header = (mach_msg_header_t){
    .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_MAKE_SEND_ONCE),
    .msgh_size = sizeof *header,
    .msgh_remote_port = request->msgh_remote_port,
    .msgh_local_port = reply,
    .msgh_id = request->msgh_id,
  };
  result = whole_msg (header, MACH_SEND_MSG | MACH_RCV_MSG, sizeof *header, sizeof *report, reply,
                      0, MACH_PORT_NULL);
  mach_port_mod_refs (mach_task_self (), reply, MACH_PORT_RIGHT_RECEIVE, -1);
  if (result != MACH_MSG_SUCCESS)
    return WIRE_EIO;
  if (header->msgh_id == request->msgh_id + REPLY_OFFSET
      && header->msgh_remote_port == MACH_PORT_NULL
      && !(header->msgh_bits & MACH_MSGH_BITS_COMPLEX))
    return report->head.RetCode;
  header->msgh_local_port = MACH_PORT_NULL;
  mach_msg_destroy (header);
  return WIRE_EIO;
}

/* Turns REPORT, an error of file_check_access, into the answer that the file can be read.  */
static void
allow_reading (struct report *report)
{
  report->head.Head.msgh_size = offsetof (struct report, allowed) + sizeof (uintptr_t);
  report->head.RetCode = KERN_SUCCESS;
  report->type = report->head.RetCodeType;
  report->allowed = WIRE_O_READ;
}

/* Answers REQUEST as the server does, but says that nothing can be written.  */
static int
answer_read_only (mach_msg_header_t *request)
{
  struct report report = {};
  mach_msg_header_t *header = &report.head.Head;
  int error = ask_server (request, &report);

  /* Pipes and sockets do not know the request, and a C library then takes them for writable.  */
  if (request->msgh_id == FILE_CHECK_ACCESS && (error == WIRE_EOPNOTSUPP || error == MIG_BAD_ID))
    allow_reading (&report);
  else if (error != 0)
    return error;
  if (request->msgh_id == FILE_STATFS)
    report.space.f_flag |= WIRE_ST_RDONLY;
  else if (report.allowed & WIRE_O_WRITE && (error = allow_writing (request->msgh_remote_port)))
    report.allowed &= ~WIRE_O_WRITE;
  if (error == WIRE_EUSERS)
    return error;
  header->msgh_bits = MACH_MSGH_BITS (MACH_MSGH_BITS_LOCAL (request->msgh_bits), 0);
  header->msgh_remote_port = request->msgh_local_port;
  header->msgh_local_port = MACH_PORT_NULL;
  if (MACH_PORT_VALID (request->msgh_local_port))
    send_or_destroy (header, 0);
  request->msgh_local_port = MACH_PORT_NULL;
  return WIRE_EROFS; /* the request goes no further */
}

/* Another machine's program can hand the peer a file that is open for writing.  Its memory object
   would let the peer change pages, but netmsg would refuse them when they return.  */
static int
allow_mapping (mach_port_t file)
{
  int modes, error = io_get_openmodes (file, &modes);

  return error == 0 && modes & WIRE_O_WRITE ? allow_writing (file) : error;
}

/* Returns ERROR, the verdict on a change through FILE.  But POSIX wants UNOPENED in place of
   WIRE_EROFS if FILE is not open for writing.  */
static int
by_open_mode (mach_port_t file, int error, int unopened)
{
  int modes;

  return error == WIRE_EROFS && io_get_openmodes (file, &modes) == 0 && !(modes & WIRE_O_WRITE)
             ? unopened
             : error;
}

int
readonly_consent (mach_msg_header_t *request)
{
  mach_port_t file = request->msgh_remote_port;

  switch (request->msgh_id)
    {
    case DIR_LOOKUP:
      return allow_lookup (file, (struct dir_lookup_start *)request);
    case IO_MAP:
      return allow_mapping (file);
    case FILE_CHECK_ACCESS:
    case FILE_STATFS:
      return answer_read_only (request);
    case FILE_RECORD_LOCK:
      return by_open_mode (file, WIRE_EROFS, WIRE_EBADF);
    case FILE_SET_SIZE:
      return by_open_mode (file, allow_writing (file), WIRE_EINVAL);
    default:
      return by_open_mode (file, allow_writing (file), WIRE_EBADF);
    }
}
