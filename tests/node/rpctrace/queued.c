/* SPDX-License-Identifier: GPL-2.0-or-later */
/* queued: waits for a word line up in the tracer, and must not keep their wake-up out.

   A call of the kernel without a reply port holds up later ones.  In each round such a call lasts
   until two calls of gsync_wait stand behind it.  Prints "queued: N rounds, M woken".

   The program needs the tracer: without it the kernel makes each call in the sending thread.  */
#include "tests/node/rights/message.h"

#include <stdio.h>
#include <unistd.h>

enum { ROUNDS = 20, WAITS_IN_ROUND = 2, WAIT_MS = 10000, LOOK_MS = 100 };
enum { ID_VM_MAP = 2089, ID_GSYNC_WAIT = 4204, ID_GSYNC_WAKE = 4205 };

static struct message message;
static unsigned word;

static void
add_long (uint64_t value)
{
  message_add (&message, MACH_MSG_TYPE_INTEGER_64, 64, 1, &value);
}

static void
add_boolean (boolean_t value)
{
  message_add (&message, MACH_MSG_TYPE_BOOLEAN, 32, 1, &value);
}

static bool
call_kernel (mach_port_t reply)
{
  return message_send (&message, mach_task_self (), reply, WAIT_MS) == MACH_MSG_SUCCESS;
}

/* Maps a copy of OBJECT.  The call lasts until the pager is ready.  */
static bool
begin_map (mach_port_t object)
{
  message_begin (&message, ID_VM_MAP);
  add_long (0);
  add_long (vm_page_size);
  add_long (0);
  add_boolean (TRUE);
  message_add_right (&message, object, MACH_MSG_TYPE_MAKE_SEND);
  add_long (0);
  add_boolean (TRUE);
  message_add_int (&message, VM_PROT_READ);
  message_add_int (&message, VM_PROT_READ);
  message_add_int (&message, VM_INHERIT_NONE);
  return call_kernel (MACH_PORT_NULL);
}

/* Sends gsync_wait or gsync_wake for WORD.  All other arguments, of which there are ZEROS, are
   0.  */
static bool
begin_gsync (mach_msg_id_t id, unsigned zeros, mach_port_t reply)
{
  message_begin (&message, id);
  add_long ((uintptr_t)&word);
  while (zeros-- > 0)
    message_add_int (&message, 0);
  return call_kernel (reply);
}

/* The tracer receives in the order of sending, so it has the waits before the pager is ready.  */
static bool
queue_waits (mach_port_t reply)
{
  mach_port_t object = mach_reply_port (), control;
  mach_msg_type_name_t disposition;

  if (!begin_map (object) || message_receive (&message, object, WAIT_MS) != MACH_MSG_SUCCESS
      || !message_next_right (&message, &control, &disposition))
    return false;
  for (unsigned i = 0; i < WAITS_IN_ROUND; i++)
    if (!begin_gsync (ID_GSYNC_WAIT, 4, reply))
      return false;
  return memory_object_ready (control, FALSE, MEMORY_OBJECT_COPY_DELAY) == KERN_SUCCESS;
}

/* A wake-up can come before the wait, so it is repeated.  */
static bool
wake_one (mach_port_t reply)
{
  int32_t result;

  for (unsigned ms = 0; ms < WAIT_MS && begin_gsync (ID_GSYNC_WAKE, 2, MACH_PORT_NULL);
       ms += LOOK_MS)
    if (message_receive (&message, reply, LOOK_MS) == MACH_MSG_SUCCESS)
      return message_next_int (&message, &result) && result == KERN_SUCCESS;
  return false;
}

int
main (void)
{
  mach_port_t reply = mach_reply_port ();
  unsigned rounds = 0, woken = 0;

  while (rounds < ROUNDS && queue_waits (reply))
    rounds++;
  while (woken < rounds * WAITS_IN_ROUND && wake_one (reply))
    woken++;
  dprintf (STDOUT_FILENO, "queued: %u rounds, %u woken\n", rounds, woken);
  return 0;
}
