/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Messages to any port of the node's server of local sockets, from MIG's checks to the reply.
   When the clients are gone, no socket, waiting request, right or page is left.

   Input: steps of machine/client.h.  Time passes only by them.  */
#include <stdlib.h>
#include <string.h>

#include "core/base/status.h"
#include "fuzz/machine/client.h"
#include "fuzz/machine/clock.h"
#include "fuzz/machine/memory.h"
#include "fuzz/machine/ports.h"

void end_server (int status);

#define main pflocal_main
#define exit end_server
#include "node/pflocal/main.c"
#include "socket_S.h"
#undef main
#undef exit

int LLVMFuzzerTestOneInput (const uint8_t *data, size_t size);

enum { STEPS_MAX = 64, ID_GOAWAY = 22001, ID_INTERRUPT = 33000 };
enum event { EVENT_TIME, EVENT_DROP, EVENT_CLIENT_DIES, EVENTS };

static struct client client;
static bool passed_on; /* since the last step */
static union
{
  mach_msg_header_t head;
  char bytes[PFLOCAL_REQUEST_BYTES_MAX];
} reply;

/* --- Around the server ------------------------------------------------------------------------ */

void
end_server (int status)
{
  abort ();
}
kern_return_t
task_get_special_port (mach_port_t task, int which, mach_port_t *port)
{
  return KERN_FAILURE;
}

kern_return_t
fsys_startup (mach_port_t bootstrap, int flags, mach_port_t control, mach_msg_type_name_t kind,
              mach_port_t *node)
{
  return KERN_FAILURE;
}

/* The server of a pipe's file gets REQUEST and answers nothing.  */
static void
pass_on (mach_msg_header_t *request)
{
  mach_port_deallocate (mach_task_self (), request->msgh_local_port);
  request->msgh_bits &= MACH_MSGH_BITS_COMPLEX;
  mach_msg_destroy (request);
  passed_on = true;
}

/* Takes replies that the server sends without a receive, and requests that it passes on.  */
mach_msg_return_t
mach_msg (mach_msg_header_t *message, mach_msg_option_t option, mach_msg_size_t send_size,
          mach_msg_size_t receive_size, mach_port_t receive_name, mach_msg_timeout_t timeout,
          mach_port_t notify)
{
  dr_assert (option == (MACH_SEND_MSG | MACH_SEND_TIMEOUT) && send_size == message->msgh_size);
  if (MACH_MSGH_BITS_REMOTE (message->msgh_bits) != MACH_MSG_TYPE_COPY_SEND
      || message->msgh_id != current_request.id)
    return client_reply (&client, message);
  pass_on (message);
  return MACH_MSG_SUCCESS;
}

/* --- Turns of the server's loop --------------------------------------------------------------- */

static void
serve_request (mach_msg_header_t *request)
{
  static mach_port_seqno_t seqno;
  current_request = (struct current_request){ request->msgh_id, ++seqno };
  bool answered = demultiplex (request, &reply.head);
  if (settle (request, &reply.head, answered) && client_reply (&client, &reply.head))
    mach_msg_destroy (&reply.head);
  settle_all ();
}

static void
happen (const struct client_order *order)
{
  switch (order->routine % EVENTS)
    {
    case EVENT_TIME:
      machine_now_ms += (uint64_t)order->to * order->to;
      parked_next_timeout_ms ();
      settle_all ();
      break;
    case EVENT_DROP:
      client_drop (&client, order->to);
      break;
    case EVENT_CLIENT_DIES:
      client_forget_replies (&client);
      break;
    }
}

static void
step (const struct client_order *order)
{
  static const mach_msg_id_t first[]
      = { 26000, 21000, 22000, ID_INTERRUPT, 20000, MACH_NOTIFY_FIRST };
  mach_msg_id_t id = first[order->subsystem % 6] + order->routine % 40;
  passed_on = false;
  if (order->bits & CLIENT_EVENT)
    happen (order);
  else if (id == ID_GOAWAY) /* a holder of the control port may end the server */
    return;
  else if (client_send (&client, order, id))
    serve_request (&client.message.head);
  client_notifications (objects_receive_set (), serve_request);
  /* These calls get no reply.  */
  dr_assert (client_unanswered (&client) == 0 || passed_on || id == ID_INTERRUPT
             || (id >= MACH_NOTIFY_FIRST && id <= MACH_NOTIFY_LAST));
}

/* --- The server's beginning and end ----------------------------------------------------------- */

static void
give_counter (int kind)
{
  mach_port_t port;
  mach_msg_type_name_t type;
  dr_assert (S_socket_create (family.port, MACH_PORT_NULL, 0, TYPE_COUNTER, kind, &port, &type)
             == 0);
  client_give (&client, port, MK_MAKE_SEND);
}

static void
begin (void)
{
  struct mk *kernel = machine_ports_begin ();
  machine_memory_begin (0);
  machine_now_ms = 1000;
  dr_assert (objects_open () == 0 && object_make (&control, OBJECT_CONTROL, false) == 0
             && object_make (&family, OBJECT_FAMILY, false) == 0
             && object_make (&restricted_family, OBJECT_FAMILY, false) == 0);
  client_begin (&client, kernel);
  client_give (&client, family.port, MK_MAKE_SEND);
  client_give (&client, control.port, MK_MAKE_SEND);
  give_counter (HURD_COUNTER_SEMAPHORE);
  give_counter (HURD_COUNTER_MONOTONIC);
}

static void
end (void)
{
  client_end (&client);
  for (int i = 0; i < 4; i++)
    {
      client_notifications (objects_receive_set (), serve_request);
      settle_all ();
    }
  dr_assert (parked_sweep () == 0);
  client_notifications (objects_receive_set (), serve_request);
  object_destroy (&control);
  object_destroy (&family);
  object_destroy (&restricted_family);
  mk_mod_refs (machine_task (), objects_receive_set (), MK_PORT_SET, -1);
  machine_end ();
}

int
LLVMFuzzerTestOneInput (const uint8_t *data, size_t size)
{
  begin ();
  client_steps (&client, data, size, STEPS_MAX, step);
  end ();
  return 0;
}
