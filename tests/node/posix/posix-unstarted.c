/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Programs that never start cannot make the exec server use memory without a limit.  */
#include <fcntl.h>
#include <hurd_abi.h>
#include <stdlib.h>
#include "check.h"
#include "silent.h"
#include "tasks.h"

enum {
  MEGABYTE = 1 << 20,
  PROGRAMS = 600,     /* more than wait for their arguments at a time */
  LONG_PROGRAMS = 40, /* the same, with a megabyte of arguments each */
  TASK_CREATE = 2007,
  VM_ALLOCATE = 2021,
  THREAD_CREATE = 2061,
  VM_MAP = 2089,
  IO_READ = 21001,
};

#define PROGRAM "/tmp/posix-unstarted"

static char data[MEGABYTE];

/* Serves PORT as a task whose children never run.  It keeps their bootstrap ports.  */
static void *
pose_as_task (void *port)
{
  struct message request;

  while (receive ((long)port, &request, SILENT_LIMIT_MS))
    {
      mach_msg_id_t id = request.head.msgh_id;
      bool creates = id == TASK_CREATE || id == THREAD_CREATE;
      struct
      {
        mig_reply_header_t head;
        mach_msg_type_t type;
        long result;
      } reply
          = { .type = { .msgt_name = creates ? MACH_MSG_TYPE_COPY_SEND : MACH_MSG_TYPE_INTEGER_64,
                        .msgt_size = 64,
                        .msgt_number = 1,
                        .msgt_inline = TRUE },
              .result = (long)port };

      mig_reply_setup (&request.head, &reply.head.Head);
      reply.head.Head.msgh_bits |= creates ? MACH_MSGH_BITS_COMPLEX : 0;
      reply.head.RetCode = 0;
      mach_msg (&reply.head.Head, MACH_SEND_MSG,
                creates || id == VM_ALLOCATE || id == VM_MAP ? sizeof reply : sizeof reply.head, 0,
                MACH_PORT_NULL, 0, MACH_PORT_NULL);
    }
  return NULL;
}

/* Starts a program in place of TASK, with BYTES of ARGUMENTS and FD as its only descriptor.  */
static int
exec_in (mach_port_t task, const char *arguments, size_t bytes, mach_port_t fd)
{
  static const string_t path = "/bin/true";
  static mach_port_t server, file;

  if (!server)
    {
      server = file_name_lookup ("/servers/exec", 0, 0);
      file = file_name_lookup (path, O_READ, 0);
    }
  return exec_exec_paths (server, file, MACH_MSG_TYPE_COPY_SEND, task, EXEC_NEWTASK, path, path,
                          arguments, bytes, "", 0, &fd, MACH_MSG_TYPE_COPY_SEND, 1, NULL,
                          MACH_MSG_TYPE_COPY_SEND, 0, NULL, 0, NULL, 0, NULL, 0);
}

static void
test_waiting_programs (void)
{
  static char too_long[4 * MEGABYTE];
  mach_port_t task = silent_port (), fd = silent_port ();
  int error = 0;

  start_thread (pose_as_task, (void *)(long)task);
  for (int i = 0; i < PROGRAMS && !error; i++)
    error = exec_in (task, "", 0, fd);
  unsigned most = most_references (task_of ("/hurd/exec"));
  check (!error && most > 0 && most < PROGRAMS, "exec keeps the descriptors of few programs",
         "error %#x, %u references", error, most);
  error = exec_in (task, too_long, sizeof too_long, MACH_PORT_NULL);
  check (error == HURD_E2BIG, "exec limits the arguments of one program", "error %#x", error);
  for (int i = 0; i < LONG_PROGRAMS; i++)
    exec_in (task, data, sizeof data, MACH_PORT_NULL);
  for (int ms = 0; (error = exec_in (task, data, sizeof data, MACH_PORT_NULL)) == HURD_ENOMEM
                   && ms < SILENT_LIMIT_MS / 2;
       ms += SILENT_LOOK_MS)
    usleep (SILENT_LOOK_MS * 1000);
  check (!error, "... and drops old arguments for new ones", "error %#x", error);
}

/* Returns a new file without a name, which has the contents of /bin/true.  */
static mach_port_t
copy_of_true (void)
{
  system ("cp /bin/true " PROGRAM);
  mach_port_t file = file_name_lookup (PROGRAM, O_READ, 0);

  unlink (PROGRAM);
  return file;
}

/* Serves PORT as a program's file, but answers a read with very much untouched memory.  */
static void *
read_too_much (void *port)
{
  mach_port_t real = copy_of_true ();
  struct message request;
  struct
  {
    mig_reply_header_t head;
    mach_msg_type_t type;
    vm_address_t data;
  } reply = { .type = { .msgt_name = MACH_MSG_TYPE_CHAR,
                        .msgt_size = 8,
                        .msgt_number = 64 * MEGABYTE,
                        .msgt_longform = TRUE,
                        .msgt_deallocate = TRUE } };

  while (receive ((long)port, &request, SILENT_LIMIT_MS) && request.head.msgh_id != IO_READ)
    forward (&request.head, real);
  vm_allocate (mach_task_self (), &reply.data, reply.type.msgt_number, TRUE);
  mig_reply_setup (&request.head, &reply.head.Head);
  reply.head.Head.msgh_bits |= MACH_MSGH_BITS_COMPLEX;
  reply.head.RetCode = 0;
  mach_msg (&reply.head.Head, MACH_SEND_MSG, sizeof reply, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
  return NULL;
}

static void
test_long_answer (void)
{
  mach_port_t file = silent_port ();
  struct vm_statistics before, after;

  vm_statistics (mach_task_self (), &before);
  start_thread (read_too_much, (void *)(long)file);
  int error = ask_exec (file, NULL, 0);
  vm_statistics (mach_task_self (), &after);
  long bytes = (long)(after.zero_fill_count - before.zero_fill_count) * vm_page_size;
  check (error == HURD_ENOEXEC && bytes > 0 && bytes < 16 * MEGABYTE,
         "exec touches only the bytes that it has asked for", "error %#x, %ld bytes", error, bytes);
}

int
main (void)
{
  alarm (60);
  test_long_answer ();
  test_waiting_programs ();
  return check_result ("posix-unstarted");
}
