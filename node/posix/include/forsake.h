/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests that end without their answer.  A request that only looks something up can be made
   again, so nobody has to wait for a server that does not answer.  */
#ifndef FORSAKE_H
#define FORSAKE_H

struct posix_thread;

/* From now on the calling thread gives up a request half a second after posix_interrupt, or a
   signal, if the server does not end it.  A call that began again waits up to 8 s.  Returns the
   thread.  */
struct posix_thread *posix_forsaking_begin (void);
/* Ends that.  ERROR is the result of the request.  Returns HURD_EINTR if it was given up, and ERROR
   otherwise.  */
int posix_forsaking_end (int error);

/* Makes TARGET's present or next interruptible call return EINTR.  The caller makes sure that
   TARGET does not end meanwhile.  */
void posix_interrupt (struct posix_thread *target);

#endif
