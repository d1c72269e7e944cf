/* SPDX-License-Identifier: GPL-2.0-or-later */
/* box FILE: puts itself on FILE as a translator, and serves the requests of box.h until it is
   killed.  */
#include "box.h"
#include "mapping.h"
#include "message.h"

#include "mach/kernel_object.h"

#include <errno.h>
#include <fcntl.h>
#include <hurd.h>
#include <hurd/fs.h>
#include <hurd/fsys.h>
#include <mach/gnumach.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define CALL_TIMEOUT_MS 10000
#define FSYS_GETROOT 22002

static struct
{
  mach_port_t control, port, events;
  mach_port_t kept[BOX_KEPT_MAX];
  mach_msg_type_name_t kinds[BOX_KEPT_MAX]; /* as received; 0 for an empty place */
  int count;
  struct mapping mapping;
} box;

static struct message request, answer;

static int
keep (mach_port_t right, mach_msg_type_name_t kind)
{
  if (box.count == BOX_KEPT_MAX)
    return BOX_NOTHING;
  box.kept[box.count] = right;
  box.kinds[box.count] = kind;
  return box.count++;
}

static void
forget (int place)
{
  if (MACH_PORT_VALID (box.kept[place]))
    {
      if (box.kinds[place] == MACH_MSG_TYPE_MOVE_RECEIVE)
        mach_port_mod_refs (mach_task_self (), box.kept[place], MACH_PORT_RIGHT_RECEIVE, -1);
      else if (box.kinds[place] != 0)
        mach_port_deallocate (mach_task_self (), box.kept[place]);
    }
  box.kept[place] = MACH_PORT_NULL;
  box.kinds[place] = 0;
}

static bool
next_place (int *place)
{
  int32_t value;

  if (!message_next_int (&request, &value) || value < 0 || value >= box.count)
    return false;
  *place = value;
  return true;
}

static bool
do_keep (void)
{
  struct message_item item;
  int first = BOX_NOTHING;

  while (message_next (&request, &item))
    for (unsigned i = 0; MACH_MSG_TYPE_PORT_ANY (item.name) && i < item.number; i++)
      {
        mach_port_t right
            = item.is_inline ? ((uint64_t *)item.data)[i] : ((mach_port_t *)item.data)[i];
        int place = keep (right, item.name);

        if (first == BOX_NOTHING)
          first = place;
      }
  message_add_int (&answer, 0);
  message_add_int (&answer, first);
  return true;
}

static bool
do_give (void)
{
  int32_t disposition;
  int place;

  if (!next_place (&place) || !message_next_int (&request, &disposition))
    return false;
  message_add_int (&answer, 0);
  message_add_right (&answer, box.kept[place], disposition);
  if (disposition == MACH_MSG_TYPE_MOVE_SEND || disposition == MACH_MSG_TYPE_MOVE_SEND_ONCE
      || disposition == MACH_MSG_TYPE_MOVE_RECEIVE)
    box.kinds[place] = 0;
  return true;
}

static bool
do_same (void)
{
  mach_msg_type_name_t disposition;
  int32_t found = BOX_NOTHING;
  mach_port_t right;

  if (!message_next_right (&request, &right, &disposition))
    return false;
  for (int i = 0; i < box.count; i++)
    if (box.kinds[i] != 0 && box.kept[i] == right)
      found = i;
  if (MACH_PORT_VALID (right))
    mach_port_deallocate (mach_task_self (), right);
  message_add_int (&answer, 0);
  message_add_int (&answer, found);
  return true;
}

static bool
do_new (void)
{
  mach_port_t port;

  if (mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, &port) != KERN_SUCCESS)
    return false;
  message_add_int (&answer, 0);
  message_add_int (&answer, keep (port, MACH_MSG_TYPE_MOVE_RECEIVE));
  message_add_right (&answer, port, MACH_MSG_TYPE_MAKE_SEND);
  return true;
}

static bool
do_watch (void)
{
  mach_port_t previous = MACH_PORT_NULL;
  int32_t kind;
  int place;
  kern_return_t result;

  if (!next_place (&place) || !message_next_int (&request, &kind))
    return false;
  result = mach_port_request_notification (mach_task_self (), box.kept[place], kind, 1, box.events,
                                           MACH_MSG_TYPE_MAKE_SEND_ONCE, &previous);
  message_add_int (&answer, result);
  return true;
}

static bool
do_event (void)
{
  struct message *message = malloc (sizeof *message);
  int32_t timeout_ms, id = 0;

  if (message == NULL || !message_next_int (&request, &timeout_ms))
    return false;
  if (message_receive (message, box.events, timeout_ms) == MACH_MSG_SUCCESS)
    {
      id = message->header.msgh_id;
      if (id == MACH_NOTIFY_DEAD_NAME)
        mach_port_deallocate (mach_task_self (),
                              ((mach_dead_name_notification_t *)message)->not_port);
      else
        mach_msg_destroy (&message->header);
    }
  free (message);
  message_add_int (&answer, 0);
  message_add_int (&answer, id);
  return true;
}

static bool
do_receive (void)
{
  struct message *message = malloc (sizeof *message);
  int32_t timeout_ms, id = 0, value = BOX_NOTHING;
  int place;

  if (message == NULL || !next_place (&place) || !message_next_int (&request, &timeout_ms))
    return false;
  if (message_receive (message, box.kept[place], timeout_ms) == MACH_MSG_SUCCESS)
    {
      id = message->header.msgh_id;
      message_next_int (message, &value);
      mach_msg_destroy (&message->header);
    }
  free (message);
  message_add_int (&answer, 0);
  message_add_int (&answer, id);
  message_add_int (&answer, value);
  return true;
}

static bool
do_take_right (void)
{
  enum { ARRIVAL_MS = 5000, ITEMS_MAX = 4 };
  static struct message taken;
  mach_msg_type_name_t disposition;
  mach_port_t right;
  int place;

  if (!next_place (&place)
      || message_receive (&taken, box.kept[place], ARRIVAL_MS) != MACH_MSG_SUCCESS)
    return false;
  for (int items = 1; !message_next_right (&taken, &right, &disposition); items++)
    if (items == ITEMS_MAX)
      return false;
  message_add_int (&answer, 0);
  message_add_right (&answer, right, disposition);
  while (message_next_right (&taken, &right, &disposition))
    keep (right, disposition);
  return true;
}

static bool
do_send (void)
{
  struct message *message = malloc (sizeof *message);
  int32_t id, value, count;
  mach_msg_return_t result = MACH_MSG_SUCCESS;
  int place;

  if (message == NULL || !next_place (&place) || !message_next_int (&request, &id)
      || !message_next_int (&request, &value) || !message_next_int (&request, &count))
    return false;
  for (int i = 0; i < count && result == MACH_MSG_SUCCESS; i++)
    {
      mach_msg_type_name_t disposition = MACH_MSG_TYPE_COPY_SEND;

      message_begin (message, id);
      message_add_int (message, value + i);
      if (box.kinds[place] == MACH_MSG_TYPE_MOVE_RECEIVE)
        disposition = MACH_MSG_TYPE_MAKE_SEND;
      else if (box.kinds[place] == MACH_MSG_TYPE_MOVE_SEND_ONCE)
        disposition = MACH_MSG_TYPE_MOVE_SEND_ONCE;
      result = message_send_disposed (message, box.kept[place], disposition, MACH_PORT_NULL,
                                      CALL_TIMEOUT_MS);
      if (result == MACH_MSG_SUCCESS && disposition == MACH_MSG_TYPE_MOVE_SEND_ONCE)
        box.kinds[place] = 0;
    }
  free (message);
  message_add_int (&answer, result);
  return true;
}

static bool
do_names (void)
{
  mach_msg_type_number_t names_count, types_count;
  mach_port_array_t names;
  mach_port_type_array_t types;

  if (mach_port_names (mach_task_self (), &names, &names_count, &types, &types_count)
      != KERN_SUCCESS)
    return false;
  vm_deallocate (mach_task_self (), (vm_address_t)names, names_count * sizeof *names);
  vm_deallocate (mach_task_self (), (vm_address_t)types, types_count * sizeof *types);
  message_add_int (&answer, 0);
  message_add_int (&answer, names_count);
  return true;
}

static bool
do_pass (void)
{
  struct message *message = malloc (sizeof *message);
  int32_t disposition, status = BOX_NOTHING, there = BOX_NOTHING;
  mach_msg_return_t result;
  int place, to;

  if (message == NULL || !next_place (&place) || !next_place (&to)
      || !message_next_int (&request, &disposition))
    return false;
  message_begin (message, BOX_KEEP);
  message_add_right (message, box.kept[place], disposition);
  if (disposition != MACH_MSG_TYPE_COPY_SEND && disposition != MACH_MSG_TYPE_MAKE_SEND
      && disposition != MACH_MSG_TYPE_MAKE_SEND_ONCE)
    box.kinds[place] = 0;
  result = message_call (message, box.kept[to], CALL_TIMEOUT_MS);
  if (result == MACH_MSG_SUCCESS && message_next_int (message, &status))
    message_next_int (message, &there);
  free (message);
  message_add_int (&answer, result);
  message_add_int (&answer, there);
  return true;
}

static bool
do_map (void)
{
  int place;

  if (!next_place (&place))
    return false;
  message_add_int (&answer, mapping_begin (&box.mapping, box.kept[place]));
  return true;
}

static bool
do_page (mach_msg_id_t id)
{
  int32_t page, how, signal;

  if (!message_next_int (&request, &page))
    return false;
  if (id == BOX_WIRE)
    message_add_int (&answer, mapping_wire (&box.mapping, page));
  else if (id == BOX_COPY)
    message_add_int (&answer, mapping_copy (&box.mapping, page));
  else if (id == BOX_PROBE)
    {
      signal = mapping_probe (&box.mapping, page);
      message_add_int (&answer, signal < 0);
      message_add_int (&answer, signal);
    }
  else if (message_next_int (&request, &how) && mapping_touch (&box.mapping, page, how))
    message_add_int (&answer, 0);
  else
    return false;
  return true;
}

static bool
do_kind (void)
{
  int place;

  if (!next_place (&place))
    return false;
  message_add_int (&answer, 0);
  message_add_int (&answer, kernel_object_kind (box.kept[place]));
  return true;
}

static void *
end_object (void *control)
{
  memory_object_destroy ((uintptr_t)control, KERN_FAILURE);
  return NULL;
}

static bool
do_end_object (void)
{
  pthread_t thread;
  int place;

  if (!next_place (&place)
      || pthread_create (&thread, NULL, end_object, (void *)(uintptr_t)box.kept[place]) != 0)
    return false;
  message_add_int (&answer, pthread_detach (thread));
  return true;
}

/* The longest messages come first, because few of them fill most of the room.  */
static bool
do_fill_kernel (void)
{
  enum { BYTES_MAX = 1 << 20, BYTES_MIN = 32 << 10 };
  static mach_msg_header_t headers[BYTES_MAX / sizeof (mach_msg_header_t)];
  mach_msg_return_t result = MACH_MSG_SUCCESS;
  int place;

  if (!next_place (&place))
    return false;
  headers->msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_MAKE_SEND_ONCE, 0);
  headers->msgh_remote_port = box.kept[place];
  for (size_t bytes = BYTES_MAX; bytes >= BYTES_MIN; bytes /= 2)
    do
      result = mach_msg (headers, MACH_SEND_MSG, bytes, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
    while (result == MACH_MSG_SUCCESS);
  message_add_int (&answer, result != MACH_SEND_NO_BUFFER);
  return true;
}

static void
clear (void)
{
  mapping_end (&box.mapping);
  while (box.count > 0)
    forget (--box.count);
}

static bool
do_simple (mach_msg_id_t id)
{
  int32_t limit;
  int place;

  switch (id)
    {
    case BOX_DESTROY:
      if (!next_place (&place))
        return false;
      forget (place);
      break;
    case BOX_LIMIT:
      if (!next_place (&place) || !message_next_int (&request, &limit))
        return false;
      mach_port_set_qlimit (mach_task_self (), box.kept[place], limit);
      break;
    case BOX_END_TOUCHES:
      mapping_end_touches (&box.mapping);
      break;
    default:
      clear ();
    }
  message_add_int (&answer, 0);
  return true;
}

static bool
serve_request (mach_msg_id_t id)
{
  switch (id)
    {
    case BOX_KEEP:
      return do_keep ();
    case BOX_GIVE:
      return do_give ();
    case BOX_SAME:
      return do_same ();
    case BOX_NEW:
      return do_new ();
    case BOX_WATCH:
      return do_watch ();
    case BOX_EVENT:
      return do_event ();
    case BOX_RECEIVE:
      return do_receive ();
    case BOX_TAKE_RIGHT:
      return do_take_right ();
    case BOX_SEND:
      return do_send ();
    case BOX_NAMES:
      return do_names ();
    case BOX_MAP:
      return do_map ();
    case BOX_TOUCH:
    case BOX_PROBE:
    case BOX_WIRE:
    case BOX_COPY:
      return do_page (id);
    case BOX_FILL_KERNEL:
      return do_fill_kernel ();
    case BOX_KIND:
      return do_kind ();
    case BOX_END_OBJECT:
      return do_end_object ();
    case BOX_PASS:
      return do_pass ();
    default:
      return do_simple (id);
    }
}

static void
send_answer (struct message *message)
{
  if (mach_msg (&message->header, MACH_SEND_MSG | MACH_SEND_TIMEOUT, message->header.msgh_size, 0,
                MACH_PORT_NULL, 0, MACH_PORT_NULL)
      != MACH_MSG_SUCCESS)
    mach_msg_destroy (&message->header);
}

/* Moves the reply right of the request to MESSAGE.  */
static void
address_answer (struct message *message)
{
  mach_msg_bits_t complex = message->header.msgh_bits & MACH_MSGH_BITS_COMPLEX;

  message->header.msgh_remote_port = request.header.msgh_remote_port;
  message->header.msgh_local_port = MACH_PORT_NULL;
  message->header.msgh_bits
      = complex | MACH_MSGH_BITS (MACH_MSGH_BITS_REMOTE (request.header.msgh_bits), 0);
  message->header.msgh_id = request.header.msgh_id + 100;
}

/* Answers fsys_getroot, the only request of a file system that it needs, with its own port.  */
static void
answer_getroot (void)
{
  int32_t retry = FS_RETRY_NORMAL;
  char name[1024] = "";

  message_begin (&answer, 0);
  message_add_int (&answer, 0);
  message_add_int (&answer, retry);
  message_add (&answer, MACH_MSG_TYPE_STRING_C, 8, sizeof name, name);
  message_add_right (&answer, box.port, MACH_MSG_TYPE_MAKE_SEND);
  address_answer (&answer);
  send_answer (&answer);
  request.header.msgh_remote_port = MACH_PORT_NULL;
  mach_msg_destroy (&request.header);
}

static void
serve (void)
{
  mach_msg_id_t id = request.header.msgh_id;

  if (id == FSYS_GETROOT)
    answer_getroot ();
  else if (id == BOX_ECHO || id == BOX_ECHO_AS_DESTROY || id == BOX_ECHO_AS_SEEK)
    {
      address_answer (&request);
      if (id == BOX_ECHO_AS_SEEK)
        {
          request.header.msgh_bits |= MACH_MSGH_BITS (0, MACH_MSG_TYPE_MAKE_SEND);
          request.header.msgh_local_port = box.events;
        }
      send_answer (&request);
    }
  else if (id > BOX_ECHO && id < BOX_LAST)
    {
      message_begin (&answer, 0);
      if (!serve_request (id))
        {
          message_begin (&answer, 0);
          message_add_int (&answer, BOX_NOTHING);
        }
      address_answer (&answer);
      send_answer (&answer);
    }
  else
    mach_msg_destroy (&request.header);
}

static mach_port_t
new_port (mach_port_t set)
{
  mach_port_t port;

  if (mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, &port) != KERN_SUCCESS
      || (set != MACH_PORT_NULL
          && mach_port_move_member (mach_task_self (), port, set) != KERN_SUCCESS))
    {
      fprintf (stderr, "box: no port\n");
      exit (1);
    }
  return port;
}

int
main (int argc, char **argv)
{
  mach_port_t set, file;
  kern_return_t result;

  if (argc != 2)
    {
      fprintf (stderr, "usage: box FILE\n");
      return 2;
    }
  mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_PORT_SET, &set);
  box.control = new_port (set);
  box.port = new_port (set);
  box.events = new_port (MACH_PORT_NULL);
  file = file_name_lookup (argv[1], O_CREAT | O_NOTRANS, 0666);
  if (file == MACH_PORT_NULL)
    {
      fprintf (stderr, "box: %s: %s\n", argv[1], strerror (errno));
      return 1;
    }
  result = file_set_translator (file, 0, FS_TRANS_SET, 0, NULL, 0, box.control,
                                MACH_MSG_TYPE_MAKE_SEND);
  if (result != KERN_SUCCESS)
    {
      fprintf (stderr, "box: %s: cannot attach: %#x\n", argv[1], result);
      return 1;
    }
  puts ("box: ready");
  fflush (stdout);
  for (;;)
    if (message_receive (&request, set, 1000000) == MACH_MSG_SUCCESS)
      serve ();
}
