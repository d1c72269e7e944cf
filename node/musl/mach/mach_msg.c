/* SPDX-License-Identifier: GPL-2.0-or-later */
/* mach_msg repeats the trap after an interruption that does not concern the caller. When a signal
   interrupts a request, mach_msg asks the server to end the request.  */
#include <mach.h>
#include <stdbool.h>
#include "posix_thread.h"

enum { INTERRUPT_OPERATION_ID = 33000 }; /* interrupt.defs */
enum { PORT_DESTROY_ID = 3205 };         /* mach_port.defs */
enum { REQUEST = MACH_SEND_MSG | MACH_RCV_MSG };
enum { NS_PER_MS = 1000000 };

vm_size_t vm_page_size = 4096;

bool posix_signals_deliverable (void);
bool signals_take (void *registers);

/* Returns whether the call returns to its caller after an interruption. Only an interruptible call
   does (see posix_thread.h); all others must not lose their message or reply.  */
static bool
wanted_back (struct posix_thread *self)
{
  return self->interruptible && self->interrupted;
}

/* Makes AWAITED the thread's reply port again, and destroys the one that has replaced it.  The
   request asks for no answer, because that would need one more reply port.  */
void
posix_restore_reply_port (struct posix_thread *self, mach_port_t awaited)
{
  struct
  {
    mach_msg_header_t head;
    mach_msg_type_t type;
    mach_port_t name, padding;
  } destroy = {
    .head = { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, 0),
              .msgh_size = sizeof destroy,
              .msgh_remote_port = mach_task_self (),
              .msgh_id = PORT_DESTROY_ID },
    .type = { .msgt_name = MACH_MSG_TYPE_PORT_NAME,
              .msgt_size = 32,
              .msgt_number = 1,
              .msgt_inline = TRUE },
    .name = self->reply_port,
  };

  self->reply_port = awaited;
  if (destroy.name != MACH_PORT_NULL)
    mach_msg (&destroy.head, MACH_SEND_MSG, sizeof destroy, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
}

/* Reads the monotonic clock while a reply is awaited.  The clock may need a request.  */
static long
now_ns (void)
{
  struct posix_thread *self = posix_self ();
  const mach_port_t awaited = self->reply_port;
  long ns;

  self->reply_port = MACH_PORT_NULL;
  ns = posix_tick_without_files_ns ();
  posix_restore_reply_port (self, awaited);
  return ns;
}

/* Returns the milliseconds until the monotonic time END_NS; 0 if that has passed.  */
static mach_msg_timeout_t
left_ms (long end_ns)
{
  const long left_ns = end_ns - now_ns ();

  return left_ns > 0 ? (left_ns + NS_PER_MS - 1) / NS_PER_MS : 0;
}

static long
end_after (mach_msg_timeout_t ms)
{
  return now_ns () + (long)ms * NS_PER_MS;
}

/* Runs handlers while a reply is awaited.  Requests of the handlers use another reply port.
   *RESTART becomes false if a handler wants the interrupted call to end.
   Returns false in the child of a handler's fork.  The reply goes to the parent, so the child must
   neither await it nor repeat the request.  */
static bool
run_handlers (struct posix_thread *self, bool *restart)
{
  mach_port_t awaited = self->reply_port;
  struct open_port *in_use = self->in_use;
  int forsakes = self->forsakes;
  const unsigned forks = self->forks;
  struct late_request outer = self->late;

  self->reply_port = MACH_PORT_NULL;
  self->forsakes = 0;
  if (self->in_system)
    self->late = (struct late_request){ (unsigned long)__builtin_frame_address (0), awaited, in_use,
                                        outer.frame };
  *restart = signals_take (NULL);
  self->call_is_parents = self->forks != forks;
  if (self->call_is_parents)
    awaited = outer.reply_port = MACH_PORT_NULL;
  self->late = outer;
  self->in_use = in_use;
  posix_restore_reply_port (self, awaited);
  self->forsakes = forsakes;
  return !self->call_is_parents;
}

/* A full queue drops it: the caller asks again. */
static void
ask_to_interrupt (struct posix_thread *self, mach_port_t server)
{
  const mach_port_t awaited = self->reply_port;
  mach_msg_header_t interrupt = {
    .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, 0),
    .msgh_size = sizeof interrupt,
    .msgh_remote_port = server,
    .msgh_id = INTERRUPT_OPERATION_ID,
  };

  if (mach_msg_trap (&interrupt, MACH_SEND_MSG | MACH_SEND_TIMEOUT, sizeof interrupt, 0,
                     MACH_PORT_NULL, 0, MACH_PORT_NULL)
      != MACH_SEND_TIMED_OUT)
    return;
  self->reply_port = MACH_PORT_NULL; /* the next call's requests must not take the awaited reply */
  mach_msg_destroy (&interrupt);
  posix_restore_reply_port (self, awaited);
}

/* Waits for an answer until the monotonic time END_NS, whatever signals come.  */
static mach_msg_return_t
receive_until (struct posix_thread *self, mach_msg_header_t *message, mach_msg_size_t rcv_size,
               mach_port_t rcv_name, long end_ns)
{
  for (;;)
    {
      mach_msg_return_t result
          = mach_msg_trap (message, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, rcv_size, rcv_name,
                           left_ms (end_ns), MACH_PORT_NULL);
      if (result != MACH_RCV_INTERRUPTED)
        return result;
      self->interrupted = 0;
    }
}

/* The server has the request, and only its answer tells whether the request was carried out.
   So this asks the server to end the request, and waits for the answer however late it comes.
   The kernel or netmsg answers for a dead server.  A late answer does not delay handlers.
   A request that changes nothing is given up instead: see forsake.h.  */
static mach_msg_return_t
interrupt_request (struct posix_thread *self, mach_port_t server, mach_msg_header_t *message,
                   mach_msg_size_t rcv_size, mach_port_t rcv_name)
{
  mach_msg_return_t result;
  bool restart;

  if (self->stays_until_ns
      && (result = receive_until (self, message, rcv_size, rcv_name, self->stays_until_ns))
             != MACH_RCV_TIMED_OUT)
    return result;
  for (;;)
    {
      ask_to_interrupt (self, server);
      result = receive_until (self, message, rcv_size, rcv_name, end_after (posix_grace_ms (self)));
      if (result != MACH_RCV_TIMED_OUT)
        return result;
      if (self->forsakes)
        return MACH_RCV_INTERRUPTED; /* handlers run at the end of the system call */
      if (!posix_signals_deliverable ())
        continue;
      if (!run_handlers (self, &restart))
        return MACH_RCV_PORT_DIED;
      self->handled |= restart ? HANDLED_RESTART : HANDLED_END;
    }
}

/* A program's own wait, outside of any system call, was broken off for a signal.  Returns
   whether the wait may go on; see run_handlers.  */
static bool
take_signals (struct posix_thread *self)
{
  bool restart;

  return self->in_system || !posix_signals_deliverable () || run_handlers (self, &restart);
}

void
mach_msg_destroy_request (mach_msg_header_t *request, mach_port_t reply_port)
{
  /* The port goes first.  Otherwise the end of the reply right would answer the next request.  */
  mig_dealloc_reply_port (reply_port);
  if (MACH_PORT_VALID (request->msgh_local_port))
    mach_port_deallocate (mach_task_self (), request->msgh_local_port);
  request->msgh_local_port = MACH_PORT_NULL;
  mach_msg_destroy (request);
}

/* Returns what is left of TIMEOUT after an interruption.  If *END_NS is still 0, the time counts
   from now.  So an undisturbed call makes no request for the clock.  */
static mach_msg_timeout_t
shorten (mach_msg_timeout_t timeout, long *end_ns)
{
  if (*end_ns == 0)
    *end_ns = end_after (timeout);
  return left_ms (*end_ns);
}

static mach_msg_return_t
call_kernel (struct posix_thread *self, mach_msg_header_t *message, mach_msg_option_t option,
             mach_msg_size_t send_size, mach_msg_size_t rcv_size, mach_port_t rcv_name,
             mach_msg_timeout_t timeout, mach_port_t notify)
{
  bool is_request = (option & REQUEST) == REQUEST;
  mach_port_t server = is_request ? message->msgh_remote_port : MACH_PORT_NULL;
  bool is_limited = is_request && (self->request_limit_ms || self->requests_until_ns);
  const unsigned limit_ms = is_limited ? posix_request_limit_ms () : 0;
  long end_ns = 0;

  if (limit_ms)
    {
      option |= MACH_SEND_TIMEOUT | MACH_RCV_TIMEOUT;
      timeout = limit_ms;
    }
  /* A tracer interrupts all waits, which must not begin anew.  The POSIX calls with a time limit
     have mapped the clock already.  */
  if (!is_request && option & MACH_RCV_TIMEOUT && timeout > 0 && posix_clock_is_mapped ())
    end_ns = end_after (timeout);
  for (;;)
    {
      mach_msg_return_t result
          = mach_msg_trap (message, option, send_size, rcv_size, rcv_name, timeout, notify);
      if (result == MACH_SEND_INTERRUPTED)
        {
          if (option & MACH_SEND_INTERRUPT)
            return result;
          if (wanted_back (self))
            {
              mach_msg_destroy_request (message, rcv_name);
              return result;
            }
          if (!take_signals (self))
            return MACH_RCV_PORT_DIED;
          if (option & MACH_SEND_TIMEOUT)
            timeout = shorten (timeout, &end_ns);
        }
      else if (result == MACH_RCV_INTERRUPTED)
        {
          if (option & MACH_RCV_INTERRUPT)
            return result;
          if (wanted_back (self))
            {
              self->interrupted = 0; /* noticed; no need to interrupt again */
              return is_request ? interrupt_request (self, server, message, rcv_size, rcv_name)
                                : result;
            }
          if (!take_signals (self))
            return MACH_RCV_PORT_DIED;
          option &= ~MACH_SEND_MSG; /* the message is already sent */
          if (option & MACH_RCV_TIMEOUT)
            timeout = shorten (timeout, &end_ns);
        }
      else
        {
          if (result == MACH_SEND_TIMED_OUT && limit_ms)
            mach_msg_destroy_request (message, rcv_name);
          return result;
        }
    }
}

/* Makes a request as if a signal came just after it was sent.  */
static mach_msg_return_t
insist (struct posix_thread *self, mach_msg_header_t *message, mach_msg_size_t send_size,
        mach_msg_size_t rcv_size, mach_port_t rcv_name)
{
  const mach_port_t server = message->msgh_remote_port;
  mach_msg_return_t result = mach_msg_trap (message, REQUEST | MACH_SEND_TIMEOUT | MACH_RCV_TIMEOUT,
                                            send_size, rcv_size, rcv_name, 0, MACH_PORT_NULL);

  if (result == MACH_SEND_TIMED_OUT || result == MACH_SEND_INTERRUPTED)
    {
      mach_msg_destroy_request (message, rcv_name);
      return MACH_SEND_INTERRUPTED;
    }
  if (result != MACH_RCV_TIMED_OUT && result != MACH_RCV_INTERRUPTED)
    return result;
  self->insists = self->interrupted = 0; /* handlers make requests, too */
  result = interrupt_request (self, server, message, rcv_size, rcv_name);
  self->insists = true;
  return result;
}

/* MIG's stubs believe any address or name in a reply that is not complex.  They also ignore a right
   to answer the reply.  And a server that passed MIG_NO_REPLY on would keep its own request for
   ever.  */
static void
check_reply (mach_msg_header_t *reply)
{
  mig_reply_header_t *error = (mig_reply_header_t *)reply;

  if (reply->msgh_size >= sizeof *error && error->RetCode == MIG_NO_REPLY)
    error->RetCode = MIG_REMOTE_ERROR;
  if (MACH_PORT_VALID (reply->msgh_remote_port))
    mach_port_deallocate (mach_task_self (), reply->msgh_remote_port);
  reply->msgh_remote_port = MACH_PORT_NULL;
  if (!mach_msg_request_is_sound (reply) || mach_msg_floods_a_right (reply))
    reply->msgh_id = 0; /* no stub expects that */
}

/* Ends the program if UNSENT, whose destination is dead, was meant for its own task.  That port
   dies with a tracer, and the program can then neither free a port nor exit.  Its exception port
   has died too, so the kernel ends the task at a fault.  */
static void
end_if_task_port_is_dead (const mach_msg_header_t *unsent)
{
  if (unsent->msgh_remote_port == mach_task_self ()
      && MACH_MSGH_BITS_REMOTE (unsent->msgh_bits) == MACH_MSG_TYPE_COPY_SEND)
    __builtin_trap ();
}

mach_msg_return_t
mach_msg (mach_msg_header_t *message, mach_msg_option_t option, mach_msg_size_t send_size,
          mach_msg_size_t rcv_size, mach_port_t rcv_name, mach_msg_timeout_t timeout,
          mach_port_t notify)
{
  struct posix_thread *self = posix_self ();
  mach_msg_return_t result
      = self->insists && (option & REQUEST) == REQUEST
            ? insist (self, message, send_size, rcv_size, rcv_name)
            : call_kernel (self, message, option, send_size, rcv_size, rcv_name, timeout, notify);

  if (result == MACH_SEND_INVALID_DEST)
    end_if_task_port_is_dead (message);
  if (!(option & MACH_RCV_MSG) || rcv_name != self->reply_port)
    return result;
  if (self->stage == CALL_NEW)
    self->stage = CALL_PREPARED;
  if (result == MACH_MSG_SUCCESS)
    check_reply (message);
  else if (mach_msg_arrived_broken (result, message))
    message->msgh_size = sizeof *message; /* so the caller cannot destroy the body again */
  return result;
}
