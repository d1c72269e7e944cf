/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The requests of fs.defs that change attributes.  For a named pipe they go to its file server.  */
#include <hurd_abi.h>

#include "fs_S.h"
#include "lookups.h"

/* Returns the attributes of PORT, with a new time of change.  NULL if PORT has none.  */
static struct attributes *
begin_change (mach_port_t port)
{
  struct user *user = user_of (port);
  struct attributes *attributes = user ? socket_attributes (user->socket) : NULL;
  if (attributes)
    clock_gettime (CLOCK_REALTIME, &attributes->changed);
  return attributes;
}

kern_return_t
S_file_chmod (mach_port_t port, mach_port_t reply, mach_msg_type_name_t reply_type, mode_t mode)
{
  struct attributes *attributes = begin_change (port);
  if (!attributes)
    return HURD_EOPNOTSUPP;
  attributes->mode = mode & 07777;
  return 0;
}

kern_return_t
S_file_chown (mach_port_t port, mach_port_t reply, mach_msg_type_name_t reply_type, uid_t uid,
              gid_t gid)
{
  struct attributes *attributes = begin_change (port);
  if (!attributes)
    return HURD_EOPNOTSUPP;
  if (uid != (uid_t)-1)
    attributes->uid = uid;
  if (gid != (gid_t)-1)
    attributes->gid = gid;
  return 0;
}

static bool
time_is_valid (struct timespec time)
{
  return time.tv_nsec == HURD_UTIME_NOW || time.tv_nsec == HURD_UTIME_OMIT
         || (time.tv_nsec >= 0 && time.tv_nsec < 1000000000);
}

static void
set_time (struct timespec *time, struct timespec wanted, struct timespec now)
{
  if (wanted.tv_nsec != HURD_UTIME_OMIT)
    *time = wanted.tv_nsec == HURD_UTIME_NOW ? now : wanted;
}

kern_return_t
S_file_utimens (mach_port_t port, mach_port_t reply, mach_msg_type_name_t reply_type,
                timespec_t accessed, timespec_t modified)
{
  if (!time_is_valid (accessed) || !time_is_valid (modified))
    return HURD_EINVAL;
  struct attributes *attributes = begin_change (port);
  if (!attributes)
    return HURD_EOPNOTSUPP;
  set_time (&attributes->accessed, accessed, attributes->changed);
  set_time (&attributes->modified, modified, attributes->changed);
  return 0;
}
