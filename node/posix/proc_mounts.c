/* SPDX-License-Identifier: GPL-2.0-or-later */
/* /proc/mounts.  settrans writes the table, but does not see a translator die or move.  Nor does it
   see what a host allows when its mount connects later.  */
#define _GNU_SOURCE
#include "proc_files.h"
#include "files.h"
#include "guard.h"
#include <string.h>
#include <hurd/fs.h>
#include <hurd/fsys.h>
#include <hurd/io.h>

enum { MOUNT_LIMIT_MS = 500 }; /* for an answer about a mount point, which may lie in a mount */
enum { OPTIONS_BYTES = 64 };   /* netmsg tells the access first */

/* Copies the second field of LINE to PATH, which has HURD_NAME_SIZE bytes, and decodes its octal
   escapes.  False if it is no absolute path that fits.  */
static bool
mount_point (const char *line, char *path)
{
  const char *at = line + strcspn (line, " \n");
  size_t used = 0;

  if (*at++ != ' ' || *at != '/')
    return false;
  for (; !strchr (" \n", *at) && used < HURD_NAME_SIZE - 1; at++)
    if (*at == '\\' && strspn (at + 1, "01234567") >= 3)
      {
        path[used++] = (at[1] & 7) << 6 | (at[2] & 7) << 3 | (at[3] & 7);
        at += 3;
      }
    else
      path[used++] = *at;
  path[used] = '\0';
  return *at == ' ';
}

/* Returns "ro" or "rw" if the netmsg on NODE has heard that from its host, or else NULL.  The
   question starts no translator and no connection.  */
static const char *
access_of (mach_port_t node)
{
  static const char read_only[] = "netmsg\0--readonly", writable[] = "netmsg\0--writable";
  char own[OPTIONS_BYTES], *options = own;
  mach_msg_type_number_t size = sizeof own;
  mach_port_t control;
  int error = FORSAKABLE (file_get_translator_cntl (node, &control));

  if (error)
    return NULL;
  error = FORSAKABLE (fsys_get_options (control, &options, &size));
  drop_port (control);
  if (error || !posix_take_answer (own, sizeof own, options, &size) || size < sizeof read_only)
    return NULL;
  return memcmp (own, read_only, sizeof read_only) == 0 ? "ro"
         : memcmp (own, writable, sizeof writable) == 0 ? "rw"
                                                        : NULL;
}

/* Corrects the access in LINE, whose mount is on NODE.  Returns whether LINE has changed.  */
static bool
correct_access (char *line, mach_port_t node)
{
  static const char type[] = " netmsg r";
  char *found = strstr (line, type);
  const char *access = found && found < strchrnul (line, '\n') ? access_of (node) : NULL;

  if (!access || found[strlen (type)] == access[1] || found[strlen (type)] == '\0')
    return false;
  found[strlen (type)] = access[1];
  return true;
}

enum line_state { LINE_KEPT, LINE_CORRECTED, LINE_GONE };

/* Looks at the mount point in LINE.  The mount's host is not asked.  */
static enum line_state
check_line (char *line)
{
  char path[HURD_NAME_SIZE];
  unsigned before_ms = posix_self ()->request_limit_ms;
  enum line_state state = LINE_KEPT;
  io_statbuf_t status;
  mach_port_t node;

  if (!mount_point (line, path) || strcmp (path, "/") == 0)
    return LINE_KEPT;
  posix_self ()->request_limit_ms = MOUNT_LIMIT_MS;
  int error = lookup_from (MACH_PORT_NULL, path + 1, HURD_O_NOTRANS, 0, &node);
  if (error == 0)
    {
      error = FORSAKABLE (io_stat (node, &status));
      if (error == 0 && !(status.st_mode & (HURD_S_IATRANS | HURD_S_IPTRANS)))
        state = LINE_GONE;
      else if (error == 0 && correct_access (line, node))
        state = LINE_CORRECTED;
      drop_port (node);
    }
  posix_self ()->request_limit_ms = before_ms;
  return error == HURD_ENOENT || error == HURD_ENOTDIR ? LINE_GONE : state;
}

bool
proc_mounts_read (char *text, size_t room, size_t *used)
{
  mach_port_t table;
  bool differs = false;

  *used = 0;
  if (lookup_from (MACH_PORT_NULL, &PROC_MOUNTS[1], HURD_O_READ, 0, &table))
    return false;
  long size = read_from_start (table, text, room - 1);
  drop_port (table);
  for (long at = 0, length; at < size; at += length)
    {
      enum line_state state = check_line (text + at);

      length = strcspn (text + at, "\n") + 1;
      differs |= state != LINE_KEPT;
      if (state == LINE_GONE)
        continue;
      memmove (text + *used, text + at, length);
      *used += length;
    }
  return differs;
}
