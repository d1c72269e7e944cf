/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef TMPFS_FSYS_OPTIONS_H
#define TMPFS_FSYS_OPTIONS_H

#include "objects.h"

/* The options that are to change.  The others are 0.  */
struct options
{
  uint64_t bytes_max;
  bool debug, no_promises;
};

/* Writes the options to the reply's own buffer *DATA, which has *COUNT bytes.  Each is a string
   that ends with a zero byte.  */
error_t options_reply (data_t *data, mach_msg_type_number_t *count);
/* Notes one option of the command line or of fsys_set_options in OPTIONS.  EINVAL: it does not
   exist, or has a wrong value.  */
error_t options_parse (struct options *options, const char *option);
/* The same for the NUMBER of --max-bytes, which the Hurd's tmpfs takes alone.  */
error_t options_parse_size (struct options *options, const char *number);
/* Sets all of OPTIONS, or none.  ENOSPC: the disk holds more than its new size.  */
error_t options_apply (const struct options *options);
/* Opens the root for IDS.  ROOT_PARENT is a send right to the directory above; it is consumed in
   any case.  */
error_t root_open (mach_port_t root_parent, struct ids *ids, int flags, mach_port_t *port,
                   mach_msg_type_name_t *type);

#endif
