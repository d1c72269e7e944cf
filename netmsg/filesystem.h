/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests to a file system as a whole. netmsg answers them in two programs: for a mounted HOST,
   and for the server's own node at /servers/netmsg.  */
#ifndef NETMSG_FILESYSTEM_H
#define NETMSG_FILESYSTEM_H

#include <hurd/hurd_types.h>
#include <mach/message.h>
#include <mach/port.h>
#include <stdbool.h>

/* The user for whom a root is requested.  */
struct requester
{
  const unsigned *uids, *gids;
  unsigned uid_count, gid_count;
  bool administrator; /* uid 0 is among them, without WIRE_UID_READER */
  bool reads_as_root; /* both are among them */
  bool only_reads;    /* WIRE_GID_READERS is among the groups */
  int flags;          /* how to open the root: WIRE_O_...  */
};

/* The result of a lookup, as dir_lookup returns it.  */
struct opened
{
  retry_type retry;
  char *name; /* buffer of the reply's string_t */
  mach_port_t file;
  mach_msg_type_name_t type;
};

struct file_system
{
  /* Opens the root.  On success the function owns DOTDOT.  OPENED says at first that nothing is
     left to look up.  */
  kern_return_t (*root) (mach_port_t control, mach_port_t dotdot, const struct requester *requester,
                         struct opened *opened);
  kern_return_t (*sync) (int wait, int children);
  const char *host;           /* the program's argument; NULL: none */
  const char *_Atomic access; /* a further option for fsys_get_options; NULL: none */
};

/* The file system that fsys_server answers for.  Set it before the first request.  */
extern const struct file_system *file_system;

/* Returns whether MIG's server code may see the request.  If not, answer that there is no such
   call.  MIG's code computes with the counts in a message, and a count of 2^30 words overflows to 0
   bytes, so the next item is read from a wrong place.  The kernel does not check a message that is
   marked as simple, so such a message may have an address where data should be.  Memory that comes
   out of line may belong to a pager that never supplies it.  No request here needs any:  MIG sends
   up to 512 user ids inline.  */
bool request_is_sound (const mach_msg_header_t *request);

/* Makes REPLY refuse REQUEST, until a MIG stub writes another answer.  A reply right that is no
   send-once right is destroyed, because its port may be full for ever.  The mach_msg_server of
   glibc does neither, so each demultiplexer calls this first.  */
void request_begin (mach_msg_header_t *request, mach_msg_header_t *reply);

/* Generated from fsys.defs and netmsg.defs.  */
boolean_t fsys_server (mach_msg_header_t *request, mach_msg_header_t *reply);
boolean_t netmsg_server (mach_msg_header_t *request, mach_msg_header_t *reply);

#endif
