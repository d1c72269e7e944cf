/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The version of the messages between the C library and a node's servers.  Programs are linked
   statically, so a program from another node can have another one.  The exec server refuses it.

   A program's first instruction has 8 bytes and does nothing.  Its last byte is the version.  An
   ELF note would not do, because tcc's linker makes no segment for notes.  */
#ifndef POSIX_LIBC_VERSION_H
#define POSIX_LIBC_VERSION_H

#define LIBC_MARK 0x0f, 0x1f, 0x84, 0x00, 0x44, 0x72, 0x76 /* nopl, and "Drv" */
#define LIBC_VERSION 7 /* raise it when a change of the servers breaks older programs */

#endif
