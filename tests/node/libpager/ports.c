/* SPDX-License-Identifier: GPL-2.0-or-later */
/* libports gives a message only to the object that it was sent to, and keeps an object for a
   promised send right.  */
#include <errno.h>
#include <hurd/ports.h>
#include "tests/node/posix/check.h"
#include "tests/node/posix/silent.h"

enum { PLAIN_ID = 1000, ENDING_ID, WITH_MEMORY_ID, LATE_ID };

static struct port_class *class;
static struct port_bucket *bucket;
static struct port_info *ending, *heir;
static mach_port_t stranger; /* not a port of libports */
static void *last_cleaned;
static _Atomic bool late_one_came;

static void
clean (void *port)
{
  last_cleaned = port;
}

static struct port_info *
new_port (void)
{
  struct port_info *port;
  ports_create_port (class, bucket, sizeof *port, &port);
  return port;
}

int __real_mach_msg_request_is_here (mach_msg_header_t *request, mach_port_holder_t hold);
int __wrap_mach_msg_request_is_here (mach_msg_header_t *request, mach_port_holder_t hold);

/* The server's loop calls this before libports sees REQUEST.  Any other thread could end the port
   at that moment.  */
int
__wrap_mach_msg_request_is_here (mach_msg_header_t *request, mach_port_holder_t hold)
{
  if (request->msgh_id == ENDING_ID)
    {
      ports_destroy_right (ending);
      heir = new_port ();
    }
  else if (request->msgh_id == WITH_MEMORY_ID)
    {
      ports_destroy_right (ending);
      stranger = mach_reply_port ();
    }
  return __real_mach_msg_request_is_here (request, hold);
}

static int
accept_all (mach_msg_header_t *request, mach_msg_header_t *reply)
{
  ((mig_reply_header_t *)reply)->RetCode = KERN_SUCCESS;
  if (request->msgh_id == LATE_ID)
    late_one_came = true;
  ports_notify_server (request, reply);
  return TRUE;
}

static void *
serve (void *unused)
{
  ports_manage_port_operations_one_thread (bucket, accept_all, 0);
  return NULL;
}

/* Sends PORT the request ID, and returns the server's code.  */
static error_t
ask (const struct port_info *port, mach_msg_id_t id)
{
  mig_reply_header_t message = {
    .Head = { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_MAKE_SEND, MACH_MSG_TYPE_MAKE_SEND_ONCE),
              .msgh_remote_port = port->port_right,
              .msgh_local_port = mig_get_reply_port (),
              .msgh_id = id },
  };
  return mach_msg (&message.Head, MACH_SEND_MSG | MACH_RCV_MSG, sizeof message.Head, sizeof message,
                   mig_get_reply_port (), 0, MACH_PORT_NULL)
             ?: message.RetCode;
}

static void
test_reused_name (void)
{
  ending = new_port ();
  mach_port_t name = ending->port_right;
  error_t error = ask (ending, ENDING_ID);
  check (heir->port_right == name, "a new port gets the name of an ended one", "it has another");
  check (error == EOPNOTSUPP, "... but not its last request", "code %d", error);
  error = ask (heir, PLAIN_ID);
  check (!error, "... and serves its own", "code %d", error);
}

/* Sends the port NAME the request ID with a byte of MEMORY.  Makes no send right.  */
static void
send_memory (mach_port_t name, mach_msg_id_t id, const char *memory)
{
  struct
  {
    mach_msg_header_t head;
    mach_msg_type_t type;
    const char *memory;
  } request = {
    .head
    = { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_MAKE_SEND_ONCE, 0) | MACH_MSGH_BITS_COMPLEX,
        .msgh_remote_port = name,
        .msgh_id = id },
    .type = { .msgt_name = MACH_MSG_TYPE_CHAR, .msgt_size = 8, .msgt_number = 1 },
    .memory = memory,
  };
  mach_msg (&request.head, MACH_SEND_MSG, sizeof request, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
}

/* The server's loop needs a send right to the port of such a request.  */
static void
test_request_with_memory (void)
{
  struct port_info *other = new_port ();
  mach_port_status_t status;

  ending = new_port ();
  mach_port_t name = ending->port_right;
  send_memory (name, WITH_MEMORY_ID, "");
  ask (other, PLAIN_ID);
  check (stranger == name, "a plain port gets the name of an ended one", "it has another");
  check (!mach_port_get_receive_status (mach_task_self (), stranger, &status)
             && status.mps_mscount == 0,
         "... and the server makes no right to it", "it did");
}

/* Sends the port NAME a request that the server puts aside.  Returns when all that follows from it
   is served.  OTHER is any other port.  */
static void
send_late_memory (mach_port_t name, struct port_info *other)
{
  mach_port_t kernel;

  send_memory (name, LATE_ID, map_silent (silent_port (), &kernel));
  ask (other, PLAIN_ID);
  supply_zeroes (kernel);
  for (int ms = 0; ms < SILENT_LIMIT_MS && !late_one_came; ms += SILENT_LOOK_MS)
    usleep (SILENT_LOOK_MS * 1000);
  check (late_one_came, "a request with late memory is served", "it is not");
  ask (other, PLAIN_ID);
}

/* `ask' makes a send right that libports does not count.  */
static void
test_promised_right (void)
{
  struct port_info *port = new_port (), *other = new_port ();
  ask (port, PLAIN_ID);
  mach_port_t name = ports_get_right (port);
  ports_port_deref (port);
  ask (other, PLAIN_ID); /* waits behind any notification */
  check (last_cleaned != port, "an object waits for a promised send right", "it has ended");
  send_memory (name, PLAIN_ID, "");
  ask (other, PLAIN_ID); /* waits behind that request, */
  ask (other, PLAIN_ID); /* and behind its notification */
  check (last_cleaned != port, "... also after the loop has held its port", "it has ended");
  send_late_memory (name, other);
  check (last_cleaned != port, "... and after a request has waited for memory", "it has ended");
  mach_port_insert_right (mach_task_self (), name, name, MACH_MSG_TYPE_MAKE_SEND);
  mach_port_deallocate (mach_task_self (), name);
  ask (other, PLAIN_ID);
  check (last_cleaned == port, "... and ends with that right", "it stays");
}

int
main (void)
{
  pthread_t thread;

  class = ports_create_class (clean, NULL);
  bucket = ports_create_bucket ();
  pthread_create (&thread, NULL, serve, NULL);
  test_reused_name ();
  test_request_with_memory ();
  test_promised_right ();
  return check_result ("libports");
}
