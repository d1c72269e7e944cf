/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Says which read errors busybox, dash and tcc must not take for the end of their input.  */
#ifndef PORTS_LOST_INPUT_H
#define PORTS_LOST_INPUT_H

#include <errno.h>
#include <stdbool.h>
#include <unistd.h>

/* Tells whether the read of FD that has just failed leaves data unread.  Keeps errno.  */
static inline bool
input_is_lost (int fd)
{
  int error = errno;
  bool can_be_repeated = error == EINTR || error == EAGAIN;
  bool has_no_data = error == EISDIR || error == EBADF || error == EINVAL || error == EOPNOTSUPP;
  /* EIO is the usual end of a pseudo-terminal's master.  */
  bool is_lost = !can_be_repeated && !has_no_data && !isatty (fd);

  errno = error;
  return is_lost;
}

#endif
