/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Programs whose files or processes are silent do not hold up the exec server.  */
#define _GNU_SOURCE
#include <fcntl.h>
#include <hurd/io.h>
#include <hurd_abi.h>
#include <stdlib.h>
#include "check.h"
#include "silent.h"
#include "tasks.h"

enum {
  EXECS = 500, /* with more at a time, the exec server waits for 2 s only */
  BURST_EXECS = 60,
  IO_MAP = 21018,
};

static bool refused, given_up;

static void *
execute (void *file)
{
  ask_exec (*(mach_port_t *)file, NULL, 0);
  return NULL;
}

/* On a busy machine the time may be over before the file is mapped.  */
static void *
execute_until_mapped (void *file)
{
  while (ask_exec (*(mach_port_t *)file, NULL, 0) != KERN_MEMORY_ERROR)
    continue;
  __atomic_store_n (&refused, true, __ATOMIC_SEQ_CST);
  return NULL;
}

/* The program is sound, but its process port never answers.  */
static void *
execute_for_silent_process (void *unused)
{
  static const string_t path = "/bin/true";
  mach_port_t ports[INIT_PORT_PROC + 1] = { [INIT_PORT_PROC] = silent_port () };

  if (exec_exec_paths (file_name_lookup ("/servers/exec", 0, 0), file_name_lookup (path, O_READ, 0),
                       MACH_MSG_TYPE_COPY_SEND, mach_task_self (), EXEC_NEWTASK, path, path, "", 0,
                       "", 0, NULL, MACH_MSG_TYPE_COPY_SEND, 0, ports, MACH_MSG_TYPE_COPY_SEND,
                       INIT_PORT_PROC + 1, NULL, 0, NULL, 0, NULL, 0)
      == MACH_RCV_TIMED_OUT)
    __atomic_store_n (&given_up, true, __ATOMIC_SEQ_CST);
  return NULL;
}

static void
answer_map (mach_msg_header_t *request, mach_port_t pager)
{
  struct
  {
    mig_reply_header_t head;
    struct
    {
      mach_msg_type_t type;
      mach_port_name_inlined_t right;
    } objects[2];
  } reply = { .objects[0] = { { .msgt_name = MACH_MSG_TYPE_COPY_SEND,
                                .msgt_size = 64,
                                .msgt_number = 1,
                                .msgt_inline = TRUE },
                              { .name = pager } } };

  mig_reply_setup (request, &reply.head.Head);
  reply.head.Head.msgh_bits |= MACH_MSGH_BITS_COMPLEX;
  reply.head.RetCode = 0;
  reply.objects[1] = reply.objects[0];
  mach_msg (&reply.head.Head, MACH_SEND_MSG, sizeof reply, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
}

static unsigned
threads_of (task_t task)
{
  thread_t *threads = NULL;
  unsigned count = 0;

  task_threads (task, &threads, &count);
  for (unsigned i = 0; i < count; i++)
    mach_port_deallocate (mach_task_self (), threads[i]);
  vm_deallocate (mach_task_self (), (vm_address_t)threads, count * sizeof *threads);
  return count;
}

/* init cannot end the exec server.  So the stacks of its threads would be lost to the machine.  */
static void
test_threads_after_burst (void)
{
  task_t server = task_of ("/hurd/exec");
  int status = -1;
  pid_t pid = fork ();

  if (pid == 0)
    {
      mach_port_t file = silent_port ();
      struct message request;

      for (int i = 0; i < BURST_EXECS; i++)
        {
          start_thread (execute, &file);
          receive (file, &request, SILENT_LIMIT_MS); /* gets no answer */
        }
      _exit (threads_of (server) < BURST_EXECS);
    }
  waitpid (pid, &status, 0);
  for (int ms = 0; ms < SILENT_LIMIT_MS && threads_of (server) > BURST_EXECS / 3;
       ms += SILENT_LOOK_MS)
    usleep (SILENT_LOOK_MS * 1000);
  check (status == 0 && threads_of (server) <= BURST_EXECS / 3,
         "the exec server ends the threads that a burst of requests needed",
         "status %x, %u threads", status, threads_of (server));
}

/* The file answers as a real program does, but its memory object never gets ready.  */
static void
test_exec (void)
{
  static mach_port_t file;
  mach_port_t pager = silent_port (), real;
  struct message request;

  system ("cp /bin/true /tmp/posix-silent");
  real = file_name_lookup ("/tmp/posix-silent", O_READ, 0);
  unlink ("/tmp/posix-silent");
  file = silent_port ();
  for (int i = 0; i < EXECS; i++)
    {
      start_thread (execute, &file);
      receive (file, &request, SILENT_LIMIT_MS); /* gets no answer */
      if (i == EXECS / 2)
        check (system ("/bin/true") == 0, "programs start beside silent files", "they do not");
    }
  start_thread (execute_for_silent_process, NULL);
  start_thread (execute_until_mapped, &file);
  for (int ms = 0; ms < SILENT_LIMIT_MS && !__atomic_load_n (&refused, __ATOMIC_SEQ_CST);)
    if (!receive (file, &request, SILENT_LOOK_MS))
      ms += SILENT_LOOK_MS;
    else if (request.head.msgh_id == IO_MAP)
      answer_map (&request.head, pager);
    else
      forward (&request.head, real);
  check (refused, "exec gives up a program whose pager is silent", "no answer");
  for (int ms = 0; ms < SILENT_LIMIT_MS && !__atomic_load_n (&given_up, __ATOMIC_SEQ_CST);
       ms += SILENT_LOOK_MS)
    usleep (SILENT_LOOK_MS * 1000);
  check (given_up, "... and one whose process port is silent", "no answer");
}

int
main (void)
{
  setlinebuf (stdout);
  test_threads_after_burst ();
  test_exec ();
  return check_result ("posix-silent-exec");
}
