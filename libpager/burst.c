/* SPDX-License-Identifier: GPL-2.0-or-later */
/* When the last mapping of an object ends, the kernel sends one message for each changed page.  It
   ignores the limit of the port's queue.  A port set has only one queue, so all other pagers of the
   bucket would wait behind such a burst.

   So the port leaves the set and takes its messages along.  A thread of its own receives them, and
   then puts the port back.  Only one thread receives at a time, which keeps their order.  */
#include "libpager/internal.h"

#include "mach/reply.h"

enum { BURST_MESSAGES = 32 }; /* more than the limit of a queue admits */

static boolean_t
demultiplex (mach_msg_header_t *request, mach_msg_header_t *reply)
{
  *(mig_reply_header_t *)reply
      = reply_with_code (request->msgh_id, request->msgh_remote_port,
                         MACH_MSGH_BITS_REMOTE (request->msgh_bits), MIG_BAD_ID);
  return pager_demuxer (request, reply);
}

void
burst_allow (struct pager_requests *requests, unsigned count)
{
  pthread_mutex_lock (&requests->lock);
  requests->bursts_left += count;
  pthread_mutex_unlock (&requests->lock);
}

static bool
take_allowance (struct pager_requests *requests)
{
  pthread_mutex_lock (&requests->lock);
  bool allowed = requests->bursts_left > 0;
  requests->bursts_left -= allowed;
  pthread_mutex_unlock (&requests->lock);
  return allowed;
}

static void
end_burst (struct pager *pager)
{
  mach_port_t port = pager->burst;
  pager->burst = MACH_PORT_NULL;
  mach_port_move_member (mach_task_self (), port, pager->requests->bucket->portset);
  mach_port_deallocate (mach_task_self (), port);
  burst_allow (pager->requests, 1);
  ports_port_deref (pager);
}

static void *
receive_burst (void *argument)
{
  struct pager *pager = argument;
  struct pager_requests *requests = pager->requests;
  mach_msg_server_timeout (demultiplex, 0, pager->burst, MACH_RCV_TIMEOUT, 0);
  requests_receive_begin (requests);
  engine_enter (pager);
  engine_leave (pager); /* writes the last pages */
  requests_receive_end (requests);
  end_burst (pager);
  return NULL;
}

void
burst_look (struct pager *pager, mach_port_seqno_t number)
{
  mach_port_status_t status;
  if (pager->burst || (number + 1) % BURST_MESSAGES
      || mach_port_get_receive_status (mach_task_self (), pager->port.port_right, &status)
      || status.mps_msgcount < BURST_MESSAGES || !take_allowance (pager->requests))
    return;
  pager->burst = ports_get_send_right (pager);
  ports_port_ref (pager);
  if (!pager->burst || mach_port_move_member (mach_task_self (), pager->burst, MACH_PORT_NULL)
      || requests_thread (receive_burst, pager))
    end_burst (pager);
}
