/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests that wait for input, or for room for output, in the order in which they came.  */
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include "mach/dead_port.h"
#include "node/heap/rights.h"
#include "server.h"

enum {
  WRITE_REPLY_ID = 21100,
  READ_REPLY_ID = 21101,
  SELECT_REPLY_ID = 21112,
  SELECT_TIMEOUT_REPLY_ID = 21131
};
enum { NS_PER_SECOND = 1000000000, NS_PER_MS = 1000000, SWEEP_MIN = 64 };
/* Of a read with VTIME and VMIN, until the first byte comes.  */
#define NOT_BEGUN_NS (LONG_MAX - 1)

struct parked
{
  struct parked *next;
  const struct open *open;
  mach_port_t reply;
  mach_msg_type_name_t reply_type;
  mach_msg_id_t reply_id;
  vm_size_t amount; /* bytes to read or to write */
  int types;        /* what a select waits for */
  long deadline_ns;
  long pause_ns;    /* of a read with VTIME: each byte sets the deadline again */
  size_t seen;      /* its bytes at that time */
  const char *data; /* to write; in memory of the same allocation */
};

static size_t all_bytes[2]; /* of all waiting requests of root, and of other users */
static unsigned timed;      /* waiting requests with a deadline */
static bool may_hold;       /* some terminal may have `held_until_ns' */

static const mach_msg_type_t int_type = {
  .msgt_name = MACH_MSG_TYPE_INTEGER_32,
  .msgt_size = 32,
  .msgt_number = 1,
  .msgt_inline = TRUE,
};

static mach_msg_header_t
reply_header (const struct parked *parked, mach_msg_size_t size, bool complex)
{
  return (mach_msg_header_t){
    .msgh_bits = MACH_MSGH_BITS (parked->reply_type, 0) | (complex ? MACH_MSGH_BITS_COMPLEX : 0),
    .msgh_size = size,
    .msgh_remote_port = parked->reply,
    .msgh_id = parked->reply_id,
  };
}

/* Sends without waiting. The reply right is used up in any case. Returns whether the message was
   sent.  */
static bool
send (mach_msg_header_t *message)
{
  if (mach_msg (message, MACH_SEND_MSG | MACH_SEND_TIMEOUT, message->msgh_size, 0, MACH_PORT_NULL,
                0, MACH_PORT_NULL)
      == MACH_MSG_SUCCESS)
    return true;
  mach_msg_destroy (message);
  return false;
}

static bool
send_error (const struct parked *parked, kern_return_t code)
{
  mig_reply_header_t reply = { .Head = reply_header (parked, sizeof reply, false),
                               .RetCodeType = int_type,
                               .RetCode = code };
  return send (&reply.Head);
}

static bool
send_select (const struct parked *parked, int types)
{
  struct
  {
    mig_reply_header_t head;
    mach_msg_type_t types_type;
    int types, pad;
  } reply = { { .Head = reply_header (parked, sizeof reply, false), .RetCodeType = int_type },
              int_type,
              types,
              0 };
  return send (&reply.head.Head);
}

/* Returns whether the caller still has its reply port. Input must not go to a dead reader.  */
static bool
alive (const struct parked *parked)
{
  return !port_is_dead (parked->reply);
}

static void
send_written (const struct parked *parked)
{
  size_t written = 0;
  kern_return_t error = alive (parked)
                            ? open_write (parked->open, parked->data, parked->amount, &written)
                            : HURD_EINTR;
  struct
  {
    mig_reply_header_t head;
    mach_msg_type_t amount_type;
    vm_size_t amount;
  } reply = { { .Head = reply_header (parked, sizeof reply, false), .RetCodeType = int_type },
              { .msgt_name = MACH_MSG_TYPE_INTEGER_64,
                .msgt_size = 64,
                .msgt_number = 1,
                .msgt_inline = TRUE },
              written };
  if (error)
    send_error (parked, error);
  else
    send (&reply.head.Head);
}

static void
send_read (const struct parked *parked)
{
  struct
  {
    mig_reply_header_t head;
    mach_msg_type_t data_type;
    char *data;
  } reply = { { .Head = reply_header (parked, sizeof reply, true), .RetCodeType = int_type },
              { .msgt_name = MACH_MSG_TYPE_CHAR,
                .msgt_size = 8,
                .msgt_longform = TRUE,
                .msgt_deallocate = TRUE },
              NULL };
  size_t room = parked->amount < READ_BYTES_MAX ? parked->amount : READ_BYTES_MAX;
  vm_address_t memory = 0;

  if (!alive (parked))
    {
      mach_port_deallocate (mach_task_self (), parked->reply);
      return;
    }
  if (room > 0 && vm_allocate (mach_task_self (), &memory, room, TRUE))
    {
      send_error (parked, HURD_ENOMEM);
      return;
    }
  size_t count;
  kern_return_t error = open_read (parked->open, (char *)memory, room, &count);
  if (error)
    {
      if (room > 0)
        vm_deallocate (mach_task_self (), memory, room);
      send_error (parked, error);
      return;
    }
  reply.data_type.msgt_number = count;
  reply.data = (char *)memory;
  /* The kernel takes the pages that hold data. Free the others.  */
  size_t used = (count + vm_page_size - 1) & -vm_page_size,
         whole = (room + vm_page_size - 1) & -vm_page_size;
  if (whole > used)
    vm_deallocate (mach_task_self (), memory + used, whole - used);
  send (&reply.head.Head);
}

static long
now_ns (void)
{
  struct timespec time;
  clock_gettime (CLOCK_MONOTONIC, &time);
  return time.tv_sec * NS_PER_SECOND + time.tv_nsec;
}

static int
select_types (const struct open *open)
{
  return (open_is_readable (open) ? HURD_SELECT_READ : 0)
         | (open_is_writable (open) ? HURD_SELECT_WRITE : 0) | open_ends (open);
}

/* Answers the request if that is possible now. Returns whether it did.  */
static bool
serve (const struct parked *parked)
{
  const struct open *open = parked->open;
  int types
      = parked->types ? edges_answer (open_edges (open), parked->types, select_types (open)) : 0;
  if (parked->reply_id == READ_REPLY_ID && open_read_ends (open, parked->amount))
    send_read (parked);
  else if (parked->reply_id == WRITE_REPLY_ID && open_is_writable (open))
    send_written (parked);
  else if (types)
    send_select (parked, types);
  else
    return false;
  return true;
}

static size_t
data_bytes (const struct parked *parked)
{
  return parked->data ? parked->amount : 0;
}

/* Removes *LINK from the queue of TERMINAL and frees it.  */
static void
unpark (struct terminal *terminal, struct parked **link)
{
  struct parked *parked = *link;
  *link = parked->next;
  if (terminal->parked.end == &parked->next)
    terminal->parked.end = link;
  timed -= parked->deadline_ns != LONG_MAX;
  all_bytes[parked->open->user != 0] -= sizeof *parked + data_bytes (parked);
  free (parked);
  terminal->parked.count--;
}

/* Removes each request of TERMINAL for which ENDS returns true.  */
static void
remove_those (struct terminal *terminal, bool (*ends) (const struct parked *parked, long argument),
              long argument)
{
  for (struct parked **link = &terminal->parked.first; *link;)
    if (ends (*link, argument))
      unpark (terminal, link);
    else
      link = &(*link)->next;
}

static bool
is_left (const struct parked *parked, long unused)
{
  if (alive (parked))
    return false;
  mach_port_deallocate (mach_task_self (), parked->reply);
  return true;
}

/* Removes the requests whose callers wait no longer.  A program that polls the terminal beside
   other files leaves one each time.  */
static void
sweep (struct terminal *terminal)
{
  remove_those (terminal, is_left, 0);
  terminal->parked.sweep_at
      = terminal->parked.count > SWEEP_MIN / 2 ? 2 * terminal->parked.count : SWEEP_MIN;
}

static kern_return_t
park (const struct parked *wanted)
{
  struct terminal *terminal = wanted->open->terminal;
  size_t bytes = data_bytes (wanted);
  unsigned most
      = all_bytes[wanted->open->user != 0] < PARKED_PLENTY_BYTES ? PARKED_MAX : PARKED_FEW;
  /* Earlier requests are not overtaken: if this one can be answered, they were.  */
  if (serve (wanted))
    return MIG_NO_REPLY;
  if (wanted->reply_type == MACH_MSG_TYPE_PORT_SEND && !rights_may_be_kept (&wanted->reply, 1))
    return HURD_EINVAL;
  if (terminal->parked.count >= terminal->parked.sweep_at || terminal->parked.count >= most)
    sweep (terminal);
  if (terminal->parked.count >= most)
    return HURD_EUSERS; /* the client asks again after a pause */
  struct parked *parked = malloc (sizeof *parked + bytes);
  if (!parked)
    return HURD_ENOMEM;
  *parked = *wanted;
  parked->next = NULL;
  if (bytes > 0)
    parked->data = memcpy (parked + 1, wanted->data, bytes);
  timed += parked->deadline_ns != LONG_MAX;
  all_bytes[parked->open->user != 0] += sizeof *parked + bytes;
  terminal->parked.count++;
  *terminal->parked.end = parked;
  terminal->parked.end = &parked->next;
  return MIG_NO_REPLY;
}

/* Sets the deadline of a read with VTIME.  */
static void
begin_pause (struct parked *read)
{
  const struct line *line = &read->open->terminal->line;
  read->seen = line->ready_count;
  read->deadline_ns
      = read->seen > 0 || !line->ccs[HURD_VMIN] ? now_ns () + read->pause_ns : NOT_BEGUN_NS;
}

kern_return_t
park_read (struct open *open, mach_port_t reply, mach_msg_type_name_t reply_type, vm_size_t amount)
{
  struct parked wanted = { .open = open,
                           .reply = reply,
                           .reply_type = reply_type,
                           .reply_id = READ_REPLY_ID,
                           .amount = amount,
                           .deadline_ns = LONG_MAX };
  if (!MACH_PORT_VALID (reply))
    return HURD_EINVAL; /* without a reply port the input would be lost */
  if (open->modes & HURD_O_NONBLOCK)
    {
      if (!open_read_ends (open, 1))
        {
          edges_renew (open_edges (open), HURD_SELECT_READ); /* the input may have been flushed */
          return HURD_EAGAIN;
        }
      send_read (&wanted);
      return MIG_NO_REPLY;
    }
  if (open->side == SIDE_PROGRAMS)
    wanted.pause_ns = line_pause_ms (&open->terminal->line) * NS_PER_MS;
  if (wanted.pause_ns > 0)
    begin_pause (&wanted);
  return park (&wanted);
}

kern_return_t
park_write (struct open *open, mach_port_t reply, mach_msg_type_name_t reply_type, const char *data,
            size_t size)
{
  if (!MACH_PORT_VALID (reply))
    return HURD_EINVAL;
  edges_renew (open_edges (open), HURD_SELECT_WRITE);
  if (open->modes & HURD_O_NONBLOCK)
    return HURD_EAGAIN;
  return park (&(struct parked){ .open = open,
                                 .reply = reply,
                                 .reply_type = reply_type,
                                 .reply_id = WRITE_REPLY_ID,
                                 .amount = size < PARKED_WRITE_BYTES ? size : PARKED_WRITE_BYTES,
                                 .data = data,
                                 .deadline_ns = LONG_MAX });
}

kern_return_t
park_select (struct open *open, mach_port_t reply, mach_msg_type_name_t reply_type, int types,
             long wait_ns)
{
  long deadline_ns = wait_ns == LONG_MAX ? LONG_MAX : now_ns () + wait_ns;
  struct parked wanted
      = { .open = open,
          .reply = reply,
          .reply_type = reply_type,
          .reply_id = deadline_ns == LONG_MAX ? SELECT_REPLY_ID : SELECT_TIMEOUT_REPLY_ID,
          .types = types,
          .deadline_ns = deadline_ns };
  if (!MACH_PORT_VALID (reply))
    return HURD_EINVAL;
  /* A select that waits for nothing, or whose time is over, is answered at once.  */
  if (serve (&wanted))
    return MIG_NO_REPLY;
  if (types & (HURD_SELECT_READ | HURD_SELECT_WRITE | HURD_SELECT_ENDS) && deadline_ns > now_ns ())
    return park (&wanted);
  send_select (&wanted, 0);
  return MIG_NO_REPLY;
}

static bool
is_served (const struct parked *parked, long unused)
{
  return serve (parked);
}

void
parked_serve (struct terminal *terminal)
{
  unsigned before;
  /* One answer can make another one possible: output that finds room can be read.  */
  do
    {
      before = terminal->parked.count;
      remove_those (terminal, is_served, 0);
    }
  while (terminal->parked.count < before);
}

static bool
asks_again (const struct parked *parked, long unused)
{
  return parked->reply_id == READ_REPLY_ID && parked->open->side == SIDE_PROGRAMS
         && (send_error (parked, HURD_EBACKGROUND), true);
}

void
parked_ask_again (struct terminal *terminal)
{
  remove_those (terminal, asks_again, 0);
}

void
parked_cancel (const struct open *open, kern_return_t code)
{
  struct terminal *terminal = open->terminal;
  for (struct parked **link = &terminal->parked.first; *link;)
    if ((*link)->open == open)
      {
        send_error (*link, code);
        unpark (terminal, link);
      }
    else
      {
        link = &(*link)->next;
      }
}

static bool
is_late (const struct parked *parked, long now)
{
  if (parked->deadline_ns > now)
    return false;
  if (parked->reply_id == READ_REPLY_ID)
    send_read (parked);
  else
    send_select (parked, 0);
  return true;
}

void
parked_hold (struct terminal *terminal)
{
  if (terminal->held_until_ns == 0 && signals_are_under_way (terminal))
    terminal->held_until_ns = now_ns () + SIGNAL_HOLD_MS * (long)NS_PER_MS;
  may_hold = true;
}

/* Ends the holds that are over.  Returns whether one lasts.  */
static bool
end_holds (void)
{
  bool lasts = false;
  for (struct terminal *terminal = server.terminals; terminal; terminal = terminal->next)
    if (terminal->held_until_ns != 0
        && (now_ns () >= terminal->held_until_ns || !signals_are_under_way (terminal)))
      {
        terminal->held_until_ns = 0;
        parked_serve (terminal);
      }
  /* A write that parked_serve has answered can begin a hold.  */
  for (struct terminal *terminal = server.terminals; terminal; terminal = terminal->next)
    lasts |= terminal->held_until_ns != 0;
  return lasts;
}

long
parked_expire (void)
{
  may_hold = may_hold && end_holds ();
  long now = timed > 0 || may_hold ? now_ns () : 0;
  long next = may_hold ? now + SIGNAL_LOOK_MS * (long)NS_PER_MS : LONG_MAX;
  for (struct terminal *terminal = server.terminals; terminal && timed > 0;
       terminal = terminal->next)
    {
      remove_those (terminal, is_late, now);
      for (struct parked *each = terminal->parked.first; each; each = each->next)
        {
          if (each->pause_ns > 0 && each->seen != terminal->line.ready_count)
            begin_pause (each);
          if (each->deadline_ns < next)
            next = each->deadline_ns;
        }
    }
  return next >= NOT_BEGUN_NS ? -1 : (next - now) / NS_PER_MS + 1;
}
