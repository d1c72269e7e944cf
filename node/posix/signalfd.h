/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef POSIX_SIGNALFD_H
#define POSIX_SIGNALFD_H

#include "files.h"

/* A descriptor of signalfd.  */
struct signal_reader;

/* Wakes the readers of SIGNALS that are pending: for the process, for this thread, or in OF_OTHERS
   for another thread.  The caller has no locks.  */
void signalfd_tell (unsigned long signals, unsigned long of_others);
/* Tells whether OPEN_PORT is a signalfd, and has no signal for this thread.  Its counter can be
   ready all the same, as after sigwait.  */
bool signalfd_is_empty (const struct open_port *open_port);
/* Takes pending signals, and writes as many to BUFFER as fit in SIZE bytes.  Returns the number of
   bytes or -errno.  */
long signalfd_take (struct signal_reader *reader, char *buffer, size_t size);
/* The last descriptor was closed.  */
void signalfd_free (struct signal_reader *reader);
/* Gives a fork's child counters of its own.  */
void signalfd_after_fork (void);

#endif
