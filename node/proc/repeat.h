/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Asks a crowded file server again.  */
#ifndef PROC_REPEAT_H
#define PROC_REPEAT_H

#include <hurd_abi.h>
#include <unistd.h>
#include "request_limit.h"

enum { REPEAT_PAUSE_US = 100000 };

/* Makes RPC, and repeats it while the server answers HURD_EUSERS.  The end of the time that
   posix_limit_all_requests has set ends the repeats.  The C library's PERSISTENT would not
   repeat at all under such a limit.  */
#define REPEATED(rpc)                                                          \
  ({                                                                           \
    int answer_;                                                               \
    while ((answer_ = (rpc)) == HURD_EUSERS && !posix_request_time_is_over ()) \
      usleep (REPEAT_PAUSE_US);                                                \
    answer_;                                                                   \
  })

#endif
