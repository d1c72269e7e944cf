/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef TMPFS_FSYS_OPTIONS_H
#define TMPFS_FSYS_OPTIONS_H

#include "objects.h"

/* Writes the options to the reply's own buffer *DATA, which has *COUNT bytes.  Each is a string
   that ends with a zero byte.  */
error_t options_reply (data_t *data, mach_msg_type_number_t *count);
/* Sets one option, from the command line or from fsys_set_options.  EINVAL if it does not
   exist.  */
error_t option_take (const char *option);
/* The same for the NUMBER of --max-bytes, which the Hurd's tmpfs takes alone.  */
error_t option_take_size (const char *number);
/* Opens the root for IDS.  ROOT_PARENT is a send right to the directory above; it is consumed in
   any case.  */
error_t root_open (mach_port_t root_parent, struct ids *ids, int flags, mach_port_t *port,
                   mach_msg_type_name_t *type);

#endif
