/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hurd_numbers.h"

#include <stddef.h>
#include <stdio.h>

static const struct
{
  int code;
  const char *text;
} texts[] = {
  { 0, "success" },
  { WIRE_EPERM, "not permitted" },
  { WIRE_ENOENT, "no such file or directory" },
  { WIRE_EIO, "input/output error" },
  { WIRE_ENXIO, "no such device or address" },
  { WIRE_ERRNO (13), "permission denied" },
  { WIRE_EBUSY, "busy" },
  { WIRE_EEXIST, "exists" },
  { WIRE_ENOTDIR, "not a directory" },
  { WIRE_EROFS, "read-only" },
  { WIRE_EOPNOTSUPP, "not supported" },
  { WIRE_ERRNO (48), "address in use" },
  { WIRE_ESHUTDOWN, "it is stopping" },
  { WIRE_ERRNO (60), "timed out" },
  { WIRE_EHOSTDOWN, "host is down" },
  { 0x10000003, "the server is gone" },     /* MACH_SEND_INVALID_DEST */
  { -308, "the server is gone" },           /* MIG_SERVER_DIED */
  { -303, "not understood by the server" }, /* MIG_BAD_ID */
};

const char *
wire_error_text (int code)
{
  static thread_local char number[32];

  for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++)
    if (texts[i].code == code)
      return texts[i].text;
  snprintf (number, sizeof number, "error %#x", (unsigned)code);
  return number;
}
