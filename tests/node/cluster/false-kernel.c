/* SPDX-License-Identifier: GPL-2.0-or-later */
/* false-kernel FILE: treats FILE, of another machine, as a memory object.  The control port takes
   no messages, and its receive right travels along.  Then asks FILE for a page, and for something
   else.  Prints whether the last answer came.

   false-kernel --crowd FILE: poses as more kernels than the budget of FILE's server allows.  The
   first ones ask for a page, and none answers.
   Prints a line when the server has decided about all, and then waits for a signal.  */
#include <hurd.h>
#include <hurd/io.h>
#include <mach/mig_errors.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include <fcntl.h>

enum {
  MEMORY_OBJECT_INIT = 2200,
  MEMORY_OBJECT_DATA_REQUEST = 2203,
  UNKNOWN_REQUEST = 39999,
  ANSWER_MS = 20000,
  CROWD = 2500,
  BUSY_CROWD = 700
};

static mach_msg_type_t
one_item (mach_msg_type_name_t how)
{
  return (mach_msg_type_t){ .msgt_name = how, .msgt_size = 64, .msgt_number = 1, .msgt_inline = 1 };
}

static bool
send_init (mach_port_t object)
{
  mach_port_t control = mach_reply_port ();
  struct
  {
    mach_msg_header_t head;
    mach_msg_type_t send_type;
    mach_port_name_inlined_t send;
    mach_msg_type_t receive_type;
    mach_port_name_inlined_t receive;
  } init = {
    .head = { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, 0) | MACH_MSGH_BITS_COMPLEX,
              .msgh_remote_port = object,
              .msgh_id = MEMORY_OBJECT_INIT },
    .send_type = one_item (MACH_MSG_TYPE_MAKE_SEND),
    .send.name = control,
    .receive_type = one_item (MACH_MSG_TYPE_MOVE_RECEIVE),
    .receive.name = control,
  };

  return mach_port_set_qlimit (mach_task_self (), control, 0) == KERN_SUCCESS
         && mach_msg (&init.head, MACH_SEND_MSG, sizeof init, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL)
                == MACH_MSG_SUCCESS;
}

static bool
send_sound_init (mach_port_t object, mach_port_t control, mach_port_t name)
{
  struct
  {
    mach_msg_header_t head;
    mach_msg_type_t control_type;
    mach_port_name_inlined_t control;
    mach_msg_type_t name_type;
    mach_port_name_inlined_t name;
    mach_msg_type_t page_type;
    uint64_t page_bytes;
  } init = {
    .head = { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, 0) | MACH_MSGH_BITS_COMPLEX,
              .msgh_remote_port = object,
              .msgh_id = MEMORY_OBJECT_INIT },
    .control_type = one_item (MACH_MSG_TYPE_MAKE_SEND),
    .control.name = control,
    .name_type = one_item (MACH_MSG_TYPE_MAKE_SEND),
    .name.name = name,
    .page_type = one_item (MACH_MSG_TYPE_INTEGER_64),
    .page_bytes = vm_page_size,
  };

  return mach_msg (&init.head, MACH_SEND_MSG, sizeof init, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL)
         == MACH_MSG_SUCCESS;
}

static bool
ask_for_page (mach_port_t object, mach_port_t control)
{
  const mach_msg_type_t number = one_item (MACH_MSG_TYPE_INTEGER_64);
  struct
  {
    mach_msg_header_t head;
    mach_msg_type_t control_type;
    mach_port_name_inlined_t control;
    struct
    {
      mach_msg_type_t type;
      uint64_t value;
    } offset, bytes, access;
  } request = {
    .head = { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, 0) | MACH_MSGH_BITS_COMPLEX,
              .msgh_remote_port = object,
              .msgh_id = MEMORY_OBJECT_DATA_REQUEST },
    .control_type = one_item (MACH_MSG_TYPE_MAKE_SEND),
    .control.name = control,
    .offset = { number, 0 },
    .bytes = { number, vm_page_size },
    .access = { { .msgt_name = MACH_MSG_TYPE_INTEGER_32,
                  .msgt_size = 32,
                  .msgt_number = 1,
                  .msgt_inline = 1 },
                VM_PROT_READ },
  };

  return mach_msg (&request.head, MACH_SEND_MSG, sizeof request, 0, MACH_PORT_NULL, 0,
                   MACH_PORT_NULL)
         == MACH_MSG_SUCCESS;
}

static bool
answers (mach_port_t server)
{
  mach_port_t reply = mach_reply_port ();
  mig_reply_header_t message = {
    .Head = { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_MAKE_SEND_ONCE),
              .msgh_remote_port = server,
              .msgh_local_port = reply,
              .msgh_id = UNKNOWN_REQUEST },
  };

  return mach_msg (&message.Head, MACH_SEND_MSG | MACH_RCV_MSG | MACH_RCV_TIMEOUT,
                   sizeof message.Head, sizeof message, reply, ANSWER_MS, MACH_PORT_NULL)
         == MACH_MSG_SUCCESS;
}

static int
crowd (const char *path)
{
  mach_port_t file = file_name_lookup (path, O_READ, 0), name = mach_reply_port (), object,
              writable;

  if (io_map (file, &object, &writable) != KERN_SUCCESS)
    return 2;
  for (unsigned i = 0; i < CROWD; i++)
    {
      mach_port_t control = mach_reply_port ();
      if (!send_sound_init (object, control, name)
          || (i < BUSY_CROWD && !ask_for_page (object, control)))
        return 2;
    }
  puts (answers (object) ? "answered" : "silent");
  fflush (stdout);
  return pause ();
}

int
main (int argc, char **argv)
{
  if (argc == 3 && strcmp (argv[1], "--crowd") == 0)
    return crowd (argv[2]);

  mach_port_t file = argc == 2 ? file_name_lookup (argv[1], 0, 0) : MACH_PORT_NULL;

  if (file == MACH_PORT_NULL || !send_init (file) || !ask_for_page (file, mach_reply_port ()))
    return 2;
  puts (answers (file) ? "answered" : "silent");
  return 0;
}
