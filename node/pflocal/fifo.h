/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Named pipes.

   The file server has an address for each pipe that is in use, and gets an end of the pipe from it
   with fsys_getroot.  That end is closed.  The program opens it with dir_lookup, which waits for
   the other side.  So the program waits for this server, and a signal can end the wait.  */
#ifndef PFLOCAL_FIFO_H
#define PFLOCAL_FIFO_H

#include <time.h>

#include "socket.h"

struct fifo
{
  unsigned references; /* by its address and its ends */
  struct channel *channel;
  unsigned readers, writers;           /* ends that are open now */
  unsigned readers_ever, writers_ever; /* how many ends were ever opened */
  struct timespec read, written;       /* when data last moved; 0 before that.  See S_io_stat */
};

/* A socket that is an end of a named pipe has this in addition.  */
struct fifo_end
{
  struct fifo *fifo; /* one reference */
  mach_port_t file;  /* a send right to the pipe's file, with the program's permissions */
  int modes;         /* HURD_O_READ and HURD_O_WRITE, as far as the program may use them */
  bool open;
  unsigned others_seen; /* how many openings of the other side came before this end */
};

/* Drops one reference.  */
void fifo_drop (struct fifo *fifo);

/* Makes a closed end of the pipe at ADDRESS, for a program that may use it in MODES.  The caller
   owns the reference *MADE.  On success the end owns the right FILE.  */
error_t fifo_end_make (struct address *address, mach_port_t file, int modes, bool restricted,
                       struct socket **made);

/* Opens another end of the pipe of CLOSED, in the modes of FLAGS.  The caller owns the reference
   *MADE.  HURD_EACCES if CLOSED does not permit the modes.  HURD_ENXIO if the pipe has no reader
   and FLAGS do not permit waiting.  */
error_t fifo_end_open (const struct socket *closed, int flags, struct socket **made);

/* Tells whether the other side was open at some time since END was opened.  */
bool fifo_other_side_came (const struct socket *end);

/* Closes the end SOCKET, and frees its struct fifo_end.  */
void fifo_end_free (struct socket *socket);

/* ---- calls_fifo.c */

/* Serves fsys_getroot of a pipe's address.  *PORT is a receive right, from which the reply makes a
   send right to a closed end.  On success the end owns FILE.  */
error_t fifo_get_end (struct address *address, mach_port_t file, int flags, bool restricted,
                      retry_type *retry, mach_port_t *port, mach_msg_type_name_t *type);

/* Tells whether REQUEST, which END has received, is meant for the file server.  */
bool fifo_passes_on (const struct socket *end, mach_msg_id_t request);

/* Forwards REQUEST to the pipe's file, with the right to reply.  All rights in REQUEST are
   moved.  After an error REQUEST still has its rights.  HURD_EUSERS: the file's queue is full.
   HURD_E2BIG: REQUEST has a long array of rights, so the kernel might take only a part.  */
error_t fifo_pass_on (const struct socket *end, mach_msg_header_t *request);

#endif
