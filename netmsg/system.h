/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The system for which netmsg is built: a GNU/Hurd, or the bare node.  */
#ifndef NETMSG_SYSTEM_H
#define NETMSG_SYSTEM_H

#include <features.h>

#ifdef __GLIBC__
#define ON_HURD 1
#else
#define ON_HURD 0
#endif

#endif
