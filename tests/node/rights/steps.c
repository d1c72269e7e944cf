/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "steps.h"

#include "tests/node/clock.h"

#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>
#include <stdlib.h>
#include <string.h>

mach_port_t box, third;
const char *box_path;
struct message message;
char why[256];

bool
fail (const char *format, ...)
{
  va_list arguments;

  va_start (arguments, format);
  vsnprintf (why, sizeof why, format, arguments);
  va_end (arguments);
  return false;
}

mach_port_t
new_port (void)
{
  mach_port_t port = MACH_PORT_NULL;

  mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, &port);
  return port;
}

mach_port_t
new_pair (void)
{
  mach_port_t port = new_port ();

  mach_port_insert_right (mach_task_self (), port, port, MACH_MSG_TYPE_MAKE_SEND);
  return port;
}

mach_port_t
send_once_right (mach_port_t port)
{
  mach_port_t right = MACH_PORT_NULL;
  mach_msg_type_name_t disposition;

  mach_port_extract_right (mach_task_self (), port, MACH_MSG_TYPE_MAKE_SEND_ONCE, &right,
                           &disposition);
  return right;
}

void
destroy_receive (mach_port_t port)
{
  mach_port_mod_refs (mach_task_self (), port, MACH_PORT_RIGHT_RECEIVE, -1);
}

void
drop (mach_port_t port)
{
  mach_port_deallocate (mach_task_self (), port);
}

unsigned
refs (mach_port_t port, mach_port_right_t right)
{
  mach_port_urefs_t count = 0;

  mach_port_get_refs (mach_task_self (), port, right, &count);
  return count;
}

bool
ask (mach_port_t box_at, int count, int32_t *values)
{
  int32_t status = BOX_NOTHING;

  mach_msg_id_t request = message.header.msgh_id;
  mach_msg_return_t result = message_call (&message, box_at, WAIT_MS);

  if (result != MACH_MSG_SUCCESS)
    return fail ("request %d: %#x", request, result);
  if (!message_next_int (&message, &status) || status != 0)
    return fail ("request %d: the box said %d", request, status);
  for (int i = 0; i < count; i++)
    if (!message_next_int (&message, &values[i]))
      return fail ("box's answer is too short");
  return true;
}

bool
ask_ints (mach_port_t box_at, enum box_request request, int count, int32_t *values, int arguments,
          ...)
{
  va_list rest;

  message_begin (&message, request);
  va_start (rest, arguments);
  for (int i = 0; i < arguments; i++)
    message_add_int (&message, va_arg (rest, int));
  va_end (rest);
  return ask (box_at, count, values);
}

bool
keep (mach_port_t box_at, mach_port_t right, mach_msg_type_name_t disposition, int32_t *place)
{
  message_begin (&message, BOX_KEEP);
  message_add_right (&message, right, disposition);
  return ask (box_at, 1, place);
}

bool
clear (mach_port_t box_at)
{
  return ask_ints (box_at, BOX_CLEAR, 0, NULL, 0);
}

bool
give (mach_port_t box_at, int32_t place, mach_msg_type_name_t disposition, mach_port_t *right)
{
  mach_msg_type_name_t got;

  if (!ask_ints (box_at, BOX_GIVE, 0, NULL, 2, place, (int)disposition))
    return false;
  return message_next_right (&message, right, &got) || fail ("no right came");
}

mach_msg_id_t
arrived (mach_port_t port, unsigned timeout_ms, int32_t *value)
{
  mach_msg_id_t id = 0;

  *value = BOX_NOTHING;
  if (message_receive (&message, port, timeout_ms) != MACH_MSG_SUCCESS)
    return 0;
  id = message.header.msgh_id;
  message_next_int (&message, value);
  mach_msg_destroy (&message.header);
  return id;
}

mach_msg_return_t
send_value (mach_port_t to, int32_t value, unsigned timeout_ms)
{
  message_begin (&message, ID_PLAIN);
  message_add_int (&message, value);
  return message_send (&message, to, MACH_PORT_NULL, timeout_ms);
}

void
request_notice (mach_port_t name, mach_msg_id_t kind, mach_port_t to)
{
  mach_port_t previous = MACH_PORT_NULL;

  mach_port_request_notification (mach_task_self (), name, kind, 1, to,
                                  MACH_MSG_TYPE_MAKE_SEND_ONCE, &previous);
}

int32_t
names_here (void)
{
  mach_msg_type_number_t names_count = 0, types_count = 0;
  mach_port_array_t names;
  mach_port_type_array_t types;

  if (mach_port_names (mach_task_self (), &names, &names_count, &types, &types_count)
      != KERN_SUCCESS)
    return BOX_NOTHING;
  vm_deallocate (mach_task_self (), (vm_address_t)names, names_count * sizeof *names);
  vm_deallocate (mach_task_self (), (vm_address_t)types, types_count * sizeof *types);
  return names_count;
}

bool
an_empty_message_is_answered (void)
{
  message_begin (&message, BOX_ECHO);
  CHECK (message_call (&message, box, WAIT_MS) == MACH_MSG_SUCCESS);
  CHECK (message.header.msgh_id == BOX_ECHO + 100);
  CHECK (message.header.msgh_size == sizeof message.header);
  return true;
}

long
some_calls_ms (void)
{
  enum { CALLS = 10 };
  long began_ms = now_ms ();

  for (int i = 0; i < CALLS; i++)
    if (!an_empty_message_is_answered ())
      return WAIT_MS;
  return now_ms () - began_ms;
}

bool
calls_stay_fast (long usual_ms)
{
  enum { SLOWER = 5, TRIES = 10 };

  usleep (SHORT_MS * 1000);
  for (int tries = 1; some_calls_ms () > SLOWER * usual_ms + SHORT_MS; tries++)
    CHECK (tries < TRIES);
  return true;
}

struct message *
long_message_new (vm_address_t address, size_t bytes, size_t inline_bytes)
{
  mach_msg_type_t type = { .msgt_name = MACH_MSG_TYPE_BYTE,
                           .msgt_size = 8,
                           .msgt_number = inline_bytes,
                           .msgt_inline = TRUE };
  struct message *whole = calloc (1, sizeof *whole + inline_bytes);

  if (whole == NULL)
    return NULL;
  message_begin (whole, BOX_ECHO);
  message_add_memory (whole, (void *)address, bytes, false);
  memcpy (whole->bytes + whole->header.msgh_size, &type, sizeof type);
  whole->header.msgh_size += sizeof type + inline_bytes;
  return whole;
}

bool
send_bytes (mach_port_t to, mach_port_t reply, vm_address_t address, size_t bytes,
            size_t inline_bytes)
{
  struct message *whole = long_message_new (address, bytes, inline_bytes);
  mach_msg_return_t result;

  CHECK (whole != NULL);
  result = message_send (whole, to, reply, WAIT_MS);
  free (whole);
  CHECK (result == MACH_MSG_SUCCESS);
  return true;
}
