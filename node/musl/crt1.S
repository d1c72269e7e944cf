/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The first instructions of every program. In a task that the kernel started, rsp points at the
   boot script's arguments. In all others it points somewhere into a usable stack. posix_start tells
   the two apart.  */
#include "../posix/include/libc_version.h"

	.text
	.globl _start
	.type _start, @function
_start:
	.byte LIBC_MARK, LIBC_VERSION
	xor %ebp, %ebp
	mov %rsp, %rdi
	lea main(%rip), %rsi
	and $-16, %rsp
	call posix_start
	hlt
	.size _start, . - _start
	.section .note.GNU-stack, "", @progbits
