/* SPDX-License-Identifier: GPL-2.0-or-later */
/* For the messages that the C library builds without MIG.  */
#ifndef POSIX_INLINE_TYPE_H
#define POSIX_INLINE_TYPE_H

#include <mach.h>

/* Returns the type of an inline item with NUMBER elements.  Each is a NAME, and has BITS.  */
static inline mach_msg_type_t
inline_type (unsigned name, unsigned bits, unsigned number)
{
  return (mach_msg_type_t){
    .msgt_name = name, .msgt_size = bits, .msgt_number = number, .msgt_inline = TRUE
  };
}

#endif
