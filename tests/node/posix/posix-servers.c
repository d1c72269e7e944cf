/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends bad memory to every port that a program of the node serves.  No program may end.  The test
   finds the programs and their ports itself, so it cannot forget a server.  But good memory is
   never taken for bad, however busy a server is.  */
#define _GNU_SOURCE
#include <fcntl.h>
#include <hurd/io.h>
#include <hurd/process.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include "check.h"
#include "silent.h"

enum {
  MEMORY_BYTES = 4096,
  PORTS_OF_TASK_MAX = 8,
  SERVERS_MAX = 64,
  SERVERS_MIN = 8, /* init, and those that it starts */
  SEND_MS = 1000,
  TOUCH_US = 500000, /* for the servers to touch the memory, and to give up */
  UNKNOWN_ID = 1,
  WRITERS = 140, /* more than a server has threads for memory */
  WRITE_BYTES = 1 << 20,
};

struct servers
{
  task_t tasks[SERVERS_MAX];
  pid_t pids[SERVERS_MAX];
  unsigned count;
};

static void
find_servers (struct servers *servers)
{
  pid_t *pids = NULL;
  unsigned count = 0;

  proc_getallpids (getproc (), &pids, &count);
  for (unsigned i = 0; i < count && servers->count < SERVERS_MAX; i++)
    if (pids[i] > 0 && pids[i] != getpid ()
        && proc_pid2task (getproc (), pids[i], &servers->tasks[servers->count]) == 0)
      servers->pids[servers->count++] = pids[i];
}

static bool
send_memory (mach_port_t port, vm_address_t memory)
{
  struct
  {
    mach_msg_header_t head;
    mach_msg_type_t type;
    vm_address_t memory;
  } message
      = { .head
          = { .msgh_bits = MACH_MSGH_BITS_COMPLEX | MACH_MSGH_BITS (MACH_MSG_TYPE_MOVE_SEND, 0),
              .msgh_remote_port = port,
              .msgh_id = UNKNOWN_ID },
          .type = { .msgt_name = MACH_MSG_TYPE_CHAR, .msgt_size = 8, .msgt_number = MEMORY_BYTES },
          .memory = memory };

  return mach_msg (&message.head, MACH_SEND_MSG | MACH_SEND_TIMEOUT, sizeof message, 0,
                   MACH_PORT_NULL, SEND_MS, MACH_PORT_NULL)
         == MACH_MSG_SUCCESS;
}

/* Sends MEMORY to some ports of each of TASK's port sets.  Returns whether there was any.  A port
   outside a set may be a thread's reply port, which no other task could name.  */
static bool
send_to_task (task_t task, vm_address_t memory)
{
  mach_port_t *names = NULL;
  mach_port_type_t *types = NULL;
  unsigned count = 0, type_count = 0, sent = 0;

  mach_port_names (task, &names, &count, &types, &type_count);
  for (unsigned i = 0; i < count; i++)
    {
      mach_port_t *members = NULL, port;
      unsigned member_count = 0;
      mach_msg_type_name_t type;

      if (types[i] & MACH_PORT_TYPE_PORT_SET)
        mach_port_get_set_status (task, names[i], &members, &member_count);
      for (unsigned m = 0; m < member_count && m < PORTS_OF_TASK_MAX; m++)
        sent += !mach_port_extract_right (task, members[m], MACH_MSG_TYPE_MAKE_SEND, &port, &type)
                && send_memory (port, memory);
    }
  return sent > 0;
}

static void
test_memory (const struct servers *servers, vm_address_t memory, const char *name)
{
  unsigned reached = 0;
  pid_t ended = 0;

  for (unsigned i = 0; i < servers->count; i++)
    reached += send_to_task (servers->tasks[i], memory);
  usleep (TOUCH_US);
  for (unsigned i = 0; i < servers->count; i++)
    {
      mach_port_type_t type = 0;

      mach_port_type (mach_task_self (), servers->tasks[i], &type);
      if (!(type & MACH_PORT_TYPE_SEND))
        ended = servers->pids[i];
    }
  check (reached >= SERVERS_MIN && !ended, name, "%u programs got it, process %d has ended",
         reached, ended);
}

static vm_address_t
memory_after_end_of_file (void)
{
  int file = open ("/tmp/posix-servers", O_RDWR | O_CREAT, 0600);
  void *memory = mmap (NULL, MEMORY_BYTES, PROT_READ, MAP_SHARED, file, 0);

  unlink ("/tmp/posix-servers");
  return (vm_address_t)memory;
}

static void
test_many_writers (void)
{
  static char data[WRITE_BYTES];
  int start[2], status, failed = 0;

  pipe (start);
  for (int i = 0; i < WRITERS; i++)
    if (fork () == 0)
      {
        int null = open ("/dev/null", O_WRONLY);

        close (start[1]);
        read (start[0], data, 1);
        _exit (write (null, data, sizeof data) != sizeof data);
      }
  close (start[1]);
  while (wait (&status) > 0)
    failed += status != 0;
  check (failed == 0, "many programs write at once", "%d of %d failed", failed, WRITERS);
}

/* Data in such a file would fill the disk, and `du' would not find them.  */
static void
test_covered_files (void)
{
  const char *const paths[] = { "/servers/exec", "/servers/startup", "/dev/time",
                                "/dev/console",  "/dev/pts",         "/servers/socket/1" };
  const char *writable = NULL;

  for (size_t i = 0; i < sizeof paths / sizeof *paths; i++)
    {
      io_statbuf_t status;

      if (io_stat (file_name_lookup (paths[i], O_NOTRANS, 0), &status) || status.st_mode & S_IWOTH)
        writable = paths[i];
    }
  check (!writable, "other users cannot write to the files below the servers", "%s", writable);
}

int
main (void)
{
  struct servers servers = {};
  mach_port_t control;

  setvbuf (stdout, NULL, _IOLBF, 0);
  find_servers (&servers);
  test_covered_files ();
  test_many_writers ();
  test_memory (&servers, memory_after_end_of_file (), "all servers survive memory that fails");
  test_memory (&servers, (vm_address_t)map_silent (silent_port (), &control),
               "... and memory that never comes");
  return check_result ("posix-servers");
}
