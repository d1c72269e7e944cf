/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Handles Mach's notifications.  */
#include <errno.h>

#include "internal.h"

error_t
ports_request_dead_name_notification (void *object, mach_port_t name, mach_port_t *previous)
{
  mach_port_t old = MACH_PORT_NULL;
  mach_port_t notify = object ? ports_port_notify_right (object) : MACH_PORT_NULL;
  error_t error = mach_port_request_notification (mach_task_self (), name, MACH_NOTIFY_DEAD_NAME, 1,
                                                  notify, MACH_MSG_TYPE_MAKE_SEND_ONCE, &old);
  if (error)
    return error;
  if (previous)
    *previous = old;
  else if (MACH_PORT_VALID (old))
    mach_port_deallocate (mach_task_self (), old);
  return 0;
}

void __attribute__ ((weak))
ports_dead_name (void *notify, mach_port_t name)
{
}

/* Anybody can send a message that looks like a notification, and since a true one was sent, the
   port may have got a sender again.  One look at the port tells both, so that no sender comes
   between the answers.  If there are senders, ports_no_senders asks for the next notification.  */
static error_t
no_senders (struct port_info *port)
{
  mach_port_status_t status;
  error_t error = mach_port_get_receive_status (mach_task_self (), port->port_right, &status);
  if (error)
    return error;
  ports_no_senders (port, status.mps_srights ? 0 : status.mps_mscount);
  return 0;
}

static error_t
dead_name (struct port_info *port, mach_port_t name)
{
  if (!ports_port_is_notify (port))
    return EOPNOTSUPP;
  ports_dead_name (port, name);
  mach_port_deallocate (mach_task_self (),
                        name); /* the reference that came with the notification */
  return 0;
}

int
ports_notify_server (mach_msg_header_t *inp, mach_msg_header_t *outp)
{
  mig_reply_header_t *reply = (mig_reply_header_t *)outp;
  struct port_info *port;
  if (inp->msgh_id < MACH_NOTIFY_FIRST || inp->msgh_id > MACH_NOTIFY_LAST)
    return FALSE;
  /* The notifications below have no rights and no memory.  An error has the caller free those.  */
  reply->RetCode = EOPNOTSUPP;
  if (inp->msgh_bits & MACH_MSGH_BITS_COMPLEX)
    return TRUE;
  port = libports_destination (NULL, inp);
  if (port && inp->msgh_id == MACH_NOTIFY_NO_SENDERS)
    reply->RetCode = no_senders (port);
  else if (port && inp->msgh_id == MACH_NOTIFY_DEAD_NAME
           && inp->msgh_size >= sizeof (mach_dead_name_notification_t))
    reply->RetCode = dead_name (port, ((mach_dead_name_notification_t *)inp)->not_port);
  else if (port && inp->msgh_id == MACH_NOTIFY_SEND_ONCE)
    reply->RetCode = 0;
  if (port)
    ports_port_deref (port);
  return TRUE;
}
