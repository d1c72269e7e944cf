/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Touches memory that may be missing: a program named its address, or another task provided it.

   Only the functions below touch such memory.  A fault in one of them makes it return an error, and
   nothing else happens.  They wait for the memory's pager without a limit.  */
#ifndef POSIX_GUARD_H
#define POSIX_GUARD_H

#include <stdbool.h>
#include <stddef.h>
#include <mach/port.h>

/* Copies SIZE bytes.  Returns how many bytes at the end were not copied, so 0 is success.  */
size_t posix_guarded_copy (void *to, const void *from, size_t size);

/* Copies the SIZE bytes of a call's result to the program's buffer TO.  Returns SIZE or
   -EFAULT.  */
long posix_guarded_result (void *to, const void *from, size_t size);

/* Tells whether the program's SIZE bytes at ADDRESS reach into the pages of the NEW_SIZE bytes at
   NEW, which the running call has just got from the kernel.  The program's buffer then has a hole,
   which the kernel has filled.  No fault would show that.  */
bool posix_has_hole (const void *address, size_t size, const void *new, size_t new_size);
/* The same for the first SIZE bytes of PARTS, which have at least that many.  */
struct iovec;
bool posix_parts_have_hole (const struct iovec *parts, size_t size, const void *new,
                            size_t new_size);

/* Moves the *SIZE bytes that a MIG stub has received at DATA to OWN, the buffer that the stub was
   given.  Cuts them to ROOM bytes, and frees other memory.  False: the server's pager has
   failed.  */
bool posix_take_answer (void *own, size_t room, void *data, unsigned *size);

/* Tell whether a byte at ADDRESS can be read or written.  posix_guarded_write changes no byte, but
   makes the task's own copy of a copy-on-write page.  */
bool posix_guarded_read (const void *address);
bool posix_guarded_write (void *address);

/* Tell whether every page of the SIZE bytes at ADDRESS can be read or written.  They stop at the
   first one that cannot.  */
bool posix_guarded_read_all (const void *address, size_t size);
bool posix_guarded_write_all (void *address, size_t size);

/* These call anonymous_now and anonymous_after_write (mach/anonymous.h), for the rest of the C
   library.  */
bool posix_is_anonymous (const void *address, size_t size);
bool posix_writes_are_private (const void *address, size_t size);

/* Tells whether the string at ADDRESS can be read up to its end, or up to SIZE bytes.  A longer
   string counts as good; the caller will find it too long.  */
bool posix_guarded_string (const char *address, size_t size);

/* (pointers.c) Tells whether the memory exists that the arguments of system call NUMBER point
   to.  */
bool posix_pointers_are_good (long number, const long arguments[6]);
/* (pointers.c) Tells whether the first byte of each of the COUNT parts can be read or, if WRITTEN,
   written.  */
bool posix_parts_are_there (const struct iovec *parts, int count, bool written);

/* For the thread that receives exceptions.  If THREAD has faulted in one of the functions above,
   makes that function return its error, and returns true.  Otherwise returns false.  */
bool posix_guard_recover (mach_port_t thread);

#endif
