/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Threads that wait for a silent pager or server hold up nobody else.  */
#define _GNU_SOURCE
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <hurd/io.h>
#include <hurd_abi.h>
#include <mach/thread_switch.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <time.h>
#include "check.h"
#include "names.h"
#include "request_limit.h"
#include "silent.h"
#include "tasks.h"

enum {
  PERIOD_MS = 5, /* of a frequent signal */
  SHORT_LIMIT_MS = 100,
  HANDLER_RUNS = 20,
  LOW_PRIORITY = 45, /* below that of programs */
};

static void *
wait_for_word (void *page)
{
  enum { FUTEX_WAIT_PRIVATE = 128 };

  return (void *)syscall (SYS_futex, page, FUTEX_WAIT_PRIVATE, 0, NULL);
}

/* The pipe loses its writer only when the task has really ended.  Without a SIGNAL, the program
   exits.  */
static void
check_kill (const char *name, void *(*use) (void *page), int signal)
{
  int ends[2];
  char byte;
  pid_t pid;

  pipe (ends);
  pid = fork ();
  if (pid == 0)
    {
      wait_in_kernel (silent_port (), use);
      write (ends[1], "", 1);
      _exit (signal ? pause () : 0);
    }
  close (ends[1]);
  read (ends[0], &byte, 1);
  kill (pid, signal);
  check (poll (&(struct pollfd){ ends[0], POLLIN }, 1, SILENT_LIMIT_MS) == 1
             && status_in_time (pid) == signal,
         name, "it lives");
}

/* A parent often reads such a pipe in order to learn that an exec has succeeded.  */
static void
check_exec (const char *name, void *(*use) (void *page))
{
  int ends[2];
  pid_t pid;

  pipe2 (ends, O_CLOEXEC);
  pid = fork ();
  if (pid == 0)
    {
      wait_in_kernel (silent_port (), use);
      _exit (execl ("/bin/true", "true", NULL));
    }
  close (ends[1]);
  check (status_in_time (pid) == 0
             && poll (&(struct pollfd){ ends[0], POLLIN }, 1, SILENT_LIMIT_MS) == 1,
         name, "the old task lives");
}

static void
test_kill (void)
{
  check_kill ("SIGKILL ends a program for which the kernel awaits a page", send_page, SIGKILL);
  check_kill ("... and one whose futex awaits a page", wait_for_word, SIGKILL);
  check_kill ("so does SIGTERM", send_page, SIGTERM);
  check_kill ("so does the exit of another thread", send_page, 0);
  check_exec ("so does an exec", send_page);
  check_exec ("... also if a futex awaits the page", wait_for_word);
}

/* The process server gets no stack for a new thread, because all but a few of its addresses are in
   use.  */
static void
test_kill_without_threads (void)
{
  enum { PIECES_MAX = 256, STACK_BYTES = 128 << 10, FREE_BYTES = 96 << 10 };
  vm_address_t pieces[PIECES_MAX] = {};
  vm_size_t sizes[PIECES_MAX], bytes = (vm_size_t)1 << 46;
  task_t server = task_of ("/hurd/proc");
  int count = 0;

  while (bytes >= STACK_BYTES && count < PIECES_MAX)
    if (vm_allocate (server, &pieces[count], bytes, TRUE) == KERN_SUCCESS)
      sizes[count++] = bytes;
    else
      bytes /= 2;
  vm_deallocate (server, pieces[0] + STACK_BYTES, FREE_BYTES);
  check_kill ("... also if the process server can make no thread", send_page, SIGKILL);
  vm_deallocate (server, pieces[0], STACK_BYTES);
  pieces[0] += STACK_BYTES + FREE_BYTES;
  sizes[0] -= STACK_BYTES + FREE_BYTES;
  while (count-- > 0)
    vm_deallocate (server, pieces[count], sizes[count]);
}

static pid_t
start_reader (const volatile char *page)
{
  pid_t pid = fork ();

  if (pid == 0)
    _exit (*page);
  return pid;
}

/* All processes of one program map its file in this way.  */
static void
test_stop (void)
{
  mach_port_t pager = silent_port (), control;
  const char *page = map_silent (pager, &control);
  pid_t stopped = start_reader (page);
  struct message request;

  receive (pager, &request, SILENT_LIMIT_MS);
  kill (stopped, SIGSTOP);
  waitpid (stopped, NULL, WUNTRACED);
  supply_zeroes (control);
  check (status_in_time (start_reader (page)) == 0,
         "a process that is stopped in a page fault leaves the page to others", "they wait");
  kill (stopped, SIGCONT);
  check (status_in_time (stopped) == 0, "... and continues", "it does not");
}

/* The process server suspends a program that ends by a signal, and the kernel waits for the main
   thread.  The signal thread runs on meanwhile.  If it ended its own task, it would stop
   halfway.  */
static void
test_end_while_suspended (void)
{
  enum { ROUNDS = 5 };
  int ended = 0;

  for (bool has_ended = true; has_ended && ended < ROUNDS; ended += has_ended)
    {
      mach_port_t pager = silent_port (), control;
      char *page = map_silent (pager, &control);
      struct message request;
      pid_t pid = fork ();

      if (pid == 0)
        {
          wire_page (page);
          _exit (pause ());
        }
      receive (pager, &request, SILENT_LIMIT_MS);
      kill (pid, SIGTERM);
      usleep (SHORT_LIMIT_MS * 1000);
      supply_zeroes (control);
      has_ended = status_in_time (pid) == SIGTERM;
    }
  check (ended == ROUNDS, "a signal ends a program whose main thread stops late", "%d times",
         ended);
}

static unsigned slow_answer_us = 30000;

/* Answers each io_select to PORT with "readable", as late as a server on another machine.  */
static void *
select_slowly (void *port)
{
  struct message request;
  struct
  {
    mig_reply_header_t head;
    mach_msg_type_t type;
    int types, padding;
  } reply = { .type = { .msgt_name = MACH_MSG_TYPE_INTEGER_32,
                        .msgt_size = 32,
                        .msgt_number = 1,
                        .msgt_inline = TRUE },
              .types = SELECT_READ };

  while (receive ((long)port, &request, SILENT_LIMIT_MS))
    {
      if (!MACH_PORT_VALID (request.head.msgh_remote_port))
        continue;
      usleep (slow_answer_us);
      mig_reply_setup (&request.head, &reply.head.Head);
      reply.head.RetCode = 0;
      mach_msg (&reply.head.Head, MACH_SEND_MSG, sizeof reply, 0, MACH_PORT_NULL, 0,
                MACH_PORT_NULL);
    }
  return NULL;
}

static int
poll_slow_server (void)
{
  mach_port_t port = silent_port ();
  struct pollfd fds[]
      = { { open ("/bin/true", O_RDONLY), POLLIN }, { openport (port, 0), POLLIN } };

  start_thread (select_slowly, (void *)(long)port);
  while (!fds[1].revents)
    poll (fds, 2, -1);
  return fds[1].revents != POLLIN;
}

/* Each wait is longer than a local server needs, but ends before the answer.  */
static int
poll_in_steps (void)
{
  enum { STEP_MS = 130 };
  mach_port_t port = silent_port ();
  struct pollfd fds[]
      = { { openport (port, 0), POLLIN }, { timerfd_create (CLOCK_MONOTONIC, 0), POLLIN } };

  slow_answer_us = 200000;
  start_thread (select_slowly, (void *)(long)port);
  while (!fds[0].revents)
    {
      timerfd_settime (fds[1].fd, 0, &(struct itimerspec){ .it_value.tv_nsec = STEP_MS * 1000000 },
                       NULL);
      poll (fds, 2, -1);
    }
  while (poll (fds, 1, STEP_MS) == 0)
    ;
  return fds[0].revents != POLLIN;
}

/* Gives PRIORITY to all threads of the server NAME.  Returns the first thread's former one.  */
static int
set_priority (const char *name, int priority)
{
  struct thread_sched_info info = {};
  unsigned size = THREAD_SCHED_INFO_COUNT, count = 0;
  thread_t *threads = NULL;

  if (task_threads (task_of (name), &threads, &count) == KERN_SUCCESS)
    thread_info (threads[0], THREAD_SCHED_INFO, (thread_info_t)&info, &size);
  for (unsigned i = 0; i < count; i++)
    thread_priority (threads[i], priority, FALSE);
  return info.base_priority;
}

/* Returns a bit for each kind of descriptor that poll has left out.  */
static int
poll_all_ready (void)
{
  enum { KINDS = 4, COUNT = 3 * KINDS };
  struct pollfd fds[COUNT];
  int ends[2], missed = 0;

  for (struct pollfd *fd = fds; fd < fds + COUNT; fd += KINDS)
    {
      pipe (ends);
      fd[0] = (struct pollfd){ open ("/bin/true", O_RDONLY), POLLIN };
      fd[1] = (struct pollfd){ ends[1], POLLOUT };
      fd[2] = (struct pollfd){ socket (AF_INET, SOCK_DGRAM, 0), POLLOUT };
      fd[3] = (struct pollfd){ posix_openpt (O_RDWR | O_NOCTTY), POLLOUT };
      /* A server of an opened file says in its first direct answer that it is near.  The terminal
         must not be ready in that answer, or the next poll would ask it directly anyway.  */
      poll (&fd[0], 1, 0);
      poll (&(struct pollfd){ fd[3].fd, POLLIN }, 1, 0);
    }
  /* A wait for a socket server would also let the terminal server run.  */
  if (poll ((struct pollfd[]){ fds[0], fds[COUNT - 1] }, 2, -1) != 2)
    return 1 << 3;
  for (int round = 0; round < 4; round++)
    {
      poll (fds, COUNT, round % 2 ? -1 : SILENT_LIMIT_MS);
      for (int i = 0; i < COUNT; i++)
        missed |= (fds[i].revents != fds[i].events) << i % KINDS;
    }
  return missed;
}

static void
nothing (int number)
{
}

/* The port's queue is full after a few rounds.  */
static int
poll_silent_server (void)
{
  struct pollfd fds[]
      = { { openport (silent_port (), 0), POLLIN }, { open ("/bin/true", O_RDONLY), POLLIN } };
  timer_t timer;

  for (unsigned i = 0; i < 2 * MACH_PORT_QLIMIT_DEFAULT; i++)
    if (poll (fds, 1, i % 2) != 0)
      return 1;
  if (poll (fds, 2, 0) != 1 || poll (fds, 2, -1) != 1)
    return 2;
  signal (SIGUSR1, nothing);
  timer_create (CLOCK_MONOTONIC, &(struct sigevent){ .sigev_signo = SIGUSR1 }, &timer);
  timer_settime (timer, 0, &(struct itimerspec){ { 0, 50000000 }, { 0, 50000000 } }, NULL);
  return poll (fds, 1, -1) == -1 && errno == EINTR ? 0 : 3;
}

/* A timer of timer_create would not interrupt THREAD again while its signal is pending.  */
static void *
send_signals (void *thread)
{
  do
    thread_switch (MACH_PORT_NULL, SWITCH_OPTION_WAIT, PERIOD_MS); /* usleep maps the clock */
  while (pthread_kill (thread, SIGUSR1) == 0);
  return NULL;
}

static void
signal_often (void (*handler) (int))
{
  signal (SIGUSR1, handler);
  start_thread (send_signals, pthread_self ());
}

static int
poll_under_signals (void)
{
  static const int timeouts_ms[] = { 0, -1, SILENT_LIMIT_MS };
  mach_port_t port = silent_port ();
  struct pollfd fd = { openport (port, 0), POLLIN };

  start_thread (select_slowly, (void *)(long)port);
  signal_often (nothing);
  for (unsigned i = 0; i < sizeof timeouts_ms / sizeof *timeouts_ms; i++)
    while (poll (&fd, 1, timeouts_ms[i]) != 1)
      ;
  return fd.revents != POLLIN;
}

static mach_port_t asked_port;

static void
exit_if_asked (int number)
{
  struct message request;

  if (receive (asked_port, &request, 0))
    _exit (0);
}

/* Returns a descriptor of a silent server.  A frequent signal ends the process as soon as its
   handler runs after a request.  */
static int
open_until_handled (void)
{
  int fd = openport (asked_port = silent_port (), O_RDONLY);

  signal_often (exit_if_asked);
  return fd;
}

static int
read_under_signals (void)
{
  read (open_until_handled (), &(char){ 0 }, 1);
  return 1;
}

static int
look_up_under_signals (void)
{
  fstatat (open_until_handled (), "name", &(struct stat){}, 0);
  return 1;
}

static void
interrupt_often (void)
{
  struct itimerspec often = { { 0, 50000000 }, { 0, 50000000 } };
  timer_t timer;

  sigaction (SIGINT, &(struct sigaction){ .sa_handler = nothing }, NULL);
  timer_create (CLOCK_MONOTONIC, &(struct sigevent){ .sigev_signo = SIGINT }, &timer);
  timer_settime (timer, 0, &often, NULL);
}

static int
interrupt_lookup (void)
{
  interrupt_often ();
  return fstatat (openport (silent_port (), O_RDONLY), "name", &(struct stat){}, 0) != -1
         || errno != EINTR;
}

/* Refuses the first request to PORT.  A lookup of /dev/fd/N then gives PORT itself, as a cache
   gives the file of a host that has just died.  The signals begin only after that.  */
static void *
refuse_once (void *port)
{
  union
  {
    mach_msg_header_t head;
    char room[2048];
  } lookup;
  struct message request;
  mig_reply_header_t reply;
  sigset_t all;

  mach_msg (&lookup.head, MACH_RCV_MSG, 0, sizeof lookup, (long)port, 0, MACH_PORT_NULL);
  mig_reply_setup (&lookup.head, &reply.Head);
  reply.RetCode = HURD_EOPNOTSUPP;
  mach_msg (&reply.Head, MACH_SEND_MSG, sizeof reply, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
  receive ((long)port, &request, SILENT_LIMIT_MS);
  sigfillset (&all);
  pthread_sigmask (SIG_BLOCK, &all, NULL);
  interrupt_often ();
  return NULL;
}

static int
interrupt_opendir (void)
{
  mach_port_t port = silent_port ();
  char path[32];

  snprintf (path, sizeof path, "/dev/fd/%d", openport (port, O_RDONLY));
  start_thread (refuse_once, (void *)(long)port);
  return opendir (path) != NULL || errno != EINTR;
}

/* Returns a bit for each call that does not fail with EINTR.  */
static int
interrupt_questions (void)
{
  int fd = openport (silent_port (), O_RDONLY), wrong = 0;
  char path[64];

  setcwdir (silent_port ());
  interrupt_often ();
  wrong |= (getcwd (path, sizeof path) != NULL || errno != EINTR) << 0;
  wrong |= (fstatfs (fd, &(struct statfs){}) != -1 || errno != EINTR) << 1;
  wrong |= (faccessat (fd, "", R_OK, AT_EMPTY_PATH) != -1 || errno != EINTR) << 2;
  wrong |= (readlinkat (fd, "", path, sizeof path) != -1 || errno != EINTR) << 3;
  return wrong;
}

static int
time_out_under_signals (void)
{
  mach_port_t server = silent_port ();
  struct message message;
  io_statbuf_t status;

  signal_often (nothing);
  if (receive (server, &message, SHORT_LIMIT_MS))
    return 1;
  posix_limit_requests (SHORT_LIMIT_MS);
  if (io_stat (server, &status) != MACH_RCV_TIMED_OUT)
    return 2;
  mach_port_set_qlimit (mach_task_self (), server, 0);
  return io_stat (server, &status) == MACH_SEND_TIMED_OUT ? 0 : 3;
}

static volatile unsigned handled;

static void
make_request (int number)
{
  handled++;
  count_names ();
}

static int
request_in_handlers (void)
{
  mach_port_t port = silent_port ();
  struct message message;
  unsigned before;

  signal_often (make_request);
  before = count_names ();
  for (handled = 0; handled < HANDLER_RUNS;)
    receive (port, &message, SHORT_LIMIT_MS);
  return count_names () > before + HANDLER_RUNS / 2; /* the library takes a few rights for good */
}

static void
test_in_child (const char *name, int (*work) (void))
{
  int status = -1;

  if (fork () == 0)
    {
      alarm (8);
      _exit (work ());
    }
  wait (&status);
  check (status == 0, name, "status %#x", status);
}

/* The kernel lowers the priority of a server that has computed much.  */
static void
test_poll_of_busy_servers (void)
{
  static const char *const servers[] = { "/hurd/pflocal", "/hurd/inet", "/hurd/terminal" };
  int priorities[sizeof servers / sizeof *servers];

  for (unsigned i = 0; i < sizeof servers / sizeof *servers; i++)
    priorities[i] = set_priority (servers[i], LOW_PRIORITY);
  test_in_child ("poll reports all ready descriptors of this machine", poll_all_ready);
  for (unsigned i = 0; i < sizeof servers / sizeof *servers; i++)
    set_priority (servers[i], priorities[i]);
}

/* The root directory is on another machine.  */
static void
test_far_answer (void)
{
  int types = HURD_SELECT_READ | HURD_SELECT_NEAR;
  int error = io_select (getcrdir (), mig_get_reply_port (), SILENT_LIMIT_MS, &types);

  check (error == 0 && types == HURD_SELECT_READ, "another machine's server is not near",
         "error %#x, types %#x", error, types);
}

static void
test_full_queue (void)
{
  mach_port_t server = silent_port ();
  io_statbuf_t status;
  unsigned before;
  int error = 0;

  mach_port_set_qlimit (mach_task_self (), server, 0);
  time (NULL); /* the first look at the clock takes some rights for good */
  before = count_names ();
  for (int i = 0; i < 10; i++)
    {
      posix_limit_all_requests (1);
      error = io_stat (server, &status);
      posix_limit_all_requests (0);
    }
  check (error == MACH_SEND_TIMED_OUT && before > 0 && count_names () <= before,
         "a request that cannot be sent leaves no right", "error %#x, %u names before, %u after",
         error, before, count_names ());
}

/* With an argument, the program runs on another node; see tests/cluster/on.sh.  */
int
main (int argc, char **argv)
{
  setvbuf (stdout, NULL, _IOLBF, 0);
  if (argc > 1 && strcmp (argv[1], "stay") == 0)
    { /* the kernel cannot end this task */
      wait_in_kernel (silent_port (), wire_page);
      puts ("stays");
      return pause ();
    }
  if (argc > 1)
    {
      test_kill ();
      test_far_answer ();
      return check_result ("posix-silent");
    }
  test_in_child ("poll hears a slow server beside a ready descriptor", poll_slow_server);
  test_in_child ("... and in waits that are shorter than its answers", poll_in_steps);
  test_in_child ("time limits and signals end a poll of a silent server", poll_silent_server);
  test_in_child ("poll hears a slow server under frequent signals", poll_under_signals);
  test_in_child ("frequent signals are handled while a read has no answer", read_under_signals);
  test_in_child ("... and while a lookup has none", look_up_under_signals);
  test_in_child ("... and they do not renew the time limit of a message", time_out_under_signals);
  test_in_child ("... nor do their handlers leave ports behind", request_in_handlers);
  test_in_child ("a handled SIGINT ends a lookup at a silent server", interrupt_lookup);
  test_in_child ("... and an opendir whose server falls silent after the lookup",
                 interrupt_opendir);
  test_in_child ("... and getcwd, statfs, access and readlink", interrupt_questions);
  test_poll_of_busy_servers ();
  test_full_queue ();
  test_stop ();
  test_end_while_suspended ();
  test_kill ();
  test_kill_without_threads ();
  return check_result ("posix-silent");
}
