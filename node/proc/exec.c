/* SPDX-License-Identifier: GPL-2.0-or-later */
/* exec: the exec server, a translator on /servers/exec.

   A program's file may be on another machine, so several threads serve requests.  The exec server
   makes the new task itself.  The process server then gives it the process of the old task
   (proc_reassign).  */
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include <mach.h>
#include <mach/gnumach.h>
#include <mach/mach_param.h>
#include <mach/task_special_ports.h>
#include <hurd/fsys.h>
#include <hurd/process.h>
#include "image_cache.h"
#include "mach/refer_port.h"
#include "mach/unsent.h"
#include "new_task.h"
#include "node/heap/rights.h"
#include "reassign.h"
#include "startup_table.h"
#include "request_limit.h"
#include <hurd_abi.h>
#include "exec_server.h"
#include "control_server.h"
#include "node_io_server.h"
#include "node_fs_server.h"

boolean_t exec_server (mach_msg_header_t *request, mach_msg_header_t *reply);
boolean_t control_server (mach_msg_header_t *request, mach_msg_header_t *reply);
boolean_t node_io_server (mach_msg_header_t *request, mach_msg_header_t *reply);
boolean_t node_fs_server (mach_msg_header_t *request, mach_msg_header_t *reply);

#define EXEC_THREADS_MAX 1000    /* limits the programs that are read at the same time */
#define EXEC_THREADS_READY 8     /* started at once, so that few are made later */
#define EXEC_THREAD_IDLE_MS 1000 /* a later thread ends after so long without a request */
#define EXEC_FDS_UNCHECKED 16    /* so few cannot overflow a count of references; see below */
#define EXEC_RIGHTS_UNCLAIMED 16 /* in each array, so that ordinary programs need no claim */
#define EXEC_BYTES_MAX (2 << 20) /* of one request's arguments, environment and other arrays */
/* How long each step of a request may wait: for the file, for the new task, and for the process
   server.  The second limit holds for requests that come while half of all threads are in use.  */
#define STEP_LIMIT_MS 60000
#define STEP_LIMIT_SCARCE_MS 2000
#define REQUEST_SIZE STARTUP_REPLY_SIZE /* bytes of a request or reply, without out-of-line data */

/* All requests and waiting programs may bring the same right.  2: the file and the old task.  */
static_assert (RIGHT_REFERENCES_MAX
                       + (EXEC_THREADS_MAX + STARTUP_TABLE_MAX)
                             * (EXEC_FDS_UNCHECKED + HURD_INIT_PORT_FILE + 1 + 2)
                   < UINT16_MAX,
               "a count of references can overflow");

static struct
{
  mach_port_t port_set;
  mach_port_t boot_set;     /* the boot ports of new tasks; see serve_boot_ports */
  mach_port_t exec_port;    /* the port that a lookup of /servers/exec returns */
  mach_port_t control_port; /* the translator's control port */
  int threads, idle;        /* `idle' threads wait for a request */
} server;

static int64_t
now_seconds (void)
{
  struct timespec now;

  clock_gettime (CLOCK_MONOTONIC, &now);
  return now.tv_sec;
}

/* Returns the bytes to claim for the kernel's records of the COUNT RIGHTS in one array.  */
static size_t
kernel_bytes (const mach_port_t *rights, size_t count)
{
  size_t valid = 0;

  for (size_t i = 0; i < count; i++)
    valid += MACH_PORT_VALID (rights[i]);
  return valid > EXEC_RIGHTS_UNCLAIMED ? (valid - EXEC_RIGHTS_UNCLAIMED) * RIGHT_BYTES : 0;
}

/* Copies the data of a request.  The rights stay the request's until the new task runs.  The
   request's NAME_COUNT port names are not used, but take memory while it waits.  */
static int
copy_startup (struct startup *s, int flags, const void *argv, size_t argv_size, const void *envp,
              size_t envp_size, const mach_port_t *fds, size_t fd_count, const mach_port_t *ports,
              size_t port_count, const int *ints, size_t int_count, size_t name_count)
{
  size_t bytes = argv_size + envp_size + fd_count * sizeof *fds + port_count * sizeof *ports
                 + int_count * sizeof *ints + name_count * sizeof (mach_port_t);

  *s = (struct startup){};
  if ((fd_count > EXEC_FDS_UNCHECKED && !rights_may_be_kept (fds, fd_count))
      || (port_count > HURD_INIT_PORT_FILE + 1 && !rights_may_be_kept (ports, port_count)))
    return HURD_ETOOMANYREFS;
  if (bytes > EXEC_BYTES_MAX)
    return HURD_E2BIG;
  bytes += kernel_bytes (fds, fd_count) + kernel_bytes (ports, port_count);
  if (!startup_claim (bytes, now_seconds ()))
    return HURD_ENOMEM;
  *s = (struct startup){
    .claimed = bytes,
    .flags = flags,
    .argv = startup_copy (argv, argv_size),
    .argv_size = argv_size,
    .envp = startup_copy (envp, envp_size),
    .envp_size = envp_size,
    .fds = startup_copy (fds, fd_count * sizeof *fds),
    .fd_count = fd_count,
    .ports = startup_copy (ports, port_count * sizeof *ports),
    .port_count = port_count,
    .ints = startup_copy (ints, int_count * sizeof *ints),
    .int_count = int_count,
  };
  return (s->argv || !argv_size) && (s->envp || !envp_size) && (s->fds || !fd_count)
                 && (s->ports || !port_count) && (s->ints || !int_count)
             ? 0
             : HURD_ENOMEM;
}

static void
free_array (const void *array, size_t size)
{
  if (array && size)
    vm_deallocate (mach_task_self (), (vm_address_t)array, size);
}

/* Frees the copies.  The rights are dropped with the failed request.  */
static void
uncopy_startup (struct startup *s)
{
  free_array (s->fds, s->fd_count * sizeof *s->fds);
  free_array (s->ports, s->port_count * sizeof *s->ports);
  s->fd_count = s->port_count = 0;
  if (!s->argv)
    s->argv_size = 0;
  if (!s->envp)
    s->envp_size = 0;
  if (!s->ints)
    s->int_count = 0;
  startup_release (s);
}

/* The kernel keeps a right to the program's slot for the new task and all tasks that it makes. So
   the slot has senders until the last of them has ended.  HURD_EAGAIN: netmsg has refused the
   program meanwhile.  HURD_ESTALE: the spread server has taken the slot back.

   *MARK gets a send right to netmsg's registered port, if TASK has one.  The caller owns it, also
   on failure.  netmsg cannot refuse the program while that port has senders.  */
static int
register_slot (mach_port_t task, const struct startup *startup, mach_port_t *mark)
{
  mach_port_t *registered = NULL, ports[TASK_PORT_REGISTER_MAX];
  mach_msg_type_number_t count = 0;
  unsigned used = 0;
  int error;

  if (startup->port_count <= HURD_INIT_PORT_SLOT
      || !MACH_PORT_VALID (startup->ports[HURD_INIT_PORT_SLOT]))
    return startup->flags & HURD_EXEC_REFUSABLE ? HURD_ESTALE : 0;
  mach_ports_lookup (task, &registered, &count);
  if (count > TASK_PORT_REGISTER_MAX) /* a program poses as TASK */
    {
      mach_drop_send_rights (registered, count);
      free_array (registered, count * sizeof *registered);
      return HURD_EINVAL;
    }
  for (unsigned i = 0; i < count; i++)
    if (MACH_PORT_VALID (registered[i]) && used < TASK_PORT_REGISTER_MAX - 1)
      ports[used++] = registered[i];
    else if (MACH_PORT_VALID (registered[i]))
      mach_port_deallocate (mach_task_self (), registered[i]); /* the slot takes its place */
  ports[used] = startup->ports[HURD_INIT_PORT_SLOT];
  if (used == 0 && startup->flags & HURD_EXEC_REFUSABLE)
    error = HURD_EAGAIN;
  else
    error = mach_ports_register (task, ports, used + 1);
  if (used > 0)
    *mark = ports[0];
  while (used > 1)
    mach_port_deallocate (mach_task_self (), ports[--used]);
  free_array (registered, count * sizeof *registered);
  return error;
}

/* Moves the right MARK into an empty message to its own port.  The port then has a sender until
   netmsg has our answer, even if the program has ended by then.  */
static void
leave_mark (mach_port_t mark)
{
  struct
  {
    mach_msg_header_t head;
    mach_msg_type_t spare; /* never sent; without it GCC warns of reads past the header */
  } message = { .head = { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_MOVE_SEND, 0),
                          .msgh_size = sizeof message.head,
                          .msgh_remote_port = mark } };

  send_or_destroy (&message.head, 0);
}

/* Receives from a new task's PORT from now on. If the task has been killed, the notification of its
   death frees the arguments in the table. So this is called only when they are there.  */
static void
serve_boot_port (mach_port_t port)
{
  struct startup startup;

  if (mach_port_move_member (mach_task_self (), port, server.boot_set) == KERN_SUCCESS)
    return;
  if (startup_table_take (port, &startup))
    startup_release (&startup);
  mach_port_mod_refs (mach_task_self (), port, MACH_PORT_RIGHT_RECEIVE, -1);
}

/* Takes what STARTUP says about FILE out of its arrays, and puts FILE there for the new program.
   The rights stay the request's.  */
static struct claimed_version
take_claimed_version (struct startup *startup, mach_port_t file)
{
  struct claimed_version claimed = { MACH_PORT_NULL };
  size_t ints = sizeof claimed.version / sizeof *startup->ints;

  if (startup->port_count <= HURD_INIT_PORT_FILE)
    return claimed;
  claimed.placed = MACH_PORT_VALID (startup->ports[HURD_INIT_PORT_MACHINE]);
  if (startup->int_count >= ints)
    claimed.identity = startup->ports[HURD_INIT_PORT_FILE];
  startup->ports[HURD_INIT_PORT_FILE] = file;
  if (claimed.identity != MACH_PORT_NULL)
    memcpy (&claimed.version, startup->ints + startup->int_count - ints, sizeof claimed.version);
  return claimed;
}

/* The answer of a process server on another machine.  The program runs already.  */
struct late_answer
{
  mach_port_t port; /* receive right, or MACH_PORT_NULL: nothing to wait for */
  mach_port_t task; /* send right */
};

/* Gives PROC's process to TASK.  A process server of this machine is waited for, because a tracer
   that poses as one must see TASK before it runs.  For another machine's server *LATE is set.  */
static int
take_process (mach_port_t proc, mach_port_t task, struct startup *startup, unsigned limit_ms,
              struct late_answer *late)
{
  mach_port_t answer;
  int error = reassign_begin (proc, task, limit_ms, &answer);

  if (error)
    return error;
  if (!(startup->flags & HURD_EXEC_FAR))
    return reassign_end (answer, limit_ms);
  startup->flags &= ~HURD_EXEC_FAR;
  refer_port (task);
  *late = (struct late_answer){ answer, task };
  return 0;
}

/* Ends the program if the process server refuses it: the process has ended meanwhile.  */
static void
await_process (const struct late_answer *late, unsigned limit_ms)
{
  if (late->port == MACH_PORT_NULL)
    return;
  if (reassign_end (late->port, limit_ms) != 0)
    task_terminate (late->task);
  mach_port_deallocate (mach_task_self (), late->task);
}

static int
start (mach_port_t file, mach_port_t old_task, mach_port_t proc, const char *path,
       struct startup *startup)
{
  struct claimed_version claimed = take_claimed_version (startup, file);
  struct kept_image *image;
  struct elf_source source;
  struct late_answer late = { MACH_PORT_NULL };
  struct new_task new;
  mach_port_t mark = MACH_PORT_NULL;
  bool is_refusable = startup->flags & HURD_EXEC_REFUSABLE;
  unsigned limit_ms
      = server.threads - server.idle > EXEC_THREADS_MAX / 2 ? STEP_LIMIT_SCARCE_MS : STEP_LIMIT_MS;
  int error;

  /* The process has ended while the request was on its way from another machine.  Nobody would ever
     end its program.  */
  if (proc == MACH_PORT_DEAD || old_task == MACH_PORT_DEAD)
    return HURD_ESRCH;
  /* The file, the old task and the process may be any program's ports, which never answer.  */
  posix_limit_all_requests (limit_ms);
  source = image_cache_source (&file, &claimed, &image);
  /* The old task makes the new one, as in the Hurd's exec server.  So a tracer of the old task
     learns of the new one, and the new one has the old one's registered ports, by which netmsg
     knows the tasks of a peer's program.  */
  error = new_task_make (old_task, &source, startup, &new);
  posix_limit_all_requests (limit_ms);
  image_cache_done (image);
  if (error)
    return error;
  /* The new task inherited a right to its parent's exception port, which may not be its own.  */
  error = task_set_special_port (new.task, TASK_EXCEPTION_PORT, MACH_PORT_NULL);
  if (error == 0)
    error = register_slot (new.task, startup, &mark);
  task_set_name (new.task, (char *)path); /* the kernel prints this name in its messages */
  /* The old task ends now.  Nobody can receive an error from here on.  */
  if (error == 0 && MACH_PORT_VALID (old_task) && MACH_PORT_VALID (proc))
    error = take_process (proc, new.task, startup, limit_ms, &late);
  startup->waits_since = now_seconds ();
  if (error == 0)
    error = new_task_run (&new, startup);
  if (error)
    new_task_abandon (&new);
  serve_boot_port (new.boot_port);
  await_process (&late, limit_ms);
  if (mark != MACH_PORT_NULL && is_refusable)
    leave_mark (mark);
  else
    drop_port (mark);
  return error;
}

kern_return_t
S_exec_exec_paths (mach_port_t exec_port, mach_port_t file, mach_port_t old_task, int flags,
                   const_string_t path, const_string_t absolute_path, const_data_t argv,
                   mach_msg_type_number_t argv_size, boolean_t argv_inline, const_data_t envp,
                   mach_msg_type_number_t envp_size, boolean_t envp_inline, const_portarray_t fds,
                   mach_msg_type_number_t fd_count, boolean_t fds_inline, const_portarray_t ports,
                   mach_msg_type_number_t port_count, boolean_t ports_inline, const_intarray_t ints,
                   mach_msg_type_number_t int_count, boolean_t ints_inline,
                   const_mach_port_name_array_t dealloc, mach_msg_type_number_t dealloc_count,
                   const_mach_port_name_array_t destroy, mach_msg_type_number_t destroy_count)
{
  mach_port_t proc = port_count > INIT_PORT_PROC ? ports[INIT_PORT_PROC] : MACH_PORT_NULL;
  struct startup startup;
  int error = copy_startup (&startup, flags, argv, argv_size, envp, envp_size, fds, fd_count, ports,
                            port_count, ints, int_count, (size_t)dealloc_count + destroy_count);

  if (error == 0)
    error = start (file, old_task, proc, *absolute_path ? absolute_path : path, &startup);
  posix_limit_all_requests (0);
  if (error)
    {
      uncopy_startup (&startup);
      return error;
    }
  /* Success: the new task has the rights in the arrays.  If the file has replaced its identity
     there, this server owns the identity, and otherwise the file.  The arrays of names are meant
     for an exec within the old task, which does not exist here.  */
  drop_port (old_task);
  drop_port (port_count > HURD_INIT_PORT_FILE ? ports[HURD_INIT_PORT_FILE] : file);
  if (!argv_inline)
    free_array (argv, argv_size);
  if (!envp_inline)
    free_array (envp, envp_size);
  if (!fds_inline)
    free_array (fds, fd_count * sizeof *fds);
  if (!ports_inline)
    free_array (ports, port_count * sizeof *ports);
  if (!ints_inline)
    free_array (ints, int_count * sizeof *ints);
  return 0;
}

/* ---- the translator's control port */

kern_return_t
S_fsys_getroot (mach_port_t control, mach_port_t dotdot, const_idarray_t uids,
                mach_msg_type_number_t uid_count, const_idarray_t gids,
                mach_msg_type_number_t gid_count, int flags, retry_type *retry, string_t retry_name,
                mach_port_t *file, mach_msg_type_name_t *file_type)
{
  if (MACH_PORT_VALID (dotdot))
    mach_port_deallocate (mach_task_self (), dotdot);
  *retry = FS_RETRY_NORMAL;
  retry_name[0] = '\0';
  *file = server.exec_port;
  *file_type = MACH_MSG_TYPE_MAKE_SEND;
  return 0;
}

kern_return_t
S_fsys_goaway (mach_port_t control, int flags)
{
  if (!(flags & FSYS_GOAWAY_FORCE))
    return HURD_EBUSY;
  exit (0);
}

/* Answers stat, so that "ls -l /servers" works.  */
kern_return_t
S_io_stat (mach_port_t exec_port, io_statbuf_t *status)
{
  *status = (io_statbuf_t){
    .st_fstype = FSTYPE_MISC,
    .st_mode = S_IFCHR | 0555,
    .st_nlink = 1,
    .st_ino = 1,
    .st_fsid = getpid (),
    .st_blksize = vm_page_size,
  };
  return 0;
}

kern_return_t
S_file_syncfs (mach_port_t node, int wait, int children)
{
  image_cache_forget ();
  return 0;
}

static boolean_t
demux (mach_msg_header_t *request, mach_msg_header_t *reply)
{
  if (request->msgh_local_port == server.exec_port)
    return exec_server (request, reply) || node_io_server (request, reply)
           || node_fs_server (request, reply);
  if (request->msgh_local_port == server.control_port)
    return control_server (request, reply);
  return startup_demux (request, reply);
}

static void *serve_until_idle (void *unused);

static void
add_thread (void *(*run) (void *))
{
  pthread_t thread;

  if (__atomic_add_fetch (&server.threads, 1, __ATOMIC_RELAXED) <= EXEC_THREADS_MAX)
    {
      __atomic_add_fetch (&server.idle, 1, __ATOMIC_RELAXED);
      if (pthread_create (&thread, NULL, run, NULL) == 0)
        {
          pthread_detach (thread);
          return;
        }
      __atomic_sub_fetch (&server.idle, 1, __ATOMIC_RELAXED);
    }
  __atomic_sub_fetch (&server.threads, 1, __ATOMIC_RELAXED);
}

/* Serves a request.  That may take long, because the program's file may be on a slow machine.  So
   if no other thread waits for requests, one is added.  */
static boolean_t
take_request (mach_msg_header_t *request, mach_msg_header_t *reply)
{
  boolean_t known;

  if (__atomic_sub_fetch (&server.idle, 1, __ATOMIC_RELAXED) == 0)
    add_thread (serve_until_idle);
  known = demux (request, reply);
  __atomic_add_fetch (&server.idle, 1, __ATOMIC_RELAXED);
  return known;
}

[[noreturn]] static void
cannot_receive (int error)
{
  fprintf (stderr, "exec: cannot receive (error 0x%x)\n", error);
  exit (1);
}

static void *
serve (void *unused)
{
  cannot_receive (mach_msg_server (take_request, REQUEST_SIZE, server.port_set));
}

/* Returns whether the calling thread may end, and then no longer counts it.  The last idle thread
   must stay.  */
static bool
leave_if_spare (void)
{
  int idle = __atomic_load_n (&server.idle, __ATOMIC_RELAXED);

  while (idle > 1)
    if (__atomic_compare_exchange_n (&server.idle, &idle, idle - 1, false, __ATOMIC_RELAXED,
                                     __ATOMIC_RELAXED))
      {
        __atomic_sub_fetch (&server.threads, 1, __ATOMIC_RELAXED);
        return true;
      }
  return false;
}

/* Each thread keeps some 30 KiB of the machine's memory, so those of a burst must end.  */
static void *
serve_until_idle (void *unused)
{
  int error;

  while ((error = mach_msg_server_timeout (take_request, REQUEST_SIZE, server.port_set,
                                           MACH_RCV_TIMEOUT, EXEC_THREAD_IDLE_MS))
         == MACH_RCV_TIMED_OUT)
    if (leave_if_spare ())
      return NULL;
  cannot_receive (error);
}

/* Only one thread serves the boot ports.  A second one could destroy a port while the first has a
   request from it.  That request could then get the rights of the next task with this port
   name.  */
static void *
serve_boot_ports (void *unused)
{
  cannot_receive (mach_msg_server (demux, REQUEST_SIZE, server.boot_set));
}

static int
make_port (mach_port_t *port)
{
  int error = mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, port);

  return error ? error : mach_port_move_member (mach_task_self (), *port, server.port_set);
}

/* Reports the control port to the parent, which then sets this translator.  */
static int
announce (void)
{
  mach_port_t bootstrap, real_node = MACH_PORT_NULL;
  int error = task_get_special_port (mach_task_self (), TASK_BOOTSTRAP_PORT, &bootstrap);

  if (error)
    return error;
  if (!MACH_PORT_VALID (bootstrap))
    return HURD_EOPNOTSUPP;
  mach_port_insert_right (mach_task_self (), server.control_port, server.control_port,
                          MACH_MSG_TYPE_MAKE_SEND);
  error = fsys_startup (bootstrap, 0, server.control_port, MACH_MSG_TYPE_MOVE_SEND, &real_node);
  mach_port_deallocate (mach_task_self (), bootstrap);
  if (error == 0 && MACH_PORT_VALID (real_node))
    mach_port_deallocate (mach_task_self (), real_node);
  return error;
}

int
main (int argc, char **argv)
{
  pthread_t thread;
  int error;

  if (argc > 1)
    {
      fprintf (
          stderr,
          "usage: settrans -a /servers/exec /hurd/exec\nThe exec server; it takes no arguments.\n");
      return strcmp (argv[1], "--help") == 0 ? 0 : 2;
    }
  error = mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_PORT_SET, &server.port_set);
  if (error == 0)
    error = mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_PORT_SET, &server.boot_set);
  if (error == 0)
    error = pthread_create (&thread, NULL, serve_boot_ports, NULL);
  if (error == 0)
    error = make_port (&server.exec_port);
  if (error == 0)
    error = make_port (&server.control_port);
  if (error == 0)
    error = announce ();
  if (error)
    {
      fprintf (stderr, "exec: cannot start (error 0x%x); it has to be started as a translator\n",
               error);
      return 1;
    }
  server.threads = server.idle = 1;
  for (int i = 1; i < EXEC_THREADS_READY; i++)
    add_thread (serve);
  serve (NULL);
}
