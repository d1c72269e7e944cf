/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "permission.h"

#include "hurd_numbers.h"
#include "items.h"

#include <mach/notify.h>
#include <stddef.h>
#include <string.h>

#define PASSIVE_ITEM 3 /* in file_set_translator */

static const struct
{
  mach_msg_id_t first, last;
  enum permission needed;
} requests[] = {
  /* The kernel sends notifications to send-once rights, which this table does not concern.  The
     bridge also lets those pass that follow a moved port.  */
  { MACH_NOTIFY_FIRST, MACH_NOTIFY_LAST, PERMISSION_NOBODY },
  { 2644, 2644, PERMISSION_RUN },       /* host_set_time64: the bare node's init sets the clock */
  { 20000, 20000, PERMISSION_NOBODY },  /* file_exec: the file's machine would run the program */
  { 20015, 20015, PERMISSION_NOBODY },  /* file_get_storage_info: the disk, or writable memory */
  { 20034, 20034, PERMISSION_NOBODY },  /* file_exec_paths; see execute.h */
  { 22008, 22008, PERMISSION_RUN },     /* fsys_forward: the bare node's init starts a translator */
  { 24004, 24004, PERMISSION_NOBODY },  /* proc_getprivports: the machine itself */
  { 29000, 29099, PERMISSION_NOBODY },  /* startup.defs: how the machine starts and ends */
  { 30000, 30004, PERMISSION_RUN_ONE }, /* exec_exec, which older Hurds have, to exec_exec_paths */
  { 38000, 38099, PERMISSION_NOBODY },  /* password.defs: another user than that of user= */
  { 39000, 39099, PERMISSION_NOBODY },  /* pci.defs: the machine's devices */
  { 40000, 40099, PERMISSION_NOBODY },  /* shutdown.defs: its server asks for no permission */
  { 41000, 41099, PERMISSION_NOBODY },  /* acpi.defs */
  { 480000, 480099, PERMISSION_NOBODY }, /* spread.defs: slots on any node, with that node's root */
  { 480300, 480399, PERMISSION_RUN },    /* processes.defs: the processes of this node */
};

static enum permission
needed_for (int64_t id)
{
  for (size_t i = 0; i < sizeof requests / sizeof requests[0]; i++)
    if (id >= requests[i].first && id <= requests[i].last)
      return requests[i].needed;
  return PERMISSION_FILES;
}

enum permission
permission_needed (const mach_msg_header_t *request)
{
  return needed_for (request->msgh_id);
}

bool
permission_reply_is_harmless (const mach_msg_header_t *request)
{
  return needed_for ((int64_t)request->msgh_id + REPLY_OFFSET) == PERMISSION_FILES;
}

bool
permission_wants_control (const mach_msg_header_t *request)
{
  return request->msgh_id == FILE_GETCONTROL || request->msgh_id == FILE_GET_TRANSLATOR_CNTL;
}

/* The C library makes links and special files by these passive translators.  */
static const char *const file_types[]
    = { "/hurd/symlink", "/hurd/fifo", "/hurd/ifsock", "/hurd/chrdev", "/hurd/blkdev" };

/* Returns whether the passive flags of REQUEST, a file_set_translator, have FLAG.  MALFORMED is the
   result if there are none.  */
static bool
has_passive_flag (const mach_msg_header_t *request, int32_t flag, bool malformed)
{
  const uint8_t *body = (const uint8_t *)request + WIRE_HEADER_BYTES;
  struct wire_item flags;

  if (!message_item (request, 0, &flags) || !flags.is_inline || flags.bytes != sizeof (int32_t))
    return malformed;
  return *(const int32_t *)(body + flags.data_offset) & flag;
}

/* Returns whether PASSIVE, the passive translator in REQUEST, is PROGRAM.  */
static bool
is_program (const mach_msg_header_t *request, const struct wire_item *passive, const char *program)
{
  const uint8_t *body = (const uint8_t *)request + WIRE_HEADER_BYTES;
  const void *text = passive->is_inline ? body + passive->data_offset
                                        : (const void *)(uintptr_t)wire_get_address (body, passive);

  return passive->bytes > strlen (program) && memcmp (text, program, strlen (program) + 1) == 0;
}

bool
permission_names_program (const mach_msg_header_t *request)
{
  struct wire_item passive;

  if (request->msgh_id != FILE_SET_TRANSLATOR)
    return false;
  if (!message_item (request, PASSIVE_ITEM, &passive) || passive.ports)
    return true;
  /* With FS_TRANS_FORCE, a Hurd's file server runs even these programs.  */
  for (size_t i = 0; i < sizeof file_types / sizeof file_types[0]; i++)
    if (is_program (request, &passive, file_types[i]))
      return has_passive_flag (request, WIRE_FS_TRANS_FORCE, true);
  return passive.bytes > 0;
}

bool
permission_binds_socket (const mach_msg_header_t *request)
{
  struct wire_item passive;

  return message_item (request, PASSIVE_ITEM, &passive) && !passive.ports
         && is_program (request, &passive, "/hurd/ifsock")
         && has_passive_flag (request, WIRE_FS_TRANS_SET, false);
}
