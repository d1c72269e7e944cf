/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Stands in for operation.c in tests where no request waits.  */
#include "socket.h"

void
socket_wake_later (struct socket *socket)
{
}
void
socket_wake_forget (struct socket *socket)
{
}
void
operations_cancel (struct socket *socket, struct user *user, kern_return_t code)
{
}
