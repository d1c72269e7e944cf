/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starts the first servers from the archive, while there is no file system and no exec server, and
   answers the requests that they send while they start.  */
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <mach/gnumach.h>
#include <mach/task_special_ports.h>
#include <hurd/fs.h>
#include <hurd/fsys.h>
#include <hurd/io.h>
#include <hurd/process.h>
#include <hurd_abi.h>
#include "new_task.h"
#include "init.h"
#include "mach/refer_port.h"
#include "mach/timed_wait.h"
#include "boot_server.h"
#include "startup_server.h"

boolean_t boot_server (mach_msg_header_t *request, mach_msg_header_t *reply);
boolean_t startup_server (mach_msg_header_t *request, mach_msg_header_t *reply);

/* The file server finds its rights to the privileged ports under these names. They are so high that
   the kernel has not yet given them to other rights.  */
#define DEVICE_MASTER_NAME 400
#define HOST_PRIV_NAME 401
#define REQUEST_SIZE (4 * STARTUP_REPLY_SIZE)

struct boot_ports boot;

/* Shared by the answering thread and the main thread.  */
static struct
{
  pthread_mutex_t mutex;
  pthread_cond_t changed;
  mach_port_t set;       /* the answering thread receives from this port set */
  mach_port_t bootstrap; /* the servers' bootstrap port */
  mach_port_t control;   /* came with the latest fsys_startup */
} answers = { .mutex = PTHREAD_MUTEX_INITIALIZER };

mach_port_t
answering_port (void)
{
  mach_port_t port;
  kern_return_t error = mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, &port);
  if (!error)
    error = mach_port_insert_right (mach_task_self (), port, port, MACH_MSG_TYPE_MAKE_SEND);
  if (!error)
    error = mach_port_move_member (mach_task_self (), port, answers.set);
  if (error)
    fail ("cannot make a port: error 0x%x", error);
  return port;
}

/* Adds a reference to a send right, to be given away.  */
static mach_port_t
copy_right (mach_port_t right)
{
  refer_port (right);
  return right;
}

static void
tell (mach_port_t *where, mach_port_t port)
{
  pthread_mutex_lock (&answers.mutex);
  *where = port;
  pthread_cond_signal (&answers.changed);
  pthread_mutex_unlock (&answers.mutex);
}

static mach_port_t
await (mach_port_t *where, const char *program)
{
  struct timespec until = time_in_ms (SERVER_WAIT_SECONDS * 1000);
  pthread_mutex_lock (&answers.mutex);
  while (*where == MACH_PORT_NULL)
    if (pthread_cond_timedwait (&answers.changed, &answers.mutex, &until))
      break;
  mach_port_t port = *where;
  pthread_mutex_unlock (&answers.mutex);
  if (port == MACH_PORT_NULL)
    report ("%s has not started within %d seconds", program, SERVER_WAIT_SECONDS);
  return port;
}

kern_return_t
S_fsys_startup (mach_port_t bootstrap, int flags, mach_port_t control, mach_port_t *node,
                mach_msg_type_name_t *node_type)
{
  *node = MACH_PORT_NULL;
  *node_type = MACH_MSG_TYPE_COPY_SEND;
  tell (&answers.control, control);
  return 0;
}

kern_return_t
S_startup_procinit (mach_port_t server, mach_port_t reply_port, mach_msg_type_name_t reply_type,
                    mach_port_t our_proc, mach_port_t *our_task, mach_port_t *auth,
                    mach_msg_type_name_t *auth_type, mach_port_t *host_priv,
                    mach_msg_type_name_t *host_type, mach_port_t *device_master,
                    mach_msg_type_name_t *device_type)
{
  *our_task = mach_task_self ();
  *auth = MACH_PORT_NULL;
  *host_priv = boot.host_priv;
  *device_master = boot.device_master;
  *auth_type = *host_type = *device_type = MACH_MSG_TYPE_COPY_SEND;
  tell (&boot.proc, our_proc);
  return 0;
}

kern_return_t
S_startup_important_task (mach_port_t server, mach_port_t task)
{
  return mark_important (task) ? 0 : HURD_ENOMEM;
}

static boolean_t
demux (mach_msg_header_t *request, mach_msg_header_t *reply)
{
  if (log_demux (request, reply) || clock_demux (request, reply)
      || translators_demux (request, reply))
    return TRUE;
  if (request->msgh_local_port == answers.bootstrap)
    return boot_server (request, reply) || startup_server (request, reply)
           || disk_server (request, reply);
  return startup_demux (request, reply);
}

static void *
answer (void *unused)
{
  kern_return_t error = mach_msg_server (demux, REQUEST_SIZE, answers.set);
  fail ("cannot receive requests: error 0x%x", error);
}

void
servers_prepare (void)
{
  pthread_t thread;
  timed_condition_init (&answers.changed);
  if (mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_PORT_SET, &answers.set))
    fail ("cannot make a port set");
  answers.bootstrap = answering_port ();
  boot.log = answering_port ();
  if (pthread_create (&thread, NULL, answer, NULL))
    fail ("cannot start a thread");
}

static void
join_words (const char *const *words, char *block, size_t room, size_t *size)
{
  *size = 0;
  for (; *words; words++)
    {
      size_t length = strlen (*words) + 1;
      if (*size + length > room)
        fail ("the arguments of %s are too long", words[0]);
      memcpy (block + *size, *words, length);
      *size += length;
    }
}

static mach_port_t
process_of (mach_port_t task, const char *program)
{
  mach_port_t process = MACH_PORT_NULL;
  if (!proc_task2proc (boot.proc, task, &process))
    proc_set_exe (process, (char *)program);
  return process;
}

static bool
start_server (const struct archive *archive, const char *program, const char *const *words)
{
  char block[1024];
  size_t block_size;
  struct elf_memory image;
  struct new_task task;

  join_words (words, block, sizeof block, &block_size);
  if (!archive_find (archive, program, &image.image, &image.size))
    {
      report ("%s is not in the boot image", program);
      return false;
    }

  mach_port_t fds[3], ports[HURD_INIT_PORT_MAX] = { MACH_PORT_NULL };
  for (int i = 0; i < 3; i++)
    fds[i] = copy_right (boot.log);
  ports[HURD_INIT_PORT_CRDIR] = copy_right (boot.root);
  ports[HURD_INIT_PORT_CWDIR] = copy_right (boot.root);
  ports[HURD_INIT_PORT_BOOTSTRAP] = copy_right (answers.bootstrap);

  struct startup startup = {
    .argv = startup_copy (block, block_size),
    .argv_size = block_size,
    .fds = startup_copy (fds, sizeof fds),
    .fd_count = 3,
    .ports = startup_copy (ports, sizeof ports),
    .port_count = HURD_INIT_PORT_MAX,
  };
  struct elf_source source = elf_source_memory (&image);
  int error = new_task_make (mach_task_self (), &source, &startup, &task);
  if (error)
    {
      report ("%s cannot be loaded: error 0x%x", program, error);
      return false;
    }
  task_set_name (task.task, (char *)words[0]);
  if (boot.proc != MACH_PORT_NULL)
    {
      startup.ports[HURD_INIT_PORT_PROC] = process_of (task.task, words[0]);
    }
  else if (boot.root == MACH_PORT_NULL)
    {
      boot.file_server = copy_right (task.task);
      mach_port_insert_right (task.task, HOST_PRIV_NAME, boot.host_priv, MACH_MSG_TYPE_COPY_SEND);
      mach_port_insert_right (task.task, DEVICE_MASTER_NAME, boot.device_master,
                              MACH_MSG_TYPE_COPY_SEND);
    }
  error = mach_port_move_member (mach_task_self (), task.boot_port, answers.set);
  if (!error)
    error = new_task_run (&task, &startup);
  if (error)
    report ("%s cannot be started: error 0x%x", program, error);
  return !error;
}

mach_port_t
start_translator (const struct archive *archive, const char *program, const char *const *words)
{
  answers.control = MACH_PORT_NULL;
  return start_server (archive, program, words) ? await (&answers.control, program)
                                                : MACH_PORT_NULL;
}

/* Reads the number of this node in its cluster from /etc/node-number. Returns false if there is
   none.  */
static bool
read_node_number (char *number, size_t size)
{
  retry_type retry;
  string_t name = "";
  mach_port_t file = MACH_PORT_NULL;
  char *data = number;
  mach_msg_type_number_t got = size - 1;

  if (dir_lookup (boot.root, "etc/node-number", HURD_O_READ, 0, &retry, name, &file)
      || !MACH_PORT_VALID (file))
    return false;
  if (io_read (file, &data, &got, 0, size - 1))
    got = 0;
  mach_port_deallocate (mach_task_self (), file);
  if (data != number && got > 0)
    {
      memcpy (number, data, got < size ? got : size - 1);
      vm_deallocate (mach_task_self (), (vm_address_t)data, got);
    }
  number[got < size ? got : size - 1] = '\0';
  number[strcspn (number, "\n")] = '\0';
  return number[0] != '\0';
}

void
start_proc (const struct archive *archive)
{
  char number[16];
  bool joined = read_node_number (number, sizeof number);

  start_server (archive, "hurd/proc",
                (const char *const[]){ "/hurd/proc", joined ? number : NULL, NULL });
  if (await (&boot.proc, "hurd/proc") == MACH_PORT_NULL)
    fail ("the process server did not start");
  /* The file server started before there was a process port for it. Register it now, so that ps and
     rpctrace show it.  */
  mach_port_t process = process_of (boot.file_server, "/hurd/tmpfs");
  if (MACH_PORT_VALID (process))
    mach_port_deallocate (mach_task_self (), process);
  mach_port_deallocate (mach_task_self (), boot.file_server);
  boot.file_server = MACH_PORT_NULL;
}

mach_port_t
control_root (mach_port_t control)
{
  retry_type retry;
  string_t name = "";
  mach_port_t root = MACH_PORT_NULL;
  uid_t none[1] = {};
  kern_return_t error = fsys_getroot (control, MACH_PORT_NULL, MACH_MSG_TYPE_COPY_SEND, none, 1,
                                      none, 1, HURD_O_READ | HURD_O_EXEC, &retry, name, &root);
  if (error || !MACH_PORT_VALID (root))
    fail ("the file server does not return its root directory: error 0x%x", error);
  return root;
}

kern_return_t
put_translator (const char *path, mach_port_t control)
{
  retry_type retry;
  string_t name = "";
  mach_port_t node = MACH_PORT_NULL;
  kern_return_t error = dir_lookup (boot.root, (char *)path, HURD_O_NOTRANS | HURD_O_CREAT, 0644,
                                    &retry, name, &node);
  if (!error && MACH_PORT_VALID (node))
    error = file_set_translator (node, 0, HURD_FS_TRANS_SET, 0, "", 0, control,
                                 MACH_MSG_TYPE_MOVE_SEND);
  if (MACH_PORT_VALID (node))
    mach_port_deallocate (mach_task_self (), node);
  return error;
}
