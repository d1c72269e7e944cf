/* SPDX-License-Identifier: GPL-2.0-or-later */
/* file-exec FILE ARGUMENT...: executes FILE as the C library of a GNU/Hurd does, by a request to
   the file's server.  The node's own C library asks the exec server instead.

   file-exec --plain FILE: sends a request that netmsg does not take, so the file's machine gets it.

   file-exec --no-flags FILE: asks the file's machine to run it, with an empty item for the flags.

   file-exec --long FILE: sends a request with 48 MiB of memory.

   All print the error code, if there is one.  */
#include <hurd.h>
#include <hurd/fs.h>
#include <mach/mig_errors.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { FILE_EXEC_PATHS = 20034, EXEC_EXEC_PATHS = 30004, DESCRIPTORS = 3, STRINGS_BYTES = 4096 };
enum { LONG_BYTES = 48 << 20 };

static int
execute (file_t file, char **arguments)
{
  mach_port_t descriptors[DESCRIPTORS], ports[INIT_PORT_MAX] = {};
  int numbers[INIT_INT_MAX] = { [INIT_UMASK] = 022 };
  char strings[STRINGS_BYTES];
  size_t used = 0;

  for (int i = 0; i < DESCRIPTORS; i++)
    descriptors[i] = getdport (i);
  ports[INIT_PORT_CWDIR] = getcwdir ();
  ports[INIT_PORT_CRDIR] = getcrdir ();
  ports[INIT_PORT_PROC] = getproc ();
  for (char **at = arguments; *at != NULL && used + strlen (*at) < sizeof strings; at++)
    used += strlen (strcpy (strings + used, *at)) + 1;
  return file_exec_paths (file, mach_task_self (), EXEC_NEWTASK, arguments[0], arguments[0],
                          strings, used, "", 0, descriptors, MACH_MSG_TYPE_COPY_SEND, DESCRIPTORS,
                          ports, MACH_MSG_TYPE_COPY_SEND, INIT_PORT_MAX, numbers, INIT_INT_MAX,
                          NULL, 0, NULL, 0);
}

union message
{
  mig_reply_header_t reply;
  struct
  {
    mach_msg_header_t head;
    mach_msg_type_t file_type;
    mach_port_name_inlined_t file;
    mach_msg_type_t task_type;
    mach_port_name_inlined_t task;
    mach_msg_type_t flags_type, path_type;
    char path[8];
  } request;
};

/* Sends the first BYTES of MESSAGE to FILE, as request number ID.  Returns the answer's code.  */
static int
ask (file_t file, mach_msg_id_t id, union message *message, mach_msg_size_t bytes)
{
  mach_msg_header_t *head = &message->request.head;
  int error;

  head->msgh_bits |= MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_MAKE_SEND_ONCE);
  head->msgh_remote_port = file;
  head->msgh_local_port = mach_reply_port ();
  head->msgh_id = id;
  error = mach_msg (head, MACH_SEND_MSG | MACH_RCV_MSG, bytes, sizeof *message,
                    head->msgh_local_port, 0, MACH_PORT_NULL);
  return error != 0 ? error : message->reply.RetCode;
}

/* The request has no contents, so any answer is an error.  */
static int
ask_plainly (file_t file)
{
  return ask (file, FILE_EXEC_PATHS, &(union message){}, sizeof (mach_msg_header_t));
}

static mach_msg_type_t
inline_type (unsigned name, unsigned bits, unsigned number)
{
  return (mach_msg_type_t){
    .msgt_name = name, .msgt_size = bits, .msgt_number = number, .msgt_inline = TRUE
  };
}

/* The type of the path lies where the flags belong.  netmsg must not set flags in it.  */
static int
ask_without_flags (file_t file)
{
  union message message = { .request = {
                                .head.msgh_bits = MACH_MSGH_BITS_COMPLEX,
                                .file_type = inline_type (MACH_MSG_TYPE_COPY_SEND, 64, 1),
                                .file.name = file,
                                .task_type = inline_type (MACH_MSG_TYPE_COPY_SEND, 64, 1),
                                .flags_type = inline_type (MACH_MSG_TYPE_INTEGER_32, 32, 0),
                                .path_type = inline_type (MACH_MSG_TYPE_CHAR, 8, 8),
                            } };

  return ask (file, EXEC_EXEC_PATHS, &message, sizeof message.request);
}

static int
ask_with_much_memory (file_t file)
{
  static const string_t path = "long";
  vm_address_t memory = 0;

  vm_allocate (mach_task_self (), &memory, LONG_BYTES, TRUE);
  return file_exec_paths (file, mach_task_self (), EXEC_NEWTASK, path, path, (char *)memory,
                          LONG_BYTES, "", 0, NULL, MACH_MSG_TYPE_COPY_SEND, 0, NULL,
                          MACH_MSG_TYPE_COPY_SEND, 0, NULL, 0, NULL, 0, NULL, 0);
}

int
main (int argc, char **argv)
{
  int has_option = argc > 2 && argv[1][0] == '-', error;
  file_t file = argc > 1 ? file_name_lookup (argv[1 + has_option], O_EXEC, 0) : MACH_PORT_NULL;

  if (file == MACH_PORT_NULL)
    {
      fprintf (stderr, "file-exec: no such program\n");
      return 2;
    }
  error = !has_option                        ? execute (file, argv + 1)
          : strcmp (argv[1], "--plain") == 0 ? ask_plainly (file)
          : strcmp (argv[1], "--long") == 0  ? ask_with_much_memory (file)
                                             : ask_without_flags (file);
  while (error == 0)
    pause (); /* the new task runs in place of this one */
  printf ("error %#x\n", error);
  return 1;
}
