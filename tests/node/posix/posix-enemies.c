/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Programs that send the node's servers very many requests, or lies.  The servers go on for all
   others.  */
#define _GNU_SOURCE
#include <fcntl.h>
#include <hurd.h>
#include <hurd/fs.h>
#include <hurd/io.h>
#include <hurd/io_request.h>
#include <hurd/process.h>
#include <hurd/process_identity.h>
#include <hurd/socket.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include <hurd_abi.h>
#include "../new_port.h"
#include "check.h"
#include "silent.h"

enum {
  PAGE_BYTES = 4096,
  ANSWER_MS = 10000,
  CHILDREN = 40000,    /* more than there are process ids */
  ZOMBIES = 300,       /* with as many as one process can have, more than the node keeps */
  LIVING = 600,        /* with those zombies, more processes than it keeps */
  WAITS = 3000,        /* for one process's children */
  ALLOWED_WAITS = 600, /* one process may have so many */
  SELECTS = 2000,      /* on one socket */
  PROC_WAIT_ID = 24020,
  PROC_KILL_GROUP_ID = 24917,
};

static void
drop_port (mach_port_t port)
{
  mach_port_mod_refs (mach_task_self (), port, MACH_PORT_RIGHT_RECEIVE, -1);
  mach_port_deallocate (mach_task_self (), port);
}

/* Returns how many messages come to PORT until none has come for PAUSE_MS.  */
static int
count_messages (mach_port_t port, mach_msg_timeout_t pause_ms)
{
  static char message[PAGE_BYTES] __attribute__ ((aligned (16)));
  int count = 0;

  while (mach_msg ((mach_msg_header_t *)message, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof message,
                   port, pause_ms, MACH_PORT_NULL)
         == MACH_MSG_SUCCESS)
    count++;
  return count;
}

/* Returns whether a program can be started, and ends, in ANSWER_MS.  */
static bool
programs_start (void)
{
  pid_t pid = fork ();
  int status = -1;

  if (pid == 0)
    {
      execl ("/bin/true", "true", NULL);
      _exit (1);
    }
  for (int waited_ms = 0; pid > 0 && waited_ms < ANSWER_MS; waited_ms += 10)
    {
      if (waitpid (pid, &status, WNOHANG) == pid)
        return status == 0;
      usleep (10000);
    }
  kill (pid, SIGKILL);
  return false;
}

/* ---- process server */

/* Makes up to COUNT children that end at once.  Returns their number.  Any port can be named as a
   task.  */
static int
make_zombies (mach_port_t parent, int count)
{
  int made = 0;

  for (int error = 0; made < count && error == 0; made += error == 0)
    {
      mach_port_t task = new_port ();

      error = proc_child (parent, task);
      drop_port (task);
    }
  return made;
}

static int
count_group (void)
{
  pid_t *pids = NULL;
  unsigned count = 0;

  proc_getpgrppids (getproc (), 0, &pids, &count);
  return count;
}

/* Each child has a process id, and each zombie slows the process server down.  */
static void
test_children (void)
{
  mach_port_t task = new_port (), other = MACH_PORT_NULL;
  int made, more;
  pid_t pid;

  check (proc_task2proc (getproc (), task, &other) != 0, "a-port-is-no-process", "");
  setpgid (0, 0);
  proc_new_child (getproc (), task, MACH_PORT_NULL, MACH_MSG_TYPE_COPY_SEND, &pid, &other);
  made = make_zombies (getproc (), CHILDREN);
  check (made < CHILDREN, "a-process-has-not-all-children", "%d", made);
  check (count_group () == made + 2, "one-parent-loses-no-status", "%d", count_group ());
  more = make_zombies (other, ZOMBIES);
  check (more == ZOMBIES && count_group () < made + more, "zombies-have-a-limit", "%d of %d + %d",
         count_group (), made, more);
  for (more = 0; more < LIVING && proc_child (other, new_port ()) == 0;)
    more++;
  check (more < LIVING, "processes-elsewhere-have-a-limit", "%d", more);
  check (task_create (mach_task_self (), FALSE, &task) == 0 && proc_child (other, task) == 0,
         "... and-local-ones-still-begin", "");
  task_terminate (task);
}

/* Nobody ends the task, and its port has room for ROOM messages.  */
static void
test_deaf_task (unsigned room)
{
  mach_port_t task = new_port (), process;
  mach_port_status_t queue = {};
  int status = -1;
  pid_t pid;

  mach_port_set_qlimit (mach_task_self (), task, room);
  if (proc_new_child (getproc (), task, MACH_PORT_NULL, MACH_MSG_TYPE_COPY_SEND, &pid, &process)
      == 0)
    {
      kill (pid, SIGKILL);
      for (int ms = 0; ms < ANSWER_MS && waitpid (pid, &status, WNOHANG) == 0; ms += 10)
        usleep (10000);
    }
  check (status == SIGKILL, "a-process-with-a-false-task-can-be-killed", "status %#x", status);
  mach_port_get_receive_status (mach_task_self (), task, &queue);
  check (queue.mps_msgcount == 1, "a-false-task-gets-only-the-request-to-end",
         "%u with room for %u", queue.mps_msgcount, room);
  drop_port (task);
}

/* Each exec leaves a task that never ends, and whose thread may own a mutex.  */
static void
test_lingering_tasks (void)
{
  enum { TASKS = 2900, THREAD = 4711 }; /* more tasks than the server awaits */
  static mach_port_t tasks[TASKS];
  mach_port_t process;
  int died = -1;
  pid_t pid = 0;
  int error = proc_new_child (getproc (), tasks[0] = new_port (), MACH_PORT_NULL,
                              MACH_MSG_TYPE_COPY_SEND, &pid, &process);

  for (int i = 1; i < TASKS && !error; i++)
    error = proc_add_owner (process, THREAD) ?: proc_reassign (process, tasks[i] = new_port ());
  proc_owner_died (getproc (), THREAD, &died);
  check (!error && !died, "old-false-tasks-free-no-later-owner's-mutex", "error %#x", error);
  for (int i = TASKS; i-- > 0;)
    drop_port (tasks[i]);
  waitpid (pid, NULL, 0);
}

/* Without process 1, nobody would start the console's shell or end a program that takes all
   memory.  */
static void
test_first_process (void)
{
  static const int signals[] = { SIGSTOP, SIGHUP, SIGTERM, SIGSEGV, SIGKILL };
  struct task_basic_info info = {};
  mach_msg_type_number_t count = TASK_BASIC_INFO_COUNT;
  task_t task = MACH_PORT_NULL;
  int failed = proc_pid2task (getproc (), HURD_PID_INIT, &task);

  for (size_t i = 0; i < sizeof signals / sizeof *signals; i++)
    failed |= kill (HURD_PID_INIT, signals[i]);
  check (!failed && task_info (task, TASK_BASIC_INFO, (task_info_t)&info, &count) == 0
             && info.suspend_count == 0 && getpgid (HURD_PID_INIT) == HURD_PID_INIT,
         "process-1-ignores-signals", "");
}

/* Sends COUNT requests to wait for a child of PROCESS.  */
static void
ask_waits (mach_port_t process, mach_port_t reply, int count)
{
  struct
  {
    mach_msg_header_t head;
    mach_msg_type_t pid_type;
    int pid, pad1;
    mach_msg_type_t options_type;
    int options, pad2;
  } request = { .head = { .msgh_bits
                          = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_MAKE_SEND_ONCE),
                          .msgh_size = sizeof request,
                          .msgh_id = PROC_WAIT_ID },
                .pid_type = { .msgt_name = MACH_MSG_TYPE_INTEGER_32,
                              .msgt_size = 32,
                              .msgt_number = 1,
                              .msgt_inline = TRUE },
                .pid = -1 };

  request.options_type = request.pid_type;
  for (int i = 0; i < count; i++)
    {
      request.head.msgh_remote_port = process;
      request.head.msgh_local_port = reply;
      mach_msg (&request.head, MACH_SEND_MSG, sizeof request, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
    }
  getpgid (HURD_PID_INIT); /* the server has seen the requests */
}

/* Makes a process that leaves many requests waiting, and ends it.  Calls itself for the OTHERS
   meanwhile.  Returns how many requests of the last process were answered.  */
static int
wait_in_many (int others)
{
  mach_port_t task = new_port (), child = new_port (), reply = new_port (), process;
  pid_t pid;

  proc_new_child (getproc (), task, MACH_PORT_NULL, MACH_MSG_TYPE_COPY_SEND, &pid, &process);
  proc_child (process, child);
  ask_waits (process, reply, ALLOWED_WAITS);
  int answered = others ? wait_in_many (others - 1) : count_messages (reply, 0);
  drop_port (reply);
  drop_port (child);
  drop_port (task);
  waitpid (pid, NULL, 0);
  return answered;
}

static void
test_waits (void)
{
  mach_port_t reply = new_port ();
  pid_t child = fork ();
  int answered;

  if (child == 0)
    for (;;)
      pause ();
  ask_waits (getproc (), reply, WAITS);
  answered = count_messages (reply, 500);
  check (answered > 0 && answered < WAITS, "waits-without-end", "%d answers", answered);
  answered = wait_in_many (1);
  check (answered > 0 && answered < ALLOWED_WAITS, "... also-in-many-processes", "%d answers",
         answered);
  drop_port (reply);
  kill (child, SIGKILL);
  waitpid (child, NULL, 0);
}

/* ---- sockets */

static void
test_selects (int family, const char *name)
{
  int fd = socket (family, SOCK_DGRAM, 0), answered;
  mach_port_t reply = new_port (), port = getdport (fd);

  if (fd < 0)
    return;
  for (int i = 0; i < SELECTS; i++)
    io_select_request (port, reply, MACH_MSG_TYPE_MAKE_SEND_ONCE, HURD_SELECT_READ);
  answered = count_messages (reply, 500);
  check (answered > 0 && answered < SELECTS, name, "%d answers", answered);
  drop_port (reply);
  close (fd);
}

/* A raw socket receives the packets of all programs.  */
static void
test_raw_socket (void)
{
  mach_port_t root = MACH_PORT_NULL, family, socket = MACH_PORT_NULL;
  uid_t user[] = { 1000 };
  int error = io_restrict_auth (getcrdir (), &root, user, 1, user, 1);

  family = file_name_lookup_under (root, "servers/socket/2", 0, 0);
  if (family == MACH_PORT_NULL)
    return;
  error = socket_create (family, SOCK_RAW, IPPROTO_TCP, &socket);
  check (error == HURD_EPERM, "a-raw-socket-for-anybody", "error %#x", error);
}

#define PRIVATE_PROGRAM "/tmp/posix-enemies"

static mach_port_t
open_private (int flags)
{
  static const string_t path = PRIVATE_PROGRAM;
  mach_port_t file = MACH_PORT_NULL;
  retry_type retry;
  string_t name;

  dir_lookup (getcrdir (), path, flags, 0, &retry, name, &file);
  return file;
}

/* Serves PORT as a false file, which repeats the identity and the status of the real one.  */
static void *
pose_as_file (void *port)
{
  mach_port_t real = open_private (0);
  struct message request;

  while (receive ((long)port, &request, SILENT_LIMIT_MS))
    forward (&request.head, real);
  return NULL;
}

/* The exec server keeps the image of an old file.  A caller can read the image from the new
   task.  */
static void
test_private_program (void)
{
  mach_port_t false_file = silent_port ();
  int error;

  system ("cp /bin/true " PRIVATE_PROGRAM);
  chmod (PRIVATE_PROGRAM, 0700);
  utimensat (AT_FDCWD, PRIVATE_PROGRAM, (struct timespec[]){ { 1 }, { 1 } }, 0);
  error = ask_exec (open_private (HURD_O_READ | HURD_O_EXEC), NULL, 0);
  check (error == 0, "a-private-program-for-its-owner", "error %#x", error);
  error = ask_exec (open_private (0), NULL, 0);
  check (error == HURD_EBADF, "a-private-program-without-access", "error %#x", error);
  start_thread (pose_as_file, (void *)(long)false_file);
  error = ask_exec (false_file, NULL, 0);
  check (error == HURD_EBADF, "a-private-program-by-a-false-file", "error %#x", error);
  unlink (PRIVATE_PROGRAM);
}

/* A task ends without an exit status, so the process server asks whether its machine lives.  */
static void
test_request_as_answer (void)
{
  enum { EFFECT_US = 200000 };
  mach_port_t machine = silent_port (), process = MACH_PORT_NULL, task = MACH_PORT_NULL;
  struct message question = {};
  pid_t pids[2];

  for (int i = 0; i < 2; i++)
    if ((pids[i] = fork ()) == 0)
      _exit (pause ());
  setpgid (pids[1], pids[1]);
  proc_pid2proc (getproc (), pids[0], &process);
  proc_set_machine (process, "liar", machine, MACH_MSG_TYPE_COPY_SEND);
  proc_pid2task (getproc (), pids[0], &task);
  task_terminate (task);
  bool asked = receive (machine, &question, ANSWER_MS);
  struct
  {
    mach_msg_header_t head;
    mach_msg_type_t type;
    alignas (uintptr_t) pid_t group;
  } answer = {
    { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_MOVE_SEND_ONCE, 0),
      .msgh_remote_port = question.head.msgh_remote_port,
      .msgh_id = PROC_KILL_GROUP_ID },
    { .msgt_name = MACH_MSG_TYPE_INTEGER_32, .msgt_size = 32, .msgt_number = 1, .msgt_inline = 1 },
    pids[1],
  };
  mach_msg (&answer.head, MACH_SEND_MSG, sizeof answer, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
  usleep (EFFECT_US);
  kill (pids[1], SIGTERM);
  int status = status_in_time (pids[1]);
  check (asked && status == SIGTERM, "an-answer-is-no-request", "asked %d, status %#x", asked,
         status);
}

int
main (void)
{
  setvbuf (stdout, NULL, _IOLBF, 0);
  test_waits ();
  test_selects (AF_INET, "selects-on-a-network-socket");
  test_selects (AF_UNIX, "selects-on-a-local-socket");
  test_raw_socket ();
  test_private_program ();
  pid_t pid = fork ();
  if (pid == 0)
    {
      test_children ();
      fflush (stdout);
      _exit (check_failures);
    }
  int status = -1;
  waitpid (pid, &status, 0);
  check (status == 0 && programs_start (), "others-start-programs", "status %#x", status);
  test_deaf_task (0);
  test_deaf_task (MACH_PORT_QLIMIT_DEFAULT);
  test_lingering_tasks ();
  test_first_process ();
  test_request_as_answer ();
  return check_result ("posix-enemies");
}
