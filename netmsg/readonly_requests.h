/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The requests that readonly.c and readonly_files.c both read.  */
#ifndef NETMSG_READONLY_REQUESTS_H
#define NETMSG_READONLY_REQUESTS_H

#include "hurd_numbers.h"

#include <mach/message.h>
#include <stdint.h>

#define FLAGS_THAT_CHANGE (WIRE_O_WRITE | WIRE_O_CREAT | WIRE_O_EXCL | WIRE_O_TRUNC | WIRE_O_APPEND)
#define NAME_BYTES 1024

/* The start of dir_lookup's request: the padded name, and the flags, each after its type
   descriptor.  */
struct dir_lookup_start
{
  mach_msg_header_t header;
  mach_msg_type_t name_type;
  char name[NAME_BYTES];
  mach_msg_type_t flags_type;
  int32_t flags;
};

#endif
