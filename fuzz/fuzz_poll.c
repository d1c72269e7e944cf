/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The node's poll with servers that lie: raw messages come as answers.  The result is a part of
   the events that were asked for, or an error.  Everything else in an answer is dropped.

   Input: the number of descriptors (1 byte), their events (1 each), then for each message its
   sender, its id, its size in words, and its body.  */
#include <stdlib.h>
#include <string.h>

#include "core/base/status.h"
#include "fuzz/machine/client.h"
#include "fuzz/machine/memory.h"
#include "fuzz/machine/ports.h"

kern_return_t thread_switch (mach_port_t thread, int option, mach_msg_timeout_t time);

#include "node/posix/poll.c"
#include "node/posix/poll_rounds.c"
#include "node/posix/poll_wait.c"
#include "node/posix/select_messages.c"

int LLVMFuzzerTestOneInput (const uint8_t *data, size_t size);

enum { FDS_MAX = 6, TIMEOUT_MS = 5, ORDER_BYTES = 3, INTERRUPTED = 64 };

static struct client server; /* has a right to each reply port, in order */
static struct open_port opened[FDS_MAX];
static struct posix_thread only_thread;
static const uint8_t *answers, *answers_end;
static bool interrupted, time_is_over;
static long clock_ns;

/* --- Around ----------------------------------------------------------------------------------- */

struct open_port *
fd_get_named (int fd)
{
  return fd < FDS_MAX ? &opened[fd] : NULL;
}
int
limits_descriptors (void)
{
  return FD_MAX;
}
void
open_port_put (struct open_port *port)
{
}
bool
signalfd_is_empty (const struct open_port *open_port)
{
  return false;
}
short
queue_events (const struct queue *queue)
{
  abort ();
}
int
epoll_nest_wait (struct waited *waited, struct pollfd *fds, unsigned count, long timeout_ns)
{
  abort (); /* no descriptor is one of epoll */
}
void
posix_interruptible_begin (void)
{
}
void
posix_interruptible_end (void)
{
}
void
signals_set_mask (unsigned long mask)
{
}
void
signals_take_unhandled (void)
{
}

bool
posix_signals_deliverable (void)
{
  return interrupted;
}
bool
posix_signal_came (void)
{
  return interrupted;
}
struct posix_thread *
posix_self (void)
{
  return &only_thread;
}
long
posix_monotonic_ns (void)
{
  return clock_ns;
}
long
posix_realtime_ns (void)
{
  return NS_PER_SECOND;
}
long
posix_sleep_until (long ns)
{
  return 0;
}
long
sys_pause (void)
{
  return -EINTR;
}
void
signals_take_and_restore (unsigned long mask)
{
}

kern_return_t
thread_switch (mach_port_t thread, int option, mach_msg_timeout_t time)
{
  return KERN_SUCCESS;
}

static unsigned
next_byte (void)
{
  return answers < answers_end ? *answers++ : 0;
}

/* Takes a question, or returns the next answer.  After the last one the time is up.  */
mach_msg_return_t
mach_msg (mach_msg_header_t *message, mach_msg_option_t option, mach_msg_size_t send_size,
          mach_msg_size_t receive_size, mach_port_t set, mach_msg_timeout_t timeout,
          mach_port_t notify)
{
  static const mach_msg_id_t id[]
      = { SELECT_REPLY_ID, SELECT_TIMEOUT_REPLY_ID, 21101, MACH_NOTIFY_NO_SENDERS };
  if (option & MACH_SEND_MSG)
    {
      dr_assert (option == (MACH_SEND_MSG | MACH_SEND_TIMEOUT));
      client_give (&server, message->msgh_local_port, MK_MAKE_SEND_ONCE);
      return MACH_MSG_SUCCESS;
    }
  if (answers_end - answers < ORDER_BYTES)
    {
      time_is_over |= timeout > 0;
      clock_ns += timeout * NS_PER_MS;
      return MACH_RCV_TIMED_OUT;
    }
  unsigned to = next_byte (), what = next_byte (), bytes = next_byte () * 8;
  struct client_order order
      = { .to = (uint8_t)to, .bits = CLIENT_NO_REPLY | (what & CLIENT_COMPLEX) };
  if (bytes > (size_t)(answers_end - answers))
    bytes = (size_t)(answers_end - answers) & ~7u;
  memset (&server.message, 0, sizeof server.message.head);
  memcpy (&server.message.head + 1, answers, bytes);
  answers += bytes;
  interrupted = what & INTERRUPTED;
  if (interrupted)
    return MACH_RCV_INTERRUPTED;
  if (!client_send_body (&server, &order, bytes, id[what / 2 % 4]))
    return MACH_RCV_INTERRUPTED; /* another thread's signal: the wait goes on */
  if (server.message.head.msgh_size > receive_size)
    {
      mach_msg_destroy (&server.message.head); /* as the kernel would */
      return MACH_RCV_TOO_LARGE;
    }
  memcpy (message, &server.message, server.message.head.msgh_size);
  return MACH_MSG_SUCCESS;
}

int
LLVMFuzzerTestOneInput (const uint8_t *data, size_t size)
{
  struct pollfd fds[FDS_MAX + 1];
  if (size < 1 + FDS_MAX)
    return 0;
  unsigned count = data[0] % (FDS_MAX + 1);
  interrupted = time_is_over = false;
  clock_ns = NS_PER_SECOND;
  answers = data + 1 + count;
  answers_end = data + size;
  client_begin (&server, machine_ports_begin ());
  machine_memory_begin (0);
  for (unsigned i = 0; i < count; i++)
    {
      opened[i] = (struct open_port){ .port = client_right_to_own (&server, i) };
      opened[i].server = (struct port_server){ i % 3, i % 2 ? AF_UNIX : 0 };
      fds[i] = (struct pollfd){ .fd = (int)i, .events = data[1 + i], .revents = -1 };
    }
  int ready = (int)sys_poll (fds, count, data[0] & 128 ? 0 : TIMEOUT_MS), found = 0, asked = 0;
  for (unsigned i = 0; i < count; i++)
    {
      asked += poll_types (fds[i].events) != 0;
      dr_assert ((fds[i].revents & ~(fds[i].events | (POLLERR | POLLHUP))) == 0);
      found += fds[i].revents != 0;
      drop_port (opened[i].port);
    }
  dr_assert (ready == found || ready == -EINTR);
  /* One answer does not end the wait for the others.  */
  dr_assert (ready != 0 || asked < 2 || (data[0] & 128) || time_is_over);
  client_end (&server);
  machine_end ();
  return 0;
}
