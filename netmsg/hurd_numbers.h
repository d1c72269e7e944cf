/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The Hurd's numbers that netmsg writes into messages or reads from them.

   They are part of the messages' format.  The C library of the bare node has other numbers for
   errno and open flags, and netmsg is built for both, so they stand here.  */
#ifndef NETMSG_HURD_NUMBERS_H
#define NETMSG_HURD_NUMBERS_H

#define WIRE_ERRNO(n) ((int)((0x10u << 26) | (n)))
#define WIRE_EPERM WIRE_ERRNO (1)
#define WIRE_ENOENT WIRE_ERRNO (2)
#define WIRE_EIO WIRE_ERRNO (5)
#define WIRE_ENOMEM WIRE_ERRNO (12)
#define WIRE_EBUSY WIRE_ERRNO (16)
#define WIRE_EEXIST WIRE_ERRNO (17)
#define WIRE_EXDEV WIRE_ERRNO (18)
#define WIRE_EINVAL WIRE_ERRNO (22)
#define WIRE_EROFS WIRE_ERRNO (30)
#define WIRE_EAGAIN WIRE_ERRNO (35)
#define WIRE_EOPNOTSUPP WIRE_ERRNO (45)
#define WIRE_EHOSTDOWN WIRE_ERRNO (64)

#define WIRE_O_READ 0x0001
#define WIRE_O_WRITE 0x0002
#define WIRE_O_EXEC 0x0004
#define WIRE_O_NONBLOCK 0x0008
#define WIRE_O_CREAT 0x0010
#define WIRE_O_EXCL 0x0020
#define WIRE_O_NOLINK 0x0040
#define WIRE_O_NOTRANS 0x0080
#define WIRE_O_APPEND 0x0100
#define WIRE_O_TRUNC 0x10000
#define WIRE_O_IGNORE_CTTY 0x80000
#define WIRE_O_NOFOLLOW 0x100000
#define WIRE_O_DIRECTORY 0x200000
#define WIRE_O_CLOEXEC 0x400000

#define WIRE_S_IPTRANS 010000000 /* in st_mode: the file has a passive translator, */
#define WIRE_S_IATRANS 020000000 /* ... an active one */

#define WIRE_LOCK_EX 2 /* file_lock's flag */
#define WIRE_F_WRLCK 2 /* file_record_lock's kind of lock */
#define WIRE_F_GETLK64 10

/* Returns a short English phrase for an error code of an RPC, never NULL.  */
const char *wire_error_text (int code);

#endif
