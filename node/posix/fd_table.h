/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The inside of the descriptor table, for fd.c and fd_inherit.c.  Other files use files.h.  */
#ifndef POSIX_FD_TABLE_H
#define POSIX_FD_TABLE_H

#include "files.h"

struct descriptor
{
  struct open_port *open_port; /* NULL if the descriptor is free */
  bool close_on_exec;
};

struct fd_table
{
  posix_lock_t lock;
  /* The highest places that were ever in use, plus 1.  Most programs use few.  Each page of the
     arrays that is touched costs a page fault, after each fork and each exec.  */
  int fds_end, open_ports_end;
  unsigned serial; /* of the newest open port */
  int reserved;    /* so many free descriptors are kept for threads that have called fd_reserve */
  struct descriptor fds[FD_MAX];
  struct open_port open_ports[FD_MAX + OPEN_PORTS_SPARE];
};

extern struct fd_table fd_table;

/* For these two functions, the caller holds the table's lock or is the only thread.  */
/* Returns a new open port with one reference, which takes the send right PORT over.  NULL: the
   table is full, and PORT stays the caller's.  */
struct open_port *fd_table_add_port (mach_port_t port);
/* Makes FD stand for OPEN_PORT, and takes one reference over.  If FD was open, its old reference
   becomes the caller's.  */
void fd_table_set (int fd, struct open_port *open_port, bool close_on_exec);

#endif
