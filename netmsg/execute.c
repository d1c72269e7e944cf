/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "execute.h"

#include "border.h"
#include "file_answers.h"
#include "forward.h"
#include "hurd_numbers.h"
#include "mach/refuse.h"
#include "mach/resident.h"
#include "own_right.h"
#include "programs.h"
#include "service.h"

#include <hurd.h>
#include <hurd/fs.h>
#include <stdlib.h>
#include <string.h>

/* The exec server's request begins with a right to the file. The rest is the same in both.  */
struct exec_request
{
  mach_msg_header_t header;
  mach_msg_type_t file_type;
  mach_port_name_inlined_t file;
  uint8_t rest[];
};

struct execution
{
  struct job job;
  const struct service *service;
  struct asker asker;
  uint64_t cost; /* see cost_of */
  struct own_right file;
  struct exec_request request;
};

/* Opens the file behind the proxy for reading. The program may have opened it for nothing but
   executing. Returns 0 or an error code.  */
static int
open_file (const struct execution *work, mach_port_t *file)
{
  mach_port_t given;
  retry_type retry;
  string_t name = "";
  int error;

  if (own_right_await (work->service, &work->file, &given) != 0)
    return WIRE_EIO;
  error
      = dir_lookup (given, name, WIRE_O_READ | WIRE_O_EXEC | WIRE_O_NOTRANS, 0, &retry, name, file);
  mach_port_deallocate (mach_task_self (), given);
  return error;
}

/* Sends the request, whose rights then are gone. Returns the error code for the program.  */
static int
call_exec_server (struct execution *work)
{
  mach_msg_header_t *header = &work->request.header;
  int error = open_file (work, &work->request.file.name);

  if (error != 0 || !programs_call (work->service->programs, header, &error))
    mach_msg_destroy (header);
  return error;
}

static void
execute (struct job *job)
{
  struct execution *work = (struct execution *)job;

  answer_error (&work->asker, call_exec_server (work));
  bridge_enter (work->service->bridge);
  bridge_release_rights (work->service->bridge, work->cost);
  bridge_leave (work->service->bridge);
  free (work);
}

/* Returns the rights that REQUEST keeps while it waits, including its reply right.  Each page
   counts as a right, so that the same limit bounds the memory.  */
static uint64_t
cost_of (const mach_msg_header_t *request)
{
  return 1 + refuse_count_rights (request)
         + (request->msgh_size + resident_bytes (request)) / vm_page_size;
}

bool
execute_take (struct service *service, uint32_t number, mach_msg_header_t *message)
{
  size_t rest = message->msgh_size - sizeof *message;
  struct execution *work;
  struct member *member;

  if ((message->msgh_id != FILE_EXEC && message->msgh_id != FILE_EXEC_PATHS)
      || !(message->msgh_bits & MACH_MSGH_BITS_COMPLEX))
    return false;
  /* The request has the program's task, so it must never go on to the file's machine.  */
  if (!MACH_PORT_VALID (message->msgh_remote_port)
      || (work = calloc (1, sizeof *work + rest)) == NULL)
    return border_refuse (message, WIRE_ENOMEM);
  work->cost = cost_of (message);
  if (!bridge_keep_rights (service->bridge, work->cost))
    {
      free (work);
      return border_refuse (message, WIRE_EAGAIN);
    }
  work->file = own_right_ask (service, number, message->msgh_local_port, IO_DUPLICATE);
  forward_memory (message);
  work->job.run = execute;
  work->service = service;
  work->asker = asker_of (message);
  work->request = (struct exec_request){
    .header = { .msgh_bits = MACH_MSGH_BITS_COMPLEX,
                .msgh_size = sizeof work->request + rest,
                .msgh_id = message->msgh_id == FILE_EXEC ? EXEC_EXEC : EXEC_EXEC_PATHS },
    .file_type = { .msgt_name = MACH_MSG_TYPE_MOVE_SEND,
                   .msgt_size = 8 * sizeof work->request.file,
                   .msgt_number = 1,
                   .msgt_inline = TRUE },
  };
  memcpy (work->request.rest, message + 1, rest);
  member = sessions_by_port (service, message->msgh_local_port);
  workers_submit_for (service->exec_workers, member != NULL ? &member->executions : NULL,
                      &work->job);
  return true;
}
